//! `lyncpin lab users`: simulated Lync users that sign in, call each other and measure.

mod demo;
mod engine;
mod options;
mod report;
#[cfg(test)]
mod tests;

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use lyncpin_node::runtime::spawn_task;
use lyncpin_node::transport::{RustlsEngine, TlsClient, TlsError, TlsFiles, TlsOptions};
use lyncpin_protocol::sip::Uri;
use tokio::fs::File;
use tokio::io::{AsyncWriteExt, BufWriter};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

use crate::client::{History, Io, Secure, StreamedHistory, UserOptions};
use engine::Engine;
pub use options::{PopulationError, USERS_MAX, UsersOptions};
pub use report::{Meter, Report, Timing};

/// The run could not begin, or its history is incomplete: exit status 2.
#[derive(Debug, thiserror::Error)]
pub enum UsersError {
    #[error(transparent)]
    Population(#[from] PopulationError),
    #[error(transparent)]
    History(#[from] HistoryFileError),
    #[error("cannot listen on {address}, where the gateway is to find the front end")]
    Listen { address: SocketAddr, source: io::Error },
    #[error("the certificate towards the gateway cannot be used")]
    Certificate(#[from] TlsError),
    #[error("--server {0} names no host that the gateway's certificate could be for")]
    NoHost(String),
    #[error("the demonstration needs two users")]
    DemoNeedsTwo,
}

/// Runs to the end of `duration_s`, or to an interrupt. The caller prints the report, as JSON if `options.json`, and
/// exits with [`Report::exit_code`]; with 2 on an error.
pub async fn run(options: UsersOptions) -> Result<Report, UsersError> {
    let secure = secure(&options)?;
    if options.demo {
        return demo::run(&options, demo_accounts(&options)?, secure).await;
    }
    let population = options::population(&options)?;
    let file = match &options.history {
        Some(path) => Some(HistoryFile::create(path).await?),
        None => None,
    };
    let history = file.as_ref().map(|f| f.history.clone() as Arc<dyn History>);
    let listener = match options.listen {
        Some(address) => {
            Some(TcpListener::bind(address).await.map_err(|source| UsersError::Listen { address, source })?)
        }
        None => None,
    };
    let engine = Engine::new(options, population, history, listener, secure);
    let mut report = engine.run().await;
    drop(engine);
    if let Some(file) = file {
        report.history_lost = file.finish().await?;
    }
    Ok(report)
}

/// TLS as a Lync front end uses it, with its own certificate. The gateway's certificate must be for the host
/// of the Line Server URI.
fn secure(options: &UsersOptions) -> Result<Option<Secure>, UsersError> {
    let (Some(certificate), Some(key), Some(authorities)) = (&options.cert, &options.key, &options.ca) else {
        return Ok(None);
    };
    let [certificate, key, authorities] = [certificate, key, authorities].map(Clone::clone);
    let gateway = Uri::parse(&options.server).map(|server| server.host).unwrap_or_default();
    if gateway.is_empty() {
        return Err(UsersError::NoHost(options.server.clone()));
    }
    let engine = Arc::new(RustlsEngine::new(TlsOptions::new(TlsFiles { certificate, key, authorities }))?);
    Ok(Some(Arc::new(move |socket| {
        let (engine, gateway) = (engine.clone(), gateway.clone());
        Box::pin(async move { Ok(Box::new(engine.connect(&gateway, socket).await?.stream) as Box<dyn Io>) })
    })))
}

/// The first two of the users file, or Alice and Bob.
fn demo_accounts(options: &UsersOptions) -> Result<Vec<UserOptions>, PopulationError> {
    if options.users_csv.is_some() {
        return options::population(options);
    }
    let account = |user, line, epid: &str| {
        let mut account = UserOptions::new(user, line, options.server.as_str());
        account.epid = epid.to_owned();
        account.product = options.product.unwrap_or_default();
        account
    };
    Ok(vec![
        account("sip:alice@contoso.com", "tel:+14255550101;ext=5101", "bd23d94254"),
        account("sip:bob@contoso.com", "tel:+14255550102;ext=5102", "5c0e17aa90"),
    ])
}

// Writes a history to a file as JSON lines. A separate task does it, so no user waits for the disk.

/// Limit of entries that wait for the disk. More are lost, and counted.
const ENTRIES_MAX: usize = 65_536;

#[derive(Debug, thiserror::Error)]
#[error("{}: {why}", file.display())]
pub struct HistoryFileError {
    pub file: PathBuf,
    pub why: std::io::Error,
}

struct HistoryFile {
    pub history: Arc<StreamedHistory>,
    writer: JoinHandle<std::io::Result<()>>,
    path: PathBuf,
}

impl HistoryFile {
    pub async fn create(path: &Path) -> Result<Self, HistoryFileError> {
        let failed = |reason| HistoryFileError { file: path.to_owned(), why: reason };
        let mut file = BufWriter::new(File::create(path).await.map_err(failed)?);
        let (history, mut entries) = StreamedHistory::new(ENTRIES_MAX);
        let writer = spawn_task(async move {
            while let Some(entry) = entries.recv().await {
                let mut line = serde_json::to_vec(&entry).map_err(std::io::Error::other)?;
                line.push(b'\n');
                file.write_all(&line).await?;
                if entries.is_empty() {
                    file.flush().await?;
                }
            }
            file.flush().await
        });
        Ok(Self { history, writer, path: path.to_owned() })
    }

    /// Waits until the last line is written. All users and front ends that use the history must be dropped
    /// before. Returns the number of lost entries.
    pub async fn finish(self) -> Result<u64, HistoryFileError> {
        let failed = |reason| HistoryFileError { file: self.path.clone(), why: reason };
        let lost = self.history.lost();
        drop(self.history);
        self.writer.await.map_err(|gone| failed(std::io::Error::other(gone)))?.map_err(failed)?;
        Ok(lost)
    }
}
