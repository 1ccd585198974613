//! Restores the phones that people have chosen, their favourites, contacts and tokens, but not their sign-ins.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use lyncpin_node::actor::personal_phone::{PREFIX, key};
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{Record, Records, part_of};
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::personal_phone::{PersonalPhone, older_calls};
use lyncpin_proto::machine::restore::{Skip, Tally};

use super::people::SavedPeople;
use super::tokens::{self, IsRevoked};

/// Records in one change.
const BATCH: usize = 64;

pub(super) async fn restore(
    records: &Records,
    saved: Vec<Record>,
    people: &SavedPeople,
    is_revoked: &IsRevoked,
) -> Result<Tally, EditError<Infallible>> {
    let mut tally = Tally::default();
    for some in saved.chunks(BATCH) {
        let mut phones: BTreeMap<Arc<str>, PersonalPhone> = BTreeMap::new();
        for record in some {
            match part_of::<PersonalPhone, PersonalPhone>(record) {
                Ok(mut phone) => {
                    let address = Address::of(record.key.trim_start_matches(PREFIX));
                    phone.name_people(&address, |address| Some(people.person_at(address)));
                    match phone.person.as_ref().and_then(|person| people.address_of(person)) {
                        Some(present) if present != address || !people.is_left_out(&address) => {
                            phones.insert(key(present.as_str()).into(), phone);
                        }
                        _ if !phone.has_belongings() => {}
                        Some(_) => tally.skip(Skip::NoPerson, address.as_str()),
                        None => match people.returned_person(&address) {
                            Ok(person) => {
                                phone.person = Some(person);
                                // The removal has revoked them.
                                phone.tokens.all.clear();
                                phones.insert(key(address.as_str()).into(), phone);
                            }
                            Err(reason) => tally.skip(reason, address.as_str()),
                        },
                    }
                }
                Err(_) => tally.skip(Skip::Unreadable, record.key.trim_start_matches(PREFIX)),
            }
        }
        let keys: Vec<Arc<str>> = phones.keys().cloned().collect();
        // The change may be repeated. Its last outcome counts.
        let mut skipped: BTreeMap<String, Option<Skip>> = BTreeMap::new();
        let decide = |key: &str, present: Option<&PersonalPhone>| {
            let merged = merged(present, &phones[key], is_revoked);
            skipped.insert(key.to_owned(), merged.as_ref().err().copied());
            Ok(merged.map_or(Edit::Keep, Edit::Put))
        };
        records.edit_all(&keys, decide).await?;
        // The others are restored for the accounts that they name, and are not counted.
        for (key, skip) in skipped.into_iter().filter(|(key, _)| phones[key.as_str()].has_belongings()) {
            match skip {
                Some(reason) => tally.skip(reason, key.trim_start_matches(PREFIX)),
                None => tally.restored += 1,
            }
        }
    }
    Ok(tally)
}

/// The person may have signed in to the page again, and has a record without a choice then.
fn merged(
    present: Option<&PersonalPhone>,
    saved: &PersonalPhone,
    is_revoked: &IsRevoked,
) -> Result<PersonalPhone, Skip> {
    let Some(present) = present else {
        let mut phone = saved.clone();
        phone.admit(saved);
        phone.end(|_| true);
        phone.tokens.all.retain(|token| !is_revoked(&token.right()));
        return Ok(phone);
    };
    let mut phone = present.clone();
    if !phone.admit(saved) {
        return if phone == *present { Err(Skip::Changed) } else { Ok(phone) };
    }
    phone.chosen = phone.chosen.or_else(|| saved.chosen.clone());
    older_calls::restore(&mut phone, saved);
    phone.marks.holder_since_ms = phone.marks.holder_since_ms.max(saved.marks.holder_since_ms);
    phone.add_contacts(&saved.contacts);
    if phone.favourites.is_empty() {
        phone.favourites = saved.favourites.clone();
    }
    phone.provided = phone.provided.or_else(|| saved.provided.clone());
    tokens::merge(&mut phone.tokens, &saved.tokens, is_revoked, Tally::default());
    match (phone != *present, saved.chosen.is_none() || phone.chosen == saved.chosen) {
        (true, _) => Ok(phone),
        (false, true) => Err(Skip::Present),
        (false, false) => Err(Skip::Changed),
    }
}
