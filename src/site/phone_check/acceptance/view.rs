//! The request for an acceptance test, and its results.

use lyncpin_admin::Trouble;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The phones with which to run an acceptance test.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AcceptanceRequest {
    /// Three extensions of users, or their mail or SIP addresses. The first phone is tested.
    pub phones: Vec<String>,
    /// Only describe what would happen.
    #[serde(default)]
    pub dry_run: bool,
}

/// The progress and the result of an acceptance test.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AcceptanceView {
    pub is_running: bool,
    /// Each service that is offered was tried, and none has failed.
    pub has_passed: bool,
    /// The plan, the present step, or the conclusion. Empty: this node has run no test.
    #[serde(rename = "says")]
    pub message: String,
    pub steps: Vec<StepView>,
    /// The numbers that users would see.
    pub numbers: Vec<String>,
}

/// One step of an acceptance test, with its result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct StepView {
    pub name: String,
    pub result: StepResult,
    #[schema(required)]
    pub trouble: Option<Trouble>,
}

/// `works`: its effect was seen. `accepted`: no event could show its effect. `not_tried`: an earlier step has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum StepResult {
    Works,
    Accepted,
    Fails,
    NotOffered,
    NotTried,
}
