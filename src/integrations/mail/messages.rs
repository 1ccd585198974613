//! Sends the messages that people take for their colleagues. One node does it, beside the alerts and their rate limit.
//!
//! A call-back lists the addresses that still need its mail. An address is removed after the server has accepted the
//! mail, so a failover in between repeats it, and never loses it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_node::calls::{CALL_BACKS, call_back_key, keep_call_back};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::CommitError;
use lyncpin_node::store::changes::{Changed, Changes};
use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_proto::machine::call_back::CallBack;
use tokio::time::{Instant, sleep, timeout};
use tracing::{info, warn};

use super::Mail;
use super::letter;
use super::mailer::{REJECTED_PAUSE, RETRY};
use super::smtp::MailError;

/// Messages have a roster of their own, beside that of the alerts.
const ROSTER: Roster<{ RecordType::MessageMailSeat as u8 }> = Roster { prefix: RecordType::MessageMailSeat.prefix() };
/// The pause for a mail that the server has deferred with a 4xx reply.
const DEFERRED_PAUSE: Duration = Duration::from_secs(60);

/// When each refused mail is tried again, by the key of its call-back and its address.
type Postponed = BTreeMap<(String, String), Instant>;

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

    async fn send_as_they_come(&self) {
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

    /// Returns when there may be a further mail to send.
    async fn until_message(&self, mut changes: Changes) {
        while let Some(changed) = changes.next().await {
            let stored = match changed {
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

    /// Sends the waiting mails, oldest first. One that the server refuses delays no other one.
    async fn send_due(&self, postponed: &mut Postponed) -> Result<(), Obstacle> {
        // Without a quorum, the other node may send them.
        self.node.records.store().catch_up().await?;
        let waiting = self.waiting_messages().await;
        postponed.retain(|_, until| *until > Instant::now());
        for call_back in &waiting {
            for address in unsent_to(call_back) {
                let mail = (call_back.call.key.clone(), address.clone());
                if postponed.contains_key(&mail) {
                    continue;
                }
                let letter = letter::message(call_back, self.page_url.as_deref(), self.node.clock.now().0);
                match self.mailer.send_to(address, letter).await {
                    Ok(()) => info!("a message was sent by mail"),
                    Err(refusal @ MailError::Refused(_)) => {
                        warn!(address, reason = %refusal, "the mail server refuses a message");
                        if call_back.is_pending() || !refusal.is_permanent() {
                            let pause = if refusal.is_permanent() { REJECTED_PAUSE } else { DEFERRED_PAUSE };
                            postponed.insert(mail, Instant::now() + pause);
                            continue;
                        }
                    }
                    Err(error) => return Err(error.into()),
                }
                // Another round would send the mail again, so only this step is repeated.
                while self.remove_address(call_back, address).await.is_err() {
                    sleep(RETRY.delay(1)).await;
                }
            }
        }
        Ok(())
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

    async fn remove_address(&self, call_back: &CallBack, address: &str) -> Result<(), EditError<!>> {
        let remove = |stored: Option<&CallBack>| {
            let Some(mut next) = stored.cloned() else { return Ok(Edit::Keep) };
            if let Some(message) = &mut next.message {
                message.unsent_to.retain(|other| other != address);
            }
            Ok(Edit::Put(next))
        };
        self.node.records.edit(&call_back_key(&call_back.call), remove).await
    }
}
