//! The admin pages and phone pages that follow this process, and the addresses that have used the phone page lately.
//! A failover test expects the pages at the other node, and a change of the settings must not exclude the addresses.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::{IpAddr, SocketAddr};
use std::time::{Duration, Instant};

use axum::http::uri::Authority;
use axum::http::{Request, header};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

const STREAMS: [&str; 2] = ["/api/v1/events", "/api/v1/phone/events"];

/// With the number of their streams. The listeners outlast a gateway, so there is one table for the process.
static OPEN: Mutex<BTreeMap<Page, usize>> = Mutex::new(BTreeMap::new());

/// The latest first.
static VISITORS: Mutex<VecDeque<(IpAddr, Instant)>> = Mutex::new(VecDeque::new());
const VISITORS_MAX: usize = 64;
/// An open page sends no request while it is idle, and settings are often changed at night.
const VISITORS_KEPT: Duration = Duration::from_secs(24 * 3_600);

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

pub fn note_visitor(address: IpAddr) {
    let mut all = VISITORS.lock();
    all.retain(|(known, _)| *known != address);
    all.truncate(VISITORS_MAX - 1);
    all.push_front((address, Instant::now()));
}

pub fn visitors() -> Vec<IpAddr> {
    VISITORS.lock().iter().filter(|(_, at)| at.elapsed() < VISITORS_KEPT).map(|(address, _)| *address).collect()
}
