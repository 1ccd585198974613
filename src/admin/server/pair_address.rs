//! A further listener of the admin API, at the virtual IP. That address is a setting of the site, and may change.

use std::future::pending;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use axum::Router;
use lyncpin_node::transport::{Balancers, KeptEngine, Listener};
use lyncpin_proto::config::Admin;
use tokio::sync::watch;
use tracing::error;

use super::listen_options;
use super::listener::serve;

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
