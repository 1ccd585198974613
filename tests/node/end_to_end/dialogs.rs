//! Dialogs as front ends handle them: over several connections, with changed routes, and after a NEGOTIATE.

use std::sync::{Arc, Mutex, OnceLock};

use lyncpin::gateway::Options;
use lyncpin_core::session::Session;
use lyncpin_core::session::effect::NextHop;
use lyncpin_lab::client::{Direction, EventAnswer, FlowId, FrontEnd, FrontEndOptions, Spread, Tap};
use lyncpin_lab::pbx::Request;
use lyncpin_node::actor::node::Connect;
use lyncpin_node::transport::Stream;
use lyncpin_protocol::sip::Message;

use super::rig::{Files, PATIENCE, Wanted, account, is_clean, one_call, run};
use crate::support::wait::until;

/// Method and flow of every request that the front end receives.
#[derive(Default)]
struct Incoming(Mutex<Vec<(String, FlowId)>>);

impl Tap for Incoming {
    fn saw(&self, direction: Direction, flow: FlowId, message: &Message) {
        if direction == Direction::In
            && let Some(method) = message.method()
        {
            self.0.lock().unwrap().push((method.to_owned(), flow));
        }
    }
}

#[test]
fn one_dialog_over_four_connections_keeps_its_order() {
    run(
        Wanted::default(),
        |_| {},
        Files::new(),
        async |rig| {
            let options =
                FrontEndOptions { spread: Spread::ByMessage, ..FrontEndOptions::front_end("fe01.contoso.com") };
            let front_end = rig.front_end(options).await;
            for _ in 0..3 {
                front_end.connect(rig.address(0)).await.unwrap();
            }
            assert_eq!(front_end.flows().len(), 4);
            let (alice, bob) = (front_end.user(account(0)), front_end.user(account(1)));
            alice.sign_in().await.unwrap();
            bob.sign_in().await.unwrap();
            for _ in 0..10 {
                one_call(&alice, &bob).await;
                one_call(&bob, &alice).await;
                alice.refresh().await.unwrap();
            }
            is_clean(&[&alice, &bob]);
            assert_eq!((front_end.strays(), front_end.malformed()), (0, 0));
        },
    );
}

#[test]
fn an_update_with_a_new_record_route_moves_the_events() {
    // MS-SIPRE 3.7.5: the route set of a dialog is replaced.
    run(
        Wanted::default(),
        |_| {},
        Files::new(),
        async |rig| {
            let tap = Arc::new(Incoming::default());
            let options = FrontEndOptions { tap: Some(tap.clone()), ..FrontEndOptions::front_end("fe01.contoso.com") };
            let front_end = rig.front_end(options).await;
            let old = front_end.flows()[0];
            let alice = front_end.user(account(0));
            alice.use_flow(old);
            alice.sign_in().await.unwrap();
            let rings = async || {
                rig.pbx_request(Request::Ring { device: "5101".into(), from: Some("+14165550199".into()) }).await;
                let id = alice.until(PATIENCE, |view| Some(view.calls().first()?.id.clone())).await.expect("it rings");
                rig.pbx_request(Request::Hangup { device: "5101".into(), call: Some(id) }).await;
                alice.until(PATIENCE, |view| view.calls().is_empty().then_some(())).await.expect("it ends");
                std::mem::take(&mut *tap.0.lock().unwrap())
            };
            let seen = rings().await;
            assert!(seen.len() >= 2 && seen.iter().all(|(method, flow)| method == "INFO" && *flow == old), "{seen:?}");
            let new = front_end.connect(rig.address(0)).await.unwrap();
            alice.use_flow(new);
            let route =
                "<sip:fe02.contoso.com:5061;transport=tls;opaque=state:T:F:Ci.R2a1f01;lr;ms-route-sig=bbEXAMPLE>";
            alice.update_route(Arc::new([route.to_owned()])).await.unwrap();
            let seen = rings().await;
            assert!(seen.len() >= 2 && seen.iter().all(|(_, flow)| *flow == new), "{seen:?}");
            // This also works without the old connection. Each event names the new route, or the client
            // would report a violation.
            front_end.close(old);
            assert!(!rings().await.is_empty());
            is_clean(&[&alice]);
        },
    );
}

#[test]
fn an_event_whose_route_is_gone_is_sent_when_the_client_has_repaired_it() {
    // MS-SIPRE 3.7.4.1, 3.7.5.1: after a client has changed its network, its front end cannot use the old route set.
    // If the client does not support the repair, it gets 481, and the dialog is over.
    run(
        Wanted::default(),
        |_| {},
        Files::new(),
        async |rig| {
            let front_end = rig.front_end(FrontEndOptions::front_end("fe01.contoso.com")).await;
            let alice = front_end.user(account(0));
            alice.sign_in().await.unwrap();
            let dialog = (alice.remote_tag(), alice.xref());
            let recovery_action = Some("Wait-For-Session-Update".to_owned());
            alice.answer_events(EventAnswer::Refused { status: 430, recovery_action });
            rig.pbx_request(Request::Ring { device: "5101".into(), from: Some("+14165550199".into()) }).await;
            let session =
                || rig.gateway.node().records.load::<Session>(&format!("session/{}", dialog.0.as_ref().unwrap()));
            let is_held_back = || {
                session().unwrap().and_then(|session| session.value.client).is_some_and(|client| client.is_held_back())
            };
            until("the event waits for the client", is_held_back).await;
            alice.answer_events(EventAnswer::Ok);
            alice.update_route(FrontEndOptions::front_end("fe02.contoso.com").record_route).await.unwrap();
            alice.until(PATIENCE, |view| (!view.calls().is_empty()).then_some(())).await.expect("it rings");
            assert_eq!((alice.remote_tag(), alice.xref()), dialog);
            is_clean(&[&alice]);
        },
    );
}

#[test]
fn a_front_end_that_negotiates_first_is_refused_and_continues() {
    run(
        Wanted::default(),
        |_| {},
        Files::new(),
        async |rig| {
            let options = FrontEndOptions { negotiates: true, ..FrontEndOptions::front_end("fe01.contoso.com") };
            let front_end = rig.front_end(options).await;
            let (alice, bob) = (front_end.user(account(0)), front_end.user(account(1)));
            alice.sign_in().await.unwrap();
            bob.sign_in().await.unwrap();
            one_call(&alice, &bob).await;
            is_clean(&[&alice, &bob]);
        },
    );
}

/// A front end that also listens and accepts the gateway's connections. Records the addresses
/// that the gateway dialled.
#[derive(Clone, Default)]
struct Listening {
    front_end: Arc<OnceLock<FrontEnd>>,
    dialled: Arc<Mutex<Vec<NextHop>>>,
}

impl Listening {
    fn wanted(&self) -> Wanted<'static> {
        let own = self.clone();
        let connect: Connect = Arc::new(move |hop| {
            own.dialled.lock().unwrap().push(hop);
            let (near, far) = Stream::memory(64 * 1024);
            let attached = own.front_end.get().expect("it is there").attach(far);
            Box::pin(async move { attached.map(|_| near).map_err(std::io::Error::other) })
        });
        Wanted { options: Options { arbiters: 2, connect: Some(connect), ..Options::default() }, ..Wanted::default() }
    }

    fn dialled(&self) -> Vec<NextHop> {
        self.dialled.lock().unwrap().clone()
    }
}

#[test]
fn an_event_whose_connection_is_gone_is_carried_to_where_the_latest_route_leads() {
    // RFC 3261 §12.2.1.1, §18.2.2: the next hop is the first route, over a connection that the gateway opens.
    let listening = Listening::default();
    run(
        listening.wanted(),
        |_| {},
        Files::new(),
        async |rig| {
            let front_end = rig.front_end(FrontEndOptions::front_end("fe01.contoso.com")).await;
            assert!(listening.front_end.set(front_end.clone()).is_ok());
            let alice = front_end.user(account(0));
            alice.sign_in().await.unwrap();
            let hop = |host: &str| NextHop { host: host.into(), port: 5061, secure: true };
            let mut expected = Vec::new();
            for host in ["fe01.contoso.com", "fe02.contoso.com", "fe03.contoso.com"] {
                if host != "fe01.contoso.com" {
                    alice.update_route(FrontEndOptions::front_end(host).record_route).await.unwrap();
                }
                front_end.flows().into_iter().for_each(|flow| front_end.close(flow));
                until("the gateway has seen it", || rig.gateway.node().flows.count() == 0).await;
                rig.pbx_request(Request::Ring { device: "5101".into(), from: Some("+14165550199".into()) }).await;
                let call =
                    alice.until(PATIENCE, |view| Some(view.calls().first()?.id.clone())).await.expect("it rings");
                expected.push(hop(host));
                assert_eq!(listening.dialled(), expected);
                // The dialog continues over the connection that the gateway opened.
                assert!(alice.answer(&call).await.unwrap().is_done());
                assert!(alice.hang_up(&call).await.unwrap().is_done());
                alice.until(PATIENCE, |view| view.calls().is_empty().then_some(())).await.expect("it ends");
                assert_eq!((listening.dialled(), rig.gateway.node().flows.count()), (expected.clone(), 1));
            }
            is_clean(&[&alice]);
        },
    );
}
