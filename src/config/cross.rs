//! Checks that concern several keys: values that are each allowed may not fit together.

use std::collections::HashMap;

use crate::address::Security;
use crate::diagnostic::Diagnostic;
use crate::reader::Lines;
use crate::sip::{PROFILES_MAX, TlsVersion};
use crate::{Config, ListenAddress, Network, TrunkPeer};

/// Most SIP listeners of a node.
const LISTENERS_MAX: usize = 16;

/// Finds values that do not fit together. A key that has a fault already is skipped.
pub(super) fn check(config: &Config, lines: &Lines, reported: &[Diagnostic]) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    listeners(config, &mut found);
    peers(config, &mut found);
    tls(config, &mut found);
    super::cti::check(config, lines, &mut found);
    super::dial_plan::check(config, &mut found);
    super::cluster::check(config, &mut found);
    super::admin::check(config, &mut found);
    super::active_directory::check(config, lines, &mut found);
    super::phone_page::check(config, &mut found);
    super::cti::check_front_desk(config, &mut found);
    super::pair_address::check(config, &mut found);
    super::mail::check(&config.mail, &mut found);
    super::mail::check_missed_calls(config, &mut found);
    super::presence::check(config, &mut found);
    super::sign_on::check(config, &mut found);
    super::teams::check(config, &mut found);
    super::trunk::check(config, &mut found);
    super::webhooks::check(config, &mut found);
    config.web_services.proxy_keys().check("web_services", &mut found);
    trunk_sides(config, &mut found);
    bounds(config, &mut found);
    profiles(config, &mut found);
    found.retain(|diagnostic| !reported.iter().any(|other| other.is_fault() && is_within(&other.key, &diagnostic.key)));
    for diagnostic in &mut found {
        diagnostic.line = diagnostic.line.or_else(|| lines.of(&diagnostic.key));
    }
    found
}

/// Whether the key `reported` is `key`, or a key below it.
pub fn is_within(reported: &str, key: &str) -> bool {
    reported.strip_prefix(key).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

fn listeners(config: &Config, found: &mut Vec<Diagnostic>) {
    let listen = &config.sip.listen;
    if listen.is_empty() {
        let diagnostic =
            Diagnostic::fault("no_listener", "sip.listen").value("[]").allowed("a node needs at least one listener");
        found.push(diagnostic.remedy("add an address, e.g. \"tcp://127.0.0.1:5060\""));
    }
    for (n, address) in listen.iter().enumerate().skip(LISTENERS_MAX) {
        found.push(
            Diagnostic::fault("too_many_listeners", format!("sip.listen[{n}]"))
                .value(format!("{:?}", address.to_string()))
                .allowed(format!("at most {LISTENERS_MAX} addresses are listened on"))
                .remedy("remove some"),
        );
    }
    for (n, address) in listen.iter().enumerate().take(LISTENERS_MAX) {
        if let Some(first) = listen[..n].iter().position(|other| collide(address, other)) {
            found.push(
                Diagnostic::fault("listener_twice", format!("sip.listen[{n}]"))
                    .value(format!("{:?}", address.to_string()))
                    .allowed(format!("sip.listen[{first}] listens there already ({})", listen[first]))
                    .remedy("remove one of the two, or give it another port"),
            );
        }
    }
}

/// Whether the second bind would fail: the same port on the same address, or on all.
fn collide(one: &ListenAddress, other: &ListenAddress) -> bool {
    let is_all = |host: &str| host == "0.0.0.0" || host == "::";
    one.port == other.port && one.port != 0 && (one.host == other.host || is_all(&one.host) || is_all(&other.host))
}

fn peers(config: &Config, found: &mut Vec<Diagnostic>) {
    let sip = &config.sip;
    let exposed = sip.listen.iter().find(|address| !address.is_loopback());
    for (n, network) in sip.trusted_peers.iter().enumerate().filter(|(_, network)| network.is_everything()) {
        found.push(
            Diagnostic::warning("everybody_trusted", format!("sip.trusted_peers[{n}]"))
                .value(format!("{:?}", network.to_string()))
                .allowed("this lets any address connect")
                .remedy("name the front ends' addresses or networks"),
        );
    }
    for (n, balancer) in sip.balancers.iter().enumerate() {
        if exposed.is_some()
            && let Some(peer) = sip.trusted_peers.iter().find(|peer| peer.contains(*balancer) && !peer.is_everything())
        {
            found.push(
                Diagnostic::warning("balancer_is_peer", format!("sip.balancers[{n}]"))
                    .value(format!("{:?}", balancer.to_string()))
                    .allowed(format!("sip.trusted_peers holds {peer} too; from a balancer a PROXY header is required"))
                    .remedy("take it out of one of the two, unless the balancer's own health checks need it in both"),
            );
        }
    }
    let mtls = sip.listen.iter().find(|address| address.security == Security::Mtls);
    if let Some(address) = mtls
        && sip.peer_names.is_empty()
    {
        found.push(
            Diagnostic::fault("no_peer_names", "sip.peer_names")
                .value("[]")
                .allowed(format!("{address} verifies the names of clients, and none is configured"))
                .remedy("name the front ends as their certificates do, e.g. peer_names = [\"fe01.contoso.com\"]"),
        );
    }
    if let Some(n) = sip.peer_names.iter().position(|name| name.matches_any_name()) {
        found.push(
            Diagnostic::warning("every_certificate", format!("sip.peer_names[{n}]"))
                .value("\"*\"")
                .allowed("every certificate the CA vouches for may connect")
                .remedy("name the front ends as their certificates do"),
        );
    }
}

fn tls(config: &Config, found: &mut Vec<Diagnostic>) {
    let listen = &config.sip.listen;
    let tls = &config.sip.tls;
    if let Some(address) = listen.iter().find(|address| address.security.is_secure()) {
        let files = [
            ("cert", &tls.cert, "needs a certificate"),
            ("key", &tls.key, "needs its certificate's key"),
            ("ca", &tls.ca, "means TLS towards front ends, so their certificates need an authority"),
        ];
        for (name, _, reason) in files.into_iter().filter(|(_, path, _)| path.is_none()) {
            found.push(
                Diagnostic::fault("no_certificate", format!("sip.tls.{name}"))
                    .allowed(format!("{address} {reason}"))
                    .remedy(format!("name the PEM file: {name} = \"{name}.pem\"")),
            );
        }
    }
    if tls.min_version < TlsVersion::Tls12 && !tls.legacy {
        found.push(
            Diagnostic::fault("old_tls", "sip.tls.min_version")
                .value(format!("{:?}", tls.min_version.keyword()))
                .allowed("versions below \"1.2\" need OpenSSL")
                .remedy("set legacy = true beside it, or ask for \"1.2\""),
        );
    }
    if let Some(ciphers) = tls.legacy_ciphers.as_ref()
        && !tls.legacy
    {
        found.push(
            Diagnostic::fault("ciphers_without_legacy", "sip.tls.legacy_ciphers")
                .value(format!("{ciphers:?}"))
                .allowed("the list is read with legacy = true only")
                .remedy("set legacy = true beside it, or remove the list"),
        );
    }
    if tls.weak_certificates && !tls.legacy {
        found.push(
            Diagnostic::fault("weak_without_legacy", "sip.tls.weak_certificates")
                .value("true")
                .allowed("only OpenSSL checks SHA-1 signatures and keys of 1024 bits")
                .remedy(
                    "set legacy = true beside it, in a build with the feature legacy-tls \
                     (docs/install/pair.md#build-the-package)",
                ),
        );
    }
    if tls.legacy && !cfg!(feature = "legacy-tls") {
        found.push(
            Diagnostic::fault("no_legacy_build", "sip.tls.legacy")
                .value("true")
                .allowed("this program was built without OpenSSL")
                .remedy("use a build with the feature legacy-tls, or set legacy = false"),
        );
    }
}

/// A connection belongs to the peer with the narrowest network that fits. If two sides have the same one, the calls of
/// one side would come back to it. Peers of one side may share a network, as the servers of a pool do.
fn trunk_sides(config: &Config, found: &mut Vec<Diagnostic>) {
    let peers = if config.trunk.is_on() { config.trunk.peers.as_slice() } else { &[] };
    for (n, peer) in peers.iter().enumerate() {
        let Some((other, network)) = shared_network(peer, &peers[..n]) else { continue };
        let key = if peer.networks.is_empty() { "address" } else { "networks" };
        found.push(
            Diagnostic::fault("network_of_both_sides", format!("trunk.peers[{n}].{key}"))
                .value(format!("{:?}", network.to_string()))
                .allowed(format!("{:?} connects from there too, so a call could be from either side", other.name))
                .remedy("name each peer's own addresses in networks, or use TLS for one of the two"),
        );
    }
}

/// The first peer of the other side whose connections look like those of `peer`, with the network that both have.
fn shared_network<'a>(peer: &TrunkPeer, others: &'a [TrunkPeer]) -> Option<(&'a TrunkPeer, Network)> {
    for other in others {
        if other.side == peer.side || differ_by_tls(peer, other) {
            continue;
        }
        for network in peer.sources() {
            if other.sources().contains(&network) {
                return Some((other, network));
            }
        }
    }
    None
}

/// Whether a certificate shows which of the two has connected.
fn differ_by_tls(one: &TrunkPeer, other: &TrunkPeer) -> bool {
    let (one, other) = (&one.address, &other.address);
    one.secure != other.secure || (one.secure && !one.host.eq_ignore_ascii_case(&other.host))
}

fn bounds(config: &Config, found: &mut Vec<Diagnostic>) {
    let sip = &config.sip;
    if sip.min_se_s > sip.session_expires_s {
        found.push(
            Diagnostic::fault("session_times", "sip.min_se_s")
                .value(sip.min_se_s.to_string())
                .allowed(format!(
                    "the shortest accepted interval cannot exceed session_expires_s = {}",
                    sip.session_expires_s
                ))
                .remedy("lower it, or raise session_expires_s"),
        );
    }
    if sip.limits.flows_per_peer_max > sip.limits.flows_max {
        found.push(
            Diagnostic::fault("flow_limits", "sip.limits.flows_per_peer_max")
                .value(sip.limits.flows_per_peer_max.to_string())
                .allowed(format!("one peer cannot have more flows than all, flows_max = {}", sip.limits.flows_max))
                .remedy("lower it, or raise flows_max"),
        );
    }
    if sip.contact_port == Some(0) {
        let diagnostic = Diagnostic::fault("range", "sip.contact_port").value("0");
        found.push(
            diagnostic.allowed("allowed is a port from 1 to 65535").remedy("leave the key out, or name the port"),
        );
    }

    let words =
        [("sip.contact_user", &sip.contact_user, "-_.!~*'()&=+$,?/"), ("sip.phone_context", &sip.phone_context, "-.+")];
    for (key, text, more) in words {
        if text.chars().all(|c| c.is_ascii_alphanumeric() || more.contains(c)) {
            continue;
        }
        found.push(
            Diagnostic::fault("form", key)
                .value(format!("{text:?}"))
                .allowed(format!("it is part of a URI: letters, digits and {more}"))
                .remedy("leave the other characters out"),
        );
    }
}

fn profiles(config: &Config, found: &mut Vec<Diagnostic>) {
    let mut first_at: HashMap<&str, usize> = HashMap::new();
    for (n, profile) in config.profile.iter().enumerate() {
        let diagnostic = |rule| {
            Diagnostic::fault(rule, format!("profile[{n}].user_agent")).value(format!("{:?}", profile.user_agent))
        };
        if n == PROFILES_MAX {
            let diagnostic =
                diagnostic("too_many_profiles").allowed(format!("at most {PROFILES_MAX} profiles are held"));
            found.push(diagnostic.remedy("remove some; the longest matching prefix wins"));
        }
        if let Some(grace_s) = profile.refresh_grace_s
            && grace_s > 3600
        {
            found.push(
                Diagnostic::fault("range", format!("profile[{n}].refresh_grace_s"))
                    .value(grace_s.to_string())
                    .allowed("allowed is an integer from 0 to 3600")
                    .remedy("write such a value"),
            );
        }
        let first = *first_at.entry(&profile.user_agent).or_insert(n);
        if first < n {
            let diagnostic = diagnostic("profile_twice").allowed(format!("profile[{first}] has the same prefix"));
            found.push(diagnostic.remedy("put both into one [[profile]] table"));
        }
    }
}
