//! Reloads users and certificates from their files, on `lyncpin ctl reload` or SIGHUP. Links then try refused
//! passwords again, and presence ends its pauses.

use super::NodeBackend;
use crate::actor::node::link_status::LinkCheck;
use crate::admin::{Done, NotDone};
use crate::directory::Reload;
use crate::gateway::alerts::VOTER_CERTIFICATE;
use crate::gateway::children::apply_reload;
use crate::gateway::presence::Presence;
use crate::plural::counted;

impl NodeBackend {
    /// Reloads, also files that lose most of their people.
    pub(super) async fn accept_loss(&self) -> Result<Done, NotDone> {
        let users_file = self.users_file.clone();
        // It waits for a read in progress.
        let accepting = tokio::task::spawn_blocking(move || users_file.accept_loss());
        accepting.await.map_err(|error| NotDone::Failed(error.to_string()))?;
        self.contacts.accept_loss().await;
        self.reload().await
    }

    pub(super) async fn reload(&self) -> Result<Done, NotDone> {
        self.node.links.iter().for_each(|link| link.check_soon(LinkCheck::RetryPasswords));
        self.presence.iter().for_each(Presence::retry);
        let (users_file, engines, pair) = (self.users_file.clone(), self.engines.clone(), self.node.pair.clone());
        let shared = self.users.users_of_newer_file();
        let reloading = tokio::task::spawn_blocking(move || {
            users_file.expect(shared);
            let outcome = users_file.reload();
            let certificates: Result<Vec<_>, _> = engines.iter().map(|engine| engine.reload()).collect();
            let between_voters = pair.map_or(Ok(()), |pair| pair.reload_certificates());
            (outcome, certificates, between_voters)
        });
        let (outcome, certificates, between_voters) =
            reloading.await.map_err(|error| NotDone::Failed(error.to_string()))?;
        let users = match &outcome {
            Reload::Kept { problems } => Err(problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")),
            Reload::Settling => Err("it is being written at this moment".to_owned()),
            Reload::Loaded { .. } | Reload::Unchanged => Ok(self.users_file.current().len()),
        };
        apply_reload(&self.node, &self.users_file, &self.users, outcome).await;
        if between_voters.is_ok() {
            self.certificates.cluster_reloaded();
            self.alerts.set_file(VOTER_CERTIFICATE, None);
        }
        let contacts = self.contacts.poll(true).await;
        let users = users.map_err(|error| {
            NotDone::Failed(format!("the users file is rejected, the old one stays in use:\n{error}"))
        })?;
        let contacts = contacts.map_err(|faults| {
            let faults: Vec<String> = faults.iter().map(ToString::to_string).collect();
            NotDone::Failed(format!("the contacts file is rejected, the old one stays in use:\n{}", faults.join("\n")))
        })?;
        if let Err(error) = between_voters {
            let error = format!("the certificates between voters are rejected, the old ones stay in use: {error}");
            return Err(NotDone::Failed(error));
        }
        match certificates {
            Ok(_) => {
                let newer = self.users.newer_file();
                let newer =
                    newer.map(|node| format!("; all nodes use the users file of {node}, which was changed last"));
                let files = [(users, "user"), (contacts, "contact")].into_iter().filter(|(count, _)| *count > 0);
                let files: Vec<String> = files.map(|(count, noun)| counted(count, noun)).collect();
                let files = if files.is_empty() { String::new() } else { files.join(", ") + " and " };
                let done = format!("{files}the certificates are reloaded{}", newer.unwrap_or_default());
                Ok(Done::new(done + ". Other changes to the configuration file need a restart"))
            }
            Err(error) => {
                Err(NotDone::Failed(format!("the certificates are rejected, the old ones stay in use: {error}")))
            }
        }
    }
}
