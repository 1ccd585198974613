//! The record of a session or a call: its key, its claims, and how it is written and removed.

use std::sync::Arc;

use lyncpin_core::session::Session;
use lyncpin_core::session::effect::Effect;
use lyncpin_protocol::id::{CALL_PREFIX, SessionId};
use tracing::warn;

use crate::actor::node::Node;
use crate::actor::tasks;
use crate::store::kinds::RecordType;
pub use crate::store::resolve::Expected;
use crate::store::{Claims, Commit, RecordBody, Records};

/// Prefix of the keys of session records.
pub const PREFIX: &str = RecordType::Session.prefix();
/// Prefix of the keys of those sessions that are watches.
pub const WATCHES: &str = "session/watch-";

impl RecordBody for Session {
    const KIND: u8 = RecordType::Session as u8;
    /// Monitors: by cross-reference id. Pending services: by ask. Answers and waiting services: by CSeq and
    /// fingerprint of their request.
    const KEYS: &'static [&'static str] =
        &["/xref", "/ask", "/cseq", "/fingerprint", "/open/cseq", "/open/fingerprint"];
    const DICTIONARY: &'static [u8] = include_bytes!("level-4.dictionary");
}

pub fn key(id: &SessionId) -> String {
    match id.call() {
        Some(_) => id.to_string(),
        None => format!("{PREFIX}{id}"),
    }
}

/// The inverse of [`key`]. `None`: the record is of another kind.
pub fn id_of(key: &str) -> Option<SessionId> {
    key.strip_prefix(PREFIX).or_else(|| key.starts_with(CALL_PREFIX).then_some(key)).map(SessionId::new)
}

pub fn claims(session: &Session) -> Claims {
    Claims::new(session.claims())
}

/// Starts the commit that the effects of a session's last step depend on: it writes the record or removes it. If the
/// step has not changed the record, it only confirms that this node owns it.
pub(crate) fn write(records: &Records, session: &Session, version: u64, effects: &[Effect]) -> Commit {
    let key = key(&session.id);
    let is_act = |effect: &Effect| matches!(effect, Effect::Invoke { .. });
    if effects.iter().any(|effect| matches!(effect, Effect::End(_))) {
        records.remove(&key, version)
    } else if !session.is_to_be_recorded() {
        records.confirm(&key, version)
    } else if session.is_to_be_confirmed() || effects.iter().any(is_act) {
        records.commit_to_act(&key, version, claims(session), session)
    } else {
        records.commit(&key, version, claims(session), session)
    }
}

/// Removes the record of a session that does not run. Its client receives 481 for its next request and signs in
/// again.
pub(crate) fn forget(node: &Arc<Node>, session: &Session, version: u64) {
    let removed = node.records.remove(&key(&session.id), version);
    let id = session.id.clone();
    tasks::spawn("end of a record", async move {
        if let Err(problem) = removed.await {
            warn!(session = %id, reason = %problem, "record not removed");
        }
    });
}

// Finds out whether an unacknowledged commit of a session succeeded.

/// Waits until the state of the record is known and this node may act. Returns the record's version if it is as
/// expected: the effects may then be executed.
pub async fn is_committed(node: Arc<Node>, id: SessionId, expected: Expected) -> Option<u64> {
    node.records.resolve::<Session>(&key(&id), &expected, || node.may_act()).await
}

#[cfg(test)]
mod tests {
    use lyncpin_protocol::sip::transaction::fingerprint;

    use super::*;

    /// Records that are stored refer to its bytes by their positions. Another dictionary needs another feature level.
    #[test]
    fn the_dictionary_never_changes() {
        assert_eq!(fingerprint(Session::DICTIONARY), 0xa46a_e384_8c96_ee24);
    }
}
