//! "In a call" in Microsoft Teams. Every node signs in, so a fault shows before a takeover; one of them sends.

mod access;
mod health;
mod records;
mod sender;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;
use tracing::debug;

use self::access::Access;
use self::health::Health;
use self::records::ROSTER;
use super::alerts::Alerts;
use crate::actor::node::Node;
use crate::config::Teams;
use crate::supervision::child::Exit;
use crate::supervision::spec::ChildSpec;
use crate::teams::{GraphClient, Step};

const TICK: Duration = Duration::from_millis(500);

pub(super) fn teams_child(settings: Teams, node: Arc<Node>, alerts: Arc<Alerts>) -> ChildSpec {
    ChildSpec::new("teams", move |starter| {
        let (settings, node, alerts) = (settings.clone(), node.clone(), alerts.clone());
        async move {
            starter.local_task(move |mut stop, _| async move {
                let (access, health) = (Access::default(), Health::default());
                tokio::select! {
                    () = stop.stopped() => Exit::Normal,
                    never = work(&settings, &node, &access, &health) => match never {},
                    never = report(&node, &access, &health, &alerts) => match never {},
                }
            });
            Ok(())
        }
    })
}

async fn work(settings: &Teams, node: &Arc<Node>, access: &Access, health: &Health) -> Infallible {
    let client = loop {
        match GraphClient::new(settings).await {
            Ok(client) => break client.behind(node.gate()),
            Err(error) => health.note(Step::SignIn, Some(&error), &node.counters),
        }
        sleep(4 * TICK).await;
    };
    // The other node may serve alone, too.
    let rate = settings.requests_per_second / if node.serves_alone { 2 } else { 1 };
    tokio::select! {
        never = access.keep(&client, node, health) => never,
        never = sender::run(&client, node, access, health, rate) => never,
    }
}

/// Publishes this node's alert, and whether it is a candidate for sending.
async fn report(node: &Node, access: &Access, health: &Health, alerts: &Alerts) -> Infallible {
    let (records, this_node) = (&node.records, node.records.incarnation());
    let seat = records.node_of(this_node).unwrap_or_default();
    loop {
        sleep(TICK).await;
        alerts.set_file(health::ALERT, health.alert());
        let candidates = ROSTER.candidates(records);
        let has_seat = candidates.iter().any(|member| member.incarnation == this_node);
        let is_needed = candidates.iter().all(|member| member.incarnation == this_node);
        let is_fit = !node.is_draining() && !health.is_failing(Step::SignIn);
        let result = match (has_seat, access.token().is_some() && (is_fit || is_needed)) {
            (false, true) => ROSTER.enter(records, &seat).await,
            (true, false) => ROSTER.leave(records, &seat).await,
            _ => Ok(()),
        };
        if let Err(error) = result {
            debug!(reason = %error, "the candidates for Teams cannot be changed yet");
        }
    }
}
