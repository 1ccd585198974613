//! Requests of the other node to the home node. They use the authenticated link between the voters.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use lyncpin_node::store::peers::is_unknown_request;
use lyncpin_proto::machine::directory::Appearance;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::mirror::Cursor;
use super::phone_order::PhoneOrder;
use super::{PhonePage, shared_phone};

/// Begins every request. The messages of sessions begin differently.
pub const BEGIN: &[u8] = b"{\"phone_page\":";
const READ_TIMEOUT: Duration = Duration::from_secs(2);
/// An order is answered by its deadline.
const ORDER_TIMEOUT: Duration = Duration::from_secs(12);

/// A query or a command for the clients on the home node.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Request {
    /// Answered with [`super::mirror::Changes`].
    Changes { since: Option<Cursor>, may_wait: bool },
    /// Answered with a view for each user, in the same order.
    Views { users: Vec<String> },
    /// Answered with a `Result<Done, OrderError>`.
    Order {
        user: String,
        order: PhoneOrder,
        /// Always true. Without it, 0.9.0 answers without the codes of its errors.
        knows_codes: bool,
    },
    /// Answered with whether the phone of this entry is free now.
    TakeForLync { phone: Appearance },
}

/// Marks a request between the nodes as one for the phone page.
#[derive(Serialize, Deserialize)]
struct Envelope {
    phone_page: Request,
}

/// Why a request to the other node has no result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum PeerError {
    /// Definite: the node's phone page is off, or its version lacks the request.
    NotSupported,
    /// Definite: the node is not the home node, or has no quorum.
    NotNow,
    /// Unsettled.
    Unanswered,
}

fn encoded<T: Serialize>(reply: Result<T, PeerError>) -> Vec<u8> {
    // Err: never, these types are JSON. An empty answer counts as none.
    serde_json::to_vec(&reply).unwrap_or_default()
}

/// Answers a request of the other node. `phones`: `None` if the phone page is off.
pub fn answer(phones: Option<Arc<PhonePage>>, message: &[u8]) -> BoxFuture<'static, Vec<u8>> {
    let (Some(phones), Ok(Envelope { phone_page })) = (phones, serde_json::from_slice(message)) else {
        return Box::pin(async { encoded::<()>(Err(PeerError::NotSupported)) });
    };
    // In a task of its own: a command must not stop half-way, and no client may run on the threads of the consensus.
    let answering = phones.runtime.clone().spawn(async move {
        if !phones.home.is_here() {
            return encoded::<()>(Err(PeerError::NotNow));
        }
        match phone_page {
            Request::Changes { since, may_wait } => encoded(phones.changes(since, may_wait).await),
            Request::Views { users } => encoded(Ok(phones.views(&users))),
            Request::TakeForLync { phone } => encoded(Ok(shared_phone::take_for_lync(&phones, phone).await)),
            Request::Order { user, order, .. } => encoded(Ok(phones.order_here(&user, order).await)),
        }
    });
    Box::pin(async { answering.await.unwrap_or_default() })
}

impl PhonePage {
    pub(super) async fn ask<T: DeserializeOwned>(&self, node: &str, request: Request) -> Result<T, PeerError> {
        let pair = self.node.pair.as_ref().ok_or(PeerError::NotSupported)?;
        let time_max = match request {
            Request::Order { .. } | Request::TakeForLync { .. } => ORDER_TIMEOUT,
            Request::Changes { .. } | Request::Views { .. } => READ_TIMEOUT,
        };
        let mut message = serde_json::to_vec(&Envelope { phone_page: request }).map_err(|_| PeerError::NotNow)?;
        // Without the line break, a node does not report that a request is unknown.
        message.push(b'\n');
        match pair.send_within(node, message, time_max).await {
            Ok(reply) => serde_json::from_slice(&reply).unwrap_or(Err(PeerError::Unanswered)),
            Err(error) if is_unknown_request(&error) => Err(PeerError::NotSupported),
            Err(_) => Err(PeerError::Unanswered),
        }
    }
}
