//! Lyncpin: a gateway for Remote Call Control, with which people control their desk phone from Microsoft Lync.
//!
//! The folders form numbered layers. An import may only point to a lower layer or stay inside its
//! folder; `tests/tidy/` checks it. So the core, which is layers 0 to 4, imports no feature.
//!
//! | layer | folders | contents |
//! |---|---|---|
//! | 0 | [`sip`], [`csta`], [`config`], [`id`] | messages, settings and identifiers as data; no decisions |
//! | 1 | [`machine`] | decisions, `step(state, input, now) -> effects`: no clock, no I/O, no randomness |
//! | 1 | [`clock`] | the time, which decisions get as an argument |
//! | 1 | `dns` | name lookups for all outgoing connections |
//! | 1 | [`runtime`] | tasks and random numbers, which the simulator can replace |
//! | 2 | [`transport`], [`cti`], [`store`], [`history`] | connections and records |
//! | 2 | [`supervision`] | restarts |
//! | 2 | [`telemetry`], [`trace`], [`logging`] | counters, traces, log |
//! | 3 | `calls` | the replicated calls of all phones |
//! | 3 | [`client`] | signs in like Lync, for the phone page and for tests |
//! | 3 | `entra` | signs an application in to Entra ID |
//! | 4 | [`actor`] | carries out the decisions; contains no rules of its own |
//! | 4 | [`admin`] | the admin server, its roles and table of routes, and the verdict on health |
//! | 5 | `feature` | the frame that all features share |
//! | 6 to 12 | one folder for each feature | its decisions, records, tasks, routes and metrics |
//! | 13 | [`gateway`] | one complete node: its start, stop, drain and status, and the list of features |
//! | 13 | [`lab`] | simulated phone systems and users, which no node needs |
//! | 14 | [`cli`], `main.rs` | the commands |
//!
//! A request takes this path: flow → `sip::stream` → router → session actor → `csta` → `machine::session` →
//! `store` (commit) → `Effect::Invoke` → link actor → `cti` → PBX. An event takes the same path back and leaves
//! as an INFO on the dialog.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

// layer 0: messages and settings
pub(crate) mod alert_name;
pub mod config;
pub mod csta;
pub mod id;
pub mod mutant {
    #[cfg(feature = "mutants")]
    pub use lyncpin_cluster::mutant::VARIABLE;
    pub use lyncpin_cluster::mutant::{Mutant, mutant};
}
pub(crate) mod lync_presence;
pub mod sip;
pub(crate) mod text;
// layer 1: decisions, the time that is given to them, and questions to the operating system
pub mod clock;
pub(crate) mod disk_space;
pub mod machine;
pub mod runtime;
// layer 2: I/O
pub(crate) mod counters;
pub mod cti;
pub mod history;
pub mod logging;
pub(crate) mod memory_limit;
pub mod store;
pub mod supervision;
pub mod telemetry {
    pub use crate::counters::*;
}
pub mod trace;
pub mod transport;
// layer 3: the calls of all phones, a Lync client, and the sign-in at Microsoft
pub(crate) mod calls;
pub mod client;
pub(crate) mod entra;
// layer 4: actors, and the admin server
pub mod actor;
pub mod admin;
// layer 5: the frame of the features
pub(crate) mod feature;
// layer 6: features that need no other one
pub(crate) mod mail;
pub(crate) mod page_certificate;
pub(crate) mod pair_address;
pub mod presence;
pub(crate) mod setup;
pub(crate) mod teams;
pub(crate) mod watches;
pub(crate) mod webhooks;
// layer 7
pub mod users;
// layer 8
pub(crate) mod accounts;
pub(crate) mod phone_check;
// layer 9
pub(crate) mod people;
pub(crate) mod settings;
// layer 10
pub(crate) mod sign_on;
// layer 11
pub(crate) mod phone_page;
// layer 12
pub(crate) mod backup;
pub mod trunk;
// layer 13: the node
pub mod gateway;
pub mod lab;
// layer 14: commands
pub mod cli;

mod old_paths;

// For the order in which the linker searches: see `build_allocator` in build.rs.
use libmimalloc_sys as _;

#[doc(hidden)]
pub use self::old_paths::directory;
