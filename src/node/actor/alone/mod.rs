//! Moves a node between the replicated records and its own copy, as [`alone`](lyncpin_core::failover::alone) decides.
//!
//! A [`Node`] and its actors serve in one mode. To change the mode, the caller stops them and starts new ones:
//!
//! ```text
//! begin ─▶ start the actors ─▶ serve ─▶ stop the actors ─▶ begin ─▶ …
//! ```
//!
//! Sessions and calls of a node that was alone enter the replicated store. They continue as after a takeover.

mod merge;
mod recall;

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join;
use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_core::failover::alone::{Mode, QuorumTimer, has_sign_ins};
use lyncpin_core::session::Session;
use tokio::time::{Instant, sleep, sleep_until};
use tracing::{info, warn};

use self::merge::Merge;
use crate::actor::failover::takeover::take_over;
use crate::actor::node::Node;
use crate::actor::node::call_service::CallReader;
use crate::actor::record;
use crate::clock::Clock;
use crate::runtime::{self, polls};
use crate::store::detached_store::DetachedStore;
use crate::store::{CommitRefused, FencedStore, LocalVoter, PROPOSAL_MS, Record, Records, part_of};

/// Interval between two checks of the quorum.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// A join that was given up is still proposed for this long. If it followed the next one, it would fence this node.
const JOIN_LINGERS: Duration = Duration::from_millis(PROPOSAL_MS + 200);

/// The modes of one process, one after the other.
pub struct Modes<V> {
    voter: V,
    clock: Clock,
    calls: CallReader,
    timer: QuorumTimer,
    /// While the node serves alone.
    copy: Option<Arc<DetachedStore>>,
    /// The sessions that stopped when the node began to serve alone: the replicated ones, and those of a merge that the
    /// loss of the quorum has cut short.
    former: Vec<Record>,
    /// The incarnation with which the node has joined while it still served alone.
    joined: Option<Result<Records, CommitRefused>>,
    /// No join begins before this time. See [`JOIN_LINGERS`].
    join_after: Instant,
    /// After the node has rejoined, until its sessions run.
    merge: Option<Merge>,
}

impl<V: LocalVoter> Modes<V> {
    /// `clock` measures only durations, and must not step.
    pub fn new(voter: V, clock: Clock, calls: CallReader) -> Self {
        let (timer, join_after) = (QuorumTimer::new(clock.now()), Instant::now());
        Self { voter, clock, calls, timer, copy: None, former: Vec::new(), joined: None, join_after, merge: None }
    }

    pub fn voter(&self) -> &V {
        &self.voter
    }

    /// Waits until the node can serve in either mode. `Err`: the store has failed, and the process must exit.
    pub async fn begin(&mut self) -> Result<(Mode, Records), CommitRefused> {
        let Self { voter, clock, calls, timer, copy, former, joined, join_after, merge } = self;
        *merge = None;
        let before = std::mem::take(former);
        // Dropped if the quorum is lost again. Some may be replicated by then, and must not continue here.
        let local = copy.take().map(|copy| copy.close());
        let unmerged: Vec<_> =
            local.iter().flatten().filter(|local| has_sign_ins(&local.record.key)).cloned().collect();
        let sessions = local.iter().flatten().filter(|local| local.record.key.starts_with(record::PREFIX));
        let sessions = Vec::from_iter(sessions.filter(|local| !local.is_removed).map(|local| local.record.clone()));
        let joining = async {
            let records = match joined.take() {
                Some(joined) => joined?,
                None => voter.join().await?,
            };
            let step_ms = voter.set_time(&records).await;
            if let Some(local) = local {
                *merge = Some(Merge::run(&records, *calls, local, &before, step_ms).await);
            }
            Ok((Mode::Paired, records))
        };
        if timer.mode() == Mode::Paired {
            tokio::select! {
                biased;
                joined = joining => return joined,
                () = until(Mode::Alone, timer, voter, *clock) => *join_after = Instant::now() + JOIN_LINGERS,
            }
        }
        warn!("no quorum: this node serves alone, with the users and accounts that it last stored");
        voter.keep_time();
        *former = voter.replica().scan(record::PREFIX);
        former.extend(sessions.into_iter().filter(|session| voter.replica().read(&session.key).is_none()));
        let store = Arc::new(DetachedStore::new(voter.replica().records().machine().snapshot(), calls.continues_alone));
        *copy = Some(store.clone());
        let records = Records::join(store, &voter.name()).await?;
        keep_command_ids(&records, former).await;
        if !unmerged.is_empty() {
            // Otherwise a quorum that returns only for a moment would undo a sign-out.
            Merge::run(&records, *calls, unmerged, &[], 0).await;
        }
        Ok((Mode::Alone, records))
    }

    /// Resolves when the actors of `node` must stop, because the mode changes. Meanwhile, a node that is alone starts the
    /// watches of [`keep_command_ids`], and makes idle clients sign in again.
    pub async fn serve(&mut self, node: &Arc<Node>) {
        let (former, is_alone) = (self.former.clone(), self.copy.is_some());
        let is_needed_for_quorum = self.voter.is_needed_for_quorum();
        let recalling = async {
            if !mutant(Mutant::IdleClientsForgotten) {
                recall::run(node, former, is_needed_for_quorum).await;
            }
        };
        let serving_alone = async {
            if is_alone {
                join(take_over(node), recalling).await;
            }
            pending().await
        };
        tokio::select! {
            biased;
            () = self.until_over(node) => {}
            () = serving_alone => {}
        }
    }

    /// Resolves when the mode changes. Unlike [`Modes::serve`], it does not make idle clients sign in again.
    pub(crate) async fn until_over(&mut self, node: &Node) {
        let Self { voter, clock, timer, copy, joined, join_after, merge, .. } = self;
        if copy.is_none() {
            let finishing = async {
                if let Some(merge) = merge.take() {
                    merge.finish(node).await;
                }
                pending().await
            };
            return tokio::select! {
                biased;
                () = until(Mode::Alone, timer, voter, *clock) => {}
                () = finishing => {}
            };
        }
        // The node serves alone until a commit has succeeded.
        while joined.is_none() {
            if *join_after > Instant::now() {
                sleep_until(*join_after).await;
            }
            until(Mode::Paired, timer, voter, *clock).await;
            if mutant(Mutant::MergesOldCopy) {
                *copy = copy.as_ref().map(|copy| Arc::new(copy.outdated()));
                // As if joining took this long.
                sleep(10 * POLL_INTERVAL).await;
            }
            tokio::select! {
                biased;
                records = voter.join() => *joined = Some(records),
                () = until(Mode::Alone, timer, voter, *clock) => *join_after = Instant::now() + JOIN_LINGERS,
            }
        }
        info!("the quorum is back: this node rejoins the pair");
    }
}

/// A page repeats its command for longer than a node waits before it serves alone. That copy must not dial again.
async fn keep_command_ids(records: &Records, former: &[Record]) {
    let watches = former.iter().filter(|stored| stored.key.starts_with(record::WATCHES));
    for successor in
        watches.filter_map(|stored| part_of::<Session, Session>(stored).ok()?.successor(runtime::random()?))
    {
        // Err: a merge was cut short, so the phone had two watches.
        let _ = records.commit(&record::key(&successor.id), 0, record::claims(&successor), &successor).await;
    }
}

async fn until(mode: Mode, timer: &mut QuorumTimer, voter: &impl LocalVoter, clock: Clock) {
    // A new or emptied store has no users and no accounts yet. Such a node waits for the other voters.
    let is_empty = || voter.replica().members().is_empty();
    // The balancer could prefer a node whose disk hangs to the healthy one, and that node exits soon.
    let must_wait = |mode| is_empty() || (mode == Mode::Paired && voter.replica().has_bad_disk());
    while timer.step(voter.replica().may_act() || must_wait(timer.mode()), clock.now()) != mode {
        polls::pause(POLL_INTERVAL).await;
    }
}
