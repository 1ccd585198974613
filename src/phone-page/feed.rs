//! Passes the call events of all phones on to open pages and to programs.

use futures_util::StreamExt;
use futures_util::stream::{BoxStream, unfold};
use lyncpin_core::people::user_index::user_hash;
use lyncpin_node::actor::user_profile::key;
use lyncpin_node::calls::{Stage, payload};
use tokio::sync::broadcast::error::RecvError;

use crate::PhonePage;

impl PhonePage {
    /// Updates a person's pages when a call ends, or when the phone system reports more about it.
    pub(super) async fn follow_calls(&self) {
        tokio::join!(self.follow_events(), self.follow_details());
    }

    async fn follow_details(&self) {
        let mut calls = self.node.call_feed.subscribe_to_details();
        loop {
            match calls.recv().await {
                Ok(call) => {
                    for user in &call.users {
                        self.changed(Some(&key(user)));
                    }
                }
                Err(RecvError::Lagged(_)) => self.changed(None),
                Err(RecvError::Closed) => return,
            }
        }
    }

    async fn follow_events(&self) {
        let mut events = self.node.call_feed.subscribe();
        loop {
            match events.recv().await {
                Ok(event) => {
                    self.note_conversation(&event.call);
                    if event.stage == Stage::Ended || !event.call.key.is_empty() || !event.call.name.is_empty() {
                        for user in &event.call.users {
                            self.changed(Some(&key(user)));
                        }
                    }
                }
                Err(RecvError::Lagged(_)) => self.changed(None),
                Err(RecvError::Closed) => return,
            }
        }
    }

    /// The id and the payload of each call event from now on. `user`: `None` for all people. The stream ends if its
    /// reader is too slow, and with this gateway.
    pub(super) fn events_of(&self, user: Option<&str>) -> BoxStream<'static, (String, serde_json::Value)> {
        let wanted = user.map(user_hash);
        let mut is_closed = self.is_closed.subscribe();
        let feed = self.node.call_feed.clone();
        let events = unfold((feed.subscribe(), feed), move |(mut events, feed)| async move {
            loop {
                let event = events.recv().await.ok()?;
                let is_of_user = |wanted| event.call.users.iter().any(|user| user_hash(user) == wanted);
                if wanted.is_none_or(is_of_user) && !event.call.is_only_for_history() {
                    return Some(((event.id(), payload(&event, &feed.people_of(&event.call))), (events, feed)));
                }
            }
        });
        events.take_until(async move { is_closed.wait_for(|is_closed| *is_closed).await.is_ok() }).boxed()
    }
}
