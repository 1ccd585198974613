//! The Lync users of a pair: they sign in, call each other, and must keep their dialogs through every fault.

use futures_util::future::join_all;
use lyncpin::client::{CallView, Phase, RccUser};
use lyncpin::lab::workload;

use super::pair::{PATIENCE, Pair};
use super::retry::sign_in;

/// One user calls, the other answers. Returns the call's id on either side.
pub async fn talk(caller: &RccUser, callee: &RccUser) -> (String, String) {
    workload::talk(caller, callee, PATIENCE).await.unwrap_or_else(|why| panic!("{}: {why}", caller.name()))
}

/// Waits until the user's client shows the call in this phase; `None`: not at all.
pub async fn sees(user: &RccUser, call: &str, phase: Option<Phase>) {
    let is_so = |view: &CallView| (view.phase(call) == phase).then_some(());
    let seen = user.until(PATIENCE, is_so).await;
    assert!(seen.is_some(), "{} sees {call} {:?}, not {phase:?}", user.name(), user.with_view(|view| view.phase(call)));
}

pub async fn all_sign_in(users: &[RccUser]) {
    join_all(users.iter().map(sign_in)).await;
}

/// Checks that every user's dialog still works and is the same.
pub async fn all_go_on(pair: &Pair, users: &[RccUser], were: &[(Option<String>, Option<String>)]) {
    for refreshed in join_all(users.iter().map(RccUser::refresh)).await {
        refreshed.expect("the dialog answers");
    }
    have_their_dialogs(users, were);
    pair.views_are_true(users).await;
}

/// Checks that no user has signed in again, or has received a wrong sequence of events.
pub fn have_their_dialogs(users: &[RccUser], were: &[(Option<String>, Option<String>)]) {
    for (user, was) in users.iter().zip(were) {
        assert_eq!((user.remote_tag(), user.xref()), *was, "{}", user.name());
        let grave: Vec<_> = user.violations().into_iter().filter(|one| !one.is_explained_by_takeover()).collect();
        assert_eq!(grave, [], "{}", user.name());
    }
}

pub fn identities(users: &[RccUser]) -> Vec<(Option<String>, Option<String>)> {
    users.iter().map(|user| (user.remote_tag(), user.xref())).collect()
}

pub async fn served_by(pair: &Pair, asked: u32) -> Vec<String> {
    let (_, found) = pair.ctl(asked, &["sessions"]).await;
    let sessions = found["sessions"].as_array().expect("sessions").clone();
    sessions.iter().map(|session| session["node"].as_str().expect("a node").to_owned()).collect()
}

pub async fn is_ready_for_switchover(pair: &Pair) {
    pair.until_status(1, |status| status["cluster"]["ready_for_switchover"]["is_so"] == true).await;
}
