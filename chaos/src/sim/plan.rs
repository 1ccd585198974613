//! The plan that a seed defines: how the environment behaves, and which faults occur when.

use std::fmt;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

use super::net::{Conditions, LineSpeed};
pub use super::pbx::{Defect, RestartNotice};
use super::random::Random;

/// A kind of simulated environment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub enum Profile {
    /// All kinds of faults, mixed.
    #[default]
    Mixed,
    /// Old packets held back and released late, pauses, a slow PBX. Shows whether fencing is missing.
    Fence,
    /// Truncated logs and lost stores, just before they matter.
    Stores,
    /// Messages to a node are late by most of a lease, but never by more. Shows whether nodes are fenced too early.
    Lease,
    /// As `mixed`, and users sign out and in again all the time.
    Churn,
    /// The links of a node are refused, go silent or flap. Shows whether its sessions are handed over.
    Links,
    /// The quorum is lost for many seconds, and the nodes serve alone.
    Alone,
    /// Slow disks, alone or during the faults of `mixed`. Shows whether leases and elections wait for a disk.
    Disks,
    /// People also call between Lync and the phone system. Shows whether their calls outlast a node.
    Trunk,
    /// Stores go back in time, or a replaced machine returns. Shows whether the other voters notice it.
    Reverts,
    /// The witness is far away or has a narrow line, and users are mostly idle. Shows whether a loss is survived.
    Lines,
    /// Many phones at a PBX with a limit of requests a second, which also restarts. Shows whether calls are hidden.
    Capacity,
    /// One of the PBX's two servers closes, hangs or flaps. Shows whether its phones are followed at the other one.
    Servers,
    /// One of the two servers answers, but refuses its phones or reports them as out of service.
    Unserved,
    /// People use the phone page during the faults of several other profiles, and their browsers repeat commands.
    Pages,
}

impl Profile {
    pub(crate) const ALL: [Self; 15] = [
        Self::Mixed,
        Self::Fence,
        Self::Stores,
        Self::Lease,
        Self::Churn,
        Self::Links,
        Self::Alone,
        Self::Disks,
        Self::Trunk,
        Self::Reverts,
        Self::Lines,
        Self::Capacity,
        Self::Servers,
        Self::Unserved,
        Self::Pages,
    ];

    /// The name on the command line.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Mixed => "mixed",
            Self::Fence => "fence",
            Self::Stores => "stores",
            Self::Lease => "lease",
            Self::Churn => "churn",
            Self::Links => "links",
            Self::Alone => "alone",
            Self::Disks => "disks",
            Self::Trunk => "trunk",
            Self::Reverts => "reverts",
            Self::Lines => "lines",
            Self::Capacity => "capacity",
            Self::Servers => "servers",
            Self::Unserved => "unserved",
            Self::Pages => "pages",
        }
    }
}

/// One fault. If it can be undone, that happens after `lasts_ms`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fault {
    /// The process is killed.
    Kill { node: u64 },
    /// The machine loses power. Its disk loses everything that was not synced.
    PowerCut { node: u64 },
    /// Every machine loses power at once.
    Blackout,
    /// The process is paused and does not notice it.
    Pause { node: u64 },
    /// Packets from one node to the other are lost.
    CutOneWay { from: u64, to: u64 },
    /// Packets between a node and the others are lost.
    Isolate { node: u64 },
    /// Large packets between a node and the others are lost, in the named directions.
    LargeLost { node: u64, outward: bool, inward: bool },
    /// No sync of this node ends.
    HungDisk { node: u64 },
    /// Packets from one node to the other are held back, and arrive when the fault ends.
    Hold { from: u64, to: u64 },
    /// The disk reports syncs that it has not done. Then the power fails.
    LyingDisk { node: u64 },
    /// Each sync takes this much longer, on `only` this node or on all.
    SlowDisks { only: Option<u64>, sync_ms: u64 },
    /// The disk is lost.
    LostDisk { node: u64 },
    /// The disk is copied. When the fault ends, the machine restarts from that copy.
    Reverted { node: u64 },
    /// Both other machines restart from an earlier copy of their disks, as in `Reverted`. If this one `is_off` then,
    /// they continue without its entries.
    OthersReverted { node: u64, is_off: bool },
    /// Another machine takes its place. Later the old one is switched on again.
    ReplacedReturns { node: u64 },
    /// Packets from the data node that leads at that time to the other one are held back until the fault ends.
    HoldLeader,
    /// The leader hands its leadership and its sessions over to a data node, as before maintenance.
    Switchover,
    /// The leader hands only its leadership over.
    LeaderMoves,
    /// A large import is stored as this many records.
    Import { records: u64 },
    /// The log is cut to a snapshot.
    CutLog { node: u64 },
    /// The PBX closes the node's link and refuses new ones.
    LinkLost { node: u64 },
    /// Packets between the node and the PBX are lost.
    LinkSilent { node: u64 },
    /// The PBX repeatedly closes the node's link and refuses new ones.
    LinkFlaps { node: u64 },
    /// The PBX closes and refuses the links of this node and of the other one in turn.
    LinksFlapInTurn { node: u64 },
    /// One server of the PBX closes and refuses the links of `only` this node, or of both.
    ServerCloses { server: u64, only: Option<u64> },
    /// Packets are lost between one server of the PBX and `only` this node, or both.
    ServerSilent { server: u64, only: Option<u64> },
    /// One server of the PBX keeps its links, but does not serve phones.
    ServerDoesNotServe { server: u64, defect: Defect },
    /// The PBX serves only this many requests a second, for both nodes together.
    PbxLimit { requests_per_s: u32 },
    /// The switch behind the PBX's CTI server restarts, and loses all monitors. Calls and links remain.
    PbxRestart { notice: RestartNotice },
}

impl Fault {
    /// The node that must be restarted.
    pub(crate) fn stops(self) -> Option<u64> {
        match self {
            Self::Kill { node } | Self::PowerCut { node } | Self::LyingDisk { node } | Self::LostDisk { node } => {
                Some(node)
            }
            _ => None,
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Kill { node } => write!(f, "node {node} is killed"),
            Self::PowerCut { node } => write!(f, "node {node} loses power"),
            Self::Blackout => write!(f, "all nodes lose power"),
            Self::Pause { node } => write!(f, "node {node} stands still"),
            Self::CutOneWay { from, to } => write!(f, "nothing passes from node {from} to node {to}"),
            Self::Isolate { node } => write!(f, "node {node} is cut off"),
            Self::LargeLost { node, outward: false, .. } => write!(f, "large packets to node {node} are lost"),
            Self::LargeLost { node, inward: false, .. } => write!(f, "large packets from node {node} are lost"),
            Self::LargeLost { node, .. } => write!(f, "large packets from and to node {node} are lost"),
            Self::HungDisk { node } => write!(f, "the disk of node {node} hangs"),
            Self::Hold { from, to } => write!(f, "packets from node {from} to node {to} are held back"),
            Self::LyingDisk { node } => write!(f, "node {node}'s disk lies, then its power goes"),
            Self::SlowDisks { only: None, sync_ms } => write!(f, "every sync takes {sync_ms} ms longer"),
            Self::SlowDisks { only: Some(node), sync_ms } => write!(f, "node {node}'s syncs take {sync_ms} ms longer"),
            Self::LostDisk { node } => write!(f, "node {node} loses its disk"),
            Self::Reverted { node } => write!(f, "node {node} is reverted"),
            Self::OthersReverted { node, is_off: false } => write!(f, "all but node {node} are reverted"),
            Self::OthersReverted { node, .. } => write!(f, "all but node {node} are reverted, while that is off"),
            Self::ReplacedReturns { node } => write!(f, "node {node} is replaced, and returns"),
            Self::HoldLeader => write!(f, "packets from the leader to the other data node are held back"),
            Self::Switchover => write!(f, "a planned switchover"),
            Self::Import { records } => write!(f, "an import of {records} records"),
            Self::CutLog { node } => write!(f, "node {node} cuts its log"),
            Self::LinkLost { node } => write!(f, "node {node} loses its link to the PBX"),
            Self::LinkSilent { node } => write!(f, "the link of node {node} goes silent"),
            Self::LinkFlaps { node } => write!(f, "the link of node {node} flaps"),
            Self::LinksFlapInTurn { node } => {
                write!(f, "the links of both nodes fail in turn, first that of node {node}")
            }
            Self::ServerCloses { server, only } => write!(f, "server {server} closes for nodes {:?}", nodes(*only)),
            Self::ServerDoesNotServe { server, defect } => write!(f, "server {server} does not serve: {defect:?}"),
            Self::ServerSilent { server, only } => write!(f, "server {server} is silent for nodes {:?}", nodes(*only)),
            Self::PbxLimit { requests_per_s } => write!(f, "the PBX serves {requests_per_s} requests a second"),
            Self::PbxRestart { notice } => write!(f, "the PBX restarts ({notice:?})"),
            Self::LeaderMoves => write!(f, "the leadership moves"),
        }
    }
}

/// A fault, its start and its duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Planned {
    pub at_ms: u64,
    pub lasts_ms: u64,
    pub fault: Fault,
}

/// Everything that a seed determines before the run starts.
#[derive(Clone, Debug)]
pub struct Plan {
    pub seed: u64,
    /// In a run of [`Profile::Pages`], the profile whose faults it has.
    pub profile: Profile,
    pub conditions: Conditions,
    /// The lines between machines at different sites.
    pub lines: Vec<((u64, u64), LineSpeed)>,
    pub are_users_idle: bool,
    pub faults: Vec<Planned>,
    /// Faults start before this time. At this time all are repaired.
    pub faults_until_ms: u64,
    pub lan_timers: bool,
    pub keys: u64,
    /// Maximum pause between two operations of one writer.
    pub pace_ms: u64,
    /// How long the PBX takes for a service.
    pub pbx_ms: std::ops::Range<u64>,
    /// People with Lync.
    pub users: u64,
    /// People with the phone page. Their phones follow those of the `users`.
    pub pages: u64,
    /// How many of a thousand actions of a user are sign-outs.
    pub leaves_permille: u64,
    /// Maximum delay between a front end and a node.
    pub front_us: u64,
    /// Maximum delay of a disk write.
    pub disk_us: u64,
}

pub(crate) const DATA: [u64; 2] = [1, 2];
pub(crate) const ALL: [u64; 3] = [1, 2, 3];
/// The servers of the PBX. Most profiles use only the first one.
pub(crate) const SERVERS: [u64; 2] = [1, 2];

/// Returns `only` this data node, or both.
pub(super) fn nodes(only: Option<u64>) -> Vec<u64> {
    only.map_or(DATA.to_vec(), |node| vec![node])
}

impl Plan {
    pub(super) fn has_standby_monitors(&self) -> bool {
        match self.profile {
            Profile::Capacity => self.seed % 5 < 2,
            Profile::Servers | Profile::Unserved => self.seed % 2 == 1,
            // The other profiles' faults begin before a standby has its monitors.
            _ => false,
        }
    }

    pub fn of(seed: u64, profile: Profile) -> Self {
        if profile == Profile::Lease {
            return Self::within_a_lease(seed);
        }
        let mut random = Random::new(match profile {
            Profile::Alone if seed.is_multiple_of(6) => return Self::without_commits(seed),
            Profile::Alone => return Self::without_a_quorum(seed),
            Profile::Disks => return Self::on_slow_disks(seed),
            Profile::Trunk => return Self::with_trunk_calls(seed),
            Profile::Reverts => return Self::with_a_revert(seed),
            Profile::Lines => return Self::between_sites(seed),
            Profile::Capacity => return Self::at_a_limited_pbx(seed),
            Profile::Servers => return Self::with_two_servers(seed),
            Profile::Unserved => return Self::with_a_server_that_does_not_serve(seed),
            Profile::Pages => return Self::with_pages(seed),
            Profile::Links => return Self::without_a_link(seed),
            Profile::Mixed | Profile::Lease => seed,
            Profile::Fence => seed ^ 0xfe_4ce,
            Profile::Stores => seed ^ 0x57_04e5,
            Profile::Churn => seed ^ 0xc4_1234,
        });
        let is_fence = profile == Profile::Fence;
        let far = random.within(1..30) * 100;
        let conditions = Conditions {
            delay_us: 100..100 + far,
            late_permille: if random.one_in(2) { random.within(1..40) } else { 0 },
            late_us: 5_000..5_000 + random.within(5..400) * 1_000,
            lost_permille: if random.one_in(3) { random.within(1..30) } else { 0 },
            twice_permille: if random.one_in(2) { random.within(1..60) } else { 0 },
        };
        let faults_until_ms = random.within(3_000..5_000);
        let count = if is_fence { random.within(2..5) } else { random.within(1..7) };
        let mut faults: Vec<Planned> = match profile {
            Profile::Stores => around_a_store(&mut random),
            _ => (0..count).map(|_| planned(&mut random, is_fence, faults_until_ms)).collect(),
        };
        faults.sort_by_key(|planned| planned.at_ms);
        // Three voters do not survive the loss of two stores.
        let mut is_first = true;
        let loses_store = |fault| matches!(fault, Fault::LyingDisk { .. } | Fault::LostDisk { .. });
        faults.retain(|planned| !loses_store(planned.fault) || std::mem::replace(&mut is_first, false));
        Self {
            seed,
            profile,
            conditions,
            lines: Vec::new(),
            are_users_idle: false,
            faults,
            faults_until_ms,
            lan_timers: random.one_in(2),
            keys: random.within(2..6),
            pace_ms: random.within(10..60),
            pbx_ms: if is_fence || random.one_in(4) { 1..random.within(50..600) } else { 1..random.within(3..40) },
            users: random.within(2..5),
            pages: 0,
            leaves_permille: if profile == Profile::Churn { 200 } else { 0 },
            front_us: if random.one_in(2) { random.within(1_000..20_000) } else { random.within(1..1_000) },
            disk_us: if random.one_in(2) { random.within(200..8_000) } else { 0 },
        }
    }
}

/// For [`Profile::Lease`]: time from the start of one silence to the next, length of a silence, and when the other
/// node then takes the leadership.
///
/// The silenced node may act the whole time. If it were fenced too early, its successor would act for long enough
/// to be noticed. Only a follower can be fenced, so the leadership changes each time.
const SILENCE_EVERY_MS: u64 = 480;
const SILENCE_MS: std::ops::Range<u64> = 215..275;
const SWITCHOVER_AFTER_MS: u64 = 340;

impl Plan {
    /// Users without pauses, a PBX that answers at once, and a suitable network: a response can leave before a
    /// silence, while the commit of its record arrives after it.
    fn within_a_lease(seed: u64) -> Self {
        let mut random = Random::new(seed ^ 0x1ea5e);
        let faults_until_ms = 5_000;
        let mut faults = Vec::new();
        let mut at_ms = random.within(500..900);
        while at_ms + SILENCE_EVERY_MS < faults_until_ms {
            faults.push(Planned { at_ms, lasts_ms: random.within(SILENCE_MS), fault: Fault::HoldLeader });
            faults.push(Planned { at_ms: at_ms + SWITCHOVER_AFTER_MS, lasts_ms: 10, fault: Fault::LeaderMoves });
            at_ms += SILENCE_EVERY_MS + random.within(0..60);
        }
        let conditions =
            Conditions { delay_us: 1_000..9_000, late_permille: 0, late_us: 1..2, lost_permille: 0, twice_permille: 0 };
        Self {
            seed,
            profile: Profile::Lease,
            conditions,
            lines: Vec::new(),
            are_users_idle: false,
            faults,
            faults_until_ms,
            lan_timers: false,
            keys: 2,
            pace_ms: 10,
            pbx_ms: 1..4,
            users: 4,
            pages: 0,
            leaves_permille: 0,
            front_us: 500,
            disk_us: 0,
        }
    }
}

/// One of two cases. A node's log gets entries that no other node has; they are truncated when it is connected
/// again, and then the node is killed. Or the witness lags, and one of the two data nodes loses its disk; it comes
/// back when the other one is cut off.
fn around_a_store(random: &mut Random) -> Vec<Planned> {
    let node = *random.pick(&DATA);
    let other = 3 - node;
    let from = random.within(500..1_200);
    let is_cut_off = random.one_in(2);
    let lasts = if is_cut_off { random.within(300..900) } else { random.within(100..500) };
    let until = from + lasts;
    let planned = |at_ms, lasts_ms, fault| Planned { at_ms, lasts_ms, fault };
    if is_cut_off {
        return vec![
            planned(from, lasts, Fault::Isolate { node }),
            planned(until + random.within(5..300), random.within(100..400), Fault::Kill { node }),
        ];
    }
    vec![
        planned(from, lasts + random.within(1..30), Fault::Isolate { node: 3 }),
        planned(until - random.within(20..90), random.within(100..200), Fault::LostDisk { node: other }),
        planned(until, random.within(1_500..2_500), Fault::Isolate { node }),
    ]
}

fn planned(random: &mut Random, is_fence: bool, until_ms: u64) -> Planned {
    let node = if random.one_in(5) { 3 } else { *random.pick(&DATA) };
    let other = *random.pick(&ALL.map(|id| if id == node { id % 3 + 1 } else { id }));
    let fault = if is_fence {
        let node = *random.pick(&DATA);
        let other = 3 - node;
        match random.within(0..15) {
            // The leader's messages are late, but by less than a lease: its responses reach a node that may act.
            10.. => Fault::Hold { from: other, to: node },
            0..=3 => Fault::Pause { node },
            4..=5 => Fault::Isolate { node },
            6 => Fault::Hold { from: node, to: other },
            7 => Fault::Hold { from: node, to: 3 },
            8 => Fault::Kill { node },
            _ => Fault::Switchover,
        }
    } else {
        match random.within(0..22) {
            0..=3 => Fault::Kill { node },
            4..=5 => Fault::PowerCut { node },
            6 => Fault::Blackout,
            7..=8 => Fault::Pause { node },
            9..=10 => Fault::CutOneWay { from: node, to: other },
            11..=12 => Fault::Isolate { node },
            13..=14 => Fault::Hold { from: node, to: other },
            15 => Fault::LyingDisk { node },
            16 => Fault::LostDisk { node },
            17..=18 => Fault::Switchover,
            19..=20 => Fault::LinkLost { node: *random.pick(&DATA) },
            _ => Fault::CutLog { node },
        }
    };
    let at_ms = random.within(400..until_ms - 300);
    if is_fence && matches!(fault, Fault::Hold { to, .. } if to != 3) && !random.one_in(4) {
        return Planned { at_ms, lasts_ms: random.within(180..290), fault };
    }
    let lasts_ms = if random.one_in(3) { random.within(10..200) } else { random.within(200..1_800) };
    Planned { at_ms, lasts_ms, fault }
}
