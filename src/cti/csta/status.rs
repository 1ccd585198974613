//! Reads the system status of one connection (ECMA-269 §12.2.25). Two values depend on what came before:
//!
//! * `enabled` means that no monitor exists. As a greeting it is harmless. If monitors were granted, the phone system has
//!   restarted, so the link must connect again and renew them.
//! * During `partiallyDisabled` some monitors send no events. When it ends, the sessions must take snapshots.
//!
//! A value that the standard lacks does not mean "out of service".

use lyncpin_proto::machine::link::SystemStatus;

const ENABLED: &str = "enabled";
const PARTIALLY_DISABLED: &str = "partiallyDisabled";

/// What a connection must remember to understand the next status.
#[derive(Debug, Default)]
pub(crate) struct StatusReader {
    last: Option<String>,
    has_granted_monitors: bool,
}

impl StatusReader {
    pub(crate) fn monitor_granted(&mut self) {
        self.has_granted_monitors = true;
    }

    /// A status that the phone system has sent by itself.
    pub(crate) fn report(&mut self, name: &str) -> SystemStatus {
        self.read(name, name == ENABLED)
    }

    /// The answer to RequestSystemStatus. A system may repeat `enabled` in every answer, so only a change is a restart.
    pub(crate) fn answer(&mut self, name: &str) -> SystemStatus {
        let has_changed = self.last.as_deref().is_some_and(|last| last != name);
        self.read(name, name == ENABLED && has_changed)
    }

    fn read(&mut self, name: &str, has_restarted: bool) -> SystemStatus {
        let last = self.last.replace(name.to_owned());
        if has_restarted && self.has_granted_monitors {
            return SystemStatus::Unusable;
        }
        let status = SystemStatus::named(name).unwrap_or(SystemStatus::Usable);
        let is_whole_again = last.as_deref() == Some(PARTIALLY_DISABLED) && name != PARTIALLY_DISABLED;
        if status == SystemStatus::Usable && is_whole_again { SystemStatus::Lossy } else { status }
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_proto::machine::link::SystemStatus::{Lossy, Unusable, Usable};

    use super::*;

    #[test]
    fn enabled_is_a_restart_only_after_a_monitor() {
        let mut reader = StatusReader::default();
        assert_eq!([reader.answer("initializing"), reader.report(ENABLED)], [Unusable, Usable]);
        reader.monitor_granted();
        assert_eq!([reader.answer(ENABLED), reader.report(ENABLED)], [Usable, Unusable]);
        assert_eq!([reader.answer("normal"), reader.answer(ENABLED)], [Usable, Unusable]);
    }

    #[test]
    fn a_partially_disabled_system_serves_and_has_lost_events_afterwards() {
        let mut reader = StatusReader::default();
        let names = [PARTIALLY_DISABLED, PARTIALLY_DISABLED, "normal", "normal"];
        assert_eq!(names.map(|name| reader.answer(name)), [Usable, Usable, Lossy, Usable]);
    }
}
