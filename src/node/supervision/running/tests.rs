//! On one thread, in a `LocalSet` with paused time, unless a test has its own set-up.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::Future;
use std::rc::Rc;

use actix::{Actor, ActorContext, Addr, AsyncContext, Context, Handler, Message};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::task::{JoinHandle, LocalSet};

use super::*;
use crate::supervision::child::SupervisorCommand;

/// Sets a child's behaviour.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
enum Do {
    Panic,
    Stop,
    Hang,
    IgnoreStops,
}

struct Child {
    id: &'static str,
    fixture: Fixture,
    ignores_stops: bool,
}

impl Actor for Child {
    type Context = Context<Self>;

    fn stopped(&mut self, _: &mut Self::Context) {
        self.fixture.log(format!("{} stopped", self.id));
    }
}

impl Handler<SupervisorCommand> for Child {
    type Result = ();

    fn handle(&mut self, command: SupervisorCommand, ctx: &mut Self::Context) {
        match command {
            SupervisorCommand::Stop if self.ignores_stops => {}
            SupervisorCommand::Stop => ctx.stop(),
            SupervisorCommand::Probe(_) => {}
        }
    }
}

impl Handler<Do> for Child {
    type Result = ();

    fn handle(&mut self, description: Do, ctx: &mut Self::Context) {
        match description {
            Do::Panic => panic!("planted"),
            Do::Stop => ctx.stop(),
            Do::Hang => ctx.wait(actix::fut::wrap_future(std::future::pending())),
            Do::IgnoreStops => self.ignores_stops = true,
        }
    }
}

/// Shared by the children of a test: addresses by name, and the log of starts, exits and events.
#[derive(Clone, Default)]
struct Fixture {
    addrs: Rc<RefCell<BTreeMap<&'static str, Addr<Child>>>>,
    log: Rc<RefCell<Vec<String>>>,
    events: Arc<Mutex<Vec<SupervisorEvent>>>,
}

impl Fixture {
    fn log(&self, line: String) {
        self.log.borrow_mut().push(line);
    }

    fn taken(&self) -> Vec<String> {
        std::mem::take(&mut *self.log.borrow_mut())
    }

    fn events(&self) -> Vec<SupervisorEvent> {
        std::mem::take(&mut *self.events.lock())
    }

    fn send(&self, id: &'static str, description: Do) {
        self.addrs.borrow()[id].do_send(description);
    }

    fn child(&self, id: &'static str) -> ChildSpec {
        let fixture = self.clone();
        ChildSpec::new(id, move |starter| {
            let fixture = fixture.clone();
            async move {
                fixture.log(format!("{id} started"));
                let child = Child { id, fixture: fixture.clone(), ignores_stops: false };
                let addr = starter.actor(|_, _| child);
                fixture.addrs.borrow_mut().insert(id, addr);
                Ok(())
            }
        })
    }

    fn supervisor(&self, strategy: Strategy) -> Supervisor {
        let events = self.events.clone();
        Supervisor::new(strategy).on(move |event| events.lock().push(event))
    }

    async fn run(&self, supervisor: Supervisor) -> Running {
        let supervisor = supervisor.start().await.unwrap();
        let (stop, signal) = StopSignal::new();
        Running { ended: tokio::task::spawn_local(supervisor.run(signal)), stop }
    }
}

struct Running {
    stop: watch::Sender<bool>,
    ended: JoinHandle<Ended>,
}

impl Running {
    async fn ended(self) -> Ended {
        tokio::time::timeout(Duration::from_secs(600), self.ended).await.expect("it ends, in virtual time").unwrap()
    }

    async fn stop(self) -> Ended {
        self.stop.send(true).unwrap();
        self.ended.await.unwrap()
    }
}

/// Waits until everything that is due within `ms` has happened.
async fn pass_ms(ms: u64) {
    tokio::time::sleep(Duration::from_millis(ms)).await;
}

async fn local<F: Future>(test: F) -> F::Output {
    tokio::time::pause();
    LocalSet::new().run_until(test).await
}

fn three(fixture: &Fixture, strategy: Strategy) -> Supervisor {
    fixture.supervisor(strategy).child(fixture.child("a")).child(fixture.child("b")).child(fixture.child("c"))
}

async fn log_after(strategy: Strategy, crash: &'static str) -> Vec<String> {
    let fixture = Fixture::default();
    let running = fixture.run(three(&fixture, strategy)).await;
    fixture.taken();
    fixture.send(crash, Do::Panic);
    pass_ms(100).await;
    let log = fixture.taken();
    assert_eq!(running.stop().await, Ended::Stopped);
    log
}

#[tokio::test]
async fn children_start_in_order_and_stop_in_reverse_order() {
    local(async {
        let fixture = Fixture::default();
        let running = fixture.run(three(&fixture, Strategy::OneForOne)).await;
        assert_eq!(fixture.taken(), ["a started", "b started", "c started"]);
        assert_eq!(running.stop().await, Ended::Stopped);
        assert_eq!(fixture.taken(), ["c stopped", "b stopped", "a stopped"]);
    })
    .await;
}

#[tokio::test]
async fn one_for_one_restarts_only_the_failed_child() {
    local(async {
        assert_eq!(log_after(Strategy::OneForOne, "b").await, ["b stopped", "b started"]);
    })
    .await;
}

#[tokio::test]
async fn rest_for_one_restarts_the_child_and_those_after_it() {
    local(async {
        let log = log_after(Strategy::RestForOne, "b").await;
        assert_eq!(log, ["b stopped", "c stopped", "b started", "c started"]);
    })
    .await;
}

#[tokio::test]
async fn one_for_all_restarts_every_child() {
    local(async {
        let log = log_after(Strategy::OneForAll, "b").await;
        assert_eq!(log, ["b stopped", "c stopped", "a stopped", "a started", "b started", "c started"]);
    })
    .await;
}

#[tokio::test]
async fn a_transient_child_is_restarted_after_a_panic_and_not_after_a_normal_end() {
    local(async {
        let fixture = Fixture::default();
        let supervisor = fixture.supervisor(Strategy::OneForOne).child(fixture.child("a").restart(Restart::Transient));
        let running = fixture.run(supervisor).await;
        fixture.send("a", Do::Panic);
        pass_ms(100).await;
        assert_eq!(fixture.taken(), ["a started", "a stopped", "a started"]);
        fixture.send("a", Do::Stop);
        pass_ms(100_000).await;
        assert_eq!(fixture.taken(), ["a stopped"]);
        running.stop().await;
    })
    .await;
}

#[tokio::test]
async fn a_permanent_child_is_restarted_after_a_normal_end_too() {
    local(async {
        let fixture = Fixture::default();
        let running = fixture.run(fixture.supervisor(Strategy::OneForOne).child(fixture.child("a"))).await;
        fixture.send("a", Do::Stop);
        pass_ms(100).await;
        assert_eq!(fixture.taken(), ["a started", "a stopped", "a started"]);
        running.stop().await;
    })
    .await;
}

#[tokio::test]
async fn a_temporary_child_is_never_restarted_not_even_with_its_siblings() {
    local(async {
        let fixture = Fixture::default();
        let supervisor = fixture.supervisor(Strategy::OneForAll);
        let supervisor = supervisor.child(fixture.child("a")).child(fixture.child("b").restart(Restart::Temporary));
        let running = fixture.run(supervisor).await;
        fixture.taken();
        fixture.send("a", Do::Panic);
        pass_ms(100).await;
        assert_eq!(fixture.taken(), ["a stopped", "b stopped", "a started"]);
        running.stop().await;
    })
    .await;
}

/// OTP: after more than `intensity` restarts within `period`, the supervisor stops its children and itself.
#[tokio::test]
async fn one_restart_too_many_stops_all_children_in_reverse_order_and_escalates() {
    local(async {
        let fixture = Fixture::default();
        let supervisor =
            three(&fixture, Strategy::OneForOne).intensity(Intensity { restarts_max: 2, period_ms: 10_000 });
        let running = fixture.run(supervisor).await;
        for _ in 0..2 {
            fixture.send("b", Do::Panic);
            pass_ms(100).await;
        }
        assert!(!running.ended.is_finished());
        fixture.taken();
        fixture.send("b", Do::Panic);
        assert_eq!(running.ended().await, Ended::Escalated);
        assert_eq!(fixture.taken(), ["b stopped", "c stopped", "a stopped"]);
        assert_eq!(
            fixture.events().iter().filter(|h| matches!(h, SupervisorEvent::Escalated { child: "b" })).count(),
            1
        );
    })
    .await;
}

#[tokio::test]
async fn restarts_spread_over_more_than_the_period_are_not_too_many() {
    local(async {
        let fixture = Fixture::default();
        let supervisor =
            three(&fixture, Strategy::OneForOne).intensity(Intensity { restarts_max: 2, period_ms: 1_000 });
        let running = fixture.run(supervisor).await;
        for _ in 0..20 {
            fixture.send("b", Do::Panic);
            pass_ms(600).await;
        }
        assert_eq!(running.stop().await, Ended::Stopped);
    })
    .await;
}

#[tokio::test]
async fn a_child_that_does_not_stop_in_time_is_killed_and_the_others_still_stop() {
    local(async {
        let fixture = Fixture::default();
        let supervisor = fixture.supervisor(Strategy::OneForOne).child(fixture.child("a"));
        let running = fixture.run(supervisor.child(fixture.child("b").stop_timeout_ms(700))).await;
        fixture.send("b", Do::IgnoreStops);
        pass_ms(1).await;
        fixture.events();
        let before = Instant::now();
        running.stop().await;
        assert!((700..=702).contains(&before.elapsed().as_millis()), "virtual time");
        let stopped = |child, was_killed| SupervisorEvent::Stopped { child, was_killed };
        assert_eq!(fixture.events(), [stopped("b", true), stopped("a", false)]);
    })
    .await;
}

#[tokio::test]
async fn a_hung_child_is_found_by_the_probe_and_replaced() {
    local(async {
        let fixture = Fixture::default();
        let supervisor = fixture.supervisor(Strategy::OneForOne).child(fixture.child("a").probe_every_ms(1_000));
        let running = fixture.run(supervisor).await;
        pass_ms(60_500).await;
        assert_eq!(fixture.taken(), ["a started"], "a healthy child answers");
        fixture.send("a", Do::Hang);
        pass_ms(2_000).await;
        assert_eq!(fixture.taken(), ["a stopped", "a started"]);
        assert!(fixture.events().contains(&SupervisorEvent::Exited { child: "a", exit: Exit::Killed }));
        pass_ms(60_000).await;
        assert_eq!(fixture.taken(), [""; 0]);
        running.stop().await;
    })
    .await;
}

#[tokio::test]
async fn an_exit_of_an_older_generation_is_not_counted() {
    local(async {
        let fixture = Fixture::default();
        let supervisor =
            fixture.supervisor(Strategy::OneForOne).intensity(Intensity { restarts_max: 1, period_ms: 10_000 });
        let supervisor = supervisor.child(fixture.child("a")).start().await.unwrap();
        let State::Up(first) = &supervisor.children[0].state else { panic!("it has started") };
        let (first, (stop, signal)) = (first.clone(), StopSignal::new());
        let ended = tokio::task::spawn_local(supervisor.run(signal));
        fixture.send("a", Do::Panic);
        pass_ms(100).await;
        fixture.taken();
        // The same run reports its exit again. The second report has a generation that is not up.
        drop(Starter::new(first, Arc::default()));
        pass_ms(100).await;
        assert_eq!(fixture.taken(), [""; 0]);
        stop.send(true).unwrap();
        assert_eq!(ended.await.unwrap(), Ended::Stopped);
    })
    .await;
}

#[tokio::test]
async fn a_restart_that_fails_is_tried_again_with_growing_delays() {
    local(async {
        let fixture = Fixture::default();
        let (inner, mut starts) = (fixture.clone(), 0);
        let spec = ChildSpec::new("a", move |starter| {
            starts += 1;
            let (fixture, start_nr) = (inner.clone(), starts);
            async move {
                match start_nr {
                    2 => Err(StartFailed::because("planted")),
                    3 => panic!("planted"),
                    4 => std::future::pending().await,
                    _ => {
                        let child = Child { id: "a", fixture: fixture.clone(), ignores_stops: false };
                        fixture.addrs.borrow_mut().insert("a", starter.actor(|_, _| child));
                        Ok(())
                    }
                }
            }
        });
        let backoff = Backoff { first_ms: 10, ceiling_ms: 1_000 };
        let supervisor = fixture.supervisor(Strategy::OneForOne).backoff(backoff).child(spec.start_timeout_ms(100));
        let running = fixture.run(supervisor).await;
        fixture.events();
        fixture.send("a", Do::Panic);
        pass_ms(1_000).await;
        let (child, failed) = ("a", SupervisorEvent::StartFailed { child: "a" });
        let restart = |delay_ms| SupervisorEvent::RestartIn { child, delay_ms };
        assert_eq!(
            fixture.events(),
            [
                SupervisorEvent::Exited { child, exit: Exit::Panicked },
                restart(10),
                failed,
                restart(20),
                failed,
                restart(40),
                failed,
                restart(80),
                SupervisorEvent::Started { child },
            ]
        );
        running.stop().await;
    })
    .await;
}

#[tokio::test]
async fn when_a_first_start_fails_the_children_before_it_are_stopped_again() {
    local(async {
        let fixture = Fixture::default();
        let refuses = ChildSpec::new("c", |_starter| async { Err(StartFailed::because("planted")) });
        let supervisor =
            fixture.supervisor(Strategy::OneForOne).child(fixture.child("a")).child(fixture.child("b")).child(refuses);
        let failed = supervisor.start().await.map(drop).unwrap_err();
        assert_eq!(failed.child, "c");
        assert_eq!(fixture.taken(), ["a started", "b started", "b stopped", "a stopped"]);
    })
    .await;
}

#[tokio::test]
async fn a_plain_task_is_restarted_if_it_fails_and_can_be_stopped() {
    local(async {
        let fixture = Fixture::default();
        let log = fixture.clone();
        let spec = ChildSpec::new("task", move |starter| {
            let log = log.clone();
            async move {
                starter.local_task(|mut stop, _| async move {
                    log.log("task started".into());
                    tokio::select! {
                        () = pass_ms(1_000) => Exit::Failed,
                        () = stop.stopped() => {
                            log.log("task stopped".into());
                            Exit::Normal
                        }
                    }
                });
                Ok(())
            }
        });
        let supervisor = fixture.supervisor(Strategy::OneForOne).child(spec.restart(Restart::Transient));
        let running = fixture.run(supervisor).await;
        pass_ms(1_500).await;
        running.stop().await;
        assert_eq!(fixture.taken(), ["task started", "task started", "task stopped"]);
    })
    .await;
}

#[tokio::test]
async fn a_supervisor_that_is_dropped_takes_its_children_along() {
    local(async {
        let fixture = Fixture::default();
        let supervisor = three(&fixture, Strategy::OneForOne).start().await.unwrap();
        pass_ms(1).await;
        drop(supervisor);
        pass_ms(1).await;
        let mut log = fixture.taken();
        log.sort();
        assert_eq!(log, ["a started", "a stopped", "b started", "b stopped", "c started", "c stopped"]);
    })
    .await;
}

/// Real threads: a handler blocks the arbiter on which the child runs.
#[test]
fn a_child_that_blocks_its_thread_is_reported_hung_and_escalated() {
    actix_rt::System::new().block_on(async {
        tokio::time::pause();
        let fixture = Fixture::default();
        let arbiter = actix_rt::Arbiter::new();
        let (release, released) = std::sync::mpsc::channel::<()>();
        let (handle, mut released) = (arbiter.handle(), Some(released));
        let spec = ChildSpec::new("a", move |starter| {
            let (handle, released) = (handle.clone(), released.take());
            let (started, has_started) = std::sync::mpsc::channel();
            async move {
                handle.spawn_fn(move || drop(starter.actor(|_, _| Blocks { started, released })));
                // Virtual time runs only while this thread is idle, so it does not overtake the other thread.
                has_started.recv().unwrap();
                Ok(())
            }
        });
        let supervisor = fixture.supervisor(Strategy::OneForOne).child(spec.probe_every_ms(1_000));
        let running = fixture.run(supervisor).await;
        assert_eq!(running.ended().await, Ended::Escalated);
        let events = fixture.events();
        assert_eq!(events[1..], [SupervisorEvent::Hung { child: "a" }, SupervisorEvent::Escalated { child: "a" }]);
        release.send(()).unwrap();
        arbiter.stop();
        arbiter.join().unwrap();
    });
}

/// Blocks its thread from its start on, until released.
struct Blocks {
    started: std::sync::mpsc::Sender<()>,
    released: Option<std::sync::mpsc::Receiver<()>>,
}

impl Actor for Blocks {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        ctx.address().do_send(SupervisorCommand::Stop);
        self.started.send(()).unwrap();
        if let Some(released) = self.released.take() {
            let _ = released.recv();
        }
    }
}

impl Handler<SupervisorCommand> for Blocks {
    type Result = ();

    fn handle(&mut self, _: SupervisorCommand, _: &mut Self::Context) {}
}
