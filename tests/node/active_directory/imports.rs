//! Imports at a site whose users come from Active Directory.

use super::site::{Site, USERS, assert_has, person, without};

#[test]
#[ignore = "needs Samba and root"]
fn a_disabled_account_is_no_user_although_an_export_of_all_users_was_imported() {
    let mut site = Site::start("forest");
    let reading = site.node("");
    reading.until_users(&USERS);
    let node = &reading.node;
    std::fs::write(node.path("all.csv"), node.users(&["list", "--csv"]).1).unwrap();
    let (is_done, report) = node.users(&["import", "all.csv"]);
    assert!(is_done, "{report}");

    site.set(&person("user1"), "userAccountControl", "514");
    reading.until_users(&without(&USERS, "user1"));
    let users = reading.get("/api/v1/users");
    assert!(!users.contains("sip:user1@") && !users.contains("\"entered\""), "{users}");
    assert_has(&report, &["0 new, 0 changed", "8 rows are skipped"]);
}
