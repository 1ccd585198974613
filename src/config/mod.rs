//! Configuration: a TOML file, parsed, checked and typed, with units in the names.
//!
//! `settings!` defines each section: its struct, its defaults, its reader and its documentation. Reading
//! continues after a fault, so one run reports all of them. Unknown keys are faults. The file names secrets but
//! never contains them.

mod active_directory;
mod address;
mod admin;
mod astdb;
mod backup;
pub(crate) mod built_in;
mod calls;
mod cluster;
pub(crate) mod crm_url;
mod cross;
mod cti;
mod dial_plan;
mod entra;
mod field;
pub(crate) mod front_desk;
mod history;
mod http_url;
mod last_good;
mod ldap_address;
mod links;
mod load;
mod mail;
mod pair_address;
mod pair_folder;
mod phone_page;
mod phone_system;
mod pool_address;
mod presence;
mod problem;
mod profile;
mod proxy;
mod reader;
mod secret;
mod section;
pub(crate) mod sign_on;
mod sip;
pub(crate) mod site;
mod systems;
mod teams;
mod text;
mod trunk;
mod value;
mod voters;
mod webhooks;

pub use active_directory::{ActiveDirectory, EXTENSION};
pub use address::{CtiAddress, HepAddress, Host, Invalid, ListenAddress, Network, PeerName, Security};
pub use admin::Admin;
pub use astdb::AstDb;
pub use backup::Backup;
pub use calls::Calls;
pub use cluster::{Cluster, ClusterTls, Pace, Voter, VoterRole, WithoutQuorum};
pub use cti::{ApplicationSession, Cti, DialChannel, LINKS_MAX, SideEffect, TalkEvents};
pub use dial_plan::{DIAL_RULES_MAX, DialPlan, DialRule, Direction};
pub(crate) use entra::EntraApplication;
pub use history::{CallRecords, History};
pub(crate) use http_url::HttpUrl;
pub(crate) use last_good::write_private_with;
pub use last_good::{LastGood, create_private, write_private};
pub use ldap_address::LdapAddress;
pub use load::{CONFIG_BYTES_MAX, Checked, check, examine, examine_users, load, reference};
pub use mail::{Mail, MailSecurity};
pub(crate) use pair_address::is_shareable;
pub(crate) use pair_folder::{Machine, PairFile, PairFolder};
pub use phone_page::PhonePage;
pub use phone_system::{Facts, PhoneSystem};
pub use pool_address::PoolAddress;
pub use presence::{Presence, PresencePool};
pub use problem::{Problem, Severity, sort};
pub use profile::{PROFILES_MAX, Profile};
pub(crate) use proxy::Proxy;
pub use reader::{Key, Lines};
pub use secret::{SECRET_BYTES_MAX, Secret, SecretError, SecretSource};
pub use section::{Config, Lab, Log, LogFormat, LogLevel, Node, Trace, UserEntry, Users};
pub(crate) use sip::NO_NAME;
pub use sip::{Limits, Sip, Tls, TlsVersion, Transport};
pub use teams::Teams;
pub use text::{NotText, SAVE_AS_UTF8, Text, in_every_code_page, pem};
pub use trunk::{Trunk, TrunkCode, TrunkPeer, TrunkSide};
pub(crate) use webhooks::{WebhookEvent, WebhookReceiver, Webhooks};

#[doc(hidden)]
pub use crate::old_paths::config::*;
