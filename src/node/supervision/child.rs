//! One run of one child: its start, its control by the supervisor, and the one report of its exit.

use std::future::Future;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{self, Poll, ready};

use actix::{Actor, Addr, AsyncContext, Context, Handler, Message, Recipient};
use futures_util::task::AtomicWaker;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

use crate::runtime::spawn_local;

/// Sent by a supervisor to an actor. `stopping` and `stopped` of a supervised actor must not panic: they also run
/// while a panic unwinds, where a second one ends the process.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub enum SupervisorCommand {
    /// Shut down by `ctx.stop()` within the child's stop time-out.
    Stop,
    /// Health check. Dropping the reply answers it, so an empty arm is enough.
    Probe(ProbeReply),
}

/// Answers the probe when dropped: the mailbox was processed up to here.
#[derive(Debug)]
pub struct ProbeReply(ChildHandle);

impl Drop for ProbeReply {
    fn drop(&mut self) {
        self.0.0.is_probed.store(false, Ordering::Release);
    }
}

/// How a child ended. All variants but `Normal` are abnormal: a `Transient` child is then restarted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// It has finished: `ctx.stop()`, or a task that returned this.
    Normal,
    /// It reported a failure ([`ChildHandle::fail`], a task's return), or its arbiter or runtime ended.
    Failed,
    Panicked,
    /// Killed by its supervisor.
    Killed,
}

/// The end of one run of a child. Ignored if its generation is not the current one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ExitReport {
    pub slot: u32,
    pub generation: u64,
    pub exit: Exit,
    /// Fingerprint of the input being processed, 0 for none.
    pub input: u64,
}

/// Collects exit reports. Not a mailbox: no report may be lost, and each run sends one, which bounds their number.
#[derive(Debug, Default)]
pub(super) struct ExitReports {
    list: Mutex<Vec<ExitReport>>,
    notify: Notify,
}

impl ExitReports {
    fn report(&self, report: ExitReport) {
        self.list.lock().push(report);
        self.notify.notify_one();
    }

    pub fn take(&self) -> Vec<ExitReport> {
        std::mem::take(&mut *self.list.lock())
    }

    /// Makes [`ExitReports::changed`] resolve without a report.
    #[cfg(test)]
    pub fn wake(&self) {
        self.notify.notify_one();
    }

    /// Resolves when there are new reports since the last call. For one waiter only.
    pub async fn changed(&self) {
        self.notify.notified().await;
    }
}

/// One run of one child, shared by the child and its supervisor.
#[derive(Clone, Debug)]
pub struct ChildHandle(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    exit_reports: Arc<ExitReports>,
    generation: u64,
    slot: u32,
    mark: AtomicU8,
    is_probed: AtomicBool,
    input: AtomicU64,
    waker: AtomicWaker,
    stop: OnceLock<StopChannel>,
}

#[derive(Debug)]
enum StopChannel {
    /// A strong address: the actor keeps running if all others are dropped.
    Mailbox(Recipient<SupervisorCommand>),
    Signal(watch::Sender<bool>),
}

const MARK_NONE: u8 = 0;
const MARK_FAILED: u8 = 1;
const MARK_KILLED: u8 = 2;

impl ChildHandle {
    pub(super) fn new(exit_reports: Arc<ExitReports>, slot: u32, generation: u64) -> Self {
        Self(Arc::new(Inner {
            exit_reports,
            generation,
            slot,
            mark: AtomicU8::new(MARK_NONE),
            is_probed: AtomicBool::new(false),
            input: AtomicU64::new(0),
            waker: AtomicWaker::new(),
            stop: OnceLock::new(),
        }))
    }

    /// The child begins to process an input. If it crashes before [`ChildHandle::end_input`], the input counts as the
    /// cause; 0 counts nothing.
    pub fn begin_input(&self, fingerprint: u64) {
        self.0.input.store(fingerprint, Ordering::Release);
    }

    pub fn end_input(&self) {
        self.begin_input(0);
    }

    /// Marks this run as failed. The child then ends itself, e.g. by `ctx.stop()`.
    #[cfg(test)]
    pub(crate) fn fail(&self) {
        let _ = self.0.mark.compare_exchange(MARK_NONE, MARK_FAILED, Ordering::AcqRel, Ordering::Acquire);
    }

    pub(super) fn generation(&self) -> u64 {
        self.0.generation
    }

    /// Asks the child to end. `false`: it cannot receive the request and must be killed.
    pub(super) fn request_stop(&self) -> bool {
        match self.0.stop.get() {
            // Ignores the mailbox's bound: sent once a run.
            Some(StopChannel::Mailbox(mailbox)) => {
                mailbox.do_send(SupervisorCommand::Stop);
                true
            }
            Some(StopChannel::Signal(signal)) => signal.send(true).is_ok(),
            None => false,
        }
    }

    /// Drops the child on its own thread, even if it waits for a future that never completes. Has no effect while the
    /// child blocks its thread.
    pub(super) fn kill(&self) {
        self.0.mark.store(MARK_KILLED, Ordering::Release);
        self.0.waker.wake();
    }

    pub(super) fn is_killed(&self) -> bool {
        self.0.mark.load(Ordering::Acquire) == MARK_KILLED
    }

    /// Whether a probe is unanswered.
    pub(super) fn is_probed(&self) -> bool {
        self.0.is_probed.load(Ordering::Acquire)
    }

    /// Sends a probe; the caller has checked that none is unanswered. Plain tasks are not probed.
    pub(super) fn probe(&self) {
        if let Some(StopChannel::Mailbox(mailbox)) = self.0.stop.get() {
            self.0.is_probed.store(true, Ordering::Release);
            // Ignores the mailbox's bound, by one probe at most: a busy actor is not a hung one.
            mailbox.do_send(SupervisorCommand::Probe(ProbeReply(self.clone())));
        }
    }
}

/// Reports the exit when dropped, even after a panic.
#[derive(Debug)]
struct ExitGuard {
    handle: ChildHandle,
    exit: Option<Exit>,
}

impl Drop for ExitGuard {
    fn drop(&mut self) {
        let inner = &self.handle.0;
        let exit = match inner.mark.load(Ordering::Acquire) {
            _ if std::thread::panicking() => Exit::Panicked,
            MARK_KILLED => Exit::Killed,
            MARK_FAILED => Exit::Failed,
            _ => self.exit.unwrap_or(Exit::Failed),
        };
        let input = inner.input.load(Ordering::Acquire);
        inner.exit_reports.report(ExitReport { slot: inner.slot, generation: inner.generation, exit, input });
    }
}

/// Asks a plain task to end.
#[derive(Clone, Debug)]
pub struct StopSignal(watch::Receiver<bool>);

impl StopSignal {
    /// Resolves when the task must end. Cancel-safe.
    pub async fn stopped(&mut self) {
        // Err: the supervisor is gone, which means the same.
        let _ = self.0.wait_for(|is_stopped| *is_stopped).await;
    }

    /// A signal and its sender, for a supervisor without a parent.
    pub fn new() -> (watch::Sender<bool>, Self) {
        let (sender, receiver) = watch::channel(false);
        (sender, Self(receiver))
    }
}

/// Starts one child, once. If it is dropped unused, the start counts as failed.
#[derive(Debug)]
pub struct Starter {
    guard: ExitGuard,
    parked: Arc<[u64]>,
}

impl Starter {
    pub(super) fn new(handle: ChildHandle, parked: Arc<[u64]>) -> Self {
        Self { guard: ExitGuard { handle, exit: None }, parked }
    }

    /// Fingerprints of the inputs that crashed this child too often: it must reject them.
    pub fn parked(&self) -> &Arc<[u64]> {
        &self.parked
    }

    /// Whether the child was killed before its start: its factory need not run.
    pub(super) fn is_killed(&self) -> bool {
        self.guard.handle.is_killed()
    }

    /// Nothing to start: counts as a normal exit. OTP's `ignore`.
    pub fn ignore(mut self) {
        self.guard.exit = Some(Exit::Normal);
    }

    /// Starts an actor on this thread, which runs a `LocalSet` or an arbiter. The supervisor keeps its address, so the
    /// actor ends by `ctx.stop()` only, not when all other addresses are dropped.
    pub fn actor<A, F>(self, build: F) -> Addr<A>
    where
        A: Actor<Context = Context<A>> + Handler<SupervisorCommand>,
        F: FnOnce(&mut Context<A>, ChildHandle) -> A,
    {
        let mut ctx = Context::new();
        let addr = ctx.address();
        let actor = build(&mut ctx, self.guard.handle.clone());
        self.attach(&addr);
        spawn_local(RunningChild { child: ctx.into_future(actor), guard: self.guard });
        addr
    }

    /// Starts a plain task on this thread. A task is not probed.
    pub fn local_task<F: Future<Output = Exit> + 'static>(self, task: impl FnOnce(StopSignal, ChildHandle) -> F) {
        let task = task(self.stop_signal(), self.guard.handle.clone());
        spawn_local(RunningChild { child: Box::pin(task), guard: self.guard });
    }

    fn attach<A>(&self, addr: &Addr<A>)
    where
        A: Actor<Context = Context<A>> + Handler<SupervisorCommand>,
    {
        self.guard.handle.0.stop.set(StopChannel::Mailbox(addr.clone().recipient())).expect("a starter is used once");
    }

    fn stop_signal(&self) -> StopSignal {
        let (sender, signal) = StopSignal::new();
        self.guard.handle.0.stop.set(StopChannel::Signal(sender)).expect("a starter is used once");
        signal
    }
}

/// Runs a child until it ends or is killed. Drops the child first, then reports its exit. An async block
/// instead of this struct would hold an actor's context two or three times (1.1 KB per actor).
struct RunningChild<F> {
    child: F,
    guard: ExitGuard,
}

impl<F: Future + Unpin> Future for RunningChild<F>
where
    F::Output: Into<Exit>,
{
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<()> {
        self.guard.handle.0.waker.register(cx.waker());
        if self.guard.handle.is_killed() {
            return Poll::Ready(());
        }
        let exit = ready!(Pin::new(&mut self.child).poll(cx));
        self.guard.exit = Some(exit.into());
        Poll::Ready(())
    }
}

/// An actor's context has no exit status.
impl From<()> for Exit {
    fn from((): ()) -> Self {
        Self::Normal
    }
}
