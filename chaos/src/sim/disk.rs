//! A simulated disk that can lose power. Synced writes stay, all others are lost. It may also report
//! syncs that it has not done, or be slow.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::log::disk::{Disk, Visitor, Write};
use lyncpin_cluster::mutant::{Mutant, mutant};
use parking_lot::{Mutex, MutexGuard};

pub(super) type Pairs = BTreeMap<Vec<u8>, Vec<u8>>;

/// Clones share the disk.
#[derive(Clone, Default)]
pub struct SimDisk(Arc<Mutex<Platter>>);

#[derive(Default)]
struct Platter {
    /// The content as a reader sees it, including unsynced writes.
    pairs: Pairs,
    /// Undoes each write after the last real sync, in order of the writes.
    unsynced: Vec<Write>,
    lies: bool,
    /// Added to the time of each sync.
    delay: Duration,
    /// Counts the processes that have used the disk. The handle of an earlier process cannot write.
    boot: u64,
}

/// One process's access to the disk.
pub struct Handle {
    disk: SimDisk,
    boot: u64,
}

impl Handle {
    pub(crate) fn sync_delay(&self) -> Duration {
        self.disk.lock().delay
    }
}

impl SimDisk {
    /// Opens the disk for a new process. Handles of earlier processes become invalid.
    pub(crate) fn open(&self) -> Handle {
        let mut platter = self.lock();
        platter.boot += 1;
        Handle { disk: self.clone(), boot: platter.boot }
    }

    /// Opens the disk only to read it.
    pub(crate) fn peek(&self) -> Handle {
        Handle { disk: self.clone(), boot: self.lock().boot }
    }

    /// The process has ended, but the machine runs: all its writes stay.
    pub(crate) fn close(&self) {
        self.lock().boot += 1;
    }

    /// The power fails. Returns how many writes that were reported as durable are lost.
    pub(crate) fn cut_power(&self, kept_of_unsynced: usize) -> usize {
        let mut platter = self.lock();
        platter.boot += 1;
        let mut unsynced = std::mem::take(&mut platter.unsynced);
        let lost = unsynced.split_off(kept_of_unsynced.min(unsynced.len()));
        lost.iter().rev().for_each(|undo| apply(&mut platter.pairs, undo));
        lost.len()
    }

    /// `true`: from now on syncs are acknowledged but not done. `false`: they are done again,
    /// with all waiting writes.
    pub(crate) fn lie(&self, lies: bool) {
        let mut platter = self.lock();
        platter.lies = lies;
        if !lies {
            platter.unsynced.clear();
        }
    }

    /// From now on each sync takes this much longer.
    pub(crate) fn delay_syncs(&self, delay: Duration) {
        self.lock().delay = delay;
    }

    pub(crate) fn unsynced(&self) -> usize {
        self.lock().unsynced.len()
    }

    pub(super) fn copy(&self) -> Pairs {
        self.lock().pairs.clone()
    }

    pub(super) fn put_back(&self, copy: Pairs) {
        self.lose_all();
        self.lock().pairs = copy;
    }

    /// Replaces the disk by a new, empty one.
    pub(crate) fn lose_all(&self) {
        let mut platter = self.lock();
        let boot = platter.boot + 1;
        *platter = Platter { boot, delay: platter.delay, ..Platter::default() };
    }

    fn lock(&self) -> MutexGuard<'_, Platter> {
        self.0.lock()
    }
}

fn apply(pairs: &mut Pairs, write: &Write) {
    match write {
        Write::Put(key, value) => drop(pairs.insert(key.clone(), value.clone())),
        Write::Delete(key) => drop(pairs.remove(key)),
    }
}

fn undo(pairs: &Pairs, write: &Write) -> Write {
    let (Write::Put(key, _) | Write::Delete(key)) = write;
    pairs.get(key).map_or_else(|| Write::Delete(key.clone()), |value| Write::Put(key.clone(), value.clone()))
}

impl Disk for Handle {
    fn commit(&self, writes: &[Write]) -> io::Result<()> {
        let mut platter = self.disk.lock();
        if platter.boot != self.boot {
            return Err(io::Error::other("the process that wrote this is gone"));
        }
        for write in writes {
            if platter.lies || mutant(Mutant::NoFsync) {
                let undo = undo(&platter.pairs, write);
                platter.unsynced.push(undo);
            }
            apply(&mut platter.pairs, write);
        }
        Ok(())
    }

    fn each(&self, prefix: &[u8], see: Visitor<'_>) -> io::Result<()> {
        let platter = self.disk.lock();
        let mut found = platter.pairs.range(prefix.to_vec()..).take_while(|(key, _)| key.starts_with(prefix));
        found.try_for_each(|(key, value)| see(key, value))
    }

    fn bytes(&self) -> u64 {
        self.disk.lock().pairs.iter().map(|(key, value)| (key.len() + value.len()) as u64).sum()
    }
}
