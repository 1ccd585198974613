//! People who call each other between Lync and the phone system. Some calls last for seconds, others for minutes.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_lab::trunk::{Phase, TrunkPeer};
use lyncpin_lab::workload::Shift;
use tokio::time::{Instant, sleep, timeout};

use super::patience::{GIVES_UP, LOOK, TRIES_AGAIN, does, wait_until};
use super::{Observer, TrunkLab};
use crate::history::{EntryKind, TrunkSeen};
use crate::random::Rng;

/// Calls at a time.
pub const CALLERS: usize = 12;
/// The number of simultaneous calls that last, and how often they are held.
const LASTING: usize = 4;
const LASTING_HOLDS: u64 = 100;

pub struct TrunkCaller {
    pub lab: Arc<TrunkLab>,
    /// Its number among the [`CALLERS`].
    pub nth: usize,
    pub recorder: Arc<dyn Observer>,
    pub rng: Rng,
    pub shift: Shift,
}

/// One party: its side, and the call's id there.
#[derive(Clone, Copy)]
struct Party<'l> {
    side: &'l TrunkPeer,
    id: usize,
}

/// A party's action in its call.
#[derive(Clone, Copy)]
enum Act {
    /// Holds it or resumes it.
    Offer(&'static str),
    HangUp,
}

impl Party<'_> {
    async fn acts(self, act: Act) {
        match act {
            Act::Offer(direction) => self.side.offer(self.id, direction).await,
            Act::HangUp => self.side.hang_up(self.id).await,
        }
    }

    fn phase(self) -> Option<Phase> {
        self.side.seen(self.id).map(|call| call.phase)
    }

    fn has_ended(self) -> bool {
        matches!(self.phase(), Some(Phase::Ended(_)))
    }

    /// The method of its last request that was answered, and the status.
    fn last_answer(self) -> Option<(String, u16)> {
        self.side.seen(self.id)?.answers.pop()
    }

    /// The direction of the other party's media.
    fn remote_direction(self) -> Option<&'static str> {
        self.side.seen(self.id)?.remote_media.map(|(_, direction)| direction)
    }
}

/// A call that is up.
struct Talk<'l> {
    number: String,
    parties: [Party<'l>; 2],
}

impl TrunkCaller {
    pub async fn go_on(mut self) {
        let lab = self.lab.clone();
        while self.shift.goes_on() {
            if let Some(talk) = self.call(&lab).await {
                self.talk(&lab, talk).await;
            }
            self.shift.pause(self.rng.between(50, 500)).await;
        }
    }

    /// Calls a new number. `None`: the two cannot talk.
    async fn call<'l>(&mut self, lab: &'l TrunkLab) -> Option<Talk<'l>> {
        let (number, start_us) = (lab.number(), self.recorder.now_us());
        let (lync, phones) = (&lab.sides.lync, &lab.sides.phones);
        let (from, to) = if self.rng.percent(50) { (lync, phones) } else { (phones, lync) };
        let rings = Duration::from_millis(self.rng.between(100, 1_500));
        let own = format!("+4940{:07}", self.nth);
        let node = lab.node(self.rng.between(0, 1) as usize);
        let gives_up_at = Instant::now() + GIVES_UP;
        let calling = from.call_through(node, &own, &number);
        let failed = match timeout(GIVES_UP, calling).await {
            Err(_) => "no node accepts a connection".to_owned(),
            Ok(id) => {
                let caller = Party { side: from, id };
                let arrived = || to.called(&number).pop().map(|call| Party { side: to, id: call.id });
                if wait_until(gives_up_at, || arrived().is_some() || caller.has_ended()).await
                    && let Some(called) = arrived()
                {
                    sleep(rings).await;
                    to.answer(called.id, 200);
                    let parties = [caller, called];
                    let talk = || parties.iter().all(|party| party.phase() == Some(Phase::Talking));
                    if wait_until(gives_up_at, || talk() || caller.has_ended()).await && talk() {
                        self.recorder.add(EntryKind::Trunk(TrunkSeen::SetUp {
                            number: number.clone(),
                            start_us,
                            failed: None,
                        }));
                        return Some(Talk { number, parties });
                    }
                }
                let phases = (caller.phase(), arrived().map(Party::phase));
                does(|| caller.acts(Act::HangUp), || caller.has_ended()).await;
                format!("the caller and the called side showed {phases:?}")
            }
        };
        self.recorder.add(EntryKind::Trunk(TrunkSeen::SetUp { number, start_us, failed: Some(failed) }));
        None
    }

    async fn talk(&mut self, lab: &TrunkLab, mut talk: Talk<'_>) {
        let holds = if self.nth < LASTING { LASTING_HOLDS } else { self.rng.between(0, 2) };
        for _ in 0..holds {
            if !self.shift.goes_on() || !self.hold(&talk).await {
                break;
            }
        }
        self.shift.pause(self.rng.between(50, 1_500)).await;
        if self.nth >= LASTING && self.shift.goes_on() && self.rng.percent(25) {
            self.transfer(lab, &mut talk).await;
        }
        // One of them hangs up.
        let [one, other] = self.in_any_order(&talk);
        let start_us = self.recorder.now_us();
        let is_done = does(|| one.acts(Act::HangUp), || one.has_ended() && other.has_ended()).await;
        self.used(&talk, "end", start_us, is_done);
    }

    fn in_any_order<'l>(&mut self, talk: &Talk<'l>) -> [Party<'l>; 2] {
        let [one, other] = talk.parties;
        if self.rng.percent(50) { [one, other] } else { [other, one] }
    }

    fn used(&self, talk: &Talk<'_>, how: &str, start_us: u64, is_done: bool) {
        let shows = || {
            format!("{:?}", talk.parties.map(|party| (party.phase(), party.remote_direction(), party.last_answer())))
        };
        let (number, how, failed) = (talk.number.clone(), how.to_owned(), (!is_done).then(shows));
        self.recorder.add(EntryKind::Trunk(TrunkSeen::Used { number, how, start_us, failed }));
    }

    /// One party holds the call and resumes it.
    async fn hold(&mut self, talk: &Talk<'_>) -> bool {
        let [by, other] = self.in_any_order(talk);
        for (how, offered, answered) in [("hold", "sendonly", "recvonly"), ("resumption", "sendrecv", "sendrecv")] {
            self.shift.pause(self.rng.between(50, 1_000)).await;
            let start_us = self.recorder.now_us();
            let is_so = || other.remote_direction() == Some(offered) && by.remote_direction() == Some(answered);
            let is_done = does(|| by.acts(Act::Offer(offered)), is_so).await;
            self.used(talk, how, start_us, is_done);
            if !is_done {
                return false;
            }
        }
        true
    }

    /// The Lync user transfers the phone to another one. Then these two talk.
    async fn transfer(&mut self, lab: &TrunkLab, talk: &mut Talk<'_>) {
        let (lync, phones) = (&lab.sides.lync, &lab.sides.phones);
        let [one, other] = talk.parties;
        let (by, stays) = if std::ptr::eq(one.side, lync) { (one, other) } else { (other, one) };
        let (start_us, gives_up_at) = (self.recorder.now_us(), Instant::now() + GIVES_UP);
        // If a transfer is tried again, the phone that it has called first may still answer.
        let mut targets = Vec::new();
        let mut joined = None;
        while joined.is_none() && Instant::now() < gives_up_at {
            let (target, started_at) = (lab.number(), Instant::now());
            // Err: no node accepts a connection now.
            let _ = timeout(TRIES_AGAIN, lync.transfer(by.id, &target)).await;
            targets.push(target);
            while joined.is_none() && started_at.elapsed() < TRIES_AGAIN {
                sleep(LOOK).await;
                for call in targets.iter().flat_map(|target| phones.called(target)) {
                    match call.phase {
                        Phase::Ringing => phones.answer(call.id, 200),
                        Phase::Talking if by.has_ended() => joined = Some(call.id),
                        _ => {}
                    }
                }
            }
        }
        self.used(talk, "transfer", start_us, joined.is_some());
        if let Some(id) = joined {
            talk.parties = [stays, Party { side: stays.side, id }];
        }
    }
}
