//! The offered items of the features.

/// Presence synchronisation of one node.
pub mod presence {
    pub use lyncpin_presence::{
        AskCentre, ConnectPool, LyncPresences, PoolState, PresenceState, RulesFile, Setup, State, check, run,
    };
    pub mod pool {
        pub use lyncpin_presence::pool::{PoolEvent, PoolMemory, PoolRequest, connect};
    }
}

/// The user list that all nodes share, and the phone book that is made from it.
pub mod users {
    pub use lyncpin_users::{
        Difference, FaultyUser, FileRead, Head, Imported, InUse, ListedEntry, OwnContacts, SourceTrouble, UserList,
        UserRefused,
    };
}

/// Calls between Lync's Mediation Servers and the phone systems, as one node carries them out.
pub mod trunk {
    pub use lyncpin_trunk::{
        Answer, Ask, BEGIN, Connect, Moved, Options, PREFIX, PeerMessage, PeerState, REQUESTS_MAX, Reading, Request,
        Setup, State, Trunk, TrunkState, connect, is_in_set_up, run,
    };
    pub mod machine {
        pub use lyncpin_trunk::machine::{
            AnsweredInLync, Begun, Call, Context, Effect, Input, Key, Note, Outgoing, Peers, Reason, Settings, Side,
            View, begins_call, id_of, key_of, key_replaced, probe, refusal, stray,
        };
        pub mod sdp {
            pub use lyncpin_trunk::machine::sdp::{
                Description, Origin, continue_origin, is_only_encrypted, rejection, remove_keys,
            };
        }
    }
}
