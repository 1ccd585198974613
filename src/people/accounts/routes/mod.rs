//! The routes with which people sign in to the admin page, and administrators manage accounts.

pub mod accounts;
pub mod own_password;
pub(crate) mod people;
pub mod sign_in;

use lyncpin_http::routes::state::AdminState;
use lyncpin_http::routes::table::RouteTable;

pub fn declare(table: &mut RouteTable<AdminState>) {
    sign_in::declare(table);
    own_password::declare(table);
    accounts::declare(table);
    people::declare(table);
}
