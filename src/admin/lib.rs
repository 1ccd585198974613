//! The admin API: HTTP for health checks, metrics, `lyncpin ctl` and the page.
//!
//! It runs on its own thread: a node busy with calls still answers administrators, and their requests delay no call. It
//! reads and controls the node through [`Backend`], and depends on no actor.
//!
//! A module imports only from those listed before it:
//!
//! | module | content |
//! |---|---|
//! | `view` | the data of requests and responses |
//! | `page` | the files of both pages |
//! | `backend` | the traits that a node implements |
//! | `metrics` | the Prometheus text, and the metrics of the core |
//! | `verdict` | whether all is well, and whether a machine may stop |
//! | `http` | error responses, bodies, streams, limits, masking |
//! | `auth` | tokens, passwords, lock-out |
//! | `backend_slot` | the active backend |
//! | `events` | the journal of changes |
//! | `routes` | the core's handlers, the table of all routes with their roles, and the OpenAPI document |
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

pub use self::auth::password::hash_of;
pub use self::auth::token::create_token_file;
pub use self::backend::account_book::{Account, AccountBook, SignIn};
pub use self::backend::account_store::{AccountStore, AccountsChange};
pub use self::backend::domain_check::{DomainCheck, DomainRefusal, DomainRole, DomainSignIn, FoundAccount};
pub use self::backend::not_ready::{MissingVoters, NotReady};
pub use self::backend::page_refusal::PageRefusal;
pub use self::backend::phone::{PeopleChanges, PhoneBackend, PhoneChange, TokensChange};
pub use self::backend::phone_error::PhoneError;
pub use self::backend::phone_order::{DialKey, NodeTime, OrderError, PhoneAction, PhoneOrder};
pub use self::backend::refusal::{Failure, Refusal};
pub use self::backend::{
    AdminCommand, Author, Backend, BackupParts, NodeCommand, NotDone, TRACE_S_MAX, TraceRequest, TroubleSource,
};
pub use self::events::event::{Event, NodeEvent};
pub use self::http::OPERATOR_HEADER;
pub use self::http::masking::is_masked_id;
pub use self::metrics::seconds_until;
pub use self::routes::Api;
pub use self::routes::log_level::{LogLevelRequest, LogLevelView};
pub use self::server::{AdminServer, StartError, check_certificate, check_secret};
pub use self::verdict::phones::missing_links;
pub use self::verdict::{promises_survival, stop};
pub use self::view::backup::{BackupView, RestoreTerms, RestoredView, SkippedView};
pub use self::view::figures::Figures;
pub use self::view::health::{Finding, Level, RefusedPhoneView, RefusedPhonesView, ServerPhonesView, Verdict};
pub use self::view::history::{HistoryEntryView, HistoryFiguresView, HistoryView, MissingNodeView, NodePointsView};
pub use self::view::link_test::{FunctionView, LinkTestView, PhoneTestView, Trouble, Works};
pub use self::view::phone::{
    AppearanceView, CallFailure, CallRouteView, ColleagueView, FailedCallView, FrontDeskView, MessageView,
    MissedCallView, ParkedCallView, PeopleView, PhoneCallState, PhoneCallView, PhoneCommand, PhoneSignedInView,
    PhoneStatus, PhoneView, QueueView, RecentCallView, RecentResult, WaitingCallerView,
};
pub use self::view::phone_book::{Availability, DirectoryColumn, DirectoryEntryView, PhoneState, ShownPresenceView};
pub use self::view::phone_problem::PhoneProblem;
pub use self::view::presence::{PresencePoolView, PresenceView};
pub use self::view::role::Role;
pub use self::view::trunk::{TrunkPeerView, TrunkView};
pub use self::view::users::{ListedUserView, UserColumn, UserSourceView};
pub use self::view::{
    CallView, ClusterView, Done, DrainEndedView, DrainedView, EXPIRES_SOON_S, LinkView, NearestView, NodeView,
    Readiness, RefusalView, Revert, SeenNode, ServiceView, SessionColumn, SessionView, TakeoverView, TroubleView,
    UsersFileView, UsersView, VoterView,
};
