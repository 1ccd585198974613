//! Keeps one person's phone page from passing to another when a domain account changes its address or is deleted.
//!
//! A [`UserProfile`] is stored under a SIP address, and holds sign-ins, tokens and preferences. Active Directory can give
//! that address to another account at any time. So the profile names its *owner*, and this review compares all profiles with
//! Active Directory:
//!
//! | the domain account | effect |
//! |---|---|
//! | has another address now | Its sign-ins and tokens end. Its preferences are set aside, and then move to the new address. |
//! | has another address, and is an owner in the user list | None here, because the person registry moves the whole profile. |
//! | is deleted | Its sign-ins and tokens end, and its preferences are removed. |
//! | is disabled, or has a new password | Its sign-ins and tokens end. |
//! | cannot be checked | After a grace period, sign-ins with its password end. Its tokens are only suspended. |

use std::collections::BTreeSet;

use lyncpin_core::people::access::AccountStatus;
use lyncpin_core::people::api_token::{ApiToken, TokenOwner, Tokens};
use lyncpin_core::people::user_profile::{PhoneAccount, PhoneSignIn, UserProfile};
use lyncpin_node::actor::user_profile::key;
use lyncpin_people::accounts::domain_sign_ins::{Check, Review};
use lyncpin_people::accounts::phone_problem::PhoneError;
use lyncpin_people::active_directory::{DomainAccount, Person};
use tracing::{info, warn};

use crate::{PhonePage, now_ms};

/// The domain accounts with data in this profile: the owner, and those with a sign-in or a token. The owner counts even while
/// signed out, because it still gets call-backs.
fn owners_of(profile: &UserProfile) -> impl Iterator<Item = &str> {
    profile.domain_owner().into_iter().chain(with_access(profile))
}

/// The domain accounts that have a sign-in or a token.
fn with_access(profile: &UserProfile) -> impl Iterator<Item = &str> {
    let signed_in = profile.sign_ins(now_ms()).filter_map(|sign_in| sign_in.account.domain());
    signed_in.chain(profile.tokens.all.iter().filter_map(ApiToken::domain))
}

/// The domain account behind the sign-ins and tokens that came through single sign-on.
fn provided_account(profile: &UserProfile) -> Option<&str> {
    if !profile.has_provided_access() {
        return None;
    }
    profile.provided.as_ref()?.domain.as_deref()
}

/// All domain accounts that the review must look up for this profile.
fn accounts_of(profile: &UserProfile) -> impl Iterator<Item = &str> {
    let set_aside = profile.set_aside().iter().map(|preferences| preferences.id.as_str());
    owners_of(profile).chain(set_aside).chain(provided_account(profile))
}

/// Whether the profile has no owner, and no domain account has a sign-in or a token.
fn is_unowned(profile: &UserProfile) -> bool {
    profile.domain_owner().is_none() && profile.local_owners().count() == 0 && owners_of(profile).count() == 0
}

/// Whether the review of the domain accounts ends this sign-in.
fn has_ended(sign_in: &PhoneSignIn, profile: &UserProfile, review: &Review) -> bool {
    match &sign_in.account {
        PhoneAccount::Domain(id) => !review.keeps(id, sign_in.began_ms, sign_in.password_set_ms),
        PhoneAccount::Provider => {
            provided_account(profile).is_some_and(|id| !review.keeps_provided(id, sign_in.password_set_ms))
        }
        // A local sign-in is compared with its account at each request instead.
        PhoneAccount::Local { .. } => false,
    }
}

fn set_suspended(profile: &mut UserProfile, token: &ApiToken, is_suspended: bool) {
    for stored in &mut profile.tokens.all {
        if stored.id == token.id
            && let Some(owner) = &mut stored.owner
        {
            owner.is_suspended = is_suspended;
        }
    }
}

impl PhonePage {
    /// The address at which this account has a phone, whether it signs in with its password or through the provider.
    pub(super) fn user_of(&self, person: &Person) -> Option<String> {
        let DomainAccount { id, sip, .. } = &person.account;
        for user in person.addresses() {
            if !self.has_phone(&user) || !self.users.may_be_address_of(&user, id) {
                continue;
            }
            // Its log-on name may be the SIP address of a colleague whom only the users file has.
            if sip.as_ref() == Some(&user) || self.users.has_account(id) || !self.has_other_mail(&user, person) {
                return Some(user);
            }
        }
        None
    }

    /// Whether the phone book's entry for `user` and the account both have a mail address, and the two differ.
    fn has_other_mail(&self, user: &str, person: &Person) -> bool {
        let Some(contact) = self.users.phone_book_at_hand().contact_of(user) else { return false };
        let Some(own) = &person.mail else { return false };
        let listed = contact.person.mail.to_lowercase();
        !listed.is_empty() && listed != *own
    }

    /// Looks up the accounts of all profiles at once, and applies the module's table. `records`: all profiles, each with its address.
    /// It stops at the first change that cannot be stored, and the next review repeats the rest.
    pub(super) async fn check_accounts(&self, records: &[(String, UserProfile)]) {
        let call_backs = self.call_backs_of_accounts();
        let mut ids: BTreeSet<&str> = records.iter().flat_map(|(_, profile)| accounts_of(profile)).collect();
        for by_account in call_backs.values() {
            ids.extend(by_account.keys().map(String::as_str));
        }
        let ids: Vec<String> = ids.into_iter().map(str::to_owned).collect();
        let is_anybody_signed_in = records.iter().any(|(_, profile)| with_access(profile).next().is_some());
        let review = match &self.domain {
            Some(domain) => domain.review(Check::PhoneAccounts, &ids, &[], is_anybody_signed_in).await,
            None => Review::without_domain(),
        };

        for (user, profile) in records {
            if self.is_in_doubt(user) {
                continue;
            }
            let checked = async {
                self.adopt(user, profile).await?;
                self.review_provided(user, profile).await?;
                // Without an answer, or if this node has no `[active_directory]`, every account would look deleted.
                if review.is_answered() && self.domain.is_some() {
                    self.follow_accounts(user, profile, &review).await?;
                    self.pass_call_backs_on(user, &call_backs, &review).await?;
                    self.pass_preferences_on(user, &ids, &review).await?;
                    self.forget_disabled_reader(user, profile, &review).await?;
                }
                self.end_sign_ins(user, profile, &review).await?;
                self.review_tokens(user, profile, &review).await
            };
            if let Err(error) = checked.await {
                return warn!(user, reason = %error, "sign-ins to the phone page cannot be updated yet");
            }
        }
    }

    /// Releases the accounts that no longer have this address. If the profile then has no owner, an account that has the address
    /// and a sign-in or token becomes its owner.
    async fn follow_accounts(&self, user: &str, profile: &UserProfile, review: &Review) -> Result<(), PhoneError> {
        let mut present: Vec<&str> = Vec::new();
        let mut gone: Vec<&str> = Vec::new();
        for id in owners_of(profile) {
            let Some(person) = review.person(id) else {
                gone.push(id);
                continue;
            };
            if person.addresses().any(|address| key(&address) == key(user)) {
                present.push(id);
                continue;
            }
            // If the owner is in the user list, the person registry moves the whole profile.
            let moves_with_record = profile.domain_owner() == Some(id) && self.users.has_account(id);
            if !moves_with_record {
                gone.push(id);
            }
        }
        if gone.is_empty() && (present.is_empty() || profile.domain_owner().is_some()) {
            return Ok(());
        }
        let follow = |profile: &mut UserProfile| {
            for id in &gone {
                profile.release_domain(id);
            }
            if let Some(id) = present.first()
                && profile.domain_owner().is_none()
            {
                profile.assign_to_domain(id);
            }
        };
        self.change_record(user, follow).await?;
        if !gone.is_empty() {
            info!(user, "a domain account no longer has this address; it is signed out of the phone page");
        }
        Ok(())
    }

    /// Moves the preferences that were set aside to their account's present address. `ids`: the reviewed accounts, sorted.
    async fn pass_preferences_on(&self, user: &str, ids: &[String], review: &Review) -> Result<(), PhoneError> {
        let profile = self.record(user);
        for preferences in profile.set_aside().iter().filter(|preferences| ids.binary_search(&preferences.id).is_ok()) {
            // Those of a deleted account are only removed.
            if let Some(person) = review.person(&preferences.id) {
                let Some(present) = self.user_of(person) else { continue };
                self.change_record(&present, |profile| profile.receive(preferences)).await?;
            }
            self.change_record(user, |profile| profile.forget_set_aside(&preferences.id)).await?;
        }
        Ok(())
    }

    /// Gives owners to a profile that is in use but has none: the domain account that the user list has at this address, and
    /// the local accounts that name the address.
    async fn adopt(&self, user: &str, profile: &UserProfile) -> Result<(), PhoneError> {
        if !is_unowned(profile) || (!profile.has_preferences() && profile.sign_ins(now_ms()).count() == 0) {
            return Ok(());
        }
        let person = self.listed_account(user.to_owned()).await;
        let book = self.accounts.load()?;
        let mut local: Vec<&str> = Vec::new();
        for account in book.accounts_of(user) {
            if book.phone_user(account).is_some() {
                local.push(&account.name);
            }
        }
        if person.is_none() && local.is_empty() {
            return Ok(());
        }
        let adopt = |profile: &mut UserProfile| {
            if is_unowned(profile) {
                if let Some(person) = &person {
                    profile.assign_to_domain(person);
                }
                for name in &local {
                    profile.assign_to_local(name, person.as_deref());
                }
            }
        };
        self.change_record(user, adopt).await
    }

    async fn review_tokens(&self, user: &str, profile: &UserProfile, review: &Review) -> Result<(), PhoneError> {
        for token in &profile.tokens.all {
            let Some(TokenOwner { account, signed_in_ms, password_set_ms, is_suspended }) = &token.owner else {
                continue;
            };
            let signed_in_ms = signed_in_ms.unwrap_or(token.created_ms);
            let status = match (account, provided_account(profile)) {
                (PhoneAccount::Domain(id), _) => review.status(id, signed_in_ms, *password_set_ms),
                (PhoneAccount::Provider, Some(id)) => {
                    review.status_of_provided(id, password_set_ms.or(Some(signed_in_ms)))
                }
                (PhoneAccount::Provider, None) => AccountStatus::Valid,
                (PhoneAccount::Local { .. }, _) => continue,
            };
            // Without `[active_directory]`, every account looks deleted. A node that serves alone cannot revoke a token.
            if status == AccountStatus::Ended && self.domain.is_some() && !self.node.serves_alone {
                info!(user, token = token.name, "a personal token has ended with its domain account or that password");
                let id = token.id.clone();
                let revoke = move |tokens: &mut Tokens| {
                    tokens.all.retain(|other| other.id != id);
                    Ok(())
                };
                self.edit_tokens(Some(user), Box::new(revoke)).await?;
                continue;
            }
            // Only an answer from Active Directory resumes a token.
            let must_pause = status != AccountStatus::Valid;
            if must_pause != *is_suspended && (must_pause || review.is_answered()) {
                self.change_record(user, |profile| set_suspended(profile, token, must_pause)).await?;
            }
        }
        Ok(())
    }

    async fn end_sign_ins(&self, user: &str, profile: &UserProfile, review: &Review) -> Result<(), PhoneError> {
        let mut ended: Vec<&String> = Vec::new();
        for sign_in in profile.sign_ins(now_ms()) {
            if has_ended(sign_in, profile, review) {
                ended.push(&sign_in.id);
            }
        }
        if ended.is_empty() {
            return Ok(());
        }
        // The person may sign in with a new password. Earlier steps forget a disabled or deleted account.
        self.change_record(user, |profile| profile.sign_out(|sign_in| ended.contains(&&sign_in.id))).await?;
        info!(user, "signed out of the phone page: the domain account has changed, or cannot be checked");
        Ok(())
    }
}
