//! The secrets in a call's record: media keys, and digests of passwords. A witness and a backup have every record, but
//! not the key of the settings. So these parts are taken out of the record, and stored in it as one encrypted member.
//!
//! The rest is still a valid call. Only the actor that continues it needs the secrets.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use bytes::Bytes;
use lyncpin_config::site::KeyRing;
use lyncpin_protocol::sip::Message;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::{RawValue, to_raw_value};

use super::sdp::{self, Described};
use super::{Call, digest};

/// The whole parts that contain a secret, by their positions in [`Call::messages`] and among the legs.
#[derive(Default, Serialize, Deserialize)]
struct Secrets {
    messages: BTreeMap<usize, StoredMessage>,
    described: BTreeMap<usize, Described>,
}

impl Call {
    /// Returns the call as it is stored. If there is no key, its secrets are left out.
    pub fn sealed(mut self, keys: &KeyRing) -> Self {
        let mut secrets = Secrets::default();
        for (at, message) in self.messages().enumerate().filter(|(_, message)| message.0.has_secret) {
            let public = StoredMessage::new(without_secrets(message));
            secrets.messages.insert(at, mem::replace(message, public));
        }
        for (at, leg) in self.legs.iter_mut().enumerate().filter(|(_, leg)| leg.described.has_key()) {
            secrets.described.insert(at, mem::take(&mut leg.described));
        }
        if !secrets.messages.is_empty() || !secrets.described.is_empty() {
            self.sealed = serde_json::to_vec(&secrets).ok().and_then(|json| keys.seal(self.id(), json));
        }
        self
    }

    /// Puts the secrets of a stored call back. False: these keys do not open them, and the call is unchanged.
    pub fn unseal(&mut self, keys: &KeyRing) -> bool {
        let Some(sealed) = &self.sealed else { return true };
        let secrets = keys.open(self.id(), sealed).and_then(|json| serde_json::from_slice(&json).ok());
        let Some(Secrets { mut messages, mut described }) = secrets else { return false };
        for (at, message) in self.messages().enumerate() {
            if let Some(whole) = messages.remove(&at) {
                *message = whole;
            }
        }
        for (at, leg) in self.legs.iter_mut().enumerate() {
            if let Some(whole) = described.remove(&at) {
                leg.described = whole;
            }
        }
        self.sealed = None;
        true
    }

    /// Lets a stored call continue without its secrets. Their positions are only valid until its next step.
    pub(crate) fn drop_secrets(&mut self) {
        self.sealed = None;
    }

    /// Every stored message that can have a body or credentials. Stored calls depend on this order.
    fn messages(&mut self) -> impl Iterator<Item = &mut StoredMessage> {
        let of_setup = self.setup.iter_mut().map(|setup| &mut setup.invite);
        let of_attempts = self.attempts.iter_mut().map(|attempt| &mut attempt.invite);
        let of_legs = self.legs.iter_mut().flat_map(|leg| leg.ack.iter_mut().chain(&mut leg.answered));
        let sent = self.sent.iter_mut().map(|sent| &mut sent.message);
        let pending = self.pending.iter_mut().map(|pending| &mut pending.message);
        of_setup.chain(of_attempts).chain(of_legs).chain(sent).chain(pending)
    }
}

/// The message without its credentials, and without a body that may have a key.
fn without_secrets(message: &Message) -> Message {
    let mut public = message.clone();
    for (name, _) in digest::credentials_in(message) {
        public.headers.remove(name);
    }
    if sdp::may_have_key(message) {
        public.headers.remove("Content-Type");
        public.body.clear();
    }
    public
}

/// Stored as it is sent. Each character of the stored text is one byte, so a body may have any encoding.
///
/// Each step of a call writes its whole record, so the message keeps what that needs.
#[derive(Clone, Debug)]
pub(super) struct StoredMessage(Arc<Prepared>);

#[derive(Debug)]
struct Prepared {
    message: Message,
    has_secret: bool,
    json: Box<RawValue>,
}

impl StoredMessage {
    pub fn new(mut message: Message) -> Self {
        // Printing adds it. With it, the stored message equals this one.
        message.headers.set("Content-Length", message.body.len().to_string());
        Self::of(message)
    }

    fn of(message: Message) -> Self {
        let has_secret = sdp::may_have_key(&message) || digest::credentials_in(&message).next().is_some();
        let json = to_raw_value(&sdp::as_text(&message.to_bytes())).expect("every text is JSON");
        Self(Arc::new(Prepared { message, has_secret, json }))
    }
}

impl PartialEq for StoredMessage {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl std::ops::Deref for StoredMessage {
    type Target = Message;

    fn deref(&self) -> &Message {
        &self.0.message
    }
}

impl Serialize for StoredMessage {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.json.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for StoredMessage {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let bytes: Result<Vec<u8>, _> = text.chars().map(u8::try_from).collect();
        let bytes = Bytes::from(bytes.map_err(D::Error::custom)?);
        Message::parse(&bytes).map(Self::of).map_err(D::Error::custom)
    }
}
