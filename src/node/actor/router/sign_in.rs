//! Signs users in: commits the record with its claims, then starts the session here or relays the sign-in to
//! another node.
//!
//! A sign-in is relayed if this node accepts no more users, or if another node has a better link to the user's phone
//! system. The client gets its 200 only after the commit. The record's claims decide between competing sign-ins: a copy
//! of the INVITE goes to the session that was committed first, and another user of a claimed phone is refused, unless
//! only a closed phone page has it.
//! A *claim* is a name that the store grants only to one holder, here that of the dialog or of the phone.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::{FutureExt, ready};
use lyncpin_core::attempts::Repeats;
use lyncpin_core::dialog::out_of_dialog::{Outside, outside};
use lyncpin_core::dialog::profile::is_former_page;
use lyncpin_core::dialog::refusal::{Refusal, TryLater};
use lyncpin_core::dialog::sign_in::{self, STATION, SignIn, refuse};
use lyncpin_core::dialog::transaction::OpenRequest;
use lyncpin_core::routing::Accepted;
use lyncpin_core::session::effect::Effect;
use lyncpin_core::session::input::FlowId;
use lyncpin_core::session::{Context, Session};
use lyncpin_protocol::id::SessionId;
use lyncpin_protocol::sip::transaction::invite_key;
use lyncpin_protocol::sip::{Message, reason_of};
use tracing::{info, warn};

use crate::actor::node::Node;
use crate::actor::node::flows::FlowHandle;
use crate::actor::node::refusals::{Attempt, cut, line_of};
use crate::actor::peer_request::PeerReply;
use crate::actor::record::{self, Expected};
use crate::actor::router::{self, relay};
use crate::actor::tasks::{self, has_panicked};
use crate::actor::user_profile::choice;
use crate::runtime;
use crate::store::{CommitRefused, Refusal as StoreRefusal};
use crate::trace::{masked, masked_head};

/// Handles a sign-in: decides, commits the record with its claims, then starts the session.
pub(super) fn arrive(node: &Arc<Node>, flow: &FlowHandle, invite: Box<Message>, open: OpenRequest) {
    sign_in(node, flow, invite, open, true);
}

/// `may_relay`: whether a node with a better link to the user's phone system gets the sign-in. It is relayed for
/// this reason only once.
fn sign_in(node: &Arc<Node>, flow: &FlowHandle, invite: Box<Message>, open: OpenRequest, may_relay: bool) {
    let config = node.session_config.load();
    let cx = Context { config: &config, now: node.clock.now() };
    if node.takes_no_more_users() {
        if node.peers.is_some() {
            return relay_to_any_node(node, flow, invite, open);
        }
        return refuse_no_more_users(node, flow, &open);
    }
    let Some(id) = fresh_id() else {
        flow.outgoing.push(TryLater::NotCommitted.response(cx.config, &open).to_bytes());
        return;
    };

    let link_of = |system: Option<&str>| node.links.pick(system).map(|entry| entry.name.clone());
    let choice_of = |user: &str| choice(&node.records, user);
    match sign_in::sign_in(cx, id, flow.id, &invite, &open, choice_of, link_of) {
        SignIn::Refused { response, refusal, user } => {
            refused(node, refusal, &user, &invite);
            flow.outgoing.push(response.to_bytes());
        }
        SignIn::Welcome { mut session, effects } => {
            // If the phone has a monitor at a link already, the new session shares it.
            if let Some(system) = node.links.system(session.appearance.system.as_deref())
                && system.has_choice()
                && let Some(link) = system.known_link(&config.device_id(&session.appearance))
            {
                session.link.clone_from(&link.name);
            }
            if may_relay && let Some(other) = node_with_better_link(node, &session) {
                return relay_to_better_link(node, other, flow, invite, open);
            }
            commit_and_start(node, flow, session, effects, (open, invite));
        }
    }
}

/// Commits the record of an accepted sign-in, and then calls [`finish_sign_in`]. A task waits for a slow commit.
fn commit_and_start(
    node: &Arc<Node>,
    flow: &FlowHandle,
    session: Box<Session>,
    effects: Vec<Effect>,
    (open, invite): (OpenRequest, Box<Message>),
) {
    let key = record::key(&session.id);
    node.routes.sign_ins(|sign_ins| sign_ins.begin(session.id.clone(), invite_key(&invite)));
    let commit = node.records.commit(&key, 0, record::claims(&session), &*session);
    let commit = match commit.now() {
        Ok(done) if is_taken_by_page(node, &done) => ready(done).left_future(),
        Ok(done) => return finish_sign_in(node, flow, &session, effects, (&open, invite), done),
        Err(pending) => pending.right_future(),
    };
    let (node, flow) = (node.clone(), flow.clone());
    tasks::spawn("sign-in", async move {
        let signing_in = async {
            let mut done = resolve_commit(&node, &session, commit.await).await;
            if is_taken_by_page(&node, &done)
                && session.is_lync()
                && let Some(free_phone) = node.refusals.free_phone.get()
                && (free_phone.0)(session.appearance.clone()).await
            {
                let commit = node.records.commit(&key, 0, record::claims(&session), &*session);
                done = resolve_commit(&node, &session, commit.await).await;
            }
            finish_sign_in(&node, &flow, &session, effects, (&open, invite), done);
        };
        if has_panicked("sign-in", signing_in).await {
            // If the session exists, a retransmitted INVITE finds it.
            node.routes.sign_ins(|sign_ins| sign_ins.remove(&session.id));
        }
    });
}

/// Whether a commit was refused because another person's phone page has the phone.
fn is_taken_by_page(node: &Node, done: &Result<u64, CommitRefused>) -> bool {
    let Err(CommitRefused::Refused(StoreRefusal::Claimed { claim, holder_key, .. })) = done else { return false };
    let Ok(Some(holder)) = node.records.load::<Session>(holder_key) else { return false };
    claim.starts_with(STATION) && !holder.value.is_lync()
}

/// After an unresolved failure, the record may exist nevertheless. Then the commit counts as successful.
async fn resolve_commit(
    node: &Arc<Node>,
    session: &Session,
    done: Result<u64, CommitRefused>,
) -> Result<u64, CommitRefused> {
    match done {
        Err(error) if !error.is_definite() => {
            let expected = Expected::written(session);
            record::is_committed(node.clone(), session.id.clone(), expected).await.ok_or(error)
        }
        settled => settled,
    }
}

fn node_with_better_link(node: &Node, session: &Session) -> Option<String> {
    let system = &session.appearance.system;
    let now = node.clock.now();
    node.links.handover(now, |handover| handover.node_for_sign_in(system, now).map(str::to_owned))?
}

/// If the other node does not accept the sign-in, the session begins here and is handed over later. If both commit
/// it, the claim on its dialog refuses the second one.
fn relay_to_better_link(node: &Arc<Node>, other: String, flow: &FlowHandle, invite: Box<Message>, open: OpenRequest) {
    let (node, flow) = (node.clone(), flow.clone());
    tasks::spawn("sign-in at the node with a link", async move {
        if !relay::bring_sign_in(&node, &other, flow.id, &invite).await {
            sign_in(&node, &flow, invite, open, false);
        }
    });
}

/// This node accepts no more users. Another node signs the user in, and the front end keeps its connection.
fn relay_to_any_node(node: &Arc<Node>, flow: &FlowHandle, invite: Box<Message>, open: OpenRequest) {
    let (node, flow) = (node.clone(), flow.clone());
    tasks::spawn("sign-in at the other node", async move {
        if let Some(peers) = node.peers.clone() {
            for other in peers.other_data_nodes() {
                if relay::bring_sign_in(&node, &other, flow.id, &invite).await {
                    return;
                }
            }
        }
        refuse_no_more_users(&node, &flow, &open);
    });
}

fn refuse_no_more_users(node: &Node, flow: &FlowHandle, open: &OpenRequest) {
    node.counters.count("sign_in_refused", if node.is_draining() { "draining" } else { "full" });
    flow.outgoing.push(TryLater::NoMoreUsers.response(&node.session_config.load(), open).to_bytes());
}

/// A CANCEL is answered where its INVITE is, which can be another node (RFC 3261 §9.2).
pub(super) fn cancel(node: &Arc<Node>, flow: &FlowHandle, request: Box<Message>, open: &OpenRequest) {
    if cancel_here(node, flow, (*request).clone()) {
        return;
    }

    let unknown = open.response_481(&node.session_config.load()).to_bytes();
    let Some(peers) = node.peers.clone() else {
        flow.outgoing.push(unknown);
        return;
    };
    let (node, flow) = (node.clone(), flow.clone());
    tasks::spawn("CANCEL at the other nodes", async move {
        for other in peers.other_data_nodes() {
            if relay::relay_to(&node, &other, flow.id, &request.to_bytes()).await {
                return;
            }
        }
        flow.outgoing.push(unknown);
    });
}

/// False: the INVITE is not at this node.
pub(in crate::actor) fn cancel_here(node: &Arc<Node>, flow: &FlowHandle, request: Message) -> bool {
    if let Some(key) = invite_key(&request)
        && let Some(id) = node.routes.sign_ins(|sign_ins| sign_ins.cancel(key))
    {
        if let Ok(open) = OpenRequest::of(flow.id, &request) {
            // The To tag is that of the answer to the INVITE.
            let mut response = open.response(200, reason_of(200), Some(id.as_str()));
            response.headers.push("Server", &node.session_config.load().product);
            flow.outgoing.push(response.to_bytes());
        }
        return true;
    }
    // The INVITE has already been answered. Its session handles the CANCEL.
    let Some(session) = node.routes.session_of(&request) else { return false };
    router::send_to(node, &session, flow.id, Box::new(request));
    true
}

/// Answers a cancelled INVITE (RFC 3261 §9.2) whose session was committed meanwhile, and removes the record.
pub(in crate::actor) fn end_cancelled(node: &Arc<Node>, flow: FlowId, session: &Session, version: u64) {
    if let Some(unconfirmed) = session.client.as_ref().and_then(|client| client.unconfirmed.as_ref()) {
        let mut response = unconfirmed.open.response(487, reason_of(487), Some(session.id.as_str()));
        response.headers.push("Server", &node.session_config.load().product);
        node.flows.send(flow, response.to_bytes());
    }
    info!(session = %session.id, user = %session.appearance.sip, "sign-in cancelled by the client");
    node.counters.count("sign_in_refused", "cancelled");
    record::forget(node, session, version);
}

/// Handles a sign-in like [`arrive`], for an INVITE that another node has relayed. `flow` represents that node's flow.
pub(in crate::actor) fn take_sign_in(node: &Arc<Node>, flow: &FlowHandle, text: &Bytes) -> PeerReply {
    let Ok(invite) = Message::parse(text) else { return PeerReply::NotMine };
    let Outside::SignIn(open) = outside(&node.session_config.load(), flow.id, &invite, false) else {
        return PeerReply::NotMine;
    };
    let invite = Box::new(invite);
    match node.routes.session_of(&invite) {
        Some(session) => router::send_to(node, &session, flow.id, invite),
        None => sign_in(node, flow, invite, open, false),
    }
    PeerReply::Taken
}

/// Continues a sign-in with the result of its commit: starts the session, refuses the INVITE, or passes it to the
/// session that a copy of it has started.
fn finish_sign_in(
    node: &Arc<Node>,
    flow: &FlowHandle,
    session: &Session,
    effects: Vec<Effect>,
    (open, invite): (&OpenRequest, Box<Message>),
    done: Result<u64, CommitRefused>,
) {
    let config = node.session_config.load();
    if done.is_err() {
        node.routes.sign_ins(|sign_ins| sign_ins.remove(&session.id));
    }
    let is_at_page = is_taken_by_page(node, &done);
    match done {
        Ok(version) => {
            let Some(sessions) = node.sessions.get() else { return };
            let accepted = Accepted { flow: flow.id, first: effects };
            node.routes.sign_ins(|sign_ins| sign_ins.committed(&session.id, accepted));
            if let Err(problem) = sessions.start(session.id.clone()) {
                warn!(user = %session.appearance.sip, reason = %problem, "sign-in not started");
                node.routes.sign_ins(|sign_ins| sign_ins.remove(&session.id));
                record::forget(node, session, version);
                flow.outgoing.push(TryLater::NoMoreUsers.response(&config, open).to_bytes());
                return;
            }
            info!(
                session = %session.id, user = %session.appearance.sip, device = %masked(&session.appearance.device),
                link = %session.link, profile = session.client_name(), "session opened"
            );
            if let Some(client) = session.client.as_ref().filter(|_| session.is_lync()) {
                node.counters.count("sign_in", client.profile.name());
                node.record_sign_in(session, client.profile);
                node.refusals.attempts.succeeded(&Attempt::LyncSignIn, &session.appearance.sip);
            }
        }
        Err(CommitRefused::Refused(StoreRefusal::Claimed { claim, holder, .. })) if claim.starts_with(STATION) => {
            refuse_phone_in_use(node, flow, session, (open, &invite), node.phone_user(&holder, is_at_page));
        }
        // A copy of this INVITE was committed first, on another flow or at another node. This copy gets the
        // recorded answer.
        Err(CommitRefused::Refused(StoreRefusal::Claimed { holder_key, .. })) => {
            if let Some(id) = holder_key.strip_prefix("session/") {
                router::send_to(node, &SessionId::new(id), flow.id, invite);
            }
        }
        Err(other) => {
            warn!(user = %session.appearance.sip, reason = %other, "sign-in not committed");
            flow.outgoing.push(TryLater::NotCommitted.response(&config, open).to_bytes());
        }
    }
}

/// Refuses a sign-in that the user list allows, because another user is signed in at the phone. `cause` names that user.
fn refuse_phone_in_use(
    node: &Node,
    flow: &FlowHandle,
    session: &Session,
    (open, invite): (&OpenRequest, &Message),
    cause: String,
) {
    let refusal = Refusal::StationInUseByAnotherUser;
    let config = node.session_config.load();
    let cx = Context { config: &config, now: node.clock.now() };
    let user = session.appearance.sip.clone();
    let agent = invite.headers.get("User-Agent").unwrap_or_default();
    node.record_phone_in_use(&session.appearance, &line_of(invite), agent, cause);
    if let SignIn::Refused { response, .. } = refuse(cx, open, refusal, user) {
        flow.outgoing.push(response.to_bytes());
    }
}

fn refused(node: &Node, refusal: Option<Refusal>, user: &str, invite: &Message) {
    let name = refusal.map_or("bad_request", Refusal::name);
    node.counters.count("sign_in_refused", name);
    let agent = invite.headers.get("User-Agent").unwrap_or_default();
    node.refusals.add(node.clock.now(), user, name, invite, String::new());
    node.record_refusal(user, name, invite);
    // Clients retry by themselves, so repeated refusals suggest a fault only while this node has no session.
    let repeats = if node.routes.sessions_count() == 0 { Repeats::Count } else { Repeats::Ignore };
    if !is_former_page(agent) {
        node.refusals.attempts.failed(Attempt::LyncSignIn, &cut(user), name, repeats, node.clock.now());
    }
    let line = masked_head(&line_of(invite));
    warn!(user, line, reason = name, agent, "sign-in refused");
}

/// 64 random bits, unique across nodes and restarts. `None`: the kernel provides no random numbers.
fn fresh_id() -> Option<SessionId> {
    let bits = runtime::random()?;
    Some(SessionId::new(format!("{bits:016x}")))
}
