//! Routes of the admin API.

use std::sync::Arc;

use axum::extract::{DefaultBodyLimit, Path, Query, State};
use axum::http::{StatusCode, Uri, header};
use axum::middleware;
use axum::response::{IntoResponse, Response};
use axum::routing::{delete, get, post, put};
use axum::{Extension, Json, Router};
use serde::{Deserialize, Serialize};

use super::accounts;
use super::backend::{AdminCommand, Backend, NotDone};
use super::backup;
use super::changes::AuditDetail;
use super::directory;
use super::guard::guard;
use super::history;
use super::json_body::{JsonBody, RequestBody};
use super::link_test;
use super::log_level;
use super::metrics::{Scrape, seconds_until};
use super::nodes;
use super::openapi;
use super::own_password;
use super::page;
use super::phone::{self, PhoneState};
use super::problem::problem;
use super::sign_in;
use super::state::{AdminState, Shared};
use super::stream;
use super::trace;
use super::users;
use super::view::{Done, SERVES_ALONE, SessionColumn, SessionView};
use crate::machine::alone::LAST_RESORT;
use crate::machine::order::Order;
use crate::transport::{OpenFiles, TlsClient};

/// Limit for the body of a request. A backup and an import have limits of their own.
const BODY_BYTES_MAX: usize = 64 * 1024;
/// Sessions in one answer.
const SESSIONS_MAX: usize = 10_000;

pub fn routes(state: Arc<AdminState>) -> Router {
    let open = Router::new().route("/livez", get(|| async { "ok\n" })).route("/readyz", get(readyz));
    let kept = Router::new()
        .route("/metrics", get(metrics))
        .route("/api/v1/node", get(node))
        .route("/api/v1/cluster", get(cluster))
        .route("/api/v1/sessions", get(sessions))
        .route("/api/v1/links", get(links))
        .route("/api/v1/refusals", get(refusals))
        .route("/api/v1/events", get(stream::events))
        .route("/api/v1/sign-in", post(sign_in::sign_in).delete(sign_in::sign_out))
        .route("/api/v1/me", get(sign_in::me))
        .route("/api/v1/me/password", put(own_password::change))
        .route("/api/v1/accounts", get(accounts::list).post(accounts::add))
        .route("/api/v1/accounts/{name}", put(accounts::change).delete(accounts::remove))
        .route("/api/v1/drain", post(drain).delete(undrain))
        .route("/api/v1/switchover", post(switchover))
        .route("/api/v1/reload", post(reload))
        .route("/api/v1/feature-level", post(raise))
        .route("/api/v1/voters", post(add_voter))
        .route("/api/v1/voters/{id}", delete(remove_voter))
        .route("/api/v1/backup", get(backup::download))
        .route("/api/v1/restore", post(backup::restore))
        .route("/api/v1/trace", post(trace::begin))
        .route("/api/v1/log-level", get(log_level::show).put(log_level::change))
        .route("/api/v1/links/{link}/test", post(link_test::test))
        .merge(users::routes())
        .merge(directory::routes())
        .merge(history::routes())
        .merge(nodes::routes())
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .layer(middleware::from_fn_with_state(state.clone(), guard));
    let phone = phone::routes(PhoneState::new(state.slot()));
    let app = open.merge(page::routes()).merge(openapi::routes()).merge(kept).with_state(state);
    app.merge(phone).fallback(unknown)
}

async fn unknown() -> Response {
    problem(StatusCode::NOT_FOUND, "there is no such address here; the API is under /api/v1")
}

async fn readyz(State(state): Shared, uri: Uri) -> Response {
    match state.backend().readiness().await {
        Ok(()) => "ready\n".into_response(),
        Err(reasons) if reasons == [SERVES_ALONE] && uri.query() == Some(LAST_RESORT) => {
            format!("{SERVES_ALONE}\n").into_response()
        }
        Err(reasons) => {
            (StatusCode::SERVICE_UNAVAILABLE, format!("not ready: {}\n", reasons.join("; "))).into_response()
        }
    }
}

async fn metrics(State(state): Shared) -> Response {
    let mut figures = state.backend().figures();
    let facts = state.certificate.as_ref().and_then(|engine| engine.facts());
    let own = facts.map(|facts| ("admin", seconds_until(facts.not_after_unix_s)));
    figures.certificates.extend(own);
    figures.files = OpenFiles::now();
    let scrape = Scrape {
        node: state.backend().node(),
        cluster: state.backend().cluster().await,
        links: state.backend().links().await,
        counters: state.backend().counters(),
        figures,
        is_ready: state.backend().readiness().await.is_ok(),
    };
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4")], scrape.text()).into_response()
}

async fn node(State(state): Shared) -> Response {
    Json(state.backend().node()).into_response()
}

async fn cluster(State(state): Shared) -> Response {
    match state.backend().cluster().await {
        Some(cluster) => Json(cluster).into_response(),
        None => {
            problem(StatusCode::NOT_FOUND, "this node has no peer: it is starting, or [[cluster.voter]] names none")
        }
    }
}

#[derive(Deserialize)]
struct Parameters {
    #[serde(default)]
    like: String,
    sort: Option<Order<SessionColumn>>,
    max: Option<usize>,
}

#[derive(Serialize)]
struct Sessions {
    total: usize,
    sessions: Vec<SessionView>,
}

async fn sessions(State(state): Shared, Query(wanted): Query<Parameters>) -> Response {
    let max = wanted.max.unwrap_or(1_000).min(SESSIONS_MAX);
    let find = move |backend: &dyn Backend| backend.sessions(&wanted.like, wanted.sort, max);
    let found = state.scans.run(state.backend(), find).await;
    match found {
        Ok((sessions, total)) => Json(Sessions { total, sessions }).into_response(),
        Err(unanswered) => unanswered.into_response(),
    }
}

async fn links(State(state): Shared) -> Response {
    Json(state.backend().links().await).into_response()
}

async fn refusals(State(state): Shared) -> Response {
    Json(state.backend().refusals_everywhere().await).into_response()
}

pub(super) fn answer(outcome: Result<Done, NotDone>) -> Response {
    match outcome {
        Ok(done) => (Extension(AuditDetail(done.done.clone())), Json(done)).into_response(),
        Err(NotDone::Refused(why)) => problem(StatusCode::CONFLICT, why),
        Err(NotDone::Failed(why)) => problem(StatusCode::SERVICE_UNAVAILABLE, why),
    }
}

async fn drain(State(state): Shared) -> Response {
    answer(state.backend().execute(AdminCommand::Drain).await)
}

async fn undrain(State(state): Shared) -> Response {
    answer(state.backend().execute(AdminCommand::Undrain).await)
}

async fn switchover(State(state): Shared) -> Response {
    answer(state.backend().execute(AdminCommand::Switchover).await)
}

#[derive(Deserialize)]
struct ReloadOptions {
    /// Also use a file that loses most of its people.
    #[serde(default)]
    accept_loss: bool,
}

async fn reload(State(state): Shared, Query(how): Query<ReloadOptions>) -> Response {
    if let Some(engine) = state.certificate.clone()
        && let Ok(Err(why)) = tokio::task::spawn_blocking(move || engine.reload()).await
    {
        let why = format!("the certificate of the admin API is rejected, the old one stays in use: {why}");
        return answer(Err(NotDone::Failed(why)));
    }
    match how.accept_loss {
        true => answer(state.backend().reload_with_loss().await),
        false => answer(state.backend().execute(AdminCommand::Reload).await),
    }
}

async fn raise(State(state): Shared) -> Response {
    answer(state.backend().execute(AdminCommand::RaiseFeatureLevel).await)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewVoter {
    id: u64,
    address: String,
    #[serde(default)]
    is_witness: bool,
}

impl RequestBody for NewVoter {
    const EXAMPLE: &str = r#"{"id": 4, "address": "host:port", "is_witness": false}"#;
}

async fn add_voter(State(state): Shared, JsonBody(voter): JsonBody<NewVoter>) -> Response {
    let NewVoter { id, address, is_witness } = voter;
    answer(state.backend().execute(AdminCommand::AddVoter { id, address, is_witness }).await)
}

async fn remove_voter(State(state): Shared, Path(id): Path<u64>) -> Response {
    answer(state.backend().execute(AdminCommand::RemoveVoter { id }).await)
}
