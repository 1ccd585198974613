//! The client of one person: it signs in like Lync, follows the phone, and shows it to the person's pages.
//! It signs in only on the home node. On the other node it holds the copy of the view.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::OptionFuture;
use lyncpin_cluster::backoff::Backoff;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_profile::{Choice, UserProfile};
use lyncpin_http::Done;
use lyncpin_node::actor::user_profile::key;
use lyncpin_node::client::{CallView, Phase, RccUser, Reply, SignInError};
use lyncpin_node::clock::now_ms;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_protocol::csta::{Features, MonitorObject, Outcome, Service};
use parking_lot::{Mutex, Once};
use tokio::sync::{Notify, OnceCell, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tracing::debug;

use super::shared_phone;
use crate::PhonePage;
use crate::commands::PhoneCommandError;
use crate::content::commands;
use crate::view::{PhoneStatus, PhoneView};

/// The session is refreshed this often at least, which also shows that it still exists.
const REFRESH_MAX: Duration = Duration::from_secs(270);
const RETRY: Backoff = Backoff { first_ms: 250, ceiling_ms: 20_000 };
/// Limit of [`State::results`].
const RESULTS_MAX: usize = 32;
/// After a program has dialled, the client needs no sign-in for this long.
const LENT_FOR: Duration = Duration::from_secs(60);
/// After this time the phone is used without its present calls, because a phone system may never report them.
const PRESENT_CALLS_WAIT_MAX: Duration = Duration::from_secs(2);
/// Least interval between two readings of one phone's settings.
const READ_GAP: Duration = Duration::from_secs(1);
/// Least interval between two polls of any phones. With thousands of open pages, each is polled less often.
const POLL_GAP: Duration = Duration::from_millis(50);
/// A failed call is shown for this long, because it may end at once.
const FAILURE_SHOWN_FOR: Duration = Duration::from_secs(10);

/// The result of an order, which its copies wait for.
type SharedResult = Arc<OnceCell<Result<Done, PhoneCommandError>>>;

/// One person's session and its published view, which all their open pages share.
pub(super) struct PhoneClient {
    pub user: String,
    phones: Weak<PhonePage>,
    published: watch::Sender<Arc<PhoneView>>,
    first_view: Once,
    state: Mutex<State>,
    /// Something has changed on which the session depends.
    nudge: Notify,
    /// When a page or a command last needed this client. `None`: it was started for a closed page.
    used: Mutex<Option<Instant>>,
    started: Instant,
    /// The phone's settings must be read now.
    pub refresh: Notify,
    /// The phone's settings must be read when it is this phone's turn.
    pub poll: Notify,
    /// Locked while a program dials.
    pub dialling: tokio::sync::Mutex<()>,
}

/// The client's session, and the facts from which it builds the view.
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
    /// The features of this phone, if its phone system reports them.
    phone_features: Option<Features>,
    /// See [`LENT_FOR`].
    lent_until: Option<Instant>,
    /// The last failed call is shown until then.
    failure_until: Option<Instant>,
    status: PhoneStatus,
    problem: Option<PhoneError>,
    /// When each call was first seen, in milliseconds since 1970.
    started_at: BTreeMap<String, u64>,
    /// The same for the hold of each held call.
    held_at: BTreeMap<String, u64>,
    /// The last orders, by id.
    results: VecDeque<(String, SharedResult)>,
}

impl State {
    fn can(&self, leaf: &str) -> bool {
        self.features.offers(leaf) && self.phone_features.as_ref().is_none_or(|features| features.offers(leaf))
    }
}

impl PhoneClient {
    pub fn new(user: &str, phones: Weak<PhonePage>) -> Arc<Self> {
        Arc::new(Self {
            user: user.to_owned(),
            phones,
            published: watch::Sender::default(),
            first_view: Once::new(),
            state: Mutex::default(),
            nudge: Notify::new(),
            used: Mutex::default(),
            started: Instant::now(),
            refresh: Notify::new(),
            poll: Notify::new(),
            dialling: tokio::sync::Mutex::default(),
        })
    }

    /// The phone that the session controls.
    fn controlled(&self) -> Option<Appearance> {
        self.state.lock().controlled.clone()
    }

    fn has_session(&self) -> bool {
        self.state.lock().session.is_some()
    }

    /// The session, if it is signed in and controls the phone that the person has now.
    fn usable_session(&self) -> Option<RccUser> {
        let session = self.state.lock().session.clone()?;
        (session.is_signed_in() && self.is_on_own_phone()).then_some(session)
    }

    /// The session whose phone the PBX refuses to monitor, and that phone.
    fn refused_session(&self) -> Option<(RccUser, Appearance)> {
        let state = self.state.lock();
        Some((state.refused.clone()?, state.controlled.clone()?))
    }

    /// Removes the session, whether it is monitored or refused.
    fn take_session(&self) -> Option<RccUser> {
        let mut state = self.state.lock();
        let refused = state.refused.take();
        state.session.take().or(refused)
    }

    pub fn watch(&self) -> watch::Receiver<Arc<PhoneView>> {
        self.touch();
        self.publish_first_view();
        self.published.subscribe()
    }

    /// Returns when there is a view. Without it, a page that finds a client while another thread starts it would show no
    /// phone, no recent calls and no call-backs.
    pub fn publish_first_view(&self) {
        self.first_view.call_once(|| self.show_own());
    }

    /// Notes that a page or a command needs this client.
    pub fn touch(&self) {
        *self.used.lock() = Some(Instant::now());
    }

    /// For how long no page has been open.
    pub fn idle(&self) -> Duration {
        if self.published.receiver_count() > 0 {
            self.touch();
        }
        self.used.lock().unwrap_or(self.started).elapsed()
    }

    /// Whether a page or a command has needed this client within this time.
    pub fn was_used_within(&self, time: Duration) -> bool {
        self.idle() <= time && self.used.lock().is_some()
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

    /// A program with a valid token needs the phone.
    pub fn lend_to_program(&self) {
        self.state.lock().lent_until = Some(Instant::now() + LENT_FOR);
        self.check_phone();
    }

    /// The person's phone ([`PhonePage::own_phone`]), while the person is signed in or a program dials. The first page
    /// may be faster than its sign-in's record.
    fn phone_to_control(&self, phones: &PhonePage) -> Result<Appearance, (PhoneStatus, Option<PhoneErrorCode>)> {
        let is_lent = self.state.lock().lent_until > Some(Instant::now());
        if (is_lent && !phones.is_in_doubt(&self.user)) || phones.is_signed_in(&self.user, &phones.record(&self.user)) {
            phones.own_phone(&self.user)
        } else {
            Err((PhoneStatus::Connecting, None))
        }
    }

    /// Whether the session controls the phone that the person has now.
    fn is_on_own_phone(&self) -> bool {
        let Some(phones) = self.phones.upgrade() else { return false };
        let Ok(own) = self.phone_to_control(&phones) else { return false };
        let Some(controlled) = self.controlled() else { return false };
        if own == controlled {
            return true;
        }

        // A session follows a choice by itself, but not a change of the list of users.
        let user_list = phones.node.session_config.load().user_index.clone();
        let choice = Some(Choice::of(&own));
        let is_new_choice = user_list.entry_of(&self.user, &Choice::of(&controlled)).is_some()
            && phones.record(&self.user).chosen == choice
            && self.state.lock().chosen != choice;
        if !is_new_choice {
            return false;
        }
        {
            let mut state = self.state.lock();
            state.chosen = choice;
            state.controlled = Some(own);
        }
        self.refresh.notify_one();
        true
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
            self.state.lock().status = PhoneStatus::Connecting;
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
            match self.phone_to_control(&phones) {
                Ok(appearance) => match self.sign_in(&phones, &appearance).await {
                    Ok(session) => {
                        drop(phones);
                        failures = 0;
                        tokio::select! {
                            () = self.serve(&session) => {}
                            () = self.follow_settings(&session) => {}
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
                Err((status, problem)) => self.set_status(status, problem.map(PhoneErrorCode::failed)),
            }
            drop(phones);

            if let Some((session, phone)) = self.refused_session() {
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

    async fn sign_in(&self, phones: &PhonePage, appearance: &Appearance) -> Result<RccUser, SignInError> {
        let session = phones.session(&appearance.sip, &appearance.line);
        let chosen = phones.record(&self.user).chosen;
        let signed_in = session.sign_in().await;
        if matches!(signed_in, Err(SignInError::Refused { service: "MonitorStart", .. })) {
            let mut state = self.state.lock();
            state.refused = Some(session.clone());
            state.controlled = Some(appearance.clone());
        }
        let signed_in = signed_in?;
        {
            let mut state = self.state.lock();
            state.features = signed_in.features;
            state.phone_features = None;
            state.controlled = Some(appearance.clone());
            state.chosen = chosen;
        }

        let learning_calls = async {
            until_present_calls_in_view(&session).await;
            self.state.lock().session = Some(session.clone());
        };
        tokio::join!(learning_calls, self.read_settings(&session));
        self.set_status(PhoneStatus::Ready, None);
        Ok(session)
    }

    /// Follows the phone until the session has ended.
    async fn serve(&self, session: &RccUser) {
        let mut seen = session.view();
        // Calls may have ended before the sign-in was complete.
        self.note_changes(&CallView::new(""), &seen);
        while session.is_signed_in() {
            let due = session.refresh_in().unwrap_or_default().min(REFRESH_MAX);
            let changed = tokio::select! {
                changed = session.until(due, |view| (*view != seen).then(|| view.clone())) => changed,
                () = self.until_failure_is_old() => Some(seen.clone()),
            };
            match changed {
                Some(now) => {
                    self.note_changes(&seen, &now);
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
        while self.has_session() && self.is_on_own_phone() {
            self.show();
            if let Some(phones) = self.phones.upgrade()
                && let Some(phone) = self.controlled()
            {
                // Err: there is no quorum. The next change tries again.
                let _ = shared_phone::begin_shift(&phones, &phone).await;
            }
            self.nudge.notified().await;
        }
    }

    /// A request of this session was answered 481.
    pub fn sign_in_again(&self, denied: &RccUser) {
        let removed = self.state.lock().session.take_if(|session| session.call_id() == denied.call_id());
        // The session is dropped after the lock is released.
        drop(removed);
        self.nudge.notify_one();
    }

    /// The place for the result of an order. Copies of one order get the same place.
    pub fn result_of(&self, id: Option<&str>) -> SharedResult {
        let Some(id) = id else { return SharedResult::default() };
        let mut state = self.state.lock();
        if let Some((_, result)) = state.results.iter().find(|(existing, _)| existing == id) {
            return result.clone();
        }
        let result = SharedResult::default();
        state.results.push_front((id.to_owned(), result.clone()));
        state.results.truncate(RESULTS_MAX);
        result
    }

    fn set_status(&self, status: PhoneStatus, problem: Option<PhoneError>) {
        {
            let mut state = self.state.lock();
            state.status = status;
            state.problem = problem;
            if status != PhoneStatus::Ready {
                state.session = None;
            }
        }
        self.show();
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

    pub fn can(&self, leaf: &str) -> bool {
        self.state.lock().can(leaf)
    }

    /// The signed-in session. Right after a takeover or a change of the person's entry, a command waits for it.
    pub async fn session(&self, time_max: Duration) -> Result<RccUser, PhoneCommandError> {
        self.touch();
        let mut changes = self.published.subscribe();
        let waiting = async {
            loop {
                if let Some(session) = self.usable_session() {
                    return Some(session);
                }
                changes.changed().await.ok()?;
            }
        };
        if let Ok(Some(session)) = timeout(time_max, waiting).await {
            return Ok(session);
        }
        let problem = self.state.lock().problem.clone();
        Err(problem.map_or(PhoneCommandError::Late, PhoneCommandError::Phone))
    }

    /// Ends the session, which frees the phone for others.
    pub async fn end(&self) {
        if let Some(session) = self.take_session() {
            // Err: the session ends by itself.
            let _ = session.sign_out().await;
        }
    }

    /// Repeats MonitorStart in the same session, which shows the problem to administrators. A sign-in for each attempt
    /// would fill the history. Returns when a new sign-in is worth trying.
    async fn wait_while_refused(&self, session: &RccUser, phone: &Appearance) {
        let monitor = Service::MonitorStart { object: MonitorObject::Device(session.line()), line: None };
        for attempt in 1..u32::MAX {
            // Err: nothing has changed here, but the phone may exist by now.
            let _ = timeout(RETRY.delay(attempt), self.nudge.notified()).await;
            let controlled = self.phones.upgrade().and_then(|phones| self.phone_to_control(&phones).ok());
            if controlled.as_ref() != Some(phone) {
                return;
            }
            let is_due = session.refresh_in().is_some_and(|left| left <= RETRY.delay(attempt + 1));
            if is_due && session.refresh().await.is_err() {
                return;
            }
            let Ok(reply) = session.invoke(monitor.clone()).await else { return };
            if reply.refusal().is_none() {
                return;
            }
        }
    }

    /// Reads what can change at a phone without an event: forwarding, do-not-disturb, voicemail and its features.
    async fn read_settings(&self, session: &RccUser) {
        // The requests run concurrently, because after a takeover a ringing call waits for them. Their outcomes update
        // the session's view. If one fails, the view keeps its previous value.
        let _ = tokio::join!(
            OptionFuture::from(self.can("getDoNotDisturb").then(|| session.do_not_disturb())),
            OptionFuture::from(self.can("getForwarding").then(|| session.forwarding())),
            OptionFuture::from(self.can("getMessageWaitingIndicator").then(|| session.message_waiting())),
        );
        if let Some(phones) = self.phones.upgrade()
            && let Some(phone) = self.controlled()
            && let Some(features) = phones.features_of(&phone).await
        {
            self.state.lock().phone_features = Some(features);
        }
    }

    /// Reads the settings whenever a page asks. Never returns.
    async fn follow_settings(&self, session: &RccUser) {
        loop {
            sleep(READ_GAP).await;
            tokio::select! {
                () = self.refresh.notified() => {}
                () = self.until_polled() => {}
            }
            self.read_settings(session).await;
            self.show();
        }
    }

    async fn until_polled(&self) {
        self.poll.notified().await;
        if let Some(phones) = self.phones.upgrade() {
            let _guard = phones.polling.lock().await;
            sleep(POLL_GAP).await;
        }
    }

    /// Notes what must outlast a change of the session's view.
    fn note_changes(&self, before: &CallView, now: &CallView) {
        if now.last_failed != before.last_failed {
            self.state.lock().failure_until = Some(Instant::now() + FAILURE_SHOWN_FOR);
        }
        // The phone may have been replaced by another model.
        if now.is_in_service && !before.is_in_service {
            self.poll.notify_one();
        }
    }

    async fn until_failure_is_old(&self) {
        let until = self.state.lock().failure_until;
        let Some(until) = until else { return std::future::pending().await };
        sleep_until(until).await;
        self.state.lock().failure_until = None;
    }

    /// Sends the present state to the pages, if it has changed. Has no effect while the view is a copy.
    pub fn show(&self) {
        if self.phones.upgrade().is_some_and(|phones| phones.home.is_here()) {
            self.show_own();
        }
    }

    /// Sends this node's own state to the pages.
    fn show_own(&self) {
        let Some(phones) = self.phones.upgrade() else { return };
        // Locked until the view is published, so that no thread publishes an older one after it.
        let state = &mut *self.state.lock();
        let record = phones.record(&self.user);
        // Without a session, the phone that the next one will control.
        let phone = match &state.controlled {
            Some(controlled) if state.session.is_some() => Some(controlled.clone()),
            _ => phones.own_phone(&self.user).ok(),
        };
        let mut can = commands(|leaf| state.can(leaf));
        if let Some(phone) = &phone {
            can.extend(phones.commands_of_system(phone, |leaf| state.can(leaf)));
        }
        let (line, device) = phone.map(|phone| (phone.line.clone(), phone.without_phone().device)).unwrap_or_default();
        let mut view = PhoneView {
            status: state.status,
            problem: state.problem.as_ref().map(ToString::to_string),
            problem_code: state.problem.as_ref().and_then(|problem| problem.code),
            line,
            device,
            can,
            ..phones.stored_view(&self.user, &record)
        };
        self.add_session_view(&phones, state, &record, &mut view);
        if state.controlled.as_ref().is_some_and(|phone| phones.forbids_redirect(phone, &view)) {
            view.can.retain(|command| command != "deflect");
        }
        if self.publish(view) {
            phones.mirror.changed(key(&self.user));
        }
    }

    /// Adds the phone's calls and settings to the view, if there is a session.
    fn add_session_view(&self, phones: &PhonePage, state: &mut State, record: &UserProfile, view: &mut PhoneView) {
        let Some(session) = &state.session else { return };
        let seen = session.view();

        state.started_at.retain(|id, _| seen.call(id).is_some());
        state.held_at.retain(|id, _| seen.phase(id) == Some(Phase::Held));
        for call in seen.calls() {
            let since_ms = *state.started_at.entry(call.id.clone()).or_insert_with(now_ms);
            let mut call_view = phones.call_view(&self.user, call, session.number_dialled(&call.id), since_ms);
            if call.phase() == Phase::Held {
                call_view.held_since_ms = Some(*state.held_at.entry(call.id.clone()).or_insert_with(now_ms));
            }
            view.calls.push(call_view);
        }
        phones.add_call_facts(&self.user, record, &mut view.calls);
        [view.forwarded_to, view.forwarded_if_busy, view.forwarded_if_no_answer] = seen.forwarded_to();
        let failed = if state.failure_until.is_some() { seen.last_failed } else { None };
        view.failed = failed.map(|call| phones.failed_view(&self.user, &call, session.number_dialled(&call.id)));

        view.is_do_not_disturb = seen.do_not_disturb;
        view.has_voicemail = seen.message_waiting;
        if seen.is_in_service {
            return;
        }

        view.status = PhoneStatus::OutOfService;
        let has_link = match &state.controlled {
            Some(phone) => phones.node.links.of_system(&phone.system).any(|link| link.is_up()),
            None => false,
        };
        if !has_link {
            view.problem = Some(PhoneErrorCode::SystemUnreachable.failed().to_string());
            view.problem_code = Some(PhoneErrorCode::SystemUnreachable);
        }
    }
}

/// Waits until the session's view has the calls that the phone had at the sign-in. Their events follow the answer to
/// MonitorStart. Until then a page would show an idle phone, and dialling would not hold the present call.
async fn until_present_calls_in_view(session: &RccUser) {
    let snapshot = timeout(PRESENT_CALLS_WAIT_MAX, session.snapshot_device()).await;
    let Ok(Ok(Reply { outcome: Outcome::SnapshotDevice { calls, .. }, .. })) = snapshot else { return };
    let has_all = |view: &CallView| {
        let mut ids = calls.iter().map(|call| call.connection.call.as_str());
        ids.all(|id| view.call(id).is_some() || view.has_ended(id)).then_some(())
    };
    session.until(PRESENT_CALLS_WAIT_MAX, has_all).await;
}
