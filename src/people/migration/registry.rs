//! Removes the marks of the questions of 0.6 and 0.7 from the registry, and from the copies that an undo needs.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_http::ApiError;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{Record, RecordBody, Records, part_of};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::kept_calls::KeptCalls;
use super::{Raw, all_with_names, elements, is_changed_by, missed_calls, rewrite, strip};
use crate::registry::People;
use crate::registry::machine::{AddressRecord, State};
use crate::registry::moves::{Draft, address_of};
use crate::registry::records::{PREFIX, PersonRegistry, key};
use crate::registry::review::{AddressRecords, Outdated, commits};
use crate::registry::scope::Scope;

pub(super) const ADDRESS: u8 = AddressRecord::KIND;
const ANSWERED: u8 = RecordType::Answered as u8;
/// The old members of a holder, and the members that may contain or need a conversion.
const NAMES: [&str; 5] = ["candidates", "is_contested", "is_closed_in_lync", "guard", "closed_since_ms"];

/// Removes the old members from an address's record, except those that wait for [`super::conflicts`].
fn strip_record(record: &mut Value) {
    strip(record, "/holder", &NAMES[..3]);
    strip(record, "/holder/guard", &["phones", "has_returned", "admitted"]);
    for passed in elements(record, "/holder/guard/passed") {
        strip(passed, "", &["is_watched", "heirs"]);
    }
}

fn needs_conversion(record: &Value) -> bool {
    is_changed_by(record, strip_record) || record.pointer("/holder/closed_since_ms").is_some()
}

pub(super) fn has_old_members(records: &Records) -> bool {
    let found = all_with_names::<ADDRESS>(records, PREFIX, &NAMES);
    found.iter().any(|(_, record)| is_changed_by(record, strip_record)) || !old_answers(records).is_empty()
}

/// The old members of an address's record.
#[derive(Default, Deserialize)]
#[serde(default)]
struct OldRecord {
    #[serde(rename = "holder")]
    person: OldPerson,
    kept_calls: Vec<KeptCalls>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct OldPerson {
    /// The people who may be this one, according to version 0.6.
    candidates: Vec<PersonId>,
    /// A question has asked whether the rows are those of several people.
    is_contested: bool,
    guard: OldGuard,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct OldGuard {
    phones: Vec<GuardedPhone>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct GuardedPhone {
    /// The people who shared the phone before a question.
    sharers: Vec<PersonId>,
}

/// An address's record in its present form, with the calls that still wait for a successor.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(from = "AddressRecord")]
pub struct ConvertedRecord {
    #[serde(flatten)]
    pub record: AddressRecord,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    kept_calls: Vec<KeptCalls>,
    #[serde(skip)]
    candidates: Vec<PersonId>,
}

impl RecordBody for ConvertedRecord {
    const KIND: u8 = ADDRESS;
}

impl From<AddressRecord> for ConvertedRecord {
    fn from(record: AddressRecord) -> Self {
        Self { record, kept_calls: Vec::new(), candidates: Vec::new() }
    }
}

impl ConvertedRecord {
    /// Reads a record of a backup. `None`: it is unreadable.
    pub fn from_backup(saved: &Record, now_ms: u64) -> Option<Self> {
        Self::from_json(&part_of::<AddressRecord, Value>(saved).ok()?, now_ms)
    }

    fn from_json(json: &Value, now_ms: u64) -> Option<Self> {
        let mut record = AddressRecord::deserialize(json).ok()?;
        let OldRecord { person: old, mut kept_calls } = OldRecord::deserialize(json).ok()?;
        let person = &mut record.person;
        // The week of a missing person did not pass during a question.
        if person.left_ms.is_some() && (person.closed_since_ms.is_some() || !old.candidates.is_empty()) {
            person.left_ms = Some(now_ms);
        }
        if old.is_contested && person.describe().has_several_people() {
            person.disputed.withhold_calls_of(person.id.clone(), now_ms);
        }
        for kept in &mut kept_calls {
            kept.sharers.extend(old.guard.phones.iter().flat_map(|phone| phone.sharers.clone()));
        }
        Some(Self { record, kept_calls, candidates: old.candidates })
    }
}

/// Converts the copies of a person's records from before an answer. An undo needs neither kept calls nor a closed page.
fn convert_answer(answer: &mut Value, now_ms: u64) {
    if let Some(phone) = answer.pointer_mut("/ended/1") {
        missed_calls::strip_record(phone);
    }
    if let Some(json) = answer.get_mut("record").filter(|json| needs_conversion(json))
        && let Some(ConvertedRecord { mut record, .. }) = ConvertedRecord::from_json(json, now_ms)
    {
        record.person.closed_since_ms = None;
        *json = json!(record);
    }
}

/// The keys of the answers that have old members.
fn old_answers(records: &Records) -> Vec<Arc<str>> {
    let found = all_with_names::<ANSWERED>(records, RecordType::Answered.prefix(), &["record"]).into_iter();
    found.filter(|(_, answer)| is_changed_by(answer, |answer| convert_answer(answer, 0))).map(|(key, _)| key).collect()
}

/// The changes of the registry.
#[derive(Default)]
struct Conversion {
    before: AddressRecords,
    /// Only the records that are written.
    next: AddressRecords,
    kept_calls: BTreeMap<Address, Vec<KeptCalls>>,
    /// The pairs of addresses whose changes must be stored together.
    linked: Vec<(Address, Address)>,
}

impl Conversion {
    fn find(registry: &PersonRegistry, now_ms: u64) -> Self {
        let mut old = all_with_names::<ADDRESS>(&registry.0, PREFIX, &NAMES);
        old.retain(|(_, json)| needs_conversion(json));
        if old.is_empty() {
            return Self::default();
        }
        let mut before = AddressRecords::from_iter(registry.all().map(|record| (record.address.clone(), record)));
        let mut draft = Draft { records: before.clone(), linked: Vec::new(), now_ms };
        let (mut kept_calls, mut candidates) = (BTreeMap::new(), Vec::new());
        for converted in old.iter().filter_map(|(_, json)| ConvertedRecord::from_json(json, now_ms)) {
            let address = converted.record.address.clone();
            candidates.extend(converted.candidates.into_iter().map(|candidate| (address.clone(), candidate)));
            kept_calls.insert(address.clone(), converted.kept_calls);
            draft.records.insert(address, converted.record);
        }
        join_candidates(&mut draft, candidates);

        let Draft { records: mut next, linked, .. } = draft;
        next.retain(|address, record| {
            let known = before.entry(address.clone()).or_insert(AddressRecord::first(address.clone(), State::Vacant));
            (known != record || kept_calls.contains_key(address)) && registry.load(address).is_ok()
        });
        Self { before, next, kept_calls, linked }
    }

    /// The next content of an address's record.
    fn decide(&self, address: &Address, stored: Option<&Raw<ADDRESS>>) -> Result<Edit<Raw<ADDRESS>>, Outdated> {
        if stored.is_some_and(|stored| AddressRecord::deserialize(&stored.0).ok().as_ref() != self.before.get(address))
        {
            return Err(Outdated);
        }
        let mut json = json!(self.next[address]);
        let converted = self.kept_calls.get(address).filter(|kept| !kept.is_empty()).map(|kept| json!(kept));
        if let Some(kept_calls) = converted.or_else(|| stored?.0.get("kept_calls").cloned()) {
            json["kept_calls"] = kept_calls;
        }
        Ok(Edit::Put(Raw(json)))
    }
}

/// Moves each missing person to the candidate with the same key, unless a namesake of either has that key too.
fn join_candidates(draft: &mut Draft, candidates: Vec<(Address, PersonId)>) {
    let mut pairs = Vec::new();
    let mut claims: BTreeMap<Address, usize> = BTreeMap::new();
    for (address, candidate) in candidates {
        let Some(other) = address_of(&draft.records, &candidate) else { continue };
        let (person, candidate) = (&draft.records[&address].person, &draft.records[&other].person);
        let is_same = person.describe().shared_key(&candidate.describe()).is_some();
        if is_same && person.state == State::Away && candidate.state == State::Listed {
            *claims.entry(address.clone()).or_default() += 1;
            *claims.entry(other.clone()).or_default() += 1;
            pairs.push((address, other));
        }
    }
    // Otherwise an interruption could leave one of two namesakes as the only one.
    draft.linked.extend(pairs.iter().cloned());
    for (address, other) in pairs {
        if claims[&address] == 1 && claims[&other] == 1 {
            draft.person_mut(&other).state = State::Unchecked;
            draft.move_person(&address, &other);
        }
    }
}

impl People {
    /// The next review moves the accounts and records of joined people.
    pub(super) async fn convert_registry(&self) -> Result<(), ApiError> {
        let (registry, now_ms) = (self.registry.clone(), self.clock.now().0);
        let finding = run_blocking(move || (Conversion::find(&registry, now_ms), old_answers(&registry.0)));
        let (conversion, answers) = finding.await;

        let all = Arc::new(Scope::all(&self.list, &self.registry));
        self.name_people_in_records(&all, &conversion.before, &conversion.next).await?;
        for addresses in commits(conversion.next.keys().cloned(), conversion.linked.clone()) {
            let by_key = BTreeMap::from_iter(addresses.into_iter().map(|address| (key(&address), address)));
            let decide = |key: &str, stored: Option<&Raw<ADDRESS>>| conversion.decide(&by_key[key], stored);
            self.registry
                .0
                .edit_all(&Vec::from_iter(by_key.keys().cloned()), decide)
                .await
                .map_err(ApiError::failed)?;
        }
        rewrite::<ANSWERED>(&self.registry.0, &answers, |_, answer| convert_answer(answer, now_ms)).await
    }
}
