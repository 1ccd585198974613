//! The requests of an open phone page, with the logic and the time-outs of `phone_events.js` and `phone_commands.js` in
//! `src/web/phone`. It keeps the phone as text, so that thousands of pages cost little.

use std::future::pending;
use std::io::{self, BufRead};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::{BoxFuture, select_ok};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use parking_lot::Mutex;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until, timeout, timeout_at};
use tokio_rustls::client::TlsStream;

use super::page::PageWay;

const PATIENCE_MIN: Duration = Duration::from_millis(1_150);
const PATIENCE_MAX: Duration = Duration::from_secs(4);
const PATIENCE_GROWTH: f64 = 1.5;
const PATIENCE_DECAY: f64 = 0.999;
const NOT_SERVING: Duration = Duration::from_millis(2_500);
const OVERDUE_MAX: Duration = Duration::from_secs(10);
const RETRY_MS: [u64; 5] = [50, 100, 200, 400, 1_000];
const WAIT_MS: [u64; 3] = [1_400, 2_500, 6_000];
const SENT_WITHIN: Duration = Duration::from_secs(9);
const REPORTED_AFTER: Duration = Duration::from_secs(10);
const COMMAND_RETRY: Duration = Duration::from_millis(200);

/// The number of the next command of this process.
static NEXT_COMMAND: AtomicU64 = AtomicU64::new(0);

pub struct PageScript {
    /// All are tried at once.
    ways: Vec<PageWay>,
    /// The header with the token.
    authorization: String,
    patience: Mutex<Duration>,
    seen: watch::Sender<Seen>,
}

/// What the page has received.
#[derive(Default)]
pub struct Seen {
    /// The way of the stream that serves, and its last time. `None`: the page is looking for a node.
    connection: Option<(usize, String)>,
    /// The number of streams that have ended, or were replaced, after they had served.
    streams_lost: u64,
    /// The last state of the phone, as JSON.
    phone: String,
    /// Since then, the page has a node and its phone is ready.
    pub usable_since: Option<Instant>,
    /// The last time that a node sent a phone that was not ready.
    pub unready_at: Option<Instant>,
}

impl Seen {
    pub fn is_ready(&self) -> bool {
        self.phone.contains(r#""status":"ready""#)
    }

    pub fn is_ringing(&self) -> bool {
        self.phone.contains(r#""state":"incoming""#)
    }

    pub fn has_call(&self) -> bool {
        !self.phone.contains(r#""calls":[]"#)
    }

    fn lose_connection(&mut self) {
        (self.connection, self.usable_since) = (None, None);
    }
}

/// One response with events.
struct Stream {
    way: usize,
    body: BufReader<TlsStream<TcpStream>>,
    /// The part of a line that has arrived.
    line: Vec<u8>,
    /// The next data are the colleagues.
    is_in_people: bool,
    /// The last one received. Empty: it has not served yet.
    time: String,
    /// The phone, until the page shows it.
    unshown: Option<String>,
    heard_at: Instant,
    served_at: Instant,
}

/// A stream that has just sent a time. Err: it has ended, or has not served in time.
type Serving<'a> = BoxFuture<'a, io::Result<Stream>>;

/// The last pause is repeated.
fn pause(pauses_ms: &[u64], nth: usize) -> Duration {
    Duration::from_millis(pauses_ms[nth.min(pauses_ms.len() - 1)])
}

/// The stream, if it serves again.
async fn revived(overdue: &mut Option<Serving<'_>>) -> Option<Stream> {
    let Some(serving) = overdue else { return pending().await };
    let result = serving.await;
    *overdue = None;
    result.ok()
}

impl PageScript {
    pub fn new(ways: Vec<PageWay>, authorization: String) -> Self {
        Self { ways, authorization, patience: Mutex::new(PATIENCE_MIN), seen: watch::Sender::default() }
    }

    pub fn seen(&self) -> watch::Ref<'_, Seen> {
        self.seen.borrow()
    }

    /// Null until a node has sent it.
    pub fn phone(&self) -> Value {
        serde_json::from_str(&self.seen().phone).unwrap_or_default()
    }

    /// Returns the time at which the condition held. `None`: it did not, within this time.
    pub async fn until(&self, within: Duration, is_so: impl FnMut(&Seen) -> bool) -> Option<Instant> {
        timeout(within, self.seen.subscribe().wait_for(is_so)).await.ok()?.ok().map(|_| Instant::now())
    }

    /// Follows the phone, and never returns. `on_time` is called for each time of a node.
    pub async fn follow(&self, on_time: impl Fn() + Sync) {
        let mut overdue = None;
        loop {
            let mut stream = self.find_node(&mut overdue).await;
            let mut replaced = overdue.take();
            self.seen.send_modify(|seen| seen.streams_lost += u64::from(replaced.is_some()));
            let learning = async {
                drop(revived(&mut replaced).await);
                pending().await
            };
            let end = tokio::select! {
                end = self.read(&mut stream, &on_time) => end,
                end = learning => end,
            };
            self.seen.send_modify(Seen::lose_connection);
            if end.kind() == io::ErrorKind::TimedOut {
                overdue = Some(async { timeout(OVERDUE_MAX, self.until_time(stream)).await? }.boxed());
            } else {
                drop(stream);
                self.seen.send_modify(|seen| seen.streams_lost += 1);
                sleep(pause(&RETRY_MS, 0)).await;
            }
        }
    }

    /// Opens streams until one serves, which may be the overdue one.
    async fn find_node(&self, overdue: &mut Option<Serving<'_>>) -> Stream {
        let mut rounds = FuturesUnordered::new();
        let (mut failures, mut waits) = (0, 0);
        let (mut round_at, mut is_waiting) = (Instant::now(), false);
        loop {
            tokio::select! {
                revived = revived(overdue) => match revived {
                    Some(stream) => return stream,
                    None => self.seen.send_modify(|seen| seen.streams_lost += 1),
                },
                Some((round, result)) = rounds.next() => match result {
                    Ok((stream, _)) => return stream,
                    Err(_) if round == failures + waits => {
                        failures += 1;
                        (round_at, is_waiting) = (Instant::now() + pause(&RETRY_MS, failures), false);
                    }
                    Err(_) => {}
                },
                () = sleep_until(round_at) => {
                    waits += usize::from(is_waiting);
                    let (round, wait) = (failures + waits, pause(&WAIT_MS, waits));
                    let within = wait + pause(&WAIT_MS, waits + 1);
                    let open = |way| async move { timeout(within, self.open(way)).await? }.boxed();
                    let streams: Vec<Serving<'_>> = (0..self.ways.len()).map(open).collect();
                    rounds.push(select_ok(streams).map(move |result| (round, result)));
                    (round_at, is_waiting) = (Instant::now() + wait, true);
                }
            }
        }
    }

    async fn open(&self, way: usize) -> io::Result<Stream> {
        let now = Instant::now();
        let request = self.ways[way].send("GET /api/v1/phone/events?people=true", &self.authorization, "");
        let (200, body) = request.await? else { return Err(io::ErrorKind::ConnectionRefused.into()) };
        let (line, time) = (Vec::new(), String::new());
        let stream =
            Stream { way, body, line, is_in_people: false, time, unshown: None, heard_at: now, served_at: now };
        self.until_time(stream).await
    }

    async fn until_time(&self, mut stream: Stream) -> io::Result<Stream> {
        while !self.receive(&mut stream).await? {}
        Ok(stream)
    }

    /// Shows a stream that has just sent a time, until it ends. `TimedOut`: it is overdue.
    async fn read(&self, stream: &mut Stream, on_time: impl Fn()) -> io::Error {
        let mut has_time = true;
        loop {
            if has_time {
                on_time();
            }
            if has_time || stream.unshown.is_some() {
                self.seen.send_modify(|seen| stream.show(seen));
            }
            let overdue_at = stream.heard_at + *self.patience.lock();
            has_time = match timeout_at(overdue_at, self.receive(stream)).await {
                Ok(Ok(has_time)) => has_time,
                Ok(Err(error)) => return error,
                Err(overdue) => return overdue.into(),
            };
        }
    }

    /// Reads the next bytes, up to the end of a line. Returns whether they complete a time. It may be cancelled.
    async fn receive(&self, stream: &mut Stream) -> io::Result<bool> {
        let mut bytes = stream.body.fill_buf().await?;
        let count = BufRead::read_until(&mut bytes, b'\n', &mut stream.line)?;
        if count == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        stream.body.consume(count);
        let silence = std::mem::replace(&mut stream.heard_at, Instant::now()).elapsed();
        let mut patience = self.patience.lock();
        if !stream.time.is_empty() && silence > *patience && silence < OVERDUE_MAX {
            *patience = silence.mul_f64(PATIENCE_GROWTH).min(PATIENCE_MAX);
        }
        let has_time = stream.line.ends_with(b"\n") && stream.take_line()?;
        if has_time {
            *patience = patience.mul_f64(PATIENCE_DECAY).max(PATIENCE_MIN);
        }
        Ok(has_time)
    }

    /// Returns the final status. `None`: there was none in time.
    pub async fn command(&self, command: &Value) -> Option<u16> {
        let (id, body) = (NEXT_COMMAND.fetch_add(1, Ordering::Relaxed), command.to_string());
        let (started_at, mut seen) = (Instant::now(), self.seen.subscribe());
        let sending = async {
            loop {
                let serving = seen.wait_for(|seen| seen.connection.is_some()).await;
                let ((way, time), lost) =
                    serving.ok().and_then(|seen| Some((seen.connection.clone()?, seen.streams_lost)))?;
                let (clock, ms) = time.split_once('.')?;
                let deadline = ms.parse::<u128>().ok()? + SENT_WITHIN.checked_sub(started_at.elapsed())?.as_millis();
                let headers = format!(
                    "{}lyncpin-command-id: chaos-{id}\r\nlyncpin-deadline: {clock}.{deadline}\r\n",
                    self.authorization
                );
                let copy = async {
                    match self.ways[way].send("POST /api/v1/phone/command?source=person", &headers, &body).await {
                        Ok((412 | 502, _)) | Err(_) => sleep(COMMAND_RETRY).await,
                        Ok((status, _)) => return Some(status),
                    }
                    None
                };
                tokio::select! {
                    status = copy => if status.is_some() {
                        return status;
                    },
                    () = seen.wait_for(|seen| seen.streams_lost > lost).map(drop) => {}
                }
            }
        };
        timeout(REPORTED_AFTER, sending).await.ok().flatten()
    }
}

impl Stream {
    /// Returns whether the complete line is a time. Err: the node has not served for too long.
    fn take_line(&mut self) -> io::Result<bool> {
        let line = self.line.trim_ascii_end();
        let text = |prefix: &[u8]| line.strip_prefix(prefix).map(|rest| String::from_utf8_lossy(rest).into_owned());
        if line == b": not serving" && self.served_at.elapsed() > NOT_SERVING {
            return Err(io::ErrorKind::NotConnected.into());
        }
        if !std::mem::replace(&mut self.is_in_people, line == b"event: people")
            && let Some(phone) = text(b"data: ")
        {
            self.unshown = Some(phone);
        }
        let time = text(b": time ");
        self.line.clear();
        let Some(time) = time else { return Ok(false) };
        (self.time, self.served_at) = (time, self.heard_at);
        Ok(true)
    }

    fn show(&mut self, seen: &mut Seen) {
        seen.connection = Some((self.way, self.time.clone()));
        if let Some(phone) = self.unshown.take() {
            seen.phone = phone;
            if !seen.is_ready() {
                (seen.usable_since, seen.unready_at) = (None, Some(self.heard_at));
                return;
            }
        } else if seen.usable_since.is_some() || !seen.is_ready() {
            return;
        }
        seen.usable_since.get_or_insert(self.heard_at);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_times_are_those_of_the_real_page() {
        let events = include_str!("../../../src/web/phone/phone_events.js");
        let commands = include_str!("../../../src/web/phone/phone_commands.js");
        let ms = |time: Duration| time.as_millis().to_string();
        for (script, name, value) in [
            (events, "PATIENCE_MS_MIN", ms(PATIENCE_MIN)),
            (events, "PATIENCE_MS_MAX", ms(PATIENCE_MAX)),
            (events, "PATIENCE_GROWTH", PATIENCE_GROWTH.to_string()),
            (events, "PATIENCE_DECAY", PATIENCE_DECAY.to_string()),
            (events, "NOT_SERVING_MS", ms(NOT_SERVING)),
            (events, "OVERDUE_MS_MAX", ms(OVERDUE_MAX)),
            (events, "RETRY_MS", format!("{RETRY_MS:?}")),
            (events, "WAIT_MS", format!("{WAIT_MS:?}")),
            (commands, "SENT_WITHIN_MS", ms(SENT_WITHIN)),
            (commands, "REPORTED_AFTER_MS", ms(REPORTED_AFTER)),
            (commands, "RETRY_MS", ms(COMMAND_RETRY)),
        ] {
            assert!(script.contains(&format!("\nconst {name} = {value};\n")), "{name} is not {value}");
        }
    }
}
