//! Phones that their phone system names. A nameless user who alone has a phone gets its name. Other phones are listed by
//! themselves: those of people without Lync, and those that several users share.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Contact;
use crate::people::user_index::{UserIndex, user_hash};
use crate::people::user_list::{ListedUser, Person};

/// A phone as its phone system describes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NamedPhone {
    pub device: String,
    /// "Anna Beck", "Reception".
    pub name: String,
    /// The number that a caller from this phone has.
    pub number: String,
}

/// The names that phone systems have for users.
#[derive(Debug, Default)]
pub struct NamesOfUsers(BTreeMap<u64, String>);

/// Finds the user of each phone. Returns the phones that have none, or several, as entries of the phone book.
/// `phones`: each with its phone system.
pub fn find_users<'p>(
    phones: impl IntoIterator<Item = (Option<&'p str>, &'p NamedPhone)>,
    user_list: &UserIndex,
) -> (NamesOfUsers, Vec<Contact>) {
    let (mut names, mut others, mut seen) = (BTreeMap::new(), Vec::new(), BTreeSet::new());
    for (system, phone) in phones {
        // Several links may lead to one phone system.
        if !seen.insert((system, phone.device.to_ascii_lowercase())) {
            continue;
        }
        let users = user_list.entries_of_device(&phone.device, system).filter_map(|entry| user_hash(entry.sip));
        let users: BTreeSet<u64> = users.collect();
        match users.first().filter(|_| users.len() == 1) {
            Some(user) => {
                names.entry(*user).or_insert_with(|| phone.name.clone());
            }
            None => others.push(Contact {
                person: Person { name: phone.name.clone(), ..Person::default() },
                numbers: vec![phone.number.clone()],
                phones: vec![phone.device.clone()],
                ..Contact::default()
            }),
        }
    }
    (NamesOfUsers(names), others)
}

impl NamesOfUsers {
    /// Only fills an empty name, because the phone system may still have the name of the phone's former user.
    pub fn give(&self, user: &mut ListedUser) {
        if user.person.name.is_empty()
            && let Some(name) = user_hash(&user.appearance.sip).and_then(|user| self.0.get(&user))
        {
            user.person.name.clone_from(name);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::people::appearance::Appearance;

    fn phone(device: &str, name: &str) -> NamedPhone {
        NamedPhone { device: device.into(), name: name.into(), number: format!("tel:{device}") }
    }

    fn user(name: &str, device: &str) -> Appearance {
        Appearance::new(format!("sip:{name}@contoso.com"), format!("tel:+1425555{device};ext={device}"), device)
    }

    #[test]
    fn the_only_user_of_a_phone_gets_its_name_unless_the_user_has_one() {
        let users = [user("anna", "5101"), user("anna", "5111"), user("tom", "5102"), user("eve", "5102")];
        let user_list = UserIndex::new(users).unwrap();
        let phones = [phone("5101", "Anna Beck"), phone("5102", "Reception"), phone("5103", "Hans Beck")];
        let elsewhere = [phone("5101", "Plant 1")];
        // The second link leads to the same phone system as the first one.
        let of_links = phones.iter().chain(&phones).map(|phone| (None, phone));
        let (names, others) =
            find_users(of_links.chain(elsewhere.iter().map(|phone| (Some("plant"), phone))), &user_list);
        let listed: Vec<&str> = others.iter().map(|contact| contact.person.name.as_str()).collect();
        assert_eq!(listed, ["Reception", "Hans Beck", "Plant 1"]);
        let named = |name: &str| {
            let person = Person { name: name.into(), ..Person::default() };
            let mut anna = ListedUser { id: String::new(), appearance: user("Anna", "5101"), person };
            names.give(&mut anna);
            anna.person.name
        };
        assert_eq!([named(""), named("Vera Stein")], ["Anna Beck", "Vera Stein"]);
    }
}
