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

use super::identity::Owner;
use super::state::{PhoneState, Shared};
use super::view::PhoneView;
use crate::admin::api::answer;
use crate::admin::stream::{event_stream, too_many};
use crate::admin::stream_limit::{Reader, StreamLimit};

/// Sent after this time without a change, so that a page notices a frozen node.
const SILENCE: Duration = Duration::from_secs(1);
/// The same while this node does not serve, which usually ends within a second.
const SILENCE_NOT_SERVING: Duration = Duration::from_millis(250);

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

pub(super) async fn events(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    Extension(streams): Extension<Arc<StreamLimit>>,
) -> Response {
    let open = match streams.open(Reader::Person(owner.user.to_lowercase())) {
        Ok(open) => open,
        Err(why) => return too_many(&why),
    };
    let phone = match state.backend().phone().and_then(|backend| backend.watch(&owner.user)) {
        Ok(phone) => phone,
        Err(why) => return answer(Err(why)),
    };
    let following = Following { state, owner, phone, silence: None };
    event_stream(Body::from_stream(unfold(following, Following::next)), open)
}
