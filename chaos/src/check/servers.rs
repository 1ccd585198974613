//! I33: if a server of the PBX fails and another one serves its phones, every phone is followed again in time. So each call that
//! rings after that time reaches its client within half a second.
//!
//! | fault | the time, from its beginning |
//! |---|---|
//! | a server closes its connections | 1.5 s |
//! | a server goes silent | 6 s |
//! | a server answers, but refuses phones or reports them as out of service | 1.5 s |
//! | a node fails, too | 3 s |
//!
//! The time for the requests that monitor all phones is added, unless standby monitors were ready for a lost server. If servers flap, a
//! hold-down may keep the sessions at the lost one, so the time counts from its return.

use std::ops::Range;

use super::Checked;
use super::planned_moves::{SHOWN_WITHIN_US, calls_are_shown};
use crate::fault::Kind;
use crate::history::{FaultSeen, History};

const NODE_FAULT_MS: u64 = 3_000;
/// This long after a fault, the hold-down is over.
const HELD_DOWN_US: u64 = 10_000_000;
/// This long after a fault, the standby monitors are at the other server again.
const SPREAD_US: u64 = 24_000_000;

pub fn check(history: &History) -> Checked {
    let mut faults = history.faults();
    faults.retain(|fault| fault.kind != Kind::PbxSlow);
    if !history.run.is_simulated || !faults.iter().any(|fault| fault.kind.hits_a_server()) {
        return (0, Vec::new());
    }
    let excused = Vec::from_iter(faults.iter().map(|fault| excused_by(fault, &faults, history)));
    let is_promised = |at_us| at_us >= faults[0].began_us && !excused.iter().any(|span| span.contains(&at_us));
    calls_are_shown(history, is_promised, "a server serves the phone")
}

/// The time in which a call may begin without being shown at once.
fn excused_by(fault: &FaultSeen, faults: &[FaultSeen], history: &History) -> Range<u64> {
    let within_us = match fault.kind.goal_ms() {
        Some(ms) if fault.kind.hits_a_server() => ms * 1_000,
        _ => NODE_FAULT_MS * 1_000,
    };
    let mut until_us = fault.began_us + within_us;
    // If the server returns before its sessions have left, their monitors are started again.
    let mut needs_requests = !history.run.has_standby_monitors || !fault.contains(until_us, 0, 0);
    needs_requests |= fault.kind == Kind::ServerDoesNotServe;
    for other in faults.iter().filter(|other| other.fault != fault.fault) {
        let held_us = if other.kind == Kind::ServerDoesNotServe { 0 } else { HELD_DOWN_US };
        needs_requests |= other.contains(fault.began_us, within_us, SPREAD_US);
        if fault.kind.hits_a_server() && other.kind.hits_a_server() && other.contains(fault.began_us, 0, held_us) {
            until_us = fault.healed_us.unwrap_or(fault.began_us) + within_us;
        }
    }
    if needs_requests {
        until_us += history.run.monitoring_ms * 1_000;
    }
    fault.began_us.saturating_sub(SHOWN_WITHIN_US)..until_us
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::golden::Golden;

    #[test]
    fn a_call_may_be_hidden_only_within_the_time_of_the_fault() {
        for (kind, has_standby_monitors, within_ms) in
            [(Kind::ServerCloses, true, 1_500), (Kind::ServerSilent, true, 6_000), (Kind::ServerCloses, false, 3_500)]
        {
            let breaches_after = |ms| {
                let failed = Golden::default().simulated().signed_in("10001", "a", "t").fault(kind, &[1, 2]);
                let mut history = failed.wait_ms(ms).pbx_event("10001", "DeliveredEvent", "c1").history();
                history.run.has_standby_monitors = has_standby_monitors;
                history.run.monitoring_ms = 2_000;
                check(&history).1.len()
            };
            assert_eq!([breaches_after(within_ms - 50), breaches_after(within_ms + 50)], [0, 1], "{kind:?}");
        }
    }
}
