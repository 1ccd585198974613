//! One person: the stored record, the reports of the sources, and pending changes.

use std::mem::discriminant;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::people::centre::CentreStatus;
use lyncpin_core::people::user_index::address_of_record;
use lyncpin_cti::centre::{CentreAccount, Phone};
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::resolve::Expected;
use lyncpin_node::store::{Claims, CommitRefused, RecordBody};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::calls::SignedIn;
use super::machine::rules::{Person, UserState};
use super::machine::sync::{Effect, Input, Sync};
use super::machine::{EndpointStates, Origin};
use super::pool::PoolMemory;
use super::worker::Setup;

pub const PREFIX: &str = RecordType::PresencePerson.prefix();
/// Longest address of a person who is synchronised. It is a part of the record's key.
const ADDRESS_BYTES_MAX: usize = 200;
/// How long a person stays registered after the last source has lost them: they may be signing in again.
const LEAVES_AFTER: Duration = Duration::from_secs(30);
/// After this many crashes within [`CRASH_WINDOW`], the person is stopped on this node.
const CRASHES_MAX: usize = 3;
const CRASH_WINDOW: Duration = Duration::from_secs(60);

/// The state that another node needs to continue.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PersonRecord {
    /// The person's address as the user list has it: `sip:alice@contoso.com`.
    pub sip: Arc<str>,
    pub sync: Sync,
    #[serde(default)]
    pub memory: PoolMemory,
    /// The person's account in the contact centre.
    #[serde(default)]
    pub account: Option<CentreAccount>,
}

impl RecordBody for PersonRecord {
    const KIND: u8 = RecordType::PresencePerson as u8;
}

/// `alice@contoso.com`, in lower case. `None`: this is no address, or it is too long.
pub fn address_of(sip: &str) -> Option<Arc<str>> {
    let (user, host) = address_of_record(sip)?;
    let address = format!("{user}@{host}").to_lowercase();
    (address.len() <= ADDRESS_BYTES_MAX).then(|| address.into())
}

/// A step whose record is being written.
pub struct Step {
    /// The stored record and the inputs, to repeat the step if its commit is lost.
    pub before: PersonRecord,
    pub inputs: Vec<Input>,
    /// Carried out when the record is written.
    pub effects: Vec<Effect>,
    pub states: EndpointStates,
}

pub struct Member {
    pub record: PersonRecord,
    /// Version of the stored record; 0: there is none.
    pub version: u64,
    pub is_owner: bool,
    pub who: Person,
    /// The person's phone and status in the contact centre.
    pub centre: Option<(Phone, CentreAccount, CentreStatus)>,
    /// The status that the machine was given last.
    given: Option<CentreStatus>,
    /// Inputs that arrived while the record was being written.
    pub inputs: Vec<Input>,
    pub memory: Option<PoolMemory>,
    /// The cause of the next presence that the pool reports.
    pub origin: Origin,
    /// The states that the pool's connection was given last.
    pub states: Option<EndpointStates>,
    pub step: Option<Step>,
    /// Consecutive commits that were lost.
    pub failed_commits: u32,
    /// The times of the latest crashes.
    pub crashes: Vec<Instant>,
    /// A step must be repeated at the next tick.
    pub must_retry: bool,
    leaves_at: Option<Instant>,
}

impl Member {
    pub fn new(address: &str, record: PersonRecord, version: u64, is_owner: bool) -> Self {
        let mut who = Person { address: address.to_owned(), ..Person::default() };
        if let Some(account) = &record.account {
            who.user = account.user.to_string();
            who.kind = account.kind;
        }
        Self {
            record,
            version,
            is_owner,
            who,
            centre: None,
            given: None,
            inputs: Vec::new(),
            memory: None,
            origin: Origin::Unknown,
            states: None,
            step: None,
            failed_commits: 0,
            crashes: Vec::new(),
            must_retry: false,
            leaves_at: Some(Instant::now() + LEAVES_AFTER),
        }
    }

    /// Only the last of several equal reports counts, so few wait.
    pub fn take(&mut self, input: Input) {
        if self.waits() || self.is_stopped() {
            self.inputs.retain(|existing| discriminant(existing) != discriminant(&input));
        }
        let is_replaced =
            |last: &Input| matches!((last, &input), (Input::Centre(_), Input::Centre(_))) || *last == input;
        if self.inputs.last().is_some_and(is_replaced) {
            self.inputs.pop();
        }
        self.inputs.push(input);
    }

    /// There is a new connection to the pool: what is not confirmed is repeated before anything else.
    pub fn resume(&mut self) {
        self.inputs.insert(0, Input::Resume);
        self.states = None;
    }

    /// The record was not written. The step is repeated, with the inputs that have arrived since.
    pub fn undo_step(&mut self) {
        let Some(Step { before, mut inputs, .. }) = self.step.take() else { return };
        let undone = std::mem::replace(&mut self.record, before);
        self.memory.get_or_insert(undone.memory);
        inputs.append(&mut self.inputs);
        self.inputs = inputs;
        self.must_retry = true;
        self.failed_commits += 1;
    }

    /// After a crash the person continues as after a takeover: with the record, and the present state of both sides.
    pub fn restart(&mut self) {
        self.crashes.retain(|at| at.elapsed() < CRASH_WINDOW);
        self.crashes.push(Instant::now());
        let lync = self.inputs.drain(..).rfind(|input| matches!(input, Input::LyncBecause { .. }));
        self.inputs.extend(self.given.clone().map(Input::Centre).into_iter().chain(lync));
        self.resume();
        self.must_retry = true;
    }

    /// Whether this node has given up on the person.
    pub fn is_stopped(&self) -> bool {
        self.crashes.len() >= CRASHES_MAX
    }

    /// Whether nothing has shown what the person does since this node began. Until then nothing is decided: in the
    /// person's rules it matters where they are logged in.
    pub fn waits(&self) -> bool {
        self.given.is_none()
    }

    /// Compares the sources. `is_centre`: whether a phone system is a contact centre, which tracks its calls itself.
    pub fn refresh<'s>(
        &mut self,
        sessions: impl Iterator<Item = &'s SignedIn>,
        is_centre: impl Fn(Option<&Arc<str>>) -> bool,
    ) {
        let mut is_signed_in = false;
        let mut is_on_phone = None;
        for session in sessions {
            is_signed_in = true;
            if !is_centre(session.system.as_ref())
                && let Some(is) = session.is_on_phone
            {
                is_on_phone = Some(is || is_on_phone == Some(true));
            }
        }
        let status = match &self.centre {
            Some((_, account, status)) => {
                self.who.user = account.user.to_string();
                self.who.kind = account.kind;
                self.record.account = Some(account.clone());
                Some(status.clone())
            }
            None => is_on_phone.map(|is_on_phone| CentreStatus { is_on_phone, ..CentreStatus::default() }),
        };
        let is_at_centre = status.as_ref().is_some_and(|status| status.is_logged_in);
        let state_before = self.who.state;
        self.who.state = match (is_signed_in, is_at_centre) {
            (true, _) => UserState::LoggedInToRcc,
            (false, true) => UserState::LoggedInToClient,
            (false, false) => UserState::LoggedOut,
        };
        match (is_signed_in || self.centre.is_some(), self.leaves_at) {
            (true, _) => self.leaves_at = None,
            (false, None) => self.leaves_at = Some(Instant::now() + LEAVES_AFTER),
            (false, Some(_)) => {}
        }
        let has_other_rules = self.who.state != state_before && !self.waits();
        let is_news = |status: &CentreStatus| self.given.as_ref() != Some(status) || self.record.sync.is_behind();
        if let Some(status) = status.filter(is_news) {
            if self.given.replace(status.clone()).is_some() {
                self.take(Input::Centre(status));
            } else {
                // If both sides have changed while no node worked, that of the contact centre counts.
                let at = usize::from(self.inputs.first() == Some(&Input::Resume));
                self.inputs.insert(at, Input::Centre(status));
            }
        }
        if has_other_rules {
            self.take(Input::RulesChanged);
        }
    }

    /// Whether a source has shown what the person does, now or to another node.
    pub fn is_known(&self) -> bool {
        !self.waits() || self.version > 0
    }

    /// The person's account is no longer synchronised, so they leave at once.
    pub fn dismiss(&mut self) {
        self.centre = None;
        self.leaves_at = Some(Instant::now());
    }

    pub fn has_left(&self) -> bool {
        self.leaves_at.is_some_and(|at| at <= Instant::now())
    }
}

/// Writes a person's record. A record of another node is taken first.
pub async fn store(
    setup: &Setup,
    address: Arc<str>,
    (version, is_owner): (u64, bool),
    record: PersonRecord,
) -> Result<u64, CommitRefused> {
    let records = &setup.records;
    let key = format!("{PREFIX}{address}");
    let version = if is_owner || version == 0 { version } else { records.take(&key, version).await? };
    let result = records.commit_to_act(&key, version, Claims::default(), &record).await;
    resolved(setup, &key, result, || Expected::written(&record)).await
}

pub async fn remove(setup: &Setup, address: Arc<str>, (version, is_owner): (u64, bool)) -> Result<u64, CommitRefused> {
    let records = &setup.records;
    let key = format!("{PREFIX}{address}");
    let version = if is_owner { version } else { records.take(&key, version).await? };
    let result = records.remove(&key, version).await;
    resolved(setup, &key, result, || Expected::Removed).await
}

/// A commit with an unknown result has succeeded if the record is as expected.
async fn resolved(
    setup: &Setup,
    key: &str,
    result: Result<u64, CommitRefused>,
    expected: impl FnOnce() -> Expected,
) -> Result<u64, CommitRefused> {
    match result {
        Err(error) if !error.is_definite() => {
            setup.records.resolve::<PersonRecord>(key, &expected(), &setup.may_act).await.ok_or(error)
        }
        result => result,
    }
}
