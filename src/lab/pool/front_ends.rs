//! The front ends of a pool. Each person has one home server, and the others redirect to it.

use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct FrontEnds {
    pub all: Vec<FrontEnd>,
    pub is_secure: bool,
    /// Home servers that a test has chosen, by address in lower case.
    pub homes: BTreeMap<String, usize>,
    /// The Contact of a redirect that a test has chosen, by server and person.
    pub redirects: BTreeMap<(usize, String), String>,
}

pub(super) struct FrontEnd {
    /// Its name in redirects.
    pub host: String,
    pub port: u16,
    pub is_down: bool,
    /// Connections that it has accepted.
    pub connections: u64,
}

impl FrontEnds {
    /// The Contact of the 301 with which this server answers the person's REGISTER. `None`: it registers them.
    pub fn redirect(&self, server: usize, person: &str) -> Option<String> {
        if let Some(contact) = self.redirects.get(&(server, person.to_owned())) {
            return Some(contact.clone());
        }
        let FrontEnd { host, port, .. } = &self.all[self.home_of(person).filter(|home| *home != server)?];
        Some(format!("<sip:{host}:{port};transport={}>", if self.is_secure { "TLS" } else { "TCP" }))
    }

    /// While a person's server is down, the next one takes them over.
    fn home_of(&self, person: &str) -> Option<usize> {
        let first = self.homes.get(person).copied().unwrap_or_else(|| person.bytes().map(usize::from).sum());
        (0..self.all.len()).map(|step| (first + step) % self.all.len()).find(|at| !self.all[*at].is_down)
    }
}
