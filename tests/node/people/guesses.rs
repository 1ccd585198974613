//! Wrong passwords lock out the client that sends them, and no account of the domain.

use futures_util::future::join_all;
use serde_json::json;

use super::domain::Domain;
use super::site::{PASSWORD, Site, send_request};
use crate::support::voters::run;

/// Sends a wrong password for each name at once, in turn to the phone page at either port. Returns the statuses.
async fn guess(site: &Site, names: &[impl AsRef<str>]) -> Vec<u16> {
    let one = async |(name, at): (&str, _)| {
        send_request(at, "", "POST", "phone/sign-in", json!({ "name": name, "password": "wrong" })).await.0
    };
    let ports = [site.page, site.node.admin].into_iter().cycle();
    let mut statuses = join_all(names.iter().map(AsRef::as_ref).zip(ports).map(one)).await;
    statuses.sort_unstable();
    statuses
}

#[test]
#[ignore = "needs Samba and root"]
fn no_password_is_tried_for_an_account_without_a_phone_or_for_that_of_the_gateway() {
    run(async {
        let mut domain = Domain::part("No phone").await;
        domain.add_account("nophone", "nophone").await;
        domain.add_account("gateway", "gateway").await;
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("password");
        std::fs::write(&file, PASSWORD).unwrap();
        let own = format!("user = \"gateway@contoso.test\"\npassword_file = {file:?}\nviewer_group = \"Domain Users\"");
        let site = domain.site(&own).await;
        site.enter("gateway", "10001", true).await;

        assert_eq!(guess(&site, &["nophone", r"CONTOSO\gateway", "Gateway@contoso.test"].repeat(4)).await, [401; 12]);
        assert_eq!(site.sign_in_as_operator("gateway", "wrong").await.0, 401);
        assert_eq!((domain.failures("nophone").await, domain.failures("gateway").await), (0, 0));
        let (unknown, without) = tokio::join!(site.sign_in("nobody", PASSWORD), site.sign_in("nophone", PASSWORD));
        assert_eq!(unknown, without, "the answer does not show which accounts exist");
    });
}

#[test]
#[ignore = "needs Samba and root"]
fn the_name_of_another_domain_is_an_unknown_account() {
    run(async {
        let mut domain = Domain::part("Other domain").await;
        domain.add_person("annika", "10001").await;
        domain.add_group("Annikas", "Annikas", "annika").await;
        let site = domain.site("viewer_group = \"Annikas\"").await;
        site.until_listed("annika", "10001").await;
        for name in [r"contoso\Annika", r"contoso.test\annika"] {
            site.token(name).await;
        }
        let foreign = [r"FABRIKAM\annika", r"\annika", "annika@fabrikam.test", r"CONTOSO\annika@fabrikam.test"];
        for (status, reply) in join_all(foreign.map(|name| site.sign_in(name, PASSWORD))).await {
            assert_eq!(status, 401, "{reply}");
        }
        assert_eq!(site.sign_in_as_operator(foreign[0], PASSWORD).await.0, 401);
        guess(&site, &foreign).await;
        assert_eq!(domain.failures("annika").await, 0);
    });
}

#[test]
#[ignore = "needs Samba and root"]
fn guesses_count_for_the_account_under_every_name_and_at_either_port() {
    run(async {
        let mut domain = Domain::part("Spellings").await;
        domain.add_account("victim", "v.ictim").await;
        domain.give_phone("victim", "victim", "10001").await;
        domain.add_person("bystander", "10002").await;
        let site = domain.site("").await;
        site.until_listed("bystander", "10002").await;
        site.token("victim").await;

        let names = ["victim", " VICTIM\t", r"CONTOSO\victim", r"contoso.test\victim", "v.ictim@contoso.test"];
        let names = [names.as_slice(), &["victim@contoso.test", "V.Ictim@CONTOSO.test "]].concat().repeat(2);
        assert_eq!(guess(&site, &names).await, [[401; 10].as_slice(), &[429; 4]].concat());
        site.token("bystander").await;

        // Another node has counted nothing, but the domain has.
        let other = domain.site("").await;
        other.until_listed("victim", "10001").await;
        assert_eq!(guess(&other, &["victim"; 3]).await, [401; 3]);
        assert_eq!(domain.failures("victim").await, 4, "the fifth would lock the account");
    });
}

#[test]
fn wrong_passwords_of_others_at_the_same_address_do_not_lock_a_person_out() {
    run(async {
        let site = Site::open("").await;
        site.add_account("desk", "reception").await;
        let names: Vec<String> = (0..12).map(|n| format!("colleague{n}")).collect();
        let at_page = join_all(names.iter().map(|name| site.sign_in(name, "wrong"))).await;
        assert_eq!(at_page.iter().map(|(status, _)| *status).collect::<Vec<_>>(), [401; 12]);
        assert_eq!(site.sign_in("desk", PASSWORD).await.0, 200);

        assert_eq!(guess(&site, &["desk", " Desk "].repeat(6)).await, [[401; 10].as_slice(), &[429; 2]].concat());
        assert_eq!(site.sign_in_as_operator("desk", "wrong").await.0, 429, "the other page adds no guesses");
    });
}
