//! Each child is a counter whose value is stored by key. By default on one thread with paused time.

use std::collections::BTreeMap;
use std::future::Future;

use actix::{Actor, ActorContext, Addr, AsyncContext, Context, Handler, Message, WrapFuture};
use actix_rt::{Arbiter, System};
use tokio::sync::{Notify, watch};
use tokio::task::{JoinHandle, LocalSet};

use super::*;
use crate::supervision::child::{ChildHandle, Exit, SupervisorCommand};

/// An input with the fingerprint 1000 + its number.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "Result<u64, Parked>")]
enum Input {
    Add,
    Panic,
    Stop,
    Fail,
    Hang,
    IgnoreStops,
    BlockThread,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Parked;

struct Counter {
    key: u64,
    value: u64,
    parked: Arc<[u64]>,
    handle: ChildHandle,
    fixture: Fixture,
    ignores_stops: bool,
}

impl Actor for Counter {
    type Context = Context<Self>;
}

impl Handler<SupervisorCommand> for Counter {
    type Result = ();

    fn handle(&mut self, command: SupervisorCommand, ctx: &mut Self::Context) {
        match command {
            SupervisorCommand::Stop if self.ignores_stops => {}
            SupervisorCommand::Stop => ctx.stop(),
            SupervisorCommand::Probe(_) => {}
        }
    }
}

impl Handler<Input> for Counter {
    type Result = Result<u64, Parked>;

    fn handle(&mut self, input: Input, ctx: &mut Self::Context) -> Self::Result {
        let fingerprint = 1000 + input as u64;
        if self.parked.contains(&fingerprint) {
            return Err(Parked);
        }
        self.handle.begin_input(fingerprint);
        match input {
            Input::Add => {
                self.value += 1;
                self.fixture.0.stored.lock().insert(self.key, self.value);
            }
            Input::Panic => {
                // A value that was not stored must not survive.
                self.value += 1_000_000;
                panic!("planted");
            }
            Input::Stop => ctx.stop(),
            Input::Fail => {
                self.handle.fail();
                ctx.stop();
            }
            Input::Hang => {
                ctx.wait(std::future::pending().into_actor(self));
                return Ok(0);
            }
            Input::IgnoreStops => self.ignores_stops = true,
            // Until the sender is dropped.
            Input::BlockThread => drop(self.fixture.0.blocker.lock().take().unwrap().recv()),
        }
        self.handle.end_input();
        Ok(self.value)
    }
}

#[derive(Clone)]
struct Fixture(Arc<Inside>);

struct Inside {
    stored: Mutex<BTreeMap<u64, u64>>,
    addrs: Mutex<BTreeMap<u64, Addr<Counter>>>,
    events: Mutex<Vec<DynamicEvent<u64>>>,
    starts: AtomicU64,
    started: Notify,
    blocker: Mutex<Option<std::sync::mpsc::Receiver<()>>>,
}

impl Fixture {
    fn new() -> Self {
        Self(Arc::new(Inside {
            stored: Mutex::default(),
            addrs: Mutex::default(),
            events: Mutex::default(),
            starts: AtomicU64::new(0),
            started: Notify::new(),
            blocker: Mutex::default(),
        }))
    }

    fn plan(&self) -> Plan<u64> {
        let (fixture, reported) = (self.clone(), self.clone());
        Plan::new(move |key: &u64, starter| {
            let fixture = fixture.clone();
            let value = fixture.0.stored.lock().get(key).copied().unwrap_or_default();
            let (key, parked, within) = (*key, starter.parked().clone(), fixture.clone());
            let addr = starter.actor(|_, handle| Counter {
                key,
                value,
                parked,
                handle,
                fixture: within,
                ignores_stops: false,
            });
            fixture.0.addrs.lock().insert(key, addr);
            fixture.0.starts.fetch_add(1, Ordering::AcqRel);
            fixture.0.started.notify_waiters();
        })
        .on(move |event| reported.0.events.lock().push(event.clone()))
    }

    async fn request(&self, key: u64, input: Input) -> Option<Result<u64, Parked>> {
        let addr = self.0.addrs.lock()[&key].clone();
        let answer = tokio::time::timeout(Duration::from_secs(600), addr.send(input)).await;
        answer.expect("it answers or exits").ok()
    }

    fn events(&self) -> Vec<DynamicEvent<u64>> {
        std::mem::take(&mut *self.0.events.lock())
    }

    fn starts(&self) -> u64 {
        self.0.starts.load(Ordering::Acquire)
    }

    /// Waits for this many starts; for real threads.
    async fn wait_for_starts(&self, starts: u64) {
        loop {
            let started = self.0.started.notified();
            tokio::pin!(started);
            started.as_mut().enable();
            if self.starts() >= starts {
                return;
            }
            started.await;
        }
    }
}

struct Running {
    children: DynamicSupervisor<u64>,
    stop: watch::Sender<bool>,
    ended: JoinHandle<Ended>,
}

impl Running {
    fn new(plan: Plan<u64>) -> Self {
        let children = DynamicSupervisor::new(plan);
        let (stop, signal) = StopSignal::new();
        Self { ended: tokio::task::spawn_local(children.clone().run(signal)), children, stop }
    }

    async fn stop(self) -> Ended {
        self.stop.send(true).unwrap();
        self.ended.await.unwrap()
    }
}

async fn pass_ms(ms: u64) {
    tokio::time::sleep(Duration::from_millis(ms)).await;
}

async fn local<F: Future>(test: F) -> F::Output {
    tokio::time::pause();
    LocalSet::new().run_until(test).await
}

#[tokio::test]
async fn a_child_that_panics_comes_back_from_its_stored_value() {
    local(async {
        let fixture = Fixture::new();
        let running = Running::new(fixture.plan());
        running.children.start(1).unwrap();
        pass_ms(1).await;
        assert_eq!(fixture.request(1, Input::Add).await, Some(Ok(1)));
        assert_eq!(fixture.request(1, Input::Add).await, Some(Ok(2)));
        assert_eq!(fixture.request(1, Input::Panic).await, None);
        pass_ms(5).await;
        assert_eq!(fixture.request(1, Input::Add).await, Some(Ok(3)));
        assert_eq!(fixture.events(), [DynamicEvent::Exited { key: 1, exit: Exit::Panicked }]);
        assert_eq!(running.stop().await, Ended::Stopped);
    })
    .await;
}

#[tokio::test]
async fn a_child_that_ends_is_forgotten_and_one_that_fails_itself_is_restarted() {
    local(async {
        let fixture = Fixture::new();
        let running = Running::new(fixture.plan());
        running.children.start(1).unwrap();
        pass_ms(1).await;
        fixture.request(1, Input::Fail).await;
        pass_ms(100).await;
        assert_eq!((fixture.starts(), running.children.children_count()), (2, 1));
        fixture.request(1, Input::Stop).await;
        pass_ms(100_000).await;
        assert_eq!((fixture.starts(), running.children.children_count()), (2, 0));
        running.children.start(1).unwrap();
        pass_ms(1).await;
        assert_eq!(fixture.starts(), 3);
        running.stop().await;
    })
    .await;
}

#[tokio::test]
async fn a_thousand_children_that_crash_at_once_all_come_back() {
    local(async {
        let fixture = Fixture::new();
        let running = Running::new(fixture.plan());
        for key in 0..1000 {
            running.children.start(key).unwrap();
        }
        pass_ms(1).await;
        for key in 0..1000 {
            fixture.request(key, Input::Add).await;
        }
        fixture.0.addrs.lock().values().for_each(|addr| addr.do_send(Input::Panic));
        pass_ms(10).await;
        assert_eq!((fixture.starts(), running.children.children_count()), (2000, 1000));
        for key in 0..1000 {
            assert_eq!(fixture.request(key, Input::Add).await, Some(Ok(2)));
        }
        assert!(fixture.events().iter().all(|event| matches!(event, DynamicEvent::Exited { .. })));
        assert_eq!(running.stop().await, Ended::Stopped);
    })
    .await;
}

#[tokio::test]
async fn a_child_in_a_crash_loop_is_given_up_and_the_others_continue() {
    local(async {
        let fixture = Fixture::new();
        let mut plan = fixture.plan();
        plan.intensity = Intensity { restarts_max: 2, period_ms: 10_000 };
        let running = Running::new(plan);
        running.children.start(1).unwrap();
        running.children.start(2).unwrap();
        for _ in 0..3 {
            pass_ms(100).await;
            // Without an input in progress.
            assert!(running.children.kill(&1));
        }
        pass_ms(100_000).await;
        let (key, exit) = (1, Exit::Killed);
        let exited = DynamicEvent::Exited { key, exit };
        assert_eq!(fixture.events(), [exited.clone(), exited, DynamicEvent::GivenUp { key, exit }]);
        assert_eq!(running.children.children_count(), 1);
        assert_eq!(fixture.request(2, Input::Add).await, Some(Ok(1)));
        running.stop().await;
    })
    .await;
}

#[tokio::test]
async fn an_input_that_crashes_its_child_three_times_is_parked_and_the_others_continue() {
    local(async {
        let fixture = Fixture::new();
        let running = Running::new(fixture.plan());
        running.children.start(1).unwrap();
        running.children.start(2).unwrap();
        pass_ms(1).await;
        for crash in 1..=3 {
            assert_eq!(running.children.parked(), []);
            assert_eq!(fixture.request(1, Input::Panic).await, None, "crash {crash}");
            pass_ms(20).await;
            assert_eq!(fixture.request(2, Input::Add).await, Some(Ok(crash)));
        }
        let poison = 1000 + Input::Panic as u64;
        assert_eq!(running.children.parked(), [(1, poison)]);
        assert!(fixture.events().contains(&DynamicEvent::Parked { key: 1, input: poison }));
        assert_eq!(fixture.request(1, Input::Panic).await, Some(Err(Parked)));
        assert_eq!(fixture.request(1, Input::Add).await, Some(Ok(1)), "other inputs are served");
        assert_eq!(fixture.request(2, Input::Panic).await, None, "for the other child it is not parked");
        running.stop().await;
    })
    .await;
}

#[tokio::test]
async fn a_hung_child_is_found_killed_and_replaced() {
    local(async {
        let fixture = Fixture::new();
        let running = Running::new(fixture.plan());
        for key in 0..20 {
            running.children.start(key).unwrap();
        }
        pass_ms(60_000).await;
        assert_eq!(fixture.events(), [], "healthy children answer");
        fixture.request(7, Input::Hang).await;
        pass_ms(20_100).await;
        assert_eq!(fixture.events(), [DynamicEvent::Exited { key: 7, exit: Exit::Killed }]);
        assert_eq!(fixture.request(7, Input::Add).await, Some(Ok(1)));
        assert_eq!(fixture.starts(), 21);
        running.stop().await;
    })
    .await;
}

#[tokio::test]
async fn an_input_that_hangs_its_child_three_times_is_parked_too() {
    local(async {
        let fixture = Fixture::new();
        let running = Running::new(fixture.plan());
        running.children.start(1).unwrap();
        for _ in 0..3 {
            pass_ms(100).await;
            fixture.request(1, Input::Hang).await;
            pass_ms(20_100).await;
        }
        assert_eq!(running.children.parked(), [(1, 1000 + Input::Hang as u64)]);
        assert_eq!(fixture.request(1, Input::Hang).await, Some(Err(Parked)));
        running.stop().await;
    })
    .await;
}

#[tokio::test]
async fn a_child_that_does_not_stop_in_time_is_killed_and_not_restarted() {
    local(async {
        let fixture = Fixture::new();
        let running = Running::new(fixture.plan());
        for key in 1..=3 {
            running.children.start(key).unwrap();
        }
        pass_ms(1).await;
        fixture.request(1, Input::IgnoreStops).await;
        fixture.request(2, Input::IgnoreStops).await;
        assert!(running.children.stop(&1));
        assert!(running.children.stop(&3));
        assert!(!running.children.stop(&4));
        pass_ms(4_900).await;
        assert_eq!(running.children.children_count(), 2);
        pass_ms(200).await;
        assert_eq!(running.children.children_count(), 1);
        let children = running.children.clone();
        assert_eq!(running.stop().await, Ended::Stopped);
        assert_eq!((children.children_count(), fixture.starts()), (0, 3));
        assert_eq!(children.start(9), Err(NotStarted::Stopping));
    })
    .await;
}

#[tokio::test]
async fn a_key_is_started_once_and_the_number_of_children_is_bounded() {
    local(async {
        let fixture = Fixture::new();
        let mut plan = fixture.plan();
        plan.children_max = 2;
        let running = Running::new(plan);
        assert_eq!(running.children.start(1), Ok(()));
        assert_eq!(running.children.start(1), Err(NotStarted::Exists));
        assert_eq!(running.children.start(2), Ok(()));
        assert_eq!(running.children.start(3), Err(NotStarted::Full));
        running.stop().await;
    })
    .await;
}

#[tokio::test]
async fn a_factory_that_panics_or_finds_no_record_does_no_harm() {
    local(async {
        let events = Arc::new(Mutex::new(Vec::new()));
        let reported = events.clone();
        let mut plan = Plan::new(|key: &u64, starter: Starter| match key {
            1 => panic!("planted"),
            _ => starter.ignore(),
        })
        .on(move |event| reported.lock().push(event.clone()));
        plan.intensity.restarts_max = 1;
        let running = Running::new(plan);
        running.children.start(1).unwrap();
        running.children.start(2).unwrap();
        pass_ms(100).await;
        assert_eq!(running.children.children_count(), 0);
        let (key, exit) = (1, Exit::Panicked);
        assert_eq!(*events.lock(), [DynamicEvent::Exited { key, exit }, DynamicEvent::GivenUp { key, exit }]);
        running.stop().await;
    })
    .await;
}

/// Real threads and real time. The test does not limit the duration.
#[test]
fn children_on_arbiters_come_back_from_their_stored_values() {
    System::new().block_on(async {
        let fixture = Fixture::new();
        let arbiters = [Arbiter::new(), Arbiter::new()];
        let executors = arbiters.iter().map(|arbiter| Executor::Arbiter(arbiter.handle())).collect();
        let running = Running::new(fixture.plan().executors(executors));
        for key in 0..200 {
            running.children.start(key).unwrap();
        }
        fixture.wait_for_starts(200).await;
        for key in 0..200 {
            assert_eq!(fixture.request(key, Input::Add).await, Some(Ok(1)));
            fixture.request(key, Input::Panic).await;
        }
        fixture.wait_for_starts(400).await;
        for key in 0..200 {
            assert_eq!(fixture.request(key, Input::Add).await, Some(Ok(2)));
        }
        assert_eq!(running.stop().await, Ended::Stopped);
    });
}

#[test]
fn a_blocked_arbiter_is_reported() {
    System::new().block_on(async {
        let fixture = Fixture::new();
        let arbiters = [Arbiter::new(), Arbiter::new()];
        let executors = arbiters.iter().map(|arbiter| Executor::Arbiter(arbiter.handle())).collect();
        let mut plan = fixture.plan().executors(executors);
        plan.probe_every_ms = 100;
        let (hung, mut reported) = tokio::sync::mpsc::channel(8);
        let running = Running::new(plan.on(move |event| {
            if let DynamicEvent::ExecutorHung { executor } = event {
                let _ = hung.try_send(*executor);
            }
        }));
        for key in 0..20 {
            running.children.start(key).unwrap();
        }
        fixture.wait_for_starts(20).await;
        let blocked = usize::from(running.children.executor_of(&0));
        let (block, blocker) = std::sync::mpsc::channel();
        *fixture.0.blocker.lock() = Some(blocker);
        fixture.0.addrs.lock()[&0].do_send(Input::BlockThread);
        while reported.recv().await.unwrap() != blocked {}
        drop(block);
        assert_eq!(running.stop().await, Ended::Stopped);
    });
}
