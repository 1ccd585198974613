//! Stores the tokens of programs. The site has a record for those of a CRM, and one for those of monitoring. A person's
//! own are in the person's record.

use std::sync::Arc;

use lyncpin_admin::ApiError;
use lyncpin_admin::feature::Feature;
use lyncpin_node::actor::node::Node;
use lyncpin_node::clock::now_ms;
use lyncpin_node::store::kinds::{READ_TOKENS_KEY, RecordType};
use lyncpin_proto::machine::api_token::{ApiToken, Tokens};
use lyncpin_proto::machine::personal_phone::UserProfile;

use super::{PhonePage, edit, not_stored};
use crate::accounts::phone_problem::PhoneError;

pub(crate) const KEY: &str = RecordType::SiteTokens.prefix();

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
