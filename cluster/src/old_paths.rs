//! The public paths of version 0.1.0 whose items have moved or have another name. Each `use` names the present path.
//!
//! A module that still exists re-exports the one of its name here, and any such item that it uses itself.
//! `CHANGELOG.md` lists the items that are gone.

pub(crate) mod envelope {
    #[deprecated]
    pub use crate::envelope::decode_partial as glimpse;
}

#[deprecated]
pub mod image {
    pub use crate::snapshot_format::{CHUNK_BYTES, SnapshotDecoder as Assembly, SnapshotImage as Image};
    pub use crate::snapshot_store::SnapshotStore as Shelf;
}

pub(crate) mod log {
    #[deprecated]
    pub use crate::log::DiskSnapshots as DiskShelf;

    pub(crate) mod disk {
        #[deprecated]
        pub use crate::log::disk::Visitor as See;
    }

    pub(crate) mod identity {
        #[deprecated]
        pub use crate::log::store_folder::{
            create, discard, feature_level, give_up, given_up, keep_feature_level, open, set_aside, take_place,
        };
    }
}

pub(crate) mod membership {
    #[deprecated]
    pub use crate::membership::node_number as seat;
}

pub(crate) mod node {
    #[deprecated]
    pub use crate::node::LocalNode as Life;

    #[deprecated]
    pub mod guardian {
        pub use crate::node::failure_detector::watch;
    }
}

#[deprecated]
pub mod parcel {
    pub use crate::snapshot_transfer::{ChunkSource as Chunks, SnapshotTransfer as Parcel};
}

#[deprecated]
pub mod standing {
    pub use crate::lease::Lease as Contact;
}
