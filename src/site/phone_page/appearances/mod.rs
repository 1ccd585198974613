//! The phones that a person can choose, and the choice of one.

mod listing;

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::join_all;
use lyncpin_admin::Done;
use lyncpin_node::actor::link::phone_probe::{PhoneProbe, Registered};
use lyncpin_node::actor::record;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_proto::csta::{Features, Outcome, Service};
use lyncpin_proto::machine::appearance::split_phone;
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::personal_phone::Choice;
use lyncpin_proto::machine::session::Session;
use serde::Deserialize;

use self::listing::{ListedPhone, Listing};
use super::phone_view::AppearanceView;
use super::{PhonePage, shared_phone};
use crate::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use crate::phone_check::question::{query_about, request_over_link};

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

        // A listing shows whether its phones are registered. The other entries need a probe.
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

    pub(super) async fn choose_phone(&self, user: String, choice: Choice) -> Result<Done, PhoneError> {
        let user_list = self.node.session_config.load().user_index.clone();
        let Some(appearance) = user_list.entry_of(&user, &choice) else {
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
        if let Some((_, holder)) = self.sessions_of_others(&user, &appearance, listing).await.first() {
            return Err(shared_phone::refuse(&user, holder, PhoneErrorCode::PhoneTaken));
        }
        self.change_record(&user, |record| record.chosen = Some(stored.clone())).await?;
        Ok(Done::new(format!("you control {} now", phone.unwrap_or(&choice.device))))
    }
}

/// The only member of a session's record that is read.
#[derive(Deserialize)]
struct Controlled {
    appearance: Appearance,
}

impl PhonePage {
    /// The keys and users of other people's sessions at this phone. Reads every session.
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
            let mut rivals = Vec::new();
            for session in records.load_partial::<Session, Controlled>(record::PREFIX).flatten() {
                if session.key.starts_with(record::WATCHES) {
                    continue;
                }
                let other = &session.value.appearance;
                let is_same_device = other.device == wanted.device
                    && other.partition == wanted.partition
                    && other.system == wanted.system;
                let is_same_phone = is_same_device || (!listing.0.is_empty() && listing.is_same_phone(&wanted, other));
                if is_same_phone && Address::of(&other.sip) != Address::of(&user) {
                    rivals.push((session.key, session.value.appearance.sip));
                }
            }
            rivals
        });
        // Err: it has panicked. The sign-in checks it again.
        looking.await.unwrap_or_default()
    }

    /// Whether each phone is registered, by phone system and device id.
    async fn registered(&self, phones: Vec<Appearance>) -> BTreeMap<(Option<String>, String), bool> {
        let mut of_systems: BTreeMap<&Option<String>, Vec<String>> = BTreeMap::new();
        for phone in &phones {
            of_systems.entry(&phone.system).or_default().push(self.node.session_config.load().device_id(phone));
        }
        let mut found = BTreeMap::new();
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

    /// `None`: all phones of its system have the same features, or the system does not answer now.
    pub(super) async fn features_of(&self, phone: &Appearance) -> Option<Features> {
        if !self.systems.get(&phone.system)?.has_features_by_phone() {
            return None;
        }
        let line = Some(self.node.session_config.load().device_id(phone));
        match query_about(&self.node, &self.threads, phone, Service::GetCstaFeatures { line }).await? {
            Outcome::GetCstaFeatures { features } => Some(features),
            _ => None,
        }
    }
}
