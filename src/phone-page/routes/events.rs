//! `GET /api/v1/phone/events`: the phone's state whenever it changes, as server-sent events.
//!
//! A comment precedes each event and is repeated each second: `: time 3f2a91c0.1766744589000`, from which a page
//! computes its deadlines, or `: not serving`. A node that serves alone begins with `: last resort`.

use std::sync::Arc;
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
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use utoipa::IntoParams;
use utoipa_axum::routes;

use super::guard::Owner;
use super::{PhoneState, Shared};
use crate::commands::{CommandRequest, NodeTime, PhoneAction};
use crate::people::PeopleChanges;
use crate::view::{PhoneCommand, PhoneView};

/// Sent after this time without a change, so that a page notices a frozen node.
const SILENCE: Duration = Duration::from_secs(1);
/// The shorter `SILENCE` that applies while this node does not serve, which usually ends within a second.
const SILENCE_NOT_SERVING: Duration = Duration::from_millis(250);
/// While a page is open, the settings that can be changed at the phone are read this often.
const POLL_EVERY: Duration = Duration::from_secs(30);
const POLL_TIMEOUT_MS: u64 = 5_000;

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(events), Role::User, Audit::None);
}

struct Following {
    state: Arc<PhoneState>,
    owner: Arc<Owner>,
    phone: watch::Receiver<Arc<PhoneView>>,
    /// `None`: nothing was sent yet.
    silence: Option<Duration>,
    /// `None`: they are not requested.
    people: Option<PeopleChanges>,
    /// The parked and the queued callers have changed. `None`: they are not requested.
    desk: Option<watch::Receiver<()>>,
    polled: Option<Instant>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Parameters {
    /// Also send events of the type `people`, each with a `PeopleView`.
    #[serde(default)]
    people: bool,
}

impl Following {
    fn poll_if_due(&mut self, time: NodeTime) {
        let action = match self.polled {
            None => PhoneAction::Command(PhoneCommand::Refresh),
            Some(at) if at.elapsed() >= POLL_EVERY => PhoneAction::Poll,
            Some(_) => return,
        };
        self.polled = Some(Instant::now());
        let deadline = Some(NodeTime { at: time.at.after_ms(POLL_TIMEOUT_MS), ..time });
        let page = self.state.page();
        let user = self.owner.user.clone();
        // Err: the next poll reads them.
        spawn_task(async move {
            page?.submit_anywhere(&user, CommandRequest { action, id: None, deadline, call: None }).await
        });
    }

    /// Waits for a change, and returns whether it is one of the phone.
    async fn changed(&mut self) -> Result<bool, watch::error::RecvError> {
        let Some(desk) = &mut self.desk else { return self.phone.changed().await.map(|()| true) };
        tokio::select! {
            changed = self.phone.changed() => changed.map(|()| true),
            changed = desk.changed() => changed.map(|()| false),
        }
    }

    /// `None`: the person is signed out, or the node stops.
    async fn next(mut self) -> Option<(Result<String, !>, Self)> {
        let changed = match self.silence {
            None => Ok(Ok(true)),
            Some(silence) => timeout(silence, self.changed()).await,
        };
        // Err: the accounts cannot be read. The page connects again.
        if self.state.refusal(&self.owner, Action::UsePhone) != Ok(None) {
            return None;
        }
        let mut event = match changed {
            Ok(Ok(true)) => {
                let view = self.phone.borrow_and_update().clone();
                format!("data: {}\n\n", serde_json::to_string(&*view).unwrap_or_default())
            }
            Ok(Err(_)) => return None,
            Ok(Ok(false)) | Err(_) => String::new(),
        };
        if let Some(people) = self.people.as_mut().and_then(|changes| changes()) {
            event += &format!("event: people\ndata: {}\n\n", serde_json::to_string(&people).unwrap_or_default());
        }
        let (text, silence) = match self.state.time() {
            Some(time) => {
                self.poll_if_due(time);
                (format!(": time {time}\n\n{event}"), SILENCE)
            }
            None => (format!(": not serving\n\n{event}"), SILENCE_NOT_SERVING),
        };
        let is_first = self.silence.replace(silence).is_none();
        let warning = if is_first && self.state.serves_alone() { ": last resort\n\n" } else { "" };
        Some((Ok(format!("{warning}{text}")), self))
    }
}

/// The same phone after each change, as server-sent events.
///
/// A comment precedes each event and is repeated each second. `: time 3f2a91c0.1766744589000` has a clock's name and
/// its milliseconds, for the header lyncpin-deadline. `: not serving` means that no command can be carried out through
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
    let phone = state.watch(&owner.user)?;
    let people = if wanted.people { state.page().ok().map(|page| page.people_of(&owner.user)) } else { None };
    let desk = state.page().ok().filter(|_| wanted.people).map(|page| page.node.links.desk_changes.subscribe());
    let following = Following { state, owner, phone, silence: None, people, desk, polled: None };
    Ok(event_stream(Body::from_stream(unfold(following, Following::next)), open))
}
