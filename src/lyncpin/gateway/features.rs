//! The list of features. A new one is added here, and its routes and metrics in [`super::api`].

use std::any::{Any, TypeId};
use std::sync::Arc;

use lyncpin_http::auth::token::ReadTokens;
use lyncpin_http::feature::{Context, Feature};
use lyncpin_integrations::mail::Mail;
use lyncpin_integrations::teams::Teams;
use lyncpin_integrations::watches::WatchedCalls;
use lyncpin_integrations::webhooks::Webhooks;
use lyncpin_node::transport::PreferredCertificate;
use lyncpin_ops::backup::Backups;
use lyncpin_ops::failover_test::FailoverTest;
use lyncpin_ops::page_certificate::PageCertificate;
use lyncpin_ops::phone_check::PhoneCheck;
use lyncpin_ops::phone_check::acceptance::Acceptance;
use lyncpin_ops::restart_lock::StopLock;
use lyncpin_ops::settings::{NodeSettings, Settings};
use lyncpin_ops::setup::feature::Setup;
use lyncpin_ops::virtual_ip::VirtualIp;
use lyncpin_people::accounts::Accounts;
use lyncpin_people::files::UsersFileWatch;
use lyncpin_people::registry::People;
use lyncpin_people::registry::lync_access::LyncAccess;
use lyncpin_people::sign_on::SignOn;
use lyncpin_people::user_list::UserList;
use lyncpin_people::user_list::feature::Users;
use lyncpin_phone_page::PhoneChoices;
use lyncpin_phone_page::tokens::SiteTokens;
use lyncpin_presence::LyncPresences;
use lyncpin_presence::feature::Presence;
use lyncpin_trunk::feature::{Listeners, Trunk};

/// The parts of features that must exist before the node does.
pub(super) struct Prepared<'a> {
    pub user_list: Arc<UserList>,
    pub users_file: Arc<UsersFileWatch>,
    pub trunk_listeners: Option<&'a Listeners>,
    /// `None`: the node has no configuration file.
    pub settings: Option<Arc<NodeSettings>>,
    pub page_certificate: PreferredCertificate,
    pub may_serve_alone: bool,
}

/// The running features. Those with a field of their own take part in a stop, a drain or a request to the node as a whole.
pub(super) struct Features {
    all: Vec<Arc<dyn Feature>>,
    pub users: Arc<Users>,
    pub accounts: Arc<Accounts>,
    pub people: Arc<People>,
    pub phone_check: Arc<PhoneCheck>,
    pub setup: Arc<Setup>,
    pub settings: Arc<Settings>,
    pub phone_page: Arc<PhoneChoices>,
    pub virtual_ip: Option<Arc<VirtualIp>>,
    pub presence: Option<Arc<Presence>>,
    pub trunk: Option<Arc<Trunk>>,
}

impl Features {
    pub fn new(context: &Context<'_>, prepared: Prepared<'_>) -> Self {
        let Prepared { user_list, users_file, trunk_listeners, settings, page_certificate, may_serve_alone } = prepared;
        let mut all = List::default();
        let presences = LyncPresences::default();
        let users =
            all.add(Users::new(context, user_list, users_file, Box::new(move |records| presences.all(records))));
        let accounts = all.add(Accounts::new(context, &users.list));
        let people = all.add(People::new(context, &users, &accounts));
        users.registry.get_or_init(|| people.clone());
        all.add(LyncAccess::new(context, &people, &users));
        let phone_check = all.add(PhoneCheck::new(context, &users.list));
        all.add(Acceptance::new(context));
        let setup = all.add(Setup::new(context));
        let virtual_ip = all.add_if_on(VirtualIp::new(context));
        all.add_if_on(virtual_ip.clone().map(|address| FailoverTest::new(context, address)));
        let settings = all.add(Settings::new(context, settings, &users.list, &phone_check, virtual_ip.clone()));
        all.add_if_on(StopLock::new(context));
        let sign_on = all.add_if_on(SignOn::new(context));
        let phone_page = all.add(PhoneChoices::new(context, &users, &accounts, &people, sign_on));
        all.add(SiteTokens::new(context.node));
        all.add(ReadTokens::new(context.node.records.store().clone()));
        let certificate = all.add(PageCertificate::new(context, page_certificate));
        all.add(Backups::new(context, &users, &accounts, &people, &settings, certificate));
        let presence = all.add_if_on(Presence::new(context));
        let trunk = all.add_if_on(trunk_listeners.map(|listeners| Trunk::new(context, listeners, may_serve_alone)));
        all.add(WatchedCalls::new(context));
        all.add(Webhooks::new(context));
        all.add_if_on(Teams::new(context));
        all.add_if_on(Mail::new(context));
        Self {
            all: all.0,
            users,
            accounts,
            people,
            phone_check,
            setup,
            settings,
            phone_page,
            virtual_ip,
            presence,
            trunk,
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = &Arc<dyn Feature>> {
        self.all.iter()
    }

    /// `None`: the feature is off.
    pub fn find(&self, kind: TypeId) -> Option<Arc<dyn Any + Send + Sync>> {
        let mut all = self.all.iter().map(|feature| feature.clone() as Arc<dyn Any + Send + Sync>);
        all.find(|feature| (**feature).type_id() == kind)
    }
}

/// The features of a node, in the order of their creation.
#[derive(Default)]
struct List(Vec<Arc<dyn Feature>>);

impl List {
    fn add<F: Feature>(&mut self, feature: F) -> Arc<F> {
        let feature = Arc::new(feature);
        self.0.push(feature.clone());
        feature
    }

    fn add_if_on<F: Feature>(&mut self, feature: Option<F>) -> Option<Arc<F>> {
        feature.map(|feature| self.add(feature))
    }
}
