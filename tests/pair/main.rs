//! Two nodes and a witness as processes: takeover, balancers in front of them, administration, and `lyncpin up`.

mod admin;
mod alone;
mod clocks;
mod first_start;
mod health;
mod lagging;
mod layouts;
mod phone_page;
mod setup;
mod side_work;
#[path = "../support/mod.rs"]
mod support;
mod takeover;
mod teams;
mod up;
mod watches;
mod webhooks;
