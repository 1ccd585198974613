//! Which headers pass from one side to the other, and which the gateway adds.
//!
//! A header passes unchanged, unless [`TABLE`] has a reason against it.

use std::ops::RangeInclusive;

use lyncpin_config::TrunkPeer;
use lyncpin_protocol::sip::{Message, Uri, long_form};

use super::identity::{self, Parties, SENDER};
use super::key::unescaped;
use super::leg::has;
use super::step::Step;
use super::{Settings, Side, sdp};

/// The gateway's rule for a header, and its reason.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Rule {
    /// Dropped: it concerns one connection or transaction.
    HopByHop,
    /// Dropped: it identifies a dialog or subscription, and each side has its own.
    Dialog,
    /// Dropped: the gateway writes its own.
    LocalAddress,
    /// Dropped: it is valid for one peer only, or signs what the gateway changes.
    Credentials,
    /// Dropped: the other side would rely on an extension that the gateway does not keep.
    Extension,
    /// Passes in a response with one of these statuses, which needs it. Otherwise it concerns one side only.
    Explains(RangeInclusive<u16>),
    /// Names a party or hides it, and passes in the form of the other side.
    Party,
    /// Describes the body, and passes with it.
    Body,
    /// Dropped if the number is withheld: it reveals the person (RFC 3323 §4.1).
    Personal,
    /// Passes even if it contains a withheld number: the called system acts on it.
    Essential,
}

static TABLE: [(Rule, &[&str]); 16] = [
    (Rule::HopByHop, &["Via", "Route", "Record-Route", "Max-Forwards", "Content-Length", "Timestamp"]),
    (Rule::HopByHop, &["Path", "Service-Route", "Proxy-Require", "Flow-Timer", "Feature-Caps"]),
    (Rule::Dialog, &["Call-ID", "From", "To", "CSeq", "Contact", "RAck", "Replaces", "Join", "Target-Dialog"]),
    (Rule::Dialog, &["Refer-To", "Refer-Sub", "Event", "Subscription-State"]),
    (
        Rule::LocalAddress,
        &["Allow", "Supported", "Require", "Session-Expires", "User-Agent", "Server", "ms-call-source"],
    ),
    (
        Rule::Credentials,
        &[
            "Authorization",
            "Proxy-Authorization",
            "Authentication-Info",
            "Proxy-Authentication-Info",
            "Identity",
            "Identity-Info",
        ],
    ),
    (Rule::Extension, &["Allow-Events", "Security-Client", "Security-Server", "Security-Verify"]),
    // RFC 3262 §7.1.
    (Rule::Explains(101..=199), &["RSeq"]),
    // RFC 3261 §21.4.2, §21.4.8.
    (Rule::Explains(401..=407), &["WWW-Authenticate", "Proxy-Authenticate"]),
    // RFC 3261 §21.4.13, §21.4.15, RFC 4028 §6. The gateway could not find media keys in a compressed body.
    (Rule::Explains(415..=422), &["Accept-Encoding", "Unsupported", "Min-SE"]),
    (Rule::Party, &["Privacy"]),
    (Rule::Party, &SENDER),
    (Rule::Party, &OTHER_PARTIES),
    (
        Rule::Body,
        &["Content-Type", "Content-Disposition", "Content-Encoding", "Content-Language", "Content-ID", "MIME-Version"],
    ),
    (Rule::Personal, &["Organization", "Reply-To", "In-Reply-To"]),
    // RFC 6442 §4: the location of an emergency call.
    (Rule::Essential, &["Geolocation", "Geolocation-Routing", "Priority", "Reason", "User-to-User"]),
];

const OTHER_PARTIES: [&str; 4] = ["Diversion", "History-Info", "Referred-By", "P-Called-Party-ID"];

/// Prefixes of Lync's own headers. They name its servers and users, and mean nothing to a phone system.
const LYNC_PREFIXES: [&str; 2] = ["ms-", "x-ms-"];

/// Methods that the gateway handles without the other side.
pub(super) const METHODS: &str = "INVITE, ACK, CANCEL, BYE, OPTIONS, REFER, SUBSCRIBE";
/// Methods that need the other side.
const RELAYED_METHODS: [&str; 3] = ["PRACK", "UPDATE", "INFO"];
/// Extensions that the gateway understands in Require.
pub(super) const UNDERSTOOD: [&str; 3] = ["100rel", "timer", "replaces"];
/// Extensions that need only headers that pass: RFC 6442, RFC 7044, RFC 5373, RFC 7433, RFC 4412.
const END_TO_END: [&str; 7] =
    ["geolocation", "geolocation-http", "geolocation-sip", "histinfo", "answermode", "uui", "resource-priority"];

/// The rule of a header, and its name as the standard spells it.
fn rule_of(name: &str) -> (Option<&'static Rule>, &str) {
    let name = long_form(name);
    let listed = TABLE.iter().find_map(|(rule, names)| {
        names.iter().find(|candidate| candidate.eq_ignore_ascii_case(name)).map(|candidate| (Some(rule), *candidate))
    });
    listed.unwrap_or((None, name))
}

/// The way of a message from one peer to another.
pub(super) struct Crossing<'s> {
    from: (String, Side),
    to: (String, Side),
    /// The sender has withheld its number earlier in the dialog.
    is_withheld: bool,
    settings: &'s Settings,
}

impl<'s> Crossing<'s> {
    pub fn new(from: (&str, Side), to: (&str, Side), settings: &'s Settings) -> Self {
        Self { from: (from.0.to_owned(), from.1), to: (to.0.to_owned(), to.1), is_withheld: false, settings }
    }

    /// Whether media keys pass. An answer repeats the way of its offer, so both peers need TLS (RFC 4568 §8.3).
    fn is_secure(&self) -> bool {
        [&self.from, &self.to]
            .iter()
            .all(|(name, _)| self.settings.trunk.peer(name).is_some_and(|to| to.address.secure))
    }

    /// Whether an offer is left without media, because its keys do not pass.
    pub fn loses_media_of(&self, offer: &Message) -> bool {
        !self.is_secure() && sdp::is_only_encrypted(offer)
    }

    /// Copies the headers that pass, and the body.
    pub fn pass(&self, from: &Message, to: &mut Message) {
        let is_withheld = identity::withholds(from).unwrap_or(self.is_withheld);
        self.pass_parties(SENDER.into_iter().chain(OTHER_PARTIES), is_withheld, from, to);
        // The number in the forms of both sides.
        let withheld = if is_withheld { [from, to].map(identity::number_tails).concat() } else { Vec::new() };
        for (name, value) in from.headers.iter() {
            let (rule, name) = rule_of(name);
            let passes = match rule {
                None => !self.is_internal(name) && !withheld.iter().any(|digits| value.contains(digits)),
                Some(Rule::Essential) => true,
                Some(Rule::Personal) => !is_withheld,
                Some(Rule::Explains(statuses)) => to.status().is_some_and(|status| statuses.contains(&status)),
                Some(_) => false,
            };
            if passes {
                to.headers.push(name, value);
            }
        }
        // RFC 3261 §21.4.16: a 421 lists what the other side demands.
        let is_demanded = to.status() == Some(421);
        for extension in from.headers.values("Require").filter(|one| is_demanded || is_in(&END_TO_END, one)) {
            to.headers.push("Require", extension);
        }
        if to.status() == Some(405) {
            // RFC 3261 §21.4.6.
            to.headers.push("Allow", allow(&from.headers.values("Allow").collect::<Vec<_>>().join(",")));
        }
        self.pass_body(from, to);
    }

    /// Copies who has sent a message, and the body: for a message of another kind.
    pub fn pass_sender_and_body(&self, from: &Message, to: &mut Message) {
        self.pass_parties(SENDER.into_iter(), identity::withholds(from).unwrap_or(self.is_withheld), from, to);
        self.pass_body(from, to);
    }

    pub fn pass_body(&self, from: &Message, to: &mut Message) {
        if from.body.is_empty() {
            return;
        }
        for (name, value) in from.headers.iter() {
            if let (Some(Rule::Body), name) = rule_of(name) {
                to.headers.push(name, value);
            }
        }
        to.body = from.body.clone();
        if !self.is_secure() {
            sdp::remove_keys(to);
        }
    }

    /// Both peers are trusted with a withheld number, if it has the mark that forbids showing it (RFC 3325 §5).
    fn pass_parties(
        &self,
        names: impl Iterator<Item = &'static str>,
        is_withheld: bool,
        from: &Message,
        to: &mut Message,
    ) {
        from.headers.fields("Privacy").for_each(|value| to.headers.push("Privacy", value));
        let Some(peer) = self.settings.trunk.peer(&self.to.0) else { return };
        let parties = Parties { from: (&self.from.0, self.from.1), to: peer, settings: self.settings };
        let withholds_name = identity::withholds_name(from);
        for name in names {
            for value in parties.all(name, from) {
                let is_hidden = withholds_name && SENDER.contains(&name);
                to.headers.push(name, if is_hidden { identity::nameless(&value) } else { &value });
            }
        }
        let is_named = || SENDER.iter().any(|name| to.headers.get(name).is_some());
        if is_withheld && is_named() {
            let mut kinds: Vec<&str> = from.headers.values("Privacy").flat_map(|value| value.split(';')).collect();
            kinds.retain(|kind| !is_in(&["id", "none"], kind.trim()));
            kinds.push("id");
            to.headers.set("Privacy", kinds.join(";"));
        }
    }

    fn is_internal(&self, name: &str) -> bool {
        let begins = |prefix: &&str| name.get(..prefix.len()).is_some_and(|start| start.eq_ignore_ascii_case(prefix));
        self.to.1 == Side::Phones && LYNC_PREFIXES.iter().any(begins)
    }
}

impl<'s> Step<'s> {
    /// The way from one leg to another. A leg that is gone counts as a phone system without TLS.
    pub fn crossing(&self, from: Option<u32>, to: u32) -> Crossing<'s> {
        let [from, to] = [from, Some(to)].map(|no| self.call.legs.iter().find(|leg| Some(leg.no) == no));
        let [sender, receiver] = [from, to].map(|leg| leg.map_or(("", Side::Phones), |leg| (&leg.peer, leg.side)));
        Crossing {
            is_withheld: from.is_some_and(|leg| leg.is_withheld),
            ..Crossing::new(sender, receiver, self.at.settings)
        }
    }
}

/// Copies what has passed into a request of ours to another request in the same dialog.
pub(super) fn repeat(from: &Message, to: &mut Message) {
    for (name, value) in from.headers.iter() {
        if !matches!(rule_of(name).0, Some(Rule::HopByHop | Rule::Dialog | Rule::LocalAddress | Rule::Credentials)) {
            to.headers.push(name, value);
        }
    }
    to.body = from.body.clone();
}

/// Adds the headers in the URI of a transfer or redirection, which `peer` has named, to the INVITE for that URI. They
/// cannot change who calls, the location or the body (RFC 3261 §19.1.5).
pub(super) fn add_embedded(uri: &Uri, peer: &TrunkPeer, invite: &mut Message) {
    for (name, value) in uri.headers().unwrap_or_default().split('&').filter_map(|header| header.split_once('=')) {
        let (name, value) = (unescaped(name), unescaped(value));
        // Writing a header removes other characters, so the name could become one of the table.
        if name.is_empty() || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte)) {
            continue;
        }
        match rule_of(&name) {
            (None, name) if name.eq_ignore_ascii_case("body") => {}
            (None, name) | (_, name @ "User-to-User") => invite.headers.set(name, value),
            (_, name @ ("Diversion" | "History-Info" | "Referred-By")) if invite.headers.get(name).is_none() => {
                identity::written_by(&value, peer).into_iter().for_each(|value| invite.headers.push(name, value));
            }
            _ => {}
        }
    }
}

/// Why the gateway answers 488 to an offer for which [`Crossing::loses_media_of`] holds.
pub(super) fn no_encryption() -> (&'static str, String) {
    ("Warning", "304 lyncpin \"The called side has no encrypted media\"".to_owned())
}

/// Product, and for Lync the mark of calls that come from a phone system: Lync's client needs it to show a call that
/// rings at several places once.
pub(super) fn sign(message: &mut Message, side: Side, settings: &Settings) {
    let name = if message.method().is_some() { "User-Agent" } else { "Server" };
    message.headers.push(name, &settings.session_config.product);
    if side == Side::Lync {
        message.headers.push("ms-call-source", "non-ms-rtc");
    }
}

/// Allow and Supported. `remote_*`: methods and extensions of the other side, in lower case.
pub(super) fn abilities(message: &mut Message, remote_allows: &str, remote_supports: &str) {
    message.headers.push("Allow", allow(remote_allows));
    let remote = ["100rel"].iter().chain(&END_TO_END).filter(|extension| has(remote_supports, extension));
    message.headers.push("Supported", remote.fold("replaces, timer".to_owned(), |list, one| format!("{list}, {one}")));
}

fn allow(remote_allows: &str) -> String {
    let remote = RELAYED_METHODS.iter().filter(|method| has(remote_allows, method));
    remote.fold(METHODS.to_owned(), |list, method| format!("{list}, {method}"))
}

/// The extensions in Require that the gateway does not understand (RFC 3261 §8.2.2.3).
pub(super) fn unsupported(request: &Message) -> Option<String> {
    let required = request.headers.values("Require");
    let unknown: Vec<&str> = required.filter(|one| !is_in(&UNDERSTOOD, one) && !is_in(&END_TO_END, one)).collect();
    (!unknown.is_empty()).then(|| unknown.join(", "))
}

fn is_in(list: &[&str], word: &str) -> bool {
    list.iter().any(|candidate| candidate.eq_ignore_ascii_case(word))
}
