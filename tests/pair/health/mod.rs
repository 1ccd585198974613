//! The verdict of a real pair: in `lyncpin ctl`, in the API, and by mail.

mod mail;
pub mod mail_server;
mod memory;

use lyncpin_lab::accounts;
use lyncpin_lab::pbx::Request;
use serde_json::{Value, json};

use crate::admin::rig::PASSWORD;
use crate::phone_page::site::{Site, line};
use crate::support::http::send_request;
use crate::support::pair::{Beside, Pair, run};
use crate::support::retry::sign_in;
use crate::support::voters::Phones;
use crate::support::wait::{WAIT, accept_if};

/// The exit status and the output of `lyncpin ctl`.
async fn ctl(pair: &Pair, id: u32, description: &str) -> (i32, String) {
    let mut command = pair.ctl_command(id);
    command.arg(description);
    let run = tokio::task::spawn_blocking(move || command.output().unwrap()).await.unwrap();
    (run.status.code().unwrap(), String::from_utf8([run.stdout, run.stderr].concat()).unwrap())
}

async fn until_ctl(pair: &Pair, id: u32, description: &str, status: i32, text: &str) -> String {
    let probe =
        async || accept_if(ctl(pair, id, description).await, |found| found.0 == status && found.1.contains(text));
    WAIT.every_ms(300).at_most_s(90).until_async(text, probe).await.1
}

async fn get(pair: &Pair, path: &str) -> Value {
    send_request(pair.admin_address(1), "", "GET", path, Value::Null).await.1
}

/// These nodes have a link with default settings to a second phone system.
async fn pair_with_plant_at(ids: &[u32]) -> (Pair, Phones) {
    let plant = Phones::start(1).await;
    let address = plant.pbx.addresses()[0];
    let link = format!("[[cti]]\nname = \"plant1\"\nsystem = \"plant\"\naddress = \"csta://{address}\"\n");
    let beside = Beside { links: ids.iter().map(|id| (*id, link.clone())).collect(), ..Beside::default() };
    (Pair::start_beside("wan", 1, false, None, beside).await, plant)
}

#[test]
fn check_follows_a_silent_phone_system_a_drain_and_lost_machines() {
    run(async {
        let (pair, plant) = pair_with_plant_at(&[1, 2]).await;
        let well = "LYNCPIN OK - All is well | sessions=0 calls=0 problems=0\n";
        assert!(until_ctl(&pair, 1, "check", 0, well).await.starts_with(well));

        plant.request(Request::Freeze { link: "pbx1".into(), on: true }).await;
        until_ctl(&pair, 1, "check", 1, "WARNING - plant1 does not answer node1 and node2").await;
        plant.request(Request::Freeze { link: "pbx1".into(), on: false }).await;
        until_ctl(&pair, 1, "check", 0, well).await;
        WAIT.until("the gauge is 0", || pair.page(3, "/metrics").unwrap().text.contains("\nlyncpin_verdict_level 0\n"))
            .await;

        pair.execute(2, "drain").await;
        let status = until_ctl(&pair, 1, "status", 0, "node2 is drained: upgrade or restart it now.").await;
        assert!(!status.contains("NOT ready"), "{status}");
        let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap();
        assert!(status.contains(&format!("\n  witness  {:4}  127.", host.trim())), "{status}");
        pair.kill(2);
        until_ctl(&pair, 1, "check", 1, "WARNING - node2 does not answer").await;
        until_ctl(&pair, 2, "check", 3, "LYNCPIN UNKNOWN - ").await;
        pair.kill(3);
        until_ctl(&pair, 1, "check", 2, "CRITICAL - no node accepts users").await;
        assert_eq!(pair.metric(1, "lyncpin_verdict_level "), 2.0);
        assert_eq!(pair.ctl(1, &["check"]).await, (false, get(&pair, "/api/v1/health").await));
    });
}

#[test]
fn a_phone_that_does_not_exist_is_named_until_it_does() {
    run(async {
        let beside = Beside { users: accounts::row(10_007, "10007"), ..Beside::default() };
        let mut pair = Pair::start_beside("wan", 1, false, None, beside).await;
        until_ctl(&pair, 1, "check", 0, "All is well").await;
        pair.users(0, 1).await;
        let user = pair.user(accounts::account(10_007));
        let is_refused = async || accept_if(format!("{:?}", user.sign_in().await), |it| it.contains("Refused"));
        WAIT.until_async("the monitor is refused", is_refused).await;
        let named = "user10007@contoso.com cannot telephone: phone 10007 does not exist at cm";
        for id in [1, 2] {
            until_ctl(&pair, id, "check", 1, named).await;
            until_ctl(&pair, id, "sessions", 0, "phone 10007 does not exist at cm").await;
        }

        // The problem moves with its session, without a second entry in the history.
        for id in [1, 2] {
            pair.until_ctl(id, &["switchover"], |done| done.get("error").is_none()).await;
            until_ctl(&pair, id, "check", 1, named).await;
        }
        let history = get(&pair, "/api/v1/history?like=user10007").await;
        let entries = history["entries"].as_array().unwrap().iter();
        let refused = entries.filter(|entry| entry["reason"] == "phone_refused").map(|entry| &entry["device"]);
        assert_eq!(refused.collect::<Vec<_>>(), [&json!("10007")], "{history:#}");

        pair.pbx_request(Request::AddDevices { first: "10007".into(), count: 1 }).await;
        sign_in(&user).await;
        until_ctl(&pair, 1, "check", 0, "All is well").await;
    });
}

#[test]
fn the_phone_page_waits_for_a_missing_phone_in_one_session() {
    run(async {
        let (site, user) = (Site::open().await, "sip:ada@contoso.com");
        let pair = &site.pair;
        until_ctl(pair, 1, "check", 0, "All is well").await;
        site.administer("/api/v1/users", json!({ "user": user, "line": line("10007"), "device": "10007" })).await;
        let account = json!({ "name": "ada", "role": "user", "password": PASSWORD, "user": user });
        site.administer("/api/v1/accounts", account).await;
        let token = site.token("ada").await;
        site.until(&token, "it is refused", |phone| phone["problem"].to_string().contains("not found")).await;

        let sessions = async || get(pair, "/api/v1/sessions?like=ada").await["sessions"][0]["id"].clone();
        let attempts_at = |id| {
            let (page, name) = (pair.page(id, "/metrics").unwrap().text, "{kind=\"monitor_failed\"} ");
            page.lines().find_map(|line| line.split_once(name)?.1.parse::<u32>().ok()).unwrap_or_default()
        };
        let attempts = || attempts_at(1) + attempts_at(2);
        site.until_session("ada", |session| session["problem"].is_string()).await;
        let (first, before) = (sessions().await, attempts());
        WAIT.every_ms(200).at_most_s(90).until("it has tried again", || attempts() >= before + 2).await;
        assert_eq!(sessions().await, first);

        site.pbx_request(Request::AddDevices { first: "10007".into(), count: 1 }).await;
        site.until(&token, "the phone works", |phone| phone["status"] == "ready").await;
        until_ctl(pair, 1, "check", 0, "All is well").await;
    });
}

#[test]
fn a_link_that_one_node_lacks_is_named() {
    run(async {
        let (pair, _plant) = pair_with_plant_at(&[1]).await;
        until_ctl(&pair, 2, "check", 1, "WARNING - plant1 is not configured at node2").await;
        let status = until_ctl(&pair, 1, "status", 0, "After a failover, some users could not telephone.").await;
        assert!(status.contains("NOT ready for a switchover:\n  - plant1 is not configured at node2"), "{status}");
    });
}
