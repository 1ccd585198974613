//! Dials for a program, at most once for each `Idempotency-Key`.
//!
//! ```text
//!           stored on a quorum               dial; store the result
//!  unused ────────────────────▶ begun ────────────────────────────▶ settled ──── after a day ────▶ unused
//!                       a copy waits for the result          a copy gets the result
//! ```
//!
//! A node that serves alone cannot write these records, so it does not dial with a key: the other node may do so.

use std::time::Duration;

use lyncpin_core::numbers::number::Source;
use lyncpin_core::numbers::written_number::Pin;
use lyncpin_core::session::Session;
use lyncpin_core::session::command::{CommandId, CommandResult};
use lyncpin_core::session::shown::Phase;
use lyncpin_http::ApiError;
use lyncpin_node::actor::user_profile;
use lyncpin_node::actor::watches::control::ControlledPhone;
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::RecordBody;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_protocol::csta::Service;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use tracing::warn;

use crate::commands::{Attempt, DialKey, PhoneCommandError, SEND_TIMEOUT_MS, checked};
use crate::view::PhoneCommand;
use crate::{PhonePage, edit};

pub const PREFIX: &str = RecordType::DialKeys.prefix();
const KEPT_MS: u64 = 24 * 3_600_000;
/// Keys of one person. Further ones are refused, because a key that is dropped early could dial twice.
const KEYS_MAX: usize = 500;
const RESULT_POLL: Duration = Duration::from_millis(50);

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
    pub(super) async fn dial(
        &self,
        attempt: Attempt<'_>,
        number: &str,
        key: Option<DialKey>,
    ) -> Result<Option<String>, PhoneCommandError> {
        let command = PhoneCommand::Call { number: checked(number)?.to_owned() };
        let record = format!("{PREFIX}{:016x}", fingerprint(user_profile::key(attempt.user).as_bytes()));
        // The key takes the place of the command's id.
        let id = key.map_or_else(|| attempt.id.to_owned(), |key| format!("key/{:016x}", key.id));
        let attempt = Attempt { id: &id, ..attempt };
        if let Some(key) = key
            && let Some(result) = self.earlier_result(attempt, &record, key).await
        {
            return result;
        }
        if let Err((_, problem)) = self.own_phone(attempt.user) {
            return Err(problem.unwrap_or(PhoneErrorCode::PhoneNotChosen).refused().into());
        }
        let Some(key) = key else { return self.execute(attempt, &command, Source::Program, None).await };
        // If the phone cannot be reached, the key stays unused.
        self.usable_session(attempt.user, attempt.deadline).await?;
        if let Err(error) = edit(&self.node, &record, &|keys: &mut UsedKeys| keys.begin(key, now_ms())).await {
            // A copy may have been faster.
            return self.earlier_result(attempt, &record, key).await.unwrap_or(Err(error.into()));
        }

        let result = self.execute(attempt, &command, Source::Program, None).await.map_err(|error| match error {
            PhoneCommandError::Late | PhoneCommandError::Unanswered => PhoneErrorCode::MaybeDialled.failed(),
            PhoneCommandError::Phone(error) => error,
        });
        let stored = result.clone().map(drop).map_err(|error| error.reason);
        let finish = |keys: &mut UsedKeys| {
            for used in keys.all.iter_mut().filter(|used| used.key == key) {
                used.result = Some(stored.clone());
                used.pbx_id = result.clone().unwrap_or_default();
            }
            Ok(())
        };
        // Err: a copy gets the result from the session, or "maybe dialled".
        let _ = edit(&self.node, &record, &finish).await;
        Ok(result?)
    }

    /// The answer to a copy, which waits while the first request may still dial. `None`: the key is unused.
    async fn earlier_result(
        &self,
        attempt: Attempt<'_>,
        record: &str,
        key: DialKey,
    ) -> Option<Result<Option<String>, PhoneCommandError>> {
        loop {
            let keys = self.node.records.load::<UsedKeys>(record).ok()??.value;
            let result = keys.result_of(key, now_ms())?;
            let Some(begun) = keys.all.iter().find(|used| used.key == key && used.result.is_none()) else {
                return Some(result.map_err(Into::into));
            };
            // The node with the first request may have failed, but the session has its result.
            if let Ok(phone) = self.own_phone(attempt.user).map(|phone| self.control(phone))
                && let Some(result) =
                    phone.session().ok().and_then(|session| session.result_of(CommandId::of(attempt.id)))
            {
                return Some(self.outcome(&phone, result));
            }
            if now_ms() > begun.at_ms + SEND_TIMEOUT_MS || self.time_until(attempt.deadline).is_zero() {
                return Some(result.map_err(Into::into));
            }
            sleep(RESULT_POLL).await;
        }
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

/// `id`: that of the command which has placed the call. If two copies of it have succeeded, each key is still sent once.
pub(super) async fn send_pin(phone: ControlledPhone, id: String, call: String, pin: Pin) {
    let placed = CommandId::of(&id);
    let phase_in = |session: &Session| Some(session.shown_calls().into_iter().find(|one| one.id == call)?.phase);
    let is_answered = |session: &Session| match phase_in(session) {
        Some(Phase::Talking) => Some(true),
        Some(Phase::Failed) => Some(false),
        Some(_) => None,
        // This node's copy may not have the call yet.
        None => session.result_of(placed).map(|_| false),
    };
    if phone.until(ANSWER_WAIT_MAX, is_answered).await != Some(true) {
        return;
    }
    for (position, (pauses, keys)) in pin.groups().into_iter().enumerate() {
        sleep(PAUSE * pauses).await;
        let Some(session) = phone.session().ok().filter(|session| phase_in(session) == Some(Phase::Talking)) else {
            return;
        };
        let service = Service::GenerateDigits { connection: session.connection(&call), characters: keys.to_owned() };
        let deadline = Timestamp(now_ms()).after_ms(SEND_TIMEOUT_MS);
        let result = phone.send(CommandId::of(&format!("{id}/{position}")), service, deadline, None).await;
        if !matches!(result, Ok(CommandResult::Done { .. })) {
            warn!(
                user = phone.appearance.sip,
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
