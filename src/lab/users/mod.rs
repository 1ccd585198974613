//! `lyncpin lab users`: simulated Lync users that sign in, call each other and measure.

mod demo;
mod engine;
mod history_file;
mod meter;
mod options;
mod population;
mod report;
mod tally;
#[cfg(test)]
mod tests;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use engine::Engine;
use history_file::HistoryFile;
pub use history_file::HistoryFileError;
use lyncpin_node::client::{History, Io, Secure, UserOptions};
use lyncpin_node::transport::{RustlsEngine, TlsClient, TlsError, TlsFiles, TlsOptions};
use lyncpin_proto::sip::Uri;
pub use meter::Meter;
pub use options::UsersOptions;
pub use population::{PopulationError, USERS_MAX};
pub use report::{Report, Timing};
use tokio::net::TcpListener;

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
    let population = population::population(&options)?;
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
        return population::population(options);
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
