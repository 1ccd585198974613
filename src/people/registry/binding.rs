//! Ties an account at the provider of single sign-on to a person, because its name can pass to another account.
//!
//! ```text
//!  no binding ── first sign-in ──▶ bound ── the person is removed ──▶ barred from other people with that name or address
//! ```

use lyncpin_core::people::person_id::Address;
use serde::{Deserialize, Serialize};

use super::machine::{AddressRecord, RegisteredPerson};

/// The facts of an account's last sign-in.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Binding {
    /// See [`crate::accounts::provider::registration`].
    pub registration: String,
    /// The account's name at the provider.
    pub name: String,
    /// The objectGUID of the same account in Active Directory.
    pub domain: Option<String>,
}

/// An account that signs in, and the person whom its claims lead to.
pub struct Claimant {
    pub subject: String,
    pub address: Address,
    pub binding: Binding,
    /// The provider has sent the SID of that person's domain account, which no other account ever gets.
    pub has_sid: bool,
}

/// The name of an account's bindings and bars among the removed rights, which a restore does not bring back.
pub fn right_of(subject: &str) -> String {
    format!("binding\n{subject}")
}

impl Binding {
    /// The binding of a subject that is stored without one. Its account's name was the address.
    pub(super) fn of_older(address: &Address, registration: &str) -> Self {
        let name = address.as_str().to_owned();
        Self { registration: registration.to_owned(), name, domain: None }
    }
}

impl RegisteredPerson {
    /// The subject and the facts with which it is barred after this person has left.
    pub(super) fn bar(&self, address: &Address) -> Option<(String, Binding)> {
        let mut binding = self.binding.clone().unwrap_or_else(|| Binding::of_older(address, ""));
        binding.domain = binding.domain.or_else(|| self.marks.domain.clone());
        Some((self.subject.clone()?, binding))
    }
}

impl AddressRecord {
    pub fn is_bound_to(&self, subject: &str) -> bool {
        self.person.subject.as_deref() == Some(subject)
    }

    pub fn bars(&self, subject: &str) -> bool {
        self.barred_subjects.iter().any(|barred| barred == subject)
    }

    pub fn add_bar(&mut self, subject: &str, binding: Option<Binding>) {
        if !self.bars(subject) {
            self.barred_subjects.push(subject.to_owned());
        }
        self.barred_bindings.extend(binding.map(|binding| (subject.to_owned(), binding)));
    }

    /// Removes the binding and the bar of this account.
    pub fn forget(&mut self, subject: &str) {
        if self.is_bound_to(subject) {
            (self.person.subject, self.person.binding) = (None, None);
        }
        self.barred_subjects.retain(|barred| barred != subject);
        self.barred_bindings.remove(subject);
    }
}

impl Claimant {
    /// Whether this is the account of a person who has left, and its name now leads to another person. `former`: the
    /// records that name the account, except that of a listed person.
    pub fn is_barred<'r>(&self, mut former: impl Iterator<Item = &'r AddressRecord>) -> bool {
        let is_barred_by = |record: &AddressRecord| {
            let bound = record.person.bar(&record.address).filter(|(subject, _)| *subject == self.subject);
            let has_had_address = record.address == self.address
                || (bound.is_some() && record.person.former.iter().any(|stay| stay.address == self.address));
            let past = bound.map(|(_, binding)| binding).or_else(|| record.barred_bindings.get(&self.subject).cloned());
            let past = past.unwrap_or_else(|| Binding { name: record.address.as_str().into(), ..Binding::default() });
            let has_same_domain_account = past.domain.is_some() && past.domain == self.binding.domain;
            !has_same_domain_account && (has_had_address || past.name == self.binding.name)
        };
        !self.has_sid && former.any(is_barred_by)
    }

    /// Whether the person is bound to another account of the same provider.
    pub fn has_rival(&self, person: &RegisteredPerson) -> bool {
        person.subject.as_ref().is_some_and(|subject| *subject != self.subject)
            && person.binding.as_ref().is_none_or(|binding| binding.registration == self.binding.registration)
    }

    /// Whether Active Directory shows that the rival's binding is wrong.
    pub fn displaces(&self, rival: &RegisteredPerson) -> bool {
        let is_unproved = |binding: &Binding| binding.domain.is_none() && binding.name != self.binding.name;
        self.has_sid || (self.binding.domain.is_some() && rival.binding.as_ref().is_some_and(is_unproved))
    }
}

#[cfg(test)]
mod tests {
    use super::super::machine::State;
    use super::*;

    fn binding(domain: Option<&str>, name: &str) -> Binding {
        Binding { name: name.to_owned(), domain: domain.map(str::to_owned), ..Binding::default() }
    }

    #[test]
    fn the_account_of_a_leaver_is_barred_from_a_successor_but_not_from_its_own_person() {
        let is_barred = |past: Binding, address: &str, binding: Binding| {
            let mut record = AddressRecord::first(Address::of("a@x"), State::Vacant);
            record.add_bar("s", Some(past));
            Claimant { subject: "s".into(), address: Address::of(address), binding, has_sid: false }
                .is_barred([&record].into_iter())
        };
        let anna = |domain| binding(domain, "amiller@x");
        assert!(!is_barred(anna(Some("1")), "a@x", anna(Some("1"))), "after a long absence");
        assert!(is_barred(anna(Some("1")), "a@x", anna(Some("2"))), "a namesake's domain account");
        assert!(is_barred(anna(None), "b@x", anna(None)), "the name has passed on");
        let renamed = || binding(None, "aberg@x");
        assert!(!is_barred(anna(None), "b@x", renamed()) && is_barred(anna(None), "a@x", renamed()));
    }
}
