//! Watches: sessions that follow the calls of phones without a client.
//!
//! `machine` decides which watches to start and end, and `scheduler` carries that out. The same task runs the call feed.

mod machine;
mod scheduler;

use std::sync::Arc;

use lyncpin_http::feature::{Alerts, Context, Feature};
use lyncpin_node::actor::node::Node;
use lyncpin_node::supervision::spec::ChildSpec;

use self::scheduler::{Scope, WatchScheduler};

/// The feature that runs this node's scheduler of watches.
pub struct WatchedCalls {
    node: Arc<Node>,
    alerts: Arc<Alerts>,
    scope: Scope,
}

impl Feature for WatchedCalls {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("calls", self, Self::run)]
    }
}

impl WatchedCalls {
    pub fn new(context: &Context<'_>) -> Self {
        Self { node: context.node.clone(), alerts: context.alerts.clone(), scope: Scope::from_config(context.config) }
    }

    async fn run(self: Arc<Self>) {
        let feed = &self.node.call_feed;
        tokio::select! {
            () = WatchScheduler::run(self.node.clone(), self.alerts.clone(), self.scope.clone()) => {}
            never = feed.enforce_budget() => match never {},
            () = feed.follow() => {}
            never = feed.check_calls(&self.node.links) => match never {},
            never = feed.write_reports() => match never {},
            never = feed.keep_up() => match never {},
        }
    }
}
