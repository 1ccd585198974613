//! SIP messages inside a record.

use bytes::Bytes;
use lyncpin_proto::sip::Message;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Stored as it is sent. Each character of the stored text is one byte, so a body may have any encoding.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct StoredMessage(Message);

impl StoredMessage {
    pub fn new(mut message: Message) -> Self {
        // Printing adds it. With it, the stored message equals this one.
        message.headers.set("Content-Length", message.body.len().to_string());
        Self(message)
    }
}

impl std::ops::Deref for StoredMessage {
    type Target = Message;

    fn deref(&self) -> &Message {
        &self.0
    }
}

impl Serialize for StoredMessage {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let text: String = self.0.to_bytes().iter().map(|byte| char::from(*byte)).collect();
        serializer.serialize_str(&text)
    }
}

impl<'de> Deserialize<'de> for StoredMessage {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let bytes: Result<Vec<u8>, _> = text.chars().map(u8::try_from).collect();
        let bytes = Bytes::from(bytes.map_err(D::Error::custom)?);
        Message::parse(&bytes).map(Self).map_err(D::Error::custom)
    }
}
