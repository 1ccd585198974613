//! Finds the domain account that a provider of single sign-on names.

use ldap3::ldap_escape;

use super::super::cause::NotRead;
use super::person::{Person, SIP};
use super::{DomainAccounts, is_closed};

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
