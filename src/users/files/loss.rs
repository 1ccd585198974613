//! The rule for a source that loses most of its people. A failed export or a wrong filter is a likelier cause than
//! intent, so the old list stays until the loss is confirmed: by a second read of Active Directory, or by an
//! administrator for a file or an import.

use lyncpin_proto::config::Diagnostic;

/// A list with fewer people may shrink below half without confirmation.
const PEOPLE_MIN: usize = 20;

/// The rule of the fault that a file is held back.
pub(crate) const USERS_LOST: &str = "most_lost";

/// A new list has less than half of the people of the list in use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Loss {
    pub before: usize,
    pub after: usize,
}

impl Loss {
    pub fn detect(before: usize, after: usize) -> Option<Self> {
        (before >= PEOPLE_MIN && after * 2 < before).then_some(Self { before, after })
    }

    /// Like [`Self::detect`], but an emptied users file is a loss at a small site too, because it would close every phone
    /// page. Removing the only user is an ordinary edit.
    pub fn detect_in_users_file(before: usize, after: usize) -> Option<Self> {
        if before > 1 && after == 0 {
            return Some(Self { before, after });
        }
        Self::detect(before, after)
    }

    /// The fault of the file that the setting `key` names. `people`: what it lists, in the plural.
    pub fn fault(self, key: &str, people: &str) -> Diagnostic {
        let Self { before, after } = self;
        Diagnostic::fault(USERS_LOST, key)
            .allowed(format!("the file is held back, because it would leave {after} of {before} {people}"))
            .remedy("if an export has failed, repeat it; if the loss is meant, run `lyncpin users accept-loss`")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn less_than_half_of_twenty_or_more_is_a_loss() {
        let is_loss = [(20, 9), (20, 10), (19, 0), (101, 50), (20, 200)].map(|(a, b)| Loss::detect(a, b).is_some());
        assert_eq!(is_loss, [true, false, false, true, false]);
    }
}
