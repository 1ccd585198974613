//! The contacts file of a node: read again after each change, and sent to the other nodes.

use std::convert::Infallible;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use tokio::sync::Mutex;
use tracing::{error, info, warn};

use super::troubles::{Troubles, of_file};
use crate::config::{Config, Problem};
use crate::directory::{ContactsFile, NewContacts};
use crate::machine::dial_plan::DialPlan;
use crate::supervision::child::Exit;
use crate::supervision::spec::ChildSpec;
use crate::users::{OwnContacts, UserList};

const WHAT: &str = "contacts_file";
/// Pause after a failed attempt to reach the other nodes, if the file is not checked for changes.
const RETRY: Duration = Duration::from_secs(5);

pub(super) struct Contacts {
    list: Arc<UserList>,
    troubles: Arc<Troubles>,
    file: Arc<std::sync::Mutex<ContactsFile>>,
    /// The last valid content of this node's file.
    own: Mutex<Option<OwnContacts>>,
}

impl Contacts {
    pub fn new(config: &Config, plan: Arc<DialPlan>, list: Arc<UserList>, troubles: Arc<Troubles>) -> Arc<Self> {
        let file = Arc::new(std::sync::Mutex::new(ContactsFile::new(config, plan)));
        Arc::new(Self { list, troubles, file, own: Mutex::default() })
    }

    /// Reads the file if it has changed; `is_ordered`: in any case. Returns the number of people in it, or the faults
    /// of a new file.
    pub async fn look(&self, is_ordered: bool) -> Result<usize, Vec<Problem>> {
        let file = self.file.clone();
        let reading =
            tokio::task::spawn_blocking(move || file.lock().unwrap_or_else(PoisonError::into_inner).look(is_ordered));
        // Err: it has panicked. The people of before stay.
        match reading.await.unwrap_or_default() {
            None => {}
            Some(Ok(NewContacts { loaded, modified_ms })) => {
                self.troubles.set_file(WHAT, None);
                let mut own = self.own.lock().await;
                let next = OwnContacts::new(loaded.people, modified_ms, own.as_ref());
                let unusable = loaded.warnings.len();
                info!(people = next.len(), unusable, "contacts file read; check-config lists unusable numbers");
                *own = Some(next);
            }
            Some(Err(problems)) => {
                let message = "the contacts file is rejected, the last good one stays in use";
                self.troubles.set_file(WHAT, of_file(WHAT, message, &problems));
                error!(faults = problems.len(), "{message}: run check-config and correct it");
                return Err(problems);
            }
        }
        Ok(self.send().await)
    }

    /// Sends the people to the other nodes, if that is still to do. Returns their number.
    async fn send(&self) -> usize {
        let mut own = self.own.lock().await;
        let Some(own) = &mut *own else { return 0 };
        if let Err(why) = self.list.publish_contacts(own).await {
            warn!(reason = %why, "the contacts are not sent to the other nodes yet");
        }
        own.len()
    }

    /// The setting is gone, and with it the people of the file.
    async fn withdraw(&self) {
        while let Err(why) = self.list.withdraw_contacts().await {
            warn!(reason = %why, "the people of the former contacts file are not removed yet");
            tokio::time::sleep(RETRY).await;
        }
        std::future::pending().await
    }

    async fn follow(&self, period: Duration) -> Infallible {
        // In any case: a file that is missing from the beginning does not change. Its faults are reported by then.
        let _ = self.look(true).await;
        loop {
            match period.is_zero() {
                true => {
                    tokio::time::sleep(RETRY).await;
                    self.send().await;
                }
                false => {
                    tokio::time::sleep(period).await;
                    let _ = self.look(false).await;
                }
            }
        }
    }
}

pub(super) fn contacts_child(config: &Config, contacts: Arc<Contacts>) -> ChildSpec {
    let (period, is_used) = (Duration::from_secs(config.users.reload_s.into()), config.users.contacts_file.is_some());
    ChildSpec::new("contacts", move |starter| {
        let contacts = contacts.clone();
        async move {
            starter.local_task(move |mut stop, _| async move {
                tokio::select! {
                    () = stop.stopped() => Exit::Normal,
                    () = contacts.withdraw(), if !is_used => Exit::Normal,
                    never = contacts.follow(period), if is_used => match never {},
                }
            });
            Ok(())
        }
    })
}
