//! Reads Active Directory once, and tries the steps of a sign-in, with settings that are not stored yet.

use std::sync::Arc;

use lyncpin_config::Config;
use lyncpin_config::site::Merged;
use lyncpin_http::{ApiError, Trouble};
use lyncpin_node::actor::worker_threads::block_on;
use lyncpin_people::active_directory::poll::{active_directory, tls};
use lyncpin_people::active_directory::{ActiveDirectory, DomainAccounts, NotRead, Survey};
use lyncpin_people::files::dial_plan;
use tokio::sync::{Semaphore, oneshot};

use super::SettingsFailure;
use super::view::DirectoryTestView;

/// The accounts at which the rights for a sign-in are tried.
const SAMPLE_MAX: usize = 20;

/// One at a time, on a thread of its own: each holds all users in memory.
pub(super) async fn run(merged: Arc<Merged>) -> Result<DirectoryTestView, ApiError> {
    static RUNNING: Semaphore = Semaphore::const_new(1);
    let failed = |error| ApiError::failed(SettingsFailure::TestNotRun(error));
    let permit = RUNNING.acquire().await.map_err(|error| failed(error.into()))?;
    let (reply, receiver) = oneshot::channel();
    let test = move || {
        let _permit = permit;
        // Err: the administrator no longer waits.
        let _ = reply.send(block_on(read(merged.config())));
    };
    std::thread::Builder::new().name("directory-test".into()).spawn(test).map_err(|error| failed(error.into()))?;
    receiver.await.map_err(|error| failed(error.into()))
}

async fn read(config: &Config) -> DirectoryTestView {
    let failed = |trouble| DirectoryTestView { users: 0, left_out: 0, administrators: 0, trouble: Some(trouble) };
    if !config.active_directory.is_used() {
        return failed(Trouble::new("no domain controller is named", "enter one, such as ldaps://dc1.contoso.com"));
    }
    let mut directory = active_directory(config);
    if let Ok(plan) = dial_plan(config) {
        directory.use_dial_plan(Arc::new(plan));
    }
    let surveyed = match directory.poll().await {
        Ok(_) => directory.survey().await,
        Err(error) => Err(error),
    };
    let survey = match surveyed {
        Ok(survey) => survey,
        Err(error) => return failed(not_read(&error)),
    };
    let administrators =
        survey.groups.iter().find(|group| group.key == "administrator_group").and_then(|group| group.members);
    let users = directory.users().filter(|user| user.appearance.licensed).count();
    let trouble = match trouble_of_read(&directory, &survey, users) {
        Some(trouble) => Some(trouble),
        None => try_sign_in(config, &directory, &survey).await.err(),
    };
    DirectoryTestView {
        users,
        left_out: directory.left_out().count(),
        administrators: administrators.unwrap_or(0),
        trouble,
    }
}

fn not_read(error: &NotRead) -> Trouble {
    Trouble::new(error.to_string(), error.remedy())
}

/// A setting that finds nothing, although the domain controller answers.
fn trouble_of_read(directory: &ActiveDirectory, survey: &Survey, users: usize) -> Option<Trouble> {
    if let Some(fault) = survey.groups.iter().find_map(|group| group.fault.as_ref()) {
        return Some(Trouble::new(fault.to_string(), fault.remedy()));
    }
    if let Some(gap) = directory.gaps().first() {
        return Some(Trouble::new(gap.to_string(), gap.remedy()));
    }
    if let Some(group) = survey.groups.iter().find(|group| group.members == Some(0)) {
        return Some(Trouble::new(
            format!("the group {:?} in `{}` has no members", group.name, group.key),
            "add members; if it has some, let the gateway's account read memberOf and primaryGroupID",
        ));
    }
    if users > 0 || !directory.reads_users() {
        return None;
    }
    Some(match (directory.users().count(), directory.left_out().count()) {
        (0, 0) => Trouble::new("no account with a phone was found", "check `base`, `filter` and `line_server`"),
        (0, _) => Trouble::new(
            "all accounts that were found are left out",
            "check `base` and `filter`; after you save, Users shows why each account is left out",
        ),
        _ => Trouble::new("no user has a license", "check `licensed_group` and `licensed_attribute`"),
    })
}

async fn try_sign_in(config: &Config, directory: &ActiveDirectory, survey: &Survey) -> Result<(), Trouble> {
    let accounts = DomainAccounts::new(config.active_directory.clone(), tls(config));
    accounts.reach_all(false).await.map_err(|error| not_read(&error))?;
    let has_sign_ins = config.phone_page.is_on() || survey.groups.iter().any(|group| group.key != "licensed_group");
    if !has_sign_ins {
        return Ok(());
    }

    let no_sign_in = |error: NotRead| Trouble::new(format!("people cannot sign in: {error}"), error.remedy());
    if config.active_directory.password_without_tls && config.sign_on.accepts_passwords() {
        accounts.reach_all(true).await.map_err(no_sign_in)?;
    }
    let ids: Vec<String> = directory.users().take(SAMPLE_MAX).map(|user| user.id.clone()).collect();
    match accounts.hidden_attribute(&ids).await.map_err(no_sign_in)? {
        Some(attribute) => Err(Trouble::new(
            format!("people cannot sign in: their {attribute} cannot be read"),
            "let the gateway's account read it: docs/reference/active-directory.md#hardened-domains",
        )),
        None => Ok(()),
    }
}
