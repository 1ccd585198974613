//! Runs the scheduler of watches and the call feed, which record the calls of phones without a client.

use std::sync::Arc;

use lyncpin_core::alert::AlertKind;
use lyncpin_http::feature::{Alerts, Context, Feature};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::watches::scheduler::{Scope, WatchScheduler};
use lyncpin_node::supervision::spec::ChildSpec;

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
        let alerts = self.alerts.clone();
        let set_alert = Box::new(move |alert| alerts.set(AlertKind::PhonesUnwatched, alert));
        tokio::select! {
            () = WatchScheduler::run(self.node.clone(), set_alert, self.scope.clone()) => {}
            never = feed.enforce_budget() => match never {},
            () = feed.follow() => {}
            never = feed.check_calls(&self.node.links) => match never {},
            never = feed.write_reports() => match never {},
            never = feed.keep_up() => match never {},
        }
    }
}
