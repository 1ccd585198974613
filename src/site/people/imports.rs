//! Carries out imports. A late answer imports the waiting rows, exactly as an answer in the preview does.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::future::BoxFuture;
use lyncpin_admin::{AccountStore, NotDone};
use lyncpin_node::runtime::run_blocking;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_users::identity::{Answer, PeopleRegister, Question, Stake};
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
            let answered = std::mem::take(&mut plan.answered);
            let asked = std::mem::take(&mut plan.questions);
            self.around_answers(&asked, &answered, Box::pin(self.import_file(plan))).await
        })
    }

    fn stakeholders(&self) -> Box<dyn Stakeholders + Send> {
        let stakes = self.last_review.lock().stakes.clone();
        Box::new(ReviewedPeople { list: self.list.clone(), register: self.register.clone(), stakes })
    }
}

/// The people as the last review has found them.
struct ReviewedPeople {
    list: Arc<UserList>,
    register: Register,
    stakes: Stakes,
}

impl Stakeholders for ReviewedPeople {
    fn stake(&self, address: &Address) -> Stake {
        self.stakes.get(&self.register.address_record(address))
    }

    fn employee_ids(&self) -> BTreeMap<Address, String> {
        source_rows::all(&self.list).filter_map(|row| Some((row.address(), row.employee_id?))).collect()
    }
}

impl People {
    async fn import_questions(&self) -> Vec<Question> {
        let records = self.register.0.clone();
        run_blocking(move || waiting::questions(&records).into_iter().filter(Question::is_of_import).collect()).await
    }

    /// Carries out the import of a whole file. It replaces the earlier questions about its people.
    async fn import_file(&self, plan: Plan) -> Result<(), NotDone> {
        let mut outdated = self.import_questions().await;
        if !outdated.is_empty() && !plan.replaces {
            let people: BTreeSet<Address> = plan.users.iter().map(|user| Address::of(&user.appearance.sip)).collect();
            outdated.retain(|one| people.contains(&one.address) || plan.identities.moves.contains_key(&one.address));
        }
        self.write_plan(plan, &outdated).await?;
        waiting::hold_import(&self.list, &[], false).await.map_err(not_done)
    }

    /// Imports the rows of the answered questions, and those that are not held back.
    pub(super) async fn import_waiting_rows(&self, answered: Vec<(Question, Answer)>) -> Result<(), NotDone> {
        let mut stored = self.import_questions().await;
        let is_release = !answered.is_empty();
        stored.retain(|question| is_release || !question.is_held_back);
        let (questions, records) = (stored.clone(), self.register.0.clone());
        let (list, people) = (self.list.clone(), self.stakeholders());
        let book = self.accounts.load()?;
        let planning = run_blocking(move || {
            let present = PresentList {
                visit: &|visit| {
                    for entry in list.entries() {
                        visit(entry.source, entry.user);
                    }
                },
                accounts: &book,
                register: Some(&*people),
                unlinked_system: &|_| None,
            };
            let whole_file = if is_release { waiting::held_import(&records) } else { None };
            Plan::of_waiting_rows(&present, &questions, whole_file, &answered)
        });
        self.write_plan(planning.await, &stored).await?;
        if is_release {
            waiting::hold_import(&self.list, &[], false).await.map_err(not_done)?;
        }
        Ok(())
    }

    /// Leavers lose their entries and their access before any row is written, so an interruption grants nothing.
    async fn write_plan(&self, mut plan: Plan, outdated: &[Question]) -> Result<(), NotDone> {
        let identities = std::mem::take(&mut plan.identities);
        let mut leavers = BTreeMap::new();
        let mut others = BTreeMap::new();
        for (address, namesakes) in identities.namesakes {
            leavers.insert(self.register.person_at(&address), Decision::IsNoneOf(namesakes));
        }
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
        waiting::add_questions(&self.list, outdated, &identities.waiting).await.map_err(not_done)?;
        waiting::remove_questions(&self.list, outdated, &identities.waiting).await.map_err(not_done)?;
        self.list.rebuild().await;
        self.carry_out(others).await?;
        self.review().await
    }
}
