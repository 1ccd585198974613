//! Phones that are watched without a client.

use std::net::SocketAddr;

use lyncpin_lab::accounts::line_of;
use lyncpin_lab::pbx::{Reply, Request};
use lyncpin_lab::process::free_address;
use lyncpin_lab::trunk::{Answering, Phase, Sides};
use serde_json::{Value, json};

use crate::admin::own_phone::Stream;
use crate::admin::rig::PASSWORD;
use crate::support::http::send_request;
use crate::support::pair::{Beside, Pair, device, run, until};
use crate::support::retry::sign_in;
use crate::support::wait::{WAIT, Wait, accept_if};

const SLOWLY: Wait = WAIT.every_ms(100).at_most_s(90);

/// Waits until the sessions of the pair have these clients and numbers of calls, in the order of their phones.
async fn until_sessions(pair: &Pair, id: u32, wanted: &[(&str, usize)]) {
    let read = async || {
        let list = send_request(pair.admin_address(id), "", "GET", "/api/v1/sessions?sort=device", Value::Null).await.1;
        let outline = |session: &Value| json!([session["client"], session["calls"].as_array().map(Vec::len)]);
        Value::from_iter(list["sessions"].as_array().into_iter().flatten().map(outline))
    };
    SLOWLY.until_async("the sessions", async || accept_if(read().await, |found| *found == json!(wanted))).await;
}

async fn until_monitors(pair: &Pair, count: usize) {
    let has_them = |reply: &Reply| matches!(reply, Reply::Stats(stats) if stats.monitors == count);
    SLOWLY.until_async("the monitors", async || accept_if(pair.pbx_request(Request::Stats).await, has_them)).await;
}

async fn open_page(page: SocketAddr, name: &str) -> String {
    let credentials = json!({ "name": name, "password": PASSWORD });
    let sign_in = async || send_request(page, "", "POST", "/api/v1/phone/sign-in", credentials.clone()).await.1;
    SLOWLY.until_async("the sign-in", async || sign_in().await["token"].as_str().map(str::to_owned)).await
}

/// The results of a call that stops ringing around a takeover. It is unknown if the phone had no monitor at that moment.
const NOT_ANSWERED: &[&str] = &["missed", "unknown"];

/// Waits for one call with one of these results, or for none if there are none.
async fn until_recent(page: SocketAddr, token: &str, results: &[&str]) {
    let has_them = |phone: &Value| match phone["recent"].as_array().map(Vec::as_slice) {
        Some([]) => results.is_empty(),
        Some([call]) => results.iter().any(|result| call["result"] == *result),
        _ => false,
    };
    let read = async || send_request(page, token, "GET", "/api/v1/phone", Value::Null).await.1;
    SLOWLY.until_async("the recent calls", async || accept_if(read().await, has_them)).await;
}

async fn add_account(pair: &Pair, name: &str) {
    let account =
        json!({ "name": name, "role": "user", "password": PASSWORD, "user": format!("sip:{name}@contoso.com") });
    assert_eq!(send_request(pair.admin_address(1), "", "POST", "/api/v1/accounts", account).await.0, 200);
}

/// The addresses of the phone pages, and the settings that watch all phones.
fn watching() -> ([SocketAddr; 2], Beside) {
    let pages = [free_address().unwrap(), free_address().unwrap()];
    let section = |page| format!("[phone_page]\nlisten = [\"tcp://{page}\"]\n[calls]\nwatch = true\nlist = \"full\"\n");
    (pages, Beside { links: (1..).zip(pages.map(section)).collect(), has_no_standby: true, ..Beside::default() })
}

#[test]
fn a_phone_has_one_monitor_and_its_call_is_listed_once_whoever_follows_it() {
    run(async {
        let (pages, beside) = watching();
        // Ada shares the second phone.
        let users = format!("sip:ada@contoso.com,{},{},\n", line_of(10_002), device(1));
        let mut pair = Pair::start_beside("wan", 2, false, None, Beside { users, ..beside }).await;
        for name in ["user10001", "user10002"] {
            add_account(&pair, name).await;
        }
        until_monitors(&pair, 2).await;
        let lync = pair.users(2, 1).await.remove(1);
        sign_in(&lync).await;
        lync.sign_out().await.unwrap();
        for n in 0..2 {
            pair.pbx_request(Request::Ring { device: device(n), from: None }).await;
        }
        pair.pbx_request(Request::Answer { device: Some(device(0)), call: None }).await;
        until_sessions(&pair, 1, &[("watch", 1), ("watch", 1)]).await;

        let token = open_page(pages[0], "user10001").await;
        until_recent(pages[0], &token, &[]).await;
        until_sessions(&pair, 1, &[("phone_page", 1), ("watch", 1)]).await;
        until_monitors(&pair, 2).await;
        send_request(pages[0], &token, "DELETE", "/api/v1/phone/sign-in", Value::Null).await;
        until_sessions(&pair, 1, &[("watch", 1), ("watch", 1)]).await;

        pair.execute(2, "drain").await;
        pair.execute(2, "undrain").await;
        pair.kill(1);
        for n in 0..2 {
            pair.pbx_request(Request::Hangup { device: device(n), call: None }).await;
        }
        until_sessions(&pair, 2, &[("watch", 0), ("watch", 0)]).await;
        for (name, results) in [("user10001", &["answered"][..]), ("user10002", NOT_ANSWERED)] {
            until_recent(pages[1], &open_page(pages[1], name).await, results).await;
        }
    });
}

/// A phone has one monitor, so one of the first two calls has its trunk and its link at different nodes.
#[test]
fn an_answer_in_lync_counts_only_for_the_one_call_that_has_rung_with_it() {
    const CUSTOMER: &str = "+4930555012";
    run(async {
        let (pages, mut beside) = watching();
        let gateways = [free_address().unwrap(), free_address().unwrap()];
        let hosts = [[127_u8, 0, 0, 2].into(), [127_u8, 0, 0, 3].into()];
        let sides = Sides::start(hosts, gateways, Answering::Rings).await.unwrap();
        for (node, sections) in beside.links.values_mut().enumerate() {
            sections.push_str(&sides.section(node));
        }
        let pair = Pair::start_beside("wan", 1, false, None, beside).await;
        add_account(&pair, "user10001").await;
        let token = open_page(pages[0], "user10001").await;
        until_recent(pages[0], &token, &[]).await;
        until_sessions(&pair, 1, &[("phone_page", 0)]).await;
        until_monitors(&pair, 1).await;
        let mut wanted = Vec::new();
        let scope = json!({ "name": "events", "scope": "events" });
        let created = send_request(pages[0], &token, "POST", "/api/v1/phone/tokens", scope).await.1;
        let mut streams = Vec::new();
        for page in pages {
            streams.push(Stream::open(page, created["token"].as_str().unwrap(), "call-events?events=ringing").await);
        }
        // The trunk reads its node's copy of the journal, which may get a call later than the session does.
        let ring = async |caller: &str| {
            let count = streams[0].events().len() + 1;
            assert!(pair.pbx_request(Request::Ring { device: device(0), from: Some(caller.to_owned()) }).await.is_ok());
            until_sessions(&pair, 1, &[("phone_page", 1)]).await;
            until("both journals have the call", || streams.iter().all(|stream| stream.events().len() == count)).await;
        };
        let stop_ringing = async || {
            pair.pbx_request(Request::Hangup { device: device(0), call: None }).await;
            until_sessions(&pair, 1, &[("phone_page", 0)]).await;
        };
        for (node, caller, has_second_call, result) in [
            (0, CUSTOMER, false, "answered_elsewhere"),
            (1, CUSTOMER, false, "answered_elsewhere"),
            (0, "+4930555099", false, "unknown"),
            (0, CUSTOMER, true, "unknown"),
        ] {
            ring(caller).await;
            let known = sides.lync.calls().len();
            let ours = sides.phones.call_through(Some(node), CUSTOMER, &device(0)).await;
            until("Lync rings", || sides.phones.seen(ours).unwrap().phase == Phase::Ringing).await;
            if has_second_call {
                stop_ringing().await;
                wanted.insert(0, result);
                ring(caller).await;
            }
            sides.lync.answer(sides.lync.calls()[known].id, 200);
            until("they talk", || sides.phones.seen(ours).unwrap().phase == Phase::Talking).await;
            // An ended entry is final. The commits for the ACK and the BYE give a slow store the time to write the answer.
            sides.phones.hang_up(ours).await;
            until("the call has ended in Lync", || sides.lync.calls()[known].phase == Phase::Ended(200)).await;
            stop_ringing().await;
            wanted.insert(0, result);
            let results = async || {
                let phone = send_request(pages[0], &token, "GET", "/api/v1/phone", Value::Null).await.1;
                Value::from_iter(phone["recent"].as_array().into_iter().flatten().map(|call| call["result"].clone()))
            };
            WAIT.until_async("the results", async || accept_if(results().await, |found| *found == json!(wanted))).await;
        }
    });
}
