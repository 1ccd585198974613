//! A sign-in with a domain account ends with its right, and when the right cannot be checked.

use std::cell::Cell;
use std::rc::Rc;

use serde_json::Value;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};

use super::domain::Domain;
use super::site::{OTHER_PASSWORD, PASSWORD, Site, until};
use crate::support::voters::run;

async fn until_signed_out(site: &Site, token: &str) {
    until("the sign-in to the admin page ends", async || site.role(token).await.is_null()).await;
}

async fn until_trouble(site: &Site, words: &str, is_shown: bool) {
    until(&format!("{words}: {is_shown}"), async || site.troubles().await.contains(words) == is_shown).await;
}

#[test]
fn a_missing_group_gives_no_role_and_the_others_are_still_checked() {
    run(async {
        let Some(mut domain) = Domain::part("Groups lost").await else { return };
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
fn a_mailing_list_with_the_name_of_a_group_neither_gives_nor_keeps_a_role() {
    run(async {
        let Some(mut domain) = Domain::part("Groups twice").await else { return };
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
fn a_primary_group_gives_its_role() {
    run(async {
        let Some(mut domain) = Domain::part("Primary").await else { return };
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
fn a_new_password_in_the_domain_ends_the_sign_ins_at_both_pages() {
    run(async {
        let Some(mut domain) = Domain::part("Passwords").await else { return };
        let (site, phone, admin) = at_both_pages(&mut domain, "robbed", "").await;
        domain.set_password("robbed", OTHER_PASSWORD).await;
        let new = site.sign_in("robbed", OTHER_PASSWORD).await.1["token"].as_str().unwrap().to_owned();
        site.until_signed_out(&phone).await;
        until_signed_out(&site, &admin).await;
        assert_eq!(site.phone(&new).await.0, 200);

        // "User must change password at next logon".
        domain.set("robbed", &[("pwdLastSet", "0")]).await;
        site.until_signed_out(&new).await;
    });
}

#[test]
fn an_account_whose_state_may_not_be_read_is_not_taken_for_enabled() {
    run(async {
        let Some(mut domain) = Domain::part("Hardened").await else { return };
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

/// Leads to the domain controller while the returned value is true. The certificate names only its address.
async fn relay(address: &str) -> (u16, Rc<Cell<bool>>) {
    let listener = TcpListener::bind((address, 0)).await.unwrap();
    let (port, is_open) = (listener.local_addr().unwrap().port(), Rc::new(Cell::new(true)));
    let (address, state) = (address.to_owned(), is_open.clone());
    tokio::task::spawn_local(async move {
        while let Ok((mut near, _)) = listener.accept().await {
            let (mut far, state) = (TcpStream::connect((address.as_str(), 636)).await.unwrap(), state.clone());
            tokio::task::spawn_local(async move {
                let closed = async {
                    while state.get() {
                        tokio::time::sleep(std::time::Duration::from_millis(20)).await;
                    }
                };
                tokio::select! {
                    biased;
                    () = closed => {}
                    _ = copy_bidirectional(&mut near, &mut far) => {}
                }
            });
        }
    });
    (port, is_open)
}

#[test]
fn sign_ins_end_if_no_domain_controller_answers_for_long_also_across_a_restart() {
    run(async {
        let Some(mut domain) = Domain::part("Outage").await else { return };
        let (port, is_open) = relay(&domain.lab.address).await;
        let settings = format!("servers = [\"ldaps://{}:{port}\"]\nsign_in_grace_s = 3", domain.lab.address);
        let (mut site, phone, admin) = at_both_pages(&mut domain, "cutoff", &settings).await;
        site.add_account("spare", "cutoff").await;
        let spare = site.token("spare").await;

        is_open.set(false);
        until_trouble(&site, "sign-ins with domain accounts cannot be checked", true).await;
        site.restart().await;
        assert!(site.troubles().await.contains("cannot be checked"), "the start of the outage is stored");
        site.until_signed_out(&phone).await;
        until_signed_out(&site, &admin).await;
        assert_ne!(site.phone(&spare).await.1["user"], Value::Null, "accounts of the gateway need no domain");
        is_open.set(true);
        until_trouble(&site, "cannot be checked", false).await;
    });
}
