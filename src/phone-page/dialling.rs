//! Dials for a program, at most once for each `Idempotency-Key`.
//!
//! ```text
//!           stored on a quorum               dial; store the result
//!  unused ────────────────────▶ begun ────────────────────────────▶ settled ──── after a day ────▶ unused
//!                       a copy gets "maybe dialled"          a copy gets the result
//! ```
//!
//! A node that serves alone cannot write these records, so it does not dial with a key: the other node may do so.

use std::time::Duration;

use lyncpin_core::numbers::written_number::Pin;
use lyncpin_http::ApiError;
use lyncpin_node::actor::user_profile;
use lyncpin_node::client::{CallView, Phase, RccUser};
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::RecordBody;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use tracing::warn;

use crate::client::PhoneClient;
use crate::commands::{DialKey, PhoneCommandError, checked};
use crate::view::PhoneCommand;
use crate::{PhonePage, edit};

pub const PREFIX: &str = RecordType::DialKeys.prefix();
const KEPT_MS: u64 = 24 * 3_600_000;
/// Keys of one person. Further ones are refused, because a key that is dropped early could dial twice.
const KEYS_MAX: usize = 500;

/// The keys of one person, oldest first.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct UsedKeys {
    all: Vec<UsedKey>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct UsedKey {
    key: DialKey,
    at_ms: u64,
    result: Option<Result<(), ApiError>>,
    /// The call that was dialled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pbx_id: Option<String>,
}

impl RecordBody for UsedKeys {
    const KIND: u8 = RecordType::DialKeys as u8;
    const KEYS: &'static [&'static str] = &["/key/id"];
}

impl UsedKey {
    fn is_kept(&self, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.at_ms) < KEPT_MS
    }
}

impl UsedKeys {
    /// The answer to a copy. `None`: the key is unused.
    fn result_of(&self, key: DialKey, now_ms: u64) -> Option<Result<Option<String>, PhoneError>> {
        let used = self.all.iter().find(|used| used.key.id == key.id && used.is_kept(now_ms))?;
        Some(match &used.result {
            _ if used.key != key => Err(PhoneErrorCode::KeyReused.refused()),
            Some(result) => result.clone().map(|()| used.pbx_id.clone()).map_err(PhoneError::from_text),
            None => Err(PhoneErrorCode::MaybeDialled.failed()),
        })
    }

    /// Ok: the caller may dial.
    fn begin(&mut self, key: DialKey, now_ms: u64) -> Result<(), PhoneError> {
        if let Some(result) = self.result_of(key, now_ms) {
            return result.and(Err(PhoneErrorCode::MaybeDialled.failed()));
        }
        self.all.retain(|used| used.is_kept(now_ms));
        if self.all.len() >= KEYS_MAX {
            return Err(PhoneErrorCode::TooManyKeys.refused());
        }
        self.all.push(UsedKey { key, at_ms: now_ms, result: None, pbx_id: None });
        Ok(())
    }
}

impl PhonePage {
    /// `id`: that of the order, which stands in for a missing key while the nodes repeat it.
    pub(super) async fn dial(
        &self,
        client: &PhoneClient,
        number: &str,
        key: Option<DialKey>,
        id: Option<&str>,
        deadline: Timestamp,
    ) -> Result<Option<String>, PhoneCommandError> {
        let command = PhoneCommand::Call { number: checked(number)?.to_owned() };
        let record = format!("{PREFIX}{:016x}", fingerprint(user_profile::key(&client.user).as_bytes()));
        // A copy that arrives meanwhile waits for the result.
        let _guard = client.dialling.lock().await;
        let stored = |key| self.node.records.load::<UsedKeys>(&record).ok()??.value.result_of(key, now_ms());
        if let Some(result) = key.and_then(stored) {
            return Ok(result?);
        }
        if let Err((_, problem)) = self.own_phone(&client.user) {
            return Err(problem.unwrap_or(PhoneErrorCode::PhoneNotChosen).refused().into());
        }
        client.lend_to_program();
        let Some(key) = key else { return self.execute(client, &command, None, id, deadline).await };
        // If the phone cannot be reached, the key stays unused.
        client.session(Duration::from_millis(deadline.ms_from(self.node.clock.now()))).await?;
        edit(&self.node, &record, &|keys: &mut UsedKeys| keys.begin(key, now_ms())).await?;
        let result = self.execute(client, &command, None, None, deadline).await.map_err(|error| match error {
            PhoneCommandError::Late | PhoneCommandError::Unanswered => PhoneErrorCode::MaybeDialled.failed(),
            error => error.into(),
        });
        let stored = result.clone().map(drop).map_err(|error| error.reason);
        let finish = |keys: &mut UsedKeys| {
            for used in keys.all.iter_mut().filter(|used| used.key == key) {
                used.result = Some(stored.clone());
                used.pbx_id = result.clone().unwrap_or_default();
            }
            Ok(())
        };
        // Err: a copy gets "maybe dialled".
        let _ = edit(&self.node, &record, &finish).await;
        Ok(result?)
    }

    /// Removes the records whose keys have all expired.
    pub(super) async fn expire_keys(&self) {
        let records = self.node.records.clone();
        let reading = spawn_blocking(move || {
            let all = records.load_all::<UsedKeys>(PREFIX).filter_map(Result::ok);
            let expired = all.filter(|loaded| !loaded.value.all.iter().any(|used| used.is_kept(now_ms())));
            expired.map(|loaded| loaded.key).collect::<Vec<_>>()
        });
        let expire = |keys: &mut UsedKeys| {
            keys.all.retain(|used| used.is_kept(now_ms()));
            Ok(())
        };
        for record in reading.await.unwrap_or_default() {
            // The next round tries again.
            if edit(&self.node, &record, &expire).await.is_err() {
                return;
            }
        }
    }
}

// Sends a PIN when its call is answered.
//
// The PIN is only in this task's memory, and no key is sent twice. So if the node fails before the answer, the call
// continues and the person uses the keypad.

/// The pause of one comma, as on mobile phones.
const PAUSE: Duration = Duration::from_secs(2);
/// A call that is not answered within this time gets no keys.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(120);

/// `session` must have no deadline.
pub(super) async fn send_pin(session: RccUser, call: String, pin: Pin) {
    let is_answered = |view: &CallView| match view.phase(&call) {
        Some(Phase::Talking) => Some(true),
        Some(Phase::Failed) => Some(false),
        Some(_) => None,
        // The events of a new call may arrive after the answer to its command.
        None => view.has_ended(&call).then_some(false),
    };
    if session.until(ANSWER_WAIT_MAX, is_answered).await != Some(true) {
        return;
    }
    for (pauses, keys) in pin.groups() {
        sleep(PAUSE * pauses).await;
        if session.with_view(|view| view.phase(&call)) != Some(Phase::Talking) {
            return;
        }
        if !session.send_digits(&call, keys).await.is_ok_and(|reply| reply.is_done()) {
            warn!(
                user = session.name(),
                "the phone system did not confirm the keys after a number; they are not sent again"
            );
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_kept_for_a_day_also_if_the_record_is_full() {
        let mut keys = UsedKeys::default();
        let key = |id| DialKey { id, request: id };
        (1..=KEYS_MAX as u64).for_each(|id| keys.begin(key(id), 0).unwrap());
        assert_eq!(keys.begin(key(0), KEPT_MS - 1), Err(PhoneErrorCode::TooManyKeys.refused()));
        assert_eq!(keys.begin(key(1), KEPT_MS - 1), Err(PhoneErrorCode::MaybeDialled.failed()));
        assert_eq!((keys.begin(key(1), KEPT_MS), keys.all.len()), (Ok(()), 1));
    }
}
