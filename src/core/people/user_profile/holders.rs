//! The accounts that a person's record belongs to.
//!
//! The record's key is a SIP address, because Lync sessions find it by that. But an address can pass to
//! another person. So the record names its accounts, and its chosen phone and favourites leave with them:
//!
//! ```text
//!           hold_for(account)          release_domain(account)           receive, at the account's new address
//!  no owner ───────────────▶ held ───────────────────────────▶ set aside ───────────────────────────────────▶ held
//! ```
//!
//! This is needed for domain accounts that the user list does not have, which only a domain controller can identify. The
//! person registry moves the whole record of every other person.
//!
//! Two people who swap their addresses each pass through "set aside", so neither record has to wait for the other.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{CallMarks, Choice, PhoneAccount, UserProfile};
use crate::people::person_id::{Address, PersonId};

/// Former owners of one address whose preferences wait. Of more, the oldest are removed.
const SET_ASIDE_MAX: usize = 2;

/// Empty until an account signs in, or the review of the accounts has found one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Owners {
    /// The objectGUID of the domain account. An address has one at most.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    domain: Option<String>,
    /// The accounts of the gateway that have signed in, each with the domain account that had the address then.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    local: BTreeMap<String, Option<String>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    set_aside: Vec<Preferences>,
}

impl Owners {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// The part of a record that follows a domain account to its new address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Preferences {
    /// The account's objectGUID.
    pub id: String,
    chosen: Option<Choice>,
    /// Version 0.9.0 cannot read the record without this member.
    #[serde(skip_deserializing)]
    missed: [(); 0],
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    favourites: Vec<String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    contacts: BTreeMap<String, String>,
}

impl UserProfile {
    /// The favourites that are people, each with its address.
    pub fn favourite_addresses(&self) -> impl Iterator<Item = (&String, Address)> {
        self.favourites.iter().filter(|one| one.contains('@')).map(|one| (one, Address::of(one)))
    }

    /// Adds the ids that this record at `address` lacks: its own person's, and those of its favourites.
    pub fn name_people(&mut self, address: &Address, person_at: impl Fn(&Address) -> Option<PersonId>) {
        let known = std::mem::take(&mut self.favourite_people);
        let named = self.favourite_addresses().filter_map(|(favourite, address)| {
            Some((favourite.clone(), known.get(favourite).cloned().or_else(|| person_at(&address))?))
        });
        self.favourite_people = named.collect();
        let person = self.person.take();
        // An empty record is not stored.
        if *self != Self::default() {
            self.person = person.or_else(|| person_at(address));
        }
    }

    /// The address under which this person is a favourite.
    pub fn address_of_favourite(&self, person: &PersonId) -> Option<Address> {
        let (favourite, _) = self.favourite_people.iter().find(|(_, other)| *other == person)?;
        Some(Address::of(favourite))
    }

    /// Gives favourites their present addresses, and removes those who have none.
    pub fn follow_favourites(&mut self, address_of: impl Fn(&PersonId) -> Option<Address>) {
        let known = std::mem::take(&mut self.favourite_people);
        for mut favourite in std::mem::take(&mut self.favourites) {
            if let Some(person) = known.get(&favourite) {
                let Some(address) = address_of(person) else { continue };
                if address != Address::of(&favourite) {
                    favourite = address.sip();
                }
                self.favourite_people.insert(favourite.clone(), person.clone());
            }
            self.add_favourite(&favourite);
        }
    }

    /// Returns the part of this record that stays at an address after its person has left it.
    pub fn left_behind(self) -> Self {
        Self { owners: Owners { set_aside: self.owners.set_aside, ..Owners::default() }, ..Self::default() }
    }

    pub fn domain_owner(&self) -> Option<&str> {
        self.owners.domain.as_deref()
    }

    pub fn local_owners(&self) -> impl Iterator<Item = &str> {
        self.owners.local.keys().map(String::as_str)
    }

    /// The domain account whose phone this account of the gateway was given.
    pub fn person_of_local(&self, name: &str) -> Option<&str> {
        self.owners.local.get(name)?.as_deref()
    }

    pub fn set_aside(&self) -> &[Preferences] {
        &self.owners.set_aside
    }

    pub fn has_preferences(&self) -> bool {
        self.chosen.is_some() || !self.favourites.is_empty() || !self.contacts.is_empty()
    }

    /// The address is this domain account's. Every other one loses it.
    pub fn assign_to_domain(&mut self, id: &str) {
        let signed_in = self.sign_ins.iter().filter_map(|sign_in| sign_in.account.domain());
        let others = self.domain_owner().into_iter().chain(signed_in).filter(|other| *other != id);
        for other in others.map(str::to_owned).collect::<Vec<_>>() {
            self.release_domain(&other);
        }
        self.owners.domain = Some(id.to_owned());
    }

    /// `person`: the domain account that the list of users has at this address.
    pub fn assign_to_local(&mut self, name: &str, person: Option<&str>) {
        if let Some(person) = person {
            self.assign_to_domain(person);
        }
        let existing = self.owners.local.entry(name.to_owned()).or_default();
        *existing = existing.take().or(person.map(str::to_owned));
    }

    /// This domain account no longer has the address. Its sign-ins and tokens end, and its preferences are set aside.
    pub fn release_domain(&mut self, id: &str) {
        let was_signed_in = self.sign_ins.iter().any(|sign_in| sign_in.account.domain() == Some(id));
        self.end(|sign_in| sign_in.account.domain() == Some(id));
        self.tokens.all.retain(|token| token.domain() != Some(id));
        if self.domain_owner() == Some(id) {
            (self.owners.domain, self.marks) = (None, CallMarks::of_former_owner());
            if self.has_preferences() {
                let chosen = self.chosen.take();
                let (favourites, contacts) = (std::mem::take(&mut self.favourites), std::mem::take(&mut self.contacts));
                self.put_aside(Preferences { id: id.to_owned(), chosen, missed: [], favourites, contacts });
            }
        } else if was_signed_in && self.owners.domain.is_none() {
            // The record does not state whose calls these are. A choice shows nothing and grants nothing.
            self.marks = CallMarks::of_former_owner();
        }
    }

    /// This account of the gateway was removed, or names another user. The preferences end with the last owner.
    pub fn release_local(&mut self, name: &str) {
        let is_it = |account: &PhoneAccount| matches!(account, PhoneAccount::Local { name: own, .. } if own == name);
        self.end(|sign_in| is_it(&sign_in.account));
        self.tokens.all.retain(|token| token.owner.as_ref().is_none_or(|owner| !is_it(&owner.account)));
        self.owners.local.remove(name);
        if self.owners.domain.is_none() && self.owners.local.is_empty() && self.sign_ins.is_empty() {
            (self.chosen, self.favourites) = (None, Vec::new());
            self.contacts.clear();
            self.marks = CallMarks::of_former_owner();
        }
    }

    /// Ends the sign-ins and tokens of all accounts of the gateway, because the person uses a company account. Call it
    /// after that account has signed in, so that the preferences stay.
    pub fn release_all_local(&mut self) {
        for name in Vec::from_iter(self.owners.local.keys().cloned()) {
            self.release_local(&name);
        }
    }

    /// The account of these preferences has this address now. Receiving them twice changes nothing.
    pub fn receive(&mut self, preferences: &Preferences) {
        self.assign_to_domain(&preferences.id);
        self.chosen = self.chosen.take().or_else(|| preferences.chosen.clone());
        preferences.favourites.iter().for_each(|favourite| self.add_favourite(favourite));
        self.add_contacts(&preferences.contacts);
    }

    /// Prepares for the preferences in `saved`, this address's record in a backup. False: they are another person's. Those
    /// of a domain account are set aside for it.
    pub fn admit(&mut self, saved: &Self) -> bool {
        // A record without an owner shows its account only by the sign-ins, which a restore drops.
        let signed_in = || saved.sign_ins.iter().find_map(|sign_in| sign_in.account.domain());
        let local = &saved.owners.local;
        match (saved.domain_owner().or_else(signed_in), self.domain_owner()) {
            (Some(previous), Some(present)) if previous != present => {
                let Self { chosen, favourites, .. } = saved.clone();
                let contacts = saved.contacts.clone();
                self.put_aside(Preferences { id: previous.to_owned(), chosen, missed: [], favourites, contacts });
                return false;
            }
            (Some(previous), _) => self.owners.domain = Some(previous.to_owned()),
            (None, _) if local.is_empty() || self.owners.is_empty() => {}
            (None, _) => return self.local_owners().any(|name| local.contains_key(name)),
        }
        for (name, person) in local {
            self.owners.local.entry(name.clone()).or_insert_with(|| person.clone());
        }
        true
    }

    fn put_aside(&mut self, preferences: Preferences) {
        self.forget_set_aside(&preferences.id);
        self.owners.set_aside.insert(0, preferences);
        self.owners.set_aside.truncate(SET_ASIDE_MAX);
    }

    pub fn forget_set_aside(&mut self, id: &str) {
        self.owners.set_aside.retain(|preferences| preferences.id != id);
    }
}

#[cfg(test)]
mod tests {
    use super::super::PhoneSignIn;
    use super::*;

    /// The record of a signed-in person, without an owner.
    fn signed_in(id: &str) -> UserProfile {
        let chosen = Some(Choice { line: format!("tel:{id}"), device: id.to_owned(), partition: None, system: None });
        let mut profile = UserProfile { chosen, ..UserProfile::default() };
        profile.add_favourite(id);
        profile.begin(PhoneSignIn::new(id.to_owned(), PhoneAccount::Domain(id.to_owned()), 0));
        profile
    }

    fn held(id: &str) -> UserProfile {
        let mut profile = signed_in(id);
        profile.assign_to_domain(id);
        profile
    }

    #[test]
    fn two_people_who_swap_their_addresses_keep_their_own_choice_and_favourites() {
        let (mut one, mut other) = (held("1"), held("2"));
        one.release_domain("1");
        for _ in 0..2 {
            other.receive(&one.set_aside()[0]);
        }
        one.receive(&other.set_aside()[0]);
        one.forget_set_aside("1");
        other.forget_set_aside("2");
        let signed_out = |id| UserProfile { sign_ins: Vec::new(), marks: CallMarks::of_former_owner(), ..held(id) };
        assert_eq!((one, other), (signed_out("2"), signed_out("1")));
    }

    #[test]
    fn a_record_without_a_holder_stays_with_its_account_and_shows_no_call_to_another() {
        let (before, mut profile) = (signed_in("1"), held("1"));
        assert_eq!(UserProfile { owners: Owners::default(), ..profile.clone() }, before);
        profile = before;
        profile.assign_to_domain("2");
        assert_eq!((profile.sign_ins.len(), profile.marks.is_of_former_owner, profile.set_aside().len()), (0, true, 0));
    }

    #[test]
    fn a_backup_gives_no_belongings_to_the_next_person_at_an_address() {
        for saved in [held("1"), signed_in("1")] {
            let (mut empty, mut other) = (UserProfile::default(), held("2"));
            assert!(empty.admit(&saved) && held("1").admit(&saved) && !other.admit(&saved));
            assert_eq!((empty.domain_owner(), other.set_aside()[0].chosen.clone()), (Some("1"), saved.chosen));
        }
        let [mut anna, mut bert] = [UserProfile::default(), UserProfile::default()];
        anna.assign_to_local("anna", None);
        bert.assign_to_local("bert", None);
        assert!(anna.clone().admit(&anna) && !bert.admit(&anna));
    }

    #[test]
    fn belongings_keep_the_member_that_version_0_9_needs() {
        let mut profile = held("1");
        profile.release_domain("1");
        let stored = serde_json::to_value(&profile).unwrap();
        assert_eq!(stored["holders"]["set_aside"][0]["missed"], serde_json::json!([]));
        assert_eq!(serde_json::from_value::<UserProfile>(stored).unwrap(), profile);
    }

    #[test]
    fn belongings_end_with_the_last_account_of_the_gateway() {
        let mut profile = UserProfile { favourites: vec!["tel:1".to_owned()], ..UserProfile::default() };
        profile.assign_to_local("anna", None);
        profile.assign_to_local("assistant", None);
        profile.release_local("anna");
        assert!(profile.has_preferences());
        profile.release_local("assistant");
        assert_eq!(profile, UserProfile { marks: CallMarks::of_former_owner(), ..UserProfile::default() });
    }

    #[test]
    fn an_account_of_the_gateway_stays_with_the_person_whose_phone_it_was_given() {
        let mut profile = UserProfile::default();
        profile.assign_to_local("anna", Some("1"));
        profile.assign_to_local("anna", Some("2"));
        assert_eq!(profile.person_of_local("anna"), Some("1"));
    }
}
