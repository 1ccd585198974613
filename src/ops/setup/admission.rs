//! The request of a new machine, the response, the choice of its number, and the listener for it.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{ConnectInfo, DefaultBodyLimit, State};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use lyncpin_config::site::SettingsBundle;
use lyncpin_config::{Admin, Config, ListenAddress, Machine, PairFile, PairFolder, Security};
use lyncpin_http::backend::ApiError;
use lyncpin_http::backend_slot::BackendSlot;
use lyncpin_http::exchange::rate_limit::{RateLimit, Sender, too_fast};
use lyncpin_http::exchange::{Caller, JsonBody, RequestBody};
use lyncpin_http::server::listener::serve;
use lyncpin_http::server::{AdminServer, RELOAD_EVERY, StartError, bind, engine};
use lyncpin_node::history::{Entry, Kind};
use lyncpin_node::logging::AUDIT;
use lyncpin_node::runtime::spawn_task;
use lyncpin_node::transport::{Balancers, PreferredCertificate, TlsError};
use serde::{Deserialize, Serialize};
use tokio::net::TcpStream;
use tracing::{error, info};

use super::feature::Setup;
use super::token::{Fingerprint, MachineRole};
use crate::setup::JOIN_PORT;

pub const AUTHORITY_PATH: &str = "/authority";
pub const JOIN_PATH: &str = "/join";
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// A new machine's token, address and public key, with which it asks to become a voter.
#[derive(Serialize, Deserialize)]
pub struct JoinRequest {
    pub token: String,
    pub address: IpAddr,
    /// Always true: it accepts connections on its voter port during this request. 0.9.0 tests the port only with this.
    #[serde(default)]
    pub is_listening: bool,
    /// PEM.
    pub public_key: String,
    /// Identifies the machine if it repeats the request. The public key cannot: every client of the machine gets it.
    pub retry_secret: Fingerprint,
    /// The highest one that its version supports.
    pub feature_level: u32,
}

/// Everything that a machine needs for its first start.
#[derive(Serialize, Deserialize)]
pub struct Admission {
    pub number: u32,
    /// PEM.
    pub certificate: String,
    pub others: Vec<Machine>,
    pub shared: SharedKeys,
    /// `None`: for a witness.
    pub secrets: Option<NodeSecrets>,
}

/// The keys that are the same in the files of all machines.
#[derive(Serialize, Deserialize)]
pub struct SharedKeys {
    pub cluster: String,
    pub pace: String,
    pub without_quorum: String,
    pub trusted_peers: Vec<String>,
}

/// The secrets that a joining node receives, and a witness does not.
#[derive(Serialize, Deserialize)]
pub struct NodeSecrets {
    /// PEM.
    pub authority_key: String,
    pub settings: SettingsBundle,
}

/// Why a machine may not join. The refusal does not use up the token.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JoinRefusal {
    #[error("this pair has not issued the token; `lyncpin ctl join-token` on a node creates one")]
    Unknown,
    #[error("the token has expired; `lyncpin ctl join-token` on a node creates a new one")]
    Expired,
    #[error("another machine has used the token; `lyncpin ctl join-token` on a node creates a new one")]
    Used,
    #[error("the pair needs no further {}; to replace one, switch it off first", .0.name())]
    Complete(MachineRole),
    #[error("node{0} has this address; run the command on another machine, or name its address with --address")]
    AddressTaken(u32),
    #[error("the pair is at feature level {0}, which this version lacks; install the version that the nodes run")]
    TooOld(u32),
    #[error("the node cannot connect to this machine at {0}; open that port, or name another address with --address")]
    Unreachable(SocketAddr),
    /// With the text of the node's agent.
    #[error("this machine cannot share the virtual IP: {reason}")]
    PairAddress { reason: String },
}

/// Tests the way back to a new machine, which could otherwise never catch up.
pub(crate) async fn check_reachable(voter: SocketAddr) -> Result<(), JoinRefusal> {
    match tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(voter)).await {
        Ok(Ok(_)) => Ok(()),
        _ => Err(JoinRefusal::Unreachable(voter)),
    }
}

/// The number of a new machine: a free one of its role, or else that of a machine that does not answer.
///
/// Nothing is reserved. If two machines get one number, the leader admits only the first.
pub(crate) fn choose_number(
    role: MachineRole,
    address: IpAddr,
    machines: &[Machine],
    answering: &[u32],
) -> Result<u32, JoinRefusal> {
    let numbers: &[u32] = match role {
        MachineRole::Node => &[1, 2],
        MachineRole::Witness => &[3],
    };
    let number = *numbers.iter().find(|number| !answering.contains(number)).ok_or(JoinRefusal::Complete(role))?;
    match machines.iter().find(|machine| machine.number != number && machine.host().parse() == Ok(address)) {
        Some(other) => Err(JoinRefusal::AddressTaken(other.number)),
        None => Ok(number),
    }
}

// The listener for `lyncpin join`. It always has a certificate of the pair's own authority.

const CONNECTIONS_MAX: usize = 16;
const BODY_BYTES_MAX: usize = 8 * 1024;

struct JoinState {
    slot: Arc<BackendSlot>,
    folder: PairFolder,
    rate_limit: RateLimit<Sender>,
}

impl RequestBody for JoinRequest {
    const EXAMPLE: &str = "the request of `lyncpin join`";
}

/// Listens on the calling runtime, if this is a node of `lyncpin init` or `lyncpin join`.
pub async fn serve_joins(server: &AdminServer, config: &Config) -> Result<(), StartError> {
    let node = config.own_machine().filter(|machine| !machine.is_witness);
    let (Some(folder), Some(node)) = (PairFolder::of(config), node) else { return Ok(()) };
    let listeners = Admin {
        listen: vec![ListenAddress { security: Security::Tls, host: node.host().to_owned(), port: JOIN_PORT }],
        cert: Some(folder.path(PairFile::PageCertificate)),
        key: Some(folder.path(PairFile::MachineKey)),
        connections_max: CONNECTIONS_MAX,
        ..config.admin.clone()
    };
    let state = Arc::new(JoinState { slot: server.slot.clone(), folder, rate_limit: RateLimit::default() });
    let app = Router::new().route(AUTHORITY_PATH, get(authority)).route(JOIN_PATH, post(join));
    let app = app.layer(DefaultBodyLimit::max(BODY_BYTES_MAX)).with_state(state);
    let certificate = engine(&listeners, None, "join", PreferredCertificate::default())?;
    for listener in bind(&listeners, certificate.as_ref(), &Balancers::default()).await? {
        spawn_task(serve(listener, app.clone(), CONNECTIONS_MAX, server.closing.subscribe()));
    }
    // Ends with the runtime.
    certificate.map(|engine| spawn_task(lyncpin_node::transport::watch(engine, RELOAD_EVERY, reloaded)));
    Ok(())
}

fn reloaded(outcome: Result<(), TlsError>) {
    if let Err(error) = outcome {
        error!("the new certificate for joining machines is rejected, the old one stays in use: {error}");
    }
}

async fn authority(State(state): State<Arc<JoinState>>, ConnectInfo(Caller(from)): ConnectInfo<Caller>) -> Response {
    if let Some(refused) = too_fast(&state.rate_limit, Sender::Address(from.ip())) {
        return refused;
    }
    state.folder.read(PairFile::Authority).map_err(ApiError::failed).into_response()
}

async fn join(
    State(state): State<Arc<JoinState>>,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    JsonBody(request): JsonBody<JoinRequest>,
) -> Response {
    if let Some(refused) = too_fast(&state.rate_limit, Sender::Address(from.ip())) {
        return refused;
    }
    let backend = state.slot.backend();
    let address = request.address;
    let admitting = async { backend.feature::<Setup>()?.admit(request).await };
    match admitting.await {
        Ok(admission) => {
            let change = format!("admitted {address} as node{}", admission.number);
            info!(target: AUDIT, peer = %from, change, "audit: a machine used a join token");
            backend.record(Entry { by: "a join token".to_owned(), ..Entry::new(Kind::Change, change) });
            Json(admission).into_response()
        }
        Err(error) => {
            info!(target: AUDIT, peer = %from, reason = %error, "audit: a machine was not admitted");
            error.into_response()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::MachineRole::{Node, Witness};
    use super::*;

    #[tokio::test]
    async fn a_machine_that_the_node_cannot_connect_to_is_refused() {
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind(SocketAddr::from(([127, 0, 0, 1], 0))).unwrap();
        let address = socket.local_addr().unwrap();
        assert_eq!(check_reachable(address).await, Err(JoinRefusal::Unreachable(address)));
        let _listener = socket.listen(1).unwrap();
        assert_eq!(check_reachable(address).await, Ok(()));
    }

    #[test]
    fn a_new_machine_gets_a_free_number_or_that_of_a_lost_one() {
        let machine =
            |number: u32| Machine { number, address: format!("10.0.0.{number}:7400"), is_witness: number == 3 };
        let all = [1, 2, 3].map(machine);
        let at = |host: u8| IpAddr::from([10, 0, 0, host]);
        assert_eq!(choose_number(Node, at(9), &all[..1], &[1]), Ok(2));
        assert_eq!(choose_number(Witness, at(9), &all[..1], &[1]), Ok(3));
        assert_eq!(choose_number(Node, at(1), &all, &[2, 3]), Ok(1));
        assert_eq!(choose_number(Node, at(9), &all, &[1, 2]), Err(JoinRefusal::Complete(Node)));
        assert_eq!(choose_number(Witness, at(2), &all, &[1, 2]), Err(JoinRefusal::AddressTaken(2)));
    }
}
