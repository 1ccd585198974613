//! People and rules that are left out, by name. The node's status shows them.

use std::collections::BTreeSet;
use std::sync::Arc;

/// Names that one line of the status lists. The log has all of them.
use lyncpin_proto::alert::AlertKind;

const NAMES_MAX: usize = 10;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Notices {
    /// People whose synchronisation has crashed too often.
    pub stopped: BTreeSet<Arc<str>>,
    /// Accounts of the contact centre whose phone is not in the list of users.
    pub unlisted: BTreeSet<Arc<str>>,
    /// Statuses in the rules that no contact centre has.
    pub unknown_statuses: BTreeSet<Arc<str>>,
}

impl Notices {
    /// The kind, the text and the remedy of each line.
    pub(crate) fn lines(&self) -> impl Iterator<Item = (AlertKind, String, &'static str)> {
        let all = [
            (
                AlertKind::PresencePerson,
                &self.stopped,
                "presence is stopped after repeated crashes for",
                "report this as a bug, with the log; a restart of the node or a change of the rules tries again",
            ),
            (
                AlertKind::PresencePerson,
                &self.unlisted,
                "presence is not synchronised for accounts whose phone is not in the list of users:",
                "add a user with this phone, or write \"no\" in the column presence of accounts_file",
            ),
            (
                AlertKind::PresenceRules,
                &self.unknown_statuses,
                "the rules of presence name statuses that the contact centre does not have:",
                "write each icStatus as in Interaction Administrator",
            ),
        ];
        all.into_iter().filter(|(_, names, ..)| !names.is_empty()).map(|(kind, names, text, hint)| {
            let listed: Vec<String> = names.iter().take(NAMES_MAX).map(|name| format!("\"{name}\"")).collect();
            let more = names.len() - listed.len();
            let more = if more > 0 { format!(" and {more} more") } else { String::new() };
            (kind, format!("{text} {}{more}", listed.join(", ")), hint)
        })
    }
}
