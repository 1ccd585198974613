//! Sites that have only the phone page.

use super::site::{Site, assert_has, person};

#[test]
#[ignore = "needs Samba and root"]
fn a_domain_without_lyncs_schema_gives_people_and_no_trouble() {
    let site = Site::start("plain");
    let node = site.node("all_people = true");
    let directory = || node.get("/api/v1/directory");
    node.node.until("people and contacts", || {
        ["Anna Berg", "Bert Ulm", "City Taxi"].iter().all(|name| directory().contains(name))
    });
    assert!(!directory().contains("Dora"), "she is disabled");
    node.until_well();
    let (works, report) = site.check("all_people = true");
    assert!(works, "{report}");
    assert_has(&report, &["without Lync: no users are read", "people for the phone book: 3"]);
    // Nothing would be read: probably Lync is in another forest.
    assert_has(&site.check("").1, &["FAILED   this forest has no Lync schema", "lync = false"]);
    assert!(site.check("lync = false").0);
}

#[test]
#[ignore = "needs Samba and root"]
fn without_lync_telephone_attributes_make_users() {
    let mut site = Site::start("plain");
    let (works, report) = site.check("device = \"ipPhone\"");
    assert!(works, "{report}");
    assert_has(
        &report,
        &["1 user,", "sip:anna@contoso.test  tel:+14255555101  phone SEP5101", "1: the account is disabled"],
    );
    let node = site.node("lync = false\nline = \"telephoneNumber\"");
    node.until_users(&["anna", "bert"]);
    site.set(&person("carl"), "telephoneNumber", "5103");
    site.set(&person("anna"), "userAccountControl", "514");
    site.set(&person("bert"), "telephoneNumber", "");
    node.until_users(&["carl"]);
    node.until_well();
}
