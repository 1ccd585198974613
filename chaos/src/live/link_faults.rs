//! Faults of the links of one node, or to one server of the PBX, while the other links work.

use std::time::Duration;

use lyncpin_lab::pbx::Request;
use lyncpin_lab::pbx::stop_server;
use lyncpin_lab::pbx_control::PbxControl;
use lyncpin_lab::pbx_control::set_habits;
use serde_json::json;
use tokio::time::sleep;

use super::LiveError;
use super::proof::Proof;
use super::site::Site;
use super::undo::Undo;
use crate::fault::Kind;
use crate::random::Rng;

/// Refuses the links of `node`. Silent links are a fault of the network instead.
pub async fn inject(site: &mut Site, kind: Kind, node: u32, rng: &mut Rng) -> Result<(Proof, Undo), LiveError> {
    let pbx = site.pbx_control()?;
    let proof = Proof::Rises(links_lost, links_lost(site), "times a node has logged that a link is down");
    refuse(&pbx, node, true).await?;
    let undo = match kind {
        Kind::LinkFlaps | Kind::LinksFlapInTurn => {
            Undo::Flapping(tokio::spawn(flap(pbx, kind, node, Rng::new(rng.draw()))))
        }
        _ => Undo::Pbx(vec![Request::Heal { link: None }]),
    };
    if kind == Kind::RestartWithoutLink {
        site.kill_node(node)?;
        site.until_seen_down(node).await;
        site.start_node(node)?;
    }
    Ok((proof, undo))
}

/// Fails the links of both nodes to one server. The second server goes silent, because the first one's sessions move there.
pub async fn fail_server(site: &Site, kind: Kind) -> Result<(Proof, Undo), LiveError> {
    let proof = Proof::Rises(links_lost, links_lost(site), "times a node has logged that a link is down");
    let mut undo = Undo::Pbx(vec![Request::Heal { link: None }]);
    if kind == Kind::ServerDoesNotServe {
        set_habits(&site.pbx_control()?, json!({ "links_without_licences": ["n1cm1", "n2cm1"] })).await?;
        undo = Undo::Habits;
    }
    for node in [1, 2] {
        let requests = match kind {
            Kind::ServerCloses => stop_server(&format!("n{node}cm1")),
            Kind::ServerDoesNotServe => {
                vec![Request::Restart { link: Some(format!("n{node}cm1")), forget_calls: false }]
            }
            _ => vec![Request::Freeze { link: format!("n{node}cm2"), on: true }],
        };
        for request in requests {
            if !site.pbx.control(request).await.is_ok() {
                return Err(LiveError::Unavailable("a fault of the PBX: it refused"));
            }
        }
    }
    Ok((proof, undo))
}

/// Closes the links of both nodes once, so that each must look up the PBX again and no handover hides a failure.
pub async fn close_all(site: &Site) -> Result<(), LiveError> {
    for link in ["n1cm1", "n1cm2", "n2cm1", "n2cm2"] {
        if !site.pbx.control(Request::Drop { link: link.to_owned() }).await.is_ok() {
            return Err(LiveError::Unavailable("a fault of the PBX: it refused"));
        }
    }
    Ok(())
}

/// Closes the connections of a node and refuses new ones, or accepts them again.
async fn refuse(pbx: &PbxControl, node: u32, on: bool) -> Result<(), LiveError> {
    for link in [1, 2].map(|link| format!("n{node}cm{link}")) {
        let close = on.then(|| Request::Drop { link: link.clone() });
        for request in [Request::Refuse { link, on }].into_iter().chain(close) {
            if !pbx.request(&request).await?.is_ok() {
                return Err(LiveError::Unavailable("a fault of the PBX: it refused"));
            }
        }
    }
    Ok(())
}

/// Runs until it is aborted. The links of `node` are refused at first.
async fn flap(pbx: PbxControl, kind: Kind, node: u32, mut rng: Rng) {
    let mut is_refused = true;
    loop {
        let (least_ms, most_ms) = kind.flap_ms();
        sleep(Duration::from_millis(rng.between(least_ms, most_ms))).await;
        is_refused = !is_refused;
        // Err: the run is over.
        let _ = refuse(&pbx, node, is_refused).await;
        if kind == Kind::LinksFlapInTurn {
            let _ = refuse(&pbx, 3 - node, !is_refused).await;
        }
    }
}

fn links_lost(site: &Site) -> u64 {
    let logs = [1, 2].map(|node| std::fs::read_to_string(site.log(node)).unwrap_or_default());
    logs.iter().map(|log| log.matches("link down").count() as u64).sum()
}
