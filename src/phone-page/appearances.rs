//! The phones that a person can choose, and the choice of one.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::join_all;
use lyncpin_core::dialog::sign_in::STATION;
use lyncpin_core::numbers::device::{DeviceId, is_same_device};
use lyncpin_core::people::appearance::{is_phone_name, split_phone};
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_profile::Choice;
use lyncpin_core::session::Session;
use lyncpin_http::Done;
use lyncpin_node::actor::link::phone_probe::{PhoneProbe, Registered};
use lyncpin_node::actor::link::query::{query_about, request_over_link};
use lyncpin_node::actor::record;
use lyncpin_node::actor::watches::control::is_registered;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::part_of;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_protocol::csta::{CallInSnapshot, LocalState, Outcome, Service};
use serde::Deserialize;

use super::shared_phone;
use crate::PhonePage;
use crate::commands::Attempt;
use crate::view::AppearanceView;

/// Phones of one person that are asked whether they are registered.
const PROBED_MAX: usize = 16;

impl PhonePage {
    pub(super) async fn appearances(&self, user: &str) -> Vec<AppearanceView> {
        let user_list = self.node.session_config.load().user_index.clone();
        let licensed = user_list.appearances_of(user).filter(|entry| entry.licensed).map(Appearance::from);
        let licensed: Vec<Appearance> = licensed.take(PROBED_MAX).collect();
        let present = self.own_phone(user).ok();
        let listings = join_all(licensed.iter().map(|entry| self.listing(entry))).await;
        let listings: Vec<Listing> = listings.into_iter().map(Option::unwrap_or_default).collect();

        // A listing shows whether its phones are registered. The other entries need a watch or a probe.
        let mut unlisted = Vec::new();
        for (entry, listing) in licensed.iter().zip(&listings) {
            if listing.0.is_empty() {
                unlisted.push(entry.clone());
            }
        }
        let registered = self.registered(unlisted).await;

        let mut views = Vec::new();
        for (entry, listing) in licensed.iter().zip(&listings) {
            let present = present.as_ref().filter(|present| Choice::of(present).is(entry.borrowed()));
            if listing.0.is_empty() {
                let device = self.node.session_config.load().device_id(entry);
                let is_registered = registered.get(&(entry.system.clone(), device)).copied();
                views.push(AppearanceView { choice: Choice::of(entry), is_chosen: present.is_some(), is_registered });
            }
            let in_use = present.and_then(|present| listing.phone_of(present));
            for ListedPhone { name, is_registered } in listing.0.iter() {
                views.push(AppearanceView {
                    choice: Choice::of(&entry.at_phone(name)),
                    is_chosen: in_use.as_ref().is_some_and(|in_use| in_use.eq_ignore_ascii_case(name)),
                    is_registered: Some(*is_registered),
                });
            }
        }
        views
    }

    pub(super) async fn choose_phone(&self, attempt: Attempt<'_>, choice: &Choice) -> Result<Done, PhoneError> {
        let user = attempt.user;
        let user_list = self.node.session_config.load().user_index.clone();
        let Some(appearance) = user_list.entry_of(user, choice) else {
            return Err(PhoneErrorCode::NotYourPhone.refused());
        };
        let entry = appearance.without_phone();
        let phone = split_phone(&appearance.device).1;
        let listing = match (self.listing(&entry).await, phone) {
            (None, Some(_)) => return Err(PhoneErrorCode::SystemUnreachable.failed()),
            (Some(listing), Some(phone)) if !listing.has(phone) => return Err(PhoneErrorCode::NotYourPhone.refused()),
            (listing, _) => listing.unwrap_or_default(),
        };
        // The default is stored without its name. It stays the default after a swap, and has one claim.
        let is_default = phone.is_some_and(|phone| listing.is_default(phone));
        let stored = Choice::of(if is_default { &entry } else { &appearance });
        if let Some((_, holder)) = self.sessions_of_others(user, &appearance, listing).await.first() {
            return Err(shared_phone::refuse(user, holder, PhoneErrorCode::PhoneTaken));
        }
        self.change_once(attempt, |record| record.chosen = Some(stored.clone())).await?;
        Ok(Done::new(format!("you control {} now", phone.unwrap_or(&choice.device))))
    }
}

/// The only member of a session's record that is read.
#[derive(Deserialize)]
struct Controlled {
    appearance: Appearance,
}

impl PhonePage {
    /// The keys and users of other people's sessions at this phone.
    pub(super) async fn rival_sessions(&self, user: &str, phone: &Appearance) -> Vec<(Arc<str>, String)> {
        let listing = self.listing(&phone.without_phone()).await.unwrap_or_default();
        self.sessions_of_others(user, phone, listing).await
    }

    async fn sessions_of_others(
        &self,
        user: &str,
        appearance: &Appearance,
        listing: Listing,
    ) -> Vec<(Arc<str>, String)> {
        let records = self.node.records.clone();
        let user = user.to_owned();
        let wanted = appearance.clone();
        let looking = spawn_blocking(move || {
            let (claim, number) = (wanted.station_claim(), wanted.without_phone().device);
            // A claim begins with the device, so few records must be decoded.
            let may_be_same = |name: &str| {
                let device = name.strip_prefix(STATION).and_then(|rest| rest.split('/').next());
                name == claim || device.is_some_and(|device| is_same_device(split_phone(device).0, &number))
            };
            // Without a listing a phone has one name, and so one claim.
            let store = records.store();
            let sessions = if listing.0.is_empty() { store.claimants(&claim) } else { store.scan(record::PREFIX) };
            let mut rivals = Vec::new();
            for session in sessions {
                if !session.claims.iter().any(|claim| may_be_same(&claim.name)) {
                    continue;
                }
                let Ok(Controlled { appearance: other }) = part_of::<Session, Controlled>(&session) else { continue };
                let is_same_device = other.device == wanted.device
                    && other.partition == wanted.partition
                    && other.system == wanted.system;
                let is_same_phone = is_same_device || (!listing.0.is_empty() && listing.is_same_phone(&wanted, &other));
                if is_same_phone && Address::of(&other.sip) != Address::of(&user) {
                    rivals.push((session.key, other.sip));
                }
            }
            rivals
        });
        // Err: it has panicked. The sign-in checks it again.
        looking.await.unwrap_or_default()
    }

    /// Whether each phone is registered, by phone system and device id. Only phones without a watch need a probe.
    async fn registered(&self, phones: Vec<Appearance>) -> BTreeMap<(Option<String>, String), bool> {
        let mut found = BTreeMap::new();
        let mut of_systems: BTreeMap<&Option<String>, Vec<String>> = BTreeMap::new();
        for phone in &phones {
            let device = self.node.session_config.load().device_id(phone);
            match is_registered(&self.node, phone) {
                Some(is_registered) => _ = found.insert((phone.system.clone(), device), is_registered),
                None => of_systems.entry(&phone.system).or_default().push(device),
            }
        }
        for (system, devices) in of_systems {
            let registered = self.probe(system.as_deref(), devices).await.unwrap_or_default();
            for (device, is_registered) in registered {
                found.insert((system.clone(), device), is_registered);
            }
        }
        found
    }

    async fn probe(&self, system: Option<&str>, devices: Vec<String>) -> Option<Registered> {
        let probe = move |id, link_handle, answer| PhoneProbe::new(id, link_handle, devices, answer);
        request_over_link(&self.threads, self.node.links.pick(system)?, probe).await
    }

    /// The phones with the number of this entry. `None`: the phone system does not answer now.
    async fn listing(&self, entry: &Appearance) -> Option<Listing> {
        let config = self.node.session_config.load_full();
        if !config.partitioned_systems.contains(&entry.system) {
            return Some(Listing::default());
        }
        let device = config.device_id(&entry.at_phone("*"));
        Some(match query_about(&self.node, &self.threads, entry, Service::SnapshotDevice { device }).await? {
            Outcome::SnapshotDevice { calls, .. } => Listing::read(calls),
            _ => Listing::default(),
        })
    }
}

// The phones that have a user's number, as Cisco CUCM lists them.
//
// The bridge answers SnapshotDevice for `5101;phone=*` with one connection without a call for each phone. An older
// bridge ignores the parameter and returns calls or a refusal, which gives an empty list.

/// Phones of one number that are offered.
const PHONES_MAX: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq)]
struct ListedPhone {
    pub name: String,
    pub is_registered: bool,
}

/// The default first. Empty: the phone system lists none, and the user's entry is all there is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Listing(pub Vec<ListedPhone>);

impl Listing {
    pub fn read(connections: Vec<CallInSnapshot>) -> Self {
        let is_phone = |one: &CallInSnapshot| one.connection.call.is_empty() && is_phone_name(&one.connection.device);
        let phone = |one: CallInSnapshot| ListedPhone {
            is_registered: one.states.first() == Some(&LocalState::Connected),
            name: one.connection.device,
        };
        Self(connections.into_iter().filter(is_phone).take(PHONES_MAX).map(phone).collect())
    }

    pub fn has(&self, phone: &str) -> bool {
        self.0.iter().any(|listed| listed.name == phone)
    }

    pub fn is_default(&self, phone: &str) -> bool {
        self.0.first().is_some_and(|listed| listed.name == phone)
    }

    /// The phone that the bridge uses for an appearance of the listed number.
    pub fn phone_of(&self, appearance: &Appearance) -> Option<String> {
        let (device, chosen) = split_phone(&appearance.device);
        let chosen = chosen.filter(|phone| self.has(phone));
        let listed = chosen.or(self.0.first().map(|phone| phone.name.as_str()));
        DeviceId::read(device).device.or(listed.map(str::to_owned)).map(|name| name.to_ascii_uppercase())
    }

    /// Whether another appearance is the listed number at the same phone as `own`.
    pub fn is_same_phone(&self, own: &Appearance, other: &Appearance) -> bool {
        let [one, two] = [own, other].map(Appearance::without_phone);
        let is_number =
            one.system == two.system && is_same_device(&one.device_in_partition(), &two.device_in_partition());
        is_number && self.phone_of(own) == self.phone_of(other)
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_protocol::csta::ConnectionId;

    use super::*;

    fn listed(call: &str, device: &str, state: LocalState) -> CallInSnapshot {
        CallInSnapshot { connection: ConnectionId::new(call, device), states: vec![state] }
    }

    fn at(device: &str) -> Appearance {
        Appearance::new("sip:alice@contoso.com", "tel:+14255550101;ext=5101", device)
    }

    #[test]
    fn the_calls_that_an_older_bridge_returns_are_no_phones() {
        let calls = ["5101;phone=*", "SEP1"].map(|device| listed("1-1001", device, LocalState::Connected));
        assert_eq!(Listing::read(calls.into()), Listing::default());
        assert_eq!(Listing::read(vec![listed("", "SEP1;device=SEP2", LocalState::Null)]), Listing::default());
    }

    #[test]
    fn one_phone_is_recognised_in_each_way_of_naming_it() {
        let listing =
            Listing::read(vec![listed("", "SEP1", LocalState::Null), listed("", "CSF2", LocalState::Connected)]);
        for (own, other, is_same) in [
            ("5101;phone=SEP1", "5101", true),
            ("5101;phone=CSF2", "5101", false),
            ("5101;phone=CSF2", "5101;device=csf2", true),
            ("5101;phone=CSF2", "5101;device=SEP1", false),
            ("5101;phone=SEP1", "5101;phone=SEPGONE", true),
            ("5101;phone=SEP1", "5102;device=SEP1", false),
            ("5101;partition=North;phone=SEP1", "5101;partition=South", false),
        ] {
            assert_eq!(listing.is_same_phone(&at(own), &at(other)), is_same, "{own} and {other}");
        }
    }
}
