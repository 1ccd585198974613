//! Shows each person the call-backs of that person's teams. `call_records::call_back` describes the record.

mod close;
mod index;
mod message;
mod missed_mail;
mod unattended;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_core::call_records::call_back::{CallBack, Owner};
use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_node::actor::user_profile::key;
use lyncpin_node::calls::{CALL_BACKS, call_back_key, keep_call_back};
use lyncpin_node::history::{Entry, Kind};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::changes::Changed;
use lyncpin_people::accounts::phone_problem::PhoneError;
use lyncpin_people::registry::undo::DisputedCalls;
use lyncpin_people::registry::{People, records};
use lyncpin_protocol::text::counted;
use parking_lot::Mutex;
use tokio::time::sleep;

pub(super) use self::close::Conversations;
pub(super) use self::index::CallBackIndex;
pub(super) use self::message::{CallBackRequest, RecipientView, one_line};
use crate::PhonePage;

/// As often as a link reads its queues.
const MEMBERS_EVERY: Duration = Duration::from_secs(1);
/// Least interval between two searches for removed people.
const REMOVALS_GAP: Duration = Duration::from_secs(2);
/// Records in one change.
const BATCH: usize = 64;

/// The teams that one person is in now.
pub(super) struct Teams {
    owners: Vec<Owner>,
    /// Earlier calls at the person's phone were for another account.
    own_since_ms: u64,
    /// The person's domain account, which may have brought earlier calls from another address.
    account: Option<String>,
    disputed: DisputedCalls,
    /// The keys of the [`unattended`] call-backs.
    unattended: Arc<BTreeSet<Arc<str>>>,
}

impl Teams {
    pub fn owe(&self, call_back: &CallBack) -> bool {
        !self.reasons(call_back).is_empty()
    }

    /// The owners as which the person owes this call-back.
    fn reasons(&self, call_back: &CallBack) -> BTreeSet<Owner> {
        let mut owners: BTreeSet<Owner> = call_back.owed_by.iter().cloned().collect();
        if self.unattended.contains(&call_back_key(&call_back.call)) {
            owners.insert(Owner::FrontDesk);
            owners.extend(call_back.sender().cloned().map(Owner::Person));
        }
        owners.retain(|owner| self.owe_as(owner, call_back));
        owners
    }

    /// Whether the person owes this call-back, or has taken its message.
    fn see(&self, call_back: &CallBack) -> bool {
        let is_sender = |sender: &PersonId| self.owe_as(&Owner::Person(sender.clone()), call_back);
        self.owe(call_back) || call_back.sender().is_some_and(is_sender)
    }

    /// Whether the person has this call-back only as the front desk.
    pub fn owe_as_front_desk(&self, call_back: &CallBack) -> bool {
        self.reasons(call_back).into_iter().eq([Owner::FrontDesk])
    }

    fn owe_as(&self, owner: &Owner, call_back: &CallBack) -> bool {
        if !self.owners.contains(owner) {
            return false;
        }
        let Owner::Person(person) = owner else { return true };
        if self.disputed.withholds(call_back.call.started_ms, &people_in(call_back)) {
            return false;
        }
        let is_of_own_account = self.account.as_ref().is_some_and(|id| call_back.accounts.get(id) == Some(person));
        is_of_own_account || call_back.call.last_ms() >= self.own_since_ms
    }
}

/// The call-backs that name a person who has been removed.
fn naming_removed_people(people: &People, mut call_backs: Vec<Arc<CallBack>>) -> Vec<Arc<CallBack>> {
    let left = people.tracker.left_addresses();
    let may_be_removed = |person: &&PersonId| person.generation > 0 || left.contains(&person.first_address);
    let named = call_backs.iter().flat_map(|one| people_in(one));
    let mut removed: BTreeSet<PersonId> = named.filter(may_be_removed).cloned().collect();
    removed.retain(|person| people.registry.is_forgotten(person));
    call_backs.retain(|one| !removed.is_empty() && people_in(one).into_iter().any(|person| removed.contains(person)));
    call_backs
}

fn people_in(call_back: &CallBack) -> Vec<&PersonId> {
    let mut people = Vec::from_iter(&call_back.settler);
    people.extend(call_back.sender());
    for owner in &call_back.owed_by {
        if let Owner::Person(person) = owner {
            people.push(person);
        }
    }
    people
}

impl PhonePage {
    pub(super) fn teams_of(&self, user: &str) -> Teams {
        let person = self.people.registry.address_record(&Address::of(user)).person;
        let mut owners: Vec<Owner> = person.aliases.into_iter().chain([person.id]).map(Owner::Person).collect();
        owners.extend(self.queue_members.lock().get(&key(user)).cloned().unwrap_or_default());
        if self.is_front_desk(user) {
            owners.push(Owner::FrontDesk);
            owners.extend(self.call_backs.lock().queues());
        }
        let record = self.record(user);
        let marks = &record.marks;
        let own_since_ms = if marks.is_of_former_owner { u64::MAX } else { marks.owner_since_ms.unwrap_or(0) };
        let account = record.domain_owner().map(str::to_owned);
        let unattended = self.call_backs.lock().unattended();
        Teams { owners, own_since_ms, account, disputed: person.disputed, unattended }
    }

    /// The open call-backs and messages of these teams, and those that were closed after the list was cleared.
    pub(super) fn listed_call_backs(&self, teams: &Teams, cleared_ms: u64) -> Vec<CallBack> {
        let newest = self.call_backs.lock().newest_of(&teams.owners);
        let mut listed = Vec::new();
        for stored in newest {
            let mut call_back = Arc::unwrap_or_clone(stored);
            let is_cleared = !call_back.is_pending() && call_back.last_ms() <= cleared_ms;
            if !is_cleared && teams.see(&call_back) && keep_call_back(&self.node.call_feed, &mut call_back) {
                listed.push(call_back);
            }
        }
        listed
    }

    /// Keeps the index and the records up to date.
    pub(super) async fn follow_call_backs(&self) {
        let mut changes = self.node.records.follow(CALL_BACKS);
        self.read_call_backs().await;
        let following = async {
            while let Some(changed) = changes.next().await {
                match changed {
                    Changed::Put(key) | Changed::Deleted(key) => self.read_call_back(&key),
                    Changed::All => self.read_call_backs().await,
                }
            }
        };
        tokio::join!(following, self.follow_removed_people(), self.follow_unattended(), self.mail_missed_calls());
    }

    fn read_call_back(&self, key: &Arc<str>) {
        let stored = self.node.records.load::<CallBack>(key).ok().flatten();
        let owners = self.call_backs.lock().replace(key, stored.as_ref().map(|stored| stored.value.clone()));
        if let Some(stored) = &stored
            && stored.value.is_pending()
        {
            self.close_if_reached(&stored.value.call);
        }
        self.show_changes(&owners);
    }

    /// Updates the pages of these owners' people.
    fn show_changes(&self, owners: &BTreeSet<Owner>) {
        for person in BTreeSet::from_iter(owners.iter().flat_map(|owner| self.keys_of_people(owner))) {
            self.changed(Some(&person));
        }
    }

    async fn read_call_backs(&self) {
        let records = self.node.records.clone();
        let index = run_blocking(move || CallBackIndex::read(&records)).await;
        *self.call_backs.lock() = index;
        self.changed(None);
    }

    /// Deletes each removed person from the call-backs, and passes the open ones on. Returns when the store is closed.
    async fn follow_removed_people(&self) {
        loop {
            // One search covers all earlier changes, so each round follows only the later ones.
            let mut changes = self.node.records.follow(records::PREFIX);
            let (people, all) = (self.people.clone(), self.call_backs.lock().all());
            let found = run_blocking(move || naming_removed_people(&people, all)).await;
            let is_done = self.remove_people_from(&found).await.is_ok();
            sleep(REMOVALS_GAP).await;
            if is_done && changes.next().await.is_none() {
                return;
            }
        }
    }

    /// The history tells the administrator of those that the front desk gets, because a site may have none.
    async fn remove_people_from(&self, call_backs: &[Arc<CallBack>]) -> Result<(), PhoneError> {
        let passed = Mutex::new(BTreeSet::new());
        let remove = |one: &mut CallBack| {
            one.remove_people(|person| self.people.registry.is_forgotten(person));
            if one.pass_on() && one.owed_by == [Owner::FrontDesk] {
                passed.lock().insert(one.call.key.clone());
            }
        };
        self.change_call_backs(call_backs, &remove).await?;

        let count = passed.into_inner().len();
        if count > 0 {
            let text = format!("passed {} of removed people to the front desk", counted(count, "open call-back"));
            self.node.history.record(if self.people.rights.front_desk().is_empty() {
                Entry::problem(Kind::Change, format!("{text}, which has no people: add one to it"))
            } else {
                Entry::new(Kind::Change, text)
            });
        }
        Ok(())
    }

    fn keys_of_people(&self, owner: &Owner) -> Vec<String> {
        match owner {
            Owner::Person(person) => match self.people.registry.address_of(person) {
                Some(address) => vec![key(address.as_str())],
                None => Vec::new(),
            },
            Owner::Queue { .. } => {
                let members = self.queue_members.lock();
                let keys = members.iter().filter(|(_, queues)| queues.contains(owner)).map(|(key, _)| key.clone());
                keys.chain(self.keys_of_people(&Owner::FrontDesk)).collect()
            }
            Owner::FrontDesk => self.people.rights.front_desk().iter().cloned().collect(),
        }
    }

    /// Shows a queue's call-backs to each person who logs in to it.
    pub(super) async fn follow_queue_members(&self) -> ! {
        loop {
            let now = self.queues_by_member();
            let before = std::mem::replace(&mut *self.queue_members.lock(), now.clone());
            for key in now.keys().chain(before.keys()) {
                if now.get(key) != before.get(key) {
                    self.changed(Some(key));
                }
            }
            polls::pause(MEMBERS_EVERY).await;
        }
    }
}
