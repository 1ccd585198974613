//! "Ask to call back": a person takes a caller's message, and a colleague gets an ordinary call-back.

use lyncpin_admin::{PhoneCallView, PhoneError, PhoneProblem};
use lyncpin_node::calls::{PhoneCall, call_back_key, keeps_call_backs};
use lyncpin_proto::machine::call_back::{CallBack, Owner};
use lyncpin_proto::machine::call_journal::result::CallResult;
use lyncpin_proto::machine::number::Source;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::transaction::fingerprint;

use crate::phone_page::{PhonePage, edit};

impl PhonePage {
    /// Gives the people of a colleague's phone a call-back for the other party of the user's call.
    pub(in crate::phone_page) async fn ask_to_call_back(
        &self,
        user: &str,
        call: &PhoneCallView,
        colleague_number: &str,
    ) -> Result<(), PhoneError> {
        if !keeps_call_backs(&self.node.call_feed) || call.number.is_empty() {
            return Err(PhoneProblem::NotSupported.refused());
        }
        let Some(colleagues) = self.users_at(user, colleague_number) else {
            return Err(PhoneProblem::UnknownUser.refused());
        };

        // The key is not that of the whole call, whose end may store a call-back of its own. A repeated request has the
        // same key.
        let request = format!("{user} {} {} {}", call.id, call.number, colleagues.join(" "));
        let key = format!("{:016x}", fingerprint(request.as_bytes()));
        // The name in the view may be one that only this user sees.
        let entry = self.node.call_feed.open_of(user).into_iter().find(|entry| entry.number == call.number);
        // Only a conversation that begins later settles it, so the present one does not.
        let now_ms = self.node.clock.now().0;
        let missed = PhoneCall {
            id: key.clone(),
            key,
            number: call.number.clone(),
            has_origin: true,
            name: entry.map(|entry| entry.name).unwrap_or_default(),
            started_ms: now_ms,
            ended_ms: Some(now_ms),
            result: Some(CallResult::Missed),
            ..PhoneCall::default()
        };

        let mut call_back = CallBack { call: missed, ..CallBack::default() };
        for colleague in &colleagues {
            let person = self.people.register.person_at(&Address::of(colleague));
            if let Some(account) = self.record(colleague).domain_holder() {
                call_back.accounts.insert(account.to_owned(), person.clone());
            }
            call_back.owed_by.push(Owner::Person(person));
        }
        let store = |stored: &mut CallBack| {
            stored.clone_from(&call_back);
            Ok(())
        };
        edit(&self.node, &call_back_key(&call_back.call), &store).await
    }

    /// The users of the phone that `user` reaches with this number. `None`: it is no colleague's phone.
    fn users_at(&self, user: &str, number: &str) -> Option<Vec<String>> {
        let line = self.shown_number(user, number, Source::Person)?;
        let own_system = self.own_phone(user).ok()?.system;
        let users = self.node.rules.load().directory.clone();
        // Another phone system may have the same extension.
        for system in std::iter::once(&own_system).chain(self.systems.keys()) {
            if let Some(device) = users.device_of_number(&line, system.as_deref()) {
                let entries = users.entries_of_device(device, system.as_deref());
                return Some(entries.map(|entry| entry.sip.to_owned()).collect());
            }
        }
        None
    }
}
