//! The latest change of each forwarding and do-not-disturb, for as long as a separate server may lack it.
//!
//! An extension has at most one record for each of its four settings, and none on an ordinary day.

use std::sync::Arc;

use lyncpin_cti::SettingChange;
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};

use super::kinds::RecordType;
use super::site::{Edit, EditError};
use super::{RecordBody, Records};

pub(crate) const PREFIX: &str = RecordType::SettingChange.prefix();
/// Records in one commit.
const AT_ONCE: usize = 256;

/// A change on its way to all servers of a phone system.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct OpenChange {
    /// `None`: the default phone system.
    pub system: Option<String>,
    pub change: SettingChange,
    pub at: Timestamp,
    /// The link at whose server the person has made it.
    pub origin: String,
    /// The links whose servers may not have it on their disks. At first, the origin is one of them.
    pub lacking: Vec<String>,
}

impl RecordBody for OpenChange {
    const KIND: u8 = RecordType::SettingChange as u8;
}

impl OpenChange {
    pub fn key(&self) -> Arc<str> {
        format!("{PREFIX}{}/{}", self.system.as_deref().unwrap_or_default(), self.change.name()).into()
    }

    /// Replaces an earlier change of the same setting. A stored time after `now` is from a clock that was set back.
    pub async fn store(&self, records: &Records, now: Timestamp) -> Result<(), EditError<!>> {
        let is_later = |stored: &Self| self.at < stored.at && stored.at <= now;
        let replace =
            |stored: Option<&Self>| Ok(if stored.is_some_and(is_later) { Edit::Keep } else { Edit::Put(self.clone()) });
        records.edit(&self.key(), replace).await
    }
}

/// All open changes, oldest first.
pub(crate) fn all(records: &Records) -> Vec<OpenChange> {
    let mut all = Vec::from_iter(records.load_all::<OpenChange>(PREFIX).flatten().map(|loaded| loaded.value));
    all.sort_by_key(|open| open.at);
    all
}

/// Removes links from the records with these keys, and each record that no link is left in.
pub(crate) async fn tick_off(
    records: &Records,
    keys: &[Arc<str>],
    is_done: impl Fn(&OpenChange, &str) -> bool,
) -> Result<(), EditError<!>> {
    for keys in keys.chunks(AT_ONCE) {
        let shorten = |_: &str, stored: Option<&OpenChange>| {
            let Some(stored) = stored else { return Ok::<_, !>(Edit::Keep) };
            let lacking = Vec::from_iter(stored.lacking.iter().filter(|link| !is_done(stored, link)).cloned());
            Ok(if lacking.is_empty() { Edit::Remove } else { Edit::Put(OpenChange { lacking, ..stored.clone() }) })
        };
        records.edit_all(keys, shorten).await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use lyncpin_protocol::csta::Service;

    use super::*;
    use crate::store::MemoryStore;

    fn do_not_disturb(on: bool, at: u64) -> OpenChange {
        let service = Service::SetDoNotDisturb { device: "7".to_owned(), on };
        OpenChange {
            system: None,
            change: SettingChange { extension: "5101".to_owned(), service },
            at: Timestamp(at),
            origin: "spare".to_owned(),
            lacking: vec!["primary".to_owned(), "spare".to_owned()],
        }
    }

    async fn records() -> Records {
        Records::join(Arc::new(MemoryStore::new()), "one").await.unwrap()
    }

    #[tokio::test]
    async fn a_change_that_is_stored_late_replaces_no_later_one() {
        let records = records().await;
        for change in [do_not_disturb(true, 10), do_not_disturb(false, 30), do_not_disturb(true, 20)] {
            change.store(&records, Timestamp(40)).await.unwrap();
        }
        assert_eq!(all(&records), [do_not_disturb(false, 30)]);
        do_not_disturb(true, 5).store(&records, Timestamp(6)).await.unwrap();
        assert_eq!(all(&records), [do_not_disturb(true, 5)], "the clock was set back");
    }

    #[tokio::test]
    async fn a_record_ends_with_its_last_server() {
        let (records, change) = (records().await, do_not_disturb(true, 10));
        change.store(&records, Timestamp(10)).await.unwrap();
        let keys = [change.key()];
        tick_off(&records, &keys, |_, link| link == "spare").await.unwrap();
        assert_eq!(all(&records), [OpenChange { lacking: vec!["primary".to_owned()], ..change }]);
        tick_off(&records, &keys, |_, link| link == "primary").await.unwrap();
        assert_eq!(all(&records), []);
    }
}
