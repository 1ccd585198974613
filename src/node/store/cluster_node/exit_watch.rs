//! Lets a watcher process report to the other nodes that this one was killed.

use std::path::PathBuf;
use std::sync::atomic::Ordering;

use lyncpin_cluster::stop_notice::ExitMessage;
use serde::{Deserialize, Serialize};

use super::{ClusterNode, ClusterNodeError, certificates};

/// All the watcher needs. Changes with the membership and the certificates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExitNotice {
    exit_message: ExitMessage,
    /// Certificate, key and authority; `None`: every voter is on this machine.
    tls: Option<[PathBuf; 3]>,
    /// How often those files were read again.
    reloads: usize,
}

impl ClusterNode {
    /// `None`: this node has not joined yet.
    pub fn exit_notice(&self) -> Option<ExitNotice> {
        let exit_message = self.0.node.exit_message()?;
        let reloads = self.0.reloads.load(Ordering::Relaxed);
        let tls = match self.certificate_failure() {
            Some(_) => certificates::copied(&self.0.tls, &self.0.copies),
            None => self.0.tls.clone(),
        };
        Some(ExitNotice { exit_message, tls, reloads })
    }
}

impl ExitNotice {
    /// Notifies the other nodes once `ended` confirms that the process has exited.
    pub async fn send_after(&self, ended: impl Future<Output = bool>) -> Result<(), ClusterNodeError> {
        self.exit_message.send_after(certificates::load(&self.tls)?, ended).await;
        Ok(())
    }
}
