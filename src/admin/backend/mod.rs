//! The interface between the admin API and a node.

pub(super) mod account_store;
pub mod not_ready;
pub mod phone;
pub mod refusal;

use std::any::{Any, TypeId};
use std::io;
use std::sync::Arc;

use axum::body::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use lyncpin_node::history::{Entry, Query, Span};
use lyncpin_node::memory_limit::MemoryLimit;
use lyncpin_node::store::Watch;
use lyncpin_node::trace::Tracing;
use lyncpin_proto::config::Users;
use lyncpin_proto::machine::access::PersonStatus;
use lyncpin_proto::machine::sort_order::Order;
use lyncpin_proto::machine::user_list::{ListedUser, Source};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use self::account_book::{Account, AccountBook};
use self::account_store::AccountStore;
use self::domain_check::DomainCheck;
use self::not_ready::NotReady;
use self::phone::PhoneBackend;
use self::refusal::Refusal;
use super::view::backup::{RestoreTerms, RestoredView};
use super::view::figures::Figures;
use super::view::history::{HistoryFiguresView, HistoryView};
use super::view::link_test::LinkTestView;
use super::view::phone_book::{DirectoryColumn, DirectoryEntryView};
use super::view::users::{ListedUserView, UserColumn, UserSourceView, entry_of};
use super::view::{ClusterView, Done, LinkView, NodeView, RefusalView, SessionColumn, SessionView, TroubleView};

/// A change that an administrator requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminCommand {
    /// Hand all sessions to the other node, accept no new ones, and fail the load balancer's health checks.
    Drain,
    /// Accept users again.
    Undrain,
    /// Hand all sessions and the leadership to the other node, and continue to accept users.
    Switchover,
    /// Reload the users file and the certificates now.
    Reload,
    /// Add a voter, after it has caught up.
    AddVoter { id: u64, address: String, is_witness: bool },
    /// Remove a voter permanently.
    RemoveVoter { id: u64 },
    /// Enable the newest features that all nodes support.
    RaiseFeatureLevel,
    /// Enter a user, or change one. `expected` is the version that the administrator saw; 0: the user is new.
    SaveUser { user: Box<ListedUser>, expected: u64 },
    /// Remove a user that was entered.
    RemoveUser { id: String, expected: u64 },
    /// Enter many users at once. `replaces`: entered users who are not among them are removed.
    ImportUsers { users: Vec<ListedUser>, replaces: bool },
}

impl AdminCommand {
    /// The command's name, for the audit line and the answer.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Drain => "drain",
            Self::Undrain => "undrain",
            Self::Switchover => "switchover",
            Self::Reload => "reload",
            Self::AddVoter { .. } => "add_voter",
            Self::RemoveVoter { .. } => "remove_voter",
            Self::RaiseFeatureLevel => "raise_feature_level",
            Self::SaveUser { .. } => "save_user",
            Self::RemoveUser { .. } => "remove_user",
            Self::ImportUsers { .. } => "import_users",
        }
    }
}

/// A command for a node as a whole. The page of either node can give it to either node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NodeCommand {
    Drain,
    Undrain,
    Switchover,
    Reload,
}

impl From<NodeCommand> for AdminCommand {
    fn from(command: NodeCommand) -> Self {
        match command {
            NodeCommand::Drain => Self::Drain,
            NodeCommand::Undrain => Self::Undrain,
            NodeCommand::Switchover => Self::Switchover,
            NodeCommand::Reload => Self::Reload,
        }
    }
}

/// The administrator who gives a command to another node, for its audit lines.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Author {
    pub name: String,
    /// How the name was proved: `password`, `token`, `nothing`.
    pub proof: String,
}

/// A request to trace a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = TraceWish)]
pub struct TraceRequest {
    /// A user's mail address, SIP address or its part before the `@`, a Line URI, a number or a device.
    pub who: String,
    /// Show unmasked numbers instead of their last two digits.
    #[serde(default)]
    #[schema(default = false)]
    pub shows_numbers: bool,
    /// Duration in seconds, at most four hours.
    #[serde(default = "trace_s")]
    #[schema(maximum = 14400, minimum = 1)]
    pub for_s: u64,
}

/// The longest trace, in seconds.
pub const TRACE_S_MAX: u64 = 4 * 3600;

fn trace_s() -> u64 {
    600
}

/// Why a command was not executed, and what to do about it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum NotDone {
    /// It does not apply in this state.
    #[error("{0}")]
    Refused(String),
    /// It may work later.
    #[error("{0}")]
    Failed(String),
}

/// A backup file as it arrives.
pub type BackupParts = BoxStream<'static, io::Result<Bytes>>;

/// Problems with the files of the admin API.
pub type TroubleSource = Arc<dyn Fn() -> Vec<TroubleView> + Send + Sync>;

/// A node, for the admin API.
pub trait Backend: Send + Sync + 'static {
    fn node(&self) -> NodeView;

    /// The admin API uses this backend from now on. Its own problems are reported with the node's.
    fn set_admin_troubles(&self, _troubles: TroubleSource) {}

    /// Every reason why the node cannot serve users. Checks every part that a user's request needs.
    fn not_ready(&self) -> BoxFuture<'_, Vec<NotReady>>;

    /// `None`: the node runs alone, or has no contact with the others yet.
    fn cluster(&self) -> BoxFuture<'_, Option<ClusterView>>;

    /// The limits of the other voters that have one and answer. `None`: the node runs alone.
    fn memory_limits(&self) -> BoxFuture<'_, Option<Vec<MemoryLimit>>> {
        Box::pin(async { None })
    }

    /// Sessions of all nodes whose user, device or line contains `like`: at most `max`, and the total number. Without
    /// an order, they are sorted by address. Reads every record, so call it on a thread that serves no other request.
    fn sessions(&self, like: &str, order: Option<Order<SessionColumn>>, max: usize) -> (Vec<SessionView>, usize);

    /// One session. `None`: it has ended, or this node stores no sessions.
    fn session(&self, _id: &str) -> Option<SessionView> {
        None
    }

    /// The pair's user list whose address, name, device or line contains `like`: at most `max`, and the total
    /// number. `source`: only entries of this one. Without an order, they are sorted by address. Reads every record,
    /// like `sessions`.
    fn users(
        &self,
        _like: &str,
        _source: Option<Source>,
        _order: Option<Order<UserColumn>>,
        _max: usize,
    ) -> (Vec<ListedUserView>, usize) {
        (Vec::new(), 0)
    }

    /// One entry of the list.
    fn user(&self, id: &str) -> Option<ListedUserView> {
        self.users("", None, None, usize::MAX).0.into_iter().find(|user| user.id == id)
    }

    /// Passes the entries of the list to `visit`, one at a time, so that they are not all in memory. The entries of a
    /// user come in the order in which their sources count. Reads every record, like `sessions`.
    fn visit_users(&self, visit: &mut dyn FnMut(Source, ListedUser)) {
        let (mut users, _) = self.users("", None, None, usize::MAX);
        users.sort_by_key(|user| user.source);
        for user in users {
            visit(user.source, entry_of(user));
        }
    }

    /// The id of the person who has this SIP address now.
    fn person_id(&self, _user: &str) -> Option<String> {
        None
    }

    /// A warning if no link leads to this phone system.
    fn unlinked_system(&self, _system: &str) -> Option<lyncpin_proto::config::Problem> {
        None
    }

    /// Reloads like [`AdminCommand::Reload`], and also accepts files that lose most of their people.
    fn reload_with_loss(&self) -> BoxFuture<'_, Result<Done, NotDone>> {
        self.execute(AdminCommand::Reload)
    }

    /// `[users]` of the configuration. Its limits also apply to users that are entered.
    fn users_config(&self) -> Users {
        Users::default()
    }

    fn user_sources(&self) -> Vec<UserSourceView> {
        Vec::new()
    }

    /// The people in the phone book whose names, departments, addresses or numbers have every word of `search`:
    /// at most `limit`, and the number of all. Without an order, the best come first. Reads records, like `sessions`.
    fn directory(
        &self,
        _search: &str,
        _order: Option<Order<DirectoryColumn>>,
        _limit: usize,
    ) -> (Vec<DirectoryEntryView>, usize) {
        (Vec::new(), 0)
    }

    /// The accounts that may sign in. Err: this node has none, or cannot read them yet.
    fn accounts(&self) -> Result<&dyn AccountStore, NotDone> {
        Err(Refusal::NoAccounts.into())
    }

    /// The status of the person whom a local account names. `None`: it names no person who is or was listed.
    fn person_of_account(&self, _book: &AccountBook, _account: &Account) -> Option<PersonStatus> {
        None
    }

    /// Waits a short time until the register of people has followed the newest user list.
    fn settle_people(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }

    /// Checks domain accounts. `None`: no group of the domain has a role here.
    fn domain(&self) -> Option<&dyn DomainCheck> {
        None
    }

    /// Err: this node has no phone page, or none yet.
    fn phone(&self) -> Result<&dyn PhoneBackend, NotDone> {
        Err(Refusal::PhonePageOff.into())
    }

    /// Changes applied to the records from now on. `None`: this node shows no sessions.
    fn watch(&self) -> Option<Watch> {
        None
    }

    fn links(&self) -> BoxFuture<'_, Vec<LinkView>>;

    /// The latest refused sign-ins of this node, newest first.
    fn refusals(&self) -> Vec<RefusalView>;

    /// The refused sign-ins of every node that answers, newest first. A user may reach any of the nodes.
    fn refusals_everywhere(&self) -> BoxFuture<'_, Vec<RefusalView>> {
        Box::pin(async { self.refusals() })
    }

    /// The selected entries of every node that answers.
    fn history(&self, _query: Query) -> BoxFuture<'_, HistoryView> {
        Box::pin(async { HistoryView::default() })
    }

    /// Figures of every node that answers, for a graph that ends now.
    fn history_figures(&self, span: Span) -> BoxFuture<'_, HistoryFiguresView> {
        Box::pin(async move { HistoryFiguresView { span, step_s: span.step_s(), ..HistoryFiguresView::default() } })
    }

    /// Adds to the history of this node.
    fn record(&self, _entry: Entry) {}

    /// Lets a node of the pair carry out a command. That node writes the audit lines.
    fn execute_at(&self, node: String, _: NodeCommand, _: Author) -> BoxFuture<'_, Result<Done, NotDone>> {
        Box::pin(async move { Err(Refusal::NoSuchNode { node }.into()) })
    }

    /// Logs in to a phone system over a connection of its own, and tries a phone without a call.
    fn test_link(&self, link: String, _phone: Option<String>) -> BoxFuture<'_, Result<LinkTestView, NotDone>> {
        Box::pin(async move { Err(Refusal::NoSuchLink { link }.into()) })
    }

    /// Sends a mail to the recipients of alerts, and waits until the server has accepted it.
    fn test_mail(&self) -> BoxFuture<'_, Result<Done, NotDone>> {
        Box::pin(async { Err(Refusal::SendsNoMail.into()) })
    }

    /// The name of its cluster. `None`: it is a single node.
    fn cluster_name(&self) -> Option<String> {
        None
    }

    /// The running feature of this type. Err: this machine serves no users, or not yet.
    fn find_feature(&self, _kind: TypeId) -> Result<Arc<dyn Any + Send + Sync>, NotDone> {
        Err(Refusal::ServesNoUsers.into())
    }

    /// Named counters: group, name, value.
    fn counters(&self) -> Vec<(&'static str, &'static str, u64)>;

    /// Values that only the metrics contain.
    fn figures(&self) -> Figures {
        Figures::default()
    }

    /// All records at one moment, for a backup file.
    fn backup(&self) -> BoxFuture<'_, Result<Vec<u8>, NotDone>>;

    /// Adds what a backup has and this site lacks.
    fn restore(&self, _file: BackupParts, _terms: RestoreTerms) -> BoxFuture<'_, Result<RestoredView, NotDone>> {
        Box::pin(async { Err(Refusal::TakesNoBackup.into()) })
    }

    /// Traces the messages of one user until the result is dropped. Reads every record, like `sessions`.
    fn trace(&self, request: TraceRequest) -> Result<Tracing, NotDone> {
        Err(Refusal::TracesNoUser { who: request.who }.into())
    }

    fn execute(&self, command: AdminCommand) -> BoxFuture<'_, Result<Done, NotDone>>;
}

impl dyn Backend {
    /// The running feature, for its routes and metrics.
    pub fn feature<F: Any + Send + Sync>(&self) -> Result<Arc<F>, NotDone> {
        Ok(self.find_feature(TypeId::of::<F>())?.downcast().expect("it was found by this type"))
    }
}
