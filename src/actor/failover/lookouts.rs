//! Asks the links to monitor phones whose sessions do not run here: during a takeover, and all the time if a link has
//! `standby_monitors`. What a link does then is in `src/actor/link/lookouts.rs`.

use std::collections::{BTreeMap, HashMap};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;
use serde::de::IgnoredAny;
use tokio::sync::mpsc;

use crate::actor::messages::{LookOut, Purpose};
use crate::actor::node::Node;
use crate::actor::record;
use crate::id::SessionId;
use crate::machine::directory::Appearance;
use crate::machine::session::Session;
use crate::runtime;
use crate::store::part_of;

/// Interval at which lookouts are requested again. A link keeps them three times as long.
pub(super) const RENEWAL: Duration = Duration::from_secs(3);

/// The part of a session's record that shows which monitor it needs, and how urgently.
#[derive(Deserialize)]
pub(super) struct Outline {
    pub link: String,
    pub appearance: Appearance,
    monitors: Vec<IgnoredAny>,
    calls: BTreeMap<String, IgnoredAny>,
    asked: Vec<IgnoredAny>,
    waiting: Vec<IgnoredAny>,
}

/// The phone that a session monitors.
pub(super) struct Phone {
    pub session: SessionId,
    /// The position of its link.
    link: usize,
    device: Arc<str>,
}

impl Outline {
    pub(super) fn needs_monitor(&self) -> bool {
        !self.monitors.is_empty()
    }

    /// Whether the session has neither a call nor an open request.
    pub(super) fn is_idle(&self) -> bool {
        self.calls.is_empty() && self.asked.is_empty() && self.waiting.is_empty()
    }

    /// `None`: the session needs no monitor, or its link is not configured here.
    pub(super) fn phone(&self, node: &Node, session: &SessionId) -> Option<Phone> {
        let link = node.links.iter().position(|link| link.name == self.link).filter(|_| self.needs_monitor())?;
        Some(Phone { session: session.clone(), link, device: node.rules.load().device_id(&self.appearance).into() })
    }
}

/// Requests lookouts for these phones. The returned channel closes when the phone systems have answered.
pub(super) fn request<'a>(
    node: &Node,
    purpose: Purpose,
    phones: impl Iterator<Item = &'a Phone>,
) -> mpsc::Receiver<Infallible> {
    let mut by_link: Vec<Vec<_>> = node.links.iter().map(|_| Vec::new()).collect();
    for phone in phones {
        by_link[phone.link].push((phone.session.clone(), phone.device.clone()));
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
pub(super) async fn keep_as_standby(node: &Arc<Node>) -> Infallible {
    let mut known = Known::new();
    loop {
        tokio::time::sleep(RENEWAL).await;
        let is_allowed = node.links.iter().any(|link| link.lookouts().is_some_and(|mail| mail.has_standby_monitors));
        if !is_allowed || node.is_draining() {
            continue;
        }
        let node = node.clone();
        known = runtime::run_blocking(move || {
            let known = of_other_node(&node, known);
            request(&node, Purpose::Standby, known.values().filter_map(|(_, phone)| phone.as_ref()));
            known
        })
        .await;
    }
}

/// By the key of its record: the version that was read, and the session's phone.
type Known = HashMap<Arc<str>, (u64, Option<Phone>)>;

/// Decodes only the records that have changed since `before`.
fn of_other_node(node: &Node, mut before: Known) -> Known {
    let mut known = Known::with_capacity(before.len());
    for stored in node.records.store().scan(record::PREFIX) {
        if stored.owner == node.records.incarnation() {
            continue;
        }
        let phone = match before.remove(&stored.key) {
            Some((version, phone)) if version == stored.version => phone,
            _ => {
                let outline = part_of::<Session, Outline>(&stored).ok();
                outline.zip(record::id_of(&stored.key)).and_then(|(outline, id)| outline.phone(node, &id))
            }
        };
        known.insert(stored.key, (stored.version, phone));
    }
    known
}
