//! Asks the links to monitor phones whose sessions do not run here: during a takeover, and all the time if a link has
//! standby monitors. What a link does then is in `src/node/actor/link/lookouts.rs`.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;

use super::summaries::SharedSummaries;
use crate::actor::messages::{LookOut, Phone, Purpose};
use crate::actor::node::Node;
use crate::runtime;

/// Interval at which lookouts are requested again. A link keeps them three times as long.
pub(super) const RENEWAL: Duration = Duration::from_secs(3);

/// Requests lookouts for these phones. The returned channel closes when the phone systems have answered.
pub(super) fn request<'a>(
    node: &Node,
    purpose: Purpose,
    phones: impl Iterator<Item = &'a Phone>,
) -> mpsc::Receiver<Infallible> {
    let mut by_link: Vec<Vec<_>> = node.links.iter().map(|_| Vec::new()).collect();
    for phone in phones {
        by_link[phone.link].push(phone.clone());
    }
    let (pending, answered) = mpsc::channel(1);
    for (link, phones) in node.links.iter().zip(by_link) {
        let Some(mail) = link.lookouts() else { continue };
        if !phones.is_empty() && (purpose != Purpose::Standby || mail.has_standby_monitors) {
            // Err: the link's mailbox is full. The next renewal tries again.
            let _ = mail.recipient.try_send(LookOut { purpose, phones, pending: pending.clone() });
        }
    }
    answered
}

/// Keeps a lookout for each session of the other node, at the links that allow it.
pub(super) async fn keep_as_standby(node: &Arc<Node>, summaries: &SharedSummaries) -> Infallible {
    loop {
        tokio::time::sleep(RENEWAL).await;
        let is_allowed = node.links.iter().any(|link| link.lookouts().is_some_and(|mail| mail.has_standby_monitors));
        if !is_allowed || node.is_draining() {
            continue;
        }
        let (node, summaries) = (node.clone(), summaries.clone());
        runtime::run_blocking(move || {
            let mut summaries = summaries.lock();
            summaries.read_other_node(&node);
            request(&node, Purpose::Standby, summaries.phones());
        })
        .await;
    }
}
