//! Decides who owes a lost caller a call-back, and how long its record is kept.
//!
//! An outside caller who did not reach the person or team that they were last sent to gets one, for that person or team.
//! The front desk shares those of groups, queues and its own numbers. A caller without a number is only a missed call.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_config::cti::EVERYONE;
use lyncpin_config::{CallRecords, Config};
use lyncpin_core::call_records::call_back::{CORRECTION_MS, CallBack, Owner, Shortlist};
use lyncpin_core::call_records::call_journal::CallResult;
use lyncpin_core::numbers::device::is_same_number;
use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_profile::UserProfile;

use super::privacy::Privacy;
use super::writer::AT_ONCE;
use super::{CALL_BACKS, CallFeed, PhoneCall};
use crate::actor::user_profile;
use crate::runtime;
use crate::store::site::{Edit, EditError};

/// Open call-backs of a queue, of the front desk, and of all people together who have never used the phone page.
const SHARED_MAX: usize = 20_000;

/// The facts of a whole call whose caller has reached no person.
#[derive(Clone, Debug, Default)]
pub(crate) struct LostCall {
    /// The call, with the caller as its party.
    pub call: PhoneCall,
    /// The users to whom the caller was sent since the last answer.
    pub users: Vec<String>,
    pub system: Option<String>,
    /// The caller has given up in the queue `call.group`.
    pub is_in_queue: bool,
    /// The caller is no colleague.
    pub is_external: bool,
}

/// The calls whose call-backs the front desk shares.
#[derive(Default)]
pub(super) struct FrontDeskScope {
    has_groups: bool,
    numbers: Vec<String>,
}

impl FrontDeskScope {
    pub fn from_config(config: &Config) -> Self {
        if config.phone_page.callers_shown_to.iter().all(|user| user == EVERYONE) {
            return Self::default();
        }
        Self { has_groups: config.watches_all_phones(), numbers: config.phone_page.front_desk_numbers.clone() }
    }

    fn includes(&self, call: &PhoneCall) -> bool {
        (self.has_groups && !call.group.is_empty()) || self.numbers.iter().any(|number| is_called(number, call))
    }
}

/// Whether the call was for this entry of `front_desk_numbers`.
fn is_called(number: &str, call: &PhoneCall) -> bool {
    if number == EVERYONE || number == call.group {
        return true;
    }
    // A national number is the end of its E.164 form.
    if number.starts_with('0') && is_same_number(&format!("tel:{number}"), &call.called) {
        return true;
    }
    let mut parts = call.called.trim_start_matches("tel:").split(';');
    parts.any(|part| part.trim_start_matches("ext=") == number)
}

/// The key of a call-back's record.
pub fn call_back_key(call: &PhoneCall) -> Arc<str> {
    format!("{CALL_BACKS}{}", call.key).into()
}

/// Whether the site's privacy setting allows new call-backs.
pub fn accepts_call_backs(feed: &CallFeed) -> bool {
    feed.privacy.accepts_call_backs
}

/// An open call-back for this call, without owners.
pub fn new_call_back(feed: &CallFeed, call: PhoneCall) -> CallBack {
    CallBack { call, days_max: Some(feed.privacy.days_max), ..CallBack::default() }
}

/// Applies the site's privacy setting, but keeps the number while it may be needed. False: the record must go.
pub fn keep_call_back(feed: &CallFeed, call_back: &mut CallBack) -> bool {
    let now = feed.clock.now();
    if call_back.is_pending() || now.0.saturating_sub(call_back.last_ms()) < CORRECTION_MS {
        let days_max = feed.privacy.days_max.max(call_back.days_max.unwrap_or(0));
        return !Privacy { days_max, ..feed.privacy }.has_expired(call_back.call.last_ms(), now);
    }
    if feed.list() == CallRecords::Masked {
        call_back.closed_by = Some(String::new());
        call_back.settler = None;
        (call_back.message, call_back.missed_mail) = (None, None);
    }
    feed.privacy.keep(&mut call_back.call, now)
}

/// Takes the proposed call-back out of a completed call. A slow link cannot ask a caller who has left whether their number
/// may be shown. Then the number counts that the other node's link has seen at a phone.
pub(super) fn take_call_back(completed: &mut PhoneCall) -> Option<CallBack> {
    let mut call_back = *completed.whole.as_mut()?.call_back.take()?;
    call_back.call.ended_ms = call_back.call.ended_ms.or(completed.ended_ms);
    let has_phone_shown_caller = completed.changes() > 0 && completed.answered_ms.is_none() && !completed.is_outgoing;
    if call_back.call.number.is_empty() && has_phone_shown_caller {
        call_back.call.number.clone_from(&completed.number);
        call_back.call.name.clone_from(&completed.name);
    }
    if call_back.call.number.is_empty() {
        return None;
    }
    Some(call_back)
}

impl CallFeed {
    /// `None`: the caller is owed no call-back.
    pub(crate) fn call_back(&self, lost: LostCall) -> Option<CallBack> {
        if lost.call.number.is_empty() {
            return None;
        }
        self.propose_call_back(lost)
    }

    /// The same for a link that may lack the caller's number. [`take_call_back`] decides.
    pub(crate) fn propose_call_back(&self, lost: LostCall) -> Option<CallBack> {
        if !self.has_page || !accepts_call_backs(self) {
            return None;
        }
        let owed_by = self.team(&lost);
        if owed_by.is_empty() {
            return None;
        }

        let accounts = self.domain_accounts(&lost.users);
        let result =
            if lost.call.result == Some(CallResult::Unknown) { CallResult::Unknown } else { CallResult::Missed };
        let call = PhoneCall {
            id: lost.call.key.clone(),
            users: Vec::new(),
            people: Vec::new(),
            is_outgoing: false,
            answered_ms: None,
            answered_by: String::new(),
            result: Some(result),
            whole: None,
            ..lost.call
        };
        let call_back = CallBack { owed_by, accounts, ..new_call_back(self, call) };
        let is_mail_due = self.mails_missed_calls && lost.is_external && call_back.only_person().is_some();
        Some(CallBack { is_mail_due, ..call_back })
    }

    fn team(&self, lost: &LostCall) -> Vec<Owner> {
        let mut team = Vec::new();
        if let Some(person_at) = self.person_at.get() {
            for user in &lost.users {
                team.extend(person_at(&Address::of(user)).map(Owner::Person));
            }
        }
        if lost.is_in_queue {
            team.push(Owner::Queue { system: lost.system.clone(), name: lost.call.group.clone() });
        } else if lost.is_external && self.front_desk.includes(&lost.call) {
            team.push(Owner::FrontDesk);
        }
        team.sort();
        team.dedup();
        team
    }

    /// The domain accounts that hold these users' addresses, each with its person.
    fn domain_accounts(&self, users: &[String]) -> BTreeMap<String, PersonId> {
        let mut accounts = BTreeMap::new();
        let Some(person_at) = self.person_at.get() else { return accounts };
        for user in users {
            let Ok(Some(stored)) = self.records.load::<UserProfile>(&user_profile::key(user)) else { continue };
            if let Some(account) = stored.value.domain_owner()
                && let Some(person) = person_at(&Address::of(user))
                && stored.value.person.as_ref().is_none_or(|named| *named == person)
            {
                accounts.insert(account.to_owned(), person);
            }
        }
        accounts
    }

    /// Applies the privacy setting and the owners' limits to the stored call-backs.
    pub(super) async fn tidy_call_backs(self: &Arc<Self>) -> Result<(), EditError<!>> {
        let feed = self.clone();
        let untidy = runtime::run_blocking(move || feed.untidy_call_backs()).await;
        let decide = |key: &str, stored: Option<&CallBack>| {
            let Some(mut call_back) = stored.cloned() else { return Ok(Edit::Keep) };
            let has_room = untidy[key];
            Ok(if has_room && keep_call_back(self, &mut call_back) { Edit::Put(call_back) } else { Edit::Remove })
        };
        let keys: Vec<Arc<str>> = untidy.keys().cloned().collect();
        for some in keys.chunks(AT_ONCE) {
            self.records.edit_all(some, decide).await?;
        }
        Ok(())
    }

    /// The keys of the records that must change, and for each whether one of its owners has room for it.
    fn untidy_call_backs(&self) -> BTreeMap<Arc<str>, bool> {
        let mut untidy = BTreeMap::new();
        let mut pending = Vec::new();
        for stored in self.records.load_partial::<CallBack, CallBack>(CALL_BACKS).flatten() {
            let mut tidy = stored.value.clone();
            if !keep_call_back(self, &mut tidy) || tidy != stored.value {
                untidy.insert(stored.key, true);
            } else if tidy.is_pending() {
                let rank = (tidy.message.is_none(), Reverse(tidy.call.started_ms));
                pending.push((rank, stored.key, tidy.caller().to_owned(), tidy.owed_by));
            }
        }

        // Messages get the room first, and then the newest calls.
        pending.sort();
        let mut room = Room::default();
        for stored in self.records.load_partial::<UserProfile, UserProfile>(user_profile::PREFIX).flatten() {
            if let Some(person) = stored.value.person {
                room.of_page_users.insert(person, Shortlist::default());
            }
        }
        for (_, key, number, owners) in pending {
            let mut has_room = false;
            // The call-back counts for each of its owners, so this loop does not stop at the first.
            for owner in owners {
                has_room |= room.admit(owner, &number);
            }
            if !has_room {
                untidy.insert(key, false);
            }
        }
        untidy
    }
}

/// Counts the open call-backs of each owner, from the newest to the oldest.
#[derive(Default)]
struct Room {
    of_page_users: BTreeMap<PersonId, Shortlist>,
    of_other_people: usize,
    of_teams: BTreeMap<Owner, usize>,
}

impl Room {
    fn admit(&mut self, owner: Owner, number: &str) -> bool {
        let count = match owner {
            Owner::Person(person) => match self.of_page_users.get_mut(&person) {
                Some(list) => return list.admit(number),
                None => &mut self.of_other_people,
            },
            team => self.of_teams.entry(team).or_default(),
        };
        *count += 1;
        *count <= SHARED_MAX
    }
}

#[cfg(test)]
pub(super) mod tests {
    use lyncpin_config::examine;
    use lyncpin_core::call_records::call_journal::{OpenCall, PartyChange, Source, Whole};

    use super::*;
    use crate::calls::writer::{Update, journal_key};
    use crate::clock::Clock;
    use crate::store::{MemoryStore, Records};

    const FRONT_DESK: &str = "callers_shown_to = ['desk@contoso.com']\nfront_desk_numbers = ['all']";

    pub async fn feed(page: &str, list: &str) -> Arc<CallFeed> {
        feed_with(page, &format!("list = '{list}'")).await
    }

    async fn feed_with(page: &str, more: &str) -> Arc<CallFeed> {
        let records = Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap();
        let text = format!("[phone_page]\nlisten = ['tcp://127.0.0.1:8081']\n{page}\n[calls]\nwatch = true\n{more}");
        CallFeed::new(records, Clock::start(), &examine(&text).config)
    }

    fn lost(number: &str) -> LostCall {
        let call = PhoneCall { number: number.into(), group: "600".into(), ..PhoneCall::default() };
        LostCall { call, is_external: true, ..LostCall::default() }
    }

    #[test]
    fn a_call_back_without_a_number_gets_the_one_that_a_phone_has_shown() {
        let shown = Some(PartyChange { count: 1, at_ms: 0 });
        for (number, change, wanted) in
            [("tel:5102", shown, Some("tel:5102")), ("tel:5102", None, None), ("", shown, None)]
        {
            let whole = Some(Whole { call_back: Some(Box::default()), ..Whole::default() });
            let mut completed = PhoneCall { number: number.to_owned(), change, whole, ..PhoneCall::default() };
            assert_eq!(take_call_back(&mut completed).map(|taken| taken.call.number).as_deref(), wanted);
        }
    }

    #[tokio::test]
    async fn a_restarted_node_that_reports_the_end_first_loses_no_call_back() {
        for is_restarted in [true, false] {
            let feed = feed(FRONT_DESK, "full").await;
            let now_ms = Some(feed.clock.now().0);
            let owed = feed.call_back(lost("tel:5102")).unwrap();
            let key = call_back_key(&owed.call);
            for (is_partial, ended_ms, call_back) in
                [(false, None, None), (is_restarted, now_ms, None), (false, now_ms, Some(Box::new(owed)))]
            {
                let whole = Some(Whole { call_back, ..Whole::default() });
                let call = PhoneCall { answered_ms: now_ms, ended_ms, whole, ..PhoneCall::default() };
                let report =
                    OpenCall { call, source: Some(Source { system: None, is_partial }), ..OpenCall::default() };
                feed.write(&[(journal_key(1), Update::Merge(report))]).await;
            }
            assert_eq!(feed.records.store().read(&key).is_some(), is_restarted);
        }
    }

    #[tokio::test]
    async fn nothing_is_stored_without_a_front_desk_a_list_or_a_number() {
        assert_eq!(feed("", "full").await.call_back(lost("tel:5102")), None);
        assert_eq!(feed(FRONT_DESK, "off").await.call_back(lost("tel:5102")), None);
        assert_eq!(feed(FRONT_DESK, "full").await.call_back(lost("")), None);
    }

    #[tokio::test]
    async fn a_masked_list_keeps_the_number_only_while_it_may_be_needed() {
        let feed = feed(FRONT_DESK, "masked").await;
        let now_ms = feed.clock.now().0;
        let mut call_back = feed.call_back(lost("tel:5102")).unwrap();
        call_back.call.started_ms = now_ms - 2 * CORRECTION_MS;
        call_back.message = Some(Box::default());
        for (closed_ms, number) in
            [(None, "tel:5102"), (Some(now_ms), "tel:5102"), (Some(now_ms - CORRECTION_MS), "xx02")]
        {
            call_back.closed_ms = closed_ms;
            call_back.closed_by = closed_ms.map(|_| "Bob".to_owned());
            assert!(keep_call_back(&feed, &mut call_back));
            assert_eq!((call_back.call.number.as_str(), call_back.message.is_some()), (number, number == "tel:5102"));
        }
    }

    #[tokio::test]
    async fn a_site_without_a_history_keeps_a_call_back_only_while_it_may_be_needed() {
        for history in ["[history]\ndays_max = 0", "[history]\ncalls = 'off'"] {
            let feed = feed_with(FRONT_DESK, history).await;
            let now_ms = feed.clock.now().0;
            let mut call_back = feed.call_back(lost("tel:5102")).unwrap();
            call_back.call.started_ms = now_ms - 2 * CORRECTION_MS;
            for (closed_ms, is_kept) in [(None, true), (Some(now_ms), true), (Some(now_ms - CORRECTION_MS), false)] {
                call_back.closed_ms = closed_ms;
                call_back.closed_by = closed_ms.map(|_| "Bob".to_owned());
                assert_eq!(keep_call_back(&feed, &mut call_back), is_kept, "{history}");
            }
        }
    }

    #[tokio::test]
    async fn no_later_setting_ends_an_open_call_back_before_its_age() {
        const DAY_MS: u64 = 24 * 3_600_000;
        let mut call_back = feed(FRONT_DESK, "full").await.call_back(lost("tel:5102")).unwrap();
        for setting in ["list = 'off'", "days_max = 1"] {
            let feed = feed_with(FRONT_DESK, setting).await;
            for (days, is_kept) in [(29, true), (31, false)] {
                call_back.call.started_ms = feed.clock.now().0 - days * DAY_MS;
                assert_eq!(keep_call_back(&feed, &mut call_back), is_kept, "{setting} after {days} days");
            }
        }
    }

    #[test]
    fn a_chosen_number_matches_no_other_line() {
        let call = PhoneCall { called: "tel:+49891235100;ext=5100".into(), ..PhoneCall::default() };
        for number in ["+49891235100", "0891235100", "5100", "all"] {
            assert!(is_called(number, &call), "{number}");
        }
        for number in ["+4989123510", "0891235101", "100", "0"] {
            assert!(!is_called(number, &call), "{number}");
        }
    }
}
