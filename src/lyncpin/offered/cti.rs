//! The offered items of `lyncpin-cti`.

/// CTI links: the drivers for phone systems.
pub mod cti {
    pub use lyncpin_cti::{
        BoxedStream, ByteStream, Connecting, Connector, CtiAddress, Driver, EncodeError, LinkBroken, LinkFailed,
        Output, PhoneSystem, Registration, ServiceId, UNREADABLE_IN_A_ROW_MAX,
    };

    pub use crate::offered::old_paths::cti::*;
    /// A glob imports only the functions, because the modules with these names take precedence.
    mod functions {
        pub use lyncpin_cti::{connector, driver};
    }
    pub use self::functions::*;

    pub mod asterisk {
        pub use lyncpin_cti::asterisk::{AsteriskDriver, SYSTEM};
        pub mod block {
            pub use lyncpin_cti::asterisk::block::{Action, BLOCK_BYTES_MAX, Block, BlockError, BlockReader};
        }
    }
    pub mod centre {
        pub use lyncpin_cti::centre::{CentreAccount, CentreAsk, CentreBoard, CentreFault, CentreReport, Phone};
    }
    pub mod connector {
        pub use lyncpin_cti::connector::{BoxedStream, ByteStream, Connecting, Connector};
    }
    pub mod csta {
        pub use lyncpin_cti::csta::{CstaDriver, SYSTEM};
        pub mod app_session {
            pub use lyncpin_cti::csta::app_session::{AVAYA, AppSession, LoginInfo, NAMESPACE, read, write};
        }
        pub mod frame {
            pub use lyncpin_cti::csta::frame::{
                EVENT_ID, FRAME_BYTES_MAX, Frame, FrameError, FrameReader, HEADER_BYTES, REQUEST_ID_MAX,
                REQUEST_ID_MIN, TooLong, encode,
            };
        }
        pub mod invoke {
            pub use lyncpin_cti::csta::invoke::{InvokeTable, NoInvokeId, QUARANTINE_MS};
        }
    }
    pub mod dmcc {
        pub use lyncpin_cti::dmcc::{DmccDriver, SYSTEM};

        pub use crate::offered::old_paths::cti::dmcc::*;
    }
    pub mod driver {
        pub use lyncpin_cti::driver::{Driver, EncodeError, LinkBroken, Output, UNREADABLE_IN_A_ROW_MAX};

        pub use crate::offered::old_paths::cti::driver::*;
    }
    pub mod icws {
        pub use lyncpin_cti::icws::{Accounts, AccountsError, HttpConnector, IcwsDriver, Refusal, SYSTEM};
        pub mod sse {
            pub use lyncpin_cti::icws::sse::{EVENT_BYTES_MAX, Event, EventReader, TooLong};
        }
        pub mod wire {
            pub use lyncpin_cti::icws::wire::{
                Arrival, LINE_BYTES_MAX, LineError, LineReader, Method, Reply, Request, What, segment, written,
            };
        }
    }
}
