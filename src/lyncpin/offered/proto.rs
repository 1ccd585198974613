//! The offered items of `lyncpin-proto`.

/// Configuration: a TOML file, parsed, checked and typed, with units in the names.
pub mod config {
    pub use lyncpin_proto::config::{
        ActiveDirectory, Admin, ApplicationSession, AstDb, Backup, CONFIG_BYTES_MAX, CallRecords, Calls, Checked,
        Cluster, ClusterTls, Config, Cti, CtiAddress, DIAL_RULES_MAX, DialChannel, DialPlan, DialRule, Direction,
        EXTENSION, Facts, HepAddress, History, Host, Invalid, Key, LINKS_MAX, Lab, LastGood, LdapAddress, Limits,
        Lines, ListenAddress, Log, LogFormat, LogLevel, Mail, MailSecurity, Network, Node, NotText, PROFILES_MAX, Pace,
        PeerName, PhonePage, PhoneSystem, PoolAddress, Presence, PresencePool, Problem, Profile, SAVE_AS_UTF8,
        SECRET_BYTES_MAX, Secret, SecretError, SecretSource, Security, Severity, SideEffect, Sip, TalkEvents, Teams,
        Text, Tls, TlsVersion, Trace, Transport, Trunk, TrunkCode, TrunkPeer, TrunkSide, UserEntry, Users, Voter,
        VoterRole, WithoutQuorum, check, create_private, examine, examine_users, in_every_code_page, load, pem,
        reference, sort, write_private,
    };

    pub use crate::offered::old_paths::config::*;
}

/// CSTA: the services and events of ECMA-269, as ECMA-323 spells them in XML.
pub mod csta {
    pub use lyncpin_proto::csta::{
        ATTRIBUTES_MAX, BODY_BYTES_MAX, CAUSES, CallInSnapshot, Capabilities, ConnectionId, ConnectionListItem,
        DEPTH_MAX, DeviceRef, Document, ED2, ED3, ED4, ED5, ED6, EVENTS, Event, EventBody, FORWARDING_TYPES, Failure,
        Features, ForwardItem, LCS, LocalState, MonitorObject, Namespace, Outcome, PartyInSnapshot, Payload,
        RedirectionRef, SERVICES, Service, XmlError, decode, encode, namespace,
    };
    pub mod tree {
        pub use lyncpin_proto::csta::tree::{Element, Tree, is_character, is_name};
    }
    pub mod writer {
        pub use lyncpin_proto::csta::writer::Writer;
    }
}

/// Identifiers used in every layer.
pub mod id {
    pub use lyncpin_proto::id::{Moment, SessionId};
}

/// Planted bugs, which test that the checkers find them; defined in the cluster crate.
pub mod mutant {
    #[cfg(feature = "mutants")]
    pub use lyncpin_cluster::mutant::VARIABLE;
    pub use lyncpin_cluster::mutant::{Mutant, mutant};
}

/// SIP messages as data (RFC 3261 §7, §19, §20, §25), byte for byte and without decisions.
pub mod sip {
    pub use lyncpin_proto::sip::{CSeq, Headers, Malformed, Message, NameAddr, StartLine, Uri, Via, reason_of};
    pub mod stream {
        pub use lyncpin_proto::sip::stream::{Frame, FrameError, Framer, Limits, StreamFault};
    }
}

/// Decisions as pure functions: from a state and an input to a new state and effects.
pub mod machine {
    pub use crate::offered::old_paths::machine::*;
    pub mod alone {
        pub use lyncpin_proto::machine::alone::{ALONE_AFTER_MS, LAST_RESORT, Mode};
    }
    pub mod call {
        pub use lyncpin_proto::machine::call::{CALLS_MAX, Call, Calls, PARTIES_MAX};
    }
    pub mod device {
        pub use lyncpin_proto::machine::device::{DeviceId, is_same_device, plain};
    }
    pub mod dial_plan {
        pub use lyncpin_proto::machine::dial_plan::{BadPattern, By, DialPlan, Rule, Translated};
    }
    pub mod dialog {
        pub use lyncpin_proto::machine::dialog::{
            ALLOW, CSTA_TYPE, DISPOSITION, Dialog, NotADialog, ROUTES_MAX, Refresh, SUPPORTED, UNDERSTOOD,
        };
    }
    pub mod dialog_kind {
        pub use lyncpin_proto::machine::dialog_kind::{DialogKind, VOICE_TAG};
    }
    pub mod directory {
        pub use lyncpin_proto::machine::directory::{
            Appearance, AppearanceRef, Directory, EntryFault, FIELD_BYTES_MAX, Fault, SharedStation, USERS_MAX,
            address_of_record, user_hash,
        };
    }
    pub mod effect {
        pub use lyncpin_proto::machine::effect::{Effect, EndReason, NextHop, Note};
    }
    pub mod input {
        pub use lyncpin_proto::machine::input::{FlowId, Input, Retire};
    }
    pub mod link {
        pub use lyncpin_proto::machine::link::{
            Beat, Effect, Heartbeat, Input, Jitter, Link, LinkRequest, LinkState, LinkTiming, LoginRefusal, OpenAsks,
            Received, ServiceKind, SystemStatus, Ticket, Trouble, Unreadable,
        };

        pub use crate::offered::old_paths::machine::link::*;
    }
    pub mod media {
        pub use lyncpin_proto::machine::media::{is_ignored, unreadable};
    }
    pub mod nearest {
        pub use lyncpin_proto::machine::nearest::nearest;
    }
    pub mod number {
        pub use lyncpin_proto::machine::number::{NumberError, Numbers};
    }
    pub mod order {
        pub use lyncpin_proto::machine::sort_order::{Order, Place};
    }
    pub mod out_of_dialog {
        pub use lyncpin_proto::machine::out_of_dialog::{NodeState, Outside, SESSIONS_ONLY, outside};
    }
    pub mod outbox {
        pub use lyncpin_proto::machine::outbox::{
            InFlight, Lane, Outbox, Outgoing, REST_TOTAL_MAX_MS, UNANSWERED_IN_A_ROW_MAX, UNANSWERED_MAX, WAITING_MAX,
        };
    }
    pub mod personal_phone {
        pub use lyncpin_proto::machine::personal_phone::{
            AnsweredElsewhere, Choice, DismissedCall, MISSED_MAX, MissedCall, PersonalPhone, PhoneAccount, PhoneSignIn,
        };
    }
    pub mod phone_book {
        pub use lyncpin_proto::machine::phone_book::{
            Contact, NamedPhone, NamesOfUsers, PhoneBook, Search, find_users, sort_key, uri_of_number,
        };
    }
    pub mod profile {
        pub use lyncpin_proto::machine::profile::{Profile, Switches};
    }
    pub mod reconcile {
        pub use lyncpin_proto::machine::reconcile::reconcile;
    }
    pub mod recovery {
        pub use lyncpin_proto::machine::recovery::Recovery;
    }
    pub mod refusal {
        pub use lyncpin_proto::machine::refusal::{Refusal, TryLater};
    }
    pub mod routing {
        pub use lyncpin_proto::machine::routing::{
            Accepted, Effect, Input, Location, NotRouted, Owner, QUEUED_MAX, Router, Sequence, SignInResult, SignIns,
            View, is_out_of_dialog,
        };
    }
    pub mod rules {
        pub use lyncpin_proto::machine::rules::{
            IDLE_EXPIRES_S, INFO_TIMEOUT_MS, OUT_OF_SERVICE_AFTER_MS, Rules, STATUS_GRACE_MS, T1_MS, T2_MS, TIMER_F_MS,
        };
    }
    pub mod selection {
        pub use lyncpin_proto::machine::selection::{LINKS_MAX, LinkCountRefused, Selection};
    }
    pub mod service_request {
        pub use lyncpin_proto::machine::service_request::{LinkFailed, ServiceId};
    }
    pub mod session {
        pub use lyncpin_proto::machine::session::{
            Asked, Batch, Context, MONITORS_MAX, Monitor, OpenQuestions, Pbx, Session, UNRECORDED_MAX, Unconfirmed,
            Waiting,
        };
    }
    pub mod session_timer {
        pub use lyncpin_proto::machine::session_timer::{Agreed, Asked, Refresher};
    }
    pub mod sign_in {
        pub use lyncpin_proto::machine::sign_in::{SignIn, refuse, sign_in, sign_in_as_chosen};
    }
    pub mod tel {
        pub use lyncpin_proto::machine::tel::{DIGITS_MAX, NumberError, TEXT_BYTES_MAX, Tel};
    }
    pub mod text_rows {
        pub use lyncpin_proto::machine::text_rows::TextRows;
    }
    pub mod transaction {
        pub use lyncpin_proto::machine::transaction::{
            ANSWERED_MAX, AnswerBody, Answered, AnsweredRing, OpenRequest, Order, RemoteCSeq, ReplyPath, client_branch,
            fingerprint, invite_key,
        };

        pub use crate::offered::old_paths::machine::transaction::*;
    }
    pub mod user_list {
        pub use lyncpin_proto::machine::user_list::{ListedUser, PERSON_CHARS_MAX, People, Person, Source};
        pub mod merge {
            pub use lyncpin_proto::machine::user_list::merge::{
                CONFLICTS_MAX, Conflict, Merged, SourceEntry, Unused, merge,
            };
        }
    }
}
