//! Asks the links to follow phones whose sessions do not run here: during a takeover, and all the time if a link has
//! standby monitors. What a link does then is in `src/node/actor/link/phones`.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;

use super::summaries::SharedSummaries;
use crate::actor::messages::{Follow, Phone, Purpose};
use crate::actor::node::Node;
use crate::runtime;

/// Interval at which the subscriptions are repeated. A link keeps them three times as long.
pub(super) const RENEWAL: Duration = Duration::from_secs(3);

/// Subscribes to these phones. `pending` is dropped when the phone systems have answered.
pub(super) fn follow<'a>(
    node: &Node,
    purpose: Purpose,
    phones: impl Iterator<Item = &'a Phone>,
    pending: Option<mpsc::Sender<Infallible>>,
) {
    let mut by_link: Vec<Vec<_>> = node.links.iter().map(|_| Vec::new()).collect();
    for phone in phones {
        by_link[phone.link].push(phone.clone());
    }
    for (link, phones) in node.links.iter().zip(by_link) {
        let Some(mail) = link.table() else { continue };
        if !phones.is_empty() && (purpose != Purpose::Standby || mail.has_standby_monitors) {
            // Err: the link's mailbox is full. The next renewal tries again.
            let _ = mail.follow.try_send(Follow { purpose, phones, pending: pending.clone() });
        }
    }
}

/// Follows the phone of each session of the other node, at the links that allow it.
pub(super) async fn follow_other_node(node: &Arc<Node>, summaries: &SharedSummaries) -> Infallible {
    loop {
        tokio::time::sleep(RENEWAL).await;
        let is_allowed = node.links.iter().any(|link| link.has_standby_monitors());
        if !is_allowed || node.is_draining() {
            continue;
        }
        let (node, summaries) = (node.clone(), summaries.clone());
        runtime::run_blocking(move || {
            let mut summaries = summaries.lock();
            summaries.read_other_node(&node);
            let mut phones = Vec::from_iter(summaries.phones());
            // So that the simulator can repeat a run.
            phones.sort_unstable_by_key(|phone| &phone.session);
            follow(&node, Purpose::Standby, phones.into_iter(), None);
        })
        .await;
    }
}
