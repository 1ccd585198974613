//! People who sign in with their domain account: finds the account and its groups, and checks its password.
//!
//! Every wrong password counts towards the domain's lock-out. So a password is only tried for an account that would be
//! let in with it, never for the gateway's own, and not if one more failure would lock the account.

mod name;
mod person;
mod server;
mod trial;

use std::collections::BTreeSet;
use std::time::Duration;

use lyncpin_config::{ActiveDirectory, LdapAddress, Secret};
use lyncpin_protocol::sip::transaction::fingerprint;
use tokio::sync::Mutex;

use self::name::TypedName;
pub use self::person::{DomainAccountStatus, NameKind, Person};
pub(crate) use self::server::Answer;
use self::server::{LAST_RESPONSE_TIMEOUT, Servers, guarded};
use super::cause::{Cause, LogOn, NotRead};
use super::connection::{LoadTls, check_password, check_reachable};
use super::entry::{Entry, Guid};

/// Accounts in one question.
const ACCOUNTS_MAX: usize = 100;
/// Passwords that are checked at the same time.
const CHECKS_MAX: usize = 32;

/// An account of the domain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DomainAccount {
    /// Stays the same when the account is renamed or moved.
    pub id: String,
    /// `alice@contoso.com`.
    pub name: String,
    /// Its address in Lync: `sip:alice@contoso.com`.
    pub sip: Option<String>,
    /// The groups, among the given ones, that the account is a member of, also through other groups.
    pub groups: BTreeSet<String>,
}

/// The reason for a refused sign-in. The text is for the log, not for the person.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotSignedIn {
    #[error("the domain has no such account")]
    Unknown,
    #[error("{account} is in no group that may sign in")]
    NoGroup { account: String },
    #[error("{account}: {why}")]
    LogOn { account: String, why: LogOn },
    #[error("Active Directory cannot be asked: {0}")]
    Down(NotRead),
}

/// The reason for a refused sign-in: [`NotSignedIn`], or a reason for which a password is not tried.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error(transparent)]
    NotSignedIn(#[from] NotSignedIn),
    #[error("{account} is the gateway's own account, which never signs in")]
    OwnAccount { account: String },
    #[error("{account} has no phone here; its password was not tried")]
    NoPhone { account: String },
    #[error("{account}: one more wrong password would lock it in the domain; its password was not tried")]
    NearLockOut { account: String },
    #[error("{account}: the gateway's account may not read its {attribute}")]
    Hidden { id: String, account: String, attribute: &'static str },
}

impl From<NotRead> for Refusal {
    fn from(reason: NotRead) -> Self {
        NotSignedIn::Down(reason).into()
    }
}

fn is_closed(person: &Person) -> bool {
    matches!(person.status, DomainAccountStatus::Disabled | DomainAccountStatus::Expired)
}

/// Answers questions about accounts over one connection, as the account in `[active_directory] user`.
pub struct DomainAccounts {
    servers: Servers,
    tls: LoadTls,
    /// Whether the gateway's own account uses TLS.
    is_encrypted: bool,
    /// `[active_directory] user`.
    service_account: String,
    /// The passwords of one account are checked one at a time, so that each check sees the failures before it.
    turns: [Mutex<()>; CHECKS_MAX],
}

impl DomainAccounts {
    pub fn new(settings: ActiveDirectory, tls: LoadTls) -> Self {
        let service_account = settings.user.clone().unwrap_or_default();
        let is_encrypted = !settings.password_without_tls;
        Self {
            servers: Servers::new(settings, tls.clone()),
            tls,
            is_encrypted,
            service_account,
            turns: Default::default(),
        }
    }

    /// Checks a name, as people type it, and its password. If there are `groups`, the account must be in one.
    pub async fn sign_in(
        &self,
        name: &str,
        password: &Secret,
        groups: &[String],
    ) -> Result<DomainAccount, NotSignedIn> {
        let signed_in = self.sign_in_if(name, password, groups, |person| Ok(person.account.clone())).await;
        signed_in.map_err(|refusal| match refusal {
            Refusal::NotSignedIn(reason) => reason,
            Refusal::NearLockOut { account } => NotSignedIn::LogOn { account, why: LogOn::Locked },
            Refusal::OwnAccount { .. } | Refusal::NoPhone { .. } | Refusal::Hidden { .. } => NotSignedIn::Unknown,
        })
    }

    /// Checks a name and its password like [`Self::sign_in`]. `admit` decides before the password is tried.
    pub async fn sign_in_if<T>(
        &self,
        name: &str,
        password: &Secret,
        groups: &[String],
        admit: impl FnOnce(&Person) -> Result<T, Refusal>,
    ) -> Result<T, Refusal> {
        if password.reveal().is_empty() {
            return Err(NotSignedIn::Unknown.into());
        }
        let guid = self.find(name).await?.ok_or(NotSignedIn::Unknown)?.guid;
        let _guard = self.turns[fingerprint(guid.to_string().as_bytes()) as usize % CHECKS_MAX].lock().await;
        let (server, mut answer) = self.servers.request(&guid.condition(), groups).await?;
        let person = answer.people.pop().ok_or(NotSignedIn::Unknown)?;
        let account = person.account.name.clone();
        if name::may_mean(&self.service_account, &person) {
            return Err(Refusal::OwnAccount { account });
        }
        let refused = |reason| Err(NotSignedIn::LogOn { account: account.clone(), why: reason }.into());
        match person.status {
            DomainAccountStatus::Enabled | DomainAccountStatus::PartlyKnown => {}
            DomainAccountStatus::Disabled => return refused(LogOn::Disabled),
            DomainAccountStatus::Expired => return refused(LogOn::Expired),
            DomainAccountStatus::Hidden(attribute) => {
                return Err(Refusal::Hidden { id: person.account.id, account, attribute });
            }
        }
        if !groups.is_empty() && person.account.groups.is_empty() {
            return Err(NotSignedIn::NoGroup { account }.into());
        }
        let admitted = admit(&person)?;
        if person.is_near_lock_out {
            return Err(Refusal::NearLockOut { account });
        }
        self.try_password(&server, &person, password).await?;
        Ok(admitted)
    }

    async fn try_password(&self, server: &LdapAddress, person: &Person, password: &Secret) -> Result<(), NotSignedIn> {
        // There is no second attempt: the domain may have counted the first one.
        let checking = check_password(server, &self.tls, &person.distinguished_name, password);
        guarded(LAST_RESPONSE_TIMEOUT, checking).await.map_err(|cause| match cause {
            Cause::LogOn(reason) => NotSignedIn::LogOn { account: person.account.name.clone(), why: reason },
            cause => NotSignedIn::Down(NotRead(vec![(server.to_string(), cause)])),
        })
    }

    /// The account that a typed name means. The log-on name of an enabled account comes before a mail address.
    pub async fn find(&self, name: &str) -> Result<Option<Person>, NotRead> {
        let named = self.with_log_on_name(name).await?;
        let may_be_mail = matches!(TypedName::read(name), Some(TypedName::Principal { .. }));
        if !may_be_mail || named.as_ref().is_some_and(|person| !is_closed(person)) {
            return Ok(named);
        }
        let mut people = self.people_with_mail(&name.trim().to_lowercase()).await?;
        Ok(if people.len() == 1 { people.pop() } else { named })
    }

    async fn with_log_on_name(&self, name: &str) -> Result<Option<Person>, NotRead> {
        let Some(name) = TypedName::read(name) else { return Ok(None) };
        let (_, Answer { people, forest, .. }) = self.servers.request(&name.condition(), &[]).await?;
        Ok(name.meant(people, &forest))
    }

    /// Returns the accounts with these ids that may still be used, with their present groups.
    pub async fn usable(&self, ids: &[String], groups: &[String]) -> Result<Vec<DomainAccount>, NotRead> {
        let people = self.look_up(ids, groups).await?.people.into_iter();
        Ok(people.filter(|person| person.status.is_usable()).map(|person| person.account).collect())
    }

    /// The accounts with these ids that exist. Without ids, it still looks for the groups.
    pub async fn look_up(&self, ids: &[String], groups: &[String]) -> Result<Answer, NotRead> {
        let conditions: Vec<String> = ids.iter().filter_map(|id| Some(Guid::parse(id)?.condition())).collect();
        let mut conditions = conditions.chunks(ACCOUNTS_MAX).map(|some| format!("(|{})", some.concat()));
        let (_, mut answer) = self.servers.request(&conditions.next().unwrap_or_default(), groups).await?;
        for condition in conditions {
            answer.people.extend(self.servers.request(&condition, groups).await?.1.people);
        }
        Ok(answer)
    }
}

// The domain's rule for locking accounts after wrong passwords.
//
// The domain controller counts the failures of both nodes, and those of every other program.

/// Kerberos permits five minutes between two clocks. In units of 100 ns.
const CLOCK_SKEW: u64 = 5 * 60 * 10_000_000;

/// The default never locks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct LockOutPolicy {
    /// Wrong passwords that lock an account. 0: none do.
    threshold: u64,
    /// They are forgotten this long after the last one. In units of 100 ns.
    window: u64,
}

impl LockOutPolicy {
    /// The attributes of the domain's own object that [`Self::from_domain`] reads.
    pub const ATTRIBUTES: [&str; 2] = ["lockoutThreshold", "lockOutObservationWindow"];

    pub fn from_domain(domain: &Entry) -> Self {
        // Durations are negative.
        let [threshold, window] = Self::ATTRIBUTES.map(|name| domain.number(name).unwrap_or_default().unsigned_abs());
        Self { threshold, window }
    }

    /// Whether the account has had wrong passwords, and one more would lock it.
    pub fn is_near(self, account: &Entry, now: u64) -> bool {
        let [failures, last] =
            ["badPwdCount", "badPasswordTime"].map(|name| account.number(name).unwrap_or_default().unsigned_abs());
        let is_recent = now < last.saturating_add(self.window).saturating_add(CLOCK_SKEW);
        self.threshold > 0 && failures > 0 && failures + 1 >= self.threshold && is_recent
    }
}

// Tests both steps of a sign-in without a person: a search as the gateway's account, and the new connection on which
// the person's password would be checked.
//
// It must never lock the gateway's account. So it does not repeat a password that the domain has rejected.

/// For each domain controller.
const REACH_TIMEOUT: Duration = Duration::from_secs(7);

impl DomainAccounts {
    /// `may_log_on`: another part of the pair has used the password successfully.
    pub async fn probe(&self, may_log_on: bool) -> Result<(), NotRead> {
        // First, because people would wait behind a question that gets no answer.
        let reached = self.first_reachable(&self.servers.addresses).await?;
        if !may_log_on {
            return Ok(());
        }
        if let Some(refusal) = self.servers.wrong_password().await {
            return Err(refusal);
        }
        let (server, _) = self.servers.request("", &[]).await?;
        if server != reached {
            self.first_reachable(&[server]).await?;
        }
        Ok(())
    }

    async fn first_reachable(&self, servers: &[LdapAddress]) -> Result<LdapAddress, NotRead> {
        let mut tried = Vec::new();
        for server in servers {
            match guarded(REACH_TIMEOUT, check_reachable(server, &self.tls, self.is_encrypted)).await {
                Ok(()) => return Ok(server.clone()),
                Err(cause) => tried.push((server.to_string(), cause)),
            }
        }
        Err(NotRead(tried))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: u64 = 60 * 10_000_000;

    #[test]
    fn the_last_attempt_before_a_lock_out_is_left_to_the_person() {
        for (threshold, failures, minutes_ago, is_near) in [
            ("5", "3", 0, false),
            ("5", "4", 0, true),
            ("5", "4", 34, true),
            ("5", "4", 35, false),
            ("0", "99", 0, false),
            ("1", "0", 0, false),
        ] {
            let domain = [("lockoutThreshold", threshold), ("lockOutObservationWindow", "-18000000000")];
            let account = Entry::from_texts(2, &[("badPwdCount", failures), ("badPasswordTime", "7")]);
            let found =
                LockOutPolicy::from_domain(&Entry::from_texts(1, &domain)).is_near(&account, 7 + minutes_ago * MINUTE);
            assert_eq!(found, is_near, "{failures} of {threshold}, {minutes_ago} minutes ago");
        }
    }
}
