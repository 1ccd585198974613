//! Carries out imports. A late answer imports the waiting rows, exactly as an answer in the preview does.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::BoxFuture;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::user_hash;
use lyncpin_http::ApiError;
use lyncpin_http::auth::identity::Identity;
use lyncpin_node::runtime::run_blocking;

use super::People;
use super::machine::State;
use super::moves::Decision;
use crate::identity::{Answer, EntryChange, IdentityConflict, RegistryAccess};
use crate::migration::held_import;
use crate::user_list::import::{Plan, PresentList};
use crate::user_list::{api_error, held_back, source_rows};

impl RegistryAccess for People {
    fn update(&self) -> BoxFuture<'_, Result<(), ApiError>> {
        Box::pin(self.review())
    }

    fn import(&self, mut plan: Plan) -> BoxFuture<'_, Result<(), ApiError>> {
        Box::pin(async move {
            let _guard = self.answering.lock().await;
            self.review().await?;
            let answered = std::mem::take(&mut plan.answered);
            let asked = std::mem::take(&mut plan.conflicts);
            self.around_answers(&asked, &answered, Box::pin(self.import_file(plan))).await
        })
    }

    fn present_list(&self) -> PresentList {
        let (registry, page_users) = (self.registry.clone(), self.last_review.lock().page_users.clone());
        let inherited_data_at = Box::new(move |address: &Address| page_users.get(&registry.address_record(address)));
        PresentList::new(self.list.clone(), inherited_data_at)
    }

    fn change_entry<'a>(&'a self, removed: Option<&'a str>, change: EntryChange<'a>) -> EntryChange<'a> {
        match removed {
            Some(id) => Box::pin(self.around_removal(id, change)),
            None => Box::pin(self.around(change)),
        }
    }

    fn person_id(&self, address: &Address) -> Option<String> {
        Some(self.registry.address_record(address).present_person()?.to_string())
    }

    fn account_names(&self, users: &BTreeSet<u64>) -> Vec<String> {
        if users.is_empty() {
            return Vec::new();
        }
        let book = self.accounts.load().unwrap_or_default();
        let is_meant = |user: &str| user_hash(user).is_some_and(|user| users.contains(&user));
        let accounts =
            book.sorted_accounts().into_iter().filter(|account| account.user.as_deref().is_some_and(is_meant));
        accounts.map(|account| account.name.clone()).collect()
    }

    fn check_administrators(&self, sender: &Identity, loses_access: &dyn Fn(&Address) -> bool) -> Result<(), ApiError> {
        if sender.proof.sign_in().is_none() {
            return Ok(());
        }
        self.keep_an_administrator(sender, &*self.accounts.load()?, loses_access)
    }
}

impl People {
    async fn import_conflicts(&self) -> Vec<IdentityConflict> {
        let records = self.registry.0.clone();
        run_blocking(move || {
            held_back::conflicts(&records).into_iter().filter(IdentityConflict::is_of_import).collect()
        })
        .await
    }

    /// Carries out the import of a whole file. It replaces the earlier questions about its people.
    async fn import_file(&self, plan: Plan) -> Result<(), ApiError> {
        let mut outdated = self.import_conflicts().await;
        if !outdated.is_empty() && !plan.replaces {
            let people: BTreeSet<Address> = plan.users.iter().map(|user| Address::of(&user.appearance.sip)).collect();
            outdated.retain(|one| people.contains(&one.address) || plan.identities.moves.contains_key(&one.address));
        }
        self.write_plan(plan, &outdated).await?;
        held_import::remove(&self.registry.0).await
    }

    /// Imports the rows of the answered questions, and those that are not held back.
    pub(crate) async fn import_waiting_rows(&self, answered: Vec<(IdentityConflict, Answer)>) -> Result<(), ApiError> {
        let mut stored = self.import_conflicts().await;
        let is_release = !answered.is_empty();
        stored.retain(|conflict| is_release || !conflict.is_held_back);
        let (conflicts, records) = (stored.clone(), self.registry.0.clone());
        let present = self.present_list();
        let planning = run_blocking(move || {
            let whole_file = if is_release { held_import::read(&records) } else { None };
            Plan::of_waiting_rows(&present, &conflicts, whole_file, &answered)
        });
        self.write_plan(planning.await, &stored).await?;
        if is_release {
            held_import::remove(&self.registry.0).await?;
        }
        Ok(())
    }

    /// Leavers lose their entries and their access before any row is written, so an interruption grants nothing.
    async fn write_plan(&self, mut plan: Plan, outdated: &[IdentityConflict]) -> Result<(), ApiError> {
        self.unlicense_leavers(&mut plan).await;
        let identities = std::mem::take(&mut plan.identities);
        // The leavers and the questions are stored only after the entries have changed.
        let changes_leavers = plan.changes_leavers();
        let changes_questions = !outdated.is_empty() || !identities.waiting.is_empty();
        let mut leavers = BTreeMap::new();
        let mut others = BTreeMap::new();
        for (address, namesakes) in identities.namesakes {
            leavers.insert(self.registry.person_at(&address), Decision::IsNoneOf(namesakes));
        }
        for (address, answer) in identities.decisions {
            let person = self.registry.address_record(&address).person;
            if person.state == State::Vacant {
                continue;
            }
            match answer {
                Answer::Successor => leavers.insert(person.id, Decision::HasLeft),
                Answer::Same(to) => others.insert(person.id, Decision::IsAt(to)),
                Answer::Colleague => others.insert(person.id, Decision::IsNoneOf(Vec::new())),
            };
        }

        let mut removals = Vec::from_iter(identities.lost_entries.iter().map(|id| (id.clone(), None)));
        let mut moves =
            Vec::from_iter(identities.shared_entries.into_iter().map(|one| (one.user.id.clone(), Some(one))));
        let moving: BTreeSet<Address> = identities.moves.keys().cloned().collect();
        for mut entry in self.entries_at(moving).await.into_values().flatten() {
            if let Some(sip) = &identities.moves[&entry.address()]
                && !identities.lost_entries.contains(&entry.user.id)
            {
                entry.user.appearance.sip.clone_from(sip);
                moves.push((entry.user.id.clone(), Some(entry)));
            } else {
                removals.push((entry.user.id, None));
            }
        }

        source_rows::revise(&self.list, removals).await.map_err(api_error)?;
        self.carry_out(leavers).await?;
        // A new entry may get the id of a removed one, and must not count as its edit.
        self.review().await?;
        source_rows::revise(&self.list, moves).await.map_err(api_error)?;
        plan.write(&self.list).await.map_err(api_error)?;
        held_back::add_conflicts(&self.list, outdated, &identities.waiting).await.map_err(api_error)?;
        held_back::remove_conflicts(&self.list, outdated, &identities.waiting).await.map_err(api_error)?;
        self.list.rebuild().await;
        self.carry_out(others).await?;
        if changes_questions {
            self.request_review();
        } else if changes_leavers {
            // A mark ends the sign-ins of a person who is missing, and concerns no other one.
            let unplaced = self.last_review.lock().unplaced.clone();
            self.tracker.add_due(unplaced.keys().cloned());
        }
        self.note_change();
        self.review().await
    }
}
