//! How a message finds its call, and the names that a call gives to its dialogs and transactions.

use lyncpin_protocol::sip::transaction::fingerprint;
use lyncpin_protocol::sip::{Message, NameAddr, Uri};
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};

use super::Call;
use super::leg::{Leg, State};
use super::pending::Pending;
use super::setup::Origin;

/// Call-ID and our tag. A request without our tag has the caller's tag instead, after a `>`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Key(pub String);

impl Key {
    pub(super) fn ours(call_id: &str, tag: &str) -> Self {
        Self(format!("{call_id} {tag}"))
    }

    fn first(call_id: &str, tag: &str) -> Self {
        Self(format!("{call_id} >{tag}"))
    }

    /// The id of a call begins with the mark of its first INVITE. So each node finds the call if that is repeated.
    pub(crate) fn mark(&self) -> String {
        format!("{:08x}", fingerprint(self.0.as_bytes()) as u32)
    }
}

/// `None`: the message has no tag that could lead to a call.
pub fn key_of(message: &Message) -> Option<Key> {
    let headers = &message.headers;
    let call_id = headers.call_id().ok()?;
    match (message.method(), our_tag(message)) {
        (_, Some(tag)) => Some(Key::ours(call_id, tag)),
        (Some(_), None) => Some(Key::first(call_id, headers.tag_of("From").ok()??)),
        (None, None) => None,
    }
}

fn our_tag(message: &Message) -> Option<&str> {
    message.headers.tag_of(if message.method().is_some() { "To" } else { "From" }).ok()?
}

/// The call that our tag in the message names: [`Call::id`].
pub fn id_of(message: &Message) -> Option<String> {
    let tag = our_tag(message)?;
    let (id, number) = tag.rsplit_once('-')?;
    (!id.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit())).then(|| id.to_owned())
}

/// Whether the message is an INVITE that asks for a new dialog.
pub fn begins_call(message: &Message) -> bool {
    message.method() == Some("INVITE") && our_tag(message).is_none()
}

/// A dialog that is to be replaced (RFC 3891): Call-ID, the recipient's tag and the other tag.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Replaces {
    pub call_id: String,
    pub to_tag: String,
    pub from_tag: String,
    /// The dialog is replaced only if it has not been answered.
    pub is_early_only: bool,
}

impl Replaces {
    /// From the header of an INVITE, or from the address in a REFER.
    pub fn of(message: &Message) -> Option<Self> {
        match message.headers.get("Replaces") {
            Some(value) => Self::read(value),
            None => {
                let target = NameAddr::parse(message.headers.get("Refer-To")?).ok()?;
                let headers = target.uri.headers()?;
                let named = headers.split('&').filter_map(|header| header.split_once('='));
                let mut named = named.filter(|(name, _)| name.eq_ignore_ascii_case("Replaces"));
                Self::read(&unescaped(named.next()?.1))
            }
        }
    }

    fn read(value: &str) -> Option<Self> {
        let mut parts = value.split(';').map(str::trim);
        let call_id = parts.next()?.to_owned();
        let is_early_only = parts.clone().any(|part| part.eq_ignore_ascii_case("early-only"));
        let mut tags = (None, None);
        for (name, value) in parts.filter_map(|part| part.split_once('=')) {
            match name.trim().to_ascii_lowercase().as_str() {
                "to-tag" => tags.0 = Some(value.trim().to_owned()),
                "from-tag" => tags.1 = Some(value.trim().to_owned()),
                _ => {}
            }
        }
        Some(Self { call_id, to_tag: tags.0?, from_tag: tags.1?, is_early_only })
    }

    pub fn value(&self) -> String {
        let flag = if self.is_early_only { ";early-only" } else { "" };
        format!("{};to-tag={};from-tag={}{flag}", self.call_id, self.to_tag, self.from_tag)
    }
}

/// The key of the dialog that an INVITE or REFER replaces.
pub fn key_replaced(message: &Message) -> Option<Key> {
    Replaces::of(message).map(|replaces| Key::ours(&replaces.call_id, &replaces.to_tag))
}

pub(super) fn unescaped(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// Makes tags, branches and Call-IDs. None is used twice, not even after a takeover.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Names {
    pub id: String,
    count: u32,
}

impl Names {
    pub fn new(id: &str) -> Self {
        Self { id: id.to_owned(), count: 0 }
    }

    pub fn number(&mut self) -> u32 {
        self.count += 1;
        self.count
    }

    /// A tag, and the rest of a branch or Call-ID.
    pub fn name(&mut self) -> String {
        let number = self.number();
        format!("{}-{number}", self.id)
    }
}

impl Call {
    /// Every key that leads to this call now.
    pub fn keys(&self) -> Vec<Key> {
        let of_legs = self.legs.iter().map(|leg| Key::ours(&leg.call_id, &leg.local_tag));
        let of_attempts = self.attempts.iter().filter_map(|attempt| {
            let from = attempt.invite.headers.from().ok()?;
            Some(Key::ours(attempt.invite.headers.call_id().ok()?, from.tag()?))
        });
        let of_retired = self.pending.iter().filter(|pending| pending.is_retired()).filter_map(|pending| {
            let headers = &pending.message.headers;
            Some(Key::ours(headers.call_id().ok()?, headers.to().ok()?.tag()?))
        });
        let mut keys: Vec<Key> =
            self.first_keys.iter().cloned().chain(of_legs).chain(of_attempts).chain(of_retired).collect();
        keys.sort_unstable();
        keys.dedup();
        keys
    }

    /// Whether a message with one of [`Self::keys`] belongs to this call. Several calls can share the key of a request
    /// without our tag: a proxy that forwards on busy keeps Call-ID and From tag (RFC 3261 §8.1.3.5, §16.7).
    ///
    /// An INVITE that no call claims begins a new one. A CANCEL that no call claims gets 481.
    pub fn claims(&self, message: &Message) -> bool {
        if our_tag(message).is_some() {
            return true;
        }
        let open = self.setup.as_ref().and_then(|setup| match &setup.origin {
            Origin::Invite { served, .. } => Some(served),
            Origin::Refer { .. } => None,
        });
        let has_branch = open.is_some_and(|served| served.is_named_by(message)) || self.answered_as(message).is_some();
        match message.method() {
            Some("CANCEL") => has_branch,
            Some("INVITE") if has_branch => true,
            // With a new branch: over another connection (RFC 3263 §4.3), or over two routes (RFC 3261 §8.2.2.2).
            Some("INVITE") => {
                self.has_number_of(message)
                    && open.map_or_else(|| self.has_accepted(message), |served| served.is_same(message))
            }
            _ => false,
        }
    }

    /// The host is not compared: a caller that fails over may write the other node's name.
    fn has_number_of(&self, invite: &Message) -> bool {
        invite.request_uri().and_then(|uri| Uri::parse(uri).ok()).is_some_and(|uri| uri.user == self.called)
    }

    /// Whether the caller's dialog is up, and began with an INVITE like this one.
    fn has_accepted(&self, invite: &Message) -> bool {
        let is_callers = |leg: &&Leg| leg.state != State::Ending && invite.headers.call_id() == Ok(&leg.call_id);
        let (Some(leg), Ok(cseq)) = (self.legs.iter().find(is_callers), invite.headers.cseq()) else { return false };
        let is_its = |pending: &&Pending| pending.leg == Some(leg.no) && pending.is_success();
        match self.pending.iter().find(is_its) {
            Some(answer) => answer.message.headers.get("CSeq") == invite.headers.get("CSeq"),
            None => !leg.is_next(cseq.number),
        }
    }

    /// Whether this call has the dialog that an INVITE or REFER replaces, and can pass that request on.
    pub(crate) fn can_be_replaced_by(&self, message: &Message) -> bool {
        Replaces::of(message).is_some_and(|replaces| self.beyond(&replaces).is_some())
    }

    /// The dialog on the other side of the one that is to be replaced: where it is, and how its own side names it.
    pub(super) fn beyond(&self, replaces: &Replaces) -> Option<Beyond> {
        let is_replaced = |leg: &&Leg| {
            leg.call_id == replaces.call_id && leg.local_tag == replaces.to_tag && leg.remote_tag == replaces.from_tag
        };
        let leg = self.legs.iter().find(is_replaced)?;
        let peer_leg = self.legs.iter().find(|other| Some(other.no) == leg.mate)?;
        // Without this extension the peer would take the INVITE for another call.
        if !peer_leg.supports("replaces") {
            return None;
        }
        let replaces = Replaces {
            call_id: peer_leg.call_id.clone(),
            to_tag: peer_leg.remote_tag.clone(),
            from_tag: peer_leg.local_tag.clone(),
            is_early_only: replaces.is_early_only,
        };
        let is_answered = leg.state != State::Early;
        Some(Beyond {
            peer: peer_leg.peer.clone(),
            target: super::address::with_number(peer_leg),
            replaces,
            is_answered,
        })
    }
}

#[derive(Clone, Debug)]
pub(super) struct Beyond {
    pub peer: String,
    pub target: String,
    pub replaces: Replaces,
    pub is_answered: bool,
}
