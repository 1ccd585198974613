//! The threads for consensus, its disk and its network. Session threads never wait for them.

use std::io;

use tokio::runtime::{Builder, Handle, Runtime};

const COUNT: usize = 2;

/// Unlike a [`Runtime`], this may be dropped inside a task: by a failed start, or by one that a signal interrupts.
pub(super) struct Threads {
    pub handle: Handle,
    runtime: Option<Runtime>,
}

impl Threads {
    pub fn start() -> io::Result<Self> {
        let runtime = Builder::new_multi_thread().worker_threads(COUNT).thread_name("cluster").enable_all().build()?;
        Ok(Self { handle: runtime.handle().clone(), runtime: Some(runtime) })
    }
}

impl Drop for Threads {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}
