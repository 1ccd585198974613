//! The domains and the schema of a forest.
//!
//! A domain controller answers for its own domain. On the ports of the global catalogue it answers for all domains of
//! the forest, with a part of their attributes.

use std::collections::BTreeMap;
use std::fmt;

use super::account::{Account, CONTROL, ORIGINATOR};
use super::cause::Cause;
use super::entry::Entry;

/// The objects in `CN=Partitions` that describe domains: bit 2 of their flags.
pub(super) const DOMAINS: &str = "(&(objectClass=crossRef)(systemFlags:1.2.840.113556.1.4.803:=2))";

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Domain {
    /// `emea.contoso.com`, in lower case.
    pub dns_name: String,
    /// `EMEA`, as in `EMEA\anna`.
    pub netbios_name: String,
    /// `DC=emea,DC=contoso,DC=com`.
    pub distinguished_name: String,
}

impl Domain {
    /// The attributes that [`Self::from_entry`] reads.
    pub const ATTRIBUTES: [&str; 2] = ["nCName", "nETBIOSName"];

    pub fn from_entry(entry: &Entry) -> Option<Self> {
        let distinguished_name = entry.text("nCName")?.to_owned();
        let netbios_name = entry.text("nETBIOSName").unwrap_or_default().to_owned();
        Some(Self { dns_name: domain_of(&distinguished_name), netbios_name, distinguished_name })
    }

    /// Whether this is one of its two names.
    pub fn is_named(&self, name: &str) -> bool {
        let name = name.to_lowercase();
        !name.is_empty() && (name == self.dns_name || name == self.netbios_name.to_lowercase())
    }
}

/// An attribute in the forest's schema.
pub(super) struct SchemaAttribute {
    pub name: String,
    pub is_in_catalog: bool,
}

impl SchemaAttribute {
    /// The attributes that [`Self::from_entry`] reads.
    pub const ATTRIBUTES: [&str; 2] = ["lDAPDisplayName", "isMemberOfPartialAttributeSet"];

    pub fn from_entry(entry: &Entry) -> Option<Self> {
        let name = entry.text("lDAPDisplayName")?.to_owned();
        Some(Self { name, is_in_catalog: entry.is_true("isMemberOfPartialAttributeSet") })
    }
}

/// The DNS name of the domain that an object is in: `CN=Anna,DC=Contoso,DC=com` → `contoso.com`. Empty: there is none.
pub(super) fn domain_of(distinguished_name: &str) -> String {
    let mut is_escaped = false;
    let is_separator = |c: char| {
        let was_escaped = is_escaped;
        is_escaped = c == '\\' && !was_escaped;
        c == ',' && !was_escaped
    };
    let mut labels = Vec::new();
    for part in distinguished_name.to_lowercase().split(is_separator) {
        match part.trim().strip_prefix("dc=") {
            Some(label) => labels.push(label.to_owned()),
            None => labels.clear(),
        }
    }
    labels.join(".")
}

// Facts that a domain controller does not show, although it answers.
//
// Missing rights give no error: accounts and attributes are just absent. A right that depends on such a fact is not
// granted. Everything else is still read, and the status names the gap.

const RIGHTS: &str = "docs/reference/active-directory.md#hardened-domains";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gap {
    /// Every account has this attribute. Those that do not show it are no users.
    Hidden {
        attribute: &'static str,
        accounts: usize,
    },
    /// Changes of some accounts are only found by reading all.
    NoChangeNumber,
    /// It is empty everywhere, or hidden.
    NoValue {
        attribute: String,
    },
    NoLyncUser,
    NoLyncSchema,
    /// `licensed_group` is missing or ambiguous.
    Group(Cause),
    NoMember {
        group: String,
    },
    /// `licensed_group` lists them, but they do not show it.
    HiddenMembers {
        accounts: usize,
    },
    /// A group of another domain that is not universal.
    NotInCatalog {
        group: String,
    },
}

impl Gap {
    /// The gaps that missing attributes of the accounts reveal.
    pub(super) fn find_in_accounts<'a>(accounts: impl Iterator<Item = &'a Account>) -> Vec<Self> {
        let mut lacking = BTreeMap::<&str, usize>::new();
        let mut has_user = false;
        let mut shows_changes = true;
        for account in accounts {
            has_user |= account.found.is_ok();
            shows_changes &= account.shows_changes;
            if let Some(attribute) = &account.lacks {
                *lacking.entry(attribute).or_default() += 1;
            }
        }
        let hidden = lacking.remove(CONTROL).map(|accounts| Self::Hidden { attribute: CONTROL, accounts });
        // One disabled account does not indicate a resource forest.
        lacking.retain(|attribute, accounts| *attribute != ORIGINATOR || *accounts > 1);
        let most =
            if has_user || hidden.is_some() { None } else { lacking.into_iter().max_by_key(|(_, accounts)| *accounts) };
        let empty = most.map(|(attribute, _)| Self::NoValue { attribute: attribute.to_owned() });
        [hidden, empty, (!shows_changes).then_some(Self::NoChangeNumber)].into_iter().flatten().collect()
    }

    pub fn remedy(&self) -> String {
        match self {
            Self::Hidden { attribute, .. } => format!("let the gateway's account read {attribute}: {RIGHTS}"),
            Self::HiddenMembers { .. } => format!("let the gateway's account read memberOf: {RIGHTS}"),
            Self::NoChangeNumber => format!("let the gateway's account read uSNChanged: {RIGHTS}"),
            Self::NoValue { attribute } => {
                format!("if accounts have a value in {attribute}, let the gateway's account read it: {RIGHTS}")
            }
            Self::NoLyncUser => format!(
                "check `base`, and let the gateway's account read the msRTCSIP attributes: {RIGHTS}. Without Lync, set \
                 `lync = false`"
            ),
            Self::NoLyncSchema => {
                "name a domain controller of the forest that Lync is in. Without Lync, set `lync = false`".to_owned()
            }
            Self::Group(cause) => cause.remedy().to_owned(),
            Self::NoMember { .. } => {
                format!(
                    "add members; if it has some, let the gateway's account read memberOf and primaryGroupID: {RIGHTS}"
                )
            }
            Self::NotInCatalog { .. } => "change the group's scope to Universal".to_owned(),
        }
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Hidden { attribute, accounts: 1 } => {
                write!(f, "1 account is left out: its {attribute} cannot be read")
            }
            Self::Hidden { attribute, accounts } => {
                write!(f, "{accounts} accounts are left out: their {attribute} cannot be read")
            }
            Self::NoChangeNumber => {
                f.write_str("uSNChanged cannot be read, so all accounts are read after each change")
            }
            Self::NoValue { attribute } => write!(f, "no account shows a value in {attribute}"),
            Self::NoLyncUser => f.write_str("no Lync user is visible: no account shows msRTCSIP-PrimaryUserAddress"),
            Self::HiddenMembers { accounts } => {
                write!(f, "licensed_group gives no license to {accounts} of its members: their memberOf cannot be read")
            }
            Self::NoLyncSchema => f.write_str("this forest has no Lync schema"),
            Self::Group(cause) => write!(f, "licensed_group gives no license: {cause}"),
            Self::NoMember { group } => {
                write!(f, "licensed_group gives no license: no user shows {group:?} in memberOf")
            }
            Self::NotInCatalog { group } => write!(f, "the global catalogue does not list the members of {group:?}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_domain_is_the_end_of_a_distinguished_name() {
        for (name, domain) in [
            ("DC=contoso,DC=com", "contoso.com"),
            ("CN=Anna, OU=People, dc=EMEA, DC=contoso, DC=com", "emea.contoso.com"),
            (r"CN=Anna\,DC=emea,DC=contoso,DC=com", "contoso.com"),
            (r"CN=Anna\\,DC=emea,DC=contoso,DC=com", "emea.contoso.com"),
            ("DC=zone,CN=System,DC=contoso,DC=com", "contoso.com"),
            ("Phones", ""),
        ] {
            assert_eq!(domain_of(name), domain, "{name}");
        }
    }
}
