//! One heartbeat to one voter. A late answer counts, and a lost one costs no lease.
//!
//! openraft sends the next heartbeat only when this one has ended. So while it waits, a copy leaves at each interval.
//! The first answer to any copy is reported. openraft counts the lease from before the first copy, so that is safe.

use std::pin::pin;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use openraft::network::{NetStreamAppend, RPCOption};
use tokio::time::{Instant, sleep};

use super::pipeline::{Outcome, Request, Route, timed_out};
use crate::raft::Types;

/// About one lease, at every pace. A later answer would renew nothing.
pub(super) const COPIES_MAX: usize = 6;

pub(super) async fn send<C: NetStreamAppend<Types>>(
    lanes: &mut [C],
    route: &Route,
    request: Request,
    option: RPCOption,
) -> Option<Outcome> {
    let mut answers = FuturesUnordered::new();
    for lane in lanes {
        let (sent_at, interval) = (Instant::now(), pin!(sleep(option.hard_ttl())));
        let answer = route.gate.exchange(lane, request.clone(), option.clone());
        answers.push(async move { (sent_at, answer.await) });
        let (sent_at, outcome) = tokio::select! {
            biased;
            answer = answers.next() => answer?,
            () = interval => continue,
        };
        if matches!(outcome, Some(Ok(_))) {
            route.distance.record_answer(sent_at);
            route.contact.record_heartbeat(sent_at.elapsed());
        }
        return outcome;
    }
    Some(timed_out())
}
