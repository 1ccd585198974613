//! Decides which person an account of single sign-on is. The first of these applies:
//!
//! 1. The person of the same account in Active Directory, by [`PhonePage::user_of`], as for a password.
//! 2. The listed person to whom the account is bound.
//! 3. The one person of the user list whom its name fits.
//!
//! The last two never give it the address of another domain account.

use std::slice;

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_profile::{Provided, UserProfile};
use lyncpin_http::ApiError;
use lyncpin_node::clock::now_ms;
use lyncpin_node::store::site::EditError;
use lyncpin_people::accounts::names::Fit;
use lyncpin_people::accounts::phone_problem::{PageRefusal, PhoneError, PhoneErrorCode};
use lyncpin_people::active_directory::{DomainAccounts, NameKind, Person};
use lyncpin_people::registry::binding::{Binding, Claimant};
use lyncpin_people::registry::machine::AddressRecord;
use lyncpin_people::sign_on::subjects::{ProviderAccount, name_kind, usable};
use lyncpin_people::sign_on::{SignOn, SignOnReturn};
use tracing::info;

use crate::PhonePage;

pub(super) struct ProvidedPerson {
    pub user: String,
    pub provided: Provided,
    /// When the password of the domain account was set.
    pub password_set_ms: Option<u64>,
}

impl PhonePage {
    /// Finishes a sign-in through the provider, and binds its account to the person.
    pub(super) async fn person_of(&self, sign_on: &SignOn, back: SignOnReturn) -> Result<ProvidedPerson, PhoneError> {
        let mut account = sign_on.account(back).await?;
        self.people.catch_up().await?;
        self.learn_names().await;
        let mut records = sign_on.subjects.records(&account.subject).await;
        // A corrected preset neither loses a binding nor lifts a bar.
        if records.is_empty() {
            records = sign_on.subjects.records(&account.other_subject).await;
            if !records.is_empty() {
                account.subject.clone_from(&account.other_subject);
            }
        }
        if sign_on.subjects.may_be_hidden(&account.subject).await {
            return Err(PhoneErrorCode::InDoubt.refused());
        }
        let bound = records.iter().find(|one| one.is_bound_to(&account.subject) && self.has_phone(&one.address.sip()));
        let (address, person) = match (self.identify(sign_on, &account, bound).await, &account.name) {
            (Ok(found), _) => found,
            (Err(PageRefusal::NameMissing), Err(error)) => {
                return Err(sign_on.refuse(account.mail.as_ref().unwrap_or(&account.shown), error));
            }
            (Err(refusal), _) => return Err(refuse(sign_on, &account.shown, refusal)),
        };
        let user = address.sip();
        if self.is_in_doubt(&user) {
            return Err(PhoneErrorCode::InDoubt.refused());
        }
        let domain = person.as_ref().map(|person| person.account.id.clone());
        let registration = sign_on.registration.clone();
        let name = account.name.as_ref().cloned().unwrap_or_default();
        let binding = Binding { registration: registration.clone(), name, domain: domain.clone() };
        let has_sid = account.sid.is_some() && person.is_some();
        let claimant = Claimant { subject: account.subject.clone(), address, binding, has_sid };
        if !self.bind(&claimant, &records, bound).await? {
            return Err(refuse(sign_on, &user, PageRefusal::OtherSubject));
        }
        let provided = Provided { registration, confirmed_ms: now_ms(), domain };
        Ok(ProvidedPerson { user, provided, password_set_ms: person.and_then(|person| person.password_set_ms) })
    }

    /// The address of the account's person, and the person's domain account.
    async fn identify(
        &self,
        sign_on: &SignOn,
        account: &ProviderAccount,
        bound: Option<&AddressRecord>,
    ) -> Result<(Address, Option<Person>), PageRefusal> {
        let settings = sign_on.settings();
        let Some(domain) = &self.domain else {
            return Ok((self.listed_person(sign_on, account, bound).await?.0, None));
        };
        let bound_id = bound.and_then(|bound| bound.person.binding.as_ref()?.domain.as_ref());
        let person = account.in_domain(&domain.accounts, settings, bound_id).await?;
        if let Some(user) = person.as_ref().and_then(|person| self.user_of(person)) {
            return Ok((Address::of(&user), person));
        }
        let (address, fit) = self.listed_person(sign_on, account, bound).await?;
        match (person, usable(self.owners(&domain.accounts, &address).await?)?) {
            (person, None) => Ok((address, person)),
            (None, owner) if account.sid.is_none() && fit != Some(Fit::Address) => Ok((address, owner)),
            _ => Err(PageRefusal::NotCertain),
        }
    }

    /// The domain accounts whose password opens the phone at this address.
    async fn owners(&self, domain: &DomainAccounts, address: &Address) -> Result<Vec<Person>, PageRefusal> {
        let named = domain.find_provided(NameKind::Unknown, address.as_str()).await;
        let is_owner = |person: &Person| self.user_of(person).is_some_and(|user| Address::of(&user) == *address);
        Ok(named.map_err(|_| PageRefusal::DomainDown)?.into_iter().filter(is_owner).collect())
    }

    /// The address, and how the account's name has fitted. `None`: the account is bound.
    async fn listed_person(
        &self,
        sign_on: &SignOn,
        account: &ProviderAccount,
        bound: Option<&AddressRecord>,
    ) -> Result<(Address, Option<Fit>), PageRefusal> {
        if let Some(bound) = bound {
            return Ok((bound.address.clone(), None));
        }
        let name = account.name.as_ref().map_err(|_| PageRefusal::NameMissing)?;
        let settings = sign_on.settings();
        let is_address = settings.address_claim.is_some() && name_kind(settings) != NameKind::Mail;
        let (address, fit) = self.names.person((name, account.mail.as_deref()), is_address).await?;
        if self.has_phone(&address.sip()) { Ok((address, Some(fit))) } else { Err(PageRefusal::NoPhone) }
    }

    /// False: the person belongs to another account. `records`: those that name the account. `bound`: that of a listed
    /// person among them.
    async fn bind(
        &self,
        claimant: &Claimant,
        records: &[AddressRecord],
        bound: Option<&AddressRecord>,
    ) -> Result<bool, PhoneError> {
        let Claimant { subject, address, binding, .. } = claimant;
        let registry = &self.people.registry;
        let own = bound.filter(|bound| bound.address == *address);
        if own.is_some_and(|own| self.node.serves_alone || own.person.binding.as_ref() == Some(binding)) {
            return Ok(true);
        }
        if self.node.serves_alone {
            return Err(PhoneErrorCode::TryAgain.failed());
        }
        let person = registry.address_record(address).person;
        let has_rival = claimant.has_rival(&person);
        if has_rival && !claimant.displaces(&person) {
            return Ok(false);
        }
        if own.is_none() && claimant.is_barred(records.iter().filter(|one| Some(*one) != bound)) {
            // The bar is noted at this person, whose card can then lift it.
            let note = |record: &mut AddressRecord| {
                record.add_bar(subject, None);
                Ok::<_, Outdated>(())
            };
            registry.edit(slice::from_ref(address), note).await.map_err(ApiError::failed)?;
            return Ok(false);
        }
        let wrongly_bound = bound.filter(|_| own.is_none()).map(|bound| &bound.address);
        for address in wrongly_bound.into_iter().chain(has_rival.then_some(address)) {
            self.people.end_provided_access(address).await?;
        }
        let change = |record: &mut AddressRecord| {
            if record.address == *address && record.person.subject != person.subject && !record.is_bound_to(subject) {
                return Err(Outdated);
            }
            record.forget(subject);
            if record.address == *address {
                (record.person.subject, record.person.binding) = (Some(subject.clone()), Some(binding.clone()));
            }
            Ok(())
        };
        let others = records.iter().map(|record| &record.address).filter(|other| *other != address);
        let addresses: Vec<Address> = others.chain([address]).cloned().collect();
        match registry.edit(&addresses, change).await {
            Err(EditError::Rejected(Outdated)) => Ok(false),
            stored => Ok(stored.map(|()| true).map_err(ApiError::failed)?),
        }
    }

    /// Stores that the access through the provider has ended, so that it returns neither with the former settings nor
    /// during an outage. An access without a stored account is checked once, and its time begins then.
    pub(super) async fn review_provided(&self, user: &str, profile: &UserProfile) -> Result<(), PhoneError> {
        let has_ended = profile.provided.as_ref().is_some_and(|provided| provided.registration.is_empty());
        if has_ended || (profile.provided.is_none() && !profile.has_provided_access()) {
            return Ok(());
        }
        let adopted = match (&self.sign_on, &profile.provided) {
            (Some(sign_on), Some(provided)) if sign_on.confirms(provided) => return Ok(()),
            (Some(sign_on), None) => match self.older_account(sign_on, user).await {
                Ok(domain) => {
                    Some(Provided { registration: sign_on.registration.clone(), confirmed_ms: now_ms(), domain })
                }
                Err(PageRefusal::DomainDown) => return Ok(()),
                Err(_) => {
                    info!(user, "the single sign-on at this phone was another person's; its access has ended");
                    return Ok(self.people.end_provided_access(&Address::of(user)).await?);
                }
            },
            _ => None,
        };
        let change = |present: &mut UserProfile| match &adopted {
            _ if present.provided != profile.provided => {}
            Some(adopted) => present.confirm_provided(adopted.clone()),
            None => present.suspend_provided(),
        };
        self.change_record(user, change).await
    }

    /// An access without a stored account has taken an account's name for this address. Returns the objectGUID of that account. Err: the
    /// name is that of another person.
    async fn older_account(&self, sign_on: &SignOn, user: &str) -> Result<Option<String>, PageRefusal> {
        let Some(domain) = &self.domain else { return Ok(None) };
        let address = Address::of(user);
        let named = domain.accounts.find_provided(name_kind(sign_on.settings()), address.as_str()).await;
        let named = named.map_err(|_| PageRefusal::DomainDown)?;
        match (self.owners(&domain.accounts, &address).await?.pop(), named.first()) {
            (Some(owner), Some(_)) if named.iter().all(|one| one.account.id != owner.account.id) => {
                Err(PageRefusal::NotCertain)
            }
            (owner, _) => Ok(owner.map(|owner| owner.account.id)),
        }
    }
}

#[derive(Debug, thiserror::Error)]
#[error("another account has just been bound to this person")]
struct Outdated;

/// Lists the refusal, and returns the answer to the person.
fn refuse(sign_on: &SignOn, account: &str, refusal: PageRefusal) -> PhoneError {
    sign_on.note_refusal(account, refusal, refusal.cause());
    match refusal {
        PageRefusal::DomainDown => PhoneErrorCode::DirectoryDown.failed(),
        PageRefusal::OtherSubject => PhoneErrorCode::OtherAccount.refused(),
        _ => PhoneErrorCode::NoPhoneYet.refused(),
    }
}
