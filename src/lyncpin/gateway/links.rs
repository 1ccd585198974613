//! The node's CTI links, as supervised children.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{Config, Cti, LINKS_MAX, SecretError};
use lyncpin_core::people::phone_book::{NamedPhone, uri_of_number};
use lyncpin_cti as cti;
use lyncpin_http::feature::tls::certificates_child;
use lyncpin_node::actor::failover::handover;
use lyncpin_node::actor::link::LinkActor;
use lyncpin_node::actor::link::connection::{LinkConnector, link_password};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::gates::QueuedCommands;
use lyncpin_node::supervision::child::{Exit, StopSignal};
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_node::supervision::supervisor::Supervisor;
use lyncpin_node::transport::TlsClient;
use lyncpin_people::user_list::UserList;
use tracing::error;

use super::alerts::MachineAlerts;

/// Interval between two attempts to read a password.
const PASSWORD_RETRY_DELAY: Duration = Duration::from_secs(2);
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
    alerts: &Arc<MachineAlerts>,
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
        let alerts = alerts.clone();
        let users = users.clone();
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
        // It hands the users of a phone system over while no link of this node reaches it.
        plan = plan.child(ChildSpec::task("handover", node.clone(), handover::run));
    }
    (plan, in_use)
}

/// One CTI link. After a restart of its actor the sessions bind to the new one.
fn link_child(
    child: &'static str,
    at: usize,
    link: Cti,
    node: Arc<Node>,
    (connector, queued): (Arc<dyn lyncpin_cti::Connector>, QueuedCommands),
    alerts: Arc<MachineAlerts>,
    users: Arc<UserList>,
) -> ChildSpec {
    ChildSpec::new(child, move |starter| {
        let config = link.clone();
        let node = node.clone();
        let connector = connector.clone();
        let alerts = alerts.clone();
        let queued = queued.clone();
        let on_phones = phone_names(&config, node.clone(), users.clone());
        async move {
            let password = match link_password(&config) {
                Ok(password) => password,
                Err(error) => {
                    starter.local_task(move |stop, _| wait_for_password(config, error, alerts, stop));
                    return Ok(());
                }
            };
            let Some(entry) = node.links.iter().nth(at).cloned() else { return Ok(()) };
            let driver = lyncpin_cti::driver(&config, &password);
            let links = node.links.iter().filter(|other| other.system == entry.system).count();
            let link = LinkActor::new(config, driver, connector).with_password(password, links).on_phones(on_phones);
            link.reporting(queued).start_in(&node, entry, |link| starter.actor(|_, _| link));
            Ok(())
        }
    })
    .probe_every_ms(5_000)
}

/// Puts the phones that the link's phone system names into the phone book.
fn phone_names(link: &Cti, node: Arc<Node>, users: Arc<UserList>) -> Arc<dyn Fn(Vec<NamedPhone>, bool) + Send + Sync> {
    let name = link.name.clone();
    Arc::new(move |mut phones, is_all| {
        let config = node.session_config.load();
        phones.retain_mut(|phone| {
            let uri = uri_of_number(&config.dial_plan, &phone.number);
            uri.map(|uri| phone.number = uri).is_some()
        });
        users.name_phones(&name, config.systems.get(&name).cloned(), phones, is_all);
    })
}

/// Runs in place of a link whose password cannot be read. When it can, the link starts. The other links work
/// meanwhile.
async fn wait_for_password(link: Cti, error: SecretError, alerts: Arc<MachineAlerts>, mut stop: StopSignal) -> Exit {
    error!(link = %link.name, reason = %error, "the link stays down until its password can be read");
    alerts.set_link_error(&link.name, Some(error.to_string()));
    loop {
        tokio::select! {
            () = stop.stopped() => return Exit::Normal,
            () = tokio::time::sleep(PASSWORD_RETRY_DELAY) => {}
        }
        if link_password(&link).is_ok() {
            alerts.set_link_error(&link.name, None);
            return Exit::Normal;
        }
    }
}
