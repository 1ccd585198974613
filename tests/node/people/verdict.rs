//! The verdict follows the way of a person to the phone page, and a change of the settings keeps that way open.

use std::fs;

use serde_json::json;

use super::domain::Domain;
use super::relay::{Relay, Way};
use super::site::{OTHER_PASSWORD, PASSWORD, Site, WAIT_FOR_API};
use crate::support::http::send_request;
use crate::support::voters::run;
use crate::support::wait::accept_if;

async fn until_headline(site: &Site, words: &str) {
    let probe = async || accept_if(site.get("health").await["headline"].to_string(), |text| text.contains(words));
    WAIT_FOR_API.until_async(words, probe).await;
}

#[test]
#[ignore = "needs Samba and root"]
fn a_node_tests_the_domain_controllers_and_does_not_repeat_a_wrong_password() {
    run(async {
        let mut domain = Domain::part("Probed").await;
        domain.add_person("prober", "10001").await;
        let relay = Relay::to(&domain.lab.address).await;
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, PASSWORD).unwrap();
        let account = format!("user = \"prober@contoso.test\"\npassword_file = {:?}", file.path());
        let mut site = domain.site(&format!("{}\n{account}", relay.setting)).await;
        site.until_listed("prober", "10001").await;
        until_headline(&site, "All is well").await;

        // The users are still read over an open connection, so only the test can notice it.
        relay.set(Way::Full);
        until_headline(&site, "node1: people cannot sign in with their domain account: ldaps://").await;
        relay.set(Way::Open);
        until_headline(&site, "All is well").await;

        fs::write(&file, OTHER_PASSWORD).unwrap();
        site.restart().await;
        until_headline(&site, "the password is wrong").await;
        // Each test opens a connection.
        let before = relay.connections();
        WAIT_FOR_API.until("the node has tested three more times", || relay.connections() >= before + 3).await;
        assert!(domain.failures("prober").await <= 2, "one attempt of the reader, and at most one of the test");
    });
}

#[test]
fn the_wrong_passwords_of_one_person_are_no_trouble_but_those_of_all_are() {
    run(async {
        let site = Site::open("").await;
        for (name, device) in [("ann", "10001"), ("bob", "10002"), ("cem", "10003")] {
            site.enter(name, device, true).await;
            site.add_account(name, name).await;
        }
        for name in ["ann", "ann", "anne", "ann", "bob"] {
            assert_eq!(site.sign_in(name, OTHER_PASSWORD).await.0, 401);
        }
        until_headline(&site, "All is well").await;
        assert_eq!(site.sign_in("cem", OTHER_PASSWORD).await.0, 401);
        until_headline(&site, "node1: all recent sign-ins to the phone page have failed, for 3 people").await;
        site.token("bob").await;
        until_headline(&site, "All is well").await;
    });
}

#[test]
fn the_networks_of_the_page_may_be_narrowed_but_not_so_that_its_people_lose_it() {
    run(async {
        let site = Site::open("").await;
        site.add_account("reception", "reception").await;
        site.token("reception").await;
        for (network, expected) in [("192.168.0.0/16", 422), ("127.0.0.0/24", 200)] {
            let change = json!({ "base": 0, "sections": { "phone_page": { "trusted_peers": [network] } } });
            let (status, reply) = send_request(site.node.admin, "", "POST", "/api/v1/settings", change).await;
            assert_eq!(status, expected, "{network}: {reply}");
            assert_eq!(reply.to_string().contains("such as those at 127.0.0.1"), expected == 422, "{reply}");
        }
    });
}
