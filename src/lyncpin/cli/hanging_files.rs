//! The start and the exit of a machine's service while a file hangs.

use std::io::{self, Write};
use std::process::ExitCode;
use std::sync::mpsc::{RecvTimeoutError, SyncSender, sync_channel};
use std::thread;
use std::time::Duration;

use lyncpin_config::files;

use super::check_config::Report;
use super::notify;
use crate::gateway::file_checks::require_answers;

const RETRY_DELAY: Duration = Duration::from_secs(1);
/// How long a service that has stopped waits for its remaining threads.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// Reads the files of a start, on the thread that will serve. If `read` fails while a file hangs, it is repeated: that
/// file may have no copy. `None`: the service cannot start, and `err` has the report.
pub(super) fn read_at_start<T>(err: &mut impl Write, read: impl Fn() -> Result<T, Report>) -> io::Result<Option<T>> {
    files::limit_waiting();
    let mut reported = String::new();
    loop {
        let report = match read() {
            Ok(read) => {
                files::mark_serving_thread();
                return Ok(Some(read));
            }
            Err(report) => report,
        };
        let Err(unanswered) = require_answers() else {
            writeln!(err, "{report}")?;
            return Ok(None);
        };
        let message = format!("the start waits, because {unanswered}");
        if message != reported {
            writeln!(err, "{report}\nlyncpin: {message}")?;
            notify::status(&message);
            reported = message;
        }
        thread::sleep(RETRY_DELAY);
    }
}

/// Ends the process, unless it is dropped in time. A runtime that ends waits for its blocking threads, and one of them
/// may hang in a file.
pub(super) struct ExitDeadline {
    _cancel: SyncSender<!>,
}

impl ExitDeadline {
    pub fn start(code: ExitCode) -> Self {
        let (cancel, cancelled) = sync_channel(0);
        // Err: the exit has no deadline.
        let _ = thread::Builder::new().name("exit".into()).spawn(move || {
            if cancelled.recv_timeout(EXIT_TIMEOUT) == Err(RecvTimeoutError::Timeout) {
                std::process::exit(i32::from(code != ExitCode::SUCCESS));
            }
        });
        Self { _cancel: cancel }
    }
}
