//! Keeps checking the known users while `base` is missing or empty.
//!
//! A renamed container must not take everybody's phone away. But a user who is disabled meanwhile must not keep one.

use tokio::time::Instant;

use super::super::cause::{Cause, NotRead};
use super::{Controller, Reader};
use crate::machine::user_list::ListedUser;

/// After a check, the pause before the next one is this many times as long.
const DELAY_FACTOR: u32 = 3;

impl<C: Controller> Reader<C> {
    /// The users of the whole domain, if the read failed because of `base`. `None`: it failed for another reason, nothing
    /// has changed since the last call, or they cannot be read either.
    pub async fn users_anywhere(&mut self, not_read: &NotRead) -> Option<Vec<ListedUser>> {
        let (tried, Cause::NoBase | Cause::NoAccountVisible) = not_read.0.last()? else { return None };
        let server = self.settings.servers().iter().find(|server| server.to_string() == *tried)?.clone();
        let started_at = Instant::now();
        // The failed search may have ended the connection.
        self.server = None;
        self.controller.connect(&server).await.ok()?;
        let state = self.controller.state().await.ok()?;
        if self.stranded.is_some_and(|(usn, due)| usn == state.usn || started_at < due) {
            return None;
        }
        let group = self.licensed_group(&state).await.ok()?;
        let (accounts, _) = self.read_below(&state.root, &group).await.ok()?;
        self.stranded = Some((state.usn, Instant::now() + started_at.elapsed() * DELAY_FACTOR));
        Some(accounts.into_values().filter_map(|account| account.found.ok()).collect())
    }
}
