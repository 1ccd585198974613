//! Addresses the mail about a missed call when it is due. It is then sent as that of a [message](super::message) is.
//!
//! Both nodes do this, and the first commit counts.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_core::call_records::call_back::{CallBack, MAIL_AFTER_MS, Message};

use crate::PhonePage;

const CHECK_EVERY: Duration = Duration::from_secs(2);

impl PhonePage {
    pub(super) async fn mail_missed_calls(&self) {
        if !self.node.call_feed.mails_missed_calls {
            return;
        }
        self.people.migration.wait().await;
        loop {
            polls::pause(CHECK_EVERY).await;
            let due = self.call_backs.lock().with_mail_due(self.node.clock.now().0.saturating_sub(MAIL_AFTER_MS));
            for call_back in due {
                let Some(unsent_to) = self.addresses_for(&call_back) else { continue };
                let address = |stored: &mut CallBack| {
                    if std::mem::take(&mut stored.is_mail_due) && !unsent_to.is_empty() {
                        stored.missed_mail =
                            Some(Box::new(Message { unsent_to: unsent_to.clone(), ..Message::default() }));
                    }
                };
                // Err: there is no quorum. The next round tries again.
                let _ = self.change_call_backs(&[call_back], &address).await;
            }
        }
    }

    /// Empty: the person gets no mail. `None`: this node's phone book does not have the person yet.
    fn addresses_for(&self, call_back: &CallBack) -> Option<Vec<String>> {
        let is_earlier = |other: &Arc<CallBack>| {
            (other.is_mail_due || other.missed_mail.is_some())
                && other.is_pending()
                && other.only_person() == call_back.only_person()
                && (other.call.started_ms, &other.call.key) < (call_back.call.started_ms, &call_back.call.key)
        };
        if self.call_backs.lock().of_caller(&call_back.call.number).iter().any(is_earlier) {
            return Some(Vec::new());
        }
        let (users, book) = (self.users_owing(call_back), self.users.phone_book_at_hand());
        users.iter().all(|user| book.contact_of(user).is_some()).then(|| self.mail_addresses(&users))
    }
}
