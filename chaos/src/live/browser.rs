//! A person who dials and hangs up in a real Chromium, at the pair's address. The page is loaded only once.

use std::io;
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_lab::workload::Shift;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::process::{ChildStdin, ChildStdout, Command};
use tokio::time::{Instant, sleep};

use super::network::PAIR;
use super::page::{IN_BROWSER, PASSWORD, PORT};
use super::page_user::ServedTimes;
use super::recorder::Recorder;
use crate::history::{Done, EntryKind, Operation, PAGE_CALL, PageSeen};

pub const PROGRAM: &str = "chromium-headless-shell";
/// It reads the DevTools protocol from descriptor 3, answers on 4, and exits when they close.
const LAUNCH: &str = r#"exec "$0" --remote-debugging-pipe "$@" 3<&0 4>&1 >/dev/null 2>&1"#;
/// Its sandbox does not work for root. It runs in the network namespace of the run, and reaches nothing else.
const FLAGS: [&str; 4] = ["--no-sandbox", "--disable-gpu", "--no-proxy-server", "--ignore-certificate-errors"];
const LOOK: Duration = Duration::from_millis(100);
const LOADS_WITHIN: Duration = Duration::from_secs(60);
/// The page reports the result of a command within this time.
const REPORTED_WITHIN: Duration = Duration::from_secs(11);
const PAUSE_MS: u64 = 700;
/// After the repairs, the nodes may still be rejoining during the first of these calls.
const LAST_CALLS_MAX: usize = 2;
const IS_READY: &str = "one('#own-status').dataset.status == 'ready' && one('#phone-lost').hidden";

pub struct BrowserUser {
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    /// The session of the DevTools protocol.
    session: Option<Value>,
    recorder: Arc<Recorder>,
    served: ServedTimes,
    dialled: usize,
}

impl BrowserUser {
    pub async fn sign_in(folder: &Path, recorder: Arc<Recorder>) -> io::Result<Self> {
        let profile = format!("--user-data-dir={}", folder.join("chromium").display());
        let mut command = Command::new("sh");
        command.args(["-c", LAUNCH, PROGRAM, &profile]).args(FLAGS).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn()?;
        let (input, output) = child.stdin.take().zip(child.stdout.take()).ok_or(io::ErrorKind::BrokenPipe)?;
        let served = ServedTimes::new(IN_BROWSER, recorder.clone());
        let mut user = Self { input, output: BufReader::new(output), session: None, recorder, served, dialled: 0 };
        let page = user.request("Target.createTarget", json!({ "url": format!("https://{PAIR}:{PORT}/") })).await?;
        let attached = user.request("Target.attachToTarget", json!({ "targetId": page["targetId"], "flatten": true }));
        user.session = Some(attached.await?["sessionId"].take());
        let enter = format!(
            "one('#phone-enter').checkVisibility() && (one('#phone-account').value = 'u{IN_BROWSER}', \
             one('#phone-password').value = '{PASSWORD}', one('#phone-enter').click(), true)"
        );
        for step in [&enter, IS_READY] {
            let started_at = Instant::now();
            while !user.is_so(step).await? {
                if started_at.elapsed() > LOADS_WITHIN {
                    return Err(io::Error::other(format!("Chromium cannot sign in: {}", user.text().await?)));
                }
                sleep(LOOK).await;
            }
        }
        Ok(user)
    }

    /// Uses the page until the shift ends. It must then still work, without a new sign-in.
    pub async fn go_on(mut self, shift: Shift) {
        self.served.begin();
        let problem = self.work(&shift).await.unwrap_or_else(|error| Some(format!("Chromium has failed: {error}")));
        self.served.note();
        self.recorder.add(EntryKind::Page(PageSeen::InBrowser { calls: self.dialled, problem }));
    }

    /// Returns what the page shows if it does not work at the end.
    async fn work(&mut self, shift: &Shift) -> io::Result<Option<String>> {
        while shift.goes_on() {
            self.call().await?;
            shift.pause(PAUSE_MS).await;
        }
        for _ in 0..LAST_CALLS_MAX {
            if self.call().await? {
                return Ok(None);
            }
        }
        self.text().await.map(Some)
    }

    /// Returns whether the page has shown a new call, and its end.
    async fn call(&mut self) -> io::Result<bool> {
        let has_ended = "(one('#calls [data-do=end]')?.click(), !one('#calls li'))";
        if !self.wait_until(has_ended).await? {
            return Ok(false);
        }
        self.dialled += 1;
        let number = format!("19009{}{:05}", IN_BROWSER % 10, self.dialled);
        let start_us = self.recorder.now_us();
        self.evaluate(&format!("one('#dial-text').value = '+{number}', one('#dial-call').click()")).await?;
        let is_shown =
            self.wait_until(&format!(r"one('#calls').textContent.replace(/\D/g, '').includes('{number}')")).await?;
        let result = if is_shown { Done::Ok } else { Done::Unknown("the page shows no such call".to_owned()) };
        let (user, op, number) = (IN_BROWSER.to_string(), PAGE_CALL.to_owned(), Some(number));
        self.recorder.add(EntryKind::Operation(Operation { user, op, number, call: None, cseq: 0, start_us, result }));
        Ok(self.wait_until(has_ended).await? && is_shown)
    }

    /// Waits until the page is ready and the condition holds. False: the person gives up.
    async fn wait_until(&mut self, condition: &str) -> io::Result<bool> {
        let started_at = Instant::now();
        while started_at.elapsed() < REPORTED_WITHIN {
            if self.is_so(IS_READY).await? {
                self.served.note();
                if self.is_so(condition).await? {
                    return Ok(true);
                }
            }
            sleep(LOOK).await;
        }
        Ok(false)
    }

    async fn text(&mut self) -> io::Result<String> {
        Ok(self.evaluate("document.body.innerText").await?.to_string())
    }

    async fn is_so(&mut self, condition: &str) -> io::Result<bool> {
        Ok(self.evaluate(condition).await? == true)
    }

    /// Null if the script fails, as it does while the page loads.
    async fn evaluate(&mut self, script: &str) -> io::Result<Value> {
        let expression = format!("((one) => ({script}))((selector) => document.querySelector(selector))");
        Ok(self.request("Runtime.evaluate", json!({ "expression": expression })).await?["result"]["value"].take())
    }

    async fn request(&mut self, method: &str, params: Value) -> io::Result<Value> {
        let mut request = json!({ "id": 1, "method": method, "params": params });
        if let Some(session) = &self.session {
            request["sessionId"] = session.clone();
        }
        self.input.write_all(format!("{request}\0").as_bytes()).await?;
        loop {
            let mut text = Vec::new();
            self.output.read_until(0, &mut text).await?;
            text.pop();
            let mut message: Value = serde_json::from_slice(&text)?;
            if message["id"] == 1 {
                return Ok(message["result"].take());
            }
        }
    }
}
