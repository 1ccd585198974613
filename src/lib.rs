//! Lyncpin: a gateway for Remote Call Control, with which people control their desk phone from Microsoft Lync.
//!
//! The folders form numbered layers. An import may only point to a lower layer or stay inside its
//! folder; `tests/tidy/` checks it.
//!
//! | layer | folders | contents |
//! |---|---|---|
//! | 0 | [`sip`], [`csta`], [`config`], [`id`] | messages, settings and identifiers as data; no decisions |
//! | 1 | [`machine`] | decisions, `step(state, input, now) -> effects`: no clock, no I/O, no randomness |
//! | 1 | [`clock`] | the time, which decisions get as an argument |
//! | 1 | `dns` | name lookups for all outgoing connections |
//! | 2 | [`transport`], [`cti`], [`directory`], [`store`], [`history`] | connections, files and records |
//! | 2 | [`supervision`], [`runtime`] | restarts, tasks |
//! | 2 | [`telemetry`], [`trace`], [`logging`] | counters, traces, log |
//! | 3 | `calls` | the replicated calls of all phones |
//! | 3 | [`client`] | signs in like Lync, for the phone page and for tests |
//! | 3 | `setup` | join tokens, the pair's authority, the balancer's configuration |
//! | 3 | `teams` | the client for Microsoft Graph |
//! | 4 | [`actor`] | carries out the decisions; contains no rules of its own |
//! | 4 | [`admin`] | the API and both pages, with the rules for accounts, import plans and the verdict on health |
//! | 4 | [`users`] | the list of users that all nodes share |
//! | 4 | [`presence`] | statuses of the contact centre, calls and Lync's presence |
//! | 5 | [`trunk`] | calls between Mediation Servers and phone systems |
//! | 6 | [`gateway`] | one complete node: its start and stop, and its tasks, such as mail, Teams, webhooks and backups |
//! | 6 | [`lab`] | simulated phone systems and users, which no node needs |
//! | 7 | [`cli`], `main.rs` | the commands |
//!
//! A request takes this path: flow → `sip::stream` → router → session actor → `csta` → `machine::session` →
//! `store` (commit) → `Effect::Invoke` → link actor → `cti` → PBX. An event takes the same path back and leaves
//! as an INFO on the dialog.

// layer 0: messages and settings
pub(crate) mod backoff;
pub mod config;
pub mod csta;
pub mod id;
pub mod mutant;
pub(crate) mod plural;
pub mod sip;
// layer 1: decisions, the time that is given to them, and name lookups
pub mod clock;
pub(crate) mod dns;
pub mod machine;
// layer 2: I/O
pub mod cti;
pub mod directory;
pub(crate) mod disk_space;
pub mod history;
pub mod logging;
pub mod runtime;
pub mod store;
pub mod supervision;
pub mod telemetry;
pub mod trace;
pub mod transport;
// layer 3: the calls of all phones, a Lync client, and the set-up of machines
pub(crate) mod calls;
pub mod client;
pub(crate) mod setup;
pub(crate) mod teams;
// layer 4: actors and services
pub mod actor;
pub mod admin;
pub mod presence;
pub mod users;
// layer 5: the frame of the features
pub(crate) mod feature;
// layer 6: calls, on the actors' router and failover
pub mod trunk;
// layer 7: the node
pub mod gateway;
pub mod lab;
// layer 8: commands
pub mod cli;

mod old_paths;
