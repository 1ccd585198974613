//! A pair of one build, with the phone system and the users in this process.

use std::cell::Cell;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use lyncpin_lab::accounts::{account, users_csv};
use lyncpin_lab::client::{FLOWS_MAX, FrontEnd, RccUser};
use lyncpin_lab::pair::{Addresses, Pair, Settings, WITNESS, configure, csta_links};
use lyncpin_lab::pbx::{DeviceRange, PbxLab, PbxOptions};
use tokio::time::sleep;

use super::front_end;
use super::machines::{self, Machines};
use crate::live::branch_office::Exchange;
use crate::live::config::{certificates, cluster_tls};
use crate::live::network::{self, CLIENTS, PAIR};
use crate::live::page::{self, PageWay};

/// The longest wait for anything.
pub const PATIENCE: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Extension of the first user.
const FIRST: usize = 100_001;
/// The first user's extension in the dial plan of the Asterisk.
const FIRST_AT_ASTERISK: usize = 5_000;
/// Limit of concurrent sign-ins.
const SIGN_INS_MAX: usize = 32;
/// Pause between two commands of a user. A session is handed over when it has no open command.
const PAUSE: Duration = Duration::from_millis(2);

/// One version of the program under measurement, and how it is started.
#[derive(Clone)]
pub struct Build {
    pub name: &'static str,
    /// It is only measured for comparison.
    pub is_reference: bool,
    pub program: PathBuf,
    pub pace: String,
    /// Between the voters and for SIP, as after `lyncpin init`.
    pub has_tls: bool,
    pub folder: PathBuf,
}

/// How a place differs from the usual one.
#[derive(Clone, Copy, Default)]
pub struct Variant {
    /// Further keys of each link.
    pub link_keys: &'static str,
    pub has_asterisk: bool,
    /// Each node has one link to the simulated phone system instead of two.
    pub has_one_link: bool,
    /// Otherwise a link sends a heartbeat after a second.
    pub has_default_heartbeat: bool,
    /// Further people, who have the phone page instead of Lync.
    pub page_users: usize,
    /// The recommended installation: [`Machines`] with the pair's address, TLS, and keep-alives. Otherwise, loopback.
    pub has_address: bool,
}

impl Variant {
    /// The address of the clients and of the phone system.
    fn own_host(self) -> Ipv4Addr {
        if self.has_address { CLIENTS } else { Ipv4Addr::LOCALHOST }
    }
}

/// The PBX behind the measured pair.
pub enum PhoneSystem {
    Simulated(PbxLab),
    Asterisk(Arc<Exchange>),
}

/// Everything that runs for one measurement: the pair, the front end, the users and the PBX.
pub struct Place {
    pub pair: Pair,
    pub users: Vec<RccUser>,
    front_end: FrontEnd,
    pub phone_system: PhoneSystem,
    /// The extensions of the people with the phone page.
    pub page_users: Range<usize>,
    /// To the phone page: at the pair's address, or else at each node.
    pub pages: Vec<PageWay>,
    pub machines: Option<Machines>,
}

/// The page has a fixed port, so each node has an address of its own.
fn page_host(node: u32) -> Ipv4Addr {
    Ipv4Addr::new(127, 2, 0, node as u8)
}

impl PhoneSystem {
    /// Returns it with the `[[cti]]` tables that lead to it.
    async fn start(folder: &Path, phones: Range<usize>, variant: Variant) -> Result<(Self, String)> {
        if variant.has_asterisk {
            let exchange = Exchange::with_phones(folder, None, phones)?;
            std::fs::write(folder.join("secret"), "lab\n")?;
            let host = exchange.host();
            let keys = variant.link_keys;
            let link = format!(
                "[[cti]]\nname = \"cm1\"\naddress = \"ami://lyncpin@{host}\"\npassword_file = \"secret\"\n{keys}"
            );
            return Ok((Self::Asterisk(Arc::new(exchange)), link));
        }
        let devices = vec![DeviceRange { first: phones.start.to_string(), count: phones.len() }];
        let mut options = PbxOptions { devices, ..PbxOptions::with_links(if variant.has_one_link { 1 } else { 2 }) };
        options.control = Some((Ipv4Addr::LOCALHOST, 0).into());
        options.model.ring_timeout_ms = None;
        for link in &mut options.links {
            link.address.set_ip(variant.own_host().into());
        }
        options.monitors_max = usize::MAX;
        let pbx = PbxLab::start(options).await?;
        let mut links = csta_links(pbx.addresses(), variant.link_keys);
        if variant.has_default_heartbeat {
            links = links.replace("heartbeat_s = 1\n", "");
        }
        Ok((Self::Simulated(pbx), links))
    }
}

impl Place {
    /// Starts a pair whose node 1 leads. The users are not signed in.
    pub async fn start(build: &Build, count: usize, addresses: Addresses) -> Result<Self> {
        Self::start_at(build, count, addresses, Variant::default()).await
    }

    /// Starts a pair, and signs all users in at one node.
    pub async fn with_variant(build: &Build, count: usize, variant: Variant) -> Result<Self> {
        let addresses = if variant.has_address { machines::addresses() } else { Addresses::free()? };
        let place = Self::start_at(build, count, addresses, variant).await?;
        if variant.has_address {
            place.sign_in(&[(PAIR, machines::SIP_PORT).into(); FLOWS_MAX]).await?;
        } else {
            place.front_end.keep_connected(addresses.sip.map(|node| node.to_string()).into(), 1);
            place.sign_in_over(1).await?;
        }
        Ok(place)
    }

    async fn start_at(build: &Build, count: usize, addresses: Addresses, variant: Variant) -> Result<Self> {
        let folder = &build.folder;
        let has_tls = build.has_tls || variant.has_address;
        let first = if variant.has_asterisk { FIRST_AT_ASTERISK } else { FIRST };
        let page_users = first + count..first + count + variant.page_users;
        std::fs::create_dir_all(folder)?;
        std::fs::write(folder.join("users.csv"), users_csv(first..page_users.end))?;
        let (phone_system, links) = PhoneSystem::start(folder, first..page_users.end, variant).await?;
        let way = PageWay::with_certificate(folder, page_host(1))?;
        certificates(folder, "voters", WITNESS)?;
        let sections = |id: u32| {
            let mut text = if has_tls { cluster_tls(id) } else { String::new() };
            if id != WITNESS {
                text += &links;
                if has_tls {
                    text += front_end::SIP_TLS;
                }
                if variant.has_address {
                    text += page::SECTION;
                } else if variant.page_users > 0 {
                    text += &page::SECTION.replace("0.0.0.0", &page_host(id).to_string());
                }
            }
            text
        };
        let keepalive = if variant.has_address { "" } else { "keepalive_s = 0\n" };
        let settings = Settings {
            cluster: format!("pace = \"{}\"", build.pace),
            scheme: if has_tls { "tls" } else { "tcp" },
            front_ends: vec![variant.own_host().to_string()],
            sip: format!("{keepalive}sessions_max = 200000"),
            sections: Box::new(sections),
            ..Settings::default()
        };
        configure(folder, &addresses, &settings)?;
        drop(settings);

        let machines = if variant.has_address { Some(Machines::start(&build.program, folder)?) } else { None };
        let pair =
            Pair::start_in(variant.has_address.then_some(network::namespace), &build.program, folder, addresses)?;
        let front_end = front_end::start(folder, variant.own_host(), has_tls.then(|| way.clone())).await?;
        let users = (first..first + count).map(|extension| front_end.user(account(extension))).collect();
        let hosts = if variant.has_address { vec![PAIR] } else { vec![page_host(1), page_host(2)] };
        let pages = hosts.into_iter().map(|host| way.to(host)).collect();
        let place = Self { pair, users, front_end, phone_system, page_users, pages, machines };
        place.until_ready().await?;
        place.switch_over(2).await?;
        Ok(place)
    }

    /// Signs all users in, over one connection to each of these nodes.
    pub async fn sign_in(&self, nodes: &[SocketAddr]) -> Result<()> {
        for node in nodes {
            self.front_end.keep_connected(vec![node.to_string()], 1);
        }
        self.sign_in_over(nodes.len()).await
    }

    async fn sign_in_over(&self, flows: usize) -> Result<()> {
        until("the nodes accept connections", async || self.front_end.flows().len() == flows).await?;
        for some in self.users.chunks(SIGN_INS_MAX) {
            try_join_all(some.iter().map(RccUser::sign_in)).await?;
        }
        Ok(())
    }

    /// Runs `lyncpin ctl` at a node, and returns its answer.
    pub async fn ctl_json(&self, node: u32, arguments: &[&str]) -> Result<serde_json::Value> {
        let mut ctl = tokio::process::Command::from(self.pair.ctl_command(node));
        let run = ctl.arg("--json").args(arguments).kill_on_drop(true).output().await?;
        ensure!(run.status.success(), "ctl {}: {}", arguments.join(" "), String::from_utf8_lossy(&run.stderr).trim());
        Ok(serde_json::from_slice(&run.stdout)?)
    }

    pub async fn until_ready(&self) -> Result<()> {
        let is_ready = async || {
            let status = self.ctl_json(1, &["status"]).await.unwrap_or_default();
            status["cluster"]["ready_for_switchover"]["is_so"].as_bool() == Some(true)
        };
        until("the pair is ready for a switchover", is_ready).await
    }

    /// Moves the leadership and all sessions of this node to the other one.
    pub async fn switch_over(&self, from: u32) -> Result<()> {
        until("a switchover succeeds", async || self.pair.ctl(from, "switchover").await.is_ok()).await
    }

    /// A figure of each voter's process.
    pub fn of_voters(&self, figure: impl Fn(u32) -> Option<f64>) -> Result<Vec<f64>> {
        (1..=WITNESS).map(|id| self.pair.pid(id).and_then(&figure).context("a voter has exited")).collect()
    }
}

pub async fn until(description: &str, is_so: impl AsyncFn() -> bool) -> Result<()> {
    let began = Instant::now();
    while !is_so().await {
        ensure!(began.elapsed() < PATIENCE, "time-out while waiting until {description}");
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

pub fn ms_since(began: Instant) -> f64 {
    began.elapsed().as_secs_f64() * 1_000.0
}

/// Sends a command that changes the phone, so that an event follows. Returns the time until its answer, in ms.
pub async fn command(user: &RccUser, is_on: bool) -> Result<f64> {
    let began = Instant::now();
    let reply = user.set_do_not_disturb(is_on).await?;
    ensure!(reply.is_done(), "a command was refused: {:?}", reply.refusal());
    Ok(ms_since(began))
}

/// The users send one command after the other while this happens. Returns its result, and the times of each user.
pub async fn commands_during<T>(users: &[RccUser], happens: impl Future<Output = T>) -> Result<(T, Vec<Vec<f64>>)> {
    let is_over = Cell::new(false);
    let happens = async {
        let result = happens.await;
        is_over.set(true);
        result
    };
    let (result, times) = tokio::join!(happens, try_join_all(users.iter().map(|user| commands(user, &is_over))));
    Ok((result, times?))
}

async fn commands(user: &RccUser, is_over: &Cell<bool>) -> Result<Vec<f64>> {
    let mut times = Vec::new();
    while !is_over.get() {
        for is_on in [true, false] {
            times.push(command(user, is_on).await?);
            sleep(PAUSE).await;
        }
    }
    Ok(times)
}
