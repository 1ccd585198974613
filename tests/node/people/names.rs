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
fn a_search_finds_a_name_but_no_part_of_a_generated_address() {
    run(async {
        let site = Site::open("").await;
        sign_in_without_address(&site).await;
        let user = site.get("users?like=roth").await["users"][0]["user"].as_str().unwrap().to_owned();
        assert!(user.ends_with("@lyncpin.invalid"), "{user}");

        let of_addresses =
            [("users?like=", "users"), ("sessions?like=", "sessions"), ("history?kind=session&like=", "entries")];
        let found =
            async |(search, list): (&str, &str), text: &str| site.get(&format!("{search}{text}")).await[list].clone();
        for route in of_addresses.into_iter().chain([("directory?search=", "entries")]) {
            WAIT_FOR_API.until_async(route.0, async || found(route, "roth+ben").await[0].is_object()).await;
            assert_eq!(found(route, "ali").await, json!([]), "{route:?}");
        }
        for route in of_addresses {
            assert!(found(route, &user).await[0].is_object(), "{route:?}");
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
