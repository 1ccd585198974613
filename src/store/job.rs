//! Which node does a job that needs only one: **the oldest member among the job's candidates**.
//!
//! Every node computes this from its copy of the store. A fenced node is no member any more, so its jobs move without
//! a write. While the copies differ, two nodes may do a job, or none.
//!
//! | job | candidates |
//! |---|---|
//! | reading Active Directory; the phone page's clients | all members |
//! | presence | the holder of the one seat in a [`Roster`]; it leaves the seat when it is drained |
//! | Microsoft Teams | each node in a [`Roster`]: those that can sign in and are not drained |
//! | alerts by mail | each node in a [`Roster`]: those that have a mail server |
//! | webhooks | each node in a [`Roster`]: those that have receivers |
//! | calls of the trunk | each node in a [`Roster`]. They share the job, so none is chosen |

use std::convert::Infallible;

use serde::{Deserialize, Serialize};

use super::site::{Edit, EditError};
use super::{Member, RecordBody, Records};

/// The node that does a job for which every member is a candidate.
pub(crate) fn worker(records: &Records) -> Option<Member> {
    oldest(records.store().members())
}

fn oldest(candidates: Vec<Member>) -> Option<Member> {
    candidates.into_iter().min_by_key(|member| member.incarnation)
}

/// The candidates for a job that not every node can do. Each holds a seat: a record of this `KIND`, whose key is the
/// prefix and the seat's name.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Roster<const KIND: u8> {
    pub prefix: &'static str,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Seat<const KIND: u8> {
    /// Of the holder. The seat is free again when this incarnation is no member.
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

    /// Takes a seat, unless a member holds it.
    pub async fn enter(self, records: &Records, seat: &str) -> Result<(), EditError<Infallible>> {
        let local_seat = Seat::<KIND> { incarnation: records.incarnation().0 };
        let is_held = |seat: &Seat<KIND>| records.node_of(super::Incarnation(seat.incarnation)).is_some();
        let take = |seat: Option<&Seat<KIND>>| {
            Ok(if seat.is_some_and(is_held) { Edit::Keep } else { Edit::Put(local_seat.clone()) })
        };
        records.edit(&format!("{}{seat}", self.prefix), take).await
    }

    /// Frees a seat, if this node holds it.
    pub async fn leave(self, records: &Records, seat: &str) -> Result<(), EditError<Infallible>> {
        let local_seat = Seat::<KIND> { incarnation: records.incarnation().0 };
        let free = |seat: Option<&Seat<KIND>>| Ok(if seat == Some(&local_seat) { Edit::Remove } else { Edit::Keep });
        records.edit(&format!("{}{seat}", self.prefix), free).await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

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

    /// Nodes of an older release read and write the same records.
    #[test]
    fn a_seat_keeps_its_stored_form() {
        assert_eq!(serde_json::to_string(&Seat::<41> { incarnation: 7 }).unwrap(), r#"{"incarnation":7}"#);
    }
}
