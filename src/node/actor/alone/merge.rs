//! Writes the records of a node that was alone to the replicated store, and removes superseded sessions.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_cluster::Body;
use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_core::call_records::call_journal::Journal;
use lyncpin_core::failover::alone::{
    Contender, RecordKind, has_sign_ins, in_order_of_log, merge_sign_ins, move_new_sign_ins, superseded,
};
use lyncpin_core::session::Session;
use lyncpin_protocol::id::SessionId;
use tokio::time::sleep;
use tracing::{info, warn};

use crate::actor::node::Node;
use crate::actor::node::call_service::CallReader;
use crate::actor::record;
use crate::calls::JOURNALS;
use crate::runtime;
use crate::store::detached_store::LocalRecord;
use crate::store::rewrite::{self, edit_json, json_of};
use crate::store::{Change, CommitError, CommitRefused, Record, Records, part_of};

/// Changes in progress at once. They share entries of the log.
const AT_ONCE: usize = 256;
/// Rounds in which the store refuses a change, because another node was faster. Then the rest is given up.
const REFUSED_ROUNDS_MAX: u32 = 16;
/// Pause after a round without a quorum.
const RETRY_DELAY: Duration = Duration::from_millis(50);
/// After this time a session counts as unable to start.
const START_TIMEOUT: Duration = Duration::from_secs(30);

/// The sessions that began while the node was alone.
pub(super) struct Merge {
    sessions: Vec<Contender>,
    /// The sessions that were replicated before. They are older than these, whatever their times are.
    former: BTreeSet<SessionId>,
}

impl Merge {
    /// Returns when the records are replicated. Retries while there is no quorum. `step_ms`: by how much this
    /// node's time has changed since it wrote `local`.
    pub async fn run(
        records: &Records,
        calls: CallReader,
        mut local: Vec<LocalRecord>,
        former: &[Record],
        step_ms: i64,
    ) -> Self {
        if step_ms != 0 && !mutant(Mutant::LocalTimesKept) {
            local.iter_mut().for_each(|local| move_times(records, calls, local, step_ms));
        }
        let mut sessions = Vec::new();
        local.retain(|local| {
            if RecordKind::of(&local.record.key) != RecordKind::Session {
                return true;
            }
            let session = part_of::<Session, Session>(&local.record).ok();
            sessions.extend(session.as_ref().map(Contender::of));
            session.is_some() && !mutant(Mutant::LocalSessionsDropped)
        });
        info!(sessions = sessions.len(), records = local.len(), "replicating what this node has served alone");
        let merge = Self { sessions, former: former.iter().filter_map(|stored| record::id_of(&stored.key)).collect() };
        merge.converge(records, local).await;
        merge
    }

    /// A sign-in at another node supersedes only a session that runs. So those that came earlier are compared again.
    pub async fn finish(self, node: &Node) {
        let is_waiting = |id: &SessionId| {
            node.routes.session(id).is_none()
                && node.records.owner_of(&record::key(id)) == Some(node.records.incarnation())
        };
        let running = async {
            for id in node.records.store().scan(record::PREFIX).iter().filter_map(|stored| record::id_of(&stored.key)) {
                while is_waiting(&id) {
                    sleep(RETRY_DELAY).await;
                }
            }
        };
        // Err: the log has the reason why a session does not start.
        let _ = tokio::time::timeout(START_TIMEOUT, running).await;
        self.converge(&node.records, Vec::new()).await;
    }

    /// Each round reads the store and changes what differs, so an uncertain outcome needs no further care. The last
    /// round changes nothing. Of two nodes that rejoin together, at least one finds the other's sessions in it.
    async fn converge(&self, records: &Records, mut local: Vec<LocalRecord>) {
        let mut refused_rounds = 0;
        while refused_rounds < REFUSED_ROUNDS_MAX {
            match self.round(records, &mut local).await {
                Ok(0) | Err(CommitRefused::Failed(CommitError::Closed)) => return,
                Ok(_) => {}
                Err(CommitRefused::Failed(_)) => sleep(RETRY_DELAY).await,
                Err(_) => refused_rounds += 1,
            }
        }
        warn!(records = local.len(), "some records of the time alone are not replicated; their clients sign in again");
    }

    /// Returns the number of changes. Removes from `local` what is written or superseded.
    async fn round(&self, records: &Records, local: &mut Vec<LocalRecord>) -> Result<usize, CommitRefused> {
        let store = records.store();
        store.catch_up().await?;
        let superseded = self.superseded(records).await;
        for local in local.iter_mut() {
            rebase(records, local);
        }
        local.retain(|LocalRecord { record, original, .. }| {
            !superseded.contains(&*record.key) && store.read(&record.key).map(|stored| stored.body) == *original
        });
        // First, because they may hold the claims of the others.
        let removed: Vec<Record> = superseded.iter().filter_map(|key| store.read(key)).collect();
        let writer = records.incarnation();
        let remove = async |Record { key, version, .. }: &Record| {
            let expected = records.take(key, *version).await?;
            records.remove(key, expected).await.map(drop)
        };
        let write = async |LocalRecord { record, original, is_removed }: &LocalRecord| {
            let Record { key, claims, body, .. } = record.clone();
            let expected = match store.read(&key) {
                Some(stored) if Some(&stored.body) == original.as_ref() => records.take(&key, stored.version).await?,
                _ => 0,
            };
            if *is_removed {
                return records.remove(&key, expected).await.map(drop);
            }
            records.propose(Change::Put { writer, key, expected, claims, body }).await.map(drop)
        };
        let removing = for_all(&removed, remove).await;
        for_all(local, write).await.and(removing)?;
        Ok(removed.len() + local.len())
    }

    /// The keys of superseded sessions, local and replicated.
    ///
    /// If this node was not fenced, it still owns its sessions from before it was alone. They did not run meanwhile, so
    /// they have missed the sign-ins at the other node.
    async fn superseded(&self, records: &Records) -> BTreeSet<String> {
        if mutant(Mutant::SupersededKept) {
            return BTreeSet::new();
        }
        let local = self.sessions.clone();
        let records = records.clone();
        let former = self.former.clone();
        let comparing = runtime::run_blocking(move || {
            let local_ids: BTreeSet<&SessionId> = local.iter().map(|session| &session.id).collect();
            let all = records.load_partial::<Session, Session>(record::PREFIX).flatten();
            let others =
                all.filter(|other| !local_ids.contains(&other.value.id)).map(|other| Contender::of(&other.value));
            let is_inherited =
                |other: &Contender| records.owner_of(&record::key(&other.id)) == Some(records.incarnation());
            let (inherited, remote): (Vec<_>, Vec<_>) = others.partition(is_inherited);
            let with_local = |others: &[Contender]| superseded(&local, &in_order_of_log(others, &former));
            let ended = [with_local(&inherited), with_local(&remote), superseded(&inherited, &remote)];
            ended.iter().flatten().map(record::key).collect()
        });
        comparing.await
    }
}

/// Brings the deadlines of a session, a call or sign-ins into the node's new time. A record that cannot be read stays as it is.
fn move_times(
    records: &Records,
    calls: CallReader,
    LocalRecord { record, original, .. }: &mut LocalRecord,
    by_ms: i64,
) {
    let body = match RecordKind::of(&record.key) {
        RecordKind::Session => rewrite::move_times::<Session>(records, record, by_ms),
        RecordKind::Call => (calls.move_times)(records, record, by_ms),
        _ if has_sign_ins(&record.key) => edit_json(&record.body, original.as_ref(), |base, mut local| {
            move_new_sign_ins(base, &mut local, by_ms);
            Some(local)
        }),
        _ => None,
    };
    if let Some(body) = body {
        record.body = body.into();
    }
}

/// If the pair has changed a journal or a record with sign-ins, too, applies the local changes to the pair's version.
fn rebase(records: &Records, LocalRecord { record, original, .. }: &mut LocalRecord) {
    let Some(stored) = records.store().read(&record.key) else { return };
    if original.as_ref() == Some(&stored.body) {
        return;
    }
    let merged = if record.key.starts_with(JOURNALS) {
        merged_journal(records, record, original.as_ref(), &stored)
    } else if has_sign_ins(&record.key) && !mutant(Mutant::SignInsNotMerged) {
        edit_json(&record.body, original.as_ref(), |base, local| {
            let stored = json_of(&stored.body)?;
            Some(merge_sign_ins(base, &local, &stored)).filter(|merged| *merged != stored)
        })
    } else {
        None
    };
    if let Some(body) = merged {
        record.body = body.into();
        *original = Some(stored.body);
    }
}

/// `None`: the pair's journal lacks nothing, or one of the three cannot be read.
fn merged_journal(records: &Records, local: &Record, original: Option<&Body>, stored: &Record) -> Option<Vec<u8>> {
    let read = |body: &Body| part_of::<Journal, Journal>(&Record { body: body.clone(), ..local.clone() }).ok();
    let base = original.map_or(Some(Journal::default()), read)?;
    let stored = read(&stored.body)?;
    let mut merged = stored.clone();
    merged.add_time_alone(&base, &read(&local.body)?);
    (merged != stored).then(|| records.body_of(&local.key, &merged).ok())?
}

/// A refused change does not hold back the others.
async fn for_all<T>(items: &[T], change: impl AsyncFn(&T) -> Result<(), CommitRefused>) -> Result<(), CommitRefused> {
    let mut outcome = Ok(());
    for some in items.chunks(AT_ONCE) {
        match join_all(some.iter().map(|item| change(item))).await.into_iter().collect() {
            Ok(()) => {}
            Err(failed @ CommitRefused::Failed(_)) => return Err(failed),
            refused => outcome = refused,
        }
    }
    outcome
}
