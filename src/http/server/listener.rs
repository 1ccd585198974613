//! Serves the HTTP connections of one listener. Its limits apply to every route of the admin API and the phone page.

use std::future::pending;
use std::net::{IpAddr, SocketAddr};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, HttpBody};
use axum::extract::ConnectInfo;
use axum::http::{HeaderValue, Request, StatusCode, header};
use axum::response::Response;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use lyncpin_config::Admin;
use lyncpin_node::transport::{Accepted, Balancers, KeptEngine, Listener, Stream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tracing::error;

use super::connections::{Admitted, Connection, ConnectionState, Connections};
use super::listen_options;
use super::open_pages::{OpenPage, Page};
use super::timeouts::{BodyTimeout, WriteTimeout};
use crate::exchange::stream::{StreamLimit, full, holding};
use crate::exchange::{self, Caller, error_response};

/// The head of a request must be complete this long after the connection was opened, or after the last response.
const HEAD_TIMEOUT: Duration = Duration::from_secs(10);
/// Limit of a head, and so of the buffer of a connection.
const HEAD_BYTES_MAX: usize = 32 * 1024;
/// The time that a surplus connection has for one request.
const SURPLUS_TIMEOUT: Duration = Duration::from_secs(2);
/// After a refusal, the rest of the request is discarded for this long. A reset would destroy the response.
const LINGER: Duration = Duration::from_secs(5);
const HEALTH_CHECKS: [&str; 2] = ["/livez", "/readyz"];

/// Returns when the server is closed and its last connection has ended.
pub async fn serve(mut listener: Listener, app: Router, connections_max: usize, closed: watch::Receiver<bool>) {
    let connections = Connections::new(connections_max);
    let streams = StreamLimit::new(connections_max);
    let mut tasks = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => {
                let Some(Accepted { stream, peer }) = accepted else { break };
                let admitted = connections.admit(peer.address.ip());
                let app = TowerToHyperService::new(app.clone());
                let streams = streams.clone();
                let local = stream.local_address();
                let client = Arc::new(Client { app, caller: Caller(peer.address), local, admitted, streams });
                tasks.spawn(client.serve(stream, closed.clone()));
            }
            Some(_) = tasks.join_next() => {}
            () = until_closed(closed.clone()) => break,
        }
    }
    listener.close().await;
    while tasks.join_next().await.is_some() {}
}

async fn until_closed(mut closed: watch::Receiver<bool>) {
    // Err: the server was dropped.
    let _ = closed.wait_for(|closed| *closed).await;
}

/// The server's side of one connection.
struct Client {
    app: TowerToHyperService<Router>,
    caller: Caller,
    local: Option<SocketAddr>,
    admitted: Admitted,
    streams: Arc<StreamLimit>,
}

/// A request is in progress until this is dropped.
struct InProgress(Arc<Connection>);

impl InProgress {
    fn at(connection: Arc<Connection>) -> Self {
        connection.set_waiting(false);
        Self(connection)
    }
}

impl Drop for InProgress {
    fn drop(&mut self) {
        self.0.note_progress();
        self.0.set_waiting(true);
    }
}

impl Client {
    async fn serve(self: Arc<Self>, stream: Stream, closed: watch::Receiver<bool>) {
        let mut state = self.admitted.connection.state();
        let displaced = async {
            // Err: never, this connection has the sender.
            let _ = state.wait_for(|state| *state != ConnectionState::Served).await;
            tokio::select! {
                () = sleep(SURPLUS_TIMEOUT) => {}
                _ = state.wait_for(|state| *state == ConnectionState::Closed) => {}
            }
        };
        tokio::select! {
            () = self.clone().exchange(WriteTimeout::new(stream), closed) => {}
            () = displaced => {}
        }
    }

    async fn exchange(self: Arc<Self>, mut stream: WriteTimeout<Stream>, closed: watch::Receiver<bool>) {
        let service = service_fn(move |request| self.clone().respond(request));
        let mut builder = http1::Builder::new();
        builder.timer(TokioTimer::new()).header_read_timeout(HEAD_TIMEOUT).max_buf_size(HEAD_BYTES_MAX);
        let outcome = {
            let mut serving = pin!(builder.serve_connection(TokioIo::new(&mut stream), service));
            tokio::select! {
                outcome = serving.as_mut() => outcome,
                () = until_closed(closed) => {
                    serving.as_mut().graceful_shutdown();
                    serving.await
                }
            }
        };
        if outcome.is_ok() {
            // Err: the client is gone, or still sends.
            let _ = timeout(LINGER, tokio::io::copy(&mut stream, &mut tokio::io::sink())).await;
        }
    }

    async fn respond(self: Arc<Self>, request: Request<Incoming>) -> Result<Response, !> {
        let connection = &self.admitted.connection;
        let in_progress = InProgress::at(connection.clone());
        let is_surplus = *connection.state().borrow() != ConnectionState::Served;
        let page = self.local.and_then(|local| Page::asking(&request, self.caller.0.ip(), local));
        let mut response = if is_surplus && !HEALTH_CHECKS.contains(&request.uri().path()) {
            let reason = "this port has reached its connections_max; close unused pages, or try again later";
            full(error_response(StatusCode::SERVICE_UNAVAILABLE, reason))
        } else if let Some(refused) = exchange::dry_run_refusal(request.method(), request.uri()) {
            refused
        } else {
            self.route(request).await
        };
        let headers = response.headers_mut();
        // The files of the page name their own policy. Everything else may contain personal data.
        headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
        if is_surplus {
            headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        let is_stream = response.body().size_hint().exact().is_none();
        Ok(if is_stream { holding(response, (in_progress, page.map(OpenPage::new))) } else { response })
    }

    async fn route(&self, request: Request<Incoming>) -> Response {
        let connection = self.admitted.connection.clone();
        let is_late = Arc::<AtomicBool>::default();
        let mut request = request.map(|body| BodyTimeout::new(Body::new(body), connection, is_late.clone()));
        request.extensions_mut().insert(ConnectInfo(self.caller));
        request.extensions_mut().insert(self.streams.clone());
        let Ok(response) = self.app.call(request).await;
        if is_late.load(Ordering::Relaxed) {
            error_response(StatusCode::REQUEST_TIMEOUT, "the body of the request arrived too slowly; send it again")
        } else {
            response
        }
    }
}

// A further listener of the admin API, at the virtual IP. That address is a setting of the site, and may change.

pub(super) async fn follow_virtual_ip(
    mut wanted: watch::Receiver<Option<IpAddr>>,
    config: Admin,
    balancers: Balancers,
    engine: Arc<KeptEngine>,
    app: Router,
    closed: watch::Receiver<bool>,
) {
    loop {
        let address = *wanted.borrow_and_update();
        let serving = async {
            if let Some(socket) = address.and_then(|address| socket_at(&config, address)) {
                match Listener::bind_ahead(listen_options(&config, socket, &balancers), Some(engine.clone())) {
                    Ok(listener) => serve(listener, app.clone(), config.connections_max, closed.clone()).await,
                    Err(error) => error!("the admin page cannot listen on {socket}: {error}"),
                }
            }
            pending().await
        };
        tokio::select! {
            () = serving => {}
            changed = wanted.changed() => if changed.is_err() { return },
        }
    }
}

/// `None`: the admin page is only for this machine, or it listens on all addresses.
fn socket_at(config: &Admin, address: IpAddr) -> Option<SocketAddr> {
    let own = config.listen.iter().find(|own| own.security.is_secure() && !own.is_loopback())?;
    let is_everywhere = own.host.parse().is_ok_and(|host: IpAddr| host.is_unspecified());
    (!is_everywhere).then_some(SocketAddr::new(address, own.port))
}
