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
//!
//! A status with a new time has changed, also if its id is the same: the person has taken our change back.
//!
//! Three rules keep a presence from outlasting its cause:
//!
//! * A call is a state of our endpoint, see [`Sync::endpoint`]. It is never a choice, and never sets a status.
//! * A status that came from Lync is never published.
//! * When Lync returns to what it showed before, so does the status.

mod from_lync;

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_core::people::centre::CentreStatus;
use lyncpin_core::people::lync_presence::class_of;
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};

use self::from_lync::Interruption;
use super::rules::{CALL_TOKEN, Person, Rules, UserState, is_same};
use super::{EndpointStates, LyncPresence, Origin};

/// After this time without the new status, it is set again.
const CONFIRM_TIMEOUT_MS: u64 = 2_000;
/// Attempts to set one status.
const ATTEMPTS_MAX: u32 = 5;
/// Statuses that are being set at the same time. Of more, the oldest is forgotten.
const BEING_SET_MAX: usize = 8;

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
    /// Only an earlier release sets it: the presence that its call had replaced.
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
    /// The presence that colleagues see instead of `lync`, because of our endpoint's states.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    displayed: Option<LyncPresence>,
    /// The state to return to when the cause of Lync's present presence ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    interruption: Option<Interruption>,
    /// Lync has found out `lync` by itself.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_automatic: bool,
    /// The person runs a Lync client.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_client: bool,
    /// `publication` has ended, but the pool may still hold it below another state.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_hidden_choice: bool,
    /// The present status was sent more than once, so a new time of it can be our own change.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    may_echo_again: bool,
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

impl Publication {
    fn is_withdrawal(&self) -> bool {
        self.presence.availability == 0
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct BeingSet {
    status: String,
    sent_at: Timestamp,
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
    /// The presence in Lync, as in `Lync`, with its cause.
    LyncBecause {
        presence: LyncPresence,
        is_own: bool,
        origin: Origin,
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
    /// Other rules are in force, or the person has logged in or out.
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
    pub now: Timestamp,
}

impl Sync {
    /// The last presence in Lync. `None`: it is not known, or Lync finds it out by itself.
    pub(crate) fn shown(&self) -> Option<&LyncPresence> {
        self.displayed.as_ref().or(self.lync.as_ref()).filter(|shown| class_of(shown.availability) > 0)
    }

    /// The states that our endpoint must have. They follow from the present state alone, so nothing can be left over.
    pub(crate) fn endpoint(&self, context: &Context<'_>) -> EndpointStates {
        let call = self.centre.as_ref().and_then(|status| context.rules.call(context.person, status));
        // Our computer would bring back the choice below "away" or "offline", which is not the person's status now.
        let is_status_shown = !(self.is_automatic && self.interruption.is_some());
        let is_present = context.person.state != UserState::LoggedOut && (is_status_shown || call.is_some());
        EndpointStates { call, is_present }
    }

    /// Whether the contact centre's status must be looked at again, although it is the same.
    pub(crate) fn is_behind(&self) -> bool {
        self.is_behind
    }

    /// Whether later inputs have made an effect obsolete: the status has arrived, or the person has chosen another one.
    pub(crate) fn is_obsolete(&self, effect: &Effect) -> bool {
        let Effect::SetStatus(status) = effect else { return false };
        self.insists.is_some() || self.being_set.iter().all(|one| one.status != *status)
    }

    /// When [`Input::Tick`] is due.
    pub(crate) fn deadline(&self) -> Option<Timestamp> {
        self.being_set.last().map(|last| last.sent_at.after_ms(CONFIRM_TIMEOUT_MS))
    }

    pub(crate) fn step(&mut self, input: Input, context: &Context<'_>) -> Vec<Effect> {
        let mut effects = Vec::new();
        self.take_back_chosen_call(context, &mut effects);
        match input {
            Input::Centre(status) => self.centre_shows(status, context, &mut effects),
            Input::Lync { presence, is_own } => {
                self.lync_shows(presence, is_own, Origin::Unknown, context, &mut effects)
            }
            Input::LyncBecause { presence, is_own, origin } => {
                self.lync_shows(presence, is_own, origin, context, &mut effects)
            }
            Input::Published(presence) => {
                if let Some(publication) =
                    self.publication.as_mut().filter(|publication| publication.presence == presence)
                {
                    publication.is_published = true;
                    self.lync = Some(presence);
                    self.is_automatic = false;
                }
            }
            Input::NotPublished => self.publication = None,
            Input::NotSet { status } => self.being_set.retain(|one| !is_same(&one.status, &status)),
            Input::Resume => {
                self.must_see_lync = true;
                let waits = self.publication.iter().filter(|publication| !publication.is_published);
                effects.extend(waits.map(|publication| Effect::Publish(publication.presence.clone())));
                effects.dedup();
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

    /// An earlier release published a call as the person's choice.
    fn take_back_chosen_call(&mut self, context: &Context<'_>, effects: &mut Vec<Effect>) {
        self.before_call = None;
        if self.publication.take_if(|publication| publication.presence.token == CALL_TOKEN).is_some() {
            self.lync = None;
            self.has_hidden_choice = true;
            match self.chosen_in {
                Some(Side::Lync) => self.withdraw(effects),
                Some(Side::Centre) | None => self.publish(context, effects),
            }
        }
    }

    /// Translates the person's last choice, which stays as it is. Without a choice the contact centre counts, if a rule
    /// covers its status.
    fn apply_rules(&mut self, context: &Context<'_>, effects: &mut Vec<Effect>) {
        let Some(status) = &self.centre else { return };
        let has_rule = context.rules.choice(context.person, status).is_some();
        if self.has_hidden_choice && !context.rules.are_active_for(context.person) {
            self.withdraw(effects);
        }
        match (&self.publication, self.chosen_in) {
            (Some(publication), Some(Side::Lync)) if publication.is_withdrawal() => self.follow_lync(context, effects),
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
        let is_same_id = is_same(&before.id, &status.id);
        let is_second_echo = self.may_echo_again && self.being_set.is_empty() && !is_behind;
        if !is_same_id || (status.is_set_since(&before) && !is_second_echo) {
            let echo = self.being_set.iter().position(|one| is_same(&one.status, &status.id));
            self.may_echo_again = echo.is_some_and(|at| self.being_set[at].attempts > 1);
            if let Some(at) = echo
                && !mutant(Mutant::StatusEchoed)
            {
                // Our own change. Earlier ones were overtaken by it.
                self.being_set.drain(..=at);
                if self.being_set.is_empty()
                    && let Some(chosen) = self.insists.take()
                {
                    self.set(chosen, context.now, effects);
                }
                return self.publish_restored(context, effects);
            }
            if is_same_id && !self.being_set.is_empty() {
                // It was set, and the person has returned from it.
                self.being_set.remove(0);
            }
            self.insists = (!self.being_set.is_empty()).then(|| status.id.clone());
            self.chosen_in = Some(Side::Centre);
            self.interruption = None;
            return self.publish(context, effects);
        }
        if is_behind {
            self.follow_lync(context, effects);
        }
        if let Some(at) = self.being_set.iter().position(|one| is_same(&one.status, &status.id)) {
            self.being_set.drain(..=at);
        }
        let is_text_changed = (&before.text, before.is_in_queue) != (&status.text, status.is_in_queue);
        // The person may have chosen something in Lync since. A new text must not replace that.
        let publication = self.publication.as_ref().filter(|publication| !publication.is_withdrawal());
        let may_follow = publication.is_some_and(|publication| !publication.is_published || !self.must_see_lync);
        if is_text_changed && may_follow {
            self.publish(context, effects);
        }
    }

    /// Lets Lync show the status. If no rule applies to it, Lync must not show the former one either.
    fn publish(&mut self, context: &Context<'_>, effects: &mut Vec<Effect>) {
        let Some(status) = &self.centre else { return };
        let Some(presence) = context.rules.choice(context.person, status) else { return self.withdraw(effects) };
        if self.publication.as_ref().is_some_and(|publication| publication.presence == presence) {
            return;
        }
        let is_shown = self.publication.is_none() && self.has_hidden_choice && self.lync.as_ref() == Some(&presence);
        if !is_shown {
            effects.push(Effect::Publish(presence.clone()));
        }
        self.has_hidden_choice = false;
        self.interruption = None;
        self.publication = Some(Publication { presence, is_published: is_shown, is_shown, over: self.lync.clone() });
    }

    /// Deletes our choice, if the pool may hold one.
    fn withdraw(&mut self, effects: &mut Vec<Effect>) {
        let is_published = self.publication.as_ref().is_some_and(|publication| !publication.is_withdrawal());
        if std::mem::take(&mut self.has_hidden_choice) || is_published {
            let presence = LyncPresence::default();
            let over = self.lync.clone();
            effects.push(Effect::Publish(presence.clone()));
            self.publication = Some(Publication { presence, is_published: false, is_shown: false, over });
        }
    }

    /// If the status has returned to the one that the person chose in the contact centre, its text follows it again.
    fn publish_restored(&mut self, context: &Context<'_>, effects: &mut Vec<Effect>) {
        if self.being_set.is_empty() && self.chosen_in == Some(Side::Centre) && !self.must_see_lync {
            self.publish(context, effects);
        }
    }

    fn set(&mut self, status: String, now: Timestamp, effects: &mut Vec<Effect>) {
        if self.being_set.len() >= BEING_SET_MAX {
            self.being_set.remove(0);
        }
        effects.push(Effect::SetStatus(status.clone()));
        self.being_set.push(BeingSet { status, sent_at: now, attempts: 1 });
    }

    fn set_again(&mut self, now: Timestamp, effects: &mut Vec<Effect>) {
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

#[cfg(test)]
mod tests;
