//! Tokens for programs, as the API receives and returns them.

use lyncpin_proto::machine::api_token::{ApiToken, TokenScope};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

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
