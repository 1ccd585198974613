//! Which node does a job that needs only one: **the oldest member among the job's candidates**.
//!
//! Every node computes this from its copy of the store. A fenced node is no member any more, so its jobs move without
//! a write. While the copies differ, two nodes may do a job, or none.
//!
//! If every node can do a job, all members are its candidates. Otherwise a [`Roster`] lists them.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tracing::debug;

use super::site::{Edit, EditError};
use super::{Member, RecordBody, Records};
use crate::runtime::polls;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The node that does a job for which every member is a candidate.
pub fn worker(records: &Records) -> Option<Member> {
    oldest(records.store().members())
}

/// Whether this node is the [`worker`].
pub fn is_worker(records: &Records) -> bool {
    worker(records).is_some_and(|member| member.incarnation == records.incarnation())
}

fn oldest(candidates: Vec<Member>) -> Option<Member> {
    candidates.into_iter().min_by_key(|member| member.incarnation)
}

/// The candidates for a job that not every node can do. Each holds a seat: a record of this `KIND`, whose key is the
/// prefix and the seat's name.
#[derive(Clone, Copy, Debug)]
pub struct Roster<const KIND: u8> {
    pub prefix: &'static str,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Seat<const KIND: u8> {
    /// The incarnation of the seat's holder. The seat is free again when this incarnation is no member.
    incarnation: u64,
}

impl<const KIND: u8> RecordBody for Seat<KIND> {
    const KIND: u8 = KIND;
}

impl<const KIND: u8> Roster<KIND> {
    /// The members that hold a seat.
    pub fn candidates(self, records: &Records) -> Vec<Member> {
        let seats = records.load_all::<Seat<KIND>>(self.prefix).flatten();
        let holders: Vec<u64> = seats.map(|seat| seat.value.incarnation).collect();
        records.store().members().into_iter().filter(|member| holders.contains(&member.incarnation.0)).collect()
    }

    /// The node that does the job.
    pub fn worker(self, records: &Records) -> Option<Member> {
        oldest(self.candidates(records))
    }

    pub fn is_chosen(self, records: &Records) -> bool {
        self.worker(records).is_some_and(|member| member.incarnation == records.incarnation())
    }

    /// Runs `work` whenever this node is the chosen one, and drops it when it no longer is. The node is a candidate
    /// while `is_fit` returns true.
    pub async fn while_chosen(self, records: &Records, is_fit: impl Fn() -> bool, work: impl AsyncFn()) -> ! {
        loop {
            if self.stand(records, is_fit()).await {
                let until_replaced = async {
                    while self.stand(records, is_fit()).await {
                        polls::pause(POLL_INTERVAL).await;
                    }
                };
                tokio::select! {
                    () = until_replaced => {}
                    () = work() => {}
                }
            }
            polls::pause(POLL_INTERVAL).await;
        }
    }

    /// Takes or frees the seat with this node's name, and returns whether the node is chosen. Call it regularly: a seat
    /// written while serving alone may be stale.
    pub async fn stand(self, records: &Records, is_fit: bool) -> bool {
        let this_node = records.incarnation();
        let has_seat = self.candidates(records).iter().any(|member| member.incarnation == this_node);
        if has_seat != is_fit {
            let seat = records.node_of(this_node).unwrap_or_default();
            let changed = if is_fit { self.enter(records, &seat).await } else { self.leave(records, &seat).await };
            if let Err(error) = changed {
                debug!(job = self.prefix, reason = %error, "the candidates of a job cannot be changed yet");
            }
        }
        self.is_chosen(records)
    }

    /// Takes a seat, unless a member holds it.
    pub async fn enter(self, records: &Records, seat: &str) -> Result<(), EditError<!>> {
        let local_seat = Seat::<KIND> { incarnation: records.incarnation().0 };
        let is_held = |seat: &Seat<KIND>| records.node_of(super::Incarnation(seat.incarnation)).is_some();
        let take = |seat: Option<&Seat<KIND>>| {
            Ok(if seat.is_some_and(is_held) { Edit::Keep } else { Edit::Put(local_seat.clone()) })
        };
        records.edit(&format!("{}{seat}", self.prefix), take).await
    }

    /// Frees a seat, if this node holds it.
    pub async fn leave(self, records: &Records, seat: &str) -> Result<(), EditError<!>> {
        let local_seat = Seat::<KIND> { incarnation: records.incarnation().0 };
        let free = |seat: Option<&Seat<KIND>>| Ok(if seat == Some(&local_seat) { Edit::Remove } else { Edit::Keep });
        records.edit(&format!("{}{seat}", self.prefix), free).await
    }
}

#[cfg(test)]
mod tests {
    use std::cell::{Cell, RefCell};
    use std::collections::BTreeSet;
    use std::sync::Arc;

    use tokio::time::sleep;

    use super::*;
    use crate::store::MemoryStore;

    const ROSTER: Roster<43> = Roster { prefix: "site/job/" };

    #[tokio::test]
    async fn the_oldest_candidate_works_until_it_is_fenced() {
        let store = Arc::new(MemoryStore::new());
        let mut nodes = Vec::new();
        for name in ["one", "two", "three"] {
            nodes.push(Records::join(store.clone(), name).await.unwrap());
        }
        let name = |member: Option<Member>| member.map(|member| member.node.to_string()).unwrap_or_default();
        let workers = || [name(worker(&nodes[2])), name(ROSTER.worker(&nodes[2]))];
        assert_eq!(workers(), ["one", ""]);
        ROSTER.enter(&nodes[2], "three").await.unwrap();
        ROSTER.enter(&nodes[1], "two").await.unwrap();
        ROSTER.enter(&nodes[0], "two").await.unwrap();
        assert_eq!(workers(), ["one", "two"], "a member keeps its seat");
        nodes[2].fence(nodes[1].incarnation()).await.unwrap();
        assert_eq!(workers(), ["one", "three"]);
    }

    #[tokio::test(start_paused = true)]
    async fn the_work_moves_when_its_node_becomes_unfit() {
        let store = Arc::new(MemoryStore::new());
        let one = Records::join(store.clone(), "one").await.unwrap();
        let two = Records::join(store, "two").await.unwrap();
        let is_one_fit = Cell::new(true);
        let worked = RefCell::new(BTreeSet::new());
        let work = async |name| {
            loop {
                worked.borrow_mut().insert(name);
                sleep(POLL_INTERVAL).await;
            }
        };
        let workers = async || {
            sleep(4 * POLL_INTERVAL).await;
            worked.take();
            sleep(4 * POLL_INTERVAL).await;
            Vec::from_iter(worked.take())
        };
        let test = async {
            assert_eq!(workers().await, ["one"]);
            is_one_fit.set(false);
            assert_eq!(workers().await, ["two"]);
            is_one_fit.set(true);
            assert_eq!(workers().await, ["one"]);
        };
        tokio::select! {
            () = test => {}
            never = ROSTER.while_chosen(&one, || is_one_fit.get(), async || work("one").await) => match never {},
            never = ROSTER.while_chosen(&two, || true, async || work("two").await) => match never {},
        }
    }

    /// Nodes of the previous release read and write the same records.
    #[test]
    fn a_seat_keeps_its_stored_form() {
        assert_eq!(serde_json::to_string(&Seat::<41> { incarnation: 7 }).unwrap(), r#"{"incarnation":7}"#);
    }
}
