//! Webhooks of a real pair.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use lyncpin_lab::pbx::Request;
use lyncpin_lab::process::free_address;
use lyncpin_lab::webhook_receiver::{Behaviour, Receiver, SECRET};
use serde_json::{Value, json};
use tempfile::{TempDir, tempdir};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::Command;
use tokio::time::timeout;

use crate::support::http::send_request;
use crate::support::pair::{Beside, Pair, device, run};
use crate::support::programs::{Program, require};
use crate::support::wait::{PATIENCE, WAIT, accept_if, until};

const SECOND_SECRET: &str = "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz";
const CALLER: &str = "+14165550199";
const NAME: &str = r#"<img src=x>","type":"x\ Ö 山田"#;

fn write(folder: &TempDir, name: &str, text: &str) -> PathBuf {
    let path = folder.path().join(name);
    std::fs::write(&path, text).unwrap();
    path
}

async fn simulated() -> Receiver {
    Receiver::start(([127, 0, 0, 1], 0).into(), SECRET).await.unwrap()
}

/// `receivers`: name, URL and further keys. The caller is a user, so the phone book has the name.
async fn pair_with(folder: &TempDir, receivers: &[(&str, &str, &str)]) -> Pair {
    let secret = write(folder, "secret", SECRET);
    let mut text = format!(
        "[[user]]\nsip = 'sip:eve@contoso.com'\nline = 'tel:{CALLER}'\ndevice = 'eve'\n\
         licensed = false\nname = '{NAME}'\n"
    );
    for (name, url, keys) in receivers {
        text +=
            &format!("[[webhooks.receivers]]\nname = '{name}'\nurl = '{url}'\npassword_file = {secret:?}\n{keys}\n");
    }
    let beside = Beside { links: [(1, text.clone()), (2, text)].into(), ..Beside::default() };
    Pair::start_beside("wan", 2, false, None, beside).await
}

/// Waits until the body of a response contains these words, and returns it.
async fn until_answer(pair: &Pair, id: u32, request: &str, words: &str) -> Value {
    let (method, path) = request.split_once(' ').unwrap();
    let body =
        async || send_request(pair.admin_address(id), "", method, &format!("/api/v1/{path}"), Value::Null).await.1;
    let probe = async || accept_if(body().await, |body| body.to_string().contains(words));
    WAIT.every_ms(200).at_most_s(90).until_async(words, probe).await
}

/// Ring, answer, hang up.
fn call(phone: usize) -> [Request; 3] {
    [
        Request::Ring { device: device(phone), from: Some(CALLER.into()) },
        Request::Answer { device: Some(device(phone)), call: None },
        Request::Hangup { device: device(phone), call: None },
    ]
}

/// Ids and bodies, without repeats.
fn events(receiver: &Receiver, kind: &str) -> BTreeSet<(String, String)> {
    let wanted = receiver.received().into_iter().filter(|one| one.payload["type"].as_str().unwrap().starts_with(kind));
    wanted.map(|one| (one.id, one.body)).collect()
}

#[test]
fn ends_reach_a_receiver_that_was_down_while_the_sending_node_was_killed() {
    run(async {
        let (folder, crm, wall) = (tempdir().unwrap(), simulated().await, simulated().await);
        crm.set(Behaviour::Down);
        let url = format!("{}?code=hunter", crm.url());
        let pair = pair_with(&folder, &[("crm", &url, "events = ['ended']"), ("wall", &wall.url(), "")]).await;
        let [ring, answer, hang_up] = call(1);
        for (before, request) in call(0).into_iter().chain([ring, answer]).enumerate() {
            pair.pbx_request(request).await;
            until("the other receiver has the event", || events(&wall, "call").len() > before).await;
        }
        let health = until_answer(&pair, 1, "GET health", "the webhook receiver crm fails").await;
        until_answer(&pair, 1, "GET cluster", r#""ready_for_upgrade":{"is_so":true"#).await;
        let problem = health["problems"].as_array().unwrap().iter().find(|one| one["id"] == "webhook").unwrap();
        let (sender, other) = if problem["node"] == "node1" { (1, 2) } else { (2, 1) };
        let shown = until_answer(&pair, other, "GET webhooks", "failing").await;
        assert_eq!(pair.metric(other, "lyncpin_webhook_queued{receiver=\"crm\"}"), 1.0);
        assert!(!format!("{shown}{health}").contains("hunter") && pair.count_logged(sender, "hunter") == 0);

        pair.kill(sender);
        pair.pbx_request(hang_up).await;
        until("both calls have ended", || events(&wall, "call.ended").len() == 2).await;
        crm.set(Behaviour::Refusing(410));
        until_answer(&pair, other, "GET webhooks", "gone").await;
        crm.set(Behaviour::Working);
        until_answer(&pair, other, "POST webhooks/crm/test", r#""done""#).await;
        until("it has the same ends", || events(&crm, "call") == events(&wall, "call.ended")).await;
        assert_eq!((events(&wall, "call").len(), crm.violations(), wall.violations()), (6, vec![], vec![]));

        write(&folder, "secret", SECOND_SECRET);
        until_answer(&pair, other, "POST webhooks/crm/test", "401; check the secret").await;
    });
}

#[test]
fn the_sites_proxy_is_used_unless_a_section_has_its_own_or_its_host_is_excepted() {
    let receiver = |name: &str, host: &str, keys: &str| {
        format!("[[webhooks.receivers]]\nname = '{name}'\nurl = 'https://{host}'\npassword_file = 's'\n{keys}\n")
    };
    let text = [
        "[web_services]\nproxy = 'http://site:1'\nproxy_user = 'grace'\nproxy_password_file = 'p'\n".to_owned(),
        "no_proxy = ['Contoso.com']\n[sign_on]\nissuer = 'https://login.test'\n".to_owned(),
        receiver("outside", "notcontoso.com", ""),
        receiver("own", "crm.test", "proxy = 'http://own:1'"),
        receiver("inside", "crm.contoso.com", ""),
        receiver("here", "127.0.0.1", ""),
    ];
    let config = lyncpin_config::examine(&text.concat()).config;
    let keys = [config.mail.proxy_keys(), config.teams.proxy_keys(), config.sign_on.proxy_keys()];
    let keys = keys.into_iter().chain(config.webhooks.receivers.iter().map(|receiver| receiver.proxy_keys()));
    let used = keys.map(|keys| keys.proxy().map(|proxy| format!("{} {}", proxy.url.host(), proxy.login.is_some())));
    let site = "site true";
    assert_eq!(Vec::from_iter(used.map(Option::unwrap_or_default)), [site, site, site, site, "own false", "", ""]);
}

#[test]
#[ignore = "needs standardwebhooks and Tinyproxy"]
fn the_reference_library_verifies_both_signatures_over_https_through_a_proxy() {
    require(Program::StandardWebhooks);
    require(Program::Tinyproxy);
    run(async {
        let (folder, plain, slow) = (tempdir().unwrap(), simulated().await, simulated().await);
        slow.set(Behaviour::Slow(Duration::from_secs(600)));
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let pem = write(&folder, "server.pem", &(made.cert.pem() + &made.signing_key.serialize_pem()));
        let mut python = Command::new("/var/tmp/lyncpin-webhooks/bin/python");
        python.arg("tests/webhooks/receiver.py").arg(pem).args([SECRET, SECOND_SECRET]);
        let mut python = python.stdout(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
        let mut lines = BufReader::new(python.stdout.take().unwrap()).lines();
        let mut next_line = async || timeout(PATIENCE, lines.next_line()).await.unwrap().unwrap().unwrap();
        let (port, proxy, log) = (next_line().await, free_address().unwrap(), write(&folder, "log", ""));
        let rules = format!(
            "Listen {}\nPort {}\nConnectPort {port}\nLogFile {log:?}\nBasicAuth grace s3cret\n",
            proxy.ip(),
            proxy.port()
        );
        let rules = write(&folder, "proxy.conf", &rules);
        let _proxy = Command::new("tinyproxy").arg("-dc").arg(rules).kill_on_drop(true).spawn().unwrap();

        let url = format!("https://127.0.0.1:{port}/calls?code=1");
        let no_login = format!("proxy = 'http://{proxy}'\n");
        let password = write(&folder, "proxy-password", "s3cret\n");
        let proxy = format!("{no_login}proxy_user = 'grace'\nproxy_password_file = {password:?}\n");
        let trust = format!("authorities = {:?}\n", write(&folder, "ca.pem", &made.cert.pem()));
        let all = format!("{proxy}{trust}second_password_file = {:?}", write(&folder, "second", SECOND_SECRET));
        let cases: [((&str, &str, &str), &str); 8] = [
            (("crm", &url, &all), "has accepted"),
            (("plain", &plain.url(), &proxy), "has accepted"),
            (("one-secret", &url, &trust), "it answered 401"),
            (("no-login", &url, &no_login), "the proxy demands a log-in"),
            (("untrusted", &url, ""), "TLS failed"),
            (("moved", &url.replace("calls", "old"), &all), "307; redirects are not followed"),
            (("denied", &plain.url().replace("http", "https"), &proxy), "the proxy answered 403"),
            (("slow", &slow.url(), "timeout_s = 1"), "no answer within 1s"),
        ];
        let pair = pair_with(&folder, &cases.map(|(receiver, _)| receiver)).await;
        for (request, kind) in call(0).into_iter().zip(["call.ringing", "call.answered", "call.ended"]) {
            pair.pbx_request(request).await;
            let mut event = Value::Null;
            while event["type"] != kind {
                event = serde_json::from_str(&next_line().await).unwrap();
            }
            assert_eq!([&event["data"]["name"], &event["data"]["number"]], [&json!(NAME), &json!(CALLER)]);
        }
        for ((name, ..), result) in cases {
            until_answer(&pair, 1, &format!("POST webhooks/{name}/test"), result).await;
        }
        let log = std::fs::read_to_string(log).unwrap();
        assert!(log.contains(&format!("CONNECT 127.0.0.1:{port}")) && log.contains(&plain.url()), "{log}");
    });
}
