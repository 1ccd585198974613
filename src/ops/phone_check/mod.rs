//! Tests phones over one link, with the same driver as a serving node: for `lyncpin check-phones` and the admin page.
//! [`routes`] also lists the extensions of a phone system, and places a first call.

pub mod acceptance;
mod asterisk;
mod caller_form;
pub mod conversation;
mod function;
pub mod phone_systems;
pub mod routes;

use std::sync::Arc;
use std::time::Instant;

use lyncpin_config::{Config, Cti};
use lyncpin_core::alert::Alert;
use lyncpin_core::numbers::number::NumberError;
use lyncpin_http::Refusal;
use lyncpin_http::feature::{Context, Feature};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::links::{LinkEntry, LinkMail};
use lyncpin_node::actor::node::recent_callers::RecentCallers;
use lyncpin_node::actor::worker_threads::block_on;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_people::user_list::UserList;
use tokio::sync::{Semaphore, oneshot};

use self::asterisk::Findings;
pub use self::function::ANSWER;
use self::function::functions;
use self::phone_systems::{LinkTestView, PhoneTestView};

/// An administrator's requests to the phone systems.
pub struct PhoneCheck {
    pub link_tests: LinkTests,
    pub node: Arc<Node>,
    pub(crate) users: Arc<UserList>,
    node_name: String,
    pair: Option<ClusterNode>,
}

impl Feature for PhoneCheck {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("recent_callers", self.node.clone(), RecentCallers::follow)]
    }

    fn alerts(&self) -> Vec<Alert> {
        let links = &self.node.links;
        links.systems().filter_map(|system| self.caller_form_alert(links.of_system(system).next()?)).collect()
    }
}

impl PhoneCheck {
    fn running(backend: &dyn lyncpin_http::Backend) -> Result<Arc<Self>, lyncpin_http::ApiError> {
        backend.feature().map_err(|_| lyncpin_http::ApiError::refused(TestRefusal::NoPhoneSystems))
    }

    pub fn new(context: &Context<'_>, users: &Arc<UserList>) -> Self {
        let running = context.node.links.iter().cloned().collect();
        Self {
            link_tests: LinkTests { running, ..LinkTests::from_config(context.config) },
            node: context.node.clone(),
            users: users.clone(),
            node_name: context.node_name(),
            pair: context.voter.cloned(),
        }
    }
}

/// Logs in, and lists what users can do with each phone. `ring_from`: also calls the phones from this one.
pub async fn check_link(
    link: &Cti,
    system: Option<String>,
    phones: impl Iterator<Item = &String>,
    ring_from: Option<&str>,
) -> LinkTestView {
    check_over(link, None, system, phones, ring_from).await
}

async fn check_over(
    link: &Cti,
    running: Option<Arc<LinkMail>>,
    system: Option<String>,
    phones: impl Iterator<Item = &String>,
    ring_from: Option<&str>,
) -> LinkTestView {
    let mut found = LinkTestView {
        link: link.name.clone(),
        system,
        address: link.address_shown(),
        logged_in_ms: None,
        trouble: None,
        advice: None,
        phones: Vec::new(),
    };
    let started_at = Instant::now();
    let (mut conversation, mut findings) = match Findings::begin(link, running).await {
        Ok(begun) => begun,
        Err(problem) => return LinkTestView { trouble: Some(problem), ..found },
    };
    found.logged_in_ms = Some(started_at.elapsed().as_millis() as u64);
    found.trouble = findings.link_trouble().await;
    let mut offered = conversation.features().await;
    for phone in phones {
        if link.has_features_by_phone() {
            offered = conversation.features_of(Some(phone.clone())).await;
        }
        let mut functions = functions(&mut conversation, phone, offered.as_ref()).await;
        findings.add_phone_findings(&mut functions);
        if let Some(caller) = ring_from
            && caller != phone.as_str()
            && functions.iter().all(|one| one.is_possible())
        {
            conversation::test_call(&mut conversation, caller, phone, &mut functions).await;
        }
        found.phones.push(PhoneTestView { phone: phone.clone(), functions });
    }
    found.advice = findings.advice(conversation.advice);
    conversation.end().await;
    found
}

/// Tests for the admin page, one at a time: each may take a login of the phone system.
pub struct LinkTests {
    pub links: Vec<(Cti, Option<String>)>,
    /// Empty for settings that are not in use.
    running: Vec<Arc<LinkEntry>>,
    permit: Arc<Semaphore>,
}

impl LinkTests {
    pub(crate) fn from_config(config: &Config) -> Self {
        let links = config.cti.iter().map(|link| (link.clone(), config.system_of(link))).collect();
        Self { links, running: Vec::new(), permit: Arc::new(Semaphore::new(1)) }
    }

    /// For other links, with the same limit of one test at a time.
    pub(crate) fn with_links_of(&self, config: &Config) -> Self {
        Self { permit: self.permit.clone(), ..Self::from_config(config) }
    }

    pub async fn run(&self, link: &str, phone: Option<String>) -> Result<LinkTestView, lyncpin_http::ApiError> {
        let (config, system) = self.link(link)?;
        let running = self.running(link);
        self.exclusively(move || async move { check_over(&config, running, system, phone.iter(), None).await }).await
    }

    /// `None`: the link is down, and only a new log-in shows why.
    fn running(&self, name: &str) -> Option<Arc<LinkMail>> {
        self.running.iter().find(|link| link.name == name && link.is_up())?.mail()
    }

    /// The settings of a link, and its phone system.
    pub fn link(&self, name: &str) -> Result<(Cti, Option<String>), lyncpin_http::ApiError> {
        let found = self.links.iter().find(|(config, _)| config.name == name).cloned();
        found.ok_or_else(|| Refusal::NoSuchLink { link: name.to_owned() }.into())
    }

    /// Runs a conversation with a phone system, unless another one is running.
    pub(crate) async fn exclusively<T: Send + 'static, F: Future<Output = T>>(
        &self,
        converse: impl FnOnce() -> F + Send + 'static,
    ) -> Result<T, lyncpin_http::ApiError> {
        let Ok(permit) = self.permit.clone().try_acquire_owned() else {
            return Err(lyncpin_http::ApiError::refused(TestRefusal::Busy));
        };
        let (reply, receiver) = oneshot::channel();
        // On a thread of its own: the threads of the users have other work.
        let test = move || {
            let result = block_on(converse());
            // Before the reply, which the next test may follow at once.
            drop(permit);
            // Err: the administrator no longer waits.
            let _ = reply.send(result);
        };
        let begun = std::thread::Builder::new().name("link-test".into()).spawn(test);
        begun.map_err(|reason| lyncpin_http::ApiError::failed(TestRefusal::NoThread(reason)))?;
        receiver.await.map_err(|_| lyncpin_http::ApiError::failed(TestRefusal::Panicked))
    }
}

/// Why a test is not carried out.
#[derive(Debug, thiserror::Error)]
enum TestRefusal {
    #[error("this machine has no phone systems, or is still starting")]
    NoPhoneSystems,
    #[error("another test is running; try again in a moment")]
    Busy,
    #[error("this node is making another recording")]
    Recording,
    #[error("the number {0}")]
    BadNumber(NumberError),
    #[error("the number has several readings; write it with + and its country code")]
    Ambiguous,
    #[error("the dial plan has no country; choose it first")]
    NoCountry,
    #[error("expected the E.164 number of the calling phone, such as +49 171 5550123")]
    NotE164,
    #[error("{}; {}", .0.cause, .0.remedy)]
    AtPhoneSystem(lyncpin_http::Trouble),
    #[error("the test cannot be started: {0}")]
    NoThread(std::io::Error),
    #[error("the test failed internally; please report the panic in the log")]
    Panicked,
}
