//! Writes the record of a call before its effects are carried out.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{sleep, timeout};
use tracing::info;

use super::calls::key;
use super::worker::Worker;
use crate::machine::trunk::{Call, Effect};
use crate::store::{Claims, CommitError, CommitRefused, Records};

/// How long a new call waits for the store. Lync tries its next gateway after 10 s without an answer.
const BEGINS_WITHIN: Duration = Duration::from_secs(3);
/// Pause between two attempts.
const PAUSE: Duration = Duration::from_millis(50);

impl Worker<'_> {
    /// Writes the record, or removes it if the call has ended. Then the effects are carried out.
    pub(super) fn store(&mut self, id: &Arc<str>, effects: Vec<Effect>) {
        let Some(entry) = self.calls.get_mut(id) else { return };
        let has_ended = matches!(effects.last(), Some(Effect::Ended(_)));
        entry.effects = Some(effects);
        let (key, version) = (key(id), entry.version);
        let commit = match has_ended {
            true if version == 0 => return self.written(id, Ok(0), true),
            true => self.setup.records.remove(&key, version),
            false => self.setup.records.commit(&key, version, Claims::default(), &*entry.call),
        };
        match commit.now() {
            Ok(done) => self.written(id, done, false),
            Err(commit) => {
                let id = id.clone();
                self.storing.push(Box::pin(async move { (id, commit.await, false) }));
            }
        }
    }

    pub(super) fn written(&mut self, id: &Arc<str>, done: Result<u64, CommitRefused>, is_last: bool) {
        let Some(entry) = self.calls.get_mut(id) else { return };
        let why = match done {
            Ok(version) => {
                (entry.version, entry.invite) = (version, None);
                let effects = entry.effects.take().unwrap_or_default();
                return self.carry_out(id, effects);
            }
            Err(why) => why,
        };
        if is_last {
            return self.lost(id, &why);
        }
        let has_ended = entry.effects.as_ref().is_some_and(|effects| matches!(effects.last(), Some(Effect::Ended(_))));
        let call = (!has_ended).then(|| entry.call.clone());
        let within = if entry.invite.is_some() { BEGINS_WITHIN } else { Duration::MAX };
        let (id, records, key, version) = (id.clone(), self.setup.records.clone(), key(id), entry.version);
        self.storing.push(Box::pin(async move {
            let writing = write_again(records, key, version, call, why);
            let late = || Err(CommitError::TimedOut.into());
            (id, timeout(within, writing).await.unwrap_or_else(|_| late()), true)
        }));
    }

    /// The store does not accept the call: another node has it, or a new call came while there was no quorum.
    fn lost(&mut self, id: &Arc<str>, why: &CommitRefused) {
        let Some(entry) = self.calls.remove(id) else { return };
        info!(call = %id, reason = %why, "this node does not continue a call");
        match entry.invite {
            Some((flow, invite)) => {
                let peer = self.connections.peer_of(flow).cloned().unwrap_or_default();
                self.refuse(flow, &peer, &invite, 503, None);
                if !why.is_definite() {
                    self.forget(id);
                }
            }
            None => self.pass_on_waiting(id, entry.waiting),
        }
    }
}

/// Repeats a change until the store accepts or refuses it, or shows that it was made. `call`: `None` removes the
/// record.
async fn write_again(
    records: Records,
    key: String,
    version: u64,
    call: Option<Box<Call>>,
    mut why: CommitRefused,
) -> Result<u64, CommitRefused> {
    let mut may_be_done = false;
    loop {
        may_be_done |= !why.is_definite();
        if may_be_done && records.store().catch_up().await.is_ok() {
            let found = records.load::<Call>(&key).ok().flatten();
            let is_own = |owner| owner == records.incarnation();
            match (&call, found) {
                (Some(call), Some(found)) if is_own(found.owner) && found.value == **call => return Ok(found.version),
                (None, None) => return Ok(version),
                _ => {}
            }
        }
        if matches!(why, CommitRefused::Refused(_) | CommitRefused::Unwritable(_)) {
            return Err(why);
        }
        sleep(PAUSE).await;
        let written = match &call {
            Some(call) => records.commit(&key, version, Claims::default(), &**call).await,
            None => records.remove(&key, version).await,
        };
        match written {
            Ok(version) => return Ok(version),
            Err(next) => why = next,
        }
    }
}
