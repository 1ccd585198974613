//! The names by which lists find and show people.

use serde_json::{Value, json};

use super::site::{PASSWORD, Site, WAIT_FOR_API, send_request};
use crate::support::voters::run;

/// Adds Ben Roth, who has no SIP address, and returns his sign-in to the phone page.
async fn sign_in_without_address(site: &Site) -> String {
    let person = json!({ "name": "Ben Roth", "device": "10001", "account": "ben", "password": PASSWORD });
    site.administer("POST", "people", person).await;
    let token = site.token("ben").await;
    site.until_ready(&token, "10001").await;
    token
}

#[test]
fn only_a_search_for_an_address_finds_a_generated_one() {
    run(async {
        let site = Site::open("").await;
        sign_in_without_address(&site).await;
        let user = site.get("users?like=roth").await["users"][0]["user"].as_str().unwrap().to_owned();
        assert!(user.ends_with("@lyncpin.invalid"), "{user}");

        for (search, list, finding) in [
            ("users?like=", "users", user.as_str()),
            ("sessions?like=", "sessions", &user),
            ("history?kind=session&like=", "entries", &user),
            ("directory?search=", "entries", "roth"),
        ] {
            let found = async |text: &str| site.get(&format!("{search}{text}")).await[list].clone();
            WAIT_FOR_API.until_async(search, async || found(finding).await[0].is_object()).await;
            assert_eq!(found("ali").await, json!([]), "{search}");
        }
    });
}

#[test]
fn a_favourite_that_contacts_share_has_the_name_of_their_company() {
    const SWITCHBOARD: &str = "+12065550177";
    run(async {
        let site = Site::open("").await;
        let token = sign_in_without_address(&site).await;
        for name in ["Pia Alt", "Pit Neu"] {
            let contact = json!({ "name": name, "company": "Fabrikam", "numbers": [SWITCHBOARD] });
            site.administer("POST", "contacts", contact).await;
        }
        let favourite = json!({ "do": "add_favourite", "number": SWITCHBOARD });
        assert_eq!(send_request(site.page, &token, "POST", "phone/command", favourite).await.0, 200);

        let people = async || send_request(site.page, &token, "GET", "phone/people", Value::Null).await.1;
        WAIT_FOR_API.until_async("it has a name", async || people().await["favourites"][0]["name"] == "Fabrikam").await;
    });
}
