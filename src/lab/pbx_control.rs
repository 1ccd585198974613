//! A client of the control port of a simulated PBX in another process.

use std::io;
use std::net::SocketAddr;

use super::lines::ControlClient;
use super::pbx::{CallSeen, Entry, PAGE_MAX, Reply, Request};

/// Clones share one connection.
#[derive(Clone)]
pub struct PbxControl(ControlClient);

/// Replaces the habits of the PBX behind this control port. `habits`: the members of the line `{"op":"habits"}`.
pub async fn set_habits(pbx: &PbxControl, mut habits: serde_json::Value) -> io::Result<Reply> {
    habits["op"] = "habits".into();
    pbx.0.request(&habits).await
}

impl PbxControl {
    pub fn at(address: SocketAddr) -> Self {
        Self(ControlClient::at(address))
    }

    pub fn address(&self) -> SocketAddr {
        self.0.address()
    }

    /// Also returns an `Err` if the PBX was restarted. The next request connects to the new one.
    pub async fn request(&self, request: &Request) -> io::Result<Reply> {
        self.0.request(request).await
    }

    /// Lets a phone ring. Returns the call's id.
    pub async fn ring(&self, device: &str, from: &str) -> io::Result<String> {
        let ring = Request::Ring { device: device.to_owned(), from: Some(from.to_owned()) };
        match self.request(&ring).await? {
            Reply::Call { call } => Ok(call),
            other => Err(unexpected(&other)),
        }
    }

    /// Ends a call at a phone; `None`: one of its calls. Returns whether there was one.
    pub async fn hang_up(&self, device: &str, call: Option<&str>) -> bool {
        let hang_up = Request::Hangup { device: device.to_owned(), call: call.map(str::to_owned) };
        self.request(&hang_up).await.is_ok_and(|reply| reply.is_ok())
    }

    /// All calls, as the PBX itself sees them.
    pub async fn calls(&self) -> io::Result<Vec<CallSeen>> {
        let mut calls: Vec<CallSeen> = Vec::new();
        loop {
            let after = calls.last().and_then(|call| call.call.parse().ok()).unwrap_or(0);
            let page = match self.request(&Request::Calls { after, max: PAGE_MAX }).await? {
                Reply::Calls { calls } => calls,
                other => return Err(unexpected(&other)),
            };
            let is_last = page.len() < PAGE_MAX;
            calls.extend(page);
            if is_last {
                return Ok(calls);
            }
        }
    }

    /// The PBX's history after this entry. Returns an `Err` if a part of it is missing.
    pub async fn history(&self, mut after: u64) -> io::Result<Vec<Entry>> {
        let mut entries: Vec<Entry> = Vec::new();
        loop {
            let page = match self.request(&Request::History { after, max: PAGE_MAX }).await? {
                Reply::History(page) => page,
                other => return Err(unexpected(&other)),
            };
            match page.entries.first() {
                None => return Ok(entries),
                Some(first) if first.seq != after + 1 => {
                    return Err(io::Error::other(
                        "the PBX has forgotten a part of its history, which proves nothing then",
                    ));
                }
                Some(_) => after += page.entries.len() as u64,
            }
            entries.extend(page.entries);
        }
    }

    /// Simulates a restart: the PBX drops every link and monitor, but its calls continue.
    pub async fn restart(&self) -> io::Result<()> {
        match self.request(&Request::Restart { link: None, forget_calls: false }).await? {
            reply if reply.is_ok() => Ok(()),
            other => Err(unexpected(&other)),
        }
    }

    pub async fn history_end(&self) -> io::Result<u64> {
        match self.request(&Request::History { after: u64::MAX, max: 1 }).await? {
            Reply::History(page) => Ok(page.last_seq),
            other => Err(unexpected(&other)),
        }
    }
}

fn unexpected(reply: &Reply) -> io::Error {
    io::Error::other(format!("the PBX answers {reply:?}"))
}
