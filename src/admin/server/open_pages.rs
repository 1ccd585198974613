//! The admin pages and phone pages that follow this process. A rehearsal expects them at the other node.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

const STREAMS: [&str; 2] = ["/api/v1/events", "/api/v1/phone/events"];

/// With the number of their streams. The listeners outlast a gateway, so there is one table for the process.
static OPEN: Mutex<BTreeMap<Page, usize>> = Mutex::new(BTreeMap::new());

/// The pages of one computer at one listener.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Page {
    pub client: IpAddr,
    pub listener: SocketAddr,
}

/// Counts as open until it is dropped.
pub(super) struct OpenPage(Page);

impl OpenPage {
    pub fn is_stream(path: &str) -> bool {
        STREAMS.contains(&path)
    }

    pub fn new(client: IpAddr, listener: SocketAddr) -> Self {
        let listener = SocketAddr::new(listener.ip().to_canonical(), listener.port());
        let page = Page { client: client.to_canonical(), listener };
        *OPEN.lock().entry(page).or_default() += 1;
        Self(page)
    }
}

impl Drop for OpenPage {
    fn drop(&mut self) {
        let mut open = OPEN.lock();
        match open.get_mut(&self.0) {
            Some(count) if *count > 1 => *count -= 1,
            _ => drop(open.remove(&self.0)),
        }
    }
}

pub fn open_pages() -> BTreeSet<Page> {
    OPEN.lock().keys().copied().collect()
}
