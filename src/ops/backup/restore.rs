//! The steps of a restore, in their order. A preview runs the same steps on a copy of the site's records.

use std::collections::BTreeMap;
use std::mem::{DropGuard, take};
use std::sync::Arc;

use lyncpin_core::people::generated_address::is_generated;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::restore::Skip;
use lyncpin_http::ApiError;
use lyncpin_http::feature::status::memory_limits;
use lyncpin_node::actor::user_profile;
use lyncpin_node::calls::CallFeed;
use lyncpin_node::memory_limit::{ListSize, MemoryLimit};
use lyncpin_node::runtime::{run_blocking, spawn_blocking};
use lyncpin_node::store::removals::{self, Removals};
use lyncpin_node::store::{Record, Records};
use lyncpin_people::accounts::account_book::AccountBook;
use lyncpin_people::accounts::records::{Parts, SiteAccounts};
use lyncpin_people::registry::records::PersonRegistry;
use lyncpin_people::user_list::UserList;

use super::contents::Contents;
use super::people::{self, SavedPeople};
use super::report::Report;
use super::view::{BackupParts, RestoreTerms, RestoredView};
use super::{
    Backups, RestoreRefusal, accounts, call_backs, choices, history, interrupted, sessions, settings, unreadable,
    webhooks,
};

/// The records that a restore changes, with the parts of the node that write them.
struct Target {
    records: Records,
    list: Arc<UserList>,
    accounts: Arc<SiteAccounts>,
}

/// Refuses if the voters lack the memory for the saved users. Returns the names of those with a generated address.
async fn check_users(
    list: Arc<UserList>,
    saved: Vec<Record>,
    voters: Option<Vec<MemoryLimit>>,
) -> Result<BTreeMap<Address, String>, ApiError> {
    let checking = spawn_blocking(move || {
        let mut size = ListSize::default();
        let mut written = 0;
        let mut names = BTreeMap::new();
        for (user, is_saved) in list.manual_users_with(&saved) {
            size.add_user(&user.appearance, &user.person);
            written += usize::from(is_saved);
            if is_generated(&user.appearance.sip) && !user.person.name.is_empty() {
                names.insert(Address::of(&user.appearance.sip), user.person.name);
            }
        }
        match size.too_large(written, 0, voters.as_deref()) {
            Some(diagnostic) => Err(ApiError::refused(RestoreRefusal::TooLarge(Box::new(diagnostic)))),
            None => Ok(names),
        }
    });
    checking.await.map_err(interrupted)?
}

impl Backups {
    /// Reads the whole file before it changes anything. `memory_limits`: those of the other voters.
    pub async fn restore_file(&self, file: BackupParts, terms: RestoreTerms) -> Result<RestoredView, ApiError> {
        if self.node.serves_alone {
            return Err(ApiError::refused(RestoreRefusal::ServesAlone));
        }
        let Ok(_only_one) = self.restoring.try_lock() else { return Err(ApiError::refused(RestoreRefusal::Busy)) };

        let contents = Contents::read(file).await.map_err(unreadable)?;
        self.node.records.store().catch_up().await.map_err(interrupted)?;
        let limits = memory_limits(self.node.pair.as_ref()).await;
        let names = check_users(self.users.list.clone(), contents.users.clone(), limits).await?;
        self.people.catch_up().await?;
        if let Some(base) = terms.base {
            let preview = self.run_steps(contents.clone(), RestoreTerms { dry_run: true, ..terms }).await?;
            if preview.base() != base {
                return Err(ApiError::refused(RestoreRefusal::PreviewOutdated));
            }
        }
        let report = self.run_steps(contents, terms).await?;

        let book = self.users.list.phone_book_at_hand();
        let name_of =
            |address: &Address| names.get(address).cloned().or_else(|| Some(book.name_of(&address.sip())?.to_owned()));
        Ok(report.view(terms.dry_run, &name_of))
    }

    async fn run_steps(&self, mut contents: Contents, terms: RestoreTerms) -> Result<Report, ApiError> {
        let undone = if terms.also_removed { self.node.records.store().scan(removals::PREFIX) } else { Vec::new() };
        let mut report = Report {
            removal_versions: undone.into_iter().map(|record| record.version).collect(),
            settings: settings::plan(&self.node.records, self.settings.as_deref(), contents.settings.as_ref()),
            missing_keys: self.missing_keys(contents.key_ids()),
            others: take(&mut contents.others),
            ..Report::default()
        };

        let target = self.target(terms).await?;
        self.restore_people(&target, &mut contents, terms, &mut report).await?;
        if let Some(record) = &contents.certificate {
            report.certificate = self.certificate.restore(record, terms.dry_run).await?;
        }
        report.changes = history::restore(&self.node, &contents.changes, terms.dry_run).await?;
        if report.settings.config.as_ref().unwrap_or(&self.config).has_webhooks() {
            let (saved, now_ms) = (&contents.webhooks.records, self.node.clock.now().0);
            let restoring = webhooks::restore(&target.records, saved, contents.mark.as_ref(), now_ms);
            report.webhooks = restoring.await.map_err(interrupted)?;
            report.webhooks.skipped.append(&mut contents.webhooks.tally.skipped);
        }
        if !terms.dry_run {
            report.sessions = sessions::restore(&self.node, contents.dialogs, contents.mark).await?;
            // Last, because a new gateway replaces this one then.
            report.settings.store(&target.records).await?;
        }
        Ok(report)
    }

    async fn target(&self, terms: RestoreTerms) -> Result<Target, ApiError> {
        let (records, list) = (&self.node.records, &self.users.list);
        if !terms.dry_run {
            return Ok(Target { records: records.clone(), list: list.clone(), accounts: self.accounts.clone() });
        }
        let copy = records.copy_of_site().await.map_err(ApiError::failed)?;
        Ok(Target {
            list: list.on_copy(copy.clone()),
            accounts: Arc::new(SiteAccounts::new(copy.clone())),
            records: copy,
        })
    }

    /// Restores the people, and all that belongs to them or depends on removals.
    async fn restore_people(
        &self,
        target: &Target,
        contents: &mut Contents,
        terms: RestoreTerms,
        report: &mut Report,
    ) -> Result<(), ApiError> {
        let Target { records, list, .. } = target;
        let saved_removals = Arc::new(Removals::from_records(&contents.removals).map_err(unreadable)?);
        let is_revoked = {
            let removals =
                Arc::new(Removals::from_records(&records.store().scan(removals::PREFIX)).map_err(unreadable)?);
            let saved = saved_removals.clone();
            move |right: &str| removals.has_since(&saved, right)
        };
        let is_removed = {
            let is_revoked = is_revoked.clone();
            move |right: &str| !terms.also_removed && is_revoked(right)
        };

        let book = match Parts::read(&contents.accounts) {
            Ok(parts) => parts.joined(),
            Err(error) => {
                report.others.skip(Skip::Unreadable, &error.key);
                AccountBook::default()
            }
        };
        let returning = {
            let (list, saved, is_removed) = (list.clone(), contents.users.clone(), is_removed.clone());
            run_blocking(move || list.returning(&saved, is_removed)).await.map_err(interrupted)?
        };
        let registry = PersonRegistry(records.clone());
        let named = contents.choices.iter().map(|one| Address::of(one.key.trim_start_matches(user_profile::PREFIX)));
        let now_ms = self.node.clock.now().0;
        let people = SavedPeople::new(registry.clone(), &contents.people, named, returning, terms.also_removed, now_ms)
            .without_forgotten(&is_revoked);
        // Calls are kept as the restored settings allow, and not as those of a new site do.
        let feed =
            CallFeed::new(records.clone(), self.node.clock, report.settings.config.as_ref().unwrap_or(&self.config));

        // Also after an interruption, because the questions and closed pages of an old backup wait for it.
        let _migrate = (!terms.dry_run).then(|| {
            DropGuard::new(&self.people, |people| {
                people.migration.request();
                people.request_review();
            })
        });
        records.add_removals(&saved_removals).await.map_err(interrupted)?;
        people.restore().await.map_err(interrupted)?;
        people::restore_questions(list, &registry, &contents.conflicts).await.map_err(interrupted)?;
        report.accounts = accounts::restore(&target.accounts, &book, &people, &is_removed).await?;
        // Before the people's records, whose older missed calls would be converted a second time.
        report.call_backs =
            call_backs::restore(records, &feed, take(&mut contents.call_backs), &people).await.map_err(interrupted)?;
        // Before the users: a client that signs in as soon as its user is back must find the chosen phone.
        let (choices, with_calls) =
            choices::restore(records, take(&mut contents.choices), &people, &is_revoked).await.map_err(interrupted)?;
        report.choices = choices;
        if !terms.dry_run {
            report.call_backs.restored += self.people.restore_missed_calls(with_calls).await.map_err(interrupted)?;
        }
        report.tokens =
            choices::restore_tokens(records, take(&mut contents.tokens), &is_revoked).await.map_err(interrupted)?;
        report.contacts = self.users.restore_contacts(list, take(&mut contents.contacts), is_removed.clone()).await?;
        report.users = list.restore(take(&mut contents.users), is_removed).await.map_err(interrupted)?;
        if !terms.dry_run {
            list.rebuild().await;
            self.users.use_list();
        }

        // After the users, who need not wait for them.
        let saved_calls = take(&mut contents.calls.records);
        report.calls = feed.restore_calls(saved_calls, &|call| people.admit(call)).await.map_err(interrupted)?;
        report.calls.skipped.append(&mut contents.calls.tally.skipped);
        Ok(())
    }
}
