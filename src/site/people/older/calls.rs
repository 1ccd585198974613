//! The calls that version 0.7 has kept during a question, because they might be meant for a successor.
//!
//! They were credited to the person in question, or to a placeholder if the phone had only a waiting row. When the
//! question has ended, the people who have come to the phone inherit them. The journals stay as they are.

use std::collections::BTreeSet;

use lyncpin_admin::NotDone;
use lyncpin_node::calls::{CALL_BACKS, PhoneCall};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::site::Edit;
use lyncpin_proto::machine::call_back::{CallBack, Owner};
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::person_id::{Address, PersonId};
use lyncpin_users::identity::Question;
use serde::{Deserialize, Serialize};

use crate::people::People;
use crate::people::lync_access::people_at;
use crate::people::machine::{AWAY_MS_MAX, AddressPeriod, AddressRecord};

/// The calls of one phone that were credited to a person during a question.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeptCalls {
    pub person: PersonId,
    /// It ends at `u64::MAX` while the question is open.
    pub stay: AddressPeriod,
    phone: Appearance,
    /// The lines of the person's other phones.
    other_lines: Vec<String>,
    /// The person's page was closed.
    #[serde(default)]
    is_watched: bool,
}

/// The exceptions to the rule that a call belongs to the people whom it names.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct DisputedCalls {
    phones: Vec<SharedPhone>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    withheld: Vec<WithheldCalls>,
    /// The calls that this person has inherited with a phone, or has lost with one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub passed: Vec<KeptCalls>,
    /// The phones that this person has left, according to an answer, although a source still lists the person there.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) left_phones: Vec<u64>,
}

/// The people who shared one of a person's phones before a question.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct SharedPhone {
    hash: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sharers: Vec<PersonId>,
}

/// The calls of a period that name one of these people.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct WithheldCalls {
    from_ms: u64,
    until_ms: u64,
    newcomers: Vec<PersonId>,
}

impl KeptCalls {
    /// Whether this entry of a journal is one of these calls.
    pub fn includes(&self, call: &PhoneCall) -> bool {
        call.people.contains(&self.person) && self.has_time_and_line_of(call)
    }

    fn has_time_and_line_of(&self, call: &PhoneCall) -> bool {
        (self.stay.from_ms..=self.stay.until_ms).contains(&call.started_ms) && !self.other_lines.contains(&call.line)
    }
}

impl DisputedCalls {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether a call that began at this time, and is credited to these people, is hidden from this person.
    pub fn withholds(&self, started_ms: u64, people: &[&PersonId]) -> bool {
        self.withheld.iter().any(|calls| {
            (calls.from_ms..=calls.until_ms).contains(&started_ms)
                && people.iter().any(|person| calls.newcomers.contains(person))
        })
    }

    /// Whether an answer has marked this person as having left. See [`super::leavers`].
    pub fn has_left(&self) -> bool {
        !self.left_phones.is_empty()
    }

    /// Hides all calls that were credited to this person until now.
    pub(super) fn withhold_calls_of(&mut self, person: PersonId, now_ms: u64) {
        self.withheld.push(WithheldCalls { from_ms: 0, until_ms: now_ms, newcomers: vec![person] });
    }
}

impl People {
    /// Passes on the kept calls of these records, unless one of the open `questions` concerns them.
    pub(in crate::people) async fn pass_kept_calls(
        &self,
        records: Vec<AddressRecord>,
        questions: &[Question],
    ) -> Result<(), NotDone> {
        let now_ms = self.clock.now().0;
        for record in records {
            if questions.iter().any(|question| !question.is_held_back || question.address == record.address) {
                continue;
            }
            let mut remaining = Vec::new();
            for mut kept in record.kept_calls.clone() {
                kept.stay.until_ms = kept.stay.until_ms.min(now_ms);
                let people = people_at(&self.list.in_use().directory, &kept.phone);
                if !people.is_empty() {
                    self.pass_to_newcomers(&kept, people).await?;
                } else if now_ms - kept.stay.until_ms < AWAY_MS_MAX || !questions.is_empty() {
                    // A leaver is removed before the successor is added.
                    remaining.push(kept);
                }
            }
            let store = |stored: &mut AddressRecord| {
                stored.kept_calls.clone_from(&remaining);
                // Otherwise a node of version 0.7 would ask again.
                stored.holder.disputed.phones.clear();
                Ok::<_, !>(())
            };
            if remaining != record.kept_calls {
                self.register.edit(&[record.address], store).await.map_err(NotDone::failed)?;
            }
        }
        Ok(())
    }

    /// `people`: all who have the phone now.
    async fn pass_to_newcomers(&self, kept: &KeptCalls, mut people: BTreeSet<Address>) -> Result<(), NotDone> {
        let own = self.register.address_of(&kept.person);
        if let Some(own) = &own
            && people.remove(own)
        {
            let phones = self.register.address_record(own).holder.disputed.phones;
            let sharers = Vec::from_iter(phones.into_iter().flat_map(|phone| phone.sharers));
            people.retain(|other| kept.is_watched && !sharers.contains(&self.register.person_at(other)));
        }
        if people.is_empty() {
            return Ok(());
        }
        let heirs = Vec::from_iter(people.iter().map(|heir| Owner::Person(self.register.person_at(heir))));
        let note = |record: &mut AddressRecord| {
            record.holder.disputed.passed.push(kept.clone());
            Ok::<_, !>(())
        };
        people.extend(own);
        self.register.edit(&Vec::from_iter(people), note).await.map_err(NotDone::failed)?;
        self.request_review();
        self.pass_call_backs(kept, &heirs).await
    }

    async fn pass_call_backs(&self, kept: &KeptCalls, heirs: &[Owner]) -> Result<(), NotDone> {
        // The call-back of a whole call has no line, so only the journals show that it was for another phone.
        let mut at_other_phones = self.calls.recent(kept.stay.address.as_str());
        at_other_phones.retain(|call| kept.other_lines.contains(&call.line));
        let (records, former) = (self.register.0.clone(), Owner::Person(kept.person.clone()));
        let owed = run_blocking(move || {
            let all = records.load_all::<CallBack>(CALL_BACKS).flatten();
            Vec::from_iter(all.filter(|stored| stored.value.owed_by.contains(&former)))
        });
        let pass = |stored: Option<&CallBack>| -> Result<Edit<CallBack>, !> {
            let Some(mut call_back) = stored.cloned() else { return Ok(Edit::Keep) };
            call_back.remove_people(|person| *person == kept.person);
            call_back.owed_by.retain(|owner| !heirs.contains(owner));
            call_back.owed_by.extend_from_slice(heirs);
            Ok(Edit::Put(call_back))
        };
        for stored in owed.await {
            let call = &stored.value.call;
            if kept.has_time_and_line_of(call) && at_other_phones.iter().all(|other| other.key != call.key) {
                self.register.0.edit(&stored.key, pass).await.map_err(NotDone::failed)?;
            }
        }
        Ok(())
    }
}
