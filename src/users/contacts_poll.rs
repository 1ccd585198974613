//! The contacts file of a node: read again after each change, and sent to the other nodes.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_admin::feature::Alerts;
use lyncpin_admin::feature::alerts::file_alert;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_proto::alert::AlertKind;
use lyncpin_proto::config::{Config, Diagnostic};
use lyncpin_proto::machine::dial_plan::DialPlan;
use tokio::sync::Mutex;
use tracing::{error, info, warn};

use super::files::{ContactsFile, NewContacts};
use crate::{OwnContacts, UserList};

/// Pause after a failed attempt to reach the other nodes, if the file is not checked for changes.
const RETRY: Duration = Duration::from_secs(5);

pub(super) struct Contacts {
    list: Arc<UserList>,
    alerts: Arc<Alerts>,
    file: Arc<parking_lot::Mutex<ContactsFile>>,
    local_file: Mutex<LocalFile>,
}

/// The content of this node's file.
#[derive(Default)]
struct LocalFile {
    /// The last one that was valid and not held back.
    used: Option<OwnContacts>,
    /// A newer one, which loses most people.
    held: Option<OwnContacts>,
    /// The next read may lose most people.
    is_loss_accepted: bool,
}

impl Contacts {
    pub fn new(config: &Config, plan: Arc<DialPlan>, list: Arc<UserList>, alerts: Arc<Alerts>) -> Arc<Self> {
        let file = Arc::new(parking_lot::Mutex::new(ContactsFile::new(config, plan)));
        Arc::new(Self { list, alerts, file, local_file: Mutex::default() })
    }

    /// An administrator has confirmed that the file may lose most people. It applies to the next read.
    pub async fn accept_loss(&self) {
        self.local_file.lock().await.is_loss_accepted = true;
    }

    /// Reads the file if it has changed; `is_ordered`: in any case. Returns the number of people in it, or the faults
    /// of a new file.
    pub async fn poll(&self, is_ordered: bool) -> Result<usize, Vec<Diagnostic>> {
        let file = self.file.clone();
        let in_use = self.list.people_of_contacts_file();
        let reading = spawn_blocking(move || {
            let mut file = file.lock();
            let read = file.poll_replacing(is_ordered, in_use);
            (read, file.text_digest)
        });
        // If the read has panicked, the previous contacts stay in use.
        let (read, text_digest) = reading.await.unwrap_or_default();
        let mut local_file = self.local_file.lock().await;
        let is_new = read.is_some();
        let is_loss_accepted = is_new && std::mem::take(&mut local_file.is_loss_accepted);
        let next = match (read, local_file.held.take()) {
            // Its loss may have been accepted at another node.
            (None, held) => held,
            (Some(Ok(NewContacts { loaded, modified_ms })), _) => {
                let people = loaded.people.len();
                let warnings = loaded.warnings.len();
                info!(people, unusable = warnings, "contacts file read; check-config lists unusable numbers");
                let read = OwnContacts::new(loaded.people, modified_ms, local_file.used.as_ref());
                Some(read.of_text(text_digest, self.list.config.users.contacts_encoding))
            }
            (Some(Err(diagnostics)), _) => return Err(self.reject(diagnostics)),
        };
        if let Some(next) = next {
            if let Some(loss) = self.list.loss_of_contacts(&next)
                && !is_loss_accepted
            {
                local_file.held = Some(next);
                if is_new {
                    return Err(self.reject(vec![loss.fault("users.contacts_file", "contacts")]));
                }
            } else {
                self.alerts.set(AlertKind::ContactsFile, None);
                local_file.used = Some(next);
            }
        }
        drop(local_file);
        Ok(self.send().await)
    }

    fn reject(&self, diagnostics: Vec<Diagnostic>) -> Vec<Diagnostic> {
        let message = "the contacts file is rejected, the last good one stays in use";
        self.alerts.set(AlertKind::ContactsFile, file_alert(AlertKind::ContactsFile, message, &diagnostics));
        error!(faults = diagnostics.len(), "{message}: `lyncpin ctl status` names the fault");
        diagnostics
    }

    /// Sends the people to the other nodes, if that is still to do. Returns their number.
    async fn send(&self) -> usize {
        let mut local_file = self.local_file.lock().await;
        let Some(local_file) = &mut local_file.used else { return 0 };
        if let Err(error) = self.list.publish_contacts(local_file).await {
            warn!(reason = %error, "the contacts are not sent to the other nodes yet");
        }
        local_file.len()
    }

    /// The setting is gone, and with it the people of the file.
    async fn withdraw(&self) -> ! {
        while let Err(error) = self.list.withdraw_contacts().await {
            warn!(reason = %error, "the people of the former contacts file are not removed yet");
            tokio::time::sleep(RETRY).await;
        }
        std::future::pending().await
    }

    pub async fn follow(self: Arc<Self>) -> ! {
        if self.list.config.users.contacts_file.is_none() {
            self.withdraw().await;
        }
        let period = Duration::from_secs(self.list.config.users.reload_s.into());
        // In any case: a file that is missing from the beginning does not change. Its faults are reported by then.
        let _ = self.poll(true).await;
        loop {
            if period.is_zero() {
                tokio::time::sleep(RETRY).await;
                self.send().await;
            } else {
                tokio::time::sleep(period).await;
                let _ = self.poll(false).await;
            }
        }
    }
}
