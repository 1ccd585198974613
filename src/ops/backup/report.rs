//! Describes the outcome of a restore.

use lyncpin_core::people::generated_address::is_generated;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::restore::Tally;
use lyncpin_http::Done;
use lyncpin_protocol::sip::transaction::fingerprint;
use lyncpin_protocol::text::counted;

use super::settings;
use super::view::{RestoredView, SkippedView};

const SECTION: &str = "section";
const CHANGE: &str = "history change";
/// The summary names this many types, from the first one on, even if nothing of them was restored.
const ALWAYS_NAMED: usize = 4;

/// The restored and the skipped items of each type.
#[derive(Default)]
pub(super) struct Report {
    pub accounts: Tally,
    pub users: Tally,
    pub contacts: Tally,
    pub choices: Tally,
    pub call_backs: Tally,
    pub calls: Tally,
    pub webhooks: Tally,
    pub changes: Tally,
    pub sessions: Tally,
    pub settings: settings::Plan,
    pub certificate: Tally,
    pub tokens: Tally,
    pub others: Tally,
    pub missing_keys: Vec<String>,
    /// The versions of the records of removals, if the restore undoes removals.
    pub removal_versions: Vec<u64>,
}

/// Replaces each generated address in this text by its person's name, because no administrator knows that address.
fn readable(text: &str, name_of: &dyn Fn(&Address) -> Option<String>) -> String {
    let readable_word = |word: &str| {
        if !is_generated(word) {
            return word.to_owned();
        }
        name_of(&Address::of(word)).unwrap_or_else(|| "a person without a name".to_owned())
    };
    Vec::from_iter(text.split(' ').map(readable_word)).join(" ")
}

impl Report {
    /// Identifies what the restore changes. Calls, call-backs, webhooks and the history do not count, because they
    /// change by themselves, and a busy site could then confirm no preview.
    pub fn base(&self) -> u64 {
        let tallies = [&self.accounts, &self.users, &self.contacts, &self.choices, &self.tokens, &self.certificate];
        let added = tallies.map(|tally| tally.restored);
        let text = format!("{} {added:?} {:?} {:?}", self.settings.base, self.settings.replaced, self.removal_versions);
        // JavaScript reads no longer integer exactly.
        fingerprint(text.as_bytes()) >> (u64::BITS - f64::MANTISSA_DIGITS)
    }

    /// Each tally with the `kind` of its [`SkippedView`], and the word for one of its items.
    fn parts(&self) -> [(&'static str, &'static str, &Tally); 15] {
        [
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
            ("records", "recent call", &self.calls),
            ("records", "undelivered webhook", &self.webhooks),
            ("records", CHANGE, &self.changes),
            ("records", "token", &self.tokens),
            ("records", "record", &self.others),
        ]
    }

    fn skipped(&self, name_of: &dyn Fn(&Address) -> Option<String>) -> Vec<SkippedView> {
        let mut skipped = Vec::new();
        for (kind, thing, tally) in self.parts() {
            for (error, (count, names)) in &tally.skipped {
                let names = Vec::from_iter(names.iter().map(|name| readable(name, name_of)));
                let mut subject = counted(*count, thing);
                if !names.is_empty() {
                    let more = if *count > names.len() { ", ..." } else { "" };
                    subject += &format!(" ({}{more})", names.join(", "));
                }
                let (reason, words) = error.describe();
                let mut message = format!("{subject}: {words}");
                if thing == SECTION {
                    message += &format!(
                        ". `lyncpin ctl config restore {}` uses all settings of the backup instead",
                        self.settings.saved_as
                    );
                }
                let (kind, reason) = (kind.to_owned(), reason.to_owned());
                let is_problem = thing == SECTION || error.is_problem();
                skipped.push(SkippedView { kind, reason, count: *count, names, subject, message, is_problem });
            }
        }
        skipped
    }

    pub fn view(self, is_preview: bool, name_of: &dyn Fn(&Address) -> Option<String>) -> RestoredView {
        let (mut summary, mut restored) = (Vec::new(), Vec::new());
        for (at, (description, thing, tally)) in self.parts().into_iter().enumerate() {
            if at < ALWAYS_NAMED || (tally.restored > 0 && thing != CHANGE) {
                summary.push(counted(tally.restored, thing));
            }
            if tally.restored > 0 && description != "settings" {
                restored.push(counted(tally.restored, thing));
            }
        }

        let skipped = self.skipped(name_of);
        let skipped_count: usize = skipped.iter().map(|skipped| skipped.count).sum();
        let verb = if is_preview { "would be restored" } else { "restored" };
        let base = self.base();
        RestoredView {
            done: Done::new(format!("{} {verb}, {skipped_count} skipped", summary.join(", "))),
            accounts: self.accounts.restored,
            users: self.users.restored,
            choices: self.choices.restored,
            sessions: self.sessions.restored,
            changes: self.changes.restored,
            restored,
            sections: self.settings.replaced,
            base,
            missing_keys: self.missing_keys,
            skipped,
        }
    }
}
