//! Closes and reopens call-backs. Both nodes act on each conversation, so each step can be repeated.
//!
//! A conversation with the caller closes the call-backs of the person's teams, those of the group that the caller has now
//! reached, and those that only the front desk has. The PBX cannot tell a mailbox from a person, so an outgoing call
//! counts only after [`CONVERSATION_MS`]. A text that has not reached its reader needs Done.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_core::call_records::call_back::{CONVERSATION_MS, CallBack, Closing, Owner};
use lyncpin_core::call_records::call_journal::CallResult;
use lyncpin_core::numbers::party::is_uncertain;
use lyncpin_core::people::person_id::Address;
use lyncpin_node::calls::{PhoneCall, call_back_key};
use lyncpin_node::runtime::spawn_task;
use lyncpin_node::store::site::Edit;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use tokio::time::sleep;
use tracing::warn;

use super::BATCH;
use crate::{PhonePage, not_stored};

const RETRY: Backoff = Backoff { first_ms: 250, ceiling_ms: 4_000 };
/// Together they take longer than an election.
const ATTEMPTS_MAX: u32 = 10;
/// Together, the searches for a call-back take longer than the nodes need to agree on a queue's members.
const SEARCHES_MAX: u32 = 30;
const SEARCH_GAP: Duration = Duration::from_millis(100);

/// The most reports in [`Conversations`].
const CONVERSATIONS_MAX: usize = 1_024;

/// The last reports of conversations. The journal waits some seconds before it takes a call for lost, so a person may have
/// talked to the caller before the call-back exists.
#[derive(Default)]
pub(crate) struct Conversations(VecDeque<PhoneCall>);

impl Conversations {
    fn add(&mut self, call: &PhoneCall) {
        if self.0.len() >= CONVERSATIONS_MAX {
            self.0.pop_front();
        }
        self.0.push_back(call.clone());
    }

    /// Those that may be with the caller of this call, and that began after its end.
    fn after(&self, lost: &PhoneCall) -> Vec<PhoneCall> {
        let mut later = Vec::new();
        for call in &self.0 {
            let may_be_caller = call.number == lost.number || is_uncertain(&lost.number);
            if may_be_caller
                && let Some(began_ms) = conversation_ms(call)
                && began_ms > lost.last_ms()
            {
                later.push(call.clone());
            }
        }
        later
    }
}

/// When the conversation with the call's present party began, at this phone or instead of it. `None`: there was none.
fn conversation_ms(call: &PhoneCall) -> Option<u64> {
    if call.result() == CallResult::AnsweredElsewhere {
        return call.ended_ms;
    }
    let changed_ms = call.change.map_or(0, |change| change.at_ms);
    Some(call.answered_ms?.max(changed_ms))
}

/// Whether an outgoing call that was answered at this time is known to have lasted longer than a mailbox's greeting.
fn has_lasted(call: &PhoneCall, began_ms: u64) -> bool {
    !call.is_estimated && call.ended_ms.is_some_and(|ended_ms| ended_ms >= began_ms + CONVERSATION_MS)
}

impl PhonePage {
    /// Closes the call-backs that this call has answered, if any.
    pub(crate) fn note_conversation(&self, call: &PhoneCall) {
        let Some(began_ms) = conversation_ms(call) else { return };
        if !call.is_outgoing || has_lasted(call, began_ms) {
            self.count_conversation(call);
        } else if call.ended_ms.is_none() {
            self.count_if_it_lasts(call, began_ms);
        }
    }

    fn count_conversation(&self, call: &PhoneCall) {
        self.conversations.lock().add(call);
        self.close_by_conversation(call);
    }

    /// Does not wait for the end of the call, because a colleague might call the same customer meanwhile.
    fn count_if_it_lasts(&self, call: &PhoneCall, began_ms: u64) {
        let Some(user) = call.users.first().cloned() else { return };
        let left_ms = (began_ms + CONVERSATION_MS).saturating_sub(self.node.clock.now().0);
        let (itself, id) = (self.itself.clone(), call.id.clone());
        spawn_task(async move {
            sleep(Duration::from_millis(left_ms)).await;
            let Some(page) = itself.upgrade() else { return };
            let is_same = |open: &PhoneCall| open.id == id && conversation_ms(open) == Some(began_ms);
            if let Some(open) = page.node.call_feed.open_of(&user).into_iter().find(is_same) {
                page.count_conversation(&open);
            }
        });
    }

    /// Closes a new call-back if its caller has been reached in the meantime.
    pub(super) fn close_if_reached(&self, lost: &PhoneCall) {
        let conversations = self.conversations.lock().after(lost);
        for call in &conversations {
            self.close_by_conversation(call);
        }
    }

    fn close_by_conversation(&self, call: &PhoneCall) {
        let Some(at_ms) = conversation_ms(call) else { return };
        if call.number.is_empty() {
            return;
        }
        let is_due = |one: &CallBack| one.is_pending() && one.is_answered_at(at_ms) && self.is_for_team_of(call, one);
        let mut answered = self.call_backs_of_contact(&call.number);
        // A call from a borrowed number is its owner's.
        answered.retain(|one| !one.has_foreign_number() || (call.is_outgoing && one.call.number == call.number));
        if call.is_outgoing {
            let mut behind = self.call_backs.lock().behind_switchboard(&call.number);
            behind.retain(|one| is_due(one));
            // The call does not show which extension the person has asked for.
            if behind.iter().all(|one| one.call.number == behind[0].call.number) {
                answered.append(&mut behind);
            }
        }
        answered.retain(|one| is_due(one) && !self.has_unread_text(call, one));
        if answered.is_empty() {
            return;
        }

        let closing = match call.users.first() {
            Some(user) if call.answered_ms.is_some() => self.closing_by(user, at_ms),
            // The page shows the name that belongs to this line.
            _ => Closing { name: call.answered_by.clone(), person: None, at_ms },
        };
        let close = move |call_back: &mut CallBack| {
            if call_back.is_answered_at(at_ms) {
                call_back.close(&closing);
            }
        };
        let itself = self.itself.clone();
        spawn_task(async move {
            for attempt in 1..=ATTEMPTS_MAX {
                let Some(page) = itself.upgrade() else { return };
                match page.change_call_backs(&answered, &close).await {
                    Ok(()) => return,
                    Err(error) if attempt == ATTEMPTS_MAX => warn!(reason = %error, "a call-back stays open"),
                    Err(_) => drop(page),
                }
                sleep(RETRY.delay(attempt)).await;
            }
        });
    }

    /// Whether the person in this call may not have read the call-back's text. One who has looked at the list and then
    /// calls the number has read it.
    fn has_unread_text(&self, call: &PhoneCall, call_back: &CallBack) -> bool {
        let has_seen = |user: &String| {
            self.record(user).marks.seen_ms >= call_back.call.last_ms() && self.teams_of(user).owe(call_back)
        };
        call_back.message.as_ref().is_some_and(|message| message.is_text_undelivered())
            && !(call.is_outgoing && call.users.iter().any(has_seen))
    }

    /// Whether a conversation in this call counts for the team that owes the call-back.
    fn is_for_team_of(&self, call: &PhoneCall, call_back: &CallBack) -> bool {
        // The caller may have talked to a person before the transfer that was not answered.
        if call.key == call_back.call.key || (call.whole.is_some() && call.is_outgoing) {
            return false;
        }
        let is_same_group = !call.is_outgoing && !call.group.is_empty() && call.group == call_back.call.group;
        is_same_group
            || self.is_left_to_front_desk(call_back)
            || call.users.iter().any(|user| self.teams_of(user).owe(call_back))
    }

    /// The call-backs of this number, of uncertain callers with this reading, and of its contact's other numbers. A
    /// number that contacts share, such as a switchboard's, is left out, because it may have been another caller.
    fn call_backs_of_contact(&self, number: &str) -> Vec<Arc<CallBack>> {
        let book = self.users.phone_book_at_hand();
        let contact = book.contact_of(number);
        let spellings = self.node.session_config.load().dial_plan.uncertain_spellings(number);
        let index = self.call_backs.lock();
        let mut found = index.of_caller(number);
        for spelling in &spellings {
            found.extend(index.of_caller(spelling));
        }
        for other in contact.iter().flat_map(|contact| &contact.numbers) {
            if other != number && book.contact_of(other) == contact {
                found.extend(index.of_caller(other));
            }
        }
        found
    }

    /// Done: closes the calls from this number that began until this time, or the message of this time.
    pub(crate) async fn close_for_caller(&self, user: &str, number: &str, until_ms: u64) -> Result<(), PhoneError> {
        let meant = self.shown_call_backs(user, number, until_ms).await;
        let closing = self.closing_by(user, self.node.clock.now().0);
        self.change_call_backs(&meant, &|one| one.close(&closing)).await
    }

    /// Closes the calls that this person has only as the front desk, and that began until this time.
    pub(crate) async fn close_for_front_desk(&self, user: &str, until_ms: u64) -> Result<(), PhoneError> {
        let teams = self.teams_of(user);
        let mut meant = self.call_backs.lock().all();
        meant.retain(|one| one.is_pending() && teams.owe_as_front_desk(one) && one.call.started_ms <= until_ms);
        let closing = self.closing_by(user, self.node.clock.now().0);
        let close = |one: &mut CallBack| {
            if self.is_left_to_front_desk(one) {
                one.close(&closing);
            } else {
                // Clearing the front desk's list must not clear those of its colleagues.
                one.owed_by.retain(|owner| *owner != Owner::FrontDesk);
            }
        };
        self.change_call_backs(&meant, &close).await
    }

    /// Reopens the last call from this number that began until this time, and the caller's other calls that
    /// were closed with it.
    pub(crate) async fn reopen_caller(&self, user: &str, number: &str, until_ms: u64) -> Result<(), PhoneError> {
        let own = self.shown_call_backs(user, number, until_ms).await;
        let Some(last) = own.into_iter().max_by_key(|one| one.call.started_ms) else {
            return Err(PhoneErrorCode::CallEnded.refused());
        };
        let mut meant = self.call_backs_of_contact(number);
        meant.retain(|one| one.call.key != last.call.key && one.closed_ms.is_some() && one.closed_ms == last.closed_ms);
        meant.push(last);
        let now_ms = self.node.clock.now().0;
        self.change_call_backs(&meant, &|one| one.reopen(now_ms)).await
    }

    /// The call-backs of one row of the page: the message of this time, or else the missed calls from this number that
    /// began until then. The page may show the view of the other node, which can be ahead, so this waits a moment if there
    /// is none.
    async fn shown_call_backs(&self, user: &str, number: &str, until_ms: u64) -> Vec<Arc<CallBack>> {
        for _ in 0..SEARCHES_MAX {
            let teams = self.teams_of(user);
            let mut found = self.call_backs.lock().of_caller(number);
            found.retain(|one| teams.see(one) && one.call.started_ms <= until_ms);
            if let Some(message) = found.iter().find(|one| one.message.is_some() && one.call.started_ms == until_ms) {
                return vec![message.clone()];
            }
            found.retain(|one| one.message.is_none());
            if !found.is_empty() {
                return found;
            }
            sleep(SEARCH_GAP).await;
        }
        Vec::new()
    }

    fn closing_by(&self, user: &str, at_ms: u64) -> Closing {
        let person = Some(self.people.registry.person_at(&Address::of(user)));
        Closing { name: self.name_or_line(user), person, at_ms }
    }

    /// The name by which colleagues recognise a user.
    pub(crate) fn name_or_line(&self, user: &str) -> String {
        let name = self.name_of(user);
        if name.is_empty() { self.own_phone(user).map(|phone| phone.line).unwrap_or_default() } else { name }
    }

    /// Changes the newest version of each record. One without an owner is deleted.
    pub(super) async fn change_call_backs(
        &self,
        call_backs: &[Arc<CallBack>],
        change: &(dyn Fn(&mut CallBack) + Sync),
    ) -> Result<(), PhoneError> {
        let decide = |_: &str, stored: Option<&CallBack>| -> Result<Edit<CallBack>, !> {
            let Some(mut call_back) = stored.cloned() else { return Ok(Edit::Keep) };
            change(&mut call_back);
            Ok(if call_back.owed_by.is_empty() { Edit::Remove } else { Edit::Put(call_back) })
        };
        let keys: Vec<Arc<str>> = call_backs.iter().map(|one| call_back_key(&one.call)).collect();
        for some in keys.chunks(BATCH) {
            self.node.records.edit_all(some, decide).await.map_err(not_stored)?;
        }
        Ok(())
    }
}
