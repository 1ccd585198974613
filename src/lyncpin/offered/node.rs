//! The offered items of `lyncpin-node`.

/// The time since 1970.
pub mod clock {
    pub use lyncpin_node::clock::{Clock, now_ms, seconds_until, utc};
}

/// Tasks and random numbers for the actors.
pub mod runtime {
    pub use lyncpin_node::runtime::{blocking, random, spawn};
}

/// The history of one node: what happened, and figures for graphs.
pub mod history {
    pub use lyncpin_node::history::{Entry, Figure, History, Kind, Point, Query, Span, now_ms};
}

/// Log lines on standard error: text, or one JSON object a line.
pub mod logging {
    pub use lyncpin_node::logging::{AUDIT, BadFilter, Filter, filter, start};
}

/// Typed records in the cluster's store.
pub mod store {
    pub use lyncpin_node::store::{
        Change, Claims, Command, Commit, CommitError, CommitRefused, EnvelopeError, FencedStore, Incarnation, Loaded,
        Member, MemoryStore, Notice, Parts, Pending, Record, RecordBody, Records, Refusal, Reply, Unknown, Unreadable,
        Watch, Watched, part_of,
    };

    pub use crate::offered::old_paths::store::*;
    pub mod cluster_node {
        pub use lyncpin_node::store::cluster_node::{
            ClusterNode, ClusterNodeError, FEATURE_LEVEL, SEND_TIMEOUT_MS, Status, StatusSource,
        };
        pub mod certificates {
            pub use lyncpin_node::store::cluster_node::certificates::check;
        }
        pub mod exit_watch {
            pub use lyncpin_node::store::cluster_node::exit_watch::ExitNotice;
        }
        pub mod recovery {
            pub use lyncpin_node::store::cluster_node::recovery::{RecoverError, Survey, recover, survey};
        }
    }
    pub mod lone_store {
        pub use lyncpin_node::store::lone_store::LoneStore;
    }
    pub mod pair_clock {
        pub use lyncpin_node::store::pair_clock::{Compared, PairClock, Reading};
    }
    pub mod peers {
        pub use lyncpin_node::store::peers::{PeerHandler, Peers};
    }
    pub mod site {
        pub use lyncpin_node::store::site::{Edit, EditError, SITE};
    }
    pub mod voter {
        pub use lyncpin_node::store::voter::LocalVoter;
    }
}

/// Supervision by OTP's rules for any child: an actor, a task or another supervisor.
pub mod supervision {
    pub mod child {
        pub use lyncpin_node::supervision::child::{ChildHandle, Exit, Order, ProbeReply, Starter, StopSignal};
    }
    pub mod dynamic {
        pub use lyncpin_node::supervision::dynamic::{
            DynamicEvent, DynamicSupervisor, Executor, Key, NotStarted, Plan,
        };
    }
    pub mod intensity {
        pub use lyncpin_node::supervision::intensity::{Backoff, Intensity, Window};
    }
    pub mod poison {
        pub use lyncpin_node::supervision::poison::Poison;
    }
    pub mod running {
        pub use lyncpin_node::supervision::running::RunningSupervisor;
    }
    pub mod spec {
        pub use lyncpin_node::supervision::spec::{ChildSpec, Restart, StartFailed};
    }
    pub mod supervisor {
        pub use lyncpin_node::supervision::supervisor::{
            Ended, Strategy, Supervisor, SupervisorEvent, SupervisorNotStarted,
        };
    }
}

/// Counters under stable names, for metrics and the admin API.
pub mod telemetry {
    pub use lyncpin_node::counters::Counters;
}

/// Traces: shows one user's SIP and CSTA messages to an administrator, and copies all SIP messages to a collector.
pub mod trace {
    pub use lyncpin_node::trace::{
        Capture, Collector, Ends, Filter, Line, TRACE_LINES_MAX, Tap, TooMany, Tracing, Way, What, masked, masked_head,
        masked_xml, packet, strictly_masked, strictly_masked_head,
    };

    pub use crate::offered::old_paths::trace::*;
}

/// Byte streams: listening, connecting, TLS, and the check of peers.
pub mod transport {
    pub use lyncpin_node::transport::{
        Accepted, Announced, BadName, CertificateFacts, ClientCertificates, ClientPurpose, ClientTls, ClientTlsOptions,
        ConnectOptions, Connector, Copies, Counters, FileForm, KeptEngine, ListenOptions, Listener, NamePattern,
        Network, OpenFiles, Peer, RESERVE_MAX, Refused, Reloaded, RustlsEngine, Secured, Stream, TlsClient, TlsEngine,
        TlsError, TlsFiles, TlsOptions, TlsRefused, TlsVersion, are_short, chain, library_tls, poll_read_with,
        raise_limit, read_proxy_header, read_with, watch,
    };
}

/// A client for Remote Call Control over SIP: that of the phone page, and for tests, the lab and chaos, where it is as
/// strict as a real one.
pub mod client {
    pub use lyncpin_node::client::{
        Call, CallView, ConnectError, Direction, Entry, EventAnswer, FLOWS_MAX, FlowEnd, FlowId, FrontEnd,
        FrontEndOptions, History, Io, Missed, Operation, OperationResult, Party, Phase, Product, RccUser,
        RecentHistory, RefreshMethod, Refreshed, Reply, Secure, SignInError, SignedIn, Spread, StreamedHistory,
        Surprise, Tap, Unanswered, UserOptions, VIOLATIONS_MAX, Violation, What, is_for_now,
    };
}

/// Actors that execute the decisions of the state machines.
pub mod actor {
    pub use crate::offered::old_paths::actor::*;
    pub mod alone {
        pub use crate::offered::modes::Modes;
    }
    pub mod failover {
        pub mod handover {
            pub use lyncpin_node::actor::failover::handover::run;
        }
        pub mod successor {
            pub use lyncpin_node::actor::failover::successor::{prepare, take};
        }
        pub mod switchover {
            pub use lyncpin_node::actor::failover::switchover::{HandedOver, hand_over};
        }
        pub mod takeover {
            pub use lyncpin_node::actor::failover::takeover::{Stopped, run, take_over_soon};
        }
    }
    pub mod flow {
        pub use lyncpin_node::actor::flow::{FlowEnd, FlowOptions, run};

        pub use crate::offered::old_paths::actor::flow::*;
        pub mod connection {
            pub use lyncpin_node::actor::flow::connection::accept;
        }
        pub mod outbound {
            pub use lyncpin_node::actor::flow::outbound::{open_ahead, send};
        }
    }
    pub mod history_entries {
        pub use lyncpin_node::actor::history_entries::{length, of_session};
    }
    pub mod link {
        pub use lyncpin_node::actor::link::LinkActor;

        pub use crate::offered::old_paths::actor::link::*;
        pub mod features {
            pub use lyncpin_node::actor::link::features::FeatureProbe;
        }
        pub mod phone_probe {
            pub use lyncpin_node::actor::link::phone_probe::{PhoneProbe, Registered};
        }
    }
    pub mod messages {
        pub use lyncpin_node::actor::messages::{
            AskCentre, Bind, FromLink, HasCalls, Invoke, Lease, Prepare, Recovered, SessionNotice, StopForSwitchover,
            StopOutcome, Unbind,
        };
    }
    pub mod node {
        pub use lyncpin_node::actor::node::{Connect, NameOf, Node};
        pub mod dialog_services {
            pub use lyncpin_node::actor::node::dialog_services::{DialogRequest, DialogServices};
        }
        pub mod far_flows {
            pub use lyncpin_node::actor::node::far_flows::FarFlows;
        }
        pub mod flows {
            pub use lyncpin_node::actor::node::flows::{
                FlowHandle, FlowOptions, Flows, HEAD_TIMEOUT_MS, Outgoing, WAITING_BYTES_MAX,
            };
        }
        pub mod hops {
            pub use lyncpin_node::actor::node::hops::{DeliveryStatus, Hops, Wanted};
        }
        pub mod last_takeover {
            pub use lyncpin_node::actor::node::last_takeover::{LastTakeover, Takeover};
        }
        pub mod link_status {
            pub use lyncpin_node::actor::node::link_status::{AskStatus, DrainLink, LinkStatus, StartLink};
        }
        pub mod links {
            pub use lyncpin_node::actor::node::links::{LinkEntry, LinkMail, Links};
        }
        pub mod live_calls {
            pub use lyncpin_node::actor::node::live_calls::{CallsOfOne, LiveCalls};
        }
        pub mod refusals {
            pub use lyncpin_node::actor::node::refusals::{Refusals, RefusedSignIn, line_of};
        }
        pub mod routes {
            pub use lyncpin_node::actor::node::routes::{Entered, Routes, endpoint_key};
        }
        pub mod session_handle {
            pub use lyncpin_node::actor::node::session_handle::{
                Inbound, LastFlows, MAILBOX_MAX, MailboxPermit, NotTaken, RouteAgain, SessionHandle, SessionMail,
            };
        }
        pub mod takeovers {
            pub use lyncpin_node::actor::node::takeovers::{Lost, Takeovers};
        }
    }
    pub mod peers {
        pub use lyncpin_node::actor::peers::PeerReceiver;
    }
    pub mod personal_phone {
        pub use lyncpin_node::actor::personal_phone::{PREFIX, choice, follow_choices, key};
    }
    pub mod record {
        pub use lyncpin_node::actor::record::{PREFIX, claims, forget, key, write};
        pub mod resolve {
            pub use lyncpin_node::actor::record::resolve::{Expected, is_committed};
        }
    }
    pub mod router {
        pub use lyncpin_node::actor::router::{
            answer_481, answer_500, flow_closed, moved, moved_all, receive, refuse, respond, returned, send_to, start,
            step,
        };
        pub mod relay {
            #[allow(deprecated)]
            pub use lyncpin_node::actor::router::relay::{
                Offer, PeerMessage, PeerReply, Taking, ask_successor, bring_sign_in, flow_closed, relay_to,
                send_to_hop, supersede_elsewhere,
            };
        }
        pub mod sign_in {}
    }
    pub mod session {
        pub use lyncpin_node::actor::session::{MAILBOX_MAX, SessionActor, Supervised};

        pub use crate::offered::old_paths::actor::session::*;
        pub mod supervisor {
            pub use lyncpin_node::actor::session::supervisor::install;
        }
    }
    pub mod tasks {
        pub use lyncpin_node::actor::tasks::{has_panicked, spawn};
    }
}
