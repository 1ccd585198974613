//! A node whose users come from Active Directory.

use std::path::Path;
use std::sync::Arc;

use lyncpin::gateway::{self, Gateway, Options};
use lyncpin_config::{LastGood, Lines, check};
use lyncpin_core::people::user_list::Source;
use lyncpin_people::active_directory::LeftOutAccounts;
use lyncpin_people::files::{Appearance, UsersFileWatch};
use lyncpin_people::user_list::view::UserSourceView;

use super::administrator::Administrator;
use super::lab::{Lab, WAIT_FOR_DOMAIN};
use super::reading::users_count;
use crate::support::gateway::users_of;
use crate::support::users::FRONT_ENDS;

/// Starts a node that keeps its records in this folder.
pub async fn start(folder: &Path, active_directory: &str) -> Gateway {
    let text = format!(
        "[node]\ndata_dir = {folder:?}\n[sip]\nlisten = [\"tcp://127.0.0.1:0\"]\n{FRONT_ENDS}\
         [[cti]]\nname = \"cm1\"\naddress = \"csta://127.0.0.1:1\"\n\
         [[user]]\nsip = \"sip:alice@contoso.test\"\nline = \"tel:5101\"\ndevice = \"5101\"\n{active_directory}"
    );
    let config = check(&text).unwrap();
    let (directory, _) = UsersFileWatch::begin(&config, &Lines::default(), LastGood::of(&config)).unwrap();
    Gateway::start(config, Arc::new(directory), Options::default()).await.unwrap()
}

/// The entry that a sign-in of this user finds.
fn entry(gateway: &Gateway, number: usize) -> Option<Appearance> {
    let directory = gateway.node().session_config.load().user_index.clone();
    directory.appearance(&format!("sip:user{number}@contoso.test"), None).ok()
}

fn source(gateway: &Gateway) -> UserSourceView {
    let sources = users_of(gateway).sources();
    sources.into_iter().find(|source| source.source == Source::ActiveDirectory).unwrap()
}

#[test]
#[ignore = "needs Samba and root"]
fn users_of_active_directory_sign_in_and_stay_while_it_is_down() {
    let mut lab = Lab::start();
    let folder = tempfile::tempdir().unwrap();
    gateway::block_on(async {
        let mut administrator = Administrator::of(&lab).await;
        let gateway = start(folder.path(), &lab.settings("poll_s = 1")).await;
        WAIT_FOR_DOMAIN.until("a user of the domain", || entry(&gateway, 1).is_some()).await;
        let is_reported = |reason: &LeftOutAccounts| {
            reason.why == "there is no Line URI" && reason.named.iter().any(|user| user == "sip:user3@contoso.test")
        };
        WAIT_FOR_DOMAIN.until("why an account is no user", || source(&gateway).left_out.iter().any(is_reported)).await;
        administrator.set(1, "msRTCSIP-Line", "tel:+493023125777;ext=777").await;
        WAIT_FOR_DOMAIN.until("the new line", || entry(&gateway, 1).is_some_and(|user| user.device == "777")).await;
        lab.run_command("stop");
        WAIT_FOR_DOMAIN.until("the trouble", || source(&gateway).problem.is_some()).await;
        assert_eq!(source(&gateway).users, users_count());
        assert!(source(&gateway).remedy.is_some() && entry(&gateway, 1).is_some());
        lab.run_command("start");
        WAIT_FOR_DOMAIN.until("the end of the trouble", || source(&gateway).problem.is_none()).await;
        gateway.stop().await;

        let without = start(folder.path(), "").await;
        WAIT_FOR_DOMAIN.until("the missing section", || source(&without).problem.is_some()).await;
        assert!(entry(&without, 1).is_some(), "perhaps the section was lost by mistake");
        without.stop().await;

        let removed = start(folder.path(), "[active_directory]\nservers = []").await;
        // Users, their source and the directory in use change one after the other.
        let is_removed = || {
            let source = source(&removed);
            entry(&removed, 1).is_none() && (source.users, source.problem) == (0, None)
        };
        WAIT_FOR_DOMAIN.until("the users are removed", is_removed).await;
        removed.stop().await;
    });
}
