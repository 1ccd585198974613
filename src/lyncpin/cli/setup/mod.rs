//! `lyncpin init` and `lyncpin join`: set up the machines of a pair without an edited or copied file.
//!
//! Both write the configuration last. If it is missing, a repeated command begins again; otherwise it repairs the owners
//! of the files, starts the service, and completes the remaining steps.

mod check_backup;
mod init;
mod installation;
mod join;
mod location;
mod restore;
mod service;
mod set_address;

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use lyncpin_ops::setup::authority::CertificateError;
use lyncpin_ops::setup::token::MalformedToken;
use lyncpin_ops::virtual_ip::address_agent::AddressError;

pub(super) use self::check_backup::CheckBackup;
pub use self::init::Init;
pub use self::join::Join;
pub use self::set_address::SetAddress;
use crate::cli::ctl::Failed;

/// Why a machine was not set up.
#[derive(Debug, thiserror::Error)]
enum SetupError {
    #[error("{} cannot be written: {source}. Install the package and use sudo, or name a folder with --dir", .folder.display())]
    NotWritable { folder: PathBuf, source: io::Error },
    #[error(
        "this machine is set up already: {} exists. To begin again, see docs/operate/recovery.md#empty-a-machine",
        .0.display()
    )]
    IsSetUp(PathBuf),
    #[error("this machine's address cannot be determined: name it with --address")]
    NoAddress,
    #[error(
        "this machine has the files of {name}, but not its address {former}. If it is a copy of {name}, empty it \
         (docs/operate/recovery.md#empty-a-machine). If {name} has moved here, run `lyncpin set-address {new}`. Then \
         repeat the command"
    )]
    OtherAddress { name: String, former: IpAddr, new: String },
    #[error("{}: {source}", .file.display())]
    Unreadable { file: PathBuf, source: io::Error },
    #[error("{} is neither a recovery key nor an archive that contains one", .0.display())]
    NoKey(PathBuf),
    #[error(
        "nothing was changed: the backup's passwords need the recovery key {id}.key. Name it with --key. If it is lost, \
         add --without-key"
    )]
    KeyMissing { id: String },
    #[error("the backup's passwords need the recovery key {id}.key, which no file of --key contains")]
    KeyDoesNotFit { id: String },
    #[error(
        "nothing was changed: the backup's site still answers at {place}, and a copy would disturb it. To test a backup, \
         run `lyncpin check-backup`. To replace the site, first switch off or empty its nodes"
    )]
    SiteRuns { place: String },
    #[error(
        "nothing was changed: the pair cannot have this address: {0}. If the backup's site is lost, name a free address \
         with --pair-address, or add --without-pair-address. To test a backup, run `lyncpin check-backup`"
    )]
    RestoredAddress(AddressError),
    #[error("the service does not stop")]
    NotStopped,
    #[error(
        "nothing was changed: this machine is set up already. Empty it first (docs/operate/recovery.md#empty-a-machine), \
         or add the backup to its data with `lyncpin ctl restore`"
    )]
    NotEmpty,
    #[error(
        "this machine was not set up by `lyncpin init` or `lyncpin join`: see \
         docs/operate/recovery.md#changing-an-address"
    )]
    NotSetUp,
    #[error("this machine does not have the address {0}: assign it first, and check it with `ip address`")]
    NotOwnAddress(IpAddr),
    #[error("{0} is not the address of one machine")]
    NotUnicast(IpAddr),
    #[error("the other machines cannot reach {0}")]
    Loopback(IpAddr),
    #[error("two machines would have the address {0}. If the other one moves too, name both: node1=IP node2=IP")]
    SharedAddress(IpAddr),
    #[error("the pair has no machine {name:?}; see `lyncpin ctl status`. If it has just joined, omit it here")]
    UnknownMachine { name: String },
    #[error("{name} is given two addresses; name the other machines, as in node2=IP")]
    NamedTwice { name: String },
    #[error("{0} is not in a private network: name the networks of the machines and of their users with --allow")]
    NotAllowed(IpAddr),
    #[error("cannot listen on {address}: {source}. Stop the program that has this port, or correct the address")]
    Listen { address: SocketAddr, source: io::Error },
    #[error("the phone page needs the ports 443 and 80: stop the program that has them, then repeat the command")]
    PagePortsTaken,
    #[error("the pair cannot have this address: {0}")]
    PairAddress(#[from] AddressError),
    #[error(
        "the service has started, but does not answer at the virtual IP {address}: {reason}. See \
         docs/install/address.md#if-it-fails, or change pair_address.ip with `lyncpin ctl config`, or for a restore \
         with --pair-address. Then repeat the command"
    )]
    AddressSilent { address: IpAddr, reason: String },
    #[error(transparent)]
    Token(#[from] MalformedToken),
    #[error("the machine at {0} does not belong to the token's pair; the token was not sent")]
    Foreign(SocketAddr),
    #[error(
        "cannot reach the node at {node}: {source}. Check the firewall, both clocks, and that [admin] trusted_peers \
         of that node includes this machine. Then repeat the command"
    )]
    Unreachable { node: SocketAddr, source: Box<ureq::Error> },
    /// With the node's own text.
    #[error("{reason}")]
    Refused { reason: String },
    #[error("the service does not start. Fix the cause, then repeat the command. {log}")]
    NotStarted { log: String },
    #[error(
        "this machine does not vote yet. All machines must reach each other on port 7400. \
         Repeat the command to wait again. {log}"
    )]
    NotVoting { log: String },
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl From<SetupError> for Failed {
    fn from(error: SetupError) -> Self {
        Self::Reason(error.to_string())
    }
}
