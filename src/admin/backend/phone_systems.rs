//! The interface between the admin API and the phone systems of a node.

use std::sync::Arc;

use futures_util::future::BoxFuture;

use super::NotDone;
use crate::admin::view::Done;
use crate::admin::view::phone_systems::{ExtensionView, PhoneSystemView};
use crate::machine::dial_plan::DialPlan;

/// Requests to a phone system use a connection of their own, one at a time.
pub trait PhoneSystems: Send + Sync {
    /// The default one first.
    fn list(&self) -> Vec<PhoneSystemView>;

    fn dial_plan(&self) -> Arc<DialPlan>;

    /// The phones that the phone system has now, in the order of their numbers.
    fn extensions(&self, link: String) -> BoxFuture<'_, Result<Vec<ExtensionView>, NotDone>>;

    /// Lets a phone call a number, which is translated as a user's is.
    fn call(&self, link: String, phone: String, number: String) -> BoxFuture<'_, Result<Done, NotDone>>;
}
