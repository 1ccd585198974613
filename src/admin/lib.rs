//! The admin API: HTTP for health checks, metrics, `lyncpin ctl` and the page.
//!
//! It runs on its own thread: a node busy with calls still answers administrators, and their requests delay no call. It
//! reads the node's status through [`Backend`]. All other routes are in the folders of their features.
//!
//! A module imports only from those listed before it:
//!
//! | module | content |
//! |---|---|
//! | `view` | the status of a node and of the pair |
//! | `page` | the files of both pages |
//! | `backend` | the trait that a node implements |
//! | `metrics` | the Prometheus text, and the metrics of the core |
//! | `verdict` | whether all is well, and whether a machine may stop |
//! | `http` | error responses, bodies, streams, limits, masking |
//! | `auth` | tokens, passwords, lock-out |
//! | `backend_slot` | the active backend |
//! | `events` | the journal of changes |
//! | `routes` | the handlers for status and health, the table of all routes with their roles, and the OpenAPI document |
//! | `server` | listeners and connections |
//!
//! This crate may use `lyncpin-node` and the crates below it.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod auth;
pub mod backend;
pub mod backend_slot;
mod events;
pub mod feature;
pub mod health_checks;
pub mod http;
pub mod metrics;
pub mod page;
pub mod routes;
pub mod server;
mod verdict;
pub mod view;

pub use lyncpin_proto::machine::access::Role;

pub use self::auth::password::hash_of;
pub use self::auth::token::create_token_file;
pub use self::backend::refusal::{Failure, Refusal};
pub use self::backend::{AlertSource, ApiError, Author, Backend, MissingVoters, NodeCommand, NotReady};
pub use self::events::{Event, NodeEvent};
pub use self::http::OPERATOR_HEADER;
pub use self::http::masking::is_masked_id;
pub use self::metrics::seconds_until;
pub use self::routes::Api;
pub use self::server::{AdminServer, StartError, check_certificate, check_secret};
pub use self::verdict::phones::missing_links;
pub use self::verdict::{Redundancy, stop};
pub use self::view::features::{BackupView, PresencePoolView, PresenceView, TrunkPeerView, TrunkView};
pub use self::view::health::{AlertView, HealthStatus, Level, RefusedPhoneView, RefusedPhonesView, ServerPhonesView};
pub use self::view::{
    CallView, ClusterView, Done, DrainEndedView, DrainedView, Figures, LinkView, NearestView, NodeView, Readiness,
    RefusalView, SeenNode, ServiceView, SessionView, TakeoverView, Trouble, UsersFileView, UsersView, VoterView,
};
