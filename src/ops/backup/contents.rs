//! Reads a backup as it arrives, and keeps only the records that a restore can use.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};

use futures_util::TryStreamExt;
use lyncpin_cluster::backup::{Reader, snapshot_of, write_to};
use lyncpin_cluster::envelope::{self, Unknown};
use lyncpin_config::Machine;
use lyncpin_config::site::Version;
use lyncpin_core::failover::alone::RecordKind;
use lyncpin_core::restore::{Skip, Tally};
use lyncpin_node::actor::{record, user_profile};
use lyncpin_node::calls::{CALL_BACKS, OUTBOX};
use lyncpin_node::store::backup::bytes_of;
use lyncpin_node::store::kinds::{MANUAL_CONTACTS, READ_TOKENS_KEY, RecordType};
use lyncpin_node::store::removals::{self, Removals};
use lyncpin_node::store::{Record, RecordBody, part_of};
use lyncpin_people::accounts;
use lyncpin_people::accounts::records::Parts;
use lyncpin_people::migration::held_import;
use lyncpin_people::registry::records;
use lyncpin_people::user_list::UserList;
use lyncpin_people::user_list::held_back::CONFLICTS;
use lyncpin_phone_page::{dialling, tokens};
use ring::digest::{Context, SHA256};

use super::view::BackupParts;
use super::{history, store_mark};
use crate::page_certificate;
use crate::settings::versions;
use crate::setup::token;

/// Memory for accounts, entered users and choices. 200,000 entered users need about 100 MiB.
const SITE_BYTES_MAX: usize = 192 * 1024 * 1024;
/// Memory for sessions and calls. Further ones are skipped: their clients sign in again.
const DIALOGS_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Memory for past calls, and again for webhooks. The budget of a site with 100,000 phones is smaller.
const CALLS_BYTES_MAX: usize = 256 * 1024 * 1024;
const PAST_CALLS: [&str; 2] = [RecordType::CallJournal.prefix(), RecordType::EarlierCalls.prefix()];
/// State that the nodes build again by themselves, idempotency keys, and join tokens.
const REBUILT: [&str; 9] = [
    dialling::PREFIX,
    token::ISSUED_TOKENS_KEY,
    "site/address/",
    "site/calls/",
    "site/mail/",
    super::recovery_key::KEY,
    "site/presence/",
    "site/settings/turn",
    "site/trunk/",
];

/// Why an uploaded backup cannot be used.
#[derive(Debug, thiserror::Error)]
pub(super) enum ReadError {
    #[error("the upload was cut off, or is too long: {0}")]
    Upload(io::Error),
    #[error("the file is {0}. Use another backup")]
    Damaged(io::Error),
    #[error("the accounts, entered users and choices in the file exceed {} MiB", SITE_BYTES_MAX >> 20)]
    TooLarge,
}

/// The restorable records of a backup, grouped by type.
#[derive(Clone, Default)]
pub(super) struct Contents {
    pub accounts: Vec<Record>,
    pub people: Vec<Record>,
    /// With the rows of an import that is held back.
    pub conflicts: Vec<Record>,
    pub certificate: Option<Record>,
    pub tokens: Vec<Record>,
    pub users: Vec<Record>,
    pub contacts: Vec<Record>,
    pub choices: Vec<Record>,
    pub call_backs: Vec<Record>,
    pub calls: Bounded,
    pub webhooks: Bounded,
    /// The changes in the history.
    pub changes: Vec<Record>,
    pub removals: Vec<Record>,
    pub mark: Option<Record>,
    /// The newest version.
    pub settings: Option<Record>,
    /// Sessions, and calls of the trunk.
    pub dialogs: Bounded,
    /// Records of a kind that this version does not have.
    pub others: Tally,
    site_bytes: usize,
}

/// Records whose excess does not prevent the restore of all others.
#[derive(Clone, Default)]
pub(super) struct Bounded {
    pub records: Vec<Record>,
    /// The records for which there was no room.
    pub tally: Tally,
    bytes: usize,
}

impl Contents {
    pub async fn read(mut file: BackupParts) -> Result<Self, ReadError> {
        let mut reader = Reader::default();
        let mut contents = Self::default();
        while let Some(part) = file.try_next().await.map_err(ReadError::Upload)? {
            reader.push(&part).map_err(ReadError::Damaged)?;
            for record in reader.take_records() {
                contents.add(record)?;
            }
        }
        reader.finish().map_err(ReadError::Damaged)?;
        Ok(contents)
    }

    pub fn add(&mut self, record: Record) -> Result<(), ReadError> {
        let key = record.key.clone();
        let bytes = bytes_of(&record);
        match &*key {
            page_certificate::KEY => self.certificate = Some(record),
            tokens::KEY | READ_TOKENS_KEY => self.tokens.push(record),
            store_mark::KEY => self.mark = Some(record),
            key if key.starts_with(versions::PREFIX) => {
                let has_newer = self.settings.as_ref().is_some_and(|other| *other.key > *key);
                if !has_newer {
                    self.settings = Some(record);
                }
            }
            key if key.starts_with(accounts::records::KEY) => self.accounts.push(record),
            key if key.starts_with(records::PREFIX) => self.people.push(record),
            key if key.starts_with(MANUAL_CONTACTS) => self.contacts.push(record),
            key if key.starts_with(CONFLICTS) || key.starts_with(held_import::PREFIX) => self.conflicts.push(record),
            key if UserList::is_manual_user(key) => self.users.push(record),
            key if key.starts_with(user_profile::PREFIX) => self.choices.push(record),
            key if key.starts_with(CALL_BACKS) => self.call_backs.push(record),
            key if key.starts_with(history::PREFIX) => self.changes.push(record),
            key if key.starts_with(removals::PREFIX) => self.removals.push(record),
            key if key.starts_with(record::WATCHES) => return Ok(()),
            key => {
                match RecordKind::of(key) {
                    RecordKind::Session | RecordKind::Call => self.dialogs.add(record, DIALOGS_BYTES_MAX, Skip::Ended),
                    RecordKind::Imported => {}
                    _ if key.starts_with(OUTBOX) => self.webhooks.add(record, CALLS_BYTES_MAX, Skip::Limit),
                    _ if PAST_CALLS.iter().any(|prefix| key.starts_with(prefix)) => {
                        self.calls.add(record, CALLS_BYTES_MAX, Skip::Limit);
                    }
                    _ if REBUILT.iter().any(|prefix| key.starts_with(prefix)) => {}
                    _ => self.others.skip(Skip::Unreadable, key),
                }
                return Ok(());
            }
        }
        self.site_bytes += bytes;
        if self.site_bytes > SITE_BYTES_MAX { Err(ReadError::TooLarge) } else { Ok(()) }
    }

    /// The ids of the recovery keys that have encrypted its secrets.
    pub fn key_ids(&self) -> BTreeSet<String> {
        let files = self.settings.as_ref().and_then(versions::decode).unwrap_or_default().files;
        let of_certificate = self.certificate.as_ref().and_then(page_certificate::recovery_key_id);
        files.into_values().map(|sealed| sealed.key).chain(of_certificate).collect()
    }
}

impl Bounded {
    /// `beyond`: the reason that is reported for a record without room.
    fn add(&mut self, record: Record, bytes_max: usize, beyond: Skip) {
        let bytes = bytes_of(&record);
        if self.bytes + bytes > bytes_max {
            return self.tally.skip(beyond, "");
        }
        self.bytes += bytes;
        self.records.push(record);
    }
}

// A backup as a command reads it, without a node. It passes the same reader as the upload of a restore.

/// The site that a whole and readable backup describes.
pub struct SavedSite {
    /// The newest version. It is version 0 if the site was configured by files.
    pub settings: Version,
    /// Its machines, without the witness. Empty: the backup does not list them.
    pub nodes: Vec<Machine>,
    /// The ids of the recovery keys that have encrypted its secrets.
    pub key_ids: BTreeSet<String>,
    pub accounts: usize,
    pub manual_users: usize,
    /// SHA-256 of the file.
    pub checksum: Vec<u8>,
    records: Vec<Record>,
    settings_record: Option<Record>,
    feature_level: u32,
}

impl SavedSite {
    /// `Err`: also if the file is damaged, or too large for a restore.
    pub fn read(mut file: impl Read) -> io::Result<Self> {
        let mut reader = Reader::default();
        let mut checksum = Context::new(&SHA256);
        let mut part = vec![0; 64 * 1024];
        while let length @ 1.. = file.read(&mut part)? {
            reader.push(&part[..length])?;
            checksum.update(&part[..length]);
        }
        let records = reader.take_records();
        let feature_level = reader.finish()?.feature_level();
        let mut contents = Contents::default();
        for record in &records {
            contents.add(record.clone()).map_err(io::Error::other)?;
        }
        Removals::from_records(&contents.removals).map_err(io::Error::other)?;
        let book = Parts::read(&contents.accounts).map_err(io::Error::other)?.joined();
        let settings = match &contents.settings {
            Some(record) => part_of::<Version, Version>(record).map_err(io::Error::other)?,
            None => Version::default(),
        };
        Ok(Self {
            settings,
            nodes: contents.mark.as_ref().map(store_mark::nodes).unwrap_or_default(),
            key_ids: contents.key_ids(),
            accounts: book.accounts().count(),
            manual_users: contents.users.len(),
            checksum: checksum.finish().as_ref().to_vec(),
            records,
            settings_record: contents.settings,
            feature_level,
        })
    }

    /// Writes it as a backup again, with the present value of [`Self::settings`].
    pub fn write_to(mut self, file: &mut impl Write) -> io::Result<()> {
        if let Some(saved) = &self.settings_record
            && let Some(record) = self.records.iter_mut().find(|record| record.key == saved.key)
        {
            let body = envelope::encode(Version::KIND, &self.settings, &Unknown::default());
            record.body = body.map_err(io::Error::other)?.into();
        }
        write_to(snapshot_of(self.records, Vec::new(), self.feature_level), file)
    }
}
