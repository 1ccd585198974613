//! `[active_directory]`: users whose accounts have remote call control.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

use crate::Config;
use crate::address::{Invalid, host_and_port, is_host, is_loopback};
use crate::diagnostic::Diagnostic;
use crate::reader::{Lines, settings};
use crate::secret::SecretSource;

/// The value of `device` for the extension in the Line URI.
pub const EXTENSION: &str = "extension";

/// Most domain controllers.
const SERVERS_MAX: usize = 8;

settings! {
    /// Users from Active Directory: every account that is enabled for remote call control in Lync and has a Line
    /// URI. They are used in addition to [users] and [[user]]. docs/features/active-directory.md describes the set-up.
    pub struct ActiveDirectory {
        /// Domain controllers, in order of preference: "ldaps://dc1.contoso.com". ldap:// uses StartTLS. With port
        /// 3269, the global catalogue, all domains of the forest are read. []: the users that were read are removed.
        servers: Option<Vec<LdapAddress>> = None;
        /// The account that reads it: "lyncpin@contoso.com". It needs no rights but to read.
        user: Option<String> = None;
        /// A file whose first line is the password.
        password_file: Option<PathBuf> = None;
        /// An environment variable that holds the password.
        password_env: Option<String> = None;
        /// A PEM file with the authorities that signed the domain controllers' certificates. Default: the
        /// authorities that this machine trusts.
        authorities: Option<PathBuf> = None;
        /// With ldap://: send the password without TLS, readable on the network.
        password_without_tls: bool = false;
        /// Only accounts below this container: "OU=Berlin,DC=contoso,DC=com". Default: the whole domain.
        base: Option<String> = None;
        /// Only accounts that this LDAP filter matches: "(company=Contoso)".
        filter: Option<String> = None;
        /// Only users whose Line Server URI has this host: "rccgw2.contoso.com". For sites with several pairs
        /// (docs/install/sizing.md).
        line_server: Option<String> = None;
        /// false: the site has no Lync, and its attributes are not read. A forest without Lync's schema is treated so
        /// in any case.
        lync: bool = true;
        /// With lync = false: each account with a number in this attribute is a user: "telephoneNumber". Default: each
        /// account with a value in the attribute that `device` names, if it names one.
        line: Option<String> = None;
        /// The attribute with the name of the user's phone in the phone system: "ipPhone". "extension": the
        /// extension in the Line URI, or else its number.
        device: String = EXTENSION.to_owned();
        /// Phone system of these users, as in `system` of [[cti]]. Default: that of the links without a `system`.
        system: Option<String> = None;
        /// Only members of this group have a license, also through other groups: "Lyncpin Users". Default: every
        /// user has one.
        licensed_group: Option<String> = None;
        /// Only accounts with a value in this attribute have a license: "extensionAttribute5". "FALSE" and "no" count as
        /// none. If `licensed_group` is set too, either is enough.
        licensed_attribute: Option<String> = None;
        /// Members of this group sign in to the admin page and API with their domain account, as viewers. For
        /// this group and the next two, members of groups in it count, too.
        viewer_group: Option<String> = None;
        /// Members of this group are operators there.
        operator_group: Option<String> = None;
        /// Members of this group are administrators there.
        administrator_group: Option<String> = None;
        /// If no domain controller answers, sign-ins with domain accounts end after this time, at both pages.
        sign_in_grace_s: u32 = 3600, 1 to 604_800;
        /// Also show people without remote call control in the phone book, if they have a telephone number.
        all_people: bool = false;
        /// A file with the attributes that the phone book shows: "BusinessPhone = ipPhone, telephoneNumber".
        attribute_file: Option<PathBuf> = None;
        /// How often changes are read.
        poll_s: u32 = 30, 1 to 3600;
    }
}

impl ActiveDirectory {
    /// Whether users are read from Active Directory.
    pub fn is_used(&self) -> bool {
        !self.servers().is_empty()
    }

    pub fn servers(&self) -> &[LdapAddress] {
        self.servers.as_deref().unwrap_or_default()
    }

    pub fn password(&self) -> Option<SecretSource> {
        let file = self.password_file.clone().map(SecretSource::File);
        file.or_else(|| self.password_env.clone().map(SecretSource::Environment))
    }
}

pub(super) fn check(config: &Config, lines: &Lines, found: &mut Vec<Diagnostic>) {
    let settings = &config.active_directory;
    let key = |name: &str| format!("active_directory.{name}");
    if !settings.is_used() {
        if lines.has(&key("user")) && settings.servers.is_none() {
            found.push(
                Diagnostic::warning("no_domain_controller", key("servers"))
                    .allowed("without a domain controller, Active Directory is not read")
                    .remedy("name one: servers = [\"ldaps://dc1.contoso.com\"]"),
            );
        }
        return;
    }
    if settings.servers().len() > SERVERS_MAX {
        found.push(
            Diagnostic::fault("too_many_domain_controllers", key("servers"))
                .value(format!("{} servers", settings.servers().len()))
                .allowed(format!("at most {SERVERS_MAX} are used"))
                .remedy("keep the nearest ones"),
        );
    }
    credentials(config, found);
    let clear = settings.servers().iter().find(|server| !server.secure && !server.is_loopback());
    if let Some(server) = clear.filter(|_| settings.password_without_tls) {
        found.push(
            Diagnostic::warning("password_in_clear", key("password_without_tls"))
                .value("true")
                .allowed(format!("the password crosses the network to {server} unencrypted"))
                .remedy("remove this line; ldap:// then uses StartTLS"),
        );
    }
    if let Some(base) = settings.base.as_ref().filter(|base| !base.contains('=')) {
        found.push(
            Diagnostic::fault("form", key("base"))
                .value(format!("{base:?}"))
                .allowed("allowed is the distinguished name of a container: \"OU=Berlin,DC=contoso,DC=com\"")
                .remedy("copy distinguishedName from the attribute editor, or leave the key out"),
        );
    }
    if let Some(host) = settings.line_server.as_ref().filter(|host| !is_host(host) || !settings.lync) {
        found.push(
            Diagnostic::fault("form", key("line_server"))
                .value(format!("{host:?}"))
                .allowed("allowed is the host of a Line Server URI in Lync: \"rccgw2.contoso.com\"")
                .remedy("write only the part after the @; without Lync, divide the users by base or filter"),
        );
    }
    if !is_attribute(&settings.device) {
        found.push(
            Diagnostic::fault("form", key("device"))
                .value(format!("{:?}", settings.device))
                .allowed("allowed is the LDAP name of an attribute: letters, digits and -")
                .remedy(format!("write e.g. \"ipPhone\", or {EXTENSION:?}")),
        );
    }
    let attributes = [
        ("licensed_attribute", &settings.licensed_attribute, "extensionAttribute5"),
        ("line", &settings.line, "telephoneNumber"),
    ];
    for (setting, name, example) in attributes {
        if let Some(name) = name.as_ref().filter(|name| !is_attribute(name)) {
            found.push(
                Diagnostic::fault("form", key(setting))
                    .value(format!("{name:?}"))
                    .allowed("allowed is the LDAP name of an attribute: letters, digits and -")
                    .remedy(format!("write e.g. {example:?}")),
            );
        }
    }
    if let Some(name) = settings.line.as_ref().filter(|_| settings.lync) {
        found.push(
            Diagnostic::fault("line_with_lync", key("line"))
                .value(format!("{name:?}"))
                .allowed("with Lync, a user's line is the Line URI")
                .remedy("add lync = false, or remove this key"),
        );
    }
    let is_linked = |name: &String| {
        let system = config.system_named(Some(name));
        config.cti.is_empty() || config.cti.iter().any(|link| config.system_of(link) == system)
    };
    if let Some(system) = settings.system.as_ref().filter(|name| !is_linked(name)) {
        found.push(
            Diagnostic::fault("system_unknown", key("system"))
                .value(format!("{system:?}"))
                .allowed("no [[cti]] link leads to this phone system, so these users could not sign in")
                .remedy("write the `system` of a link, or leave the key out"),
        );
    }
}

fn credentials(config: &Config, found: &mut Vec<Diagnostic>) {
    let settings = &config.active_directory;
    let key = |name: &str| format!("active_directory.{name}");
    match &settings.user {
        None => found.push(
            Diagnostic::fault("no_credentials", key("user"))
                .allowed("a domain controller shows no users without a log-on")
                .remedy("name a read-only account: user = \"lyncpin@contoso.com\""),
        ),
        // A domain controller refuses such a name like a wrong password.
        Some(user) if !user.contains(['@', '\\', '=']) => found.push(
            Diagnostic::fault("form", key("user"))
                .value(format!("{user:?}"))
                .allowed("the name must contain the domain")
                .remedy(format!("write \"{user}@contoso.com\" or 'CONTOSO\\{user}', with your domain")),
        ),
        Some(_) => {}
    }
    match (&settings.password_file, &settings.password_env) {
        (None, None) => found.push(
            Diagnostic::fault("no_credentials", key("password_file"))
                .allowed("a domain controller shows no users without a log-on")
                .remedy("write the password into a file that only the service can read, and name it"),
        ),
        (Some(_), Some(variable)) => found.push(
            Diagnostic::fault("two_passwords", key("password_env"))
                .value(format!("{variable:?}"))
                .allowed("the password is in a file or in the environment, not both")
                .remedy("remove password_file or password_env"),
        ),
        _ => {}
    }
}

fn is_attribute(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_alphabetic()) && name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-')
}

const PORT: u16 = 389;
const TLS_PORT: u16 = 636;
const GLOBAL_CATALOG_PORTS: [u16; 2] = [3268, 3269];

/// `ldaps://dc1.contoso.com`, `ldap://10.0.0.5:3268`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct LdapAddress {
    /// TLS from the first byte. Otherwise StartTLS encrypts the connection.
    pub secure: bool,
    /// A host name or an IPv4 address.
    pub host: String,
    pub port: u16,
}

impl LdapAddress {
    pub(super) const FORMS: &'static str =
        "\"ldaps://host\", or \"ldap://host\" for StartTLS; the host is a name or an IPv4 address";

    pub(crate) fn is_loopback(&self) -> bool {
        is_loopback(&self.host)
    }

    /// Whether it answers for all domains of the forest.
    pub fn is_global_catalog(&self) -> bool {
        GLOBAL_CATALOG_PORTS.contains(&self.port)
    }

    fn scheme(&self) -> (&'static str, u16) {
        if self.secure { ("ldaps", TLS_PORT) } else { ("ldap", PORT) }
    }
}

impl FromStr for LdapAddress {
    type Err = Invalid;

    /// Without a port, the default port of the scheme is used.
    fn from_str(text: &str) -> Result<Self, Invalid> {
        let (scheme, rest) = text.split_once("://").ok_or(Invalid)?;
        let (secure, usual) = match scheme {
            "ldaps" => (true, TLS_PORT),
            "ldap" => (false, PORT),
            _ => return Err(Invalid),
        };
        let rest = rest.trim_suffix('/');
        let (host, port) = host_and_port(rest).or_else(|_| host_and_port(&format!("{rest}:{usual}")))?;
        // The LDAP library does not compare a certificate with an IPv6 address.
        if port == 0 || host.contains(':') { Err(Invalid) } else { Ok(Self { secure, host, port }) }
    }
}

impl fmt::Display for LdapAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (scheme, usual) = self.scheme();
        write!(f, "{scheme}://{}", self.host)?;
        if self.port == usual { Ok(()) } else { write!(f, ":{}", self.port) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_a_scheme_and_a_host() {
        for text in ["ldaps://dc1.contoso.com", "ldap://10.0.0.5", "ldaps://dc1.contoso.com:3269"] {
            assert_eq!(text.parse::<LdapAddress>().map(|address| address.to_string()), Ok(text.to_owned()));
        }
        let usual = "ldaps://DC1.contoso.com:636/".parse::<LdapAddress>().map(|address| address.to_string());
        assert_eq!(usual, Ok("ldaps://dc1.contoso.com".to_owned()));
        for text in ["dc1.contoso.com", "https://dc1", "ldaps://", "ldap://[::1]", "ldaps://a:0", "ldaps://a/dc=b"] {
            assert_eq!(text.parse::<LdapAddress>(), Err(Invalid), "{text}");
        }
    }
}
