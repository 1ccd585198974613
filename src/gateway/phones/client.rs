//! The client of one person: it signs in like Lync, follows the phone, and shows it to the person's pages.
//! It signs in only on the home node. On the other node it holds the copy of the view.

mod refused;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{Notify, OnceCell, watch};
use tokio::time::{Instant, sleep, timeout};
use tracing::debug;

use super::Phones;
use crate::actor::personal_phone::key;
use crate::admin::{Done, NotDone, OrderError, PhoneStatus, PhoneView};
use crate::backoff::Backoff;
use crate::client::{CallView, Missed, Phase, RccUser, Reply, SignInError, Unanswered};
use crate::csta::{DeviceRef, Features};
use crate::machine::directory::Appearance;
use crate::machine::personal_phone::{Choice, MissedCall};

/// The session is refreshed this often at least, which also shows that it still exists.
const REFRESH_MAX: Duration = Duration::from_secs(270);
const RETRY: Backoff = Backoff { first_ms: 250, ceiling_ms: 20_000 };
/// Limit of [`State::dismissed`].
const DISMISSED_MAX: usize = 8;
/// Limit of [`State::results`].
const RESULTS_MAX: usize = 32;

/// The result of an order, which its copies wait for.
type SharedResult = Arc<OnceCell<Result<Done, OrderError>>>;

pub(super) struct PhoneClient {
    pub user: String,
    phones: Weak<Phones>,
    published: watch::Sender<Arc<PhoneView>>,
    state: Mutex<State>,
    /// Something has changed on which the session depends.
    nudge: Notify,
    /// When a page or a command last needed this client.
    used: Mutex<Instant>,
}

#[derive(Default)]
struct State {
    session: Option<RccUser>,
    /// Instead of `session`: one whose phone the phone system refuses to monitor.
    refused: Option<RccUser>,
    /// The phone that the session controls.
    controlled: Option<Appearance>,
    /// The person's choice when the session began or last moved.
    chosen: Option<Choice>,
    features: Features,
    status: PhoneStatus,
    problem: Option<String>,
    /// When each call was first seen, in milliseconds since 1970.
    started_at: BTreeMap<String, u64>,
    /// Calls that the person has declined or sent elsewhere on the page: they are not missed.
    dismissed: VecDeque<String>,
    /// The last orders, by id.
    results: VecDeque<(String, SharedResult)>,
}

impl PhoneClient {
    pub fn new(user: &str, phones: Weak<Phones>) -> Arc<Self> {
        Arc::new(Self {
            user: user.to_owned(),
            phones,
            published: watch::Sender::default(),
            state: Mutex::default(),
            nudge: Notify::new(),
            used: Mutex::new(Instant::now()),
        })
    }

    fn state<T>(&self, with: impl FnOnce(&mut State) -> T) -> T {
        with(&mut self.state.lock())
    }

    pub fn watch(&self) -> watch::Receiver<Arc<PhoneView>> {
        self.touch();
        self.published.subscribe()
    }

    fn touch(&self) {
        *self.used.lock() = Instant::now();
    }

    /// For how long no page has been open.
    pub fn idle(&self) -> Duration {
        if self.published.receiver_count() > 0 {
            self.touch();
        }
        self.used.lock().elapsed()
    }

    /// The person's record has changed: perhaps another phone was chosen.
    pub fn record_changed(&self) {
        self.check_phone();
        self.show();
    }

    /// The person may have another phone now, or none.
    pub fn check_phone(&self) {
        self.nudge.notify_one();
    }

    /// Whether the session controls the phone that the person has now.
    fn is_on_own_phone(&self) -> bool {
        let Some(phones) = self.phones.upgrade() else { return false };
        let Ok(own) = phones.phone_to_control(&self.user) else { return false };
        let Some(controlled) = self.state(|state| state.controlled.clone()) else { return false };
        if own == controlled {
            return true;
        }
        // A session follows a choice by itself, but not a change of the list of users.
        let user_list = phones.node.rules.load().directory.clone();
        let is_choice = user_list.entry_of(&self.user, &Choice::of(&controlled)).is_some()
            && phones.record(&self.user).chosen == Some(Choice::of(&own))
            && self.state(|state| state.chosen != Some(Choice::of(&own)));
        if is_choice {
            self.state(|state| (state.chosen, state.controlled) = (Some(Choice::of(&own)), Some(own)));
        }
        is_choice
    }

    /// Runs until it is dropped.
    pub async fn run(self: Arc<Self>) {
        let Some(home) = self.phones.upgrade().map(|phones| phones.home.clone()) else { return };
        loop {
            home.until_here(true).await;
            self.show();
            tokio::select! {
                () = self.stay_signed_in() => return,
                () = home.until_here(false) => self.end().await,
            }
            self.state(|state| state.status = PhoneStatus::Connecting);
        }
    }

    /// Returns when the node stops.
    async fn stay_signed_in(&self) {
        let mut failures = 0_u32;
        if let Some(phones) = self.phones.upgrade() {
            phones.learn_names().await;
        }
        loop {
            let Some(phones) = self.phones.upgrade() else { return };
            match phones.phone_to_control(&self.user) {
                Ok(appearance) => match self.sign_in(&phones, &appearance).await {
                    Ok(session) => {
                        drop(phones);
                        failures = 0;
                        tokio::select! {
                            () = self.serve(&session) => {}
                            () = self.until_outdated() => self.end().await,
                        }
                        self.set_status(PhoneStatus::Connecting, None);
                        sleep(RETRY.delay(1)).await;
                        continue;
                    }
                    Err(error) => {
                        debug!(user = self.user, reason = %error, "the phone page cannot sign in");
                        self.set_status(
                            PhoneStatus::Refused,
                            Some(phones.explain(&self.user, &appearance.device, &error)),
                        );
                    }
                },
                Err((status, problem)) => self.set_status(status, problem),
            }
            drop(phones);
            if let Some((session, phone)) = self.state(|state| state.refused.clone().zip(state.controlled.clone())) {
                self.wait_while_refused(&session, &phone).await;
                self.end().await;
            }
            // After a change, another client may need a moment to leave the phone.
            failures = failures.saturating_add(1);
            if timeout(RETRY.delay(failures), self.nudge.notified()).await.is_ok() {
                failures = 0;
            }
        }
    }

    async fn sign_in(&self, phones: &Phones, appearance: &Appearance) -> Result<RccUser, SignInError> {
        let session = phones.session(&appearance.sip, &appearance.line);
        let chosen = phones.record(&self.user).chosen;
        let signed_in = session.sign_in().await;
        if matches!(signed_in, Err(SignInError::Refused { service: "MonitorStart", .. })) {
            self.state(|state| (state.refused, state.controlled) = (Some(session.clone()), Some(appearance.clone())));
        }
        let signed_in = signed_in?;
        self.state(|state| {
            (state.session, state.features) = (Some(session.clone()), signed_in.features);
            (state.controlled, state.chosen) = (Some(appearance.clone()), chosen);
        });
        // Their outcomes are part of the session's view. Refused: the phone system does not have them.
        if self.can("getDoNotDisturb") {
            let _ = session.do_not_disturb().await;
        }
        if self.can("getForwarding") {
            let _ = session.forwarding().await;
        }
        self.set_status(PhoneStatus::Ready, None);
        Ok(session)
    }

    /// Follows the phone until the session has ended.
    async fn serve(&self, session: &RccUser) {
        let mut seen = session.view();
        // Calls may have ended before the sign-in was complete.
        self.note_missed(&CallView::new(""), &seen);
        while session.is_signed_in() {
            let due = session.refresh_in().unwrap_or_default().min(REFRESH_MAX);
            let changed = session.until(due, |view| (*view != seen).then(|| view.clone())).await;
            match changed {
                Some(now) => {
                    self.note_missed(&seen, &now);
                    seen = now;
                    self.show();
                }
                None => match session.refresh().await {
                    Ok(_) => {}
                    // The node is busy, and the session still exists.
                    Err(error) if error.is_for_now() => sleep(RETRY.delay(1)).await,
                    Err(_) => return,
                },
            }
        }
    }

    /// Returns when the session no longer exists, or must end.
    async fn until_outdated(&self) {
        while self.state(|state| state.session.is_some()) && self.is_on_own_phone() {
            self.show();
            self.nudge.notified().await;
        }
    }

    /// A request of this session was answered 481.
    pub fn sign_in_again(&self, denied: &RccUser) {
        self.state(|state| state.session.take_if(|session| session.call_id() == denied.call_id()));
        self.nudge.notify_one();
    }

    /// The place for the result of an order. Copies of one order get the same place.
    pub fn result_of(&self, id: Option<&str>) -> SharedResult {
        let Some(id) = id else { return SharedResult::default() };
        self.state(|State { results, .. }| {
            if let Some((_, result)) = results.iter().find(|(existing, _)| existing == id) {
                return result.clone();
            }
            let result = SharedResult::default();
            results.push_front((id.to_owned(), result.clone()));
            results.truncate(RESULTS_MAX);
            result
        })
    }

    fn note_missed(&self, before: &CallView, now: &CallView) {
        let is_new = |call: &&Missed| before.missed().all(|existing| existing.id != call.id);
        for call in now.missed().filter(is_new) {
            if self.state(|state| state.dismissed.iter().any(|dismissed| **dismissed == *call.id)) {
                continue;
            }
            let number = call.calling.as_device().unwrap_or_default().to_owned();
            let missed = MissedCall { id: call.id.as_ref().into(), number, at_ms: super::now_ms(), is_seen: false };
            if let Some(phones) = self.phones.upgrade() {
                phones.missed(&self.user, missed);
            }
        }
    }

    fn set_status(&self, status: PhoneStatus, problem: Option<String>) {
        self.state(|state| {
            (state.status, state.problem) = (status, problem);
            if status != PhoneStatus::Ready {
                state.session = None;
            }
        });
        self.show();
    }

    /// Sends the present state to the pages, if it is another one. Has no effect while the view is a copy.
    pub fn show(&self) {
        if self.phones.upgrade().is_some_and(|phones| phones.home.is_here()) {
            self.show_own();
        }
    }

    /// Sends this node's own state to the pages.
    pub fn show_own(&self) {
        let Some(phones) = self.phones.upgrade() else { return };
        let view = self.state(|state| {
            let calls = state.session.as_ref().map(RccUser::view);
            let now_ms = super::now_ms();
            if let Some(calls) = &calls {
                state.started_at.retain(|id, _| calls.call(id).is_some());
                for call in calls.calls() {
                    state.started_at.entry(call.id.clone()).or_insert(now_ms);
                }
            }
            let status = match &calls {
                Some(calls) if !calls.is_in_service => PhoneStatus::OutOfService,
                _ => state.status,
            };
            let can = super::view::commands(&state.features);
            // Without a session, the phone that the next one will control.
            let controlled = state.controlled.clone().filter(|_| state.session.is_some());
            let phone = controlled.or_else(|| phones.own_phone(&self.user).ok());
            let (line, device) =
                phone.map(|phone| (phone.line.clone(), phone.without_phone().device)).unwrap_or_default();
            let view = PhoneView { status, problem: state.problem.clone(), line, device, can, ..PhoneView::default() };
            phones.view(&self.user, view, calls.as_ref(), &state.started_at)
        });
        if self.publish(view) {
            phones.mirror.changed(key(&self.user));
        }
    }

    /// False: the pages have this view already.
    pub fn publish(&self, view: PhoneView) -> bool {
        self.published.send_if_modified(|published| {
            let is_new = **published != view;
            if is_new {
                *published = Arc::new(view);
            }
            is_new
        })
    }

    /// Carries out a command that ends the call here. If the call rings, it will not count as missed, unless the
    /// command has no effect and the call rings on.
    pub async fn dismiss(
        &self,
        session: &RccUser,
        call: &str,
        command: impl Future<Output = Result<Reply, Unanswered>>,
    ) -> Result<Reply, Unanswered> {
        // Right after a takeover, the call may not be in the view yet.
        if session.with_view(|view| view.phase(call).is_some_and(|phase| phase != Phase::Alerting)) {
            return command.await;
        }
        // Its end may be reported before the answer.
        self.state(|state| {
            state.dismissed.push_back(call.to_owned());
            if state.dismissed.len() > DISMISSED_MAX {
                state.dismissed.pop_front();
            }
        });
        let reply = command.await;
        let has_no_effect = match &reply {
            Ok(reply) => !reply.is_done(),
            Err(error) => error.is_definite(),
        };
        if has_no_effect && !session.with_view(|view| view.has_ended(call)) {
            self.state(|state| state.dismissed.retain(|dismissed| dismissed != call));
        } else if let Some(phones) = self.phones.upgrade() {
            phones.dismissed(&self.user, call);
        }
        reply
    }

    pub fn can(&self, leaf: &str) -> bool {
        self.state(|state| state.features.offers(leaf))
    }

    /// The signed-in session. Right after a takeover or a change of the person's entry, a command waits for it.
    pub async fn session(&self, time_max: Duration) -> Result<RccUser, OrderError> {
        self.touch();
        let present = || {
            let session = self.state(|state| state.session.clone());
            session.filter(|session| session.is_signed_in() && self.is_on_own_phone())
        };
        let mut changes = self.published.subscribe();
        let waiting = async {
            loop {
                if let Some(session) = present() {
                    return Some(session);
                }
                changes.changed().await.ok()?;
            }
        };
        let session = timeout(time_max, waiting).await.ok().flatten();
        session.ok_or_else(|| {
            let problem = self.state(|state| state.problem.clone());
            problem.map_or(OrderError::Late, |problem| NotDone::Failed(problem).into())
        })
    }

    /// Ends the session, which frees the phone for others.
    pub async fn end(&self) {
        if let Some(session) = self.state(|state| state.session.take().or(state.refused.take())) {
            // Err: the session ends by itself.
            let _ = session.sign_out().await;
        }
    }
}

/// The other party of a call, as the phone system names it.
pub(super) fn other_party(call: &crate::client::Call) -> &str {
    let party = call.parties.iter().map(|party| party.device.as_str()).find(|device| !device.is_empty());
    let named = if call.is_outgoing { &call.called } else { &call.calling };
    party.or_else(|| DeviceRef::as_device(named)).unwrap_or_default()
}

/// The message to the person about the result of a command.
pub(super) fn outcome(reply: Result<Reply, Unanswered>) -> Result<(), NotDone> {
    let refused = |reason: &str| Err(NotDone::Refused(reason.to_owned()));
    match reply {
        Ok(reply) => {
            let Some(failure) = reply.refusal() else { return Ok(()) };
            match failure.value().unwrap_or_default() {
                reason if reason.contains("Called") || reason.contains("estination") => {
                    refused("this number cannot be dialled")
                }
                reason if reason.contains("OutOfService") => refused("the phone is not connected"),
                reason if reason.starts_with("noCall") || reason.contains("onnection") => {
                    refused("this call has ended")
                }
                "serviceNotSupported" => refused("your phone system cannot do this"),
                _ => refused("the phone system refuses this now"),
            }
        }
        Err(reason) if reason.is_definite() => Err(NotDone::Failed("this could not be done now; try again".to_owned())),
        Err(_) => Err(NotDone::Failed("the phone system did not answer; look at your phone".to_owned())),
    }
}
