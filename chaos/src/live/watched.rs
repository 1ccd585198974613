//! People who use their desk phones without a client, and the webhook receiver and Teams that must learn of their calls.

use std::collections::BTreeSet;
use std::io;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use lyncpin_lab::accounts::account;
use lyncpin_lab::graph::Graph;
use lyncpin_lab::pbx::{Reply, Request};
use lyncpin_lab::pbx_control::PbxControl;
use lyncpin_lab::webhook_receiver::{Behaviour, Received, Receiver, SECRET};
use lyncpin_lab::workload::Shift;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::network;
use super::page::PageWay;
use super::page_user::PageUser;
use super::recorder::{Recorder, device_of};
use crate::history::{EntryKind, WATCHED_PREFIX, WatchedSeen};
use crate::random::Rng;

/// They have about 20 calls a second. The answered ones cost 28 of Graph's 50 requests a second.
pub const PHONES: Range<usize> = 30_001..30_121;
const ANSWERED_PERCENT: u64 = 70;
const OUTGOING_PERCENT: u64 = 30;
/// Longer than a takeover: no node can report a call that begins and ends while its phone has no monitor.
const CALL_MS: Range<u64> = 4_000..6_000;
/// The last calls must end before the workload is stopped by force.
const STRETCH_MAX: u64 = 4;
const RING_MS: Range<u64> = 100..1_000;
const PAUSE_MS: Range<u64> = 0..1_000;
/// For each phone: the length of its call list.
const CALLS_MAX: usize = 50;
/// The number of people who also sign in to the phone page, and out again.
const VISITORS: usize = 12;
const VISIT_MS: Range<u64> = 1_000..15_000;
/// When the receiver is down, from the first call. It includes a kill.
const OUTAGE_S: Range<u64> = 20..35;
/// A status that a frozen node sets late is cleared after 30 s.
const CLEARED_WITHIN: Duration = Duration::from_secs(45);
const DELIVERED_WITHIN: Duration = Duration::from_secs(120);
const LISTED_WITHIN: Duration = Duration::from_secs(30);

pub struct WatchedLab {
    receiver: Receiver,
    teams: Graph,
    way: PageWay,
    recorder: Arc<Recorder>,
    /// Factor for the length of calls and the times of the outage.
    stretch: u32,
    calls: AtomicUsize,
}

impl WatchedLab {
    pub async fn start(way: PageWay, stretch: u64, recorder: Arc<Recorder>) -> io::Result<Self> {
        let address = (network::CLOUD, 0).into();
        let (receiver, teams) = (Receiver::start(address, SECRET).await?, Graph::start(address).await?);
        PHONES.for_each(|extension| teams.add_user(&account(extension).user));
        Ok(Self {
            receiver,
            teams,
            way,
            recorder,
            stretch: stretch.min(STRETCH_MAX) as u32,
            calls: AtomicUsize::default(),
        })
    }

    /// Writes the secrets. Returns the sections of both nodes.
    pub fn sections(&self, folder: &Path) -> io::Result<String> {
        let (webhooks, teams) = (self.receiver.settings(folder)?, self.teams.settings(folder)?);
        Ok(format!("[calls]\nwatch = true\nlist = \"full\"\n{webhooks}{teams}"))
    }

    /// Starts the calls, the visits to the phone page, and the receiver's outage.
    pub fn begin(self: &Arc<Self>, pbx: &PbxControl, seed: u64, shift: &Shift, tasks: &mut JoinSet<()>) {
        let mut seeds = Rng::new(seed);
        for extension in PHONES {
            tasks.spawn(self.clone().telephone(extension, pbx.clone(), Rng::new(seeds.draw()), shift.clone()));
        }
        for extension in PHONES.take(VISITORS) {
            tasks.spawn(self.clone().visit(extension, Rng::new(seeds.draw()), shift.clone()));
        }
        let lab = self.clone();
        tasks.spawn(async move {
            sleep(Duration::from_secs(OUTAGE_S.start) * lab.stretch).await;
            lab.receiver.set(Behaviour::Down);
            sleep(Duration::from_secs(OUTAGE_S.end - OUTAGE_S.start) * lab.stretch).await;
            lab.receiver.set(Behaviour::Working);
        });
    }

    async fn telephone(self: Arc<Self>, extension: usize, pbx: PbxControl, mut rng: Rng, shift: Shift) {
        let (phone, person) = (extension.to_string(), account(extension).user);
        let is_shown = || self.teams.in_call().contains(&person);
        sleep(drawn(&mut rng, 0..CALL_MS.end) * self.stretch).await;
        for nth in (0..CALLS_MAX).take_while(|_| shift.goes_on()) {
            let number = format!("{WATCHED_PREFIX}{extension}{nth:02}");
            let is_answered = rng.percent(ANSWERED_PERCENT);
            let request = match is_answered && rng.percent(OUTGOING_PERCENT) {
                true => Request::Dial { device: phone.clone(), to: number.clone() },
                false => Request::Ring { device: phone.clone(), from: Some(number.clone()) },
            };
            let Ok(Reply::Call { call }) = pbx.request(&request).await else { return };
            self.calls.fetch_add(1, Ordering::Relaxed);
            sleep(drawn(&mut rng, RING_MS)).await;
            if is_answered {
                // It is refused if an outside party has answered by itself.
                let _ = pbx.request(&Request::Answer { device: None, call: Some(call.clone()) }).await;
            }
            sleep(drawn(&mut rng, CALL_MS) * self.stretch).await;
            let was_shown = is_shown();
            pbx.hang_up(if rng.percent(50) { &phone } else { &number }, Some(&call)).await;
            sleep(drawn(&mut rng, PAUSE_MS)).await;
            // The next call waits, because its end would hide a status that this one has left behind.
            if until(CLEARED_WITHIN, || !is_shown()).await {
                self.record(WatchedSeen::Cleared { user: phone.clone(), number, was_shown });
            }
        }
    }

    /// The page's session replaces the watch, most often during a call.
    async fn visit(self: Arc<Self>, extension: usize, mut rng: Rng, shift: Shift) {
        let visiting = async {
            loop {
                sleep(drawn(&mut rng, VISIT_MS)).await;
                self.sign_in(extension).await.visit(drawn(&mut rng, VISIT_MS)).await;
            }
        };
        tokio::select! {
            () = visiting => {}
            _ = until(Duration::MAX, || !shift.goes_on()) => {}
        }
    }

    async fn sign_in(&self, extension: usize) -> PageUser {
        self.record(WatchedSeen::Visited { user: extension.to_string() });
        PageUser::sign_in(self.way.clone(), extension, self.recorder.clone()).await
    }

    /// After the last call: records what the call lists, the receiver and Teams have.
    pub async fn account(&self) -> io::Result<()> {
        for extension in PHONES {
            let reading = async { self.sign_in(extension).await.recent_numbers().await };
            for number in timeout(LISTED_WITHIN, reading).await? {
                self.record(WatchedSeen::Listed { user: extension.to_string(), number });
            }
        }
        until(DELIVERED_WITHIN, || self.ends().len() >= self.calls.load(Ordering::Relaxed)).await;
        until(CLEARED_WITHIN, || self.teams.in_call().is_empty()).await;
        self.ends().into_iter().for_each(|[user, number, id]| self.record(WatchedSeen::Ended { user, number, id }));
        let (counts, mut complaints) = (self.teams.counts(), self.receiver.violations());
        complaints.extend(self.teams.in_call().iter().map(|person| format!("Teams still shows {person} in a call")));
        if counts.expired + counts.throttled + counts.violations > 0 {
            complaints.push(format!("statuses have expired in Teams, or it has refused requests: {counts:?}"));
        }
        complaints.into_iter().for_each(|description| self.record(WatchedSeen::Complaint { description }));
        Ok(())
    }

    /// Phone, number and id of each `call.ended` at the receiver, without those of the Lync users.
    fn ends(&self) -> BTreeSet<[String; 3]> {
        let end = |Received { id, payload, .. }| {
            let (phone, number) = (device_of(payload["data"]["line"].as_str()?), payload["data"]["number"].as_str());
            let is_wanted = payload["type"] == "call.ended" && PHONES.contains(&phone.parse().ok()?);
            is_wanted.then(|| [phone, number.unwrap_or_default().to_owned(), id])
        };
        self.receiver.received().into_iter().filter_map(end).collect()
    }

    fn record(&self, seen: WatchedSeen) {
        self.recorder.add(EntryKind::Watched(seen));
    }
}

fn drawn(rng: &mut Rng, ms: Range<u64>) -> Duration {
    Duration::from_millis(rng.between(ms.start, ms.end))
}

/// Returns whether it became true in time.
async fn until(within: Duration, is_so: impl Fn() -> bool) -> bool {
    let started_at = Instant::now();
    while !is_so() {
        if started_at.elapsed() > within {
            return false;
        }
        sleep(Duration::from_millis(500)).await;
    }
    true
}
