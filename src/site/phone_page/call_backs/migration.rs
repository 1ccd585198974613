//! Stores the call-backs that [`older_calls`] finds: at the start, and whenever an older node or a restore writes its forms.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_admin::PhoneError;
use lyncpin_node::actor::personal_phone::{PREFIX, key};
use lyncpin_node::calls::{Stage, call_back_key, keep_call_back, keeps_call_backs};
use lyncpin_node::store::changes::Changed;
use lyncpin_node::store::site::Edit;
use lyncpin_proto::machine::call_back::{CallBack, Owner};
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::personal_phone::{PersonalPhone, older_calls};
use parking_lot::Mutex;
use tokio::sync::broadcast::error::RecvError;
use tokio::time::sleep;
use tracing::debug;

use super::BATCH;
use crate::phone_page::{PhonePage, not_stored};

const CHECK_EVERY: Duration = Duration::from_millis(500);
/// Entries of the older form are deleted at most this long after they have expired.
const EXPIRE_EVERY_MS: u64 = 3_600_000;

/// The keys of the people whose calls must be examined.
type Due = Mutex<BTreeSet<Arc<str>>>;

impl PhonePage {
    pub(super) async fn convert_older_calls(&self) {
        let due = Due::default();
        tokio::join!(self.note_changed_people(&due), self.note_older_calls(&due), self.convert_when_due(&due));
    }

    async fn note_changed_people(&self, due: &Due) {
        let mut changes = self.node.records.follow(PREFIX);
        self.note_everybody(due);
        while let Some(changed) = changes.next().await {
            match changed {
                Changed::Put(key) => due.lock().extend([key]),
                Changed::Deleted(_) => {}
                Changed::All => self.note_everybody(due),
            }
        }
    }

    async fn note_older_calls(&self, due: &Due) {
        let mut events = self.node.call_feed.subscribe();
        loop {
            match events.recv().await {
                Ok(event) if event.stage == Stage::Ended && older_calls::is_undecided(&event.call) => {
                    due.lock().extend(event.call.users.iter().map(|user| Arc::<str>::from(key(user))));
                }
                Ok(_) => {}
                Err(RecvError::Lagged(_)) => self.note_everybody(due),
                Err(RecvError::Closed) => return,
            }
        }
    }

    fn note_everybody(&self, due: &Due) {
        due.lock().extend(self.node.records.store().scan(PREFIX).into_iter().map(|record| record.key));
    }

    async fn convert_when_due(&self, due: &Due) {
        let mut again_ms: BTreeMap<Arc<str>, u64> = BTreeMap::new();
        loop {
            let now_ms = self.node.clock.now().0;
            let mut keys = std::mem::take(&mut *due.lock());
            for (key, at_ms) in &again_ms {
                if *at_ms <= now_ms {
                    keys.insert(key.clone());
                }
            }
            for key in keys {
                let user = Address::of(key.trim_start_matches(PREFIX)).sip();
                match self.convert_calls_of(&user).await {
                    Ok(None) => again_ms.remove(&key),
                    Ok(Some(at_ms)) => again_ms.insert(key, at_ms),
                    Err(error) => {
                        debug!(user, reason = %error, "older missed calls are converted later");
                        again_ms.insert(key, now_ms)
                    }
                };
                tokio::task::yield_now().await;
            }
            sleep(CHECK_EVERY).await;
        }
    }

    /// Returns when this person's calls must be examined again, if at all.
    async fn convert_calls_of(&self, user: &str) -> Result<Option<u64>, PhoneError> {
        let record = self.record(user);
        // The first sign-in creates the record, and so starts the conversion.
        if record == PersonalPhone::default() {
            return Ok(None);
        }
        let feed = &self.node.call_feed;
        let now_ms = self.node.clock.now().0;
        let calls = self.own_calls(user, &record, |address| feed.recent(address));
        let found = older_calls::convert(&record, &calls, now_ms);
        self.store_converted(user, record.domain_holder(), found.call_backs).await?;
        let finish = |record: &mut PersonalPhone| {
            record.marks.converted_ms = record.marks.converted_ms.max(found.converted_ms);
            older_calls::delete(record, |at_ms| !keeps_call_backs(feed) || feed.has_expired(at_ms));
        };
        let mut finished = record.clone();
        finish(&mut finished);
        if finished != record {
            self.change_record(user, finish).await?;
        }
        if found.again_ms.is_none() && !finished.missed.is_empty() {
            return Ok(Some(now_ms + EXPIRE_EVERY_MS));
        }
        Ok(found.again_ms)
    }

    /// A record that exists keeps its state. It only gains this owner, who may share the phone.
    async fn store_converted(
        &self,
        user: &str,
        account: Option<&str>,
        call_backs: Vec<CallBack>,
    ) -> Result<(), PhoneError> {
        let feed = &self.node.call_feed;
        let person = self.people.register.person_at(&Address::of(user));
        let owner = Owner::Person(person.clone());
        let mut missing: BTreeMap<Arc<str>, CallBack> = BTreeMap::new();
        for mut call_back in call_backs {
            let stored = self.call_backs.lock().of_caller(&call_back.call.number);
            if stored.iter().any(|one| one.owed_by.contains(&owner) && older_calls::is_copy(&call_back, one)) {
                continue;
            }
            if let Some(line) = feed.settled_by(&call_back.call.key) {
                call_back.settled_by = Some(line);
            }
            if keep_call_back(feed, &mut call_back) {
                missing.insert(call_back_key(&call_back.call), call_back);
            }
        }
        let decide = |key: &str, stored: Option<&CallBack>| -> Result<Edit<CallBack>, !> {
            let mut call_back = stored.unwrap_or(&missing[key]).clone();
            if !call_back.owed_by.contains(&owner) {
                call_back.owed_by.push(owner.clone());
            }
            if let Some(account) = account {
                call_back.accounts.insert(account.to_owned(), person.clone());
            }
            Ok(Edit::Put(call_back))
        };
        let keys: Vec<Arc<str>> = missing.keys().cloned().collect();
        for some in keys.chunks(BATCH) {
            self.node.records.edit_all(some, decide).await.map_err(not_stored)?;
        }
        Ok(())
    }
}
