//! The admin pages and phone pages that follow this process. A failover test expects them at the other node.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};

use axum::http::uri::Authority;
use axum::http::{Request, header};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

const STREAMS: [&str; 2] = ["/api/v1/events", "/api/v1/phone/events"];

/// With the number of their streams. The listeners outlast a gateway, so there is one table for the process.
static OPEN: Mutex<BTreeMap<Page, usize>> = Mutex::new(BTreeMap::new());

/// The pages of one computer at one listener.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Page {
    pub client: IpAddr,
    pub listener: SocketAddr,
    /// The name or address under which the browser has opened them.
    #[serde(default)]
    pub host: String,
}

impl Page {
    /// `None`: the request does not ask for the events of a page.
    pub(super) fn asking<B>(request: &Request<B>, client: IpAddr, listener: SocketAddr) -> Option<Self> {
        if !STREAMS.contains(&request.uri().path()) {
            return None;
        }
        let authority = Authority::try_from(request.headers().get(header::HOST)?.as_bytes()).ok()?;
        Some(Self {
            client: client.to_canonical(),
            listener: SocketAddr::new(listener.ip().to_canonical(), listener.port()),
            host: authority.host().trim_matches(['[', ']']).to_owned(),
        })
    }
}

/// Counts as open until it is dropped.
pub(super) struct OpenPage(Page);

impl OpenPage {
    pub fn new(page: Page) -> Self {
        *OPEN.lock().entry(page.clone()).or_default() += 1;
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
    OPEN.lock().keys().cloned().collect()
}
