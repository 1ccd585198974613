//! Which phones need a watch, and for whom. The first row that applies decides:
//!
//! | state of the phone | its watch |
//! |---|---|
//! | lent to a program | stays until the loan ends, unless that user signs in |
//! | claimed for a user who is signed in to the phone page | is controlled for that user |
//! | not claimed, and some of its users are signed in | is controlled for the one who has had it last |
//! | its calls are followed | only follows them |
//! | any other | ends |

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::session::control::Assignment;
use lyncpin_protocol::id::{SessionId, Timestamp};

/// By [`Appearance::phone_hash`].
pub(super) type Phones = HashMap<u64, Appearance>;

/// The phone of a user who is signed in to the phone page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignedIn {
    pub phone: Appearance,
    /// Of the users who share a phone, the one with the highest number has had it last.
    pub shift: Option<u64>,
}

/// An action for the scheduler.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    Begin(Assignment),
    Assign(SessionId, Assignment),
}

/// Compares the watches that are needed with those that exist at all nodes.
#[derive(Default)]
pub struct Watches {
    followed: Phones,
    /// By phone, and by the key of the user's record.
    signed_in: BTreeMap<(u64, String), SignedIn>,
    phone_of_user: HashMap<String, u64>,
    /// Until then, the watches that this node has taken over must stay as they are.
    has_all_users: bool,
    /// The watch of each phone, and what it serves now.
    present: BTreeMap<u64, (SessionId, Assignment)>,
    phone_of_watch: HashMap<SessionId, u64>,
    /// Phones that may need a step, and since when.
    unsettled: BTreeMap<u64, Timestamp>,
}

impl Watches {
    pub(super) fn follow(&mut self, phones: Phones, now: Timestamp) {
        for phone in phones.keys().chain(self.followed.keys()) {
            if phones.get(phone) != self.followed.get(phone) {
                self.unsettled.entry(*phone).or_insert(now);
            }
        }
        self.followed = phones;
    }

    /// Changes only these phones. Those that `wanted` lacks are no longer followed.
    pub(super) fn follow_some(&mut self, phones: &BTreeSet<u64>, mut wanted: Phones, now: Timestamp) {
        for phone in phones {
            match wanted.remove(phone) {
                Some(entry) => self.followed.insert(*phone, entry),
                None => self.followed.remove(phone),
            };
            self.unsettled.entry(*phone).or_insert(now);
        }
    }

    pub(super) fn followed_count(&self) -> usize {
        self.followed.len()
    }

    /// `user`: the key of the user's record. `None`: the user is not signed in, or has no phone. Returns whether
    /// that is a change.
    pub fn set_signed_in(&mut self, user: &str, signed_in: Option<SignedIn>, now: Timestamp) -> bool {
        let former = self.phone_of_user.get(user).map(|phone| (*phone, user.to_owned()));
        if former.as_ref().and_then(|former| self.signed_in.get(former)) == signed_in.as_ref() {
            return false;
        }
        if let Some(former) = former {
            self.signed_in.remove(&former);
            self.phone_of_user.remove(user);
            self.unsettled.entry(former.0).or_insert(now);
        }
        if let Some(signed_in) = signed_in {
            let phone = signed_in.phone.phone_hash();
            self.signed_in.insert((phone, user.to_owned()), signed_in);
            self.phone_of_user.insert(user.to_owned(), phone);
            self.unsettled.entry(phone).or_insert(now);
        }
        true
    }

    /// The keys of all users who are signed in.
    pub fn users(&self) -> Vec<String> {
        self.signed_in.keys().map(|(_, user)| user.clone()).collect()
    }

    /// [`Self::set_signed_in`] has been called for all users. No step is taken before.
    pub fn confirm_users(&mut self) {
        self.has_all_users = true;
    }

    /// `None`: the watch has ended.
    pub(super) fn set_present(&mut self, watch: &SessionId, serves: Option<Assignment>, now: Timestamp) {
        if let Some(phone) = self.phone_of_watch.remove(watch) {
            // The next watch of the phone may have been read first.
            if self.present.get(&phone).is_some_and(|(present, _)| present == watch) {
                self.present.remove(&phone);
            }
            self.unsettled.entry(phone).or_insert(now);
        }
        if let Some(serves) = serves
            && let Some(phone) = serves.appearance().map(Appearance::phone_hash)
        {
            self.phone_of_watch.insert(watch.clone(), phone);
            self.present.insert(phone, (watch.clone(), serves));
            self.unsettled.entry(phone).or_insert(now);
        }
    }

    pub(super) fn ids(&self) -> Vec<SessionId> {
        self.present.values().map(|(watch, _)| watch.clone()).collect()
    }

    /// A step is returned again until [`Self::set_present`] shows that it is done. At most `begin_max` watches begin, and
    /// only at phones that have needed one since `since`. `holder_of` returns the user who has claimed a station.
    pub(super) fn steps(
        &mut self,
        mut begin_max: usize,
        since: Timestamp,
        now: Timestamp,
        holder_of: impl Fn(&Appearance) -> Option<Arc<str>>,
    ) -> Vec<Step> {
        let mut steps = Vec::new();
        if !self.has_all_users {
            return steps;
        }
        self.unsettled.retain(|phone, unsettled_at| {
            let present = self.present.get(phone);
            if present.is_none() && (begin_max == 0 || *unsettled_at > since) {
                return true;
            }
            let users = self.signed_in.range((*phone, String::new())..).take_while(|((other, _), _)| other == phone);
            let users = Vec::from_iter(users.map(|(_, user)| user));
            let may_claim =
                |user: &&&SignedIn| holder_of(&user.phone).is_none_or(|one| one.eq_ignore_ascii_case(&user.phone.sip));
            let first = users.iter().filter(may_claim).min_by_key(|user| Reverse(user.shift));
            let needed = match (first, self.followed.get(phone)) {
                (Some(user), _) => Assignment::SignedIn(user.phone.clone()),
                (None, Some(followed)) => Assignment::Watched(followed.clone()),
                (None, None) => Assignment::Unwanted,
            };

            match present {
                Some((_, Assignment::Lent(_, until))) if *until > now && first.is_none() => {}
                Some((watch, serves)) if *serves != needed => steps.push(Step::Assign(watch.clone(), needed)),
                None if needed != Assignment::Unwanted => {
                    begin_max -= 1;
                    steps.push(Step::Begin(needed));
                }
                // The phone leaves the list, unless a user waits until a Lync client has left it.
                _ => return first.is_none() && !users.is_empty(),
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
    use lyncpin_core::session::control::Assignment::{Lent, Unwanted, Watched};

    use super::*;

    const NOW: Timestamp = Timestamp(10);

    fn phone(user: &str, line: u32, device: &str) -> Appearance {
        Appearance::new(format!("sip:{user}@contoso.com"), format!("tel:+1425555{line}"), device)
    }

    fn sign_in(watches: &mut Watches, phone: &Appearance, shift: u64) {
        watches.set_signed_in(&phone.sip, Some(SignedIn { phone: phone.clone(), shift: Some(shift) }), NOW);
    }

    /// The steps while `holder` has claimed the station.
    fn steps(watches: &mut Watches, holder: Option<&Appearance>) -> Vec<Step> {
        watches.steps(1, NOW, NOW, |_| holder.map(|holder| holder.sip.as_str().into()))
    }

    #[test]
    fn one_watch_serves_the_journal_and_the_page() {
        let (alice, watch) = (phone("alice", 5101, "5101"), SessionId::new("watch-1"));
        let assign = |assignment| [Step::Assign(watch.clone(), assignment)];
        let mut watches = Watches::default();
        watches.follow([(alice.phone_hash(), alice.clone())].into(), NOW);
        assert_eq!(steps(&mut watches, None), [], "not all users are known");
        watches.confirm_users();
        assert!(
            watches.steps(0, NOW, NOW, |_| None).is_empty() && watches.steps(1, Timestamp(9), NOW, |_| None).is_empty()
        );
        assert_eq!(steps(&mut watches, None), [Step::Begin(Watched(alice.clone()))]);
        watches.set_present(&watch, Some(Watched(alice.clone())), NOW);
        assert_eq!(steps(&mut watches, None), []);

        sign_in(&mut watches, &alice, 0);
        assert_eq!(steps(&mut watches, None), assign(Assignment::SignedIn(alice.clone())));
        watches.set_present(&watch, Some(Assignment::SignedIn(alice.clone())), NOW);
        assert_eq!(steps(&mut watches, Some(&alice)), []);
        watches.set_signed_in(&alice.sip, None, NOW);
        assert_eq!(steps(&mut watches, Some(&alice)), assign(Watched(alice.clone())));
        watches.follow(Phones::new(), NOW);
        assert_eq!(steps(&mut watches, Some(&alice)), assign(Unwanted));
        watches.set_present(&watch, None, NOW);
        assert!(steps(&mut watches, None).is_empty() && watches.unsettled.is_empty());
    }

    #[test]
    fn a_shared_phone_stays_with_its_holder_and_then_goes_to_the_last_shift() {
        let [alice, bob, carol] = ["alice", "bob", "carol"].map(|user| phone(user, 5101, "5101"));
        let mut watches = Watches::default();
        watches.confirm_users();
        sign_in(&mut watches, &alice, 1);
        sign_in(&mut watches, &bob, 2);
        assert_eq!(steps(&mut watches, Some(&carol)), [], "she has it in Lync");
        assert_eq!(steps(&mut watches, Some(&alice)), [Step::Begin(Assignment::SignedIn(alice.clone()))]);
        assert_eq!(steps(&mut watches, None), [Step::Begin(Assignment::SignedIn(bob))]);
    }

    #[test]
    fn a_loan_lasts_until_its_time() {
        let (alice, watch) = (phone("alice", 5101, "5101"), SessionId::new("watch-1"));
        let mut watches = Watches::default();
        watches.confirm_users();
        watches.set_present(&watch, Some(Lent(alice.clone(), Timestamp(20))), NOW);
        assert_eq!(steps(&mut watches, Some(&alice)), []);
        assert_eq!(watches.steps(1, NOW, Timestamp(20), |_| None), [Step::Assign(watch, Unwanted)]);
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
