//! Addresses and numbers: how each side writes the same person, and where a message goes.

use lyncpin_config::{Network, TrunkPeer};
use lyncpin_core::numbers::dial_plan::By;
use lyncpin_core::numbers::number::Numbers;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::session::effect::NextHop;
use lyncpin_protocol::sip::{Message, NameAddr, Uri, dialog, transaction};

use super::identity::is_anonymous;
use super::key::unescaped;
use super::leg::Leg;
use super::{Settings, Side};

pub(super) const ANONYMOUS: &str = "\"Anonymous\" <sip:anonymous@anonymous.invalid>";

/// A rule of the dial plan that gives a caller this many digits or fewer has made an extension.
const EXTENSION_DIGITS_MAX: usize = 6;

/// Parameters of a called URI that do not pass as they are: the configuration decides the way to a peer, and the gateway
/// writes the number and the mailbox itself.
const REPLACED_PARAMS: [&str; 10] =
    ["transport", "maddr", "ttl", "lr", "method", "user", "ext", "phone-context", "target", "cause"];

/// The gateway's own address, as one peer reaches it.
pub(super) struct LocalAddress<'s> {
    sent_by: &'s str,
    is_secure: bool,
}

impl<'s> LocalAddress<'s> {
    pub fn towards(peer: &str, settings: &'s Settings) -> Self {
        let is_secure = settings.trunk.peer(peer).map_or(settings.tcp.is_empty(), |peer| peer.address.secure);
        let (local, other) = if is_secure { (&settings.tls, &settings.tcp) } else { (&settings.tcp, &settings.tls) };
        Self { sent_by: if local.is_empty() { other } else { local }, is_secure }
    }

    pub fn via(&self, branch: &str) -> String {
        transaction::via(if self.is_secure { "TLS" } else { "TCP" }, self.sent_by, branch)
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
    invite.headers.values("Via").filter_map(|via| lyncpin_protocol::sip::Via::parse(via).ok()).any(|via| {
        let is_ours = [&settings.tcp, &settings.tls].iter().any(|local| via.sent_by.eq_ignore_ascii_case(local));
        let mark = via.branch.as_deref().and_then(|branch| branch.rsplit_once('.')).map(|(_, mark)| mark.to_owned());
        is_ours && mark.is_some() && mark == user
    })
}

/// The last part of a branch: the number that the INVITE asks for.
pub(super) fn loop_mark(user: &str) -> String {
    format!("{:08x}", lyncpin_protocol::sip::transaction::fingerprint(user.as_bytes()) as u32)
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
    hop_over(message.headers.values("Route").next(), message, peer, settings)
}

/// [`hop`] with the first route of the message's dialog. The transport is always the configured one, and so is the
/// port if the URI names the peer without one.
pub(super) fn hop_over(route: Option<&str>, message: &Message, peer: &str, settings: &Settings) -> NextHop {
    let peer = settings.trunk.peer(peer).map(|peer| &peer.address);
    let secure = peer.is_some_and(|peer| peer.secure);
    let Some(uri) = dialog::next_hop(route, message.request_uri().unwrap_or_default()) else {
        let (host, port) = peer.map(|peer| (peer.host.clone(), peer.port)).unwrap_or_default();
        return NextHop { host, port, secure };
    };
    let [named, host] = [uri.host.as_str(), uri.target_host()].map(|host| host.trim_matches(['[', ']']));
    let configured = peer.filter(|peer| peer.host == named || peer.host == host).map(|peer| peer.port);
    NextHop { host: host.to_owned(), port: uri.port.or(configured).unwrap_or(dialog::default_port(secure)), secure }
}

/// The Request-URI of a call to a peer.
pub(super) fn peer_uri(user: &str, peer: &TrunkPeer) -> String {
    format!("sip:{user}@{};user=phone", host_text(&peer.address.host))
}

/// The parameters of a transfer's or redirection's URI, such as `ms-opaque`, for the INVITE to `to` (RFC 3261 §19.1.5).
/// They belong to the server that the URI names, or else to the peer that has written it. No other peer gets them.
pub(super) fn own_params(uri: &Uri, written_by: (&str, Side), to: &TrunkPeer, settings: &Settings) -> String {
    let owner = peer_at(uri, settings).map_or(written_by.0, |peer| peer.name.as_str());
    if owner != to.name || written_by.1 != Side::from(to.side) || uri.host.is_empty() {
        return String::new();
    }
    let passes = |param: &&str| {
        let name = unescaped(param.split('=').next().unwrap_or_default());
        !name.is_empty() && !REPLACED_PARAMS.iter().any(|replaced| replaced.eq_ignore_ascii_case(&name))
    };
    uri.params.split(';').filter(passes).flat_map(|param| [";", param]).collect()
}

/// A host as a URI has it: an IPv6 address stands in brackets.
pub(super) fn host_text(host: &str) -> String {
    if host.contains(':') { format!("[{host}]") } else { host.to_owned() }
}

/// The peer that a URI names: by its configured host, or by an address from which only it connects.
pub(super) fn peer_at<'s>(uri: &Uri, settings: &'s Settings) -> Option<&'s TrunkPeer> {
    let host = uri.host.trim_matches(['[', ']']).trim_end_matches('.');
    let network = host.parse::<Network>().ok();
    let named = settings.trunk.peers.iter().filter(|peer| {
        peer.address.host.eq_ignore_ascii_case(host) || network.is_some_and(|network| peer.networks.contains(&network))
    });
    named.min_by_key(|peer| uri.port != Some(peer.address.port))
}

/// If a URI has a host by which the peer of this leg calls itself, it gets the host of the configuration.
pub(super) fn with_configured_host(uri: &Uri, leg: &Leg, settings: &Settings) -> Uri {
    // Lync's From has the SIP domain, under which Lync also writes the numbers of phones.
    let remote = (leg.side == Side::Phones).then_some(&leg.remote);
    let named = leg.routes.iter().chain(remote).filter_map(|value| Some(NameAddr::parse(value).ok()?.uri));
    let mut names = named.chain(Uri::parse(&leg.target));
    let is_ours = LocalAddress::towards(&leg.peer, settings).host().eq_ignore_ascii_case(&uri.host);
    let is_its = !is_ours && !uri.host.is_empty() && peer_at(uri, settings).is_none();
    match settings.trunk.peer(&leg.peer).filter(|_| is_its && names.any(|name| name.host == uri.host)) {
        Some(peer) => Uri { host: host_text(&peer.address.host), port: Some(peer.address.port), ..uri.clone() },
        None => uri.clone(),
    }
}

/// The Request-URI of an INVITE that replaces this dialog: its Contact, with a number of the call. Asterisk looks up
/// the number in its dial plan before it reads Replaces.
pub(super) fn with_number(leg: &Leg) -> String {
    let number = |uri: &Uri| Tel::parse(&format!("tel:{}", uri.user)).ok().map(|tel| tel.number.replace('#', "%23"));
    // RFC 5627: a GRUU is valid only as it is.
    let lacks_number =
        |contact: &Uri| number(contact).is_none() && ["gr", "gruu"].map(|name| contact.param(name)) == [None; 2];
    let contact = Uri::parse(&leg.target).ok().filter(lacks_number);
    let parties = [&leg.remote, &leg.local].into_iter().filter_map(|party| NameAddr::parse(party).ok());
    let number = parties.filter(|party| !is_anonymous(&party.uri)).find_map(|party| number(&party.uri));
    contact.zip(number).map_or_else(|| leg.target.clone(), |(contact, number)| with_user(&contact, &number))
}

/// A URI of [`with_number`], with the number as it is dialled at this peer.
pub(super) fn dialled_target(target: &str, to: &TrunkPeer, settings: &Settings) -> String {
    let uri = Uri::parse(target).ok().filter(|uri| uri.user.starts_with('+'));
    let dialled = uri.and_then(|uri| Some(with_user(&uri, &called(&uri.user, ("", Side::Lync), to, settings)?)));
    dialled.unwrap_or_else(|| target.to_owned())
}

fn with_user(uri: &Uri, user: &str) -> String {
    let after_user = uri.text.split_once('@').or_else(|| uri.text.split_once(':')).map_or("", |(_, rest)| rest);
    format!("{}:{user}@{after_user}", uri.scheme)
}

/// The user of a URI with its extension, which a `tel:` URI and some servers write as a parameter (RFC 3966 §5.3).
pub(super) fn subscriber(uri: &Uri) -> String {
    match uri.param("ext") {
        Some(ext) if !uri.user.contains(";ext=") => format!("{};ext={ext}", uri.user),
        _ => uri.user.clone(),
    }
}

/// Translates the user part of a called address from one side's form into that of a peer. `None`: it has no number.
pub(super) fn called(user: &str, from: (&str, Side), to: &TrunkPeer, settings: &Settings) -> Option<String> {
    let number = format!("tel:{user}");
    let tel = Tel::parse(&number).ok()?;
    let translated = match (from.1, Side::from(to.side)) {
        (Side::Lync, Side::Phones) => {
            let numbers = settings.session_config.numbers(link(&to.name, settings));
            match numbers.station(&tel).or_else(|| extension(&tel, &numbers)) {
                Some(extension) => extension,
                None if !has_plan(&numbers) && numbers.plan.dialled(&tel, numbers.link).by == By::Unchanged => {
                    tel_text(&tel)
                }
                None => numbers.dialled(&number).ok()?,
            }
        }
        (Side::Phones, Side::Lync) => {
            let numbers = settings.session_config.numbers(link(from.0, settings));
            // Without a dial plan, only Lync's own rules can complete a local number.
            let phone_context = if has_plan(&numbers) { numbers.phone_context } else { "" };
            let displayed = Numbers { phone_context, ..numbers }.shown(&tel_text(&tel));
            displayed.strip_prefix("tel:")?.trim_end_matches(";phone-context=").to_owned()
        }
        _ => return Some(user.to_owned()),
    };
    Some(translated.replace('#', "%23"))
}

fn has_plan(numbers: &Numbers<'_>) -> bool {
    numbers.plan.settings().country_code.is_some()
}

/// The `;ext=` of a number of the own company, unless a rule of the dial plan reads it. Without `company_number`, the
/// country and the length of the extension decide.
fn extension(tel: &Tel, numbers: &Numbers<'_>) -> Option<String> {
    let plan = numbers.plan.settings();
    let ext = tel.ext.as_ref().filter(|ext| ext.bytes().all(|byte| byte.is_ascii_digit()))?;
    let is_own = match &plan.company_number {
        Some(company) => tel.number.starts_with(company.as_str()),
        None => {
            tel.number.strip_prefix('+')?.starts_with(plan.country_code.as_ref()?) && ext.len() == plan.extension_digits
        }
    };
    let dialled = |tel: &Tel| numbers.plan.dialled(tel, numbers.link);
    (is_own && dialled(tel) == dialled(&Tel { ext: None, ..tel.clone() })).then(|| ext.clone())
}

/// Translates the number of a party that is shown, not dialled: a colleague by extension at the phone system, others
/// by global number. `None`: it has no number.
pub(super) fn calling(user: &str, from: (&str, Side), to: &TrunkPeer, settings: &Settings) -> Option<String> {
    if (from.1, Side::from(to.side)) != (Side::Lync, Side::Phones) {
        return called(user, from, to, settings);
    }
    let tel = Tel::parse(&format!("tel:{user}")).ok()?;
    let numbers = settings.session_config.numbers(link(&to.name, settings));
    let by_plan = || {
        let dialled = numbers.plan.dialled(&tel, numbers.link);
        let is_short = matches!(dialled.by, By::Rule(_)) && dialled.number.len() <= EXTENSION_DIGITS_MAX;
        (dialled.by == By::CompanyNumber || is_short).then_some(dialled.number)
    };
    let colleague = numbers.station(&tel).or_else(|| extension(&tel, &numbers)).or_else(by_plan);
    Some(colleague.unwrap_or_else(|| tel_text(&tel)).replace('#', "%23"))
}

/// From, or another address of a party, as the other side writes it.
pub(super) fn caller(value: &str, from: (&str, Side), to: &TrunkPeer, settings: &Settings) -> String {
    let host = LocalAddress::towards(&to.name, settings).host();
    let address = NameAddr::parse(value).ok().filter(|address| !is_anonymous(&address.uri));
    let Some(NameAddr { display, uri, .. }) = address else { return ANONYMOUS.to_owned() };
    let written = match calling(&subscriber(&uri), from, to, settings) {
        Some(user) => format!("<sip:{user}@{host};user=phone>"),
        None => format!("<sip:{}@{host}>", uri.user_name().split(';').next().unwrap_or_default()),
    };
    if display.is_empty() { written } else { format!("{display} {written}") }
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
