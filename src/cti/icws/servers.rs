//! The servers of one contact centre: a primary and its backup. Only the active one accepts log-ins.

use serde_json::Value;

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
