//! The offered items of `lyncpin-lab`.

/// The laboratory: simulated parts for trials and tests without a PBX, Lync or a load balancer.
pub mod lab {
    pub use crate::offered::old_paths::lab::*;
    pub mod accounts {
        pub use lyncpin_lab::accounts::{account, line_of, phone_of, row, users_csv};
    }
    pub mod balancer {
        pub use lyncpin_lab::balancer::{Balancer, answer_to, health_check, passes, serves};
    }
    pub mod embedded {
        pub use lyncpin_lab::embedded::start;
    }
    pub mod graph {
        pub use lyncpin_lab::graph::{Counts, Graph};
    }
    pub mod icws {
        pub use lyncpin_lab::icws::Centre;
    }
    pub mod lines {
        pub use lyncpin_lab::lines::{ControlClient, LINE_BYTES_MAX, serve};

        pub use crate::offered::old_paths::lab::lines::*;
    }
    pub mod load_generator {
        pub use lyncpin_lab::load_generator::{
            Answer, CommandResult, Counted, LoadGeneratorOptions, LoadGeneratorStatus, LoadMix, LoadResults, Request,
            RollCall, name_of, run,
        };
    }
    pub mod pair {
        pub use lyncpin_lab::pair::{
            ALLOCATOR, Addresses, Pair, Settings, WITNESS, config_of, configure, csta_links, log_of, name_of,
        };
    }
    pub mod pbx {
        pub use lyncpin_lab::pbx::{
            AddDevicesError, Applied, Call, CallSeen, CallView, Connection, Device, DeviceRange, DeviceView, Did, Due,
            Entry, Faults, Forward, HistoryPage, Inconsistent, Later, LinkOptions, LinkSeen, Model, ModelOptions,
            NumberPlan, Occurrence, OutsideDoes, OutsideRule, PAGE_MAX, Party, PartyKind, PartySeen, PbxLab,
            PbxOptions, PlanRule, Reply, Request, RequestError, SessionTurn, Sessions, SharedPbx, Snapshots,
            StartError, Stats, StatusSeen, Unknown, features,
        };

        pub use crate::offered::old_paths::lab::pbx::*;
    }
    pub mod pbx_control {
        pub use lyncpin_lab::pbx_control::PbxControl;
    }
    pub mod pool {
        pub use lyncpin_lab::pool::{ClientAction, PoolLab, PoolOptions};
    }
    pub mod ports {
        pub use lyncpin_lab::ports::free_address;
    }
    pub mod process {
        pub use lyncpin_lab::process::{Launch, Process, state_in, state_of};
    }
    pub mod random {
        pub use lyncpin_lab::random::Rng;
    }
    pub mod trunk {
        pub use lyncpin_lab::trunk::{Answering, Dial, PeerOptions, Phase, SeenCall, Sides, TrunkPeer};
    }
    pub mod users {
        pub use lyncpin_lab::users::{
            HistoryFileError, Meter, PopulationError, Report, Timing, USERS_MAX, UsersError, UsersOptions, run,
        };

        pub use crate::offered::old_paths::lab::users::*;
    }
    pub mod views {
        pub use lyncpin_lab::views::{PhoneCalls, by_phone, difference, seen_by};
    }
    pub mod webhook_receiver {
        pub use lyncpin_lab::webhook_receiver::{Behaviour, Received, Receiver, SECRET};
    }
    pub mod workload {
        pub use lyncpin_lab::workload::{
            Asked, CallFailure, Caller, Mix, PATIENCE, Plan, Players, Results, Shift, Step, Workload, ask,
            blind_times_ms, talk,
        };
    }
}
