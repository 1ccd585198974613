//! Sends the messages that people take for their colleagues. One node does it, beside the alerts and their rate limit.
//!
//! A call-back lists the addresses that still need its mail. An address is removed after the server has accepted the
//! mail, so a failover in between repeats it, and never loses it.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::DropGuard;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_admin::TroubleView;
use lyncpin_node::calls::{CALL_BACKS, call_back_key, keep_call_back};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::CommitError;
use lyncpin_node::store::changes::{Changed, Changes};
use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use lyncpin_proto::alert_name::AlertName;
use lyncpin_proto::machine::call_back::{CallBack, Message};
use tokio::time::{Instant, sleep, timeout};
use tracing::{info, warn};

use super::Mail;
use super::letter;
use super::mailer::{REASON_CHARS_MAX, REJECTED_PAUSE, RETRY};
use super::smtp::MailError;

/// Messages have a roster of their own, beside that of the alerts.
const ROSTER: Roster<{ RecordType::MessageMailSeat as u8 }> = Roster { prefix: RecordType::MessageMailSeat.prefix() };
/// The pause for a mail that the server has deferred with a 4xx reply.
const DEFERRED_PAUSE: Duration = Duration::from_secs(60);
/// The refused addresses that the status names.
const NAMED_MAX: usize = 10;

/// When each refused mail is tried again, by the key of its call-back and its address.
type Postponed = BTreeMap<(String, String), Instant>;

/// The server's reply to each open message that it has refused permanently, by the key of the record and the address.
pub(super) type Refusals = BTreeMap<(Arc<str>, String), String>;

/// Why no mail can be sent now.
#[derive(Debug, thiserror::Error)]
enum Obstacle {
    #[error(transparent)]
    Store(#[from] CommitError),
    #[error(transparent)]
    Server(#[from] MailError),
}

fn unsent_to(call_back: &CallBack) -> &[String] {
    call_back.message.as_ref().map_or(&[], |message| &message.unsent_to)
}

impl Mail {
    pub(super) async fn send_messages(self: Arc<Self>) {
        ROSTER.while_chosen(&self.node.records, || true, async || self.send_as_they_come().await).await;
    }

    /// The alert that names the refused addresses.
    pub(super) fn refused_messages(&self) -> Option<TroubleView> {
        let refusals = self.refusals.lock();
        let reply = refusals.values().next()?;
        let addresses: BTreeSet<&str> = refusals.keys().map(|(_, address)| address.as_str()).collect();
        let more = if addresses.len() > NAMED_MAX { ", ..." } else { "" };
        let named = Vec::from_iter(addresses.into_iter().take(NAMED_MAX)).join(", ");
        Some(TroubleView {
            what: AlertName::MessageRefused.into(),
            says: format!("the mail server refuses the messages for {named}{more}: {reply}"),
            remedy: "correct the person's mail address under Users; the waiting messages then go there".to_owned(),
        })
    }

    async fn send_as_they_come(&self) {
        let _until_another_node_sends = DropGuard::new(&self.refusals, |refusals| refusals.lock().clear());
        let mut postponed = Postponed::new();
        let mut failures = 0_u32;
        loop {
            let changes = self.node.records.follow(CALL_BACKS);
            match self.send_due(&mut postponed).await {
                Ok(()) => {
                    failures = 0;
                    let pause = if postponed.is_empty() { Duration::MAX } else { DEFERRED_PAUSE };
                    // Err: a postponed mail may be due.
                    let _ = timeout(pause, self.until_message(changes)).await;
                }
                Err(obstacle) => {
                    warn!(reason = %obstacle, "messages cannot be sent by mail now; the node retries");
                    failures = failures.saturating_add(1);
                    let is_permanent = matches!(obstacle, Obstacle::Server(error) if error.is_permanent());
                    sleep(if is_permanent { REJECTED_PAUSE } else { RETRY.delay(failures) }).await;
                }
            }
        }
    }

    /// Returns when there may be a further mail to send, or a refusal may have ended.
    async fn until_message(&self, mut changes: Changes) {
        while let Some(changed) = changes.next().await {
            let stored = match changed {
                Changed::Put(key) | Changed::Deleted(key) if self.is_refused(&key) => return,
                Changed::Put(key) => self.node.records.load::<CallBack>(&key).ok().flatten(),
                Changed::Deleted(_) => None,
                Changed::All => return,
            };
            if stored.is_some_and(|stored| !unsent_to(&stored.value).is_empty()) {
                return;
            }
        }
        // The store is closed, so the gateway ends.
        std::future::pending().await
    }

    fn is_refused(&self, key: &str) -> bool {
        self.refusals.lock().keys().any(|(refused, _)| **refused == *key)
    }

    /// Forgets the refusals of the messages that are settled, or that no longer wait for that address.
    fn forget_refusals(&self, waiting: &[CallBack]) {
        let mut open = BTreeSet::new();
        for call_back in waiting.iter().filter(|one| one.is_pending()) {
            open.extend(unsent_to(call_back).iter().map(|address| (call_back_key(&call_back.call), address.clone())));
        }
        self.refusals.lock().retain(|mail, _| open.contains(mail));
    }

    /// Sends the waiting mails, oldest first. One that the server refuses delays no other one.
    async fn send_due(&self, postponed: &mut Postponed) -> Result<(), Obstacle> {
        // Without a quorum, the other node may send them.
        self.node.records.store().catch_up().await?;
        let waiting = self.waiting_messages().await;
        postponed.retain(|_, until| *until > Instant::now());
        self.forget_refusals(&waiting);
        for call_back in &waiting {
            for address in unsent_to(call_back) {
                let mail = (call_back.call.key.clone(), address.clone());
                if !postponed.contains_key(&mail)
                    && let Some(pause) = self.send_one(call_back, address).await?
                {
                    postponed.insert(mail, Instant::now() + pause);
                }
            }
        }
        Ok(())
    }

    /// Sends one mail, and stores the result. Returns the pause before the next attempt, if there is to be one.
    async fn send_one(&self, call_back: &CallBack, address: &str) -> Result<Option<Duration>, MailError> {
        let letter = letter::message(call_back, self.page_url.as_deref(), self.node.clock.now().0);
        let refusal = match self.mailer.send_to(address, letter).await {
            Ok(()) => None,
            Err(refusal @ MailError::Refused(_)) => Some(refusal),
            Err(error) => return Err(error),
        };
        let Some(refusal) = refusal else {
            info!("a message was sent by mail");
            self.remove_address(call_back, address, true).await;
            return Ok(None);
        };

        warn!(address, reason = %refusal, "the mail server refuses a message");
        if !refusal.is_permanent() {
            return Ok(Some(DEFERRED_PAUSE));
        }
        if !call_back.is_pending() {
            self.remove_address(call_back, address, false).await;
            return Ok(None);
        }
        let reply = refusal.to_string().chars().take(REASON_CHARS_MAX).collect();
        self.refusals.lock().insert((call_back_key(&call_back.call), address.to_owned()), reply);
        let note = |message: &mut Message| {
            message.refused_to.retain(|other| other != address);
            message.refused_to.push(address.to_owned());
        };
        self.change_message(call_back, &note).await;
        Ok(Some(REJECTED_PAUSE))
    }

    async fn waiting_messages(&self) -> Vec<CallBack> {
        let (records, feed) = (self.node.records.clone(), self.node.call_feed.clone());
        run_blocking(move || {
            let all = records.load_partial::<CallBack, CallBack>(CALL_BACKS).flatten().map(|stored| stored.value);
            let mut waiting: Vec<CallBack> = all.filter(|one| !unsent_to(one).is_empty()).collect();
            waiting.retain_mut(|one| keep_call_back(&feed, one));
            waiting.sort_by_key(|one| one.call.started_ms);
            waiting
        })
        .await
    }

    async fn remove_address(&self, call_back: &CallBack, address: &str, is_accepted: bool) {
        let remove = |message: &mut Message| {
            message.is_mailed |= is_accepted && message.unsent_to.iter().any(|other| other == address);
            message.unsent_to.retain(|other| other != address);
            message.refused_to.retain(|other| other != address);
        };
        self.change_message(call_back, &remove).await;
        self.refusals.lock().remove(&(call_back_key(&call_back.call), address.to_owned()));
    }

    /// Retries until the change is stored, because another round would send the mail again.
    async fn change_message(&self, call_back: &CallBack, change: &(dyn Fn(&mut Message) + Sync)) {
        let decide = |stored: Option<&CallBack>| -> Result<Edit<CallBack>, !> {
            let Some(mut next) = stored.cloned() else { return Ok(Edit::Keep) };
            if let Some(message) = &mut next.message {
                change(message);
            }
            Ok(Edit::Put(next))
        };
        while self.node.records.edit(&call_back_key(&call_back.call), decide).await.is_err() {
            sleep(RETRY.delay(1)).await;
        }
    }
}
