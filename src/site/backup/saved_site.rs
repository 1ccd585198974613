//! A backup as a command reads it, without a node. It passes the same reader as the upload of a restore.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};

use lyncpin_cluster::backup::{Reader, snapshot_of, write_to};
use lyncpin_cluster::envelope::{self, Unknown};
use lyncpin_node::store::removals::Removals;
use lyncpin_node::store::{Record, RecordBody, part_of};
use lyncpin_proto::config::Machine;
use lyncpin_proto::config::site::Version;
use ring::digest::{Context, SHA256};

use super::contents::Contents;
use super::store_mark;
use crate::accounts::records::Parts;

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
            accounts: book.accounts().len(),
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
