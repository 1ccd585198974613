//! The admin API: HTTP for health checks, metrics, `lyncpin ctl` and the page.
//!
//! It runs on its own thread: a node busy with calls still answers administrators, and their requests delay no call. It
//! reads and controls the node through [`Backend`], and depends on no actor.

mod account_book;
mod account_store;
mod accounts;
mod api;
mod auth;
mod backend;
mod backend_slot;
mod backup;
mod body_timeout;
mod changes;
mod connections;
mod directory;
mod domain_check;
mod dry_run;
mod event;
mod guard;
mod guesses;
mod history;
mod http;
mod identity;
mod journal;
mod json_body;
mod link_test;
mod lock_out;
mod log_level;
mod masking;
mod metrics;
mod nodes;
mod openapi;
mod own_password;
mod page;
mod password;
mod phone;
mod problem;
mod rate_limit;
mod reporter;
mod role;
mod scan_queue;
mod server;
mod sign_in;
mod state;
mod stream;
mod stream_limit;
mod trace;
mod user_import;
mod users;
mod view;
mod write_timeout;

pub use account_book::{Account, AccountBook, SignIn};
pub use account_store::{AccountStore, AccountsChange};
pub use accounts::{AccountChange, AccountView, NewAccount};
pub use backend::{AdminCommand, Author, Backend, NodeCommand, NotDone, TRACE_S_MAX, TraceRequest, TroubleSource};
pub use backup::BackupParts;
pub(crate) use domain_check::FoundAccount;
pub use domain_check::{DomainCheck, DomainRefusal, DomainRole, DomainSignIn};
pub use event::{Event, NodeEvent};
pub use log_level::{LogLevelRequest, LogLevelView};
pub(crate) use masking::is_masked_id;
pub use metrics::{Figures, names as metric_names, seconds_until};
pub use password::hash_of;
pub use phone::{
    AppearanceView, MissedCallView, PhoneBackend, PhoneCallState, PhoneCallView, PhoneChange, PhoneCommand,
    PhoneSignedInView, PhoneStatus, PhoneView,
};
pub(crate) use phone::{NodeTime, OrderError, PhoneAction, PhoneOrder, may_control};
pub use role::Role;
pub use server::{AdminServer, StartError, check_certificate, check_secret};
pub use sign_in::{MeView, SignedInView};
pub use state::OPERATOR_HEADER;
pub(crate) use view::SERVES_ALONE;
pub use view::backup::{BackupView, RestoredView, SkippedView};
pub use view::directory::{Availability, DirectoryColumn, DirectoryEntryView, PhoneState, ShownPresenceView};
pub use view::history::{HistoryEntryView, HistoryFiguresView, HistoryView, MissingNodeView, NodePointsView};
pub use view::link_test::{FunctionView, LinkTestView, PhoneTestView, Trouble, Works};
pub use view::presence::{PresencePoolView, PresenceView};
pub use view::trunk::{TrunkPeerView, TrunkView};
pub use view::users::{
    EnteredUser, ImportChangeView, ImportView, ListedUserView, RowProblemView, UserColumn, UserSourceView,
};
pub use view::{
    CallView, ClusterView, Done, DrainEndedView, DrainedView, LinkView, NearestView, NodeView, Readiness, RefusalView,
    SeenNode, ServiceView, SessionColumn, SessionView, TakeoverView, TroubleView, UsersFileView, UsersView, VoterView,
};
