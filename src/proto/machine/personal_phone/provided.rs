//! The part of a person's record that depends on the provider of single sign-on.

use serde::{Deserialize, Serialize};

use super::{PhoneAccount, UserProfile};
use crate::machine::api_token::ApiToken;

/// The last sign-in at the provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Provided {
    /// Identifies the provider, and Lyncpin's registration there. Empty: the access has ended, and the tokens rest until
    /// the next sign-in.
    pub registration: String,
    pub confirmed_ms: u64,
    /// The objectGUID of the same account in Active Directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub domain: Option<String>,
}

impl ApiToken {
    pub fn is_provided(&self) -> bool {
        self.owner.as_ref().is_some_and(|owner| owner.account == PhoneAccount::Provider)
    }
}

impl UserProfile {
    pub fn has_provided_access(&self) -> bool {
        self.sign_ins.iter().any(|sign_in| sign_in.account == PhoneAccount::Provider)
            || self.tokens.all.iter().any(ApiToken::is_provided)
    }

    /// Sign-ins of another registration end, also if no review has noticed the change yet.
    pub fn confirm_provided(&mut self, provided: Provided) {
        if self.provided.as_ref().is_some_and(|former| former.registration != provided.registration) {
            self.suspend_provided();
        }
        self.provided = Some(provided);
    }

    pub fn suspend_provided(&mut self) {
        self.sign_out(|sign_in| sign_in.account == PhoneAccount::Provider);
        self.provided = Some(Provided { registration: String::new(), confirmed_ms: 0, domain: None });
    }
}
