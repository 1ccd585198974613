//! Starts and supervises the actors of sessions, and ends sessions that cannot run.

use std::sync::Arc;

use actix::AsyncContext;
use lyncpin_cluster::runtime::check_in_simulation;
use lyncpin_core::failover::server_choice::Requester;
use lyncpin_core::routing::SignInResult;
use lyncpin_core::session::input::Retire;
use lyncpin_core::session::{Context, Session};
use lyncpin_protocol::id::SessionId;
use tracing::{error, warn};

use super::mail::Mail;
use super::{SessionActor, Supervised, link_change};
use crate::actor::messages::{SessionNotice, Unbind};
use crate::actor::node::routes::{Entered, endpoint_key};
use crate::actor::node::{Node, phone_links};
use crate::actor::record;
use crate::actor::router::{relay, sign_in};
use crate::supervision::child::Starter;
use crate::supervision::dynamic::{DynamicEvent, DynamicSupervisor, Executor, Plan};

/// Starts a session on this thread: the first time after its sign-in, later from its record alone.
pub fn start(node: &Arc<Node>, id: &SessionId, starter: Starter) {
    let loaded = match node.records.load::<Session>(&record::key(id)) {
        Ok(Some(loaded)) if loaded.owner == node.records.incarnation() => loaded,
        Ok(_) => {
            node.routes.sign_ins(|sign_ins| sign_ins.remove(id));
            return starter.ignore();
        }
        // The starter is dropped, which counts as a failed start.
        Err(problem) => {
            node.routes.sign_ins(|sign_ins| sign_ins.remove(id));
            return error!(session = %id, reason = %problem, "the session cannot be read");
        }
    };

    // Only the first start finds the result of a sign-in. Every later one resumes the session.
    let accepted = match node.routes.sign_ins(|sign_ins| sign_ins.result(id)) {
        Some(SignInResult::Cancelled(flow)) => {
            sign_in::end_cancelled(node, flow, &loaded.value, loaded.version);
            node.routes.sign_ins(|sign_ins| sign_ins.remove(id));
            return starter.ignore();
        }
        Some(SignInResult::Accepted(accepted)) => Some(accepted),
        None => None,
    };

    let parked = starter.parked().clone();
    let mut session = loaded.value;
    let version = loaded.version;
    let node = node.clone();
    session.begin_as_recorded();
    if session.is_watch() && loaded.claims.holder(&session.appearance.station_claim()).is_none() {
        session.forget_control();
    }
    if let Some(other) = phone_links::replacement(&node, &session.appearance, &session.link, Requester::Resumed) {
        // An earlier actor of this session may still be bound.
        unbind(&node, &session);
        link_change::move_to(&mut session, other);
    }
    let link = node.links.by_name(&session.link);
    session.is_offered(link.and_then(|link| link.features()));
    session.set_features_by_phone(link.is_some_and(|link| link.has_features_by_phone()));

    starter.actor(move |ctx, child| {
        let Entered { last_flows, superseded } =
            node.routes.enter(&session, SessionActor::mail(&ctx.address()), accepted.is_some());
        if let Some(older) = superseded {
            // `older` can be this session, if this node inherited it together with its successor.
            older.notify(SessionNotice::End(Retire::Superseded));
        }

        let is_resumed = accepted.is_none();
        let first = match accepted {
            Some(accepted) => {
                last_flows.set(accepted.flow);
                if let Some(endpoint) = endpoint_key(&session)
                    && node.peers.is_some()
                {
                    relay::supersede_elsewhere(&node, endpoint, session.id.clone(), session.began);
                }
                accepted.first
            }
            None => {
                let config = node.session_config.load();
                session.resume(Context { config: &config, now: node.clock.now() })
            }
        };
        check_in_simulation("session", &session.id, || session.check_invariants(&first));
        let mut actor = SessionActor::new(node, session, version, last_flows, first, Supervised { child, parked });
        if is_resumed {
            actor.test_front_end_if_wanted();
            // The former owner may have missed the user's last choice. A watch stays at its phone.
            if !actor.session.is_watch() {
                actor.mail.push_back(Mail::Notice(SessionNotice::PhoneChosen));
            }
        }
        actor
    });
}

/// Ends a session that cannot be kept running. Its client receives 481 and signs in again.
pub fn give_up(node: &Arc<Node>, id: &SessionId) {
    node.routes.remove(id);
    if let Ok(Some(loaded)) = node.records.load::<Session>(&record::key(id)) {
        node.routes.leave(&loaded.value);
        unbind(node, &loaded.value);
        record::forget(node, &loaded.value, loaded.version);
    }
}

fn unbind(node: &Node, session: &Session) {
    if let Some(link) = node.links.by_name(&session.link).and_then(|entry| entry.mail()) {
        link.unbind.do_send(Unbind { session: session.id.clone() });
    }
}

/// Creates the supervisor and registers it with the node, once. It restarts sessions only while it is run.
pub fn install_supervisor(node: &Arc<Node>, executors: Vec<Executor>) -> DynamicSupervisor<SessionId> {
    let (for_start, for_events) = (Arc::downgrade(node), Arc::downgrade(node));
    let mut plan = Plan::new(move |id: &SessionId, starter| match for_start.upgrade() {
        Some(node) => start(&node, id, starter),
        None => starter.ignore(),
    })
    .executors(executors)
    .on(move |event| {
        if let Some(node) = for_events.upgrade() {
            on_event(&node, event);
        }
    });
    plan.children_max = node.sessions_max;
    node.sessions.get_or_init(|| DynamicSupervisor::new(plan)).clone()
}

fn on_event(node: &Arc<Node>, event: &DynamicEvent<SessionId>) {
    match event {
        DynamicEvent::Exited { key, exit } => {
            node.counters.count("session", "died");
            error!(session = %key, ?exit, "a session actor has crashed; restarting it from its record");
        }
        DynamicEvent::GivenUp { key, exit } => {
            node.counters.count("session", "given_up");
            error!(session = %key, ?exit, "the session actor crashes repeatedly; its client must sign in again");
            give_up(node, key);
        }
        DynamicEvent::Parked { key, input } => {
            node.counters.count("session", "parked");
            error!(session = %key, input, "an input crashed the session three times and is refused from now on");
        }
        DynamicEvent::ExecutorHung { executor } => {
            error!(place = executor, "a session thread does not answer; restart the gateway, the peer takes over");
        }
        DynamicEvent::StillRunning { children } => warn!(children, "some sessions did not stop"),
    }
}
