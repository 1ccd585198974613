//! The problems of the last alert, and the alerts that a recipient still waits for.
//!
//! A record holds it, so that the other node repeats nothing. A file holds it too, because the most important mail is
//! sent without a quorum. The copy with the later mail counts.

use std::path::PathBuf;

use lyncpin_config::{files, write_private};
use lyncpin_http::AlertView;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{RecordBody, Records};
use serde::{Deserialize, Serialize};
use tracing::{debug, warn};

use super::letter::Letter;
use super::smtp::Refused;

const KEY: &str = RecordType::MailLedger.prefix();
/// After this many mails within an hour, the next one waits for [`THROTTLE_MS`].
const BURST_MAX: usize = 6;
const HOUR_MS: u64 = 3_600_000;
/// A further alert displaces the oldest one. It lists the problems that are still open.
const UNSENT_MAX: usize = 6;
/// An alert that the server has not accepted after four days is given up (RFC 5321 §4.5.4.1).
const UNSENT_MS_MAX: u64 = 96 * HOUR_MS;
const THROTTLE_MS: u64 = 600_000;

/// The stored part of the ledger: the open problems that were mailed, and the times of the last mails.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Reported {
    open: Vec<AlertView>,
    /// The times of the last mails, newest first.
    sent_at_ms: Vec<u64>,
    /// Oldest first.
    #[serde(default)]
    unsent: Vec<Unsent>,
    /// How many mails the server has accepted, with the tests. Each one ends the other node's pauses.
    #[serde(default)]
    accepted: u64,
    /// Orders the copies that have the same last mail.
    #[serde(default)]
    revision: u64,
}

/// An alert that is stored before it is sent, so that any node repeats the same mail.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Unsent {
    pub letter: Letter,
    /// The recipients who need no repetition.
    done: Vec<String>,
}

impl Unsent {
    /// Those of the present recipients who still wait for it.
    pub fn waiting(&self, recipients: &[String]) -> Vec<String> {
        recipients.iter().filter(|address| !self.done.contains(address)).cloned().collect()
    }
}

impl RecordBody for Reported {
    const KIND: u8 = RecordType::MailLedger as u8;
}

impl Reported {
    fn last_ms(&self) -> u64 {
        self.sent_at_ms.first().copied().unwrap_or_default()
    }

    fn version(&self) -> (u64, u64) {
        (self.last_ms(), self.revision)
    }
}

/// Keeps the mailed problems across restarts, so that they are not reported as new again.
pub(super) struct Ledger {
    reported: Reported,
    /// `None`: the node writes no files.
    file: Option<PathBuf>,
}

impl Ledger {
    /// A file that is missing or damaged counts as empty.
    pub fn open(file: Option<PathBuf>) -> Self {
        let reported = file.as_ref().and_then(|file| serde_json::from_slice(&files::read(file).ok()?).ok());
        Self { reported: reported.unwrap_or_default(), file }
    }

    pub fn problems(&self) -> &[AlertView] {
        &self.reported.open
    }

    pub fn is_throttled(&self, now_ms: u64) -> bool {
        let recent = self.reported.sent_at_ms.iter().filter(|at_ms| at_ms.abs_diff(now_ms) < HOUR_MS);
        recent.count() >= BURST_MAX && self.reported.last_ms().abs_diff(now_ms) < THROTTLE_MS
    }

    /// The alerts that one of these recipients still waits for.
    pub fn unsent(&self, recipients: &[String], now_ms: u64) -> Vec<Unsent> {
        let is_wanted = |alert: &&Unsent| {
            now_ms.saturating_sub(alert.letter.date_ms) < UNSENT_MS_MAX && !alert.waiting(recipients).is_empty()
        };
        self.reported.unsent.iter().filter(is_wanted).cloned().collect()
    }

    pub fn accepted(&self) -> u64 {
        self.reported.accepted
    }

    /// Adds an alert that is to be sent. `open`: the problems that it reports as open.
    pub async fn add(&mut self, letter: Letter, open: Vec<AlertView>) {
        // Later than the last one, even if the other node's clock is ahead.
        let at_ms = letter.date_ms.max(self.reported.last_ms() + 1);
        self.reported.sent_at_ms.insert(0, at_ms);
        self.reported.sent_at_ms.truncate(BURST_MAX);
        self.reported.open = open;
        if self.reported.unsent.len() >= UNSENT_MAX {
            self.reported.unsent.remove(0);
        }
        self.reported.unsent.push(Unsent { letter, done: Vec::new() });
        self.save().await;
    }

    /// Notes the server's answer to an alert for the recipients `to`. A deferred recipient keeps waiting. So does one who is
    /// refused permanently, until any other one has the alert.
    pub async fn note_answer(&mut self, letter: &Letter, to: &[String], refused: &[Refused], recipients: &[String]) {
        let Some(alert) = self.reported.unsent.iter_mut().find(|alert| alert.letter == *letter) else { return };
        let is_accepted = refused.len() < to.len();
        if !is_accepted && alert.done.is_empty() {
            return;
        }
        let is_deferred = |address: &String| refused.iter().any(|(one, error)| one == address && !error.is_permanent());
        alert.done.extend(to.iter().filter(|address| !is_deferred(address)).cloned());
        self.reported.unsent.retain(|alert| !alert.waiting(recipients).is_empty());
        self.reported.accepted += u64::from(is_accepted);
        self.save().await;
    }

    pub async fn note_accepted_test(&mut self) {
        self.reported.accepted += 1;
        self.save().await;
    }

    async fn save(&mut self) {
        self.reported.revision += 1;
        let (Some(file), Ok(bytes)) = (self.file.clone(), serde_json::to_vec(&self.reported)) else { return };
        let write = move || files::attempt(&file, files::WRITE_TIMEOUT, move |file| write_private(file, &bytes));
        if let Ok(Err(error)) = spawn_blocking(write).await {
            warn!(reason = %error, "the last alert is not noted on disk; a restart may repeat it");
        }
    }

    /// Takes the record if it is newer, and replaces it if it is older.
    pub async fn sync(&mut self, records: &Records, has_quorum: bool) {
        let stored = match records.load::<Reported>(KEY) {
            Ok(Some(loaded)) => loaded.value,
            Ok(None) | Err(_) => Reported::default(),
        };
        if stored.version() >= self.reported.version() {
            self.reported = stored;
        } else if has_quorum {
            let replace = |stored: Option<&Reported>| {
                let is_older = stored.is_none_or(|stored| stored.version() < self.reported.version());
                Ok::<_, !>(if is_older { Edit::Put(self.reported.clone()) } else { Edit::Keep })
            };
            if let Err(error) = records.edit(KEY, replace).await {
                debug!(reason = %error, "the last alert is not stored yet");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mail::tests::sender;

    #[tokio::test]
    async fn a_burst_of_mails_throttles_the_next_ones_also_after_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let open = || Ledger::open(Some(folder.path().join("mail.json")));
        for at_ms in 1..=6 {
            assert!(!open().is_throttled(at_ms));
            open().add(sender().test(at_ms), Vec::new()).await;
        }
        assert_eq!([5, 6].map(|ms| open().is_throttled(THROTTLE_MS + ms)), [true, false]);
    }
}
