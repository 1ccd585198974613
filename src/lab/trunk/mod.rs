//! A Mediation Server or the trunk of a phone system, for tests and trials. It places and answers calls without media.
//!
//! It is strict: a dialog that does not fit, a missing ACK, a second offer before the answer, and headers that belong
//! to the other side are recorded as faults.

mod call;
mod received;
mod transport;

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use futures_util::future::{AbortHandle, abortable};
use lyncpin_node::runtime;
use lyncpin_protocol::sip::Message;
use parking_lot::{Mutex, MutexGuard};

pub use self::call::Phase;
use self::call::{Call, Exchange, Media, PendingRequest, token};
pub use self::transport::Dial;
use self::transport::Transport;

/// A peer's reaction to a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answering {
    AtOnce,
    /// Until [`TrunkPeer::answer`].
    Rings,
    Refuses(u16),
    /// Not even with 100 Trying.
    Never,
}

#[derive(Clone, Debug)]
pub struct PeerOptions {
    /// Each peer has an address of its own, by which the gateway identifies it. Port 0: the system chooses.
    pub listen: SocketAddr,
    /// The listeners of the gateway's nodes. A new connection leads to the first one that accepts it, as with a name
    /// that has several addresses.
    pub gateways: Vec<SocketAddr>,
    /// A Mediation Server instead of a phone system.
    pub is_lync: bool,
    pub answering: Answering,
}

/// A call as this peer sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeenCall {
    pub id: usize,
    pub phase: Phase,
    pub is_ours: bool,
    pub caller: String,
    pub called: String,
    /// Port and direction of the other side's media.
    pub remote_media: Option<(u16, &'static str)>,
    /// Our own port.
    pub port: u16,
    pub answers: Vec<(String, u16)>,
    pub transfers: Vec<u16>,
}

impl SeenCall {
    fn of(id: usize, call: &Call) -> Self {
        Self {
            id,
            phase: call.phase,
            is_ours: call.is_ours,
            caller: call.caller.clone(),
            called: call.called.clone(),
            remote_media: call.remote_media,
            port: call.media.port,
            answers: call.answers.clone(),
            transfers: call.transfers.clone(),
        }
    }
}

/// A running peer. It stops when it is dropped.
pub struct TrunkPeer {
    shared: Shared,
    tasks: Vec<AbortHandle>,
}

#[derive(Clone)]
struct Shared(Arc<State>);

struct State {
    options: PeerOptions,
    /// Where it listens.
    address: SocketAddr,
    inside: Mutex<Inside>,
    transport: Transport,
    /// `None`: connections are opened over TCP.
    dial: Option<Dial>,
}

struct Inside {
    calls: BTreeMap<usize, Call>,
    answering: Answering,
    faults: Vec<String>,
    /// OPTIONS requests of the gateway.
    probes: usize,
    /// Whether OPTIONS are answered.
    is_mute: bool,
}

impl Drop for TrunkPeer {
    fn drop(&mut self) {
        self.tasks.iter().for_each(AbortHandle::abort);
    }
}

impl TrunkPeer {
    pub async fn start(options: PeerOptions) -> io::Result<Self> {
        let listener = tokio::net::TcpListener::bind(options.listen).await?;
        let mut peer = Self::without_listener(PeerOptions { listen: listener.local_addr()?, ..options }, None);
        peer.spawn(transport::accept(peer.shared.clone(), listener));
        Ok(peer)
    }

    /// A peer without sockets, for the simulator. [`TrunkPeer::attach`] gives it the connections that a gateway opens.
    pub fn in_memory(options: PeerOptions, dial: Dial) -> Self {
        Self::without_listener(options, Some(dial))
    }

    fn without_listener(options: PeerOptions, dial: Option<Dial>) -> Self {
        let inside = Inside {
            calls: BTreeMap::new(),
            answering: options.answering,
            faults: Vec::new(),
            probes: 0,
            is_mute: false,
        };
        let (address, inside, transport) = (options.listen, Mutex::new(inside), Transport::default());
        let mut peer =
            Self { shared: Shared(Arc::new(State { options, address, inside, transport, dial })), tasks: Vec::new() };
        peer.spawn(repeat(peer.shared.clone()));
        peer
    }

    fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        let (task, handle) = abortable(task);
        runtime::spawn(Box::pin(task.map(drop)));
        self.tasks.push(handle);
    }

    pub fn address(&self) -> SocketAddr {
        self.shared.0.address
    }

    pub fn set_answering(&self, answering: Answering) {
        self.shared.lock().answering = answering;
    }

    /// Whether OPTIONS get no answer.
    pub fn set_mute(&self, is_mute: bool) {
        self.shared.lock().is_mute = is_mute;
    }

    /// OPTIONS requests that have arrived.
    pub fn probes(&self) -> usize {
        self.shared.lock().probes
    }

    /// Calls a number. Returns the call's id.
    pub async fn call(&self, caller: &str, called: &str) -> usize {
        self.call_through(None, caller, called).await
    }

    /// Calls a number through one of the gateway's nodes.
    pub async fn call_through(&self, node: Option<usize>, caller: &str, called: &str) -> usize {
        let gateway = self.shared.0.options.gateways[node.unwrap_or_default()];
        let user = if self.shared.0.options.is_lync { ";user=phone" } else { "" };
        let flow = self.shared.flow(node, 0).await;
        let (id, invite) = {
            let mut inside = self.shared.lock();
            let id = inside.calls.last_key_value().map_or(1, |(last, _)| last + 1);
            let local = format!("sip:{caller}@{}{user}", self.address().ip());
            let called = format!("sip:{called}@{gateway}{user}");
            let mut call = self.shared.new_call(id, flow);
            (call.is_ours, call.target, call.caller) = (true, called.clone(), caller.to_owned());
            (call.remote, call.called) = (format!("<{called}>"), called);
            call.local = format!("\"Caller {caller}\" <{local}>;tag={}", token());
            let invite = call.invite("sendrecv");
            inside.calls.insert(id, call);
            (id, invite)
        };
        self.shared.send(flow, &invite);
        id
    }

    /// Sends the INVITE of an unanswered call again, over a new connection (RFC 3263 §4.3).
    pub async fn call_again(&self, id: usize) {
        let flow = self.shared.flow(None, 0).await;
        let again = self.shared.with(id, |call| {
            let lost = call.pending.iter().find(|pending| pending.method == "INVITE")?.flow;
            call.flow = flow;
            Some(call.resend(lost, flow))
        });
        again.iter().flatten().for_each(|invite| self.shared.send(flow, invite));
    }

    /// Answers a call that rings here. A status from 300 refuses it.
    pub fn answer(&self, id: usize, status: u16) {
        let answered = self.shared.with(id, |call| {
            let response = call.answer(status)?;
            call.remember(&response);
            Some((call.flow, response))
        });
        if let Some((flow, response)) = answered {
            self.shared.send(flow, &response);
        }
    }

    /// Ends a call, or gives it up if it is not answered yet.
    pub async fn hang_up(&self, id: usize) {
        if self.seen(id).is_some_and(|call| call.phase == Phase::Talking) {
            self.shared.request(id, "BYE", |_| {}).await;
            self.shared.with(id, |call| {
                call.phase = Phase::Ended(200);
                Some(())
            });
            return;
        }
        let Some(flow) = self.shared.with(id, |call| call.is_calling().then_some(call.flow)) else { return };
        let flow = self.shared.flow(None, flow).await;
        let cancel = self.shared.with(id, |call| {
            call.flow = flow;
            let invite = call.pending.iter().find(|pending| pending.method == "INVITE")?.clone();
            let cancel = call.message("CANCEL", invite.cseq, &invite.branch);
            call.pending.push(PendingRequest { method: "CANCEL".to_owned(), ..invite });
            Some(cancel)
        });
        cancel.iter().for_each(|cancel| self.shared.send(flow, cancel));
    }

    /// Another INVITE in the dialog: `sendonly` holds the call, `sendrecv` resumes it.
    pub async fn offer(&self, id: usize, direction: &'static str) {
        let Some(flow) = self.shared.with(id, |call| Some(call.flow)) else { return };
        let flow = self.shared.flow(None, flow).await;
        let invite = self.shared.with(id, |call| {
            call.flow = flow;
            Some(call.invite(direction))
        });
        invite.iter().for_each(|invite| self.shared.send(flow, invite));
        self.shared.resend(flow).await;
    }

    /// Transfers the call to another number (RFC 3515).
    pub async fn transfer(&self, id: usize, to: &str) {
        let gateway = self.shared.0.options.gateways[0];
        let refer_to = format!("<sip:{to}@{gateway};user=phone>");
        self.shared.request(id, "REFER", |request| request.headers.push("REFER-TO", &refer_to)).await;
    }

    pub fn seen(&self, id: usize) -> Option<SeenCall> {
        self.shared.lock().calls.get(&id).map(|call| SeenCall::of(id, call))
    }

    pub fn calls(&self) -> Vec<SeenCall> {
        self.shared.lock().calls.iter().map(|(id, call)| SeenCall::of(*id, call)).collect()
    }

    /// The calls that have come for this number, in order.
    pub fn called(&self, number: &str) -> Vec<SeenCall> {
        let inside = self.shared.lock();
        let for_it = inside.calls.iter().filter(|(_, call)| !call.is_ours && call.called == number);
        for_it.map(|(id, call)| SeenCall::of(*id, call)).collect()
    }

    /// Forgets the oldest calls that have ended, if there are more than this.
    pub fn forget(&self, calls_max: usize) {
        let mut inside = self.shared.lock();
        let calls = &mut inside.calls;
        while calls.len() > calls_max
            && let Some(id) = calls.iter().find(|(_, call)| call.is_over()).map(|(id, _)| *id)
        {
            calls.remove(&id);
        }
    }

    /// The gateway's protocol violations. Call it when nothing is in progress any more.
    pub fn faults(&self) -> Vec<String> {
        let inside = self.shared.lock();
        let mut faults = inside.faults.clone();
        for (id, call) in &inside.calls {
            if call.unacknowledged.is_some() {
                faults.push(format!("call {id}: our answer was never acknowledged"));
            }
            if call.exchange != Exchange::Settled && !call.is_over() {
                faults.push(format!("call {id}: an offer has no answer"));
            }
            faults.extend(call.pending.iter().map(|pending| format!("call {id}: no answer to {}", pending.method)));
        }
        faults
    }
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Inside> {
        self.0.inside.lock()
    }

    fn with<T>(&self, id: usize, change: impl FnOnce(&mut Call) -> Option<T>) -> Option<T> {
        self.lock().calls.get_mut(&id).and_then(change)
    }

    /// A request in the call's dialog.
    async fn request(&self, id: usize, method: &str, add: impl FnOnce(&mut Message)) {
        let Some(flow) = self.with(id, |call| Some(call.flow)) else { return };
        let flow = self.flow(None, flow).await;
        let request = self.with(id, |call| {
            call.flow = flow;
            let mut request = call.request(method);
            add(&mut request);
            call.expects(&request);
            Some(request)
        });
        request.iter().for_each(|request| self.send(flow, request));
        self.resend(flow).await;
    }

    fn new_call(&self, id: usize, flow: u64) -> Call {
        let address = self.0.address;
        let port = 20_000 + (id % 20_000) as u16 * 2;
        Call {
            phase: Phase::Calling,
            is_ours: false,
            called: String::new(),
            caller: String::new(),
            call_id: token(),
            local: String::new(),
            remote: String::new(),
            remote_tag: None,
            target: String::new(),
            routes: Vec::new(),
            cseq: 0,
            remote_cseq: 0,
            media: Media { address: address.ip(), port, direction: "sendrecv", version: 1 },
            remote_media: None,
            exchange: Exchange::Settled,
            pending: Vec::new(),
            given_up: Vec::new(),
            invite: None,
            unacknowledged: None,
            answers: Vec::new(),
            transfers: Vec::new(),
            served: Vec::new(),
            refresh: None,
            flow,
            contact: format!("<sip:peer@{address};transport=tcp>"),
            is_lync: self.0.options.is_lync,
        }
    }
}

/// Repeats 2xx responses until their ACK arrives (RFC 3261 §13.3.1.4), and refreshes sessions (RFC 4028 §10).
async fn repeat(shared: Shared) {
    loop {
        tokio::time::sleep(Duration::from_millis(500)).await;
        let waiting: Vec<_> = {
            let inside = shared.lock();
            let calls = inside.calls.values().filter(|call| !call.is_over());
            calls.filter_map(|call| Some((call.flow, call.unacknowledged.clone()?.1))).collect()
        };
        for (flow, response) in waiting {
            shared.send(flow, &response);
        }
        let now = Instant::now();
        let due: Vec<(usize, u32)> = {
            let mut inside = shared.lock();
            inside.calls.iter_mut().filter_map(|(id, call)| Some((*id, call.refresh_due(now)?))).collect()
        };
        for (id, interval_s) in due {
            let shared = shared.clone();
            runtime::spawn(Box::pin(async move {
                let timer = format!("{interval_s};refresher=uac");
                shared.request(id, "UPDATE", |update| update.headers.push("SESSION-EXPIRES", timer)).await;
            }));
        }
    }
}

/// A Mediation Server and a phone system on both sides of a pair, and the configuration that connects them.
pub struct Sides {
    pub lync: TrunkPeer,
    pub phones: TrunkPeer,
    /// Where the nodes listen.
    gateways: [SocketAddr; 2],
}

impl Sides {
    /// `hosts`: two addresses of this machine, for the Mediation Server and for the phone system.
    pub async fn start(hosts: [IpAddr; 2], gateways: [SocketAddr; 2], answering: Answering) -> io::Result<Self> {
        let peer = |host, is_lync| {
            let (listen, gateways) = (SocketAddr::new(host, 0), gateways.to_vec());
            TrunkPeer::start(PeerOptions { listen, gateways, is_lync, answering })
        };
        Ok(Self { lync: peer(hosts[0], true).await?, phones: peer(hosts[1], false).await?, gateways })
    }

    /// Two peers that were started for these gateways.
    pub fn of(lync: TrunkPeer, phones: TrunkPeer, gateways: [SocketAddr; 2]) -> Self {
        Self { lync, phones, gateways }
    }

    /// The `[trunk]` section of a node. The first one is 0.
    pub fn section(&self, node: usize) -> String {
        let (listen, lync, phones) = (self.gateways[node], self.lync.address(), self.phones.address());
        format!(
            "[trunk]\nlisten = [\"tcp://{listen}\"]\nfqdn = \"gw.contoso.com\"\noptions_s = 5\n\
             [[trunk.peers]]\nname = \"med01\"\nside = \"lync\"\naddress = \"tcp://{lync}\"\n\
             [[trunk.peers]]\nname = \"pbx1\"\naddress = \"tcp://{phones}\"\n"
        )
    }

    /// Both peers send further requests only to the nodes that serve, as after a health check.
    pub fn follow_health(&self, serving: &[bool]) {
        // With one address for both nodes, they cannot choose.
        if self.gateways[0] == self.gateways[1] {
            return;
        }
        for (node, serves) in serving.iter().enumerate() {
            [&self.lync, &self.phones].into_iter().for_each(|peer| peer.avoid(node, !serves));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_caller_refreshes_the_session_if_it_is_the_refresher() {
        let (listen, answering) = (([127, 0, 0, 1], 0).into(), Answering::Rings);
        let options = PeerOptions { listen, gateways: Vec::new(), is_lync: true, answering };
        let peer = TrunkPeer::start(options).await.unwrap();
        let due_after_900_s = |refresher: &str| {
            let mut call = peer.shared.new_call(1, 0);
            (call.target, call.remote) = ("sip:5102@gw.contoso.com".into(), "<sip:5102@gw.contoso.com>".into());
            call.local = "<sip:5101@contoso.com>;tag=a".into();
            let mut response = Message::reply_to(&call.invite("sendrecv"), 200, "OK");
            response.headers.tag_to("b");
            response.headers.push("Contact", "<sip:gw.contoso.com:5066>");
            response.headers.push("Session-Expires", format!("1800;refresher={refresher}"));
            assert!(call.responded(&response, &mut Vec::new()).is_some(), "an ACK");
            assert_eq!(call.refresh_due(Instant::now()), None);
            let later = Instant::now() + Duration::from_secs(900);
            [call.refresh_due(later), call.refresh_due(later)]
        };
        assert_eq!(due_after_900_s("uac"), [Some(1800), None]);
        assert_eq!(due_after_900_s("uas"), [None, None]);
    }

    #[tokio::test]
    async fn two_open_offers_are_settled_in_any_order_of_their_responses() {
        let listen = ([127, 0, 0, 1], 5060).into();
        let options = PeerOptions { listen, gateways: Vec::new(), is_lync: false, answering: Answering::AtOnce };
        let peer = TrunkPeer::without_listener(options, None);
        for responses in [[(1, 500), (0, 200)], [(0, 200), (1, 500)], [(0, 200), (1, 200)]] {
            let mut call = Call { phase: Phase::Talking, ..peer.shared.new_call(1, 1) };
            let invites = [call.invite("sendonly"), call.invite("sendonly")];
            for (nth, status) in responses {
                let mut response = call.response(&invites[nth], status);
                call::describe(&mut response, &call.media);
                call.responded(&response, &mut Vec::new()).expect("an ACK");
            }
            assert!(call.exchange == Exchange::Settled, "{responses:?}");
        }
    }
}
