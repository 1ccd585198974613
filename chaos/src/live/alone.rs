//! Scenarios in which a node serves alone: their faults, users who sign in again, and the observation of the nodes.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use lyncpin_core::failover::alone::LAST_RESORT;
use lyncpin_http::SessionView;
use lyncpin_lab::balancer::{answer_to, passes, serves};
use lyncpin_lab::client::{RccUser, Unanswered};
use lyncpin_lab::pbx_control::PbxControl;
use lyncpin_lab::workload::Workload;
use serde::Deserialize;
use tokio::sync::watch;

use super::config::VOTERS;
use super::population::sign_in;
use super::recorder::{Recorder, device_of};
use super::site::Site;
use super::switch::Match;
use super::{LiveError, upgrade};
use crate::fault::Kind;
use crate::history::{AloneSeen, CALLED_AFTER, EntryKind, SEEN_WITHIN, ServingMode, is_last_resort};

const LOOK: Duration = Duration::from_millis(100);
const PACE_MS: u64 = 100;

/// Both directions between each of these nodes and every other voter. Clients and PBX still reach them.
pub fn ways_to_voters(nodes: &[u32]) -> Vec<Match> {
    let ways = (1..=VOTERS).flat_map(|from| (1..=VOTERS).map(move |to| (from, to)));
    let cut = ways.filter(|(from, to)| from != to && (nodes.contains(from) || nodes.contains(to)));
    cut.map(|(from, to)| Match { from: Some(from as usize), to: Some(to as usize), ..Match::default() }).collect()
}

/// The ways on which this fault of a node loses large packets.
pub fn narrow_ways(kind: Kind, node: u32) -> Vec<Match> {
    let mut ways = ways_to_voters(&[node]);
    ways.retain(|way| kind == Kind::LargeLost || way.from == Some(node as usize));
    ways
}

/// How the nodes serve, as last observed.
#[derive(Clone, Copy, Default)]
pub struct Nodes {
    modes: [ServingMode; 2],
    /// The last change before which a node had a quorum.
    had_quorum: Option<Instant>,
}

/// Records how a node serves, by its answers to both health checks.
pub async fn observe(node: u32, address: SocketAddr, recorder: Arc<Recorder>, nodes: watch::Sender<Nodes>) {
    let mut known = None;
    loop {
        // A node that changes between two checks must not count as alone, so the ordinary one is repeated.
        let is_refused = async || answer_to(address, "health").await == Some(false);
        let mode = match serves(address).await {
            true => ServingMode::Paired,
            false if passes(address, LAST_RESORT).await && is_refused().await => ServingMode::Alone,
            false => ServingMode::Out,
        };
        if known.replace(mode) != Some(mode) {
            recorder.add(EntryKind::Alone(AloneSeen::Node { node, mode }));
            nodes.send_modify(|nodes| {
                if nodes.modes.contains(&ServingMode::Paired) {
                    nodes.had_quorum = Some(Instant::now());
                }
                nodes.modes[usize::from(node == 2)] = mode;
            });
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// Sends one request after the other, and signs in again after a 481 or a BYE. A user who makes no calls gets no events, so
/// only the gateway can remove a superseded session.
pub async fn keep_working(user: RccUser, makes_calls: bool, load: Workload, recorder: Arc<Recorder>) {
    while load.shift.goes_on() {
        let answer = match user.with_view(|view| view.calls().first().map(|call| call.id.clone())) {
            Some(call) => user.hang_up(&call).await,
            None if makes_calls => user.make_call(&load.number()).await,
            None => user.do_not_disturb().await,
        };
        if matches!(answer, Err(Unanswered::Sip { status: 481, .. })) || !user.is_signed_in() {
            while sign_in(&user, &recorder).await.is_err() {
                load.shift.pause(PACE_MS).await;
            }
        }
        load.shift.pause(PACE_MS).await;
    }
}

/// Sends no request, and signs in again after a BYE.
pub async fn stay_idle(client: RccUser, load: Workload, recorder: Arc<Recorder>, nodes: watch::Receiver<Nodes>) {
    while load.shift.goes_on() {
        if !client.is_signed_in() && sign_in(&client, &recorder).await.is_ok() {
            let after_ms = nodes.borrow().had_quorum.map_or(0, |at| at.elapsed().as_millis() as u64);
            recorder.add(EntryKind::Alone(AloneSeen::Recalled { user: device_of(client.name()), after_ms }));
        }
        load.shift.pause(PACE_MS).await;
    }
}

/// Calls an idle user once, when a node has been the last resort for long enough.
pub async fn call_idle(
    client: RccUser,
    pbx: PbxControl,
    load: Workload,
    recorder: Arc<Recorder>,
    nodes: watch::Receiver<Nodes>,
) {
    let mut since: Option<Instant> = None;
    while since.is_none_or(|since| since.elapsed() < CALLED_AFTER) {
        if !load.shift.goes_on() {
            return;
        }
        // A busy node misses a health check now and then. That must not put the call off.
        let modes = nodes.borrow().modes;
        if modes.contains(&ServingMode::Paired) {
            since = None;
        } else if is_last_resort(modes) {
            since.get_or_insert_with(Instant::now);
        }
        tokio::time::sleep(LOOK).await;
    }
    let user = device_of(client.name());
    let call = pbx.ring(&user, "+14165550199").await.ok();
    let has_seen = client.until(SEEN_WITHIN, |view| view.calls().first().map(drop)).await.is_some();
    pbx.hang_up(&user, call.as_deref()).await;
    recorder.add(EntryKind::Alone(AloneSeen::Called { user, has_seen }));
}

/// Compares each client's dialog with the sessions that the operator sees.
pub fn count_sessions(site: &Site, users: &[RccUser]) -> Result<(), LiveError> {
    #[derive(Deserialize)]
    struct Listed {
        sessions: Vec<SessionView>,
    }
    let max = (2 * users.len()).to_string();
    let output = upgrade::ctl(site, 1, &["--json", "sessions", "--max", &max])?.output()?;
    let Listed { sessions } = serde_json::from_slice(&output.stdout).map_err(std::io::Error::from)?;
    for client in users {
        let (user, dialog) = (device_of(client.name()), client.remote_tag().unwrap_or_default());
        let own = sessions.iter().filter(|session| device_of(&session.user) == user);
        let sessions = own.map(|session| session.id.clone()).collect();
        site.recorder.add(EntryKind::Alone(AloneSeen::Sessions { user, dialog, sessions }));
    }
    Ok(())
}
