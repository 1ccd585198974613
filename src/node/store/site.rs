//! Records of the whole site, under [`SITE`]: every node may change them, whichever node wrote them last.

use std::sync::Arc;
use std::time::Duration;

pub use lyncpin_cluster::SITE;

use super::{Change, Claims, CommitError, CommitRefused, Loaded, RecordBody, Records, Refusal, Unreadable};

/// Attempts to change records that other nodes change at the same time.
const ATTEMPTS_MAX: u32 = 32;

/// Whether a record is kept, written or removed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Edit<T> {
    Keep,
    Put(T),
    Remove,
}

/// Why records were not changed, or may not have been changed.
#[derive(Debug, thiserror::Error)]
pub enum EditError<E> {
    /// The caller decided against it. Nothing changed.
    #[error("{0}")]
    Rejected(E),
    /// Nothing changed.
    #[error(transparent)]
    Unreadable(#[from] Unreadable),
    /// See [`CommitRefused::is_definite`].
    #[error(transparent)]
    Store(#[from] CommitRefused),
}

/// A change to one record. `version` 0: there is no record yet.
struct Plan<T> {
    key: Arc<str>,
    version: u64,
    is_own: bool,
    value: Option<T>,
}

impl Records {
    /// Changes one record of the whole site. See [`Records::edit_all`].
    pub async fn edit<T, E>(
        &self,
        key: &str,
        mut decide: impl FnMut(Option<&T>) -> Result<Edit<T>, E>,
    ) -> Result<(), EditError<E>>
    where
        T: RecordBody + PartialEq,
    {
        self.edit_all(&[key.into()], |_, value| decide(value)).await
    }

    /// Changes records of the whole site, all or none: at most `Limit::ChangesMax`. `decide` receives the newest
    /// content of each, and is called again if another node was faster. An uncertain outcome is settled by reading.
    pub async fn edit_all<T, E>(
        &self,
        keys: &[Arc<str>],
        mut decide: impl FnMut(&str, Option<&T>) -> Result<Edit<T>, E>,
    ) -> Result<(), EditError<E>>
    where
        T: RecordBody + PartialEq,
    {
        self.edit_with(keys, |key, value, _| decide(key, value)).await
    }

    /// The change that creates a record, for [`Records::edit_with`]. `None`: it exists.
    pub(crate) fn creation<T: RecordBody>(&self, key: &str, value: &T) -> Result<Option<Change>, CommitRefused> {
        self.store().read(key).is_none().then(|| self.put(key.into(), 0, value)).transpose()
    }

    /// Changes records of the whole site like [`Records::edit_all`]. If `decide` changes its record, it may add changes
    /// of other ones to the same commit.
    pub(crate) async fn edit_with<T, E>(
        &self,
        keys: &[Arc<str>],
        mut decide: impl FnMut(&str, Option<&T>, &mut Vec<Change>) -> Result<Edit<T>, E>,
    ) -> Result<(), EditError<E>>
    where
        T: RecordBody + PartialEq,
    {
        // The plan whose outcome is uncertain.
        let mut uncertain: Option<Vec<Plan<T>>> = None;
        let mut reason = CommitRefused::from(CommitError::NoQuorum);
        for attempt in 0..ATTEMPTS_MAX {
            tokio::time::sleep(self.pause(attempt)).await;
            if let Err(error) = self.store().catch_up().await {
                let error = if uncertain.is_some() { CommitError::Lost } else { error };
                return Err(CommitRefused::from(error).into());
            }
            if let Some(plans) = &uncertain
                && self.is_done(plans)?
            {
                return Ok(());
            }
            let mut others = Vec::new();
            let mut plans = self.plan(keys, &mut |key: &str, value: Option<&T>| decide(key, value, &mut others))?;
            if plans.is_empty() {
                return Ok(());
            }
            match self.execute(&mut plans, others).await {
                Ok(()) => return Ok(()),
                Err(error) if !error.is_definite() => (uncertain, reason) = (Some(plans), error),
                Err(error @ CommitRefused::Refused(Refusal::Stale { .. } | Refusal::NotOwner { .. })) => reason = error,
                Err(error) => return Err(error.into()),
            }
        }
        Err(reason.into())
    }

    /// Two nodes that change one record wait for different times, so one of them finishes.
    fn pause(&self, attempt: u32) -> Duration {
        Duration::from_millis(u64::from(attempt) * (1 + self.incarnation().0 % 7))
    }

    fn plan<T: RecordBody + PartialEq, E>(
        &self,
        keys: &[Arc<str>],
        decide: &mut impl FnMut(&str, Option<&T>) -> Result<Edit<T>, E>,
    ) -> Result<Vec<Plan<T>>, EditError<E>> {
        let mut plans = Vec::new();
        for key in keys {
            let (version, is_own, present) = match self.load::<T>(key)? {
                Some(Loaded { version, owner, value, .. }) => (version, owner == self.incarnation(), Some(value)),
                None => (0, true, None),
            };
            let value = match decide(key, present.as_ref()).map_err(EditError::Rejected)? {
                Edit::Keep => continue,
                Edit::Put(value) => Some(value),
                Edit::Remove => None,
            };
            if value != present {
                plans.push(Plan { key: key.clone(), version, is_own, value });
            }
        }
        Ok(plans)
    }

    fn is_done<T: RecordBody + PartialEq>(&self, plans: &[Plan<T>]) -> Result<bool, Unreadable> {
        for plan in plans {
            if self.load::<T>(&plan.key)?.map(|loaded| loaded.value) != plan.value {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn execute<T: RecordBody>(&self, plans: &mut [Plan<T>], others: Vec<Change>) -> Result<(), CommitRefused> {
        let writer = self.incarnation();
        let foreign = || plans.iter().filter(|plan| !plan.is_own);
        let take = |plan: &Plan<T>| Change::Take { writer, key: plan.key.clone(), expected: plan.version };
        let taken: Vec<Change> = foreign().map(take).collect();
        if !taken.is_empty() {
            let versions = self.apply(taken).await?;
            for (plan, version) in plans.iter_mut().filter(|plan| !plan.is_own).zip(versions) {
                (plan.version, plan.is_own) = (version, true);
            }
        }
        let changes = plans
            .iter()
            .map(|plan| self.change_of(plan))
            .chain(others.into_iter().map(Ok))
            .collect::<Result<_, _>>()?;
        self.apply(changes).await.map(drop)
    }

    fn change_of<T: RecordBody>(&self, plan: &Plan<T>) -> Result<Change, CommitRefused> {
        let (writer, key, expected) = (self.incarnation(), plan.key.clone(), plan.version);
        let Some(value) = &plan.value else {
            self.unknown().remove(&key);
            return Ok(Change::Delete { writer, key, expected });
        };
        self.put(key, expected, value)
    }

    fn put<T: RecordBody>(&self, key: Arc<str>, expected: u64, value: &T) -> Result<Change, CommitRefused> {
        let body = self.body_of(&key, value).map_err(CommitRefused::Unwritable)?.into();
        Ok(Change::Put { writer: self.incarnation(), key, expected, claims: Claims::default(), body })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use serde::{Deserialize, Serialize};

    use super::*;
    use crate::store::{Command, FencedStore, Member, MemoryStore, Pending, Record, Reply, Watch};

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Tally(Vec<u32>);

    impl RecordBody for Tally {
        const KIND: u8 = 201;
    }

    /// Applies the next batch and loses its reply.
    #[derive(Default)]
    struct Forgetful {
        memory: MemoryStore,
        forgets: AtomicBool,
    }

    impl FencedStore for Forgetful {
        fn propose(&self, command: Command) -> Pending<Reply> {
            let reply = self.memory.propose(command);
            if self.forgets.swap(false, Ordering::Relaxed) { Pending::ready(Err(CommitError::Lost)) } else { reply }
        }
        fn catch_up(&self) -> Pending<()> {
            self.memory.catch_up()
        }
        fn confirm(&self) -> Pending<()> {
            self.memory.confirm()
        }
        fn read(&self, key: &str) -> Option<Record> {
            self.memory.read(key)
        }

        fn claimants(&self, claim: &str) -> Vec<Record> {
            self.memory.claimants(claim)
        }
        fn was_removed(&self, key: &str) -> bool {
            self.memory.was_removed(key)
        }
        fn scan(&self, prefix: &str) -> Vec<Record> {
            self.memory.scan(prefix)
        }
        fn members(&self) -> Vec<Member> {
            self.memory.members()
        }
        fn feature_level(&self) -> u32 {
            self.memory.feature_level()
        }
        fn watch(&self) -> Watch {
            self.memory.watch()
        }
    }

    async fn add(records: &Records, key: &str, number: u32) -> Result<(), EditError<()>> {
        let with = |tally: Option<&Tally>| {
            let mut numbers = tally.map(|tally| tally.0.clone()).unwrap_or_default();
            numbers.push(number);
            Ok(Edit::Put(Tally(numbers)))
        };
        records.edit(key, with).await
    }

    fn numbers(records: &Records, key: &str) -> Vec<u32> {
        records.load::<Tally>(key).unwrap().map(|loaded| loaded.value.0).unwrap_or_default()
    }

    #[tokio::test]
    async fn every_node_changes_a_record_whichever_owns_it_also_after_its_owner_is_lost() {
        let store = Arc::new(MemoryStore::new());
        let a = Records::join(store.clone(), "a").await.unwrap();
        let b = Records::join(store.clone(), "b").await.unwrap();
        add(&a, "site/x", 1).await.unwrap();
        add(&b, "site/x", 2).await.unwrap();
        add(&a, "site/x", 3).await.unwrap();
        assert_eq!(b.fence(a.incarnation()).await.unwrap(), 0, "no session moved");
        add(&b, "site/x", 4).await.unwrap();
        assert_eq!(numbers(&b, "site/x"), [1, 2, 3, 4]);
        assert!(matches!(add(&a, "site/x", 5).await, Err(EditError::Store(CommitRefused::Refused(_)))));
        b.edit("site/x", |_: Option<&Tally>| Ok::<_, ()>(Edit::Remove)).await.unwrap();
        assert_eq!(b.load::<Tally>("site/x").unwrap(), None);
    }

    #[tokio::test]
    async fn a_change_whose_reply_is_lost_is_made_once() {
        let store = Arc::new(Forgetful::default());
        let a = Records::join(store.clone(), "a").await.unwrap();
        let b = Records::join(store.clone(), "b").await.unwrap();
        for (number, records) in [&a, &a, &b, &a].into_iter().enumerate() {
            store.forgets.store(true, Ordering::Relaxed);
            add(records, "site/x", number as u32).await.unwrap();
        }
        assert_eq!(numbers(&a, "site/x"), [0, 1, 2, 3]);
    }

    #[tokio::test]
    async fn several_records_are_changed_together_or_not_at_all() {
        let a = Records::join(Arc::new(MemoryStore::new()), "a").await.unwrap();
        let keys = ["site/1", "site/2"].map(Arc::from);
        let refused = a.edit_all(
            &keys,
            |key, _: Option<&Tally>| {
                if key == "site/2" { Err("no") } else { Ok(Edit::Put(Tally(vec![1]))) }
            },
        );
        assert!(matches!(refused.await, Err(EditError::Rejected("no"))));
        assert_eq!(a.store().scan(SITE), []);
        a.edit_all(&keys, |_, _: Option<&Tally>| Ok::<_, ()>(Edit::Put(Tally(vec![1])))).await.unwrap();
        assert_eq!(a.store().scan(SITE).len(), 2);
    }
}
