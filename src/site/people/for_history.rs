//! Gives the history the people who have had an address.

use std::sync::Arc;

use lyncpin_node::history::{People, Tenure};
use lyncpin_proto::machine::person_id::Address;
use lyncpin_users::UserList;
use lyncpin_users::identity::Description;

use super::machine::State;
use super::moves::parking_address;
use super::register::PersonRegistry;

pub(super) struct PeopleForHistory {
    pub registry: PersonRegistry,
    pub list: Arc<UserList>,
}

impl People for PeopleForHistory {
    fn name_at(&self, user: &str, at_ms: u64) -> String {
        self.list.name_at(user, at_ms)
    }

    fn tenures(&self, user: &str) -> Vec<Tenure> {
        // A refusal or a trace may name any text.
        if !user.contains('@') {
            return Vec::new();
        }
        let address = Address::of(user);
        let book = self.list.phone_book_at_hand();
        let mut tenures = Vec::new();
        for place in self.registry.places(&address) {
            let person = self.registry.address_record(&place).person;
            let has_no_person = person.state == State::Vacant && person.id.generation > 0;
            if has_no_person || place == parking_address(&person.id) {
                continue;
            }
            let user = place.sip();
            let name = book.name_of(&user).unwrap_or_default();
            tenures.extend(person.stays(&place).filter(|stay| stay.address == address).map(|stay| Tenure {
                period_ms: stay.from_ms..stay.until_ms,
                user: user.clone(),
                name: name.to_owned(),
            }));
        }
        tenures
    }

    fn are_different(&self, name: &str, other: &str) -> bool {
        let named = |name: &str| Description { names: vec![name.to_owned()], ..Description::default() };
        !name.is_empty() && !other.is_empty() && named(name).has_entirely_other_name(&named(other))
    }
}
