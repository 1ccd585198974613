//! Lists the questions of a change that is held back, and carries out answers and removals.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_list::Source;
use lyncpin_http::{ApiError, Done};
use lyncpin_node::runtime::run_blocking;
use lyncpin_protocol::text::counted;
use tokio::time::sleep;
use tracing::warn;

use super::machine::State;
use super::moves::Decision;
use super::records::PersonRegistry;
use super::{ATTEMPTS_MAX, CHECK_INTERVAL, People};
use crate::identity::{Answer, Answers, IdentityConflict, Kind, QuestionsView, WaitingRows, summary};
use crate::user_list::source_rows::{self, SourceRow};
use crate::user_list::{api_error, held_back};

/// The user list has changed during every attempt to review it.
#[derive(Debug, thiserror::Error)]
#[error("the user list is being changed; try again")]
struct ListChanges;

/// The addresses of the candidates in these questions.
pub(super) fn candidate_addresses(conflicts: &[IdentityConflict]) -> impl Iterator<Item = &Address> {
    conflicts.iter().flat_map(|conflict| &conflict.candidates).map(|(address, _)| address)
}

/// The open questions. A person has one at a time.
fn all_conflicts(registry: &PersonRegistry) -> Vec<IdentityConflict> {
    let mut conflicts = held_back::conflicts(&registry.0);
    // A shared phone needs no answer, and neither do rows that already apply.
    conflicts.retain(|conflict| conflict.kind != Kind::SharedPhone && conflict.rows != WaitingRows::default());
    let mut asked = BTreeSet::new();
    conflicts.retain(|conflict| asked.insert(conflict.address.clone()));
    conflicts.sort_by_cached_key(|conflict| conflict.before.to_string());
    conflicts
}

impl People {
    pub(super) fn questions_alert(&self) -> Option<Alert> {
        let message = self.last_review.lock().held_back.clone()?;
        let remedy = "answer \"same person, or successor?\" under Users, or run `lyncpin users questions`";
        Some(Alert::new(AlertKind::PeopleInDoubt, message, remedy))
    }

    pub(super) async fn open_conflicts(&self) -> Result<Vec<IdentityConflict>, ApiError> {
        self.catch_up().await?;
        let registry = self.registry.clone();
        Ok(run_blocking(move || all_conflicts(&registry)).await)
    }

    pub(super) async fn questions_view(&self) -> Result<QuestionsView, ApiError> {
        let open = self.open_conflicts().await?;
        let view = run_blocking(move || QuestionsView::new(&open, &open)).await;
        Ok(QuestionsView { answered: self.recent_answers(), ..view })
    }

    pub(super) async fn answer(&self, answers: &Answers) -> Result<Done, ApiError> {
        let _guard = self.answering.lock().await;
        self.prepare_change().await?;
        self.list.rebuild().await;
        self.review().await?;
        if !answers.undo.is_empty() {
            return self.undo(&answers.undo).await;
        }

        let (answers, conflicts) = (answers.clone(), self.open_conflicts().await?);
        let (answered, conflicts) = run_blocking(move || (answers.assign(&conflicts), conflicts)).await;
        let answered = answered.map_err(ApiError::refused)?;

        let (of_imports, others): (Vec<_>, Vec<_>) = answered.iter().cloned().partition(|(one, _)| one.is_of_import());
        let applying = Box::pin(async {
            self.answer_sources(others).await?;
            if of_imports.is_empty() { Ok(()) } else { self.import_waiting_rows(of_imports).await }
        });
        self.around_answers(&conflicts, &answered, applying).await?;

        let count = format!("answered {} of {}", answered.len(), counted(conflicts.len(), "question"));
        Ok(Done::new(if answered.is_empty() { count } else { format!("{count} ({})", summary(&answered)) }))
    }

    /// Carries out the answers to all questions but those of imports.
    async fn answer_sources(&self, answered: Vec<(IdentityConflict, Answer)>) -> Result<(), ApiError> {
        let mut yielding = BTreeSet::new();
        let mut decisions = BTreeMap::new();
        for (IdentityConflict { address, candidates, is_listed, .. }, answer) in answered {
            if is_listed && answer != Answer::Colleague {
                yielding.insert(address.clone());
            }
            let decision = match answer {
                Answer::Same(other) => Decision::IsAt(other),
                Answer::Successor => Decision::HasLeft,
                Answer::Colleague => Decision::IsNoneOf(candidates.into_iter().map(|(other, _)| other).collect()),
            };
            decisions.insert(self.registry.person_at(&address), decision);
        }
        let _no_review = self.reviewed.lock().await;
        // The entries come first, so that the questions stay open after an interruption.
        self.remove_entries(yielding, Vec::new()).await?;
        self.decide(decisions).await
    }

    /// Removes the manual users with these addresses, and writes others `instead`.
    pub(super) async fn remove_entries(&self, at: BTreeSet<Address>, instead: Vec<SourceRow>) -> Result<(), ApiError> {
        let removed = self.entries_at(at).await.into_values().flatten().map(|entry| (entry.user.id, None));
        let written = instead.into_iter().map(|entry| (entry.user.id.clone(), Some(entry)));
        source_rows::revise(&self.list, removed.chain(written).collect()).await.map_err(api_error)
    }

    /// The manual users with these addresses.
    pub(super) async fn entries_at(&self, addresses: BTreeSet<Address>) -> BTreeMap<Address, Vec<SourceRow>> {
        let mut entries: BTreeMap<Address, Vec<SourceRow>> = BTreeMap::new();
        if addresses.is_empty() {
            return entries;
        }
        let list = self.list.clone();
        run_blocking(move || {
            let rows = list.index().rows_of(&addresses.iter().filter_map(|one| user_hash(one.as_str())).collect());
            for entry in rows.into_iter().filter(|row| row.source == Source::Manual) {
                entries.entry(entry.address()).or_default().push(entry);
            }
            entries
        })
        .await
    }

    /// Carries out the removal of the entry with this id. If it was a person's last one, the person ends at once.
    pub async fn around_removal<T>(
        &self,
        id: &str,
        removal: impl Future<Output = Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        self.review().await?;
        let mut decisions = BTreeMap::new();
        if let Some(address) = self.list.address_of_entry(id) {
            self.unmark_leaver(&address).await?;
            let person = self.registry.address_record(&address).person;
            if person.state != State::Vacant {
                decisions.insert(person.id, Decision::HasLostEntry);
            }
        }

        let removed = self.around(removal).await?;
        if let Err(error) = self.carry_out(decisions).await {
            warn!(reason = %error, "the removed person has no access, but the account ends only after a week");
        }
        Ok(removed)
    }

    pub(super) async fn carry_out(&self, decisions: BTreeMap<PersonId, Decision>) -> Result<(), ApiError> {
        let _no_review = self.reviewed.lock().await;
        self.decide(decisions).await
    }

    /// Reviews the list with these decisions. The caller has locked out other reviews.
    pub(super) async fn decide(&self, mut decisions: BTreeMap<PersonId, Decision>) -> Result<(), ApiError> {
        if decisions.is_empty() {
            return Ok(());
        }
        self.prepare_change().await?;
        self.note_change();
        for attempt in 0..ATTEMPTS_MAX {
            if self.compare(&mut decisions).await? {
                return Ok(());
            }
            if attempt > 0 {
                sleep(CHECK_INTERVAL).await;
            }
        }
        Err(ApiError::failed(ListChanges))
    }
}
