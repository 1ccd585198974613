//! Everything that runs during a live run.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use lyncpin_lab::balancer::Balancer;
use lyncpin_lab::pair;
use lyncpin_lab::pbx::{DeviceRange, LinkOptions, PbxLab, PbxOptions, Reply, Request};
use lyncpin_lab::pbx_control::PbxControl;
use lyncpin_lab::process::free_address;
use lyncpin_lab::views::{PhoneCalls, by_phone};

use super::asterisk_trunk::{self, AsteriskTrunk};
use super::balancer::{BalancerProcess, Make};
use super::branch_office::Exchange;
use super::config::{self, Addresses, FIRST, VOTERS, WITNESS, mix_of};
use super::disk::{Disk, ImageStore};
use super::network::{self, Network};
use super::observer::Observers;
use super::page::{self, PageLab};
use super::pbx_history::PbxHistory;
use super::presence::PresenceLab;
use super::process::{Process, Products, Version, Voter, ended_how};
use super::recorder::Recorder;
use super::virtual_ip::{self, Agents};
use super::watched::{self, WatchedLab};
use super::{LiveError, browser, name_servers, preload, shell};
use crate::history::{EntryKind, ProcessChange};
use crate::trunk::TrunkLab;

const SERVES_WITHIN_S: u64 = 40;

pub struct SiteOptions {
    pub folder: PathBuf,
    pub products: Products,
    /// Factor for the recovery goals.
    pub slack: u64,
    pub users: usize,
    pub seed: u64,
    pub balancer: Make,
    /// Use network namespaces and a switch. Only possible in separate namespaces.
    pub has_network: bool,
    pub has_disks: bool,
    pub has_witness: bool,
    /// A node without a quorum serves alone.
    pub serves_alone: bool,
    /// Include a branch office whose phones are on a real Asterisk.
    pub has_branch: bool,
    /// Include a contact centre and a Lync pool, whose statuses are synchronised.
    pub has_presence: bool,
    /// Include a trunk between a Mediation Server and a phone system.
    pub has_trunk: bool,
    /// The peers of the trunk reach it only at the pair's address.
    pub has_one_trunk_address: bool,
    /// The links to the PBX have the default heartbeat, not one of a second.
    pub has_default_heartbeat: bool,
    /// The nodes find the PBX by name servers.
    pub has_names: bool,
    /// Include the phone page, with a balancer of its own.
    pub has_page: bool,
    /// The people of the page have watched phones. Include a webhook receiver and Teams. The value is a factor for
    /// the length of their calls.
    pub watched_stretch: Option<u64>,
    /// Preload an fsync that can lie or be slow.
    pub needs_shim: bool,
    /// Preload a clock that can be changed.
    pub needs_clock: bool,
    /// Time limit of the nodes for the rest of a message.
    pub head_timeout_s: u64,
}

pub struct Site {
    pub folder: PathBuf,
    pub recorder: Arc<Recorder>,
    pub pbx: PbxLab,
    pub asterisk: Option<Arc<Exchange>>,
    pub presence: Option<Arc<PresenceLab>>,
    pub trunk: Option<Arc<TrunkLab>>,
    pub asterisk_trunk: Option<Arc<AsteriskTrunk>>,
    pub page: Option<PageLab>,
    pub watched: Option<Arc<WatchedLab>>,
    pub balancer: BalancerProcess,
    /// Checks the health of the nodes. No client uses it.
    pub doctor: Balancer,
    pub network: Option<Network>,
    pub disks: BTreeMap<u32, Disk>,
    pub voters: BTreeMap<u32, Voter>,
    pub nodes: BTreeMap<u32, Process>,
    pub pbx_history: PbxHistory,
    /// Only if the nodes have their own networks.
    pub observers: Option<Observers>,
    pub addresses: Addresses,
    pub products: Products,
    pub slack: u64,
    users: usize,
    _agents: Option<Agents>,
    _cellar: Option<ImageStore>,
}

impl Site {
    pub async fn start(options: SiteOptions, recorder: Arc<Recorder>) -> Result<Self, LiveError> {
        let SiteOptions { folder, products, slack, users, seed, balancer, has_network, has_disks, .. } = options;
        if balancer == Make::Example && !has_network {
            return Err(LiveError::Unavailable("the example for HAProxy: it needs root, /dev/net/tun and ip"));
        }
        let has_address = balancer == Make::Address;
        if has_address && !(has_network && shell::has("keepalived") && shell::has(browser::PROGRAM)) {
            return Err(LiveError::Unavailable(
                "the pair's address: it needs keepalived, chromium-headless-shell, root, /dev/net/tun and ip",
            ));
        }
        std::fs::create_dir_all(&folder)?;
        let network = if has_network { Some(Network::start(VOTERS, seed)?) } else { None };
        let has_names = options.has_names && has_network;
        if has_names {
            name_servers::start(&folder).await?;
        }
        let pbx_address = |link: usize| match has_network {
            true => SocketAddr::from((network::PBX[link], 0)),
            false => SocketAddr::from(([127, 0, 0, 1], 0)),
        };
        let mut pbx = PbxOptions {
            links: (1..=2)
                .flat_map(|node| (0..2).map(move |link| (node, link)))
                .map(|(node, link)| LinkOptions { name: format!("n{node}cm{}", link + 1), address: pbx_address(link) })
                .collect(),
            devices: vec![DeviceRange { first: FIRST.to_string(), count: users }],
            history_entries_max: 1_000_000,
            history_has_events: true,
            ..PbxOptions::default()
        };
        let page = options.has_page.then(|| PageLab::start(&folder, has_network, has_address)).transpose()?;
        let (watched, people) = match page.as_ref().zip(options.watched_stretch) {
            Some((page, stretch)) => {
                (Some(Arc::new(WatchedLab::start(page.way.clone(), stretch, recorder.clone()).await?)), watched::PHONES)
            }
            None => (None, page::PHONES),
        };
        pbx.devices.extend(page.as_ref().map(|_| DeviceRange { first: people.start.to_string(), count: people.len() }));
        pbx.model.ring_timeout_ms = None;
        pbx.model.outside_answer_after_ms = Some(40);
        let pbx = PbxLab::start(pbx).await?;
        // The times in its history count from here, and an Asterisk takes seconds to start.
        let pbx_history = PbxHistory::new(recorder.clone(), Instant::now());
        let address = has_network.then_some(network::ASTERISK.into());
        let asterisk = if options.has_branch { Some(Arc::new(Exchange::start(&folder, address)?)) } else { None };
        let presence = if options.has_presence { Some(Arc::new(PresenceLab::start(has_network).await?)) } else { None };
        let trunk = if options.has_trunk {
            Some(Arc::new(super::trunk::start(has_network, options.has_one_trunk_address).await?))
        } else {
            None
        };
        let gateway = super::trunk::gateway(1, options.has_one_trunk_address);
        let start_asterisk = |lab| AsteriskTrunk::start(&folder, gateway, lab, recorder.clone()).map(Arc::new);
        let asterisk_trunk = trunk.clone().filter(|_| has_address).map(start_asterisk).transpose()?;
        let more_peers = if has_address { asterisk_trunk::peer_section() } else { String::new() };
        let links: Vec<Vec<SocketAddr>> = pbx.addresses().chunks(2).map(<[SocketAddr]>::to_vec).collect();
        let mut pair = pair::Addresses { admin: None, ..pair::Addresses::free()? };
        if has_network {
            let at = |port: u16| move |node| SocketAddr::from((network::node(node), port));
            pair.sip = [1, 2].map(at(5060));
            pair.voters = [[1, 2, WITNESS].map(at(7400)); 3];
        }
        let trusted = match has_network {
            true => vec![network::CLIENTS.to_string(), network::BALANCER.to_string()],
            false => vec!["127.0.0.1".to_owned()],
        };
        let addresses = Addresses {
            pair,
            trusted,
            links,
            has_default_heartbeat: options.has_default_heartbeat,
            has_names,
            asterisk: asterisk.as_ref().map(|asterisk| asterisk.host().to_owned()),
            presence: presence.as_ref().map(|lab| lab.sections(&folder)).transpose()?,
            trunk: trunk.iter().flat_map(|lab| [0, 1].map(|node| lab.sides.section(node) + &more_peers)).collect(),
            has_page: page.is_some(),
            watched: watched.as_ref().map(|lab| lab.sections(&folder)).transpose()?,
            has_address,
            needs_tls: has_network,
            has_witness: options.has_witness,
            serves_alone: options.serves_alone,
            proxy: (balancer == Make::Example).then_some(network::BALANCER.into()),
            head_timeout_s: options.head_timeout_s,
        };
        config::write(&folder, users, &addresses)?;
        let cellar = if has_disks { Some(ImageStore::make(&folder)?) } else { None };
        let mut disks = BTreeMap::new();
        for node in 1..=VOTERS {
            if let Some(cellar) = &cellar {
                disks.insert(node, cellar.disk(node, &config::data_dir(&folder, node))?);
            }
        }
        let front: SocketAddr = match has_network {
            true if has_address => SocketAddr::from((network::PAIR, 5060)),
            true => SocketAddr::from((network::BALANCER, 5060)),
            false => free_address()?,
        };
        let balancer = BalancerProcess::start(balancer, &folder, front, &pair.sip)?;
        let doctor = Balancer::start(SocketAddr::from(([127, 0, 0, 1], 0)), pair.sip).await?;
        let shim = if options.needs_shim { Some(preload::build_shim(&folder)?) } else { None };
        let clock = if options.needs_clock { Some(preload::faketime()?) } else { None };
        let (version, product) = products.first();
        let agents = has_address.then(|| Agents::start(&folder, product)).transpose()?;
        let voter = |node: u32| Voter {
            product: product.clone(),
            version,
            part: if node == WITNESS { "witness" } else { "serve" },
            config: pair::config_of(&folder, node),
            log: pair::log_of(&folder, node),
            namespace: has_network.then(|| network::namespace(node)),
            environment: preload::environment(&folder, node, shim.as_deref(), clock.as_deref()),
        };
        let voters: BTreeMap<u32, Voter> = (1..=VOTERS).map(|node| (node, voter(node))).collect();
        let nodes = voters.iter().map(|(node, voter)| (*node, Process::new(voter.launch()))).collect();
        let mut site = Self {
            folder,
            recorder,
            pbx,
            asterisk,
            presence,
            trunk,
            asterisk_trunk,
            page,
            watched,
            balancer,
            doctor,
            network,
            disks,
            voters,
            nodes,
            pbx_history,
            observers: None,
            addresses,
            products,
            slack,
            users,
            _agents: agents,
            _cellar: cellar,
        };
        for node in (1..=VOTERS).filter(|node| *node != WITNESS || options.has_witness) {
            site.start_node(node)?;
        }
        site.until_both_serve().await?;
        if has_address {
            virtual_ip::until_it_answers(front).await?;
        }
        if has_network {
            site.observers = Some(Observers::start(&[1, 2], pair::token_file(&site.folder))?);
        }
        Ok(site)
    }

    /// The address at which the nodes reach the front ends.
    pub fn front(&self) -> IpAddr {
        match self.network {
            Some(_) => network::CLIENTS.into(),
            None => [127, 0, 0, 1].into(),
        }
    }

    /// The phone of an idle user; each `turn` gives the next one.
    pub fn idle_device(&self, turn: usize) -> String {
        let busy = mix_of(self.users).busy();
        (FIRST + busy + turn % (self.users - busy).max(1)).to_string()
    }

    pub fn log(&self, node: u32) -> PathBuf {
        pair::log_of(&self.folder, node)
    }

    pub fn node(&mut self, node: u32) -> Result<&mut Process, LiveError> {
        self.nodes.get_mut(&node).ok_or(LiveError::Unavailable("a fault of a node that does not exist"))
    }

    pub fn start_node(&mut self, node: u32) -> Result<(), LiveError> {
        let process = self.node(node)?;
        process.start()?;
        let incarnation = process.starts;
        self.recorder.add(EntryKind::Process { node, incarnation, change: ProcessChange::Started });
        Ok(())
    }

    pub fn kill_node(&mut self, node: u32) -> Result<String, LiveError> {
        let process = self.node(node)?;
        let status = process.kill()?;
        let incarnation = process.starts;
        self.recorder.add(EntryKind::Process { node, incarnation, change: ProcessChange::Ended });
        Ok(ended_how(status))
    }

    /// Starts the voter with this version of the program.
    pub fn upgrade_node(&mut self, node: u32, version: Version) -> Result<(), LiveError> {
        let product = self.products.of(version)?.clone();
        let voter = self.voters.get_mut(&node).ok_or(LiveError::Unavailable("a voter that does not exist"))?;
        (voter.product, voter.version) = (product, version);
        let launch = voter.launch();
        self.node(node)?.launch = launch;
        self.start_node(node)
    }

    /// Restarts processes that ended by themselves, as a service manager does.
    pub fn restart_the_ended(&mut self) -> Result<(), LiveError> {
        for (node, process) in &mut self.nodes {
            let turned =
                |incarnation, change| self.recorder.add(EntryKind::Process { node: *node, incarnation, change });
            if process.pid().is_some() && process.exit_status().is_some() {
                turned(process.starts, ProcessChange::Ended);
            }
            if process.restart_if_ended()? {
                turned(process.starts, ProcessChange::Started);
            }
        }
        Ok(())
    }

    /// Waits until the health check has noticed that a stopped node is down. It does not check the witness.
    pub async fn until_seen_down(&self, node: u32) {
        while self.doctor.health().get(node as usize - 1) == Some(&true) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    pub async fn until_both_serve(&mut self) -> Result<(), LiveError> {
        let deadline = Instant::now() + Duration::from_secs(SERVES_WITHIN_S);
        while !self.doctor.health().iter().all(|is_healthy| *is_healthy) {
            if Instant::now() > deadline {
                return Err(LiveError::NeverServed(SERVES_WITHIN_S));
            }
            self.restart_the_ended()?;
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Ok(())
    }

    /// A client of the PBX's control port, for the users whose phones ring.
    pub fn pbx_control(&self) -> Result<PbxControl, LiveError> {
        let address =
            self.pbx.control_address().ok_or(LiveError::Unavailable("reaching the PBX: it has no control port"))?;
        Ok(PbxControl::at(address))
    }

    pub async fn read_pbx_history(&mut self) {
        let incarnations: BTreeMap<u32, u32> =
            self.nodes.iter().map(|(node, process)| (*node, process.starts)).collect();
        self.pbx_history.read(&self.pbx, |node| incarnations.get(&node).copied().unwrap_or(0)).await;
    }

    /// Each phone's calls in the PBX.
    pub async fn pbx_calls(&self) -> BTreeMap<String, PhoneCalls> {
        match self.pbx.control(Request::Calls { after: 0, max: 10_000 }).await {
            Reply::Calls { calls } => by_phone(calls),
            _ => BTreeMap::new(),
        }
    }

    /// The product's program: the one in this program's folder, unless another one is named.
    pub fn program(named: Option<&Path>) -> Result<PathBuf, LiveError> {
        let found = match named {
            Some(program) => program.to_owned(),
            None => std::env::current_exe()?.with_file_name("lyncpin"),
        };
        match found.is_file() {
            true => Ok(found),
            false => Err(LiveError::Unavailable(
                "no program `lyncpin` beside this one: cargo build -p lyncpin, or --program",
            )),
        }
    }

    /// Whether this machine and this user can create separate networks and disks.
    pub fn can_create_namespaces() -> bool {
        shell::is_root() && Path::new("/dev/net/tun").exists() && shell::has("unshare") && shell::has("ip")
    }
}
