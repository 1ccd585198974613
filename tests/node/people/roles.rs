//! A sign-in with a domain account ends with its right, and when the right cannot be checked.

use serde_json::{Value, json};

use super::domain::Domain;
use super::relay::{Relay, Way};
use super::site::{OTHER_PASSWORD, PASSWORD, Site, WAIT_FOR_API, send_request};
use crate::support::voters::run;

async fn until_signed_out(site: &Site, token: &str) {
    WAIT_FOR_API.until_async("the sign-in to the admin page ends", async || site.role(token).await.is_null()).await;
}

async fn until_trouble(site: &Site, words: &str, is_shown: bool) {
    WAIT_FOR_API
        .until_async(&format!("{words}: {is_shown}"), async || site.troubles().await.contains(words) == is_shown)
        .await;
}

#[test]
#[ignore = "needs Samba and root"]
fn a_missing_group_gives_no_role_and_the_others_are_still_checked() {
    run(async {
        let mut domain = Domain::part("Groups lost").await;
        for name in ["ada", "alan", "vera"] {
            domain.add_account(name, name).await;
        }
        domain.add_group("Chiefs", "Chiefs", "ada").await;
        domain.add_group("Deputies", "Deputies", "alan").await;
        domain.add_group("Desk", "Desk", "vera").await;
        let groups = "administrator_group = \"Chiefs\"\noperator_group = \"Deputies\"\nviewer_group = \"Desk\"";
        let site = domain.site(groups).await;
        let (ada, vera) = (site.operator_token("ada").await, site.operator_token("vera").await);

        domain.delete("Desk").await;
        domain.set("ada", &[("userAccountControl", "514")]).await;
        until_signed_out(&site, &ada).await;
        until_signed_out(&site, &vera).await;
        until_trouble(&site, r#"there is no group \"Desk\""#, true).await;
        assert_eq!(site.role(&site.operator_token("alan").await).await, "operator");
        domain.add_group("Desk", "Desk", "vera").await;
        until_trouble(&site, "there is no group", false).await;
    });
}

#[test]
#[ignore = "needs Samba and root"]
fn a_mailing_list_with_the_name_of_a_group_neither_gives_nor_keeps_a_role() {
    run(async {
        let mut domain = Domain::part("Groups twice").await;
        for name in ["boss", "intern"] {
            domain.add_account(name, name).await;
        }
        domain.add_group("Telephony administrators", "Bosses", "boss").await;
        let site = domain.site("administrator_group = \"Bosses\"").await;
        let boss = site.operator_token("boss").await;

        domain.add_group("Bosses", "bosses-mail", "intern").await;
        domain.set("Telephony administrators", &[("member", "")]).await;
        until_signed_out(&site, &boss).await;
        assert_eq!(site.sign_in_as_operator("intern", PASSWORD).await.0, 401);
    });
}

#[test]
#[ignore = "needs Samba and root"]
fn a_primary_group_gives_its_role() {
    run(async {
        let mut domain = Domain::part("Primary").await;
        for name in ["prima", "plain"] {
            domain.add_account(name, name).await;
        }
        domain.add_group("Inner circle", "Inner circle", "prima").await;
        domain.add_group("Outer circle", "Outer circle", "Inner circle").await;
        let number = domain.get("Inner circle", "primaryGroupToken").await;
        domain.set("prima", &[("primaryGroupID", &number)]).await;
        let site = domain.site("administrator_group = \"Outer circle\"\nviewer_group = \"Domain Users\"").await;
        for (name, role) in [("prima", "administrator"), ("plain", "viewer")] {
            assert_eq!(site.role(&site.operator_token(name).await).await, role);
        }
    });
}

/// A person with a phone and a role, signed in at both pages.
async fn at_both_pages(domain: &mut Domain, name: &str, settings: &str) -> (Site, String, String) {
    domain.add_account(name, name).await;
    let group = format!("{name} and team");
    domain.add_group(&group, &group, name).await;
    let site = domain.site(&format!("operator_group = {group:?}\n{settings}")).await;
    site.enter(name, "10001", true).await;
    let (phone, admin) = (site.token(name).await, site.operator_token(name).await);
    (site, phone, admin)
}

#[test]
#[ignore = "needs Samba and root"]
fn a_new_password_in_the_domain_ends_the_sign_ins_at_both_pages() {
    run(async {
        let mut domain = Domain::part("Passwords").await;
        let (site, phone, admin) = at_both_pages(&mut domain, "robbed", "").await;
        let create_token = async |sign_in: &str| {
            let request = json!({ "name": "CRM", "scope": "dial" });
            send_request(site.page, sign_in, "POST", "phone/tokens", request).await.1["token"]
                .as_str()
                .unwrap()
                .to_owned()
        };
        let stolen = create_token(&phone).await;
        // 403: it is valid, but not for this route.
        assert_eq!(site.phone(&stolen).await.0, 403);
        domain.set_password("robbed", OTHER_PASSWORD).await;
        let new = site.sign_in("robbed", OTHER_PASSWORD).await.1["token"].as_str().unwrap().to_owned();
        site.until_signed_out(&phone).await;
        until_signed_out(&site, &admin).await;
        site.until_signed_out(&stolen).await;
        assert_eq!(site.phone(&new).await.0, 200);

        let own = create_token(&new).await;
        assert_eq!(site.phone(&own).await.0, 403);
        // "User must change password at next logon".
        domain.set("robbed", &[("pwdLastSet", "0")]).await;
        site.until_signed_out(&new).await;
        site.until_signed_out(&own).await;
    });
}

#[test]
#[ignore = "needs Samba and root"]
fn an_account_whose_state_may_not_be_read_is_not_taken_for_enabled() {
    run(async {
        let mut domain = Domain::part("Hardened").await;
        let (site, phone, admin) = at_both_pages(&mut domain, "hidden", "").await;
        domain.show_control("hidden", false).await;
        domain.set("hidden", &[("userAccountControl", "514")]).await;
        site.until_signed_out(&phone).await;
        until_signed_out(&site, &admin).await;
        until_trouble(&site, "may not read its userAccountControl", true).await;

        domain.set("hidden", &[("userAccountControl", "512")]).await;
        assert_eq!(site.sign_in("hidden", PASSWORD).await.0, 401);
        domain.show_control("hidden", true).await;
        until_trouble(&site, "may not read its", false).await;
        site.token("hidden").await;
    });
}

#[test]
#[ignore = "needs Samba and root"]
fn sign_ins_end_if_no_domain_controller_answers_for_long_also_across_a_restart() {
    run(async {
        let mut domain = Domain::part("Outage").await;
        let relay = Relay::to(&domain.lab.address).await;
        let settings = format!("{}\nsign_in_grace_s = 3", relay.setting);
        let (mut site, phone, admin) = at_both_pages(&mut domain, "cutoff", &settings).await;
        site.add_account("spare", "cutoff").await;
        let spare = site.token("spare").await;

        relay.set(Way::Closed);
        until_trouble(&site, "sign-ins with domain accounts cannot be checked", true).await;
        site.restart().await;
        site.until_signed_out(&phone).await;
        until_signed_out(&site, &admin).await;
        // Without a sign-in no time of grace begins. So this trouble shows that the start of the outage is stored.
        site.restart().await;
        until_trouble(&site, "does not answer; they have ended", true).await;
        assert_ne!(site.phone(&spare).await.1["user"], Value::Null, "accounts of the gateway need no domain");
        relay.set(Way::Open);
        until_trouble(&site, "cannot be checked", false).await;
    });
}

#[test]
#[ignore = "needs Samba and root"]
fn a_right_password_is_never_called_wrong_because_the_domain_controller_is_slow_or_full() {
    run(async {
        let mut domain = Domain::part("Slow").await;
        let relay = Relay::to(&domain.lab.address).await;
        let (mut site, ..) = at_both_pages(&mut domain, "patient", &relay.setting).await;

        // The checks of each second still succeed, on their open connection. A password needs a new one.
        relay.set(Way::Full);
        for _ in 0..2 {
            let (_, reply) = site.sign_in_as_operator("patient", PASSWORD).await;
            assert!(reply["error"].to_string().contains("Active Directory does not answer"), "{reply}");
        }
        assert_eq!(site.sign_in("patient", PASSWORD).await.0, 503);

        relay.set(Way::Slow);
        site.restart().await;
        site.operator_token("patient").await;
    });
}
