//! The interface between the admin API and the record of accounts, which all nodes share.

use std::sync::Arc;

use futures_util::future::BoxFuture;

use super::NotDone;
use super::account_book::AccountBook;

/// A change of the accounts, or why it is refused. It is called again if another node has changed them meanwhile.
pub type AccountsChange = Box<dyn Fn(&mut AccountBook) -> Result<(), NotDone> + Send + Sync>;

pub trait AccountStore: Send + Sync {
    /// The accounts as stored on this node. It needs no quorum.
    fn load(&self) -> Result<Arc<AccountBook>, NotDone>;

    /// Err: nothing has changed, unless the reason calls the outcome uncertain.
    fn change(&self, change: AccountsChange) -> BoxFuture<'_, Result<(), NotDone>>;
}
