//! Tests both steps of a sign-in without a person: a search as the gateway's account, and the new connection on which
//! the person's password would be checked.
//!
//! It must never lock the gateway's account. So it does not repeat a password that the domain has rejected.

use std::time::Duration;

use lyncpin_proto::config::LdapAddress;

use super::super::cause::NotRead;
use super::super::connection::check_reachable;
use super::DomainAccounts;
use super::server::guarded;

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
