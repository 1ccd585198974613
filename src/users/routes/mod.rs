//! The routes of the user list and of the phone book.

pub mod import;
pub(crate) mod import_queue;
pub mod list;
pub(crate) mod phone_book;

use std::sync::Arc;

use lyncpin_admin::routes::state::AdminState;
use lyncpin_admin::routes::table::RouteTable;

pub fn declare(table: &mut RouteTable<AdminState>) {
    list::declare(table);
    let imports = Arc::new(import_queue::ImportQueue::default());
    import::declare(table, imports.clone());
    crate::entered_contacts::routes::declare(table, imports);
    phone_book::declare(table);
}
