//! A node that serves alone gets traffic only if no node has a quorum, and never together with the other one.

use super::scenario::{Proxy, sign_in};
use crate::support::pair::{self, Pair};
use crate::support::programs::require;
use crate::support::wait::until;

pub fn a_node_that_is_alone_is_the_last_resort<P: Proxy>() {
    require(P::PROGRAM);
    pair::run(async {
        let lab = P::lab();
        let pair = Pair::start_beside("wan", 4, true, None, P::nodes(&lab)).await;
        let proxy = P::start(&pair, lab).await;
        let front_ends = proxy.proxied_front_ends().await;
        let sessions = |id| pair.metric(id, "lyncpin_sessions ");
        let users = sign_in(4, &front_ends).await;

        // The other two have a quorum.
        pair.cables().cut(2);
        pair.until_alone(2).await;
        let users = users.sign_in_again().await;
        assert_eq!(sessions(2), 0.0);

        // Node 2 is the last one.
        [1, 3].into_iter().for_each(|id| pair.kill(id));
        let users = users.lose_their_dialogs().await.sign_in_again().await;
        assert_eq!(sessions(2), 4.0);

        // Both are alone.
        pair.spawn(1);
        pair.until_alone(1).await;
        let users = users.lose_their_dialogs().await.sign_in_again().await;
        assert_eq!(sessions(1), 4.0);

        pair.spawn(3);
        pair.heal();
        for id in 1..=2 {
            proxy.until_up(id).await;
        }
        until("each user has one session", || sessions(1) + sessions(2) == 4.0).await;
        users.continue_their_dialogs().await;
    });
}
