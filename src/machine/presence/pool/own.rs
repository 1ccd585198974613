//! One person's presence: what Lync has, what we want there, and what we have reported.

use super::io::{Choice, PoolMemory};
use super::table::Table;
use crate::id::Moment;
use crate::machine::presence::LyncPresence;
use crate::machine::presence::document::{
    CONTAINERS, Categories, ExpireType, Fault, Publication, Publish, State, StateKind, USER_STATE, WRONG_VERSION,
    class_of,
};

/// Consecutive conflicts after which the table is read again.
const CONFLICTS_MAX: u32 = 3;
/// After a publication, a different presence is only reported if it stays. The server computes what it shows, and can
/// still show the former one.
const SETTLE_MS: u64 = 2_000;
/// Clients cut longer texts.
const TEXT_CHARS_MAX: usize = 64;
const AVAILABLE: u32 = 3_500;
/// "Urgent interruptions only": what a person's work group sees instead of "Do not disturb".
const URGENT_ONLY: (u32, &str) = (6_900, "urgent-interruptions-only");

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
    /// The newest presence that has not been sent.
    wanted: Option<LyncPresence>,
    open: Option<Open>,
    settled_at: Moment,
    reported: Option<(LyncPresence, bool)>,
}

#[derive(Debug)]
struct Open {
    /// `None`: only our device changes, or a lost choice comes back.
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
    Refused { why: String },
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
            wanted: None,
            open: None,
            settled_at: Moment(0),
            reported: None,
        }
    }

    pub fn want(&mut self, presence: LyncPresence) {
        self.wanted = Some(presence);
    }

    /// The whole table, or a change of it.
    pub fn notified(&mut self, categories: &Categories, is_whole: bool) {
        if is_whole {
            self.table = Table::default();
        }
        self.table.replace(categories);
        if is_whole {
            self.lost = self.table.lost(&self.memory.chosen, categories);
            self.is_refused = false;
        }
        self.note_choices();
    }

    /// Remembers what is chosen. While the pool lacks a lost choice, that one stays remembered.
    fn note_choices(&mut self) {
        if self.lost.iter().any(|choice| self.table.version(choice.container, USER_STATE) > 0) {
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
        let device = self.device_changes(self.memory.published.as_ref());
        let sent: Vec<_> = self.restored().chain(device).collect();
        if sent.is_empty() || self.is_refused {
            return Next::Nothing;
        }
        self.is_restored |= !self.lost.is_empty();
        self.open = Some(Open { presence: None, sent: sent.clone(), conflicts: 0 });
        Next::Send(Publish { uri: uri.to_owned(), all: sent })
    }

    /// Lost choices, each as it was.
    fn restored(&self) -> impl Iterator<Item = Publication> {
        self.lost.iter().map(move |choice| {
            let state = State { kind: StateKind::User, presence: choice.presence.clone() };
            self.publication(choice.container, USER_STATE, ExpireType::Static, Some(state))
        })
    }

    fn send(&mut self, uri: &str, presence: LyncPresence, conflicts: u32) -> Next {
        self.is_restored = false;
        let sent = self.changes(&presence);
        if sent.is_empty() {
            self.memory.published = Some(presence.clone());
            return Next::Published(presence);
        }
        self.open = Some(Open { presence: Some(presence), sent: sent.clone(), conflicts });
        Next::Send(Publish { uri: uri.to_owned(), all: sent })
    }

    /// The pool has taken the publication. Returns the presence that is now published.
    pub fn published(&mut self, answer: Option<&Categories>, now: Moment) -> Option<LyncPresence> {
        let open = self.open.take()?;
        open.sent.iter().for_each(|publication| self.table.published(publication));
        if let Some(categories) = answer {
            self.table.add(categories);
        }
        self.note_choices();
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
            return Repair::Refused { why: format!("the pool does not accept the publication: {}", fault.code) };
        }
        for wrong in &fault.versions {
            let at = (wrong.index as usize).checked_sub(1);
            if let Some(publication) = at.and_then(|at| open.sent.get(at)) {
                self.table.correct(publication, wrong.current);
            }
        }
        let presence = self.wanted.take().or(open.presence);
        // The person has chosen something else instead of the lost choice. The table shows what.
        let is_overtaken = self.lost.iter().any(|choice| self.table.version(choice.container, USER_STATE) > 0);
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

    /// The changes that the table needs, so that Lync shows this presence. Availability 0 means that nothing is chosen, so
    /// only what we published is deleted.
    fn changes(&self, presence: &LyncPresence) -> Vec<Publication> {
        let user = CONTAINERS.into_iter().filter_map(|container| {
            let wanted = user_state(presence, container);
            let is_due = match &wanted {
                Some(_) => self.table.state(container, USER_STATE) != wanted.as_ref(),
                None => self.is_ours(container),
            };
            is_due.then(|| self.publication(container, USER_STATE, ExpireType::Static, wanted))
        });
        user.chain(self.device_changes(Some(presence))).collect()
    }

    /// Whether the person's choice in this container is what we published.
    fn is_ours(&self, container: u32) -> bool {
        let ours = self.memory.published.as_ref().and_then(|presence| user_state(presence, container));
        ours.is_some() && self.table.state(container, USER_STATE) == ours.as_ref()
    }

    /// Without a device in use, Lync shows the person as offline, whatever they have chosen. So we publish one, but only
    /// while the person has no other: otherwise Lync would never show that they have left their desk.
    fn device_changes(&self, presence: Option<&LyncPresence>) -> Vec<Publication> {
        let is_there = presence.is_some_and(|presence| (3_000..18_000).contains(&class_of(presence.availability)));
        let is_needed = is_there && !self.table.has_other_device(self.device);
        let change = |container| {
            let is_published = self.table.version(container, self.device) > 0;
            let presence = LyncPresence { availability: AVAILABLE, ..LyncPresence::default() };
            let state = is_needed.then_some(State { kind: StateKind::Machine, presence });
            (is_published != is_needed).then(|| self.publication(container, self.device, ExpireType::Endpoint, state))
        };
        CONTAINERS.into_iter().filter_map(change).collect()
    }

    /// Without a state, the value is deleted.
    fn publication(&self, container: u32, instance: u32, expire_type: ExpireType, state: Option<State>) -> Publication {
        let version = self.table.version(container, instance);
        let expires_s = if state.is_none() { Some(0) } else { None };
        Publication { category: "state".to_owned(), instance, container, version, expire_type, expires_s, state }
    }

    /// Deletes what we published. The person's choice since then stays.
    pub fn withdrawal(&self, uri: &str) -> Option<Publish> {
        let user = CONTAINERS.into_iter().filter(|container| self.is_ours(*container));
        let user = user.map(|container| self.publication(container, USER_STATE, ExpireType::Static, None));
        let all: Vec<_> = user.chain(self.device_changes(None)).collect();
        (!all.is_empty()).then(|| Publish { uri: uri.to_owned(), all })
    }

    /// The person's presence in Lync, and whether it is ours. `None`: it has been reported, or could still change.
    pub fn report(&mut self, now: Moment) -> Option<(LyncPresence, bool)> {
        let shown = self.unreported()?;
        let is_certain = shown.1 && !self.is_restored && self.lost.is_empty();
        if !is_certain && (self.open.is_some() || now < self.settled_at) {
            return None;
        }
        self.reported = Some(shown.clone());
        Some(shown)
    }

    /// When to ask for the report again.
    pub fn report_at(&self) -> Option<Moment> {
        self.unreported().filter(|_| self.open.is_none()).map(|_| self.settled_at)
    }

    fn unreported(&self) -> Option<(LyncPresence, bool)> {
        let shown = self.table.shown()?;
        let sent = self.open.as_ref().and_then(|open| open.presence.as_ref());
        let is_own = sent.into_iter().chain(&self.memory.published).any(|presence| is_shown_as(presence, shown));
        let shown = (shown.clone(), is_own);
        (self.reported.as_ref() != Some(&shown)).then_some(shown)
    }
}

/// The published form of a presence. `None`: nothing is chosen.
fn user_state(presence: &LyncPresence, container: u32) -> Option<State> {
    if presence.availability == 0 {
        return None;
    }
    let (text, mut availability, mut token) =
        (cut(&presence.text).to_owned(), presence.availability, presence.token.clone());
    if container == 3 && class_of(availability) == 9_000 {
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
fn is_shown_as(published: &LyncPresence, shown: &LyncPresence) -> bool {
    class_of(published.availability) == class_of(shown.availability)
        && (shown.text.is_empty() || shown.text == cut(&published.text))
}
