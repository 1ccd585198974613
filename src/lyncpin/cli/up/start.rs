//! Waits for the pair of `lyncpin up`. A busy machine may need any time, so only a node that cannot run ends the wait.

use std::io;
use std::time::Duration;

use lyncpin_lab::pair::{Pair, name_of};

/// A node of a busy machine may be fenced a few times. One that exits this often has a lasting cause.
const STARTS_MAX: u32 = 30;
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// Returns when both nodes serve.
pub async fn until_started(pair: &Pair) -> io::Result<()> {
    while pair.until_both_serve(CHECK_INTERVAL).await.is_err() {
        pair.restart_the_ended()?;
        for id in [1, 2] {
            if pair.voter(id, |node| node.starts) > STARTS_MAX {
                return Err(io::Error::other(format!("{} has exited {STARTS_MAX} times", name_of(id))));
            }
        }
    }
    Ok(())
}
