//! The phones that a user may not control in Lync, although the user list has the entry.
//!
//! The register of people decides, and stores the result here. Sign-ins and starting sessions only look it up.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::session::Session;
use lyncpin_proto::machine::transaction::fingerprint;

use super::Node;
use super::recent_attempts::is_own_client;
use crate::store::kinds::RecordType;

/// The reason in the list of refused sign-ins.
pub const REASON: &str = "phone_has_new_person";
/// Advice for the administrator.
pub const REMEDY: &str = "answer the question about this user under Users, or run `lyncpin users questions`. If you \
    have answered that this user has left, remove the user's row at its source, or undo the answer";

/// The phones from which one user is barred.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Bar {
    /// The user may have a successor, or the user's record is unreadable.
    AllPhones,
    /// These phones, by [`Appearance::phone_hash`], have gained a person.
    Phones(BTreeSet<u64>),
}

/// The key of an address's record in the register. It has a hash, because an address may be longer than a key.
pub fn register_key(address: &Address) -> Arc<str> {
    format!("{}{:016x}", RecordType::AddressRecord.prefix(), fingerprint(address.as_str().as_bytes())).into()
}

/// The barred phones of each user, by [`register_key`], because the address of an unreadable record is unknown.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct BarredPhones(pub BTreeMap<Arc<str>, Bar>);

impl BarredPhones {
    /// The phones that are barred at this node now.
    pub fn load(node: &Node) -> Arc<Self> {
        node.refusals.barred.lock().clone()
    }

    pub fn store(self, node: &Node) {
        *node.refusals.barred.lock() = Arc::new(self);
    }

    /// The bar on any phone of this user.
    pub fn bar_of(&self, user: &str) -> Option<&Bar> {
        if self.0.is_empty() {
            return None;
        }
        self.0.get(&register_key(&Address::of(user)))
    }

    /// The bar that keeps the user of this entry from its phone.
    pub fn bar_on(&self, phone: &Appearance) -> Option<&Bar> {
        let bar = self.bar_of(&phone.sip)?;
        let applies = match bar {
            Bar::AllPhones => true,
            Bar::Phones(hashes) => {
                hashes.contains(&phone.phone_hash()) || hashes.contains(&phone.without_phone().phone_hash())
            }
        };
        applies.then_some(bar)
    }

    /// Whether this session may not run.
    pub fn bars(&self, session: &Session) -> bool {
        is_lync_session(session) && self.bar_on(&session.appearance).is_some()
    }
}

/// False for a watch, which keeps the phone's calls, and for the node's own clients, whose features check the access.
pub fn is_lync_session(session: &Session) -> bool {
    !session.is_watch() && !is_own_client(&session.dialog.user_agent)
}
