//! The listener for `lyncpin join`. It always has a certificate of the pair's own authority.

use std::sync::Arc;

use axum::extract::{ConnectInfo, DefaultBodyLimit, State};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use lyncpin_admin::backend::ApiError;
use lyncpin_admin::backend_slot::BackendSlot;
use lyncpin_admin::http::Caller;
use lyncpin_admin::http::json_body::{JsonBody, RequestBody};
use lyncpin_admin::http::rate_limit::{RateLimit, Sender, too_fast};
use lyncpin_admin::server::listener::serve;
use lyncpin_admin::server::{AdminServer, RELOAD_EVERY, StartError, bind, engine};
use lyncpin_node::history::{Entry, Kind};
use lyncpin_node::logging::AUDIT;
use lyncpin_node::runtime::spawn_task;
use lyncpin_node::transport::{Balancers, PreferredCertificate, TlsError};
use lyncpin_proto::config::{Admin, Config, ListenAddress, PairFile, PairFolder, Security};
use tracing::{error, info};

use super::feature::Setup;
use crate::setup::JOIN_PORT;
use crate::setup::admission::{AUTHORITY_PATH, JOIN_PATH, JoinRequest};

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
