//! The phone page follows the list of users and the accounts of the gateway.

use serde_json::json;

use super::site::{OTHER_PASSWORD, PASSWORD, Site, WAIT_FOR_API, send_request};
use crate::support::voters::run;

/// Enters a user with an account, who signs in and controls the phone.
async fn person(site: &Site, name: &str, device: &str) -> String {
    site.enter(name, device, true).await;
    site.add_account(name, name).await;
    let token = site.token(name).await;
    site.until_ready(&token, device).await;
    token
}

#[test]
fn the_page_controls_the_phone_that_it_shows_after_the_entry_has_changed() {
    run(async {
        let site = Site::open("").await;
        let (anna, carl) = (person(&site, "anna", "10001").await, person(&site, "carl", "10004").await);
        site.enter("carl", "10004", false).await;
        site.enter("anna", "10003", true).await;
        site.enter("bert", "10001", true).await;

        site.until_ready(&anna, "10003").await;
        assert_eq!(site.dial(&anna).await.as_deref(), Some("10003"));
        site.until_lync_signs_in("bert", "10001").await;
        site.until_signed_out(&carl).await;
        site.enter("carl", "10004", true).await;
        site.until_ready(&site.token("carl").await, "10004").await;
    });
}

#[test]
fn the_phone_is_free_when_the_account_is_removed_or_has_a_new_password() {
    run(async {
        let site = Site::open("").await;
        for (name, device, method, change) in [
            ("anna", "10001", "DELETE", json!(null)),
            ("carl", "10002", "PUT", json!({ "password": OTHER_PASSWORD })),
            ("dora", "10003", "PUT", json!({ "user": "sip:reception@contoso.test" })),
        ] {
            let (token, colleague) = (person(&site, name, device).await, format!("{name}.colleague"));
            site.enter(&colleague, device, true).await;
            site.administer(method, &format!("accounts/{name}"), change).await;
            assert_eq!(site.phone(&token).await.0, 401, "{name}");
            site.until_lync_signs_in(&colleague, device).await;
        }
    });
}

#[test]
fn missed_calls_outlast_a_password_and_a_lost_disk_and_end_with_the_account() {
    run(async {
        let mut site = Site::open("").await;
        let first = person(&site, "anna", "10001").await;
        site.miss_a_call(&first, "10001").await;
        site.administer("PUT", "accounts/anna", json!({ "password": PASSWORD, "user": "sip:anna@contoso.test" })).await;
        let second = site.token("anna").await;
        assert_eq!(site.missed(&second).await, 1);
        site.restore().await;
        let second = site.token("anna").await;
        WAIT_FOR_API.until_async("the call is restored", async || site.missed(&second).await == 1).await;

        site.administer("DELETE", "accounts/anna", json!(null)).await;
        site.add_account("anna", "anna").await;
        assert_eq!(site.phone(&second).await.0, 401);
        let other = site.token("anna").await;
        WAIT_FOR_API
            .until_async("no call of the former person is shown", async || site.missed(&other).await == 0)
            .await;
    });
}

#[test]
fn a_person_changes_the_own_password_at_the_phone_page_and_stays_signed_in_there() {
    run(async {
        let site = Site::open("").await;
        let (here, there) = (person(&site, "anna", "10001").await, site.token("anna").await);
        let change = async |token: &str, old: &str, new: &str| {
            send_request(site.page, token, "PUT", "phone/password", json!({ "old": old, "new": new })).await
        };
        for (old, new, why) in [("wrong", OTHER_PASSWORD, "old password"), (PASSWORD, "short", "12 characters")] {
            let (status, reply) = change(&here, old, new).await;
            assert!(status == 409 && reply["error"].as_str().is_some_and(|text| text.contains(why)), "{reply}");
        }
        assert_eq!(change("", PASSWORD, OTHER_PASSWORD).await.0, 401);
        assert_eq!(change(&here, PASSWORD, OTHER_PASSWORD).await.0, 200);
        assert_eq!(site.phone(&there).await.0, 401);
        assert_eq!(site.dial(&here).await.as_deref(), Some("10001"));
        assert_eq!((site.sign_in("anna", PASSWORD).await.0, site.sign_in("anna", OTHER_PASSWORD).await.0), (401, 200));
    });
}
