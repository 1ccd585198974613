//! Reads an opened store once. An inconsistent store counts as damaged.

use std::io;

use openraft::entry::RaftEntry;
use serde::de::DeserializeOwned;

use super::disk::Disk;
use super::error::OpenError;
use super::fragments::{ENTRIES, Name, read_each, read_one, removals};
use super::reservation::{StoredVote, StoredVotes};
use super::tail::Tail;
use super::{codec, disk_snapshots, segments};
use crate::raft::Entry;

/// The log, and the chunks of the current snapshot.
pub(super) fn load(disk: &dyn Disk) -> Result<(Tail, Vec<(Name, u16)>), OpenError> {
    let stored_vote = one(disk, Name::Vote, "the vote")?;
    let mut tail = Tail {
        vote: stored_vote.as_ref().map(StoredVote::upper_bound),
        stored_votes: StoredVotes::loaded(stored_vote),
        committed: one(disk, Name::Committed, "the commit index")?,
        purged: one(disk, Name::Purged, "the purge index")?,
        ..Tail::default()
    };
    let held = disk_snapshots::verify(disk).map_err(|error| damaged("the snapshot", &error))?;
    if held.last < tail.purged {
        return Err(OpenError::Damaged("there is no snapshot of what the log no longer holds".to_owned()));
    }
    tail.snapshot_membership = held.membership;
    let mut stale = held.stale;
    let first = tail.purged.map_or(0, |id| id.index() + 1);
    let mut next = first;
    read_each(disk, ENTRIES, |(begins, bytes, fragments)| {
        let segment = segments::decode(&bytes)?;
        if begins + segment.len() as u64 <= first {
            stale.push((Name::Entry(begins), fragments));
            return Ok(());
        }
        tail.segments.found(begins, segment.len() as u64, fragments);
        // A segment may be purged in part: skip its purged entries.
        for (index, bytes) in (begins..).zip(segment).filter(|(index, _)| *index >= first) {
            let entry: Entry = codec::decode(bytes)?;
            if index != next || entry.index() != index {
                return Err(io::Error::new(io::ErrorKind::InvalidData, format!("entry {next} is missing")));
            }
            next += 1;
            tail.keep(entry, bytes.len() as u64);
        }
        Ok(())
    })
    .map_err(|error| damaged("the log", &error))?;
    // Removes the rest of interrupted purges and saves, before the same keys are written again.
    removals(&stale).iter().try_for_each(|writes| disk.commit(writes))?;
    Ok((tail, held.chunks))
}

fn one<T: DeserializeOwned>(disk: &dyn Disk, name: Name, description: &str) -> Result<Option<T>, OpenError> {
    let read = read_one(disk, name).and_then(|found| found.map(|bytes| codec::decode(&bytes)).transpose());
    read.map_err(|error| damaged(description, &error))
}

fn damaged(description: &str, error: &io::Error) -> OpenError {
    OpenError::Damaged(format!("{description}: {error}"))
}
