//! The interface between the phone page and a node.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use lyncpin_proto::config::Secret;
use lyncpin_proto::machine::access::PersonStatus;
use lyncpin_proto::machine::api_token::Tokens;
use lyncpin_proto::machine::personal_phone::PersonalPhone;
use lyncpin_proto::machine::personal_phone::provided::Provided;
use tokio::sync::watch;

use super::NotDone;
use super::domain_check::{DomainRefusal, FoundAccount};
use super::page_refusal::PageRefusal;
use super::phone_error::PhoneError;
use super::phone_order::{NodeTime, OrderError, PhoneOrder};
use crate::view::Done;
use crate::view::phone::{AppearanceView, PeopleView, PhoneView};

/// A change of a person's record. It is called again if another node has changed the record meanwhile.
pub type PhoneChange = Box<dyn Fn(&mut PersonalPhone) + Send + Sync>;

/// A change of the tokens, in the manner of [`PhoneChange`]. Err: the change is refused.
pub type TokensChange = Box<dyn Fn(&mut Tokens) -> Result<(), PhoneError> + Send + Sync>;

/// Returns a person's favourites and colleagues at its first call, and whenever they have changed since the last one.
pub type PeopleChanges = Box<dyn FnMut() -> Option<PeopleView> + Send>;

/// `user` is the SIP address of the person who has signed in, or for whom a token is used.
pub trait PhoneBackend: Send + Sync {
    /// Checks a domain account. Returns its objectGUID and its user. `None`: there is no Active Directory.
    fn check_domain_account(
        &self,
        name: String,
        password: Secret,
    ) -> BoxFuture<'_, Option<Result<(String, String), DomainRefusal>>>;

    /// False: there is no Active Directory, so an unknown name must take as long as an account of the gateway.
    fn has_domain(&self) -> bool;

    /// See [`DomainCheck::find`](super::domain_check::DomainCheck::find).
    fn find_domain_account(&self, name: String) -> BoxFuture<'_, Result<Option<FoundAccount>, DomainRefusal>>;

    /// False: the user list has this domain account at another address, or another one at this address.
    fn is_address_of(&self, user: &str, account: &str) -> bool;

    /// Whether this sign-in at the provider of single sign-on still gives access. `None`: an older version has made it.
    fn is_confirmed(&self, provided: Option<&Provided>) -> bool;

    /// Whether a password that was checked at this time still gives access.
    fn trusts_password(&self, checked_ms: u64) -> bool;

    fn person_status(&self, user: &str) -> PersonStatus;

    /// The objectGUID of the domain account that the user list has at this address.
    fn listed_account(&self, user: String) -> BoxFuture<'_, Option<String>>;

    /// Adds to the node's refused sign-ins. [`Self::check_domain_account`] adds its own. `user`: empty if unknown.
    fn note_refusal(&self, user: &str, reason: PageRefusal);

    /// This person has signed in.
    fn note_sign_in(&self, user: &str);

    fn load(&self, user: &str) -> Result<PersonalPhone, NotDone>;

    /// Err: the change is not stored.
    fn change(&self, user: String, change: PhoneChange) -> BoxFuture<'_, Result<(), NotDone>>;

    /// The phone's present state, which changes with it. Err: too many phones are in use.
    fn watch(&self, user: &str) -> Result<watch::Receiver<Arc<PhoneView>>, NotDone>;

    fn appearances(&self, user: String) -> BoxFuture<'_, Vec<AppearanceView>>;

    fn people(&self, user: &str) -> PeopleChanges;

    /// The id and the payload of each call event from now on. `user`: `None` for all people. The stream ends if its
    /// reader is too slow.
    fn call_events(&self, user: Option<&str>) -> BoxStream<'static, (String, serde_json::Value)>;

    fn site_tokens(&self) -> Result<Tokens, NotDone>;

    /// Changes the tokens of a person, or without one those of the site. No restore brings a removed token back.
    fn change_tokens(&self, user: Option<String>, change: TokensChange) -> BoxFuture<'_, Result<(), PhoneError>>;

    /// A recent time of the node that carries commands out. `None`: pages should use another node.
    fn time(&self) -> Option<NodeTime>;

    /// Whether this node has no quorum, and serves only as the last resort.
    fn serves_alone(&self) -> bool;

    /// Carries out an order, at most once for each id and never after the deadline.
    fn order(&self, user: String, order: PhoneOrder) -> BoxFuture<'_, Result<Done, OrderError>>;
}
