//! Checks the files, folders and addresses that a configuration names, with the functions that a start uses.

use std::error::Error;
use std::io::ErrorKind;
use std::net::{IpAddr, UdpSocket};
use std::path::{Path, PathBuf};

use lyncpin_config::{Config, Cti, Diagnostic, ListenAddress, MailSecurity, SecretError, SecretSource, files};
use lyncpin_core::alert::EXPIRES_SOON_S;
use lyncpin_cti::icws::{Accounts, AccountsError};
use lyncpin_integrations::webhooks::machine::SigningKey;
use lyncpin_node::clock::seconds_until;
use lyncpin_node::store;
use lyncpin_node::transport::{CertificateFacts, TlsError, TlsFiles, library_tls};
use rustix::fs::{Access, access};

use super::super::serve::chain;
use crate::gateway;

/// A missing file is a fault. A file that this user cannot read is a warning, because the service may run as
/// another user.
pub(super) fn check(config: &Config) -> Vec<Diagnostic> {
    let mut diagnostics = certificates(config);
    diagnostics.extend(link_certificates(config));
    diagnostics.extend(authorities(
        "active_directory.authorities",
        config.active_directory.authorities.as_deref(),
        "domain",
    ));
    diagnostics.extend(authorities("mail.authorities", config.mail.authorities.as_deref(), "mail server"));
    diagnostics.extend(pool_certificates(config));
    diagnostics.extend(trunk_certificates(config));
    diagnostics.extend(authorities("teams.authorities", config.teams.authorities.as_deref(), "proxy"));
    diagnostics.extend(crate::cli::check_teams::certificate_diagnostic(config));
    for (n, receiver) in config.webhooks.receivers.iter().enumerate() {
        let key = format!("webhooks.receivers[{n}].authorities");
        diagnostics.extend(authorities(&key, receiver.authorities.as_deref(), "receiver"));
    }
    diagnostics.extend(authorities("mail.proxy_authorities", config.mail.proxy_authorities.as_deref(), "proxy"));
    if config.sign_on.issuer.is_some() {
        diagnostics.extend(authorities("sign_on.authorities", config.sign_on.authorities.as_deref(), "provider"));
    }
    diagnostics.extend(machine_authorities(config));
    diagnostics.extend(client_purpose(config));
    diagnostics.extend(secrets(config));
    diagnostics.extend(accounts(config));
    diagnostics.extend(data_dir(config));
    if !diagnostics.iter().any(Diagnostic::is_fault) {
        diagnostics.extend(addresses(config));
    }
    diagnostics
}

/// Certificate, key and authorities of one purpose, with their configuration keys.
struct Certificates<'c> {
    keys: [&'static str; 3],
    paths: [&'c Option<PathBuf>; 3],
    /// The DNS name that the certificate must have, in lower case.
    name: Option<String>,
}

fn certificates(config: &Config) -> Vec<Diagnostic> {
    let sip = &config.sip.tls;
    let voter = &config.cluster.tls;
    let admin = &config.admin;
    let node_name = format!("node-{}.lyncpin.internal", config.node.id);
    let of_sip = Certificates {
        keys: ["sip.tls.cert", "sip.tls.key", "sip.tls.ca"],
        paths: [&sip.cert, &sip.key, &sip.ca],
        name: Some(config.sip.fqdn.as_str().to_owned()),
    };
    let of_voter = Certificates {
        keys: ["cluster.tls.cert", "cluster.tls.key", "cluster.tls.ca"],
        paths: [&voter.cert, &voter.key, &voter.ca],
        name: Some(node_name),
    };
    let of_admin = Certificates {
        keys: ["admin.cert", "admin.key", ""],
        paths: [&admin.cert, &admin.key, &admin.cert],
        name: None,
    };
    let page = config.phone_page.listeners();
    let of_page = Certificates {
        keys: ["phone_page.cert", "phone_page.key", ""],
        paths: [&page.cert, &page.key, &page.cert],
        name: None,
    };
    let mut diagnostics = of_sip.diagnostics(|_| Ok(gateway::check_certificates(config)?));
    diagnostics.extend(of_voter.diagnostics(|files| {
        // The voters' own loader does not explain a wrong file format, so check the format first.
        files.check()?;
        Ok(store::cluster_node::certificates::check(&config.cluster)?)
    }));
    diagnostics.extend(of_admin.diagnostics(|_| Ok(lyncpin_http::check_certificate(admin)?)));
    diagnostics.extend(of_page.diagnostics(|_| Ok(lyncpin_http::check_certificate(&page)?)));
    diagnostics
}

impl Certificates<'_> {
    fn diagnostics(&self, load: impl FnOnce(&TlsFiles) -> Result<(), Box<dyn Error>>) -> Vec<Diagnostic> {
        let mut unread = Vec::new();
        for (key, path) in self.keys.into_iter().zip(self.paths) {
            if !key.is_empty()
                && let Some(path) = path
                && let Err(error) = files::read_at_most(path, 0)
            {
                unread.push(unreadable(key.to_owned(), path, error.kind()));
            }
        }
        let [Some(certificate), Some(key), authorities] = self.paths else { return unread };
        if !unread.is_empty() {
            return unread;
        }
        let authorities = authorities.clone().unwrap_or_else(|| certificate.clone());
        let files = TlsFiles { certificate: certificate.clone(), key: key.clone(), authorities };
        match load(&files) {
            Ok(()) => self.facts(certificate),
            Err(error) => vec![self.unusable(&*error, &files)],
        }
    }

    fn unusable(&self, error: &(dyn Error + 'static), files: &TlsFiles) -> Diagnostic {
        let tls_failure = tls_error(error);
        let path = tls_failure.and_then(TlsError::path);
        let at = self.paths.iter().position(|candidate| path.is_some() && candidate.as_deref() == path);
        // An error without a file concerns certificate and key together.
        let diagnostic = Diagnostic::fault("certificate_unusable", self.keys[at.unwrap_or(1)]);
        let diagnostic = diagnostic.value(format!("{:?}", path.unwrap_or(&files.key).display().to_string()));
        let hint = tls_failure.map_or("see docs/operate/certificates.md".to_owned(), |error| error.remedy(files));
        diagnostic.allowed(tls_failure.map_or_else(|| chain(error), TlsError::to_string)).remedy(hint)
    }

    /// Checks expiry and names of a certificate that can be loaded.
    fn facts(&self, path: &Path) -> Vec<Diagnostic> {
        let Ok(facts) = CertificateFacts::of_file(path) else { return Vec::new() };
        let warning = |rule| Diagnostic::warning(rule, self.keys[0]).value(format!("{:?}", path.display().to_string()));
        let left_s = seconds_until(facts.not_after_unix_s);
        let mut diagnostics = Vec::new();
        if left_s < EXPIRES_SOON_S {
            let when =
                if left_s < 0 { "has expired".to_owned() } else { format!("expires in {} days", left_s / 86_400) };
            diagnostics
                .push(warning("certificate_expires").allowed(format!("the certificate {when}")).remedy("renew it"));
        }
        if let Some(name) = self.name.as_ref().filter(|name| !is_named(&facts.names, name)) {
            let names = if facts.names.is_empty() { "no DNS name".to_owned() } else { facts.names.join(", ") };
            let diagnostic = warning("certificate_name").allowed(format!("it has {names}, and peers expect {name}"));
            diagnostics.push(diagnostic.remedy(format!("ask for one with the DNS name {name} in its subjectAltName")));
        }
        diagnostics
    }
}

/// Finds the TLS error in a chain of errors.
fn tls_error<'e>(error: &'e (dyn Error + 'static)) -> Option<&'e TlsError> {
    error.downcast_ref().or_else(|| tls_error(error.source()?))
}

fn is_named(names: &[String], name: &str) -> bool {
    let is_ip = name.parse::<IpAddr>().is_ok();
    let above = name.split_once('.').map(|(_, above)| above);
    is_ip || names.iter().any(|one| one == name || (above.is_some() && one.strip_prefix("*.") == above))
}

/// Checks the TLS files of CTI links.
fn link_certificates(config: &Config) -> Vec<Diagnostic> {
    let check = |(n, link): (usize, &Cti)| match gateway::link_tls(link) {
        Err(TlsError::Read { path, source }) => Some(unreadable(format!("cti[{n}].tls_ca"), &path, source.kind())),
        Err(error) => {
            let hint = match &error {
                TlsError::Form { path, form } => form.remedy(path),
                _ => "check that tls_ca, tls_cert and tls_key name PEM files that belong together".to_owned(),
            };
            let diagnostic = Diagnostic::fault("certificate", format!("cti[{n}].tls_ca")).allowed(error.to_string());
            Some(diagnostic.remedy(hint))
        }
        Ok(_) => None,
    };
    config.cti.iter().enumerate().filter_map(check).collect()
}

/// Checks the authorities for a server that the node connects to.
fn authorities(key: &str, path: Option<&Path>, whose: &str) -> Option<Diagnostic> {
    let path = path?;
    match library_tls(Some(path)).err()? {
        TlsError::Read { path, source } => Some(unreadable(key.to_owned(), &path, source.kind())),
        error => {
            let diagnostic = Diagnostic::fault("certificate", key).value(format!("{:?}", path.display().to_string()));
            let hint = format!("name a PEM file with the certificate of the {whose}'s authority");
            Some(diagnostic.allowed(chain(&error)).remedy(hint))
        }
    }
}

/// Checks that this machine trusts any authority, for each section that relies on that.
fn machine_authorities(config: &Config) -> Vec<Diagnostic> {
    let Config { active_directory: domain, mail, teams, webhooks, .. } = config;
    let has_mail_tls = mail.server.is_some() && mail.security != MailSecurity::Plain;
    let mut users = vec![
        ("active_directory.authorities".to_owned(), domain.is_used(), &domain.authorities),
        ("mail.authorities".to_owned(), has_mail_tls, &mail.authorities),
        ("teams.authorities".to_owned(), teams.is_on() && teams.sign_in_url.is_secure(), &teams.authorities),
    ];
    for (n, receiver) in webhooks.receivers.iter().enumerate() {
        users.push((format!("webhooks.receivers[{n}].authorities"), receiver.url.is_secure(), &receiver.authorities));
    }
    users.retain(|(_, has_tls, file)| *has_tls && file.is_none());
    if users.is_empty() || library_tls(None).is_ok() {
        return Vec::new();
    }
    let fault = |(key, ..): (String, _, _)| {
        let diagnostic = Diagnostic::fault("no_authorities", key).allowed("this machine trusts no authority");
        diagnostic.remedy("install the package ca-certificates, or name a PEM file here")
    };
    users.into_iter().map(fault).collect()
}

/// Checks that the SIP certificate may authenticate a client, if presence uses it for that.
fn client_purpose(config: &Config) -> Option<Diagnostic> {
    if !config.presence.uses_sip_certificate() {
        return None;
    }
    let facts = CertificateFacts::of_file(config.sip.tls.cert.as_deref()?).ok()?;
    let alert = gateway::client_purpose_alert(&facts)?;
    Some(Diagnostic::warning("certificate_purpose", "sip.tls.cert").allowed(alert.message).remedy(alert.remedy))
}

/// Checks the certificates that Lync pools have of their own.
fn pool_certificates(config: &Config) -> Vec<Diagnostic> {
    let diagnostic = |(at, error): (usize, gateway::StartError)| {
        let diagnostic = Diagnostic::fault("certificate_unusable", format!("presence.pools[{at}].cert"));
        diagnostic.allowed(chain(&error)).remedy("check that cert, key and ca name PEM files that belong together")
    };
    lyncpin_presence::feature::check_pool_certificates(config).into_iter().map(diagnostic).collect()
}

/// Checks the certificates of the trunk, if it has its own.
fn trunk_certificates(config: &Config) -> Option<Diagnostic> {
    let error = lyncpin_trunk::feature::check_trunk_certificates(config).err()?;
    config.trunk.cert.as_ref()?;
    let diagnostic = Diagnostic::fault("certificate_unusable", "trunk.cert").allowed(chain(&error));
    Some(diagnostic.remedy("check that cert, key and ca name PEM files that belong together"))
}

/// The source of each secret, by its key without `_file` or `_env`.
fn secret_sources(config: &Config) -> Vec<(String, Option<SecretSource>)> {
    let mut sources = Vec::new();
    for (n, link) in config.cti.iter().enumerate() {
        sources.push((format!("cti[{n}].password"), link.password()));
    }
    for (n, peer) in config.trunk.peers.iter().enumerate() {
        sources.push((format!("trunk.peers[{n}].password"), peer.password()));
    }
    for (n, receiver) in config.webhooks.receivers.iter().enumerate() {
        for (key, source) in receiver.secrets() {
            sources.push((format!("webhooks.receivers[{n}].{key}"), Some(source)));
        }
        sources.push((format!("webhooks.receivers[{n}].proxy_password"), receiver.proxy_keys().password()));
        let authorization = receiver.authorization_password_file.clone().map(SecretSource::File);
        sources.push((format!("webhooks.receivers[{n}].authorization_password"), authorization));
    }
    if config.sign_on.issuer.is_some() {
        sources.push(("sign_on.password".to_owned(), config.sign_on.password()));
        sources.push(("sign_on.proxy_password".to_owned(), config.sign_on.proxy_keys().password()));
    }
    let domain = if config.active_directory.is_used() { config.active_directory.password() } else { None };
    sources.extend([
        ("admin.secret".to_owned(), config.admin.secret()),
        ("active_directory.password".to_owned(), domain),
        ("mail.password".to_owned(), config.mail.password()),
        ("teams.password".to_owned(), config.teams.password()),
        ("mail.proxy_password".to_owned(), config.mail.proxy_keys().password()),
        ("teams.proxy_password".to_owned(), config.teams.proxy_keys().password()),
    ]);
    // Sections without a proxy of their own have a copy of the site's.
    let of_site = config.web_services.proxy_keys().password();
    sources.retain(|(name, source)| !name.ends_with("proxy_password") || *source != of_site);
    sources.push(("web_services.proxy_password".to_owned(), of_site));
    sources
}

fn is_signing_key(name: &str) -> bool {
    name.starts_with("webhooks.") && (name.ends_with(".password") || name.ends_with(".second_password"))
}

fn secrets(config: &Config) -> Vec<Diagnostic> {
    let mut diagnostics = Vec::new();
    for (name, source) in secret_sources(config) {
        let Some(source) = source else { continue };
        let key = match source {
            SecretSource::File(_) => format!("{name}_file"),
            SecretSource::Environment(_) => format!("{name}_env"),
        };
        diagnostics.extend(match source.load() {
            Ok(secret) if is_signing_key(&name) => SigningKey::from_secret(&secret).err().map(|error| {
                let diagnostic = Diagnostic::fault("secret_unfit", key).allowed(error.to_string());
                diagnostic.remedy("generate one on the admin page, or with `echo whsec_$(openssl rand -base64 32)`")
            }),
            Ok(secret) if secret.reveal().trim() != secret.reveal() => Some(
                Diagnostic::warning("secret_blank", key)
                    .allowed("the secret begins or ends with a blank; `echo secret > file` on Windows leaves one")
                    .remedy("remove it, unless it is meant"),
            ),
            Ok(secret) if name == "admin.secret" => lyncpin_http::check_secret(secret).err().map(|error| {
                let diagnostic = Diagnostic::fault("secret_unfit", key).allowed(chain(&error));
                diagnostic.remedy("make a hash with `lyncpin ctl hash`")
            }),
            Ok(_) => None,
            Err(SecretError::File { path, source }) => Some(unreadable(key, &path, source.kind())),
            Err(SecretError::Environment { name }) => Some(
                Diagnostic::warning("secret_unset", key)
                    .value(format!("{name:?}"))
                    .allowed("the environment variable is not set here")
                    .remedy("set it where Lyncpin runs"),
            ),
            Err(wrong) => Some(
                Diagnostic::fault("secret_unfit", key)
                    .allowed(wrong.to_string())
                    .remedy("write the secret into the first line"),
            ),
        });
    }
    diagnostics
}

/// Checks the files with the accounts of a contact centre's users.
fn accounts(config: &Config) -> Vec<Diagnostic> {
    let check = |(n, link): (usize, &Cti)| {
        let path = link.accounts_file.as_ref()?;
        let key = format!("cti[{n}].accounts_file");
        match Accounts::new(path.clone(), link.accounts_encoding).check().err()? {
            AccountsError::File(error) => Some(unreadable(key, path, error.kind())),
            error => {
                let diagnostic = Diagnostic::fault("accounts_unusable", key).allowed(error.to_string());
                Some(diagnostic.remedy("correct that file; docs/phone-systems/genesys.md has an example"))
            }
        }
    };
    config.cti.iter().enumerate().filter_map(check).collect()
}

/// Checks the folder in which a node of a pair stores its records. The first start creates it.
fn data_dir(config: &Config) -> Option<Diagnostic> {
    let folder = &config.node.data_dir;
    if config.cluster.voter.is_empty() {
        return None;
    }
    let there = folder.ancestors().find(|path| path.exists()).unwrap_or(Path::new("."));
    let diagnostic = |diagnostic: Diagnostic| diagnostic.value(format!("{:?}", folder.display().to_string()));
    if !there.is_dir() {
        let fault = Diagnostic::fault("data_dir", "node.data_dir").allowed(format!("{} is no folder", there.display()));
        return Some(diagnostic(fault).remedy("name a folder on a local disk"));
    }
    access(there, Access::WRITE_OK | Access::EXEC_OK).err().map(|error| {
        let error = std::io::Error::from(error);
        let warning = Diagnostic::warning("data_dir", "node.data_dir");
        let warning = warning.allowed(format!("this user cannot write to {}: {error}", there.display()));
        diagnostic(warning).remedy("give Lyncpin's user this permission")
    })
}

/// Warns of listen addresses that do not belong to this machine. The check binds a UDP socket to any free
/// port, so the configured port stays free.
fn addresses(config: &Config) -> Vec<Diagnostic> {
    let listeners = |key: &'static str, listen: &[ListenAddress]| {
        let named = listen.iter().enumerate().map(move |(n, address)| (format!("{key}[{n}]"), address.host.clone()));
        named.collect::<Vec<_>>()
    };
    let voters = config.cluster.voter.iter().enumerate().filter(|(_, voter)| voter.id == config.node.id);
    let local = voters.filter_map(|(n, voter)| {
        let (host, _) = voter.address.rsplit_once(':')?;
        Some((format!("cluster.voter[{n}].address"), host.trim_matches(['[', ']']).to_owned()))
    });
    let mut all = listeners("sip.listen", if config.is_witness() { &[] } else { &config.sip.listen });
    all.extend(listeners("admin.listen", &config.admin.listen));
    all.extend(local);
    let elsewhere = all.into_iter().filter_map(|(key, host)| {
        let address: IpAddr = host.parse().ok()?;
        let error = UdpSocket::bind((address, 0)).err()?;
        let diagnostic = Diagnostic::warning("not_this_machine", key).value(format!("{host:?}"));
        let diagnostic = diagnostic.allowed(format!("this machine cannot listen there: {error}"));
        Some(diagnostic.remedy("right if the configuration is for another machine; else name an address of this one"))
    });
    elsewhere.collect()
}

pub(crate) fn unreadable(key: String, path: &Path, kind: ErrorKind) -> Diagnostic {
    let value = format!("{:?}", path.display().to_string());
    match kind {
        ErrorKind::NotFound => Diagnostic::fault("unreadable", key)
            .value(value)
            .allowed("there is no such file")
            .remedy("check the path; one that is not absolute starts at the configuration's folder"),
        ErrorKind::TimedOut => Diagnostic::fault("unreadable", key)
            .value(value)
            .allowed("the file does not answer")
            .remedy("check its disk or file server"),
        kind => Diagnostic::warning("unreadable", key)
            .value(value)
            .allowed(format!("this user cannot read the file: {kind}"))
            .remedy("give Lyncpin's user this permission"),
    }
}
