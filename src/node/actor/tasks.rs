//! Background tasks outside the actors. No other task waits for their result.

use std::panic::AssertUnwindSafe;

use futures_util::FutureExt;
use tracing::error;

use crate::runtime;

/// Runs a task in the background. A panic is logged.
pub fn spawn(name: &'static str, task: impl Future<Output = ()> + Send + 'static) {
    runtime::spawn(Box::pin(has_panicked(name, task).map(drop)));
}

/// Runs a task and returns whether it panicked. If so, the caller must clean up after it, because the rest of
/// the node waits for that.
pub async fn has_panicked(name: &'static str, task: impl Future<Output = ()>) -> bool {
    let has_panicked = AssertUnwindSafe(task).catch_unwind().await.is_err();
    if has_panicked {
        error!(task = name, "a task has panicked and is given up; please report this with the lines above");
    }
    has_panicked
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_panic_ends_the_task_and_its_caller_continues() {
        assert!(!has_panicked("test", async {}).await);
        assert!(has_panicked("test", async { panic!("planted") }).await);
    }
}
