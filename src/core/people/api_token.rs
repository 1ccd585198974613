//! Tokens with which a program dials, reads call events, or monitors the site.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::user_profile::{PhoneAccount, PhoneSignIn};

const OF_PERSON_MAX: usize = 10;
const OF_SITE_MAX: usize = 100;
const NAME_CHARS_MAX: usize = 64;

/// The one thing that a token permits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TokenScope {
    Dial,
    Events,
    /// Only for the site: it reads the admin API as a viewer.
    Read,
}

impl TokenScope {
    pub fn name(self) -> &'static str {
        match self {
            Self::Dial => "dial",
            Self::Events => "events",
            Self::Read => "read",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiToken {
    /// The hash of the token.
    pub id: String,
    pub name: String,
    pub scope: TokenScope,
    pub created_ms: u64,
    /// `None`: it is a token of the site.
    #[serde(rename = "holder")]
    pub owner: Option<TokenOwner>,
}

/// The sign-in with which a person has created a token. Whatever ends the account's sign-ins ends the token too.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenOwner {
    pub account: PhoneAccount,
    /// When that sign-in began. Without it, the time of the token counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signed_in_ms: Option<u64>,
    /// See [`PhoneSignIn::password_set_ms`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_set_ms: Option<u64>,
    /// The domain account cannot be checked.
    pub is_suspended: bool,
}

impl From<PhoneSignIn> for TokenOwner {
    fn from(PhoneSignIn { account, began_ms, password_set_ms, .. }: PhoneSignIn) -> Self {
        Self { account, signed_in_ms: Some(began_ms), password_set_ms, is_suspended: false }
    }
}

impl ApiToken {
    /// The objectGUID, if a domain account holds it.
    pub fn domain(&self) -> Option<&str> {
        self.owner.as_ref()?.account.domain()
    }

    /// Its name among the removed rights, which a restore does not bring back.
    pub fn right(&self) -> String {
        format!("token\n{}", self.id)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TokenRefusal {
    Name,
    NameTaken,
    Limit,
}

/// The tokens of one person, or of the site. Oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tokens {
    pub all: Vec<ApiToken>,
}

impl Tokens {
    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub fn find(&self, id: &str) -> Option<&ApiToken> {
        self.all.iter().find(|token| token.id == id)
    }

    /// Adding the same token twice changes nothing.
    pub fn add(&mut self, token: &ApiToken) -> Result<(), TokenRefusal> {
        if self.find(&token.id).is_some() {
            return Ok(());
        }
        if !(1..=NAME_CHARS_MAX).contains(&token.name.chars().count()) || token.name.contains(char::is_control) {
            return Err(TokenRefusal::Name);
        }
        if self.all.iter().any(|other| other.name == token.name) {
            return Err(TokenRefusal::NameTaken);
        }
        if self.all.len() >= if token.owner.is_some() { OF_PERSON_MAX } else { OF_SITE_MAX } {
            return Err(TokenRefusal::Limit);
        }
        self.all.push(token.clone());
        Ok(())
    }
}
