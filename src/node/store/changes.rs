//! Follows the records whose keys have one prefix.

use std::fmt;
use std::sync::Arc;

use super::{Body, Notice, Record, Records, Watch, Watched};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Changed {
    Put(Arc<str>),
    Deleted(Arc<str>),
    /// Any record may have changed: a snapshot has replaced them, or the reader was too slow. Read them all again.
    All,
}

pub struct Changes {
    notices: Watch,
    prefix: &'static str,
}

impl Records {
    /// The changes from now on. Call it before the first scan, so that none is missed.
    pub fn follow(&self, prefix: &'static str) -> Changes {
        Changes { notices: self.store().watch(), prefix }
    }
}

impl Changes {
    /// `None`: the store is closed. No change is lost if the future is dropped.
    pub async fn next(&mut self) -> Option<Changed> {
        loop {
            let watched = self.notices.next().await?;
            if let Some(changed) = self.change_in(watched) {
                return Some(changed);
            }
        }
    }

    /// `None`: the reader has all changes that were applied before this call.
    pub fn try_next(&mut self) -> Option<Changed> {
        loop {
            let watched = self.notices.try_next()?;
            if let Some(changed) = self.change_in(watched) {
                return Some(changed);
            }
        }
    }

    fn change_in(&self, watched: Watched) -> Option<Changed> {
        match watched {
            Watched::Notice(Notice::Put { key, .. }) if key.starts_with(self.prefix) => Some(Changed::Put(key)),
            Watched::Notice(Notice::Deleted { key, .. }) if key.starts_with(self.prefix) => Some(Changed::Deleted(key)),
            Watched::Notice(Notice::Replaced) | Watched::Missed(_) => Some(Changed::All),
            Watched::Notice(_) => None,
        }
    }
}

/// The keys and bodies of some records, whose bytes it shares with the store. Compare these instead of versions: a
/// takeover changes the version of every inherited record, just when the node has no processor time to spare.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Contents(Arc<[(Arc<str>, Body)]>);

impl Contents {
    pub fn of(records: &[Record]) -> Self {
        Self(records.iter().map(|record| (record.key.clone(), record.body.clone())).collect())
    }
}

/// Without the bodies, which contain personal data.
impl fmt::Debug for Contents {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Contents({} records)", self.0.len())
    }
}
