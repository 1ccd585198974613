//! Limits how many pairs run side by side. Beside a compiler, five of them leave a node too little time for its timers.

use tokio::sync::{Semaphore, SemaphorePermit};

static MACHINE: Semaphore = Semaphore::const_new(Load::Alone as usize);

/// A test's share of the machine.
#[derive(Clone, Copy)]
pub enum Load {
    Pair = 2,
    /// A pair with all simulated parts.
    Demonstration = 3,
    /// The test saturates its pair, or must be faster than a time-out that no setting changes.
    Alone = 6,
}

impl Load {
    /// Blocks until the share is free. Tests get theirs in order, and each may hold only one.
    pub fn reserve(self) -> SemaphorePermit<'static> {
        // The semaphore counts only this process, and tests/run starts several.
        if matches!(self, Self::Alone) {
            let has_whole_machine = std::env::var_os("LYNCPIN_SHARES_MACHINE").is_none();
            assert!(has_whole_machine, "add this test to PARTS_ALONE in tests/runner/jobs.py");
        }
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(MACHINE.acquire_many(self as u32)).unwrap()
    }
}
