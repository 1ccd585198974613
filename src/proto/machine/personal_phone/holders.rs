//! The accounts that a person's record belongs to.
//!
//! The record's key is a SIP address, because Lync sessions find it by that. But an address can pass to
//! another person. So the record names its accounts, and its chosen phone and favourites leave with them:
//!
//! ```text
//!           hold_for(account)          release_domain(account)           receive, at the account's new address
//!  no holder ───────────────▶ held ───────────────────────────▶ set aside ───────────────────────────────────▶ held
//! ```
//!
//! This is needed for domain accounts that the user list does not have, which only a domain controller can identify. The
//! register of people moves the whole record of every other person.
//!
//! Two people who swap their addresses each pass through "set aside", so neither record has to wait for the other.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{CallMarks, Choice, PersonalPhone, PhoneAccount};
use crate::machine::person_id::{Address, PersonId};

/// Former holders of one address whose belongings wait. Of more, the oldest are removed.
const SET_ASIDE_MAX: usize = 2;

/// Empty until an account signs in, or the review of the accounts has found one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Holders {
    /// The objectGUID of the domain account. An address has one at most.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    domain: Option<String>,
    /// The accounts of the gateway that have signed in, each with the domain account that had the address then.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    local: BTreeMap<String, Option<String>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    set_aside: Vec<Belongings>,
}

impl Holders {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// The part of a record that follows a domain account to its new address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Belongings {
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

impl PersonalPhone {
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
        Self { holders: Holders { set_aside: self.holders.set_aside, ..Holders::default() }, ..Self::default() }
    }

    pub fn domain_holder(&self) -> Option<&str> {
        self.holders.domain.as_deref()
    }

    pub fn local_holders(&self) -> impl Iterator<Item = &str> {
        self.holders.local.keys().map(String::as_str)
    }

    /// The domain account whose phone this account of the gateway was given.
    pub fn person_of_local(&self, name: &str) -> Option<&str> {
        self.holders.local.get(name)?.as_deref()
    }

    pub fn set_aside(&self) -> &[Belongings] {
        &self.holders.set_aside
    }

    pub fn has_belongings(&self) -> bool {
        self.chosen.is_some() || !self.favourites.is_empty() || !self.contacts.is_empty()
    }

    /// The address is this domain account's. Every other one loses it.
    pub fn hold_for_domain(&mut self, id: &str) {
        let signed_in = self.sign_ins.iter().filter_map(|sign_in| sign_in.account.domain());
        let others = self.domain_holder().into_iter().chain(signed_in).filter(|other| *other != id);
        for other in others.map(str::to_owned).collect::<Vec<_>>() {
            self.release_domain(&other);
        }
        self.holders.domain = Some(id.to_owned());
    }

    /// `person`: the domain account that the list of users has at this address.
    pub fn hold_for_local(&mut self, name: &str, person: Option<&str>) {
        if let Some(person) = person {
            self.hold_for_domain(person);
        }
        let existing = self.holders.local.entry(name.to_owned()).or_default();
        *existing = existing.take().or(person.map(str::to_owned));
    }

    /// This domain account no longer has the address. Its sign-ins and tokens end, and its belongings are set aside.
    pub fn release_domain(&mut self, id: &str) {
        let was_signed_in = self.sign_ins.iter().any(|sign_in| sign_in.account.domain() == Some(id));
        self.end(|sign_in| sign_in.account.domain() == Some(id));
        self.tokens.all.retain(|token| token.domain() != Some(id));
        if self.domain_holder() == Some(id) {
            (self.holders.domain, self.marks) = (None, CallMarks::of_former_holder());
            if self.has_belongings() {
                let chosen = self.chosen.take();
                let (favourites, contacts) = (std::mem::take(&mut self.favourites), std::mem::take(&mut self.contacts));
                self.put_aside(Belongings { id: id.to_owned(), chosen, missed: [], favourites, contacts });
            }
        } else if was_signed_in && self.holders.domain.is_none() {
            // The record does not state whose calls these are. A choice shows nothing and grants nothing.
            self.marks = CallMarks::of_former_holder();
        }
    }

    /// This account of the gateway was removed, or names another user. The belongings end with the last holder.
    pub fn release_local(&mut self, name: &str) {
        let is_it = |account: &PhoneAccount| matches!(account, PhoneAccount::Local { name: own, .. } if own == name);
        self.end(|sign_in| is_it(&sign_in.account));
        self.tokens.all.retain(|token| token.holder.as_ref().is_none_or(|holder| !is_it(&holder.account)));
        self.holders.local.remove(name);
        if self.holders.domain.is_none() && self.holders.local.is_empty() && self.sign_ins.is_empty() {
            (self.chosen, self.favourites) = (None, Vec::new());
            self.contacts.clear();
            self.marks = CallMarks::of_former_holder();
        }
    }

    /// Ends the sign-ins and tokens of all accounts of the gateway, because the person uses a company account. Call it
    /// after that account has signed in, so that the belongings stay.
    pub fn release_all_local(&mut self) {
        for name in Vec::from_iter(self.holders.local.keys().cloned()) {
            self.release_local(&name);
        }
    }

    /// The account of these belongings has this address now. Receiving them twice changes nothing.
    pub fn receive(&mut self, belongings: &Belongings) {
        self.hold_for_domain(&belongings.id);
        self.chosen = self.chosen.take().or_else(|| belongings.chosen.clone());
        belongings.favourites.iter().for_each(|favourite| self.add_favourite(favourite));
        self.add_contacts(&belongings.contacts);
    }

    /// Prepares for the belongings in `saved`, this address's record in a backup. False: they are another person's. Those
    /// of a domain account are set aside for it.
    pub fn admit(&mut self, saved: &Self) -> bool {
        // A record without a holder shows its account only by the sign-ins, which a restore drops.
        let signed_in = || saved.sign_ins.iter().find_map(|sign_in| sign_in.account.domain());
        let local = &saved.holders.local;
        match (saved.domain_holder().or_else(signed_in), self.domain_holder()) {
            (Some(previous), Some(present)) if previous != present => {
                let Self { chosen, favourites, .. } = saved.clone();
                let contacts = saved.contacts.clone();
                self.put_aside(Belongings { id: previous.to_owned(), chosen, missed: [], favourites, contacts });
                return false;
            }
            (Some(previous), _) => self.holders.domain = Some(previous.to_owned()),
            (None, _) if local.is_empty() || self.holders.is_empty() => {}
            (None, _) => return self.local_holders().any(|name| local.contains_key(name)),
        }
        for (name, person) in local {
            self.holders.local.entry(name.clone()).or_insert_with(|| person.clone());
        }
        true
    }

    fn put_aside(&mut self, belongings: Belongings) {
        self.forget_set_aside(&belongings.id);
        self.holders.set_aside.insert(0, belongings);
        self.holders.set_aside.truncate(SET_ASIDE_MAX);
    }

    pub fn forget_set_aside(&mut self, id: &str) {
        self.holders.set_aside.retain(|belongings| belongings.id != id);
    }
}

#[cfg(test)]
mod tests {
    use super::super::PhoneSignIn;
    use super::*;

    /// The record of a signed-in person, without a holder.
    fn signed_in(id: &str) -> PersonalPhone {
        let chosen = Some(Choice { line: format!("tel:{id}"), device: id.to_owned(), partition: None, system: None });
        let mut phone = PersonalPhone { chosen, ..PersonalPhone::default() };
        phone.add_favourite(id);
        phone.begin(PhoneSignIn::new(id.to_owned(), PhoneAccount::Domain(id.to_owned()), 0));
        phone
    }

    fn held(id: &str) -> PersonalPhone {
        let mut phone = signed_in(id);
        phone.hold_for_domain(id);
        phone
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
        let signed_out = |id| PersonalPhone { sign_ins: Vec::new(), marks: CallMarks::of_former_holder(), ..held(id) };
        assert_eq!((one, other), (signed_out("2"), signed_out("1")));
    }

    #[test]
    fn a_record_without_a_holder_stays_with_its_account_and_shows_no_call_to_another() {
        let (before, mut phone) = (signed_in("1"), held("1"));
        assert_eq!(PersonalPhone { holders: Holders::default(), ..phone.clone() }, before);
        phone = before;
        phone.hold_for_domain("2");
        assert_eq!((phone.sign_ins.len(), phone.marks.is_of_former_holder, phone.set_aside().len()), (0, true, 0));
    }

    #[test]
    fn a_backup_gives_no_belongings_to_the_next_person_at_an_address() {
        for saved in [held("1"), signed_in("1")] {
            let (mut empty, mut other) = (PersonalPhone::default(), held("2"));
            assert!(empty.admit(&saved) && held("1").admit(&saved) && !other.admit(&saved));
            assert_eq!((empty.domain_holder(), other.set_aside()[0].chosen.clone()), (Some("1"), saved.chosen));
        }
        let [mut anna, mut bert] = [PersonalPhone::default(), PersonalPhone::default()];
        anna.hold_for_local("anna", None);
        bert.hold_for_local("bert", None);
        assert!(anna.clone().admit(&anna) && !bert.admit(&anna));
    }

    #[test]
    fn belongings_keep_the_member_that_version_0_9_needs() {
        let mut phone = held("1");
        phone.release_domain("1");
        let stored = serde_json::to_value(&phone).unwrap();
        assert_eq!(stored["holders"]["set_aside"][0]["missed"], serde_json::json!([]));
        assert_eq!(serde_json::from_value::<PersonalPhone>(stored).unwrap(), phone);
    }

    #[test]
    fn belongings_end_with_the_last_account_of_the_gateway() {
        let mut phone = PersonalPhone { favourites: vec!["tel:1".to_owned()], ..PersonalPhone::default() };
        phone.hold_for_local("anna", None);
        phone.hold_for_local("assistant", None);
        phone.release_local("anna");
        assert!(phone.has_belongings());
        phone.release_local("assistant");
        assert_eq!(phone, PersonalPhone { marks: CallMarks::of_former_holder(), ..PersonalPhone::default() });
    }

    #[test]
    fn an_account_of_the_gateway_stays_with_the_person_whose_phone_it_was_given() {
        let mut phone = PersonalPhone::default();
        phone.hold_for_local("anna", Some("1"));
        phone.hold_for_local("anna", Some("2"));
        assert_eq!(phone.person_of_local("anna"), Some("1"));
    }
}
