//! The users of a running node: the tasks that read their sources, and the list with which they sign in.

use std::collections::BTreeMap;
use std::future::pending;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_config::{Config, Diagnostic};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::lync_presence::LyncPresence;
use lyncpin_core::session::config::SessionConfig;
use lyncpin_http::feature::{Alerts, Context, Feature};
use lyncpin_http::metrics::Kind::Gauge;
use lyncpin_http::metrics::list::service_sample;
use lyncpin_http::metrics::{Metric, Sample};
use lyncpin_http::view::ClusterView;
use lyncpin_http::{ApiError, Figures, ServiceView};
use lyncpin_node::actor::node::Node;
use lyncpin_node::runtime::{spawn_blocking, spawn_task};
use lyncpin_node::store::Records;
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_protocol::text::counted;
use tokio::time::{sleep, timeout};
use tracing::{error, info, warn};

use super::alerts::{users_file_alert, users_view};
use super::requests::source_alerts;
use super::{FileRead, UserList};
use crate::active_directory::poll;
use crate::contacts::file::Contacts;
use crate::files::{Reload, UsersFileWatch};
use crate::identity::RegistryAccess;
use crate::phone_book::phone_states::PhoneStates;

/// The longest time that an answer waits for the merged list. Only a large import takes longer.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(5);

/// The phone page shows the states of colleagues as they were read last.
const STATES_FOR_PAGES_EVERY: Duration = Duration::from_millis(250);
/// A list of sessions reads the changes since then itself.
const STATES_EVERY: Duration = Duration::from_secs(5);

/// Returns the known presences in Lync, by address: `alice@contoso.com` in lower case.
pub(crate) type Presences = Box<dyn Fn(&Records) -> BTreeMap<Arc<str>, LyncPresence> + Send + Sync>;

/// The feature that holds a node's user list, its sources, and the states of the users' phones.
pub struct Users {
    pub list: Arc<UserList>,
    pub file: Arc<UsersFileWatch>,
    pub states: Arc<PhoneStates>,
    pub(crate) presences: Presences,
    pub node: Arc<Node>,
    pub config: Arc<Config>,
    /// It is set afterwards, because the registry is built on this feature.
    pub registry: OnceLock<Arc<dyn RegistryAccess>>,
    contacts: Arc<Contacts>,
    pub(crate) alerts: Arc<Alerts>,
}

impl Feature for Users {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![
            ChildSpec::task("users", self.clone(), Self::follow_file),
            ChildSpec::task("user_list", self.clone(), Self::follow_list),
            ChildSpec::task("phone_states", self.clone(), Self::follow_states),
            ChildSpec::task("contacts", self.contacts.clone(), Contacts::follow),
            ChildSpec::task("active_directory", self.clone(), poll::follow),
        ]
    }

    fn alerts(&self) -> Vec<Alert> {
        users_file_alert(&self.file).into_iter().chain(source_alerts(&self.list)).collect()
    }

    fn describe(&self, service: &mut ServiceView) {
        service.users = Some(users_view(&self.file, &self.list));
        // Another thread may just have merged the list that is reported here.
        self.use_list();
    }

    fn measure(&self, figures: &mut Figures) {
        figures.listed_users = self.users_by_source();
        figures.unused_entries = Some(self.list.in_use().conflicts_count as u64);
    }
}

impl Users {
    pub fn new(context: &Context<'_>, list: Arc<UserList>, file: Arc<UsersFileWatch>, presences: Presences) -> Self {
        let Context { config, node, alerts, .. } = *context;
        list.dial_plan.get_or_init(|| node.session_config.load().dial_plan.clone());
        Self {
            contacts: Contacts::new(config, node.session_config.load().dial_plan.clone(), list.clone(), alerts.clone()),
            list,
            file,
            states: Arc::default(),
            presences,
            registry: OnceLock::new(),
            node: node.clone(),
            config: Arc::new(config.clone()),
            alerts: alerts.clone(),
        }
    }

    pub(crate) fn register(&self) -> &dyn RegistryAccess {
        &**self.registry.get().expect("it is set before the node serves a request")
    }

    pub(crate) fn dial_plan(&self) -> Arc<DialPlan> {
        self.node.session_config.load().dial_plan.clone()
    }

    /// From now on users sign in with the present list.
    pub fn use_list(&self) {
        self.node.session_config.rcu(|config| match self.list.in_use().user_index.clone() {
            same if Arc::ptr_eq(&same, &config.user_index) => config.clone(),
            list => Arc::new(SessionConfig { user_index: list, ..(**config).clone() }),
        });
    }

    /// Waits until sign-ins use every change that this node has stored. Call it before stored entries are shown.
    pub(crate) async fn catch_up(self: Arc<Self>) {
        // In a task of its own, because a merge must not be cancelled half-way.
        let merging = spawn_task(async move {
            self.list.rebuild().await;
            self.use_list();
        });
        // Err: the merge continues.
        let _ = timeout(CATCH_UP_TIMEOUT, merging).await;
    }

    /// The next reload accepts files that lose most of their people.
    pub async fn accept_loss(&self) -> Result<(), ApiError> {
        let file = self.file.clone();
        // It waits for a read in progress.
        spawn_blocking(move || file.accept_loss()).await.map_err(ApiError::failed)?;
        self.contacts.accept_loss().await;
        Ok(())
    }

    /// Reads the users file and the contacts file now. Returns what they contain, such as `41 users`.
    pub async fn reload(&self) -> Result<Vec<String>, ApiError> {
        let outcome = self.read_file(UsersFileWatch::reload).await?;
        let users = match &outcome {
            Reload::Kept { diagnostics } => Err(ReloadError::rejected("users", diagnostics)),
            Reload::Settling => Err(ReloadError::BeingWritten),
            Reload::Loaded { .. } | Reload::Unchanged => Ok(self.file.current().len()),
        };
        self.apply(outcome).await;
        let contacts = self.contacts.poll(true).await;

        // A fault is reported only now, so that one broken file does not keep the other from being read.
        let users = users.map_err(ApiError::failed)?;
        let contacts = contacts.map_err(|faults| ApiError::failed(ReloadError::rejected("contacts", &faults)))?;
        let mut contents = Vec::new();
        for (count, noun) in [(users, "user"), (contacts, "contact")] {
            if count > 0 {
                contents.push(counted(count, noun));
            }
        }
        Ok(contents)
    }

    /// Follows the list, and sends this node's users file to the others.
    async fn follow_list(self: Arc<Self>) {
        let publishing = async {
            self.list.keep_file_published().await;
            pending::<()>().await;
        };
        tokio::select! {
            () = self.list.follow(|| self.use_list()) => {}
            () = publishing => {}
            () = self.list.keep_phone_book() => {}
        }
    }

    async fn follow_states(self: Arc<Self>) -> ! {
        let pause = if self.config.phone_page.is_on() { STATES_FOR_PAGES_EVERY } else { STATES_EVERY };
        loop {
            let users = self.clone();
            // Err: it has panicked. The former states stay in use.
            let _ = spawn_blocking(move || users.states.refresh(&users.node.records)).await;
            polls::pause(pause).await;
        }
    }

    async fn follow_file(self: Arc<Self>) -> ! {
        let period = Duration::from_secs(self.config.users.reload_s.into());
        if period.is_zero() {
            pending::<!>().await;
        }
        loop {
            sleep(period).await;
            // Err: the read has panicked. The previous users stay in use.
            if let Ok(outcome) = self.read_file(UsersFileWatch::look).await {
                self.apply(outcome).await;
            }
        }
    }

    async fn read_file(&self, read: fn(&UsersFileWatch) -> Reload) -> Result<Reload, ApiError> {
        let file = self.file.clone();
        let shared = self.list.users_of_newer_file();
        let reading = spawn_blocking(move || {
            file.expect(shared);
            read(&file)
        });
        reading.await.map_err(ApiError::failed)
    }

    async fn apply(&self, outcome: Reload) {
        match outcome {
            Reload::Unchanged | Reload::Settling => {}
            Reload::Loaded { users, warnings } => {
                for warning in &warnings {
                    warn!("{warning}");
                }
                if let Some(registry) = self.registry.get() {
                    // An account or a call of the last moments belongs to a row of the old file. Err: there is no quorum.
                    let _ = timeout(CATCH_UP_TIMEOUT, registry.update()).await;
                }
                self.list.take_file(self.file.users(), FileRead::WhileRunning).await;
                if let Some(registry) = self.registry.get() {
                    // It masks the rows that are held back. Err: the regular review does so.
                    let _ = timeout(CATCH_UP_TIMEOUT, registry.update()).await;
                }
                self.use_list();
                info!(users, "users reloaded");
            }
            Reload::Kept { diagnostics } => {
                for diagnostic in diagnostics {
                    error!(
                        "the users file is rejected, the previous users stay in use until it is fixed: {diagnostic}"
                    );
                }
            }
        }
    }
}

/// Why a reload has kept an old file.
#[derive(Debug, thiserror::Error)]
enum ReloadError {
    #[error("the {file} file is rejected, the old one stays in use:\n{faults}")]
    Rejected { file: &'static str, faults: String },
    #[error("the users file is rejected, the old one stays in use:\nit is being written at this moment")]
    BeingWritten,
}

impl ReloadError {
    fn rejected(file: &'static str, faults: &[Diagnostic]) -> Self {
        Self::Rejected { file, faults: Vec::from_iter(faults.iter().map(ToString::to_string)).join("\n") }
    }
}

pub const LIST: &[Metric] = &[
    Metric {
        name: "lyncpin_users",
        kind: Gauge,
        help: "Users that may sign in here.",
        samples: |scrape| {
            service_sample(scrape, |service| service.users.as_ref().map_or(0, |users| users.count as u64))
        },
    },
    Metric {
        name: "lyncpin_listed_users",
        kind: Gauge,
        help: "Entries of the list of users, by `source`.",
        samples: |scrape| {
            let listed = scrape.figures.listed_users.iter();
            listed.map(|(source, count)| Sample::labelled("source", source, *count)).collect()
        },
    },
    Metric {
        name: "lyncpin_listed_users_unused",
        kind: Gauge,
        help: "Entries that are faulty, or overruled by another source.",
        samples: |scrape| scrape.figures.unused_entries.map(Sample::new).into_iter().collect(),
    },
    Metric {
        name: "lyncpin_users_differ",
        kind: Gauge,
        help: "1 if the two nodes have different users files, or different users.",
        samples: |scrape| {
            let differ = |cluster: &ClusterView| cluster.alerts.iter().any(|alert| alert.is(AlertKind::UsersDiffer));
            scrape.cluster.iter().map(|cluster| Sample::new(differ(cluster).into())).collect()
        },
    },
];
