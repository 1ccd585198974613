//! The routes that test and query phone systems.

pub(crate) mod link_test;
pub(crate) mod phone_systems;

use crate::admin::routes::state::AdminState;
use crate::admin::routes::table::RouteTable;

pub(crate) fn declare(table: &mut RouteTable<AdminState>) {
    phone_systems::declare(table);
    link_test::declare(table);
}
