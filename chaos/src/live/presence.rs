//! A contact centre and a Lync pool with the same people. One node keeps each person's status and presence the same.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use std::{fs, io};

use lyncpin_lab::accounts::line_of;
use lyncpin_lab::pbx::{DeviceRange, LinkOptions, PbxLab, PbxOptions, Reply, Request, StatusSeen};
use lyncpin_lab::pool::{PoolLab, PoolOptions};
use lyncpin_lab::process::free_address;
use lyncpin_presence::machine::LyncPresence;
use tokio::sync::RwLock;
use tokio::time::{sleep, timeout};

use super::recorder::Recorder;
use super::{LiveError, network};
use crate::history::{EntryKind, PresenceSeen};

pub const PEOPLE: usize = 50;
/// The first person's phone.
const FIRST: usize = 7_001;
/// Not the domain of the users who call, so that only these people are synchronised.
const DOMAIN: &str = "agents.contoso.com";
/// The name of the contact centre in the nodes' files.
pub const SYSTEM: &str = "centre";
const PASSWORD: &str = "secret";
/// In a network of their own. All servers of the contact centre have the same port.
const CENTRE_PORT: u16 = 8_018;
const POOL_PORT: u16 = 5_061;

/// How long a pool keeps its data until the gateway has seen each person's last choice.
const SEEN_WITHIN: Duration = Duration::from_secs(5);

/// A status, and the presence that stands for it in the built-in rules. Both directions are allowed for each.
pub const CHOICES: [(&str, u32); 4] =
    [("Available", 3_500), ("In a Meeting", 6_500), ("Do Not disturb", 9_500), ("Away from desk", 15_500)];

/// A running contact centre with two servers, and a Lync pool. At first all people are available.
pub struct PresenceLab {
    pub centre: PbxLab,
    pub pool: PoolLab,
    /// Changes so far.
    at_centre: AtomicU64,
    in_lync: AtomicU64,
    /// People hold it for reading while they choose something in Lync.
    choosing: RwLock<()>,
}

/// The person's phone, which is also their name in the contact centre.
pub fn device(person: usize) -> String {
    (FIRST + person).to_string()
}

fn address(person: usize) -> String {
    format!("sip:agent{}@{DOMAIN}", device(person))
}

/// Rows of the users file: `sip,line,device,system`.
pub fn users() -> impl Iterator<Item = String> {
    (0..PEOPLE).map(|n| format!("{},{},{},{SYSTEM}\n", address(n), line_of(FIRST + n), device(n)))
}

impl PresenceLab {
    pub async fn start(has_network: bool) -> Result<Self, LiveError> {
        let (servers, pool) = match has_network {
            true => {
                let servers = network::CENTRE.map(|host| SocketAddr::from((host, CENTRE_PORT)));
                (servers, SocketAddr::from((network::POOL, POOL_PORT)))
            }
            false => {
                let port = free_address()?.port();
                ([1, 2].map(|host| SocketAddr::from(([127, 0, 0, host], port))), SocketAddr::from(([127, 0, 0, 1], 0)))
            }
        };
        let server = |(n, address)| LinkOptions { name: format!("ic{n}"), address };
        let centre = PbxOptions {
            links: Vec::new(),
            icws: (1..).zip(servers).map(server).collect(),
            control: None,
            devices: vec![DeviceRange { first: FIRST.to_string(), count: PEOPLE }],
            credentials: Some(("lyncpin".to_owned(), PASSWORD.to_owned())),
            ..PbxOptions::default()
        };
        let pool = PoolOptions { listen: vec![pool], domain: DOMAIN.to_owned(), ..PoolOptions::default() };
        let (centre, pool) = (PbxLab::start(centre).await?, PoolLab::start(pool).await?);
        let (at_centre, in_lync) = (AtomicU64::new(0), AtomicU64::new(0));
        Ok(Self { centre, pool, at_centre, in_lync, choosing: RwLock::new(()) })
    }

    /// Writes the accounts. Returns the sections with which a node connects to both.
    pub fn sections(&self, folder: &Path) -> io::Result<String> {
        let accounts = (0..PEOPLE).map(device).map(|user| format!("{user},{user},{PASSWORD}\n"));
        fs::write(folder.join("accounts.csv"), "device,user,password\n".to_owned() + &accounts.collect::<String>())?;
        fs::write(folder.join("centre-secret"), PASSWORD)?;
        let (centre, pool) = (self.centre.icws_addresses()[0], self.pool.addresses()[0]);
        Ok(format!(
            "[[cti]]\nname = \"{SYSTEM}\"\nsystem = \"{SYSTEM}\"\naddress = \"icws://lyncpin@{centre}\"\n\
             password_file = \"centre-secret\"\naccounts_file = \"accounts.csv\"\nheartbeat_s = 1\nbackoff_min_ms = 20\n\
             [[presence.pools]]\nname = \"pool01\"\naddress = \"tcp://{pool}\"\ndomain = \"{DOMAIN}\"\n"
        ))
    }

    /// The person chooses one of the [`CHOICES`] in the contact centre's client. Returns when they did.
    pub async fn choose_at_centre(&self, person: usize, choice: usize, recorder: &Recorder) -> u64 {
        let now_us = recorder.now_us();
        self.at_centre.fetch_add(1, Ordering::Relaxed);
        // It accepts each of them. Otherwise both sides would never agree.
        self.centre.control(Request::SetStatus { user: device(person), status: CHOICES[choice].0.to_owned() }).await;
        now_us
    }

    /// The person chooses one of the [`CHOICES`] in Lync. Returns when they did.
    pub async fn choose_in_lync(&self, person: usize, choice: usize, recorder: &Recorder) -> u64 {
        let _choosing = self.choosing.read().await;
        let now_us = recorder.now_us();
        self.in_lync.fetch_add(1, Ordering::Relaxed);
        let presence = LyncPresence { availability: CHOICES[choice].1, ..LyncPresence::default() };
        self.pool.choose(&address(person), &presence);
        now_us
    }

    /// The pool restarts without its data. A choice that only the pool had would be lost with it, so each person's last
    /// one must first have reached the contact centre.
    pub async fn lose_data(&self) {
        let _choosing = self.choosing.write().await;
        let all_seen = async {
            for person in 0..PEOPLE {
                while !self.agrees(person).await {
                    sleep(Duration::from_millis(10)).await;
                }
            }
        };
        // Err: the run will show that a change was lost.
        let _ = timeout(SEEN_WITHIN, all_seen).await;
        self.pool.restart_without(|_| true);
    }

    async fn agrees(&self, person: usize) -> bool {
        let (status, presence) = self.shown(person).await;
        CHOICES.contains(&(status.as_str(), presence.availability))
    }

    async fn statuses(&self, users: Vec<String>) -> Vec<StatusSeen> {
        match self.centre.control(Request::Statuses { users }).await {
            Reply::Statuses { statuses } => statuses,
            _ => Vec::new(),
        }
    }

    /// The person's status in the contact centre, and their presence in Lync.
    pub async fn shown(&self, person: usize) -> (String, LyncPresence) {
        let status = self.statuses(vec![device(person)]).await.pop().map(|seen| seen.status).unwrap_or_default();
        (status, self.pool.seen(&address(person)))
    }

    /// Records how much was changed, and how much the gateway has sent.
    pub async fn account(&self, recorder: &Recorder) {
        let statuses = self.statuses((0..PEOPLE).map(device).collect()).await;
        recorder.add(EntryKind::Presence(PresenceSeen::Counted {
            people: PEOPLE as u64,
            at_centre: self.at_centre.load(Ordering::Relaxed),
            in_lync: self.in_lync.load(Ordering::Relaxed),
            sets: statuses.iter().map(|seen| seen.sets).sum(),
            publications: self.pool.answers("SERVICE", 200),
            complaints: self.pool.faults(),
        }));
    }
}
