//! `without_quorum = "serve_alone"`: the last node takes users, and the pair is whole again without an operator.

use futures_util::future::join_all;
use lyncpin_lab::client::{FrontEnd, FrontEndOptions, RccUser, Unanswered};
use lyncpin_lab::pbx::Request;
use lyncpin_lab::process::free_address;
use lyncpin_lab::trunk::Phase;
use lyncpin_lab::workload;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use crate::admin::rig::PASSWORD;
use crate::support::http::send_request;
use crate::support::pair::{self, Beside, PATIENCE, Pair, answers, until};
use crate::support::programs::{Program, require, wrong_clock};
use crate::support::retry;
use crate::support::wait::{WAIT, until_async};
use crate::takeover::trunk;

const SERVE_ALONE: &str = "without_quorum = \"serve_alone\"";

pub fn serving_alone() -> Beside {
    Beside { cluster: SERVE_ALONE.into(), ..Beside::default() }
}

async fn sign_in(users: &[RccUser]) -> Vec<Option<String>> {
    for signed_in in join_all(users.iter().map(RccUser::sign_in)).await {
        signed_in.expect("the user signs in");
    }
    users.iter().map(RccUser::remote_tag).collect()
}

/// Repeats a refresh while the node is changing its mode.
async fn refresh(user: &RccUser) -> Result<(), Unanswered> {
    let is_answered = async || match user.refresh().await {
        Err(why) if why.is_for_now() || matches!(why, Unanswered::NotSent | Unanswered::FlowLost) => Err(why),
        answered => Ok(answered.map(drop)),
    };
    WAIT.every_ms(50).until_async("the refresh is answered", is_answered).await
}

async fn all_get_481(users: &[RccUser]) {
    for refreshed in join_all(users.iter().map(refresh)).await {
        assert!(matches!(refreshed, Err(Unanswered::Sip { status: 481, .. })), "{refreshed:?}");
    }
}

/// Waits until both nodes serve, and each user has one session, in the dialog of this tag.
async fn is_whole(pair: &Pair, users: &[RccUser], tags: &[Option<String>]) {
    for id in 1..=2 {
        pair.until_it_serves(id).await;
    }
    let running = || (1..=2).map(|id| pair.metric(id, "lyncpin_sessions ")).sum::<f64>();
    until("each user has one session", || running() == users.len() as f64).await;
    for (user, tag) in users.iter().zip(tags) {
        refresh(user).await.expect("the dialog continues");
        assert_eq!(user.remote_tag(), *tag);
    }
    let (_, stored) = send_request(pair.admin_address(1), "", "GET", "/api/v1/sessions", Value::Null).await;
    assert_eq!(stored["sessions"].as_array().map(Vec::len), Some(users.len()), "{stored}");
    pair.views_are_true(users).await;
}

#[test]
fn the_last_node_serves_alone_and_its_sessions_continue_in_the_pair() {
    pair::run(async {
        let mut pair = Pair::start_beside("wan", 6, false, None, serving_alone()).await;
        let users = pair.users(6, 2).await;
        let mut tags = sign_in(&users).await;
        workload::talk(&users[0], &users[1], PATIENCE).await.unwrap();
        [3, 2].into_iter().for_each(|id| pair.kill(id));
        pair.until_alone(1).await;

        assert!(!answers(pair.sip[&1]).await, "the health check of older balancer files fails");
        assert!(pair.page(1, "/readyz").unwrap().text.ends_with("not ready: serves alone\n"));
        assert_eq!([pair.metric(1, "lyncpin_serves_alone"), pair.metric(1, "lyncpin_ready")], [1.0, 0.0]);
        let status = String::from_utf8(pair.ctl_command(1).arg("status").output().unwrap().stdout).unwrap();
        assert!(status.contains("CRITICAL: node1 serves alone") && status.contains("without a quorum"), "{status}");

        // The last two users are idle. No BYE can reach their front ends, so they keep their replicated dialogs.
        all_get_481(&users[..4]).await;
        tags.splice(..4, sign_in(&users[..4]).await);
        workload::talk(&users[2], &users[3], PATIENCE).await.unwrap();
        pair.views_are_true(&users[..4]).await;

        pair.spawn(3);
        pair.until_it_serves(1).await;
        pair.restart(2).await;
        is_whole(&pair, &users, &tags).await;
        assert_eq!((pair.metric(1, "lyncpin_serves_alone"), pair.starts(1)), (0.0, 1));

        // They are replicated now.
        pair.kill(1);
        for user in &users {
            refresh(user).await.expect("the other node continues the dialog");
        }
        assert_eq!(pair.dialled().await.len(), 2);
    });
}

#[test]
fn an_idle_client_of_two_machines_is_made_to_sign_in_again_and_sees_its_next_call() {
    pair::run(async {
        let pair = Pair::start_beside("wan", 1, false, None, Beside { has_no_witness: true, ..serving_alone() }).await;
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let route = format!("<sip:{};transport=tcp;lr>", listener.local_addr().unwrap());
        let options = FrontEndOptions::front_end("fe01.contoso.com");
        let front_end = FrontEnd::new(FrontEndOptions { record_route: [route].into(), transport: "TCP", ..options });
        front_end.listen(listener);
        front_end.keep_connected(pair.sip.values().map(ToString::to_string).collect(), 1);
        let users = [front_end.user(pair::account(0))];
        retry::sign_in(&users[0]).await;

        pair.kill(1);
        until("the client gets BYE", || !users[0].is_signed_in()).await;
        retry::sign_in(&users[0]).await;
        pair.pbx_request(Request::Ring { device: pair::device(0), from: Some("+14165550199".into()) }).await;
        until("the client shows the call", || users[0].view().calls().len() == 1).await;
    });
}

#[test]
#[ignore = "needs libfaketime"]
fn the_session_that_a_client_uses_stays_although_the_lost_one_has_a_later_clock() {
    require(Program::Faketime);
    pair::run(async {
        let two_machines = Beside { has_no_witness: true, ..serving_alone() };
        let mut pair = Pair::start_beside("wan", 4, false, None, two_machines).await;
        pair.kill(1);
        pair.set_environment(1, wrong_clock("+20m"));
        pair.restart(1).await;
        pair.until_it_serves(2).await;
        let users = pair.users(4, 1).await;
        for user in &users {
            retry::sign_in(user).await;
        }

        pair.kill(1);
        pair.until_alone(2).await;
        all_get_481(&users).await;
        let tags = sign_in(&users).await;
        pair.restart(1).await;
        is_whole(&pair, &users, &tags).await;
    });
}

#[test]
fn sign_ins_and_sign_outs_at_the_pair_and_at_a_node_that_is_alone_all_last() {
    pair::run(async {
        let pair = Pair::start_beside("wan", 1, true, None, serving_alone()).await;
        let account = json!({ "name": "grace", "role": "administrator", "password": PASSWORD });
        assert_eq!(send_request(pair.admin_address(1), "", "POST", "/api/v1/accounts", account).await.0, 200);
        let status = async |id, token: &str, method, path| {
            send_request(pair.admin_address(id), token, method, path, json!({})).await.0
        };
        let sign_in = async |id| {
            let attempt = async || {
                let credentials = json!({ "name": "grace", "password": PASSWORD });
                let (_, reply) = send_request(pair.admin_address(id), "", "POST", "/api/v1/sign-in", credentials).await;
                reply["token"].as_str().map(str::to_owned).ok_or(reply.to_string())
            };
            WAIT.every_ms(200).until_async("grace signs in", attempt).await
        };
        let before = [sign_in(2).await, sign_in(2).await];
        pair.cut_off(2);
        pair.until_alone(2).await;
        let mut during = Vec::new();
        for (id, ended) in (1..).zip(&before) {
            during.push(sign_in(id).await);
            assert_eq!(status(id, ended, "DELETE", "/api/v1/sign-in").await, 200);
        }

        pair.heal();
        pair.until_it_serves(2).await;
        for (tokens, expected) in [(&during[..], 200), (&before[..], 401)] {
            for token in tokens {
                assert_eq!(status(2, token, "GET", "/api/v1/accounts").await, expected);
            }
        }
    });
}

#[test]
fn one_of_two_machines_starts_alone_with_its_users_accounts_and_phone_page() {
    pair::run(async {
        let page = free_address().unwrap();
        let links = [(1, format!("[phone_page]\nlisten = [\"tcp://{page}\"]\n"))].into();
        let beside = Beside { links, has_no_witness: true, ..serving_alone() };
        let pair = Pair::start_beside("wan", 2, false, None, beside).await;
        let post = async |path: &str, body: Value| send_request(pair.admin_address(1), "", "POST", path, body).await;
        let user = |name: &str| json!({ "user": format!("sip:{name}@contoso.com"), "line": "tel:+14255550177", "device": "10002" });
        let account =
            |name: &str| json!({ "name": name, "role": "user", "password": PASSWORD, "user": "sip:grace@contoso.com" });
        assert_eq!(post("/api/v1/users", user("grace")).await.0, 200);
        assert_eq!(post("/api/v1/accounts", account("grace")).await.0, 200);
        pair.end(1).await;
        pair.kill(2);
        pair.spawn(1);
        pair.until_alone(1).await;

        let credentials = json!({ "name": "grace", "password": PASSWORD });
        let (status, signed_in) = send_request(page, "", "POST", "/api/v1/phone/sign-in", credentials).await;
        assert_eq!(status, 200, "{signed_in}");
        let token = signed_in["token"].as_str().unwrap();
        let calls = async |number: &str| {
            let is_ready =
                async || send_request(page, token, "GET", "/api/v1/phone", Value::Null).await.1["status"] == "ready";
            until_async("the phone is ready", is_ready).await;
            let command = json!({ "do": "call", "number": number });
            let (status, reply) = send_request(page, token, "POST", "/api/v1/phone/command", command).await;
            assert_eq!(status, 200, "{reply}");
        };
        calls("+12065550100").await;
        let edits = [("/api/v1/users", user("linus")), ("/api/v1/accounts", account("linus"))];
        for (path, body) in edits.clone() {
            let (status, reply) = post(path, body).await;
            assert_eq!(status, 503, "{path}: {reply}");
        }

        pair.start_again(&[2]).await;
        pair.until_it_serves(1).await;
        // With the sign-in of the time alone.
        calls("+12065550101").await;
        until("the page has both calls", || pair.metric(1, "lyncpin_calls ") == 2.0).await;
        assert_eq!(pair.metric(1, "lyncpin_sessions "), 1.0);
        assert_eq!(post(edits[1].0, edits[1].1.clone()).await.0, 200);
    });
}

#[test]
fn trunk_calls_pass_a_node_that_is_alone_and_outlast_both_changes() {
    pair::run(async {
        let trunk::Site { pair, lync, phones } = trunk::Site::start(serving_alone()).await;
        let phases = |(ours, theirs)| [lync.seen(ours).unwrap().phase, phones.seen(theirs).unwrap().phase];
        let call = async |number: &str| {
            let known = phones.calls().len();
            let ours = lync.call_through(Some(0), "+14255550101", number).await;
            until("it rings", || phones.calls().get(known).is_some_and(|call| call.phase == Phase::Ringing)).await;
            let ends = (ours, phones.calls()[known].id);
            phones.answer(ends.1, 200);
            until("they talk", || phases(ends) == [Phase::Talking; 2]).await;
            ends
        };
        let before = call("+14255550199").await;
        [3, 2].into_iter().for_each(|id| pair.kill(id));
        pair.until_alone(1).await;
        let emergency = call("911").await;

        pair.start_again(&[3, 2]).await;
        pair.until_it_serves(1).await;
        for ends in [before, emergency] {
            assert_eq!(phases(ends), [Phase::Talking; 2]);
            phones.hang_up(ends.1).await;
            until("the BYE reaches the other side", || phases(ends) == [Phase::Ended(200); 2]).await;
        }
        assert_eq!(phones.calls().len(), 2);
    });
}
