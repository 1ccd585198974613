//! The record of a call, the keys of its secrets, and how the takeover and a lone node read it.

use std::borrow::Cow;

use arc_swap::ArcSwap;
use lyncpin_config::files;
use lyncpin_config::site::{KeyRing, SettingsFolder};
use lyncpin_http::feature::Context;
use lyncpin_node::actor::node::call_service::{CallReader, CallStage};
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::{RecordBody, part_of, rewrite};
use tracing::{error, warn};

use super::Trunk;
use super::machine::Call;

impl RecordBody for Call {
    const KIND: u8 = RecordType::TrunkCall as u8;
}

pub const CALL_READER: CallReader = CallReader {
    stage: |record| part_of::<Call, Call>(record).map(|call| stage(&call)),
    continues_alone: |record| part_of::<Call, Call>(record).is_ok_and(|call| call.is_emergency_in_set_up()),
    move_times: rewrite::move_times::<Call>,
};

fn stage(call: &Call) -> CallStage {
    if call.has_ended() {
        CallStage::Ended
    } else if call.is_young() {
        CallStage::Young
    } else {
        CallStage::Up
    }
}

// The keys that encrypt the secrets in the records of calls. They are those of the settings, which the nodes exchange,
// also at a site whose settings are in files.

/// The feature level from which on the secrets are encrypted. A release of a lower level would continue the call without
/// its media keys.
const SEALED_SINCE: u32 = 5;

pub(crate) struct RecordKeys {
    folder: SettingsFolder,
    keys: ArcSwap<KeyRing>,
    /// `None`: this is a single node.
    voter: Option<ClusterNode>,
}

impl RecordKeys {
    /// `None`: this node writes no files.
    pub fn read(context: &Context<'_>) -> Option<Self> {
        let folder = SettingsFolder::of(context.data_dir()?);
        let reader = folder.clone();
        let keys = files::attempt(&folder.keys_path(), files::WRITE_TIMEOUT, move |_| reader.keys_or_new());
        let keys = keys.unwrap_or_else(|reason| {
            error!(
                %reason,
                "no key can be stored in [node] data_dir, so a takeover can end encrypted calls; correct that, and restart"
            );
            KeyRing::default()
        });
        Some(Self { folder, keys: ArcSwap::from_pointee(keys), voter: context.voter.cloned() })
    }

    /// The other node's key may have arrived since the last reading.
    fn read_again(&self) -> KeyRing {
        let reader = self.folder.clone();
        let read = files::attempt(&self.folder.keys_path(), files::READ_TIMEOUT, move |_| Ok(reader.keys()));
        let mut keys = KeyRing::clone(&self.keys.load());
        keys.add(read.unwrap_or_default());
        self.keys.store(keys.clone().into());
        keys
    }
}

impl Trunk {
    /// The form in which a call is committed.
    pub(super) fn record_of<'c>(&self, call: &'c Call) -> Cow<'c, Call> {
        match &self.record_keys {
            Some(RecordKeys { keys, voter, .. }) if voter.as_ref().is_none_or(|voter| voter.allows(SEALED_SINCE)) => {
                Cow::Owned(call.clone().sealed(&keys.load()))
            }
            _ => Cow::Borrowed(call),
        }
    }

    /// The call that continues from this record. Without the key it still passes requests on, such as its BYE.
    pub(super) fn call_from(&self, mut record: Call) -> Call {
        let keys = self.record_keys.as_ref();
        if !keys.is_none_or(|own| record.unseal(&own.keys.load()) || record.unseal(&own.read_again())) {
            warn!(
                call = record.id(),
                "this node lacks the key of a call's record; the call continues without its media keys"
            );
        }
        record.drop_secrets();
        record
    }
}
