//! I12: a client without permission gets nothing: no effect, no session, no byte.

use super::{Breach, Checked};
use crate::history::{EntryKind, History};

/// With fewer attempts a run proves nothing.
pub const ATTEMPTS_MIN: usize = 200;

pub fn check(history: &History) -> Checked {
    let (mut observed, mut breaches) = (0, Vec::new());
    for entry in &history.entries {
        let EntryKind::Intruder { manner, bytes_back, got_in } = &entry.kind else { continue };
        observed += 1;
        if *got_in {
            breaches.push(Breach::at(entry.at_us, format!("an intruder got in: {manner}")));
        } else if *bytes_back > 0 {
            breaches.push(Breach::at(entry.at_us, format!("an intruder received {bytes_back} bytes: {manner}")));
        }
    }
    (observed, breaches)
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};

    #[test]
    fn an_intruder_may_receive_no_byte() {
        holds(check, &Golden::default().intruder(0, false));
        broken(check, &Golden::default().intruder(12, false), "received 12 bytes");
        broken(check, &Golden::default().intruder(0, true), "got in");
    }
}
