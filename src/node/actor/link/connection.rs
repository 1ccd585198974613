//! Connects a link to its phone system, and owns that connection.

use std::io;
use std::sync::{Arc, OnceLock};

use actix::{Message, WeakAddr};
use futures_util::future::BoxFuture;
use lyncpin_config::{Cti, Secret, SecretError};
use lyncpin_core::link::DownReason;
use lyncpin_cti::{self as cti, BoxedStream, Connecting, CtiAddress};
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tracing::error;

use super::LinkActor;
use crate::runtime::spawn_local;
use crate::transport::{
    ClientTls, ClientTlsOptions, ConnectOptions, Connector, Gate, Reloaded, Secured, Stream, TlsClient, TlsError, chain,
};

/// Messages that can wait to be written. If the queue is full, the PBX is not reading, and the link refuses
/// services.
pub(super) const WRITES_MAX: usize = 1_024;
/// Limit for one read.
const READ_BYTES_MAX: usize = 16 * 1024;
/// Messages combined into one write.
const BATCH_MAX: usize = 64;

/// Connection → link: the connection of this generation is open.
#[derive(Message)]
#[rtype(result = "()")]
pub(super) struct Opened {
    pub(super) generation: u64,
}

/// Connection → link: the bytes of one read, which need not be whole messages.
#[derive(Message)]
#[rtype(result = "()")]
pub(super) struct Arrived {
    pub(super) generation: u64,
    pub(super) bytes: Vec<u8>,
}

/// Connection → link: the connection has closed, or could not be opened.
#[derive(Message)]
#[rtype(result = "()")]
pub(super) struct Ended {
    pub(super) generation: u64,
    pub(super) reason: DownReason,
}

/// Dropping it closes the connection at once.
pub(super) struct Connection {
    pub(super) generation: u64,
    writes: mpsc::Sender<Vec<u8>>,
    task: JoinHandle<()>,
}

impl Connection {
    /// Must be called on the link's own arbiter or local set.
    pub(super) fn open(generation: u64, connecting: Connecting, link: WeakAddr<LinkActor>) -> Self {
        let (writes, messages) = mpsc::channel(WRITES_MAX);
        let task = spawn_local(run_connection(generation, connecting, messages, link));
        Self { generation, writes, task }
    }

    /// Reserves room for one message. `None`: the PBX does not read.
    pub(super) fn room(&self) -> Option<mpsc::Permit<'_, Vec<u8>>> {
        self.writes.try_reserve().ok()
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn run_connection(
    generation: u64,
    connecting: Connecting,
    messages: mpsc::Receiver<Vec<u8>>,
    link: WeakAddr<LinkActor>,
) {
    let failure = match connecting.await {
        Err(error) => DownReason::ConnectFailed(error.to_string().into()),
        Ok(stream) => {
            let Some(address) = link.upgrade() else { return };
            if address.send(Opened { generation }).await.is_err() {
                return;
            }
            drop(address);
            let (reading, writing) = tokio::io::split(stream);
            // Writing comes first: a PBX that floods must not delay it.
            tokio::select! {
                biased;
                failure = write(writing, messages) => failure,
                failure = read(generation, reading, &link) => failure,
            }
        }
    };
    if let Some(address) = link.upgrade() {
        // A link that has ended needs no report.
        let _ = address.send(Ended { generation, reason: failure }).await;
    }
}

/// Waits until the link has accepted a piece before it reads the next. If the PBX floods, its own TCP window
/// fills up.
async fn read(generation: u64, mut stream: ReadHalf<BoxedStream>, link: &WeakAddr<LinkActor>) -> DownReason {
    let mut piece = vec![0; READ_BYTES_MAX];
    loop {
        match stream.read(&mut piece).await {
            Ok(0) => return DownReason::ClosedByPbx,
            Ok(read) => {
                let Some(address) = link.upgrade() else { return DownReason::ClosedByPbx };
                let arrived = Arrived { generation, bytes: piece[..read].to_vec() };
                if address.send(arrived).await.is_err() {
                    return DownReason::ClosedByPbx;
                }
            }
            Err(error) => return DownReason::Broken(error.kind()),
        }
    }
}

async fn write(mut stream: WriteHalf<BoxedStream>, mut messages: mpsc::Receiver<Vec<u8>>) -> DownReason {
    let mut batch = Vec::with_capacity(BATCH_MAX);
    loop {
        if messages.recv_many(&mut batch, BATCH_MAX).await == 0 {
            // The link has dropped the connection.
            return DownReason::ClosedByPbx;
        }
        let bytes = if batch.len() == 1 { batch.pop().unwrap_or_default() } else { batch.concat() };
        batch.clear();
        if let Err(error) = write_and_flush(&mut stream, &bytes).await {
            return DownReason::Broken(error.kind());
        }
    }
}

async fn write_and_flush(stream: &mut WriteHalf<BoxedStream>, bytes: &[u8]) -> std::io::Result<()> {
    stream.write_all(bytes).await?;
    stream.flush().await
}

/// Connects a link to its phone system as a running node does.
pub fn link_connector(link: &Cti) -> Arc<dyn cti::Connector> {
    cti::connector(link, Arc::new(LinkConnector::new(link)))
}

/// Loads the TLS files of a link. `None`: the link is not encrypted.
pub fn link_tls(link: &Cti) -> Result<Option<ClientTls>, TlsError> {
    if !link.address.secure {
        return Ok(None);
    }
    // The configuration check requires `tls_ca` for an encrypted link.
    let Some(authorities) = link.tls_ca.clone() else { return Ok(None) };
    let options = ClientTlsOptions {
        authorities,
        own: link.tls_cert.clone().zip(link.tls_key.clone()),
        server_name: link.tls_name.as_ref().map(|name| name.as_str().to_owned()),
        legacy: link.tls_legacy,
    };
    ClientTls::new(options).map(Some)
}

/// The TLS of one link. If its files are broken when the node starts, they are read again for each connection
/// attempt, and the link reports the error.
#[derive(Debug)]
struct LinkTls {
    link: Cti,
    loaded: OnceLock<ClientTls>,
}

impl LinkTls {
    fn new(link: &Cti) -> Self {
        let tls = Self { link: link.clone(), loaded: OnceLock::new() };
        if let Err(error) = tls.load() {
            error!(link = %link.name, reason = %chain(&error), "the link stays down until its TLS files can be used");
        }
        tls
    }

    fn load(&self) -> Result<Option<&ClientTls>, TlsError> {
        if self.loaded.get().is_none()
            && let Some(tls) = link_tls(&self.link)?
        {
            // Err: another thread was faster.
            let _ = self.loaded.set(tls);
        }
        Ok(self.loaded.get())
    }
}

impl TlsClient for LinkTls {
    fn connect<'a>(&'a self, host: &'a str, socket: TcpStream) -> BoxFuture<'a, io::Result<Secured>> {
        Box::pin(async move {
            match self.load().map_err(|error| io::Error::other(chain(&error)))? {
                Some(tls) => tls.connect(host, socket).await,
                None => Err(io::Error::other("no authority is configured")),
            }
        })
    }

    fn reload(&self) -> Result<Reloaded, TlsError> {
        let was_loaded = self.loaded.get().is_some();
        match self.load()? {
            Some(tls) if was_loaded => tls.reload(),
            _ => Ok(Reloaded::Changed),
        }
    }
}

/// Connects one link. When the connection is dropped, unsent data is discarded. By then another node may have
/// taken over and settled the command as not executed, so the phone system must not execute it.
pub struct LinkConnector {
    connector: Connector,
    /// The link's TLS client, kept for reloading its files.
    pub tls: Option<Arc<dyn TlsClient>>,
}

impl LinkConnector {
    pub fn new(link: &Cti) -> Self {
        let is_tls = link.address.secure && link.tls_ca.is_some();
        let tls = is_tls.then(|| Arc::new(LinkTls::new(link)) as Arc<dyn TlsClient>);
        let options =
            ConnectOptions { timeout_ms: link.connect_timeout_ms, discards_unsent: true, ..ConnectOptions::default() };
        Self { connector: Connector::to_server(options, tls.clone()), tls }
    }

    pub fn behind(self, gate: Gate) -> Self {
        Self { connector: self.connector.behind(gate), ..self }
    }
}

impl cti::Connector for LinkConnector {
    fn connect(&self, address: &CtiAddress) -> Connecting {
        let connector = self.connector.clone();
        let address = address.clone();
        Box::pin(async move {
            if let Some(socket) = &address.socket {
                let stream = Stream::local(connector.connect_local(socket).await?);
                return Ok(Box::new(connector.guarded(stream)) as BoxedStream);
            }
            let stream = connector.connect(&address.host, address.port, address.secure).await?;
            Ok(Box::new(stream) as BoxedStream)
        })
    }
}

/// The password of a link. Empty if its phone system requires none.
pub fn link_password(link: &Cti) -> Result<Secret, SecretError> {
    match link.password() {
        Some(source) => source.load(),
        None => Ok(Secret::new("")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_with_a_broken_authority_is_made_all_the_same_and_takes_the_file_once_it_is_good() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("pbx-ca.pem");
        let mut link = Cti { name: "cm1".to_owned(), tls_ca: Some(file.clone()), ..Cti::default() };
        link.address.secure = true;
        let tls = LinkTls::new(&link);
        assert!(matches!(tls.reload(), Err(TlsError::Read { .. })));
        let authority = rcgen::generate_simple_self_signed(["pbx.contoso.com".to_owned()]).unwrap();
        std::fs::write(&file, authority.cert.pem()).unwrap();
        assert_eq!(tls.reload().unwrap(), Reloaded::Changed);
        assert_eq!(tls.reload().unwrap(), Reloaded::Unchanged);
    }
}
