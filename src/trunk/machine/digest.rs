//! Digest authentication towards a peer that demands a password (RFC 3261 §22, RFC 8760).
//!
//! `rsip` splits the challenge and computes the response. Its typed headers are not used: they reject a list in `qop`
//! and the name `SHA-256`, and print a quoted `qop`. It computes the `-sess` algorithms and `auth-int` wrongly, so
//! such challenges are skipped.
//!
//! The password is in [`super::Peers`], never in a record. Each request is first sent without credentials.

use lyncpin_config::Secret;
use lyncpin_protocol::sip::Message;
use rsip::headers::auth::{Algorithm, AuthQop};
use rsip::headers::typed::Tokenize;
use rsip::headers::typed::tokenizers::AuthTokenizer;
use rsip::services::DigestGenerator;

use super::sent::RequestKind;
use super::step::Step;
use super::{Context, Note};

/// The header of a challenge, and the header of its credentials.
const HEADERS: [(&str, &str); 2] =
    [("WWW-Authenticate", "Authorization"), ("Proxy-Authenticate", "Proxy-Authorization")];
/// Realms that one request answers under each header.
const REALMS_MAX: usize = 3;
/// `rsip` prints the nonce count in decimal, which equals the hexadecimal form up to here.
const COUNT_MAX: u8 = 9;

/// The gateway's user and password at one peer.
#[derive(Clone, Copy)]
pub(super) struct Account<'a> {
    user: &'a str,
    password: &'a Secret,
}

#[derive(Clone, Debug, PartialEq)]
struct Challenge {
    realm: String,
    nonce: String,
    opaque: Option<String>,
    algorithm: Algorithm,
    has_qop: bool,
    /// The password was right, but the nonce had expired.
    is_stale: bool,
    /// Requests that have used the nonce.
    count: u8,
}

impl Challenge {
    /// Reads a challenge, or our own credentials, which repeat theirs. `None`: it cannot be answered.
    fn read(value: &str) -> Option<Self> {
        let tokens = AuthTokenizer::tokenize(value).ok()?;
        // `rsip` does not read escapes, so such values would be repeated wrongly.
        let is_plain = tokens.params.iter().all(|(_, value)| !value.contains(['"', '\\']));
        if !tokens.scheme.value.eq_ignore_ascii_case("Digest") || !is_plain {
            return None;
        }
        let param = |name: &str| {
            let is_it = |key: &str| key.trim_matches([' ', '\t', ',']).eq_ignore_ascii_case(name);
            tokens.params.iter().find(|(key, _)| is_it(key)).map(|(_, value)| *value)
        };
        let is = |text: &str, word: &str| text.trim().eq_ignore_ascii_case(word);
        let algorithm = match param("algorithm").unwrap_or("MD5") {
            name if is(name, "MD5") => Algorithm::Md5,
            name if is(name, "SHA-256") => Algorithm::Sha256,
            _ => return None,
        };
        if param("qop").is_some_and(|list| !list.split(',').any(|qop| is(qop, "auth"))) {
            return None;
        }
        Some(Self {
            realm: param("realm")?.to_owned(),
            nonce: param("nonce")?.to_owned(),
            opaque: param("opaque").map(str::to_owned),
            algorithm,
            has_qop: param("qop").is_some(),
            is_stale: param("stale").is_some_and(|stale| is(stale, "true")),
            count: param("nc").and_then(|count| count.parse().ok()).unwrap_or(0),
        })
    }

    fn credentials(&self, account: Account<'_>, request: &Message, cnonce: &str) -> Option<String> {
        let Self { realm, nonce, algorithm, .. } = self;
        let (user, uri) = (account.user, request.request_uri()?);
        let count = self.count.checked_add(1).filter(|count| *count <= COUNT_MAX)?;
        let qop = self.has_qop.then(|| AuthQop::Auth { cnonce: cnonce.to_owned(), nc: count });
        // `rsip` hashes its own spelling of a URI that it has parsed. It prints a bare host unchanged.
        let host_with_port = rsip::HostWithPort { host: rsip::Host::Domain(uri.into()), port: None };
        let generator = DigestGenerator {
            username: user,
            password: account.password.reveal(),
            nonce,
            uri: &rsip::Uri { host_with_port, ..rsip::Uri::default() },
            realm,
            method: &request.method()?.parse().ok()?,
            qop: qop.as_ref(),
            algorithm: *algorithm,
        };
        let response = generator.compute();
        let algorithm = if *algorithm == Algorithm::Md5 { "MD5" } else { "SHA-256" };
        let opaque = self.opaque.as_ref().map(|opaque| format!(", opaque=\"{opaque}\"")).unwrap_or_default();
        let qop = qop.map(|_| format!(", qop=auth, nc={count:08x}, cnonce=\"{cnonce}\"")).unwrap_or_default();
        Some(format!(
            "Digest username=\"{user}\", realm=\"{realm}\", nonce=\"{nonce}\", uri=\"{uri}\", response=\"{response}\", \
             algorithm={algorithm}{opaque}{qop}"
        ))
    }
}

impl<'a> Account<'a> {
    /// `None`: the peer has no user, or its password could not be read.
    pub fn at(peer: &str, context: &Context<'a>) -> Option<Self> {
        let user = context.settings.trunk.peer(peer)?.user.as_deref()?;
        Some(Self { user, password: context.peers.password(peer)? })
    }

    /// The request, to be sent again after `refusal`: with credentials for each new challenge, and with the next nonce
    /// count in those that it had. `None`: a challenge cannot be answered, or our answer to it was refused.
    ///
    /// `accepts_stale`: a realm that calls its nonce stale is answered again. The caller limits how often.
    pub fn sign(self, request: &Message, refusal: &Message, cnonce: &str, accepts_stale: bool) -> Option<Message> {
        let mut signed = request.clone();
        let mut is_answered = !is_challenge(refusal);
        for (challenges, credentials) in HEADERS {
            let mut existing: Vec<Challenge> =
                request.headers.fields(credentials).filter_map(Challenge::read).collect();
            let mut new: Vec<Challenge> = Vec::new();
            for challenge in refusal.headers.fields(challenges).filter_map(Challenge::read) {
                // RFC 8760 §2.4: a realm lists its preferred algorithm first.
                if new.iter().any(|first| first.realm == challenge.realm) {
                    continue;
                }
                if let Some(at) = existing.iter().position(|old| old.realm == challenge.realm) {
                    let old = existing.remove(at);
                    (accepts_stale && challenge.is_stale && old.nonce != challenge.nonce).then_some(())?;
                }
                new.push(Challenge { count: 0, ..challenge });
            }
            if existing.len() + new.len() > REALMS_MAX {
                return None;
            }
            is_answered |= !new.is_empty();
            signed.headers.remove(credentials);
            for challenge in existing.iter().chain(&new) {
                signed.headers.push(credentials, challenge.credentials(self, request, cnonce)?);
            }
        }
        is_answered.then_some(signed)
    }
}

pub(super) fn is_challenge(response: &Message) -> bool {
    matches!(response.status(), Some(401 | 407))
}

/// The headers of a request that are credentials.
pub(super) fn credentials_in(request: &Message) -> impl Iterator<Item = (&'static str, &str)> {
    HEADERS.into_iter().flat_map(|(_, name)| request.headers.fields(name).map(move |value| (name, value)))
}

impl Step<'_> {
    /// Sends a request in a dialog again with credentials (RFC 3261 §22.2). False: the response is the request's result.
    pub fn answers_challenge(&mut self, at: usize, response: &Message) -> bool {
        let (context, sent) = (self.at, &self.call.sent[at]);
        let is_unwanted = sent.kind == RequestKind::Unwanted && !sent.is_correction;
        let is_wanted = !(sent.is_invite() && (sent.is_cancelled || is_unwanted));
        let leg = self.call.legs.iter().find(|leg| leg.no == sent.leg);
        let Some(leg) = leg.filter(|_| is_wanted && is_challenge(response)) else { return false };
        let (peer, name) = (leg.peer.clone(), self.call.names.name());
        let signed =
            Account::at(&peer, context).and_then(|account| account.sign(&sent.message, response, &name, false));
        let Some(request) = signed else {
            self.notes(Note::NotTrusted { peer, status: response.status().unwrap_or_default() });
            return false;
        };
        self.resend(at, request, &name, response);
        true
    }
}
