//! A connection between two voters that can be interrupted. No data is lost: it arrives when the
//! connection is restored.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// One switch per direction: there, and back.
type Cut = [Arc<watch::Sender<bool>>; 2];

pub struct Wire {
    address: SocketAddr,
    to: SocketAddr,
    is_cut: Cut,
    /// When set, connections end.
    rejects: Arc<watch::Sender<bool>>,
    accepting: JoinHandle<()>,
}

impl Wire {
    pub async fn new(to: SocketAddr) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let is_cut = Cut::default();
        let rejects = Arc::new(watch::Sender::new(false));
        let accepting = tokio::spawn(accept(listener, to, is_cut.clone(), rejects.clone()));
        Self { address, to, is_cut, rejects, accepting }
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// `true`: connections stay open, new ones too, but data is held back.
    pub fn cut(&self, is_cut: bool) {
        self.is_cut.iter().for_each(|way| _ = way.send_replace(is_cut));
    }

    /// Holds back data like `cut`, but only in the direction back.
    pub fn hold_answers(&self, is_held: bool) {
        self.is_cut[1].send_replace(is_held);
    }

    /// The process behind it is about to stop: refuses new connections, as the kernel would.
    pub fn refuse(&self) {
        self.accepting.abort();
    }

    /// Ends connections and refuses new ones, like a firewall that rejects with a reset.
    pub fn reject(&self) {
        self.refuse();
        self.rejects.send_replace(true);
    }

    /// The process behind it is about to start, or the firewall allows connections again.
    pub async fn answer(&mut self) {
        self.rejects.send_replace(false);
        for _ in 0..500 {
            if let Ok(listener) = TcpListener::bind(self.address).await {
                self.accepting = tokio::spawn(accept(listener, self.to, self.is_cut.clone(), self.rejects.clone()));
                return;
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        panic!("{} is taken", self.address);
    }
}

impl Drop for Wire {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

async fn accept(listener: TcpListener, to: SocketAddr, is_cut: Cut, rejects: Arc<watch::Sender<bool>>) {
    while let Ok((near, _)) = listener.accept().await {
        let [there, back] = [is_cut[0].subscribe(), is_cut[1].subscribe()];
        let mut rejects = rejects.subscribe();
        tokio::spawn(async move {
            // Err: no process listens there. The near end sees its connection close.
            if let Ok(far) = TcpStream::connect(to).await {
                let _ = (near.set_nodelay(true), far.set_nodelay(true));
                let (near, far) = (near.into_split(), far.into_split());
                tokio::select! {
                    () = carry(near.0, far.1, there) => {}
                    () = carry(far.0, near.1, back) => {}
                    _ = rejects.wait_for(|rejects| *rejects) => {}
                }
            }
        });
    }
}

async fn carry(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, mut is_cut: watch::Receiver<bool>) {
    let mut bytes = vec![0; 64 * 1024];
    loop {
        let Ok(count @ 1..) = from.read(&mut bytes).await else { return };
        // Err: the wire was dropped.
        if is_cut.wait_for(|is_cut| !is_cut).await.is_err() || to.write_all(&bytes[..count]).await.is_err() {
            return;
        }
    }
}
