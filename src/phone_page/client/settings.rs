//! Reads what can change at a phone without an event: forwarding, do-not-disturb, voicemail and its features.

use std::time::Duration;

use tokio::time::sleep;

use super::PhoneClient;
use crate::client::RccUser;

/// Least interval between two readings of one phone.
const READ_GAP: Duration = Duration::from_secs(1);
/// Least interval between two polls of any phones. With thousands of open pages, each is polled less often.
const POLL_GAP: Duration = Duration::from_millis(50);

impl PhoneClient {
    pub(super) async fn read_settings(&self, session: &RccUser) {
        // Their outcomes are part of the session's view. Err: it keeps what it had.
        if self.can("getDoNotDisturb") {
            let _ = session.do_not_disturb().await;
        }
        if self.can("getForwarding") {
            let _ = session.forwarding().await;
        }
        if self.can("getMessageWaitingIndicator") {
            let _ = session.message_waiting().await;
        }
        if let Some((phones, phone)) = self.phones.upgrade().zip(self.state(|state| state.controlled.clone()))
            && let Some(features) = phones.features_of(&phone).await
        {
            self.state(|state| state.phone_features = Some(features));
        }
    }

    /// Reads them whenever a page asks. Never returns.
    pub(super) async fn follow_settings(&self, session: &RccUser) {
        loop {
            sleep(READ_GAP).await;
            tokio::select! {
                () = self.refresh.notified() => {}
                () = self.until_polled() => {}
            }
            self.read_settings(session).await;
            self.show();
        }
    }

    async fn until_polled(&self) {
        self.poll.notified().await;
        if let Some(phones) = self.phones.upgrade() {
            let _turn = phones.polling.lock().await;
            sleep(POLL_GAP).await;
        }
    }
}
