//! The keys, certificates and known machines that `lyncpin init` and `lyncpin join` keep below `[node] data_dir`.
//!
//! They are not beside the configuration, because the service renews them and cannot write there.

use std::fs::DirBuilder;
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::files;
use crate::cluster::{Voter, VoterRole};
use crate::last_good::write_private;
use crate::section::Config;

/// One of the files in a [`PairFolder`].
#[derive(Clone, Copy, Debug)]
pub enum PairFile {
    Authority,
    /// On nodes only.
    AuthorityKey,
    /// The key of both certificates. It never leaves its machine.
    MachineKey,
    VoterCertificate,
    /// On nodes only.
    PageCertificate,
    /// The last membership. Without it, a machine that has lost its store would found a second cluster.
    Machines,
}

/// A member of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Machine {
    /// Its `[node] id`.
    pub number: u32,
    /// host:port of its cluster listener.
    pub address: String,
    pub is_witness: bool,
}

impl Machine {
    /// An IPv6 address has no brackets.
    pub fn host(&self) -> &str {
        self.address.rsplit_once(':').map_or(self.address.as_str(), |(host, _)| host).trim_matches(['[', ']'])
    }
}

/// The path of the folder that holds this machine's identity in the pair.
#[derive(Clone, Debug)]
pub struct PairFolder(PathBuf);

impl PairFolder {
    pub fn below(data_dir: &Path) -> Self {
        Self(data_dir.join("pair"))
    }

    /// `None`: the administrator provides the certificates between the machines.
    pub fn of(config: &Config) -> Option<Self> {
        let folder = Self::below(&config.node.data_dir);
        (config.cluster.tls.cert == Some(folder.path(PairFile::VoterCertificate))).then_some(folder)
    }

    pub fn path(&self, file: PairFile) -> PathBuf {
        self.0.join(match file {
            PairFile::Authority => "authority.pem",
            PairFile::AuthorityKey => "authority.key",
            PairFile::MachineKey => "machine.key",
            PairFile::VoterCertificate => "voter.pem",
            PairFile::PageCertificate => "page.pem",
            PairFile::Machines => "machines.json",
        })
    }

    pub fn read(&self, file: PairFile) -> io::Result<String> {
        let text = files::read(&self.path(file)).and_then(|bytes| io::read_to_string(bytes.as_slice()));
        text.map_err(|error| self.with_path(file, &error))
    }

    /// Replaces the file completely or not at all. Only its owner can read it.
    pub fn write(&self, file: PairFile, text: &str) -> io::Result<()> {
        let created = DirBuilder::new().recursive(true).mode(0o700).create(&self.0);
        let written = created.and_then(|()| write_private(&self.path(file), text.as_bytes()));
        written.map_err(|error| self.with_path(file, &error))
    }

    pub fn machines(&self) -> io::Result<Vec<Machine>> {
        let machines = serde_json::from_str(&self.read(PairFile::Machines)?);
        machines.map_err(|error| self.with_path(PairFile::Machines, &error.into()))
    }

    pub fn keep_machines(&self, machines: &[Machine]) -> io::Result<()> {
        self.write(PairFile::Machines, &serde_json::to_string_pretty(machines)?)
    }

    fn with_path(&self, file: PairFile, error: &io::Error) -> io::Error {
        io::Error::new(error.kind(), format!("{}: {error}", self.path(file).display()))
    }
}

impl Config {
    /// `None`: this is a single node.
    pub fn own_machine(&self) -> Option<Machine> {
        let voter = self.cluster.voter.iter().find(|voter| voter.id == self.node.id)?;
        Some(Machine { number: voter.id, address: voter.address.clone(), is_witness: self.is_witness() })
    }

    /// The voters of the last membership that the file does not list.
    pub fn unlisted_voters(&self) -> io::Result<Vec<Voter>> {
        let Some(folder) = PairFolder::of(self) else { return Ok(Vec::new()) };
        let mut unlisted = Vec::new();
        for Machine { number, address, is_witness } in folder.machines()? {
            if self.cluster.voter.iter().any(|voter| voter.id == number) {
                continue;
            }
            let role = if is_witness { VoterRole::Witness } else { VoterRole::Data };
            unlisted.push(Voter { id: number, address, role });
        }
        Ok(unlisted)
    }
}
