//! Addresses and numbers: how each side writes the same person, and where a message goes.

use super::{Settings, Side};
use crate::config::TrunkPeer;
use crate::machine::effect::NextHop;
use crate::machine::tel::Tel;
use crate::sip::{Message, NameAddr, Uri};

const ANONYMOUS: &str = "\"Anonymous\" <sip:anonymous@anonymous.invalid>";

/// The gateway's own address, as one peer reaches it.
pub(super) struct Own<'s> {
    sent_by: &'s str,
    is_secure: bool,
}

impl<'s> Own<'s> {
    pub fn towards(peer: &str, settings: &'s Settings) -> Self {
        let is_secure = settings.trunk.peer(peer).map_or(settings.tcp.is_empty(), |peer| peer.address.secure);
        let (own, other) = if is_secure { (&settings.tls, &settings.tcp) } else { (&settings.tcp, &settings.tls) };
        Self { sent_by: if own.is_empty() { other } else { own }, is_secure }
    }

    pub fn via(&self, branch: &str) -> String {
        let transport = if self.is_secure { "TLS" } else { "TCP" };
        format!("SIP/2.0/{transport} {};branch=z9hG4bK{branch}", self.sent_by)
    }

    pub fn contact(&self) -> String {
        format!("<sip:{};transport={}>", self.sent_by, if self.is_secure { "tls" } else { "tcp" })
    }

    /// Without port.
    pub fn host(&self) -> &'s str {
        match self.sent_by.rsplit_once(':') {
            Some((host, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => host,
            _ => self.sent_by,
        }
    }
}

/// Whether the top Vias show that this gateway has sent the same call before (RFC 3261 §16.3): a phone system that is
/// a proxy has sent it back.
pub(super) fn is_loop(invite: &Message, settings: &Settings) -> bool {
    let user = invite.request_uri().and_then(|uri| Uri::parse(uri).ok()).map(|uri| loop_mark(&uri.user));
    invite.headers.values("Via").filter_map(|via| crate::sip::Via::parse(via).ok()).any(|via| {
        let is_ours = [&settings.tcp, &settings.tls].iter().any(|own| via.sent_by.eq_ignore_ascii_case(own));
        let mark = via.branch.as_deref().and_then(|branch| branch.rsplit_once('.')).map(|(_, mark)| mark.to_owned());
        is_ours && mark.is_some() && mark == user
    })
}

/// The last part of a branch: the number that the INVITE asks for.
pub(super) fn loop_mark(user: &str) -> String {
    format!("{:08x}", crate::machine::transaction::fingerprint(user.as_bytes()) as u32)
}

/// From or To without tag, epid and other parameters.
pub(super) fn bare(value: &str) -> String {
    let Ok(address) = NameAddr::parse(value) else { return value.to_owned() };
    match address.display.as_str() {
        "" => format!("<{}>", address.uri.text),
        display => format!("{display} <{}>", address.uri.text),
    }
}

/// The address of a peer's next hop (RFC 3261 §8.1.2): the first Route, else the Request-URI.
pub(super) fn hop(message: &Message, peer: &str, settings: &Settings) -> NextHop {
    let peer = settings.trunk.peer(peer);
    let route = message.headers.values("Route").next().and_then(|route| NameAddr::parse(route).ok());
    let uri = route.map(|route| route.uri).or_else(|| Uri::parse(message.request_uri()?).ok());
    let secure = peer.is_some_and(|peer| peer.address.secure);
    let known = peer.map(|peer| NextHop { host: peer.address.host.clone(), port: peer.address.port, secure });
    let Some(uri) = uri.filter(|uri| !uri.host.is_empty()) else {
        return known.unwrap_or(NextHop { host: String::new(), port: 0, secure });
    };
    let host = uri.host.trim_matches(['[', ']']).to_owned();
    match known {
        Some(known) if uri.port.is_none() && known.host == host => known,
        _ => NextHop { host, port: uri.port.unwrap_or(if secure { 5061 } else { 5060 }), secure },
    }
}

/// The Request-URI of a call to a peer.
pub(super) fn peer_uri(user: &str, peer: &TrunkPeer) -> String {
    let host = &peer.address.host;
    let host = if host.contains(':') { format!("[{host}]") } else { host.clone() };
    format!("sip:{user}@{host};user=phone")
}

/// Translates the user part of a called address from one side's form into that of a peer. `None`: it has no number.
pub(super) fn called(user: &str, from: (&str, Side), to: &TrunkPeer, settings: &Settings) -> Option<String> {
    let number = format!("tel:{user}");
    let tel = Tel::parse(&number).ok()?;
    match (from.1, Side::from(to.side)) {
        (Side::Lync, Side::Phones) => {
            let dialled = settings.rules.numbers(link(&to.name, settings)).dialled(&number).ok()?;
            Some(dialled.replace('#', "%23"))
        }
        (Side::Phones, Side::Lync) => {
            let shown = settings.rules.numbers(link(from.0, settings)).shown(&tel_text(&tel));
            Some(shown.strip_prefix("tel:")?.replace('#', "%23"))
        }
        _ => Some(user.to_owned()),
    }
}

/// The caller as the other side writes it: a colleague by extension at the phone system, others by global number.
pub(super) fn caller(value: &str, from: (&str, Side), to: &TrunkPeer, settings: &Settings) -> String {
    let host = Own::towards(&to.name, settings).host();
    let Ok(address) = NameAddr::parse(value) else { return ANONYMOUS.to_owned() };
    let uri = &address.uri;
    if uri.user.is_empty() || uri.user_name().eq_ignore_ascii_case("anonymous") || uri.host.ends_with(".invalid") {
        return ANONYMOUS.to_owned();
    }
    let user = Tel::parse(&format!("tel:{}", uri.user)).ok().and_then(|tel| match (from.1, Side::from(to.side)) {
        (Side::Lync, Side::Phones) => {
            let station = settings.rules.numbers(link(&to.name, settings)).station(&tel);
            Some(station.unwrap_or(tel.number).replace('#', "%23"))
        }
        (Side::Phones, Side::Lync) => called(&uri.user, from, to, settings),
        _ => Some(uri.user.clone()),
    });
    let written = match user {
        Some(user) => format!("<sip:{user}@{host};user=phone>"),
        None => format!("<sip:{}@{host}>", uri.user_name().split(';').next().unwrap_or_default()),
    };
    if address.display.is_empty() { written } else { format!("{} {written}", address.display) }
}

/// The parameters of an address in a Diversion or History-Info header (RFC 5806 §4, RFC 7044 §5). Lync's own parameters do
/// not pass.
const FORWARDER_PARAMS: [&str; 9] = ["reason", "counter", "limit", "privacy", "screen", "index", "rc", "mp", "np"];

/// A party that has forwarded the call, as the other side writes it. `None`: it cannot be read.
pub(super) fn forwarder(value: &str, from: (&str, Side), to: &TrunkPeer, settings: &Settings) -> Option<String> {
    let address = NameAddr::parse(value).ok()?;
    let mut written = caller(value, from, to, settings);
    // History-Info has its reason inside the URI.
    let is_passed = |header: &&str| {
        let name = header.split('=').next().unwrap_or_default();
        ["Reason", "Privacy"].iter().any(|passed| passed.eq_ignore_ascii_case(name))
    };
    let headers: Vec<&str> = address.uri.headers().unwrap_or_default().split('&').filter(is_passed).collect();
    if !headers.is_empty() && written.ends_with('>') {
        written.pop();
        written = format!("{written}?{}>", headers.join("&"));
    }
    for name in FORWARDER_PARAMS {
        match address.param(name) {
            Some("") => written = format!("{written};{name}"),
            Some(value) => written = format!("{written};{name}={value}"),
            None => {}
        }
    }
    Some(written)
}

/// The [[cti]] link whose numbers a phone system uses.
fn link<'s>(peer: &'s str, settings: &'s Settings) -> &'s str {
    settings.trunk.peer(peer).and_then(|peer| peer.link.as_deref()).unwrap_or(peer)
}

fn tel_text(tel: &Tel) -> String {
    match &tel.ext {
        Some(ext) => format!("{};ext={ext}", tel.number),
        None => tel.number.clone(),
    }
}

/// Whether a called number is an emergency number, perhaps after the access code for an outside line.
pub(super) fn is_emergency(user: &str, settings: &Settings) -> bool {
    let Ok(tel) = Tel::parse(&format!("tel:{user}")) else { return false };
    let number = tel.number.trim_start_matches('+');
    let outside = number.strip_prefix(settings.rules.dial_plan.outside_line());
    settings.trunk.emergency_numbers.iter().any(|emergency| emergency == number || Some(emergency.as_str()) == outside)
}
