//! The groups that the configuration names.

use super::site::{Site, USERS, assert_has, group, person, without};

const DOMAIN_USERS: &str = "CN=Domain Users,CN=Users,DC=contoso,DC=test";

#[test]
#[ignore = "needs Samba and root"]
fn a_primary_group_gives_a_license_also_inside_the_named_group() {
    let mut site = Site::start("forest");
    assert_has(&site.check("licensed_group = \"Domain Users\"").1, &["8 users, 8 of them may sign in"]);
    site.add_group("Sales", &person("user1"));
    site.add_group("Phones", &group("Sales"));
    site.set_primary_group(&person("user1"), &group("Sales"));
    let node = site.node("licensed_group = \"Phones\"");
    node.until_licensed(&["user1"]);
    site.set(&group("Sales"), "member", &person("user2"));
    node.until_licensed(&["user1", "user2"]);
    site.set_primary_group(&person("user2"), &group("Sales"));
    site.set(&group("Phones"), "member", DOMAIN_USERS);
    // The two are listed in their former primary group now.
    node.until_licensed(&USERS);
    site.set(DOMAIN_USERS, "member", "");
    node.until_licensed(&without(&without(&USERS, "user1"), "user2"));
    node.until_well();
}

#[test]
#[ignore = "needs Samba and root"]
fn a_renamed_or_deleted_group_gives_no_license_and_accounts_are_still_read() {
    let mut site = Site::start("forest");
    site.add_group("Phones", &person("user1"));
    // A mailing list with the same cn.
    let list = [("objectClass", "group"), ("sAMAccountName", "list"), ("groupType", "8"), ("member", &person("user2"))];
    site.add("CN=Phones,CN=Users,DC=contoso,DC=test", &list);
    let node = site.node("licensed_group = \"Phones\"");
    node.until_licensed(&["user1"]);
    site.delete("CN=Phones,CN=Users,DC=contoso,DC=test");
    site.rename(&group("Phones"), "CN=Desks");
    site.set(&group("Desks"), "sAMAccountName", "Desks");
    node.until_trouble("there is no group \"Phones\"");
    node.until_licensed(&[]);
    site.set(&person("user5"), "userAccountControl", "514");
    node.until_users(&without(&USERS, "user5"));
    site.set(&group("Desks"), "sAMAccountName", "Phones");
    node.until_licensed(&["user1"]);
    node.until_well();
    site.delete(&group("Desks"));
    node.until_licensed(&[]);
}

#[test]
#[ignore = "needs Samba and root"]
fn check_directory_looks_up_every_group() {
    let mut site = Site::start("forest");
    site.add_group("Telephony Admins", &person("user1"));
    let groups =
        format!("viewer_group = 'CONTOSO\\Telephony Admins'\noperator_group = {:?}\n", group("Telephony Admins"));
    let (works, report) = site.check(&format!("{groups}administrator_group = \"Telephony Admnis\""));
    assert!(!works, "{report}");
    let fault = "FAILED   administrator_group gives no role: there is no group \"Telephony Admnis\"";
    assert_has(&report, &["Telephony Admins\": 1 member\noperator_group", "DC=test\": 1 member\n", fault]);
    assert!(site.check(&groups).0);
}
