//! A question waits for the phone system when its node is killed. It is sent again, and the client gets one final
//! response with the present state.

use std::cell::Cell;
use std::rc::Rc;

use lyncpin_lab::client::{Reply, Unanswered};
use lyncpin_lab::pbx::Request;
use lyncpin_protocol::csta::Outcome;
use tokio::task::JoinHandle;

use super::stages::asks;
use crate::support::lines::Line;
use crate::support::pair::{self, PATIENCE, Pair, account, device, until};
use crate::support::retry::sign_in;
use crate::support::wait::until_async;

/// From now on the phone system answers nothing. Events still arrive.
pub async fn fall_silent(pair: &Pair) {
    for link in ["pbx1", "pbx2"] {
        assert!(pair.pbx_request(Request::DropAnswers { link: link.into(), every: 1 }).await.is_ok());
    }
}

/// Waits until the phone system has received GetDoNotDisturb for the phone of the `n`-th user.
pub async fn is_asked(pair: &Pair, n: usize) {
    let is_asked = async || !asks(&pair.history(0).await, "GetDoNotDisturb", &device(n)).is_empty();
    until_async("the question reaches the phone system", is_asked).await;
}

/// The user has "do not disturb" on since the first question, which got no response.
pub async fn is_answered_truly(asking: JoinHandle<Result<Reply, Unanswered>>) {
    let reply = tokio::time::timeout(PATIENCE, asking).await.expect("a response in time").expect("no panic");
    assert_eq!(reply.expect("a response").outcome, Outcome::GetDoNotDisturb { on: true });
}

#[test]
fn a_question_that_is_open_when_its_node_is_killed_gets_one_true_answer() {
    pair::run(async {
        let pair = Pair::start(2).await;
        let mut lines = Vec::new();
        for n in 0..2 {
            let target = Rc::new(Cell::new(1));
            let line = Line::new(&format!("fe{n:02}.contoso.com"), account(n), target.clone());
            line.connect(pair.sip.clone());
            until("it is connected", || !line.front_end.flows().is_empty()).await;
            sign_in(&line.user).await;
            lines.push((line, target));
        }
        // The second user's connection now leads to node 2, which relays to node 1. It survives, so the client does not
        // repeat the request.
        lines[1].1.set(2);
        lines[1].0.leave();
        lines[1].0.user.refresh().await.expect("node 2 relays it");

        fall_silent(&pair).await;
        let mut asking = Vec::new();
        for (n, (line, _)) in lines.iter().enumerate() {
            let (user, seen) = (line.user.clone(), line.seen_count());
            asking.push((seen, tokio::task::spawn_local(async move { user.do_not_disturb().await })));
            is_asked(&pair, n).await;
            assert!(pair.pbx_request(Request::Dnd { device: device(n), on: true }).await.is_ok());
        }
        pair.kill(1);
        assert!(pair.pbx_request(Request::Heal { link: None }).await.is_ok());
        lines[0].1.set(2);
        lines[0].0.leave();

        for ((line, _), (seen, asking)) in lines.iter().zip(asking) {
            is_answered_truly(asking).await;
            // The client's next request has a number that the new owner accepts.
            assert!(line.user.set_do_not_disturb(false).await.expect("a response").is_done());
            let (question, _) = line.asked_since(seen, "INFO").expect("it asked");
            assert_eq!(line.answers_to(&question), 1, "{}", line.user.name());
            let grave = line.user.violations().into_iter().filter(|one| !one.is_explained_by_takeover());
            assert_eq!(grave.collect::<Vec<_>>(), [], "{}", line.user.name());
        }
        pair.stop();
    });
}
