//! Faults of a link that is up. The node's status shows them.

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::session::SILENCE_RETRY_MS;
use lyncpin_cti::LinkFailed;
use lyncpin_protocol::csta::{Failure, Outcome};
use lyncpin_protocol::id::{SessionId, Timestamp};

use super::LinkActor;
use super::phones::{REFUSED_MS, RETENTION_MS};

const STANDBY_REMEDY: &str = "let the phone system grant a monitor to each node, or turn `standby_monitors` off; \
    the node tries again every five minutes";
const UNANSWERED_REMEDY: &str = "check the load of the phone system, or raise the link's `request_timeout_ms`";
const SNAPSHOT_REMEDY: &str = "allow the link's user the service SnapshotDevice, or check the load of the phone system";
/// A session repeats a refused snapshot at least twice in this time.
const SNAPSHOT_REFUSED_MS: u64 = 70_000;

/// The open faults of one link, as reported by its driver or found by the link itself.
#[derive(Debug, Default)]
pub(super) struct Faults {
    of_driver: Vec<Alert>,
    /// Each ends at its time, unless it is reported again.
    of_link: Vec<(Alert, Timestamp)>,
    /// The last session whose snapshot was refused. The snapshots of other phones do not end that fault.
    refused_snapshot: Option<SessionId>,
}

impl LinkActor {
    pub(super) fn set_driver_faults(&mut self, faults: Vec<Alert>) {
        self.faults.of_driver = faults;
        self.publish_faults();
    }

    /// The link is down, and its own finding names the server from now on.
    pub(super) fn end_stop_fault(&mut self) {
        if self.faults.of_driver.extract_if(.., |fault| fault.is(AlertKind::ServerStops)).count() > 0 {
            self.publish_faults();
        }
    }

    pub(super) fn report_standby_refusal(&mut self, result: &Result<Outcome, LinkFailed>) {
        // Where monitors cost nothing, a refusal is no limit of the phone system. The serving node reports the phone.
        if self.config.has_whole_calls() {
            return;
        }
        // An unplugged or unknown phone has no calls that could be shown late. A limit ends all standby monitors.
        if let Ok(Outcome::Failed(failure)) = result
            && (*failure == Failure::device_out_of_service()
                || failure.means_no_such_device()
                || failure.means_monitor_limit())
        {
            return;
        }
        // By then the monitor has been requested again.
        let until = self.clock.now().after_ms(REFUSED_MS + RETENTION_MS + self.config.request_timeout_ms);
        let description = match result {
            Ok(Outcome::Failed(failure)) => format!("refused a standby monitor ({failure})"),
            _ => "not answered the request for a standby monitor".to_owned(),
        };
        let text = format!("the phone system has {description}, so some calls would be shown late after a failover");
        self.report_fault(Alert::new(AlertKind::StandbyMonitors, text, STANDBY_REMEDY), until);
    }

    /// A phone system can answer heartbeats at once, and every session's MonitorStart too late.
    pub(super) fn judge_monitor_start(&mut self, result: &Result<Outcome, LinkFailed>, now: Timestamp) {
        let kind = AlertKind::MonitorsUnanswered;
        match result {
            Err(LinkFailed::TimedOut) => {
                let text = "the phone system does not start monitors in time, so users see no calls".to_owned();
                // By then the session's next attempt has ended.
                let until = now.after_ms(2 * (SILENCE_RETRY_MS + self.config.request_timeout_ms));
                self.report_fault(Alert::new(kind, text, UNANSWERED_REMEDY), until);
            }
            // A refusal and a lost link have alerts of their own.
            Ok(_) | Err(LinkFailed::Lost) => self.end_faults(|fault, _| fault.is(kind)),
            Err(LinkFailed::NotSent) => {}
        }
    }

    /// A phone system that lacks the service is no fault, because the session then asks for each known call.
    /// Neither is a phone that is unplugged.
    pub(super) fn judge_snapshot(&mut self, session: &SessionId, outcome: &Outcome, now: Timestamp) {
        let kind = AlertKind::SnapshotsRefused;
        let harmless = [Failure::service_not_supported(), Failure::device_out_of_service()];
        match outcome {
            Outcome::Failed(failure) if !harmless.contains(failure) && !self.phones.is_out_of_service(session) => {
                let text = format!("the phone system refuses snapshots ({failure}), so clients may show wrong calls");
                self.faults.refused_snapshot = Some(session.clone());
                let fault = Alert::new(kind, text, SNAPSHOT_REMEDY);
                self.report_fault(fault, now.after_ms(SNAPSHOT_REFUSED_MS));
            }
            _ if self.faults.refused_snapshot.as_ref() == Some(session) => {
                self.end_faults(|fault, _| fault.is(kind));
            }
            _ => {}
        }
    }

    fn report_fault(&mut self, fault: Alert, until: Timestamp) {
        if let Some((_, ends_at)) = self.faults.of_link.iter_mut().find(|(known, _)| known.id == fault.id) {
            *ends_at = until;
            return;
        }
        tracing::warn!(link = %self.config.name, "{}", fault.message);
        self.faults.of_link.push((fault, until));
        self.publish_faults();
    }

    pub(super) fn end_faults(&mut self, has_ended: impl Fn(&Alert, Timestamp) -> bool) {
        let before = self.faults.of_link.len();
        self.faults.of_link.retain(|(fault, ends_at)| !has_ended(fault, *ends_at));
        if self.faults.of_link.len() < before {
            self.publish_faults();
        }
    }

    pub(super) fn publish_faults(&self) {
        let Faults { of_driver, of_link, .. } = &self.faults;
        (self.on_faults)(of_driver.iter().chain(of_link.iter().map(|(fault, _)| fault)).cloned().collect());
    }
}
