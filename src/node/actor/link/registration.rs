//! Connects a link's actor to its node: the registry, the sessions, the lease and the counters.

use std::sync::Arc;
use std::time::Duration;

use actix::prelude::*;
use actix::{Actor, Addr};
use lyncpin_config::{Cti, PhoneSystem};
use lyncpin_core::failover::handover::is_silent;
use lyncpin_core::link::{DownReason, Effect, Input, Link, LinkState};
use lyncpin_core::numbers::party::Party;
use lyncpin_cti::centre::CentreRequest;
use lyncpin_protocol::id::Timestamp;
use tokio::sync::watch;
use tokio::time::timeout;

use super::services::FeatureProbe;
use super::{LinkActor, setting_copies};
use crate::actor::failover::{lost_link, phone_moves, standby};
use crate::actor::messages::ToCentre;
use crate::actor::node::Node;
use crate::actor::node::link_status::{LinkCheck, QueryStatus};
use crate::actor::node::links::{LinkEntry, TableMail};
use crate::actor::node::refusals::Attempt;
use crate::actor::tasks::has_panicked;
use crate::runtime::spawn_local;

const REASON_TIMEOUT: Duration = Duration::from_millis(200);

impl LinkActor {
    /// Runs this link as `entry` of a node. `start` starts the actor. The sessions of a former actor bind to this one.
    pub fn start_in(mut self, node: &Arc<Node>, entry: Arc<LinkEntry>, start: impl FnOnce(Self) -> Addr<Self>) {
        self.attach_calls(node, &entry);
        self.attach_centre(node, &entry);
        self.attach_node(node, &entry);
        self.attach_setting_changes(node, &entry);
        let is_ambiguous = {
            let (node, entry) = (node.clone(), entry.clone());
            Arc::new(move |device: &str| node.session_config.load().numbers(&entry.name).depends_on_origin(device))
        };
        self.driver.mark_parties(is_ambiguous);
        if self.config.address.system == PhoneSystem::Asterisk {
            self.machine.expect_quick_restarts();
        }
        entry.set_features_by_phone(self.config.has_features_by_phone());
        *entry.started_at.lock() = Some(node.clock.now());

        let config = self.config.clone();
        let state = self.watch_state();
        let addr = start(self);
        register(node, &entry, addr.clone(), &config);

        let node = node.clone();
        spawn_local(async move {
            let following = async {
                tokio::select! {
                    biased;
                    () = publish_state(&node, &entry, state.clone()) => {}
                    never = lost_link::run(&node, &entry) => match never {},
                    never = phone_moves::run(&node, &entry) => match never {},
                    never = setting_copies::run(&node, &entry, addr.recipient(), state) => match never {},
                }
            };
            has_panicked("state of a link", following).await;
            entry.set_up(false);
        });
    }

    /// Passes the link's calls to the journals, and its callers to the check of the dial plan.
    fn attach_calls(&mut self, node: &Arc<Node>, entry: &Arc<LinkEntry>) {
        if node.call_feed.is_recording() {
            if self.config.has_whole_calls() {
                self.driver.follow_all_calls();
            } else {
                self.legs = Some(super::Legs::new(node.clone(), entry.clone(), &self.config));
            }
        }
        self.on_caller = {
            let (node, entry) = (node.clone(), entry.clone());
            Box::new(move |caller: Party<'_>| node.recent_callers.note(&node, &entry.name, caller))
        };
        self.on_calls = {
            let (node, entry) = (node.clone(), entry.clone());
            Box::new(move |news, phones| super::whole_calls::deliver(&node, &entry, phones, news))
        };
        self.on_loss = {
            let (feed, name) = (node.call_feed.clone(), entry.name.clone());
            Box::new(move |last_answer| feed.link_is_down(&name, last_answer))
        };
    }

    /// Publishes a contact centre's reports and statuses, and the link's faults.
    fn attach_centre(&mut self, node: &Node, entry: &LinkEntry) {
        let system: Option<Arc<str>> = entry.system.as_deref().map(Arc::from);
        self.on_centre = {
            let (centre, system) = (node.centre.clone(), system.clone());
            Arc::new(move |news| centre.put(system.clone(), news))
        };
        self.on_status_ids = {
            let centre = node.centre.clone();
            Box::new(move |ids| centre.put_statuses(system.clone(), ids))
        };
        self.on_faults = {
            let (centre, name) = (node.centre.clone(), entry.name.clone());
            Box::new(move |faults| centre.set_faults(&name, faults))
        };
    }

    /// Gives the link the node's clock, traces, counters and lease, and its part in a failover.
    fn attach_node(&mut self, node: &Arc<Node>, entry: &Arc<LinkEntry>) {
        self.clock = node.clock;
        self.tap = node.tap.clone();
        self.times_up = entry.times_up();
        self.unmonitored_phones = entry.unmonitored_phones.clone();
        if node.peers.is_some() || node.links.siblings(entry).next().is_some() {
            self.entry = Some(entry.clone());
        }
        // At a contact centre, a monitor logs its user on. A refused password must not be tried at each server.
        if node.links.system_of(entry).has_choice() && self.may_follow_unasked() {
            node.links.system_of(entry).forget_reports(entry.position);
            self.phones.report_presence();
            self.driver.expect_other_servers();
            let (node, entry) = (node.clone(), entry.clone());
            self.on_presence =
                Box::new(move |device, presence| node.links.system_of(&entry).report(device, entry.position, presence));
        }
        if node.peers.is_some() && self.config.has_standby_monitors() {
            self.phones.expect_room_from_standby();
            let (node, entry) = (node.clone(), entry.clone());
            self.on_monitor_limit = Box::new(move || standby::reach_limit(&node, &entry));
        }
        self.may_act = {
            let node = node.clone();
            Arc::new(move || node.may_act())
        };
        self.on_unreadable = {
            let node = node.clone();
            Arc::new(move || node.counters.count("cti", "unreadable"))
        };
        self.wake_session = Box::new({
            let node = node.clone();
            move |session| node.takeovers.wake(session)
        });
    }
}

/// Enters a started actor in the registry, and makes the link's sessions bind to it.
fn register(node: &Node, entry: &Arc<LinkEntry>, addr: Addr<LinkActor>, config: &Cti) {
    let link_handle = Arc::new(LinkActor::mail(&addr));
    // The table is registered before the link, because a session that finds the new link must find its table.
    entry.register_table(TableMail {
        follow: addr.clone().recipient(),
        announce: addr.clone().recipient(),
        synchronise: addr.clone().recipient(),
        hurry: addr.clone().recipient(),
        phones: addr.clone().recipient(),
        sessions: addr.clone().recipient(),
        release: addr.clone().recipient(),
        end_standby: addr.clone().recipient(),
        has_standby_monitors: config.has_standby_monitors(),
        is_separate_server: config.has_whole_calls(),
        spreads_standby: config.has_standby_monitors() && !config.has_whole_calls() && config.leave_after_s > 0,
        leave_after_ms: (config.leave_after_s > 0).then_some(u64::from(config.leave_after_s) * 1_000),
        follows_switchover: config.address.system.facts().is_contact_centre,
    });
    entry.register(link_handle.clone());
    entry.register_checks(addr.recipient());

    if node.centre.is_read {
        // Ignores the mailbox's bound: sent once per run of the link.
        link_handle.centre.do_send(ToCentre(CentreRequest::Follow));
    }
    FeatureProbe::new(entry.clone(), link_handle).start();
    node.routes.bind_again(&entry.name);
}

/// Publishes whether the link is up, until its actor exits.
async fn publish_state(node: &Node, entry: &LinkEntry, mut state: watch::Receiver<LinkState>) {
    loop {
        let is_up = *state.borrow_and_update() == LinkState::Up;
        if entry.is_up() != is_up {
            if !is_up {
                *entry.lost_at.lock() = Some(node.clock.now());
            }
            entry.set_up(is_up);
            entry.observe(node.clock.now());
            node.refusals.attempts.clear(&Attempt::Call { link: entry.name.clone() });
            node.counters.count("link", if is_up { "up" } else { "down" });
            let cause = if is_up { None } else { reason(entry).await };
            node.record_link(&entry.name, is_up, cause);
        }
        if state.changed().await.is_err() {
            return;
        }
    }
}

/// Why the link is down. `None`: the cause is unknown.
async fn reason(entry: &LinkEntry) -> Option<String> {
    let link_handle = entry.mail()?;
    let Ok(Ok(status)) = timeout(REASON_TIMEOUT, link_handle.status.send(QueryStatus)).await else { return None };
    status.last_error
}

// A link's part in the [handover](lyncpin_core::failover::handover): it publishes whether it answers, and handles
// [`LinkCheck`]s.

impl LinkActor {
    pub(super) fn publish_contact(&mut self, ctx: &mut Context<Self>) {
        if self.entry.is_some() && self.machine.is_unresponsive() {
            self.probe(Link::probe, ctx);
        }
        if let Some(entry) = &self.entry {
            entry.set_contact(self.machine.contact());
        }
    }

    fn probe(&mut self, decide: fn(&mut Link, Timestamp) -> Option<Effect>, ctx: &mut Context<Self>) {
        let now = self.clock.now();
        let Some(heartbeat) = decide(&mut self.machine, now) else { return };
        for input in self.execute(heartbeat, now, ctx) {
            self.decide(input, ctx);
        }
    }
}

impl Handler<LinkCheck> for LinkActor {
    type Result = ();

    fn handle(&mut self, check: LinkCheck, ctx: &mut Self::Context) {
        let (generation, now) = (self.machine.generation(), self.clock.now());
        match check {
            LinkCheck::Probe => self.probe(Link::probe, ctx),
            LinkCheck::PingIfIdle => self.probe(Link::ping_if_idle, ctx),
            LinkCheck::CloseIfSilent if self.machine.contact().is_some_and(|contact| is_silent(contact, now)) => {
                self.decide(Input::Closed { generation, reason: DownReason::HeartbeatMissed }, ctx);
            }
            LinkCheck::Retry if self.machine.may_retry_early() => self.decide(Input::Start, ctx),
            LinkCheck::RetryPasswords => self.retry_passwords(ctx),
            LinkCheck::CloseIfSilent | LinkCheck::Retry => {}
        }
        self.after_step(ctx);
    }
}
