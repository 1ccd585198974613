//! A call-back: a caller has reached no person, and a team owes that caller a call. A person is a team of one.
//!
//! ```text
//!  the commit that ends the whole call ──▶ open ──a conversation, or Done──▶ closed
//!                                           ▲                                   │
//!                                           └──────────────Reopen───────────────┘
//! ```
//!
//! Otherwise only its age ends an open one. If its last owner is removed, it [passes on](CallBack::pass_on).

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::call_journal::PhoneCall;
use crate::people::person_id::PersonId;
use crate::people::user_profile::{MISSED_MAX, OPEN_CALL_BACKS_MAX};

/// For this time, a closed call-back stays on the page with its whole number, so that a person can reopen it.
pub const CORRECTION_MS: u64 = 3_600_000;
/// An outgoing call is a conversation only if it lasts this long, because a mailbox answers like a person.
pub const CONVERSATION_MS: u64 = 20_000;
/// A missed call is mailed if its call-back is still open after this time.
pub const MAIL_AFTER_MS: u64 = 300_000;
/// The longest text of a [`Message`].
pub const MESSAGE_CHARS_MAX: usize = 200;

/// The record of one lost call. Times are milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CallBack {
    /// The missed call. Its `key` names this record.
    pub call: PhoneCall,
    pub owed_by: Vec<Owner>,
    /// The owners who have a domain account, by its objectGUID. The call-back follows that account to another address.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub accounts: BTreeMap<String, PersonId>,
    /// The name or number of the person who has talked to the caller since, or has pressed Done. `None`: it is open.
    #[serde(rename = "settled_by")]
    pub closed_by: Option<String>,
    /// The person whose removal deletes that name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub settler: Option<PersonId>,
    /// `None`: it is open, or the time is not known.
    #[serde(rename = "settled_ms", skip_serializing_if = "Option::is_none")]
    pub closed_ms: Option<u64>,
    /// When a person last pressed Reopen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reopened_ms: Option<u64>,
    /// `[calls] days_max` when it was made. A lower setting does not shorten its time while it is open.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub days_max: Option<u32>,
    /// `Some`: a person has talked to the caller, and asks the owners to call back. The number may be empty then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<Box<Message>>,
    /// One person owes it to an outside caller, and gets a mail after [`MAIL_AFTER_MS`].
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_mail_due: bool,
    /// That mail, from then on. It has neither a sender nor a text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missed_mail: Option<Box<Message>>,
}

/// What a person adds to a call-back for a colleague.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Message {
    /// The person who has taken it. `None`: that person was removed.
    pub sender: Option<PersonId>,
    pub sender_name: String,
    /// The sender's mail address, for a reply. Empty: there is none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub sender_mail: String,
    /// One line, which may be empty. It must not be logged.
    pub text: String,
    /// The mail addresses for which the mail server has not accepted it yet.
    pub unsent_to: Vec<String>,
    /// The addresses that the mail server has refused permanently.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub refused_to: Vec<String>,
    /// The mail server has accepted it for an address.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_mailed: bool,
    /// The sender has typed a number that the phone book has for another party. So it does not identify the caller.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_number_foreign: bool,
    /// Its recipient was removed, so the sender or the front desk has it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_returned: bool,
}

impl Message {
    /// Whether its text would be lost if it left the list of open call-backs now.
    pub fn is_text_undelivered(&self) -> bool {
        !self.text.is_empty() && (!self.is_mailed || !self.unsent_to.is_empty())
    }

    /// Whether the mail server has refused an address for which the mail still waits.
    pub fn is_mail_refused(&self) -> bool {
        self.unsent_to.iter().any(|address| self.refused_to.contains(address))
    }
}

/// Who sees a call-back, and can close it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Owner {
    /// The caller was sent to this person.
    Person(PersonId),
    /// Its members, while they are logged in.
    Queue { system: Option<String>, name: String },
    /// The call was for a group, or for one of the front desk's numbers.
    FrontDesk,
}

/// Who has closed call-backs, and when.
#[derive(Clone, Debug, Default)]
pub struct Closing {
    pub name: String,
    pub person: Option<PersonId>,
    pub at_ms: u64,
}

impl CallBack {
    pub fn is_pending(&self) -> bool {
        self.closed_by.is_none()
    }

    /// The mail of the message, or that about the missed call.
    pub fn mail(&self) -> Option<&Message> {
        self.message.as_deref().or(self.missed_mail.as_deref())
    }

    pub fn mail_mut(&mut self) -> Option<&mut Message> {
        self.message.as_deref_mut().or(self.missed_mail.as_deref_mut())
    }

    /// The addresses for which its mail waits. A missed call is only mailed while it is open.
    pub fn unsent_to(&self) -> &[String] {
        self.mail().filter(|_| self.message.is_some() || self.is_pending()).map_or(&[], |mail| &mail.unsent_to)
    }

    /// The only person who owes it. The front desk may share it, but no queue.
    pub fn only_person(&self) -> Option<&PersonId> {
        let (Some(Owner::Person(person)), [] | [Owner::FrontDesk]) = (self.owed_by.first(), self.owed_by.get(1..)?)
        else {
            return None;
        };
        Some(person)
    }

    /// The person who has taken the message.
    pub fn sender(&self) -> Option<&PersonId> {
        self.message.as_ref()?.sender.as_ref()
    }

    /// See [`Message::is_number_foreign`].
    pub fn has_foreign_number(&self) -> bool {
        self.message.as_ref().is_some_and(|message| message.is_number_foreign)
    }

    /// What a [`Shortlist`] counts as its caller. No later call replaces a message, so each has its own.
    pub fn caller(&self) -> &str {
        if self.message.is_some() { &self.call.key } else { &self.call.number }
    }

    /// When it was closed, or else when its call ended.
    pub fn last_ms(&self) -> u64 {
        self.closed_ms.unwrap_or(self.call.last_ms())
    }

    /// Whether a conversation with the caller that began at this time counts. Both nodes report each conversation, at its
    /// answer and at its end, and a late report must not undo Reopen.
    pub fn is_answered_at(&self, at_ms: u64) -> bool {
        self.call.started_ms <= at_ms && self.reopened_ms.is_none_or(|reopened_ms| reopened_ms < at_ms)
    }

    /// The first closing counts.
    pub fn close(&mut self, closing: &Closing) {
        if self.is_pending() {
            self.closed_by = Some(closing.name.clone());
            self.settler.clone_from(&closing.person);
            self.closed_ms = Some(closing.at_ms);
        }
    }

    pub fn reopen(&mut self, now_ms: u64) {
        // The clocks of two nodes may differ.
        self.reopened_ms = Some(now_ms.max(self.last_ms()));
        self.closed_by = None;
        self.settler = None;
        self.closed_ms = None;
    }

    /// Passes this domain account's share to the person at its new address.
    pub fn move_account(&mut self, account: &str, to: &PersonId) {
        let Some(person) = self.accounts.get_mut(account) else { return };
        let from = std::mem::replace(person, to.clone());
        // In a swap of two addresses, the other account may have arrived already.
        if !self.accounts.values().any(|person| *person == from) {
            let former = Owner::Person(from);
            self.owed_by.retain(|owner| *owner != former);
        }
        let owner = Owner::Person(to.clone());
        if !self.owed_by.contains(&owner) {
            self.owed_by.push(owner);
        }
    }

    /// Deletes these people's ids and names. It may leave no owner.
    pub fn remove_people(&mut self, is_removed: impl Fn(&PersonId) -> bool) {
        self.owed_by.retain(|owner| !matches!(owner, Owner::Person(person) if is_removed(person)));
        self.accounts.retain(|_, person| !is_removed(person));
        if let Some(message) = &mut self.message
            && message.sender.as_ref().is_some_and(&is_removed)
        {
            message.sender = None;
            message.sender_name.clear();
            message.sender_mail.clear();
        }
        if self.settler.as_ref().is_some_and(is_removed) {
            self.settler = None;
            self.closed_by = Some(String::new());
        }
    }

    /// Gives an open call-back without an owner to the sender of its message, or else to the front desk. Returns whether
    /// it was such a one.
    pub fn pass_on(&mut self) -> bool {
        if !self.owed_by.is_empty() || !self.is_pending() {
            return false;
        }
        self.owed_by.push(self.sender().cloned().map_or(Owner::FrontDesk, Owner::Person));
        self.missed_mail = None;
        if let Some(message) = &mut self.message {
            message.is_returned = true;
            message.is_mailed = false;
            message.unsent_to.clear();
            message.refused_to.clear();
        }
        true
    }
}

/// Limits one owner's open call-backs to the newest ones, and the last one of each earlier caller. So a caller who keeps
/// calling displaces no other one.
#[derive(Default)]
pub struct Shortlist {
    count: usize,
    callers: BTreeSet<String>,
}

impl Shortlist {
    /// Whether the list has room for a call from this number. Offer the newest call first.
    pub fn admit(&mut self, number: &str) -> bool {
        if self.count >= OPEN_CALL_BACKS_MAX {
            return false;
        }
        let is_admitted = self.callers.insert(number.to_owned()) || self.count < MISSED_MAX;
        self.count += usize::from(is_admitted);
        is_admitted
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::people::person_id::Address;

    #[test]
    fn only_a_later_conversation_counts_after_not_reached() {
        for clock_ms in [900, 1_500] {
            let mut call_back = CallBack::default();
            call_back.close(&Closing { at_ms: 1_000, ..Closing::default() });
            call_back.reopen(clock_ms);
            assert!(call_back.is_pending() && !call_back.is_answered_at(1_000) && call_back.is_answered_at(2_000));
        }
    }

    #[test]
    fn a_removed_person_leaves_no_name_and_reopens_nothing() {
        let anna = PersonId { first_address: Address::of("sip:anna@contoso.com"), generation: 0 };
        let mut call_back =
            CallBack { owed_by: vec![Owner::Person(anna.clone()), Owner::FrontDesk], ..CallBack::default() };
        let message = Message { sender: Some(anna.clone()), sender_name: "anna".into(), ..Message::default() };
        call_back.message = Some(Box::new(message));
        call_back.close(&Closing { name: "anna".into(), person: Some(anna.clone()), at_ms: 1 });
        call_back.remove_people(|person| *person == anna);
        assert!(!format!("{call_back:?}").contains("anna") && !call_back.is_pending());
        assert_eq!(call_back.owed_by, [Owner::FrontDesk]);
    }

    #[test]
    fn an_open_message_of_a_removed_person_passes_to_its_sender_and_then_to_the_front_desk() {
        let [anna, bert] = ["sip:anna@contoso.com", "sip:bert@contoso.com"]
            .map(|address| PersonId { first_address: Address::of(address), generation: 0 });
        let unsent_to = vec!["bert@contoso.com".to_owned()];
        let message = Message { sender: Some(anna.clone()), text: "At ten".into(), unsent_to, ..Message::default() };
        let mut call_back = CallBack { message: Some(Box::new(message)), ..CallBack::default() };
        call_back.owed_by.push(Owner::Person(bert.clone()));
        assert!(!call_back.pass_on());

        for (removed, successor) in [(&bert, Owner::Person(anna.clone())), (&anna, Owner::FrontDesk)] {
            call_back.remove_people(|person| person == removed);
            assert!(call_back.pass_on() && !format!("{call_back:?}").contains("bert"));
            assert_eq!(call_back.owed_by, [successor]);
        }
        assert!(call_back.message.is_some_and(|message| message.is_returned && message.is_text_undelivered()));

        let mut closed = CallBack::default();
        closed.close(&Closing::default());
        assert!(!closed.pass_on());
    }

    #[test]
    fn two_owners_who_swap_their_addresses_both_keep_the_call_back() {
        let [left, right] = ["sip:left@contoso.com", "sip:right@contoso.com"]
            .map(|address| PersonId { first_address: Address::of(address), generation: 0 });
        let mut call_back = CallBack {
            owed_by: vec![Owner::Person(left.clone()), Owner::Person(right.clone())],
            accounts: BTreeMap::from([("1".to_owned(), left.clone()), ("2".to_owned(), right.clone())]),
            ..CallBack::default()
        };
        call_back.move_account("1", &right);
        call_back.move_account("2", &left);
        assert_eq!(call_back.owed_by, [Owner::Person(right), Owner::Person(left)]);
    }

    #[test]
    fn a_caller_who_keeps_calling_displaces_no_other_one() {
        let mut list = Shortlist::default();
        let mut admitted = 0;
        for _ in 0..1_000 {
            admitted += usize::from(list.admit("tel:1"));
        }
        assert_eq!(admitted, MISSED_MAX);
        assert!(list.admit("tel:2"));
    }
}
