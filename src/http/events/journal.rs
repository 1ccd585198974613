//! Keeps the latest events and sends each to the current readers. Neither side waits for the other. A reader
//! that is too slow is dropped. It resumes with the id of its last event, or is notified that it missed some.

use std::collections::VecDeque;
use std::time::Duration;

use axum::body::Bytes;
use futures_util::Stream;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Notify, mpsc};
use tokio::time::timeout;

use super::Event;

/// Events, and their bytes, that are kept for readers that reconnect.
const RETAINED_MAX: usize = 1_024;
const RETAINED_BYTES_MAX: usize = 1024 * 1024;
/// Readers at the same time.
pub const READERS_MAX: usize = 64;
/// Events that can wait for one reader.
const WAITING_MAX: usize = 256;
/// After this time without an event, a comment is sent. A reader that receives nothing for three intervals has
/// lost the node.
pub const KEEP_ALIVE: Duration = Duration::from_secs(3);
/// A reader that has lost the stream reconnects after this time.
const RETRY_MS: u64 = 1_000;

/// Why a reader was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotRead {
    #[error("{READERS_MAX} readers follow this node already; close an unused page, or try again later")]
    Full,
    #[error("this node is stopping; ask the other one")]
    Closed,
}

pub struct Journal {
    inner: Mutex<Inner>,
    came: Notify,
}

struct Inner {
    /// Part of every event id. Changes when the node restarts, and when kept events are dropped.
    epoch: u64,
    /// The number of the next event. The first one has 1.
    next: u64,
    /// In the format of the stream, oldest first. The last one has number `next - 1`.
    retained: VecDeque<Bytes>,
    retained_bytes: usize,
    readers: Vec<mpsc::Sender<Bytes>>,
    is_closed: bool,
}

impl Inner {
    fn id(&self, number: u64) -> String {
        format!("{:x}-{number}", self.epoch)
    }

    /// The events after `last`. `None`: some of them are no longer kept, or the id is not one of ours.
    fn since(&self, last: &str) -> Option<Vec<Bytes>> {
        let (epoch, number) = last.trim().split_once('-')?;
        let (epoch, number) = (u64::from_str_radix(epoch, 16).ok()?, number.parse::<u64>().ok()?);
        let missed = usize::try_from(self.next.checked_sub(number.checked_add(1)?)?).ok()?;
        if epoch != self.epoch || missed > self.retained.len() {
            return None;
        }
        Some(self.retained.iter().skip(self.retained.len() - missed).cloned().collect())
    }
}

/// Encodes one event as text/event-stream.
fn frame(event: &Event, id: Option<&str>) -> Bytes {
    // Err: never, every field can be serialized. JSON contains no line breaks of its own.
    let data = serde_json::to_string(event).unwrap_or_default();
    let id = id.map(|id| format!("id: {id}\n")).unwrap_or_default();
    Bytes::from(format!("{id}event: {}\ndata: {data}\n\n", event.kind()))
}

impl Journal {
    /// `epoch`: a number that no former run of this node has used.
    pub(crate) fn new(epoch: u64) -> Self {
        let inner = Inner {
            epoch,
            next: 1,
            retained: VecDeque::new(),
            retained_bytes: 0,
            readers: Vec::new(),
            is_closed: false,
        };
        Self { inner: Mutex::new(inner), came: Notify::new() }
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }

    /// Keeps the event and sends it to every reader. A reader whose queue is full is dropped.
    pub(crate) fn publish(&self, event: &Event) {
        let mut inner = self.lock();
        let id = inner.id(inner.next);
        let reported = frame(event, Some(&id));
        inner.next += 1;
        inner.retained_bytes += reported.len();
        inner.retained.push_back(reported.clone());
        while inner.retained.len() > RETAINED_MAX || inner.retained_bytes > RETAINED_BYTES_MAX {
            let Some(oldest) = inner.retained.pop_front() else { break };
            inner.retained_bytes -= oldest.len();
        }
        inner.readers.retain(|reader| reader.try_send(reported.clone()).is_ok());
    }

    /// Returns the events after `last`, or those from now on. Dropping the stream ends it.
    ///
    /// `hello`: the first event for a new reader.
    pub(crate) fn read(&self, last: Option<&str>, hello: &Event) -> Result<impl Stream<Item = Bytes> + use<>, NotRead> {
        let mut inner = self.lock();
        inner.readers.retain(|reader| !reader.is_closed());
        if inner.is_closed {
            return Err(NotRead::Closed);
        }
        if inner.readers.len() >= READERS_MAX {
            return Err(NotRead::Full);
        }
        let newest = inner.id(inner.next - 1);
        let mut first = vec![Bytes::from(format!("retry: {RETRY_MS}\n\n"))];
        match last.map(|last| inner.since(last)) {
            None => first.push(frame(hello, Some(&newest))),
            Some(Some(missed)) => first.extend(missed),
            Some(None) => {
                let reason = "the missed events are no longer stored, or the node has restarted: read everything again";
                first.push(frame(&Event::Gap { why: reason.to_owned() }, Some(&newest)));
            }
        }
        let (give, taken) = mpsc::channel(WAITING_MAX);
        inner.readers.push(give);
        drop(inner);
        self.came.notify_one();
        let state = (VecDeque::from(first), taken);
        Ok(futures_util::stream::unfold(state, |(mut first, mut taken)| async move {
            if let Some(one) = first.pop_front() {
                return Some((one, (first, taken)));
            }
            let reported = match timeout(KEEP_ALIVE, taken.recv()).await {
                Ok(reported) => reported?,
                Err(_) => Bytes::from_static(b": nothing new\n\n"),
            };
            Some((reported, (first, taken)))
        }))
    }

    pub(crate) fn is_read(&self) -> bool {
        let mut inner = self.lock();
        inner.readers.retain(|reader| !reader.is_closed());
        !inner.readers.is_empty()
    }

    /// Resolves when there is a reader.
    pub(crate) async fn until_read(&self) {
        while !self.is_read() {
            self.came.notified().await;
        }
    }

    /// Drops the kept events after a time without readers. A reader that reconnects is notified of a gap.
    pub(crate) fn forget(&self) {
        let mut inner = self.lock();
        inner.epoch = inner.epoch.wrapping_add(1);
        (inner.next, inner.retained_bytes) = (1, 0);
        inner.retained = VecDeque::new();
    }

    /// Ends every stream and refuses new ones.
    pub(crate) fn close(&self) {
        let mut inner = self.lock();
        inner.is_closed = true;
        inner.readers.clear();
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures_util::{FutureExt, StreamExt};
    use tokio::task::unconstrained;

    use super::*;

    fn hello() -> Event {
        Event::Hello { node: "node1".into(), version: "0".into() }
    }

    fn ended(n: u64) -> Event {
        Event::SessionEnded { id: n.to_string() }
    }

    /// The frames that are available now, and whether the stream has ended.
    fn take(stream: impl Stream<Item = Bytes>) -> (Vec<String>, bool) {
        let mut stream = pin!(stream);
        let mut all = Vec::new();
        loop {
            match unconstrained(stream.next()).now_or_never() {
                Some(Some(one)) => all.push(String::from_utf8(one.to_vec()).unwrap()),
                Some(None) => return (all, true),
                None => return (all, false),
            }
        }
    }

    fn numbers(frames: &[String]) -> Vec<u64> {
        let of = |frame: &String| frame.lines().next()?.rsplit_once('-')?.1.parse().ok();
        frames.iter().filter(|frame| frame.contains("session_ended")).filter_map(of).collect()
    }

    #[tokio::test]
    async fn a_reader_that_comes_back_gets_what_it_missed_and_no_more() {
        let journal = Journal::new(0xab);
        let stream = journal.read(None, &hello()).unwrap();
        journal.publish(&ended(1));
        let (frames, is_over) = take(stream);
        assert_eq!(frames[0], "retry: 1000\n\n");
        let output = "id: ab-0\nevent: hello\ndata: {\"kind\":\"hello\",\"node\":\"node1\",\"version\":\"0\"}\n\n";
        assert_eq!(frames[1], output);
        assert_eq!(frames[2], "id: ab-1\nevent: session_ended\ndata: {\"kind\":\"session_ended\",\"id\":\"1\"}\n\n");
        assert!(!is_over && frames.len() == 3, "{frames:?}");
        (2..=5).for_each(|n| journal.publish(&ended(n)));
        let resumed = |last| take(journal.read(Some(last), &hello()).unwrap()).0;
        assert_eq!(numbers(&resumed("ab-2")), [3, 4, 5]);
        assert_eq!(resumed("ab-5").len(), 1, "nothing was missed");
        assert_eq!(numbers(&resumed("ab-0")), [1, 2, 3, 4, 5]);
    }

    #[tokio::test]
    async fn a_gap_is_reported_and_the_stream_continues() {
        let journal = Journal::new(1);
        let last_of = |last: &str| {
            let (frames, _) = take(journal.read(Some(last), &hello()).unwrap());
            assert_eq!(frames.len(), 2, "{last}: {frames:?}");
            frames[1].clone()
        };
        (1..=RETAINED_MAX as u64 + 2).for_each(|n| journal.publish(&ended(n)));
        let newest = RETAINED_MAX + 2;
        for gone in ["1-1", "2-1026", "1-1027", "1-18446744073709551615", "", "-", "x-1", "1-", "0"] {
            let reported = last_of(gone);
            assert!(
                reported.starts_with(&format!("id: 1-{newest}\nevent: gap\ndata: {{\"kind\":\"gap\"")),
                "{gone}: {reported}"
            );
        }
        let (frames, _) = take(journal.read(Some("1-2"), &hello()).unwrap());
        assert_eq!(numbers(&frames).len(), RETAINED_MAX, "the oldest one that is remembered follows this one");
        journal.forget();
        assert!(last_of("1-1026").starts_with("id: 2-0\nevent: gap"));
        journal.publish(&ended(1));
        let (frames, _) = take(journal.read(Some("2-0"), &hello()).unwrap());
        assert_eq!(numbers(&frames), [1]);
    }

    #[tokio::test]
    async fn a_reader_that_stalls_is_dropped_without_blocking_others() {
        let journal = Journal::new(1);
        let slow = journal.read(None, &hello()).unwrap();
        let mut good = Box::pin(journal.read(None, &hello()).unwrap());
        let mut received = 0;
        for n in 1..=WAITING_MAX as u64 + 1 {
            journal.publish(&ended(n));
            while let Some(Some(one)) = unconstrained(good.next()).now_or_never() {
                received += usize::from(one.starts_with(b"id: 1-") && !one.starts_with(b"id: 1-0"));
            }
        }
        assert_eq!(received, WAITING_MAX + 1);
        assert_eq!(journal.lock().readers.len(), 1);
        let (frames, is_over) = take(slow);
        assert_eq!((numbers(&frames).len(), is_over), (WAITING_MAX, true));
    }

    #[tokio::test]
    async fn readers_and_their_queues_are_bounded() {
        let journal = Journal::new(1);
        let long = Event::Gap { why: "x".repeat(RETAINED_BYTES_MAX / 8) };
        (0..100).for_each(|_| journal.publish(&long));
        assert!(journal.lock().retained_bytes <= RETAINED_BYTES_MAX && journal.lock().retained.len() == 7);
        let mut streams: Vec<_> = (0..READERS_MAX).map(|_| journal.read(None, &hello()).unwrap()).collect();
        assert_eq!(journal.read(None, &hello()).err(), Some(NotRead::Full));
        streams.pop();
        streams.push(journal.read(None, &hello()).unwrap());
        journal.close();
        assert_eq!(journal.read(None, &hello()).err(), Some(NotRead::Closed));
        assert!(streams.into_iter().all(|stream| take(stream).1), "every stream is over");
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_stream_sends_keep_alives() {
        let journal = Journal::new(1);
        let mut stream = Box::pin(journal.read(None, &hello()).unwrap());
        for _ in 0..2 {
            stream.next().await;
        }
        assert_eq!(stream.next().await.as_deref(), Some(&b": nothing new\n\n"[..]));
    }
}
