//! The problems that were last mailed to the recipients.
//!
//! A record holds it, so that the other node repeats nothing. A file holds it too, because the most important mail is
//! sent without a quorum. The copy with the later mail counts.

use std::path::PathBuf;

use lyncpin_admin::Finding;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{RecordBody, Records};
use lyncpin_proto::config::{files, write_private};
use serde::{Deserialize, Serialize};
use tracing::{debug, warn};

const KEY: &str = RecordType::MailLedger.prefix();
/// After this many mails within an hour, the next one waits for [`THROTTLE_MS`].
const BURST_MAX: usize = 6;
const HOUR_MS: u64 = 3_600_000;
const THROTTLE_MS: u64 = 600_000;

/// The stored part of the ledger: the open problems that were mailed, and the times of the last mails.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Reported {
    open: Vec<Finding>,
    /// The times of the last mails, newest first.
    sent_at_ms: Vec<u64>,
}

impl RecordBody for Reported {
    const KIND: u8 = RecordType::MailLedger as u8;
}

impl Reported {
    fn last_ms(&self) -> u64 {
        self.sent_at_ms.first().copied().unwrap_or_default()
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

    pub fn problems(&self) -> &[Finding] {
        &self.reported.open
    }

    pub fn is_throttled(&self, now_ms: u64) -> bool {
        let recent = self.reported.sent_at_ms.iter().filter(|at_ms| at_ms.abs_diff(now_ms) < HOUR_MS);
        recent.count() >= BURST_MAX && self.reported.last_ms().abs_diff(now_ms) < THROTTLE_MS
    }

    /// Notes a mail that the server has accepted.
    pub async fn note(&mut self, open: Vec<Finding>, now_ms: u64) {
        // Later than the last one, even if the other node's clock is ahead.
        let at_ms = now_ms.max(self.reported.last_ms() + 1);
        self.reported.sent_at_ms.insert(0, at_ms);
        self.reported.sent_at_ms.truncate(BURST_MAX);
        self.reported.open = open;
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
        if stored.last_ms() >= self.reported.last_ms() {
            self.reported = stored;
        } else if has_quorum {
            let replace = |stored: Option<&Reported>| {
                let is_older = stored.is_none_or(|stored| stored.last_ms() < self.reported.last_ms());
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

    #[tokio::test]
    async fn a_burst_of_mails_throttles_the_next_ones_also_after_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let open = || Ledger::open(Some(folder.path().join("mail.json")));
        for at_ms in 1..=6 {
            assert!(!open().is_throttled(at_ms));
            open().note(Vec::new(), at_ms).await;
        }
        assert_eq!([5, 6].map(|ms| open().is_throttled(THROTTLE_MS + ms)), [true, false]);
    }
}
