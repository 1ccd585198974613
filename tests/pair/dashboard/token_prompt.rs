//! Tokens, their prompt, and a node that becomes unreachable.

use std::net::SocketAddr;

use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use super::browser::{Browser, ENTER};
use super::fake_node::AdminRig;
use crate::admin::single_node::SingleNode;
use crate::support::http::Request;
use crate::support::pair::run;

#[test]
#[ignore = "needs Chromium"]
fn a_token_for_monitoring_is_added_and_revoked() {
    run(Browser::lend(async |browser: &Browser| {
        let node = SingleNode::start("", "").await;
        browser.open(&format!("http://{}/#settings/accounts", node.admin)).await;
        browser.until_text("#crm-tokens-says", "monitoring").await;
        browser.enter("crm-token-name", "wallboard").await;
        browser.enter("crm-token-scope", "read").await;
        browser.run("document.getElementById('crm-token-form').requestSubmit()").await;
        browser.until_text("#crm-tokens", "reads the status and metrics").await;
        let token = browser.value_of("crm-token").await;
        let scrape = || Request::get(node.admin, "/metrics").token(token.as_str().unwrap()).send().unwrap().status;
        assert_eq!(scrape(), 200);
        browser
            .run("const revoke = document.querySelector('#crm-tokens button'); revoke.click(); revoke.click()")
            .await;
        browser.until_text("#crm-tokens-says", "is revoked").await;
        assert_eq!(scrape(), 401);
    }));
}

pub async fn the_token_is_asked_for_and_kept_in_the_tab(browser: &Browser) {
    let rig = AdminRig::open("", Some("a long enough token")).await;
    browser.open(&rig.url()).await;
    browser.until("document.activeElement.id === 'account'").await;
    browser.run("document.getElementById('by-token').open = true").await;
    browser.until("document.activeElement.id === 'token'").await;
    assert_eq!(browser.is("document.getElementById('main').checkVisibility()").await, false);
    browser.type_in("a wrong token").await;
    browser.press(&[ENTER]).await;
    browser.until_text("#sign-in-problem", "wrong").await;
    browser.type_in("a long enough token").await;
    browser.press(&[ENTER]).await;
    browser.until_text("#verdict-title", "All is well").await;
    browser.until_text("#connection", "live").await;
    browser.open(&rig.url()).await;
    browser.until_text("#verdict-title", "All is well").await;
    let kept = "[localStorage.length, document.cookie, location.href.includes('token')]";
    assert_eq!(browser.is(kept).await, json!([0, "", false]));
    // The earlier refusals are the only errors.
    let others = browser.complaints().await.into_iter().filter(|one| !one.contains("401")).collect::<Vec<_>>();
    assert_eq!(others, Vec::<String>::new());
    browser.run("sessionStorage.clear()").await;
}

pub async fn a_lost_node_is_shown_and_found_again(browser: &Browser) {
    let mut rig = AdminRig::open("", None).await;
    browser.open(&rig.url()).await;
    browser.until_text("#verdict-title", "All is well").await;
    rig.shut();
    browser.until_text("#verdict-title", "No connection to node1").await;
    browser.until_text("#connection", "trying again").await;
    browser.until_text("#verdict-says", "may be outdated").await;
    assert!(browser.is("document.title").await.as_str().is_some_and(|title| title.starts_with('?')));
    browser.pictures("lost").await;
    rig.open_again().await;
    browser.until_text("#verdict-title", "All is well").await;
    browser.until_text("#connection", "live").await;
    rig.backend.change(|views| views["cluster"]["leader"] = json!(2));
    browser.until_text("[data-node=node2]", "leader").await;
    browser.complaints().await;
}

/// One connection. Data that arrives while it is held is forwarded later.
async fn pass(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, mut is_held: watch::Receiver<bool>) {
    let mut bytes = vec![0; 16 * 1024];
    while let Ok(read) = from.read(&mut bytes).await
        && read > 0
        && is_held.wait_for(|is_held| !is_held).await.is_ok()
        && to.write_all(&bytes[..read]).await.is_ok()
    {}
}

/// A connection to a node that can be held: it accepts connections, but forwards nothing, like a frozen node.
async fn way_to(node: SocketAddr) -> (SocketAddr, watch::Sender<bool>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let (hold, is_held) = watch::channel(false);
    tokio::task::spawn_local(async move {
        while let Ok((near, _)) = listener.accept().await {
            let Ok(far) = TcpStream::connect(node).await else { continue };
            let ((from_near, to_near), (from_far, to_far)) = (near.into_split(), far.into_split());
            tokio::task::spawn_local(pass(from_near, to_far, is_held.clone()));
            tokio::task::spawn_local(pass(from_far, to_near, is_held.clone()));
        }
    });
    (address, hold)
}

pub async fn a_silent_node_is_shown_as_lost(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    let (way, hold) = way_to(rig.address()).await;
    browser.open(&format!("http://{way}/")).await;
    browser.until_text("#verdict-title", "All is well").await;
    hold.send_replace(true);
    browser.until_text("#verdict-title", "No connection to node1").await;
    browser.until_text("#connection", "trying again").await;
    hold.send_replace(false);
    browser.until_text("#verdict-title", "All is well").await;
    browser.until_text("#connection", "live").await;
    browser.complaints().await;
}
