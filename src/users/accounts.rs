//! Which account of Active Directory an address belongs to.

use lyncpin_node::store::{Unreadable, part_of};
use lyncpin_proto::machine::directory::user_hash;
use lyncpin_proto::machine::user_list::Source;

use super::UserList;
use super::records::{Bucket, Outline, OutlineOfBucket, bucket_key, prefix};

impl UserList {
    /// False: the list has this account at another address, or another account at this one. Reads one record.
    ///
    /// `account`: an objectGUID. An account that is not listed may have a manual user or one of the users file.
    pub fn may_be_address_of(&self, user: &str, account: &str) -> bool {
        let Ok(listed) = self.accounts_in(&bucket_key(Source::ActiveDirectory, account)) else { return false };
        match listed.into_iter().find(|listed| listed.id == account) {
            Some(listed) => user_hash(&listed.appearance.sip) == user_hash(user),
            None => {
                let in_use = self.in_use();
                let mut entries = in_use.user_index.appearances_of(user);
                entries.all(|entry| in_use.source_of(&entry) != Source::ActiveDirectory)
            }
        }
    }

    /// The objectGUID of the account that is listed with this address, also if another source overrules its entry.
    /// Waits while the list is merged: call it on a thread that serves no session.
    pub fn account_of(&self, user: &str) -> Option<String> {
        let user = user_hash(user)?;
        let keys = self.index.lock().records_under(&prefix(Source::ActiveDirectory), user);
        let records = keys.iter().filter_map(|key| self.accounts_in(key).ok());
        records.flatten().find(|listed| user_hash(&listed.appearance.sip) == Some(user)).map(|listed| listed.id)
    }

    pub fn has_account(&self, account: &str) -> bool {
        let listed = self.accounts_in(&bucket_key(Source::ActiveDirectory, account)).unwrap_or_default();
        listed.iter().any(|listed| listed.id == account)
    }

    fn accounts_in(&self, key: &str) -> Result<Vec<Outline>, Unreadable> {
        let Some(record) = self.records().store().read(key) else { return Ok(Vec::new()) };
        Ok(part_of::<Bucket, OutlineOfBucket>(&record)?.users.into_iter().map(|one| one.user).collect())
    }
}
