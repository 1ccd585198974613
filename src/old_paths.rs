//! The public paths of released versions whose items have moved or have another name. Each `use` names the present
//! path. Where that is not public, the released path is not deprecated.
//!
//! A module that still exists re-exports the one of its name here, and any such item that it uses itself.
//! `CHANGELOG.md` lists the items that are gone.

pub(crate) mod actor {
    #[deprecated]
    pub mod adoption {
        pub use crate::actor::failover::takeover::{run as attend, take_over_soon as adopt_soon};
    }

    #[deprecated]
    pub mod book {
        pub use crate::actor::node::routes::{Entered, Routes as Book, endpoint_key};
        pub use crate::actor::node::session_handle::{
            LastFlows as HeardOn, MailboxPermit as Place, NotTaken, SessionHandle as Seat,
        };
    }

    #[deprecated]
    pub mod child {
        pub use crate::supervision::child::{
            ChildHandle as Life, Exit, Order, ProbeReply as Answer, Starter as Birth, StopSignal,
        };
    }

    #[deprecated]
    pub mod door {
        pub use crate::actor::flow::connection::accept as welcome;
        pub use crate::actor::record::forget;
    }

    #[deprecated]
    pub mod doubt {
        pub use crate::actor::record::resolve::is_committed;
    }

    #[deprecated]
    pub mod dynamic {
        pub use crate::supervision::dynamic::{
            DynamicEvent as Happening, DynamicSupervisor, Executor as Place, Key, NotStarted, Plan,
        };
    }

    #[deprecated]
    pub mod features {
        pub use crate::actor::link::features::FeatureProbe;
    }

    pub(crate) mod flow {
        #[deprecated]
        pub use crate::actor::node::flows::HEAD_TIMEOUT_MS;
    }

    #[deprecated]
    pub mod flows {
        pub use crate::actor::node::flows::{FlowHandle, Flows, Outgoing, WAITING_BYTES_MAX};
    }

    #[deprecated]
    pub mod handover {
        pub use crate::actor::failover::successor::take;
        pub use crate::actor::failover::switchover::{HandedOver, hand_over};
        pub use crate::actor::messages::{StopForSwitchover as Give, StopOutcome as Given};
    }

    #[deprecated]
    pub mod hops {
        pub use crate::actor::flow::outbound::send;
        pub use crate::actor::node::hops::{DeliveryStatus as Told, Hops, Wanted};
    }

    #[deprecated]
    pub mod intensity {
        pub use crate::supervision::intensity::{Backoff, Intensity, Window};
    }

    pub(crate) mod link {
        #[deprecated]
        pub use crate::actor::node::link_status::{AskStatus, DrainLink, LinkStatus, StartLink};
    }

    #[deprecated]
    pub mod links {
        pub use crate::actor::node::links::{LinkEntry as LinkSeat, LinkMail, Links};
    }

    #[deprecated]
    pub mod live_calls {
        pub use crate::actor::node::live_calls::{CallsOfOne, LiveCalls};
    }

    #[deprecated]
    pub mod mail {
        pub use crate::actor::messages::{Bind, FromLink, HasCalls, Invoke, Lease, Recovered, Unbind};
        pub use crate::actor::node::session_handle::Inbound;
    }

    #[deprecated]
    pub mod poison {
        pub use crate::supervision::poison::Poison;
    }

    #[deprecated]
    pub mod refusals {
        pub use crate::actor::node::refusals::{Refusals, RefusedSignIn};
    }

    #[deprecated]
    pub mod relay {
        pub use crate::actor::node::far_flows::FarFlows;
        pub use crate::actor::peers::PeerReceiver as Hearing;
        pub use crate::actor::router::relay::{
            PeerReply as Answer, Taking, bring_sign_in, relay_to as pass_to, send_to_hop, supersede_elsewhere,
        };
    }

    pub(crate) mod session {
        #[deprecated]
        pub use crate::actor::session::Supervised as Alive;
    }

    #[deprecated]
    pub mod spec {
        pub use crate::supervision::spec::{ChildSpec, Restart, StartFailed};
    }

    #[deprecated]
    pub mod supervisor {
        pub use crate::supervision::supervisor::{
            Ended, Strategy, Supervisor, SupervisorEvent as Happening, SupervisorNotStarted as TreeFailed,
        };
    }

    #[deprecated]
    pub mod takeovers {
        pub use crate::actor::node::last_takeover::{LastTakeover, Takeover};
    }

    #[deprecated]
    pub mod tree {
        pub use crate::supervision::running::RunningSupervisor as Tree;
    }
}

pub(crate) mod admin {
    pub use crate::accounts::routes::accounts::{AccountChange, AccountView, NewAccount};
    pub use crate::accounts::routes::sign_in::{MeView, SignedInView};
    #[deprecated]
    pub use crate::admin::{
        AdminCommand as Act, Backend as Desk, LogLevelRequest as LogLevelWish, Readiness as Judgement,
        TraceRequest as TraceWish,
    };
    pub use crate::gateway::api::metric_names;
    pub use crate::users::view::{EnteredUser, ImportChangeView, ImportView, RowProblemView};
}

pub(crate) mod config {
    #[deprecated]
    pub use crate::config::Invalid as Unfit;
}

pub(crate) mod cti {
    #[deprecated]
    pub use crate::cti::{CtiAddress as Address, EncodeError as Unsayable, Output as In, ServiceId as AskId};

    #[deprecated]
    pub mod address {
        pub use crate::cti::CtiAddress as Address;
    }

    #[deprecated]
    pub mod app_session {
        pub use crate::cti::csta::app_session::{AVAYA, AppSession, LoginInfo, NAMESPACE, read, write};
    }

    #[deprecated]
    pub mod csta_tcp {
        pub use crate::cti::csta::CstaDriver as CstaTcp;
    }

    pub(crate) mod dmcc {
        #[deprecated]
        pub use crate::cti::dmcc::DmccDriver as Dmcc;
    }

    pub(crate) mod driver {
        #[deprecated]
        pub use crate::cti::{EncodeError as Unsayable, Output as In};
    }

    #[deprecated]
    pub mod frame {
        pub use crate::cti::csta::frame::{
            EVENT_ID, FRAME_BYTES_MAX, Frame, FrameError, FrameReader, HEADER_BYTES, REQUEST_ID_MAX, REQUEST_ID_MIN,
            TooLong, encode,
        };
    }

    #[deprecated]
    pub mod invoke {
        pub use crate::cti::csta::invoke::{InvokeTable, NoInvokeId, QUARANTINE_MS};
    }
}

pub mod directory {
    pub use crate::users::files::*;

    pub mod active_directory {
        pub use crate::users::active_directory::*;
    }
}

pub(crate) mod gateway {
    pub use crate::accounts::records::SiteAccounts;
    #[deprecated]
    pub use crate::gateway::{NodeBackend as NodeDesk, StartingBackend as StartingDesk, WitnessBackend as WitnessDesk};
    pub use crate::phone_check::check_link;
    pub use crate::phone_check::conversation::{Conversation, NotDone, Trouble};
    pub use crate::presence::feature::check_pool_certificates;
    pub use crate::trunk::feature::check_trunk_certificates;
    pub use crate::users::active_directory::poll::active_directory;
}

pub(crate) mod lab {
    #[deprecated]
    pub mod desk {
        pub use crate::lab::pbx_control::PbxControl as Desk;
    }

    pub(crate) mod lines {
        #[deprecated]
        pub use crate::lab::lines::ControlClient as Asker;
    }

    #[deprecated]
    pub mod office {
        pub use crate::lab::accounts::line_of;
        pub use crate::lab::load_generator::{
            Answer, CommandResult as Told, Counted, LoadGeneratorOptions as OfficeOptions,
            LoadGeneratorStatus as Standing, LoadMix as Crew, LoadResults as Worked, Request, RollCall, name_of, run,
        };
        pub use crate::lab::workload::Asked;
    }

    pub(crate) mod pbx {
        #[deprecated]
        pub use crate::lab::pbx::Occurrence as Happening;
    }

    pub(crate) mod users {
        #[deprecated]
        pub use crate::lab::workload::CallFailure;
    }
}

pub(crate) mod machine {
    pub mod order {
        pub use crate::machine::sort_order::*;
    }

    pub mod presence {
        pub use crate::presence::machine::*;
    }

    pub mod trunk {
        pub use crate::trunk::machine::*;
    }

    pub mod user_import {
        pub use crate::users::machine::*;
    }

    #[deprecated]
    pub mod ask {
        pub use crate::machine::service_request::{LinkFailed, ServiceId as AskId};
    }

    pub(crate) mod link {
        #[deprecated]
        pub use crate::machine::link::{Heartbeat as Pulse, LinkRequest as Say, Received as Heard};
    }

    #[deprecated]
    pub mod outside {
        pub use crate::machine::out_of_dialog::{Outside, outside};
    }

    pub(crate) mod transaction {
        #[deprecated]
        pub use crate::machine::transaction::{OpenRequest as Open, ReplyPath as Way};
    }
}

pub(crate) mod store {
    #[deprecated]
    pub mod pair {
        pub use crate::store::cluster_node::{
            ClusterNode as Pair, ClusterNodeError as PairError, FEATURE_LEVEL, Status, StatusSource as Voice,
        };
        pub use crate::store::peers::PeerHandler as Ear;

        pub mod recovery {
            pub use crate::store::cluster_node::recovery::{RecoverError, Survey, recover, survey};
        }
    }
}

pub(crate) mod trace {
    #[deprecated]
    pub use crate::trace::Filter as Whom;
}

/// The methods of `Backend` that returned one feature each.
macro_rules! features_of {
    ($backend:ty: $($method:ident -> $feature:ty),*) => {
        impl $backend {
            $(
                #[deprecated]
                #[doc(hidden)]
                pub fn $method(&self) -> Result<std::sync::Arc<$feature>, crate::admin::NotDone> {
                    (self as &dyn crate::admin::Backend).feature()
                }
            )*
        }
    };
    ($($backend:ty),*) => {
        $(features_of!($backend:
            phone_systems -> crate::phone_check::PhoneCheck,
            settings -> crate::settings::Settings,
            setup -> crate::setup::feature::Setup,
            webhooks -> crate::webhooks::Webhooks
        );)*
    };
}

features_of!(dyn crate::admin::Backend, crate::gateway::NodeBackend);
