//! The steps of a sign-in that a read of the users does not try, for the test of the settings.

use std::time::Duration;

use super::super::cause::{Cause, NotRead};
use super::super::connection::check_reachable;
use super::server::guarded;
use super::{DomainAccountStatus, DomainAccounts};

/// For each domain controller.
const REACH_TIMEOUT: Duration = Duration::from_secs(10);

impl DomainAccounts {
    /// Connects to each domain controller, because any of them may have to replace the first one. `checks_passwords`: people
    /// sign in with their passwords, which are only sent over TLS.
    pub async fn reach_all(&self, checks_passwords: bool) -> Result<(), NotRead> {
        let is_encrypted = self.is_encrypted || checks_passwords;
        let mut failed: Vec<(String, Cause)> = Vec::new();
        for server in &self.servers.addresses {
            if let Err(cause) = guarded(REACH_TIMEOUT, check_reachable(server, &self.tls, is_encrypted)).await {
                failed.push((server.to_string(), cause));
            }
        }
        if failed.is_empty() { Ok(()) } else { Err(NotRead(failed)) }
    }

    /// An attribute that every sign-in needs, and that none of these accounts shows.
    pub async fn hidden_attribute(&self, ids: &[String]) -> Result<Option<&'static str>, NotRead> {
        let people = self.look_up(ids, &[]).await?.people;
        let hidden = people.iter().map(|person| match person.status {
            DomainAccountStatus::Hidden(attribute) => Some(attribute),
            _ => None,
        });
        Ok(hidden.collect::<Option<Vec<_>>>().and_then(|mut attributes| attributes.pop()))
    }
}
