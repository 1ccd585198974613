//! Questions about accounts, to the first domain controller that answers.

use std::collections::BTreeMap;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use ldap3::ldap_escape;
use lyncpin_config::{ActiveDirectory, LdapAddress};
use lyncpin_node::clock::since_epoch;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

use super::super::cause::{Cause, LogOn, NotRead};
use super::super::connection::{Connection, LoadTls};
use super::super::forest::Domain;
use super::super::groups::Group;
use super::super::reader::{Controller, PEOPLE, WRONG_PASSWORD_DELAY};
use super::LockOutPolicy;
use super::person::{Person, SIP, ticks_of};

/// Time-out for a domain controller if another attempt follows: a person waits for the answer.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);
/// Time-out for the last attempt. A slow answer is better than a refusal.
pub(super) const LAST_RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);
/// After a failure the domain is not asked again for this long, so that people do not wait one after the other.
const DOWN_DELAY: Duration = Duration::from_secs(3);

pub(super) struct Servers {
    pub addresses: Vec<LdapAddress>,
    asking: Mutex<Asking>,
}

struct Asking {
    connection: Connection,
    /// The server that the connection leads to.
    server: Option<(LdapAddress, Arc<Forest>)>,
    /// Why the domain is not asked before this time.
    refused: Option<(Instant, NotRead)>,
}

/// The domains, as one server has them.
#[derive(Debug, Default)]
pub(super) struct Forest {
    /// The distinguished name of the server's own domain.
    pub local_domain: String,
    /// Empty: their names may not be read.
    pub domains: Vec<Domain>,
}

pub struct Answer {
    pub people: Vec<Person>,
    /// The groups that are missing or ambiguous. They have no members.
    pub lost_groups: Vec<Cause>,
    pub(super) forest: Arc<Forest>,
}

impl Servers {
    pub fn new(settings: ActiveDirectory, tls: LoadTls) -> Self {
        let addresses = settings.servers().to_vec();
        let asking = Asking { connection: Connection::new(settings, tls), server: None, refused: None };
        Self { addresses, asking: Mutex::new(asking) }
    }

    /// The last refusal, if the domain has called the present password wrong.
    pub async fn wrong_password(&self) -> Option<NotRead> {
        let asking = self.asking.lock().await;
        let (_, reason) = asking.refused.as_ref()?;
        let is_wrong = matches!(reason.0.last(), Some((_, Cause::LogOn(LogOn::Wrong))));
        (is_wrong && !asking.connection.has_new_password()).then(|| reason.clone())
    }

    /// The people who fit `condition`, and the server that has answered. An empty condition fits no person.
    pub async fn request(&self, condition: &str, groups: &[String]) -> Result<(LdapAddress, Answer), NotRead> {
        let mut asking = self.asking.lock().await;
        let Asking { connection, server: cached, refused } = &mut *asking;
        if let Some((until, reason)) = refused
            && *until > Instant::now()
            && !connection.has_new_password()
        {
            return Err(reason.clone());
        }
        *refused = None;
        // The domain controller may have closed a connection that was not used for long.
        if let Some((server, forest)) = cached.take()
            && let Ok(answer) = guarded(RESPONSE_TIMEOUT, answer(connection, &server, forest, condition, groups)).await
        {
            *cached = Some((server.clone(), answer.forest.clone()));
            return Ok((server, answer));
        }
        let mut tried = Vec::new();
        for server in &self.addresses {
            let is_last = tried.len() + 1 == self.addresses.len();
            let request = guarded(if is_last { LAST_RESPONSE_TIMEOUT } else { RESPONSE_TIMEOUT }, async {
                connection.connect(server).await?;
                let forest = Arc::new(forest(connection).await?);
                answer(connection, server, forest, condition, groups).await
            });
            let cause = match request.await {
                Ok(answer) => {
                    *cached = Some((server.clone(), answer.forest.clone()));
                    return Ok((server.clone(), answer));
                }
                Err(cause) => cause,
            };
            let is_final = !cause.is_of_one_server();
            tried.push((server.to_string(), cause));
            if is_final {
                break;
            }
        }
        let is_wrong = matches!(tried.last(), Some((_, Cause::LogOn(_))));
        let not_read = NotRead(tried);
        let delay = if is_wrong { WRONG_PASSWORD_DELAY } else { DOWN_DELAY };
        *refused = Some((Instant::now() + delay, not_read.clone()));
        Err(not_read)
    }
}

/// Limits the time of an operation. The LDAP library panics if an answer has another form than LDAP's.
pub(super) async fn guarded<T>(
    within: Duration,
    operation: impl Future<Output = Result<T, Cause>>,
) -> Result<T, Cause> {
    match timeout(within, AssertUnwindSafe(operation).catch_unwind()).await {
        Ok(Ok(answer)) => answer,
        Ok(Err(_)) => Err(Cause::Unreadable),
        Err(_) => Err(Cause::TimedOut),
    }
}

async fn forest(connection: &mut Connection) -> Result<Forest, Cause> {
    let local_domain = connection.domain().await?;
    Ok(Forest { local_domain, domains: if_visible(connection.domains().await)? })
}

/// For objects that a hardened domain may hide, and without which no right is granted.
fn if_visible<T: Default>(read: Result<T, Cause>) -> Result<T, Cause> {
    match read {
        Err(Cause::NoRights | Cause::NoBase) => Ok(T::default()),
        read => read,
    }
}

async fn answer(
    connection: &mut Connection,
    server: &LdapAddress,
    forest: Arc<Forest>,
    condition: &str,
    groups: &[String],
) -> Result<Answer, Cause> {
    let root = connection.root(&forest.local_domain);
    let now = ticks_of(since_epoch());
    // Also shows that the server answers, if there is nothing else to ask.
    let policy = LockOutPolicy::from_domain(&if_visible(
        connection.object(&forest.local_domain, &LockOutPolicy::ATTRIBUTES).await,
    )?);
    let mut people = Vec::new();
    if !condition.is_empty() {
        let entries = connection.find(&root, &format!("(&{PEOPLE}{condition})"), &Person::ATTRIBUTES).await?;
        people.extend(
            entries.iter().filter_map(|entry| Person::from_entry(entry, server.is_global_catalog(), policy, now)),
        );
    }
    note_shared_names(connection, &root, &mut people).await?;
    let these: String = people.iter().map(|person| person.guid.condition()).collect();
    let mut lost_groups = Vec::new();
    for name in groups {
        match Group::find(connection, &root, name).await {
            Ok(_) if people.is_empty() => {}
            Ok(group) => {
                let members = group.members(connection, &root, &format!("(|{these})")).await?;
                for person in people.iter_mut().filter(|person| members.contains(&person.guid)) {
                    person.account.groups.insert(name.clone());
                }
            }
            Err(cause @ (Cause::NoGroup { .. } | Cause::ManyGroups { .. })) => lost_groups.push(cause),
            Err(cause) => return Err(cause),
        }
    }
    Ok(Answer { people, lost_groups, forest })
}

/// Finds the people whose log-on name is the SIP address or the log-on name of another object, too.
async fn note_shared_names(connection: &mut Connection, root: &str, people: &mut [Person]) -> Result<(), Cause> {
    let unsure: Vec<&mut Person> = people.iter_mut().filter(|person| !person.has_name_as_address()).collect();
    if unsure.is_empty() {
        return Ok(());
    }
    let names: Vec<String> = unsure.iter().map(|person| ldap_escape(&person.account.name).into_owned()).collect();
    let mut holders = BTreeMap::<String, Vec<_>>::new();
    // One attribute at a time: without Lync's schema, a filter with both would have no index.
    for (attribute, scheme) in [(SIP, "sip:"), ("userPrincipalName", "")] {
        let conditions: String = names.iter().map(|name| format!("({attribute}={scheme}{name})")).collect();
        for entry in connection.find(root, &format!("(|{conditions})"), &["objectGUID", attribute]).await? {
            let name = entry.text(attribute).unwrap_or_default().to_lowercase();
            holders.entry(name.trim_start_matches(scheme).to_owned()).or_default().push(entry.guid());
        }
    }
    for person in unsure {
        let mut holders = holders.get(&person.account.name).into_iter().flatten();
        person.is_name_shared = holders.any(|holder| *holder != Some(person.guid));
    }
    Ok(())
}
