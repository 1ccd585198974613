//! The domains and the schema of a forest.
//!
//! A domain controller answers for its own domain. On the ports of the global catalogue it answers for all domains of
//! the forest, with a part of their attributes.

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
