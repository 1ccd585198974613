//! The publications that bring a person's table to what the gateway wants there.
//!
//! | value | is | stays |
//! |---|---|---|
//! | `userState` | the status in the contact centre | until it is replaced or taken back |
//! | `dndState` | the blocking of Lync calls | as long as the status is "Do not disturb" |
//! | `phoneState` | a call of the person's phone | until the call or our registration ends |
//! | `machineState` | a computer, while the person runs no Lync client | until they log out, or our registration ends |

use lyncpin_core::people::lync_presence::class_of;

use super::io::Choice;
use super::table::{SELF, Table};
use crate::document::{CONTAINERS, DND_STATE, ExpireType, Publication, State, StateKind, USER_STATE};
use crate::machine::rules::CALL_TOKEN;
use crate::machine::{EndpointStates, LyncPresence};

/// Clients cut longer texts.
const TEXT_CHARS_MAX: usize = 64;
const AVAILABLE: u32 = 3_500;
const AWAY: u32 = 15_500;
const DO_NOT_DISTURB: u32 = 9_500;
/// "Urgent interruptions only": what a person's work group sees instead of "Do not disturb".
const URGENT_ONLY: (u32, &str) = (6_900, "urgent-interruptions-only");
/// Containers whose members cannot call during "Do not disturb": all but those of the work group.
const BLOCKED: [u32; 5] = [0, 2, 100, 200, 400];
/// The first four bits of an instance name its kind. The rest is that of the device.
const PHONE: u32 = 0x8000_0000;
const DEVICE_BITS: u32 = 0x0fff_ffff;

pub(super) struct Changes<'a> {
    pub table: &'a Table,
    /// The instance of our computer.
    pub device: u32,
    /// Our last choice for the person.
    pub published: Option<&'a LyncPresence>,
    /// `None`: not known yet. The call stays as it is.
    pub states: Option<&'a EndpointStates>,
}

impl Changes<'_> {
    /// Makes this presence the person's choice. With availability 0 only our last choice is deleted.
    pub fn to_publish(&self, presence: &LyncPresence) -> Vec<Publication> {
        let mut all = Vec::new();
        if presence.availability == 0 {
            let ours = CONTAINERS.into_iter().filter(|container| self.is_ours(*container));
            all.extend(ours.map(|container| self.state(container, USER_STATE, ExpireType::Static, None)));
            if self.is_ours(SELF) && self.table.other_choices(SELF).next().is_none() {
                all.extend(self.dnd(false));
            }
            all.extend(self.endpoint(None, false));
            return all;
        }
        // A newer state may hide the same choice. Published again, the choice hides that state.
        let is_hidden = self.table.aggregate().is_some_and(|reported| !is_shown_as(presence, reported));
        for container in CONTAINERS {
            let desired = user_state(presence, container);
            if is_hidden || self.table.state(container, USER_STATE) != desired.as_ref() {
                all.push(self.state(container, USER_STATE, ExpireType::Static, desired));
            }
        }
        let has_new_choice = !all.is_empty();
        for container in CONTAINERS {
            let others = self.table.other_choices(container);
            all.extend(others.map(|instance| self.state(container, instance, ExpireType::Static, None)));
        }
        all.extend(self.dnd(is_do_not_disturb(presence)));
        all.extend(self.endpoint(Some(presence), has_new_choice));
        all
    }

    /// Restores lost choices, each as it was, and keeps the values that depend on the table up to date.
    pub fn to_maintain(&self, lost: &[Choice]) -> Vec<Publication> {
        let restored = |choice: &Choice| {
            let state = State { kind: StateKind::User, presence: choice.presence.clone() };
            self.state(choice.container, USER_STATE, ExpireType::Static, Some(state))
        };
        let mut all: Vec<_> = lost.iter().map(restored).collect();
        // Not every client ends the blocking of calls when the person replaces our "Do not disturb".
        if self.published.is_some_and(is_do_not_disturb) {
            let choice = lost.iter().find(|choice| choice.container == SELF).cloned().or(self.table.choice(SELF));
            all.extend(choice.into_iter().flat_map(|choice| self.dnd(is_do_not_disturb(&choice.presence))));
        }
        all.extend(self.endpoint(self.published, !lost.is_empty()));
        all
    }

    /// Publishes our choice again if Lync shows its text beside "away". An earlier release gave the text no range.
    pub fn to_limit_text(&self) -> Vec<Publication> {
        let (Some(published), Some(shown)) = (self.published, self.table.aggregate()) else { return Vec::new() };
        let is_misplaced = !shown.text.is_empty()
            && shown.text == cut(&published.text)
            && class_of(shown.availability) >= class_of(AWAY)
            && class_of(shown.availability) != class_of(published.availability);
        let is_only_choice = self.is_ours(SELF) && self.table.other_choices(SELF).next().is_none();
        if is_misplaced && is_only_choice { self.to_publish(published) } else { Vec::new() }
    }

    /// Whether a call of ours is published, or about to be. An earlier release published it as a choice.
    pub fn has_call(&self) -> bool {
        self.table.version(SELF, self.phone()) > 0
            || self.states.is_some_and(|states| states.call.is_some())
            || self.published.is_some_and(|published| published.token == CALL_TOKEN)
    }

    fn phone(&self) -> u32 {
        PHONE | (self.device & DEVICE_BITS)
    }

    /// Whether the person's choice in this container is what we published.
    fn is_ours(&self, container: u32) -> bool {
        let ours = self.published.and_then(|presence| user_state(presence, container));
        ours.is_some() && self.table.state(container, USER_STATE) == ours.as_ref()
    }

    /// `has_new_choice`: a choice hides all older states, so the call is published again with it.
    ///
    /// Without a computer in use, Lync shows the person as offline, whatever they have chosen. So we publish one, but
    /// only while the person has no other: otherwise Lync would never show that they have left their desk.
    fn endpoint(&self, choice: Option<&LyncPresence>, has_new_choice: bool) -> Vec<Publication> {
        let call = self.states.and_then(|states| states.call.as_ref());
        let has_presence =
            choice.into_iter().chain(call).any(|reported| (3_000..18_000).contains(&reported.availability));
        let needs_computer = has_presence
            && self.states.is_none_or(|states| states.is_present)
            && !self.table.has_other_device(self.device);
        let mut all = Vec::new();
        for container in CONTAINERS {
            if needs_computer != (self.table.version(container, self.device) > 0) {
                let presence = LyncPresence { availability: AVAILABLE, ..LyncPresence::default() };
                let state = needs_computer.then_some(State { kind: StateKind::Machine, presence });
                all.push(self.state(container, self.device, ExpireType::Endpoint, state));
            }
        }
        if self.states.is_none() {
            return all;
        }
        for container in CONTAINERS {
            let is_due = match call {
                // Only the availability is compared: a server may store the activity in another form.
                Some(call) => {
                    let held = self.table.state(container, self.phone());
                    has_new_choice || held.is_none_or(|held| held.presence.availability != call.availability)
                }
                None => self.table.version(container, self.phone()) > 0,
            };
            if is_due {
                let state = call.map(|call| State { kind: StateKind::Phone, presence: call.clone() });
                all.push(self.state(container, self.phone(), ExpireType::Endpoint, state));
            }
        }
        all
    }

    /// The publications that switch do not disturb. The value is emptied, not deleted, as clients do it.
    fn dnd(&self, blocks: bool) -> impl Iterator<Item = Publication> {
        let presence =
            LyncPresence { availability: if blocks { DO_NOT_DISTURB } else { 0 }, ..LyncPresence::default() };
        BLOCKED.into_iter().filter_map(move |container| {
            let (version, held) = self.table.dnd(container);
            (held != Some(blocks)).then(|| Publication {
                category: DND_STATE.to_owned(),
                instance: 0,
                container,
                version,
                expire_type: ExpireType::Static,
                expires_s: None,
                state: Some(State { kind: StateKind::User, presence: presence.clone() }),
            })
        })
    }

    /// Without a state, the value is deleted.
    fn state(&self, container: u32, instance: u32, expire_type: ExpireType, state: Option<State>) -> Publication {
        let version = self.table.version(container, instance);
        let expires_s = if state.is_none() { Some(0) } else { None };
        Publication { category: "state".to_owned(), instance, container, version, expire_type, expires_s, state }
    }
}

fn is_do_not_disturb(presence: &LyncPresence) -> bool {
    class_of(presence.availability) == class_of(DO_NOT_DISTURB)
}

/// The published form of a presence. `None`: nothing is chosen.
fn user_state(presence: &LyncPresence, container: u32) -> Option<State> {
    if presence.availability == 0 {
        return None;
    }
    let text = cut(&presence.text).to_owned();
    let mut availability = presence.availability;
    let mut token = presence.token.clone();
    if container == 3 && is_do_not_disturb(presence) {
        availability = URGENT_ONLY.0;
        if text.is_empty() {
            token = URGENT_ONLY.1.to_owned();
        }
    }
    // Lync ignores the text beside a token.
    let text = if token.is_empty() { text } else { String::new() };
    Some(State { kind: StateKind::User, presence: LyncPresence { availability, text, token } })
}

fn cut(text: &str) -> &str {
    let text = text.trim_ascii();
    text.char_indices().nth(TEXT_CHARS_MAX).map_or(text, |(end, _)| text[..end].trim_ascii_end())
}

/// Whether Lync shows what we published. A shown text must be ours.
pub(super) fn is_shown_as(published: &LyncPresence, reported: &LyncPresence) -> bool {
    class_of(published.availability) == class_of(reported.availability)
        && (reported.text.is_empty() || reported.text == cut(&published.text))
}
