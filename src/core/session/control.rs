//! Sessions without a client, and whom each one serves.
//!
//! A *watch* follows one phone. It is *controlled* while its user is signed in to the phone page, or while a program has
//! borrowed it. Then it claims the station as a Lync client does, takes [commands](super::command), and records
//! everything that the page [shows](super::shown).
//!
//! ```text
//!             SignedIn, Lent                SignedIn
//!   watching ───────────────▶ lent until … ──────────▶ signed in
//!      ▲                           │ after that time       │
//!      └───────── Watched ─────────┴───────────────────────┘
//! ```

use std::collections::BTreeMap;

use lyncpin_protocol::csta::{FORWARDING_TYPES, Features};
use lyncpin_protocol::id::{SessionId, Timestamp, WATCH_PREFIX};
use serde::{Deserialize, Serialize};

use super::command::{CommandResult, KnownCommand};
use super::config::SessionConfig;
use super::effect::{Effect, EndReason, Note};
use super::shown::{CallDetails, FailedCall};
use super::{Context, Session};
use crate::people::appearance::Appearance;

/// What a watch is needed for. Each appearance is one of the watch's phone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Assignment {
    /// The user is signed in to the phone page.
    SignedIn(Appearance),
    /// The user controls it until this time. No other assignment ends the loan, and it displaces no other user.
    Lent(Appearance, Timestamp),
    /// Only its calls are followed.
    Watched(Appearance),
    /// It ends.
    Unwanted,
}

impl Assignment {
    pub fn appearance(&self) -> Option<&Appearance> {
        match self {
            Self::SignedIn(appearance) | Self::Lent(appearance, _) | Self::Watched(appearance) => Some(appearance),
            Self::Unwanted => None,
        }
    }
}

/// The part of a watch that exists while it is controlled.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Control {
    /// When the user got the phone.
    pub(super) began: Timestamp,
    /// `None`: the user is signed in.
    pub lent_until: Option<Timestamp>,
    /// The phone's calls and settings have been read once.
    pub(super) is_ready: bool,
    /// The features of the gateway that this phone lacks, as [`Features::lacking`] lists them.
    pub(super) lacking: String,
    /// The forwardings that are on, with their destinations, by their type.
    pub forwardings: BTreeMap<String, Option<String>>,
    pub has_voicemail: bool,
    /// After each step, it has the keys of [`Session::calls`].
    pub(super) calls: BTreeMap<String, CallDetails>,
    /// The last outgoing call, for some seconds after it has failed.
    pub failed: Option<FailedCall>,
    /// Oldest first.
    pub(super) commands: Vec<KnownCommand>,
}

impl Control {
    pub(super) fn set_forwarding(&mut self, forwarding_type: &str, is_on: bool, to: Option<String>) {
        if !is_on {
            self.forwardings.remove(forwarding_type);
        } else if FORWARDING_TYPES.contains(&forwarding_type) {
            self.forwardings.insert(forwarding_type.to_owned(), to);
        }
    }
}

impl Session {
    /// A new watch. `random` makes its id unique. `None`: the assignment needs none.
    pub fn watch(random: u64, assignment: Assignment, link: String, now: Timestamp) -> Option<Self> {
        let (appearance, control) = match assignment {
            Assignment::SignedIn(appearance) => (appearance, Some(Control { began: now, ..Control::default() })),
            Assignment::Lent(appearance, until) if until > now => {
                (appearance, Some(Control { began: now, lent_until: Some(until), ..Control::default() }))
            }
            Assignment::Watched(appearance) => (appearance, None),
            Assignment::Lent(..) | Assignment::Unwanted => return None,
        };
        let id = SessionId::new(format!("{WATCH_PREFIX}{random:016x}"));
        let line = appearance.line.clone();
        Some(Self {
            control: control.map(Box::new),
            has_unread_settings: true,
            ..Self::new(id, appearance, line, link, now)
        })
    }

    /// A watch for a node that begins to serve alone, and so cannot continue this one. It has the ids of the last
    /// commands, because their copies may still arrive. `None`: there are none.
    pub fn successor(&self, random: u64) -> Option<Self> {
        let Control { began, lent_until, commands, .. } =
            self.control.as_deref().filter(|one| !one.commands.is_empty())?;
        let closed = |known: &KnownCommand| KnownCommand {
            result: known.result.clone().or(Some(CommandResult::Unknown)),
            placing: None,
            ..*known
        };
        let control = Control {
            began: *began,
            lent_until: *lent_until,
            commands: commands.iter().map(closed).collect(),
            ..Control::default()
        };
        let watch = Self::watch(random, Assignment::Watched(self.appearance.clone()), self.link.clone(), self.began)?;
        Some(Self { control: Some(Box::new(control)), ..watch })
    }

    /// Whether this is a session of this user.
    pub fn is_for(&self, user: &str) -> bool {
        self.appearance.sip.eq_ignore_ascii_case(user)
    }

    /// Whether the watch is controlled, and has read the phone's calls and settings.
    pub fn is_ready(&self) -> bool {
        self.control.as_ref().is_some_and(|control| control.is_ready)
    }

    /// Whether the phone of a watch is registered at its phone system. `None`: the watch has not read the phone yet, or does
    /// not follow it now.
    pub fn is_registered(&self) -> Option<bool> {
        let is_followed = !self.has_unread_settings && !self.is_out_of_service && self.monitor_refusal.is_none();
        (is_followed || self.is_unregistered).then_some(!self.is_unregistered)
    }

    /// Whether a controlled watch offers this service, such as `makeCall`.
    pub fn offers(&self, config: &SessionConfig, leaf: &str) -> bool {
        let is_offered = |control: &Control| control.lacking.split(' ').all(|lacking| lacking != leaf);
        config.features.offers(leaf) && self.control.as_deref().is_some_and(is_offered)
    }

    /// Without the features of the phone, those of its link apply.
    pub(super) fn note_features(&mut self, cx: Context<'_>, of_phone: Option<&Features>) {
        if let Some(control) = &mut self.control
            && let Some(offered) = of_phone.or(self.pbx.features())
        {
            control.lacking = cx.config.features.lacking(offered);
        }
    }

    pub(super) fn on_assignment(&mut self, cx: Context<'_>, assignment: Assignment, effects: &mut Vec<Effect>) {
        if !self.is_watch() {
            return;
        }
        let lent_until = self.control.as_ref().map(|control| control.lent_until);
        let is_signed_in = lent_until == Some(None);
        let is_lent = lent_until.flatten().is_some_and(|until| until > cx.now);
        match assignment {
            Assignment::SignedIn(appearance) if !is_lent || self.is_for(&appearance.sip) => {
                self.control_for(cx, appearance, None, effects);
            }
            Assignment::Lent(appearance, until)
                if !is_signed_in && (if is_lent { self.is_for(&appearance.sip) } else { until > cx.now }) =>
            {
                self.control_for(cx, appearance, Some(until), effects);
            }
            Assignment::Watched(appearance) if !is_lent => {
                self.end_control(cx, effects);
                self.set_appearance(cx, appearance, effects);
            }
            Assignment::Unwanted if !is_lent => {
                self.end_control(cx, effects);
                effects.push(Effect::End(EndReason::Superseded));
            }
            _ => {}
        }
    }

    fn control_for(
        &mut self,
        cx: Context<'_>,
        appearance: Appearance,
        lent_until: Option<Timestamp>,
        effects: &mut Vec<Effect>,
    ) {
        if !self.is_for(&appearance.sip) {
            self.end_control(cx, effects);
        }
        self.set_appearance(cx, appearance, effects);
        let is_new = self.control.is_none();
        self.control.get_or_insert_with(|| Box::new(Control { began: cx.now, ..Control::default() })).lent_until =
            lent_until;
        if is_new {
            self.pbx.forget_last_reading();
            self.on_read_settings(cx, effects);
        }
    }

    /// Answers the open commands, and forgets everything that only their user may see.
    fn end_control(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        for pending in &mut self.pending_commands {
            pending.is_unresolved = true;
        }
        self.resolve_without_snapshot(cx, effects);
        for waiting in std::mem::take(&mut self.waiting) {
            self.refuse_as_late(cx, &waiting, effects);
        }
        if let Some(control) = self.control.take().filter(|control| control.lent_until.is_none()) {
            effects
                .push(Effect::Note(Note::SignedOut { phone: Box::new(self.appearance.clone()), began: control.began }));
        }
        self.replay_early(cx, effects);
    }

    /// The calls name the phone by the session's line. So they are read again if more than the user changes.
    fn set_appearance(&mut self, cx: Context<'_>, appearance: Appearance, effects: &mut Vec<Effect>) {
        if appearance.line == self.line && appearance.device == self.appearance.device {
            self.appearance = appearance;
            return;
        }
        let line = appearance.line.clone();
        self.on_chosen(cx, appearance, self.link.clone(), effects);
        self.line = line;
    }

    /// The record has the members of a control, but not its claim: 0.9.0 has written it since, as a plain watch.
    pub fn forget_control(&mut self) {
        self.control = None;
        self.pending_commands.clear();
        self.waiting.clear();
    }
}
