//! The stored tokens for monitoring. Each machine checks them in its own copy of the records, so they need no quorum.

use std::sync::Arc;

use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::store::kinds::READ_TOKENS_KEY;
use lyncpin_node::store::voter::LocalVoter;
use lyncpin_node::store::{FencedStore, part_of};
use lyncpin_proto::machine::api_token::Tokens;

use super::identity::{Identity, Proof};
use crate::backend::ApiError;
use crate::feature::Feature;
use crate::view::role::Role;

/// Begins each of these tokens, so that a revoked one is not counted as a guess of the configured token.
pub const READ_PREFIX: &str = "lyncpin-read-";

/// The only feature that a witness and a starting node have, too.
pub struct ReadTokens(pub(super) Arc<dyn FencedStore>);

impl Feature for ReadTokens {}

impl ReadTokens {
    pub fn new(store: Arc<dyn FencedStore>) -> Self {
        Self(store)
    }

    pub fn from_voter(voter: &ClusterNode) -> Self {
        Self(Arc::new(voter.replica().clone()))
    }

    pub fn is_empty(&self) -> bool {
        self.0.read(READ_TOKENS_KEY).is_none()
    }

    /// `None`: the token with this hash is revoked, or never existed.
    pub(crate) fn identity(&self, id: &str) -> Result<Option<Identity>, ApiError> {
        let Some(record) = self.0.read(READ_TOKENS_KEY) else { return Ok(None) };
        let tokens = part_of::<Tokens, Tokens>(&record).map_err(ApiError::failed)?;
        let proof = Proof::ReadToken(id.to_owned());
        Ok(tokens.find(id).map(|token| Identity { name: token.name.clone(), role: Role::Viewer, proof }))
    }
}
