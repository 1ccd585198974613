//! A TCP relay that delays all bytes like a long line: later bytes do not wait for the delay of earlier ones.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

/// Reads that are on their way in one direction. Beyond that, the sender waits.
const READS_MAX: usize = 4_096;

/// Returns an address that leads to `to`, with this delay in each direction. The relay ends with the runtime.
pub async fn start(to: SocketAddr, delay: Duration) -> io::Result<SocketAddr> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = listener.local_addr()?;
    tokio::spawn(async move {
        while let Ok((near, _)) = listener.accept().await {
            tokio::spawn(connect(near, to, delay));
        }
    });
    Ok(address)
}

async fn connect(near: TcpStream, to: SocketAddr, delay: Duration) -> io::Result<()> {
    let far = TcpStream::connect(to).await?;
    near.set_nodelay(true)?;
    far.set_nodelay(true)?;
    let ((from_near, into_near), (from_far, into_far)) = (near.into_split(), far.into_split());
    tokio::try_join!(pass(from_near, into_far, delay), pass(from_far, into_near, delay)).map(drop)
}

async fn pass(mut from: impl AsyncRead + Unpin, mut to: impl AsyncWrite + Unpin, delay: Duration) -> io::Result<()> {
    let (line, mut arrivals) = mpsc::channel::<(Instant, Vec<u8>)>(READS_MAX);
    let read = async move {
        let mut bytes = vec![0; 64 * 1024];
        while let Ok(count @ 1..) = from.read(&mut bytes).await {
            line.send((Instant::now() + delay, bytes[..count].to_vec())).await.map_err(io::Error::other)?;
        }
        io::Result::Ok(())
    };
    let write = async move {
        while let Some((at, bytes)) = arrivals.recv().await {
            sleep_until(at).await;
            to.write_all(&bytes).await?;
        }
        to.shutdown().await
    };
    tokio::try_join!(read, write).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_delays_of_two_messages_overlap() {
        let ((mut sender, from), (to, mut receiver)) = (tokio::io::duplex(8), tokio::io::duplex(8));
        let began = Instant::now();
        tokio::spawn(pass(from, to, Duration::from_millis(40)));
        sender.write_u8(1).await.unwrap();
        tokio::time::sleep(Duration::from_millis(10)).await;
        sender.write_u8(2).await.unwrap();
        drop(sender);
        let mut arrived = Vec::new();
        while let Ok(byte) = receiver.read_u8().await {
            arrived.push((byte, began.elapsed().as_millis() / 10));
        }
        assert_eq!(arrived, [(1, 4), (2, 5)]);
    }
}
