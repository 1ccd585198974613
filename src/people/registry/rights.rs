//! Finds the people whom the setting `callers_shown_to` names.
//!
//! A name is bound once, to the first person whom it fits. That person keeps the right with any later name or address,
//! and it ends with the person. The name can be bound again only after it has left the setting. The status reports a name
//! that fits no single person, that has passed to another one, or whose person has left.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_config::Config;
use lyncpin_config::cti::EVERYONE;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::people::person_id::Address;
use lyncpin_http::ApiError;
use lyncpin_node::actor::user_profile;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::part_of;
use parking_lot::Mutex;
use serde::Serialize;
use utoipa::ToSchema;

use super::People;
use super::machine::AddressRecord;
use super::records::PersonRegistry;
use super::tracker::Tracker;
use crate::accounts::phone_problem::PageRefusal;

/// The most names in the alert.
const REPORTED_MAX: usize = 5;

/// The names in the setting, and what the last review has found for them.
#[derive(Default)]
pub struct Rights {
    names: BTreeSet<String>,
    front_desk: Mutex<Arc<BTreeSet<String>>>,
    members: Mutex<Vec<FrontDeskMemberView>>,
    problems: Mutex<Vec<String>>,
}

/// A person who has the rights of the front desk.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub(super) struct FrontDeskMemberView {
    /// The entry of `callers_shown_to` that names the person, in lower case. It may be an earlier address.
    entry: String,
    /// The person's present SIP address.
    user: String,
}

impl Rights {
    pub fn from_config(config: &Config) -> Self {
        let names = config.phone_page.callers_shown_to.iter().filter(|name| *name != EVERYONE);
        Self { names: names.map(|name| name.trim().to_lowercase()).collect(), ..Self::default() }
    }

    pub fn names_people(&self) -> bool {
        !self.names.is_empty()
    }

    /// The keys of the records of the named people.
    pub fn front_desk(&self) -> Arc<BTreeSet<String>> {
        self.front_desk.lock().clone()
    }

    pub(super) fn members(&self) -> Vec<FrontDeskMemberView> {
        self.members.lock().clone()
    }

    pub fn alert(&self) -> Option<Alert> {
        let problems = self.problems.lock();
        if problems.is_empty() {
            return None;
        }
        let first = problems[..problems.len().min(REPORTED_MAX)].join("; ");
        let message = format!("in [phone_page] callers_shown_to, {first}");
        let remedy = "under Settings > Front desk, clear its box, save, and tick the right person";
        Some(Alert::new(AlertKind::PersonUnknown, message, remedy))
    }
}

/// The names that are in use, each with the address of its record.
#[derive(Default)]
struct BoundNames {
    bound: BTreeMap<String, Address>,
    /// Their people were removed.
    ended: BTreeMap<String, Address>,
    /// The keys of the records that cannot be read.
    unreadable: Vec<Arc<str>>,
}

impl BoundNames {
    fn read(registry: &PersonRegistry, tracker: &Tracker) -> Self {
        let mut names = Self::default();
        for record in tracker.with_names().iter().filter_map(|key| registry.0.store().read(key)) {
            let AddressRecord { address, person: registered, ended_names, .. } =
                match part_of::<AddressRecord, _>(&record) {
                    Ok(record) => record,
                    Err(error) => {
                        names.unreadable.push(error.key);
                        continue;
                    }
                };
            let own = registered.names_in_settings.into_iter().filter(|(_, person)| *person == registered.id);
            names.bound.extend(own.map(|(name, _)| (name, address.clone())));
            names.ended.extend(ended_names.into_iter().map(|name| (name, address.clone())));
        }
        names
    }
}

impl People {
    /// Binds new names, and publishes the front desk. False: the registry has changed, so the review must be repeated.
    pub(super) async fn review_rights(&self) -> Result<bool, ApiError> {
        let (registry, tracker) = (self.registry.clone(), self.tracker.clone());
        let BoundNames { bound, ended, unreadable } = run_blocking(move || BoundNames::read(&registry, &tracker)).await;
        let list = self.list.in_use();
        let is_listed = |address: &Address| list.user_index.appearances_of(address.as_str()).next().is_some();
        for (name, address) in bound.iter().filter(|(name, _)| !self.rights.names.contains(*name)) {
            // Otherwise the binding stays, because the settings that need it may not have reached this node yet.
            if !is_listed(address) || self.names.resolve(name).await.is_ok_and(|now| now != *address) {
                self.bind_name(name, address, false).await?;
            }
        }
        for (name, address) in ended.iter().filter(|(name, _)| !self.rights.names.contains(*name)) {
            self.bind_name(name, address, false).await?;
        }
        let mut members = Vec::new();
        let mut problems = Vec::new();
        let mut is_complete = true;
        for name in &self.rights.names {
            match (bound.get(name), self.names.resolve(name).await) {
                (Some(address), fitting) if is_listed(address) => {
                    members.push(FrontDeskMemberView { entry: name.clone(), user: address.sip() });
                    if fitting.is_ok_and(|other| other != *address) {
                        problems.push(format!("{name} has passed to another person, who does not get the right"));
                    }
                }
                (former, _) if former.is_some() || ended.contains_key(name) => {
                    problems
                        .push(format!("the person of {name} has left the user list, and no other one gets the right"));
                }
                (_, Ok(address))
                    if self.registry.is_unreadable(&address)
                        || unreadable.iter().any(|key| self.registry.may_hide(key, name)) =>
                {
                    problems.push(format!("{name} may belong to a person whose record cannot be read"));
                }
                (_, Ok(address)) => {
                    self.bind_name(name, &address, true).await?;
                    members.push(FrontDeskMemberView { entry: name.clone(), user: address.sip() });
                    is_complete = self.serves_alone;
                }
                (_, Err(PageRefusal::NotCertain)) => problems.push(format!("{name} fits several people")),
                (_, Err(_)) => problems.push(format!("{name} fits no person in the user list")),
            }
        }
        let front_desk = members.iter().map(|member| user_profile::key(&member.user)).collect();
        *self.rights.front_desk.lock() = Arc::new(front_desk);
        *self.rights.members.lock() = members;
        *self.rights.problems.lock() = problems;
        Ok(is_complete)
    }

    /// Gives a name to the person at this address, or sets it free.
    async fn bind_name(&self, name: &str, address: &Address, is_bound: bool) -> Result<(), ApiError> {
        if self.serves_alone {
            return Ok(());
        }
        let bind = |AddressRecord { person, ended_names, .. }: &mut AddressRecord| {
            ended_names.remove(name);
            if is_bound {
                person.names_in_settings.insert(name.to_owned(), person.id.clone());
            } else {
                person.names_in_settings.remove(name);
            }
            Ok::<_, !>(())
        };
        self.registry.edit(std::slice::from_ref(address), bind).await.map_err(ApiError::failed)
    }
}
