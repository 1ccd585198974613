//! The listeners of the phone page, on a thread of their own: thousands of pages must not delay administrators.

mod other_nodes;
mod page_check;
mod page_health;
mod redirect;

use std::sync::Arc;

use axum::Router;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::{StatusCode, Uri};
use axum::middleware::{self, Next};
use axum::response::Response;
use axum::routing::get;
use lyncpin_admin::http::Caller;
use lyncpin_admin::server::listener::serve;
use lyncpin_admin::server::{AdminServer, RELOAD_EVERY, StartError, bind, engine};
use lyncpin_admin::{health_checks, page};
use lyncpin_node::runtime::spawn_task;
use lyncpin_node::transport::{Listener, TlsError};
use lyncpin_proto::config::{self, LastGood, files};
use lyncpin_proto::machine::alone::LAST_RESORT;
use tokio::sync::{oneshot, watch};
use tracing::{error, info};

use self::page_check::PageCheck;
use self::page_health::PageHealth;
use super::routes::state::Shared;
use super::routes::{PhoneState, router};

async fn livez(State(state): Shared, uri: Uri) -> String {
    health_checks::livez_answer(&*state.backend(), uri.query())
}

/// The health check of a balancer. A drained node still serves pages. One that is alone is only the last resort.
async fn readyz(State(state): Shared, uri: Uri) -> (StatusCode, &'static str) {
    if state.time().is_some() && (!state.serves_alone() || uri.query() == Some(LAST_RESORT)) {
        (StatusCode::OK, "ready\n")
    } else {
        (StatusCode::SERVICE_UNAVAILABLE, "not ready\n")
    }
}

/// A request of the API succeeds only for a person who has signed in, so health checks and scanners are not noted.
async fn note_visitor(ConnectInfo(Caller(from)): ConnectInfo<Caller>, request: Request, next: Next) -> Response {
    let response = next.run(request).await;
    if response.status().is_success() {
        lyncpin_admin::server::open_pages::note_visitor(from.ip().to_canonical());
    }
    response
}

fn log_reload(outcome: Result<(), TlsError>) {
    match outcome {
        Ok(()) => info!("the certificate of the phone page was reloaded"),
        Err(reason) => error!("the new certificate of the phone page is rejected, the old one stays in use: {reason}"),
    }
}

/// Replaces the listeners of the phone page. Returns when all are bound.
pub async fn serve_phone_page(
    server: &mut AdminServer,
    config: &config::PhonePage,
    copies: Option<LastGood>,
) -> Result<(), StartError> {
    server.phone_addresses.clear();
    *server.slot.page_alerts.lock() = None;
    if let Some(stop) = server.phone_stop.take() {
        stop.send_replace(true);
        stop.closed().await;
    }
    if !config.is_on() {
        return Ok(());
    }

    let state = PhoneState::new(server.slot.clone());
    let app = Router::new().route("/livez", get(livez)).route("/readyz", get(readyz));
    let app = app.with_state(state.clone());
    let api = router(state.clone()).route_layer(middleware::from_fn(note_visitor));
    let app = other_nodes::permit_other_nodes(app.merge(page::phone_routes(server.api)).merge(api), &config.nodes);
    let redirect = redirect::redirect_of(config);
    let config = config.listeners();

    let certificate = engine(&config, copies, "phone_page", server.slot.page_certificate.clone())?;
    *server.slot.phone_certificate.lock() = certificate.as_ref().map(Arc::downgrade).unwrap_or_default();
    let health = PageHealth::new();
    let reported = health.clone();
    *server.slot.page_alerts.lock() = Some(Arc::new(move || reported.alert().into_iter().collect()));

    let closed = server.closing.subscribe();
    let balancers = server.balancers.clone();
    let (reply, receiver) = oneshot::channel();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(StartError::Thread)?;
    let mut stopped = server.phone_stop.insert(watch::Sender::new(false)).subscribe();
    let serving = move || {
        files::mark_serving_thread();
        runtime.block_on(async {
            let binding = async {
                if let Some((config, app)) = redirect {
                    for listener in bind(&config, None, &balancers).await? {
                        spawn_task(serve(listener, app.clone(), config.connections_max, closed.clone()));
                    }
                }
                bind(&config, certificate.as_ref(), &balancers).await
            };
            let listeners = match binding.await {
                Ok(listeners) => listeners,
                Err(error) => {
                    let error = match error {
                        StartError::Listen { address, source } => StartError::PhonePageListen { address, source },
                        other => other,
                    };
                    // Err: the caller no longer waits.
                    let _ = reply.send(Err(error));
                    return;
                }
            };
            let addresses: Vec<_> = listeners.iter().map(Listener::address).collect();
            let _ = reply.send(Ok(addresses.clone()));
            let trusted_peers = config.trusted_peers.clone();
            let check = PageCheck { state, certificate: certificate.clone(), listeners: addresses, trusted_peers };
            // Both end with the runtime.
            spawn_task(check.run(health));
            if let Some(engine) = certificate {
                spawn_task(lyncpin_node::transport::watch(engine, RELOAD_EVERY, log_reload));
            }
            let serving = |listener| serve(listener, app.clone(), config.connections_max, closed.clone());
            tokio::select! {
                _ = futures_util::future::join_all(listeners.into_iter().map(serving)) => {}
                Ok(_) = stopped.wait_for(|is_stopped| *is_stopped) => {}
            }
        });
        // In this order: the runtime closes the sockets.
        drop((runtime, stopped));
    };
    // Not joined: it ends with its connections.
    std::thread::Builder::new().name("phone-page".into()).spawn(serving).map_err(StartError::Thread)?;
    server.phone_addresses =
        receiver.await.map_err(|_| StartError::Thread(std::io::ErrorKind::BrokenPipe.into()))??;
    Ok(())
}
