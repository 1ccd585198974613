//! A branch office of the same pair, whose phones are on a real Asterisk.
//!
//! Twenty calls must survive every fault; some are held, some ring. Other users dial out meanwhile. The check
//! compares the clients with Asterisk and the phones.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use lyncpin_lab::client::{self, CallView, Phase, RccUser};
use lyncpin_lab::workload::{CallFailure, Caller, PATIENCE, Shift};
use parking_lot::Mutex;
use serde_json::Value;
use tokio::task::JoinSet;

use self::lab::Lab;
use super::LiveError;
use super::config::{BRANCH_CALLS, BRANCH_PHONES};
use super::recorder::{Recorder, device_of};
use crate::history::{Difference, EntryKind, PbxRequest};
use crate::random::Rng;

#[path = "../../../tests/support/asterisk_lab.rs"]
mod lab;

/// A running Asterisk with its phones.
pub struct Exchange {
    lab: Lab,
}

/// The state of one of the twenty calls during the faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kept {
    Talking,
    Held,
    Ringing,
}

pub struct BranchOffice {
    exchange: Arc<Exchange>,
    recorder: Arc<Recorder>,
    pub users: Vec<RccUser>,
    /// Set once the twenty calls are set up. They are not ended, so from then on each must exist.
    stands: AtomicBool,
    numbers: Mutex<u32>,
}

impl Exchange {
    /// Starts Asterisk at this address, or at a free one on loopback.
    pub fn start(folder: &Path, address: Option<IpAddr>) -> Result<Self, LiveError> {
        Self::with_phones(folder, address, BRANCH_PHONES)
    }

    pub fn with_phones(folder: &Path, address: Option<IpAddr>, phones: Range<usize>) -> Result<Self, LiveError> {
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/asterisk/lab.py");
        // The script would install Asterisk, but the run's own network has no internet access.
        if !Command::new("python3").arg(&script).arg("--installed").status()?.success() {
            return Err(LiveError::Unavailable("an Asterisk: tests/asterisk/lab.py --install makes it ready"));
        }
        let address = address.map(|address| address.to_string());
        let parts = address.as_deref().and_then(|address| address.rsplit_once('.'));
        let mut arguments = parts.map_or(vec![], |(network, host)| vec!["--network", network, "--host", host]);
        let count = phones.len().to_string();
        arguments.extend(["--numbers", &count]);
        let lab = Lab::start(Command::new("python3"), &script, &arguments, &folder.join("asterisk.log"))?;
        lab.request(&format!("phones {} {count}", phones.start))?;
        Ok(Self { lab })
    }

    pub fn host(&self) -> &str {
        &self.lab.hosts[0]
    }

    /// It is removed when Asterisk ends.
    pub fn log(&self) -> PathBuf {
        self.lab.folders[0].join("log/full")
    }

    /// Runs a command of `tests/asterisk/lab.py`.
    pub fn request(&self, command: &str) -> Result<Value, LiveError> {
        Ok(self.lab.request(command)?)
    }

    /// The state of each call at this phone.
    pub fn states_of(&self, phone: usize) -> Result<Vec<String>, LiveError> {
        Ok(strings(&self.lab.request("states")?[phone.to_string()]))
    }

    /// The last time at which this phone began to ring, since 1970.
    pub fn rang_at(&self, phone: &str) -> Result<Duration, LiveError> {
        Ok(Duration::from_secs_f64(self.lab.request(&format!("{phone} state"))?["rang"].as_f64().unwrap_or_default()))
    }

    /// Whether each of these phones has a call.
    pub fn are_in_calls(&self, mut phones: Range<usize>) -> Result<bool, LiveError> {
        let calls = self.lab.request("states")?;
        Ok(phones.all(|phone| !strings(&calls[phone.to_string()]).is_empty()))
    }

    /// Makes these phones call each other directly, all at the same moment.
    pub fn storm(&self, first: usize, count: usize) -> Result<(), LiveError> {
        self.lab.request(&format!("storm {first} {count}"))?;
        Ok(())
    }

    /// Ends the calls of the storm.
    pub fn end_storm(&self) -> Result<(), LiveError> {
        self.lab.request("calm")?;
        Ok(())
    }
}

impl Kept {
    fn of(call: usize) -> Self {
        [Self::Talking, Self::Held, Self::Ringing][call % 3]
    }

    /// The states that the caller's and the callee's phone must show.
    fn states(self) -> [&'static str; 2] {
        match self {
            Self::Talking => ["up", "up"],
            Self::Held => ["held", "up"],
            Self::Ringing => ["up", "ringing"],
        }
    }
}

/// The state of the phone when the client shows this phase.
fn at_the_phone(phase: Phase) -> &'static str {
    match phase {
        Phase::Alerting => "ringing",
        Phase::Held => "held",
        _ => "up",
    }
}

fn sorted<T: Ord>(mut list: Vec<T>) -> Vec<T> {
    list.sort();
    list
}

impl BranchOffice {
    pub fn new(exchange: Arc<Exchange>, recorder: Arc<Recorder>, users: Vec<RccUser>) -> Self {
        Self { exchange, recorder, users, stands: AtomicBool::new(false), numbers: Mutex::new(0) }
    }

    fn pairs(&self) -> impl Iterator<Item = (Kept, &RccUser, &RccUser)> {
        let (pairs, _) = self.users[..2 * BRANCH_CALLS].as_chunks();
        pairs.iter().enumerate().map(|(n, [caller, callee])| (Kept::of(n), caller, callee))
    }

    /// Makes the twenty calls.
    pub async fn begin(&self) -> Result<(), LiveError> {
        for (kept, caller, callee) in self.pairs() {
            let two = [caller, callee].map(|user| Caller::new(user, PATIENCE));
            begin(kept, two).await.map_err(|error| LiveError::NoCall { user: device_of(caller.name()), error })?;
        }
        self.stands.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// The callers dial outside numbers, one after the other.
    pub fn call_out(self: &Arc<Self>, seed: u64, shift: &Shift, tasks: &mut JoinSet<()>) {
        for (n, user) in self.users[2 * BRANCH_CALLS..].iter().cloned().enumerate() {
            let (branch, shift, mut rng) = (self.clone(), shift.clone(), Rng::new(seed ^ (0xb4a + n as u64)));
            tasks.spawn(async move {
                while shift.goes_on() {
                    Caller::new(&user, PATIENCE).call_once(&branch.number(), rng.percent(30)).await;
                    shift.pause(rng.between(50, 300)).await;
                }
            });
        }
    }

    /// A new outside number, which answers.
    fn number(&self) -> String {
        let mut numbers = self.numbers.lock();
        *numbers += 1;
        format!("tel:+19005{:05}0", *numbers)
    }

    /// After the repairs, every user must find the call unchanged and be able to end it.
    pub async fn prove(&self) {
        self.stands.store(false, Ordering::Relaxed);
        // The history records the outcome of each service.
        for (kept, caller, callee) in self.pairs() {
            if kept == Kept::Ringing
                && let Some(call) = callee.with_view(|view| view.in_phase(Phase::Alerting))
            {
                let _ = callee.answer(&call).await;
            }
            if kept == Kept::Held
                && let Some(call) = caller.with_view(|view| view.in_phase(Phase::Held))
            {
                let _ = caller.retrieve(&call).await;
            }
            if let Some(call) = callee.until(PATIENCE, |view| view.in_phase(Phase::Talking)).await {
                let _ = callee.hang_up(&call).await;
            }
            caller.until(PATIENCE, |view| view.calls().is_empty().then_some(())).await;
        }
    }

    /// Compares clients, phones and Asterisk. Returns users whose view differs, and missing calls.
    pub fn differences(&self) -> Vec<Difference> {
        let (Ok(phones), Ok(channels)) = (self.exchange.lab.request("states"), self.exchange.lab.request("channels"))
        else {
            let user = "all of the branch".to_owned();
            return vec![Difference {
                user,
                pbx: vec!["Asterisk does not answer".to_owned()],
                ..Difference::default()
            }];
        };
        let ought: BTreeMap<String, &str> = match self.stands.load(Ordering::Relaxed) {
            true => self
                .pairs()
                .flat_map(|(kept, caller, callee)| {
                    [caller, callee].map(|user| device_of(user.name())).into_iter().zip(kept.states())
                })
                .collect(),
            false => BTreeMap::new(),
        };
        let mut differ = Vec::new();
        for user in &self.users {
            let device = device_of(user.name());
            let real = strings(&phones[&device]);
            let shown =
                |view: &CallView| view.calls().iter().map(|call| at_the_phone(call.phase()).to_owned()).collect();
            let client = sorted(user.with_view(shown));
            let at_asterisk = channels_of(&channels, &device);
            if client != real || at_asterisk != real.len() {
                let pbx = [real.clone(), vec![format!("{at_asterisk} channels")]].concat();
                differ.push(Difference { user: device.clone(), client, pbx, operator: None });
            }
            if let Some(ought) = ought.get(&device).filter(|ought| real != [**ought]) {
                let client = vec![format!("a call that was not ended: {ought}")];
                differ.push(Difference { user: device, client, pbx: real, operator: None });
            }
        }
        differ
    }

    /// Records how often each outside number was called, as counted at the far end.
    pub fn account(&self) -> Result<(), LiveError> {
        let dialled = self.exchange.lab.request("dialled")?;
        for (number, times) in dialled.as_object().into_iter().flatten() {
            for _ in 0..times.as_u64().unwrap_or_default() {
                self.recorder.add(EntryKind::PbxRequest(PbxRequest {
                    node: 0,
                    incarnation: 0,
                    user: None,
                    session: None,
                    service: "INVITE".to_owned(),
                    number: Some(number.trim_start_matches('+').to_owned()),
                    call: None,
                    was_done: true,
                }));
            }
        }
        Ok(())
    }
}

async fn begin(kept: Kept, [caller, callee]: [Caller<'_>; 2]) -> Result<(), CallFailure> {
    let (call, theirs) = caller.ring(callee, &callee.user.line()).await?;
    if kept != Kept::Ringing {
        caller.connect(&call, callee, &theirs).await?;
    }
    if kept == Kept::Held {
        caller.hold(&call).await?;
        caller.is_in(Phase::Held, &call, "HeldEvent").await?;
    }
    Ok(())
}

fn strings(list: &Value) -> Vec<String> {
    let texts = list.as_array().into_iter().flatten().filter_map(Value::as_str);
    sorted(texts.map(str::to_owned).collect())
}

fn channels_of(channels: &Value, phone: &str) -> usize {
    let own = format!("PJSIP/{phone}-");
    let names = channels.as_array().into_iter().flatten().filter_map(|channel| channel["channel"].as_str());
    names.filter(|name| name.starts_with(&own)).count()
}

/// Records all entries of the branch's clients except events. Asterisk reports no CSTA events with which
/// they could be compared.
pub struct WithoutEvents(pub Arc<Recorder>);

impl client::History for WithoutEvents {
    fn note(&self, entry: client::Entry) {
        if !matches!(entry.kind, client::EntryKind::Event { .. }) {
            client::History::note(&*self.0, entry);
        }
    }
}
