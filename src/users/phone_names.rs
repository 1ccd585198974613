//! The phones that phone systems name. Each node learns them over its own links.

use std::collections::BTreeMap;

use lyncpin_proto::machine::directory::UserIndex;
use lyncpin_proto::machine::phone_book::{Contact, NamedPhone, NamesOfUsers, find_users};
use parking_lot::Mutex;

use super::UserList;

/// By the name of the link.
#[derive(Debug, Default)]
pub(super) struct PhoneNames(Mutex<Cache>);

#[derive(Debug, Default)]
struct Cache {
    links: BTreeMap<String, OfLink>,
    /// How often something has changed.
    changes: u64,
}

#[derive(Debug, Default)]
struct OfLink {
    system: Option<String>,
    /// By device id.
    phones: BTreeMap<String, NamedPhone>,
}

impl PhoneNames {
    pub fn changes(&self) -> u64 {
        self.0.lock().changes
    }

    pub fn users_and_others(&self, user_list: &UserIndex) -> (NamesOfUsers, Vec<Contact>) {
        let cache = self.0.lock();
        let phones = cache
            .links
            .values()
            .flat_map(|link| link.phones.values().map(move |phone| (link.system.as_deref(), phone)));
        find_users(phones, user_list)
    }
}

impl UserList {
    /// The phone system behind a link names these phones. `is_all`: it names no others.
    pub fn name_phones(&self, link: &str, system: Option<String>, phones: Vec<NamedPhone>, is_all: bool) {
        let named = phones.into_iter().map(|phone| (phone.device.clone(), phone));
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
