//! The servers of one contact centre: a primary and its backup. Only the active one accepts log-ins.

use lyncpin_protocol::id::Timestamp;
use serde_json::Value;

use super::refusal::is_about_account;
use super::wire::{Arrival, RequestTarget};
use super::{IcwsDriver, Output, Received, RequestKind};

/// Limit of servers. More are ignored.
const SERVERS_MAX: usize = 8;
/// Longest host name (RFC 1035 §2.3.4).
const HOST_BYTES_MAX: usize = 253;

#[derive(Debug)]
pub struct Servers {
    /// The configured one first.
    hosts: Vec<String>,
    /// The index of the host to use now.
    at: usize,
    /// Tried in the present log-in, including this one.
    tried: usize,
    /// Why the others did not accept the log-in.
    refusals: Vec<String>,
}

impl Servers {
    pub fn new(configured: &str) -> Self {
        Self { hosts: vec![configured.to_owned()], at: 0, tried: 1, refusals: Vec::new() }
    }

    pub fn current(&self) -> &str {
        &self.hosts[self.at]
    }

    pub fn others(&self) -> Vec<String> {
        let mut others = self.hosts.clone();
        others.remove(self.at);
        others
    }

    /// The session was lost. Its server may be down, so the next log-in begins with another one.
    pub fn lost(&mut self) {
        self.at = (self.at + 1) % self.hosts.len();
    }

    pub fn begin(&mut self) {
        self.tried = 1;
        self.refusals.clear();
    }

    /// Stores the servers that an answer names. After a log-in they replace the former ones.
    pub fn learn(&mut self, body: &Value, is_logged_in: bool) {
        let named = body["alternateHostList"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let is_host = |host: &&str| {
            let is_part = |c: char| c.is_ascii_alphanumeric() || "-._:".contains(c);
            !host.is_empty() && host.len() <= HOST_BYTES_MAX && host.chars().all(is_part)
        };
        let named: Vec<&str> = named.filter(is_host).collect();
        if is_logged_in {
            let (configured, current) = (self.hosts[0].clone(), self.current().to_owned());
            self.at = usize::from(current != configured);
            self.hosts = if self.at == 0 { vec![configured] } else { vec![configured, current] };
        }
        for host in named {
            if self.hosts.len() < SERVERS_MAX
                && !self.hosts.iter().any(|candidate| candidate.eq_ignore_ascii_case(host))
            {
                self.hosts.push(host.to_owned());
            }
        }
    }

    /// Turns to the next server. Returns false if all have been tried.
    pub fn turn(&mut self) -> bool {
        if self.tried >= self.hosts.len() {
            return false;
        }
        self.tried += 1;
        self.at = (self.at + 1) % self.hosts.len();
        true
    }

    /// This server has accepted the log-in.
    pub fn choose(&mut self, host: &str) {
        self.at = self.hosts.iter().position(|candidate| candidate == host).unwrap_or(self.at);
    }

    pub fn refused(&mut self, host: &str, reason: &str) {
        self.refusals.push(format!("{host}: {reason}"));
    }

    /// The refusals of all servers, in one text.
    pub fn refusals(&self) -> String {
        self.refusals.join("; ")
    }
}

// Finds the switchover from a primary that has gone silent.
//
// All links to a contact centre use its active server, so no other link can show that the backup has taken over. But
// the backup accepts a log-in only after that. A primary that is merely slow therefore keeps its sessions.

/// The other servers are asked after this time without an answer to a heartbeat, and then at this interval.
const SILENCE_MS: u64 = 2_000;

/// The search for another active server, within one connection.
#[derive(Debug, Default)]
pub struct Switchover {
    /// `None`: the present server has sent something since the last heartbeat.
    probe_at: Option<Timestamp>,
    /// Further log-ins could lock the account.
    is_password_refused: bool,
}

impl Switchover {
    pub fn deadline(&self) -> Option<Timestamp> {
        if self.is_password_refused { None } else { self.probe_at }
    }

    pub fn note_heartbeat(&mut self, now: Timestamp) {
        self.probe_at.get_or_insert(now.after_ms(SILENCE_MS));
    }

    /// Handles a reply of the present server. A status from 500 may be that of a proxy.
    pub fn note_reply(&mut self, arrival: &Arrival) {
        if matches!(arrival, Arrival::Answer { status: ..500, .. } | Arrival::Message { .. } | Arrival::Alive) {
            self.probe_at = None;
        }
    }

    /// Handles the reply of another server. If that one is active, the link ends, and connects to it.
    pub fn judge_backup(&mut self, arrival: &Arrival) -> Option<Output> {
        let Arrival::Answer { status, body } = arrival else { return None };
        if *status == 201 && self.probe_at.is_some() {
            return Some(Output::Received(Received::Terminated));
        }
        self.is_password_refused |= is_about_account(*status, body);
        None
    }
}

impl IcwsDriver {
    pub(super) fn probe_backups_if_due(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        if self.switchover.deadline().is_none_or(|at| now < at) {
            return;
        }
        self.switchover.probe_at = Some(now.after_ms(SILENCE_MS));
        // One round at a time, so that a slow server does not collect log-ins.
        if self.open.values().any(|purpose| *purpose == RequestKind::ProbeBackup) {
            return;
        }
        for host in self.servers.others() {
            outputs.push(Output::Write(self.request("", RequestKind::ProbeBackup, RequestTarget::LogIn { host })));
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_server_is_tried_once_and_the_answers_name_more() {
        let mut servers = Servers::new("ic1");
        servers.learn(&json!({"alternateHostList": ["IC1", "ic2", "http://x/", ""]}), false);
        assert_eq!((servers.turn(), servers.current()), (true, "ic2"));
        assert!(!servers.turn());
    }

    #[test]
    fn after_a_loss_the_other_server_is_tried_first() {
        let mut servers = Servers::new("ic1");
        servers.learn(&json!({"alternateHostList": ["ic2"]}), true);
        servers.lost();
        servers.begin();
        assert_eq!(servers.current(), "ic2");
        servers.learn(&json!({"alternateHostList": ["ic1"]}), true);
        servers.lost();
        assert_eq!(servers.current(), "ic1");
    }
}
