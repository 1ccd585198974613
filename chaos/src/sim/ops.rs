//! Clients that write and read plain records, to test the record store itself.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_cluster::machine::{Command, Reply};
use lyncpin_cluster::record::{Change, Claims};
use lyncpin_cluster::store::FencedStore;
use tokio::time::{sleep, timeout};

use super::host::{Machine, Running};
use super::notes::Notes;
use super::plan::Plan;
use super::random;
use super::run_log::{RunLog, log_line};
use crate::history::{EntryKind, StoreOp, StoreResult};

/// After this time the outcome is unknown.
const PATIENCE_MS: u64 = 3_000;

/// Shared by all writers.
#[derive(Default)]
pub struct Writers {
    values: Cell<u64>,
    /// An earlier version of each key. Some writers expect it although it is outdated.
    once: RefCell<BTreeMap<String, u64>>,
}

fn value_of(body: &[u8]) -> u64 {
    body.iter().fold(0, |value, byte| value << 8 | u64::from(*byte))
}

fn key(number: u64) -> String {
    format!("k/{number}")
}

/// All keys of a run.
pub fn keys(plan: &Plan) -> impl Iterator<Item = String> + use<> {
    (0..plan.keys).map(key)
}

/// A client at a data node.
pub struct Client {
    pub node: u32,
    pub machine: Rc<RefCell<Machine>>,
    pub writers: Rc<Writers>,
    pub notes: Arc<Notes>,
    pub run_log: RunLog,
}

impl Client {
    /// Runs operations one after the other until `until_ms`.
    pub async fn write_and_read(self, plan: Rc<Plan>, until_ms: u64) {
        while self.run_log.now_ms() < until_ms {
            sleep(Duration::from_millis(random::within(1..plan.pace_ms))).await;
            let key = key(random::within(0..plan.keys));
            if random::happens(350) {
                self.read(key).await;
                continue;
            }
            // At once, so that they share entries of the log. Of two writes to one record, one is refused.
            let written = if random::happens(150) { keys(&plan).chain(keys(&plan)).collect() } else { vec![key] };
            let results = join_all(written.iter().map(|key| self.write(key.clone()))).await;
            // If a write was not acknowledged, the client catches up and reads.
            for (key, result) in written.into_iter().zip(results) {
                if !matches!(result, StoreResult::Version(_)) {
                    self.read(key).await;
                }
            }
        }
    }

    async fn read(&self, key: String) {
        let start_us = self.notes.now_us();
        let own = key.clone();
        let asked = self.machine.borrow().request(move |running: Rc<Running>| async move {
            running.replica.catch_up().await.ok()?;
            Some(seen_at(&running, &own))
        });
        if let Ok(Some(Some(result))) = timeout(Duration::from_millis(PATIENCE_MS), asked).await {
            log_line!(self.run_log, "read  {key} {result:?}");
            self.notes.add(EntryKind::Store { node: self.node, key, start_us, op: StoreOp::Read, result });
        }
    }

    async fn write(&self, key: String) -> StoreResult {
        let start_us = self.notes.now_us();
        let value = self.writers.values.get() + 1;
        self.writers.values.set(value);
        let own: Arc<str> = key.as_str().into();
        // The version that the writer read. It is reported at once, because the outcome may never arrive.
        let seen = Rc::new(Cell::new((0, 0)));
        let observed = seen.clone();
        let late = random::happens(80).then(|| self.writers.once.borrow().get(&key).copied()).flatten();
        let asked = self.machine.borrow().request(move |running: Rc<Running>| async move {
            let Some(writer) = running.incarnation.get() else { return StoreResult::Refused };
            let held = running.replica.read(&own).map_or(0, |record| record.version);
            let expected = late.unwrap_or(held);
            observed.set((writer.0, expected));
            let body = value.to_be_bytes().to_vec().into();
            let change = Change::Put { writer, key: own, expected, claims: Claims::default(), body };
            match running.replica.propose(Command::Batch { changes: vec![change] }).await {
                Ok(Reply::Applied { versions }) => StoreResult::Version(versions[0]),
                Ok(_) => StoreResult::Refused,
                Err(error) if error.is_definite() => StoreResult::Refused,
                Err(_) => StoreResult::Unknown,
            }
        });
        let result = match timeout(Duration::from_millis(PATIENCE_MS), asked).await {
            Ok(Some(result)) => result,
            Ok(None) | Err(_) => StoreResult::Unknown,
        };
        let (writer, expected) = seen.get();
        if expected > 0 && random::happens(300) {
            self.writers.once.borrow_mut().insert(key.clone(), expected);
        }
        log_line!(self.run_log, "write {key} {value} over {expected} as {writer}: {result:?}");
        let op = StoreOp::Write { writer, expected, value };
        self.notes.add(EntryKind::Store { node: self.node, key, start_us, op, result });
        result
    }
}

/// The record in a node's own copy.
pub fn seen_at(running: &Running, key: &str) -> StoreResult {
    StoreResult::Found(running.replica.read(key).map(|record| (record.version, value_of(&record.body))))
}
