//! What an import changes, and what it leaves alone.

use std::fs;

use super::{assert_reply, import, listed, start, table};

/// An import treats the users file and Active Directory alike.
#[test]
fn an_imported_export_leaves_the_other_sources_in_charge() {
    let node = start("[users]\nfile = \"users.csv\"\n", &[("users.csv", table(3).as_bytes())]);
    assert_reply(node.users(&["add", "u2@contoso.com", "tel:5102", "5102", "--name", "a;=b"]), true, &[]);
    let (_, export) = node.users(&["list", "--csv"]);
    assert_reply(
        import(&node, "all.csv", &export, &[]),
        true,
        &["0 new, 0 changed, 4 as before", "3 rows are skipped"],
    );
    assert_eq!(listed(&node, "u2@", &["source", "device", "name"]), ["entered 5102 a;=b", "file 72 "]);

    let edited = export.replace("\"71\"", "\"5101\"");
    assert_reply(import(&node, "all.csv", edited, &[]), true, &["1 new", "line 3, sip", "overrules the users file"]);
    // A second line needs the first one beside it.
    let two_lines = table(1) + "sip:u0@contoso.com,tel:5100,5100\n";
    assert_reply(import(&node, "two.csv", two_lines, &["--dry-run"]), true, &["2 new", "overrules the users file"]);

    fs::write(node.path("users.csv"), table(0)).unwrap();
    assert_reply(node.users(&["accept-loss"]), true, &[]);
    assert_eq!(listed(&node, "", &["user"]), ["sip:u1@contoso.com", "sip:u2@contoso.com"], "u0 left with its source");
}

#[test]
fn an_absent_column_changes_nothing() {
    let node = start("[[cti]]\nname = \"cm2\"\naddress = \"csta://127.0.0.1:1\"\nsystem = \"plant\"\n", &[]);
    let whole = "sip,line,device,licensed,partition,system\nanna@contoso.com,tel:5101,5101,no,Sales,plant\n";
    assert_reply(import(&node, "users.csv", whole, &[]), true, &["1 new"]);
    let members = ["device", "is_licensed", "partition", "system"];
    assert_reply(import(&node, "users.csv", "sip,line,device\nanna@contoso.com,tel:5101,SEP1\n", &[]), true, &[]);
    assert_eq!(listed(&node, "", &members), ["SEP1 false Sales plant"]);
    let toml = "[[user]]\nsip = \"anna@contoso.com\"\nline = \"tel:5101\"\ndevice = \"SEP1\"\n";
    assert_reply(import(&node, "users.toml", toml, &[]), true, &["1 as before"]);
    let emptied = "sip,line,device,licensed,partition\nanna@contoso.com,tel:5101,SEP1,,\n";
    assert_reply(import(&node, "users.csv", emptied, &[]), true, &[]);
    assert_eq!(listed(&node, "", &members), ["SEP1 true null plant"]);
}

#[test]
fn a_person_who_moves_keeps_a_line_unless_it_is_the_former_phones_number() {
    let node = start("", &[]);
    let whole = "sip,line,device\nanna@contoso.com,tel:5101,5101\nben@contoso.com,tel:+14255550102,5102\n";
    assert_reply(import(&node, "users.csv", whole, &[]), true, &["2 new"]);
    let moved = "sip,device\nanna@contoso.com,5103\nben@contoso.com,5104\ncleo@contoso.com,5101\n";
    assert_reply(import(&node, "users.csv", moved, &[]), true, &["1 new, 2 changed"]);
    assert_eq!(listed(&node, "", &["line", "device"]), ["tel:5103 5103", "tel:+14255550102 5104", "tel:5101 5101"]);
}

#[test]
fn values_that_cannot_work_are_named() {
    let node = start("", &[]);
    let add = |more: &[&str]| node.users(&[&["add", "anna@contoso.com", "tel:5101"], more].concat());
    assert_reply(add(&["5101\r\nx"]), false, &["device: the text has a line break"]);
    assert_reply(add(&["5101", "--system", "nowhere"]), false, &["system: no [[cti]] link"]);
    let rows =
        "sip,line,device,system\nanna@contoso.com,tel:5101,\"5101\nx\",\nj?rg@contoso.com,tel:5102,5102,nowhere\n";
    let named = ["line 2, device", "line break", "line 4, system", "Export-Csv -Encoding UTF8"];
    assert_reply(import(&node, "users.csv", rows, &["--dry-run"]), true, &named);
    let damaged = "sip,line,device\na@contoso.com,tel:1,#N/A\nb@contoso.com,tel:2,4.93012E+11\nTotal,,2\n";
    assert_reply(import(&node, "users.csv", damaged, &[]), false, &["0 valid users", "its last digits are lost"]);
    for name in ["users.xlsx", "users.csv", "users.toml"] {
        assert_reply(import(&node, name, "", &[]), false, &["the file is empty"]);
    }
    assert_reply(import(&node, "users.xls", "<html><table>", &[]), false, &["a text or a web page"]);
    assert_eq!(listed(&node, "", &["user"]), [""; 0]);
}
