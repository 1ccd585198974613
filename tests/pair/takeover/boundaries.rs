//! A takeover at each boundary of each exchange: before the request arrives, before the PBX responds, before the
//! client receives the response, and after that. Many users are each in another exchange when one fault occurs.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_lab::client::{RccUser, Violation, is_for_now};
use lyncpin_lab::pbx::{Did, Entry, Occurrence, Request};
use lyncpin_protocol::sip::Message;
use tokio::time::Instant;

use super::stages::{ACTS, Act, ClientOutcome, CrashPoint, Fault, Stage, asks, names};
use crate::support::lines::{Cue, Line, exchange};
use crate::support::pair::{self, Beside, Pair, account, answers, device, until};
use crate::support::retry::{insist, sign_in};
use crate::support::wait::{WAIT, accept_if, until_async};

/// Delay of the PBX's responses, if they must be late.
const LATE: Duration = Duration::from_millis(1_800);
/// The start of the log line of a node that has lost its quorum.
const NO_QUORUM: &str = "no quorum: this node does not act";

/// The addresses that sent services for a device, in order, without repetitions in a row.
fn senders(history: &[Entry], device: &str) -> Vec<SocketAddr> {
    let asked = |entry: &Entry| match &entry.kind {
        Occurrence::Service { service, peer, .. } if names(service, device) => Some(*peer),
        _ => None,
    };
    let mut peers: Vec<SocketAddr> = history.iter().filter_map(asked).collect();
    peers.dedup();
    peers
}

/// A repeated command gets the recorded response, from either node. A question gets one that is true now.
async fn is_answered_again(stages: &[Stage], node: SocketAddr) {
    for stage in stages {
        let Some((request, answer)) = stage.exchange() else { continue };
        if is_for_now(&answer) {
            continue;
        }
        let again = exchange(node, &request).await;
        let is_query = matches!(stage.act, Act::Welcome | Act::SystemStatus | Act::Features);
        let body = |message: &Message| (!is_query).then(|| message.body.clone());
        let to_tag = |message: &Message| message.headers.to().unwrap().tag().map(str::to_owned);
        assert_eq!(
            (again.status(), body(&again), to_tag(&again)),
            (answer.status(), body(&answer), to_tag(&answer)),
            "{:?} of {}, asked again",
            stage.act,
            stage.user().name()
        );
    }
}

async fn round(
    pair: &Pair,
    lines: &mut Vec<Rc<Line>>,
    target: &Rc<Cell<u32>>,
    (fault, point): (Fault, CrashPoint),
    victim: u32,
) {
    let survivor = 3 - victim;
    target.set(victim);
    let first = lines.len();
    let mut stages = Vec::new();
    for (nth, act) in ACTS.into_iter().enumerate() {
        let n = first + nth;
        let line = Line::new(&format!("fe{n:02}.contoso.com"), account(n), target.clone());
        line.connect(pair.sip.clone());
        lines.push(line.clone());
        stages.push(Stage { act, n, line, calls: Vec::new(), was: (None, None), seen: 0 });
    }
    until("all are connected", || lines.iter().all(|line| line.front_end.flows().len() == 1)).await;
    join_all(stages.iter_mut().map(|stage| stage.prepare(pair))).await;
    let began = pair.history(0).await.last().map_or(0, |entry| entry.seq);
    let alarms = |pair: &Pair| {
        let hit = if fault == Fault::Kill { victim } else { 0 };
        [1, 2].iter().filter(|id| **id != hit).map(|id| pair.count_logged(*id, NO_QUORUM)).sum::<usize>()
    };
    let alarmed = alarms(pair);
    if point == CrashPoint::Asked {
        // Longer than a node without a quorum may act.
        pair.delay(LATE.as_millis() as u64).await;
    }
    let ring = Request::Ring { device: device(first + ACTS.len() - 1), from: Some("+14165559999".into()) };
    let asked = Instant::now();
    let mut acting = Vec::new();
    for stage in &mut stages {
        stage.set(point);
        stage.seen = stage.line.seen_count();
        acting.push(tokio::task::spawn_local(stage.act()));
    }
    if point != CrashPoint::Sent {
        assert!(pair.pbx_request(ring.clone()).await.is_ok());
    }
    let are_there = async || {
        let history = pair.history(began).await;
        accept_if(
            stages.iter().filter(|stage| !stage.is_at(point, &history)).map(|stage| stage.act).collect(),
            Vec::is_empty,
        )
    };
    // Reading the history keeps the users waiting, who run on the same thread.
    WAIT.every_ms(25).at_most_s(120).until_async(format!("all are at {point:?}"), are_there).await;
    if point == CrashPoint::Delivered {
        until("all have their events", || acting.iter().all(tokio::task::JoinHandle::is_finished)).await;
        stages[ACTS.len() - 1].rings().await;
    }
    let welcomed = (point == CrashPoint::Answered).then(|| stages[0].line.to_user.held());
    // On a busy machine such a fault may also happen by itself. Then more than one response is correct.
    let mut is_quiet = alarms(pair) == alarmed;
    let fenced = pair.count_logged(survivor, "a node was fenced");
    let alarmed = pair.count_logged(survivor, NO_QUORUM);
    match fault {
        Fault::Kill => {
            target.set(survivor);
            pair.kill(victim);
        }
        Fault::Freeze => {
            pair.freeze(victim);
            // Data on its way stays in the frozen node's sockets. The node reads it when it continues.
            stages.iter().for_each(|stage| stage.line.to_node.open());
            until("it is fenced", || pair.count_logged(survivor, "a node was fenced") > fenced).await;
        }
        Fault::CutOff => {
            pair.cut_off(victim);
            until_async("the node notices that it is cut off", async || !answers(pair.sip[&victim]).await).await;
            stages.iter().for_each(|stage| stage.line.to_node.open());
            // The node waits for a quorum for a moment, for all requests at the same time.
            join_all(stages.iter().map(async |stage| {
                if let Some((request, _)) = stage.line.asked_since(stage.seen, "INFO") {
                    let refused = exchange(pair.sip[&victim], &request).await;
                    assert_eq!(refused.status(), Some(503), "{:?} at a node that is cut off", stage.act);
                }
            }))
            .await;
            until("it is fenced", || pair.count_logged(survivor, "a node was fenced") > fenced).await;
            if point == CrashPoint::Asked {
                // The PBX responds to the node that cannot commit the outcome.
                tokio::time::sleep_until(asked + 2 * LATE).await;
                for (stage, acting) in stages.iter().zip(&acting) {
                    let is_early = stage.act.service().is_some() && acting.is_finished();
                    assert!(!is_early, "{:?} was answered by a node that is cut off", stage.act);
                }
            }
        }
    }
    target.set(survivor);
    if point == CrashPoint::Sent && fault == Fault::CutOff {
        until("all are refused", || acting.iter().all(tokio::task::JoinHandle::is_finished)).await;
    }
    lines.iter().for_each(|line| {
        line.cue(Cue::Nothing);
        line.leave();
    });
    pair.delay(0).await;
    if point == CrashPoint::Sent {
        assert!(pair.pbx_request(ring).await.is_ok());
    }
    let outcome: Vec<ClientOutcome> =
        join_all(acting).await.into_iter().map(|outcome| outcome.expect("no test of its own fails")).collect();
    is_quiet &= pair.count_logged(survivor, NO_QUORUM) == alarmed;
    is_answered_again(&stages, pair.sip[&survivor]).await;
    for (stage, outcome) in stages.iter().zip(&outcome) {
        let is_refused = fault == Fault::CutOff && point == CrashPoint::Sent && stage.act != Act::Incoming;
        let description = format!("{fault:?} at {point:?}: {:?} of {}", stage.act, stage.user().name());
        match outcome {
            ClientOutcome::Refused(why) if is_refused => assert!(why.contains("503"), "{description}: {why}"),
            // A snapshot of one line does not show whether calls were joined.
            ClientOutcome::Unknown(_) if point == CrashPoint::Asked && stage.act == Act::Conference => {}
            ClientOutcome::Refused(why) if !is_quiet => {
                assert!(why.contains("503") || why.contains("500"), "{description}: {why}")
            }
            outcome => assert_eq!((outcome, is_refused && is_quiet), (&ClientOutcome::Done, false), "{description}"),
        }
        if stage.was.0.is_some() {
            assert_eq!((stage.user().remote_tag(), stage.user().xref()), stage.was, "{description}");
        }
        if !stage.user().is_signed_in() {
            sign_in(stage.user()).await;
        }
    }
    if let Some(welcomed) = welcomed.filter(|_| is_quiet) {
        let tag = stages[0].user().remote_tag().expect("it is signed in");
        assert!(welcomed.contains(&tag), "the repeated INVITE got another dialog");
    }
    all_is_well(pair, lines).await;
    stages[ACTS.len() - 1].rings().await;
    match fault {
        Fault::Kill => {}
        Fault::Freeze => pair.thaw(victim),
        Fault::CutOff => pair.heal(),
    }
    if fault != Fault::Kill {
        until("the fenced node exits", || pair.has_ended(victim)).await;
    }
    pair.restart(victim).await;
    is_answered_again(&stages, pair.sip[&victim]).await;
    all_is_well(pair, lines).await;
    let history = pair.history(began).await;
    for (stage, outcome) in stages.iter().zip(&outcome) {
        let description = format!("{fault:?} at {point:?}: {:?} of {}", stage.act, stage.user().name());
        let owners = senders(&history, &device(stage.n));
        let different: BTreeSet<&SocketAddr> = owners.iter().collect();
        assert_eq!(different.len(), owners.len(), "{description}: two owners acted in turn: {owners:?}");
        let Some(service) = stage.act.service() else { continue };
        let did = asks(&history, service, &device(stage.n));
        match outcome {
            ClientOutcome::Done => {
                assert!(matches!(did[..], [Did::Ok | Did::Call(_)]), "{description}: done, and the PBX did {did:?}")
            }
            ClientOutcome::Refused(why) => assert!(did.is_empty(), "{description}: {why}, and the PBX did {did:?}"),
            ClientOutcome::Unknown(why) => assert!(did.len() <= 1, "{description}: {why}, and the PBX did {did:?}"),
        }
    }
    // The client's last response has no effect on the phone: it rings until a user acts.
    let ringing = &stages[ACTS.len() - 1];
    assert!(ringing.user().answer(&ringing.rings().await).await.expect("an answer").is_done());
}

/// Every dialog still works, no request was rejected, and every view matches the PBX.
async fn all_is_well(pair: &Pair, lines: &[Rc<Line>]) {
    join_all(lines.iter().map(|line| insist(&line.user, async || line.user.refresh().await))).await;
    for line in lines {
        // The 200 to an INVITE is repeated until its ACK arrives (RFC 3261 §13.3.1.4). This also
        // happens on a busy machine.
        let is_welcome_again = |one: &Violation| *one == Violation::UnaskedResponse { cseq: 1, status: 200 };
        let grave = line.user.violations().into_iter();
        let grave = grave.filter(|one| !one.is_explained_by_takeover() && !is_welcome_again(one));
        assert_eq!(grave.collect::<Vec<_>>(), [], "{}", line.user.name());
        let denied = line.statuses().into_iter().filter(|status| matches!(status, 404 | 408 | 481 | 500));
        assert_eq!(denied.collect::<Vec<_>>(), [0; 0], "{}", line.user.name());
    }
    let users: Vec<RccUser> = lines.iter().map(|line| line.user.clone()).collect();
    pair.views_are_true(&users).await;
}

fn at_every_boundary(fault: Fault) {
    pair::run(async move {
        let points = [CrashPoint::Sent, CrashPoint::Asked, CrashPoint::Answered, CrashPoint::Delivered];
        let beside = Beside { has_no_standby: true, ..Beside::default() };
        let pair = Pair::start_beside("wan", points.len() * ACTS.len(), fault == Fault::CutOff, None, beside).await;
        let target = Rc::new(Cell::new(1));
        let mut lines = Vec::new();
        for (point, victim) in points.into_iter().zip([1, 2, 1, 2]) {
            round(&pair, &mut lines, &target, (fault, point), victim).await;
        }
        pair.nothing_was_dialled_twice().await;
        pair.stop();
    });
}

#[test]
fn a_node_is_killed_at_every_boundary() {
    at_every_boundary(Fault::Kill);
}

#[test]
fn a_node_is_frozen_at_every_boundary() {
    at_every_boundary(Fault::Freeze);
}

#[test]
fn a_node_is_cut_off_at_every_boundary() {
    at_every_boundary(Fault::CutOff);
}
