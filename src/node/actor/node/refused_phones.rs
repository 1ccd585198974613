//! The sessions of this node whose phone system refuses to monitor their phone.

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};

use lyncpin_proto::csta::Failure;
use lyncpin_proto::machine::session::Session;
use parking_lot::Mutex;

/// A user who is signed in and cannot telephone.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RefusedPhone {
    pub user: String,
    pub device: String,
    pub link: String,
    /// Without the phone's number: "does not exist at pbx1".
    pub cause: String,
}

impl RefusedPhone {
    pub fn of(session: &Session) -> Option<Self> {
        let (failure, link) = (session.monitor_refusal.as_ref()?, session.link.clone());
        // An unplugged phone is normal, and its client shows it.
        if **failure == Failure::device_out_of_service() {
            return None;
        }
        let cause = match failure.means_no_such_device() {
            true => format!("does not exist at {link}"),
            false => format!("is refused by {link} ({})", failure.value().unwrap_or(failure.group())),
        };
        Some(Self { user: session.appearance.sip.clone(), device: session.appearance.device.clone(), link, cause })
    }

    /// "phone 5107 does not exist at pbx1"
    pub fn problem(&self) -> String {
        format!("phone {} {}", self.device, self.cause)
    }
}

/// An entry lasts as long as its session's actor holds it. So the number of sessions bounds the list.
#[derive(Debug, Default)]
pub struct RefusedPhones(Mutex<Vec<Weak<RefusedPhone>>>);

impl RefusedPhones {
    #[must_use = "dropping it removes the entry"]
    pub(crate) fn add(&self, phone: RefusedPhone) -> Arc<RefusedPhone> {
        let (phone, mut all) = (Arc::new(phone), self.0.lock());
        if all.len() == all.capacity() {
            all.retain(|entry| entry.strong_count() > 0);
        }
        all.push(Arc::downgrade(&phone));
        phone
    }

    pub fn all(&self) -> BTreeSet<Arc<RefusedPhone>> {
        self.0.lock().iter().filter_map(Weak::upgrade).collect()
    }
}
