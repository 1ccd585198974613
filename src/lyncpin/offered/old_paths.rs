//! The public paths of released versions whose items have moved or have another name. Each `use` names the present
//! path. Where that is not public, the released path is not deprecated.
//!
//! A module that still exists re-exports the one of its name here.
//! `CHANGELOG.md` lists the items that are gone.

pub(crate) mod actor {
    #[deprecated]
    pub mod adoption {
        pub use lyncpin_node::actor::failover::takeover::{run as attend, take_over_soon as adopt_soon};
    }

    #[deprecated]
    pub mod book {
        pub use lyncpin_node::actor::node::routes::{Entered, Routes as Book, endpoint_key};
        pub use lyncpin_node::actor::node::session_handle::{
            LastFlows as HeardOn, MailboxPermit as Place, NotTaken, SessionHandle as Seat,
        };
    }

    #[deprecated]
    pub mod child {
        pub use lyncpin_node::supervision::child::{
            ChildHandle as Life, Exit, Order, ProbeReply as Answer, Starter as Birth, StopSignal,
        };
    }

    #[deprecated]
    pub mod door {
        pub use lyncpin_node::actor::flow::connection::accept as welcome;
        pub use lyncpin_node::actor::record::forget;
    }

    #[deprecated]
    pub mod doubt {
        pub use lyncpin_node::actor::record::resolve::is_committed;
    }

    #[deprecated]
    pub mod dynamic {
        pub use lyncpin_node::supervision::dynamic::{
            DynamicEvent as Happening, DynamicSupervisor, Executor as Place, Key, NotStarted, Plan,
        };
    }

    #[deprecated]
    pub mod features {
        pub use lyncpin_node::actor::link::features::FeatureProbe;
    }

    pub(crate) mod flow {
        #[deprecated]
        pub use lyncpin_node::actor::node::flows::HEAD_TIMEOUT_MS;
    }

    #[deprecated]
    pub mod flows {
        pub use lyncpin_node::actor::node::flows::{FlowHandle, Flows, Outgoing, WAITING_BYTES_MAX};
    }

    #[deprecated]
    pub mod handover {
        pub use lyncpin_node::actor::failover::successor::take;
        pub use lyncpin_node::actor::failover::switchover::{HandedOver, hand_over};
        pub use lyncpin_node::actor::messages::{StopForSwitchover as Give, StopOutcome as Given};
    }

    #[deprecated]
    pub mod hops {
        pub use lyncpin_node::actor::flow::outbound::send;
        pub use lyncpin_node::actor::node::hops::{DeliveryStatus as Told, Hops, Wanted};
    }

    #[deprecated]
    pub mod intensity {
        pub use lyncpin_node::supervision::intensity::{Backoff, Intensity, Window};
    }

    pub(crate) mod link {
        #[deprecated]
        pub use lyncpin_node::actor::node::link_status::{AskStatus, DrainLink, LinkStatus, StartLink};
    }

    #[deprecated]
    pub mod links {
        pub use lyncpin_node::actor::node::links::{LinkEntry as LinkSeat, LinkMail, Links};
    }

    #[deprecated]
    pub mod live_calls {
        pub use lyncpin_node::actor::node::live_calls::{CallsOfOne, LiveCalls};
    }

    #[deprecated]
    pub mod mail {
        pub use lyncpin_node::actor::messages::{Bind, FromLink, HasCalls, Invoke, Lease, Recovered, Unbind};
        pub use lyncpin_node::actor::node::session_handle::Inbound;
    }

    #[deprecated]
    pub mod poison {
        pub use lyncpin_node::supervision::poison::Poison;
    }

    #[deprecated]
    pub mod refusals {
        pub use lyncpin_node::actor::node::refusals::{Refusals, RefusedSignIn};
    }

    #[deprecated]
    pub mod relay {
        pub use lyncpin_node::actor::node::far_flows::FarFlows;
        pub use lyncpin_node::actor::peers::PeerReceiver as Hearing;
        pub use lyncpin_node::actor::router::relay::{
            PeerReply as Answer, Taking, bring_sign_in, relay_to as pass_to, send_to_hop, supersede_elsewhere,
        };
    }

    pub(crate) mod session {
        #[deprecated]
        pub use lyncpin_node::actor::session::Supervised as Alive;
    }

    #[deprecated]
    pub mod spec {
        pub use lyncpin_node::supervision::spec::{ChildSpec, Restart, StartFailed};
    }

    #[deprecated]
    pub mod supervisor {
        pub use lyncpin_node::supervision::supervisor::{
            Ended, Strategy, Supervisor, SupervisorEvent as Happening, SupervisorNotStarted as TreeFailed,
        };
    }

    #[deprecated]
    pub mod takeovers {
        pub use lyncpin_node::actor::node::last_takeover::{LastTakeover, Takeover};
    }

    #[deprecated]
    pub mod tree {
        pub use lyncpin_node::supervision::running::RunningSupervisor as Tree;
    }
}

pub(crate) mod admin {
    #[deprecated]
    pub use lyncpin_admin::{
        AdminCommand as Act, Backend as Desk, LogLevelRequest as LogLevelWish, Readiness as Judgement,
        TraceRequest as TraceWish,
    };
    pub use lyncpin_site::accounts::routes::accounts::{AccountChange, AccountView, NewAccount};
    pub use lyncpin_site::accounts::routes::sign_in::{MeView, SignedInView};
    pub use lyncpin_users::view::{EnteredUser, ImportChangeView, ImportView, RowProblemView};

    pub use crate::gateway::api::metric_names;
}

pub(crate) mod config {
    #[deprecated]
    pub use lyncpin_proto::config::Invalid as Unfit;
}

pub(crate) mod cti {
    #[deprecated]
    pub use lyncpin_cti::{CtiAddress as Address, EncodeError as Unsayable, Output as In, ServiceId as AskId};

    #[deprecated]
    pub mod address {
        pub use lyncpin_cti::CtiAddress as Address;
    }

    #[deprecated]
    pub mod app_session {
        pub use lyncpin_cti::csta::app_session::{AVAYA, AppSession, LoginInfo, NAMESPACE, read, write};
    }

    #[deprecated]
    pub mod csta_tcp {
        pub use lyncpin_cti::csta::CstaDriver as CstaTcp;
    }

    pub(crate) mod dmcc {
        #[deprecated]
        pub use lyncpin_cti::dmcc::DmccDriver as Dmcc;
    }

    pub(crate) mod driver {
        #[deprecated]
        pub use lyncpin_cti::{EncodeError as Unsayable, Output as In};
    }

    #[deprecated]
    pub mod frame {
        pub use lyncpin_cti::csta::frame::{
            EVENT_ID, FRAME_BYTES_MAX, Frame, FrameError, FrameReader, HEADER_BYTES, REQUEST_ID_MAX, REQUEST_ID_MIN,
            TooLong, encode,
        };
    }

    #[deprecated]
    pub mod invoke {
        pub use lyncpin_cti::csta::invoke::{InvokeTable, NoInvokeId, QUARANTINE_MS};
    }
}

pub mod directory {
    pub use lyncpin_users::files::{
        Appearance, AppearanceRef, Column, ContactsFile, Directory, DirectoryWatch, FileUsers, Import, LINE_COLUMN,
        Loaded, LoadedContacts, MemoryLimit, NO_COPY, NewContacts, PROBLEMS_MAX, Record, Refusal, Reload, SIP_COLUMN,
        Table, UsersList, contacts, csv_cell, csv_of, dial_plan, dial_plan_at_start, digest, faults_of, import, load,
    };
    pub mod workbook {
        pub use lyncpin_users::files::workbook::{UsersSheet, WorkbookError, shown_number, users_of_open_document};
    }

    pub mod active_directory {
        pub use lyncpin_users::active_directory::{
            ActiveDirectory, Cause, DomainAccount, DomainAccounts, LeftOut, LeftOutAccounts, LoadTls, LogOn, NotRead,
            NotSignedIn, WhyLeftOut, attribute_faults, by_reason, filter_fault,
        };
    }
}

pub(crate) mod gateway {
    pub use lyncpin_presence::feature::check_pool_certificates;
    pub use lyncpin_site::accounts::records::SiteAccounts;
    pub use lyncpin_site::phone_check::check_link;
    pub use lyncpin_site::phone_check::conversation::{Conversation, NotDone, Trouble};
    pub use lyncpin_trunk::feature::check_trunk_certificates;
    pub use lyncpin_users::active_directory::poll::active_directory;

    #[deprecated]
    pub use crate::gateway::{NodeBackend as NodeDesk, StartingBackend as StartingDesk, WitnessBackend as WitnessDesk};
}

pub(crate) mod lab {
    #[deprecated]
    pub mod desk {
        pub use lyncpin_lab::pbx_control::PbxControl as Desk;
    }

    pub(crate) mod lines {
        #[deprecated]
        pub use lyncpin_lab::lines::ControlClient as Asker;
    }

    #[deprecated]
    pub mod office {
        pub use lyncpin_lab::accounts::line_of;
        pub use lyncpin_lab::load_generator::{
            Answer, CommandResult as Told, Counted, LoadGeneratorOptions as OfficeOptions,
            LoadGeneratorStatus as Standing, LoadMix as Crew, LoadResults as Worked, Request, RollCall, name_of, run,
        };
        pub use lyncpin_lab::workload::Asked;
    }

    pub(crate) mod pbx {
        #[deprecated]
        pub use lyncpin_lab::pbx::Occurrence as Happening;
    }

    pub(crate) mod users {
        #[deprecated]
        pub use lyncpin_lab::workload::CallFailure;
    }
}

pub(crate) mod machine {
    pub mod presence {
        pub use lyncpin_presence::machine::{CentreStatus, EndpointStates, LyncPresence, Origin};
        pub mod document {
            pub use lyncpin_presence::machine::document::{
                BATCH_TYPE, Batch, BatchAction, CATEGORIES_TYPE, CONTAINERS, Categories, Category, DOCUMENT_BYTES_MAX,
                DocumentError, ExpireType, FAULT_TYPE, Fault, Notification, PRESENCE, PUBLISH_TYPE, Part, Publication,
                Publish, RELATED_TYPE, RLMI_TYPE, ROAMING_SELF, ROAMING_SELF_TYPE, ResourceList, RoamingData, State,
                StateKind, SubscriptionResult, USER_STATE, WRONG_VERSION, WrongVersion, class_of, parts, related,
                roaming_list, roaming_list_types,
            };
        }
        pub mod pool {
            pub use lyncpin_presence::machine::pool::{
                Choice, Effect, Input, Pool, PoolEvent, PoolMemory, PoolRequest, Settings,
            };
        }
        pub mod rules {
            pub use lyncpin_presence::machine::rules::{
                CALL_TOKEN, Person, RULES_BYTES_MAX, Rules, UserState, UserType, read,
            };
        }
        pub mod sync {
            pub use lyncpin_presence::machine::sync::{Context, Effect, Input, Sync};
        }
    }

    pub mod trunk {
        pub use crate::trunk::machine::*;
    }

    pub mod user_import {
        pub use lyncpin_users::machine::UserImport;
    }

    #[deprecated]
    pub mod ask {
        pub use lyncpin_proto::machine::service_request::{LinkFailed, ServiceId as AskId};
    }

    pub(crate) mod link {
        #[deprecated]
        pub use lyncpin_proto::machine::link::{Heartbeat as Pulse, LinkRequest as Say, Received as Heard};
    }

    #[deprecated]
    pub mod outside {
        pub use lyncpin_proto::machine::out_of_dialog::{Outside, outside};
    }

    pub(crate) mod transaction {
        #[deprecated]
        pub use lyncpin_proto::machine::transaction::{OpenRequest as Open, ReplyPath as Way};
    }
}

pub(crate) mod store {
    #[deprecated]
    pub mod pair {
        pub use lyncpin_node::store::cluster_node::{
            ClusterNode as Pair, ClusterNodeError as PairError, FEATURE_LEVEL, Status, StatusSource as Voice,
        };
        pub use lyncpin_node::store::peers::PeerHandler as Ear;

        pub mod recovery {
            pub use lyncpin_node::store::cluster_node::recovery::{RecoverError, Survey, recover, survey};
        }
    }
}

pub(crate) mod trace {
    #[deprecated]
    pub use lyncpin_node::trace::Filter as Whom;
}
