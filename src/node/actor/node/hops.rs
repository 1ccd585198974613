//! Front ends to which no connection leads, and the messages that wait for one.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Weak};
use std::time::Duration;

use actix::{Message, Recipient};
use bytes::Bytes;
use lyncpin_core::session::effect::NextHop;
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::id::SessionId;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

/// Messages that can wait for one connection to be opened.
const WAITING_MAX: usize = 4_096;
/// After a failed attempt, a front end is not tried again for this long, even if many sessions need it.
const RETRY_AFTER_MS: u64 = 1_000;

/// Notifies a session about its message or about a connection.
#[derive(Clone, Debug, PartialEq, Eq, Message)]
#[rtype(result = "()")]
pub enum DeliveryStatus {
    /// Sent over this flow. `cseq` as in [`Wanted`].
    Sent { cseq: Option<u32>, message: Bytes, flow: FlowId },
    /// Not sent. [`DeliveryStatus::Reachable`] follows when a connection is open.
    Undelivered { cseq: Option<u32>, message: Bytes },
    /// A request to this hop would now be delivered.
    Reachable,
}

/// A message of a session, and the address for its result.
pub struct Wanted {
    pub session: SessionId,
    /// The CSeq of our request. `None`: the message is an answer.
    pub cseq: Option<u32>,
    pub message: Bytes,
    pub inbox: Recipient<DeliveryStatus>,
    /// The session has another hop to try.
    pub has_next: bool,
}

/// Hops to which no flow leads.
#[derive(Default)]
pub struct Hops {
    connecting: Mutex<HashMap<NextHop, Connecting>>,
    pub front_ends: FrontEnds,
}

/// A hop to which no flow leads.
#[derive(Default)]
struct Connecting {
    /// The messages that wait while a connection is being opened. `None`: none is being opened.
    opening: Option<Vec<Wanted>>,
    /// No new attempt before this time.
    retry_at: Option<Instant>,
    /// Sessions whose message could not be sent.
    unserved: BTreeMap<SessionId, Recipient<DeliveryStatus>>,
}

impl Hops {
    fn lock(&self) -> MutexGuard<'_, HashMap<NextHop, Connecting>> {
        self.connecting.lock()
    }

    /// Queues a message until a connection is open. `Ok(true)`: the caller must open one. `Err`: no connection
    /// is opened now, and the message is returned.
    pub(crate) fn wait(&self, hop: &NextHop, wanted: Wanted) -> Result<bool, Wanted> {
        let mut hops = self.lock();
        let connecting = hops.entry(hop.clone()).or_default();
        match &mut connecting.opening {
            Some(waiting) if waiting.len() < WAITING_MAX => waiting.push(wanted),
            Some(_) => return Err(wanted),
            None if connecting.retry_at.is_some_and(|until| Instant::now() < until) => return Err(wanted),
            None => {
                connecting.opening = Some(vec![wanted]);
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Ends an attempt to open a connection. Returns the messages that waited for it.
    pub(crate) fn opened(&self, hop: &NextHop, is_open: bool) -> Vec<Wanted> {
        let mut hops = self.lock();
        let Some(connecting) = hops.get_mut(hop) else { return Vec::new() };
        connecting.retry_at = (!is_open).then(|| Instant::now() + Duration::from_millis(RETRY_AFTER_MS));
        connecting.opening.take().unwrap_or_default()
    }

    /// No node can send this session's message to the hop. [`Hops::served`] returns its inbox when the hop is
    /// reachable.
    pub(crate) fn unserved(&self, hop: &NextHop, session: SessionId, inbox: Recipient<DeliveryStatus>) {
        self.lock().entry(hop.clone()).or_default().unserved.insert(session, inbox);
    }

    /// The hop is reachable. Returns the sessions to notify.
    pub(crate) fn served(&self, hop: &NextHop) -> Vec<Recipient<DeliveryStatus>> {
        let mut hops = self.lock();
        let Some(connecting) = hops.get_mut(hop) else { return Vec::new() };
        let unserved = std::mem::take(&mut connecting.unserved).into_values().collect();
        if connecting.opening.is_none() {
            hops.remove(hop);
        }
        unserved
    }
}

/// After a takeover, a front end usually connects again within this time.
const REPORT_AFTER: Duration = Duration::from_secs(3);
/// Sessions that test one front end. A single one may belong to a client that has gone.
const TESTERS_MAX: usize = 8;

/// This node's observations of the Lync front ends: their requests, and whether events reach them.
#[derive(Default)]
pub struct FrontEnds {
    /// The INFO requests that have arrived over the network. Health checks and the phone page send none there.
    pub requests: AtomicU64,
    /// By host and port: since when events wait. Each session with such an event holds the value.
    unreached: Mutex<BTreeMap<(String, u16), Weak<Instant>>>,
    tests: Mutex<HashMap<NextHop, EventTest>>,
}

/// The progress of a test of whether one front end accepts this node's requests.
#[derive(Clone, Copy, Default)]
pub struct EventTest {
    /// The sessions that have sent a request.
    pub testers: usize,
    /// The lowest final status of their answers.
    pub status: Option<u16>,
}

impl FrontEnds {
    /// An event for this front end cannot be sent. That is reported until the result is dropped.
    pub(crate) fn report_unreached(&self, hop: NextHop) -> Arc<Instant> {
        let mut unreached = self.unreached.lock();
        unreached.retain(|_, since| since.strong_count() > 0);
        let entry = unreached.entry((hop.host, hop.port)).or_default();
        let since = entry.upgrade().unwrap_or_else(|| Arc::new(Instant::now()));
        *entry = Arc::downgrade(&since);
        since
    }

    /// The host and port of each front end whose events wait, and the number of its sessions with such events.
    pub fn unreached(&self) -> Vec<((String, u16), usize)> {
        let unreached = self.unreached.lock();
        let mut lasting = Vec::new();
        for (front_end, since) in unreached.iter() {
            // The upgraded reference is dropped here, so that it does not count as a session.
            let has_lasted = since.upgrade().is_some_and(|since| since.elapsed() > REPORT_AFTER);
            if has_lasted {
                lasting.push((front_end.clone(), since.strong_count()));
            }
        }
        lasting
    }

    /// The next sessions of these front ends that move to this node send a keep-alive at once.
    pub fn begin_tests(&self, hops: Vec<NextHop>) {
        *self.tests.lock() = hops.into_iter().map(|hop| (hop, EventTest::default())).collect();
    }

    /// Whether a session with this next hop must test it.
    pub(crate) fn add_tester(&self, hop: impl FnOnce() -> NextHop) -> bool {
        let mut tests = self.tests.lock();
        if tests.is_empty() {
            return false;
        }
        let Some(test) = tests.get_mut(&hop()) else { return false };
        if test.testers >= TESTERS_MAX {
            return false;
        }
        test.testers += 1;
        true
    }

    pub(crate) fn record_answer(&self, hop: &NextHop, status: u16) {
        if let Some(test) = self.tests.lock().get_mut(hop) {
            test.status = Some(test.status.unwrap_or(status).min(status));
        }
    }

    pub fn tests(&self) -> HashMap<NextHop, EventTest> {
        self.tests.lock().clone()
    }
}

#[cfg(test)]
mod tests {
    use actix::{Actor, Addr, Context, Handler};

    use super::*;

    struct Receiver;

    impl Actor for Receiver {
        type Context = Context<Self>;
    }

    impl Handler<DeliveryStatus> for Receiver {
        type Result = ();

        fn handle(&mut self, _: DeliveryStatus, _: &mut Self::Context) {}
    }

    fn wanted(receiver: &Addr<Receiver>, n: u32) -> Wanted {
        let session = SessionId::new(format!("{n:016x}"));
        let (message, inbox) = (Bytes::from_static(b"INFO"), receiver.clone().recipient());
        Wanted { session, cseq: Some(n), message, inbox, has_next: false }
    }

    #[actix_rt::test]
    async fn one_connection_is_opened_for_all_and_none_for_a_while_after_it_failed() {
        tokio::time::pause();
        let hops = Hops::default();
        let receiver = Receiver.start();
        let hop = NextHop { host: "fe01.contoso.com".to_owned(), port: 5061, secure: true };
        assert!(hops.wait(&hop, wanted(&receiver, 1)).is_ok_and(|is_first| is_first));
        assert!(hops.wait(&hop, wanted(&receiver, 2)).is_ok_and(|is_first| !is_first));
        let failed = hops.opened(&hop, false);
        assert_eq!(failed.iter().filter_map(|wanted| wanted.cseq).collect::<Vec<_>>(), [1, 2]);
        assert!(
            hops.wait(&hop, wanted(&receiver, 3)).is_err_and(|wanted| wanted.cseq == Some(3)),
            "it was tried a moment ago"
        );
        tokio::time::advance(Duration::from_millis(RETRY_AFTER_MS)).await;
        assert!(hops.wait(&hop, wanted(&receiver, 4)).is_ok_and(|is_first| is_first));
    }

    #[actix_rt::test]
    async fn unserved_sessions_are_notified_once() {
        let hops = Hops::default();
        let receiver = Receiver.start();
        let hop = NextHop { host: "fe01.contoso.com".to_owned(), port: 5061, secure: true };
        for n in [1, 2, 2] {
            let Wanted { session, inbox, .. } = wanted(&receiver, n);
            hops.unserved(&hop, session, inbox);
        }
        assert_eq!(hops.served(&hop).len(), 2);
        assert!(hops.served(&hop).is_empty());
        assert!(hops.lock().is_empty(), "a hop that can be reached needs no memory");
    }
}
