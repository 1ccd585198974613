//! The routes of the user list and of the phone book.

pub(crate) mod import;
mod import_queue;
pub(crate) mod list;
pub(crate) mod phone_book;

use crate::admin::routes::state::AdminState;
use crate::admin::routes::table::RouteTable;

pub(crate) fn declare(table: &mut RouteTable<AdminState>) {
    list::declare(table);
    import::declare(table);
    phone_book::declare(table);
}
