//! The state of this node's links to the phone systems.

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::people::user_index::UserIndex;
use lyncpin_http::LinkView;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::link_status::{LinkCheck, LinkStatus, QueryStatus};
use lyncpin_node::actor::node::links::LinkEntry;
use lyncpin_protocol::text::listed;
use tokio::time::{sleep, timeout};

use super::NodeBackend;

const LINK_STATUS_TIMEOUT: Duration = Duration::from_millis(500);
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// An import with a wrong column can name a phone system for each user.
const UNLINKED_MAX: usize = 8;

/// The links as they were last seen. The node's status must not wait for their actors.
#[derive(Clone, Default)]
pub(crate) struct LinkReport {
    pub link_states: Option<Vec<LinkView>>,
    pub unlinked_systems: Vec<String>,
}

impl NodeBackend {
    /// Keeps the [`LinkReport`] up to date.
    pub(in crate::gateway) async fn follow_links(self: Arc<Self>) -> ! {
        let mut compared = Weak::new();
        loop {
            self.node.links.iter().for_each(|link| link.check_soon(LinkCheck::PingIfIdle));
            self.link_views().await;
            self.find_unlinked_systems(&mut compared);
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Reads every user, unless the list is still the one that was `compared` last.
    fn find_unlinked_systems(&self, compared: &mut Weak<UserIndex>) {
        let users = self.node.session_config.load().user_index.clone();
        if std::mem::replace(compared, Arc::downgrade(&users)).ptr_eq(compared) {
            return;
        }
        let mut systems = users.systems();
        systems.retain(|system| self.node.links.systems().all(|linked| linked.as_deref() != *system));
        let names = systems.into_iter().map(|system| system.unwrap_or("default").to_owned());
        self.link_report.lock().unlinked_systems = names.take(UNLINKED_MAX).collect();
    }

    /// Asks each link, and updates the report.
    pub(super) async fn link_views(&self) -> Vec<LinkView> {
        let views = join_all(self.node.links.iter().map(|link| self.link_view(link))).await;
        self.link_report.lock().link_states = Some(views.clone());
        views
    }

    async fn link_view(&self, link: &LinkEntry) -> LinkView {
        let name = link.name.clone();
        let system = link.system.clone();
        let Some(status) = status_of(link).await else {
            let (state, error) = match self.alerts.link_error(&name) {
                Some(reason) => ("down", format!("its password cannot be read: {reason}")),
                None => ("no answer", "its actor does not answer".to_owned()),
            };
            return LinkView { name, system, state: state.to_owned(), last_error: Some(error), ..LinkView::default() };
        };
        LinkView {
            name,
            system,
            address: status.address,
            state: status.state.to_owned(),
            is_silent: status.is_silent,
            generation: status.generation,
            last_error: status.last_error,
            next_try_in_ms: status.next_try_in_ms,
            // Excludes the link's feature probe, which binds as a session does.
            sessions: status.sessions.saturating_sub(1),
            monitors: status.monitors,
            recovering: status.recovering + status.waiting,
            outstanding: status.outstanding,
            heartbeat_rtt_ms: status.heartbeat_rtt_ms,
            unreadable: status.unreadable,
        }
    }
}

async fn status_of(link: &LinkEntry) -> Option<LinkStatus> {
    let link_handle = link.mail()?;
    timeout(LINK_STATUS_TIMEOUT, link_handle.status.send(QueryStatus)).await.ok()?.ok()
}

/// Faults that the contact centre reports over the CTI links.
pub(super) fn centre_alerts(node: &Node) -> impl Iterator<Item = Alert> {
    let of_link =
        |(link, alert): (String, Alert)| Alert { message: format!("CTI link {link}: {}", alert.message), ..alert };
    node.centre.faults().into_iter().map(of_link)
}

/// Names the links whose standby monitors have ended. The health status only mentions that.
pub(super) fn standby_note(node: &Node) -> Option<Alert> {
    let ended = node.links.iter().filter(|link| link.has_standby_ended());
    let names: Vec<&str> = ended.map(|link| link.name.as_str()).collect();
    (!names.is_empty()).then(|| {
        let message = format!(
            "A limit of monitors at {} has ended the standby monitors, so a failover shows calls later",
            listed(&names)
        );
        let remedy = "allow two monitors for each phone and restart both nodes, or turn `standby_monitors` off";
        Alert::new(AlertKind::StandbyEnded, message, remedy)
    })
}
