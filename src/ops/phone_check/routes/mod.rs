//! The routes that test and query phone systems.

mod acceptance;
pub(crate) mod link_test;
pub(crate) mod phone_systems;
mod recording;

use lyncpin_http::routes::state::AdminState;
use lyncpin_http::routes::table::RouteTable;

pub fn declare(table: &mut RouteTable<AdminState>) {
    phone_systems::declare(table);
    link_test::declare(table);
    acceptance::declare(table);
    recording::declare(table);
}
