//! Crashes of the gateway's actors: the session continues for its client, with the same
//! dialog and the same monitor.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use lyncpin::gateway::Options;
use lyncpin_cti::{BoxedStream, Connecting, Connector, CtiAddress};
use lyncpin_lab::client::RccUser;
use lyncpin_lab::pbx::{Entry, Occurrence, Request};
use lyncpin_protocol::csta::{Outcome, Service};
use lyncpin_protocol::id::SessionId;

use super::raw::{CSTA, HandMade, service, status_request};
use super::rig::{Rig, config_text, one_call, run, run_with};
use crate::support::pbx::{calls, history};
use crate::support::wait::{until, until_async};

async fn kill(rig: &Rig, user: &RccUser) {
    kill_tag(rig, &user.remote_tag().unwrap()).await;
}

async fn kill_tag(rig: &Rig, tag: &str) {
    let sessions = rig.gateway.node().sessions.get().unwrap();
    let exits = rig.counted("session", "died");
    assert!(sessions.kill(&SessionId::new(tag)));
    until("it is noticed", || rig.counted("session", "died") > exits).await;
}

#[test]
fn a_crashed_session_continues_with_the_same_dialog_and_monitor() {
    run("", "", async |rig| {
        let ((_one, carol), (_two, dave)) = (rig.user(2).await, rig.user(3).await);
        carol.sign_in().await.unwrap();
        dave.sign_in().await.unwrap();
        let who = (carol.remote_tag(), carol.xref());
        for _ in 0..3 {
            kill(rig, &carol).await;
            one_call(&dave, &carol).await;
            kill(rig, &dave).await;
            one_call(&dave, &carol).await;
            carol.refresh().await.unwrap();
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        assert_eq!((carol.remote_tag(), carol.xref()), who);
        // During a call: it must neither be lost nor reported twice.
        let call = dave.make_call(&carol.line()).await.unwrap().call().unwrap().call.clone();
        let theirs = carol.until(super::rig::PATIENCE, |view| Some(view.calls().first()?.id.clone())).await.unwrap();
        kill(rig, &carol).await;
        kill(rig, &dave).await;
        assert!(carol.answer(&theirs).await.unwrap().is_done());
        dave.until(super::rig::PATIENCE, |view| {
            (view.phase(&call)? == lyncpin_lab::client::Phase::Talking).then_some(())
        })
        .await
        .unwrap();
        kill(rig, &dave).await;
        assert!(carol.hang_up(&theirs).await.unwrap().is_done());
        for user in [&carol, &dave] {
            user.until(super::rig::PATIENCE, |view| view.calls().is_empty().then_some(())).await.unwrap();
            let grave: Vec<_> = user.violations().into_iter().filter(|v| !v.is_explained_by_takeover()).collect();
            assert_eq!(grave, [], "{}", user.name());
            user.sign_out().await.unwrap();
        }
    });
}

#[test]
fn a_session_that_crashes_during_make_call_answers_it_and_dials_once() {
    run("", "", async |rig| {
        let (_one, carol) = rig.user(2).await;
        carol.sign_in().await.unwrap();
        rig.pbx().control(Request::Delay { link: "lab".into(), ms: 300 }).await;
        let asking = carol.clone();
        let asked = tokio::task::spawn_local(async move { asking.make_call("tel:+14255550104").await });
        let tag = carol.remote_tag().unwrap();
        until("it is asked", || !rig.record(&tag).pending_commands.is_empty()).await;
        kill(rig, &carol).await;
        rig.pbx().control(Request::Heal { link: None }).await;
        let reply = asked.await.unwrap().expect("an answer, although its actor crashed");
        let made = calls(rig.pbx()).await;
        assert_eq!((made.len(), reply.is_done()), (1, true), "{made:?}");
        let call = reply.call().unwrap().call.clone();
        assert!(carol.hang_up(&call).await.unwrap().is_done());
        carol.until(super::rig::PATIENCE, |view| view.calls().is_empty().then_some(())).await.unwrap();
        assert_eq!(calls(rig.pbx()).await, []);
        carol.sign_out().await.unwrap();
    });
}

/// Number of questions about "do not disturb" that the PBX has received.
async fn questions(rig: &Rig) -> usize {
    let is_query =
        |entry: &&Entry| matches!(&entry.kind, Occurrence::Service { service: Service::GetDoNotDisturb { .. }, .. });
    history(rig.pbx()).await.iter().filter(is_query).count()
}

#[test]
fn a_session_that_crashes_with_an_open_question_asks_again() {
    run("", "", async |rig| {
        let (_one, carol) = rig.user(2).await;
        carol.sign_in().await.unwrap();
        rig.pbx().control(Request::DropAnswers { link: "lab".into(), every: 1 }).await;
        let asking = carol.clone();
        let asked = tokio::task::spawn_local(async move { asking.do_not_disturb().await });
        until_async("the phone system is asked", async || questions(rig).await > 0).await;
        rig.pbx().control(Request::Dnd { device: "5103".into(), on: true }).await;
        rig.pbx().control(Request::Heal { link: None }).await;
        kill(rig, &carol).await;
        let reply = asked.await.unwrap().expect("an answer, although its actor crashed");
        assert_eq!(reply.outcome, Outcome::GetDoNotDisturb { on: true });
        assert_eq!(questions(rig).await, 2, "the first one had no answer");
        let grave: Vec<_> = carol.violations().into_iter().filter(|v| !v.is_explained_by_takeover()).collect();
        assert_eq!(grave, []);
        carol.sign_out().await.unwrap();
    });
}

#[test]
fn messages_in_the_mailbox_of_a_crashed_session_are_answered() {
    run("", "", async |rig| {
        let mut made = HandMade::sign_in(rig.address(), 2, "mail").await;
        for round in 1..=3 {
            let flood: String = (0..200).map(|_| made.info(&service("GetCSTAFeatures", ""))).collect();
            let tag = SessionId::new(made.to_tag.as_str());
            // The actor that answered last may already be exiting.
            let killing = until("it runs", || rig.gateway.node().sessions.get().unwrap().kill(&tag));
            let (answers, ()) = tokio::join!(made.raw.flood(flood, 200), killing);
            // How many overflow the queue depends on how soon the actor restarts.
            let refused = answers.iter().filter(|answer| answer.status() == Some(500)).count();
            let done = answers.iter().filter(|answer| answer.status() == Some(200)).count();
            assert_eq!(refused + done, 200, "no 481 for a dialog that exists, and no silence");
            until("it has crashed", || rig.counted("session", "died") >= round).await;
            let is_served = async || made.exchange(&service("GetCSTAFeatures", "")).await.status() == Some(200);
            until_async("the session is served again", is_served).await;
        }
        made.bye().await;
    });
}

#[test]
fn messages_queued_at_a_crash_are_handled_in_order_after_the_restart() {
    run_with(&config_text("", ""), Options::default(), async |rig| {
        let mut made = HandMade::sign_in(rig.address(), 2, "unheard").await;
        let (node, tag) = (rig.gateway.node().clone(), SessionId::new(made.to_tag.as_str()));
        let was_queued = Arc::new(AtomicBool::new(false));
        for round in 1..=3 {
            let first = made.cseq + 1;
            // Fewer than the mailbox holds, so none is refused.
            let infos: String = (0..40).map(|_| made.info(&service("GetCSTAFeatures", ""))).collect();
            let before = node.counters.requests.load(Ordering::Relaxed);
            let (own, tag, was_queued) = (node.clone(), tag.clone(), was_queued.clone());
            // On the only thread, this task runs between the flow's and the session's: the flow has delivered the
            // requests, and the session has not handled them yet.
            let killing = tokio::task::spawn_local(async move {
                while own.counters.requests.load(Ordering::Relaxed) == before {
                    tokio::task::yield_now().await;
                }
                assert!(own.sessions.get().unwrap().kill(&tag));
                // Without a timer: on a busy machine the restart's timer may fire first, and empty the queue.
                while !own.routes.has_queued() {
                    tokio::task::yield_now().await;
                }
                was_queued.store(true, Ordering::Relaxed);
            });
            made.raw.send(infos).await;
            for cseq in first..first + 40 {
                let answer = made.raw.answer().await.expect("the flow stands");
                assert_eq!(
                    (answer.status(), answer.headers.cseq().unwrap().number),
                    (Some(200), cseq),
                    "round {round}"
                );
            }
            until("it runs again", || rig.counted("session", "died") == round).await;
            killing.abort();
        }
        assert!(was_queued.load(Ordering::Relaxed), "it was killed with a full mailbox, or this proves nothing");
        assert!(!node.routes.has_queued());
        made.bye().await;
    });
}

/// Panics in the session's actor when it logs a request with an old CSeq.
struct PanicOnOldCSeq;

impl tracing::Subscriber for PanicOnOldCSeq {
    fn enabled(&self, metadata: &tracing::Metadata<'_>) -> bool {
        metadata.target().starts_with("lyncpin_node::actor::session")
    }

    fn event(&self, event: &tracing::Event<'_>) {
        struct Reason(bool);
        impl tracing::field::Visit for Reason {
            fn record_str(&mut self, _: &tracing::field::Field, value: &str) {
                self.0 |= value == "late_cseq";
            }
            fn record_debug(&mut self, _: &tracing::field::Field, _: &dyn std::fmt::Debug) {}
        }
        let mut reason = Reason(false);
        event.record(&mut reason);
        assert!(!reason.0, "planted: this input crashes the session");
    }

    fn new_span(&self, _: &tracing::span::Attributes<'_>) -> tracing::span::Id {
        tracing::span::Id::from_u64(1)
    }
    fn record(&self, _: &tracing::span::Id, _: &tracing::span::Record<'_>) {}
    fn record_follows_from(&self, _: &tracing::span::Id, _: &tracing::span::Id) {}
    fn enter(&self, _: &tracing::span::Id) {}
    fn exit(&self, _: &tracing::span::Id) {}
}

#[test]
fn a_request_that_crashes_its_session_three_times_is_answered_500() {
    // On the calling thread, where the subscriber is set.
    run_with(&config_text("", ""), Options::default(), async |rig| {
        let ((_one, carol), (_two, dave)) = (rig.user(3).await, rig.user(4).await);
        carol.sign_in().await.unwrap();
        dave.sign_in().await.unwrap();
        let mut made = HandMade::sign_in(rig.address(), 2, "grudge").await;
        assert_eq!(made.exchange(&service("GetCSTAFeatures", "")).await.status(), Some(200));
        let _grudge = tracing::subscriber::set_default(PanicOnOldCSeq);
        // pidgin-sipe's refresh: CSeq 1 again, in a new transaction.
        let poison = |made: &HandMade, nth: u32| {
            let invite = made.request("INVITE", 1, "INVITE", CSTA, &status_request(&made.line));
            invite.replace("branch=z9hG4bKr1", &format!("branch=z9hG4bKpoison{nth}"))
        };
        let sessions = rig.gateway.node().sessions.get().unwrap();
        for nth in 1..=3 {
            assert_eq!(sessions.parked(), []);
            made.raw.send(poison(&made, nth)).await;
            until("it crashes", || rig.counted("session", "died") == u64::from(nth)).await;
            // Each restarted actor works.
            assert_eq!(made.exchange(&service("GetCSTAFeatures", "")).await.status(), Some(200), "start {nth}");
        }
        until("it is parked", || sessions.parked().len() == 1).await;
        for nth in 4..=6 {
            assert_eq!(made.raw.request(poison(&made, nth)).await, Some(500));
            assert_eq!(made.exchange(&service("GetCSTAFeatures", "")).await.status(), Some(200));
        }
        let counted = ["died", "parked", "input_parked"].map(|name| rig.counted("session", name));
        assert_eq!(counted, [3, 1, 3], "it did not crash again");
        one_call(&carol, &dave).await;
        for user in [&carol, &dave] {
            assert_eq!(user.violations(), [], "{}", user.name());
            user.sign_out().await.unwrap();
        }
        made.bye().await;
        until("nothing is left of it", || sessions.parked().is_empty() && rig.sessions_count() == 0).await;
    });
}

/// Panics in the link's actor on request.
#[derive(Default)]
struct PanicOnRequest(AtomicU32);

impl Connector for PanicOnRequest {
    fn connect(&self, address: &CtiAddress) -> Connecting {
        if self.0.fetch_sub(1, Ordering::Relaxed) == 1 {
            panic!("planted: the link's actor crashes");
        }
        let target = (address.host.clone(), address.port);
        Box::pin(async move { Ok(Box::new(tokio::net::TcpStream::connect(target).await?) as BoxedStream) })
    }
}

#[test]
fn sessions_bind_to_a_restarted_link_actor() {
    let connector = Arc::new(PanicOnRequest::default());
    let options = Options { cti_connector: Some(connector.clone()), ..super::rig::two_threads() };
    run_with(&config_text("", ""), options, async |rig| {
        let ((_one, carol), (_two, dave)) = (rig.user(2).await, rig.user(3).await);
        carol.sign_in().await.unwrap();
        dave.sign_in().await.unwrap();
        let who = (carol.remote_tag(), carol.xref());
        connector.0.store(1, Ordering::Relaxed);
        rig.pbx().control(Request::Drop { link: "lab".into() }).await;
        let link = rig.gateway.node().links.iter().next().unwrap().clone();
        until("the link is down", || !link.is_up()).await;
        until("the link is up again", || link.is_up()).await;
        // A call may be refused until the session is bound to the new link. It is never half made.
        until("the sessions are bound", || rig.record(carol.remote_tag().as_deref().unwrap()).waiting.is_empty()).await;
        let places_a_call = async || dave.make_call("tel:+14255550199").await.unwrap().call().cloned();
        let call = until_async("dave is served again", places_a_call).await;
        dave.hang_up(&call.call).await.unwrap();
        dave.until(super::rig::PATIENCE, |view| view.calls().is_empty().then_some(())).await.unwrap();
        one_call(&dave, &carol).await;
        assert_eq!((carol.remote_tag(), carol.xref()), who);
        for user in [&carol, &dave] {
            assert_eq!(user.violations(), [], "{}", user.name());
            user.sign_out().await.unwrap();
        }
    });
}
