//! Measures an interruption as users see it: in their requests, and in calls that ring unseen.

use std::io;
use std::time::{Duration, Instant};

use futures_util::future::try_join_all;
use lyncpin_protocol::csta::Service;
use serde::{Deserialize, Serialize};

use super::Shift;
use crate::client::RccUser;

/// Time between a user's last answer and the end of the load that does not count as a pause.
const END_TOLERANCE: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct RequestCounts {
    pub answered: usize,
    pub unanswered: usize,
    /// The longest time from one answer to the next.
    pub longest_pause_ms: u64,
}

/// Sends the service again and again until the shift ends. `pauses_ms`: after an answer, and after a request without one.
pub async fn send_request(user: RccUser, service: Service, pauses_ms: [u64; 2], shift: Shift) -> RequestCounts {
    let (mut longest, mut answered, mut unanswered, mut last) = (Duration::ZERO, 0, 0, Instant::now());
    while shift.goes_on() {
        match user.invoke(service.clone()).await {
            Ok(_) => {
                answered += 1;
                longest = longest.max(last.elapsed());
                shift.pause(pauses_ms[0]).await;
                last = Instant::now();
            }
            Err(_) => {
                unanswered += 1;
                shift.pause(pauses_ms[1]).await;
            }
        }
    }
    let longest = longest.max(last.elapsed().saturating_sub(END_TOLERANCE));
    RequestCounts { answered, unanswered, longest_pause_ms: longest.as_millis() as u64 }
}

/// The calls begin one after the other within this time.
const SPAN: Duration = Duration::from_secs(1);

/// Calls up to `calls_max` of these idle phones, and returns the time of each call. `call` lets a phone ring, and
/// returns when the client shows that.
pub async fn blind_times_ms<P: Clone, F: Future<Output = io::Result<()>>>(
    idle: &[P],
    calls_max: usize,
    call: impl Fn(P) -> F,
) -> io::Result<Vec<u64>> {
    let chosen = idle.iter().step_by(idle.len().div_ceil(calls_max).max(1));
    let count = chosen.len() as u32;
    let mut calls = Vec::new();
    for (nth, phone) in (0..).zip(chosen) {
        calls.push(timed(SPAN * nth / count, call(phone.clone())));
    }
    try_join_all(calls).await
}

async fn timed(delay: Duration, call: impl Future<Output = io::Result<()>>) -> io::Result<u64> {
    tokio::time::sleep(delay).await;
    let began = Instant::now();
    call.await?;
    Ok(began.elapsed().as_millis() as u64)
}
