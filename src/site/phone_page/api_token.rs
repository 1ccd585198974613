//! Issues and revokes the tokens of programs. A person's token names its user, whose record has its hash.

use lyncpin_admin::ApiError;
use lyncpin_admin::auth::identity::{hashed_token, random_text, token_naming};
use lyncpin_admin::auth::read_tokens::READ_PREFIX;
use lyncpin_admin::backend::Backend;
use lyncpin_admin::http::json_body::RequestBody;
use lyncpin_admin::view::Done;
use lyncpin_node::clock::now_ms;
use lyncpin_node::store::kinds::READ_TOKENS_KEY;
use lyncpin_proto::machine::api_token::{ApiToken, TokenOwner, TokenRefusal, TokenScope, Tokens};
use lyncpin_proto::machine::personal_phone::PhoneSignIn;

use super::PhonePage;
use super::token_view::{CreatedTokenView, NewToken};
use super::tokens::{KEY, SiteTokens};
use crate::accounts::phone_holders::has_ended;
use crate::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use crate::accounts::records::SiteAccounts;

pub(crate) const PERSONAL_PREFIX: &str = "lyncpin-personal-";
pub(crate) const SITE_PREFIX: &str = "lyncpin-site-";

impl RequestBody for NewToken {
    const EXAMPLE: &str =
        r#"{"name": "CRM", "scope": "dial"}, with the scope dial or events, or for the site also read"#;
}

#[derive(Debug, thiserror::Error)]
#[error("only an administrator can add a token with the scope read")]
struct ReadIsForSite;

/// The site's valid tokens of all scopes, oldest first.
pub(super) fn of_site(node: &dyn Backend) -> Result<Tokens, ApiError> {
    let for_crm = PhonePage::of(node).and_then(|page| page.site_tokens());
    let for_monitoring = node.feature::<SiteTokens>().and_then(|tokens| tokens.for_monitoring());
    let mut all = Vec::new();
    for tokens in [for_crm, for_monitoring] {
        match tokens {
            Ok(tokens) => all.extend(tokens.all),
            // The phone page is off, or this machine serves no users.
            Err(ApiError::Refused(_)) => {}
            Err(failed) => return Err(failed),
        }
    }
    all.sort_by_key(|token| token.created_ms);
    Ok(Tokens { all })
}

/// `person`: the user and the sign-in; `None` for a token of the site.
pub(crate) async fn issue(
    node: &dyn Backend,
    person: Option<(String, PhoneSignIn)>,
    NewToken { name, scope }: NewToken,
) -> Result<CreatedTokenView, PhoneError> {
    let (user, sign_in) = person.unzip();
    if user.is_none() && of_site(node)?.all.iter().any(|other| other.name == name.trim()) {
        return Err(PhoneErrorCode::TokenNameTaken.refused());
    }
    let token = match &user {
        Some(user) => token_naming(PERSONAL_PREFIX, user),
        None if scope == TokenScope::Read => random_text().map(|random| format!("{READ_PREFIX}{random}")),
        None => random_text().map(|random| format!("{SITE_PREFIX}{random}")),
    };
    let token = token.ok_or_else(|| PhoneErrorCode::Internal.failed())?;
    let id = hashed_token(&token);
    let book = SiteAccounts::of(node)?.load()?;
    let address = user.clone();
    let owner = sign_in.map(TokenOwner::from);
    let stored = ApiToken { id: id.clone(), name: name.trim().to_owned(), scope, created_ms: now_ms(), owner };
    let add = move |tokens: &mut Tokens| {
        if let Some(user) = &address {
            tokens.all.retain(|token| !has_ended(&book, user, token));
        }
        tokens.add(&stored).map_err(|refusal| match refusal {
            TokenRefusal::Name => PhoneErrorCode::TokenName.refused(),
            TokenRefusal::NameTaken => PhoneErrorCode::TokenNameTaken.refused(),
            TokenRefusal::Limit => PhoneErrorCode::TooManyTokens.refused(),
        })
    };
    match (user, scope) {
        (Some(_), TokenScope::Read) => return Err(ApiError::refused(ReadIsForSite).into()),
        (None, TokenScope::Read) => node.feature::<SiteTokens>()?.edit(READ_TOKENS_KEY, Box::new(add)).await?,
        (user, _) => PhonePage::of(node)?.edit_tokens(user.as_deref(), Box::new(add)).await?,
    }
    Ok(CreatedTokenView { id, token })
}

/// Succeeds also if the token is gone already, so that the request can be repeated.
pub(crate) async fn revoke(node: &dyn Backend, user: Option<String>, id: String) -> Result<Done, PhoneError> {
    let tokens = match &user {
        Some(user) => PhonePage::of(node)?.record(user).tokens,
        None => of_site(node)?,
    };
    let done = match tokens.find(&id) {
        Some(token) => format!("the token {} is revoked", token.name),
        None => "there is no such token".to_owned(),
    };
    let remove = move |tokens: &mut Tokens| {
        tokens.all.retain(|token| token.id != id);
        Ok(())
    };
    match (user, node.feature::<SiteTokens>()) {
        // Both records, because this node's copy may not have a new token yet.
        (None, Ok(site)) => {
            site.edit(READ_TOKENS_KEY, Box::new(remove.clone())).await?;
            site.edit(KEY, Box::new(remove)).await?;
        }
        (user, _) => PhonePage::of(node)?.edit_tokens(user.as_deref(), Box::new(remove)).await?,
    }
    Ok(Done::new(done))
}
