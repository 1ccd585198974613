//! The faults of the contact centre and the Lync pool, and the signs of them in the nodes' logs.

use std::fs;

use lyncpin_lab::pbx::Request;

use super::LiveError;
use super::presence::SYSTEM;
use super::proof::Proof;
use super::site::Site;
use crate::fault::Kind;

/// Causes a fault of the contact centre or the pool. Returns what will prove it.
pub async fn inject(site: &Site, kind: Kind) -> Result<Proof, LiveError> {
    let lab =
        site.presence.as_ref().ok_or(LiveError::Unavailable("a fault of a Lync pool: only `presence` has one"))?;
    if kind == Kind::CentreSwitchover {
        let before = connections_to_centre(site);
        lab.centre.control(Request::SwitchOver).await;
        return Ok(Proof::Rises(connections_to_centre, before, "nodes have connected to the other server so far"));
    }
    let before = registrations(site);
    match kind {
        Kind::PoolRestart => lab.pool.restart(),
        Kind::PoolLoss => lab.lose_data().await,
        _ => {
            lab.pool.set_down(0, true);
            lab.pool.set_down(0, false);
        }
    }
    Ok(Proof::Rises(registrations, before, "people were registered again so far"))
}

fn registrations(site: &Site) -> u64 {
    site.presence.as_ref().map_or(0, |lab| lab.pool.answers("REGISTER", 200))
}

fn connections_to_centre(site: &Site) -> u64 {
    logged(site, &["link up", SYSTEM]).len() as u64
}

/// The node that synchronises presence. `None`: no node has done so yet.
pub fn working_node(site: &Site) -> Option<u32> {
    logged(site, &["this node synchronises presence"]).last().map(|(_, node)| *node)
}

/// Lines with all these words in the logs of both nodes, in order of time.
fn logged(site: &Site, words: &[&str]) -> Vec<(String, u32)> {
    let mut found = Vec::new();
    for node in [1, 2] {
        let log = fs::read(site.log(node)).unwrap_or_default();
        let text = String::from_utf8_lossy(&log);
        let lines = text.lines().filter(|line| words.iter().all(|word| line.contains(word)));
        found.extend(lines.map(|line| (line.to_owned(), node)));
    }
    // Each line begins with its time.
    found.sort();
    found
}
