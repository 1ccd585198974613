//! Starts of a node whose files were broken while it ran, or while it was stopped.

use std::fs;

use crate::support::node::{Node, write_certificates};

/// Everything that a start reads, except the configuration itself and private keys, of which a node keeps no copies.
const FILES: [&str; 8] =
    ["users.csv", "contacts.csv", "rules.txt", "pbx-ca.pem", "sip.pem", "sip-ca.pem", "node-1.pem", "voters-ca.pem"];

/// A voter that is a quorum by itself, with the files of [`FILES`] and the token `secret`.
fn start() -> Node {
    let voter = lyncpin_lab::process::free_address().unwrap();
    let mut node = Node::without_phones(&format!(
        "tls_ca = \"pbx-ca.pem\"\n[node]\nid = 1\ndata_dir = \"data\"\nstop_linger_s = 0\n\
         [[cluster.voter]]\nid = 1\naddress = \"{voter}\"\n\
         [cluster.tls]\ncert = \"node-1.pem\"\nkey = \"node-1.key\"\nca = \"voters-ca.pem\"\n\
         [sip.tls]\ncert = \"sip.pem\"\nkey = \"sip.key\"\nca = \"sip-ca.pem\"\n\
         [users]\nfile = \"users.csv\"\ncontacts_file = \"contacts.csv\"\n\
         [dial_plan]\ncountry_code = \"49\"\naddress_book_rules = \"rules.txt\"\n"
    ));
    let at = |name: &str| node.path(name);
    let text = fs::read_to_string(at("node.toml")).unwrap().replace("csta://", "cstas://");
    fs::write(at("node.toml"), text.replace("admin-token", "token")).unwrap();
    write_certificates(&at("."), &["--fqdn", "rccgw.contoso.com", "--voters", "1"]);
    fs::copy(at("sip-ca.pem"), at("pbx-ca.pem")).unwrap();
    for (name, text) in [
        ("token", "secret\n"),
        ("users.csv", "sip,line,device\nsip:alice@contoso.com,tel:+4989123101,101\n"),
        ("contacts.csv", "name,phone\nCarol,+4989555\n"),
        ("rules.txt", "(\\d{3})\n+4989123$1\n"),
    ] {
        fs::write(at(name), text).unwrap();
    }
    node.spawn();
    node.until_logged("listening for SIP");
    node
}

/// The names of what the node works around.
fn troubles(node: &Node) -> Vec<String> {
    let token = node.path("token").display().to_string();
    let (is_done, status) = node.ctl(&["--json", "--token-file", &token, "status"]);
    assert!(is_done, "{status}");
    let status: serde_json::Value = serde_json::from_str(&status).unwrap();
    let troubles = status["node"]["troubles"].as_array().unwrap().iter();
    troubles.map(|trouble| trouble["what"].as_str().unwrap().to_owned()).collect()
}

/// Both nodes of a pair read the same files, and a node that was fenced restarts: a broken file must not end the service.
#[test]
fn a_node_that_has_served_starts_with_all_its_files_broken() {
    let mut node = start();
    assert_eq!(troubles(&node), [""; 0]);
    let good = FILES.map(|name| fs::read(node.path(name)).unwrap());
    for is_gone in [false, true] {
        for name in FILES {
            match is_gone {
                true => fs::remove_file(node.path(name)).unwrap(),
                false => fs::write(node.path(name), "x\"\n").unwrap(),
            }
        }
        node.restart();
        node.until_logged("listening for SIP");
        for description in ["users_file", "contacts_file", "address_book_rules", "sip_certificate", "voter_certificate"]
        {
            node.until(description, || troubles(&node).iter().any(|reported| reported == description));
        }
    }
    for (name, bytes) in FILES.iter().zip(good) {
        fs::write(node.path(name), bytes).unwrap();
    }
    let token = node.path("token").display().to_string();
    let (is_done, output) = node.ctl(&["--token-file", &token, "reload"]);
    assert!(is_done, "{output}");
    node.until("all but the rules are taken", || troubles(&node) == ["address_book_rules"]);
    // A token that looks like a hash and is none.
    fs::write(node.path("token"), "$argon2id$nonsense\n").unwrap();
    node.restart();
    node.until_logged("listening for SIP");
    assert!(!node.ctl(&["--token-file", &token, "status"]).0, "all operators are rejected");
    fs::write(node.path("token"), "secret\n").unwrap();
    assert_eq!(troubles(&node), [""; 0]);
}

#[test]
fn the_version_and_the_status_name_the_commit() {
    let (node, build) = (Node::with_one_user(), concat!(env!("CARGO_PKG_VERSION"), "+", env!("LYNCPIN_COMMIT")));
    assert_eq!(node.run(&["--version"]), (true, format!("lyncpin {build}\n")));
    node.until("the status has the commit", || node.ctl(&["status"]).1.contains(&format!("(version {build}, ")));
}
