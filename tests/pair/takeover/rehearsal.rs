//! Rehearsals of a pair without an address. The case `standby` of `tests/trunk` has one with the real keepalived.

use lyncpin::client::RccUser;
use lyncpin::lab::pbx::Request;
use serde_json::Value;

use super::talk;
use crate::support::http::ask;
use crate::support::pair::{Pair, device, run};
use crate::support::retry::{insist, sign_in};
use crate::support::voters::{FIRST, Phones};
use crate::support::wait::{WAIT, accept_if};

const PATH: &str = "/api/v1/rehearsal";
const PROMISE: &str = "survives the loss";

async fn until_verdict(pair: &Pair, id: u32, is_wanted: impl Fn(&str) -> bool) {
    pair.until_ctl(id, &["check"], |verdict| is_wanted(&verdict.to_string())).await;
}

async fn until_ended(pair: &Pair, id: u32) -> Value {
    let view = async || ask(pair.admin_address(id), "", "GET", PATH, Value::Null).await.1;
    WAIT.every_ms(100)
        .until_async("it ends", async || accept_if(view().await, |view| view["is_running"] == false))
        .await
}

/// Repeats it while it is refused.
async fn rehearse(pair: &Pair, id: u32) -> Value {
    pair.until_ctl(id, &["rehearse"], |output| !output.to_string().contains("a rehearsal needs")).await
}

/// The simulated front end accepts no connections, so a moved session needs a request before it can send events.
async fn refresh(users: &[RccUser]) {
    for user in users {
        insist(user, async || user.refresh().await).await;
    }
}

async fn until_node_1_has(pair: &Pair, sessions: u64) {
    pair.until_status(1, |status| status["node"]["service"]["sessions"] == sessions).await;
}

#[test]
fn a_call_continues_through_a_rehearsal_whose_result_outlasts_its_node() {
    run(async {
        let mut pair = Pair::start(2).await;
        let users = pair.users(2, 1).await;
        for user in &users {
            sign_in(user).await;
        }
        talk(&users[0], &users[1]).await;
        pair.order(2, "switchover").await;
        let passed = rehearse(&pair, 2).await;
        assert!(passed["passed_at_ms"].is_u64() && passed["failure"].is_null(), "{passed}");
        assert_eq!(pair.count_logged(1, "sessions handed over"), 1);
        until_node_1_has(&pair, 2).await;
        assert_eq!(until_ended(&pair, 1).await, passed);

        // The node that conducts the next one is lost meanwhile.
        let begin = async || ask(pair.admin_address(1), "", "POST", PATH, Value::Null).await.0 == 200;
        WAIT.every_ms(100).until_async("it begins", begin).await;
        pair.kill(1);
        pair.until_it_serves(2).await;
        // The other node may learn of that rehearsal only now.
        let refusal = pair.until_ctl(2, &["rehearse"], |output| !output.to_string().contains("in progress")).await;
        assert!(refusal.to_string().contains("node1 does not answer"), "{refusal}");
        pair.restart(1).await;
        until_verdict(&pair, 1, |verdict| verdict.contains(PROMISE)).await;
        assert!(until_ended(&pair, 1).await["passed_at_ms"].is_u64());
        refresh(&users).await;
        pair.ask_pbx(Request::Hangup { device: device(0), call: None }).await;
        pair.views_are_true(&users).await;
    });
}

#[test]
fn users_return_from_a_standby_that_lacks_their_phone_and_the_verdict_names_the_cause() {
    run(async {
        let (whole, partial) = (Phones::start(2).await, Phones::start(1).await);
        let links = |id| if id == 1 { whole.links() } else { partial.links() };
        let mut pair = Pair::start_with("wan", 2, false, Some((&links, &|number| number.to_string()))).await;
        let users = pair.users(2, 1).await;
        pair.order(2, "drain").await;
        for user in &users {
            sign_in(user).await;
        }
        pair.order(2, "undrain").await;
        let failure = rehearse(&pair, 1).await["error"].to_string();
        assert!(failure.contains("node2 failed the rehearsal") && failure.contains(&device(1)), "{failure}");
        until_node_1_has(&pair, 2).await;
        refresh(&users).await;
        whole.ask(Request::Ring { device: device(1), from: None }).await;
        whole.views_are_true(&users).await;
        let is_named = |verdict: &str| verdict.contains("node2: it failed the last rehearsal");
        until_verdict(&pair, 3, |verdict| is_named(verdict) && !verdict.contains(PROMISE)).await;

        partial.ask(Request::AddDevices { first: (FIRST + 1).to_string(), count: 1 }).await;
        assert!(rehearse(&pair, 1).await["passed_at_ms"].is_u64());
        until_verdict(&pair, 3, |verdict| verdict.contains(PROMISE)).await;
    });
}
