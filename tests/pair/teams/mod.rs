//! "In a call" in Microsoft Teams, with a simulated tenant.

mod check;
mod tenant;

use lyncpin_lab::graph::Graph;
use lyncpin_lab::pbx::Request;
use serde_json::Value;

use self::tenant::Tenant;
use crate::support::http::send_request;
use crate::support::lines::Cables;
use crate::support::pair::{Beside, Pair, account, device, run};
use crate::support::size;
use crate::support::wait::{WAIT, Wait, accept_if};

const SLOWLY: Wait = WAIT.every_ms(200).at_most_s(120);

async fn talk(pair: &Pair, n: usize) {
    assert!(pair.pbx_request(Request::Ring { device: device(n), from: Some("+14165550199".into()) }).await.is_ok());
    assert!(pair.pbx_request(Request::Answer { device: Some(device(n)), call: None }).await.is_ok());
}

async fn hang_up(pair: &Pair, n: usize) {
    assert!(pair.pbx_request(Request::Hangup { device: device(n), call: None }).await.is_ok());
}

async fn until_shown(graph: &Graph, users: &[usize]) {
    let users: Vec<String> = users.iter().map(|n| account(*n).user).collect();
    SLOWLY.until(format!("Teams shows {users:?}"), || accept_if(graph.in_call(), |shown| *shown == users)).await;
}

#[test]
#[ignore = "needs OpenSSL"]
fn calls_are_shown_after_a_late_consent_and_through_a_drain_and_a_kill() {
    run(async {
        let mut tenant = Tenant::start().await;
        tenant.use_certificate().await;
        let graph = &tenant.graph;
        // The fourth user has no account.
        (0..3).for_each(|n| graph.add_user(&account(n).user));
        graph.grant(&["User.Read.All"]);
        // The tenant accepts requests in a proxy's form, so a cable to it acts as one.
        let cables = Cables::lay(&[1, 2, 3].map(|id| (id, graph.address())).into()).await;
        let settings = |id| format!("{}proxy = \"http://{}\"\n", tenant.settings, cables.address(id, 3));
        let beside = Beside { links: [1, 2].map(|id| (id, settings(id))).into(), ..Beside::default() };
        let pair = Pair::start_beside("wan", 4, false, None, beside).await;
        let sum = |name: &str| pair.metric(1, name) + pair.metric(2, name);
        let alerts = || sum("lyncpin_input_broken{input=\"teams\"}");
        for n in [3, 0, 1] {
            talk(&pair, n).await;
        }

        let status = async || send_request(pair.admin_address(1), "", "GET", "/api/v1/cluster", Value::Null).await.1;
        let texts = ["Presence.ReadWrite.All", "the certificate of [teams] expires"];
        let is_reported = |status: &Value| {
            texts.iter().all(|text| status.to_string().contains(text))
                && status["ready_for_upgrade"]["is_so"] == true
                && alerts() > 0.0
        };
        SLOWLY.until_async("faults are reported", async || accept_if(status().await, is_reported)).await;
        assert!(sum("lyncpin_teams_requests_total{outcome=\"failed\",kind=\"presence\"}") >= 3.0);
        assert!(pair.metric(1, "lyncpin_certificate_expiry_seconds{use=\"teams\"}") <= 3.0 * 86_400.0);
        graph.grant(&["User.Read.All", "Presence.ReadWrite.All"]);
        until_shown(graph, &[0, 1]).await;
        SLOWLY.until("the alert has ended", || alerts() == 0.0).await;
        assert!(sum("lyncpin_teams_skipped_total{reason=\"no_account\"}") >= 1.0);

        let sent = |id| pair.metric(id, "lyncpin_teams_requests_total{outcome=\"ok\",kind=\"presence\"}");
        let (first, second) = if sent(1) > sent(2) { (1, 2) } else { (2, 1) };
        let turns = |id| pair.count_logged(id, "now shows calls in Teams");
        // A node loses its route to Microsoft. The time-outs take a minute.
        for _ in 0..size(0, 1) {
            cables.cut(first);
            hang_up(&pair, 1).await;
            until_shown(graph, &[0]).await;
            let before = turns(first);
            cables.heal();
            SLOWLY.until("the first node has signed in again", || turns(first) > before).await;
            talk(&pair, 1).await;
            until_shown(graph, &[0, 1]).await;
        }

        let before = [first, second].map(turns);
        pair.execute(first, "drain").await;
        SLOWLY.until("the other node sends", || turns(second) > before[1]).await;
        pair.execute(first, "undrain").await;
        SLOWLY.until("the first node sends again", || turns(first) > before[0]).await;

        graph.set_unreliable(true);
        graph.reset_tokens(6);
        pair.kill(first);
        hang_up(&pair, 0).await;
        talk(&pair, 2).await;
        until_shown(graph, &[1, 2]).await;
        for n in 1..4 {
            hang_up(&pair, n).await;
        }
        until_shown(graph, &[]).await;
        let issued = graph.tokens_issued();
        SLOWLY.until("an idle node renews its token", || graph.tokens_issued() > issued + 1).await;
        let counts = graph.counts();
        assert_eq!((counts.violations, counts.throttled, counts.expired), (0, 0, 0));
    });
}

#[test]
fn a_refusal_for_one_person_names_that_person_and_renews_no_token() {
    run(async {
        let tenant = Tenant::start().await;
        let graph = &tenant.graph;
        (0..3).for_each(|n| graph.add_user(&account(n).user));
        graph.forbid(&account(0).user);
        // Only one node sends. One that takes this job over has never set a presence, and so doubts its token.
        let links = [(1, tenant.settings.clone()), (2, "[calls]\nwatch = true\n".to_owned())].into();
        let pair = Pair::start_beside("wan", 4, false, None, Beside { links, ..Beside::default() }).await;
        talk(&pair, 1).await;
        until_shown(graph, &[1]).await;
        let issued = graph.tokens_issued();

        talk(&pair, 0).await;
        let status = async || send_request(pair.admin_address(1), "", "GET", "/api/v1/cluster", Value::Null).await.1;
        let names_person = |status: &Value| status.to_string().contains(&format!("fails for {}", account(0).user));
        SLOWLY.until_async("the person is named", async || accept_if(status().await, names_person)).await;
        talk(&pair, 2).await;
        until_shown(graph, &[1, 2]).await;
        assert_eq!(graph.tokens_issued(), issued);

        talk(&pair, 3).await;
        let listed = format!(r#""without_teams_account":["{}"]"#, account(3).user);
        let is_listed = |status: &Value| status.to_string().contains(&listed);
        SLOWLY
            .until_async("a person without an account is listed", async || accept_if(status().await, is_listed))
            .await;
    });
}
