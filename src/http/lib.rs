//! The admin API: HTTP for health checks, metrics, `lyncpin ctl` and the page.
//!
//! It runs on its own thread: a node busy with calls still answers administrators, and their requests delay no call. It
//! reads the node's status through [`Backend`]. All other routes are in the folders of their features.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod auth;
pub mod backend;
pub mod backend_slot;
mod events;
pub mod exchange;
pub mod feature;
pub mod health;
pub mod health_checks;
pub mod metrics;
pub mod page;
pub mod routes;
pub mod server;
pub mod view;

pub use lyncpin_core::people::access::Role;

pub use self::auth::password::hash_of;
pub use self::auth::token::create_token_file;
pub use self::backend::refusal::{Failure, Refusal};
pub use self::backend::{AlertSource, ApiError, Author, Backend, MissingVoters, NodeCommand, NotReady};
pub use self::events::{Event, NodeEvent};
pub use self::exchange::OPERATOR_HEADER;
pub use self::exchange::masking::is_masked_id;
pub use self::health::phones::missing_links;
pub use self::health::{Redundancy, stop};
pub use self::metrics::seconds_until;
pub use self::routes::Api;
pub use self::server::{AdminServer, StartError, check_certificate, check_secret};
pub use self::view::features::{BackupView, PresencePoolView, PresenceView, TrunkPeerView, TrunkView};
pub use self::view::health::{AlertView, HealthStatus, Level, RefusedPhoneView, RefusedPhonesView, ServerPhonesView};
pub use self::view::{
    CallView, ClusterView, Done, DrainEndedView, DrainedView, Figures, LinkView, NearestView, NodeView, Readiness,
    RefusalView, SeenNode, ServiceView, SessionView, TakeoverView, Trouble, UsersFileView, UsersView, VoterView,
};
