//! Ends a person's control of a phone in Lync if the phone is, or may be, another person's.
//!
//! | the session's phone | the session |
//! |---|---|
//! | is that of a person whose page the question "same person, or successor?" closes | ends, and sign-ins are refused |
//! | is barred by the [guard](super::guard) | ends, and sign-ins are refused |
//! | is that of an address whose record is unreadable | ends, and sign-ins are refused |
//! | is now listed only for other people, or the session's line has another phone | ends |
//! | is only missing from the list, or disabled | continues until its next refresh, because a list may be incomplete |
//!
//! If a list takes the phones of most sessions, it is probably faulty, so it ends only those of removed people.
//! A session ends with a BYE to its client, which does not affect a call at the PBX.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::{Arc, Weak};
use std::time::Instant;

use lyncpin_admin::feature::{Context, Feature};
use lyncpin_node::actor::messages::SessionNotice;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::barred_phones::{Bar, BarredPhones, is_lync_session};
use lyncpin_node::actor::record;
use lyncpin_node::runtime::{polls, run_blocking};
use lyncpin_node::store::changes::Changed;
use lyncpin_node::store::{Loaded, Records, Unreadable, part_of};
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_proto::id::SessionId;
use lyncpin_proto::machine::directory::{Appearance, Directory};
use lyncpin_proto::machine::input::Retire;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::session::Session;
use tracing::{error, info, warn};

use super::guard::people_at;
use super::machine::{AddressRecord, Holder, State};
use super::register::{PREFIX, Register};
use super::{CHECK_INTERVAL, PAUSE_FACTOR, PAUSE_MAX, People};

/// Fewer sessions than this end even if they are most of the site's.
const HELD_BACK_MIN: usize = 3;
/// Further unreadable records are not logged.
const LOGGED_MAX: usize = 10;

/// The bars that the register requires.
#[derive(Default)]
pub(super) struct Bars {
    pub by_key: BTreeMap<Arc<str>, Bar>,
    /// The keys of the unreadable records that have been logged.
    logged: BTreeSet<Arc<str>>,
}

/// Applies the register and the user list to the Lync sessions of this node.
pub struct LyncAccess {
    node: Arc<Node>,
    people: Arc<People>,
}

impl Feature for LyncAccess {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![
            ChildSpec::task("barred_phones", self.clone(), Self::follow_register),
            ChildSpec::task("lync_access", self, Self::end_sessions),
        ]
    }
}

impl LyncAccess {
    pub fn new(context: &Context<'_>, people: &Arc<People>) -> Self {
        Self { node: context.node.clone(), people: people.clone() }
    }

    /// Keeps the node's barred phones current. Returns when the store is closed.
    async fn follow_register(self: Arc<Self>) {
        let records = &self.node.records;
        let mut changes = records.follow(PREFIX);
        let mut barred = Bars::default();
        let mut next = Some(Changed::All);
        while let Some(changed) = next {
            let has_changed = match changed {
                Changed::Put(key) | Changed::Deleted(key) => {
                    let before = barred.by_key.remove(&key);
                    if let Some(loaded) = records.load(&key).transpose() {
                        barred.add(loaded);
                    }
                    barred.by_key.get(&key) != before.as_ref()
                }
                Changed::All => {
                    let register = self.people.register.clone();
                    barred = run_blocking(move || barred.reloaded(&register)).await;
                    !barred.by_key.is_empty() || !BarredPhones::load(&self.node).0.is_empty()
                }
            };
            if has_changed {
                BarredPhones(barred.by_key.clone()).store(&self.node);
            }
            next = changes.next().await;
        }
    }

    /// Searches the sessions only after the barred phones or the list have changed.
    async fn end_sessions(self: Arc<Self>) -> Infallible {
        let mut searched_barred: Weak<BarredPhones> = Weak::new();
        let mut searched_list: Weak<Directory> = Weak::new();
        let mut ending: Vec<SessionId> = Vec::new();
        let mut pause = CHECK_INTERVAL;
        loop {
            polls::pause(pause).await;
            pause = CHECK_INTERVAL;
            let list = self.reviewed_list().await;
            let barred = BarredPhones::load(&self.node);
            let present_list = list.as_ref().map(Arc::downgrade).unwrap_or_default();
            if !searched_list.ptr_eq(&present_list) || !searched_barred.ptr_eq(&Arc::downgrade(&barred)) {
                searched_list = present_list;
                searched_barred = Arc::downgrade(&barred);
                let records = self.node.records.clone();
                let started_at = Instant::now();
                ending = run_blocking(move || sessions_to_end(&records, &barred, list.as_deref())).await;
                pause = (started_at.elapsed() * PAUSE_FACTOR).clamp(CHECK_INTERVAL, PAUSE_MAX);
                // A session may have begun with a newer list, so the result counts only if nothing has changed since.
                continue;
            }
            // A session of the other node stays noted, because a failover may bring it here.
            ending.retain(|id| self.node.records.owner_of(&record::key(id)).is_some());
            for id in &ending {
                if let Some(session) = self.node.routes.session(id) {
                    info!(session = %id, "ending the session, because its user no longer has access to the phone");
                    session.notify(SessionNotice::End(Retire::Closed));
                }
            }
        }
    }

    /// The list with which users sign in. `None`: a source is being written, or doubtful rows may not be masked yet.
    async fn reviewed_list(&self) -> Option<Arc<Directory>> {
        let reviewed = self.people.reviewed.lock().await.list.upgrade()?;
        let is_in_use = Arc::ptr_eq(&reviewed.directory, &self.node.rules.load().directory);
        if !is_in_use || !self.people.list.is_whole() {
            return None;
        }
        Some(reviewed.directory.clone())
    }
}

/// The phones that this person may not control in Lync.
pub(super) fn bar_for(holder: &Holder) -> Option<Bar> {
    if holder.is_closed_in_lync {
        return Some(Bar::AllPhones);
    }
    let phones = holder.barred_phones();
    if phones.is_empty() { None } else { Some(Bar::Phones(phones)) }
}

impl Bars {
    fn add(&mut self, loaded: Result<Loaded<AddressRecord>, Unreadable>) {
        match loaded {
            Ok(stored) => {
                if let Some(bar) = bar_for(&stored.value.holder) {
                    self.by_key.insert(stored.key, bar);
                }
            }
            Err(Unreadable { key, why }) => {
                if self.logged.len() < LOGGED_MAX && self.logged.insert(key.clone()) {
                    error!(
                        %key,
                        reason = %why,
                        "a person's record is unreadable, so its address has no access; after a rollback, upgrade again"
                    );
                }
                self.by_key.insert(key, Bar::AllPhones);
            }
        }
    }

    /// Reads every record.
    pub fn reloaded(mut self, register: &Register) -> Self {
        self.by_key.clear();
        for loaded in register.0.load_all(PREFIX) {
            self.add(loaded);
        }
        self
    }
}

/// Searches the sessions of both nodes. It decodes a record only if its claim on the phone is in doubt.
fn sessions_to_end(records: &Records, barred: &BarredPhones, list: Option<&Directory>) -> Vec<SessionId> {
    let mut ending = Vec::new();
    if list.is_none() && barred.0.is_empty() {
        return ending;
    }
    let register = Register(records.clone());
    let mut losing = Vec::new();
    let mut sessions_count = 0;
    let mut lost_count = 0;
    for stored in records.store().scan(record::PREFIX) {
        let Some(claim) = stored.claims.iter().find(|claim| claim.name.starts_with("station/")) else { continue };
        sessions_count += 1;
        let is_listed = list.is_none_or(|list| lists_station(list, &claim.holder, &claim.name));
        if is_listed && barred.bar_of(&claim.holder).is_none() {
            continue;
        }
        // Err: its owner logs the reason.
        let Ok(session) = part_of::<Session, Session>(&stored) else { continue };
        if barred.bars(&session) {
            ending.push(session.id);
        } else if list.is_some_and(|list| has_lost(list, &session.appearance)) {
            lost_count += 1;
            if !is_lync_session(&session) {
                continue;
            }
            if is_removed(&register.address_record(&Address::of(&session.appearance.sip))) {
                ending.push(session.id);
            } else {
                losing.push(session.id);
            }
        }
    }

    let is_list_plausible = lost_count < HELD_BACK_MIN || lost_count * 2 <= sessions_count;
    if is_list_plausible {
        ending.append(&mut losing);
    } else if !losing.is_empty() {
        warn!(sessions = losing.len(), "the user list changes the phones of most sessions, so they stay signed in");
    }
    ending
}

/// Whether the person of this address has ended, as by the answer "successor", rather than moved or gone missing.
pub(super) fn is_removed(record: &AddressRecord) -> bool {
    record.holder.state == State::Vacant && record.holder.id.generation > 0 && record.moved.is_empty()
}

/// Whether the user has a licensed entry for a station, which is named as in [`Session::claims`].
fn lists_station(list: &Directory, user: &str, station: &str) -> bool {
    let mut parts = station.split('/').skip(1);
    let device = parts.next().unwrap_or_default();
    let partition = parts.next().filter(|name| !name.is_empty());
    let system = parts.next();
    list.appearances_of(user)
        .any(|entry| entry.licensed && (entry.device, entry.partition, entry.system) == (device, partition, system))
}

/// Whether a row proves that this phone is no longer its user's. A missing row alone proves nothing.
fn has_lost(list: &Directory, phone: &Appearance) -> bool {
    let phone = phone.without_phone();
    for entry in list.appearances_of(&phone.sip) {
        if entry.licensed && Appearance::from(entry).without_phone().phone_hash() == phone.phone_hash() {
            return false;
        }
    }
    !people_at(list, &phone).is_empty() || list.appearance(&phone.sip, Some(&phone.line)).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(name: &str, line: &str, device: &str) -> Appearance {
        Appearance::new(format!("sip:{name}@contoso.com"), format!("tel:+1425555{line}"), device)
    }

    #[test]
    fn only_another_row_proves_the_loss_of_a_phone() {
        let anna = entry("anna", "0101", "5101");
        let bert = entry("bert", "0102", "5101");
        let disabled = Appearance { licensed: false, ..anna.clone() };
        for (case, rows, is_lost) in [
            ("an empty list", vec![], false),
            ("a truncated list", vec![entry("anna", "0103", "5103")], false),
            ("a shared phone", vec![anna.clone(), bert.clone()], false),
            ("a new line at her phone", vec![entry("anna", "0109", "5101")], false),
            ("a successor", vec![bert.clone()], true),
            ("a successor beside her disabled row", vec![disabled, bert], true),
            ("her line has another phone", vec![entry("anna", "0101", "5109")], true),
        ] {
            let list = Directory::new(rows).unwrap();
            assert_eq!(has_lost(&list, &anna), is_lost, "{case}");
            assert_eq!(has_lost(&list, &anna.at_phone("CSFANNA")), is_lost, "{case}, at a chosen phone");
        }
    }
}
