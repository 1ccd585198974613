//! A person who dials and hangs up on the phone page. It sends the requests that the page's scripts send, with the same
//! time-outs.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lyncpin_lab::workload::Shift;
use serde_json::{Value, json};
use tokio::io::AsyncBufReadExt;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use super::page::PageWay;
use super::recorder::Recorder;
use crate::history::{Done, EntryKind, Operation, PAGE_CALL, PageSeen};

const SILENCE: Duration = Duration::from_millis(2_500);
const SENT_WITHIN: Duration = Duration::from_secs(9);
const REPORTED_AFTER: Duration = Duration::from_secs(10);
const RETRY: Duration = Duration::from_millis(200);
/// A node that serves sends its time more often.
const UNSERVED_US_MIN: u64 = 1_200_000;
const PAUSE_MS: u64 = 300;

pub struct PageUser {
    way: PageWay,
    extension: usize,
    /// The header with the token.
    authorization: String,
    recorder: Arc<Recorder>,
    /// The last time of the node. `None`: there is no connection.
    time: watch::Sender<Option<String>>,
    phone: watch::Sender<Value>,
    served: ServedTimes,
}

/// Records each longer time in which a person's page had no node.
pub struct ServedTimes {
    extension: usize,
    recorder: Arc<Recorder>,
    last_us: AtomicU64,
}

impl ServedTimes {
    pub fn new(extension: usize, recorder: Arc<Recorder>) -> Self {
        Self { extension, recorder, last_us: AtomicU64::new(0) }
    }

    pub fn begin(&self) {
        self.last_us.store(self.recorder.now_us(), Ordering::Relaxed);
    }

    /// The page has a node now, or is closed.
    pub fn note(&self) {
        let now_us = self.recorder.now_us();
        let since_us = self.last_us.swap(now_us, Ordering::Relaxed);
        if now_us - since_us >= UNSERVED_US_MIN {
            self.recorder.add(EntryKind::Page(PageSeen::Unserved { user: self.extension.to_string(), since_us }));
        }
    }
}

impl PageUser {
    /// Tries until the balancer and the nodes accept it.
    pub async fn sign_in(way: PageWay, extension: usize, recorder: Arc<Recorder>) -> Self {
        loop {
            if let Some(authorization) = way.sign_in(extension).await {
                let served = ServedTimes::new(extension, recorder.clone());
                let (time, phone) = (watch::Sender::default(), watch::Sender::default());
                return Self { way, extension, authorization, recorder, time, phone, served };
            }
            sleep(RETRY).await;
        }
    }

    /// Uses the page until the shift ends, and leaves no call behind.
    pub async fn go_on(self, shift: Shift) {
        self.served.begin();
        let following = async {
            loop {
                // Err: the connection was lost, or its node does not serve.
                let _ = self.follow().await;
                self.time.send_replace(None);
                sleep(RETRY).await;
            }
        };
        let calling = async {
            for nth in (0..).take_while(|_| shift.goes_on()) {
                self.dial(nth).await;
                shift.pause(PAUSE_MS).await;
                self.hang_up().await;
            }
            sleep(SILENCE).await;
            self.hang_up().await;
        };
        tokio::select! {
            () = following => {}
            () = calling => self.served.note(),
        }
    }

    /// Keeps the page open for this time, or until its node fails. Then signs out.
    pub async fn visit(self, time: Duration) {
        let reading = async {
            let (_, mut events) = self.way.send("GET /api/v1/phone/events", &self.authorization, "").await?;
            tokio::io::copy(&mut events, &mut tokio::io::sink()).await
        };
        let _ = timeout(time, reading).await;
        // Err: the person stays signed in, with the page closed.
        let _ = timeout(SILENCE, self.way.send("DELETE /api/v1/phone/sign-in", &self.authorization, "")).await;
    }

    /// The numbers of the recent calls. Tries until the phone is ready.
    pub async fn recent_numbers(&self) -> Vec<String> {
        loop {
            if let Some(phone) = self.way.json("GET /api/v1/phone", &self.authorization, "").await
                && phone["status"] == "ready"
            {
                let calls = phone["recent"].as_array().into_iter().flatten();
                return calls.map(|call| call["number"].as_str().unwrap_or_default().replace("tel:", "")).collect();
            }
            sleep(RETRY).await;
        }
    }

    async fn follow(&self) -> io::Result<()> {
        let mut silent_at = Instant::now() + SILENCE;
        let (_, body) = timeout(SILENCE, self.way.send("GET /api/v1/phone/events", &self.authorization, "")).await??;
        let mut lines = body.lines();
        while let Some(line) = tokio::time::timeout_at(silent_at, lines.next_line()).await?? {
            if let Some(time) = line.strip_prefix(": time ") {
                silent_at = Instant::now() + SILENCE;
                self.time.send_replace(Some(time.to_owned()));
                self.served.note();
            } else if let Some(phone) = line.strip_prefix("data: ") {
                self.phone.send_replace(serde_json::from_str(phone)?);
            }
        }
        Ok(())
    }

    async fn dial(&self, nth: usize) {
        // No user of Lync dials such a number.
        let (number, start_us) = (format!("19009{}{nth:05}", self.extension % 10), self.recorder.now_us());
        let result = match self.command(&json!({ "do": "call", "number": format!("tel:+{number}") })).await {
            Some(200) => Done::Ok,
            status => Done::Unknown(format!("HTTP {status:?}")),
        };
        let (user, op, number) = (self.extension.to_string(), PAGE_CALL.to_owned(), Some(number));
        self.recorder.add(EntryKind::Operation(Operation { user, op, number, call: None, cseq: 0, start_us, result }));
    }

    async fn hang_up(&self) {
        let calls = self.phone.borrow()["calls"].as_array().cloned().unwrap_or_default();
        for call in calls {
            self.command(&json!({ "do": "end", "call": call["id"] })).await;
        }
    }

    /// Returns the final status. `None`: there was none in time.
    async fn command(&self, command: &Value) -> Option<u16> {
        let (id, body) = (format!("{}-{}", self.extension, self.recorder.now_us()), command.to_string());
        let (started_at, mut times) = (Instant::now(), self.time.subscribe());
        let sending = async {
            loop {
                let time = times.wait_for(Option::is_some).await.ok()?.clone()?;
                let (clock, ms) = time.split_once('.')?;
                let deadline = ms.parse::<u128>().ok()? + SENT_WITHIN.checked_sub(started_at.elapsed())?.as_millis();
                let headers = format!(
                    "{}lyncpin-command-id: {id}\r\nlyncpin-deadline: {clock}.{deadline}\r\n",
                    self.authorization
                );
                let status = tokio::select! {
                    answer = self.way.send("POST /api/v1/phone/command", &headers, &body) => answer.ok().map(|(status, _)| status),
                    _ = times.wait_for(Option::is_none) => None,
                };
                match status {
                    None | Some(412 | 502) => sleep(RETRY).await,
                    status => return status,
                }
            }
        };
        timeout(REPORTED_AFTER, sending).await.ok().flatten()
    }
}
