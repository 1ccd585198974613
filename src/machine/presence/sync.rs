//! One person's synchronisation: which side the person has changed last, and what the other side lacks.
//!
//! ```text
//!  contact centre ──a new status──▶ sent ──▶ Lync
//!  contact centre ◀── being set ◀──a new presence── Lync
//! ```
//!
//! Our own change comes back as a change, and must not be forwarded again. So each side's changes are
//! compared with what was sent there. The state is stored before an effect is carried out: another node continues with
//! it, and compares both sides with what they showed last.

use serde::{Deserialize, Serialize};

use super::document::class_of;
use super::rules::{CALL_TOKEN, Person, Rules, UserState, is_same};
use super::{CentreStatus, LyncPresence};
use crate::id::Moment;
use crate::mutant::{Mutant, mutant};

/// After this time without the new status, it is set again.
const CONFIRMED_WITHIN_MS: u64 = 2_000;
/// Attempts to set one status.
const ATTEMPTS_MAX: u32 = 5;
/// Statuses that are being set at the same time. Of more, the oldest is forgotten.
const BEING_SET_MAX: usize = 8;

const BUSY: u32 = 6_000;
const DO_NOT_DISTURB: u32 = 9_000;
const BE_RIGHT_BACK: u32 = 12_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sync {
    /// The last state of each side. `None`: nothing yet.
    centre: Option<CentreStatus>,
    lync: Option<LyncPresence>,
    /// The presence that Lync must show because of the contact centre. `None`: the person has chosen something in Lync since.
    #[serde(rename = "told")]
    publication: Option<Publication>,
    /// Statuses that were sent to the contact centre and have not been seen there, oldest first.
    being_set: Vec<BeingSet>,
    /// The status that the person has chosen in the contact centre while another one was being set.
    insists: Option<String>,
    /// The presence in Lync before a call.
    before_call: Option<LyncPresence>,
    /// Another node, or another connection, has not seen yet what Lync shows now.
    #[serde(default)]
    must_see_lync: bool,
    /// The contact centre has not shown the last choice in Lync. It is set again at the next news of the person.
    #[serde(default)]
    is_behind: bool,
    /// Where the person has made their last choice. `None`: both sides show what they showed at first.
    #[serde(default)]
    chosen_in: Option<Side>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Side {
    Centre,
    Lync,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Publication {
    presence: LyncPresence,
    is_published: bool,
    /// Whether Lync has shown it. If the computer is not used, Lync may continue to show "away".
    is_shown: bool,
    /// The presence in Lync before.
    over: Option<LyncPresence>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct BeingSet {
    status: String,
    sent_at: Moment,
    attempts: u32,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// The person's status at the contact centre, or else at the phone.
    Centre(CentreStatus),
    /// The presence in Lync. `is_own`: it is what we published.
    Lync {
        presence: LyncPresence,
        is_own: bool,
    },
    Published(LyncPresence),
    /// Lync does not accept presences for this person.
    NotPublished,
    /// The contact centre does not accept this status for the person.
    NotSet {
        status: String,
    },
    /// Another node, or another connection, must repeat what is not confirmed.
    Resume,
    /// Other rules are in force.
    RulesChanged,
    /// The deadline has passed.
    Tick,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    Publish(LyncPresence),
    SetStatus(String),
    /// The contact centre has not shown the status after several attempts.
    NeverSet(String),
}

/// The inputs of a step beside the state.
pub struct Context<'c> {
    pub rules: &'c Rules,
    pub person: &'c Person,
    pub now: Moment,
}

impl Sync {
    /// The last presence in Lync. `None`: it is not known, or Lync finds it out by itself.
    pub fn shown(&self) -> Option<&LyncPresence> {
        self.lync.as_ref().filter(|shown| class_of(shown.availability) > 0)
    }

    /// Whether the contact centre's status must be looked at again, although it is the same.
    pub fn is_behind(&self) -> bool {
        self.is_behind
    }

    /// When [`Input::Tick`] is due.
    pub fn deadline(&self) -> Option<Moment> {
        self.being_set.last().map(|last| last.sent_at.after_ms(CONFIRMED_WITHIN_MS))
    }

    pub fn step(&mut self, input: Input, context: &Context<'_>) -> Vec<Effect> {
        let mut effects = Vec::new();
        match input {
            Input::Centre(status) => self.centre_shows(status, context, &mut effects),
            Input::Lync { presence, is_own } => self.lync_shows(presence, is_own, context, &mut effects),
            Input::Published(presence) => {
                if let Some(publication) =
                    self.publication.as_mut().filter(|publication| publication.presence == presence)
                {
                    publication.is_published = true;
                    self.lync = Some(presence);
                }
            }
            Input::NotPublished => self.publication = None,
            Input::NotSet { status } => self.being_set.retain(|one| !is_same(&one.status, &status)),
            Input::Resume => {
                self.must_see_lync = true;
                let waits = self.publication.iter().filter(|publication| !publication.is_published);
                effects.extend(waits.map(|publication| Effect::Publish(publication.presence.clone())));
                self.set_again(context.now, &mut effects);
            }
            Input::RulesChanged => self.apply_rules(context, &mut effects),
            Input::Tick => {
                if self.deadline().is_some_and(|at| at <= context.now) {
                    self.set_again(context.now, &mut effects);
                }
            }
        }
        effects
    }

    /// Translates the person's last choice, which stays as it is. Without a choice the contact centre counts, if a rule
    /// covers its status.
    fn apply_rules(&mut self, context: &Context<'_>, effects: &mut Vec<Effect>) {
        let Some(status) = &self.centre else { return };
        let has_rule = context.rules.to_lync(context.person, status).is_some();
        match (&self.publication, self.chosen_in) {
            // The person may have chosen something in Lync since. If not, the first look at Lync applies the rules.
            (Some(publication), _) if publication.is_published && self.must_see_lync => {}
            (Some(_), _) | (None, Some(Side::Centre)) => self.publish(context, effects),
            (None, None) if has_rule => self.publish(context, effects),
            (None, None | Some(Side::Lync)) => self.follow_lync(context, effects),
        }
    }

    fn centre_shows(&mut self, status: CentreStatus, context: &Context<'_>, effects: &mut Vec<Effect>) {
        let Some(before) = self.centre.replace(status.clone()) else {
            self.chosen_in = None;
            return self.apply_rules(context, effects);
        };
        let is_behind = std::mem::take(&mut self.is_behind);
        let is_call_changed = before.is_on_phone != status.is_on_phone;
        if !is_same(&before.id, &status.id) {
            let own = self.being_set.iter().position(|one| is_same(&one.status, &status.id));
            if let Some(at) = own.filter(|_| !mutant(Mutant::StatusEchoed)) {
                // Our own change. Earlier ones were overtaken by it.
                self.being_set.drain(..=at);
                if self.being_set.is_empty()
                    && let Some(chosen) = self.insists.take()
                {
                    self.set(chosen, context.now, effects);
                }
                if !is_call_changed {
                    return;
                }
            } else {
                self.insists = (!self.being_set.is_empty()).then(|| status.id.clone());
                self.chosen_in = Some(Side::Centre);
            }
            return self.publish(context, effects);
        }
        if is_behind {
            self.follow_lync(context, effects);
        }
        if let Some(at) = self.being_set.iter().position(|one| is_same(&one.status, &status.id)) {
            self.being_set.drain(..=at);
        }
        let is_text_changed = (&before.text, before.is_in_queue) != (&status.text, status.is_in_queue);
        let shows_call = self.publication.as_ref().is_some_and(|publication| publication.presence.token == CALL_TOKEN);
        // The person may have chosen something in Lync since. A new text must not replace that.
        let may_follow =
            self.publication.as_ref().is_some_and(|publication| !publication.is_published || !self.must_see_lync);
        if is_call_changed && (status.is_on_phone || shows_call) || (is_text_changed && may_follow) {
            self.publish(context, effects);
        }
    }

    /// Lets Lync show the status or the call.
    fn publish(&mut self, context: &Context<'_>, effects: &mut Vec<Effect>) {
        let Some(status) = &self.centre else { return };
        let presence = match context.rules.to_lync(context.person, status) {
            Some(presence) if presence.token == CALL_TOKEN => {
                // Callers may be there nevertheless, but colleagues must not think that they may disturb.
                if self.lync.as_ref().is_some_and(|shown| class_of(shown.availability) == DO_NOT_DISTURB) {
                    return;
                }
                if self.before_call.is_none() {
                    self.before_call = Some(self.lync.clone().unwrap_or_default());
                }
                presence
            }
            Some(presence) => {
                self.before_call = None;
                presence
            }
            None => match self.before_call.take() {
                Some(before) => after_call(before),
                None => return,
            },
        };
        if self.publication.as_ref().is_some_and(|publication| publication.presence == presence) {
            return;
        }
        let is_shown = self.publication.is_none() && self.lync.as_ref() == Some(&presence);
        if !is_shown {
            effects.push(Effect::Publish(presence.clone()));
        }
        self.publication = Some(Publication { presence, is_published: is_shown, is_shown, over: self.lync.clone() });
    }

    fn lync_shows(&mut self, shown: LyncPresence, is_own: bool, context: &Context<'_>, effects: &mut Vec<Effect>) {
        if !is_own && shown.token == CALL_TOKEN && context.person.state == UserState::LoggedInToRcc {
            // The call of the phone that Lync controls. It hides what the person has chosen.
            return;
        }
        let is_first = std::mem::take(&mut self.must_see_lync);
        if !is_own && self.is_expected(&shown, context) {
            return self.publish_new_text(is_first, context, effects);
        }
        let before = self.lync.replace(shown.clone());
        if let Some(publication) = self.publication.as_mut().filter(|_| is_own) {
            publication.is_shown |= publication.presence.availability == shown.availability;
            return self.publish_new_text(is_first, context, effects);
        }
        match &before {
            Some(before) if is_alike(before, &shown, context) => return,
            Some(_) => self.chosen_in = Some(Side::Lync),
            None => {
                let status = self.centre.as_ref();
                if status.is_some_and(|status| context.rules.to_lync(context.person, status).is_some()) {
                    return;
                }
            }
        }
        (self.publication, self.before_call) = (None, None);
        self.follow_lync(context, effects);
    }

    /// Publishes a text that changed before `is_first`, the first look at Lync: the person has chosen nothing else since.
    fn publish_new_text(&mut self, is_first: bool, context: &Context<'_>, effects: &mut Vec<Effect>) {
        if is_first && self.publication.is_some() {
            self.publish(context, effects);
        }
    }

    /// Whether the person has not chosen this presence: it follows from what we published.
    fn is_expected(&mut self, shown: &LyncPresence, context: &Context<'_>) -> bool {
        let Some(publication) = &mut self.publication else { return false };
        if !publication.is_published {
            // Of two changes at the same time, that of the contact centre counts: it is being published.
            return true;
        }
        let is_chosen = publication.presence != LyncPresence::default();
        if is_chosen && is_alike(&publication.presence, shown, context) {
            publication.is_shown = true;
        } else if publication.is_shown
            || (is_chosen && !publication.over.as_ref().is_none_or(|over| is_alike(over, shown, context)))
        {
            return false;
        }
        self.lync = Some(shown.clone());
        if !is_chosen {
            self.publication = None;
        }
        true
    }

    /// Lets the contact centre show what the person has chosen in Lync.
    fn follow_lync(&mut self, context: &Context<'_>, effects: &mut Vec<Effect>) {
        self.is_behind = false;
        let (Some(shown), Some(status)) = (&self.lync, &self.centre) else { return };
        if status.id.is_empty() {
            return;
        }
        let Some(wanted) = context.rules.to_centre(context.person, shown) else { return };
        let present = self.being_set.last().map_or(&status.id, |last| &last.status);
        self.insists = None;
        if !is_same(present, wanted) {
            self.set(wanted.to_owned(), context.now, effects);
        }
    }

    fn set(&mut self, status: String, now: Moment, effects: &mut Vec<Effect>) {
        if self.being_set.len() >= BEING_SET_MAX {
            self.being_set.remove(0);
        }
        effects.push(Effect::SetStatus(status.clone()));
        self.being_set.push(BeingSet { status, sent_at: now, attempts: 1 });
    }

    fn set_again(&mut self, now: Moment, effects: &mut Vec<Effect>) {
        if self.insists.take().is_some() {
            // The person has chosen another status after it.
            return self.being_set.clear();
        }
        let Some(last) = self.being_set.last_mut() else { return };
        if last.attempts >= ATTEMPTS_MAX {
            effects.push(Effect::NeverSet(last.status.clone()));
            self.being_set.clear();
            self.is_behind = true;
            return;
        }
        last.attempts += 1;
        last.sent_at = now;
        effects.push(Effect::SetStatus(last.status.clone()));
    }
}

/// Whether both mean the same to colleagues and to the rules. Lync itself changes 6500 to 7500 when no one touches the
/// computer.
fn is_alike(one: &LyncPresence, other: &LyncPresence, context: &Context<'_>) -> bool {
    let status = |presence| context.rules.to_centre(context.person, presence);
    class_of(one.availability) == class_of(other.availability) && status(one) == status(other)
}

/// The person's choice before a call. Everything else was found out by Lync, which does so again.
fn after_call(before: LyncPresence) -> LyncPresence {
    let is_choice = [BUSY, BE_RIGHT_BACK].contains(&class_of(before.availability));
    let is_manual = ["", "busy", "be-right-back"].contains(&before.token.as_str());
    if is_choice && is_manual { before } else { LyncPresence::default() }
}

#[cfg(test)]
mod tests;
