//! Headers that name a party: who calls, answers, forwards or transfers, and whether the number is withheld.

use lyncpin_config::TrunkPeer;
use lyncpin_protocol::sip::{Message, NameAddr, Uri};

use super::address::{LocalAddress, caller, calling, host_text, subscriber};
use super::{Settings, Side};

/// The sender of a message, as its network names it (RFC 3325, draft-ietf-sip-privacy-04).
pub(super) const SENDER: [&str; 3] = ["P-Asserted-Identity", "P-Preferred-Identity", "Remote-Party-ID"];

/// Parameters after an address (RFC 5806 §4, RFC 7044 §5, RFC 3892 §3, Remote-Party-ID). Others are a server's own.
const PARAMS: [&str; 12] =
    ["reason", "counter", "limit", "party", "id-type", "privacy", "screen", "index", "rc", "mp", "np", "cid"];

/// The digits at the end of a number that are the same in each of its forms.
const TAIL_DIGITS: usize = 4;

/// Writes the parties that one peer has named as another peer expects them.
#[derive(Clone, Copy)]
pub(super) struct Parties<'a> {
    pub from: (&'a str, Side),
    pub to: &'a TrunkPeer,
    pub settings: &'a Settings,
}

impl Parties<'_> {
    /// The values of one header. Those that cannot be read are left out.
    pub fn all(&self, name: &str, message: &Message) -> Vec<String> {
        let addresses: Vec<NameAddr> =
            message.headers.values(name).filter_map(|value| NameAddr::parse(value).ok()).collect();
        match &addresses[..] {
            [one, other] if SENDER[..2].contains(&name) && (one.uri.scheme == "tel") != (other.uri.scheme == "tel") => {
                if one.uri.scheme == "tel" {
                    self.sip_and_tel(other, one)
                } else {
                    self.sip_and_tel(one, other)
                }
            }
            _ => addresses.iter().map(|address| self.one(address)).collect(),
        }
    }

    /// Two names of one party, which must keep their schemes (RFC 3325 §9.1). Many phone systems read only the first
    /// value, so it has a number.
    fn sip_and_tel(&self, sip: &NameAddr, tel: &NameAddr) -> Vec<String> {
        let Some(mut number) = self.number(&tel.uri) else { return vec![self.one(sip)] };
        if !number.starts_with('+') && !number.contains(";phone-context=") {
            // RFC 3966 §5.1.5.
            number = format!("{number};phone-context={}", LocalAddress::towards(&self.to.name, self.settings).host());
        }
        let display = if tel.display.is_empty() { &sip.display } else { &tel.display };
        let mut values = vec![self.one(sip), format!("{display} <tel:{number}>").trim_start().to_owned()];
        if self.number(&sip.uri).is_none() {
            values.reverse();
        }
        values
    }

    fn number(&self, uri: &Uri) -> Option<String> {
        calling(&subscriber(uri), self.from, self.to, self.settings)
    }

    /// An address with the host and port of a peer has a number in that peer's form: see [`written_by`].
    fn one(&self, address: &NameAddr) -> String {
        let is_named = |peer: &&TrunkPeer| {
            address.uri.port == Some(peer.address.port) && address.uri.host == host_text(&peer.address.host)
        };
        let named = self.settings.trunk.peers.iter().find(is_named);
        let parties = Self { from: named.map_or(self.from, |peer| (&peer.name, peer.side.into())), ..*self };
        let written = caller(&address.text, parties.from, self.to, self.settings);
        with_params(&written, &parties.mailbox(&address.uri), address)
    }

    /// The parameters of a URI that name a voice mailbox, and why the call goes there (RFC 4458 §2).
    pub fn mailbox(&self, uri: &Uri) -> String {
        let target = uri.param("target").and_then(|target| {
            let target = super::key::unescaped(target);
            let address = if target.contains(':') { format!("<{target}>") } else { format!("<tel:{target}>") };
            let user = NameAddr::parse(&caller(&address, self.from, self.to, self.settings)).ok()?.uri.user;
            let host = LocalAddress::towards(&self.to.name, self.settings).host();
            Some(format!(";target=sip:{}%40{host}", user.replace('%', "%25").replace(';', "%3B").replace('=', "%3D")))
        });
        let cause = uri.param("cause").map(|cause| format!(";cause={cause}"));
        target.into_iter().chain(cause).collect()
    }
}

/// An address that `peer` has named, for an INVITE that is stored in the form of another peer. It gets the peer's host
/// and port, so its number is translated only once.
pub(super) fn written_by(value: &str, peer: &TrunkPeer) -> Option<String> {
    let address = NameAddr::parse(value).ok()?;
    let uri = &address.uri;
    if is_anonymous(uri) {
        return Some(value.to_owned());
    }
    let (host, port) = (host_text(&peer.address.host), peer.address.port);
    let written = format!("{} <sip:{}@{host}:{port}>", address.display, subscriber(uri));
    let mailbox = ["target", "cause"].into_iter().filter_map(|name| Some(format!(";{name}={}", uri.param(name)?)));
    Some(with_params(written.trim_start(), &mailbox.collect::<String>(), &address))
}

/// Adds the parameters of `address` that pass. `written` ends with `>`.
fn with_params(written: &str, uri_params: &str, address: &NameAddr) -> String {
    // History-Info has its reason inside the URI.
    let is_passed = |header: &&str| {
        let name = header.split('=').next().unwrap_or_default();
        ["Reason", "Privacy"].iter().any(|passed| passed.eq_ignore_ascii_case(name))
    };
    let headers: Vec<&str> = address.uri.headers().unwrap_or_default().split('&').filter(is_passed).collect();
    let mark = if headers.is_empty() { "" } else { "?" };
    let written = format!("{}{uri_params}{mark}{}>", written.trim_end_matches('>'), headers.join("&"));
    PARAMS.iter().fold(written, |written, name| match address.param(name) {
        Some("") => format!("{written};{name}"),
        Some(value) => format!("{written};{name}={value}"),
        None => written,
    })
}

/// Adds those who have forwarded a call, as a redirection of `peer` names them, to the caller's INVITE. The newest one
/// comes first in Diversion (RFC 5806 §6.5), and last in History-Info (RFC 7044 §9.3).
pub(super) fn redirected(invite: &Message, redirection: &Message, peer: &str, settings: &Settings) -> Message {
    let mut invite = invite.clone();
    let Some(peer) = settings.trunk.peer(peer) else { return invite };
    let local_host = LocalAddress::towards(&peer.name, settings).host();
    for name in ["Diversion", "History-Info"] {
        // A redirection may repeat the values of our INVITE.
        let is_repeated = |value: &str| {
            NameAddr::parse(value).is_ok_and(|address| address.uri.host.eq_ignore_ascii_case(local_host))
                && invite.headers.get(name).is_some()
        };
        let added = redirection.headers.values(name).filter(|value| !is_repeated(value));
        let added: Vec<String> = added.filter_map(|value| written_by(value, peer)).collect();
        match name {
            "Diversion" => added.iter().rev().for_each(|value| invite.headers.insert_first(name, value)),
            _ => added.iter().for_each(|value| invite.headers.push(name, value)),
        }
    }
    invite
}

pub(super) fn is_anonymous(uri: &Uri) -> bool {
    let is_invalid = uri.host == "invalid" || uri.host.ends_with(".invalid");
    uri.user.is_empty() || uri.user_name().eq_ignore_ascii_case("anonymous") || is_invalid
}

/// Whether the sender of a message withholds its number (RFC 3323 §4.2, RFC 3325 §9.3). `None`: the message leaves
/// that as it was.
pub(super) fn withholds(message: &Message) -> Option<bool> {
    let headers = &message.headers;
    let asks = |kinds: &[&str]| {
        let mut requested = headers.values("Privacy").flat_map(|value| value.split(';'));
        requested.any(|one| kinds.iter().any(|kind| kind.eq_ignore_ascii_case(one.trim())))
    };
    let hides_number = |level: String| !matches!(level.as_str(), "off" | "name" | "name-network");
    let is_nameless = || headers.from().is_ok_and(|from| !from.uri.user.is_empty() && is_anonymous(&from.uri));
    if asks(&["id", "user", "header"]) || privacy_levels(message).any(hides_number) {
        Some(true)
    } else if asks(&["none"]) {
        Some(false)
    } else {
        (message.method().is_some() && is_nameless()).then_some(true)
    }
}

/// The `privacy` of each Remote-Party-ID, in lower case (draft-ietf-sip-privacy-04 §5.1).
fn privacy_levels(message: &Message) -> impl Iterator<Item = String> {
    let parties = message.headers.values("Remote-Party-ID").filter_map(|value| NameAddr::parse(value).ok());
    parties.filter_map(|party| Some(party.param("privacy")?.trim_matches('"').to_ascii_lowercase()))
}

/// Whether the sender of a message withholds only its name. Lync does not read that mark, so the name is removed.
pub(super) fn withholds_name(message: &Message) -> bool {
    privacy_levels(message).any(|level| matches!(level.as_str(), "name" | "name-network"))
}

/// An address without its display name.
pub(super) fn nameless(value: &str) -> &str {
    let display = NameAddr::parse(value).map(|address| address.display).unwrap_or_default();
    value.trim_start().strip_prefix(display.as_str()).unwrap_or(value).trim_start()
}

/// The From of a request, without a name that is withheld.
pub(super) fn shown_from(request: &Message) -> &str {
    let from = request.headers.get("From").unwrap_or_default();
    if withholds_name(request) { nameless(from) } else { from }
}

/// The last digits of each number by which a message names its sender.
pub(super) fn number_tails(message: &Message) -> Vec<String> {
    let sender_header = if message.method().is_some() { "From" } else { "To" };
    let values = [sender_header].into_iter().chain(SENDER).flat_map(|name| message.headers.values(name));
    let users: Vec<String> = values.filter_map(|value| Some(subscriber(&NameAddr::parse(value).ok()?.uri))).collect();
    let numbers = users.iter().flat_map(|user| user.split(|found: char| !found.is_ascii_digit()));
    let tails = numbers.filter(|digits| digits.len() >= TAIL_DIGITS - 1);
    tails.map(|digits| digits[digits.len().saturating_sub(TAIL_DIGITS)..].to_owned()).collect()
}
