//! `lyncpin ctl rehearse`: runs a failover test, and prints its result.

use std::io::Write;
use std::time::{Duration, Instant};

use lyncpin_ops::failover_test::RehearsalView;
use serde_json::json;

use super::call::{Call, Method};
use super::table::printable;
use super::{Failed, print_json, read};

const PATH: &str = "/api/v1/rehearsal";
const POLL_INTERVAL: Duration = Duration::from_millis(300);
/// A move of the virtual IP breaks the connection for a moment.
const SILENCE_MAX: Duration = Duration::from_secs(20);

/// Begins a failover test, and waits for its result.
pub(super) fn run(call: &Call, as_json: bool, out: &mut impl Write) -> Result<(), Failed> {
    call.send(Method::Post, PATH, &[])?;
    let mut answered_at = Instant::now();
    let view = loop {
        std::thread::sleep(POLL_INTERVAL);
        match call.get(PATH).and_then(read::<RehearsalView>) {
            Ok(view) if view.is_running => answered_at = Instant::now(),
            // The node is starting.
            Ok(view)
                if view.passed_at_ms.is_none() && view.failure.is_none() && answered_at.elapsed() < SILENCE_MAX => {}
            Err(_) if answered_at.elapsed() < SILENCE_MAX => {}
            ended => break ended?,
        }
    };
    match view.failure {
        Some(failure) => Err(Failed::Reason(failure)),
        None if view.passed_at_ms.is_none() => Err(Failed::Reason("this node has no result; ask the other".to_owned())),
        None if as_json => print_json(out, &json!(view)),
        None => {
            writeln!(out, "the failover test has passed; users waited at most {} ms", view.waited_ms)?;
            for description in &view.untested {
                writeln!(out, "not tested: {}", printable(description))?;
            }
            Ok(())
        }
    }
}
