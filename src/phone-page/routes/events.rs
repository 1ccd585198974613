//! `GET /api/v1/phone/events`: the phone's state whenever it changes, as server-sent events.
//!
//! A comment precedes each event and is repeated twice a second: `: time 00000000.1766744589000`, from which a page
//! computes its deadlines, or `: not serving`. A node that serves alone begins with `: last resort`.

use std::future::pending;
use std::sync::{Arc, Weak};
use std::time::Duration;

use axum::Extension;
use axum::body::Body;
use axum::extract::{Query, State};
use axum::response::{ErrorResponse, Response};
use futures_util::stream::unfold;
use lyncpin_core::people::access::{Action, Role};
use lyncpin_http::exchange::stream::{Reader, StreamLimit, event_stream, too_many};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::table::RouteTable;
use lyncpin_node::runtime::spawn_task;
use serde::Deserialize;
use tokio::sync::{MutexGuard, watch};
use tokio::time::{Instant, sleep_until};
use utoipa::IntoParams;
use utoipa_axum::routes;

use super::guard::Owner;
use super::{PhoneState, Shared};
use crate::PhonePage;
use crate::people::Lists;
use crate::view::{PhoneStatus, PhoneView};

/// The comment is sent after this time without a change, so that a page notices a lost node.
const SILENCE: Duration = Duration::from_millis(500);
/// Least interval between two checks for what changes without a notice: the sign-in, the people, and passing states.
const CHECK_EVERY: Duration = Duration::from_millis(900);
/// While a page is open, the settings that can be changed at the phone are read this often.
const POLL_EVERY: Duration = Duration::from_secs(30);

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(events), Role::User, Audit::None);
}

struct Following {
    state: Arc<PhoneState>,
    /// Weak, because a stream whose reader has stalled must not keep a stopped gateway.
    page: Weak<PhonePage>,
    owner: Arc<Owner>,
    changes: watch::Receiver<()>,
    /// The last view that was sent.
    shown: Option<PhoneView>,
    /// `None`: they are not requested.
    people: Option<Lists>,
    /// They may have changed, and wait for their [turn](crate::open_pages::OpenPages::listing_turn).
    are_people_due: bool,
    /// The parked and the queued callers have changed.
    desk: watch::Receiver<()>,
    checked: Instant,
    polled: Option<Instant>,
}

/// Why a stream continues.
enum Wake<'p> {
    Phone,
    People(MutexGuard<'p, ()>),
    Silence,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Parameters {
    /// Also send events of the type `people`, each with a `PeopleView`.
    #[serde(default)]
    people: bool,
}

impl Following {
    async fn wait<'p>(&mut self, page: &'p PhonePage, heartbeat_at: Instant) -> Wake<'p> {
        if self.shown.is_none() {
            return Wake::Phone;
        }
        let wants_people = self.people.is_some();
        let people = async {
            if !wants_people {
                return pending().await;
            }
            if !self.are_people_due {
                // Err: never, the page keeps its node.
                let _ = self.desk.changed().await;
                self.are_people_due = true;
            }
            page.pages.listing_turn().await
        };
        let silence = async {
            match page.time() {
                Some(_) => sleep_until(heartbeat_at).await,
                None => _ = page.until_serving(heartbeat_at.duration_since(Instant::now())).await,
            }
        };
        tokio::select! {
            biased;
            _ = self.changes.changed() => Wake::Phone,
            turn = people => Wake::People(turn),
            () = silence => Wake::Silence,
        }
    }

    /// The phone's event, if it has changed. `None`: the person is signed out, or the accounts cannot be read.
    fn check(&mut self, page: &Arc<PhonePage>, has_changed: bool) -> Option<String> {
        let user = &self.owner.user;
        if self.state.refusal(&self.owner, Action::UsePhone) != Ok(None) {
            return None;
        }
        (self.checked, self.are_people_due) = (Instant::now(), true);
        page.pages.touch(user);
        let is_poll_due = self.polled.is_none_or(|at| at.elapsed() >= POLL_EVERY);
        let is_passing = |view: &PhoneView| view.status != PhoneStatus::Ready;
        let mut events = String::new();
        if has_changed || is_poll_due || self.shown.as_ref().is_none_or(is_passing) {
            let view = Some(page.draw(user));
            if view != self.shown {
                events += &format!("data: {}\n\n", serde_json::to_string(&view).unwrap_or_default());
                self.shown = view;
            }
        }
        if is_poll_due {
            self.polled = Some(Instant::now());
            // A session that is starting reads the settings in any case.
            if self.shown.as_ref().is_some_and(|view| view.status != PhoneStatus::Connecting) {
                spawn_task(page.clone().poll(user.clone()));
            }
        }
        Some(events)
    }

    fn people_event(&mut self, page: &PhonePage) -> Option<String> {
        self.are_people_due = false;
        self.desk.mark_unchanged();
        let people = self.people.as_mut()?.changes(page, &self.owner.user)?;
        Some(format!("event: people\ndata: {}\n\n", serde_json::to_string(people).ok()?))
    }

    /// `None`: the stream ends, and the page connects again.
    async fn next(mut self) -> Option<(Result<String, !>, Self)> {
        let page = self.page.upgrade()?;
        let warning = if self.shown.is_none() && page.node.serves_alone { ": last resort\n\n" } else { "" };
        let (heartbeat_at, mut events) = (Instant::now() + SILENCE, String::new());
        while events.is_empty() {
            let wake = self.wait(&page, heartbeat_at).await;
            if *page.is_closed.borrow() {
                return None;
            }
            let has_changed = matches!(wake, Wake::Phone);
            if has_changed || self.checked.elapsed() >= CHECK_EVERY {
                events = self.check(&page, has_changed)?;
            }
            let Wake::People(_turn) = wake else { break };
            events.extend(self.people_event(&page));
        }
        let comment = page.time().map_or_else(|| "not serving".to_owned(), |time| format!("time {time}"));
        Some((Ok(format!("{warning}: {comment}\n\n{events}")), self))
    }
}

/// The same phone after each change, as server-sent events.
///
/// A comment precedes each event and is repeated at least each second. `: time 00000000.1766744589000` has a
/// clock's name and its milliseconds, for the header lyncpin-deadline. `: not serving` means that no command can be carried out through
/// this node. After 2.5 s without a time, use another node. A node that serves alone begins with `: last resort`:
/// prefer another one. The response header lyncpin-nodes lists the addresses in [phone_page] nodes, separated by
/// spaces.
#[utoipa::path(
    get, path = "/api/v1/phone/events", operation_id = "phoneEvents", tag = "Phone",
    params(Parameters),
    responses(
        (
            status = 200,
            body = PhoneView,
            content_type = "text/event-stream",
            description = "Each event has the whole state.",
        ),
    ),
)]
async fn events(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    Extension(streams): Extension<Arc<StreamLimit>>,
    Query(wanted): Query<Parameters>,
) -> Result<Response, ErrorResponse> {
    let open = streams.open(Reader::Person(owner.user.to_lowercase())).map_err(|error| too_many(&error))?;
    let page = state.page()?;
    let following = Following {
        page: Arc::downgrade(&page),
        changes: page.pages.subscribe(&owner.user),
        shown: None,
        people: wanted.people.then(Lists::default),
        are_people_due: true,
        desk: page.node.links.desk_changes.subscribe(),
        checked: Instant::now(),
        polled: None,
        state,
        owner,
    };
    Ok(event_stream(Body::from_stream(unfold(following, Following::next)), open))
}
