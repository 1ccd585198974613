//! The node's CTI links, and how they connect to their phone systems: TCP, TLS or a Unix socket, to one
//! configured server each.

use std::io;
use std::sync::{Arc, OnceLock};

use futures_util::future::BoxFuture;
use tokio::net::TcpStream;
use tracing::error;

use super::alerts::Alerts;
use super::children::{certificates_child, link_child};
use crate::actor::failover::handover;
use crate::actor::node::Node;
use crate::actor::node::gates::QueuedCommands;
use crate::config::{Config, Cti, LINKS_MAX};
use crate::cti::{self, BoxedStream, Connecting, CtiAddress};
use crate::supervision::child::Exit;
use crate::supervision::spec::ChildSpec;
use crate::supervision::supervisor::Supervisor;
use crate::transport::{
    ClientTls, ClientTlsOptions, ConnectOptions, Connector, Gate, Reloaded, Secured, Stream, TlsClient, TlsError, chain,
};
use crate::users::UserList;

/// Supervised children by the link's position, because a child's name is static.
const LINK_CHILDREN: [&str; LINKS_MAX] =
    ["link-1", "link-2", "link-3", "link-4", "link-5", "link-6", "link-7", "link-8"];

/// The children that reload the links' certificates.
const LINK_CERTIFICATES: [&str; LINKS_MAX] = [
    "link-1-certificates",
    "link-2-certificates",
    "link-3-certificates",
    "link-4-certificates",
    "link-5-certificates",
    "link-6-certificates",
    "link-7-certificates",
    "link-8-certificates",
];

/// Adds each configured link to the node's supervisor, with a child that reloads its certificates. Returns the
/// TLS of all links, for reloading. `given`: connects all links, instead of the network. If the files of one
/// link are broken, only that link stays down.
pub(super) fn add_links(
    mut plan: Supervisor,
    config: &Config,
    given: Option<Arc<dyn cti::Connector>>,
    node: &Arc<Node>,
    alerts: &Arc<Alerts>,
    users: &Arc<UserList>,
) -> (Supervisor, Vec<Arc<dyn TlsClient>>) {
    let mut in_use = Vec::new();
    for (at, link) in config.cti.iter().enumerate() {
        let queued = QueuedCommands::default();
        let network = LinkConnector::new(link).behind(queued.gate(node.gate()));
        if let Some(tls) = network.tls.clone() {
            in_use.push(tls.clone());
            plan = plan.child(certificates_child(LINK_CERTIFICATES[at], config, tls));
        }
        let connector = cti::connector(link, given.clone().unwrap_or_else(|| Arc::new(network)));
        let (alerts, users) = (alerts.clone(), users.clone());
        plan = plan.child(link_child(
            LINK_CHILDREN[at],
            at,
            link.clone(),
            node.clone(),
            (connector, queued),
            alerts,
            users,
        ));
    }
    if node.peers.is_some() {
        plan = plan.child(handover_child(node.clone()));
    }
    (plan, in_use)
}

/// Hands the users of a phone system over while no link of this node reaches it.
fn handover_child(node: Arc<Node>) -> ChildSpec {
    ChildSpec::new("handover", move |starter| {
        let running = handover::run(node.clone());
        async move {
            starter.local_task(move |mut stop, _| async move {
                tokio::select! {
                    () = stop.stopped() => Exit::Normal,
                    never = running => match never {},
                }
            });
            Ok(())
        }
    })
}

/// Connects a link to its phone system as a running node does.
pub(super) fn link_connector(link: &Cti) -> Arc<dyn cti::Connector> {
    cti::connector(link, Arc::new(LinkConnector::new(link)))
}

/// Loads the TLS files of a link. `None`: the link is not encrypted.
pub fn link_tls(link: &Cti) -> Result<Option<ClientTls>, TlsError> {
    // The configuration check requires `tls_ca` for an encrypted link.
    let Some(authorities) = link.tls_ca.clone().filter(|_| link.address.secure) else { return Ok(None) };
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
    fn of(link: &Cti) -> Self {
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
struct LinkConnector {
    connector: Connector,
    /// For reloading its files.
    tls: Option<Arc<dyn TlsClient>>,
}

impl LinkConnector {
    fn new(link: &Cti) -> Self {
        let is_tls = link.address.secure && link.tls_ca.is_some();
        let tls = is_tls.then(|| Arc::new(LinkTls::of(link)) as Arc<dyn TlsClient>);
        let options =
            ConnectOptions { timeout_ms: link.connect_timeout_ms, discards_unsent: true, ..ConnectOptions::default() };
        Self { connector: Connector::to_server(options, tls.clone()), tls }
    }

    fn behind(self, gate: Gate) -> Self {
        Self { connector: self.connector.behind(gate), ..self }
    }
}

impl cti::Connector for LinkConnector {
    fn connect(&self, address: &CtiAddress) -> Connecting {
        let (connector, address) = (self.connector.clone(), address.clone());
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_with_a_broken_authority_is_made_all_the_same_and_takes_the_file_once_it_is_good() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("pbx-ca.pem");
        let mut link = Cti { name: "cm1".to_owned(), tls_ca: Some(file.clone()), ..Cti::default() };
        link.address.secure = true;
        let tls = LinkTls::of(&link);
        assert!(matches!(tls.reload(), Err(TlsError::Read { .. })));
        let authority = rcgen::generate_simple_self_signed(["pbx.contoso.com".to_owned()]).unwrap();
        std::fs::write(&file, authority.cert.pem()).unwrap();
        assert_eq!(tls.reload().unwrap(), Reloaded::Changed);
        assert_eq!(tls.reload().unwrap(), Reloaded::Unchanged);
    }
}
