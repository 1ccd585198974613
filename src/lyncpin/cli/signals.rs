//! Signals of a service manager, a terminal or an administrator. None of them stops a serving node before its
//! users have moved to the other node.

use std::io;
use std::sync::Arc;

use lyncpin_http::{Backend, NodeCommand};
use lyncpin_node::runtime::spawn_task;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tracing::{error, info};

use super::notify;

/// The signals of this process, from [`Signals::listen`] on.
pub struct Signals {
    hangup: Signal,
    interrupt: Signal,
    terminate: Signal,
    quit: Signal,
    /// Some programs open a new log file on SIGUSR1 or SIGUSR2. Without a handler, these signals would end
    /// this process.
    _ignored: [Signal; 2],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Request {
    Stop,
    Reload,
}

impl Signals {
    pub fn listen() -> io::Result<Self> {
        Ok(Self {
            hangup: signal(SignalKind::hangup())?,
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
            quit: signal(SignalKind::quit())?,
            _ignored: [signal(SignalKind::user_defined1())?, signal(SignalKind::user_defined2())?],
        })
    }

    /// Waits for a stop signal while a node starts. A reload is left for [`Signals::next`].
    pub async fn stop(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
            _ = self.quit.recv() => {}
        }
    }

    pub async fn next(&mut self) -> Request {
        tokio::select! {
            _ = self.hangup.recv() => Request::Reload,
            _ = self.interrupt.recv() => Request::Stop,
            _ = self.terminate.recv() => Request::Stop,
            _ = self.quit.recv() => Request::Stop,
        }
    }

    /// Waits for Ctrl-C while the node is stopping: the user at the terminal does not want to wait.
    pub async fn interrupt(&mut self) {
        self.interrupt.recv().await;
    }
}

/// Reloads like `lyncpin ctl reload`, and reports the result to the log and to systemd.
pub fn reload(backend: Arc<dyn Backend>) {
    spawn_task(async move {
        let reported = match backend.execute(NodeCommand::Reload).await {
            Ok(done) => {
                info!("reloaded: {}", done.done);
                format!("reloaded: {}", done.done)
            }
            Err(error) => {
                error!("not reloaded: {error}");
                format!("not reloaded: {error}")
            }
        };
        // systemd accepts one line only.
        notify::status(reported.lines().next().unwrap_or_default());
    });
}
