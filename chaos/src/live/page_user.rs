//! A person who dials and hangs up on a simulated phone page.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lyncpin_lab::workload::Shift;
use serde_json::json;
use tokio::time::{sleep, timeout};

use super::page::PageWay;
use super::page_script::PageScript;
use super::recorder::Recorder;
use crate::history::{Done, EntryKind, Operation, PAGE_CALL, PageSeen};

/// The last call is shown within this time, and a sign-out is answered.
const SETTLE: Duration = Duration::from_millis(2_500);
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
    script: PageScript,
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
                let script = PageScript::new(vec![way.clone()], authorization.clone());
                return Self { way, extension, authorization, recorder, script, served };
            }
            sleep(RETRY).await;
        }
    }

    /// Uses the page until the shift ends, and leaves no call behind.
    pub async fn go_on(self, shift: Shift) {
        self.served.begin();
        let calling = async {
            for nth in (0..).take_while(|_| shift.goes_on()) {
                self.dial(nth).await;
                shift.pause(PAUSE_MS).await;
                self.hang_up().await;
            }
            sleep(SETTLE).await;
            self.hang_up().await;
        };
        tokio::select! {
            () = self.script.follow(|| self.served.note()) => {}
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
        let _ = timeout(SETTLE, self.way.send("DELETE /api/v1/phone/sign-in", &self.authorization, "")).await;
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

    async fn dial(&self, nth: usize) {
        // No user of Lync dials such a number.
        let (number, start_us) = (format!("19009{}{nth:05}", self.extension % 10), self.recorder.now_us());
        let result = match self.script.command(&json!({ "do": "call", "number": format!("tel:+{number}") })).await {
            Some(200) => Done::Ok,
            status => Done::Unknown(format!("HTTP {status:?}")),
        };
        let (user, op, number) = (self.extension.to_string(), PAGE_CALL.to_owned(), Some(number));
        self.recorder.add(EntryKind::Operation(Operation { user, op, number, call: None, cseq: 0, start_us, result }));
    }

    async fn hang_up(&self) {
        let calls = self.script.phone()["calls"].as_array().cloned().unwrap_or_default();
        for call in calls {
            self.script.command(&json!({ "do": "end", "call": call["id"] })).await;
        }
    }
}
