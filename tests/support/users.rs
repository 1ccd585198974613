//! Lync users: they sign in, call each other, and must keep their dialogs through every fault of a pair.

use std::net::SocketAddr;

use futures_util::future::join_all;
use lyncpin_lab::client::{CallView, FrontEnd, FrontEndOptions, Phase, RccUser, UserOptions};
use lyncpin_lab::workload;

use super::pair::{PATIENCE, Pair};
use super::retry::sign_in;

/// The line of `[sip]` that lets the front ends of a test connect.
pub const FRONT_ENDS: &str = "trusted_peers = [\"127.0.0.1\"]\n";

/// These lines of `[sip]`, after [`FRONT_ENDS`] unless they list the front ends themselves.
pub fn with_front_ends(sip: &str) -> String {
    if sip.contains("trusted_peers") { sip.to_owned() } else { format!("{FRONT_ENDS}{sip}") }
}

/// Alice, Bob and six more, on the phones from 5101.
pub fn named_user(n: usize) -> UserOptions {
    const NAMES: [&str; 8] = ["alice", "bob", "carol", "dave", "erin", "frank", "grace", "heidi"];
    let line = format!("tel:+1425555{:04};ext={}", 101 + n, 5101 + n);
    UserOptions::new(format!("sip:{}@contoso.com", NAMES[n]), line, "sip:rccgw@localhost")
}

/// The `[[user]]` tables of the first users of [`named_user`].
pub fn named_users(count: usize) -> String {
    let table = |n| {
        let UserOptions { user, line, .. } = named_user(n);
        format!("[[user]]\nsip = \"{user}\"\nline = \"{line}\"\ndevice = \"{}\"\n", 5101 + n)
    };
    (0..count).map(table).collect()
}

/// A front end with one TCP connection.
pub async fn front_end(gateway: SocketAddr) -> FrontEnd {
    let front_end = FrontEnd::new(FrontEndOptions::front_end("fe01.contoso.com"));
    front_end.connect(gateway).await.expect("the gateway listens");
    front_end
}

/// The extension of a line, or else its number.
pub fn number_in(device: &str) -> String {
    match device.split_once(";ext=") {
        Some((_, extension)) => extension.to_owned(),
        None => device.trim_start_matches("tel:").split(';').next().unwrap_or_default().to_owned(),
    }
}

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
