//! The faults of a run and their times. They depend only on the seed, so a run can be repeated.

use crate::fault::Kind;
use crate::random::Rng;

/// The node that a fault hits, determined when the fault starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// The node that acts for most users.
    Owner,
    /// The other data node.
    Standby,
    /// The node that synchronises presence.
    Synchroniser,
    Witness,
    /// The next voter to get another program: first the witness, then the data node that does not
    /// lead, then the leader.
    Next,
    All,
    /// Owner or standby, depending on the seed.
    Any,
    /// No node, only its surroundings.
    NoNode,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// Since the start of the faults.
    pub at_ms: u64,
    pub lasts_ms: u64,
    pub kind: Kind,
    pub target: Target,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    pub steps: Vec<Step>,
    pub length_ms: u64,
}

/// One scenario: its name, its description, and its faults with their targets.
pub struct Scenario {
    pub name: &'static str,
    pub about: &'static str,
    pub faults: &'static [(Kind, Target)],
}

macro_rules! scenarios {
    ($($name:literal, $about:literal, [$(($kind:ident, $target:ident)),+];)+) => {
        pub const SCENARIOS: &[Scenario] = &[$(Scenario {
            name: $name, about: $about, faults: &[$((Kind::$kind, Target::$target)),+],
        },)+];
    };
}

scenarios! {
    "kill", "the owner is killed with -9 and started again", [(Kill, Owner)];
    "pause", "the owner is frozen, twice, for 0.1 to 30 s as far as there is time", [(Pause, Owner), (Pause, Owner)];
    "one-way", "owner and standby cut off from each other, first one way, then the other", [(CutOneWay, Owner), (CutOneWay, Standby)];
    "power-all", "the power of all three nodes is cut", [(PowerCutAll, All)];
    "disk", "the owner's disk is full; later its disk answers EIO", [(NoSpace, Owner), (DiskError, Owner)];
    "intruders", "unauthorised connections to every port, requests that never end, torture messages", [(Intruders, NoNode), (Slowloris, NoNode), (Torture, NoNode)];
    "doors", "unauthorised connections to every port", [(Intruders, NoNode)];
    "slowloris", "requests that never end", [(Slowloris, NoNode)];
    "disk-error", "the owner's disk answers EIO", [(DiskError, Owner)];
    "restarts", "the owner is killed again and again", [(Restarts, Owner)];
    "switchover", "a planned stop every few seconds", [(Switchover, Owner), (Switchover, Owner), (Switchover, Owner)];
    "early-stop", "the standby is restarted, and the owner is stopped while that still starts", [(EarlyStop, Owner)];
    "upgrade", "witness and nodes of the version before (--previous) are upgraded one at a time, the feature level is raised, and the owner is killed", [
        (Upgrade, Next), (Upgrade, Next), (Upgrade, Next), (RaiseLevel, NoNode), (Kill, Owner)];
    "rollback", "an upgrade is interrupted, the owner of the mixed pair is killed, and all go back to the version before", [
        (Upgrade, Next), (UpgradeCut, Next), (Kill, Owner), (RollBack, Next), (RollBack, Next)];
    "partitions", "both ways, one node from all others, the witness", [(CutBoth, Owner), (Isolate, Owner), (CutWitness, Witness)];
    "pbx-cut", "the PBX cannot be reached from the owner", [(CutPbx, Owner)];
    "link-refused", "the PBX closes and refuses the owner's links, later those of the other node", [(LinkRefused, Owner), (LinkRefused, Owner)];
    "link-silent", "all packets between the owner and the PBX are lost, with the default heartbeat", [(LinkSilent, Owner)];
    "link-sign-ins", "many users sign in while the owner has no link; then the other node is restarted without one", [
        (LinkRefused, Owner), (RestartWithoutLink, Owner)];
    "link-flaps", "the owner's links flap; then those of both nodes fail in turn", [(LinkFlaps, Owner), (LinksFlapInTurn, Owner)];
    "name-servers", "the first name server is silent, later both are; each time all links must connect again", [
        (NameServerSilent, NoNode), (NameServersSilent, NoNode)];
    "long-outage", "the PBX freezes for more than 20 s: the verdict must show it", [(PbxFreeze, NoNode)];
    "weather", "packets are delayed, lost, overtaken and doubled", [(Delay, Owner), (Loss, Owner), (Reorder, Owner), (Duplicate, Owner)];
    "old-packets", "the owner's packets are held until another node has taken over", [(HoldOld, Owner), (HoldOld, Owner)];
    "resets", "all TCP connections of a node are reset", [(Reset, Owner), (Reset, Standby)];
    "firewall", "the owner's firewall rejects the other voters with a reset", [(Firewall, Owner)];
    "slow-link", "one node has a slow link", [(SlowLink, Any)];
    "starved", "a node gets a fifth of a processor", [(StarveCpu, Owner)];
    "limits", "no file descriptors left, then no memory", [(NoFiles, Owner), (NoMemory, Owner)];
    "hung-disk", "a disk that hangs, at the owner and at the witness", [(DiskHang, Owner), (DiskHang, Witness)];
    "slow-disk", "fsync takes long", [(DiskSlow, Any)];
    "slow-disks", "every sync on all three machines takes 400 ms longer, later 1 s: no takeover, no exit", [(DisksSlow, All), (DisksCrawl, All)];
    "freezes", "the owner is frozen five times, for up to 3 s, while users ask all the time", [
        (Pause, Owner), (Pause, Owner), (Pause, Owner), (Pause, Owner), (Pause, Owner)];
    "power-one", "the power of the owner is cut", [(PowerCutOne, Owner)];
    "power-two", "the power of owner and witness is cut", [(PowerCutTwo, Owner)];
    "lying-disk", "fsync lies, then the power of all is cut: changes must be lost, and seen to be", [(FsyncLies, All), (PowerCutAll, All)];
    "damage", "a byte of the stopped standby's store is flipped", [(FlipByte, Standby)];
    "truncation", "the log of the stopped standby is cut short", [(Truncate, Standby)];
    "wipe", "the store of one data node is wiped, later that of the other one; each comes back under a new id", [(Wipe, Standby), (Wipe, Owner)];
    "revert", "the store of the witness goes back in time, later that of the standby; each time the pair must survive the next loss", [
        (Revert, Witness), (Kill, Owner), (Revert, Standby), (Kill, Owner)];
    "certificates", "the owner's certificate is rotated, later one has expired", [(CertRotated, Owner), (CertExpired, Owner)];
    "storm", "calls ring and end at idle phones as fast as they can, and the owner is killed meanwhile", [(EventStorm, NoNode), (Kill, Owner)];
    "clocks", "clocks jump and run at other rates", [(ClockJump, Owner), (ClockRate, Any)];
    "wrong-clock", "the standby starts with a clock that is hours or years wrong; it is corrected, and the owner is killed", [(ClockAtStart, Standby), (Kill, Owner)];
    "balancer", "the balancer is frozen, later killed", [(BalancerPause, NoNode), (BalancerKill, NoNode)];
    "pbx", "the PBX answers late, drops answers, answers twice, freezes, restarts", [
        (PbxSlow, NoNode), (PbxDrops, NoNode), (PbxTwice, NoNode), (PbxFreeze, NoNode), (PbxRestart, NoNode)];
    "servers", "one server of the PBX closes its links, and later the other one goes silent", [(ServerCloses, NoNode), (ServerSilent, NoNode)];
    "unlicensed", "one server of the PBX restarts without its licences, and refuses every monitor", [(ServerDoesNotServe, NoNode)];
    "flood", "OPTIONS as fast as four connections take them", [(Flood, NoNode)];
    "slow-reader", "one front end reads slowly, another one only after it has written 10 MB", [(SlowReader, NoNode)];
    "phone-page", "six people dial on the phone page, behind the example HAProxy; the owner is killed, frozen and stopped", [
        (Kill, Owner), (Pause, Owner), (Switchover, Owner)];
    "watched-phones", "over 1,000 calls at watched phones, with call lists, webhooks and Teams; the owner is killed and frozen, three times each", [
        (Kill, Owner), (Pause, Owner), (Kill, Owner), (Pause, Owner), (Kill, Owner), (Pause, Owner)];
    "asterisk", "twenty calls on a real Asterisk, some held, some ringing; the owner is killed, frozen, switched over and cut off from it", [
        (Kill, Owner), (Pause, Owner), (Switchover, Owner), (CutPbx, Owner)];
    "presence", "fifty people change their status in the contact centre and in Lync; the node that synchronises them, both systems, the connections and the owner fail", [
        (Kill, Synchroniser), (CentreSwitchover, NoNode), (Pause, Synchroniser), (PoolCut, NoNode), (HoldOld, Synchroniser),
        (PoolRestart, NoNode), (PoolLoss, NoNode),
        // The node that synchronises may own no session.
        (Kill, Owner)];
    "trunk", "twelve calls between Lync and the phone system, some of them ringing; their nodes are killed, frozen, drained and restarted", [
        (Kill, Owner), (Restarts, Owner), (Pause, Owner), (PlannedRestart, Owner)];
    "trunk-upgrade", "calls as in trunk, while the voters are upgraded from --previous; then the nodes go back", [
        (Upgrade, Next), (Upgrade, Next), (Upgrade, Next), (RollBack, Next), (RollBack, Next), (RollBack, Next)];
    "presence-upgrade", "people as in presence, while the voters are upgraded from --previous; then the nodes go back", [
        (Upgrade, Next), (Upgrade, Next), (Upgrade, Next), (RollBack, Next), (RollBack, Next), (RollBack, Next)];
    "last-node", "the witness and the owner are killed; the other node serves alone", [(VotersLost, Owner)];
    "two-machines", "the owner of a pair without a witness is killed; the other node serves alone", [(VotersLost, Owner)];
    "cut-off", "the owner is cut off from the other voters; it is alone, and must get no users", [(CutFromVoters, Owner)];
    "both-alone", "all voters are cut off from each other; both nodes are alone, and one must get all users", [(CutFromVoters, All)];
    "large-packets", "packets over 1,400 bytes between the owner and the other voters are lost", [(LargeLost, Owner)];
    "large-one-way", "as large-packets, but only those that one node sends", [(LargeLostOneWay, Any)];
    "two-hung-disk", "the disk of one node of a pair without a witness hangs; the other node serves alone", [(NeededDiskHangs, Any)];
    "address", "Lync users, Chromium and a trunk with a real Asterisk at the pair's own address; its node loses its cable, is killed and is frozen", [
        (Isolate, Owner), (Kill, Owner), (Pause, Owner)];
    "address-upgrade", "as address, with the trunk at both nodes; all are drained and upgraded from --previous, and the owner is restarted", [
        (Upgrade, Next), (Upgrade, Next), (Upgrade, Next), (PlannedRestart, Owner)];
    "address-vrrp", "as address, but only VRRP is cut, so both nodes have the address", [(CutVrrp, NoNode)];
    "address-last-node", "the witness and the node with the address are killed; the other node takes it, and serves alone", [(VotersLost, Owner)];
    "address-cut-off", "the node with the address is cut off from the other voters; it is alone, and must lose its users", [(CutFromVoters, Owner)];
    "address-standby", "the standby has a closed port, a full disk, and a renamed interface; if the verdict still promises to survive a loss, the owner is killed", [
        (PortClosed, Standby), (NoSpace, Standby), (InterfaceRenamed, Standby)];
    "mixed", "six faults of any kind, drawn from the seed", [(Kill, Any)];
}

/// The faults from which `mixed` chooses.
const MIXED: &[(Kind, Target)] = &[
    (Kind::Kill, Target::Any),
    (Kind::Pause, Target::Any),
    (Kind::Isolate, Target::Any),
    (Kind::CutBoth, Target::Owner),
    (Kind::CutOneWay, Target::Any),
    (Kind::CutPbx, Target::Any),
    (Kind::CutWitness, Target::Witness),
    (Kind::Delay, Target::Any),
    (Kind::Loss, Target::Any),
    (Kind::HoldOld, Target::Owner),
    (Kind::Reset, Target::Any),
    (Kind::Switchover, Target::Any),
    (Kind::PbxSlow, Target::NoNode),
    (Kind::PbxTwice, Target::NoNode),
    (Kind::PbxRestart, Target::NoNode),
];
const MIXED_COUNT: usize = 6;
/// Minimum and maximum pause of a process: from a storm of page faults to a virtual machine that is migrated.
const PAUSE_MS: (u64, u64) = (100, 30_000);

/// Several scenarios in a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Profile {
    /// Six scenarios, for every change.
    Ci,
    /// Every scenario. Upgrades are included only with `--previous`.
    All,
}

impl Profile {
    pub(crate) fn scenarios(self, has_previous: bool) -> Vec<&'static Scenario> {
        match self {
            Self::Ci => SCENARIOS[..6].iter().collect(),
            // A lying disk must be detected, so this scenario is never green.
            Self::All => SCENARIOS
                .iter()
                .filter(|scenario| scenario.name != "lying-disk" && (has_previous || !scenario.needs_previous()))
                .collect(),
        }
    }
}

impl Scenario {
    /// Whether it starts with the previous version, which `--previous` must name.
    pub(crate) fn needs_previous(&self) -> bool {
        self.faults.iter().any(|(kind, _)| kind.replaces_program())
    }

    /// Whether its links have the default heartbeat, for which the times of a handover hold.
    pub(crate) fn tests_handover(&self) -> bool {
        self.faults.iter().any(|(kind, _)| kind.tests_handover())
    }

    /// The least time for its faults. Each lasts 45 % of its share or more, and must outlast the time within which
    /// users are served again.
    pub(crate) fn length_min_ms(&self) -> u64 {
        let share_ms = |(kind, _): &(Kind, Target)| match kind {
            Kind::LinkSilent | Kind::ServerSilent => 36_000,
            kind if kind.leaves_a_node_alone() => 36_000,
            Kind::PbxFreeze if self.name == "long-outage" => 52_000,
            Kind::NameServerSilent => 30_000,
            Kind::Revert => 10_000,
            Kind::DisksSlow => 20_000,
            // Commands that are under way can fail after 15 s, and the next ones take 9 s.
            Kind::DisksCrawl => 64_000,
            Kind::Pause if self.name == "freezes" => 5_000,
            Kind::LinksFlapInTurn | Kind::SlowReader | Kind::PortClosed => 24_000,
            Kind::CutVrrp => 16_000,
            Kind::Pause if self.has_address() => 7_000,
            Kind::Pause if self.has_page() => 12_000,
            kind if kind.tests_handover() => 16_000,
            _ => 0,
        };
        self.faults.iter().map(share_ms).max().unwrap_or(0) * self.faults.len() as u64
    }

    /// Whether the nodes find the PBX by its names.
    pub(crate) fn has_names(&self) -> bool {
        self.faults.iter().any(|(kind, _)| kind.silences_names())
    }

    /// Whether the users without a task sign out and in again.
    pub(crate) fn has_sign_ins(&self) -> bool {
        self.name == "link-sign-ins"
    }

    /// Whether a node without a quorum serves alone.
    pub(crate) fn serves_alone(&self) -> bool {
        self.faults.iter().any(|(kind, _)| kind.leaves_a_node_alone())
    }

    /// Whether the pair has an address of its own, and no balancer. A real Asterisk and a real browser then use it.
    pub(crate) fn has_address(&self) -> bool {
        self.name.starts_with("address")
    }

    /// Whether the owner is killed at the end of each fault during which the verdict keeps its promise.
    pub(crate) fn tests_promise(&self) -> bool {
        self.name == "address-standby"
    }

    pub(crate) fn has_witness(&self) -> bool {
        !matches!(self.name, "two-machines" | "two-hung-disk")
    }

    /// Whether the pair also serves a branch office with an Asterisk.
    pub(crate) fn has_branch(&self) -> bool {
        self.name == "asterisk"
    }

    /// Whether the pair also synchronises presence, with a contact centre and a Lync pool.
    pub(crate) fn has_presence(&self) -> bool {
        matches!(self.name, "presence" | "presence-upgrade")
    }

    /// Whether people also use the phone page.
    pub(crate) fn has_page(&self) -> bool {
        self.name == "phone-page" || self.has_address() || self.has_watches()
    }

    /// Whether the pair watches all phones, and reports their calls to a webhook receiver and to Teams.
    pub(super) fn has_watches(&self) -> bool {
        self.name == "watched-phones"
    }

    /// Whether the pair also has a trunk between a Mediation Server and a phone system.
    pub(crate) fn has_trunk(&self) -> bool {
        matches!(self.name, "trunk" | "trunk-upgrade") || self.has_address()
    }

    /// Whether the trunk's peers have only the pair's address. A planned move can then lose an INVITE that is on its way,
    /// so the guide gives them the addresses of both nodes.
    pub(crate) fn has_one_trunk_address(&self) -> bool {
        self.has_address() && !self.needs_previous()
    }
}

pub fn scenario(name: &str) -> Option<&'static Scenario> {
    SCENARIOS.iter().find(|scenario| scenario.name == name)
}

impl Plan {
    /// The faults one after the other. After each there is time for the takeover.
    pub(crate) fn draw(scenario: &Scenario, seed: u64, length_ms: u64) -> Self {
        let mut rng = Rng::new(seed);
        let drawn: Vec<(Kind, Target)> = match scenario.name {
            "mixed" => (0..MIXED_COUNT).filter_map(|_| rng.pick(MIXED).copied()).collect(),
            _ => scenario.faults.to_vec(),
        };
        let share_ms = length_ms / drawn.len().max(1) as u64;
        let step = |(n, (kind, target)): (usize, (Kind, Target))| {
            let lasts_ms = match kind {
                Kind::FsyncLies => length_ms,
                // The node must be back before the other one is killed.
                Kind::Pause if scenario.has_watches() => share_ms * 30 / 100,
                Kind::Pause if scenario.has_address() => share_ms * 55 / 100,
                Kind::Pause if scenario.has_page() => share_ms * 80 / 100,
                Kind::Pause => rng.between(PAUSE_MS.0, PAUSE_MS.1.min(share_ms * 60 / 100)),
                Kind::Reset | Kind::Switchover | Kind::EarlyStop | Kind::CertRotated => 200,
                _ => (share_ms * rng.between(45, 60) / 100).max(500),
            };
            let at_ms = n as u64 * share_ms + rng.between(0, share_ms / 10);
            let target = match (target, rng.percent(50)) {
                (Target::Any, true) => Target::Owner,
                (Target::Any, false) => Target::Standby,
                (target, _) => target,
            };
            Step { at_ms, lasts_ms, kind, target }
        };
        Self { steps: drawn.into_iter().enumerate().map(step).collect(), length_ms }
    }

    pub(crate) fn has(&self, kinds: &[Kind]) -> bool {
        self.steps.iter().any(|step| kinds.contains(&step.kind))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_seed_makes_one_plan_and_another_seed_another() {
        let mixed = scenario("mixed").expect("there");
        assert_eq!(Plan::draw(mixed, 7, 30_000), Plan::draw(mixed, 7, 30_000));
        assert_ne!(Plan::draw(mixed, 7, 30_000), Plan::draw(mixed, 8, 30_000));
    }

    #[test]
    fn every_fault_ends_before_the_run_does_and_one_at_a_time() {
        for scenario in SCENARIOS.iter().filter(|scenario| scenario.name != "lying-disk") {
            let plan = Plan::draw(scenario, 3, 12_000);
            for pair in plan.steps.windows(2) {
                assert!(pair[0].at_ms + pair[0].lasts_ms < pair[1].at_ms, "{}: {pair:?}", scenario.name);
            }
            assert!(plan.steps.iter().all(|step| step.at_ms + step.lasts_ms < 12_000), "{}", scenario.name);
            assert!(plan.steps.iter().all(|step| step.target != Target::Any), "{}", scenario.name);
        }
    }

    #[test]
    fn every_kind_of_fault_has_a_scenario_and_ci_has_six() {
        let named: Vec<Kind> = SCENARIOS.iter().flat_map(|scenario| scenario.faults).map(|(kind, _)| *kind).collect();
        let missing: Vec<&Kind> = Kind::ALL.iter().filter(|kind| !named.contains(kind)).collect();
        assert_eq!(missing, Vec::<&Kind>::new());
        let ci: Vec<&str> = Profile::Ci.scenarios(false).iter().map(|scenario| scenario.name).collect();
        assert_eq!(ci, ["kill", "pause", "one-way", "power-all", "disk", "intruders"]);
    }
}
