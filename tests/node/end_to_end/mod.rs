//! Whole calls through the running gateway, over every kind of listener and of link that an
//! administrator can configure.

mod avaya;
mod dialogs;
mod endings;
mod icws;
mod links;
mod listeners;
mod lost_connections;
mod passwords;
mod phone_systems;
mod rig;
mod snapshots;
mod trunk;
