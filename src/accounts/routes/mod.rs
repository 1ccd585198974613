//! The routes with which people sign in to the admin page, and administrators manage accounts.

pub(crate) mod accounts;
pub(crate) mod own_password;
pub(crate) mod people;
pub(crate) mod sign_in;

use crate::admin::routes::state::AdminState;
use crate::admin::routes::table::RouteTable;

pub(crate) fn declare(table: &mut RouteTable<AdminState>) {
    sign_in::declare(table);
    own_password::declare(table);
    accounts::declare(table);
    people::declare(table);
}
