//! The contacts file: if the nodes have different ones, all nodes use the one that was changed last.
//!
//! The stored numbers are translated by the dial plan. So a node that reads the file in use again, with another result,
//! also replaces them.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{Config, Diagnostic, Encoding};
use lyncpin_core::alert::AlertKind;
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::phone_book::Contact;
use lyncpin_http::feature::Alerts;
use lyncpin_http::feature::alerts::file_alert;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::site::Edit;
use tokio::sync::Mutex;
use tracing::{error, info, warn};

use crate::files::{ContactsFile, Loss, NewContacts};
use crate::user_list::records::{CONTACTS_FILE, Head, contacts_head_key, stable_hash};
use crate::user_list::{UserList, UserRefused};

/// The people of this node's contacts file.
#[derive(Clone, Debug)]
pub struct OwnContacts {
    people: Vec<(String, Contact)>,
    digest: u64,
    modified_ms: u64,
    /// It was changed while this node ran, so it counts regardless of the clocks.
    is_changed: bool,
    /// The digest of the file's text. `None`: not known.
    text_digest: Option<u64>,
    /// An unchanged file has another text if its stated encoding is new.
    has_stated_encoding: bool,
    /// It was read after the last comparison with the stored people. So nodes with different dial plans do not take turns.
    is_fresh: bool,
}

impl OwnContacts {
    /// `people`: each with an id of its own. `modified_ms`: when the file was changed. `previous`: what this node read
    /// before.
    pub(crate) fn new(people: Vec<(String, Contact)>, modified_ms: u64, previous: Option<&Self>) -> Self {
        // Err: never, because texts always become JSON.
        let digest = stable_hash(&serde_json::to_string(&people).unwrap_or_default());
        let is_changed = previous.is_some_and(|previous| previous.is_changed || previous.digest != digest);
        Self { people, digest, modified_ms, is_changed, text_digest: None, has_stated_encoding: false, is_fresh: true }
    }

    pub(crate) fn of_text(self, digest: u64, stated: Option<Encoding>) -> Self {
        Self { text_digest: Some(digest), has_stated_encoding: stated.is_some(), ..self }
    }

    pub(crate) fn len(&self) -> usize {
        self.people.len()
    }

    pub fn is_empty(&self) -> bool {
        self.people.is_empty()
    }

    fn is_to_write(&self, head: Option<&Head>, node: &str) -> bool {
        match head {
            Some(head) if head.digest == self.digest => !head.is_whole,
            Some(head) => {
                self.is_changed
                    || self.modified_ms > head.read_at_ms
                    || (self.is_fresh && self.is_source_of(head, node))
            }
            None => true,
        }
    }

    /// Whether the stored people come from this file. An old head names only the node that had it.
    fn is_source_of(&self, head: &Head, node: &str) -> bool {
        let is_same = |own: u64| head.files.values().next().map_or(head.node == node, |stored| *stored == own);
        self.text_digest.is_some_and(is_same) || (self.has_stated_encoding && head.node == node)
    }
}

impl UserList {
    fn contacts_head(&self) -> Option<Head> {
        Some(self.records().load::<Head>(&contacts_head_key()).ok()??.value)
    }

    /// The number of people in the contacts file that is in use.
    pub(crate) fn people_of_contacts_file(&self) -> usize {
        self.contacts_head().map_or(0, |head| head.count)
    }

    /// The loss if this node's contacts file replaced the one in use.
    pub(crate) fn loss_of_contacts(&self, local_contacts: &OwnContacts) -> Option<Loss> {
        let head = self.contacts_head()?;
        let loss = Loss::detect(head.count, local_contacts.len())?;
        if local_contacts.is_to_write(Some(&head), self.node()) { Some(loss) } else { None }
    }

    /// Sends the people of this node's contacts file to all nodes, if no other node has a newer file. Returns whether
    /// something was written. Call it again from time to time: another node may have been interrupted.
    pub(crate) async fn publish_contacts(&self, local_contacts: &mut OwnContacts) -> Result<bool, UserRefused> {
        let key = contacts_head_key();
        let present = self.records().load::<Head>(&key)?;
        let mut is_to_write = local_contacts.is_to_write(present.map(|loaded| loaded.value).as_ref(), self.node());
        if is_to_write {
            let begin = |head: Option<&Head>| {
                is_to_write = local_contacts.is_to_write(head, self.node());
                if !is_to_write {
                    return Ok::<_, UserRefused>(Edit::Keep);
                }
                // Higher than before, so that the file which it replaces does not come back.
                let read_at_ms = local_contacts.modified_ms.max(head.map_or(0, |head| head.read_at_ms + 1));
                let count = local_contacts.people.len();
                let digest = local_contacts.digest;
                let node = self.node().to_owned();
                let files = local_contacts.text_digest.map(|text| (node.clone(), text)).into_iter().collect();
                Ok(Edit::Put(Head { count, digest, read_at_ms, node, files, is_whole: false, ..Head::default() }))
            };
            self.records().edit(&key, begin).await?;
        }
        if is_to_write {
            self.write_contacts(CONTACTS_FILE, local_contacts.people.clone()).await?;
            self.mark_whole(&key, local_contacts.digest).await?;
        }
        local_contacts.is_changed = false;
        local_contacts.is_fresh = false;
        Ok(is_to_write)
    }

    /// This node has no contacts file any more. Its people are removed, unless those of another node's file are in use.
    pub(crate) async fn withdraw_contacts(&self) -> Result<bool, UserRefused> {
        let key = contacts_head_key();
        let head = self.records().load::<Head>(&key)?;
        if head.is_none_or(|head| head.value.node != self.node()) {
            return Ok(false);
        }
        self.write_contacts(CONTACTS_FILE, Vec::new()).await?;
        self.records().edit(&key, |_: Option<&Head>| Ok::<_, UserRefused>(Edit::Remove)).await?;
        Ok(true)
    }
}

// The contacts file of a node: read again after each change, and sent to the other nodes.

/// Pause after a failed attempt to reach the other nodes, if the file is not checked for changes.
const RETRY: Duration = Duration::from_secs(5);

pub(crate) struct Contacts {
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
