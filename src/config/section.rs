//! The small sections, and the file as a whole.

use std::path::{Path, PathBuf};

use crate::active_directory::ActiveDirectory;
use crate::address::HepAddress;
use crate::admin::Admin;
use crate::backup::Backup;
use crate::calls::{Calls, History};
use crate::cluster::{Cluster, VoterRole};
use crate::cti::Cti;
use crate::dial_plan::DialPlan;
use crate::mail::Mail;
use crate::pair_address::PairAddress;
use crate::phone_page::PhonePage;
use crate::presence::Presence;
use crate::proxy::WebServices;
use crate::reader::settings;
use crate::sign_on::SignOn;
use crate::sip::{Profile, Sip};
use crate::teams::Teams;
use crate::text::Encoding;
use crate::trunk::Trunk;
use crate::value::choice;
use crate::webhooks::Webhooks;

settings! {
    /// The configuration of one node: everything a file may hold, checked.
    pub struct Config {
        node: Node = Node::default();
        cluster: Cluster = Cluster::default();
        pair_address: PairAddress = PairAddress::default();
        sip: Sip = Sip::default();
        cti: Vec<Cti> = Vec::new();
        dial_plan: DialPlan = DialPlan::default();
        users: Users = Users::default();
        user: Vec<UserEntry> = Vec::new();
        active_directory: ActiveDirectory = ActiveDirectory::default();
        profile: Vec<Profile> = Vec::new();
        admin: Admin = Admin::default();
        phone_page: PhonePage = PhonePage::default();
        sign_on: SignOn = SignOn::default();
        calls: Calls = Calls::default();
        presence: Presence = Presence::default();
        teams: Teams = Teams::default();
        trunk: Trunk = Trunk::default();
        webhooks: Webhooks = Webhooks::default();
        web_services: WebServices = WebServices::default();
        log: Log = Log::default();
        trace: Trace = Trace::default();
        history: History = History::default();
        mail: Mail = Mail::default();
        backup: Backup = Backup::default();
        lab: Lab = Lab::default();
    }
}

settings! {
    /// This node.
    pub struct Node {
        /// Number of this node, different from that of any other voter.
        id: u32 = 1, 1 to 255;
        /// Folder for data that must survive a restart: the records of a pair, and copies of the last valid
        /// users and certificates.
        data_dir: PathBuf = PathBuf::from("data");
        /// When a node of a pair is stopped, it moves its users to the other node. It then waits this long for
        /// front ends and balancers to move their connections.
        stop_linger_s: u32 = 5, 0 to 300;
        /// The site's settings are in the store, so this file may be incomplete. `lyncpin init`, `join` and
        /// `ctl config adopt` set it.
        stored_settings: bool = false;
        /// Keys or sections that differ from the other node's on purpose, and are not reported: ["cti[0].user"].
        may_differ: Vec<String> = Vec::new();
        /// The socket of `lyncpin keep-address`, which moves the address of [pair_address].
        address_socket: PathBuf = PathBuf::from("/run/lyncpin-address.socket");
    }
}

settings! {
    /// Users from a file beside this one, in addition to [[user]].
    pub struct Users {
        /// A table (.csv, .txt or .tsv) whose header names the columns sip,line,device,partition,licensed,system and
        /// name,department,title,mail in any order, an export of Get-CsUser, or a .toml file with [[user]].
        file: Option<PathBuf> = None;
        /// The encoding of `file`, unless that is UTF-8 or has a byte-order mark.
        file_encoding: Option<Encoding> = None;
        /// A table of people without Lync and without a phone of this site, such as suppliers, for the phone book:
        /// name,phone,mobile,company,department,title,mail, an export of Outlook or Google Contacts, or a vCard file.
        contacts_file: Option<PathBuf> = None;
        /// The encoding of `contacts_file`, unless that is UTF-8 or has a byte-order mark.
        contacts_encoding: Option<Encoding> = None;
        /// How often the files are checked for changes; 0: never.
        reload_s: u32 = 5, 0 to 86400;
        /// Most users, from both sources together.
        users_max: usize = 200_000, 1 to 200000;
        /// Largest size of each file.
        file_bytes_max: usize = 67_108_864, 1024 to 268435456;
    }
}

settings! {
    /// One user's right to one line on one device. A user may have several, a line may be on several devices.
    pub struct UserEntry {
        /// The user's SIP address: "sip:alice@contoso.com".
        sip: String;
        /// The Line URI of the user's account: "tel:+14255550101;ext=5101".
        line: String;
        /// Name of the phone in the call manager: "5101", "SEP001122334455".
        device: String;
        /// Partition of the line, if the call manager has the same number in several partitions.
        partition: Option<String> = None;
        /// Whether the user has a client license.
        licensed: bool = true;
        /// Phone system of the phone, as in `system` of [[cti]]. Default: that of the links without a `system`.
        system: Option<String> = None;
        /// The user's name, for the phone book: "Alice Ager".
        name: Option<String> = None;
        /// Department, for the phone book.
        department: Option<String> = None;
        /// Job title, for the phone book.
        title: Option<String> = None;
        /// Mail address, for the phone book.
        mail: Option<String> = None;
    }
}

settings! {
    /// A users file in TOML: it only contains [[user]] tables.
    pub struct UsersFile {
        user: Vec<UserEntry> = Vec::new();
    }
}

choice! {
    /// The form of log lines.
    pub enum LogFormat {
        Auto = "auto",
        Human = "human",
        Json = "json",
    }
}

choice! {
    /// The lowest level of the log lines that are written.
    pub enum LogLevel {
        Error = "error",
        Warn = "warn",
        Info = "info",
        Debug = "debug",
        Trace = "trace",
    }
}

settings! {
    /// Logging, to the standard error stream.
    pub struct Log {
        /// human: text; json: one object a line; auto: text on a terminal, JSON for journald and files.
        format: LogFormat = LogFormat::Auto;
        /// error: an administrator must act; warn: the gateway has recovered by itself; info: sessions, links
        /// and failovers. `lyncpin ctl log-level` changes the level while the node runs.
        level: LogLevel = LogLevel::Info;
    }
}

settings! {
    /// Message traces: `lyncpin ctl trace`, and copies for a Homer collector.
    pub struct Trace {
        /// Most traces at a time.
        traces_max: usize = 4, 1 to 64;
        /// A collector that every SIP message is copied to, in HEP3: "udp://homer.contoso.com:9060".
        hep: Option<HepAddress> = None;
        /// Whether these copies contain complete phone numbers.
        hep_shows_numbers: bool = false;
    }
}

settings! {
    /// For tests without a PBX.
    pub struct Lab {
        /// Run the simulated PBX inside the gateway, at the address of the first [[cti]].
        embedded_pbx: bool = false;
        /// Extension of the simulated PBX's first phone.
        first_extension: u32 = 5101, 1 to 99999999;
        /// Phones of the simulated PBX.
        phones: usize = 99, 1 to 200000;
    }
}

impl Cti {
    /// The link to the simulated PBX inside the node.
    pub fn lab() -> Self {
        let address = "csta://127.0.0.1:8800".parse().expect("an address");
        Self { name: "lab".to_owned(), address, ..Self::default() }
    }
}

impl Config {
    /// The configuration of `serve` without a file: loopback, the simulated PBX, and users on its phones 5101
    /// to 5120.
    pub fn embedded() -> Self {
        const NAMES: [&str; 20] = [
            "alice", "bob", "carol", "dave", "erin", "frank", "grace", "heidi", "ivan", "judy", "karl", "laura",
            "mike", "nina", "oscar", "peggy", "quinn", "rita", "steve", "tina",
        ];
        let user = |(name, extension): (&str, u32)| UserEntry {
            sip: format!("sip:{name}@contoso.com"),
            line: format!("tel:+1425555{:04};ext={extension}", extension - 5000),
            device: extension.to_string(),
            ..UserEntry::default()
        };
        let mut sip = Sip { trusted_peers: vec!["127.0.0.1".parse().expect("an address")], ..Sip::default() };
        // All simulated users connect from this machine, perhaps each over its own flow.
        sip.limits.flows_per_peer_max = sip.limits.flows_max;
        Self {
            sip,
            cti: vec![Cti::lab()],
            user: NAMES.into_iter().zip(5101..).map(user).collect(),
            lab: Lab { embedded_pbx: true, ..Lab::default() },
            ..Self::default()
        }
    }

    /// Whether this node is a witness, which does not serve users.
    pub fn is_witness(&self) -> bool {
        self.cluster.voter.iter().any(|voter| voter.id == self.node.id && voter.role == VoterRole::Witness)
    }

    /// The settings for a client: the profile with the longest matching prefix, else the defaults.
    #[cfg(test)]
    pub(crate) fn profile_for(&self, user_agent: &str) -> Profile {
        let matching = self.profile.iter().filter(|profile| user_agent.starts_with(&profile.user_agent));
        matching.max_by_key(|profile| profile.user_agent.len()).cloned().unwrap_or_default()
    }

    /// Makes relative paths start at `folder`.
    pub(crate) fn rebase(&mut self, folder: &Path) {
        let tls = &mut self.sip.tls;
        let voter = &mut self.cluster.tls;
        let admin = &mut self.admin;
        let paths = [&mut tls.cert, &mut tls.key, &mut tls.ca, &mut self.users.file, &mut self.users.contacts_file];
        let of_admin = [&mut admin.cert, &mut admin.key, &mut admin.secret_file];
        let optional = paths.into_iter().chain(of_admin).chain([&mut voter.cert, &mut voter.key, &mut voter.ca]);
        let optional = optional.chain([&mut self.dial_plan.address_book_rules]);
        let optional = optional.chain(self.teams.paths()).chain(self.sign_on.paths());
        let domain = &mut self.active_directory;
        let optional = optional.chain([&mut domain.password_file, &mut domain.authorities, &mut domain.attribute_file]);
        let optional = optional.chain([&mut self.phone_page.cert, &mut self.phone_page.key, &mut self.backup.folder]);
        let optional = optional.chain(self.mail.paths()).chain([&mut self.web_services.proxy_password_file]);
        let links = self.cti.iter_mut();
        let of_links = links.flat_map(|link| {
            let tls = [&mut link.tls_ca, &mut link.tls_cert, &mut link.tls_key];
            tls.into_iter().chain([&mut link.password_file, &mut link.accounts_file])
        });
        let of_sections = self.presence.paths().chain(self.trunk.paths()).chain(self.webhooks.paths());
        for path in optional.chain(of_links).flatten().chain(of_sections) {
            *path = folder.join(&*path);
        }
        self.node.address_socket = folder.join(&self.node.address_socket);
        self.node.data_dir = folder.join(&self.node.data_dir);
    }
}
