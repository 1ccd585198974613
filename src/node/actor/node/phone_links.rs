//! The link at which this node monitors each phone, if its phone system has several. All sessions of a phone and its
//! standby use that link, so that they share one monitor.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;

/// A session uses a link while it keeps this.
pub(crate) type LinkUse = Arc<()>;

/// By the hash of the phone. A link is named by its position in the configuration.
#[derive(Default)]
pub(crate) struct PhoneLinks(Mutex<HashMap<u64, Place>>);

struct Place {
    link: usize,
    sessions: Weak<()>,
    /// It stays set, because the sessions of a failed node look for their standby monitors after its last renewal.
    has_standby: bool,
}

impl PhoneLinks {
    pub fn add_session(&self, phone: u64, link: usize) -> LinkUse {
        self.change(phone, link, |place| {
            let shared = place.sessions.upgrade().unwrap_or_default();
            place.sessions = Arc::downgrade(&shared);
            shared
        })
    }

    pub fn add_standby(&self, phone: u64, link: usize) {
        self.change(phone, link, |place| place.has_standby = true);
    }

    /// The link that the phone has used last. Its monitor may have ended.
    pub fn last(&self, phone: u64) -> Option<usize> {
        self.find(phone, |_| true)
    }

    pub fn in_use(&self, phone: u64) -> Option<usize> {
        self.find(phone, |place| place.has_standby || place.sessions.strong_count() > 0)
    }

    pub fn of_standby(&self, phone: u64) -> Option<usize> {
        self.find(phone, |place| place.has_standby)
    }

    fn find(&self, phone: u64, is_meant: impl Fn(&Place) -> bool) -> Option<usize> {
        let places = self.0.lock();
        let place = places.get(&phone)?;
        is_meant(place).then_some(place.link)
    }

    fn change<T>(&self, phone: u64, link: usize, change: impl FnOnce(&mut Place) -> T) -> T {
        let unused = || Place { link, sessions: Weak::new(), has_standby: false };
        let mut places = self.0.lock();
        let place = places.entry(phone).or_insert_with(unused);
        if place.link != link {
            *place = unused();
        }
        change(place)
    }
}
