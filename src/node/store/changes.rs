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

pub struct Changes(Watch);

impl Records {
    /// The changes from now on. Call it before the first scan, so that none is missed.
    pub fn follow(&self, prefix: &'static str) -> Changes {
        self.follow_keys(move |key| key.starts_with(prefix))
    }

    /// The same for keys of several kinds. `is_wanted` must not read records.
    pub fn follow_keys(&self, is_wanted: impl Fn(&str) -> bool + Send + 'static) -> Changes {
        Changes(self.store().watch().only(move |notice| match notice {
            Notice::Put { key, .. } | Notice::Deleted { key, .. } => is_wanted(key),
            other => *other == Notice::Replaced,
        }))
    }
}

impl Changes {
    /// `None`: the store is closed. No change is lost if the future is dropped.
    pub async fn next(&mut self) -> Option<Changed> {
        self.0.next().await.map(change_in)
    }

    /// `None`: the reader has all changes that were applied before this call.
    pub fn try_next(&mut self) -> Option<Changed> {
        self.0.try_next().map(change_in)
    }
}

fn change_in(watched: Watched) -> Changed {
    match watched {
        Watched::Notice(Notice::Put { key, .. }) => Changed::Put(key),
        Watched::Notice(Notice::Deleted { key, .. }) => Changed::Deleted(key),
        Watched::Notice(_) | Watched::Missed(_) => Changed::All,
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
