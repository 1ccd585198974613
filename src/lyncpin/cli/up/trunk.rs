//! `lyncpin up --trunk`: people who call each other between a Mediation Server and a phone system, through the pair. Both
//! are in this process.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use lyncpin_lab::process::free_address;
use lyncpin_lab::random::Rng;
use lyncpin_lab::trunk::{Answering, Phase, Sides};
use lyncpin_protocol::text::counted;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

/// Calls at a time.
const CALLS: usize = 6;
const TALKS_MS: (u64, u64) = (5_000, 30_000);
const PAUSE: Duration = Duration::from_secs(1);
/// A new call uses the other node if its own one does not accept a connection within this time.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// Longest time until one side's action arrives at the other side, also while a node is replaced.
const ARRIVAL_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Calls that each side remembers. Messages for those that ended long ago do not come any more.
const REMEMBERED_MAX: usize = 500;

pub struct Trunk {
    sides: Arc<Sides>,
    lost: Arc<AtomicUsize>,
    callers: JoinSet<()>,
}

impl Trunk {
    pub async fn start() -> io::Result<Self> {
        // The gateway identifies each side by its address.
        let hosts = [2, 3].map(|host| IpAddr::from([127, 0, 0, host]));
        let sides = Sides::start(hosts, [free_address()?, free_address()?], Answering::AtOnce).await?;
        Ok(Self { sides: Arc::new(sides), lost: Arc::default(), callers: JoinSet::new() })
    }

    /// The trunk's section in the configuration of node 1 or 2.
    pub fn section(&self, node: u32) -> String {
        self.sides.section(node as usize - 1)
    }

    /// The peers' addresses, with their names in the configuration.
    pub fn peers(&self) -> [(&'static str, SocketAddr); 2] {
        [("med01", self.sides.lync.address()), ("pbx1", self.sides.phones.address())]
    }

    /// People call each other from now on.
    pub fn begin(&mut self) {
        for line in 0..CALLS {
            let caller = Caller { sides: self.sides.clone(), lost: self.lost.clone(), line };
            self.callers.spawn(caller.run());
        }
    }

    /// The end of the progress line. `serving`: whether each node serves.
    pub fn line(&self, serving: [bool; 2]) -> String {
        self.sides.follow_health(&serving);
        let talk = self.sides.lync.calls().into_iter().filter(|call| call.phase == Phase::Talking).count();
        format!(". Trunk: {}, {} lost", counted(talk, "call"), self.lost.load(Ordering::Relaxed))
    }
}

/// One call after the other.
struct Caller {
    sides: Arc<Sides>,
    /// Calls that ended at one side only, or while both parties were still talking.
    lost: Arc<AtomicUsize>,
    line: usize,
}

impl Caller {
    async fn run(self) {
        let mut rng = Rng::new(self.line as u64);
        loop {
            self.call(rng.percent(50), Duration::from_millis(rng.between(TALKS_MS.0, TALKS_MS.1))).await;
            sleep(PAUSE).await;
        }
    }

    async fn call(&self, is_from_lync: bool, talks: Duration) {
        let Sides { lync, phones, .. } = &*self.sides;
        let (caller, called) = if is_from_lync { (lync, phones) } else { (phones, lync) };
        let (caller_number, number) = (format!("+120655501{:02}", self.line), format!("+120655502{:02}", self.line));
        let id = match timeout(CONNECT_TIMEOUT, caller.call_through(Some(self.line % 2), &caller_number, &number)).await
        {
            Ok(id) => id,
            Err(_) => caller.call(&caller_number, &number).await,
        };
        let phases = || [caller.seen(id), called.called(&number).pop()].map(|call| call.map(|call| call.phase));
        let talk = || phases() == [Some(Phase::Talking); 2];
        if !wait_until(talk).await {
            return caller.hang_up(id).await;
        }
        sleep(talks).await;
        let is_up = talk();
        caller.hang_up(id).await;
        let has_ended = wait_until(|| phases().iter().all(|phase| matches!(phase, Some(Phase::Ended(_))))).await;
        if !is_up || !has_ended {
            self.lost.fetch_add(1, Ordering::Relaxed);
        }
        [lync, phones].into_iter().for_each(|side| side.forget(REMEMBERED_MAX));
    }
}

async fn wait_until(condition: impl Fn() -> bool) -> bool {
    let started_at = Instant::now();
    while !condition() {
        if started_at.elapsed() > ARRIVAL_TIMEOUT {
            return false;
        }
        sleep(POLL_INTERVAL).await;
    }
    true
}
