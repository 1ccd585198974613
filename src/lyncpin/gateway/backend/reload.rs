//! Reloads users and certificates from their files, on `lyncpin ctl reload` or SIGHUP. Links then try refused
//! passwords again, and presence ends its pauses.

use lyncpin_core::alert::AlertKind;
use lyncpin_http::{ApiError, Done, Failure};
use lyncpin_node::actor::node::link_status::LinkCheck;
use lyncpin_node::runtime::spawn_blocking;

use super::NodeBackend;
use crate::gateway::file_checks::require_answers;

impl NodeBackend {
    pub(crate) async fn reload(&self) -> Result<Done, ApiError> {
        for link in self.node.links.iter() {
            link.check_soon(LinkCheck::RetryPasswords);
        }
        if let Some(presence) = &self.features.presence {
            presence.retry();
        }

        // A broken certificate is reported only after the users have been reloaded.
        let certificates = self.reload_certificates().await;
        let users = &self.features.users;
        let files = users.reload().await?;
        self.features.people.wait_for_registry().await;
        certificates?;
        // A file that hangs has only given its last content.
        require_answers().map_err(ApiError::failed)?;

        let files = if files.is_empty() { String::new() } else { files.join(", ") + " and " };
        let newer = users.list.newer_file();
        let newer = newer.map(|node| format!("; all nodes use the users file of {node}, which was changed last"));
        let done = format!("{files}the certificates are reloaded{}", newer.unwrap_or_default());
        Ok(Done::new(done + ". Other changes to the configuration file need a restart"))
    }

    async fn reload_certificates(&self) -> Result<(), ApiError> {
        let engines = self.engines.clone();
        let pair = self.node.pair.clone();
        let reloading = spawn_blocking(move || {
            let of_engines: Result<Vec<_>, _> = engines.iter().map(|engine| engine.reload()).collect();
            (of_engines, pair.map_or(Ok(()), |pair| pair.reload_certificates()))
        });
        let (of_engines, between_voters) = reloading.await.map_err(ApiError::failed)?;
        between_voters.map_err(Failure::VoterCertificates)?;
        self.certificates.cluster_reloaded();
        self.alerts.reported.set(AlertKind::VoterCertificate, None);
        of_engines.map(drop).map_err(|error| Failure::Certificates(error).into())
    }
}
