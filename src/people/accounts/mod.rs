//! The accounts of the admin page and the phone page: those of the gateway, and those of Active Directory.
//! [`routes`] signs people in to the admin page and manages accounts.

pub mod account_book;
pub mod domain_groups;
pub mod domain_sign_ins;
pub mod local_password;
pub mod names;
pub mod phone_access;
pub mod phone_problem;
pub mod profile_owners;
pub(crate) mod provider;
pub mod records;
pub mod routes;

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use lyncpin_core::alert::Alert;
use lyncpin_core::people::access::PersonStatus;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::feature::{Context, Feature};
use lyncpin_http::{ApiError, Backend};
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_task;
use lyncpin_node::supervision::spec::ChildSpec;
use tokio::time::sleep;

use self::domain_groups::{DomainGroups, follow_groups};
use self::domain_sign_ins::DomainProbe;
use self::names::Names;
use self::records::SiteAccounts;
use crate::registry::People;
use crate::user_list::UserList;

/// Sign-ins are compared with Active Directory at least this often.
const REVIEW_INTERVAL_S_MAX: u32 = 60;
const RETRY_DELAY: Duration = Duration::from_secs(1);

pub struct Accounts {
    pub local: Arc<SiteAccounts>,
    /// `None`: there is no Active Directory.
    pub domain: Option<Arc<DomainGroups>>,
    pub review_interval: Duration,
    /// False: people sign in only through the provider of single sign-on.
    pub accepts_passwords: bool,
    pub(crate) has_phone_page: bool,
    pub names: Arc<Names>,
    /// `None`: domain accounts sign in to neither page.
    probe: Option<DomainProbe>,
    users: Arc<UserList>,
}

impl Feature for Accounts {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        let probe = self.probe.clone().map(DomainProbe::child);
        [ChildSpec::task("domain_groups", self, Self::review)].into_iter().chain(probe).collect()
    }

    fn alerts(&self) -> Vec<Alert> {
        self.domain.iter().flat_map(|domain| domain.sign_ins.alerts()).collect()
    }
}

impl Accounts {
    pub fn new(context: &Context<'_>, users: &Arc<UserList>) -> Self {
        let Context { config, node, alerts, .. } = *context;
        let local = SiteAccounts::new(node.records.clone()).sign_ins_only(node.serves_alone);
        let local = Arc::new(local.with_terms(provider::terms(&config.sign_on)));
        let domain = DomainGroups::from_config(config, local.clone());
        let poll_s = config.active_directory.poll_s;
        let used = domain.as_ref().filter(|domain| domain.is_used() || config.phone_page.is_on());
        let probe = used.map(|domain| DomainProbe {
            sign_ins: domain.sign_ins.clone(),
            node: node.clone(),
            users: users.clone(),
            alerts: alerts.clone(),
            poll_s,
        });
        let review_interval = Duration::from_secs(poll_s.min(REVIEW_INTERVAL_S_MAX).into());
        let accepts_passwords = config.sign_on.accepts_passwords();
        let names = Arc::new(Names::new(users.clone()));
        Self {
            local,
            domain,
            review_interval,
            accepts_passwords,
            has_phone_page: config.phone_page.is_on(),
            names,
            probe,
            users: users.clone(),
        }
    }

    async fn review(self: Arc<Self>) -> ! {
        // Err: there is no quorum yet.
        while self.local.store_terms().await.is_err() {
            sleep(RETRY_DELAY).await;
        }
        follow_groups(self.domain.as_deref(), &self.users, &self.local, self.review_interval).await
    }
}

pub fn accepts_passwords(node: &dyn Backend) -> bool {
    node.feature::<Accounts>().ok().is_none_or(|accounts| accounts.accepts_passwords)
}

/// See [`FindSignIn`](lyncpin_http::auth::identity::FindSignIn).
pub fn find_sign_in(node: &dyn Backend, id: &str) -> Result<Option<Identity>, ApiError> {
    let now_ms = now_ms();
    let accounts = SiteAccounts::of(node)?;
    let book = accounts.load()?;
    let Some((sign_in, role)) = book.sign_in(id, now_ms) else { return Ok(None) };
    if sign_in.is_use_due(now_ms) {
        let id = id.to_owned();
        // Err: there is no quorum. The next request tries again.
        spawn_task(async move { accounts.change(|book| book.use_sign_in(&id, now_ms)).await });
    }
    Ok(Some(Identity { name: sign_in.name.clone(), role, proof: sign_in.proof() }))
}

/// See [`FindPerson`](lyncpin_http::auth::identity::FindPerson).
pub fn find_person<'a>(node: &'a dyn Backend, name: &'a str) -> BoxFuture<'a, Option<PersonStatus>> {
    Box::pin(async move {
        let (accounts, people) = (SiteAccounts::of(node).ok()?, node.feature::<People>().ok()?);
        accounts.load().ok()?.account(name)?.user.as_ref()?;
        // After a change of the list, a person who has only moved would look like one who has left.
        people.wait_for_registry().await;
        let book = accounts.load().ok()?;
        people.person_of_account(&book, book.account(name)?)
    })
}
