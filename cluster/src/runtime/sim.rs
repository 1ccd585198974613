//! openraft's runtime with a seed for randomness.

use std::cell::{Cell, RefCell};
use std::io;
use std::time::Duration;

use openraft::AsyncRuntime;
use openraft::rt::OptionalSend;
use openraft_rt_tokio::{TokioInstant, TokioMpsc, TokioMutex, TokioOneshot, TokioRuntime};
use rand::SeedableRng;
use rand::rngs::SmallRng;

use super::watch::FifoWatch;

type OnCheck = Box<dyn Fn(Option<String>)>;

thread_local! {
    static ON_CHECK: RefCell<Option<OnCheck>> = const { RefCell::new(None) };
    static STATE: Cell<Option<u64>> = const { Cell::new(None) };
}

/// From now on, all randomness from this module on this thread depends on this seed.
pub fn seed(seed: u64) {
    STATE.set(Some(seed));
}

pub fn is_simulated() -> bool {
    STATE.get().is_some()
}

/// From now on, each [`check_in_simulation`](super::check_in_simulation) on this thread calls this with its violation,
/// if there is one.
pub fn on_check(receive: impl Fn(Option<String>) + 'static) {
    ON_CHECK.set(Some(Box::new(receive)));
}

pub(super) fn report(violation: Option<String>) {
    ON_CHECK.with_borrow(|receive| {
        if let Some(receive) = receive {
            receive(violation);
        }
    });
}

/// The next number of this thread's seed (splitmix64). Without a seed: from the operating system.
pub fn chance() -> u64 {
    let Some(state) = STATE.get() else { return getrandom::u64().unwrap_or_default() };
    let state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    STATE.set(Some(state));
    let mixed = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}

/// tokio's runtime, except for randomness and for the place where tasks run.
#[derive(Debug)]
pub struct Seeded(TokioRuntime);

impl AsyncRuntime for Seeded {
    type JoinError = <TokioRuntime as AsyncRuntime>::JoinError;
    type JoinHandle<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::JoinHandle<T>;
    type Sleep = <TokioRuntime as AsyncRuntime>::Sleep;
    type Instant = TokioInstant;
    type TimeoutError = <TokioRuntime as AsyncRuntime>::TimeoutError;
    type Timeout<R, T: Future<Output = R> + OptionalSend> = <TokioRuntime as AsyncRuntime>::Timeout<R, T>;
    type ThreadLocalRng = SmallRng;
    type Mpsc = TokioMpsc;
    type Watch = FifoWatch;
    type Oneshot = TokioOneshot;
    type Mutex<T: OptionalSend + 'static> = TokioMutex<T>;

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        if is_simulated() { tokio::task::spawn_local(future) } else { TokioRuntime::spawn(future) }
    }

    fn sleep(duration: Duration) -> Self::Sleep {
        TokioRuntime::sleep(duration)
    }

    fn sleep_until(deadline: Self::Instant) -> Self::Sleep {
        TokioRuntime::sleep_until(deadline)
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(duration: Duration, future: F) -> Self::Timeout<R, F> {
        TokioRuntime::timeout(duration, future)
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(deadline: Self::Instant, future: F) -> Self::Timeout<R, F> {
        TokioRuntime::timeout_at(deadline, future)
    }

    fn is_panic(join_error: &Self::JoinError) -> bool {
        TokioRuntime::is_panic(join_error)
    }

    fn thread_rng() -> Self::ThreadLocalRng {
        SmallRng::seed_from_u64(chance())
    }

    fn new(threads: usize) -> Self {
        Self(TokioRuntime::new(threads))
    }

    fn block_on<F, T>(&mut self, future: F) -> T
    where
        F: Future<Output = T>,
    {
        self.0.block_on(future)
    }

    fn spawn_blocking<F, T>(f: F) -> impl Future<Output = Result<T, io::Error>> + Send
    where
        F: FnOnce() -> T + Send + 'static,
        T: Send + 'static,
    {
        TokioRuntime::spawn_blocking(f)
    }
}
