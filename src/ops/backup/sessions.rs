//! Restores the sessions of Lync clients and the calls of the trunk, so that they continue as after a takeover.
//!
//! A session is skipped if it is present, if its user has signed in again, if it has ended, or if its user no longer
//! has that phone. Sessions of the phone page count as ended. So do all sessions on a single node.

use std::collections::HashSet;
use std::sync::Arc;

use futures_util::future::join_all;
use lyncpin_core::people::user_profile::Choice;
use lyncpin_core::restore::{Skip, Tally};
use lyncpin_core::session::Session;
use lyncpin_http::ApiError;
use lyncpin_node::actor::failover::takeover::take_over_soon;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::record;
use lyncpin_node::store::{Change, Commit, CommitRefused, Record, Refusal, part_of};

use super::contents::Bounded;
use super::{interrupted, store_mark};

/// Changes in progress at once. They share entries of the log.
const AT_ONCE: usize = 256;

/// Call it when the restored users are in the list. `mark`: that of the backup's store.
pub(super) async fn restore(node: &Arc<Node>, saved: Bounded, mark: Option<Record>) -> Result<Tally, ApiError> {
    let Bounded { records: saved, mut tally, .. } = saved;
    let backup = store_mark::hash_of(&saved);
    // A single node takes no sessions over, not even its own after a restart.
    let have_ended = node.pair.is_none() || store_mark::has_had(&node.records, mark.as_ref(), backup);
    let signed_in = signed_in_since(node, &saved);
    for some in saved.chunks(AT_ONCE) {
        let mut commits = Vec::new();
        for saved in some {
            if saved.key.starts_with(record::PREFIX) {
                let Ok(session) = part_of::<Session, Session>(saved) else {
                    tally.skip(Skip::Unreadable, &saved.key);
                    continue;
                };
                match objection(node, &session, have_ended, &signed_in) {
                    Some(reason) => tally.skip(reason, &session.appearance.sip),
                    None => commits.push((Some(session.appearance.sip.clone()), write_session(node, &session))),
                }
            } else if !have_ended {
                commits.push((None, write_call(node, saved)));
            }
        }
        let outcomes = join_all(commits.into_iter().map(|(user, commit)| async { (user, commit.await) })).await;
        for (user, outcome) in outcomes {
            match (user, outcome) {
                (_, Err(reason @ (CommitRefused::Failed(_) | CommitRefused::Refused(Refusal::Fenced { .. })))) => {
                    take_over_soon(node);
                    return Err(interrupted(reason));
                }
                (None, _) => {}
                (Some(_), Ok(_)) => tally.restored += 1,
                (Some(user), Err(CommitRefused::Refused(Refusal::Claimed { .. }))) => {
                    tally.skip(Skip::PhoneTaken, &user)
                }
                (Some(user), Err(_)) => tally.skip(Skip::Ended, &user),
            }
        }
    }
    // Their users receive call events without a new request.
    take_over_soon(node);
    if !have_ended && !saved.is_empty() {
        store_mark::note_restored(&node.records, backup).await.map_err(interrupted)?;
    }
    Ok(tally)
}

/// The users of the sessions that are here and not in the backup, as the holders of their claims on stations.
fn signed_in_since(node: &Node, saved: &[Record]) -> HashSet<Arc<str>> {
    let saved: HashSet<&str> = saved.iter().map(|record| &*record.key).collect();
    let mut users = HashSet::new();
    for present in node.records.store().scan(record::PREFIX) {
        if !saved.contains(&*present.key) {
            users.extend(present.claims.iter().map(|claim| claim.holder.clone()));
        }
    }
    users
}

fn objection(node: &Node, session: &Session, have_ended: bool, signed_in: &HashSet<Arc<str>>) -> Option<Skip> {
    let user = &session.appearance.sip;
    if node.records.owner_of(&record::key(&session.id)).is_some() {
        return Some(Skip::Present);
    }
    if signed_in.contains(&*user.to_ascii_lowercase()) {
        return Some(Skip::SignedIn);
    }
    // The phone page's session would hold the phone for a person who is no longer signed in.
    if have_ended || session.client_name() == "phone_page" {
        return Some(Skip::Ended);
    }
    if node.session_config.load().user_index.entry_of(user, &Choice::of(&session.appearance)).is_none() {
        return Some(Skip::NoRight);
    }
    None
}

fn write_session(node: &Node, session: &Session) -> Commit {
    node.records.commit(&record::key(&session.id), 0, record::claims(session), session)
}

fn write_call(node: &Node, saved: &Record) -> Commit {
    let Record { key, claims, body, .. } = saved.clone();
    node.records.propose(Change::Put { writer: node.records.incarnation(), key, expected: 0, claims, body })
}
