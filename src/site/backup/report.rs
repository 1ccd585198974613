//! Describes the outcome of a restore.

use lyncpin_admin::{Done, RestoredView, SkippedView};
use lyncpin_proto::machine::restore::Tally;
use lyncpin_proto::text::plural::counted;

use super::settings;

const SECTION: &str = "section";
/// The summary names this many types, from the first one on, even if nothing of them was restored.
const ALWAYS_NAMED: usize = 4;

/// The restored and the skipped items of each type.
pub(super) struct Report {
    pub accounts: Tally,
    pub users: Tally,
    pub contacts: Tally,
    pub choices: Tally,
    pub call_backs: Tally,
    pub sessions: Tally,
    pub settings: settings::Restored,
    pub certificate: Tally,
    pub tokens: Tally,
    pub others: Tally,
}

impl Report {
    pub fn view(self) -> RestoredView {
        let parts = [
            ("accounts", "account", &self.accounts),
            ("users", "entered user", &self.users),
            ("choices", "chosen phone", &self.choices),
            ("sessions", "session", &self.sessions),
            ("settings", "configuration", &self.settings.versions),
            ("settings", SECTION, &self.settings.sections),
            ("settings", "secret", &self.settings.secrets),
            ("records", "certificate", &self.certificate),
            ("records", "contact", &self.contacts),
            ("records", "call-back", &self.call_backs),
            ("records", "token", &self.tokens),
            ("records", "record", &self.others),
        ];
        let mut restored = Vec::new();
        for (at, (_, thing, tally)) in parts.iter().enumerate() {
            if at < ALWAYS_NAMED || tally.restored > 0 {
                restored.push(counted(tally.restored, thing));
            }
        }

        let mut skipped = Vec::new();
        for (what, thing, tally) in parts {
            for (error, (count, names)) in &tally.skipped {
                let (reason, words) = error.describe();
                let more = if *count > names.len() { ", ..." } else { "" };
                let mut says = format!("{} ({}{more}): {words}", counted(*count, thing), names.join(", "));
                if thing == SECTION {
                    says += &format!(
                        ". `lyncpin ctl config restore {}` uses all settings of the backup instead",
                        self.settings.saved_as
                    );
                }
                let what = what.to_owned();
                let reason = reason.to_owned();
                let is_problem = thing == SECTION || error.is_problem();
                skipped.push(SkippedView { what, reason, count: *count, names: names.clone(), says, is_problem });
            }
        }
        let skipped_count: usize = skipped.iter().map(|skipped| skipped.count).sum();
        RestoredView {
            done: Done::new(format!("{} restored, {skipped_count} skipped", restored.join(", "))),
            accounts: self.accounts.restored,
            users: self.users.restored,
            choices: self.choices.restored,
            sessions: self.sessions.restored,
            skipped,
        }
    }
}
