//! The node's child for the calls of all phones: watches, journals and their feed.

use std::sync::Arc;

use super::alerts::Alerts;
use super::watches::{Keeper, watched_systems};
use crate::actor::node::Node;
use crate::actor::record;
use crate::config::Config;
use crate::supervision::child::Exit;
use crate::supervision::spec::ChildSpec;

pub(super) fn calls_child(config: &Config, node: Arc<Node>, alerts: Arc<Alerts>) -> ChildSpec {
    let systems = watched_systems(config);
    ChildSpec::new("calls", move |starter| {
        let (node, alerts, systems) = (node.clone(), alerts.clone(), systems.clone());
        async move {
            starter.local_task(move |mut stop, _| async move {
                let feed = node.call_feed.clone();
                tokio::select! {
                    () = stop.stopped() => {}
                    () = Keeper::run(node, alerts, systems) => {}
                    () = feed.follow() => {}
                    never = feed.write_reports() => match never {},
                    never = feed.keep_up(record::has_call) => match never {},
                }
                Exit::Normal
            });
            Ok(())
        }
    })
}
