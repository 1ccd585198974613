//! Checks of `[[cti]]`: keys that depend on each other, and tables that conflict.

use std::collections::HashMap;

use super::cti::LINKS_MAX;
use super::phone_system::Facts;
use super::problem::Diagnostic;
use super::reader::Lines;
use super::{Config, Cti, CtiAddress};

/// Longest name of a link.
const NAME_BYTES_MAX: usize = 64;

pub(super) fn check(config: &Config, lines: &Lines, found: &mut Vec<Diagnostic>) {
    if config.cti.is_empty() && !config.lab.embedded_pbx && !config.is_witness() && !config.node.stored_settings {
        found.extend(no_link(config));
    }
    let mut by_name: HashMap<String, usize> = HashMap::new();
    let mut by_address: HashMap<String, usize> = HashMap::new();
    for (n, link) in config.cti.iter().enumerate() {
        let key = |name: &str| format!("cti[{n}].{name}");
        if n >= LINKS_MAX {
            found.push(
                Diagnostic::fault("too_many_links", key("name"))
                    .value(format!("{:?}", link.name))
                    .allowed(format!("at most {LINKS_MAX} CTI links are held, this is number {}", n + 1))
                    .remedy("remove this [[cti]] table or another one"),
            );
        }
        if link.name.len() > NAME_BYTES_MAX || link.name.chars().any(char::is_control) {
            found.push(
                Diagnostic::fault("form", key("name"))
                    .value(format!("{:?}", link.name))
                    .allowed(format!("a name has at most {NAME_BYTES_MAX} bytes and no control characters"))
                    .remedy("shorten it"),
            );
        }
        let first = *by_name.entry(link.name.to_lowercase()).or_insert(n);
        if first < n && !link.name.is_empty() {
            found.push(
                Diagnostic::fault("link_name_twice", key("name"))
                    .value(format!("{:?}", link.name))
                    .allowed(format!("cti[{first}] has this name already"))
                    .remedy("give each link a name of its own"),
            );
        }
        let first = *by_address.entry(link.address.to_string()).or_insert(n);
        if first < n && link.address != CtiAddress::default() {
            found.push(
                Diagnostic::warning("link_address_twice", key("address"))
                    .value(format!("{:?}", link.address.to_string()))
                    .allowed(format!("cti[{first}] goes there already"))
                    .remedy("a second link to one address adds no redundancy; name another call-manager node"),
            );
        }
        credentials(link, key, lines, found);
        tls(link, key, lines, found);
        if link.backoff_min_ms > link.backoff_max_ms {
            found.push(
                Diagnostic::fault("backoff", key("backoff_min_ms"))
                    .value(link.backoff_min_ms.to_string())
                    .allowed(format!("the first pause cannot be longer than backoff_max_ms = {}", link.backoff_max_ms))
                    .remedy("lower it, or raise backoff_max_ms"),
            );
        }
    }
}

/// A site with only a trunk needs no link.
fn no_link(config: &Config) -> Option<Diagnostic> {
    let has_users = config.users.file.is_some() || !config.user.is_empty() || config.active_directory.is_used();
    let diagnostic = match (config.trunk.is_on(), has_users) {
        (false, _) => Diagnostic::fault("no_link", "cti"),
        (true, true) => Diagnostic::warning("no_link", "cti"),
        (true, false) => return None,
    };
    Some(
        diagnostic
            .allowed("without a CTI link, no user can be served")
            .remedy("add a [[cti]] table with name and address, or set embedded_pbx = true in [lab] to try out"),
    )
}

fn credentials(link: &Cti, key: impl Fn(&str) -> String, lines: &Lines, found: &mut Vec<Diagnostic>) {
    if link.password_file.is_some() && link.password_env.is_some() {
        found.push(
            Diagnostic::fault("two_passwords", key("password_env"))
                .value(format!("{:?}", link.password_env.as_deref().unwrap_or_default()))
                .allowed("the password is in a file or in the environment, not both")
                .remedy("remove password_file or password_env"),
        );
    }
    let facts = link.address.system.facts();
    let is_given = |name: &str| match name {
        "user" => link.user().is_some(),
        "password_file" => link.password().is_some(),
        name => lines.has(&key(name)),
    };
    for (name, reason) in facts.needs.iter().filter(|(name, _)| !is_given(name)) {
        found.push(
            Diagnostic::fault("no_credentials", key(name))
                .allowed(format!("{} {reason}", link.address))
                .remedy(format!("add a line `{name} = ...`")),
        );
    }
    for name in link.address.system.ignores().iter().filter(|name| lines.has(&key(name))) {
        found.push(
            Diagnostic::warning("no_effect", key(name))
                .allowed(format!("a {}:// link does not use this key", facts.scheme))
                .remedy("remove it, or check the address"),
        );
    }
}

/// The keys of a link with TLS.
const TLS_KEYS: [&str; 5] = ["tls_ca", "tls_name", "tls_cert", "tls_key", "tls_legacy"];

fn tls(link: &Cti, key: impl Fn(&str) -> String, lines: &Lines, found: &mut Vec<Diagnostic>) {
    let Facts { scheme, tls_port, uses, .. } = link.address.system.facts();
    if !link.address.secure {
        let sends_password = link.password().is_some() && uses.contains(&"password_file");
        if sends_password && !link.address.is_loopback() {
            let address = CtiAddress { secure: true, port: tls_port, ..link.address.clone() };
            found.push(
                Diagnostic::warning("password_in_clear", key("address"))
                    .value(format!("{:?}", link.address.to_string()))
                    .allowed("the password crosses the network unencrypted")
                    .remedy(format!("use TLS: address = \"{address}\", and tls_ca with the phone system's authority")),
            );
        }
        for name in TLS_KEYS.iter().filter(|name| lines.has(&key(name))) {
            found.push(
                Diagnostic::warning("no_effect", key(name))
                    .allowed(format!("{} is not encrypted, so this key is not used", link.address))
                    .remedy(match link.address.socket {
                        None => format!("write {scheme}s:// in the address, or remove it"),
                        Some(_) => "remove it".to_owned(),
                    }),
            );
        }
        return;
    }
    if link.tls_ca.is_none() {
        found.push(
            Diagnostic::fault("no_certificate", key("tls_ca"))
                .allowed(format!(
                    "{} uses TLS, so the certificate of the phone system needs an authority",
                    link.address
                ))
                .remedy("name a PEM file with the authority of its certificate, or with the certificate itself"),
        );
    }
    for (name, other, is_alone) in [
        ("tls_key", "tls_cert", link.tls_cert.is_some() && link.tls_key.is_none()),
        ("tls_cert", "tls_key", link.tls_key.is_some() && link.tls_cert.is_none()),
    ] {
        if is_alone {
            found.push(
                Diagnostic::fault("no_certificate", key(name))
                    .allowed(format!("{other} cannot be used alone"))
                    .remedy(format!("name the PEM file: {name} = \"...\", or remove {other}")),
            );
        }
    }
    if link.tls_legacy && !cfg!(feature = "legacy-tls") {
        found.push(
            Diagnostic::fault("no_legacy_build", key("tls_legacy"))
                .value("true")
                .allowed("this program was built without OpenSSL")
                .remedy("use a build with the feature legacy-tls, or set tls_legacy = false"),
        );
    }
}
