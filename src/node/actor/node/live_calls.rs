//! Counts the calls of all sessions of this node. A call with several of its parties signed in here counts
//! once.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

/// Call ids as assigned by the PBX, with the number of sessions that have each. Bounded by the calls of all
/// sessions.
#[derive(Debug, Default)]
pub struct LiveCalls(Mutex<HashMap<Arc<str>, usize>>);

/// The calls of one session in the count. The session must remove them before it is dropped.
#[derive(Debug, Default)]
pub struct CallsOfOne(Box<[Arc<str>]>);

impl LiveCalls {
    pub fn count(&self) -> usize {
        self.lock().len()
    }

    /// Replaces the session's calls. Cheap if they have not changed.
    pub(crate) fn replace<'a>(&self, had: &mut CallsOfOne, now: impl Iterator<Item = &'a str> + Clone) {
        if had.0.iter().map(AsRef::as_ref).eq(now.clone()) {
            return;
        }
        let mut calls = self.lock();
        let named = |id: &str| calls.get_key_value(id).map_or_else(|| id.into(), |(id, _)| id.clone());
        let now: Vec<Arc<str>> = now.map(named).collect();
        for id in &now {
            *calls.entry(id.clone()).or_default() += 1;
        }
        let had = std::mem::replace(&mut had.0, now.into());
        for id in &had {
            if let Some(sessions) = calls.get_mut(id) {
                *sessions -= 1;
                if *sessions == 0 {
                    calls.remove(id);
                }
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Arc<str>, usize>> {
        // Only counters: after a panic at most one of them is wrong.
        self.0.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_between_two_sessions_is_one_call_until_both_have_left_it() {
        let calls = LiveCalls::default();
        let (mut alice, mut bob) = (CallsOfOne::default(), CallsOfOne::default());
        calls.replace(&mut alice, ["7"].into_iter());
        calls.replace(&mut bob, ["7", "8"].into_iter());
        assert_eq!(calls.count(), 2);
        calls.replace(&mut alice, std::iter::empty());
        assert_eq!(calls.count(), 2, "bob still has it");
        calls.replace(&mut bob, ["8"].into_iter());
        assert_eq!(calls.count(), 1);
        calls.replace(&mut bob, std::iter::empty());
        assert_eq!(calls.count(), 0);
    }

    #[test]
    fn two_reports_of_one_call_count_once() {
        let calls = LiveCalls::default();
        let mut alice = CallsOfOne::default();
        calls.replace(&mut alice, ["7", "7"].into_iter());
        calls.replace(&mut alice, ["7", "7"].into_iter());
        assert_eq!(calls.count(), 1);
        calls.replace(&mut alice, std::iter::empty());
        assert_eq!(calls.count(), 0);
    }
}
