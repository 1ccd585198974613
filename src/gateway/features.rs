//! The list of features. A new one is added here, and its routes and metrics in [`super::api`].

use std::any::Any;
use std::sync::Arc;

use super::backend::backup::Backups;
use super::backend::settings::Settings;
use super::calls::WatchedCalls;
use super::mail::Mail;
use super::membership::Membership;
use super::phone_check::PhoneCheck;
use super::phones::{InnerFrontEnd, PhoneChoices};
use super::presence::Presence;
use super::setup::Setup;
use super::sign_ins::Accounts;
use super::teams::Teams;
use super::trunk::{Listeners, Trunk};
use super::user_list::Users;
use super::webhooks::Webhooks;
use crate::directory::DirectoryWatch;
use crate::feature::{Context, Feature};
use crate::users::UserList;

/// The parts of features that must exist before the node does.
pub(super) struct Prepared<'a> {
    pub user_list: Arc<UserList>,
    pub users_file: Arc<DirectoryWatch>,
    pub inner_front_end: InnerFrontEnd,
    pub trunk_listeners: Option<&'a Listeners>,
    pub membership: &'a Membership,
}

/// The running features. Those with a field of their own take part in a stop, a drain or a method of `Backend`.
pub(super) struct Features {
    all: Vec<Arc<dyn Feature>>,
    pub users: Arc<Users>,
    pub accounts: Arc<Accounts>,
    pub phone_check: Arc<PhoneCheck>,
    pub setup: Arc<Setup>,
    pub settings: Arc<Settings>,
    pub phone_page: Arc<PhoneChoices>,
    pub backups: Arc<Backups>,
    pub presence: Option<Arc<Presence>>,
    pub trunk: Option<Arc<Trunk>>,
}

impl Features {
    pub fn new(context: &Context<'_>, prepared: Prepared<'_>) -> Self {
        let Prepared { user_list, users_file, inner_front_end, trunk_listeners, membership } = prepared;
        let mut all = List::default();
        let users = all.add(Users::new(context, user_list, users_file));
        let accounts = all.add(Accounts::new(context, &users.list));
        let phone_check = all.add(PhoneCheck::new(context, &users.list));
        let setup = all.add(Setup::new(context));
        let settings = all.add(Settings::new(context, membership.settings.clone(), &users.list, &phone_check));
        let phone_page = all.add(PhoneChoices::new(context, &users, &accounts, inner_front_end));
        let backups = all.add(Backups::new(context, &users, &accounts, &settings));
        let presence = all.add_if_on(Presence::new(context));
        let trunk =
            all.add_if_on(trunk_listeners.map(|listeners| {
                Trunk::new(context, listeners, phone_page.phones.clone(), membership.may_serve_alone())
            }));
        all.add(WatchedCalls::new(context));
        all.add(Webhooks::new(context));
        all.add_if_on(Teams::new(context));
        all.add_if_on(Mail::new(context));
        Self { all: all.0, users, accounts, phone_check, setup, settings, phone_page, backups, presence, trunk }
    }

    pub fn iter(&self) -> impl Iterator<Item = &Arc<dyn Feature>> {
        self.all.iter()
    }

    /// `None`: the feature is off.
    pub fn get<F: Feature>(&self) -> Option<&F> {
        self.all.iter().find_map(|feature| (&**feature as &dyn Any).downcast_ref())
    }
}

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
