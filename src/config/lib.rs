//! Configuration: a TOML file, parsed, checked and typed, with units in the names.
//!
//! `settings!` defines each section: its struct, its defaults, its reader and its documentation. Reading
//! continues after a fault, so one run reports all of them. Unknown keys are faults. The file names secrets but
//! never contains them.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

mod active_directory;
mod address;
mod admin;
mod astdb;
mod backup;
mod calls;
mod cluster;
mod cross;
pub mod cti;
mod diagnostic;
mod dial_plan;
mod entra;
pub mod files;
mod last_good;
mod load;
mod mail;
mod pair_address;
mod pair_folder;
pub mod phone_page;
mod phone_system;
mod presence;
mod proxy;
mod reader;
mod secret;
mod section;
pub mod sign_on;
mod sip;
pub mod site;
mod teams;
mod text;
mod trunk;
mod value;
mod webhooks;

pub use active_directory::{ActiveDirectory, EXTENSION, LdapAddress};
pub use address::{CtiAddress, HepAddress, Host, Invalid, ListenAddress, Network, PeerName, Security};
pub use admin::Admin;
pub use astdb::AstDb;
pub use backup::Backup;
pub use calls::{CallRecords, Calls, History, WatchedPhones};
pub use cluster::{Cluster, ClusterTls, Pace, Voter, VoterRole, WithoutQuorum};
pub use cti::{ApplicationSession, Cti, DialChannel, LINKS_MAX, SideEffect, TalkEvents};
pub use diagnostic::{Diagnostic, Severity, sort};
pub use dial_plan::{CalledNumbers, CallerNumbers, DIAL_RULES_MAX, DialPlan, DialRule, Direction, ProgramNumbers};
pub use entra::EntraApplication;
pub use last_good::{LastGood, create_private, write_private, write_private_with};
pub use load::{CONFIG_BYTES_MAX, Checked, check, examine, examine_users, load, reference};
pub use mail::{Mail, MailSecurity, is_mail_address};
pub use pair_address::is_shareable;
pub use pair_folder::{Machine, PairFile, PairFolder};
pub use phone_page::PhonePage;
pub use phone_system::{Facts, PhoneSystem};
pub use presence::{PoolAddress, Presence, PresencePool};
pub use proxy::{HttpUrl, Proxy};
pub use reader::{Key, Lines};
pub use secret::{SECRET_BYTES_MAX, Secret, SecretError, SecretSource};
pub use section::{Config, Lab, Log, LogFormat, LogLevel, Node, Trace, UserEntry, Users};
pub use sip::{Limits, NO_NAME, PROFILES_MAX, Profile, Sip, Tls, TlsVersion, Transport};
pub use teams::Teams;
pub use text::{
    Encoding, NotText, SAVE_AS_UTF8, UNREADABLE, USUAL_ENCODINGS, UnknownEncoding, decode, decode_settings,
    decode_with_remarks, pem,
};
pub use trunk::{Trunk, TrunkCode, TrunkPeer, TrunkSide};
pub use webhooks::{WebhookEvent, WebhookReceiver, Webhooks};
