//! Requests of the other node to the home node. They use the authenticated link between the voters.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_node::actor::peer_request::{PeerRequest, call};
use lyncpin_node::actor::peers::{EncodedReply, encode_reply};
use lyncpin_proto::machine::directory::Appearance;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};

use super::mirror::Cursor;
use super::phone_order::CommandRequest;
use super::{PhonePage, shared_phone};

const READ_TIMEOUT: Duration = Duration::from_secs(2);
/// A command is answered by its deadline.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(12);

/// A query or a command for the clients on the home node.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Request {
    /// Answered with [`super::mirror::Changes`].
    Changes { since: Option<Cursor>, may_wait: bool },
    /// Answered with a view for each user, in the same order.
    Views { users: Vec<String> },
    /// Answered with a `Result<Done, PhoneCommandError>`.
    #[serde(rename = "order")]
    Command {
        user: String,
        #[serde(rename = "order")]
        request: CommandRequest,
        /// Always true. Without it, 0.9.0 answers without the codes of its errors.
        knows_codes: bool,
    },
    /// Answered with whether the phone of this entry is free now.
    TakeForLync { phone: Appearance },
}

/// Why a request to the other node has no result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum PeerError {
    /// Definite: the node's phone page is off, or its version lacks the request.
    NotSupported,
    /// Definite: the node is not the home node, or has no quorum.
    NotNow,
    /// Unresolved.
    Unanswered,
}

fn encoded<T: Serialize>(reply: Result<T, PeerError>) -> EncodedReply {
    encode_reply(&reply)
}

/// Answers a request of the other node. `phones`: `None` if the phone page is off.
pub async fn answer(phones: Option<Arc<PhonePage>>, request: Box<RawValue>) -> EncodedReply {
    let (Some(phones), Ok(request)) = (phones, serde_json::from_str::<Request>(request.get())) else {
        return encoded::<()>(Err(PeerError::NotSupported));
    };
    // In a task of its own: a command must not stop half-way, and no client may run on the threads of the consensus.
    let answering = phones.runtime.clone().spawn(async move {
        if !phones.home.is_here() {
            return encoded::<()>(Err(PeerError::NotNow));
        }
        match request {
            Request::Changes { since, may_wait } => encoded(phones.changes(since, may_wait).await),
            Request::Views { users } => encoded(Ok(phones.views(&users))),
            Request::TakeForLync { phone } => encoded(Ok(shared_phone::take_for_lync(&phones, phone).await)),
            Request::Command { user, request: command_request, .. } => {
                encoded(Ok(phones.submit_here(&user, command_request).await))
            }
        }
    });
    answering.await?
}

impl PhonePage {
    pub(super) async fn send_request<T: DeserializeOwned>(&self, node: &str, request: Request) -> Result<T, PeerError> {
        let pair = self.node.pair.as_ref().ok_or(PeerError::NotSupported)?;
        let time_max = match request {
            Request::Command { .. } | Request::TakeForLync { .. } => COMMAND_TIMEOUT,
            Request::Changes { .. } | Request::Views { .. } => READ_TIMEOUT,
        };
        let request = PeerRequest::PhonePage(to_raw_value(&request).map_err(|_| PeerError::NotNow)?);
        call(pair, node, &request, &[], time_max).await.unwrap_or(Err(PeerError::Unanswered))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The forms of 0.9.0, which runs beside this version during an upgrade.
    #[test]
    fn each_request_keeps_its_bytes_in_both_directions() {
        for released in [
            r#"{"changes":{"since":{"clock":1,"count":2},"may_wait":true}}"#,
            r#"{"views":{"users":["sip:a@b"]}}"#,
            r#"{"order":{"user":"sip:a@b","order":{"action":"Poll","id":"x","deadline":{"clock":1,"at":2}},"knows_codes":true}}"#,
            r#"{"take_for_lync":{"phone":{"sip":"sip:a@b","line":"1","device":"1","partition":null,"licensed":true}}}"#,
        ] {
            let request: Request = serde_json::from_str(released).unwrap();
            assert_eq!(serde_json::to_string(&request).unwrap(), released);
        }
    }
}
