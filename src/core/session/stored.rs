//! A session in its record.
//!
//! The form is flat, and 0.9.0 reads it too. That release requires a dialog and a monitor in every record, and a SIP
//! request in every open service. So a watch is stored with the [`placeholder`] of a client, and with its commands in
//! members of their own. Queries are not stored.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::num::NonZeroU32;

use lyncpin_protocol::csta::Failure;
use lyncpin_protocol::id::{SessionId, Timestamp};
use serde::de::value::MapAccessDeserializer;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::call::Calls;
use super::client::{LyncClient, Monitor, Unconfirmed};
use super::command::CommandId;
use super::control::Control;
use super::pbx::Parties;
use super::query::Queries;
use super::{PendingCommand, ReplyTo, Session, Waiting};
use crate::dialog::Dialog;
use crate::dialog::outbox::Outbox;
use crate::dialog::profile::Profile;
use crate::dialog::transaction::{AnsweredRing, OpenRequest, RemoteCSeq};
use crate::people::appearance::Appearance;

#[derive(Serialize, Deserialize)]
struct Stored<'a> {
    id: Cow<'a, SessionId>,
    appearance: Cow<'a, Appearance>,
    line: Cow<'a, str>,
    profile: Profile,
    link: Cow<'a, str>,
    dialog: Cow<'a, Dialog>,
    #[serde(default)]
    began: Timestamp,
    monitors: Cow<'a, [Monitor]>,
    calls: Cow<'a, Calls>,
    #[serde(default)]
    calls_began: Cow<'a, BTreeMap<String, Timestamp>>,
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    calls_ended: Cow<'a, [(String, Timestamp)]>,
    #[serde(default, skip_serializing_if = "Parties::is_empty")]
    parties: Cow<'a, Parties>,
    shown: Cow<'a, Calls>,
    natives: Cow<'a, BTreeMap<String, String>>,
    asked: Vec<Cow<'a, PendingCommand>>,
    waiting: Vec<Cow<'a, Waiting>>,
    answered: Cow<'a, AnsweredRing>,
    outbox: Cow<'a, Outbox>,
    unconfirmed: Option<Cow<'a, Unconfirmed>>,
    keepalive_at: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    keepalive_s: Option<NonZeroU32>,
    is_out_of_service: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_do_not_disturb: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_forwarded: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    forwarded_to: Option<Cow<'a, str>>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_unread_settings: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_unregistered: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    monitor_refusal: Option<Cow<'a, Failure>>,
    next_ask: u64,
    next_xref: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    control: Option<Cow<'a, Control>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pending_commands: Vec<Cow<'a, PendingCommand>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    waiting_commands: Vec<Cow<'a, Waiting>>,
}

/// The services of a Lync client and the commands, without the queries.
fn split<T: Clone>(all: &[T], reply_to: fn(&T) -> &ReplyTo) -> (Vec<Cow<'_, T>>, Vec<Cow<'_, T>>) {
    let recorded = all.iter().filter(|one| !reply_to(one).is_query());
    recorded.map(Cow::Borrowed).partition(|one| reply_to(one).request().is_some())
}

fn join<T: Clone>(of_client: Vec<Cow<'_, T>>, commands: Vec<Cow<'_, T>>) -> Vec<T> {
    of_client.into_iter().chain(commands).map(Cow::into_owned).collect()
}

/// The client of a watch, as 0.9.0 writes it. No host has its name (RFC 6761).
fn placeholder(watch: &Session) -> LyncClient {
    const TARGET: &str = "sip:watch.phone-page.invalid";
    let dialog = Dialog {
        call_id: watch.id.to_string(),
        local_tag: watch.id.to_string(),
        remote_tag: String::new(),
        local: format!("<{TARGET}>"),
        remote: format!("<{TARGET}>"),
        epid: None,
        target: TARGET.to_owned(),
        routes: Vec::new(),
        local_cseq: 0,
        remote_cseq: RemoteCSeq::starting_at(0),
        session_expires_s: None,
        timer_supported: false,
        expires_at: watch.began,
        user_agent: "Lyncpin-watch".to_owned(),
        invite_branch: None,
        began_cseq: 0,
        refresh: None,
    };
    LyncClient { monitors: vec![Monitor::default()], ..LyncClient::new(dialog) }
}

impl Serialize for Session {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let client = self.client.as_deref().map_or_else(|| Cow::Owned(placeholder(self)), Cow::Borrowed);
        let (asked, pending_commands) = split(&self.pending_commands, |pending| &pending.reply_to);
        let (waiting, waiting_commands) = split(&self.waiting, |waiting| &waiting.reply_to);
        let stored = Stored {
            id: Cow::Borrowed(&self.id),
            appearance: Cow::Borrowed(&self.appearance),
            line: Cow::Borrowed(&self.line),
            profile: client.profile,
            link: Cow::Borrowed(&self.link),
            dialog: Cow::Borrowed(&client.dialog),
            began: self.began,
            monitors: Cow::Borrowed(&client.monitors),
            calls: Cow::Borrowed(&self.calls),
            calls_began: Cow::Borrowed(&self.calls_began),
            calls_ended: Cow::Borrowed(&self.calls_ended),
            parties: Cow::Borrowed(&self.parties),
            shown: Cow::Borrowed(&client.reported_calls),
            natives: Cow::Borrowed(&self.pbx_call_ids),
            asked,
            waiting,
            answered: Cow::Borrowed(&client.answered),
            outbox: Cow::Borrowed(&client.outbox),
            unconfirmed: client.unconfirmed.as_deref().map(Cow::Borrowed),
            keepalive_at: client.keepalive_at,
            keepalive_s: NonZeroU32::new(client.keepalive_s),
            is_out_of_service: self.is_out_of_service,
            is_do_not_disturb: self.is_do_not_disturb,
            is_forwarded: self.is_forwarded,
            forwarded_to: self.forwarded_to.as_deref().map(Cow::Borrowed),
            has_unread_settings: self.has_unread_settings,
            is_unregistered: self.is_unregistered,
            monitor_refusal: self.monitor_refusal.as_deref().map(Cow::Borrowed),
            next_ask: self.next_request_id,
            next_xref: client.next_xref,
            control: self.control.as_deref().map(Cow::Borrowed),
            pending_commands,
            waiting_commands,
        };
        stored.serialize(serializer)
    }
}

impl From<Stored<'_>> for Session {
    fn from(stored: Stored<'_>) -> Self {
        let client = LyncClient {
            profile: stored.profile,
            dialog: stored.dialog.into_owned(),
            monitors: stored.monitors.into_owned(),
            reported_calls: stored.shown.into_owned(),
            answered: stored.answered.into_owned(),
            outbox: stored.outbox.into_owned(),
            unconfirmed: stored.unconfirmed.map(|one| Box::new(one.into_owned())),
            keepalive_at: stored.keepalive_at,
            keepalive_s: stored.keepalive_s.map_or(0, NonZeroU32::get),
            next_xref: stored.next_xref,
            unrecorded: 0,
            unused_cseq: None,
            queries: Queries::default(),
        };
        let (id, appearance) = (stored.id.into_owned(), stored.appearance.into_owned());
        Self {
            client: (!id.is_watch()).then(|| Box::new(client)),
            control: stored.control.map(|control| Box::new(control.into_owned())),
            calls: stored.calls.into_owned(),
            calls_began: stored.calls_began.into_owned(),
            calls_ended: stored.calls_ended.into_owned(),
            parties: stored.parties.into_owned(),
            pbx_call_ids: stored.natives.into_owned(),
            pending_commands: join(stored.asked, stored.pending_commands),
            waiting: join(stored.waiting, stored.waiting_commands),
            is_out_of_service: stored.is_out_of_service,
            is_do_not_disturb: stored.is_do_not_disturb,
            is_forwarded: stored.is_forwarded,
            forwarded_to: stored.forwarded_to.map(Cow::into_owned),
            has_unread_settings: stored.has_unread_settings,
            is_unregistered: stored.is_unregistered,
            monitor_refusal: stored.monitor_refusal.map(|failure| Box::new(failure.into_owned())),
            next_request_id: stored.next_ask,
            is_to_be_recorded: false,
            ..Self::new(id, appearance, stored.line.into_owned(), stored.link.into_owned(), stored.began)
        }
    }
}

/// An object is a request, and a number the id of a command. `serde(untagged)` would buffer the object, which hides its
/// unknown members from the store.
impl<'de> Deserialize<'de> for ReplyTo {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct ByShape;

        impl<'de> Visitor<'de> for ByShape {
            type Value = ReplyTo;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a request or the id of a command")
            }

            fn visit_u64<E>(self, id: u64) -> Result<ReplyTo, E> {
                Ok(ReplyTo::Command(CommandId(id)))
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<ReplyTo, A::Error> {
                OpenRequest::deserialize(MapAccessDeserializer::new(map)).map(ReplyTo::Request)
            }
        }

        deserializer.deserialize_any(ByShape)
    }
}

impl<'de> Deserialize<'de> for Session {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Stored::deserialize(deserializer).map(Self::from)
    }
}
