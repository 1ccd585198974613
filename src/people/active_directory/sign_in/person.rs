//! The account of a person, with the facts on which a sign-in depends.

use std::collections::BTreeSet;
use std::time::Duration;

use ldap3::ldap_escape;

use super::super::account::{ACCOUNT_DISABLED, CONTROL, ORIGINATOR};
use super::super::cause::NotRead;
use super::super::entry::{Entry, Guid};
use super::super::forest::domain_of;
use super::{DomainAccount, DomainAccounts, LockOutPolicy, is_closed};

pub(super) const SIP: &str = "msRTCSIP-PrimaryUserAddress";
const EXPIRES: &str = "accountExpires";
const PASSWORD_SET: &str = "pwdLastSet";
/// Active Directory counts ticks of 100 ns since 1601.
const TICKS_PER_MS: u64 = 10_000;
const MS_TO_1970: u64 = 11_644_473_600_000;

/// A time since 1970, as Active Directory writes it.
pub(super) fn ticks_of(since_1970: Duration) -> u64 {
    (since_1970.as_millis() as u64 + MS_TO_1970) * TICKS_PER_MS
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Person {
    pub account: DomainAccount,
    pub status: DomainAccountStatus,
    /// `pwdLastSet`, in milliseconds since 1970. 0: it must be changed at the next log-on.
    pub password_set_ms: Option<u64>,
    /// In lower case.
    pub mail: Option<String>,
    pub(super) guid: Guid,
    pub(super) distinguished_name: String,
    /// `sAMAccountName`, in lower case.
    pub(super) short_name: String,
    /// The DNS name of its domain, in lower case.
    pub(super) domain: String,
    /// `userPrincipalName`, in lower case.
    pub(super) principal_name: Option<String>,
    /// `displayName`, in lower case. Windows accepts it as the name of a log-on, too.
    pub(super) display_name: Option<String>,
    /// Another object has its log-on name, as SIP address or as log-on name.
    pub(super) is_name_shared: bool,
    pub(super) is_near_lock_out: bool,
    /// In a resource forest, it stands for an account of another forest, and never logs on.
    pub(super) is_placeholder: bool,
}

/// Whether an account may be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DomainAccountStatus {
    Enabled,
    /// Enabled, but a global catalogue has neither its expiry nor the time of its password. Only a log-on checks them.
    PartlyKnown,
    Disabled,
    Expired,
    /// Every account has this attribute, so the gateway's account may not read it.
    Hidden(&'static str),
}

impl DomainAccountStatus {
    fn from_entry(entry: &Entry, is_global_catalog: bool, now: u64) -> Self {
        let Some(control) = entry.number(CONTROL) else { return Self::Hidden(CONTROL) };
        if control & ACCOUNT_DISABLED != 0 {
            return Self::Disabled;
        }
        // 0 and the highest number mean never.
        if entry.number(EXPIRES).is_some_and(|at| at > 0 && at.unsigned_abs() < now) {
            return Self::Expired;
        }
        match [EXPIRES, PASSWORD_SET].into_iter().find(|name| entry.number(name).is_none()) {
            None => Self::Enabled,
            Some(_) if is_global_catalog => Self::PartlyKnown,
            Some(name) => Self::Hidden(name),
        }
    }

    pub fn is_usable(self) -> bool {
        matches!(self, Self::Enabled | Self::PartlyKnown)
    }
}

impl Person {
    /// The attributes that [`Self::from_entry`] reads.
    pub(super) const ATTRIBUTES: [&str; 12] = [
        "objectGUID",
        "sAMAccountName",
        "userPrincipalName",
        "displayName",
        "mail",
        "badPwdCount",
        "badPasswordTime",
        CONTROL,
        EXPIRES,
        PASSWORD_SET,
        SIP,
        ORIGINATOR,
    ];

    /// `now`: see [`ticks_of`]. `None`: the account that asks may not read this one.
    pub(super) fn from_entry(entry: &Entry, is_global_catalog: bool, policy: LockOutPolicy, now: u64) -> Option<Self> {
        let lower = |name: &str| entry.text(name).map(str::to_lowercase);
        let guid = entry.guid()?;
        let short_name = lower("sAMAccountName")?;
        let distinguished_name = entry.text("distinguishedName")?.to_owned();
        let domain = domain_of(&distinguished_name);
        let principal_name = lower("userPrincipalName");
        let name = principal_name.clone().unwrap_or_else(|| format!("{short_name}@{domain}"));
        let sip = entry.text(SIP).map(str::to_owned);
        let in_ms = |ticks: i64| (ticks.unsigned_abs() / TICKS_PER_MS).saturating_sub(MS_TO_1970);
        let status = DomainAccountStatus::from_entry(entry, is_global_catalog, now);
        Some(Self {
            account: DomainAccount { id: guid.to_string(), name, sip, groups: BTreeSet::new() },
            status,
            password_set_ms: entry.number(PASSWORD_SET).map(in_ms),
            mail: lower("mail"),
            guid,
            distinguished_name,
            short_name,
            domain,
            principal_name,
            display_name: lower("displayName"),
            is_name_shared: false,
            is_near_lock_out: policy.is_near(entry, now),
            is_placeholder: status == DomainAccountStatus::Disabled && entry.bytes(ORIGINATOR).is_some(),
        })
    }

    /// The SIP addresses that mean this person, the one in Lync first. People without Lync are listed by their log-on
    /// name.
    pub fn addresses(&self) -> impl Iterator<Item = String> {
        let is_name_used = !self.is_name_shared && !self.has_name_as_address();
        self.account.sip.clone().into_iter().chain(is_name_used.then(|| format!("sip:{}", self.account.name)))
    }

    pub(super) fn has_name_as_address(&self) -> bool {
        self.account.sip.as_ref().is_some_and(|sip| sip.to_lowercase() == format!("sip:{}", self.account.name))
    }
}

// Finds the domain account that a provider of single sign-on names.

/// The same text can be one account's log-on name, another one's mail address, and the SIP address of a third.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NameKind {
    Sid,
    LogOn,
    Mail,
    /// A log-on name, a mail address or a SIP address.
    Unknown,
}

impl DomainAccounts {
    /// All accounts that this name may mean. Except for a SID, it is in lower case.
    pub async fn find_provided(&self, kind: NameKind, name: &str) -> Result<Vec<Person>, NotRead> {
        let text = ldap_escape(name);
        let by = |condition: String| self.people_with(condition);
        let mut people = match kind {
            NameKind::Sid => by(format!("(objectSid={text})")).await?,
            // Entra ID gives an account its mail address as the name, if that of the domain is private (`.local`).
            NameKind::LogOn => match self.with_log_on_name(name).await? {
                Some(person) => vec![person],
                None => self.people_with_mail(name).await?,
            },
            NameKind::Mail => match self.people_with_mail(name).await? {
                people if people.is_empty() => Vec::from_iter(
                    self.with_log_on_name(name).await?.filter(|one| one.mail.is_none() && one.account.name == name),
                ),
                people => people,
            },
            // One attribute at a time: without Lync's schema, a filter with both would have no index.
            NameKind::Unknown => {
                let sip = Some(format!("sip:{name}"));
                let mut people = by(format!("({SIP}=sip:{text})")).await?;
                people.retain(|person| person.account.sip.as_deref().map(str::to_lowercase) == sip);
                people.extend(self.with_log_on_name(name).await?);
                people.extend(self.people_with_mail(name).await?);
                people
            }
        };
        people.retain(|person| !person.is_placeholder);
        people.sort_by_key(|person| person.guid);
        people.dedup_by_key(|person| person.guid);
        Ok(people)
    }

    /// A person's former account may still have the mail address, so a disabled one counts only if there is no other.
    pub(super) async fn people_with_mail(&self, mail: &str) -> Result<Vec<Person>, NotRead> {
        let mut people = self.people_with(format!("(mail={})", ldap_escape(mail))).await?;
        // A domain controller ignores accents.
        people.retain(|person| person.mail.as_deref() == Some(mail));
        if !people.iter().all(is_closed) {
            people.retain(|person| !is_closed(person));
        }
        Ok(people)
    }

    async fn people_with(&self, condition: String) -> Result<Vec<Person>, NotRead> {
        Ok(self.servers.request(&condition, &[]).await?.1.people)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: u64 = 133_000_000_000_000_000;

    #[test]
    fn an_attribute_that_is_not_read_never_means_enabled() {
        let status = |changed: &str, value: &str, is_global_catalog| {
            let usual = [(CONTROL, "512"), (EXPIRES, "0"), (PASSWORD_SET, "1")];
            let texts = usual.map(|(name, usual)| (name, if name == changed { value } else { usual }));
            DomainAccountStatus::from_entry(&Entry::from_texts(1, &texts), is_global_catalog, NOW)
        };
        for (changed, value, at_domain_controller, in_global_catalog) in [
            (EXPIRES, "9223372036854775807", DomainAccountStatus::Enabled, DomainAccountStatus::Enabled),
            (EXPIRES, "130000000000000000", DomainAccountStatus::Expired, DomainAccountStatus::Expired),
            (CONTROL, "514", DomainAccountStatus::Disabled, DomainAccountStatus::Disabled),
            (CONTROL, "", DomainAccountStatus::Hidden(CONTROL), DomainAccountStatus::Hidden(CONTROL)),
            (EXPIRES, "", DomainAccountStatus::Hidden(EXPIRES), DomainAccountStatus::PartlyKnown),
            (PASSWORD_SET, "", DomainAccountStatus::Hidden(PASSWORD_SET), DomainAccountStatus::PartlyKnown),
        ] {
            let statuses = [false, true].map(|is_global_catalog| status(changed, value, is_global_catalog));
            assert_eq!(statuses, [at_domain_controller, in_global_catalog], "{changed} = {value:?}");
        }
    }
}
