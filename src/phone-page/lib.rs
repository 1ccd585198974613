//! The phone page: its listeners and routes, who may use it, the phone that each person has chosen, a client for each
//! person, and the tokens of programs.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

mod account_review;
mod appearances;
mod call_backs;
mod client;
mod closed_pages;
mod commands;
mod content;
pub mod dialling;
mod failed_commands;
mod feed;
mod fetching;
mod front_desk;
pub mod home;
mod inner;
mod mirror;
mod people;
mod provided;
mod readers;
mod recent;
pub mod routes;
pub mod server;
mod shared_phone;
pub mod site_tokens;
pub mod target;
pub mod tokens;
pub mod view;

use std::collections::{BTreeMap, HashMap};
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::BoxFuture;
use lyncpin_config::Cti;
use lyncpin_config::phone_page::CrmUrl;
use lyncpin_core::call_records::call_back::Owner;
use lyncpin_core::dialog::refusal::Refusal;
use lyncpin_core::people::access::{Action, PersonStatus};
use lyncpin_core::people::api_token::TokenScope;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_http::Refusal::PhonePageOff;
use lyncpin_http::feature::{Context, Feature};
use lyncpin_http::{ApiError, Backend};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::user_profile::{choice, follow_choices, key};
use lyncpin_node::actor::worker_threads::WorkerThreads;
use lyncpin_node::client::{RccUser, SignInError};
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::{spawn_blocking, spawn_task};
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_people::accounts::Accounts;
use lyncpin_people::accounts::account_book::AccountBook;
use lyncpin_people::accounts::domain_sign_ins::DomainSignIns;
use lyncpin_people::accounts::names::Names;
use lyncpin_people::accounts::phone_access::PhoneAccess;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_people::accounts::profile_owners::{edit, edit_phone, not_stored};
use lyncpin_people::accounts::records::SiteAccounts;
use lyncpin_people::phone_book::phone_states::PhoneStates;
use lyncpin_people::registry::People;
use lyncpin_people::sign_on::SignOn;
use lyncpin_people::user_list::UserList;
use lyncpin_people::user_list::feature::Users;
use parking_lot::{Mutex, MutexGuard};
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::AbortHandle;
use tracing::warn;

use self::call_backs::{CallBackIndex, Conversations};
use self::client::PhoneClient;
use self::front_desk::CallerRights;
use self::home::ClientOwner;
pub use self::inner::InnerFrontEnd;
use self::mirror::Mirror;
use self::readers::ReaderRule;
use self::view::PhoneStatus;

/// User-Agent of the page's clients.
const USER_AGENT: &str = concat!("Lyncpin-phone-page/", env!("CARGO_PKG_VERSION"));
/// Their session interval. A session whose client is lost without a trace ends after it.
const SESSION_S: u32 = 600;

/// The feature. It also runs while the page is off, because the sessions of Lync follow the phones that people chose.
pub struct PhoneChoices {
    /// `None`: the phone page is off.
    pub phones: Option<Arc<PhonePage>>,
    node: Arc<Node>,
    review_interval: Duration,
}

impl Feature for PhoneChoices {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("phones", self, Self::run)]
    }
}

impl PhoneChoices {
    pub fn new(
        context: &Context<'_>,
        users: &Users,
        accounts: &Accounts,
        people: &Arc<People>,
        sign_on: Option<Arc<SignOn>>,
        inner: InnerFrontEnd,
    ) -> Self {
        let phones = PhonePage::new(context, users, accounts, people, sign_on, inner);
        Self { phones, node: context.node.clone(), review_interval: accounts.review_interval }
    }

    async fn run(self: Arc<Self>) {
        let Some(phones) = &self.phones else { return follow_choices(&self.node, |_| {}).await };
        let page = Arc::downgrade(phones);
        self.node.refusals.free_phone.get_or_init(|| {
            AssertUnwindSafe(Box::new(move |phone: Appearance| -> BoxFuture<'static, bool> {
                let page = page.upgrade();
                Box::pin(async move {
                    let Some(page) = page else { return false };
                    shared_phone::take_for_lync(&page, phone).await
                })
            }))
        });
        let serving = async {
            tokio::join!(
                phones.inner.stay_reachable(&self.node),
                phones.follow_home(),
                phones.follow_rights(),
                phones.follow_registry(),
                phones.follow_calls(),
                phones.follow_call_backs(),
                phones.follow_mail_addresses(),
                phones.follow_queue_members(),
                phones.follow_states(),
                phones.follow_readers(self.review_interval),
                phones.keep_watch(self.review_interval)
            )
        };
        tokio::select! {
            () = follow_choices(&self.node, |key| phones.changed(key)) => {}
            _ = serving => {}
        }
    }
}

/// The phone page on one node. It owns the clients of the people that it serves.
pub struct PhonePage {
    node: Arc<Node>,
    threads: WorkerThreads,
    users: Arc<UserList>,
    inner: InnerFrontEnd,
    accounts: Arc<SiteAccounts>,
    names: Arc<Names>,
    people: Arc<People>,
    /// `None`: there is no Active Directory.
    domain: Option<Arc<DomainSignIns>>,
    /// `None`: single sign-on is off.
    sign_on: Option<Arc<SignOn>>,
    /// By the key of the person's record.
    clients: Mutex<HashMap<String, Running>>,
    home: Arc<ClientOwner>,
    mirror: Mirror,
    /// Runs the requests of the other node.
    runtime: Handle,
    itself: Weak<Self>,
    pub states: Arc<PhoneStates>,
    crm_url: Option<CrmUrl>,
    /// Every phone has call events, also without a client here.
    watches_all: bool,
    /// `None`: the settings alone decide which phones are watched.
    reader_rule: Option<ReaderRule>,
    has_mail_server: bool,
    /// The first link of each phone system, for the dial plan and the codes of the front desk. `None`: the default one.
    systems: HashMap<Option<String>, Cti>,
    caller_rights: CallerRights,
    call_backs: Mutex<CallBackIndex>,
    conversations: Mutex<Conversations>,
    /// See [`Self::queues_by_member`].
    queue_members: Mutex<BTreeMap<String, Vec<Owner>>>,
    /// The clients queue here to poll their phones.
    polling: tokio::sync::Mutex<()>,
    is_closed: watch::Sender<bool>,
}

/// A client, and the handle that stops its task.
struct Running {
    client: Arc<PhoneClient>,
    task: AbortHandle,
}

impl PhonePage {
    /// `None`: the phone page is off.
    fn new(
        context: &Context<'_>,
        users: &Users,
        accounts: &Accounts,
        people: &Arc<People>,
        sign_on: Option<Arc<SignOn>>,
        inner: InnerFrontEnd,
    ) -> Option<Arc<Self>> {
        let Context { config, node, threads, .. } = *context;
        if !config.phone_page.is_on() {
            return None;
        }
        let systems = config.cti.iter().rev().map(|link| (config.system_of(link), link.clone()));
        Some(Arc::new_cyclic(|itself| Self {
            node: node.clone(),
            threads: threads.for_others(),
            users: users.list.clone(),
            inner,
            accounts: accounts.local.clone(),
            names: accounts.names.clone(),
            people: people.clone(),
            domain: accounts.domain.as_ref().map(|domain| domain.sign_ins.clone()),
            sign_on,
            clients: Mutex::default(),
            home: Arc::new(ClientOwner::new()),
            mirror: Mirror::default(),
            runtime: Handle::current(),
            itself: itself.clone(),
            states: users.states.clone(),
            crm_url: config.phone_page.crm_url.as_deref().and_then(|text| CrmUrl::parse(text).ok()),
            watches_all: config.watches_all_phones(),
            reader_rule: ReaderRule::from_config(config),
            has_mail_server: config.mail.server.is_some(),
            systems: systems.collect(),
            caller_rights: CallerRights::from_config(&config.phone_page),
            call_backs: Mutex::new(CallBackIndex::read(&node.records)),
            conversations: Mutex::default(),
            queue_members: Mutex::default(),
            polling: tokio::sync::Mutex::default(),
            is_closed: watch::Sender::default(),
        }))
    }

    /// Err: this machine has no phone page, or none yet.
    pub fn of(backend: &dyn Backend) -> Result<Arc<Self>, ApiError> {
        let choices = backend.feature_or::<PhoneChoices>(PhonePageOff)?;
        Ok(choices.phones.clone().ok_or(PhonePageOff)?)
    }

    fn clients(&self) -> MutexGuard<'_, HashMap<String, Running>> {
        self.clients.lock()
    }

    /// The client of a person, which is started if there is none. Call it on the runtime that will run the client.
    fn client(&self, user: &str) -> Result<Arc<PhoneClient>, PhoneError> {
        let key = key(user);
        let mut clients = self.clients();
        if let Some(running) = clients.get(&key) {
            return Ok(running.client.clone());
        }
        if clients.len() >= self.node.sessions_max {
            return Err(PhoneErrorCode::TooManyPhones.failed());
        }
        let client = PhoneClient::new(user, self.itself.clone());
        let run = spawn_task(client.clone().run());
        clients.insert(key.clone(), Running { client: client.clone(), task: run.abort_handle() });
        drop(clients);
        client.publish_first_view();
        if !self.home.is_here() {
            self.mirror.request(key.clone());
        }

        let itself = self.itself.clone();
        let weak_client = Arc::downgrade(&client);
        spawn_task(async move {
            // Err: it has panicked, or was ended. The next request starts another one.
            let _ = run.await;
            let Some(phones) = itself.upgrade() else { return };
            let mut clients = phones.clients();
            // A newer client may have replaced this one.
            if let Some(running) = clients.get(&key)
                && std::ptr::eq(Arc::as_ptr(&running.client), weak_client.as_ptr())
            {
                clients.remove(&key);
            }
        });
        Ok(client)
    }

    /// A session of this person, not signed in.
    fn session(&self, user: &str, line: &str) -> RccUser {
        self.inner.connect(&self.node, &self.threads);
        self.inner.user(user, line)
    }

    /// The person's record, as far as this node has it.
    pub fn record(&self, user: &str) -> UserProfile {
        match self.node.records.load::<UserProfile>(&key(user)) {
            Ok(None) => UserProfile::default(),
            Ok(Some(loaded)) => self.people.registry.own_record(&Address::of(user), loaded.value),
            Err(error) => {
                warn!(user, reason = %error, "the record of a phone page's user cannot be read");
                UserProfile::default()
            }
        }
    }

    /// Whether the user list has an entry of this person.
    fn has_phone(&self, user: &str) -> bool {
        self.node.session_config.load().user_index.appearances_of(user).next().is_some()
    }

    /// Whether it is not known yet who the person at this address is.
    fn is_in_doubt(&self, user: &str) -> bool {
        self.person_status(user) == PersonStatus::InDoubt
    }

    fn person_status(&self, user: &str) -> PersonStatus {
        self.people.registry.status(&self.node.session_config.load().user_index, &Address::of(user))
    }

    /// The objectGUID of the domain account that the user list has at this address.
    async fn listed_account(&self, user: String) -> Option<String> {
        let users = self.users.clone();
        // Err: it has panicked.
        spawn_blocking(move || users.account_of(&user)).await.ok()?
    }

    /// `phone`: the record of `user`.
    pub fn access<'a>(&'a self, book: &'a AccountBook, user: &'a str, phone: &'a UserProfile) -> PhoneAccess<'a> {
        let person = self.person_status(user);
        PhoneAccess { users: &self.users, sign_on: self.sign_on.as_deref(), person, book, user, phone }
    }

    /// Whether this record of `user` has a valid sign-in, or a token whose call events need the client.
    fn is_signed_in(&self, user: &str, profile: &UserProfile) -> bool {
        let Ok(book) = self.accounts.load() else { return false };
        let access = self.access(&book, user, profile);
        if access.sign_ins(now_ms()).next().is_some() {
            return true;
        }
        // If all phones are watched, call events need no client.
        if self.watches_all {
            return false;
        }
        let reads_events = |token| access.check_token(token, Action::CallApi(TokenScope::Events)).is_ok();
        profile.tokens.all.iter().any(reads_events) && !shared_phone::has_yielded(self, user, profile)
    }

    /// Calls `change` again if another node has changed the record meanwhile.
    pub async fn change_record(&self, user: &str, change: impl Fn(&mut UserProfile) + Sync) -> Result<(), PhoneError> {
        let change = |profile: &mut UserProfile| {
            change(profile);
            Ok(())
        };
        self.edit_record(user, &change).await
    }

    async fn edit_record(
        &self,
        user: &str,
        change: &(dyn Fn(&mut UserProfile) -> Result<(), PhoneError> + Sync),
    ) -> Result<(), PhoneError> {
        edit_phone(&self.node, &self.people.registry, user, change).await
    }

    fn change_soon(&self, user: &str, change: impl Fn(&mut UserProfile) + Send + Sync + 'static) {
        let itself = self.itself.clone();
        let user = user.to_owned();
        spawn_task(async move {
            if let Some(phones) = itself.upgrade()
                && let Err(error) = phones.change_record(&user, change).await
            {
                warn!(user, reason = %error, "the record of a phone page's user cannot be changed");
            }
        });
    }

    /// The phone that this person controls: the chosen one, or the only one. Err: what the page shows instead.
    fn own_phone(&self, user: &str) -> Result<Appearance, (PhoneStatus, Option<PhoneErrorCode>)> {
        let user_list = self.node.session_config.load().user_index.clone();
        let chosen = choice(&self.node.records, user);
        user_list.chosen_appearance(user, None, chosen.as_ref()).map_err(|refusal| match refusal {
            Refusal::UserAmbiguous => (PhoneStatus::NotChosen, None),
            Refusal::NoClientLicense => (PhoneStatus::Refused, Some(PhoneErrorCode::NoLicence)),
            _ => (PhoneStatus::Refused, Some(PhoneErrorCode::NoPhone)),
        })
    }

    /// Why a sign-in failed, for the person.
    fn explain(&self, user: &str, device: &str, error: &SignInError) -> PhoneError {
        let refusals = self.node.refusals.latest();
        let is_taken = refusals
            .iter()
            .find(|refused| refused.user.eq_ignore_ascii_case(user))
            .is_some_and(|refused| refused.reason == Refusal::StationInUseByAnotherUser.name());
        let problem = match error {
            SignInError::Invite(_) if is_taken => PhoneErrorCode::PhoneTaken,
            SignInError::NotNormal { .. } => PhoneErrorCode::SystemUnreachable,
            SignInError::Refused { failure, .. } if failure.means_no_such_device() => PhoneErrorCode::PhoneNotFound,
            SignInError::Refused { .. } => PhoneErrorCode::PhoneRefused,
            SignInError::Invite(_) | SignInError::Service { .. } => PhoneErrorCode::PhoneUnreachable,
        };
        problem.failed_with(device)
    }

    /// Updates the phone book, which names callers. This costs nothing if the user list is unchanged.
    async fn learn_names(&self) {
        let users = self.users.clone();
        // Err: it has panicked. The former names stay in use.
        let _ = spawn_blocking(move || drop(users.phone_book())).await;
    }

    /// The name in the phone book. Empty: not known.
    fn name_of(&self, number_or_address: &str) -> String {
        self.users.phone_book_at_hand().name_of(number_or_address).unwrap_or_default().to_owned()
    }

    /// Ends the event stream of each open page and program, which then connects again.
    pub fn close(&self) {
        self.is_closed.send_replace(true);
        for (_, running) in self.clients().drain() {
            running.task.abort();
        }
    }
}
