//! The kinds of faults, and the longest interruption that each may cause.

use serde::{Deserialize, Serialize};

macro_rules! faults {
    ($($(#[$doc:meta])* $name:ident = $text:literal,)+) => {
        /// One kind of fault.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(rename_all = "snake_case")]
        pub enum Kind { $($(#[$doc])* $name,)+ }

        impl Kind {
            pub const ALL: &[Self] = &[$(Self::$name,)+];

            /// Name for display.
            pub fn text(self) -> &'static str {
                match self { $(Self::$name => $text,)+ }
            }
        }
    };
}

faults! {
    Kill = "kill -9",
    Pause = "frozen process (SIGSTOP)",
    Restarts = "restart storm",
    Switchover = "planned stop (SIGTERM)",
    EarlyStop = "planned stop while the other node starts",
    PlannedRestart = "node drained and restarted",
    Upgrade = "voter upgraded",
    UpgradeCut = "voter killed in the middle of its upgrade",
    RollBack = "voter rolled back to the version before",
    RaiseLevel = "feature level raised",
    CutBoth = "voters cut off from each other, both ways",
    CutOneWay = "voters cut off from each other, one way",
    Isolate = "node cut off from everything",
    CutWitness = "witness cut off",
    VotersLost = "all voters but one node killed",
    CutFromVoters = "cut off from the other voters only",
    CutVrrp = "only VRRP cut between the nodes",
    CutPbx = "PBX cut off from one node",
    LinkRefused = "PBX closes and refuses one node's links",
    LinkSilent = "one node's links go silent",
    LinkFlaps = "one node's links flap",
    LinksFlapInTurn = "both nodes' links fail in turn",
    RestartWithoutLink = "node restarted while its links are refused",
    ServerCloses = "one server of the PBX closes and refuses its links",
    ServerSilent = "one server of the PBX goes silent",
    ServerDoesNotServe = "one server of the PBX answers, but does not serve its phones",
    NameServerSilent = "first name server silent, links closed",
    NameServersSilent = "all name servers silent, links closed",
    Delay = "packets delayed",
    Loss = "packets lost",
    LargeLost = "large packets between voters lost",
    LargeLostOneWay = "large packets to the other voters lost",
    Reorder = "packets reordered",
    Duplicate = "packets doubled",
    HoldOld = "old packets held and released late",
    Reset = "TCP connections reset",
    Firewall = "a node's firewall rejects the other voters",
    PortClosed = "a node's firewall rejects its users",
    InterfaceRenamed = "network interface lost, and back under another name",
    SlowLink = "slow link",
    StarveCpu = "CPU starvation",
    NoFiles = "no file descriptors left",
    NoMemory = "no memory left",
    NoSpace = "disk full",
    DiskError = "disk answers EIO",
    DiskHang = "disk hangs",
    NeededDiskHangs = "disk of one of two voters hangs",
    DiskSlow = "fsync slow",
    DisksSlow = "every sync takes 400 ms longer",
    DisksCrawl = "every sync takes 1 s longer",
    FsyncLies = "fsync lies",
    PowerCutOne = "power cut of one node",
    PowerCutTwo = "power cut of two nodes",
    PowerCutAll = "power cut of all nodes",
    FlipByte = "byte flipped in a stopped node's store",
    Truncate = "file of a stopped node's store truncated",
    ClockJump = "clock jumps",
    ClockRate = "clock runs at another rate",
    ClockAtStart = "started with a wrong clock",
    BalancerKill = "balancer killed",
    BalancerPause = "balancer frozen",
    Wipe = "store wiped",
    Revert = "store reverted to an earlier copy",
    CertRotated = "certificate of a node rotated",
    CertExpired = "certificate of a node expired",
    EventStorm = "storm of calls at idle phones",
    PbxSlow = "PBX answers late",
    PbxDrops = "PBX drops answers",
    PbxTwice = "PBX answers twice",
    PbxRestart = "PBX restarts",
    PbxFreeze = "PBX freezes",
    CentreSwitchover = "contact centre switches over",
    PoolRestart = "Lync pool restarts",
    PoolLoss = "Lync pool restarts without its data",
    PoolCut = "connections to the Lync pool cut",
    Intruders = "unauthorised connections to every port",
    Slowloris = "requests that never end",
    Torture = "torture messages",
    Flood = "flood of requests",
    SlowReader = "front ends that read slowly",
}

impl Kind {
    /// The longest interruption that a user should see, before the run's slack. `None`: there is no
    /// limit during this fault.
    pub(crate) fn goal_ms(self) -> Option<u64> {
        match self {
            Self::Kill | Self::Restarts | Self::Reset | Self::Wipe | Self::CertExpired | Self::UpgradeCut => Some(150),
            Self::ClockAtStart => Some(150),
            Self::Switchover | Self::PlannedRestart | Self::CertRotated => Some(30),
            Self::Upgrade | Self::RollBack | Self::RaiseLevel => Some(30),
            // The other node must log in to the PBX before it serves.
            Self::EarlyStop => Some(600),
            Self::Pause | Self::Isolate | Self::CutBoth | Self::CutOneWay | Self::CutWitness | Self::Firewall => {
                Some(600)
            }
            Self::NoSpace | Self::DiskError | Self::DiskHang | Self::PowerCutOne => Some(600),
            // For questions. They need the lease, and no disk.
            Self::DisksSlow | Self::DisksCrawl => Some(600),
            Self::Intruders | Self::Slowloris | Self::Torture => Some(150),
            Self::NameServerSilent => Some(1_000),
            Self::NameServersSilent => Some(2_000),
            Self::ServerCloses | Self::ServerDoesNotServe => Some(1_500),
            Self::ServerSilent => Some(6_000),
            _ => self.handover_ms(),
        }
    }

    /// The time within which the other node serves the users of a node that has lost the PBX. It has no slack.
    pub(crate) fn handover_ms(self) -> Option<u64> {
        match self {
            Self::LinkRefused => Some(5_000),
            Self::LinkSilent => Some(15_000),
            _ => None,
        }
    }

    /// Whether it tests the handover. Such a fault must last longer than most.
    pub(crate) fn tests_handover(self) -> bool {
        self.handover_ms().is_some()
            || self.hits_a_server()
            || matches!(self, Self::LinkFlaps | Self::LinksFlapInTurn | Self::RestartWithoutLink)
    }

    pub(crate) fn hits_a_server(self) -> bool {
        matches!(self, Self::ServerCloses | Self::ServerSilent | Self::ServerDoesNotServe)
    }

    pub(crate) fn silences_names(self) -> bool {
        matches!(self, Self::NameServerSilent | Self::NameServersSilent)
    }

    /// Least and most time between two changes of links that flap. In turn, each outlasts the grace of a handover.
    pub(crate) fn flap_ms(self) -> (u64, u64) {
        if self == Self::LinksFlapInTurn { (1_800, 2_600) } else { (300, 4_000) }
    }

    /// Whether the affected node must lose its sessions.
    pub(crate) fn takes_owner(self) -> bool {
        matches!(
            self,
            Self::Kill
                | Self::Restarts
                | Self::Pause
                | Self::Isolate
                | Self::Switchover
                | Self::PlannedRestart
                | Self::Upgrade
                | Self::UpgradeCut
                | Self::RollBack
                | Self::CertRotated
                | Self::CertExpired
                | Self::ClockAtStart
                | Self::NoSpace
                | Self::DiskError
                | Self::DiskHang
                | Self::PowerCutOne
                | Self::Wipe
        )
    }

    /// Whether an observer must notice it: a node or its store fails, not only its surroundings.
    pub(crate) fn must_show(self) -> bool {
        self.takes_owner()
            || matches!(self, Self::FlipByte | Self::Truncate | Self::PowerCutAll | Self::NoFiles | Self::NoMemory)
    }

    /// Whether the operator's metrics and API must show it, too. They do not show packet delays, nor trouble with the
    /// balancer, with clocks, or with a PBX whose link stays up.
    pub(crate) fn must_show_to_operator(self) -> bool {
        self.must_show()
            || matches!(self, Self::CutBoth | Self::CutWitness | Self::CutPbx | Self::PowerCutTwo)
            || self.loses_links()
    }

    /// Whether every link to the PBX is lost. This affects both data nodes.
    pub(crate) fn loses_links(self) -> bool {
        matches!(self, Self::PbxFreeze | Self::PbxRestart)
    }

    /// Minimum duration, in ms, of a fault that shows only by silence. A shorter one looks like an ordinary pause: it
    /// may go unnoticed, and the owner may keep its sessions.
    pub(crate) fn silence_ms(self) -> u64 {
        match self {
            Self::Pause => 1_000,
            Self::DiskHang => 4_000,
            // Three heartbeats of a second each.
            Self::PbxFreeze | Self::CutPbx => 5_000,
            _ => 0,
        }
    }

    /// Whether the node hands its work over before it stops.
    pub(crate) fn is_planned(self) -> bool {
        matches!(
            self,
            Self::Switchover
                | Self::PlannedRestart
                | Self::CertRotated
                | Self::Upgrade
                | Self::RollBack
                | Self::RaiseLevel
        )
    }

    /// Whether a voter gets another program. Such a fault ends when the pair is ready for the next one.
    pub(crate) fn replaces_program(self) -> bool {
        matches!(self, Self::Upgrade | Self::UpgradeCut | Self::RollBack)
    }

    /// Whether it leaves a node without a quorum for long enough to serve alone.
    pub(crate) fn leaves_a_node_alone(self) -> bool {
        matches!(
            self,
            Self::VotersLost | Self::CutFromVoters | Self::LargeLost | Self::LargeLostOneWay | Self::NeededDiskHangs
        )
    }

    /// By how much each sync of its nodes takes longer.
    pub(crate) fn sync_delay_ms(self) -> Option<u64> {
        match self {
            Self::DiskSlow => Some(300),
            Self::DisksSlow => Some(400),
            Self::DisksCrawl => Some(1_000),
            _ => None,
        }
    }

    pub(crate) fn slows_disks(self) -> bool {
        self.sync_delay_ms().is_some()
    }

    pub(crate) fn is_power_cut(self) -> bool {
        matches!(self, Self::PowerCutOne | Self::PowerCutTwo | Self::PowerCutAll)
    }

    pub(crate) fn damages_store(self) -> bool {
        matches!(self, Self::FlipByte | Self::Truncate)
    }

    /// Whether the damage may go unnoticed: a flipped bit may be in an unused page.
    pub(crate) fn may_harm_nothing(self) -> bool {
        self == Self::FlipByte
    }
}
