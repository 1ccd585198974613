//! Which phones need a watch. A phone needs none while the phone page monitors it, so it costs one monitor either way.
//!
//! | state of the phone | step |
//! |---|---|
//! | wanted, and no session monitors it | begin a watch |
//! | watched, but no longer wanted with this entry of the user list | end the watch at once |
//! | watched, and another session monitors it | end the watch after `OVERLAP_MS` |

use std::collections::{BTreeMap, HashMap};

use lyncpin_core::people::user_index::Appearance;
use lyncpin_protocol::id::{SessionId, Timestamp};

/// A watch continues for this long beside the page. The page's link may not follow the phone's calls yet.
const OVERLAP_MS: u64 = 2_000;

/// By [`Appearance::phone_hash`].
pub(crate) type Phones = HashMap<u64, Appearance>;

/// An action for the scheduler: begin a watch of a phone, or end one.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Begin(Appearance),
    End(SessionId),
}

/// Compares the phones that should be monitored with the sessions that monitor them.
#[derive(Default)]
pub(crate) struct Watches {
    wanted: Phones,
    /// The sessions of all nodes that keep a phone monitored for its journal.
    monitors: HashMap<u64, Vec<(SessionId, Appearance)>>,
    phone_of: HashMap<SessionId, u64>,
    /// Phones that may need a step, and since when.
    unsettled: BTreeMap<u64, Timestamp>,
}

impl Watches {
    pub fn want(&mut self, phones: Phones, now: Timestamp) {
        for phone in phones.keys().chain(self.wanted.keys()) {
            if phones.get(phone) != self.wanted.get(phone) {
                self.unsettled.entry(*phone).or_insert(now);
            }
        }
        self.wanted = phones;
    }

    /// A watch or a session of the phone page monitors this phone. `None`: it has ended, or has no monitor.
    pub fn set_monitor(&mut self, session: &SessionId, phone: Option<Appearance>, now: Timestamp) {
        if let Some(previous) = self.phone_of.remove(session) {
            let mut others = self.monitors.remove(&previous).unwrap_or_default();
            others.retain(|(other, _)| other != session);
            if !others.is_empty() {
                self.monitors.insert(previous, others);
            }
            self.unsettled.entry(previous).or_insert(now);
        }
        if let Some(phone) = phone {
            let hash = phone.phone_hash();
            self.phone_of.insert(session.clone(), hash);
            self.monitors.entry(hash).or_insert_with(|| Vec::with_capacity(1)).push((session.clone(), phone));
            self.unsettled.entry(hash).or_insert(now);
        }
    }

    /// A step is returned again until [`Self::set_monitor`] shows that it is done. At most `begin_max` watches begin, and
    /// only at phones that have needed one since `since`.
    pub fn steps(&mut self, mut begin_max: usize, since: Timestamp, now: Timestamp) -> Vec<Step> {
        let mut steps = Vec::new();
        self.unsettled.retain(|phone, unsettled_at| {
            let wanted = self.wanted.get(phone);
            let sessions = self.monitors.get(phone).map_or(&[][..], Vec::as_slice);
            let watch = sessions.iter().find(|(session, _)| session.is_watch());
            match (wanted, watch) {
                (_, Some((watch, watched))) if wanted != Some(watched) => steps.push(Step::End(watch.clone())),
                (_, Some((watch, _))) if sessions.len() > 1 => {
                    if now.ms_from(*unsettled_at) >= OVERLAP_MS {
                        steps.push(Step::End(watch.clone()));
                    }
                }
                (Some(wanted), None) if sessions.is_empty() => {
                    if begin_max > 0 && *unsettled_at <= since {
                        begin_max -= 1;
                        steps.push(Step::Begin(wanted.clone()));
                    }
                }
                // The phone is settled, and leaves the list.
                _ => return false,
            }
            true
        });
        steps
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_core::people::user_index::UserIndex;
    use lyncpin_core::people::user_profile::{Choice, own_phones};

    use super::*;

    const NOW: Timestamp = Timestamp(10);

    fn phone(user: &str, line: u32, device: &str) -> Appearance {
        Appearance::new(format!("sip:{user}@contoso.com"), format!("tel:+1425555{line}"), device)
    }

    #[test]
    fn a_phone_has_a_watch_unless_the_page_monitors_it() {
        let alice = phone("alice", 5101, "5101");
        let bob = phone("bob", 5101, "5101");
        let watch = SessionId::new("watch-1");
        let page = SessionId::new("2");
        let mut watches = Watches::default();
        watches.want([(alice.phone_hash(), alice.clone())].into(), NOW);
        assert!(watches.steps(0, NOW, NOW).is_empty() && watches.steps(1, Timestamp(9), NOW).is_empty());
        let mut after = |session: &SessionId, phone: Option<&Appearance>| {
            watches.set_monitor(session, phone.cloned(), NOW);
            assert!(!watches.steps(1, NOW, NOW).contains(&Step::End(watch.clone())), "both overlap at first");
            watches.steps(1, NOW, NOW.after_ms(OVERLAP_MS))
        };
        assert_eq!(after(&page, None), [Step::Begin(alice.clone())]);
        assert_eq!(after(&watch, Some(&alice)), []);
        assert_eq!(after(&page, Some(&bob)), [Step::End(watch.clone())]);
        assert_eq!(after(&watch, None), []);
        assert_eq!(after(&page, None), [Step::Begin(alice.clone())]);
        assert_eq!(after(&watch, Some(&alice)), []);
        watches.want([(bob.phone_hash(), bob)].into(), NOW);
        assert_eq!(watches.steps(1, NOW, NOW), [Step::End(watch)], "the phone has another user");
    }

    #[test]
    fn each_line_is_watched_once_until_its_user_chooses_a_phone() {
        let phones = [phone("alice", 5101, "desk"), phone("alice", 5101, "home"), phone("alice", 5109, "5109")];
        let users = UserIndex::new(phones.clone()).unwrap();
        let own = |chosen| own_phones(&users, "sip:alice@contoso.com", chosen);
        assert_eq!(own(None), [phones[0].clone(), phones[2].clone()]);
        let home = Choice::of(&phones[1]);
        assert_eq!(own(Some(&home)), phones[1..2]);
    }
}
