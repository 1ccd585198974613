//! A message of a dialog, as a client sent or received it.

use lyncpin_lab::client::{self, Direction};
use lyncpin_protocol::csta::{Outcome, Payload, decode};
use lyncpin_protocol::sip;
use serde::{Deserialize, Serialize};

use super::{DIGEST_START, digest};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    pub call_id: String,
    pub is_from_client: bool,
    /// The connection, by number.
    pub flow: u64,
    /// Method of the CSeq: equal in a request and its responses.
    pub method: String,
    pub cseq: u32,
    /// `None`: a request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    pub from_tag: String,
    pub to_tag: String,
    /// Digest of the body.
    pub digest: u64,
    /// The response asks the client to try again later. Nothing was done.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_for_now: bool,
    /// A request that changes nothing, so each copy may get another answer.
    #[serde(rename = "is_question", default, skip_serializing_if = "std::ops::Not::not")]
    pub is_query: bool,
    /// The answer to GetDoNotDisturb.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub do_not_disturb: Option<bool>,
}

impl Message {
    /// `None`: the message belongs to no dialog.
    pub(crate) fn of(direction: Direction, flow: u64, message: &sip::Message) -> Option<Self> {
        let headers = &message.headers;
        let cseq = headers.cseq().ok()?;
        let tag = |address: Result<sip::NameAddr, _>| -> String {
            address.ok().and_then(|address| address.tag().map(str::to_owned)).unwrap_or_default()
        };
        let payload = decode(&message.body).map(|document| document.payload);
        let is_query = matches!(&payload, Ok(Payload::Service(service)) if service.is_query());
        let do_not_disturb = match payload {
            Ok(Payload::Outcome(Outcome::GetDoNotDisturb { on })) => Some(on),
            _ => None,
        };
        Some(Self {
            call_id: headers.call_id().ok()?.to_owned(),
            is_from_client: direction == Direction::Out,
            flow,
            // The system status in an INVITE is part of its session.
            is_query: is_query && cseq.method == "INFO",
            method: cseq.method,
            cseq: cseq.number,
            status: message.status(),
            from_tag: tag(headers.from()),
            to_tag: tag(headers.to()),
            digest: digest(&message.body, DIGEST_START),
            is_for_now: client::is_for_now(message),
            do_not_disturb,
        })
    }
}
