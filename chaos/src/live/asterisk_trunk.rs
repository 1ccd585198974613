//! Calls of a real Asterisk through the trunk. Two of them last through all faults, while Lync holds and resumes them.

use std::net::SocketAddr;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use lyncpin_lab::trunk::Phase;
use lyncpin_lab::workload::Shift;
use tokio::time::Instant;

use super::LiveError;
use super::branch_office::Exchange;
use super::network::ASTERISK;
use super::recorder::Recorder;
use crate::history::{EntryKind, TrunkSeen};
use crate::trunk::TrunkLab;
use crate::trunk::patience::{GIVES_UP, does, wait_until};

const PHONES: Range<usize> = 5_000..5_002;
const PAUSE_MS: u64 = 500;

/// The peer in each node's `[trunk]`. Calls from Lync go to the simulated phone system first.
pub fn peer_section() -> String {
    format!("[[trunk.peers]]\nname = \"asterisk\"\naddress = \"tcp://{ASTERISK}:5060\"\npriority = 2\n")
}

pub struct AsteriskTrunk {
    exchange: Exchange,
    lab: Arc<TrunkLab>,
    recorder: Arc<Recorder>,
    /// Gets Asterisk's log, with all SIP messages.
    log: PathBuf,
}

impl Drop for AsteriskTrunk {
    fn drop(&mut self) {
        // Err: Asterisk has written none.
        let _ = std::fs::copy(self.exchange.log(), &self.log);
    }
}

/// A call from a phone to a Lync user.
pub struct AsteriskCall {
    phone: usize,
    number: String,
    /// At the Mediation Server.
    id: usize,
}

impl AsteriskTrunk {
    pub fn start(
        folder: &Path,
        gateway: SocketAddr,
        lab: Arc<TrunkLab>,
        recorder: Arc<Recorder>,
    ) -> Result<Self, LiveError> {
        let exchange = Exchange::with_phones(folder, Some(ASTERISK.into()), PHONES)?;
        exchange.request(&format!("cli dialplan set global LYNC {gateway}"))?;
        exchange.request("cli pjsip set logger on")?;
        Ok(Self { exchange, lab, recorder, log: folder.join("asterisk-trunk.log") })
    }

    /// Makes the calls that must last.
    pub async fn begin(&self) -> Result<Vec<AsteriskCall>, LiveError> {
        let mut calls = Vec::new();
        for phone in PHONES {
            calls.push(self.call(phone).await.ok_or(LiveError::Unavailable("a call of Asterisk through the trunk"))?);
        }
        Ok(calls)
    }

    /// Uses a call until the shift ends. Then one side hangs up, and the phone makes a new call. A node that serves alone
    /// passes no request of an earlier call on, so without `keeps_quorum` the call only has to last meanwhile.
    pub async fn go_on(self: Arc<Self>, call: AsteriskCall, shift: Shift, keeps_quorum: bool) {
        while shift.goes_on() {
            if keeps_quorum {
                self.hold_and_resume(&call).await;
            }
            shift.pause(PAUSE_MS).await;
        }
        wait_until(Instant::now() + GIVES_UP, || self.lab.node(0).is_some()).await;
        self.hold_and_resume(&call).await;
        let is_ended_by_lync = call.phone == PHONES.start;
        self.end(&call, is_ended_by_lync).await;
        if let Some(call) = self.call(call.phone).await {
            self.end(&call, !is_ended_by_lync).await;
        }
    }

    async fn hold_and_resume(&self, call: &AsteriskCall) {
        let lync = &self.lab.sides.lync;
        let direction = || lync.seen(call.id).and_then(|seen| seen.remote_media).map(|(_, direction)| direction);
        for (how, offered, answered) in [("hold", "sendonly", "recvonly"), ("resumption", "sendrecv", "sendrecv")] {
            let has_effect = || direction() == Some(answered) && self.states(call.phone).len() == 1;
            self.uses(call, how, || lync.offer(call.id, offered), has_effect).await;
        }
    }

    async fn call(&self, phone: usize) -> Option<AsteriskCall> {
        let (lync, number, start_us) = (&self.lab.sides.lync, self.lab.number(), self.recorder.now_us());
        self.exchange.request(&format!("{phone} dial **{number}")).ok()?;
        wait_until(Instant::now() + GIVES_UP, || !lync.called(&number).is_empty()).await;
        let id = lync.called(&number).pop().map(|call| call.id);
        id.into_iter().for_each(|id| lync.answer(id, 200));
        let talks = || self.states(phone) == ["up"] && id.and_then(|id| self.phase(id)) == Some(Phase::Talking);
        let is_up = wait_until(Instant::now() + GIVES_UP, talks).await;
        let failed = (!is_up).then(|| format!("Asterisk's phone showed {:?}", self.states(phone)));
        self.recorder.add(EntryKind::Trunk(TrunkSeen::SetUp { number: number.clone(), start_us, failed }));
        Some(AsteriskCall { phone, number, id: id.filter(|_| is_up)? })
    }

    async fn end(&self, call: &AsteriskCall, is_by_lync: bool) {
        let hang_up = || async move {
            if is_by_lync {
                self.lab.sides.lync.hang_up(call.id).await;
            } else {
                // Err: the phone has hung up before.
                let _ = self.exchange.request(&format!("{} hangup", call.phone));
            }
        };
        let has_ended = || self.states(call.phone).is_empty() && matches!(self.phase(call.id), Some(Phase::Ended(_)));
        self.uses(call, "end", hang_up, has_ended).await;
    }

    /// Records whether a person's action has had its effect.
    async fn uses<F: Future<Output = ()>>(
        &self,
        call: &AsteriskCall,
        how: &str,
        act: impl Fn() -> F,
        has_effect: impl Fn() -> bool,
    ) {
        let start_us = self.recorder.now_us();
        let is_done = does(act, has_effect).await;
        let shows = || format!("Lync: {:?}, Asterisk's phone: {:?}", self.phase(call.id), self.states(call.phone));
        let (number, how, failed) = (call.number.clone(), how.to_owned(), (!is_done).then(shows));
        self.recorder.add(EntryKind::Trunk(TrunkSeen::Used { number, how, start_us, failed }));
    }

    fn phase(&self, id: usize) -> Option<Phase> {
        self.lab.sides.lync.seen(id).map(|seen| seen.phase)
    }

    fn states(&self, phone: usize) -> Vec<String> {
        self.exchange.states_of(phone).unwrap_or_else(|error| vec![error.to_string()])
    }
}
