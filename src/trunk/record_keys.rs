//! The keys that encrypt the secrets in the records of calls. They are those of the settings, which the nodes exchange,
//! also at a site whose settings are in files.

use std::borrow::Cow;

use arc_swap::ArcSwap;
use lyncpin_admin::feature::Context;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_proto::config::files;
use lyncpin_proto::config::site::{KeyRing, SettingsFolder};
use tracing::{error, warn};

use super::Trunk;
use super::machine::Call;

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
