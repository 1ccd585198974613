//! Applies the faults of a plan, proves that each had an effect, and removes it again.

use std::io;
use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use super::config::{Validity, WITNESS};
use super::intrusion::Intruders;
use super::plan::Target;
use super::preload::control_file;
use super::process::{Version, ended_how, starve, tight_limit};
use super::proof::Proof;
use super::site::Site;
use super::slow_reader::read_slowly;
use super::storm::Storm;
use super::switch::{Action, Match};
use super::undo::{Undo, disk, network};
use super::upgrade::{self, Replacement};
use super::{
    LiveError, alone, config, damage, hostile, link_faults, name_servers, network, pbx_faults, presence_faults, shell,
};
use crate::fault::Kind;
use crate::history::{EntryKind, FaultChange};
use crate::random::Rng;

/// Time limit of a planned stop.
const PLANNED_STOP_MAX_US: u64 = 15_000_000;
const INTRUSIONS: usize = 210;
const REFUSED_WITHIN: Duration = Duration::from_millis(500);
/// Long enough for observers to see that the node is down, also on a busy machine.
const AWAY: Duration = Duration::from_millis(1_500);

/// One fault in progress.
pub struct Injection {
    pub fault: u32,
    pub kind: Kind,
    pub nodes: Vec<u32>,
    pub ends_us: u64,
    undo: Undo,
    proof: Proof,
    has_bitten: bool,
    next_kill_us: u64,
    storm: Storm,
    replacement: Option<Replacement>,
}

fn nodes_of(target: Target, owner: u32) -> Vec<u32> {
    let standby = if owner == 1 { 2 } else { 1 };
    match target {
        Target::Owner | Target::Synchroniser | Target::Any => vec![owner],
        Target::Standby => vec![standby],
        Target::Witness => vec![WITNESS],
        Target::All => vec![1, 2, WITNESS],
        Target::NoNode | Target::Next => Vec::new(),
    }
}

impl Injection {
    /// Starts a fault now. `Err`: this machine cannot produce it, or it had no effect. Then the run is worthless.
    pub async fn begin(
        site: &mut Site,
        (fault, kind): (u32, Kind),
        target: Target,
        ends_us: u64,
        rng: &mut Rng,
    ) -> Result<Self, LiveError> {
        let synchroniser = if target == Target::Synchroniser { presence_faults::working_node(site) } else { None };
        let owner = synchroniser.unwrap_or_else(|| site.pbx_history.owner());
        let mut nodes = nodes_of(target, owner);
        if kind == Kind::PowerCutTwo || (kind == Kind::VotersLost && site.addresses.has_witness) {
            nodes.push(WITNESS);
        }
        if target == Target::Next {
            let to = if kind == Kind::RollBack { Version::Previous } else { Version::Own };
            nodes.extend(upgrade::next(site, to));
        }
        site.recorder.add(EntryKind::Fault { fault, name: kind, nodes: nodes.clone(), change: FaultChange::Began });
        let next_kill_us = site.recorder.now_us() + 700_000;
        let (undo, proof, has_bitten, storm) = (Undo::Nothing, Proof::NotNeeded, false, Storm::default());
        let mut injection =
            Self { fault, kind, nodes, ends_us, undo, proof, has_bitten, next_kill_us, storm, replacement: None };
        let proof = injection.inject(site, owner, rng).await?;
        if let Some(proof) = proof {
            injection.bit(site, proof);
        }
        Ok(injection)
    }

    fn bit(&mut self, site: &Site, proof: String) {
        if !std::mem::replace(&mut self.has_bitten, true) {
            let (fault, name, nodes) = (self.fault, self.kind, self.nodes.clone());
            site.recorder.add(EntryKind::Fault { fault, name, nodes, change: FaultChange::Bit(proof) });
        }
    }

    /// Applies the fault. Returns the proof of its effect if there is one at once; otherwise
    /// `self.proof` finds it later.
    async fn inject(&mut self, site: &mut Site, owner: u32, rng: &mut Rng) -> Result<Option<String>, LiveError> {
        let node = self.nodes.first().copied().unwrap_or(owner);
        let port = node as usize;
        let other = if node == 1 { 2 } else { 1 };
        let one_way = |from, to| Match { from: Some(from), to: Some(to), ..Match::default() };
        let all_of =
            |port| [Match { from: Some(port), ..Match::default() }, Match { to: Some(port), ..Match::default() }];
        match self.kind {
            Kind::Kill | Kind::Restarts | Kind::VotersLost => {
                let kill = |node: &u32| site.kill_node(*node).map(|status| format!("node {node}: {status}"));
                self.undo = Undo::Start(self.nodes.clone());
                return Ok(Some(self.nodes.iter().map(kill).collect::<Result<Vec<_>, _>>()?.join(", ")));
            }
            Kind::CutFromVoters => self.rules(site, alone::ways_to_voters(&self.nodes), &Action::Drop)?,
            Kind::LargeLost | Kind::LargeLostOneWay => {
                self.rules(site, alone::narrow_ways(self.kind, node), &Action::DropLarge)?;
            }
            Kind::Switchover | Kind::EarlyStop => {
                if self.kind == Kind::EarlyStop {
                    site.kill_node(other as u32)?;
                    site.start_node(other as u32)?;
                }
                self.proof = Proof::Ends(node, site.node(node)?.pid());
                site.node(node)?.signal("TERM")?;
            }
            Kind::Upgrade | Kind::UpgradeCut | Kind::PlannedRestart => {
                let is_cut = self.kind == Kind::UpgradeCut;
                self.replacement = Some(Replacement::begin(site, node, Version::Own, is_cut)?);
            }
            Kind::RollBack => self.replacement = Some(Replacement::begin(site, node, Version::Previous, false)?),
            Kind::RaiseLevel => {
                let output = upgrade::ctl(site, 1, &["raise-feature-level"])?.output()?;
                let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
                return match output.status.success() {
                    true => Ok(Some(text(&output.stdout))),
                    false => Err(LiveError::Command {
                        command: "raise-feature-level".to_owned(),
                        output_text: text(&output.stderr),
                    }),
                };
            }
            Kind::Pause => {
                self.proof = Proof::Frozen(site.node(node)?.pid(), format!("node {node}"));
                site.node(node)?.signal("STOP")?;
                self.undo = Undo::Continue(node);
            }
            Kind::CutBoth => {
                self.rules(site, vec![one_way(port, other), one_way(other, port)], &Action::Drop)?;
            }
            Kind::CutVrrp => self.rules(site, vec![Match::default()], &Action::DropVrrp)?,
            Kind::CutOneWay => self.rules(site, vec![one_way(port, other)], &Action::Drop)?,
            Kind::Isolate | Kind::CutWitness => self.rules(site, all_of(port).to_vec(), &Action::Drop)?,
            Kind::LinkRefused | Kind::LinkFlaps | Kind::LinksFlapInTurn | Kind::RestartWithoutLink => {
                (self.proof, self.undo) = link_faults::inject(site, self.kind, node, rng).await?;
            }
            Kind::CutPbx | Kind::LinkSilent => {
                let [mut out, mut back] = all_of(port);
                (out.address, back.address) = (network::phone_systems(), network::phone_systems());
                self.rules(site, vec![out, back], &Action::Drop)?;
            }
            Kind::NameServerSilent | Kind::NameServersSilent => {
                self.rules(site, name_servers::silenced(self.kind), &Action::Drop)?;
                link_faults::close_all(site).await?;
            }
            Kind::Delay => {
                let most = rng.between(10, 60);
                self.rules(site, all_of(port).to_vec(), &Action::DelayMs(1, most))?;
            }
            Kind::Loss => self.rules(site, all_of(port).to_vec(), &Action::Lose(rng.between(1, 8)))?,
            Kind::Reorder => self.rules(site, all_of(port).to_vec(), &Action::Overtake(20, 15))?,
            Kind::Duplicate => self.rules(site, all_of(port).to_vec(), &Action::Double(30))?,
            // Except messages to the PBX: a command that is in the network when its node is fenced is carried out
            // when it arrives. No node can call it back.
            Kind::HoldOld => {
                let old = Match { from: Some(port), but_not: network::phone_systems(), ..Match::default() };
                self.rules(site, vec![old], &Action::Hold)?;
            }
            Kind::SlowLink => self.rules(site, all_of(port).to_vec(), &Action::BytesPerS(400_000))?,
            Kind::Reset => {
                let cut = network(site)?.reset(node)?;
                return Ok((cut > 0).then(|| format!("{cut} connections of node {node} were cut")));
            }
            Kind::InterfaceRenamed => return network(site)?.rename_interface(node).map(Some),
            Kind::Firewall | Kind::PortClosed => {
                let pair = &site.addresses.pair;
                let address = if self.kind == Kind::Firewall { pair.voters[0][port - 1] } else { pair.sip[port - 1] };
                network(site)?.reject(node, address.port())?;
                self.undo = Undo::Firewall(node);
                let refused = TcpStream::connect_timeout(&address, REFUSED_WITHIN).err();
                let is_refused = refused.is_some_and(|reason| reason.kind() == io::ErrorKind::ConnectionRefused);
                return Ok(is_refused.then(|| format!("{address} refuses connections, and node {node} runs")));
            }
            Kind::StarveCpu => {
                let pid = site.node(node)?.pid().ok_or(LiveError::Unavailable("starving a node that is down"))?;
                let stood = self.counts("times it was found stopped");
                self.undo = Undo::Starved(tokio::spawn(starve(pid, stood)), node);
            }
            Kind::NoFiles => return self.limit(site, node, "nofile"),
            Kind::NoMemory => return self.limit(site, node, "data"),
            Kind::NoSpace => {
                let proof = disk(site, node)?.fill()?;
                self.undo = Undo::Free(node);
                return Ok(Some(proof));
            }
            Kind::DiskError => {
                let proof = disk(site, node)?.fail()?;
                self.undo = Undo::Repair(node);
                return Ok(Some(proof));
            }
            Kind::DiskHang | Kind::NeededDiskHangs => {
                disk(site, node)?.hang()?;
                self.undo = Undo::GoOn(node);
                self.proof = Proof::WaitsForDisk(node);
            }
            Kind::PowerCutOne | Kind::PowerCutTwo | Kind::PowerCutAll => return self.cut_power(site),
            Kind::DiskSlow | Kind::DisksSlow | Kind::DisksCrawl | Kind::FsyncLies => {
                let mode = self.kind.sync_delay_ms().map_or("lie".to_owned(), |ms| format!("slow {ms}"));
                for node in &self.nodes {
                    std::fs::write(control_file(&site.folder, "fsync", *node), &mode)?;
                }
                self.undo = Undo::Shim(self.nodes.clone());
                let did = |node: &u32| control_file(&site.folder, "fsync", *node).with_extension("did");
                let description = if self.kind.slows_disks() { "syncs were delayed" } else { "syncs were not done" };
                self.proof = Proof::Tallies(self.nodes.iter().map(did).collect(), description);
            }
            Kind::ClockJump | Kind::ClockRate => {
                super::clocks::change(site, node, self.kind, rng)?;
                self.undo = Undo::Clock(node);
                self.proof = Proof::Clock(node);
            }
            Kind::ClockAtStart => {
                self.undo = Undo::Clock(node);
                return super::clocks::start_wrong(site, node, rng).await.map(Some);
            }
            Kind::FlipByte | Kind::Truncate => return self.damage(site, node, rng).await.map(Some),
            Kind::BalancerKill => {
                let status = ended_how(site.balancer.process.kill()?);
                self.undo = Undo::Balancer;
                return Ok(Some(format!("the balancer: {status}")));
            }
            Kind::BalancerPause => {
                self.proof = Proof::Frozen(site.balancer.process.pid(), "the balancer".to_owned());
                site.balancer.process.signal("STOP")?;
                self.undo = Undo::BalancerContinue;
            }
            Kind::PbxSlow | Kind::PbxDrops | Kind::PbxTwice | Kind::PbxFreeze | Kind::PbxRestart => {
                (self.proof, self.undo) = pbx_faults::inject(site, self.kind, rng).await?;
            }
            Kind::ServerCloses | Kind::ServerSilent | Kind::ServerDoesNotServe => {
                (self.proof, self.undo) = link_faults::fail_server(site, self.kind).await?;
            }
            Kind::CentreSwitchover | Kind::PoolRestart | Kind::PoolLoss | Kind::PoolCut => {
                self.proof = presence_faults::inject(site, self.kind).await?;
            }
            Kind::Intruders => {
                let (sip, voters) = (site.addresses.pair.sip.to_vec(), site.addresses.pair.voters[0].to_vec());
                let intruders = Intruders::new(&site.folder, sip, voters, network::INTRUDER.into())?;
                let (recorder, seed) = (site.recorder.clone(), rng.draw());
                let tried = self.counts("intruders have tried so far");
                self.undo = Undo::Await(tokio::spawn(Arc::new(intruders).try_all(INTRUSIONS, seed, recorder, tried)));
            }
            Kind::Slowloris => {
                let taken = self.counts("bytes of endless requests were taken so far");
                let (nodes, recorder) = (site.addresses.pair.sip.to_vec(), site.recorder.clone());
                self.undo = Undo::Task(tokio::spawn(hostile::slowloris(nodes, recorder, taken)));
            }
            Kind::Torture => {
                let printed = self.counts("torture messages were sent so far");
                self.undo = Undo::Task(tokio::spawn(hostile::torture_all(
                    site.addresses.pair.sip.to_vec(),
                    rng.draw(),
                    printed,
                )));
            }
            Kind::Flood => {
                let printed = self.counts("requests were sent so far");
                self.undo = Undo::Task(tokio::spawn(hostile::flood(site.addresses.pair.sip.to_vec(), printed)));
            }
            Kind::SlowReader => {
                let (answers, recorder) = (self.counts("answers were read slowly so far"), site.recorder.clone());
                self.undo = Undo::Await(tokio::spawn(read_slowly(site.balancer.address, recorder, answers)));
            }
            Kind::Revert => return damage::revert(site, node).await.map(Some),
            Kind::Wipe => {
                site.kill_node(node)?;
                std::fs::remove_dir_all(config::data_dir(&site.folder, node).join("store"))?;
                // A node rejoins faster than a health check times out, so an immediate start would hide the fault.
                site.until_seen_down(node).await;
                site.start_node(node)?;
                return Ok(Some(format!("the store of node {node} was removed")));
            }
            Kind::CertRotated => {
                config::certify(&site.folder, node, Validity::Good)?;
                self.proof = Proof::Ends(node, site.node(node)?.pid());
                site.node(node)?.signal("TERM")?;
            }
            Kind::CertExpired => {
                site.kill_node(node)?;
                config::certify(&site.folder, node, Validity::Over)?;
                site.start_node(node)?;
                self.undo = Undo::Certify(node);
                return Ok(Some(format!("node {node} was started with an expired certificate")));
            }
            Kind::EventStorm => {}
        }
        Ok(None)
    }

    /// A counter that starts at 0 and proves the fault's effect.
    fn counts(&mut self, description: &'static str) -> Arc<AtomicU64> {
        let count = Arc::new(AtomicU64::new(0));
        self.proof = Proof::Counts(count.clone(), description);
        count
    }

    fn rules(&mut self, site: &Site, which: Vec<Match>, action: &Action) -> Result<(), LiveError> {
        let network = network(site)?;
        let added: Vec<_> = which.into_iter().map(|which| network.add(which, action.clone())).collect();
        if let Some((_, hits)) = added.first() {
            self.proof = Proof::Counts(hits.clone(), "frames met the switch's rule so far");
        }
        self.undo = Undo::Rules(added.into_iter().map(|(rule, _)| rule).collect());
        Ok(())
    }

    fn limit(&mut self, site: &mut Site, node: u32, description: &'static str) -> Result<Option<String>, LiveError> {
        let pid = site.node(node)?.pid();
        let Some((pid, value)) = pid.and_then(|pid| Some((pid, tight_limit(pid, description)?))) else {
            return Err(LiveError::Unavailable("limiting a node that is down"));
        };
        shell::run(&format!("prlimit --pid {pid} --{description}={value}:"))?;
        let turned_away = self.counts("connections were rejected so far");
        if description != "nofile" {
            self.proof = Proof::Ends(node, Some(pid));
        }
        // New connections need some of the limited resource.
        let crowd = site.addresses.pair.sip.get(node as usize - 1);
        let crowd = crowd.map(|address| tokio::spawn(hostile::crowd(*address, turned_away)));
        self.undo = Undo::Limit(node, description, crowd);
        Ok(None)
    }

    fn cut_power(&mut self, site: &mut Site) -> Result<Option<String>, LiveError> {
        let mut output_text = Vec::new();
        for node in self.nodes.clone() {
            output_text.push(site.kill_node(node)?);
        }
        let mut kept = Vec::new();
        for node in &self.nodes {
            kept.push((*node, disk(site, *node)?.freeze_platter()?));
        }
        self.undo = Undo::Restore(kept);
        Ok(Some(format!("killed ({}), and only what was synced is kept", output_text.join(", "))))
    }

    async fn damage(&mut self, site: &mut Site, node: u32, rng: &mut Rng) -> Result<String, LiveError> {
        site.kill_node(node)?;
        let output_text = damage::damage(&config::data_dir(&site.folder, node), self.kind, rng)?;
        // A flipped bit may be in unused data. So that observers notice the fault, the node stays down for a while.
        tokio::time::sleep(AWAY).await;
        site.start_node(node)?;
        Ok(output_text)
    }

    fn look(&mut self, site: &Site) {
        if !self.has_bitten
            && let Some(proof) = self.proof.sees(site)
        {
            self.bit(site, proof);
        }
    }

    /// Called often while the fault is in progress.
    pub async fn poll_fault(&mut self, site: &mut Site) -> Result<(), LiveError> {
        self.look(site);
        if let Some(replacement) = &mut self.replacement
            && let Some(proof) = replacement.go_on(site)?
        {
            self.bit(site, proof);
        }
        if self.kind == Kind::EventStorm {
            self.storm.go_on(site).await;
            self.bit(site, format!("{} calls rang so far", self.storm.calls));
        }
        let now_us = site.recorder.now_us();
        if self.kind == Kind::Restarts && now_us >= self.next_kill_us && now_us + 600_000 < self.ends_us {
            let node = self.nodes[0];
            let is_up = site.node(node)?.pid().is_some();
            match is_up {
                true => drop(site.kill_node(node)?),
                false => site.start_node(node)?,
            }
            self.next_kill_us = now_us + if is_up { 200_000 } else { 900_000 };
        }
        Ok(())
    }

    /// Whether the fault must end now. A planned stop may take longer.
    pub fn is_over(&self, now_us: u64) -> bool {
        if let Some(replacement) = &self.replacement {
            return replacement.is_over();
        }
        let is_stopping = !self.has_bitten && matches!(self.proof, Proof::Ends(..));
        now_us >= self.ends_us + if is_stopping { PLANNED_STOP_MAX_US } else { 0 }
    }

    /// Whether a voter is being replaced and the pair is not ready for the next one.
    pub fn is_replacing(&self) -> bool {
        self.replacement.as_ref().is_some_and(|replacement| !replacement.is_ready())
    }

    /// Removes the fault.
    pub async fn heal(&mut self, site: &mut Site) -> Result<(), LiveError> {
        // Its last effects may not have been read yet.
        site.read_pbx_history().await;
        self.look(site);
        self.storm.end_all_but(site, 0).await;
        std::mem::take(&mut self.undo).carry_out(site).await?;
        if let Some(replacement) = self.replacement.as_ref().filter(|replacement| !replacement.is_ready()) {
            // Without an end in the history, this breaks I15.
            eprintln!("chaos: node {} is not ready: {}", self.nodes[0], replacement.why_not_ready(site));
            return Ok(());
        }
        let (fault, name, nodes) = (self.fault, self.kind, self.nodes.clone());
        site.recorder.add(EntryKind::Fault { fault, name, nodes, change: FaultChange::Healed });
        Ok(())
    }
}
