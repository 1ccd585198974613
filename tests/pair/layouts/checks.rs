//! The actions of users in every layout, and the checks afterwards.

use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_lab::client::{Phase, RccUser, Unanswered, Violation};

use super::calling::Calling;
use crate::support::pair::{PATIENCE, Pair};
use crate::support::retry::{insist, sign_in};
use crate::support::wait::{WAIT, accept_if};

/// The gateway's tag and the monitor of each user. They must never change.
type Identity = (Option<String>, Option<String>);

pub struct Users {
    all: Vec<RccUser>,
    were: Vec<Identity>,
}

impl Users {
    pub async fn sign_in(all: Vec<RccUser>) -> Self {
        join_all(all.iter().map(sign_in)).await;
        let were = all.iter().map(|user| (user.remote_tag(), user.xref())).collect();
        Self { all, were }
    }

    pub async fn sign_in_again(self) -> Self {
        Self::sign_in(self.all).await
    }

    /// Each user refreshes its dialog until it gets 481.
    pub async fn lose_their_dialogs(self) -> Self {
        let is_lost = async |user: &RccUser| {
            // It has got BYE.
            if !user.is_signed_in() {
                return Ok(());
            }
            // A request gets no response if the proxy cuts its connection just then. Each such attempt takes 8 s.
            let refreshed = tokio::time::timeout(Duration::from_secs(8), user.refresh()).await;
            accept_if(refreshed, |refreshed| matches!(refreshed, Ok(Err(Unanswered::Sip { status: 481, .. }))))
                .map(drop)
        };
        let wait = WAIT.every_ms(100).at_most_s(120);
        join_all(self.all.iter().map(|user| wait.until_async("the user gets 481", async || is_lost(user).await))).await;
        self
    }

    /// Each user refreshes its dialog until the pair has a leader again.
    ///
    /// Kamailio tries the killed node and the other one in turn, six times without a pause. If the election takes longer,
    /// the client gets 503 or 504, depending on which node was tried last. Neither ends the dialog.
    pub async fn outlast_the_election(&self) {
        let is_served = async |user: &RccUser| match user.refresh().await {
            Err(why) if why.is_for_now() || matches!(why, Unanswered::Sip { status: 504, .. }) => Err(why),
            refreshed => Ok(refreshed.unwrap_or_else(|why| panic!("{}: {why}", user.name()))),
        };
        let wait = WAIT.every_ms(100).at_most_s(60);
        join_all(self.all.iter().map(|user| wait.until_async("the user is served", async || is_served(user).await)))
            .await;
    }

    pub async fn continue_their_dialogs(&self) {
        join_all(self.all.iter().map(|user| insist(user, async || user.refresh().await))).await;
        let are: Vec<Identity> = self.all.iter().map(|user| (user.remote_tag(), user.xref())).collect();
        assert_eq!(are, self.were);
    }

    /// The first `users` users talk to each other in pairs.
    pub async fn talk(&self, users: usize) {
        for two in self.all[..users].chunks(2) {
            talk(&two[0], &two[1]).await;
        }
    }

    /// Checks that every user's dialog still works and is the same, and that every view matches the PBX.
    pub async fn all_go_on(&self, pair: &Pair) {
        join_all(self.all.iter().map(|user| insist(user, async || user.refresh().await))).await;
        for (user, was) in self.all.iter().zip(&self.were) {
            assert_eq!((user.remote_tag(), user.xref()), *was, "{}", user.name());
            let grave: Vec<_> = user
                .violations()
                .into_iter()
                .filter(|one| !(one.is_explained_by_takeover() || is_proxied(one)))
                .collect();
            assert_eq!(grave, [], "{}", user.name());
        }
        pair.phones.views_are_true(&self.all).await;
    }

    /// A talking user puts its call on hold and retrieves it.
    pub async fn hold_and_retrieve(&self, user: usize) {
        let user = &self.all[user];
        let call = user.view().calls().first().map(|call| call.id.clone()).expect("a call");
        assert!(insist(user, async || user.hold(&call).await).await.is_done());
        assert!(insist(user, async || user.retrieve(&call).await).await.is_done());
    }

    pub fn at(&self, user: usize) -> &RccUser {
        &self.all[user]
    }

    /// Users from `first` on place one call after the other.
    pub fn keep_calling(&self, first: usize) -> Calling {
        Calling::begin(&self.all[first..])
    }
}

/// A proxy adds its own Record-Route. This is no fault of the gateway.
fn is_proxied(violation: &Violation) -> bool {
    matches!(violation, Violation::RecordRouteNotCopied { .. })
}

/// One user calls, the other answers.
async fn talk(caller: &RccUser, callee: &RccUser) {
    let placed = insist(caller, async || caller.make_call(&callee.line()).await).await;
    assert!(placed.is_done(), "{:?}", placed.refusal());
    let call = placed.call().unwrap().call.clone();
    let theirs = callee.until(PATIENCE, |view| view.in_phase(Phase::Alerting)).await.expect("it rings");
    assert!(insist(callee, async || callee.answer(&theirs).await).await.is_done());
    for (user, id) in [(caller, &call), (callee, &theirs)] {
        user.until(PATIENCE, |view| (view.phase(id)? == Phase::Talking).then_some(())).await.expect("they talk");
    }
}
