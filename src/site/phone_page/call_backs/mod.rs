//! Call-backs: a missed call stays open until its person or team talks to the caller, or presses Done.
//!
//! A person's own ones are in the person's record, where older versions read them too. A team's is a record of its own,
//! which is created in the commit that ends its call. Both nodes settle them, so each step can be repeated.

mod index;

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_admin::{PhoneError, TroubleView};
use lyncpin_cluster::backoff::Backoff;
use lyncpin_node::actor::personal_phone::key;
use lyncpin_node::calls::{CALL_BACKS, CallEvent, Stage};
use lyncpin_node::runtime::{polls, run_blocking, spawn_task};
use lyncpin_node::store::changes::Changed;
use lyncpin_node::store::site::Edit;
use lyncpin_proto::alert_name::AlertName;
use lyncpin_proto::machine::call_back::{CallBack, Owner};
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::personal_phone::{MissedCall, PersonalPhone};
use tokio::time::sleep;
use tracing::warn;

pub(super) use self::index::TeamCallBacks;
use super::recent::{Row, SAME_END_MS, may_be_missed};
use super::{PhonePage, not_stored};

/// As often as a link reads its queues.
const MEMBERS_EVERY: Duration = Duration::from_secs(1);
const RETRY: Backoff = Backoff { first_ms: 250, ceiling_ms: 4_000 };
/// Together they take longer than an election.
const ATTEMPTS_MAX: u32 = 10;

/// The missed calls that a conversation or the button Done settles.
#[derive(Clone, Default)]
pub(super) struct Settlement {
    /// All numbers of the caller.
    pub numbers: Vec<String>,
    /// A call that began later stays open.
    pub until_ms: u64,
    /// The queue or group through which the caller has now got an answer.
    pub group: Option<String>,
}

impl PhonePage {
    /// The call-backs of this person's teams.
    pub(super) fn team_call_backs(&self, user: &str, record: &PersonalPhone) -> Vec<Arc<CallBack>> {
        let owners = self.owners_for(user);
        let mut all = self.call_backs.lock().of(&owners);
        let is_shown = |one: &CallBack| {
            let is_lasting = |owner: &Owner| !matches!(owner, Owner::Person(_)) && owners.contains(owner);
            let is_open = one.settled_by.is_none();
            if record.marks.is_of_former_holder {
                return is_open && one.owed_by.iter().any(is_lasting);
            }
            is_open || one.call.last_ms() > record.marks.cleared_ms
        };
        all.retain(|one| is_shown(one) && !self.node.call_feed.has_expired(one.call.last_ms()));
        all
    }

    /// Only the administrator can decide who sees the customers that belong to no team.
    pub(super) fn unseen_call_backs(&self) -> Option<TroubleView> {
        let has_front_desk =
            self.caller_rights.front_desk.iter().any(|key| self.node.records.store().read(key).is_some());
        let newest_ms = self.call_backs.lock().newest_open_ms(&Owner::FrontDesk)?;
        (!has_front_desk && !self.node.call_feed.has_expired(newest_ms)).then(|| TroubleView {
            what: AlertName::CallBacksUnseen.into(),
            says: "callers have reached no phone, and no front desk sees their call-backs".to_owned(),
            remedy: "enter a person who uses the phone page in \"Who sees the callers of others\", under Settings > \
                     Phone page; see docs/features/front-desk.md"
                .to_owned(),
        })
    }

    fn owners_for(&self, user: &str) -> Vec<Owner> {
        let holder = self.people.register.address_record(&Address::of(user)).holder;
        let ids = holder.aliases.into_iter().chain([holder.id]).map(Owner::Person);
        let queues = self.queue_members.lock().get(&key(user)).cloned().unwrap_or_default();
        ids.chain(queues).chain(self.caller_rights.is_front_desk(user).then_some(Owner::FrontDesk)).collect()
    }

    /// Stores what an event means for the call-backs of its users.
    pub(super) fn note_for_call_backs(&self, event: &CallEvent) {
        let call = &event.call;
        let is_talking = matches!(event.stage, Stage::Answered | Stage::Changed) && call.answered_ms.is_some();
        if !is_talking && event.stage != Stage::Ended {
            return;
        }
        let mut settlement = Settlement { until_ms: event.at_ms(), ..Settlement::default() };
        if is_talking && !call.number.is_empty() {
            settlement.numbers = self.numbers_of_party(&call.number);
            settlement.group = Some(call.group.clone()).filter(|group| !group.is_empty() && !call.is_outgoing);
        }
        let is_awaited = settlement.numbers.iter().any(|number| !self.call_backs.lock().open_for(number).is_empty());
        for user in call.users.iter().filter(|user| is_awaited || self.has_record(user)) {
            let (itself, user, settlement) = (self.itself.clone(), user.clone(), settlement.clone());
            spawn_task(async move {
                for attempt in 1..=ATTEMPTS_MAX {
                    let Some(phones) = itself.upgrade() else { return };
                    match phones.settle_call_backs(&user, &settlement).await {
                        Ok(()) => return,
                        Err(error) if attempt == ATTEMPTS_MAX => warn!(user, reason = %error, "a call-back stays open"),
                        Err(_) => drop(phones),
                    }
                    sleep(RETRY.delay(attempt)).await;
                }
            });
        }
    }

    /// This number, and those that only its contact has. A company's switchboard may have been another caller.
    fn numbers_of_party(&self, number: &str) -> Vec<String> {
        let book = self.users.phone_book_at_hand();
        let contact = book.contact_of(number);
        let others = contact.iter().flat_map(|contact| &contact.numbers);
        let own = others.filter(|other| *other != number && book.contact_of(other) == contact);
        own.cloned().chain([number.to_owned()]).collect()
    }

    pub(super) async fn settle_call_backs(&self, user: &str, settlement: &Settlement) -> Result<(), PhoneError> {
        let open = Vec::from_iter(settlement.numbers.iter().flat_map(|number| self.call_backs.lock().open_for(number)));
        for (key, call_back) in open.iter().filter(|(_, one)| one.call.started_ms <= settlement.until_ms) {
            let is_own = self.owners_for(user).iter().any(|owner| call_back.owed_by.contains(owner));
            if is_own || settlement.group.as_ref() == Some(&call_back.call.group) {
                self.settle_for_team(key, call_back, user).await?;
            }
        }
        self.change_if_needed(user, |record| self.store_own_call_backs(user, record, settlement)).await
    }

    /// The people's own entries come first, so that the call-back stays open after an interruption.
    async fn settle_for_team(&self, key: &str, call_back: &CallBack, user: &str) -> Result<(), PhoneError> {
        for owner in &call_back.owed_by {
            if let Owner::Person(person) = owner
                && let Some(address) = self.people.register.address_of(person)
            {
                let is_its = |call: &MissedCall| call_back.includes(&call.number, call.at_ms);
                self.change_if_needed(&address.sip(), |record| record.settle(is_its)).await?;
            }
        }
        let line = || self.own_phone(user).map(|phone| phone.line).unwrap_or_default();
        let name = Some(self.name_of(user)).filter(|name| !name.is_empty()).unwrap_or_else(line);
        let settle = |stored: Option<&CallBack>| {
            let open = stored.filter(|stored| stored.settled_by.is_none()).cloned();
            let settled = open.map(|open| CallBack { settled_by: Some(name.clone()), ..open });
            Ok::<_, Infallible>(settled.map_or(Edit::Keep, Edit::Put))
        };
        self.node.records.edit(key, settle).await.map_err(not_stored)
    }

    /// Also stores what only the journal shows, because its calls will leave it: a call that was missed while the person
    /// was signed out, or a conversation that no node has noted.
    fn store_own_call_backs(&self, user: &str, record: &mut PersonalPhone, settlement: &Settlement) {
        let now_ms = self.node.clock.now().0;
        for Row { call, entry_ms, is_seen, is_pending, .. } in self.recent_rows(user, record) {
            let is_meant = settlement.numbers.contains(&call.number) && call.started_ms <= settlement.until_ms;
            // Until then, the person's client may still add the call, or mark it as declined.
            let is_final = is_meant || now_ms.saturating_sub(call.last_ms()) > SAME_END_MS;
            let is_in_journal = may_be_missed(&call) && !call.users.is_empty();
            let at_ms = entry_ms.unwrap_or(call.last_ms());
            if is_in_journal && is_pending && call.has_origin {
                let since_ms = record.marks.has_origin_since_ms.get_or_insert(at_ms);
                *since_ms = at_ms.min(*since_ms);
            }
            if entry_ms.is_none() && is_pending && is_final && is_in_journal {
                let id = if call.leg.is_empty() { call.pbx_id } else { call.leg };
                record.add_missed(MissedCall { id, number: call.number.clone(), at_ms, is_seen });
            }
            if (is_meant && is_pending) || (entry_ms.is_some() && !is_pending) {
                record.settle(|entry| entry.at_ms == at_ms && entry.number == call.number);
            }
        }
        record.missed.retain(|entry| !self.node.call_feed.has_expired(entry.at_ms));
    }

    fn has_record(&self, user: &str) -> bool {
        self.node.records.store().read(&key(user)).is_some()
    }

    /// Needs no quorum if nothing changes. A person who has never used the page gets no record.
    async fn change_if_needed(&self, user: &str, change: impl Fn(&mut PersonalPhone) + Sync) -> Result<(), PhoneError> {
        let before = self.record(user);
        let mut after = before.clone();
        if before != PersonalPhone::default() {
            change(&mut after);
        }
        if after == before { Ok(()) } else { self.change_record(user, change).await }
    }

    /// Follows the records of the teams. Returns when the store is closed.
    pub(super) async fn follow_call_backs(&self) {
        let mut changes = self.node.records.follow(CALL_BACKS);
        let mut next = Some(Changed::All);
        while let Some(changed) = next {
            match changed {
                Changed::Put(key) | Changed::Deleted(key) => {
                    let stored = self.node.records.load::<CallBack>(&key).ok().flatten();
                    let owners = self.call_backs.lock().replace(&key, stored.map(|stored| stored.value));
                    let keys = BTreeSet::from_iter(owners.iter().flat_map(|owner| self.keys_of_people(owner)));
                    keys.iter().for_each(|key| self.changed(Some(key)));
                }
                Changed::All => {
                    let records = self.node.records.clone();
                    let index = run_blocking(move || {
                        let mut index = TeamCallBacks::default();
                        for stored in records.load_all::<CallBack>(CALL_BACKS).flatten() {
                            index.replace(&stored.key, Some(stored.value));
                        }
                        index
                    });
                    let index = index.await;
                    *self.call_backs.lock() = index;
                    self.changed(None);
                }
            }
            next = changes.next().await;
        }
    }

    fn keys_of_people(&self, owner: &Owner) -> Vec<String> {
        match owner {
            Owner::Person(person) => {
                self.people.register.address_of(person).iter().map(|one| key(one.as_str())).collect()
            }
            Owner::Queue { .. } => {
                let members = self.queue_members.lock();
                members.iter().filter(|(_, queues)| queues.contains(owner)).map(|(key, _)| key.clone()).collect()
            }
            Owner::FrontDesk => self.caller_rights.front_desk.iter().cloned().collect(),
        }
    }

    /// Shows a queue's call-backs to each person who logs in to it.
    pub(super) async fn follow_queue_members(&self) -> Infallible {
        loop {
            let now = self.queues_by_member();
            let before = std::mem::replace(&mut *self.queue_members.lock(), now.clone());
            for key in now.keys().chain(before.keys()).filter(|key| now.get(*key) != before.get(*key)) {
                self.changed(Some(key));
            }
            polls::pause(MEMBERS_EVERY).await;
        }
    }
}
