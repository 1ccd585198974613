//! Reads from the records of sessions which monitors they need, and how urgently.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use lyncpin_core::dialog::outbox::{InFlight, Lane, Outbox, Outgoing};
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::session::Session;
use lyncpin_core::session::call::Calls;
use lyncpin_protocol::csta::{Failure, LocalState};
use lyncpin_protocol::id::SessionId;
use parking_lot::Mutex;
use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::actor::messages::Phone;
use crate::actor::node::Node;
use crate::actor::record;
use crate::store::{Body, Record, Unreadable, part_of};

/// The part of a session's record that shows which monitor it needs, and how urgently.
#[derive(Deserialize)]
pub(super) struct Outline {
    pub link: String,
    pub appearance: Appearance,
    #[serde(default)]
    pub monitor_refusal: Option<Box<Failure>>,
    #[serde(default)]
    is_unregistered: bool,
    monitors: Vec<IgnoredAny>,
    calls: Calls,
    natives: BTreeMap<String, String>,
    asked: Vec<IgnoredAny>,
    waiting: Vec<IgnoredAny>,
    #[serde(default)]
    pending_commands: Vec<IgnoredAny>,
    #[serde(default)]
    waiting_commands: Vec<IgnoredAny>,
    outbox: Outbox,
}

impl Outline {
    pub(super) fn needs_monitor(&self) -> bool {
        !self.monitors.is_empty()
    }

    /// Whether the session has nothing to do until its phone or its user acts.
    fn can_wait(&self) -> bool {
        let sends_event = matches!(self.outbox.lane, Lane::InFlight(InFlight { outgoing: Outgoing::Event { .. }, .. }));
        let services = [&self.asked, &self.waiting, &self.pending_commands, &self.waiting_commands];
        let has_open_work = sends_event || services.iter().any(|open| !open.is_empty());
        !has_open_work && (self.calls.is_empty() || self.plain_call().is_some())
    }

    /// See [`Phone::call`].
    fn plain_call(&self) -> Option<&str> {
        if self.calls.0.len() != 1 {
            return None;
        }
        let (id, call) = self.calls.0.first_key_value()?;
        let all_talk = call.parties.values().chain([&call.local]).all(|state| *state == LocalState::Connected);
        if !all_talk {
            return None;
        }
        Some(self.natives.get(id).unwrap_or(id).as_str())
    }

    /// `None`: the session needs no monitor, or its link is not configured here.
    pub(super) fn phone(&self, node: &Node, session: &SessionId) -> Option<Phone> {
        if !self.needs_monitor() {
            return None;
        }
        let link = node.links.position(&self.link)?;
        Some(self.phone_at(link, session, node.session_config.load().device_id(&self.appearance).into()))
    }

    pub(super) fn phone_at(&self, link: usize, session: &SessionId, device: Arc<str>) -> Phone {
        let hash = self.appearance.phone_hash();
        let is_declined = self.is_unregistered || self.monitor_refusal.is_some();
        Phone { session: session.clone(), link, hash, device, call: self.plain_call().map(Arc::from), is_declined }
    }
}

/// The facts about a session that a takeover needs before it starts.
pub(super) struct Summary {
    pub can_wait: bool,
    pub phone: Option<Phone>,
}

/// The sessions of the other node by their keys, if this node has standby monitors. A takeover then need not decode
/// their records, which would take the processor from the first calls.
#[derive(Default)]
pub(super) struct Summaries(HashMap<Arc<str>, (Body, Summary)>);

/// It stays locked for long, so lock it only on threads that may block.
pub(super) type SharedSummaries = Arc<Mutex<Summaries>>;

impl Summaries {
    /// Removes the summary of this record, or decodes the record if it has changed since. The bodies are compared,
    /// because a takeover changes every version.
    pub(super) fn take(
        &mut self,
        stored: &Record,
        phone_of: impl FnOnce(&Outline) -> Option<Phone>,
    ) -> Result<Summary, Unreadable> {
        if let Some((body, summary)) = self.0.remove(&stored.key)
            && body == stored.body
        {
            return Ok(summary);
        }
        let outline = part_of::<Session, Outline>(stored)?;
        Ok(Summary { can_wait: outline.can_wait(), phone: phone_of(&outline) })
    }

    pub(super) fn read_other_node(&mut self, node: &Node) {
        let mut all = HashMap::with_capacity(self.0.len());
        for stored in node.records.store().scan(record::PREFIX) {
            if stored.owner == node.records.incarnation() {
                continue;
            }
            // Err: its owner, or the takeover, logs the reason.
            if let Ok(summary) = self.take(&stored, |outline| outline.phone(node, &record::id_of(&stored.key)?)) {
                all.insert(stored.key, (stored.body, summary));
            }
        }
        self.0 = all;
    }

    pub(super) fn phones(&self) -> impl Iterator<Item = &Phone> {
        self.0.values().filter_map(|(_, summary)| summary.phone.as_ref())
    }
}

#[cfg(test)]
pub(super) mod tests {
    use lyncpin_core::session::call::Call;
    use serde::Serialize;
    use serde_json::{Value, json};

    use super::*;
    use crate::store::{Claims, MemoryStore, RecordBody, Records};

    /// The part of a session's record that is read here.
    #[derive(Serialize, Deserialize)]
    #[serde(transparent)]
    pub struct PartialRecord(Value);

    impl RecordBody for PartialRecord {
        const KIND: u8 = Session::KIND;
    }

    impl PartialRecord {
        pub fn new(calls: Value, pending_commands: Value, waiting: Value) -> Self {
            let appearance = json!({ "sip": "", "line": "", "device": "5101", "partition": null, "licensed": true });
            Self(json!({
                "link": "cm1", "appearance": appearance, "monitors": [], "calls": calls, "asked": pending_commands, "waiting": waiting,
                "natives": { "c1": "77" }, "outbox": Outbox::default(),
            }))
        }
    }

    #[tokio::test]
    async fn a_summary_outlasts_a_new_version_but_not_a_new_body() {
        let records = Records::join(Arc::new(MemoryStore::new()), "a").await.unwrap();
        let key = record::key(&SessionId::new("1"));
        let idle = PartialRecord::new(json!({}), json!([]), json!([]));
        let version = records.commit(&key, 0, Claims::default(), &idle).await.unwrap();
        let stored = records.store().read(&key).unwrap();
        let known = || {
            let summary = Summary { can_wait: true, phone: None };
            Summaries(HashMap::from([(stored.key.clone(), (stored.body.clone(), summary))]))
        };

        let taken_over = Record { version: version + 1, ..stored.clone() };
        assert!(known().take(&taken_over, |_| panic!("the record is decoded again")).unwrap().can_wait);

        let ringing = PartialRecord::new(json!({ "c1": Call::new(LocalState::Alerting) }), json!([]), json!([]));
        records.commit(&key, version, Claims::default(), &ringing).await.unwrap();
        assert!(!known().take(&records.store().read(&key).unwrap(), |_| None).unwrap().can_wait);
    }
}
