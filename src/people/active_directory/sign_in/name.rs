//! The names by which people sign in, and the account that each one means.

use ldap3::ldap_escape;

use super::super::forest::domain_of;
use super::person::Person;
use super::server::Forest;

const NAME_BYTES_MAX: usize = 256;

/// In lower case.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum TypedName {
    /// `alice`.
    Short(String),
    /// `CONTOSO\alice`.
    OfDomain { domain: String, short: String },
    /// `alice@contoso.com`: a `userPrincipalName`, or else the short name in this domain.
    Principal { short: String, suffix: String },
}

impl TypedName {
    /// `None`: no account has such a name.
    pub fn read(text: &str) -> Option<Self> {
        let text = text.trim().to_lowercase();
        let name = match (text.split_once('\\'), text.rsplit_once('@')) {
            (Some((domain, short)), _) => Self::OfDomain { domain: domain.to_owned(), short: short.to_owned() },
            (None, Some((short, suffix))) => Self::Principal { short: short.to_owned(), suffix: suffix.to_owned() },
            (None, None) => Self::Short(text.clone()),
        };
        (!name.short().is_empty() && text.len() <= NAME_BYTES_MAX).then_some(name)
    }

    fn short(&self) -> &str {
        let (Self::Short(short) | Self::OfDomain { short, .. } | Self::Principal { short, .. }) = self;
        short
    }

    /// The condition for the accounts that it may mean.
    pub fn condition(&self) -> String {
        let short = ldap_escape(self.short());
        match self {
            Self::Principal { suffix, .. } => {
                format!("(|(userPrincipalName={short}@{})(sAMAccountName={short}))", ldap_escape(suffix))
            }
            Self::Short(_) | Self::OfDomain { .. } => format!("(sAMAccountName={short})"),
        }
    }

    /// The one account that this name means. A short name alone is first looked for in the server's own domain.
    pub fn meant(&self, mut people: Vec<Person>, forest: &Forest) -> Option<Person> {
        let is_in = |person: &Person, domain: &str| person.short_name == self.short() && person.domain == domain;
        let local_domain = domain_of(&forest.local_domain);
        let rank = |person: &Person| match self {
            Self::Short(_) if is_in(person, &local_domain) => Some(0),
            Self::Short(short) => (person.short_name == *short).then_some(1),
            Self::OfDomain { domain, .. } => {
                let listed = forest.domains.iter().find(|listed| listed.is_named(domain));
                is_in(person, listed.map_or(domain, |listed| &listed.dns_name)).then_some(0)
            }
            Self::Principal { short, suffix } if person.principal_name == Some(format!("{short}@{suffix}")) => Some(0),
            Self::Principal { suffix, .. } => is_in(person, suffix).then_some(1),
        };
        let best = people.iter().filter_map(rank).min()?;
        people.retain(|person| rank(person) == Some(best));
        if people.len() == 1 { people.pop() } else { None }
    }
}

/// Whether the name of a log-on may mean this account, in any form that a domain controller accepts ([MS-ADTS]
/// §5.1.1.1.1), except for SIDs and service names.
pub(super) fn may_mean(log_on: &str, person: &Person) -> bool {
    let plain = |text: &str| text.to_lowercase().replace([' ', '{', '}'], "");
    let log_on = log_on.trim().to_lowercase();
    let first_part = person.distinguished_name.split(',').next().and_then(|part| part.split_once('='));
    let is_canonical = |(domain, path): (&str, &str)| {
        domain == person.domain
            && first_part.is_some_and(|(_, common_name)| path.rsplit('/').next() == Some(&common_name.to_lowercase()))
    };
    let is_typed = |name: TypedName| {
        let is_of_domain = !matches!(&name, TypedName::Principal { suffix, .. } if *suffix != person.domain);
        is_of_domain && name.short() == person.short_name
    };
    [&person.principal_name, &person.display_name].into_iter().flatten().any(|name| *name == log_on)
        || [&person.distinguished_name, &person.account.id].into_iter().any(|name| plain(name) == plain(&log_on))
        || log_on.split_once('/').is_some_and(is_canonical)
        || TypedName::read(&log_on).is_some_and(is_typed)
}

#[cfg(test)]
mod tests {
    use super::super::super::entry::Entry;
    use super::super::super::forest::Domain;
    use super::*;

    const CONTOSO: &str = "DC=contoso,DC=com";
    const EMEA: &str = "DC=emea,DC=contoso,DC=com";

    fn person(id: u8, short: &str, principal: &str, domain: &str) -> Person {
        let name = format!("CN={short} Smith,CN=Users,{domain}");
        let texts = [("sAMAccountName", short), ("userPrincipalName", principal), ("distinguishedName", &name)];
        Person::from_entry(&Entry::from_texts(id, &texts), false, Default::default(), 0).unwrap()
    }

    #[test]
    fn the_typed_domain_decides_which_account_is_meant() {
        let domain =
            |(netbios, name)| Domain::from_entry(&Entry::from_texts(9, &[("nCName", name), ("nETBIOSName", netbios)]));
        let domains = [("CORP", CONTOSO), ("EMEA", EMEA)].into_iter().filter_map(domain).collect();
        let forest = Forest { local_domain: CONTOSO.to_owned(), domains };
        let people = [
            person(1, "alice", "", EMEA),
            person(2, "alice", "a.smith@contoso.com", CONTOSO),
            person(3, "Bob", "alice@contoso.com", CONTOSO),
            person(4, "carol", "twice@contoso.com", EMEA),
            person(5, "dave", "twice@contoso.com", EMEA),
            person(6, "dave", "", "DC=apac,DC=contoso,DC=com"),
        ];
        for (name, id) in [
            (" Alice ", Some(2)),
            (r"corp\Alice", Some(2)),
            (r"contoso.com\alice", Some(2)),
            (r"EMEA\alice", Some(1)),
            ("alice@emea.contoso.com", Some(1)),
            ("A.Smith@contoso.com", Some(2)),
            ("bob@CONTOSO.com", Some(3)),
            ("alice@contoso.com", Some(3)),
            ("carol", Some(4)),
            ("dave", None),
            ("twice@contoso.com", None),
            (r"CORP\carol", None),
            (r"FABRIKAM\alice", None),
            (r"CONTOSO\alice", None),
            (r"\alice", None),
            (r"CORP\alice@fabrikam.com", None),
            ("alice@fabrikam.com", None),
            ("alice@", None),
        ] {
            let meant = TypedName::read(name).and_then(|name| name.meant(people.to_vec(), &forest));
            assert_eq!(meant.as_ref(), id.map(|id| &people[id - 1]), "{name}");
        }
    }

    #[test]
    fn a_name_stays_text_in_the_filter() {
        let condition = |name: &str| TypedName::read(name).unwrap().condition();
        assert_eq!(condition("*"), r"(sAMAccountName=\2a)");
        assert_eq!(condition(r"x\a)(cn=*"), r"(sAMAccountName=a\29\28cn=\2a)");
        assert_eq!(condition("a*@b*"), r"(|(userPrincipalName=a\2a@b\2a)(sAMAccountName=a\2a))");
    }

    #[test]
    fn the_own_account_is_recognised_however_it_is_configured() {
        let service = person(1, "svc", "lyncpin@contoso.net", CONTOSO);
        for (log_on, is_it) in [
            ("Lyncpin@contoso.net", true),
            ("svc@contoso.com", true),
            (r"CORP\SVC", true),
            ("cn=svc Smith, cn=Users, dc=contoso, dc=com", true),
            ("contoso.com/Users/svc Smith", true),
            ("{01010101-0101-0101-0101-010101010101}", true),
            ("svc@contoso.net", false),
            ("lyncpin", false),
            ("", false),
        ] {
            assert_eq!(may_mean(log_on, &service), is_it, "{log_on}");
        }
    }
}
