//! `lyncpin certs`: creates the certificates that voters and front ends require, and changes no existing file.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Output};

use lyncpin_cluster::peer::{Security, node_name};
use x509_parser::prelude::{FromDer, GeneralName, X509Certificate};

use crate::support::programs::{Program, require};

fn certs(dir: &Path, arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_lyncpin")).arg("certs").arg("--dir").arg(dir).args(arguments).output().unwrap()
}

fn printed(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr)
}

/// DNS names, and whether the certificate is for clients and for servers.
fn facts(pem: &Path) -> (Vec<String>, bool, bool) {
    let (_, pem) = x509_parser::pem::parse_x509_pem(&fs::read(pem).unwrap()).unwrap();
    let (_, certificate) = X509Certificate::from_der(&pem.contents).unwrap();
    let names = certificate.subject_alternative_name().unwrap().unwrap().value.general_names.iter();
    let names =
        names.map(|name| if let GeneralName::DNSName(name) = name { (*name).to_owned() } else { panic!("{name}") });
    let usage = certificate.extended_key_usage().unwrap().unwrap().value;
    (names.collect(), usage.client_auth, usage.server_auth)
}

#[test]
fn each_voter_gets_the_name_that_voters_ask_for() {
    let dir = tempfile::tempdir().unwrap();
    let made = certs(dir.path(), &["--voters", "1,2,9,2"]);
    assert!(made.status.success(), "{}", printed(&made));
    for id in [1, 2, 9] {
        let file = |end: &str| dir.path().join(format!("node-{id}.{end}"));
        assert_eq!(facts(&file("pem")), (vec![node_name(id)], true, true));
        Security::from_files(&file("pem"), &file("key"), &dir.path().join("voters-ca.pem")).unwrap();
    }
    assert!(!dir.path().join("sip.pem").exists(), "the SIP side was not asked for");
}

#[test]
fn keys_are_for_their_owner_alone() {
    let dir = tempfile::tempdir().unwrap();
    assert!(certs(dir.path(), &["--fqdn", "rccgw.contoso.com"]).status.success());
    let mut keys = 0;
    for entry in fs::read_dir(dir.path()).unwrap().map(Result::unwrap) {
        if entry.path().extension().unwrap() == "key" {
            keys += 1;
            assert_eq!(entry.metadata().unwrap().permissions().mode() & 0o777, 0o600, "{:?}", entry.path());
        }
    }
    assert_eq!(keys, 6, "two authorities, three voters, one name");
}

#[test]
fn existing_files_stop_the_command_before_it_writes() {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("node-3.key"), "must be kept").unwrap();
    let made = certs(dir.path(), &[]);
    assert_eq!(made.status.code(), Some(1));
    assert!(printed(&made).contains("node-3.key is there already"), "{}", printed(&made));
    assert_eq!(fs::read_to_string(dir.path().join("node-3.key")).unwrap(), "must be kept");
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
}

#[test]
fn a_voter_that_comes_later_gets_its_certificate_of_the_same_authority() {
    let dir = tempfile::tempdir().unwrap();
    assert!(!certs(dir.path(), &["--use-ca", "--voters", "4"]).status.success(), "there is no authority yet");
    assert!(certs(dir.path(), &[]).status.success());
    let before = fs::read(dir.path().join("voters-ca.pem")).unwrap();
    let made = certs(dir.path(), &["--use-ca", "--voters", "4"]);
    assert!(made.status.success(), "{}", printed(&made));
    assert_eq!(fs::read(dir.path().join("voters-ca.pem")).unwrap(), before);
    assert_eq!(facts(&dir.path().join("node-4.pem")), (vec![node_name(4)], true, true));
}

#[test]
#[ignore = "needs openssl"]
fn openssl_verifies_the_first_voters_and_a_later_one_with_one_authority() {
    require(Program::Openssl);
    let dir = tempfile::tempdir().unwrap();
    assert!(certs(dir.path(), &[]).status.success());
    assert!(certs(dir.path(), &["--use-ca", "--voters", "4"]).status.success());
    let verified = Command::new("openssl")
        .args(["verify", "-CAfile", "voters-ca.pem", "node-1.pem", "node-4.pem"])
        .current_dir(dir.path())
        .output()
        .unwrap();
    assert!(verified.status.success(), "{}", printed(&verified));
}

#[test]
fn the_sip_side_gets_the_pairs_name_and_front_ends_that_are_client_and_server() {
    let dir = tempfile::tempdir().unwrap();
    let made = certs(
        dir.path(),
        &["--fqdn", "rccgw.contoso.com", "--client", "haproxy.contoso.com", "--json", "--days", "30"],
    );
    assert!(made.status.success(), "{}", printed(&made));
    assert_eq!(facts(&dir.path().join("sip.pem")), (vec!["rccgw.contoso.com".to_owned()], true, true));
    let client = facts(&dir.path().join("client-haproxy.contoso.com.pem"));
    assert_eq!(
        client,
        (vec!["haproxy.contoso.com".to_owned()], true, true),
        "the gateway connects back to a front end"
    );
    let report: serde_json::Value = serde_json::from_slice(&made.stdout).unwrap();
    let files = report["files"].as_array().unwrap();
    assert_eq!((files.len(), &report["days"]), (14, &serde_json::json!(30)));
    assert!(files.iter().all(|file| Path::new(file["file"].as_str().unwrap()).exists()));
    assert_eq!(files.iter().filter(|file| file["is_secret"] == true).count(), 7);
    assert!(!printed(&made).contains("PRIVATE KEY"), "no secret is printed");
}

#[test]
fn a_name_is_added_to_the_authority_in_the_folder() {
    let dir = tempfile::tempdir().unwrap();
    assert!(certs(dir.path(), &["--fqdn", "rccgw.contoso.com"]).status.success());
    let added = certs(dir.path(), &["--name", "phone.contoso.com"]);
    assert!(added.status.success() && printed(&added).lines().count() == 2, "{}", printed(&added));
    assert_eq!(facts(&dir.path().join("phone.contoso.com.pem")).0, ["phone.contoso.com"]);
    let read = |name| x509_parser::pem::parse_x509_pem(&fs::read(dir.path().join(name)).unwrap()).unwrap().1;
    let [page, authority] = ["phone.contoso.com.pem", "sip-ca.pem"].map(read);
    page.parse_x509().unwrap().verify_signature(Some(authority.parse_x509().unwrap().public_key())).unwrap();
}
