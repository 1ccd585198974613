//! A person of the domain is an account, whichever address it has.

use lyncpin_lab::pbx::Request::{Hangup, Ring};
use serde_json::{Value, json};

use super::domain::Domain;
use super::site::{PASSWORD, Site, WAIT_FOR_API, line, send_request};
use crate::support::voters::run;

async fn until_user(site: &Site, token: &str, name: &str) {
    let user = format!("sip:{name}@contoso.test");
    WAIT_FOR_API
        .until_async("the sign-in follows its person", async || site.phone(token).await.1["user"] == user)
        .await;
}

#[test]
#[ignore = "needs Samba and root"]
fn a_person_gets_no_call_from_before_the_address_was_theirs() {
    run(async {
        let mut domain = Domain::part("Successor").await;
        domain.add_person("former", "10001").await;
        let site = domain.site("[calls]\nwatch = true\nlist = \"full\"\n").await;
        site.until_listed("former", "10001").await;
        // She never opens the phone page, so only the journal of her phone has her address.
        let is_watched = async || site.get("sessions?like=former").await["total"] == 1;
        WAIT_FOR_API.until_async("her phone is watched", is_watched).await;
        assert!(site.phones.request(Ring { device: "10001".into(), from: Some("+15035550100".into()) }).await.is_ok());
        let rings = async || site.get("sessions?like=former").await["sessions"][0]["calls"][0].is_object();
        WAIT_FOR_API.until_async("it rings", rings).await;
        assert!(site.phones.request(Hangup { device: "10001".into(), call: None }).await.is_ok());

        domain.delete("former").await;
        let is_gone = async || site.get("users?like=former").await["total"] == 0;
        WAIT_FOR_API.until_async("she has left the list", is_gone).await;
        domain.add_person("former", "10002").await;
        site.until_listed("former", "10002").await;
        let successor = site.token("former").await;
        assert_eq!(site.until_ready(&successor, "10002").await["recent"], json!([]));
    });
}

#[test]
#[ignore = "needs Samba and root"]
fn a_renamed_person_keeps_her_calls_and_gets_nothing_of_the_colleague_with_her_former_address() {
    run(async {
        let mut domain = Domain::part("Renamed").await;
        domain.add_person("amiller", "10001").await;
        let site = domain.site("").await;
        site.until_listed("amiller", "10001").await;
        // In this order, because a domain sign-in removes the person's local account.
        let anna = site.token("amiller").await;
        site.add_account("anna.spare", "amiller").await;
        let spare = site.token("anna.spare").await;
        site.miss_a_call(&anna, "10001").await;

        domain.set("amiller", &[("sAMAccountName", "aberg"), ("userPrincipalName", "aberg@contoso.test")]).await;
        domain.give_phone("amiller", "aberg", "10001").await;
        domain.add_account("andy", "amiller").await;
        domain.give_phone("andy", "amiller", "10002").await;
        site.until_listed("aberg", "10001").await;
        site.until_listed("amiller", "10002").await;
        for token in [&anna, &spare] {
            let choice = json!({ "line": line("10002"), "device": "10002" });
            assert_ne!(send_request(site.page, token, "PUT", "phone/appearance", choice).await.0, 200);
            until_user(&site, token, "aberg").await;
        }

        let andy = site.token("amiller@contoso.test").await;
        site.until_ready(&andy, "10002").await;
        assert_eq!(site.dial(&andy).await.as_deref(), Some("10002"));
        assert_eq!(site.missed(&andy).await, 0);
        site.until_ready(&site.token("anna.spare").await, "10001").await;
        assert_eq!(site.phone(&andy).await.1["recent"], json!([]));
        WAIT_FOR_API.until_async("her missed call has followed her", async || site.missed(&anna).await == 1).await;
        site.until_ready(&anna, "10001").await;
        assert_eq!(site.dial(&anna).await.as_deref(), Some("10001"));

        site.administer("PUT", "accounts/anna.spare", json!({ "user": "sip:amiller@contoso.test" })).await;
        site.until_ready(&site.token("anna.spare").await, "10002").await;
    });
}

#[test]
#[ignore = "needs Samba and root"]
fn two_people_who_swap_their_addresses_keep_their_own_phones_and_calls() {
    run(async {
        let mut domain = Domain::part("Swapped").await;
        domain.add_person("left", "10001").await;
        domain.add_person("right", "10002").await;
        let site = domain.site("").await;
        site.until_listed("right", "10002").await;
        let former = [site.token("left").await, site.token("right").await];
        site.miss_a_call(&former[0], "10001").await;

        domain.give_phone("left", "right", "10001").await;
        let is_shared = async || site.get("users?like=sip:left@").await["total"] == 0;
        WAIT_FOR_API.until_async("both accounts have one address", is_shared).await;
        assert_eq!(site.phone(&former[1]).await.0, 200);
        domain.give_phone("right", "left", "10002").await;
        site.until_listed("left", "10002").await;
        site.until_listed("right", "10001").await;
        let [left, right] = former;
        until_user(&site, &left, "right").await;
        until_user(&site, &right, "left").await;
        WAIT_FOR_API.until_async("the missed call has followed", async || site.missed(&left).await == 1).await;
        assert_eq!(site.missed(&right).await, 0);
        for (token, device) in [(&left, "10001"), (&right, "10002")] {
            site.until_ready(token, device).await;
            assert_eq!(site.dial(token).await.as_deref(), Some(device));
        }
    });
}

#[test]
#[ignore = "needs Samba and root"]
fn a_new_account_with_the_name_of_a_deleted_one_inherits_nothing() {
    run(async {
        let mut domain = Domain::part("Recreated").await;
        domain.add_account("temp", "temp").await;
        let site = domain.site("").await;
        site.enter("temp", "10001", true).await;
        let former = site.token("temp").await;
        site.miss_a_call(&former, "10001").await;

        domain.delete("temp").await;
        domain.add_account("temp", "temp").await;
        let new = site.token("temp").await;
        assert_eq!(site.phone(&former).await.0, 401);
        WAIT_FOR_API.until_async("no call of the former person is shown", async || site.missed(&new).await == 0).await;
    });
}

#[test]
#[ignore = "needs Samba and root"]
fn a_log_on_name_is_not_the_address_of_another_account() {
    run(async {
        let mut domain = Domain::part("Smiths").await;
        domain.add_account("jane", "jane").await;
        domain.give_phone("jane", "j.smith", "10001").await;
        domain.add_account("john", "j.smith").await;
        domain.set("john", &[("msRTCSIP-PrimaryUserAddress", "sip:john@contoso.test")]).await;
        // Her phone is entered by hand, so only the domain shows whose address it is.
        domain.add_account("mary", "mary").await;
        domain.set("mary", &[("msRTCSIP-PrimaryUserAddress", "sip:M.Smith@contoso.test")]).await;
        domain.add_account("mark", "m.smith").await;
        let site = domain.site("").await;
        site.enter("m.smith", "10002", true).await;
        site.until_listed("j.smith", "10001").await;
        site.until_ready(&site.token("jane").await, "10001").await;
        site.until_ready(&site.token("mary").await, "10002").await;

        for name in ["john", "j.smith@contoso.test", "mark"] {
            let (status, reply) = site.sign_in(name, PASSWORD).await;
            let why = reply.get("error").and_then(Value::as_str).unwrap_or_default();
            assert!(status == 401 && why.contains("you have no phone here"), "{name}: {reply}");
        }
    });
}
