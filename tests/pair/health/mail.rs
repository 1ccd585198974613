//! Alerts by mail.

use lyncpin_lab::pbx::Request;
use serde_json::json;

use super::mail_server::MailServer;
use super::{ctl, get, until_ctl};
use crate::support::http::send_request;
use crate::support::pair::{Beside, Pair, run};
use crate::support::wait::{WAIT, accept_if};

/// How many mails have this problem as a new one. A busy machine may cause mails about others.
fn reports(mails: &[String], problem: &str) -> usize {
    let news = mails.iter().filter_map(|mail| mail.split("\r\n\r\n").find(|part| part.starts_with("New:")));
    news.filter(|new| new.contains(problem)).count()
}

async fn until_mails(server: &MailServer, description: &str, are_wanted: impl Fn(&[String]) -> bool) {
    let probe = || accept_if(server.mails.borrow().clone(), |mails| are_wanted(mails));
    WAIT.every_ms(50).at_most_s(90).until(description, probe).await;
}

async fn until_reported(server: &MailServer, problem: &str) {
    until_mails(server, problem, |mails| reports(mails, problem) > 0).await;
}

async fn pair_with_mail(server: &MailServer, password: &tempfile::NamedTempFile) -> Pair {
    std::fs::write(password, "secret\n").unwrap();
    let section = format!(
        "[mail]\nserver = \"127.0.0.1\"\nport = {}\nsecurity = \"plain\"\nuser = \"lyncpin\"\npassword_file = {:?}\n\
         from = \"lyncpin@contoso.com\"\nto = [\"grace@contoso.com\"]\ndelay_s = 4\n",
        server.port,
        password.path()
    );
    let beside = Beside { links: [(1, section.clone()), (2, section)].into(), ..Beside::default() };
    let pair = Pair::start_beside("wan", 1, false, None, beside).await;
    until_ctl(&pair, 1, "check", 0, "All is well").await;
    pair
}

/// Each node replaces its gateway to use new settings.
async fn replace_the_gateways(pair: &Pair) {
    let change = json!({ "base": 0, "sections": { "history": { "days_max": 7 } } });
    let store = async || send_request(pair.admin_address(1), "", "POST", "/api/v1/settings", change.clone()).await;
    let wait = WAIT.every_ms(300).at_most_s(90);
    wait.until_async("they are stored", async || accept_if(store().await, |(status, _)| *status == 200)).await;
    let nodes = async || get(pair, "/api/v1/settings").await["nodes"].take();
    let are_used = async || accept_if(nodes().await, |nodes| nodes[0]["version"] == 1 && nodes[1]["version"] == 1);
    wait.until_async("both nodes use them", are_used).await;
}

#[test]
fn an_alert_is_retried_and_not_repeated_after_new_settings_or_a_takeover() {
    run(async {
        let (server, password) = (MailServer::start().await, tempfile::NamedTempFile::new().unwrap());
        let pair = pair_with_mail(&server, &password).await;
        server.is_busy.set(true);
        pair.pbx_request(Request::Refuse { link: "pbx2".into(), on: true }).await;
        pair.pbx_request(Request::Drop { link: "pbx2".into() }).await;
        until_ctl(&pair, 1, "check", 1, "Try again later").await;
        server.is_busy.set(false);
        until_reported(&server, "cm2 is down").await;

        // The sender's next mail shows that it has stored the first one.
        let sender = if server.mails.borrow().last().unwrap().contains("Lyncpin on node1") { 1 } else { 2 };
        pair.execute(sender, "drain").await;
        until_reported(&server, "can be stopped now").await;
        pair.execute(sender, "undrain").await;
        replace_the_gateways(&pair).await;
        pair.kill(sender);
        until_reported(&server, &format!("node{sender} does not answer")).await;
        assert_eq!(reports(&server.mails.borrow(), "cm2 is down"), 1, "{:#?}", server.mails);
    });
}

#[test]
fn the_last_node_reports_the_lost_quorum_and_the_recovery() {
    run(async {
        let (server, password) = (MailServer::start().await, tempfile::NamedTempFile::new().unwrap());
        let pair = pair_with_mail(&server, &password).await;
        std::fs::write(&password, "wrong\n").unwrap();
        assert_eq!(ctl(&pair, 2, "test-mail").await.0, 1);
        std::fs::write(&password, "secret\n").unwrap();
        until_ctl(&pair, 2, "test-mail", 0, "has accepted a test mail to grace@contoso.com").await;
        assert!(server.mails.take().iter().any(|mail| mail.contains("] Test\r\n")));

        pair.kill(3);
        pair.kill(1);
        until_reported(&server, "CRITICAL: no node accepts users").await;
        pair.start_again(&[3, 1]).await;
        until_mails(&server, "the all-clear", |mails| mails.last().unwrap().contains("] OK: All is well\r\n")).await;
    });
}
