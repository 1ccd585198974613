//! Ends a person's control of a phone in Lync when the user list no longer allows it.
//!
//! | the list | the session |
//! |---|---|
//! | has no licensed entry of the user | ends |
//! | has only other people at the phone, or gives the session's line another phone | ends, unless most sessions would |
//! | only lacks this one of the user's lines | continues until its next refresh |
//!
//! A session ends with a BYE to its client, which does not affect a call at the PBX.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Instant;

use lyncpin_cluster::runtime::polls;
use lyncpin_core::people::access::decide_for_lync;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::{Appearance, UserIndex, user_hash};
use lyncpin_core::session::Session;
use lyncpin_core::session::input::Retire;
use lyncpin_http::feature::{Context, Feature};
use lyncpin_node::actor::messages::SessionNotice;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::record;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::{Record, part_of};
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_protocol::id::SessionId;
use tracing::{info, warn};

use super::{CHECK_INTERVAL, PAUSE_FACTOR, PAUSE_MAX, People};
use crate::phone_book::phone_states::PhoneStates;
use crate::user_list::feature::Users;

/// Fewer sessions than this end even if they are most of the site's.
const HELD_BACK_MIN: usize = 3;

/// Applies the user list to the Lync sessions of this node.
pub struct LyncAccess {
    node: Arc<Node>,
    people: Arc<People>,
    states: Arc<PhoneStates>,
}

impl Feature for LyncAccess {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("lync_access", self, Self::end_sessions)]
    }
}

impl LyncAccess {
    pub fn new(context: &Context<'_>, people: &Arc<People>, users: &Users) -> Self {
        Self { node: context.node.clone(), people: people.clone(), states: users.states.clone() }
    }

    /// Searches the sessions only after the list has changed.
    async fn end_sessions(self: Arc<Self>) -> ! {
        let mut last = Findings::default();
        let mut pause = CHECK_INTERVAL;
        loop {
            polls::pause(pause).await;
            pause = CHECK_INTERVAL;
            let Some(list) = self.reviewed_list().await else { continue };
            if !Arc::ptr_eq(&last.list, &list) {
                let (access, started_at) = (self.clone(), Instant::now());
                last = run_blocking(move || access.search(last, list)).await;
                pause = (started_at.elapsed() * PAUSE_FACTOR).clamp(CHECK_INTERVAL, PAUSE_MAX);
                // A session may have begun with a newer list, so the result counts only if nothing has changed since.
                continue;
            }
            // A session of the other node stays noted, because a failover may bring it here.
            last.ending.retain(|id| self.node.records.owner_of(&record::key(id)).is_some());
            for id in &last.ending {
                if let Some(session) = self.node.routes.session(id) {
                    info!(session = %id, "ending the session, because its user no longer has access to the phone");
                    session.notify(SessionNotice::End(Retire::Closed));
                }
            }
        }
    }

    /// Searches the sessions of the changed users, and those that were in doubt before. It searches all if it is not known
    /// who has changed, or if their number decides.
    fn search(&self, last: Findings, list: Arc<UserIndex>) -> Findings {
        let records = &self.node.records;
        if let Some(changed) = list.changes_since(&last.list) {
            let users: BTreeSet<u64> = changed.filter_map(|entry| user_hash(entry.sip)).collect();
            let mut keys = last.doubtful;
            let sessions = self.states.sessions(records);
            keys.extend(sessions.iter().filter(|(_, one)| users.contains(&one.user)).map(|(key, _)| key.clone()));
            drop(sessions);
            let found = Findings::among(keys.iter().filter_map(|key| records.store().read(key)), list.clone());
            if found.lost_count < HELD_BACK_MIN {
                return found.judged();
            }
        }
        Findings::among(records.store().scan(record::PREFIX).into_iter(), list).judged()
    }

    /// The list with which users sign in. `None`: a source is being written, or held rows may not be masked yet.
    async fn reviewed_list(&self) -> Option<Arc<UserIndex>> {
        let reviewed = self.people.reviewed.lock().await.list.upgrade()?;
        let is_in_use = Arc::ptr_eq(&reviewed.user_index, &self.node.session_config.load().user_index);
        if !is_in_use || !self.people.list.is_whole() {
            return None;
        }
        Some(reviewed.user_index.clone())
    }
}

/// The result of a search among the sessions of both nodes.
#[derive(Default)]
struct Findings {
    list: Arc<UserIndex>,
    /// The keys of the sessions whose claims on their phones have no entry.
    doubtful: BTreeSet<Arc<str>>,
    ending: Vec<SessionId>,
    /// The Lync sessions whose users have lost only this phone.
    losing: Vec<SessionId>,
    lost_count: usize,
    sessions_count: usize,
}

impl Findings {
    /// Decodes a record only if its claim on the phone is in doubt.
    fn among(sessions: impl Iterator<Item = Record>, list: Arc<UserIndex>) -> Self {
        let mut found = Self { list: list.clone(), ..Self::default() };
        for stored in sessions {
            let Some(claim) = stored.claims.iter().find(|claim| claim.name.starts_with("station/")) else { continue };
            found.sessions_count += 1;
            if lists_station(&list, &claim.holder, &claim.name) {
                continue;
            }
            found.doubtful.insert(stored.key.clone());
            // Err: its owner logs the reason.
            let Ok(session) = part_of::<Session, Session>(&stored) else { continue };
            // Watches follow the list by themselves.
            let is_lync = session.is_lync();
            if decide_for_lync(&list, &session.appearance.sip).is_err() {
                found.ending.extend(is_lync.then_some(session.id));
            } else if has_lost(&list, &session.appearance) {
                found.lost_count += 1;
                found.losing.extend(is_lync.then_some(session.id));
            }
        }
        found
    }

    /// Ends the losing sessions too, if the list is plausible.
    fn judged(mut self) -> Self {
        if self.lost_count < HELD_BACK_MIN || self.lost_count * 2 <= self.sessions_count {
            self.ending.append(&mut self.losing);
        } else if !self.losing.is_empty() {
            let sessions = self.losing.len();
            warn!(sessions, "the user list changes the phones of most sessions, so they stay signed in");
        }
        self
    }
}

/// Whether the user has a licensed entry for a station, which is named as in [`Session::claims`].
fn lists_station(list: &UserIndex, user: &str, station: &str) -> bool {
    let mut parts = station.split('/').skip(1);
    let device = parts.next().unwrap_or_default();
    let partition = parts.next().filter(|name| !name.is_empty());
    let system = parts.next();
    list.appearances_of(user)
        .any(|entry| entry.licensed && (entry.device, entry.partition, entry.system) == (device, partition, system))
}

/// The people who may use the phone of this entry.
pub(crate) fn people_at(list: &UserIndex, phone: &Appearance) -> BTreeSet<Address> {
    let entries = list.entries_of_device(&phone.device, phone.system.as_deref());
    let entries = entries.filter(|entry| entry.licensed && Appearance::from(*entry).phone_hash() == phone.phone_hash());
    entries.map(|entry| Address::of(entry.sip)).collect()
}

/// Whether a row proves that this phone is no longer its user's. A missing row alone proves nothing.
fn has_lost(list: &UserIndex, phone: &Appearance) -> bool {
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
            ("a truncated list", vec![entry("anna", "0103", "5103")], false),
            ("a shared phone", vec![anna.clone(), bert.clone()], false),
            ("a new line at her phone", vec![entry("anna", "0109", "5101")], false),
            ("a successor", vec![bert.clone()], true),
            ("a successor beside her disabled row", vec![disabled, bert], true),
            ("her line has another phone", vec![entry("anna", "0101", "5109")], true),
        ] {
            let list = UserIndex::new(rows).unwrap();
            assert_eq!(has_lost(&list, &anna), is_lost, "{case}");
            assert_eq!(has_lost(&list, &anna.at_phone("CSFANNA")), is_lost, "{case}, at a chosen phone");
        }
    }
}
