//! What `check-config` and the node make of the other files that a configuration names.

use std::fs;

use super::{assert_reply, start};

#[test]
fn exports_of_outlook_are_read_and_rows_without_a_number_are_counted() {
    let german = "\"Anrede\",\"Vorname\",\"Nachname\",\"Firma\",\"Telefon geschäftlich\",\"Mobiltelefon\"\r\n\
                  \"\",\"Jörg\",\"Weiß\",\"Acme\",\"+49 89 5550101\",\"\"\r\n";
    let node = start("[users]\ncontacts_file = \"contacts.csv\"\n", &[("contacts.csv", b"name,phone\n")]);
    let reload = |bytes: &[u8]| {
        fs::write(node.path("contacts.csv"), bytes).unwrap();
        node.ctl(&["reload"])
    };
    assert_reply(reload(german.as_bytes()), true, &["1 contact and"]);
    let english =
        "First Name,Last Name,Business Phone,Home Phone\r\nEva,Lang,,+49 89 5550101\r\nTom,Kurz,,\r\nIda,Roth,,\r\n";
    assert_reply(reload(english.as_bytes()), true, &["1 contact and"]);
    assert_reply(node.run(&["check-config", "node.toml"]), true, &["line 3", "2 rows are left out", "Home Phone"]);
    let finnish = "Etunimi,Sukunimi,Työpuhelin\r\nEva,Lang,+358 9 5550101\r\n";
    assert_reply(reload(finnish.as_bytes()), false, &["Etunimi, Sukunimi", "rename the columns"]);
}

#[test]
fn a_listener_for_other_machines_needs_a_name() {
    let node = start("", &[]);
    let check = |sip: &str| {
        let link = "[[cti]]\nname = \"cm1\"\naddress = \"csta://127.0.0.1:1\"\n";
        fs::write(node.path("other.toml"), format!("{link}[sip]\n{sip}\n")).unwrap();
        node.run(&["check-config", "other.toml"])
    };
    let exposed = "listen = [\"tcp://127.0.0.1:5060\", \"tcp://0.0.0.0:5065\"]";
    for name in ["", "fqdn = \"127.0.0.1\"", "fqdn = \"0.0.0.0\""] {
        assert_reply(check(&format!("{exposed}\n{name}")), false, &["fault: ", "sip.fqdn", "tcp://0.0.0.0:5065"]);
    }
    assert_reply(check(&format!("{exposed}\nfqdn = \"rccgw.contoso.com\"")), true, &[]);
    assert_reply(check("listen = [\"tcp://[::1]:5060\"]"), true, &[]);
}

#[test]
fn slips_in_rules_and_users_are_warnings() {
    let rules = "(?<ext>\\d{4})\r\n+1425555${ext}\r\n\\d{5}\r\n+142555$&\r\n(\\d{6})\r\n+14255$2\r\n";
    let presence = include_str!("../../../../deploy/presence.xml");
    let presence = presence.replace("conditions>", "conditons>").replace("addInQueueText", "addInQueText");
    let users = "sip,line,device\nsip:j?rg@contoso.com,tel:7101,7101\n";
    let node = start(
        "[users]\nfile = \"users.csv\"\n[dial_plan]\naddress_book_rules = \"rules.txt\"\n[presence]\nrules = \"presence.xml\"\n",
        &[("rules.txt", rules.as_bytes()), ("presence.xml", presence.as_bytes()), ("users.csv", users.as_bytes())],
    );
    let translated = ["tel:+14255555101", "tel:+14255565101", "rules.txt: line 5: translation = $2"];
    assert_reply(node.run(&["dial-plan", "test", "--config", "node.toml", "5101", "65101"]), true, &translated);
    let warnings = ["did you mean <conditions>?", "did you mean addInQueueText?", "-Encoding UTF8", "translation = $2"];
    assert_reply(node.run(&["check-config", "node.toml"]), true, &warnings);
}
