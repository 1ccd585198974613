//! The routes of the user list and of the phone book.

pub mod list;

use std::sync::Arc;

use lyncpin_http::routes::state::AdminState;
use lyncpin_http::routes::table::RouteTable;

pub fn declare(table: &mut RouteTable<AdminState>) {
    list::declare(table);
    let imports = Arc::new(super::import::queue::ImportQueue::default());
    super::import::declare(table, imports.clone());
    crate::contacts::routes::declare(table, imports);
    crate::phone_book::routes::declare(table);
}
