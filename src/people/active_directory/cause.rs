//! Why Active Directory cannot be read, in an administrator's terms.

use std::fmt;

use lyncpin_node::transport::OLD_CIPHER_SUITES;

/// Result codes of LDAP (RFC 4511 §4.1.9).
mod code {
    pub const OPERATIONS_ERROR: u32 = 1;
    pub const TIME_LIMIT: u32 = 3;
    pub const SIZE_LIMIT: u32 = 4;
    pub const STRONGER_AUTH_REQUIRED: u32 = 8;
    pub const REFERRAL: u32 = 10;
    pub const ADMIN_LIMIT: u32 = 11;
    pub const CONFIDENTIALITY_REQUIRED: u32 = 13;
    pub const NO_SUCH_OBJECT: u32 = 32;
    pub const INVALID_DN: u32 = 34;
    pub const INVALID_CREDENTIALS: u32 = 49;
    pub const INSUFFICIENT_RIGHTS: u32 = 50;
    pub const BUSY: u32 = 51;
    pub const UNAVAILABLE: u32 = 52;
}

/// Why a log-on was refused: the number after `data` in the answer of Active Directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogOn {
    /// Wrong password, or no such account. Domain controllers do not distinguish them.
    Wrong,
    Hours,
    Machine,
    PasswordExpired,
    Disabled,
    Expired,
    PasswordMustChange,
    Locked,
}

/// Why a domain controller, or the whole domain, was not read. The users that were read before stay in use.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Cause {
    #[error("the password cannot be read: {why}")]
    Password { why: String },
    #[error("the authorities cannot be read: {why}")]
    Authorities { why: String },
    #[error("no connection: {why}")]
    Unreachable { why: String },
    #[error("no answer in time")]
    TimedOut,
    #[error("the connection was lost")]
    Lost,
    #[error("no trusted authority vouches for the certificate")]
    UnknownIssuer,
    #[error("the certificate is for another name{}{}", if names.is_empty() { "" } else { ": " }, names)]
    OtherName { names: String },
    #[error("the certificate has expired")]
    CertificateExpired,
    #[error("TLS failed: {why}")]
    Tls { why: String },
    #[error("the domain controller offers {OLD_CIPHER_SUITES}")]
    OldTls,
    #[error("the domain controller has ended the TLS handshake: it has no certificate, or offers {OLD_CIPHER_SUITES}")]
    HandshakeEnded,
    #[error("StartTLS was refused with code {code}")]
    NoStartTls { code: u32 },
    #[error("a password is only accepted over TLS")]
    TlsRequired,
    #[error("{0}")]
    LogOn(LogOn),
    #[error("the account may not read here")]
    NoRights,
    #[error("no user is visible to this account")]
    NoAccountVisible,
    #[error("the container in `base` does not exist")]
    NoBase,
    #[error("the LDAP filter in `filter` is invalid")]
    Filter,
    #[error("there is no group {group:?}")]
    NoGroup { group: String },
    #[error("there are several groups {group:?}")]
    ManyGroups { group: String },
    #[error("more than {max} accounts have remote call control")]
    TooMany { max: usize },
    #[error("the domain controller is overloaded")]
    Busy,
    #[error("refused with code {code}")]
    Refused { code: u32 },
    #[error("the answer cannot be read")]
    Unreadable,
    #[error("the certificate is signed with SHA-1, or with another algorithm that is not accepted")]
    WeakSignature,
    #[error("`base` is in {domain}, and this domain controller answers for another domain")]
    OtherDomain { domain: String },
}

impl Cause {
    /// The cause for a result code other than 0 and the text sent with it. Only the number after `data` is stable; the
    /// rest of the text differs between versions.
    pub(super) fn from_result_code(code: u32, text: &str) -> Self {
        match code {
            code::INVALID_CREDENTIALS => Self::LogOn(LogOn::from_text(text)),
            code::STRONGER_AUTH_REQUIRED | code::CONFIDENTIALITY_REQUIRED => Self::TlsRequired,
            code::OPERATIONS_ERROR | code::INSUFFICIENT_RIGHTS => Self::NoRights,
            code::NO_SUCH_OBJECT | code::INVALID_DN | code::REFERRAL => Self::NoBase,
            code::TIME_LIMIT | code::SIZE_LIMIT | code::ADMIN_LIMIT | code::BUSY | code::UNAVAILABLE => Self::Busy,
            code => Self::Refused { code },
        }
    }

    /// Whether another domain controller may answer differently.
    pub(super) fn is_of_one_server(&self) -> bool {
        !matches!(
            self,
            Self::Password { .. }
                | Self::Authorities { .. }
                | Self::LogOn(_)
                | Self::NoAccountVisible
                | Self::NoBase
                | Self::Filter
                | Self::NoGroup { .. }
                | Self::ManyGroups { .. }
                | Self::TooMany { .. }
        )
    }

    /// Keys of `[active_directory]` are between backticks, so that the admin page can show their labels instead.
    pub fn remedy(&self) -> &'static str {
        match self {
            Self::Password { .. } => "correct `password_file` or `password_env` in [active_directory]",
            Self::Authorities { .. } => "choose a PEM file for `authorities` in [active_directory]",
            Self::Unreachable { .. } => "check the name in `servers`, and that the firewall permits the port",
            Self::TimedOut | Self::Lost | Self::Busy => "check the domain controller; the node retries automatically",
            Self::UnknownIssuer => "set `authorities` to the PEM file of the domain's certificate authority",
            Self::OtherName { .. } => "write the name from the certificate in `servers`",
            Self::CertificateExpired => "renew the domain controller's certificate",
            Self::Tls { .. } | Self::NoStartTls { .. } => {
                "check that the domain controller has a certificate: docs/reference/active-directory.md#tls"
            }
            Self::OldTls => {
                "name a domain controller with Windows Server 2016 or later in `servers`: \
                 docs/reference/active-directory.md#tls"
            }
            Self::HandshakeEnded => {
                "check that the domain controller has a certificate, and Windows Server 2016 or later: \
                 docs/reference/active-directory.md#tls"
            }
            Self::TlsRequired => "set `password_without_tls = false`, or write ldaps:// in `servers`",
            Self::LogOn(reason) => reason.remedy(),
            Self::NoRights => "check `user` in [active_directory], and that the account may read the domain",
            Self::NoAccountVisible => {
                "check `base`; else let the account read the people there: \
                 docs/reference/active-directory.md#hardened-domains"
            }
            Self::WeakSignature => "issue a new certificate for the domain controller, signed with SHA-256",
            Self::OtherDomain { .. } => {
                "name a controller of that domain in `servers`, or a global catalogue: port 3269"
            }
            Self::NoBase => "copy distinguishedName from the attribute editor, or leave `base` unset",
            Self::Filter => "write a filter such as (company=Contoso), or leave `filter` unset",
            Self::NoGroup { .. } => "write the group's name as in Active Directory",
            Self::ManyGroups { .. } => "write the group's distinguishedName, or in a forest 'CONTOSO\\Name'",
            Self::TooMany { .. } => {
                "read a part of them with `line_server`, `base` or `filter`, and the others with another pair"
            }
            Self::Refused { .. } | Self::Unreadable => {
                "check that `servers` names domain controllers of Active Directory"
            }
        }
    }
}

impl LogOn {
    fn from_text(text: &str) -> Self {
        let data = text.split_once("data ").map_or("", |(_, rest)| rest);
        let number = data.split(|c: char| !c.is_ascii_hexdigit()).next().unwrap_or_default();
        match number {
            "530" => Self::Hours,
            "531" => Self::Machine,
            "532" => Self::PasswordExpired,
            "533" => Self::Disabled,
            "701" => Self::Expired,
            "773" => Self::PasswordMustChange,
            "775" => Self::Locked,
            // 52e, 525.
            _ => Self::Wrong,
        }
    }

    fn remedy(self) -> &'static str {
        match self {
            Self::Wrong => {
                "correct `user` or the password; a new password is tried at once, the same one every 30 minutes"
            }
            Self::Hours => "permit the account to log on at all hours",
            Self::Machine => "permit the account to log on to all computers",
            Self::PasswordExpired | Self::PasswordMustChange => {
                "set a new password, with \"Password never expires\" and without \"must change at next logon\""
            }
            Self::Disabled => "enable the account in Active Directory",
            Self::Expired => "set \"Account expires\" to \"Never\" in Active Directory",
            Self::Locked => "unlock the account in Active Directory, and find out who uses a wrong password for it",
        }
    }
}

impl fmt::Display for LogOn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Wrong => "the user name or the password is wrong",
            Self::Hours => "the account may not log on at this hour",
            Self::Machine => "the account may not log on from this machine",
            Self::PasswordExpired => "the account's password has expired",
            Self::Disabled => "the account is disabled",
            Self::Expired => "the account has expired",
            Self::PasswordMustChange => "the account's password must be changed first",
            Self::Locked => "the account is locked",
        })
    }
}

/// Active Directory was not read: the servers that were tried, in order, each with its cause.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NotRead(pub Vec<(String, Cause)>);

impl NotRead {
    /// The remedy for the first server, which is the preferred one.
    pub fn remedy(&self) -> &'static str {
        self.0
            .first()
            .map_or("name a domain controller in `servers` in [active_directory]", |(_, cause)| cause.remedy())
    }
}

impl fmt::Display for NotRead {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (at, (server, cause)) in self.0.iter().enumerate() {
            write!(f, "{}{server}: {cause}", if at == 0 { "" } else { "; " })?;
        }
        Ok(())
    }
}

impl std::error::Error for NotRead {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_log_on_is_explained_by_its_number() {
        let text = |data: &str| {
            format!("80090308: LdapErr: DSID-0C0903A9, comment: AcceptSecurityContext error, data {data}, v1db1")
        };
        for (data, reason) in [
            ("52e", LogOn::Wrong),
            ("525", LogOn::Wrong),
            ("532", LogOn::PasswordExpired),
            ("533", LogOn::Disabled),
            ("701", LogOn::Expired),
            ("773", LogOn::PasswordMustChange),
            ("775", LogOn::Locked),
        ] {
            assert_eq!(Cause::from_result_code(49, &text(data)), Cause::LogOn(reason), "{data}");
        }
        assert_eq!(
            Cause::from_result_code(49, "Simple Bind Failed: NT_STATUS_LOGON_FAILURE"),
            Cause::LogOn(LogOn::Wrong)
        );
    }

    #[test]
    fn every_server_is_named_with_its_cause() {
        let tried = [("ldaps://dc1", Cause::TimedOut), ("ldaps://dc2", Cause::UnknownIssuer)];
        let not_read = NotRead(tried.map(|(server, cause)| (server.to_owned(), cause)).to_vec());
        assert_eq!(
            not_read.to_string(),
            "ldaps://dc1: no answer in time; ldaps://dc2: no trusted authority vouches for the certificate"
        );
        assert!(not_read.remedy().contains("retries automatically"));
    }
}
