//! The drill: causes a fault while users send requests and commands, and measures the effect from their side.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};
use std::time::{Duration, Instant};

use lyncpin_cluster::node::failure_detector::FENCED_LOG_LINE;
use lyncpin_lab::load_generator::{LoadMix, LoadResults};
use lyncpin_lab::pbx::{Entry, Occurrence, stop_server};
use lyncpin_protocol::csta::Service;

use super::commands::{Commands, accounts};
use super::report::{Pause, Report};
use super::screen::Screen;
use super::site::Site;
use super::{Fault, VIEWS_TIMEOUT};

/// How long the users are observed, before and after the fault. Includes the time-out of a message to a frozen node.
const WATCHED: Duration = Duration::from_secs(4);
const KILLED_AFTER: Duration = Duration::from_secs(1);
/// 100 users send requests all the time; the others are checked at the end. Only few give commands, so that
/// the others wait for the takeover and not for the PBX.
const LOAD: LoadMix = LoadMix { asking: 100, working: 10, pause_ms: 50, round: 0 };

pub(super) async fn run(site: &mut Site, fault: Fault, out: &mut Screen<'_>) -> io::Result<Report> {
    let (node, users_hit) = gather_users(site).await?;
    let calls_before = calls(site).await?;
    let traffic_before = site.users.status().await?.wire;
    let history_before = site.pbx_control.history_end().await?;
    let started_at = Instant::now();
    let mix = site.users.work(LOAD).await?;
    writeln!(
        out,
        "\nDrill: {} node {node} (pid {}),\nwhich serves {users_hit} users, while {} users ask all the time and {} place, answer,\n\
         hold and end calls ...",
        match fault {
            Fault::Kill => "kill -9 of",
            Fault::Freeze => "SIGSTOP of",
            Fault::RestartBoth => "kill -9 of the other and of",
            Fault::Switchover => "a planned switchover away from",
            Fault::Links => "the phone system forgets all links and monitors of",
            Fault::StopServer => "one of the phone system's two servers stops, and closes the link of",
        },
        site.pid(node),
        mix.asking,
        mix.working
    )?;
    out.flush()?;
    let ringing = site.users.ring_idle(KILLED_AFTER);
    tokio::time::sleep(KILLED_AFTER).await;
    let mut log = site.pair.voter(3 - node, |survivor| survivor.follow())?;
    let mut output = Vec::new();
    let hit = Instant::now();
    match fault {
        Fault::Kill => site.pair.crash(node)?,
        Fault::Freeze => site.pair.signal(node, "STOP")?,
        Fault::RestartBoth => {
            site.pair.crash(3 - node)?;
            site.pair.crash(node)?;
            site.pair.restart_the_ended()?;
        }
        Fault::Switchover => site.pair.ctl(node, "switchover").await?,
        Fault::Links => site.pbx_control.restart().await?,
        // It stays down, so every check below needs the other server.
        Fault::StopServer => {
            for request in stop_server(site.servers[0]) {
                if !site.pbx_control.request(&request).await?.is_ok() {
                    return Err(io::Error::other("the phone system does not stop its server"));
                }
            }
        }
    }
    let exited_ms = (fault == Fault::Kill).then(|| hit.elapsed().as_millis());
    let mut records_moved = None;
    let is_taken_over = matches!(fault, Fault::Kill | Fault::Freeze);
    while is_taken_over && records_moved.is_none() && hit.elapsed() < WATCHED - KILLED_AFTER {
        log.read_to_end(&mut output)?;
        if String::from_utf8_lossy(&output).contains(FENCED_LOG_LINE) {
            records_moved = Some(hit.elapsed());
        }
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    let mut back = None;
    if fault == Fault::RestartBoth && site.until_both_serve().await.is_ok() {
        back = Some(hit.elapsed());
    }
    tokio::time::sleep(WATCHED.saturating_sub(started_at.elapsed())).await;
    if fault == Fault::Freeze {
        // While the users still work: whatever the node sends now counts against it.
        let continued = Instant::now();
        site.pair.signal(node, "CONT")?;
        back = site.until_both_serve().await.ok().map(|()| continued.elapsed());
    }
    let LoadResults { asked, results } = site.users.rest().await?;
    let roll_call = site.users.roll_call().await?;
    let blind_times = ringing.await??;
    let wrong_views = site.users.wrong_views(VIEWS_TIMEOUT).await?;
    let calls_after = calls(site).await?;
    let mut commands = Commands::default();
    let history = site.pbx_control.history(history_before).await?;
    let mut breaches = commands.count(results, accounts(&history));
    let (ghosts, users_lost) = (wrong_views.len(), roll_call.lost.len());
    breaches.extend(wrong_views.into_iter().chain(roll_call.lost));
    let restarted = Instant::now();
    if back.is_none() && site.until_both_serve().await.is_ok() {
        back = Some(restarted.elapsed());
    }
    let traffic = site.users.status().await?.wire;
    Ok(Report {
        fault,
        users: site.users_count,
        users_hit,
        users_kept: site.users_count - users_lost,
        sign_ins: traffic.sign_ins - traffic_before.sign_ins,
        re_invites: traffic.re_invites - traffic_before.re_invites,
        denials: traffic.denials - traffic_before.denials,
        calls: calls_before.len(),
        calls_kept: calls_before.intersection(&calls_after).count(),
        ghosts,
        commands,
        questions: asked.iter().map(|asked| asked.answered + asked.unanswered).sum(),
        unanswered: asked.iter().map(|asked| asked.unanswered).sum(),
        longest_pause: Pause::of(asked.iter().map(|asked| asked.longest_pause_ms).collect()),
        blind_time: (!blind_times.is_empty()).then(|| Pause::of(blind_times)),
        exited_ms,
        records_moved_ms: records_moved.map(|took| took.as_millis()),
        monitors_back_ms: (fault == Fault::Links).then(|| monitors_back_ms(&history)).flatten(),
        all_answered_ms: roll_call.answered_ms,
        node_back_ms: back.map(|took| took.as_millis()),
        breaches,
    })
}

/// Moves all sessions to the node that has most of them. Returns that node and the number of its sessions.
/// On a busy machine the balancer may have sent some or all users to the second node.
async fn gather_users(site: &Site) -> io::Result<(u32, u64)> {
    site.until_both_serve().await?;
    let (first, second) = tokio::try_join!(site.pair.sessions(1), site.pair.sessions(2))?;
    let node = if first >= second { 1 } else { 2 };
    if first > 0 && second > 0 {
        // Err: the fault hits fewer users, and the report has their number.
        let _ = site.pair.ctl(3 - node, "switchover").await;
    }
    Ok((node, site.pair.sessions(node).await?))
}

async fn calls(site: &Site) -> io::Result<BTreeSet<String>> {
    Ok(site.pbx_control.calls().await?.into_iter().map(|call| call.call).collect())
}

/// Time from the first new monitor until the snapshot of the last phone, by the PBX's clock.
fn monitors_back_ms(history: &[Entry]) -> Option<u64> {
    let (mut started_at, mut ended, mut seen) = (None, None, BTreeSet::new());
    for entry in history {
        match &entry.kind {
            Occurrence::Service { service: Service::MonitorStart { .. }, .. } => {
                started_at = started_at.or(Some(entry.ms))
            }
            Occurrence::Service { service: Service::SnapshotDevice { device }, .. } if seen.insert(device) => {
                ended = Some(entry.ms);
            }
            _ => {}
        }
    }
    Some(ended?.saturating_sub(started_at?))
}
