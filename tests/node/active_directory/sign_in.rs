//! People who sign in to the admin API with their domain account.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use lyncpin::gateway::api::API;
use lyncpin::gateway::{self, Gateway};
use lyncpin_config::{Admin, Secret};
use lyncpin_core::people::user_profile::{Choice, PhoneAccount, PhoneSignIn, UserProfile};
use lyncpin_http::{AdminServer, Role, hash_of};
use lyncpin_node::transport::library_tls;
use lyncpin_people::accounts::account_book::Account;
use lyncpin_people::accounts::records::SiteAccounts;
use lyncpin_people::active_directory::{DomainAccounts, LogOn, NotSignedIn};
use lyncpin_phone_page::PhonePage;
use serde_json::{Value, json};

use super::administrator::Administrator;
use super::gateway::start;
use super::lab::{Lab, WAIT_FOR_DOMAIN};
use crate::support::gateway::users_of;
use crate::support::http::send_request;

const HOUR_MS: u64 = 3_600_000;
const PASSWORD: &str = "Person-Passw0rd";
/// `Phones` contains it, so its members are in a group in a group.
const INNER_GROUP: &str = "CN=Berlin Phones,OU=Groups,DC=contoso,DC=test";

async fn sign_in(at: SocketAddr, name: &str, password: &str) -> (u16, Value) {
    let body = json!({ "name": name, "password": password });
    send_request(at, "", "POST", "/api/v1/sign-in", body).await
}

async fn me(at: SocketAddr, token: &Value) -> (u16, Value) {
    send_request(at, token.as_str().unwrap(), "GET", "/api/v1/me", Value::Null).await
}

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn each_refusal_has_its_reason_for_the_log() {
    let mut lab = Lab::start();
    let mut administrator = Administrator::of(&lab).await;
    for user in [7, 8, 25] {
        administrator.set_password(user, PASSWORD).await;
    }
    let authority = lab.authority();
    let tls = Arc::new(move || library_tls(Some(&authority)).map_err(|why| why.to_string()));
    // StartTLS, although the password of the reader may go in clear.
    let servers = format!("servers = [\"ldap://{}\"]", lab.address);
    let accounts = DomainAccounts::new(lab.config(&servers).active_directory, tls);
    let groups = ["Phones".to_owned()];
    let check = async |name: &str, password: &str| accounts.sign_in(name, &Secret::new(password), &groups).await;
    let person = check("user7", PASSWORD).await.unwrap();
    assert_eq!((person.name.as_str(), person.sip.as_deref()), ("user7@contoso.test", Some("sip:user7@contoso.test")));
    for name in ["USER7", r"CONTOSO\user7", "user7@contoso.test"] {
        assert_eq!(check(name, PASSWORD).await.as_ref(), Ok(&person), "{name}");
    }
    let refused = |user: &str, why| Err(NotSignedIn::LogOn { account: format!("{user}@contoso.test"), why });
    assert_eq!(check("user7", "wrong").await, refused("user7", LogOn::Wrong));
    assert_eq!(check("user25", PASSWORD).await, refused("user25", LogOn::Disabled));
    let account = "user8@contoso.test".to_owned();
    assert_eq!(check("user8", PASSWORD).await, Err(NotSignedIn::NoGroup { account }));
    for (name, password) in [("user7", ""), ("nobody", PASSWORD), ("user7)(cn=*", PASSWORD), ("*", PASSWORD), ("", "")]
    {
        assert_eq!(check(name, password).await, Err(NotSignedIn::Unknown), "{name}");
    }
    let ids = [person.id.clone(), "no id".to_owned()];
    assert_eq!(accounts.usable(&ids, &groups).await, Ok(vec![person]));
    lab.run_command("stop");
    assert!(matches!(check("user7", PASSWORD).await, Err(NotSignedIn::Down(_))));
}

/// That version stores neither whose record it is, nor the time of a password.
async fn records_of_an_older_version_are_tied_to_their_accounts(gateway: &Gateway, administrator: &mut Administrator) {
    let phones = PhonePage::of(&*gateway.backend()).unwrap();
    let user = |number: usize| format!("sip:user{number}@contoso.test");
    let (users, _) = users_of(gateway).listed_users("user", None, None, usize::MAX);
    let now_ms = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as u64;
    // Address 11 has a sign-in of its own account, address 12 one of another account, and address 14 has none.
    // User 5 has a new password.
    for (number, signed_in) in
        [(11, Some((11, now_ms))), (12, Some((11, now_ms))), (14, None), (5, Some((5, now_ms - HOUR_MS)))]
    {
        let sign_in = signed_in.map(|(number, began_ms)| {
            let id = users.iter().find(|listed| listed.user == user(number)).unwrap().id.clone();
            PhoneSignIn::new("old".into(), PhoneAccount::Domain(id), began_ms)
        });
        let choice =
            Choice { line: format!("tel:{number}"), device: number.to_string(), partition: None, system: None };
        let write = move |profile: &mut UserProfile| {
            profile.chosen = Some(choice.clone());
            sign_in.iter().for_each(|sign_in| profile.begin(sign_in.clone()));
        };
        phones.change_record(&user(number), write).await.unwrap();
    }
    let is_signed_in = |number| phones.record(&user(number)).sign_in("old", now_ms).is_some();
    WAIT_FOR_DOMAIN
        .until("the sign-ins of a stranger and of a former password end", || !is_signed_in(12) && !is_signed_in(5))
        .await;
    assert!(is_signed_in(11));
    for number in [11, 14] {
        let renamed = format!("sip:renamed{number}@contoso.test");
        administrator.set(number, "userPrincipalName", &renamed["sip:".len()..]).await;
        administrator.set(number, "msRTCSIP-PrimaryUserAddress", &renamed).await;
        let chosen = |user: &str| phones.record(user).chosen.map(|choice| choice.device);
        WAIT_FOR_DOMAIN.until("the choice follows", || chosen(&renamed) == Some(number.to_string())).await;
        assert_eq!((chosen(&user(number)), is_signed_in(number)), (None, false));
    }
}

#[test]
#[ignore = "needs Samba and root"]
fn people_sign_in_through_their_groups_and_local_accounts_also_while_the_domain_is_down() {
    let mut lab = Lab::start();
    let folder = tempfile::tempdir().unwrap();
    gateway::block_on(async {
        let mut administrator = Administrator::of(&lab).await;
        for user in [5, 7, 8, 10, 11] {
            administrator.set_password(user, PASSWORD).await;
        }
        let settings = "poll_s = 1\noperator_group = \"Phones\"\nadministrator_group = \"Domain Admins\"";
        let page = "[phone_page]\nlisten = [\"tcp://127.0.0.1:1\"]\n";
        let gateway = start(folder.path(), &(lab.settings(settings) + page)).await;
        let backend = gateway.backend();
        let password = hash_of(PASSWORD).unwrap();
        let grace = Account { name: "grace".into(), role: Role::Viewer, password, user: None };
        SiteAccounts::of(&*backend).unwrap().change(|book| book.add(grace.clone())).await.unwrap();
        let config = Admin { listen: vec!["tcp://127.0.0.1:0".parse().unwrap()], ..Admin::default() };
        let server = AdminServer::start(&API, &config, backend, None).await.unwrap();
        let at = server.addresses()[0];

        let is_listed =
            || gateway.node().session_config.load().user_index.appearance("sip:user8@contoso.test", None).is_ok();
        WAIT_FOR_DOMAIN.until("the users are read", is_listed).await;
        let (status, reply) = sign_in(at, "user7", PASSWORD).await;
        let expected = (200, &json!("user7@contoso.test"), &json!("operator"));
        assert_eq!((status, &reply["name"], &reply["role"]), expected, "{reply}");
        let other = sign_in(at, r"CONTOSO\user5", PASSWORD).await.1;
        let proof = json!({ "name": "user7@contoso.test", "role": "operator", "proof": "domain" });
        assert_eq!(me(at, &reply["token"]).await, (200, proof));
        let wrong = sign_in(at, "user7", "wrong").await;
        assert_eq!(wrong.0, 401);
        for (name, password) in [("user7", ""), ("user8", PASSWORD), ("nobody", PASSWORD), ("grace", "wrong")] {
            assert_eq!(sign_in(at, name, password).await, wrong, "a stranger does not learn why: {name}");
        }

        // The phone page needs no group, but a phone.
        let phone = async |name: &str, password: &str| {
            let body = json!({ "name": name, "password": password });
            let asking = send_request(at, "", "POST", "/api/v1/phone/sign-in", body);
            asking.await
        };
        let (status, person) = phone("user8", PASSWORD).await;
        assert_eq!((status, &person["user"]), (200, &json!("sip:user8@contoso.test")));
        assert_eq!(
            (phone("user8", "wrong").await.0, phone("user8", "").await.0, phone("user10", PASSWORD).await.0),
            (401, 401, 401)
        );

        records_of_an_older_version_are_tied_to_their_accounts(&gateway, &mut administrator).await;

        administrator.leave_group(7, INNER_GROUP).await;
        let is_signed_out = async || me(at, &reply["token"]).await.0 != 200;
        WAIT_FOR_DOMAIN.every_ms(100).until_async("the former member is signed out", is_signed_out).await;
        assert_eq!(me(at, &other["token"]).await.0, 200);

        lab.run_command("stop");
        let (status, reply) = sign_in(at, "user5", PASSWORD).await;
        assert!(status == 401 && reply["error"].to_string().contains("does not answer"), "{reply}");
        assert_eq!(sign_in(at, "grace", PASSWORD).await.0, 200);
        assert_eq!(me(at, &other["token"]).await.0, 200, "who is signed in stays so");
        drop(server);
        gateway.stop().await;
    });
}
