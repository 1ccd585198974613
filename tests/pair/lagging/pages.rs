//! The guards of the admin page and of the phone page.

use std::sync::Arc;

use lyncpin_core::people::api_token::{ApiToken, TokenScope, Tokens};
use lyncpin_http::Role;
use lyncpin_http::auth::identity::hashed_token;
use lyncpin_node::store::Records;
use lyncpin_node::store::kinds::READ_TOKENS_KEY;
use lyncpin_node::store::site::Edit;
use serde_json::json;

use super::Lagging;
use crate::admin::rig::{AdminRig, PASSWORD};
use crate::support::http::{Request, send_request};

const PAGES: [&str; 2] = ["/api/v1", "/api/v1/phone"];

async fn start() -> (AdminRig, Arc<Lagging>) {
    let store = Lagging::new();
    (AdminRig::with_store(store.clone()).await, store)
}

/// Returns the token. Err: the status of the refusal.
async fn sign_in(node: &AdminRig, page: &str) -> Result<String, u16> {
    let credentials = json!({ "name": "grace", "password": PASSWORD });
    let (status, body) = send_request(node.address(), "", "POST", &format!("{page}/sign-in"), credentials).await;
    body["token"].as_str().map(str::to_owned).ok_or(status)
}

async fn status_for(node: &AdminRig, page: &str, token: &str) -> u16 {
    Request::get(node.address(), &format!("{page}/me")).without_token().token(token).send_async().await.unwrap().status
}

#[tokio::test]
async fn a_new_account_signs_in_to_both_pages() {
    let mut refusals = Vec::new();
    for page in PAGES {
        let (node, store) = start().await;
        store.miss(async || node.add_phone_account("grace", Role::Operator).await).await;
        refusals.push(sign_in(&node, page).await.err());
    }
    assert_eq!(refusals, [None, None]);
}

#[tokio::test]
async fn a_new_sign_in_is_accepted_by_both_pages() {
    let mut statuses = Vec::new();
    for page in PAGES {
        let (node, store) = start().await;
        let token = store.miss(async || {
            node.add_phone_account("grace", Role::Operator).await;
            sign_in(&node, page).await.unwrap()
        });
        statuses.push(status_for(&node, page, &token.await).await);
    }
    assert_eq!(statuses, [200, 200]);
}

#[tokio::test]
async fn a_new_token_for_monitoring_is_accepted() {
    const TOKEN: &str = "lyncpin-read-1";
    let (node, store) = start().await;
    let other_node = Records::join(store.clone(), "node2").await.unwrap();
    let token = ApiToken {
        id: hashed_token(TOKEN),
        name: "nagios".into(),
        scope: TokenScope::Read,
        created_ms: 1,
        owner: None,
    };
    let add = |_: Option<&Tokens>| Ok::<_, !>(Edit::Put(Tokens { all: vec![token.clone()] }));
    store.miss(async || other_node.edit(READ_TOKENS_KEY, add).await.unwrap()).await;
    assert_eq!(status_for(&node, PAGES[0], TOKEN).await, 200);
}

#[tokio::test]
async fn only_an_unknown_token_makes_the_node_catch_up() {
    let (node, store) = start().await;
    node.add_phone_account("grace", Role::Operator).await;
    for page in PAGES {
        let token = sign_in(&node, page).await.unwrap();
        // The first request after a sign-in waits for the person registry.
        assert_eq!(status_for(&node, page, &token).await, 200);
        for (token, status, is_behind) in
            [(token.as_str(), 200, true), ("", 401, true), (&format!("{token}x"), 401, false)]
        {
            store.miss(async || ()).await;
            assert_eq!(
                (status_for(&node, page, token).await, store.is_behind()),
                (status, is_behind),
                "{page} {token}"
            );
        }
    }
}
