//! Breaks a real pair on this machine while users make calls: with its own processes, network and disks.
//!
//! `site` starts the nodes, the witness, the PBX, the balancer and the users. `plan` chooses the faults and their
//! times, `inject` applies them. `workload` is the load meanwhile, `recorder` collects the events, and `conductor`
//! leads through the phases. `runs` is the entry point.

mod alone;
mod asterisk_trunk;
mod balancer;
pub(crate) mod branch_office;
mod browser;
mod clocks;
mod conductor;
pub(crate) mod config;
mod damage;
mod disk;
mod doctor;
mod event_relay;
mod hostile;
mod inject;
mod intrusion;
mod link_faults;
mod load;
mod name_servers;
pub(crate) mod network;
mod observer;
mod options;
pub(crate) mod page;
pub(crate) mod page_script;
mod page_user;
mod pbx_faults;
mod pbx_history;
mod phones;
mod plan;
#[cfg(feature = "mutants")]
pub mod planted;
mod population;
mod preload;
mod presence;
mod presence_faults;
pub(crate) mod process;
mod proof;
mod recorder;
mod runs;
pub(crate) mod shell;
mod shown_verdict;
mod site;
mod slow_reader;
mod stalls;
mod statuses;
mod storm;
mod switch;
mod trunk;
mod undo;
mod upgrade;
pub(crate) mod virtual_ip;
mod watch;
mod watched;
mod workload;

use std::io;

pub use balancer::BalancerPart;
pub use doctor::Doctor;
pub use load::{Load, LoadReport};
pub use observer::ObserverPart;
pub use options::Live;
pub use phones::Phones;
pub use plan::{Plan, Profile, SCENARIOS, Step, Target};
pub use runs::{free_folder, run};

/// The run could not be made. This is no result for the product.
#[derive(Debug, thiserror::Error)]
pub enum LiveError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("{command}: {output_text}")]
    Command { command: String, output_text: String },
    #[error("this machine cannot: {0}; see `chaos doctor`")]
    Unavailable(&'static str),
    #[error("the simulated PBX does not start: {0}")]
    Pbx(#[from] lyncpin_lab::pbx::StartError),
    #[error("the nodes do not serve within {0} s; see the logs in the run's folder")]
    NeverServed(u64),
    #[error("{user} cannot sign in: {error}")]
    SignIn { user: String, error: lyncpin_lab::client::SignInError },
    #[error("user {user} cannot make the call that is to last: {error}")]
    NoCall { user: String, error: lyncpin_lab::workload::CallFailure },
    #[error("no such scenario: {0}; `chaos live --list` names them")]
    NoScenario(String),
    #[error("certificates: {0}")]
    Certificates(#[from] rcgen::Error),
}
