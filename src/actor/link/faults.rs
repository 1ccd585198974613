//! Faults that a link works around. The node's status shows them.

use super::LinkActor;
use crate::alert_name::AlertName;
use crate::csta::Outcome;
use crate::cti::LinkFailed;
use crate::cti::centre::CentreFault;
use crate::id::Moment;

const STANDBY_REMEDY: &str = "allow two monitors for each phone at the phone system, or turn `standby_monitors` off; \
    the node tries again every five minutes";

#[derive(Debug, Default)]
pub(super) struct Faults {
    of_driver: Vec<CentreFault>,
    /// A standby monitor is missing. The fault ends at this time, unless another one is refused.
    of_standby: Option<(CentreFault, Moment)>,
}

impl LinkActor {
    pub(super) fn set_driver_faults(&mut self, faults: Vec<CentreFault>) {
        self.faults.of_driver = faults;
        self.publish_faults();
    }

    pub(super) fn report_standby_refusal(&mut self, result: &Result<Outcome, LinkFailed>, until: Moment) {
        if let Some((_, ends_at)) = &mut self.faults.of_standby {
            *ends_at = until;
            return;
        }
        let what = match result {
            Ok(Outcome::Failed(failure)) => format!("refused a standby monitor ({failure})"),
            _ => "not answered the request for a standby monitor".to_owned(),
        };
        let text = format!("the phone system has {what}, so some calls would be shown late after a takeover");
        tracing::warn!(link = %self.config.name, "{text}");
        let fault = CentreFault { name: AlertName::StandbyMonitors.as_str(), text, remedy: STANDBY_REMEDY };
        self.faults.of_standby = Some((fault, until));
        self.publish_faults();
    }

    pub(super) fn expire_faults(&mut self, now: Moment) {
        if self.faults.of_standby.take_if(|(_, ends_at)| *ends_at <= now).is_some() {
            self.publish_faults();
        }
    }

    pub(super) fn publish_faults(&self) {
        let Faults { of_driver, of_standby } = &self.faults;
        (self.on_faults)(of_driver.iter().chain(of_standby.iter().map(|(fault, _)| fault)).cloned().collect());
    }
}
