//! Reads Active Directory once, with settings that are not stored yet.

use std::sync::Arc;

use lyncpin_admin::{NotDone, Trouble};
use lyncpin_node::actor::worker_threads::block_on;
use lyncpin_proto::config::Config;
use lyncpin_proto::config::site::Merged;
use lyncpin_users::active_directory::poll::active_directory;
use lyncpin_users::files::dial_plan;
use tokio::sync::{Semaphore, oneshot};

use super::error::SettingsFailure;
use super::view::DirectoryTestView;

/// One at a time, on a thread of its own: each holds all users in memory.
pub(super) async fn run(merged: Arc<Merged>) -> Result<DirectoryTestView, NotDone> {
    static RUNNING: Semaphore = Semaphore::const_new(1);
    let failed = |error| NotDone::failed(SettingsFailure::TestNotRun(error));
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
    let groups = match surveyed {
        Ok(survey) => survey.groups,
        Err(error) => return failed(Trouble::new(error.to_string(), error.remedy())),
    };
    let administrators = groups.iter().find(|group| group.key == "administrator_group").and_then(|group| group.members);
    let of_group = groups.iter().find_map(|group| group.fault.as_ref());
    let of_group = of_group.map(|fault| Trouble::new(fault.to_string(), fault.remedy()));
    DirectoryTestView {
        users: directory.users().filter(|user| user.appearance.licensed).count(),
        left_out: directory.left_out().count(),
        administrators: administrators.unwrap_or(0),
        trouble: of_group.or(directory.gaps().first().map(|gap| Trouble::new(gap.to_string(), gap.remedy()))),
    }
}
