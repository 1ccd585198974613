//! The load during a run: the laboratory's callers, people who change their status, and a branch office.

use std::net::SocketAddr;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_lab::client::RccUser;
use lyncpin_lab::pbx_control::PbxControl;
use lyncpin_lab::workload::{self, Mix};
use lyncpin_protocol::csta::Service;
use tokio::task::JoinSet;

use super::alone;
use super::asterisk_trunk::{AsteriskCall, AsteriskTrunk};
use super::branch_office::BranchOffice;
use super::browser::BrowserUser;
use super::config::mix_of;
use super::page::count_sessions;
use super::page_user::PageUser;
use super::population::{Population, sign_in};
use super::presence::{PEOPLE, PresenceLab};
use super::recorder::{Recorder, device_of};
use super::statuses::StatusUser;
use super::watched::WatchedLab;
use crate::random::Rng;
use crate::trunk::{CALLERS, TrunkCaller, TrunkLab};

/// Longer than any single request of a user.
const STOPS_WITHIN: Duration = Duration::from_secs(40);

pub struct Workload {
    mix: Mix,
    users: Vec<RccUser>,
    branch: Option<Arc<BranchOffice>>,
    recorder: Arc<Recorder>,
    callers: workload::Workload,
    tasks: JoinSet<()>,
    /// They continue after the users have stopped.
    observers: JoinSet<()>,
}

impl Workload {
    pub fn new(population: &Population, ease: u32, recorder: Arc<Recorder>, pbx: PbxControl) -> Self {
        let (users, branch) = (population.users.clone(), population.branch.clone());
        let callers = workload::Workload::new(recorder.clone(), pbx, ease);
        Self {
            mix: mix_of(users.len()),
            users,
            branch,
            recorder,
            callers,
            tasks: JoinSet::new(),
            observers: JoinSet::new(),
        }
    }

    /// The users without a task sign out and in again, too. Call it before the start.
    pub fn add_sign_ins(&mut self) {
        self.mix.churners += self.users.len().saturating_sub(self.mix.busy());
    }

    /// The users whose pauses are measured.
    pub fn probers(&self) -> Vec<String> {
        self.users[..self.mix.asking].iter().map(|user| device_of(user.name())).collect()
    }

    pub async fn start(&mut self, seed: u64) {
        self.callers.start(&self.users, self.mix, seed, &mut self.tasks).await;
        if let Some(branch) = &self.branch {
            branch.call_out(seed, &self.callers.shift, &mut self.tasks);
        }
    }

    /// Instead of [`Workload::start`], for nodes that may serve alone. The other users are idle, and are called.
    pub fn sign_in_again_after_481(&mut self, nodes: [SocketAddr; 2], pbx: &PbxControl) {
        let (busy, idle) = self.users.split_at(self.mix.asking + self.mix.callers);
        let (observed, modes) = tokio::sync::watch::channel(alone::Nodes::default());
        for user in idle {
            let (load, recorder) = (&self.callers, &self.recorder);
            self.tasks.spawn(alone::stay_idle(user.clone(), load.clone(), recorder.clone(), modes.clone()));
            self.tasks.spawn(alone::call_idle(
                user.clone(),
                pbx.clone(),
                load.clone(),
                recorder.clone(),
                modes.clone(),
            ));
        }
        for (n, user) in busy.iter().cloned().enumerate() {
            let makes_calls = n >= self.mix.asking;
            self.tasks.spawn(alone::keep_working(user, makes_calls, self.callers.clone(), self.recorder.clone()));
        }
        for (node, address) in (1..).zip(nodes) {
            self.observers.spawn(alone::observe(node, address, self.recorder.clone(), observed.clone()));
        }
    }

    /// People change their status, until the workload stops.
    pub fn change_statuses(&mut self, lab: &Arc<PresenceLab>, seed: u64) {
        for person in 0..PEOPLE {
            let (lab, recorder, shift) = (lab.clone(), self.recorder.clone(), self.callers.shift.clone());
            let rng = Rng::new(seed ^ (0x57a7 + person as u64));
            self.tasks.spawn(StatusUser { lab, person, choice: 0, recorder, rng, shift }.go_on());
        }
    }

    /// People call each other between Lync and the phone system, until the workload stops.
    pub fn use_trunk(&mut self, lab: &Arc<TrunkLab>, seed: u64) {
        for nth in 0..CALLERS {
            let (lab, recorder, shift) = (lab.clone(), self.recorder.clone(), self.callers.shift.clone());
            let rng = Rng::new(seed ^ (0x7256 + nth as u64));
            self.tasks.spawn(TrunkCaller { lab, nth, recorder, rng, shift }.go_on());
        }
    }

    pub fn use_asterisk_calls(&mut self, trunk: &Arc<AsteriskTrunk>, calls: Vec<AsteriskCall>, keeps_quorum: bool) {
        for call in calls {
            self.tasks.spawn(trunk.clone().go_on(call, self.callers.shift.clone(), keeps_quorum));
        }
    }

    pub fn use_browser(&mut self, person: BrowserUser) {
        self.tasks.spawn(person.go_on(self.callers.shift.clone()));
    }

    /// People dial on the phone page, and their sessions are counted with `lists`, until the workload stops.
    pub fn use_page(&mut self, people: Vec<PageUser>, lists: Vec<Command>) {
        for person in people {
            self.tasks.spawn(person.go_on(self.callers.shift.clone()));
        }
        self.tasks.spawn(count_sessions(lists, self.recorder.clone(), self.callers.shift.clone()));
    }

    /// People use watched phones, until the workload stops.
    pub fn use_watched_phones(&mut self, lab: &Arc<WatchedLab>, pbx: &PbxControl, seed: u64) {
        lab.begin(pbx, seed, &self.callers.shift, &mut self.tasks);
    }

    /// Users start nothing new. Waits for requests in progress, at most for `STOPS_WITHIN`.
    pub async fn stop(&mut self) {
        self.callers.shift.end();
        let all = async { while self.tasks.join_next().await.is_some() {} };
        if tokio::time::timeout(STOPS_WITHIN, all).await.is_err() {
            self.tasks.shutdown().await;
        }
    }

    /// Every user sends requests, and the callers make one call each. After the repairs all of it must succeed.
    pub async fn prove(&self) {
        let mut tasks = JoinSet::new();
        for (n, user) in self.users.iter().cloned().enumerate() {
            let makes_call = n < self.mix.asking + self.mix.callers;
            let (callers, recorder) = (self.callers.clone(), self.recorder.clone());
            tasks.spawn(async move {
                // The history records the outcomes.
                if !user.is_signed_in() {
                    let _ = sign_in(&user, &recorder).await;
                }
                let _ = user.invoke(Service::GetCstaFeatures { line: Some(user.line()) }).await;
                let _ = user.refresh().await;
                if makes_call {
                    let caller = callers.caller(&user);
                    // A call whose response was "try later" may have been made.
                    caller.clear().await;
                    caller.call_once(&callers.number(), false).await;
                }
            });
        }
        if let Some(branch) = self.branch.clone() {
            tasks.spawn(async move { branch.prove().await });
        }
        while tasks.join_next().await.is_some() {}
    }
}
