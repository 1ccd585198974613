//! Restores the phones that people have chosen, their favourites, contacts and tokens, but not their sign-ins.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::people::api_token::{TokenRefusal, Tokens};
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_core::restore::{Skip, Tally};
use lyncpin_node::actor::user_profile::{PREFIX, key};
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{Record, Records, part_of};
use lyncpin_people::migration::call_backs::has_missed_calls;

use super::people::SavedPeople;

/// Records in one change.
const BATCH: usize = 64;

/// Also returns the restored records whose missed calls need the migration, each with its present address.
pub(super) async fn restore(
    records: &Records,
    saved: Vec<Record>,
    people: &SavedPeople,
    is_revoked: &IsRevoked,
) -> Result<(Tally, Vec<(Address, Record)>), EditError<!>> {
    let (mut tally, mut with_calls) = (Tally::default(), Vec::new());
    for some in saved.chunks(BATCH) {
        let mut phones: BTreeMap<Arc<str>, UserProfile> = BTreeMap::new();
        for record in some {
            let Some((key, phone)) = with_present_key(record, people, &mut tally) else { continue };
            if has_missed_calls(record) {
                with_calls.push((Address::of(key.trim_start_matches(PREFIX)), record.clone()));
            }
            phones.insert(key, phone);
        }

        let keys: Vec<Arc<str>> = phones.keys().cloned().collect();
        // The change may be repeated. Its last outcome counts.
        let mut skipped: BTreeMap<String, Option<Skip>> = BTreeMap::new();
        let decide = |key: &str, present: Option<&UserProfile>| {
            let merged = merged(present, &phones[key], is_revoked);
            skipped.insert(key.to_owned(), merged.as_ref().err().copied());
            Ok(merged.map_or(Edit::Keep, Edit::Put))
        };
        records.edit_all(&keys, decide).await?;

        for (key, skip) in skipped {
            // A record without preferences is restored only for the accounts that it names, so it is not counted.
            if !phones[key.as_str()].has_preferences() {
                continue;
            }
            match skip {
                Some(reason) => tally.skip(reason, key.trim_start_matches(PREFIX)),
                None => tally.restored += 1,
            }
        }
    }
    Ok((tally, with_calls))
}

/// A saved record, with the key of its person's present address. `None`: it is skipped.
fn with_present_key(record: &Record, people: &SavedPeople, tally: &mut Tally) -> Option<(Arc<str>, UserProfile)> {
    let user = record.key.trim_start_matches(PREFIX);
    let Ok(mut phone) = part_of::<UserProfile, UserProfile>(record) else {
        tally.skip(Skip::Unreadable, user);
        return None;
    };
    let address = Address::of(user);
    let has_calls = has_missed_calls(record);
    let person = phone.person.clone();
    phone.name_people(&address, |address| Some(people.person_at(address)));
    // A record that has only missed calls counts as empty, and so names no person.
    if has_calls {
        phone.person = person.or_else(|| Some(people.person_at(&address)));
    }

    let present = phone.person.as_ref().and_then(|person| people.address_of(person));
    if let Some(present) = &present
        && (*present != address || !people.is_left_out(&address))
    {
        return Some((key(present.as_str()).into(), phone));
    }
    if !phone.has_preferences() && !has_calls {
        return None;
    }
    if present.is_some() {
        tally.skip(Skip::NoPerson, address.as_str());
        return None;
    }

    // The person has been removed since the backup.
    match people.returned_person(&address) {
        Ok(person) => {
            phone.person = Some(person);
            // The removal has revoked them.
            phone.tokens.all.clear();
            Some((key(address.as_str()).into(), phone))
        }
        Err(reason) => {
            tally.skip(reason, address.as_str());
            None
        }
    }
}

/// The person may have signed in to the page again, and has a record without a choice then.
fn merged(present: Option<&UserProfile>, saved: &UserProfile, is_revoked: &IsRevoked) -> Result<UserProfile, Skip> {
    let Some(present) = present else {
        let mut phone = saved.clone();
        phone.admit(saved);
        phone.sign_out(|_| true);
        phone.tokens.all.retain(|token| !is_revoked(&token.right()));
        return Ok(phone);
    };
    let mut phone = present.clone();
    if !phone.admit(saved) {
        return if phone == *present { Err(Skip::Changed) } else { Ok(phone) };
    }
    phone.chosen = phone.chosen.or_else(|| saved.chosen.clone());
    phone.marks.owner_since_ms = phone.marks.owner_since_ms.max(saved.marks.owner_since_ms);
    phone.marks.cleared_ms = phone.marks.cleared_ms.max(saved.marks.cleared_ms);
    phone.marks.seen_ms = phone.marks.seen_ms.max(saved.marks.seen_ms);
    phone.add_contacts(&saved.contacts);
    if phone.favourites.is_empty() {
        phone.favourites = saved.favourites.clone();
    }
    phone.provided = phone.provided.or_else(|| saved.provided.clone());
    merge(&mut phone.tokens, &saved.tokens, is_revoked, Tally::default());

    if phone != *present {
        return Ok(phone);
    }
    let has_other_choice = saved.chosen.is_some() && phone.chosen != saved.chosen;
    Err(if has_other_choice { Skip::Changed } else { Skip::Present })
}

// Restores the tokens of programs. A token that was revoked after the backup never comes back.

/// Whether this right was removed after the backup.
pub(super) type IsRevoked = dyn Fn(&str) -> bool + Sync;

/// Restores those of the site.
pub(super) async fn restore_tokens(
    records: &Records,
    saved: Vec<Record>,
    is_revoked: &IsRevoked,
) -> Result<Tally, EditError<!>> {
    let mut tally = Tally::default();
    for record in saved {
        let Ok(saved) = part_of::<Tokens, Tokens>(&record) else {
            tally.skip(Skip::Unreadable, &record.key);
            continue;
        };
        let before = tally.clone();
        let decide = |present: Option<&Tokens>| {
            let mut tokens = present.cloned().unwrap_or_default();
            tally = merge(&mut tokens, &saved, is_revoked, before.clone());
            Ok(Edit::Put(tokens))
        };
        records.edit(&record.key, decide).await?;
    }
    Ok(tally)
}

pub(super) fn merge(tokens: &mut Tokens, saved: &Tokens, is_revoked: &IsRevoked, mut tally: Tally) -> Tally {
    for token in saved.all.iter().filter(|token| !is_revoked(&token.right())) {
        let is_present = tokens.find(&token.id).is_some();
        match tokens.add(token) {
            Ok(()) if is_present => tally.skip(Skip::Present, &token.name),
            Ok(()) => tally.restored += 1,
            Err(TokenRefusal::Limit) => tally.skip(Skip::Limit, &token.name),
            Err(TokenRefusal::Name | TokenRefusal::NameTaken) => tally.skip(Skip::Changed, &token.name),
        }
    }
    tally
}
