//! The phone page: its listeners and routes, who may use it, the phone that each person has chosen, and the tokens of
//! programs. Each node draws the page from its copy of the records, and sends commands to the person's session.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

mod absence;
mod account_review;
mod appearances;
mod call_backs;
mod commands;
mod content;
mod deadline;
pub mod dialling;
mod failed_commands;
mod feed;
mod fetching;
mod front_desk;
mod open_pages;
pub mod other_node;
mod own_session;
mod people;
mod provided;
mod readers;
mod recent;
pub mod routes;
pub mod server;
mod shared_phone;
mod signed_in;
pub mod site_tokens;
pub mod target;
pub mod tokens;
mod upkeep;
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
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_blocking;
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
use parking_lot::Mutex;
use tokio::sync::watch;
use tracing::warn;

use self::absence::Absences;
use self::call_backs::{CallBackIndex, Conversations};
use self::deadline::Freezes;
use self::front_desk::CallerRights;
use self::open_pages::OpenPages;
use self::readers::ReaderRule;
use self::signed_in::Unreviewed;
use self::view::PhoneStatus;

/// Names the page in the list of refused sign-ins.
const USER_AGENT: &str = concat!("Lyncpin-phone-page/", env!("CARGO_PKG_VERSION"));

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
    ) -> Self {
        let phones = PhonePage::new(context, users, accounts, people, sign_on);
        Self { phones, node: context.node.clone(), review_interval: accounts.review_interval }
    }

    async fn run(self: Arc<Self>) {
        let Some(phones) = &self.phones else {
            self.node.watches.lock().confirm_users();
            return follow_choices(&self.node, |_| {}).await;
        };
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
                phones.follow_other_node(),
                phones.follow_freezes(),
                phones.follow_sign_ins(self.review_interval),
                phones.follow_watches(),
                phones.follow_registry(),
                phones.follow_calls(),
                phones.follow_call_backs(),
                phones.follow_mail_addresses(),
                phones.follow_queue_members(),
                phones.end_absences(),
                phones.follow_readers(self.review_interval),
                phones.keep_up(self.review_interval)
            )
        };
        tokio::select! {
            () = follow_choices(&self.node, |key| phones.person_changed(key)) => {}
            _ = serving => {}
        }
    }
}

/// The phone page on one node.
pub struct PhonePage {
    node: Arc<Node>,
    threads: WorkerThreads,
    users: Arc<UserList>,
    accounts: Arc<SiteAccounts>,
    names: Arc<Names>,
    people: Arc<People>,
    /// `None`: there is no Active Directory.
    domain: Option<Arc<DomainSignIns>>,
    /// `None`: single sign-on is off.
    sign_on: Option<Arc<SignOn>>,
    pages: OpenPages,
    unreviewed: Unreviewed,
    absences: Absences,
    freezes: Mutex<Freezes>,
    /// See [`Self::until_serving`].
    awaiting_lease: tokio::sync::Mutex<()>,
    /// The name of the other node's clock, if that node runs the phone page of 0.9.0.
    former_clock: Mutex<Option<u32>>,
    itself: Weak<Self>,
    pub states: Arc<PhoneStates>,
    crm_url: Option<CrmUrl>,
    /// Every phone has call events, also without a sign-in.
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
    is_closed: watch::Sender<bool>,
}

impl PhonePage {
    /// `None`: the phone page is off.
    fn new(
        context: &Context<'_>,
        users: &Users,
        accounts: &Accounts,
        people: &Arc<People>,
        sign_on: Option<Arc<SignOn>>,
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
            accounts: accounts.local.clone(),
            names: accounts.names.clone(),
            people: people.clone(),
            domain: accounts.domain.as_ref().map(|domain| domain.sign_ins.clone()),
            sign_on,
            pages: OpenPages::default(),
            unreviewed: Unreviewed::default(),
            absences: Absences::default(),
            freezes: Mutex::default(),
            awaiting_lease: tokio::sync::Mutex::default(),
            former_clock: Mutex::default(),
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
            is_closed: watch::Sender::default(),
        }))
    }

    /// Err: this machine has no phone page, or none yet.
    pub fn of(backend: &dyn Backend) -> Result<Arc<Self>, ApiError> {
        let choices = backend.feature_or::<PhoneChoices>(PhonePageOff)?;
        Ok(choices.phones.clone().ok_or(PhonePageOff)?)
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

    /// Whether this record of `user` has a valid sign-in, or a token whose call events need a session.
    fn is_signed_in(&self, user: &str, profile: &UserProfile) -> bool {
        let Ok(book) = self.accounts.load() else { return false };
        let access = self.access(&book, user, profile);
        if access.sign_ins(now_ms()).next().is_some() {
            return true;
        }
        // If all phones are watched, call events need no session.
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
        self.changed(None);
    }
}
