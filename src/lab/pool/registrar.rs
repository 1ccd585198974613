//! The registrations of endpoints (MS-SIPREGE).

use std::time::Duration;

use lyncpin_presence::document::{PRESENCE, ROAMING_SELF};
use lyncpin_protocol::sip::Message;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use tokio::time::Instant;

use super::requests::{Caller, Endpoint, Inside, Outgoing, ROAMING_CONTACTS};

impl Inside {
    pub fn is_registered(&self, caller: &Caller) -> bool {
        let endpoints = self.people.get(&caller.person).map(|person| &person.endpoints);
        endpoints.and_then(|held| held.get(&caller.endpoint)).is_some_and(|held| held.flow == caller.flow)
    }

    pub fn register(&mut self, server: usize, caller: &Caller, request: &Message) -> (Message, Outgoing) {
        let to = request.headers.to().map(|to| to.uri.text.to_ascii_lowercase());
        if to.as_ref() != Ok(&caller.person) {
            return self.refuse(request, 403, "To and From differ");
        }
        let other_pool = self.elsewhere.get(&caller.person).map(|pool| format!("<sip:{pool}:5061;transport=tls>"));
        if let Some(contact) = other_pool.or_else(|| self.front_ends.redirect(server, &caller.person)) {
            let mut answer = self.answer(request, 301);
            answer.headers.push("Contact", contact);
            return (answer, Vec::new());
        }
        let contact = request.headers.get("Contact").unwrap_or_default().to_owned();
        if !contact.contains("+sip.instance=\"<urn:uuid:") || request.headers.get("Event") != Some("registration") {
            return self.refuse(request, 400, "the registration has no instance or no event");
        }
        if !self.mishaps.accepts_any_instance && !instance_follows_from(&contact, &caller.endpoint) {
            return self.refuse(request, 400, "the instance does not follow from the epid");
        }
        let expires = request.headers.get("Expires").and_then(|seconds| seconds.trim().parse().ok());
        let expires_s: u64 = expires.unwrap_or(600).min(600);
        if expires_s == 0 {
            let then = self.sign_out(&caller.person, &caller.endpoint);
            return (self.answer(request, 200), then);
        }
        let person = self.people.entry(caller.person.clone()).or_default();
        let until = Instant::now() + Duration::from_secs(expires_s);
        person.endpoints.insert(caller.endpoint.clone(), Endpoint { flow: caller.flow, until });
        let mut answer = self.answer(request, 200);
        let gruu = format!("{};opaque=user:epid:{};gruu", caller.person, caller.endpoint);
        for (name, value) in [
            ("Contact", format!("{contact};expires={expires_s};gruu=\"{gruu}\"")),
            ("Expires", expires_s.to_string()),
            // Clients look for each of these alone on a line.
            ("Supported", "msrtc-event-categories".to_owned()),
            ("Supported", "adhoclist".to_owned()),
            ("Allow-Events", format!("{ROAMING_CONTACTS},{ROAMING_SELF},{PRESENCE}")),
            ("ms-keep-alive", "UAS; tcp=no; hop-hop=yes; end-end=no; timeout=300".to_owned()),
        ] {
            answer.headers.push(name, value);
        }
        (answer, Vec::new())
    }

    /// Ends a registration, with its subscriptions and the values that depend on it.
    fn sign_out(&mut self, person: &str, endpoint: &str) -> Outgoing {
        self.subscriptions.retain(|_, held| held.person != person || held.endpoint != endpoint);
        let Some(held) = self.people.get_mut(person) else { return Vec::new() };
        if held.endpoints.remove(endpoint).is_none() {
            return Vec::new();
        }
        let changed = held.published.sign_out(endpoint, held.endpoints.is_empty());
        self.notify(person, &changed)
    }

    /// Ends registrations that were not refreshed.
    pub fn expire(&mut self, now: Instant) -> Outgoing {
        self.end_endpoints(|endpoint| endpoint.until <= now)
    }

    /// The server has restarted, or lost its connections.
    pub fn end_all(&mut self) -> Outgoing {
        self.end_endpoints(|_| true)
    }

    fn end_endpoints(&mut self, ends: impl Fn(&Endpoint) -> bool) -> Outgoing {
        let mut ended = Vec::new();
        for (name, person) in &self.people {
            let all = person.endpoints.iter().filter(|(_, endpoint)| ends(endpoint));
            ended.extend(all.map(|(id, _)| (name.clone(), id.clone())));
        }
        ended.iter().flat_map(|(person, endpoint)| self.sign_out(person, endpoint)).collect()
    }
}

// The check of an endpoint's two ids (MS-SIPRE §3.3.3.1, §3.3.5.2). It shares no code with the gateway's side.

const NAMESPACE: u128 = 0xfcacfb03_8a73_46ef_91b1_e5ebeeaba4fe;

/// Whether the UUID in `+sip.instance` of this Contact follows from the epid.
pub(super) fn instance_follows_from(contact: &str, epid: &str) -> bool {
    let text = contact.split_once("+sip.instance=\"<urn:uuid:").and_then(|(_, rest)| rest.split_once('>'));
    let Some((text, _)) = text.filter(|(text, _)| text.split('-').map(str::len).eq([8, 4, 4, 4, 12])) else {
        return false;
    };
    let Ok(instance) = u128::from_str_radix(&text.replace('-', ""), 16) else { return false };
    let name = [&as_windows_stores(NAMESPACE), epid.as_bytes()].concat();
    let mut expected = digest(&SHA1_FOR_LEGACY_USE_ONLY, &name).as_ref().to_vec();
    // Version and variant, at their places in that order of bytes.
    expected[7] = (expected[7] & 0x0f) | 0x50;
    expected[8] = (expected[8] & 0x3f) | 0x80;
    as_windows_stores(instance) == expected[..16]
}

/// The first three fields of a GUID are little-endian.
fn as_windows_stores(guid: u128) -> [u8; 16] {
    let bytes = guid.to_be_bytes();
    [3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15].map(|at| bytes[at])
}
