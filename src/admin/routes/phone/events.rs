//! `GET /api/v1/phone/events`: the phone's state whenever it changes, as server-sent events.
//!
//! A comment precedes each event and is repeated each second: `: time 3f2a91c0.1766744589000`, from which a page
//! computes its deadlines, or `: not serving`. A node that serves alone begins with `: last resort`.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use axum::response::Response;
use futures_util::stream::unfold;
use tokio::sync::watch;
use tokio::time::timeout;
use utoipa_axum::routes;

use super::identity::Owner;
use super::state::{PhoneState, Shared};
use crate::admin::http::response::answer;
use crate::admin::http::stream::{event_stream, too_many};
use crate::admin::http::stream_limit::{Reader, StreamLimit};
use crate::admin::routes::audit::Audit;
use crate::admin::routes::table::RouteTable;
use crate::admin::view::phone::PhoneView;
use crate::admin::view::role::Role;

/// Sent after this time without a change, so that a page notices a frozen node.
const SILENCE: Duration = Duration::from_secs(1);
/// The same while this node does not serve, which usually ends within a second.
const SILENCE_NOT_SERVING: Duration = Duration::from_millis(250);

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(events), Role::User, Audit::None);
}

struct Following {
    state: Arc<PhoneState>,
    owner: Arc<Owner>,
    phone: watch::Receiver<Arc<PhoneView>>,
    /// `None`: nothing was sent yet.
    silence: Option<Duration>,
}

impl Following {
    /// `None`: the person is signed out, or the node stops.
    async fn next(mut self) -> Option<(Result<String, Infallible>, Self)> {
        let changed = match self.silence {
            None => Ok(Ok(())),
            Some(silence) => timeout(silence, self.phone.changed()).await,
        };
        // Err: the accounts cannot be read. The page connects again.
        if !self.state.is_valid(&self.owner).unwrap_or(false) {
            return None;
        }
        let event = match changed {
            Ok(Ok(())) => {
                let view = self.phone.borrow_and_update().clone();
                format!("data: {}\n\n", serde_json::to_string(&*view).unwrap_or_default())
            }
            Ok(Err(_)) => return None,
            Err(_) => String::new(),
        };
        let (text, silence) = match self.state.time() {
            Some(time) => (format!(": time {time}\n\n{event}"), SILENCE),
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
) -> Response {
    let open = match streams.open(Reader::Person(owner.user.to_lowercase())) {
        Ok(open) => open,
        Err(error) => return too_many(&error),
    };
    let phone = match state.backend().phone().and_then(|backend| backend.watch(&owner.user)) {
        Ok(phone) => phone,
        Err(error) => return answer(Err(error)),
    };
    let following = Following { state, owner, phone, silence: None };
    event_stream(Body::from_stream(unfold(following, Following::next)), open)
}
