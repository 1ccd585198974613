//! Rehearsals of a pair without an address. The cases `standby` and `sites` of `tests/trunk` have the real keepalived.

use std::net::SocketAddr;

use lyncpin_lab::client::{FrontEnd, FrontEndOptions, RccUser};
use lyncpin_lab::pbx::Request;
use lyncpin_lab::process::free_address;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use super::talk;
use crate::support::http::send_request;
use crate::support::pair::{Beside, Pair, account, device, run};
use crate::support::retry::{insist, sign_in};
use crate::support::voters::{FIRST, Phones};
use crate::support::wait::{WAIT, accept_if};

const PATH: &str = "/api/v1/rehearsal";
const PROMISE: &str = "the loss of any one machine";

async fn until_health(pair: &Pair, id: u32, is_wanted: impl Fn(&str) -> bool) {
    pair.until_ctl(id, &["check"], |health| is_wanted(&health.to_string())).await;
}

async fn until_ended(pair: &Pair, id: u32) -> Value {
    let view = async || send_request(pair.admin_address(id), "", "GET", PATH, Value::Null).await.1;
    WAIT.every_ms(100)
        .until_async("it ends", async || accept_if(view().await, |view| view["is_running"] == false))
        .await
}

/// Repeats it while it is refused.
async fn rehearse(pair: &Pair, id: u32) -> Value {
    pair.until_ctl(id, &["rehearse"], |output| !output.to_string().contains("a failover test needs")).await
}

/// Two users of a front end, whose route names the returned address. It does not listen there yet.
async fn behind_a_firewall(pair: &mut Pair) -> (Vec<RccUser>, FrontEnd, SocketAddr) {
    let address = free_address().unwrap();
    let record_route = [format!("<sip:{address};transport=tcp;lr>")].into();
    let options = FrontEndOptions { record_route, repeats_on_flow_loss: true, ..FrontEndOptions::front_end("fe01") };
    let front_end = pair.add_front_end(options).await;
    (Vec::from([0, 1].map(|n| front_end.user(account(n)))), front_end, address)
}

async fn reachable_users(pair: &mut Pair) -> Vec<RccUser> {
    let (users, front_end, address) = behind_a_firewall(pair).await;
    front_end.listen(TcpListener::bind(address).await.unwrap());
    users
}

async fn until_node_1_has(pair: &Pair, sessions: u64) {
    pair.until_status(1, |status| status["node"]["service"]["sessions"] == sessions).await;
}

#[test]
fn a_call_continues_through_a_rehearsal_whose_result_outlasts_its_node() {
    run(async {
        let mut pair = Pair::start(2).await;
        let users = reachable_users(&mut pair).await;
        for user in &users {
            sign_in(user).await;
        }
        talk(&users[0], &users[1]).await;
        pair.execute(2, "switchover").await;
        let passed = rehearse(&pair, 2).await;
        assert!(passed["passed_at_ms"].is_u64() && passed["failure"].is_null(), "{passed}");
        assert_eq!(pair.count_logged(1, "sessions handed over"), 1);
        until_node_1_has(&pair, 2).await;
        assert_eq!(until_ended(&pair, 1).await, passed);

        // The node that conducts the next one is lost meanwhile.
        let begin = async || send_request(pair.admin_address(1), "", "POST", PATH, Value::Null).await.0 == 200;
        WAIT.every_ms(100).until_async("it begins", begin).await;
        pair.kill(1);
        pair.until_it_serves(2).await;
        // The other node may learn of that failover test only now.
        let refusal = pair.until_ctl(2, &["rehearse"], |output| !output.to_string().contains("in progress")).await;
        assert!(refusal.to_string().contains("node1 does not answer"), "{refusal}");
        pair.restart(1).await;
        until_health(&pair, 1, |health| health.contains(PROMISE)).await;
        assert!(until_ended(&pair, 1).await["passed_at_ms"].is_u64());
        pair.pbx_request(Request::Hangup { device: device(0), call: None }).await;
        pair.views_are_true(&users).await;
    });
}

#[test]
fn users_return_from_a_standby_that_lacks_their_phone_and_the_verdict_names_the_cause() {
    run(async {
        let (whole, partial) = (Phones::start(2).await, Phones::start(1).await);
        let links = |id| if id == 1 { whole.links() } else { partial.links() };
        let mut pair = Pair::start_with("wan", 2, false, Some((&links, &|number| number.to_string()))).await;
        let users = reachable_users(&mut pair).await;
        pair.execute(2, "drain").await;
        for user in &users {
            sign_in(user).await;
        }
        pair.execute(2, "undrain").await;
        let failure = rehearse(&pair, 1).await["error"].to_string();
        assert!(failure.contains("node2 failed the failover test") && failure.contains(&device(1)), "{failure}");
        until_node_1_has(&pair, 2).await;
        whole.request(Request::Ring { device: device(1), from: None }).await;
        whole.views_are_true(&users).await;
        let is_named = |health: &str| health.contains("node2: it failed the last failover test");
        until_health(&pair, 3, |health| is_named(health) && !health.contains(PROMISE)).await;

        partial.request(Request::AddDevices { first: (FIRST + 1).to_string(), count: 1 }).await;
        assert!(rehearse(&pair, 1).await["passed_at_ms"].is_u64());
        until_health(&pair, 3, |health| health.contains(PROMISE)).await;
    });
}

/// All sessions and their connection are at node 1.
async fn sign_in_at_node_1(pair: &Pair, users: &[RccUser], front_end: &FrontEnd) {
    pair.leave(2);
    WAIT.until("one connection is left", || front_end.flows().len() == 1).await;
    for user in users {
        sign_in(user).await;
    }
    pair.execute(2, "switchover").await;
    until_node_1_has(pair, 2).await;
}

#[test]
fn a_rehearsal_moves_no_user_until_the_nodes_reach_the_front_end_and_then_needs_its_answer() {
    run(async {
        let mut pair =
            Pair::start_beside("wan", 2, false, None, Beside { keepalive_s: 600, ..Beside::default() }).await;
        let (users, front_end, address) = behind_a_firewall(&mut pair).await;
        sign_in_at_node_1(&pair, &users, &front_end).await;
        until_health(&pair, 3, |health| health.contains("failover is untested") && health.contains("All is well"))
            .await;
        let failure = rehearse(&pair, 1).await["error"].to_string();
        assert!(
            failure.contains(&format!("node2 failed the failover test: it cannot connect to the front end {address}")),
            "{failure}"
        );
        assert_eq!(pair.count_logged(1, "sessions handed over"), 0);

        // Moved sessions keep the front end's own connection, in both directions.
        for (from, phone) in [(1, 0), (2, 1)] {
            pair.execute(from, "switchover").await;
            pair.pbx_request(Request::Ring { device: device(phone), from: None }).await;
            pair.views_are_true(&users).await;
        }

        front_end.listen(TcpListener::bind(address).await.unwrap());
        let passed = rehearse(&pair, 1).await;
        assert_eq!(passed["untested"], json!(["requests from Lync at node2"]));
        let (untested, proven) = ("untested for requests from Lync at node2:", "It is proven for connections to Lync.");
        until_health(&pair, 3, |health| health.contains(untested) && health.contains(proven)).await;

        users[0].use_flow(front_end.connect(pair.sip[&2]).await.unwrap());
        insist(&users[0], async || users[0].refresh().await).await;
        until_health(&pair, 3, |health| health.contains("The pair survives")).await;
    });
}

#[test]
fn undelivered_events_are_a_problem_and_a_takeover_proves_only_the_way_that_clients_took() {
    run(async {
        let mut pair = Pair::start(2).await;
        let (users, front_end, address) = behind_a_firewall(&mut pair).await;
        sign_in_at_node_1(&pair, &users, &front_end).await;
        until_health(&pair, 3, |health| health.contains("untested for requests from Lync at node2")).await;
        pair.kill(1);
        pair.pbx_request(Request::Ring { device: device(0), from: None }).await;
        let problem = format!("front end 127.0.0.1 at port {}, so the events of 1 session wait", address.port());
        until_health(&pair, 3, |health| health.contains(&problem)).await;
        front_end.connect(pair.sip[&2]).await.unwrap();
        insist(&users[0], async || users[0].refresh().await).await;
        pair.restart(1).await;
        let (untested, proven) = ("untested for connections to Lync:", "It is proven for requests from Lync.");
        until_health(&pair, 3, |health| health.contains(untested) && health.contains(proven)).await;
    });
}
