//! Commands for the node that receives them, for the other node, and for the pair.

use axum::Extension;
use axum::extract::{Path, Query, State};
use lyncpin_core::people::access::Role;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::exchange::{JsonBody, RequestBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{ApiError, Author, Done, Failure, NodeCommand, Refusal};
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::transport::TlsClient;
use lyncpin_people::user_list::feature::Users;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use crate::gateway::backend::NodeBackend;
use crate::gateway::backend::cluster_status::raise_feature_level;
use crate::gateway::backend::peer_requests::execute_at;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(drain), Role::Operator, Audit::Change("drained the node"));
    table.add(routes!(undrain), Role::Operator, Audit::Change("let the node take users again"));
    table.add(routes!(switchover), Role::Operator, Audit::Change("switched over to the other node"));
    table.add(routes!(reload), Role::Operator, Audit::Change("reloaded users and certificates"));
    table.add(routes!(raise), Role::Administrator, Audit::Change("raised the feature level"));
    table.add(routes!(add_voter), Role::Administrator, Audit::DetailedChange("added a voter"));
    table.add(routes!(remove_voter), Role::Administrator, Audit::DetailedChange("removed the voter"));
    // The node that executes the command records it.
    table.add(routes!(drain_node), Role::Operator, Audit::None);
    table.add(routes!(undrain_node), Role::Operator, Audit::None);
    table.add(routes!(switch_over_node), Role::Operator, Audit::None);
    table.add(routes!(reload_node), Role::Operator, Audit::None);
}

/// Hand all sessions to the other node, accept no new ones, and fail the balancer's health check.
#[utoipa::path(post, path = "/api/v1/drain", operation_id = "drain", tag = "Act", responses(Executed, Refused, Failed))]
async fn drain(State(state): Shared) -> Result<Done, ApiError> {
    state.backend().execute(NodeCommand::Drain).await
}

/// Accept users again.
#[utoipa::path(
    delete,
    path = "/api/v1/drain",
    operation_id = "undrain",
    tag = "Act",
    responses(Executed, Refused, Failed)
)]
async fn undrain(State(state): Shared) -> Result<Done, ApiError> {
    state.backend().execute(NodeCommand::Undrain).await
}

/// Hand all sessions and the leadership to the other node, and keep running.
#[utoipa::path(
    post,
    path = "/api/v1/switchover",
    operation_id = "switchover",
    tag = "Act",
    responses(Executed, Refused, Failed)
)]
async fn switchover(State(state): Shared) -> Result<Done, ApiError> {
    state.backend().execute(NodeCommand::Switchover).await
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct ReloadOptions {
    /// Also use a users file or contacts file that has lost more than half of its people.
    #[serde(default)]
    #[param(default = false)]
    accept_loss: bool,
}

/// Reload the users file and the certificates now.
#[utoipa::path(
    post,
    path = "/api/v1/reload",
    operation_id = "reload",
    tag = "Act",
    params(ReloadOptions),
    responses(Executed, Refused, Failed)
)]
async fn reload(State(state): Shared, Query(how): Query<ReloadOptions>) -> Result<Done, ApiError> {
    if let Some(engine) = state.certificate.clone()
        && let Ok(Err(reason)) = spawn_blocking(move || engine.reload()).await
    {
        return Err(ApiError::failed(Failure::AdminCertificate(reason)));
    }
    let backend = state.backend();
    if how.accept_loss
        && let Ok(users) = backend.feature::<Users>()
    {
        users.accept_loss().await?;
    }
    backend.execute(NodeCommand::Reload).await
}

/// Enable the features that all nodes support (irreversible).
#[utoipa::path(
    post,
    path = "/api/v1/feature-level",
    operation_id = "raiseFeatureLevel",
    tag = "Act",
    responses(Executed, Refused, Failed)
)]
async fn raise(State(state): Shared) -> Result<Done, ApiError> {
    raise_feature_level(&*state.backend()).await
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewVoter {
    id: u64,
    /// host:port
    address: String,
    #[serde(default)]
    #[schema(default = false)]
    is_witness: bool,
}

impl RequestBody for NewVoter {
    const EXAMPLE: &str = r#"{"id": 4, "address": "host:port", "is_witness": false}"#;
}

/// Add a voter. It catches up first.
#[utoipa::path(
    post, path = "/api/v1/voters", operation_id = "addVoter", tag = "Act",
    request_body = NewVoter,
    responses(Executed, Refused, Failed),
)]
async fn add_voter(State(state): Shared, JsonBody(voter): JsonBody<NewVoter>) -> Result<Done, ApiError> {
    let NewVoter { id, address, is_witness } = voter;
    state.backend().feature::<ClusterNode>()?.add_voter(id, &address, is_witness).await.map_err(ApiError::failed)?;
    Ok(Done::new(format!("voter {id} has caught up and votes")))
}

/// Remove a voter permanently.
#[utoipa::path(
    delete, path = "/api/v1/voters/{id}", operation_id = "removeVoter", tag = "Act",
    params(("id" = u64, Path)),
    responses(Executed, (status = 400, body = String, description = "The id is not a number."), Refused, Failed),
)]
async fn remove_voter(State(state): Shared, Path(id): Path<u64>) -> Result<Done, ApiError> {
    state.backend().feature::<ClusterNode>()?.remove_voter(id).await.map_err(ApiError::refused)?;
    Ok(Done::new(format!("voter {id} is removed permanently")))
}

/// Lets a node of the pair carry out a command. That node writes the audit lines.
async fn execute(state: &AdminState, node: String, command: NodeCommand, by: Identity) -> Result<Done, ApiError> {
    let author = Author { name: by.name, proof: by.proof.name().to_owned() };
    let backend = state.backend();
    match (NodeBackend::of(&*backend), backend.feature::<ClusterNode>()) {
        (Some(own), _) if own.name == node => own.execute_for(command, author, &node).await,
        (_, Ok(pair)) => execute_at(&pair, &node, command, author).await,
        (Some(_), Err(no_pair)) => Err(no_pair),
        (None, Err(_)) => Err(Refusal::NoSuchNode { node }.into()),
    }
}

/// Drain this node or the other one.
#[utoipa::path(
    post, path = "/api/v1/nodes/{node}/drain", operation_id = "drainNode", tag = "Act",
    params(("node" = String, Path, description = "The node that executes it and writes the audit lines.")),
    responses(Executed, Refused, Failed),
)]
async fn drain_node(
    State(state): Shared,
    Path(node): Path<String>,
    Extension(by): Extension<Identity>,
) -> Result<Done, ApiError> {
    execute(&state, node, NodeCommand::Drain, by).await
}

/// Let this node or the other one take users again.
#[utoipa::path(
    delete, path = "/api/v1/nodes/{node}/drain", operation_id = "undrainNode", tag = "Act",
    params(("node" = String, Path, description = "The node that executes it and writes the audit lines.")),
    responses(Executed, Refused, Failed),
)]
async fn undrain_node(
    State(state): Shared,
    Path(node): Path<String>,
    Extension(by): Extension<Identity>,
) -> Result<Done, ApiError> {
    execute(&state, node, NodeCommand::Undrain, by).await
}

/// Hand the sessions and the leadership of this node, or of the other one, to its peer.
#[utoipa::path(
    post, path = "/api/v1/nodes/{node}/switchover", operation_id = "switchOverNode", tag = "Act",
    params(("node" = String, Path, description = "The node that executes it and writes the audit lines.")),
    responses(Executed, Refused, Failed),
)]
async fn switch_over_node(
    State(state): Shared,
    Path(node): Path<String>,
    Extension(by): Extension<Identity>,
) -> Result<Done, ApiError> {
    execute(&state, node, NodeCommand::Switchover, by).await
}

/// Reload users and certificates on this node or on the other one.
#[utoipa::path(
    post, path = "/api/v1/nodes/{node}/reload", operation_id = "reloadNode", tag = "Act",
    params(("node" = String, Path, description = "The node that executes it and writes the audit lines.")),
    responses(Executed, Refused, Failed),
)]
async fn reload_node(
    State(state): Shared,
    Path(node): Path<String>,
    Extension(by): Extension<Identity>,
) -> Result<Done, ApiError> {
    execute(&state, node, NodeCommand::Reload, by).await
}
