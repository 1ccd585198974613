//! The phone page's API with a real pair. `tests/phone_page` uses the page itself, in a browser.

mod commands;
mod failover;
pub mod site;
