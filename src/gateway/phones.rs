//! The phone page's side of a node: who may use it, the phone that each person has chosen, and a client for each.

mod backend;
mod client;
mod closed_pages;
mod closing;
mod holders;
mod home;
mod inner;
mod mirror;
mod orders;
pub(super) mod peer;
mod view;

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use parking_lot::{Mutex, MutexGuard};
use tokio::runtime::Handle;
use tokio::task::AbortHandle;
use tracing::warn;

use self::client::PhoneClient;
pub(super) use self::closed_pages::phones_child;
use self::home::Home;
pub(super) use self::inner::InnerFrontEnd;
use self::mirror::Mirror;
use super::accounts::SiteAccounts;
use super::domain_sign_ins::DomainSignIns;
use super::worker_threads::WorkerThreads;
use crate::actor::node::Node;
use crate::actor::personal_phone::{choice, key};
use crate::admin::{AccountStore, NotDone, PhoneStatus, may_control};
use crate::client::{RccUser, SignInError};
use crate::clock::now_ms;
use crate::config::Config;
use crate::machine::directory::Appearance;
use crate::machine::personal_phone::{AnsweredElsewhere, DismissedCall, MissedCall, PersonalPhone};
use crate::machine::profile::is_phone_page;
use crate::machine::refusal::Refusal;
use crate::machine::session::Session;
use crate::store::site::{Edit, EditError};
use crate::users::UserList;

/// User-Agent of the page's clients.
const USER_AGENT: &str = concat!("Lyncpin-phone-page/", env!("CARGO_PKG_VERSION"));
/// Their session interval. A session whose client is lost without a trace ends after it.
const SESSION_S: u32 = 600;

pub(super) struct Phones {
    node: Arc<Node>,
    threads: WorkerThreads,
    users: Arc<UserList>,
    inner: InnerFrontEnd,
    accounts: Arc<SiteAccounts>,
    /// `None`: there is no Active Directory.
    domain: Option<Arc<DomainSignIns>>,
    /// By the key of the person's record.
    clients: Mutex<HashMap<String, Running>>,
    home: Arc<Home>,
    mirror: Mirror,
    /// Runs the requests of the other node.
    runtime: Handle,
    itself: Weak<Self>,
}

struct Running {
    client: Arc<PhoneClient>,
    task: AbortHandle,
}

/// The kind of client that a session has.
pub(super) fn client_name(session: &Session) -> &str {
    if is_phone_page(&session.dialog.user_agent) { "phone_page" } else { session.profile.name() }
}

impl Phones {
    /// `None`: the phone page is off.
    pub fn of(
        config: &Config,
        node: &Arc<Node>,
        threads: &WorkerThreads,
        users: &Arc<UserList>,
        inner: InnerFrontEnd,
        accounts: Arc<SiteAccounts>,
        domain: Option<Arc<DomainSignIns>>,
    ) -> Option<Arc<Self>> {
        if !config.phone_page.is_on() {
            return None;
        }
        let (node, threads, users) = (node.clone(), threads.for_others(), users.clone());
        Some(Arc::new_cyclic(|itself| {
            let (clients, itself) = (Mutex::default(), itself.clone());
            let (home, mirror, runtime) = (Arc::new(Home::new()), Mirror::default(), Handle::current());
            Self { node, threads, users, inner, accounts, domain, clients, home, mirror, runtime, itself }
        }))
    }

    fn clients(&self) -> MutexGuard<'_, HashMap<String, Running>> {
        self.clients.lock()
    }

    /// The client of a person, which is started if there is none. Call it on the runtime that will run the client.
    fn client(&self, user: &str) -> Result<Arc<PhoneClient>, NotDone> {
        let key = key(user);
        let mut clients = self.clients();
        if let Some(running) = clients.get(&key) {
            return Ok(running.client.clone());
        }
        if clients.len() >= self.node.sessions_max {
            return Err(NotDone::Failed("too many phones are in use; try again later".to_owned()));
        }
        let client = PhoneClient::new(user, self.itself.clone());
        let run = tokio::spawn(client.clone().run());
        clients.insert(key.clone(), Running { client: client.clone(), task: run.abort_handle() });
        drop(clients);
        client.show_own();
        if !self.home.is_here() {
            self.mirror.request(key.clone());
        }
        let (itself, weak_client) = (self.itself.clone(), Arc::downgrade(&client));
        tokio::spawn(async move {
            // Err: it has panicked, or was ended. The next request starts another one.
            let _ = run.await;
            let Some(phones) = itself.upgrade() else { return };
            let mut clients = phones.clients();
            if clients.get(&key).is_some_and(|running| std::ptr::eq(Arc::as_ptr(&running.client), weak_client.as_ptr()))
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
    fn record(&self, user: &str) -> PersonalPhone {
        match self.node.records.load::<PersonalPhone>(&key(user)) {
            Ok(loaded) => loaded.map(|loaded| loaded.value).unwrap_or_default(),
            Err(error) => {
                warn!(user, reason = %error, "the record of a phone page's user cannot be read");
                PersonalPhone::default()
            }
        }
    }

    /// Whether a sign-in in this record of `user` is valid.
    fn is_signed_in(&self, user: &str, phone: &PersonalPhone) -> bool {
        let Ok(book) = self.accounts.load() else { return false };
        phone.sign_ins(now_ms()).any(|sign_in| may_control(self, &book, user, phone, sign_in))
    }

    async fn change_record(&self, user: &str, change: impl Fn(&mut PersonalPhone)) -> Result<(), NotDone> {
        let edit = |stored: Option<&PersonalPhone>| {
            let mut phone = stored.cloned().unwrap_or_default();
            change(&mut phone);
            let is_needed = stored.is_some() || phone != PersonalPhone::default();
            Ok::<_, std::convert::Infallible>(if is_needed { Edit::Put(phone) } else { Edit::Keep })
        };
        self.node.records.edit(&key(user), edit).await.map_err(|error| match error {
            EditError::Rejected(never) => match never {},
            error => NotDone::Failed(format!("this cannot be stored now: {error}")),
        })
    }

    fn missed(&self, user: &str, call: MissedCall) {
        self.change_soon(user, move |phone| phone.add_missed(call.clone()));
    }

    /// The person's client at the other node learns from the record that this call is not missed.
    fn dismissed(&self, user: &str, call: &str) {
        let call = DismissedCall { id: call.to_owned(), at_ms: now_ms() };
        self.change_soon(user, move |phone| phone.dismiss(call.clone()));
    }

    /// A call was answered in Lync. The desk phone with the called number, which may have rung too, has not missed it.
    /// Both numbers are as the phone system of this link writes them.
    pub(super) fn answered_in_lync(&self, link: &str, called: &str, caller: &str, within_ms: u64) {
        let rules = self.node.rules.load_full();
        let (numbers, user_list) = (rules.numbers(link), &rules.directory);
        let Some(device) = user_list.device_of_number(called, numbers.system) else { return };
        let number = if caller.is_empty() { String::new() } else { numbers.shown(caller) };
        let answered = AnsweredElsewhere { number, at_ms: now_ms(), within_ms };
        for user in user_list.entries_of_device(device, numbers.system).map(|entry| entry.sip) {
            // Missed calls are noted for people who are signed in to the phone page.
            if self.record(user).sign_ins(now_ms()).next().is_some() {
                let answered = answered.clone();
                self.change_soon(user, move |phone| phone.answer_elsewhere(answered.clone()));
            }
        }
    }

    fn change_soon(&self, user: &str, change: impl Fn(&mut PersonalPhone) + Send + Sync + 'static) {
        let (itself, user) = (self.itself.clone(), user.to_owned());
        tokio::spawn(async move {
            if let Some(phones) = itself.upgrade()
                && let Err(error) = phones.change_record(&user, change).await
            {
                warn!(user, reason = %error, "missed calls cannot be stored");
            }
        });
    }

    /// The phone that this person controls: the chosen one, or the only one. Err: what the page shows instead.
    fn own_phone(&self, user: &str) -> Result<Appearance, (PhoneStatus, Option<String>)> {
        let user_list = self.node.rules.load().directory.clone();
        let chosen = choice(&self.node.records, user);
        user_list.chosen_appearance(user, None, chosen.as_ref()).map_err(|refusal| match refusal {
            Refusal::UserAmbiguous => (PhoneStatus::NotChosen, None),
            Refusal::NoClientLicense => {
                (PhoneStatus::Refused, Some("you may not control your phone; please ask your administrator".to_owned()))
            }
            _ => (PhoneStatus::Refused, Some("you have no phone here any more".to_owned())),
        })
    }

    /// As [`Self::own_phone`], while the person is signed in. The first page may be faster than its sign-in's record.
    fn phone_to_control(&self, user: &str) -> Result<Appearance, (PhoneStatus, Option<String>)> {
        match self.is_signed_in(user, &self.record(user)) {
            true => self.own_phone(user),
            false => Err((PhoneStatus::Connecting, None)),
        }
    }

    /// Why a sign-in failed, for the person.
    fn explain(&self, user: &str, device: &str, error: &SignInError) -> String {
        let refusals = self.node.refusals.latest();
        let is_taken = refusals
            .iter()
            .find(|refused| refused.user.eq_ignore_ascii_case(user))
            .is_some_and(|refused| refused.reason == Refusal::StationInUseByAnotherUser.name());
        let text = match error {
            SignInError::Invite(_) if is_taken => "another person is signed in at this phone",
            SignInError::NotNormal { .. } => "the phone system cannot be reached now",
            SignInError::Refused { failure, .. } if failure.means_no_such_device() => {
                return format!("phone {device} was not found. Please tell your administrator");
            }
            SignInError::Refused { .. } => {
                return format!("the phone system refuses control of phone {device}. Please tell your administrator");
            }
            SignInError::Invite(_) | SignInError::Service { .. } => "your phone cannot be reached now",
        };
        text.to_owned()
    }

    /// Callers are shown by name. If the list of users is the same, this costs nothing.
    async fn learn_names(&self) {
        let users = self.users.clone();
        // Err: it has panicked. The former names stay in use.
        let _ = tokio::task::spawn_blocking(move || drop(users.phone_book())).await;
    }

    /// The name in the phone book. Empty: not known.
    fn name_of(&self, number_or_address: &str) -> String {
        self.users.phone_book_at_hand().name_of(number_or_address).unwrap_or_default().to_owned()
    }
}
