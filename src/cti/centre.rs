//! The statuses of people in a contact centre.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use lyncpin_core::alert::Alert;
use lyncpin_core::people::centre::{CentreStatus, UserType};
use parking_lot::Mutex;
use tokio::sync::Notify;

/// A request to the contact centre. Other phone systems ignore it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CentreRequest {
    /// Report the status of all people with an account, now and after each change. Also on later connections.
    Follow,
    /// Set the status of the person with this phone. [`CentreReport::Shown`] confirms it.
    SetStatus { device: Arc<str>, status: String },
}

/// A report of the contact centre about the person with this phone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CentreReport {
    Shown {
        device: Arc<str>,
        account: CentreAccount,
        status: CentreStatus,
    },
    /// The person has no account any more.
    Gone {
        device: Arc<str>,
    },
    /// The contact centre does not accept the status for this person.
    NotSet {
        device: Arc<str>,
        status: String,
        why: String,
    },
}

impl CentreReport {
    pub(crate) fn device(&self) -> &Arc<str> {
        match self {
            Self::Shown { device, .. } | Self::Gone { device } | Self::NotSet { device, .. } => device,
        }
    }
}

/// A person's account, without its password.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct CentreAccount {
    pub user: Arc<str>,
    /// How the person uses Lync.
    pub kind: UserType,
}

/// Reports of the contact centres that have not been read yet. Of several reports about one person, the last one
/// stays, so it holds two for each phone at most.
#[derive(Debug, Default)]
pub struct CentreBoard {
    /// Whether the reports have a reader. Links to a contact centre then follow the status of all people.
    pub is_read: bool,
    news: Mutex<BTreeMap<(Phone, bool), CentreReport>>,
    /// The ids of all statuses of each contact centre.
    statuses: Mutex<BTreeMap<Option<Arc<str>>, Vec<String>>>,
    are_statuses_changed: AtomicBool,
    changed: Notify,
    /// By link.
    faults: Mutex<BTreeMap<String, Vec<Alert>>>,
}

/// A phone's name, after that of its phone system. `None`: the default one.
pub type Phone = (Option<Arc<str>>, Arc<str>);

impl CentreBoard {
    pub fn new(is_read: bool) -> Self {
        Self { is_read, ..Self::default() }
    }

    pub fn put(&self, system: Option<Arc<str>>, news: CentreReport) {
        let is_refusal = matches!(news, CentreReport::NotSet { .. });
        let key = ((system, news.device().clone()), is_refusal);
        self.news.lock().insert(key, news);
        self.changed.notify_one();
    }

    pub fn put_statuses(&self, system: Option<Arc<str>>, ids: Vec<String>) {
        self.statuses.lock().insert(system, ids);
        self.are_statuses_changed.store(true, Ordering::Release);
        self.changed.notify_one();
    }

    pub fn take_statuses_changed(&self) -> bool {
        self.are_statuses_changed.swap(false, Ordering::AcqRel)
    }

    /// The ids of all statuses. `None`: not every one of these `centres` has sent its list.
    pub fn statuses(&self, centres: usize) -> Option<Vec<String>> {
        let statuses = self.statuses.lock();
        (statuses.len() >= centres.max(1)).then(|| statuses.values().flatten().cloned().collect())
    }

    pub fn take(&self) -> Vec<(Phone, CentreReport)> {
        let news = std::mem::take(&mut *self.news.lock());
        news.into_iter().map(|((phone, _), news)| (phone, news)).collect()
    }

    pub fn set_faults(&self, link: &str, faults: Vec<Alert>) {
        self.faults.lock().insert(link.to_owned(), faults);
    }

    /// The present faults, each with its link's name.
    pub fn faults(&self) -> Vec<(String, Alert)> {
        let all = self.faults.lock();
        all.iter().flat_map(|(link, faults)| faults.iter().map(move |fault| (link.clone(), fault.clone()))).collect()
    }

    /// Resolves when there is something to take. For one waiter only. Cancel-safe.
    pub async fn changed(&self) {
        self.changed.notified().await;
    }
}
