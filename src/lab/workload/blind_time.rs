//! The blind time: how long a phone rings after a fault before its client shows the call.

use std::io;
use std::time::{Duration, Instant};

use futures_util::future::try_join_all;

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
