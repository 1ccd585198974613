//! The identity of the phone page's user. The token of a sign-in names the person, whose record has the sign-in.

use lyncpin_admin::auth::identity::{hashed_token, token_naming, user_of_token};
use lyncpin_admin::backend::ApiError;
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_task;
use lyncpin_proto::machine::access::Action;
use lyncpin_proto::machine::personal_phone::{PhoneAccount, PhoneSignIn};

use super::state::PhoneState;
use crate::accounts::phone_access::error_code_for_page;
use crate::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use crate::phone_page::PhonePage;

const TOKEN_PREFIX: &str = "lyncpin-phone-";

/// The person who sends a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Owner {
    /// The SIP address.
    pub user: String,
    /// The id of the sign-in.
    pub sign_in: String,
}

/// A new token for this user, and the id of its sign-in. `None`: the kernel provides no random numbers.
pub(crate) fn new_token(user: &str) -> Option<(String, String)> {
    let token = token_naming(TOKEN_PREFIX, user)?;
    let id = hashed_token(&token);
    Some((token, id))
}

pub(super) fn user_of(token: &str) -> Option<String> {
    user_of_token(TOKEN_PREFIX, token)
}

impl PhoneState {
    pub(super) fn sign_in_of(&self, owner: &Owner) -> Result<PhoneSignIn, PhoneError> {
        let phone = self.page()?.record(&owner.user);
        phone.sign_in(&owner.sign_in, now_ms()).cloned().ok_or_else(|| PhoneErrorCode::SignedOut.refused())
    }

    /// The account with which this person has signed in.
    pub(super) fn account_of(&self, owner: &Owner) -> Result<PhoneAccount, PhoneError> {
        Ok(self.sign_in_of(owner)?.account)
    }

    /// Why this sign-in may not carry out `action` now. Err: the node cannot check it.
    pub(super) fn refusal(&self, owner: &Owner, action: Action) -> Result<Option<PhoneErrorCode>, ApiError> {
        let page = PhonePage::of(&*self.backend())?;
        let now_ms = now_ms();
        let phone = page.record(&owner.user);
        let Some(sign_in) = phone.sign_in(&owner.sign_in, now_ms) else { return Ok(Some(PhoneErrorCode::SignedOut)) };
        let book = page.accounts.load()?;
        let access = page.access(&book, &owner.user, &phone);
        if let Err(denial) = access.check_sign_in(sign_in, action) {
            return Ok(Some(error_code_for_page(denial)));
        }
        if sign_in.is_use_due(now_ms) {
            let Owner { user, sign_in } = owner.clone();
            // Err: there is no quorum. The next request tries again.
            spawn_task(async move { page.change_record(&user, |phone| phone.use_sign_in(&sign_in, now_ms)).await });
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_names_its_user_and_is_random() {
        let user = "sip:zoë@contoso.com";
        let (one, id) = new_token(user).unwrap();
        let (other, _) = new_token(user).unwrap();
        assert_eq!(user_of(&one).as_deref(), Some(user));
        assert!(one != other && id == hashed_token(&one));
        for wrong in ["", "lyncpin-phone-", "lyncpin-phone-!.x", "lyncpin-sign-in-x"] {
            assert_eq!(user_of(wrong), None, "{wrong}");
        }
    }
}
