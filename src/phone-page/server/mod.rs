//! The listeners of the phone page, on threads of their own: thousands of pages must not delay administrators.

mod page_check;

use std::io;
use std::sync::Arc;

use axum::Router;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, Uri, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use lyncpin_config::{Admin, LastGood, ListenAddress, PhonePage, Security, files};
use lyncpin_core::failover::alone::LAST_RESORT;
use lyncpin_http::exchange::Caller;
use lyncpin_http::server::listener::serve;
use lyncpin_http::server::{AdminServer, RELOAD_EVERY, StartError, bind, engine};
use lyncpin_http::{health_checks, page};
use lyncpin_node::runtime::spawn_task;
use lyncpin_node::transport::{Listener, TlsError};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::{oneshot, watch};
use tracing::{error, info};

use self::page_check::{PageCheck, PageHealth};
use crate::routes::command::{DEADLINE_HEADER, ID_HEADER};
use crate::routes::{PhoneState, Shared, router};

/// After a failover, all pages of the lost node need a TLS handshake at once.
const THREADS_MAX: usize = 8;
const THREAD_NAME: &str = "phone-page";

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
        lyncpin_http::server::open_pages::note_visitor(from.ip().to_canonical());
    }
    response
}

fn log_reload(outcome: Result<(), TlsError>) {
    match outcome {
        Ok(()) => info!("the certificate of the phone page was reloaded"),
        Err(reason) => error!("the new certificate of the phone page is rejected, the old one stays in use: {reason}"),
    }
}

fn runtime() -> io::Result<Runtime> {
    let threads = std::thread::available_parallelism()?.get().min(THREADS_MAX);
    let mut builder = Builder::new_multi_thread();
    // Unlike `on_thread_start`, this leaves the threads for blocking work out.
    builder.worker_threads(threads).thread_name(THREAD_NAME).on_thread_park(files::mark_serving_thread);
    builder.enable_all().build()
}

/// Replaces the listeners of the phone page. Returns when all are bound.
pub async fn serve_phone_page(
    server: &mut AdminServer,
    config: &lyncpin_config::PhonePage,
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
    let app = permit_other_nodes(app.merge(page::phone_routes(server.api)).merge(api), &config.nodes);
    let redirect = redirect_of(config);
    let config = config.listeners();

    let certificate = engine(&config, copies, "phone_page", server.slot.page_certificate.clone())?;
    *server.slot.phone_certificate.lock() = certificate.as_ref().map(Arc::downgrade).unwrap_or_default();
    let health = PageHealth::new();
    let reported = health.clone();
    *server.slot.page_alerts.lock() = Some(Arc::new(move || reported.alert().into_iter().collect()));

    let closed = server.closing.subscribe();
    let balancers = server.balancers.clone();
    let (reply, receiver) = oneshot::channel();
    let runtime = runtime().map_err(StartError::Thread)?;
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
    std::thread::Builder::new().name(THREAD_NAME.into()).spawn(serving).map_err(StartError::Thread)?;
    server.phone_addresses = receiver.await.map_err(|_| StartError::Thread(io::ErrorKind::BrokenPipe.into()))??;
    Ok(())
}

// Lets an open page continue at another node, by the addresses in `[phone_page] nodes`.
//
// The kernel of a frozen node still accepts connections. So a browser never tries the second address of a name.

/// Lists the addresses for the page, separated by spaces.
const NODES_HEADER: HeaderName = HeaderName::from_static("lyncpin-nodes");
const CONNECT_SELF: &str = "connect-src 'self'";

/// Without addresses, a page sends requests only to the address that it was loaded from.
fn permit_other_nodes(app: Router, nodes: &[String]) -> Router {
    if nodes.is_empty() {
        app
    } else {
        app.layer(middleware::from_fn_with_state(Arc::<str>::from(nodes.join(" ")), add_headers))
    }
}

/// Any origin is permitted, because the name that people type is not configured. That gives another site nothing: it has
/// no token, and the header that signing in requires is not permitted.
async fn add_headers(State(nodes): State<Arc<str>>, request: Request, next: Next) -> Response {
    let is_preflight = request.method() == Method::OPTIONS;
    let mut response = if is_preflight { StatusCode::NO_CONTENT.into_response() } else { next.run(request).await };
    let mut added = vec![(header::ACCESS_CONTROL_ALLOW_ORIGIN, "*".to_owned()), (NODES_HEADER, nodes.to_string())];
    if is_preflight {
        added.extend([
            (header::ACCESS_CONTROL_ALLOW_METHODS, "GET, POST, PUT, DELETE".to_owned()),
            (
                header::ACCESS_CONTROL_ALLOW_HEADERS,
                format!("authorization, content-type, {ID_HEADER}, {DEADLINE_HEADER}"),
            ),
            (header::ACCESS_CONTROL_MAX_AGE, "7200".to_owned()),
        ]);
    }
    if let Some(policy) = response.headers().get(header::CONTENT_SECURITY_POLICY).and_then(|one| one.to_str().ok()) {
        let widened = policy.replace(CONNECT_SELF, &format!("{CONNECT_SELF} {nodes}"));
        added.push((header::CONTENT_SECURITY_POLICY, widened));
    }
    // Err: never, the configuration permits only the characters of an address.
    let valid = added.into_iter().filter_map(|(name, value)| Some((name, HeaderValue::try_from(value).ok()?)));
    valid.for_each(|(name, value)| drop(response.headers_mut().insert(name, value)));
    response
}

const HTTPS_PORT: u16 = 443;

/// The listener, and its router. `None`: nothing is redirected.
fn redirect_of(page: &PhonePage) -> Option<(Admin, Router)> {
    let ListenAddress { host, port: page_port, .. } = page.secure_listener()?.clone();
    let listen = vec![ListenAddress { security: Security::Tcp, host, port: page.redirect_port? }];
    let app = Router::new().fallback(async move |headers: HeaderMap, uri: Uri| redirect(&headers, &uri, page_port));
    Some((Admin { listen, ..page.listeners() }, app))
}

/// Keeps the name that the browser has used. The redirect is temporary, because the page's port may change.
fn redirect(headers: &HeaderMap, uri: &Uri, page_port: u16) -> Response {
    let Some(authority) = headers.get(header::HOST).and_then(|host| Authority::try_from(host.as_bytes()).ok()) else {
        return StatusCode::BAD_REQUEST.into_response();
    };
    let port = if page_port == HTTPS_PORT { String::new() } else { format!(":{page_port}") };
    let target = uri.path_and_query().map(|target| target.as_str()).filter(|target| target.starts_with('/'));
    Redirect::temporary(&format!("https://{}{port}{}", authority.host(), target.unwrap_or("/"))).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_redirect_keeps_name_and_path_and_replaces_the_port() {
        let location = |host: &str, target: &str, port| {
            let headers = HeaderMap::from_iter([(header::HOST, host.parse().unwrap())]);
            let response = redirect(&headers, &target.parse().unwrap(), port);
            response.headers().get(header::LOCATION).map(|location| location.to_str().unwrap().to_owned())
        };
        assert_eq!(location("phone.contoso.com", "/?dial=5101", 443).unwrap(), "https://phone.contoso.com/?dial=5101");
        assert_eq!(location("[fd00::1]:80", "*", 8443).unwrap(), "https://[fd00::1]:8443/");
        assert_eq!(location("a b", "/", 443), None);
    }
}
