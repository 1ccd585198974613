//! One person's presence: what Lync has, what we want there, and what we have reported.

use std::fmt::Write;
use std::sync::Arc;

use blake2::{Blake2s256, Digest};
use lyncpin_core::people::lync_presence::class_of;
use lyncpin_protocol::id::Timestamp;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};

use super::changes::{Changes, is_shown_as};
use super::io::{Choice, PoolEvent, PoolMemory};
use super::table::{SELF, Table};
use crate::document::{Categories, Fault, Publication, Publish, USER_STATE, WRONG_VERSION};
use crate::machine::rules::CALL_TOKEN;
use crate::machine::{EndpointStates, LyncPresence, Origin};

/// Consecutive conflicts after which the table is read again.
const CONFLICTS_MAX: u32 = 3;
/// After a publication, a different presence is only reported if it stays. The server computes what it shows, and can
/// still show the former one.
const SETTLE_MS: u64 = 2_000;

/// ```text
///           want                  changes of the table
///  wanted ────────▶ open request ─────────────────────▶ published
///     ▲                  │  ▲
///     └── connection lost┘  └─ conflict: with the present versions, and a newer wish if there is one
/// ```
#[derive(Debug)]
pub(super) struct OwnPresence {
    /// The instance of our own device.
    device: u32,
    table: Table,
    pub memory: PoolMemory,
    /// The memory that was reported last.
    remembered: PoolMemory,
    /// Choices that the pool has lost, until it has them again or the person has chosen something else.
    lost: Vec<Choice>,
    /// A lost choice was published again, and nothing after it. Until Lync shows it, what it shows can look like ours.
    is_restored: bool,
    /// The pool does not accept our device, or a lost choice. Both wait until the table is read again.
    is_refused: bool,
    /// Our text was published again with its range. That is tried once, because a pool may ignore the range.
    is_text_limited: bool,
    /// The newest presence that has not been sent.
    wanted: Option<LyncPresence>,
    /// The wanted states of our endpoint. `None`: not known yet.
    states: Option<EndpointStates>,
    open: Option<Open>,
    settled_at: Timestamp,
    reported: Option<Reported>,
    /// The choice that was in force at the last report.
    reported_choice: Option<Choice>,
}

/// The presence that others see, and our part in it.
#[derive(Debug, PartialEq, Eq)]
struct Reported {
    presence: LyncPresence,
    is_own: bool,
    /// `None`: the person's own client has caused it.
    origin: Option<Origin>,
}

#[derive(Debug)]
struct Open {
    /// `None`: only our endpoint's states change, or a lost choice comes back.
    presence: Option<LyncPresence>,
    sent: Vec<Publication>,
    conflicts: u32,
}

/// The next step towards the wanted presence.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Next {
    Nothing,
    Send(Publish),
    /// Lync has it.
    Published(LyncPresence),
}

/// The next step after a conflict.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Repair {
    Continue(Next),
    ReadTable,
    Refused { reason: String },
}

impl OwnPresence {
    pub fn new(device: u32, memory: PoolMemory) -> Self {
        Self {
            device,
            table: Table::default(),
            remembered: memory.clone(),
            memory,
            lost: Vec::new(),
            is_restored: false,
            is_refused: false,
            is_text_limited: false,
            wanted: None,
            states: None,
            open: None,
            settled_at: Timestamp(0),
            reported: None,
            reported_choice: None,
        }
    }

    pub fn want(&mut self, presence: LyncPresence) {
        self.wanted = Some(presence);
    }

    pub fn want_states(&mut self, states: EndpointStates) {
        self.is_refused &= self.states.as_ref() == Some(&states);
        self.states = Some(states);
    }

    /// The whole table, or a change of it.
    pub fn notified(&mut self, categories: &Categories, is_whole: bool) {
        if is_whole {
            self.table = Table::default();
        }
        self.table.replace(categories);
        if is_whole {
            self.lost = self.table.lost(&self.memory.chosen, categories);
            self.lost.retain(|choice| choice.presence.token != CALL_TOKEN);
            self.is_refused = false;
            self.take_back_chosen_call();
        }
        self.note_choices();
    }

    /// An earlier release published calls as choices, which outlast the call. No Lync client does that.
    fn take_back_chosen_call(&mut self) {
        if let Some(state) = self.table.state(SELF, USER_STATE).filter(|state| state.presence.token == CALL_TOKEN) {
            self.memory.published = Some(state.presence.clone());
            self.wanted.get_or_insert_default();
        }
    }

    /// Remembers what is chosen. While the pool lacks a lost choice, that one stays remembered.
    fn note_choices(&mut self) {
        if self.lost.iter().any(|choice| self.table.has_choice(choice.container)) {
            self.lost.clear();
        }
        if self.lost.is_empty() {
            self.memory.chosen = self.table.choices();
        }
    }

    /// The memory, if it has changed since the last time.
    pub fn new_memory(&mut self) -> Option<PoolMemory> {
        if self.remembered == self.memory {
            return None;
        }
        self.remembered.clone_from(&self.memory);
        Some(self.memory.clone())
    }

    /// The next publication, if one is needed. One is open at a time.
    pub fn next(&mut self, uri: &str) -> Next {
        if self.open.is_some() {
            return Next::Nothing;
        }
        // A newer presence replaces a lost one. Availability 0 only deletes what is ours, so the lost one comes first.
        if let Some(presence) = self.wanted.take_if(|wanted| wanted.availability > 0 || self.lost.is_empty()) {
            return self.send(uri, presence, 0);
        }
        let mut sent = self.changes().to_maintain(&self.lost);
        if sent.is_empty() && !self.is_text_limited {
            sent = self.changes().to_limit_text();
            self.is_text_limited = !sent.is_empty();
        }
        if sent.is_empty() || self.is_refused {
            return Next::Nothing;
        }
        self.is_restored |= !self.lost.is_empty();
        self.open = Some(Open { presence: None, sent: sent.clone(), conflicts: 0 });
        Next::Send(Publish { uri: uri.to_owned(), all: sent })
    }

    fn changes(&self) -> Changes<'_> {
        let published = self.memory.published.as_ref();
        let states = self.states.as_ref();
        Changes { table: &self.table, device: self.device, published, states }
    }

    fn send(&mut self, uri: &str, presence: LyncPresence, conflicts: u32) -> Next {
        self.is_restored = false;
        let sent = self.changes().to_publish(&presence);
        if presence.availability == 0 {
            // The next report shows what Lync has without us, also if that is the same.
            self.reported = None;
        }
        if sent.is_empty() {
            self.memory.published = Some(presence.clone());
            return Next::Published(presence);
        }
        self.open = Some(Open { presence: Some(presence), sent: sent.clone(), conflicts });
        Next::Send(Publish { uri: uri.to_owned(), all: sent })
    }

    /// The pool has taken the publication. Returns the presence that is now published.
    pub fn published(&mut self, answer: Option<&Categories>, now: Timestamp) -> Option<LyncPresence> {
        let open = self.open.take()?;
        open.sent.iter().for_each(|publication| self.table.published(publication));
        if let Some(categories) = answer {
            self.table.add(categories);
        }
        self.note_choices();
        if open.presence.is_some() {
            self.reported_choice = self.table.choice(SELF);
        }
        self.is_refused = false;
        self.settled_at = now.after_ms(SETTLE_MS);
        if open.presence.is_some() {
            self.memory.published.clone_from(&open.presence);
        }
        open.presence
    }

    /// The pool has other versions: the person's own client publishes, too. The newest wish counts.
    pub fn conflict(&mut self, fault: &Fault, uri: &str) -> Repair {
        let Some(open) = self.open.take() else { return Repair::Continue(Next::Nothing) };
        if fault.code != WRONG_VERSION || fault.versions.is_empty() {
            self.refused(&open);
            return Repair::Refused { reason: format!("the pool does not accept the publication: {}", fault.code) };
        }
        for wrong in &fault.versions {
            let at = (wrong.index as usize).checked_sub(1);
            if let Some(publication) = at.and_then(|at| open.sent.get(at)) {
                self.table.correct(publication, wrong.current);
            }
        }
        let presence = self.wanted.take().or(open.presence);
        // The person has chosen something else instead of the lost choice. The table shows what.
        let is_overtaken = self.lost.iter().any(|choice| self.table.has_choice(choice.container));
        if open.conflicts + 1 >= CONFLICTS_MAX || (is_overtaken && presence.is_none()) {
            self.wanted = presence;
            return Repair::ReadTable;
        }
        Repair::Continue(match presence {
            Some(presence) => self.send(uri, presence, open.conflicts + 1),
            None => self.next(uri),
        })
    }

    /// The open request has no result: the presence must be sent again. `is_refused`: never.
    pub fn failed(&mut self, is_refused: bool) {
        match self.open.take() {
            Some(open) if is_refused => self.refused(&open),
            Some(open) => self.wanted = self.wanted.take().or(open.presence),
            None => {}
        }
    }

    /// A refused presence is dropped. The rest would follow from the table at once, and is held back.
    fn refused(&mut self, open: &Open) {
        if open.presence.is_none() {
            self.is_refused = true;
            self.lost.clear();
            self.note_choices();
        }
    }

    /// Deletes what we published. The person's choice since then stays.
    pub fn withdrawal(&self, uri: &str) -> Option<Publish> {
        let all =
            Changes { states: Some(&EndpointStates::default()), ..self.changes() }.to_publish(&LyncPresence::default());
        (!all.is_empty()).then(|| Publish { uri: uri.to_owned(), all })
    }

    /// The person's presence in Lync, after its cause. `None`: it has been reported, or could still change.
    pub fn report(&mut self, sip: &Arc<str>, now: Timestamp) -> Option<[PoolEvent; 2]> {
        let current = self.unreported()?;
        let is_certain = current.is_own && !self.is_restored && self.lost.is_empty();
        if !is_certain && (self.open.is_some() || now < self.settled_at) {
            return None;
        }
        let choice = self.table.choice(SELF);
        let is_in_effect =
            |choice: &Choice| class_of(choice.presence.availability) == class_of(current.presence.availability);
        let is_chosen = choice != self.reported_choice && choice.as_ref().is_none_or(is_in_effect);
        let origin = current.origin.unwrap_or(if is_chosen { Origin::Choice } else { Origin::Automatic });
        let presence =
            PoolEvent::Presence { sip: sip.clone(), presence: current.presence.clone(), is_own: current.is_own };
        self.reported = Some(current);
        self.reported_choice = choice;
        Some([PoolEvent::Origin { sip: sip.clone(), origin }, presence])
    }

    /// When to ask for the report again.
    pub fn report_at(&self) -> Option<Timestamp> {
        if self.unreported().is_some() && self.open.is_none() { Some(self.settled_at) } else { None }
    }

    fn unreported(&self) -> Option<Reported> {
        let presence = self.table.aggregate()?.clone();
        let sent = self.open.as_ref().and_then(|open| open.presence.as_ref());
        let is_our_choice = sent.into_iter().chain(&self.memory.published).any(|ours| is_shown_as(ours, &presence));
        let is_our_call = presence.token == CALL_TOKEN && self.changes().has_call();
        let origin = match (self.table.has_other_device(self.device), is_our_call) {
            (false, _) => Some(Origin::NoClient),
            (true, true) => Some(Origin::OwnCall),
            (true, false) => None,
        };
        // After our call is deleted, the server or the person's client can show it a little longer.
        let is_own = if presence.token == CALL_TOKEN { is_our_call } else { is_our_choice };
        Some(Reported { presence, is_own, origin }).filter(|current| self.reported.as_ref() != Some(current))
    }
}

// The ids of our endpoint for one person. Both nodes make the same ones, so after a takeover the new owner replaces the
// registration and adds no second device.

/// The GUID `fcacfb03-8a73-46ef-91b1-e5ebeeaba4fe`, field by field.
const NAMESPACE: (u32, u16, u16, u64) = (0xfcac_fb03, 0x8a73, 0x46ef, 0x91b1_e5eb_eeab_a4fe);
/// Instances of the devices' states are in this range (MS-PRES).
const DEVICE: u32 = 0x3000_0000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Endpoint {
    /// `epid` in From: hex digits.
    pub id: String,
    /// The UUID in `+sip.instance`. The pool checks that it follows from the epid.
    pub instance: String,
    /// The instance of the device's state.
    pub device: u32,
}

impl Endpoint {
    /// `pool`: its name in the configuration.
    pub fn new(pool: &str, sip: &str) -> Self {
        let digest = Blake2s256::digest(format!("lyncpin\n{pool}\n{}", sip.to_ascii_lowercase()));
        let hex = digest.iter().fold(String::new(), |mut hex, byte| {
            // Writing to a string does not fail.
            let _ = write!(hex, "{byte:02x}");
            hex
        });
        let number = u32::from_be_bytes([digest[0], digest[1], digest[2], digest[3]]);
        Self { id: hex[..10].to_owned(), instance: instance_of(&hex[..10]), device: DEVICE | (number >> 4) }
    }
}

/// A UUID of version 5, but with little-endian fields as Windows stores them (MS-SIPRE §3.3.3.1).
fn instance_of(epid: &str) -> String {
    let (low, middle, high, rest) = NAMESPACE;
    let name =
        [&low.to_le_bytes()[..], &middle.to_le_bytes(), &high.to_le_bytes(), &rest.to_be_bytes(), epid.as_bytes()];
    let hash = digest(&SHA1_FOR_LEGACY_USE_ONLY, &name.concat());
    let hash = hash.as_ref();
    let low = u32::from_le_bytes([hash[0], hash[1], hash[2], hash[3]]);
    let middle = u16::from_le_bytes([hash[4], hash[5]]);
    let version = (u16::from_le_bytes([hash[6], hash[7]]) & 0x0fff) | 0x5000;
    let variant = (u16::from_be_bytes([hash[8], hash[9]]) & 0x3fff) | 0x8000;
    let node = u64::from_be_bytes([0, 0, hash[10], hash[11], hash[12], hash[13], hash[14], hash[15]]);
    format!("{low:08x}-{middle:04x}-{version:04x}-{variant:04x}-{node:012x}")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example of MS-SIPRE §4.2, and a trace of Skype for Business Server 2015.
    #[test]
    fn the_instance_follows_from_the_epid() {
        assert_eq!(instance_of("01010101"), "4b1682a8-f968-5701-83fc-7c6741dc6697");
        assert_eq!(instance_of("451e9252b6"), "e0de506b-a705-59cc-9bfa-d37593141231");
    }

    #[test]
    fn both_nodes_make_the_same_ids_and_two_people_have_different_ones() {
        let alice = Endpoint::new("pool01", "sip:alice@contoso.com");
        assert_eq!(alice, Endpoint::new("pool01", "sip:Alice@Contoso.com"));
        let bob = Endpoint::new("pool01", "sip:bob@contoso.com");
        assert!(alice.id != bob.id && alice.instance != bob.instance && alice.device != bob.device);
        let lengths: Vec<_> = alice.instance.split('-').map(str::len).collect();
        assert_eq!((lengths, alice.id.len(), alice.device >> 28), (vec![8, 4, 4, 4, 12], 10, 3));
    }
}
