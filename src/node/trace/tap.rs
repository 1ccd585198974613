//! Receives each message from the actors and copies it to traces and the collector.

use std::collections::HashSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use lyncpin_core::people::user_index::address_of_record;
use lyncpin_cti::recording::Kind;
use lyncpin_protocol::csta;
use lyncpin_protocol::id::SessionId;
use lyncpin_protocol::sip::Message;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

use super::Ends;
use super::hep::Collector;
use super::mask::{masked_message, masked_xml, without_keys, without_secrets};
use super::recording::Intake;
use crate::clock::since_epoch;

/// Lines that can wait for one reader. Further ones are dropped and counted.
pub const TRACE_LINES_MAX: usize = 1_024;

/// The limit of running traces is reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{traces_max} traces run already; end one, or raise traces_max in [trace]")]
pub struct TooMany {
    pub traces_max: usize,
}

/// The traces and the collector of one node.
#[derive(Debug)]
pub struct Tap {
    /// Number of traces, recordings and collectors. While it is 0, nothing else is checked.
    listeners: AtomicUsize,
    traces: Mutex<Vec<Arc<Trace>>>,
    traces_max: usize,
    recording: Mutex<Option<Intake>>,
    collector: Option<Collector>,
    lost: AtomicU64,
}

#[derive(Debug)]
struct Trace {
    whom: Filter,
    shows_numbers: bool,
    lines: mpsc::Sender<(u64, Line)>,
    /// Lines dropped since the last one that was accepted.
    lost: AtomicU64,
}

impl Tap {
    pub fn new(traces_max: usize, collector: Option<Collector>) -> Self {
        let listeners = AtomicUsize::new(usize::from(collector.is_some()));
        Self {
            listeners,
            traces: Mutex::default(),
            traces_max,
            recording: Mutex::default(),
            collector,
            lost: AtomicU64::new(0),
        }
    }

    pub fn is_open(&self) -> bool {
        self.listeners.load(Ordering::Relaxed) != 0
    }

    /// Number of running traces.
    pub fn traces(&self) -> usize {
        self.lock().len()
    }

    /// Lines and copies that were dropped because a reader was too slow.
    pub fn lost(&self) -> u64 {
        self.lost.load(Ordering::Relaxed) + self.collector.as_ref().map_or(0, Collector::lost)
    }

    /// Traces `whom` for `length`, or until the result is dropped. `first` is the first line.
    pub fn begin(
        self: &Arc<Self>,
        whom: Filter,
        first: LineKind,
        shows_numbers: bool,
        length: Duration,
    ) -> Result<Tracing, TooMany> {
        let (lines, taken) = mpsc::channel(TRACE_LINES_MAX);
        let trace = Arc::new(Trace { whom, shows_numbers, lines, lost: AtomicU64::new(0) });
        let mut traces = self.lock();
        if traces.len() >= self.traces_max {
            return Err(TooMany { traces_max: self.traces_max });
        }
        traces.push(trace.clone());
        self.listeners.fetch_add(1, Ordering::Relaxed);
        drop(traces);
        let until = Instant::now() + length;
        let next = Some(Line { at_us: now_us(), kind: first });
        Ok(Tracing { tap: self.clone(), trace, taken, next, until, is_over: false })
    }

    /// False: another one is running.
    pub(super) fn begin_recording(&self, intake: Intake) -> bool {
        let mut recording = self.recording.lock();
        if recording.is_some() {
            return false;
        }
        *recording = Some(intake);
        self.listeners.fetch_add(1, Ordering::Relaxed);
        true
    }

    pub(super) fn end_recording(&self) {
        *self.recording.lock() = None;
        self.listeners.fetch_sub(1, Ordering::Relaxed);
    }

    /// Copies the bytes of a link. Returns whether it is being recorded.
    pub(crate) fn wire(&self, link: &str, kind: Kind, bytes: &[u8]) -> bool {
        if self.is_open()
            && let Some(intake) = self.recording.lock().as_mut().filter(|intake| intake.link == link)
        {
            intake.copy(kind, bytes);
            return true;
        }
        false
    }

    /// A SIP message was received.
    pub(crate) fn received(&self, ends: impl FnOnce() -> Ends, message: &Message) {
        if self.is_open() {
            self.sip(Direction::In, &ends(), message, &message.to_bytes());
        }
    }

    /// A SIP message is sent. Other data, such as the answer to a ping, is ignored.
    pub(crate) fn sent(&self, ends: impl FnOnce() -> Ends, bytes: &Bytes) {
        if self.is_open()
            && let Ok(message) = Message::parse(bytes)
        {
            self.sip(Direction::Out, &ends(), &message, bytes);
        }
    }

    fn sip(&self, direction: Direction, ends: &Ends, message: &Message, bytes: &Bytes) {
        let (at_us, bytes) = (now_us(), &without_secrets(bytes));
        if let Some(intake) = self.recording.lock().as_mut() {
            intake.copy(if direction == Direction::In { Kind::FromClient } else { Kind::ToClient }, bytes);
        }
        if let Some(collector) = &self.collector {
            collector.copy(at_us, direction, ends, message, bytes);
        }
        for trace in self.all() {
            if trace.whom.is_in(message) {
                let text = String::from_utf8_lossy(bytes);
                let text = if trace.shows_numbers { without_keys(&text) } else { masked_message(&text) };
                self.send_line(&trace, Line { at_us, kind: LineKind::of_sip(direction, ends, message, text) });
            }
        }
    }

    /// A session has started here. If it belongs to a trace, its messages on the link are traced, too.
    pub(crate) fn meets(&self, session: &SessionId, user: &str, device: &str) {
        if self.is_open() {
            for trace in self.all() {
                if trace.whom.has(user, device) {
                    trace.whom.meet(session.clone());
                }
            }
        }
    }

    /// A link sends a CSTA message for a session, or has received one. `describe`: its name and its XML.
    pub(crate) fn cti(
        &self,
        direction: Direction,
        link: &str,
        session: &SessionId,
        describe: impl FnOnce() -> (String, Vec<u8>),
    ) {
        if !self.is_open() {
            return;
        }
        let theirs: Vec<_> = self.all().into_iter().filter(|trace| trace.whom.has_session(session)).collect();
        if theirs.is_empty() {
            return;
        }
        let (at_us, (summary, xml)) = (now_us(), describe());
        for trace in theirs {
            let text = String::from_utf8_lossy(&xml);
            let text = if trace.shows_numbers { without_keys(&text) } else { masked_xml(&text) };
            let describe = LineKind::Cti { direction, link: link.to_owned(), summary: summary.clone(), text };
            self.send_line(&trace, Line { at_us, kind: describe });
        }
    }

    fn send_line(&self, trace: &Trace, line: Line) {
        let lost = trace.lost.swap(0, Ordering::Relaxed);
        if trace.lines.try_send((lost, line)).is_err() {
            trace.lost.fetch_add(lost + 1, Ordering::Relaxed);
            self.lost.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// A copy of the short list, so that no line is sent under the lock.
    fn all(&self) -> Vec<Arc<Trace>> {
        self.lock().clone()
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Arc<Trace>>> {
        self.traces.lock()
    }
}

/// A running trace. It ends when this is dropped.
#[derive(Debug)]
pub struct Tracing {
    tap: Arc<Tap>,
    trace: Arc<Trace>,
    taken: mpsc::Receiver<(u64, Line)>,
    /// The line that follows the number of lost lines.
    next: Option<Line>,
    until: Instant,
    is_over: bool,
}

impl Tracing {
    /// Returns the lines in order, [`LineKind::Ended`] last, and then `None`.
    pub async fn next(&mut self) -> Option<Line> {
        if let Some(line) = self.next.take() {
            return Some(line);
        }
        if self.is_over {
            return None;
        }
        match timeout_at(self.until, self.taken.recv()).await {
            Ok(Some((0, line))) => Some(line),
            Ok(Some((count, line))) => {
                let lost = Line { at_us: line.at_us, kind: LineKind::Lost { count } };
                self.next = Some(line);
                Some(lost)
            }
            Ok(None) | Err(_) => {
                self.is_over = true;
                let ended = Line { at_us: now_us(), kind: LineKind::Ended { why: "its time is over".to_owned() } };
                match self.trace.lost.swap(0, Ordering::Relaxed) {
                    0 => Some(ended),
                    count => {
                        self.next = Some(ended);
                        Some(Line { at_us: now_us(), kind: LineKind::Lost { count } })
                    }
                }
            }
        }
    }
}

impl Drop for Tracing {
    fn drop(&mut self) {
        self.tap.lock().retain(|trace| !Arc::ptr_eq(trace, &self.trace));
        self.tap.listeners.fetch_sub(1, Ordering::Relaxed);
    }
}

pub(super) fn now_us() -> u64 {
    u64::try_from(since_epoch().as_micros()).unwrap_or(u64::MAX)
}

/// Sessions of one trace. For further ones, messages on the link are not traced.
const SESSIONS_MAX: usize = 1_024;

/// Users by address, devices by name, and the sessions that belong to them.
#[derive(Debug, Default)]
pub struct Filter {
    /// `alice@contoso.com`, in lower case.
    pub users: Vec<String>,
    pub devices: Vec<String>,
    sessions: Mutex<HashSet<SessionId>>,
}

impl Filter {
    /// `users`: SIP addresses, with or without a scheme. Anything else is ignored.
    pub fn new(users: impl IntoIterator<Item = String>, devices: impl IntoIterator<Item = String>) -> Self {
        let mut users: Vec<String> = users.into_iter().filter_map(|user| address(&user)).collect();
        let mut devices: Vec<String> = devices.into_iter().collect();
        for list in [&mut users, &mut devices] {
            list.sort();
            list.dedup();
        }
        Self { users, devices, sessions: Mutex::default() }
    }

    /// Whether a session of this user on this device belongs to the trace.
    pub fn has(&self, user: &str, device: &str) -> bool {
        address(user).is_some_and(|user| self.users.contains(&user))
            || self.devices.iter().any(|candidate| candidate.eq_ignore_ascii_case(device))
    }

    /// Adds a session for which [`Self::has`] returned true.
    pub fn meet(&self, session: SessionId) {
        let mut sessions = self.sessions.lock();
        if sessions.len() < SESSIONS_MAX {
            sessions.insert(session);
        }
    }

    pub(super) fn has_session(&self, session: &SessionId) -> bool {
        self.sessions.lock().contains(session)
    }

    /// Whether a message is from or to one of the users. Both addresses stay the same throughout a dialog.
    pub(super) fn is_in(&self, message: &Message) -> bool {
        let headers = &message.headers;
        [headers.from(), headers.to()]
            .into_iter()
            .flatten()
            .any(|name| self.users.contains(&name.uri.address_of_record().to_ascii_lowercase()))
    }
}

fn address(user: &str) -> Option<String> {
    let (user, host) = address_of_record(user)?;
    Some(format!("{user}@{host}").to_ascii_lowercase())
}

/// One line, as `lyncpin ctl trace --json` prints it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    /// Microseconds since 1970.
    pub at_us: u64,
    #[serde(flatten)]
    pub kind: LineKind,
}

/// The direction, as seen from this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Direction {
    In,
    Out,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum LineKind {
    /// The first line: the traced users and devices.
    Begun {
        node: String,
        users: Vec<String>,
        devices: Vec<String>,
        /// Nodes that serve their sessions now. A message is shown by the node that has its connection and by
        /// the node that serves its session.
        served_by: Vec<String>,
        shows_numbers: bool,
        ends_in_s: u64,
    },
    /// A SIP message.
    Sip {
        #[serde(rename = "way")]
        direction: Direction,
        flow: u64,
        local: Option<SocketAddr>,
        peer: SocketAddr,
        is_secure: bool,
        /// `INFO MakeCall`, `200 OK to INFO`.
        summary: String,
        text: String,
    },
    /// A CSTA message to the PBX or from it.
    Cti {
        #[serde(rename = "way")]
        direction: Direction,
        link: String,
        /// `MakeCall`, `DeliveredEvent`.
        summary: String,
        text: String,
    },
    /// Number of lines that were lost, because they came faster than they were read.
    Lost { count: u64 },
    /// The last line.
    Ended { why: String },
}

impl LineKind {
    pub(super) fn of_sip(direction: Direction, ends: &Ends, message: &Message, text: String) -> Self {
        let Ends { flow, local, peer, is_secure } = *ends;
        Self::Sip { direction, flow, local, peer, is_secure, summary: summary(message), text }
    }
}

fn summary(message: &Message) -> String {
    let method = message.headers.cseq().map(|cseq| cseq.method).unwrap_or_default();
    let mut text = match (message.method(), message.status()) {
        (Some(method), _) => method.to_owned(),
        (None, status) => {
            let status = status.unwrap_or_default();
            format!("{status} {} to {method}", lyncpin_protocol::sip::reason_of(status))
        }
    };
    if !message.body.is_empty()
        && let Ok(document) = csta::decode(&message.body)
    {
        text = format!("{text} {}", document.payload.name());
    }
    text
}
