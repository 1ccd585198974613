//! "Ask to call back": a person takes a caller's message, and a colleague gets a call-back that names its sender.
//!
//! The record also lists the addresses that get it by mail, so one commit stores the message and the duty to send it.

use std::sync::{Arc, Weak};
use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_config::is_mail_address;
use lyncpin_core::call_records::call_back::{CallBack, MESSAGE_CHARS_MAX, Message, Owner};
use lyncpin_core::call_records::call_journal::CallResult;
use lyncpin_core::numbers::number::Source;
use lyncpin_core::people::person_id::Address;
use lyncpin_node::calls::{PhoneCall, accepts_call_backs, call_back_key, new_call_back};
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::content::is_entry_of;
use crate::view::{MessageView, PhoneCallView};
use crate::{PhonePage, edit};

/// How often a node checks whether its phone book has changed.
const ADDRESSES_EVERY: Duration = Duration::from_secs(1);

/// A caller's message for a colleague.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CallBackRequest {
    /// The id of a call at the person's phone. With `caller`, that call may have ended, or be a recent one.
    call: String,
    /// The colleague's number.
    number: String,
    /// The number to call back, as a person types it. Empty: there is none. Default: that of the call.
    caller: Option<String>,
    /// One line of at most 200 characters.
    #[serde(default)]
    text: String,
}

/// How a colleague learns of a message.
#[derive(Serialize, ToSchema)]
pub(crate) struct RecipientView {
    /// The names of the phone's users, or else its number.
    name: String,
    /// The colleague may sign in, and has a local account for the phone page or has used a company account there.
    has_page: bool,
    /// The site has a mail server, and the colleague has a mail address.
    gets_mail: bool,
}

/// A person's text, without line breaks and control characters.
pub(crate) fn one_line(text: &str) -> Result<String, PhoneError> {
    let line = text.replace(char::is_control, " ").split_whitespace().collect::<Vec<_>>().join(" ");
    if line.chars().count() > MESSAGE_CHARS_MAX {
        return Err(PhoneErrorCode::TextTooLong.refused());
    }
    Ok(line)
}

impl PhonePage {
    /// How a message of `user` would reach the colleague with this number.
    pub(crate) fn recipient_view(&self, user: &str, number: &str) -> Result<RecipientView, PhoneError> {
        let colleagues = self.recipients(user, number)?;
        let accounts = self.accounts.load()?;
        let has_page = |colleague: &String| self.can_open_page(&accounts, colleague);
        Ok(RecipientView {
            name: self.names_of(&colleagues),
            has_page: colleagues.iter().any(has_page),
            gets_mail: !self.mail_addresses(&colleagues).is_empty(),
        })
    }

    /// Gives the people of a colleague's phone a call-back. `calls`: those that the user's phone has now.
    pub(crate) async fn request_call_back(
        &self,
        user: &str,
        calls: &[PhoneCallView],
        request: &CallBackRequest,
    ) -> Result<(), PhoneError> {
        let (number, name) = self.caller_of(user, calls, request)?;
        let colleagues = self.recipients(user, &request.number)?;
        let text = one_line(&request.text)?;

        // The key is not that of the whole call, whose end may store a call-back of its own. A repeated request has the
        // same key.
        let content = format!("{user} {} {number} {} {text}", request.call, colleagues.join(" "));
        let key = format!("{:016x}", fingerprint(content.as_bytes()));
        let listed = self.name_of(&number);
        let is_number_foreign = !listed.is_empty() && listed != name;
        // Only a conversation that begins later closes it, so the present one does not.
        let now_ms = self.node.clock.now().0;
        let missed = PhoneCall {
            id: key.clone(),
            key,
            number,
            has_origin: true,
            name,
            started_ms: now_ms,
            ended_ms: Some(now_ms),
            result: Some(CallResult::Missed),
            ..PhoneCall::default()
        };
        let message = Message {
            sender: Some(self.people.registry.person_at(&Address::of(user))),
            sender_name: self.name_or_line(user),
            sender_mail: self.mail_addresses(&[user.to_owned()]).pop().unwrap_or_default(),
            text,
            unsent_to: self.mail_addresses(&colleagues),
            is_number_foreign,
            ..Message::default()
        };

        let mut call_back = new_call_back(&self.node.call_feed, missed);
        call_back.message = Some(Box::new(message));
        for colleague in &colleagues {
            let person = self.people.registry.person_at(&Address::of(colleague));
            if let Some(account) = self.record(colleague).domain_owner() {
                call_back.accounts.insert(account.to_owned(), person.clone());
            }
            call_back.owed_by.push(Owner::Person(person));
        }
        let store = |stored: &mut CallBack| {
            // A repeated request must not repeat the mail.
            if stored.message.is_none() || !stored.is_pending() {
                stored.clone_from(&call_back);
            }
            Ok(())
        };
        edit(&self.node, &call_back_key(&call_back.call), &store).await
    }

    /// The number and the name of the person to call back. The caller may hang up while the message is typed, and keeps
    /// the name at a corrected number.
    fn caller_of(
        &self,
        user: &str,
        calls: &[PhoneCallView],
        request: &CallBackRequest,
    ) -> Result<(String, String), PhoneError> {
        let shown = calls.iter().find(|call| call.id == request.call).map(|call| call.number.as_str());
        // The name in the view may be one that only this user sees.
        let feed = &self.node.call_feed;
        let is_meant = |one: &PhoneCall| one.id == request.call || is_entry_of(one, &request.call);
        let entry = match shown {
            Some(number) => feed.open_of(user).into_iter().find(|entry| entry.number == number),
            None => feed.open_of(user).into_iter().chain(feed.recent(user)).find(is_meant),
        };
        let entry = entry.unwrap_or_default();
        let of_call = shown.unwrap_or(&entry.number);
        let number = match request.caller.as_deref().map(str::trim) {
            None => shown.ok_or_else(|| PhoneErrorCode::CallEnded.refused())?.to_owned(),
            Some(typed) if typed.is_empty() || typed == of_call => typed.to_owned(),
            Some(typed) => self.typed_party(user, typed)?,
        };
        let names = [self.name_of(of_call), entry.name.clone(), self.name_of(&number)];
        Ok((number, names.into_iter().find(|name| !name.is_empty()).unwrap_or_default()))
    }

    /// The users of the phone that `user` reaches with this number.
    fn recipients(&self, user: &str, number: &str) -> Result<Vec<String>, PhoneError> {
        if !accepts_call_backs(&self.node.call_feed) {
            return Err(PhoneErrorCode::NotSupported.refused());
        }
        self.users_at(user, number).ok_or_else(|| PhoneErrorCode::UnknownUser.refused())
    }

    /// `None`: it is no colleague's phone.
    fn users_at(&self, user: &str, number: &str) -> Option<Vec<String>> {
        let line = self.shown_number(user, number, Source::Person)?;
        let own_system = self.own_phone(user).ok()?.system;
        let users = self.node.session_config.load().user_index.clone();
        // Another phone system may have the same extension.
        for system in std::iter::once(&own_system).chain(self.systems.keys()) {
            if let Some(device) = users.device_of_number(&line, system.as_deref()) {
                let entries = users.entries_of_device(device, system.as_deref());
                let mut found: Vec<String> = entries.map(|entry| entry.sip.to_owned()).collect();
                found.sort();
                found.dedup();
                return Some(found);
            }
        }
        None
    }

    /// The addresses at which these users get a message by mail.
    pub(super) fn mail_addresses(&self, users: &[String]) -> Vec<String> {
        let book = self.users.phone_book_at_hand();
        let mut addresses: Vec<String> =
            users.iter().filter_map(|user| Some(book.contact_of(user)?.person.mail)).collect();
        addresses.retain(|address| self.has_mail_server && is_mail_address(address));
        addresses.sort();
        addresses.dedup();
        addresses
    }

    /// Sends each waiting mail to its recipients' present addresses, after an administrator has changed those.
    pub(crate) async fn follow_mail_addresses(&self) -> ! {
        let readdress = |call_back: &mut CallBack| {
            if let Some(addresses) = self.corrected_addresses(call_back)
                && let Some(message) = call_back.mail_mut()
            {
                message.refused_to.retain(|refused| addresses.contains(refused));
                message.unsent_to = addresses;
            }
        };
        let mut applied = Weak::new();
        loop {
            let book = Arc::downgrade(&self.users.phone_book_at_hand());
            if !book.ptr_eq(&applied) {
                let mut outdated = self.call_backs.lock().all();
                outdated.retain(|one| self.corrected_addresses(one).is_some());
                if self.change_call_backs(&outdated, &readdress).await.is_ok() {
                    applied = book;
                }
            }
            polls::pause(ADDRESSES_EVERY).await;
        }
    }

    /// The recipients' addresses, if the mail waits for another one. Of the people who share a phone, one may then get it twice.
    fn corrected_addresses(&self, call_back: &CallBack) -> Option<Vec<String>> {
        let waiting = call_back.unsent_to();
        if waiting.is_empty() || !self.has_mail_server {
            return None;
        }
        let (users, book) = (self.users_owing(call_back), self.users.phone_book_at_hand());
        // The phone book of a node that has just started may lack them.
        let are_listed = !users.is_empty() && users.iter().all(|user| book.contact_of(user).is_some());
        let present = self.mail_addresses(&users);
        (are_listed && waiting.iter().any(|address| !present.contains(address))).then_some(present)
    }

    /// The SIP addresses of a message's recipients.
    pub(super) fn users_owing(&self, call_back: &CallBack) -> Vec<String> {
        let address_of = |owner: &Owner| match owner {
            Owner::Person(person) => Some(self.people.registry.address_of(person)?.sip()),
            Owner::Queue { .. } | Owner::FrontDesk => None,
        };
        call_back.owed_by.iter().filter_map(address_of).collect()
    }

    fn names_of(&self, users: &[String]) -> String {
        users.iter().map(|user| self.name_or_line(user)).collect::<Vec<_>>().join(", ")
    }

    /// The message of a call-back, if it has one. `is_owed`: the viewer owes the call, and is not only its sender.
    pub(crate) fn message_view(&self, call_back: &CallBack, is_owed: bool) -> Option<MessageView> {
        let message = call_back.message.as_ref()?;
        let recipient = || self.names_of(&self.users_owing(call_back));
        Some(MessageView {
            sender: message.sender_name.clone(),
            recipient: (!is_owed).then(recipient),
            text: message.text.clone(),
            is_mail_waiting: !message.unsent_to.is_empty(),
            is_mail_refused: message.is_mail_refused(),
            is_returned: message.is_returned || self.is_unattended(call_back),
        })
    }
}
