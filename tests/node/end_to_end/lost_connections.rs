//! The front end's connection is cut while a request of a client or of the gateway has no response yet.

use std::io::{Error, ErrorKind};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, OnceLock};

use futures_util::join;
use lyncpin::gateway::Options;
use lyncpin_core::session::effect::NextHop;
use lyncpin_lab::client::{
    CallView, Direction, EventAnswer, FlowId, FrontEnd, FrontEndOptions, Phase, RccUser, Spread, Tap,
};
use lyncpin_lab::pbx::Request;
use lyncpin_node::actor::node::Connect;
use lyncpin_node::transport::Stream;
use lyncpin_protocol::sip::Message;

use super::rig::{Files, PATIENCE, Rig, Wanted, account, run};
use crate::support::wait::until;

/// A front end to which the gateway can connect at some of its addresses.
#[derive(Clone, Default)]
struct Reachable {
    front_end: Arc<OnceLock<FrontEnd>>,
    /// The hosts at which it accepts connections.
    at: &'static [&'static str],
    /// Its firewall drops attempts to connect.
    hangs: bool,
    /// It sends a request again if its connection is lost.
    repeats: bool,
    dialled: Arc<Mutex<Vec<String>>>,
    /// CSeq and body of the received messages, in order.
    received: Arc<Mutex<Vec<(String, String)>>>,
    /// The connection of the last one.
    last_over: Arc<Mutex<Option<FlowId>>>,
}

impl Tap for Reachable {
    fn saw(&self, direction: Direction, flow: FlowId, message: &Message) {
        if direction == Direction::In {
            *self.last_over.lock().unwrap() = Some(flow);
            let cseq = message.headers.get("CSeq").unwrap_or_default().to_owned();
            self.received.lock().unwrap().push((cseq, String::from_utf8_lossy(&message.body).into_owned()));
        }
    }
}

impl Reachable {
    fn at(at: &'static [&'static str]) -> Self {
        Self { at, ..Self::default() }
    }

    fn wanted(&self) -> Wanted<'static> {
        let own = self.clone();
        let connect: Connect = Arc::new(move |NextHop { host, .. }| {
            let is_there = own.at.contains(&host.as_str());
            own.dialled.lock().unwrap().push(host);
            if own.hangs {
                return Box::pin(std::future::pending());
            }
            let (near, far) = Stream::memory(64 * 1024);
            let attached = match is_there {
                true => own.front_end.get().expect("it is there").attach(far).map_err(Error::other),
                false => Err(ErrorKind::ConnectionRefused.into()),
            };
            Box::pin(async move { attached.map(|_| near) })
        });
        let options = Options { arbiters: 2, connect: Some(connect), ..Options::default() };
        // Longer than the test's time limit, so that no timer affects the result.
        Wanted { options, sip: "event_wait_ms = 32000", ..Wanted::default() }
    }

    /// Signs Alice in over one connection. If there are more, her messages use them in turn.
    async fn alice(&self, rig: &Rig) -> RccUser {
        let options = FrontEndOptions {
            tap: Some(Arc::new(self.clone())),
            spread: Spread::ByMessage,
            repeats_on_flow_loss: self.repeats,
            ..FrontEndOptions::front_end("fe01")
        };
        let front_end = rig.front_end(options).await;
        assert!(self.front_end.set(front_end.clone()).is_ok());
        let alice = front_end.user(account(0));
        alice.sign_in().await.unwrap();
        alice
    }

    fn cut(&self) {
        let front_end = self.front_end.get().expect("it is there");
        front_end.flows().into_iter().for_each(|flow| front_end.close(flow));
    }

    /// Alice dials, and her connection is cut before the PBX has responded.
    async fn cut_while_alice_dials(&self, rig: &Rig, alice: &RccUser) {
        rig.pbx_request(Request::Freeze { link: rig.pbx_link(0), on: true }).await;
        let ((), reply) = join!(self.cut_before_the_pbx_responds(rig), alice.make_call("tel:+14165550199"));
        assert!(reply.is_err(), "her front end sees only that the connection is lost");
    }

    /// Waits for the next request. The PBX must be frozen.
    async fn cut_before_the_pbx_responds(&self, rig: &Rig) {
        let requests = &rig.gateway.node().counters.requests;
        let before = requests.load(Ordering::Relaxed);
        until("the gateway has her request", || requests.load(Ordering::Relaxed) > before).await;
        self.cut();
        until("the gateway has seen it", || rig.gateway.node().flows.count() == 0).await;
        rig.pbx_request(Request::Freeze { link: rig.pbx_link(0), on: false }).await;
    }

    /// An outside call rings at Alice's phone. Returns the event that reported it.
    async fn ring(&self, rig: &Rig, alice: &RccUser) -> (String, String) {
        rig.pbx_request(Request::Ring { device: "5101".into(), from: Some("+14165550199".into()) }).await;
        let rings = |view: &CallView| (view.calls().first()?.phase() == Phase::Alerting).then_some(());
        alice.until(PATIENCE, rings).await.expect("it rings");
        self.received.lock().unwrap().last().cloned().expect("an event")
    }

    fn copies_of(&self, event: &(String, String)) -> usize {
        self.received.lock().unwrap().iter().filter(|message| *message == event).count()
    }

    fn dialled(&self) -> Vec<String> {
        self.dialled.lock().unwrap().clone()
    }

    /// Number of received messages with this text.
    fn count(&self, text: &str) -> usize {
        self.received.lock().unwrap().iter().filter(|(_, body)| body.contains(text)).count()
    }

    /// Position of the first received message with this text.
    fn position(&self, text: &str) -> Option<usize> {
        self.received.lock().unwrap().iter().position(|(_, body)| body.contains(text))
    }

    async fn is_answered_once(&self, rig: &Rig) {
        until("the answer is there", || self.position("MakeCallResponse").is_some()).await;
        until("the call is reported", || self.position("OriginatedEvent").is_some()).await;
        assert!(
            self.position("MakeCallResponse") < self.position("ServiceInitiatedEvent"),
            "the answer names the call"
        );
        assert_eq!(rig.asked("MakeCall").await, 1);
    }
}

/// RFC 3261 §18.2.2. Otherwise the user would assume that the call was not made, and dial again.
#[test]
fn an_answer_whose_connection_is_cut_goes_to_the_sender() {
    let front_end = Reachable::at(&["127.0.0.10"]);
    run(
        front_end.wanted(),
        |_| {},
        Files::new(),
        async |rig| {
            let alice = front_end.alice(rig).await;
            front_end.cut_while_alice_dials(rig, &alice).await;
            front_end.is_answered_once(rig).await;
            assert_eq!(front_end.dialled(), ["127.0.0.10"]);
        },
    );
}

#[test]
fn an_answer_takes_the_route_if_the_sender_of_its_request_is_gone() {
    let front_end = Reachable::at(&["fe01"]);
    run(
        front_end.wanted(),
        |_| {},
        Files::new(),
        async |rig| {
            let alice = front_end.alice(rig).await;
            front_end.cut_while_alice_dials(rig, &alice).await;
            front_end.is_answered_once(rig).await;
            assert_eq!(front_end.dialled(), ["127.0.0.10", "fe01"]);
        },
    );
}

#[test]
fn an_answer_that_no_connection_takes_comes_over_the_dialogs_next_one() {
    let front_end = Reachable::at(&[]);
    run(
        front_end.wanted(),
        |_| {},
        Files::new(),
        async |rig| {
            let alice = front_end.alice(rig).await;
            front_end.cut_while_alice_dials(rig, &alice).await;
            until("all ways were tried", || front_end.dialled().len() >= 2).await;
            front_end.front_end.get().unwrap().connect(rig.address(0)).await.unwrap();
            alice.options().await.unwrap();
            front_end.is_answered_once(rig).await;
        },
    );
}

/// Regression: the first answer still waited for a connection, held the events back, and then arrived a second time.
#[test]
fn an_answer_stops_waiting_for_a_connection_when_the_repeated_request_is_answered() {
    let front_end = Reachable { hangs: true, repeats: true, ..Reachable::at(&[]) };
    run(
        front_end.wanted(),
        |_| {},
        Files::new(),
        async |rig| {
            let alice = front_end.alice(rig).await;
            let returning = async {
                front_end.cut_before_the_pbx_responds(rig).await;
                until("the answer waits for a connection", || !front_end.dialled().is_empty()).await;
                front_end.front_end.get().unwrap().connect(rig.address(0)).await.unwrap();
            };
            rig.pbx_request(Request::Freeze { link: rig.pbx_link(0), on: true }).await;
            let ((), reply) = join!(returning, alice.make_call("tel:+14165550199"));
            assert!(reply.unwrap().is_done());
            front_end.is_answered_once(rig).await;
            assert_eq!(front_end.count("MakeCallResponse"), 1);
        },
    );
}

#[test]
fn an_event_whose_connection_is_cut_comes_again_over_the_next_one() {
    let front_end = Reachable::at(&["fe01"]);
    run(
        front_end.wanted(),
        |_| {},
        Files::new(),
        async |rig| {
            let alice = front_end.alice(rig).await;
            alice.answer_events(EventAnswer::Silent);
            let event = front_end.ring(rig, &alice).await;
            alice.answer_events(EventAnswer::Ok);
            front_end.cut();
            until("the same event is there again", || front_end.copies_of(&event) == 2).await;
            assert_eq!(front_end.dialled(), ["fe01"]);
        },
    );
}

/// A front end uses its connections in turn. A response on another connection does not prove that
/// the event has arrived.
#[test]
fn an_event_whose_connection_is_cut_comes_again_although_another_one_had_an_answer_since() {
    let front_end = Reachable::at(&[]);
    run(
        front_end.wanted(),
        |_| {},
        Files::new(),
        async |rig| {
            let alice = front_end.alice(rig).await;
            // After her first response, each event waits for the response to the one before.
            alice.set_do_not_disturb(true).await.unwrap();
            alice.set_do_not_disturb(false).await.unwrap();
            until("both events are there", || front_end.count("DoNotDisturbEvent") == 2).await;
            alice.answer_events(EventAnswer::Silent);
            let event = front_end.ring(rig, &alice).await;
            let its_connection = front_end.last_over.lock().unwrap().expect("it came over one");
            let connections = front_end.front_end.get().expect("it is there");
            connections.connect(rig.address(0)).await.unwrap();
            while *front_end.last_over.lock().unwrap() == Some(its_connection) {
                alice.refresh().await.unwrap();
            }
            alice.answer_events(EventAnswer::Ok);
            connections.close(its_connection);
            until("the same event is there again", || front_end.copies_of(&event) == 2).await;
        },
    );
}

/// Its connection stays open at the gateway, as it does when another machine has taken the address.
#[test]
fn an_unanswered_event_comes_again_if_the_client_has_used_a_connection_that_has_closed_since() {
    let front_end = Reachable::at(&["fe01"]);
    run(
        Wanted { sip: "event_wait_ms = 5000", ..front_end.wanted() },
        |_| {},
        Files::new(),
        async |rig| {
            let alice = front_end.alice(rig).await;
            alice.set_do_not_disturb(true).await.unwrap();
            alice.set_do_not_disturb(false).await.unwrap();
            until("both events are there", || front_end.count("DoNotDisturbEvent") == 2).await;
            alice.answer_events(EventAnswer::Silent);
            let event = front_end.ring(rig, &alice).await;
            let its_connection = *front_end.last_over.lock().unwrap();
            let connections = front_end.front_end.get().expect("it is there");
            connections.connect(rig.address(0)).await.unwrap();
            while *front_end.last_over.lock().unwrap() == its_connection {
                alice.refresh().await.unwrap();
            }
            connections.close(front_end.last_over.lock().unwrap().expect("the answer came over one"));
            until("the same event is there again", || front_end.copies_of(&event) >= 2).await;
        },
    );
}
