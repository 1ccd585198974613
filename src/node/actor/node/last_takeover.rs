//! The last takeover or switchover, and its effect on users.

use std::time::Duration;

use lyncpin_proto::id::Timestamp;
use parking_lot::Mutex;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Takeover {
    /// When it ended.
    pub at: Timestamp,
    /// True: an administrator requested it. False: the other node failed.
    pub is_planned: bool,
    pub from: Option<String>,
    pub to: String,
    pub moved: usize,
    pub stayed: usize,
    /// The longest time that a session may have been without service.
    pub gap: Duration,
}

#[derive(Default)]
pub struct LastTakeover(Mutex<Option<Takeover>>);

impl LastTakeover {
    pub fn was(&self, takeover: Takeover) {
        *self.0.lock() = Some(takeover);
    }

    pub fn last(&self) -> Option<Takeover> {
        self.0.lock().clone()
    }
}
