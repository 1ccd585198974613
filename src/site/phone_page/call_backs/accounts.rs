//! A call-back follows its owner's domain account to a new address.
//!
//! This is needed for accounts that the user list does not have. Every other person keeps the same id at a new address.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_proto::machine::call_back::CallBack;
use lyncpin_proto::machine::person_id::{Address, PersonId};

use crate::accounts::domain_sign_ins::Review;
use crate::accounts::phone_problem::PhoneError;
use crate::phone_page::PhonePage;

/// The call-backs of one owner, by the objectGUID of the domain account that they were for.
type ByAccount = BTreeMap<String, Vec<Arc<CallBack>>>;

impl PhonePage {
    /// The call-backs that name a domain account, for each owner.
    pub(in crate::phone_page) fn call_backs_of_accounts(&self) -> BTreeMap<PersonId, ByAccount> {
        let all = self.call_backs.lock().all();
        let mut found: BTreeMap<PersonId, ByAccount> = BTreeMap::new();
        for call_back in all {
            for (account, person) in &call_back.accounts {
                found.entry(person.clone()).or_default().entry(account.clone()).or_default().push(call_back.clone());
            }
        }
        found
    }

    /// Moves the call-backs of the accounts that have left this address.
    pub(in crate::phone_page) async fn pass_call_backs_on(
        &self,
        user: &str,
        all: &BTreeMap<PersonId, ByAccount>,
        review: &Review,
    ) -> Result<(), PhoneError> {
        let from = self.people.registry.person_at(&Address::of(user));
        let Some(by_account) = all.get(&from) else { return Ok(()) };
        for (account, call_backs) in by_account {
            if self.record(user).domain_owner() == Some(account.as_str()) {
                continue;
            }
            let Some(person) = review.person(account) else { continue };
            let Some(present) = self.user_of(person) else { continue };
            let to = self.people.registry.person_at(&Address::of(&present));
            if to == from || self.is_in_doubt(&present) {
                continue;
            }
            // The former holder of the new address must lose it first.
            self.change_record(&present, |phone| phone.assign_to_domain(account)).await?;
            self.change_call_backs(call_backs, &|one| one.move_account(account, &to)).await?;
        }
        Ok(())
    }
}
