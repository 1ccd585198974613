//! How long people wait for a call's effect, and when they try again.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

pub const LOOK: Duration = Duration::from_millis(20);
/// People try again if nothing happens for this long: their first request may be lost with its node.
pub const TRIES_AGAIN: Duration = Duration::from_secs(3);
pub const GIVES_UP: Duration = Duration::from_secs(15);

/// Waits until it is so. False: the deadline has passed.
pub async fn wait_until(deadline: Instant, is_so: impl Fn() -> bool) -> bool {
    while !is_so() {
        if Instant::now() >= deadline {
            return false;
        }
        sleep(LOOK).await;
    }
    true
}

/// A person acts until it has its effect. False: the person gives up.
pub async fn does<F: Future<Output = ()>>(act: impl Fn() -> F, has_effect: impl Fn() -> bool) -> bool {
    let gives_up_at = Instant::now() + GIVES_UP;
    while Instant::now() < gives_up_at {
        let again_at = Instant::now() + TRIES_AGAIN;
        // Err: no node accepts a connection now.
        let _ = timeout(TRIES_AGAIN, act()).await;
        if wait_until(again_at, &has_effect).await {
            return true;
        }
    }
    false
}
