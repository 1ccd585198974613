//! A drain moves all users to the other node.

use futures_util::future::join_all;
use lyncpin_lab::client::RccUser;

use crate::support::pair::{Pair, run};
use crate::support::users::{all_go_on, identities, is_ready_for_switchover, served_by};

#[test]
fn a_drained_node_accepts_no_sign_in_until_it_is_undrained() {
    run(async {
        let mut pair = Pair::start(8).await;
        let users = pair.users(8, 2).await;
        is_ready_for_switchover(&pair).await;
        let (is_done, reply) = pair.ctl(1, &["drain"]).await;
        assert!(is_done, "{reply:#}");
        for signed_in in join_all(users.iter().map(RccUser::sign_in)).await {
            signed_in.expect("the user signs in at the first attempt");
        }
        assert_eq!(served_by(&pair, 1).await, vec!["node2"; 8]);
        let (is_done, reply) = pair.ctl(2, &["drain"]).await;
        assert!(!is_done && reply["error"].as_str().is_some_and(|why| why.contains("draining")), "{reply:#}");
        assert!(pair.ctl(1, &["undrain"]).await.0);
        let (is_done, reply) = pair.ctl(2, &["drain"]).await;
        assert!(is_done && reply["moved"] == 8, "{reply:#}");
        assert_eq!(served_by(&pair, 2).await, vec!["node1"; 8]);
        all_go_on(&pair, &users, &identities(&users)).await;
        pair.stop();
    });
}
