//! Lists the questions "same person, or successor?", and carries out answers and removals.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use lyncpin_admin::{Done, NotDone, Refusal, TroubleView};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::changes::Changed;
use lyncpin_proto::alert_name::AlertName;
use lyncpin_proto::machine::person_id::{Address, PersonId};
use lyncpin_proto::text::plural::counted;
use lyncpin_users::identity::{Answer, Answers, Kind, Question, QuestionsView, summary};
use lyncpin_users::source_rows::{self, SourceRow};
use lyncpin_users::{not_done, waiting};
use tokio::time::sleep;
use tracing::{info, warn};

use super::machine::{AddressRecord, State};
use super::moves::{Decision, address_of};
use super::register::{PREFIX, Register, key};
use super::review::AddressRecords;
use super::{ATTEMPTS_MAX, CHECK_INTERVAL, People, older};

/// The user list has changed during every attempt to review it.
#[derive(Debug, thiserror::Error)]
#[error("the user list is being changed; try again")]
struct ListChanges;

/// The answers cover too few shared phones to release their import.
#[derive(Debug, thiserror::Error)]
#[error(
    "the import stays held back, so no answer about its shared phones applies; answer for their whole group, \
     and name the exceptions in the same request"
)]
struct StillHeldBack;

/// The addresses of the candidates in these questions.
pub(super) fn candidate_addresses(questions: &[Question]) -> impl Iterator<Item = &Address> {
    questions.iter().flat_map(|question| &question.candidates).map(|(address, _)| address)
}

/// The questions about waiting rows, and those that the register itself has. A person has one at a time.
fn all_questions(register: &Register) -> Vec<Question> {
    let mut questions = waiting::questions(&register.0);
    let records: AddressRecords = register.all().map(|record| (record.address.clone(), record)).collect();
    questions.extend(records.values().filter_map(|record| older::question(&records, record)));

    let candidates: BTreeSet<Address> = candidate_addresses(&questions).cloned().collect();
    for AddressRecord { address, holder, .. } in records.values().filter(|record| record.holder.awaits_answer()) {
        // The question about a missing person also settles the mixed rows of a candidate.
        if holder.is_contested && !candidates.contains(address) {
            questions.push(Question::new(address.clone(), older::describe(holder), Vec::new(), Kind::MixedRows));
        }
        let mut newcomers = Vec::new();
        for other in holder.newcomers().iter().filter_map(|person| address_of(&records, person)) {
            newcomers.push((other.clone(), older::describe(&records[&other].holder)));
        }
        if !newcomers.is_empty() {
            let question = Question::new(address.clone(), older::describe(holder), newcomers, Kind::SharedPhone);
            questions.push(Question { is_listed: true, ..question });
        }
    }

    // A question that closes a page must not hide behind one about a change that is held back.
    questions.sort_by_key(|question| question.kind == Kind::SharedPhone && question.is_held_back);
    let mut asked = BTreeSet::new();
    questions.retain(|question| asked.insert(question.address.clone()));
    questions.sort_by_cached_key(|question| question.before.to_string());
    questions
}

/// Records of the register, by their keys in the store.
type RecordsByKey = BTreeMap<Arc<str>, AddressRecord>;

/// Adds a record to those of the people in doubt, and to those with watched phones, if it is one of them.
fn index_record(record: AddressRecord, in_doubt: &mut RecordsByKey, watched: &mut RecordsByKey) {
    if !record.watched_phones().is_empty() {
        watched.insert(key(&record.address), record.clone());
    }
    if record.holder.awaits_answer() {
        in_doubt.insert(key(&record.address), record);
    }
}

impl People {
    pub(super) fn questions_alert(&self) -> Option<TroubleView> {
        let closed = self.in_doubt.lock().len();
        let last = self.last_review.lock();
        let mut parts = Vec::from_iter(last.held_back.clone());
        if closed > 0 {
            parts.push(format!(
                "the phone page is closed to {} after a change of the user list",
                counted(closed, "user")
            ));
        }
        if last.held_back.is_none() && last.waiting_count > closed {
            parts.push(format!("the new rows of {} wait for an answer", counted(last.waiting_count, "user")));
        }
        if parts.is_empty() {
            return None;
        }
        Some(TroubleView {
            what: AlertName::PeopleInDoubt.into(),
            says: parts.join("; "),
            remedy: "answer \"same person, or successor?\" under Users, or run `lyncpin users questions`".to_owned(),
        })
    }

    /// Follows the register, because the other node asks and answers too. Returns when the store is closed.
    pub(super) async fn count_questions(self: Arc<Self>) {
        let mut changes = self.register.0.follow(PREFIX);
        let mut next = Some(Changed::All);
        let mut watched = RecordsByKey::new();
        while let Some(changed) = next {
            match changed {
                Changed::Put(key) | Changed::Deleted(key) => {
                    let stored = self.register.0.load::<AddressRecord>(&key).ok().flatten();
                    let mut in_doubt = self.in_doubt.lock();
                    in_doubt.remove(&key);
                    watched.remove(&key);
                    if let Some(stored) = stored {
                        index_record(stored.value, &mut in_doubt, &mut watched);
                    }
                }
                Changed::All => {
                    let register = self.register.clone();
                    let reading = run_blocking(move || {
                        let (mut in_doubt, mut watched) = (BTreeMap::new(), BTreeMap::new());
                        for record in register.all() {
                            index_record(record, &mut in_doubt, &mut watched);
                        }
                        (in_doubt, watched)
                    });
                    let (in_doubt, all_watched) = reading.await;
                    *self.in_doubt.lock() = in_doubt;
                    watched = all_watched;
                }
            }
            // Thousands of records may change at once, so the lists are copied only after the last one.
            if let Some(queued) = changes.next().now_or_never() {
                next = queued;
                continue;
            }
            let phones = watched.values().flat_map(AddressRecord::watched_phones).collect();
            self.calls.kept_phones.store(Arc::new(phones));
            let in_doubt = self.in_doubt.lock().values().map(|record| record.address.clone()).collect();
            self.calls.users_in_doubt.store(Arc::new(in_doubt));
            next = changes.next().await;
        }
    }

    /// The address of a person in doubt who had this mail address, which is in lower case.
    pub(crate) fn in_doubt_with_mail(&self, mail: &str) -> Option<Address> {
        for AddressRecord { address, holder, .. } in self.in_doubt.lock().values() {
            let Some(description) = &holder.description else { continue };
            if holder.is_in_doubt() && description.mails.iter().any(|own| own == mail) {
                return Some(address.clone());
            }
        }
        None
    }

    pub(super) async fn open_questions(&self) -> Result<Vec<Question>, NotDone> {
        self.catch_up().await?;
        let register = self.register.clone();
        Ok(run_blocking(move || all_questions(&register)).await)
    }

    /// The open questions, with the removals that their answers would cause by applying a held import.
    pub(super) async fn questions_view(&self) -> Result<QuestionsView, NotDone> {
        let open = self.open_questions().await?;
        let mut view = run_blocking(move || QuestionsView::new(&open, &open)).await;
        // A plan takes as much memory as its import, so only one exists at a time.
        let _turn = self.answering.lock().await;
        if let Some(reason) = &mut view.held_back
            && let Some(plan) = self.plan_held_import(Vec::new()).await?
            && let Some(names) = plan.removals()
        {
            *reason = format!("{reason}; the import will remove entries of {names}");
        }
        Ok(QuestionsView { answered: self.recent_answers(), ..view })
    }

    pub(super) async fn answer(&self, answers: &Answers) -> Result<Done, NotDone> {
        if self.serves_alone {
            return Err(Refusal::ServesAlone.into());
        }
        let _turn = self.answering.lock().await;
        self.register.0.store().catch_up().await.map_err(NotDone::failed)?;
        self.list.rebuild().await;
        self.review().await?;
        if !answers.undo.is_empty() {
            return self.undo(&answers.undo).await;
        }

        let (answers, register) = (answers.clone(), self.register.clone());
        let (answered, questions) = run_blocking(move || {
            let questions = all_questions(&register);
            (answers.assign(&questions), questions)
        })
        .await;
        let answered = answered.map_err(NotDone::refused)?;

        // The answers about an import's shared phones come last, because the guard asks only after the import.
        let (of_imports, others): (Vec<_>, Vec<_>) = answered.iter().cloned().partition(|(one, _)| one.is_of_import());
        let (about_phones, about_people): (Vec<_>, Vec<_>) =
            answered.iter().cloned().partition(|(one, _)| one.is_of_import() && one.kind == Kind::SharedPhone);
        let mut applied = None;
        let applying = Box::pin(async {
            self.answer_sources(others).await?;
            applied = self.answer_imports(of_imports).await?;
            Ok::<_, NotDone>(())
        });
        self.around_answers(&questions, &about_people, applying).await?;
        if applied.is_none() && !about_phones.is_empty() {
            return Err(NotDone::refused(StillHeldBack));
        }
        self.answer_shared_phones(about_phones).await?;

        let count = format!("answered {} of {}", answered.len(), counted(questions.len(), "question"));
        let mut parts = vec![if answered.is_empty() { count } else { format!("{count} ({})", summary(&answered)) }];
        parts.extend(applied);
        Ok(Done::new(parts.join("; ")))
    }

    /// Runs `apply`, which changes the list for these answers, with the steps that all answers share.
    pub(super) async fn around_answers(
        &self,
        questions: &[Question],
        answered: &[(Question, Answer)],
        apply: BoxFuture<'_, Result<(), NotDone>>,
    ) -> Result<(), NotDone> {
        if answered.is_empty() {
            return apply.await;
        }
        let asked: BTreeSet<PersonId> = questions.iter().map(|one| self.register.person_at(&one.address)).collect();
        let saved = self.before_answers(answered).await?;
        let mut sharing = Vec::new();
        for (question, answer) in answered {
            let person = self.register.person_at(&question.address);
            info!(%person, ?answer, "an administrator has answered who a person is");
            if *answer == Answer::Colleague
                && question.is_listed
                && !matches!(question.kind, Kind::OtherPhone | Kind::Disabled)
            {
                sharing.push(question.address.clone());
            }
        }
        apply.await?;
        self.keep_answers(saved, &asked).await?;
        self.request_review();
        self.review().await?;
        self.share_phones(&sharing).await
    }

    /// Carries out the answers to all questions but those of imports.
    pub(super) async fn answer_sources(&self, answered: Vec<(Question, Answer)>) -> Result<(), NotDone> {
        self.admit_sharers(&answered).await?;
        let addresses: BTreeSet<Address> = answered.iter().map(|(question, _)| question.address.clone()).collect();
        let mut entries = self.entries_at(addresses).await;
        let mut revisions = Vec::new();
        let mut decisions = BTreeMap::new();
        for (Question { address, candidates, is_listed, kind, .. }, answer) in answered {
            let holder = self.register.address_record(&address).holder;
            for entry in entries.remove(&address).unwrap_or_default() {
                let id = entry.user.id.clone();
                match answer {
                    Answer::Same(_) | Answer::Successor if is_listed => revisions.push((id, None)),
                    Answer::Successor if holder.marks.entries.contains(&id) => revisions.push((id, None)),
                    Answer::Colleague if kind == Kind::OtherPhone => {
                        revisions.push((id, Some(SourceRow { is_exception: Some(true), ..entry })));
                    }
                    _ => {}
                }
            }
            let decision = match answer {
                Answer::Same(other) => Decision::IsAt(other),
                Answer::Successor if kind == Kind::SharedPhone => Decision::HasLeftPhone,
                Answer::Successor => Decision::HasLeft,
                Answer::Colleague => Decision::IsNoneOf(candidates.into_iter().map(|(other, _)| other).collect()),
            };
            decisions.insert(holder.id, decision);
        }
        let _no_review = self.reviewed.lock().await;
        // The entries come first, so that the questions stay open after an interruption.
        source_rows::revise(&self.list, revisions).await.map_err(not_done)?;
        self.decide(decisions).await
    }

    /// The entered users with these addresses.
    pub(super) async fn entries_at(&self, addresses: BTreeSet<Address>) -> BTreeMap<Address, Vec<SourceRow>> {
        let mut entries: BTreeMap<Address, Vec<SourceRow>> = BTreeMap::new();
        if addresses.is_empty() {
            return entries;
        }
        let list = self.list.clone();
        run_blocking(move || {
            for entry in source_rows::entered(&list).filter(|entry| addresses.contains(&entry.address())) {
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
        removal: impl Future<Output = Result<T, NotDone>>,
    ) -> Result<T, NotDone> {
        self.review().await?;
        let mut decisions = BTreeMap::new();
        if let Some(address) = self.list.address_of_entry(id) {
            let holder = self.register.address_record(&address).holder;
            if holder.state != State::Vacant {
                decisions.insert(holder.id, Decision::HasLostEntry);
            }
        }

        let removed = self.around(removal).await?;
        if let Err(error) = self.carry_out(decisions).await {
            warn!(reason = %error, "the removed person has no access, but the account ends only after a week");
        }
        Ok(removed)
    }

    pub(super) async fn carry_out(&self, decisions: BTreeMap<PersonId, Decision>) -> Result<(), NotDone> {
        let _no_review = self.reviewed.lock().await;
        self.decide(decisions).await
    }

    /// Reviews the list with these decisions. The caller has locked out other reviews.
    pub(super) async fn decide(&self, mut decisions: BTreeMap<PersonId, Decision>) -> Result<(), NotDone> {
        if decisions.is_empty() {
            return Ok(());
        }
        if self.serves_alone {
            return Err(Refusal::ServesAlone.into());
        }
        self.request_review();
        for attempt in 0..ATTEMPTS_MAX {
            if self.compare(&mut decisions).await? {
                return Ok(());
            }
            if attempt > 0 {
                sleep(CHECK_INTERVAL).await;
            }
        }
        Err(NotDone::failed(ListChanges))
    }
}
