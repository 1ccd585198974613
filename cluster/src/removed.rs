//! Keys of recently removed records. Each node has its own short list. Use it only to choose a better response for
//! a record that no longer exists.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;

use crate::machine::{Command, Reply};
use crate::record::Change;

/// Half a minute at 500 removals a second.
pub(crate) const REMOVED_MAX: usize = 16_384;

#[derive(Debug, Default)]
pub struct Removed {
    keys: HashSet<Arc<str>>,
    /// Oldest first.
    order: VecDeque<Arc<str>>,
}

impl Removed {
    pub(crate) fn has(&self, key: &str) -> bool {
        self.keys.contains(key)
    }

    /// `keys`: the keys that a command was to remove, from [`Removed::by`].
    pub(crate) fn note(&mut self, keys: Vec<Arc<str>>, reply: &Reply) {
        if !matches!(reply, Reply::Applied { .. }) {
            return;
        }
        for key in keys {
            if self.keys.insert(key.clone()) {
                self.order.push_back(key);
            }
        }
        let many = self.order.len().saturating_sub(REMOVED_MAX);
        for oldest in self.order.drain(..many) {
            self.keys.remove(&oldest);
        }
    }

    pub(crate) fn by(command: &Command) -> Vec<Arc<str>> {
        let Command::Batch { changes } = command else { return Vec::new() };
        let removed = |change: &Change| matches!(change, Change::Delete { .. }).then(|| change.key().clone());
        changes.iter().filter_map(removed).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_removals_are_known_and_no_refused_ones() {
        let mut removed = Removed::default();
        let applied = Reply::Applied { versions: Vec::new() };
        for number in 0..=REMOVED_MAX {
            removed.note(vec![number.to_string().into()], &applied);
        }
        assert!(!removed.has("0") && removed.has("1") && removed.has(&REMOVED_MAX.to_string()));
        removed.note(vec!["refused".into()], &Reply::Raised { level: 1 });
        assert!(!removed.has("refused"));
        assert_eq!((removed.keys.len(), removed.order.len()), (REMOVED_MAX, REMOVED_MAX));
    }
}
