//! Runs the PBX: listeners, timers and the control port.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_node::runtime::spawn_task;
use lyncpin_protocol::csta::Outcome;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, watch};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{Instant, sleep, sleep_until};

use super::actions::Action;
use super::control::{self, Reply, Request, RequestError};
use super::flow::{self, Shared, lock};
use super::model::{AddDevicesError, Model};
use super::options::PbxOptions;
use super::shared::SharedPbx;
use super::switch::{Link, Switch};
use crate::icws::Centre;
use crate::lines;

/// Limit of connections to the control port.
const CONTROL_FLOWS_MAX: usize = 64;
/// Pause before the next attempt to listen or accept, after an error of the system.
const RETRY_MS: u64 = 20;

/// Why a PBX did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("cannot listen on {address}: {fault}")]
    Listen { address: SocketAddr, fault: io::Error },
    #[error("devices: {0}")]
    Devices(#[from] AddDevicesError),
    #[error("two links are named {0:?}")]
    LinkTwice(String),
}

/// A running PBX. Dropping it also stops it, but does not wait.
pub struct PbxLab {
    control_port: ControlPort,
    addresses: Vec<SocketAddr>,
    icws_addresses: Vec<SocketAddr>,
    control_address: Option<SocketAddr>,
    is_stopping: watch::Sender<bool>,
    tasks: Vec<JoinHandle<()>>,
}

/// Executes the requests of the control port and of [`PbxLab::control`].
#[derive(Clone)]
struct ControlPort {
    switch: Shared,
    is_listening: Vec<watch::Receiver<bool>>,
    centre: Centre,
}

/// One link's listener, and the values that it watches.
struct Listening {
    switch: Shared,
    link: usize,
    address: SocketAddr,
    refuses: watch::Receiver<bool>,
    is_frozen: watch::Receiver<bool>,
    is_listening: watch::Sender<bool>,
    is_stopping: watch::Receiver<bool>,
}

impl PbxLab {
    /// Binds every address, then serves them on tasks of the current runtime.
    pub async fn start(options: PbxOptions) -> Result<Self, StartError> {
        let mut model = Model::new(options.model.clone());
        for range in &options.devices {
            model.add_devices(&range.first, range.count)?;
        }
        for (index, link) in options.links.iter().enumerate() {
            if options.links[..index].iter().any(|other| other.name == link.name) {
                return Err(StartError::LinkTwice(link.name.clone()));
            }
        }

        let mut listeners = Vec::with_capacity(options.links.len());
        for link in &options.links {
            listeners.push(bind(link.address).await?);
        }
        let mut centre_listeners = Vec::with_capacity(options.icws.len());
        for server in &options.icws {
            centre_listeners.push(bind(server.address).await?);
        }
        let control = match options.control {
            Some(address) => Some(bind(address).await?),
            None => None,
        };

        let mut links = Vec::new();
        for link in &options.links {
            links.push(Link {
                name: link.name.clone(),
                faults: Faults::default(),
                is_frozen: watch::Sender::new(false),
                refuses: watch::Sender::new(false),
            });
        }
        let watched: Vec<_> = links.iter().map(|link| (link.refuses.subscribe(), link.is_frozen.subscribe())).collect();
        let wake = Arc::new(Notify::new());
        let (servers, credentials) = (options.icws.clone(), options.credentials.clone());
        let switch = Arc::new(Mutex::new(Switch::new(options, model, links, wake.clone())));

        let is_stopping = watch::Sender::new(false);
        let mut tasks = Vec::new();
        let mut addresses = Vec::new();
        let mut is_listening = Vec::new();
        for (link, ((listener, address), (refuses, is_frozen))) in listeners.into_iter().zip(watched).enumerate() {
            let (listening_set, listening) = watch::channel(true);
            addresses.push(address);
            is_listening.push(listening);
            let listening = Listening {
                switch: switch.clone(),
                link,
                address,
                refuses,
                is_frozen,
                is_listening: listening_set,
                is_stopping: is_stopping.subscribe(),
            };
            tasks.push(spawn_task(listening.run(listener)));
        }
        tasks.push(spawn_task(run_timers(switch.clone(), wake, is_stopping.subscribe())));

        let centre = Centre::new(SharedPbx(switch.clone()), &servers, credentials);
        let icws_addresses = centre_listeners.iter().map(|(_, address)| *address).collect();
        for (at, (listener, _)) in centre_listeners.into_iter().enumerate() {
            tasks.push(spawn_task(centre.clone().listen(at, listener, is_stopping.subscribe())));
        }
        if !servers.is_empty() {
            tasks.push(spawn_task(centre.clone().report_changes(is_stopping.subscribe())));
        }

        let control_port = ControlPort { switch, is_listening, centre };
        let mut control_address = None;
        if let Some((listener, address)) = control {
            tasks.push(spawn_task(serve_control(control_port.clone(), listener, is_stopping.subscribe())));
            control_address = Some(address);
        }
        Ok(Self { control_port, addresses, icws_addresses, control_address, is_stopping, tasks })
    }

    /// The links' addresses, in the order of the options.
    pub fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    /// The addresses of the contact centre's servers.
    pub fn icws_addresses(&self) -> &[SocketAddr] {
        &self.icws_addresses
    }

    /// The contact centre behind [`Self::icws_addresses`].
    pub fn centre(&self) -> &Centre {
        &self.control_port.centre
    }

    /// The device ids that DMCC sessions have requested and not released.
    pub fn device_ids(&self) -> Vec<String> {
        lock(&self.control_port.switch).sessions.values().flat_map(|session| session.device_ids.clone()).collect()
    }

    pub fn control_address(&self) -> Option<SocketAddr> {
        self.control_address
    }

    /// Executes a request. When it returns, the fault is active.
    pub async fn control(&self, request: Request) -> Reply {
        self.control_port.control(&request).await
    }

    #[cfg(test)]
    pub(super) fn switch(&self) -> Shared {
        self.control_port.switch.clone()
    }

    /// Closes every connection and listener, and waits for the end of all tasks.
    pub async fn stop(mut self) {
        self.is_stopping.send_replace(true);
        for task in std::mem::take(&mut self.tasks) {
            // A task that panicked has ended as well.
            let _ = task.await;
        }
    }
}

impl Drop for PbxLab {
    fn drop(&mut self) {
        self.is_stopping.send_replace(true);
    }
}

/// Sets the [`RequestLimit`](super::RequestLimit) of all CSTA and DMCC links together. 0 removes it.
pub fn limit_requests(pbx: &PbxLab, requests_per_s: u32) {
    lock(&pbx.control_port.switch).limit.set(requests_per_s);
}

async fn bind(address: SocketAddr) -> Result<(TcpListener, SocketAddr), StartError> {
    let bound = async {
        let listener = TcpListener::bind(address).await?;
        let address = listener.local_addr()?;
        Ok((listener, address))
    };
    bound.await.map_err(|fault| StartError::Listen { address, fault })
}

impl ControlPort {
    fn carry_out(&self, action: &Action) -> Reply {
        let outcome = self.centre.follow(&action.device, || {
            let mut switch = lock(&self.switch);
            let applied = switch.model.carry_out(action);
            let outcome = applied.outcome.clone();
            switch.execute(applied);
            outcome
        });
        match outcome {
            Outcome::Failed(failure) => Reply::Refused { failure },
            _ => Reply::Done,
        }
    }

    async fn control(&self, request: &Request) -> Reply {
        if let Some(reply) = self.centre.fault(request) {
            return reply;
        }
        let reply = lock(&self.switch).request(request);
        if matches!(request, Request::Refuse { .. } | Request::Heal { .. }) && reply.is_ok() {
            let desired: Vec<bool> = lock(&self.switch).links.iter().map(|link| !link.faults.refuses).collect();
            for (is_listening, desired) in self.is_listening.iter().zip(desired) {
                // An error means that the PBX is stopping.
                let _ = is_listening.clone().wait_for(|is_listening| *is_listening == desired).await;
            }
        }
        reply
    }
}

impl Listening {
    async fn run(mut self, listener: TcpListener) {
        let mut listener = Some(listener);
        let mut flows = JoinSet::new();
        loop {
            if *self.refuses.borrow_and_update() {
                listener = None;
            } else if listener.is_none() {
                listener = TcpListener::bind(self.address).await.ok();
            }
            let is_as_wanted = listener.is_none() == *self.refuses.borrow();
            if is_as_wanted {
                self.is_listening.send_replace(listener.is_some());
            }
            let is_frozen = *self.is_frozen.borrow_and_update();
            tokio::select! {
                _ = self.is_stopping.wait_for(|stopping| *stopping) => break,
                Ok(()) = self.refuses.changed() => {}
                Ok(()) = self.is_frozen.changed() => {}
                Some(_) = flows.join_next() => {}
                () = sleep(Duration::from_millis(RETRY_MS)), if !is_as_wanted => {}
                accepted = accept(listener.as_ref()), if !is_frozen => {
                    if let Some((stream, peer)) = accepted {
                        let is_frozen = self.is_frozen.clone();
                        flows.spawn(flow::serve(self.switch.clone(), self.link, stream, peer, is_frozen));
                    }
                }
            }
        }
        drop(listener);
        flows.shutdown().await;
    }
}

/// The next connection; `None` after an error of the system and a short pause.
async fn accept(listener: Option<&TcpListener>) -> Option<(TcpStream, SocketAddr)> {
    let Some(listener) = listener else { return std::future::pending().await };
    match listener.accept().await {
        Ok(accepted) => Some(accepted),
        Err(_) => {
            sleep(Duration::from_millis(RETRY_MS)).await;
            None
        }
    }
}

async fn run_timers(switch: Shared, wake: Arc<Notify>, mut is_stopping: watch::Receiver<bool>) {
    loop {
        let next = lock(&switch).run_timers();
        let due = async {
            match next {
                Some(at) => sleep_until(at).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            _ = is_stopping.wait_for(|stopping| *stopping) => return,
            () = wake.notified() => {}
            () = due => {}
        }
    }
}

async fn serve_control(control_port: ControlPort, listener: TcpListener, mut is_stopping: watch::Receiver<bool>) {
    let mut flows = JoinSet::new();
    loop {
        tokio::select! {
            _ = is_stopping.wait_for(|stopping| *stopping) => break,
            Some(_) = flows.join_next() => {}
            accepted = accept(Some(&listener)) => {
                if let Some((stream, _)) = accepted
                    && flows.len() < CONTROL_FLOWS_MAX
                {
                    let control_port = control_port.clone();
                    flows.spawn(lines::serve(stream, move |line| answer(control_port.clone(), line)));
                }
            }
        }
    }
    drop(listener);
    flows.shutdown().await;
}

async fn answer(control_port: ControlPort, line: Option<Vec<u8>>) -> Vec<u8> {
    let Some(line) = line else { return control::write(&Reply::Error { error: RequestError::TooLong }) };
    if let Ok(action) = serde_json::from_slice::<Action>(&line) {
        return control::write(&control_port.carry_out(&action));
    }
    let reply = match control::read(&line) {
        Ok(request) => control_port.control(&request).await,
        Err(error) => Reply::Error { error },
    };
    control::write(&reply)
}

/// The active faults of one link. Freezing and refusing also concern sleeping tasks, which are notified separately.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Faults {
    /// New connections are refused, because the port is closed.
    pub refuses: bool,
    /// Nothing is read or written. Connections stay open, and the kernel continues to accept new ones.
    pub frozen: bool,
    /// Delay of answers. Events behind them wait, too.
    pub answer_delay_ms: u64,
    /// Every n-th answer is dropped; 0: none.
    pub drop_answer_every: u64,
    pub answers_twice: bool,
    /// The status in the answer to RequestSystemStatus; `normal` without a fault.
    pub system_status: String,
    #[serde(skip)]
    answers: u64,
}

impl Default for Faults {
    fn default() -> Self {
        Self {
            refuses: false,
            frozen: false,
            answer_delay_ms: 0,
            drop_answer_every: 0,
            answers_twice: false,
            system_status: "normal".to_owned(),
            answers: 0,
        }
    }
}

impl Faults {
    /// How many times to send the next answer.
    pub(crate) fn copies_of_next_answer(&mut self) -> usize {
        self.answers += 1;
        if self.drop_answer_every > 0 && self.answers.is_multiple_of(self.drop_answer_every) {
            return 0;
        }
        1 + usize::from(self.answers_twice)
    }

    /// Counts from now: the `every`-th answer from here is the first to be dropped.
    pub(crate) fn drop_every(&mut self, every: u64) {
        self.drop_answer_every = every;
        self.answers = 0;
    }

    pub(crate) fn answer_delay(&self) -> Option<Duration> {
        (self.answer_delay_ms > 0).then(|| Duration::from_millis(self.answer_delay_ms))
    }
}

// A limit of requests a second, as a real phone system has. Requests are served in order of arrival, at even intervals,
// for all connections together. Idle time is not saved for a burst. Answers and events do not count.

/// Gives each request the time at which it is served. The default has no limit.
#[derive(Debug, Default)]
pub struct RequestLimit {
    interval: Duration,
    /// The earliest time for the next request.
    free_at: Option<Instant>,
}

impl RequestLimit {
    /// 0 removes the limit. Requests that wait already keep their times.
    pub fn set(&mut self, requests_per_s: u32) {
        self.interval = Duration::from_secs(1).checked_div(requests_per_s).unwrap_or_default();
    }

    /// Returns the time for a request that arrives now.
    pub fn reserve(&mut self, now: Instant) -> Instant {
        let at = self.free_at.unwrap_or(now).max(now);
        self.free_at = Some(at + self.interval);
        at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_spaced_evenly_and_idle_time_is_not_saved() {
        let (began, mut limit) = (Instant::now(), RequestLimit::default());
        for (requests_per_s, arrives_ms, served_ms) in [
            (0, 0, 0),
            (200, 0, 0),
            (200, 0, 5),
            (200, 1, 10),
            (200, 900, 900),
            (200, 900, 905),
            (0, 900, 910),
            (0, 900, 910),
            (0, 911, 911),
        ] {
            limit.set(requests_per_s);
            let at = limit.reserve(began + Duration::from_millis(arrives_ms));
            assert_eq!(at - began, Duration::from_millis(served_ms));
        }
    }
}
