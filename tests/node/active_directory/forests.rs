//! Resource forests, central forests, and forests of several domains.

use super::site::{Site, USERS, assert_has, group, person, without};

/// S-1-5-21-1-2-3-4, whose bytes are also text.
const SID: &str = "\x01\x05\0\0\0\0\0\x05\x15\0\0\0\x01\0\0\0\x02\0\0\0\x03\0\0\0\x04\0\0\0";

#[test]
#[ignore = "needs Samba and root"]
fn disabled_accounts_and_contacts_are_users_while_they_are_linked_and_enabled_for_lync() {
    let mut site = Site::start("forest");
    site.set(&person("user1"), "msRTCSIP-OriginatorSid", SID);
    site.set(&person("user1"), "userAccountControl", "546");
    let node = site.node("");
    node.until_users(&USERS);
    let bert = [
        ("objectClass", "contact"),
        ("msRTCSIP-OriginatorSid", SID),
        ("msRTCSIP-PrimaryUserAddress", "sip:bert@contoso.test"),
        ("msRTCSIP-UserEnabled", "TRUE"),
        ("msRTCSIP-OptionFlags", "272"),
        ("msRTCSIP-Line", "tel:+14255550102;ext=5102"),
    ];
    site.add(&person("bert"), &bert);
    let all = [&["bert"], &USERS[..]].concat();
    node.until_users(&all);
    node.until_well();

    site.set(&person("user1"), "msRTCSIP-UserEnabled", "FALSE");
    site.set(&person("bert"), "msRTCSIP-OriginatorSid", "");
    node.until_users(&without(&USERS, "user1"));
    let (_, report) = site.check("");
    assert_has(&report, &["2: the user is disabled in Lync", "1: the contact is not linked to an account"]);
    site.set(&person("bert"), "msRTCSIP-OriginatorSid", SID);
    node.until_users(&without(&all, "user1"));
    site.delete(&person("bert"));
    node.until_users(&without(&USERS, "user1"));
}

#[test]
#[ignore = "needs Samba and root"]
fn a_global_catalogue_gives_all_domains_and_a_controller_names_those_left_out() {
    let mut site = Site::start("forest");
    site.lab.base = None;
    let (works, report) = site.check("");
    assert!(works, "{report}");
    assert_has(&report, &["8 users", "domains that are left out: emea.contoso.test -> "]);
    let emea = "base = \"DC=emea,DC=contoso,DC=test\"";
    assert_has(&site.check(emea).1, &["`base` is in emea.contoso.test", "port 3269"]);

    let catalog = format!("servers = [\"ldaps://{}:3269\"]", site.lab.address);
    let check = |more: &str| site.check(&format!("{catalog}\n{more}")).1;
    assert_has(&check(emea), &["2 users", "domains that are left out: contoso.test -> "]);
    let all = ["domains that are read: contoso.test, emea.contoso.test", "catalogue lacks: accountExpires"];
    assert_has(&check(""), &all);
    // Both have the number 513.
    assert_has(&check("licensed_group = \"Domain Users\""), &["10 users, 8 of them"]);
    assert_has(&check("licensed_group = 'EMEA\\EMEA Users'"), &["10 users, 2 of them"]);
    assert_has(&check("licensed_group = 'EMEA\\Domain Users'"), &["there is no group"]);

    let node = site.node(&format!("{catalog}\nlicensed_group = \"All Phones\""));
    node.until_licensed(&["user1", "user21"]);
    let in_emea = |name: &str| format!("CN={name},OU=People,DC=emea,DC=contoso,DC=test");
    site.set(&group("All Phones"), "member", &in_emea("user22"));
    node.until_licensed(&["user22"]);
    site.set(&in_emea("user21"), "msRTCSIP-UserEnabled", "FALSE");
    node.until_users(&["user1", "user11", "user12", "user2", "user22", "user5", "user6", "user7", "user8"]);
    node.until_well();
    site.delete(&in_emea("user22"));
    node.until_users(&USERS);
}
