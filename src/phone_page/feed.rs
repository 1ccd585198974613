//! Passes the call events of all phones on to open pages and to programs.

use futures_util::StreamExt;
use futures_util::stream::{BoxStream, unfold};
use tokio::sync::broadcast::error::RecvError;

use super::PhonePage;
use crate::actor::personal_phone::key;
use crate::calls::Stage;
use crate::machine::directory::user_hash;

impl PhonePage {
    /// Updates the recent calls of a person's pages when a call ends.
    pub(super) async fn follow_calls(&self) {
        let mut events = self.node.call_feed.subscribe();
        loop {
            match events.recv().await {
                Ok(event) if event.stage == Stage::Ended => {
                    event.call.users.iter().for_each(|user| self.changed(Some(&key(user))));
                }
                Ok(_) => {}
                Err(RecvError::Lagged(_)) => self.changed(None),
                Err(RecvError::Closed) => return,
            }
        }
    }

    /// See [`crate::admin::PhoneBackend::call_events`]. It also ends with this gateway.
    pub(super) fn events_of(&self, user: Option<&str>) -> BoxStream<'static, (String, serde_json::Value)> {
        let wanted = user.map(user_hash);
        let mut is_closed = self.is_closed.subscribe();
        let events = unfold(self.node.call_feed.subscribe(), move |mut events| async move {
            loop {
                let event = events.recv().await.ok()?;
                if wanted.is_none_or(|wanted| event.call.users.iter().any(|user| user_hash(user) == wanted)) {
                    return Some(((event.id(), event.payload()), events));
                }
            }
        });
        events.take_until(async move { is_closed.wait_for(|is_closed| *is_closed).await.is_ok() }).boxed()
    }
}
