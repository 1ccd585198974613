//! Carries out imports. A late answer imports the waiting rows, exactly as an answer in the preview does.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::future::BoxFuture;
use lyncpin_admin::{AccountStore, NotDone};
use lyncpin_node::runtime::run_blocking;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_users::identity::{Answer, Kind, PeopleRegister, Question, Stake, WaitingRows};
use lyncpin_users::routes::import::{Plan, PresentList, Stakeholders};
use lyncpin_users::{UserList, not_done, source_rows, waiting};

use super::People;
use super::machine::State;
use super::moves::Decision;
use super::register::Register;
use super::review::Stakes;

impl PeopleRegister for People {
    fn update(&self) -> BoxFuture<'_, Result<(), NotDone>> {
        Box::pin(self.review())
    }

    fn import(&self, mut plan: Plan) -> BoxFuture<'_, Result<(), NotDone>> {
        Box::pin(async move {
            let _turn = self.answering.lock().await;
            self.review().await?;
            if plan.is_held_back {
                return self.hold_back(plan).await;
            }
            let (about_phones, answered): (Vec<_>, Vec<_>) =
                plan.answered.clone().into_iter().partition(|(one, _)| one.kind == Kind::SharedPhone);
            let asked = std::mem::take(&mut plan.questions);
            self.around_answers(&asked, &answered, Box::pin(self.import_file(plan))).await?;
            self.answer_shared_phones(about_phones).await
        })
    }
}

impl Stakeholders for People {
    fn stake(&self, address: &Address) -> Stake {
        self.stakes().get(&self.register.address_record(address))
    }

    fn with_access(&self) -> Arc<BTreeSet<Address>> {
        self.stakes().0
    }

    fn employee_ids(&self) -> BTreeMap<Address, String> {
        employee_ids(&self.list)
    }
}

/// The facts of [`Stakeholders`], for use on another thread.
struct Detached<'d> {
    list: &'d UserList,
    register: Register,
    stakes: Stakes,
}

impl Stakeholders for Detached<'_> {
    fn stake(&self, address: &Address) -> Stake {
        self.stakes.get(&self.register.address_record(address))
    }

    fn with_access(&self) -> Arc<BTreeSet<Address>> {
        self.stakes.0.clone()
    }

    fn employee_ids(&self) -> BTreeMap<Address, String> {
        employee_ids(self.list)
    }
}

fn employee_ids(list: &UserList) -> BTreeMap<Address, String> {
    source_rows::all(list).filter_map(|row| Some((row.address(), row.employee_id?))).collect()
}

impl People {
    fn stakes(&self) -> Stakes {
        self.last_review.lock().stakes.clone()
    }

    async fn import_questions(&self) -> Vec<Question> {
        let records = self.register.0.clone();
        run_blocking(move || waiting::questions(&records).into_iter().filter(Question::is_of_import).collect()).await
    }

    /// Stores the questions of an import, and removes the `outdated` ones.
    async fn store_questions(&self, outdated: &[Question], mut questions: Vec<Question>) -> Result<(), NotDone> {
        let stored: BTreeMap<Address, Question> =
            self.import_questions().await.into_iter().map(|one| (one.address.clone(), one)).collect();
        // The waiting rows of an earlier import must not be overwritten.
        questions.retain(|one| {
            one.kind != Kind::SharedPhone || stored.get(&one.address).is_none_or(|former| former.is_held_back)
        });
        for question in &mut questions {
            let former = stored.get(&question.address);
            question.continue_from(former, self.clock.now().0);
        }
        waiting::add_questions(&self.list, outdated, &questions).await.map_err(not_done)?;
        waiting::remove_questions(&self.list, outdated, &questions).await.map_err(not_done)?;
        self.list.rebuild().await;
        Ok(())
    }

    /// Applies the answers about an import's shared phones to the questions that the guard has asked after it.
    pub(super) async fn answer_shared_phones(&self, given: Vec<(Question, Answer)>) -> Result<(), NotDone> {
        if given.is_empty() {
            return Ok(());
        }
        let questions = self.open_questions().await?;
        let by_id: BTreeMap<String, &Question> = questions.iter().map(|one| (one.id(), one)).collect();
        let mut answered = Vec::new();
        for (question, answer) in given {
            if let Some(&asked) = by_id.get(&question.id()) {
                answered.push((asked.clone(), answer));
            } else if answer == Answer::Colleague {
                // The guard has not asked about admitted sharers, but an undo needs the answer.
                answered.push((Question { since_ms: 0, rows: WaitingRows::default(), ..question }, answer));
            }
        }
        self.around_answers(&questions, &answered, Box::pin(self.answer_sources(answered.clone()))).await
    }

    async fn hold_back(&self, plan: Plan) -> Result<(), NotDone> {
        let mut outdated = self.import_questions().await;
        outdated.retain(|question| question.is_held_back);
        waiting::hold_import(&self.list, &plan.held_rows, plan.replaces).await.map_err(not_done)?;
        self.store_questions(&outdated, plan.questions).await?;
        let disabled = self.entries_at(plan.identities.disabled).await.into_values().flatten();
        let removals = Vec::from_iter(disabled.map(|entry| (entry.user.id, None)));
        source_rows::revise(&self.list, removals).await.map_err(not_done)?;
        // The held rows may have further phones to watch, although the list and the questions are unchanged.
        self.request_review();
        self.review().await
    }

    /// Carries out the import of a whole file. It replaces a held one, and the earlier questions about its people.
    async fn import_file(&self, plan: Plan) -> Result<(), NotDone> {
        let mut outdated = self.import_questions().await;
        if !outdated.is_empty() && !plan.replaces {
            let people: BTreeSet<Address> = plan.users.iter().map(|user| Address::of(&user.appearance.sip)).collect();
            let moves = &plan.identities.moves;
            outdated
                .retain(|one| one.is_held_back || people.contains(&one.address) || moves.contains_key(&one.address));
        }
        self.admit_sharers(&plan.answered).await?;
        self.write_plan(plan, &outdated).await?;
        waiting::hold_import(&self.list, &[], false).await.map_err(not_done)
    }

    /// Compares the held import, if there is one, with the present list.
    pub(super) async fn plan_held_import(&self, answered: Vec<(Question, Answer)>) -> Result<Option<Plan>, NotDone> {
        let records = self.register.0.clone();
        let Some(held) = run_blocking(move || waiting::held_import(&records)).await else { return Ok(None) };
        self.plan(move |list| Plan::of_held_rows(list, held, &answered)).await.map(Some)
    }

    /// Carries out late answers to the questions of imports. A held import applies as soon as few of them stay open,
    /// and then a sentence about it is returned.
    pub(super) async fn answer_imports(
        &self,
        mut answered: Vec<(Question, Answer)>,
    ) -> Result<Option<String>, NotDone> {
        let mut applied = None;
        let mut about_phones = Vec::new();
        if answered.iter().any(|(question, _)| question.is_held_back)
            && let Some(plan) = self.plan_held_import(answered.clone()).await?
        {
            if plan.is_held_back {
                about_phones = plan.questions;
                about_phones.retain(|question| question.kind == Kind::SharedPhone);
            } else {
                answered.retain(|(question, _)| !plan.identities.decisions.contains_key(&question.address));
                applied = Some(match plan.removals() {
                    Some(names) => format!("the import was applied, and has removed entries of {names}"),
                    None => "the import was applied".to_owned(),
                });
                self.import_file(plan).await?;
            }
        }
        answered.retain(|(question, _)| question.kind != Kind::SharedPhone);
        if !answered.is_empty() {
            self.import_waiting_rows(answered).await?;
        }
        if !about_phones.is_empty() {
            self.store_questions(&[], about_phones).await?;
        }
        Ok(applied)
    }

    async fn import_waiting_rows(&self, answered: Vec<(Question, Answer)>) -> Result<(), NotDone> {
        let mut stored = self.import_questions().await;
        stored.retain(|question| question.kind != Kind::SharedPhone);
        let questions = stored.clone();
        let mut plan = self.plan(move |list| Plan::of_waiting_rows(list, &questions, &answered)).await?;
        let held: BTreeSet<Address> =
            stored.iter().filter(|one| one.is_held_back).map(|one| one.address.clone()).collect();
        for question in &mut plan.identities.waiting {
            question.is_held_back = held.contains(&question.address);
        }
        self.write_plan(plan, &stored).await
    }

    async fn plan(&self, make: impl FnOnce(&PresentList<'_>) -> Plan + Send + 'static) -> Result<Plan, NotDone> {
        let (list, register, stakes) = (self.list.clone(), self.register.clone(), self.stakes());
        let book = self.accounts.load()?;
        let planning = run_blocking(move || {
            let people = Detached { list: &list, register, stakes };
            let present = PresentList {
                visit: &|visit| {
                    for entry in list.entries() {
                        visit(entry.source, entry.user);
                    }
                },
                accounts: &book,
                register: Some(&people),
                unlinked_system: &|_| None,
            };
            make(&present)
        });
        Ok(planning.await)
    }

    /// Leavers lose their entries and their access before any row is written, so an interruption grants nothing.
    async fn write_plan(&self, mut plan: Plan, outdated: &[Question]) -> Result<(), NotDone> {
        let identities = std::mem::take(&mut plan.identities);
        let mut leavers = BTreeMap::new();
        let mut others = BTreeMap::new();
        for (address, answer) in identities.decisions {
            let holder = self.register.address_record(&address).holder;
            if holder.state == State::Vacant {
                continue;
            }
            match answer {
                Answer::Successor => leavers.insert(holder.id, Decision::HasLeft),
                Answer::Same(to) => others.insert(holder.id, Decision::IsAt(to)),
                Answer::Colleague => others.insert(holder.id, Decision::IsNoneOf(Vec::new())),
            };
        }

        let mut removals = Vec::new();
        let mut moves = Vec::new();
        let moving: BTreeSet<Address> = identities.moves.keys().cloned().collect();
        for mut entry in self.entries_at(moving).await.into_values().flatten() {
            if let Some(sip) = &identities.moves[&entry.address()] {
                entry.user.appearance.sip.clone_from(sip);
                moves.push((entry.user.id.clone(), Some(entry)));
            } else {
                removals.push((entry.user.id, None));
            }
        }

        source_rows::revise(&self.list, removals).await.map_err(not_done)?;
        self.carry_out(leavers).await?;
        // A new entry may get the id of a removed one, and must not count as its edit.
        self.review().await?;
        source_rows::revise(&self.list, moves).await.map_err(not_done)?;
        plan.write(&self.list).await.map_err(not_done)?;
        self.store_questions(outdated, identities.waiting).await?;
        self.carry_out(others).await?;
        self.review().await
    }
}
