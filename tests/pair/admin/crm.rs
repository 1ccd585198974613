//! Tokens for a CRM at a real pair: what they permit, when they end, and that no retry dials twice.

use std::net::SocketAddr;

use serde_json::{Value, json};

use super::own_phone::{LINUS, Stream, ZOE, coded, hang_up};
use super::people::rows;
use super::restore::{ctl, lose_all_disks};
use super::rig::PASSWORD;
use crate::phone_page::site::Site;
use crate::support::http::{Request, send_request};
use crate::support::pair::run;
use crate::support::wait::{WAIT, accept_if, until, until_async};

const OWN_TOKENS: &str = "/api/v1/phone/tokens";
const NUMBER: &str = "+12065550100";

async fn dial(node: SocketAddr, token: &str, key: &str, user: &str, number: &str) -> String {
    let request = Request::new(node, "POST", "/api/v1/phone/dial").token(token).header("Idempotency-Key", key);
    let body = json!({ "number": number, "user": format!("user{user}@contoso.com") });
    request.json(&body).send_async().await.map_or("no response".to_owned(), |reply| coded(reply.status_and_json()))
}

/// Waits until both nodes accept or refuse a token. A valid one does not open the routes of the page.
async fn until_valid(site: &Site, token: &str, is_valid: bool) {
    let expected = if is_valid { "403 token_scope" } else { "401 token_invalid" };
    for node in site.pages.values() {
        let probe = async || {
            accept_if(coded(send_request(*node, token, "GET", OWN_TOKENS, Value::Null).await), |is| is == expected)
        };
        WAIT.every_ms(50).until_async(expected, probe).await;
    }
}

/// `sign_in`: `None` for a token of the site. The token is named after its scope.
async fn issue(site: &Site, sign_in: Option<&str>, scope: &str) -> String {
    let created = match sign_in {
        Some(own) => send_request(site.page, own, "POST", OWN_TOKENS, json!({ "name": scope, "scope": scope })).await.1,
        None => ctl(&site.pair, &["token", "add", scope, "--scope", scope]).await,
    };
    let token = created["token"].as_str().unwrap_or_else(|| panic!("{created}"));
    until_valid(site, token, true).await;
    token.to_owned()
}

#[test]
fn a_retry_never_dials_twice_also_after_a_kill() {
    run(async {
        let site = Site::open().await;
        let zoe = site.token("zoe").await;
        let (home, other) = site.home_and_other().await;
        let (first, second) = (site.pages[&home], site.pages[&other]);
        let (of_site, own) = (issue(&site, None, "dial").await, issue(&site, Some(&zoe), "dial").await);
        let reads_all = issue(&site, None, "events").await;
        let all = Stream::open(second, &reads_all, "call-events").await;
        let hers = Stream::open(second, &issue(&site, Some(&zoe), "events").await, "call-events").await;

        // Linus has never signed in.
        let copies =
            tokio::join!(dial(first, &of_site, "a", LINUS, NUMBER), dial(second, &of_site, "a", LINUS, NUMBER));
        assert_eq!([copies.0, copies.1], ["200 -"; 2]);
        for (token, key, user, expected) in [
            (&of_site, "a", LINUS, "409 key_reused"),
            (&of_site, "", LINUS, "400 -"),
            (&of_site, "b", "9", "409 unknown_user"),
            (&of_site, "b", "10001", "409 phone_not_chosen"),
            (&own, "b", LINUS, "403 token_scope"),
            (&reads_all, "b", LINUS, "403 token_scope"),
        ] {
            assert_eq!(dial(second, token, key, user, "+12065550101").await, expected);
        }
        until("the call is answered", || all.events().len() == 2).await;
        site.pbx_request(hang_up(LINUS)).await;
        until("it has ended", || all.events().len() == 3).await;
        assert_eq!(rows(&json!(all.events()), &["type"]), ["call.ringing", "call.answered", "call.ended"]);

        // The node is killed after the phone has dialled, and before the result is known.
        site.pair.delay(5_000).await;
        let kill = async {
            until_async("the phone has dialled", async || site.pair.dialled().await.len() == 2).await;
            site.pair.delay(0).await;
            site.pair.kill(home);
        };
        assert_ne!(tokio::join!(dial(first, &own, "c", ZOE, NUMBER), kill).0, "200 -");
        let retry = async || accept_if(dial(second, &own, "c", ZOE, NUMBER).await, |is| is == "200 -");
        until_async("the inherited session has found the call", retry).await;
        assert_eq!(dial(second, &of_site, "a", LINUS, NUMBER).await, "200 -");
        let event = until("her stream has her call", || hers.events().first().cloned()).await;
        assert_eq!(event["data"]["users"], json!(["sip:user10002@contoso.com"]));
        assert_eq!(site.pair.dialled().await.len(), 2);
        site.pair.stop();
    });
}

#[test]
fn tokens_end_with_revocation_or_their_account_and_come_back_with_a_restore() {
    run(async {
        let site = Site::open().await;
        let zoe = site.token("zoe").await;
        let stolen = issue(&site, Some(&zoe), "dial").await;
        let passwords = json!({ "old": PASSWORD, "new": "another long password" });
        assert_eq!(send_request(site.page, &zoe, "PUT", "/api/v1/phone/password", passwords).await.0, 200);
        until_valid(&site, &stolen, false).await;

        let (of_site, own) = (issue(&site, None, "events").await, issue(&site, Some(&zoe), "events").await);
        let dials = issue(&site, Some(&zoe), "dial").await;
        let as_zoe =
            async |method: &str, path: &str, body: Value| send_request(site.page, &zoe, method, path, body).await;
        for (name, expected) in [(" ", "409 token_name"), ("dial", "409 token_name_taken")] {
            assert_eq!(coded(as_zoe("POST", OWN_TOKENS, json!({ "name": name, "scope": "dial" })).await), expected);
        }
        assert_eq!(as_zoe("POST", OWN_TOKENS, json!({ "name": "status", "scope": "read" })).await.0, 409);
        let ids = rows(&as_zoe("GET", OWN_TOKENS, Value::Null).await.1, &["id"]);
        ctl(&site.pair, &["backup", "saved"]).await;

        let all = Stream::open(site.pages[&1], &of_site, "call-events").await;
        let hers = Stream::open(site.pages[&1], &own, "call-events").await;
        ctl(&site.pair, &["token", "revoke", "events"]).await;
        assert_eq!(as_zoe("DELETE", &format!("{OWN_TOKENS}/{}", ids[1]), Value::Null).await.0, 200);
        until("the revoked stream has ended", || all.has_ended()).await;
        ctl(&site.pair, &["restore", "saved", "--also-removed"]).await;
        for (token, is_valid) in [(&of_site, false), (&dials, false), (&own, true)] {
            until_valid(&site, token, is_valid).await;
        }
        assert!(!hers.has_ended());
        ctl(&site.pair, &["account", "remove", "zoe"]).await;
        until("her stream has ended", || hers.has_ended()).await;

        lose_all_disks(&site.pair).await;
        ctl(&site.pair, &["restore", "saved"]).await;
        until_valid(&site, &of_site, true).await;
        until_valid(&site, &own, true).await;
        ctl(&site.pair, &["account", "password", "zoe"]).await;
        until_valid(&site, &own, false).await;
        site.pair.stop();
    });
}
