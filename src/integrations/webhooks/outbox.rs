//! Reads and removes the records of the outbox.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_config::{WebhookEvent, WebhookReceiver};
use lyncpin_node::calls::{OUTBOX, QueuedEvent, Stage};
use lyncpin_node::store::Records;
use lyncpin_node::store::site::Edit;
use lyncpin_protocol::id::Timestamp;

use super::machine::Event;
use super::status::Stored;

/// Records in one commit, and between two yields to other tasks.
pub(super) const BATCH_MAX: usize = 256;

/// The key of an event, and the receiver that no longer needs it. `None`: no receiver has needed it.
pub(super) type Completed<'a> = (Arc<str>, Option<&'a str>);

/// Oldest first.
pub(super) fn keys(records: &Records) -> Vec<Arc<str>> {
    records.store().scan(OUTBOX).into_iter().map(|record| record.key).collect()
}

/// `None`: it was removed, or only a newer version can read it.
pub(super) fn load(records: &Records, key: &str) -> Option<QueuedEvent> {
    Some(records.load(key).ok()??.value)
}

pub(super) fn summary(key: Arc<str>, queued: &QueuedEvent) -> Event {
    Event {
        at: Timestamp(queued.waiting_since_ms()),
        kind: kind(queued),
        call: queued.event.call.id.as_str().into(),
        key,
    }
}

pub(super) fn waits_for(queued: &QueuedEvent, receiver: &WebhookReceiver) -> bool {
    receiver.events.contains(&kind(queued)) && !queued.done.contains(&receiver.name)
}

fn kind(queued: &QueuedEvent) -> WebhookEvent {
    match queued.event.stage {
        Stage::Ringing => WebhookEvent::Ringing,
        Stage::Answered => WebhookEvent::Answered,
        Stage::Ended => WebhookEvent::Ended,
        Stage::Changed => WebhookEvent::Changed,
        Stage::Completed => WebhookEvent::Completed,
    }
}

/// Notes the receivers in the events, and removes each event that waits for none of `receivers`. Safe to repeat.
pub(super) async fn complete(records: &Records, receivers: &[WebhookReceiver], batch: &[Completed<'_>]) -> Stored {
    let mut done: BTreeMap<Arc<str>, Vec<String>> = BTreeMap::new();
    for (key, receiver) in batch {
        done.entry(key.clone()).or_default().extend(receiver.map(str::to_owned));
    }
    let note = |key: &str, stored: Option<&QueuedEvent>| {
        let Some(stored) = stored else { return Ok(Edit::Keep) };
        let mut queued = stored.clone();
        queued.done.extend(done[key].iter().filter(|name| !stored.done.contains(name)).cloned());
        Ok(if receivers.iter().any(|receiver| waits_for(&queued, receiver)) { Edit::Put(queued) } else { Edit::Remove })
    };
    records.edit_all(&Vec::from_iter(done.keys().cloned()), note).await
}
