//! Sends the messages that people take for their colleagues, and the missed calls. One node does it, beside the alerts and
//! their rate limit.
//!
//! A call-back lists the addresses that still need its mail. An address is removed after the server has accepted the
//! mail, so a failover in between repeats it with the same `Message-ID`, and never loses it.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::DropGuard;
use std::sync::Arc;

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::call_records::call_back::{CallBack, Message};
use lyncpin_node::calls::{CALL_BACKS, call_back_key, keep_call_back};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::changes::{Changed, Changes};
use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{Parts, part_of};
use parking_lot::Mutex;
use tokio::time::sleep;
use tracing::{info, warn};

use super::mailer::{Outcome, RETRY};
use super::outbox::Outbox;
use super::{Mail, letter};

/// Messages have a roster of their own, beside that of the alerts.
const ROSTER: Roster<{ RecordType::MessageMailSeat as u8 }> = Roster { prefix: RecordType::MessageMailSeat.prefix() };
/// The refused addresses that the status names.
const NAMED_MAX: usize = 10;

/// One mail: the key of its call-back's record, and its address.
type MailKey = (Arc<str>, String);

/// The server's reply to each waiting mail whose recipient it has refused or deferred.
pub(super) type Refusals = BTreeMap<MailKey, String>;

impl Mail {
    pub(super) async fn send_messages(self: Arc<Self>) {
        ROSTER.while_chosen(&self.node.records, || true, async || self.send_as_they_come().await).await;
    }

    /// The alert that names the refused addresses.
    pub(super) fn refused_messages(&self) -> Option<Alert> {
        let refusals = self.refusals.lock();
        let reply = refusals.values().next()?;
        let addresses: BTreeSet<&str> = refusals.keys().map(|(_, address)| address.as_str()).collect();
        let more = if addresses.len() > NAMED_MAX { ", ..." } else { "" };
        let named = Vec::from_iter(addresses.into_iter().take(NAMED_MAX)).join(", ");
        let message = format!("the mail server refuses the messages for {named}{more}: {reply}");
        let remedy = "correct the person's mail address under Users; the waiting messages then go there. If the \
                      address is right, remove the cause at the mail server, and run `lyncpin ctl test-mail`";
        Some(Alert::new(AlertKind::MessageRefused, message, remedy))
    }

    async fn send_as_they_come(&self) {
        let _until_another_node_sends = DropGuard::new(&self.refusals, |refusals| refusals.lock().clear());
        let (mut outbox, unsent) = (Outbox::new(self.mailer.clone()), Arc::default());
        loop {
            let changes = self.node.records.follow(CALL_BACKS);
            // Without a quorum, the other node may send them.
            if let Err(error) = self.node.records.store().catch_up().await {
                warn!(reason = %error, "messages cannot be sent by mail now; the node retries");
                sleep(RETRY.delay(1)).await;
                continue;
            }
            let waiting = self.waiting_messages(Arc::clone(&unsent)).await;
            let (mails, call_backs): (Vec<MailKey>, Vec<&CallBack>) = waiting.iter().flat_map(mails_of).unzip();
            self.update_refusals(&mails, &call_backs).await;
            if let Some(at) = outbox.due(&mails) {
                let address = &mails[at].1;
                let letter = letter::message(call_backs[at], address, self.page_url.as_deref());
                outbox.start(mails[at].clone(), vec![address.clone()], letter);
            }
            let ended = tokio::select! {
                biased;
                ended = outbox.next(&mails) => ended,
                () = self.until_change(changes, &mails) => None,
            };
            if let Some((mail, outcome)) = ended {
                self.store_outcome(&mail, outcome).await;
            }
        }
    }

    /// Returns when there may be a further mail to send, or a waiting one has changed.
    async fn until_change(&self, mut changes: Changes, mails: &[MailKey]) {
        while let Some(changed) = changes.next().await {
            let stored = match changed {
                Changed::Put(key) | Changed::Deleted(key) if mails.iter().any(|mail| mail.0 == key) => return,
                Changed::Put(key) => self.node.records.load::<CallBack>(&key).ok().flatten(),
                Changed::Deleted(_) => None,
                Changed::All => return,
            };
            if stored.is_some_and(|stored| !stored.value.unsent_to().is_empty()) {
                return;
            }
        }
        // The store is closed, so the gateway ends.
        std::future::pending().await
    }

    /// Forgets the refusals of the messages that are settled, or that no longer wait for that address. While the server
    /// refuses the log-in, each open message counts as refused.
    async fn update_refusals(&self, mails: &[MailKey], call_backs: &[&CallBack]) {
        let open: BTreeMap<&MailKey, &CallBack> =
            mails.iter().zip(call_backs.iter().copied()).filter(|(_, call_back)| call_back.is_pending()).collect();
        self.refusals.lock().retain(|mail, _| open.contains_key(mail));
        for ((key, address), call_back) in open {
            if self.mailer.is_rejected() && !call_back.mail().is_some_and(Message::is_mail_refused) {
                self.change_message(key, &|message, _| note_refusal(message, address)).await;
            }
        }
    }

    async fn store_outcome(&self, mail: &MailKey, outcome: Outcome) {
        let (key, address) = mail;
        let error = match outcome {
            Outcome::NotTried => return,
            Outcome::GivenUp => {
                return self.change_message(key, &|message, _| remove_address(message, address, false)).await;
            }
            Outcome::Failed(error) => error,
            Outcome::Answered(mut refused) => {
                let Some((_, error)) = refused.pop() else {
                    info!("a message was sent by mail");
                    return self.change_message(key, &|message, _| remove_address(message, address, true)).await;
                };
                warn!(address, reason = %error, "the mail server refuses a message");
                self.refusals.lock().insert(mail.clone(), error.reason());
                error
            }
        };
        if error.is_permanent() {
            let refuse = |message: &mut Message, is_open: bool| {
                if is_open {
                    note_refusal(message, address);
                } else {
                    remove_address(message, address, false);
                }
            };
            self.change_message(key, &refuse).await;
        }
    }

    /// `unsent`: the call-backs whose mails were waiting at the last call.
    async fn waiting_messages(&self, unsent: Arc<Mutex<Parts<Box<CallBack>>>>) -> Vec<CallBack> {
        let (records, feed) = (self.node.records.clone(), self.node.call_feed.clone());
        run_blocking(move || {
            let mut unsent = unsent.lock();
            unsent.refresh(&records, CALL_BACKS, |record| {
                part_of::<CallBack, Box<CallBack>>(record).ok().filter(|one| !one.unsent_to().is_empty())
            });
            let mut waiting = Vec::from_iter(unsent.iter().map(|(_, one)| CallBack::clone(one)));
            waiting.retain_mut(|one| keep_call_back(&feed, one));
            waiting.sort_by_key(|one| one.call.started_ms);
            waiting
        })
        .await
    }

    /// Retries until the change is stored, because another round would send the mail again. `change` also gets whether the
    /// call-back is open.
    async fn change_message(&self, key: &Arc<str>, change: &(dyn Fn(&mut Message, bool) + Sync)) {
        let decide = |stored: Option<&CallBack>| -> Result<Edit<CallBack>, !> {
            let Some(stored) = stored else { return Ok(Edit::Keep) };
            let mut next = stored.clone();
            if let Some(message) = next.mail_mut() {
                change(message, stored.is_pending());
            }
            Ok(if next == *stored { Edit::Keep } else { Edit::Put(next) })
        };
        while self.node.records.edit(key, decide).await.is_err() {
            sleep(RETRY.delay(1)).await;
        }
    }
}

fn mails_of(call_back: &CallBack) -> impl Iterator<Item = (MailKey, &CallBack)> {
    call_back.unsent_to().iter().map(move |address| ((call_back_key(&call_back.call), address.clone()), call_back))
}

fn note_refusal(message: &mut Message, address: &String) {
    if message.unsent_to.contains(address) && !message.refused_to.contains(address) {
        message.refused_to.push(address.clone());
    }
}

fn remove_address(message: &mut Message, address: &String, is_accepted: bool) {
    message.is_mailed |= is_accepted && message.unsent_to.contains(address);
    message.unsent_to.retain(|other| other != address);
    message.refused_to.retain(|other| other != address);
}
