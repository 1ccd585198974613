//! The direction from Lync to the contact centre: which presence is a change, and which status follows from it.

use lyncpin_core::people::lync_presence::class_of;
use serde::{Deserialize, Serialize};

use super::{Context, Effect, Side, Sync};
use crate::machine::rules::{CALL_TOKEN, UserState, is_same};
use crate::machine::{LyncPresence, Origin};

const AVAILABLE: u32 = 3_500;
const AWAY: u32 = 15_500;
const OFFLINE: u32 = 18_500;

/// Both sides before a change in Lync. Several statuses can have one presence, so the rules cannot lead back here.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Interruption {
    status: String,
    presence: LyncPresence,
    chosen_in: Side,
}

impl Sync {
    pub(super) fn lync_shows(
        &mut self,
        reported: LyncPresence,
        is_own: bool,
        origin: Origin,
        context: &Context<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let had_client = std::mem::replace(&mut self.has_client, origin != Origin::NoClient);
        // Lync shows the calls of the phone that it controls by itself, earlier or later than we do.
        let is_desk_call = reported.token == CALL_TOKEN && context.person.state == UserState::LoggedInToRcc;
        if origin == Origin::NoClient {
            self.displayed = Some(reported);
            return self.has_no_client(had_client, is_own, context, effects);
        }
        if origin == Origin::OwnCall || is_desk_call {
            // The call hides what the person has chosen. Lync shows that again afterwards.
            self.displayed = Some(reported);
            return;
        }
        self.displayed = None;
        let is_first = std::mem::take(&mut self.must_see_lync);
        if !is_own && self.is_expected(&reported, origin, context) {
            return self.publish_new_text(is_first, context, effects);
        }
        if let Some(publication) =
            self.publication.as_mut().filter(|publication| is_own && !publication.is_withdrawal())
        {
            publication.is_shown |= publication.presence.availability == reported.availability;
            self.lync = Some(reported);
            return self.publish_new_text(is_first, context, effects);
        }
        self.lync_changed(reported, origin, context, effects);
    }

    /// Our computer hides that the person is offline. Only the moment when their last client signs out is a change.
    fn has_no_client(&mut self, had_client: bool, is_own: bool, context: &Context<'_>, effects: &mut Vec<Effect>) {
        let is_first = std::mem::take(&mut self.must_see_lync);
        let offline = plain(OFFLINE);
        self.publication.take_if(|publication| publication.is_published && publication.is_withdrawal());
        let is_pending = self.publication.as_ref().is_some_and(|publication| !publication.is_published);
        if had_client && !is_pending && context.rules.to_centre(context.person, &offline).is_some() {
            return self.lync_changed(offline, Origin::Automatic, context, effects);
        }
        match &mut self.publication {
            Some(publication) => publication.is_shown |= is_own,
            None => self.lync = None,
        }
        self.publish_new_text(is_first, context, effects);
    }

    /// Lync shows a presence that does not follow from our publication.
    fn lync_changed(
        &mut self,
        reported: LyncPresence,
        origin: Origin,
        context: &Context<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let before = self.lync.replace(reported.clone());
        if before.as_ref().is_some_and(|before| is_alike(before, &reported, context)) {
            return;
        }
        let is_automatic = match origin {
            Origin::Unknown => class_of(reported.availability) >= class_of(AWAY) || reported.token == CALL_TOKEN,
            origin => origin == Origin::Automatic,
        };
        let was_automatic = std::mem::replace(&mut self.is_automatic, is_automatic);
        let has_rule =
            self.centre.as_ref().is_some_and(|status| context.rules.choice(context.person, status).is_some());
        let is_start = before.is_none() && self.chosen_in.is_none();
        if (is_start && has_rule) || (is_automatic && !context.rules.are_active_for(context.person)) {
            return;
        }
        let published = self.publication.take().filter(|publication| !publication.is_withdrawal());
        self.has_hidden_choice |= published.is_some();
        if published.is_some() {
            // An earlier release does not end it.
            self.interruption = None;
        }
        if let Some(interruption) = &self.interruption {
            // A choice with the same meaning is a new one, and no return.
            let has_our_text = !reported.text.is_empty() && reported.text == interruption.presence.text;
            let is_return = has_our_text || (origin != Origin::Choice && (is_automatic || was_automatic));
            self.interruption.take_if(|earlier| !is_return && is_alike(&earlier.presence, &reported, context));
        } else if let Some(status) = self.expected_status()
            && !is_available(&reported)
        {
            let is_from_lync = published.is_none() && self.chosen_in == Some(Side::Lync);
            let chosen_before = if was_automatic { None } else { before };
            let presence = published.map(|publication| publication.presence).or(chosen_before);
            self.interruption = Some(Interruption {
                status: status.to_owned(),
                presence: presence.unwrap_or_else(|| plain(AVAILABLE)),
                chosen_in: if is_from_lync { Side::Lync } else { Side::Centre },
            })
            .filter(|earlier| !is_alike(&earlier.presence, &reported, context));
        }
        self.chosen_in = Some(Side::Lync);
        self.follow_lync(context, effects);
    }

    /// Publishes a text that changed before `is_first`, the first look at Lync: the person has chosen nothing else since.
    fn publish_new_text(&mut self, is_first: bool, context: &Context<'_>, effects: &mut Vec<Effect>) {
        if is_first && self.publication.as_ref().is_some_and(|publication| !publication.is_withdrawal()) {
            self.publish(context, effects);
        }
    }

    /// Whether the person has not chosen this presence: it follows from what we published.
    fn is_expected(&mut self, reported: &LyncPresence, origin: Origin, context: &Context<'_>) -> bool {
        let Some(publication) = &mut self.publication else { return false };
        if !publication.is_published {
            // Of two changes at the same time, that of the contact centre counts: it is being published.
            return true;
        }
        if publication.is_withdrawal() {
            // Lync shows what our choice had hidden, unless the person has chosen something at once.
            self.publication = None;
            if origin == Origin::Choice {
                self.lync = Some(LyncPresence::default());
                return false;
            }
            self.is_automatic = origin == Origin::Automatic;
        } else if is_alike(&publication.presence, reported, context) {
            publication.is_shown = true;
        } else if publication.is_shown
            || origin == Origin::Choice
            || publication.over.as_ref().is_some_and(|over| !is_alike(over, reported, context))
        {
            return false;
        }
        self.lync = Some(reported.clone());
        true
    }

    /// The status of the contact centre when all that we have set has arrived. `None`: the person has no status.
    fn expected_status(&self) -> Option<&str> {
        let status = self.centre.as_ref().filter(|status| !status.id.is_empty())?;
        Some(self.being_set.last().map_or(&status.id, |last| &last.status))
    }

    /// Lets the contact centre show the presence in Lync.
    pub(super) fn follow_lync(&mut self, context: &Context<'_>, effects: &mut Vec<Effect>) {
        self.is_behind = false;
        let (Some(reported), Some(present)) = (self.lync.clone(), self.expected_status().map(str::to_owned)) else {
            return;
        };
        if !context.rules.are_active_for(context.person) {
            return;
        }
        let desired = match self.interruption.take_if(|earlier| is_alike(&earlier.presence, &reported, context)) {
            Some(earlier) => {
                self.chosen_in = Some(earlier.chosen_in);
                earlier.status
            }
            None if self.is_automatic && self.outranks_automatic(&present, &reported, context) => return,
            None => match context.rules.to_centre(context.person, &reported) {
                Some(status) => status.to_owned(),
                None => return,
            },
        };
        self.insists = None;
        if is_same(&present, &desired) {
            self.publish_restored(context, effects);
        } else {
            self.set(desired, context.now, effects);
        }
    }

    /// Whether only a choice may end this status. A forwarding would lose its number. A status that no rule covers may
    /// keep the person out of the queue, and a computer in use must not put them back.
    fn outranks_automatic(&self, status: &str, reported: &LyncPresence, context: &Context<'_>) -> bool {
        self.centre.as_ref().is_some_and(|centre| centre.is_forwarding && is_same(&centre.id, status))
            || (is_available(reported) && !context.rules.cover(context.person, status))
    }
}

fn plain(availability: u32) -> LyncPresence {
    LyncPresence { availability, ..LyncPresence::default() }
}

fn is_available(presence: &LyncPresence) -> bool {
    class_of(presence.availability) == class_of(AVAILABLE)
}

/// Whether both mean the same to colleagues and to the rules. Lync itself changes 6500 to 7500 when no one touches the
/// computer.
fn is_alike(one: &LyncPresence, other: &LyncPresence, context: &Context<'_>) -> bool {
    let status = |presence| context.rules.to_centre(context.person, presence);
    class_of(one.availability) == class_of(other.availability) && status(one) == status(other)
}
