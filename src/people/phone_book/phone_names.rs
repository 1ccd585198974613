//! The phones that phone systems name. Each node learns them over its own links.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::people::phone_book::{Contact, NamedPhone, NamesOfUsers, find_users};
use lyncpin_core::people::user_index::{UserIndex, device_hash, user_hash};
use parking_lot::Mutex;

use crate::user_list::UserList;

/// By the name of the link.
#[derive(Debug, Default)]
pub(crate) struct PhoneNames(Mutex<Cache>);

#[derive(Debug, Default)]
struct Cache {
    links: BTreeMap<String, OfLink>,
    /// How often something has changed.
    changes: u64,
}

#[derive(Debug, Default)]
struct OfLink {
    system: Option<String>,
    /// By the [`device_hash`] of the device id, and by that id.
    phones: BTreeMap<(u64, String), NamedPhone>,
}

impl PhoneNames {
    pub fn changes(&self) -> u64 {
        self.0.lock().changes
    }

    pub fn users_and_others(&self, user_list: &UserIndex) -> (NamesOfUsers, Vec<Contact>) {
        let cache = self.0.lock();
        let mut phones = Vec::new();
        for OfLink { system, phones: named } in cache.links.values() {
            // Of a user's several phones, the first one gives the name.
            let mut named = Vec::from_iter(named.values());
            named.sort_by_key(|phone| &phone.device);
            phones.extend(named.into_iter().map(|phone| (system.as_deref(), phone)));
        }
        find_users(phones, user_list)
    }

    /// The phones with these [`device_hash`]es.
    pub fn only(&self, devices: &BTreeSet<u64>) -> Self {
        let mut some = Cache::default();
        for (name, OfLink { system, phones }) in &self.0.lock().links {
            let with_hash = |&hash: &u64| phones.range((hash, String::new())..).take_while(move |(id, _)| id.0 == hash);
            let phones = devices.iter().flat_map(with_hash).map(|(id, phone)| (id.clone(), phone.clone())).collect();
            some.links.insert(name.clone(), OfLink { system: system.clone(), phones });
        }
        Self(some.into())
    }

    /// The hashes of the users of these phones.
    pub fn users(&self, user_list: &UserIndex) -> BTreeSet<u64> {
        let mut users = BTreeSet::new();
        for OfLink { system, phones } in self.0.lock().links.values() {
            let entries =
                phones.values().flat_map(|phone| user_list.entries_of_device(&phone.device, system.as_deref()));
            users.extend(entries.filter_map(|entry| user_hash(entry.sip)));
        }
        users
    }
}

impl UserList {
    /// The phone system behind a link names these phones. `is_all`: it names no others.
    pub fn name_phones(&self, link: &str, system: Option<String>, phones: Vec<NamedPhone>, is_all: bool) {
        let named = phones.into_iter().map(|phone| ((device_hash(&phone.device), phone.device.clone()), phone));
        let mut cache = self.phone_names.0.lock();
        let of_link = cache.links.entry(link.to_owned()).or_default();
        of_link.system = system;
        let mut is_news = false;
        if is_all {
            let all = named.collect();
            is_news = std::mem::replace(&mut of_link.phones, all) != of_link.phones;
        } else {
            for (device, phone) in named {
                let previous = of_link.phones.insert(device, phone.clone());
                is_news |= previous.as_ref() != Some(&phone);
            }
        }
        if is_news {
            cache.changes += 1;
            drop(cache);
            self.phone_book_changed();
        }
    }
}
