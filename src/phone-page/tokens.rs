//! The tokens of programs: issuing, storing and revoking them. The site has a record for those of a CRM, and one for
//! those of monitoring. A person's own are in the person's record.

use std::sync::Arc;

use lyncpin_core::people::api_token::{ApiToken, TokenOwner, TokenRefusal, TokenScope, Tokens};
use lyncpin_core::people::user_profile::{PhoneSignIn, UserProfile};
use lyncpin_http::ApiError;
use lyncpin_http::auth::identity::{hashed_token, random_text, token_naming};
use lyncpin_http::auth::token::READ_PREFIX;
use lyncpin_http::backend::Backend;
use lyncpin_http::exchange::RequestBody;
use lyncpin_http::feature::Feature;
use lyncpin_http::view::Done;
use lyncpin_node::actor::node::Node;
use lyncpin_node::clock::now_ms;
use lyncpin_node::store::kinds::{READ_TOKENS_KEY, RecordType};
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_people::accounts::profile_owners::has_ended;
use lyncpin_people::accounts::records::SiteAccounts;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{PhonePage, edit, not_stored};

pub const KEY: &str = RecordType::SiteTokens.prefix();

/// It is called again if another node has changed the tokens meanwhile. Err: the change is refused.
type TokensChange = Box<dyn Fn(&mut Tokens) -> Result<(), PhoneError> + Send + Sync>;

/// The tokens of the site. This feature also runs while the phone page is off.
pub struct SiteTokens(Arc<Node>);

impl Feature for SiteTokens {}

impl SiteTokens {
    pub fn new(node: &Arc<Node>) -> Self {
        Self(node.clone())
    }

    fn load(&self, key: &str) -> Result<Tokens, ApiError> {
        let loaded = self.0.records.load::<Tokens>(key).map_err(ApiError::failed)?;
        Ok(loaded.map(|loaded| loaded.value).unwrap_or_default())
    }

    pub(super) fn for_monitoring(&self) -> Result<Tokens, ApiError> {
        self.load(READ_TOKENS_KEY)
    }

    pub(super) async fn edit(&self, key: &str, change: TokensChange) -> Result<(), PhoneError> {
        prepare_change(&self.0, || self.load(key), &change).await?;
        edit::<Tokens>(&self.0, key, &change).await
    }
}

/// Checks a change, and notes its removals before they are made, so that no restore undoes them.
async fn prepare_change(
    node: &Node,
    load: impl FnOnce() -> Result<Tokens, ApiError>,
    change: &TokensChange,
) -> Result<(), PhoneError> {
    // The change could be lost when the node rejoins.
    if node.serves_alone {
        return Err(not_stored("this node serves alone"));
    }
    node.records.store().catch_up().await.map_err(not_stored)?;
    let before = load()?;
    let mut after = before.clone();
    change(&mut after)?;
    let removed: Vec<String> =
        before.all.iter().filter(|token| after.find(&token.id).is_none()).map(ApiToken::right).collect();
    node.records.note_removed(&removed, now_ms()).await.map_err(not_stored)
}

impl PhonePage {
    /// The site's tokens for a CRM.
    pub(super) fn site_tokens(&self) -> Result<Tokens, ApiError> {
        SiteTokens::new(&self.node).load(KEY)
    }

    /// Changes the tokens of a person, or without one those of the site. No restore brings a removed token back.
    pub(super) async fn edit_tokens(&self, user: Option<&str>, change: TokensChange) -> Result<(), PhoneError> {
        let Some(user) = user else { return SiteTokens::new(&self.node).edit(KEY, change).await };
        prepare_change(&self.node, || Ok(self.record(user).tokens), &change).await?;
        self.edit_record(user, &|profile: &mut UserProfile| change(&mut profile.tokens)).await
    }
}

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

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewToken {
    #[schema(max_length = 64)]
    pub name: String,
    pub scope: TokenScope,
}

#[derive(Serialize, Deserialize, ToSchema)]
pub struct TokenView {
    pub id: String,
    pub name: String,
    pub scope: TokenScope,
    pub created_ms: u64,
}

impl From<ApiToken> for TokenView {
    fn from(ApiToken { id, name, scope, created_ms, .. }: ApiToken) -> Self {
        Self { id, name, scope, created_ms }
    }
}

#[derive(Serialize, Deserialize, ToSchema)]
pub struct CreatedTokenView {
    pub id: String,
    /// Sent as `Authorization: Bearer`. Only its hash is stored, so it cannot be shown again.
    pub token: String,
}
