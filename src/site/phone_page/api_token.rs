//! Issues and revokes the tokens of programs. A person's token names its user, whose record has its hash.

use lyncpin_admin::PhoneError;
use lyncpin_admin::auth::identity::{hashed_token, random_text, token_naming};
use lyncpin_admin::backend::Backend;
use lyncpin_admin::http::json_body::RequestBody;
use lyncpin_admin::view::Done;
use lyncpin_admin::view::phone_problem::PhoneProblem;
use lyncpin_node::clock::now_ms;
use lyncpin_proto::machine::api_token::{ApiToken, TokenHolder, TokenRefusal, Tokens};
use lyncpin_proto::machine::personal_phone::PhoneAccount;

use super::token_view::{CreatedTokenView, NewToken};
use crate::accounts::phone_holders::has_ended;

pub(crate) const PERSONAL_PREFIX: &str = "lyncpin-personal-";
pub(crate) const SITE_PREFIX: &str = "lyncpin-site-";

impl RequestBody for NewToken {
    const EXAMPLE: &str = r#"{"name": "CRM", "scope": "dial"}, with the scope dial or events"#;
}

/// `person`: the user and the account; `None` for a token of the site.
pub(crate) async fn issue(
    node: &dyn Backend,
    person: Option<(String, PhoneAccount)>,
    NewToken { name, scope }: NewToken,
) -> Result<CreatedTokenView, PhoneError> {
    let (user, account) = person.unzip();
    let token = match &user {
        Some(user) => token_naming(PERSONAL_PREFIX, user),
        None => random_text().map(|random| format!("{SITE_PREFIX}{random}")),
    };
    let token = token.ok_or_else(|| PhoneProblem::Internal.failed())?;
    let id = hashed_token(&token);
    let book = node.accounts()?.load()?;
    let address = user.clone();
    let holder = account.map(|account| TokenHolder { account, next_account: None, is_suspended: false });
    let stored = ApiToken { id: id.clone(), name: name.trim().to_owned(), scope, created_ms: now_ms(), holder };
    let add = move |tokens: &mut Tokens| {
        if let Some(user) = &address {
            tokens.all.retain(|token| !has_ended(&book, user, token));
        }
        tokens.add(&stored).map_err(|refusal| match refusal {
            TokenRefusal::Name => PhoneProblem::TokenName.refused(),
            TokenRefusal::NameTaken => PhoneProblem::TokenNameTaken.refused(),
            TokenRefusal::Limit => PhoneProblem::TooManyTokens.refused(),
        })
    };
    node.phone()?.change_tokens(user, Box::new(add)).await?;
    Ok(CreatedTokenView { id, token })
}

/// Succeeds also if the token is gone already, so that the request can be repeated.
pub(crate) async fn revoke(node: &dyn Backend, user: Option<String>, id: String) -> Result<Done, PhoneError> {
    let backend = node.phone()?;
    let tokens = match &user {
        Some(user) => backend.load(user)?.tokens,
        None => backend.site_tokens()?,
    };
    let done = match tokens.find(&id) {
        Some(token) => format!("the token {} is revoked", token.name),
        None => "there is no such token".to_owned(),
    };
    let remove = move |tokens: &mut Tokens| {
        tokens.all.retain(|token| token.id != id);
        Ok(())
    };
    backend.change_tokens(user, Box::new(remove)).await?;
    Ok(Done::new(done))
}
