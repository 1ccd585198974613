//! The simulated PBX: a call model, served as CSTA XML over TCP, with faults on demand and a history of all requests.
//!
//! `model` (with `calling`, `routing`, `talking`, `joining`, `settings`) decides what happens to calls.
//! `switch` keeps it with sessions, monitors and faults under one lock. `server` and `flow` transport the
//! bytes.

mod actions;
mod aes;
mod call;
mod calling;
#[cfg(test)]
mod check;
mod control;
mod documents;
mod flow;
pub mod front_desk;
mod habits;
mod history;
mod joining;
mod model;
mod options;
mod reporting;
mod requests;
mod routing;
mod serve;
mod server;
mod session;
mod settings;
mod shared;
mod switch;
mod talking;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod view;
#[cfg(test)]
mod walk;

pub use call::{Call, Connection, Device, Forward, Party, PartyKind};
pub use control::{CallSeen, LinkSeen, PAGE_MAX, PartySeen, Reply, Request, RequestError, StatusSeen, stop_server};
pub use history::{Did, Entry, HistoryPage, Occurrence, SessionChange};
pub use model::{AddDevicesError, Applied, Due, Later, Model, ModelOptions, OutsideDoes, OutsideRule};
pub use options::{DeviceRange, LinkOptions, PbxOptions, Sessions, Snapshots, Unknown};
pub use routing::{NumberPlan, PlanRule};
pub use server::{Faults, PbxLab, RequestLimit, StartError, limit_requests};
pub use settings::features;
pub use shared::SharedPbx;
pub use switch::Stats;
