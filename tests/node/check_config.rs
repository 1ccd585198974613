//! `lyncpin check-config` over the files in `tests/scripts/check-config`. Each must print exactly its
//! `.expected` file, which begins with the exit status. `LYNCPIN_BLESS=1` writes these files again; read the
//! difference before you keep it.

use std::path::Path;
use std::process::{Command, Output};

use crate::support::node::write_certificates;

fn folder() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/scripts/check-config"))
}

/// Runs it in a copy of the folder, because a report depends on whether the user may write there.
fn check_config(arguments: &[&str]) -> Output {
    let copy = tempfile::tempdir().expect("a folder");
    for file in std::fs::read_dir(folder()).expect("folder").flatten() {
        std::fs::copy(file.path(), copy.path().join(file.file_name())).expect("copied");
    }
    let mut command = Command::new(env!("CARGO_BIN_EXE_lyncpin"));
    command.arg("check-config").args(arguments).current_dir(&copy).output().expect("the program runs")
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).expect("a report is UTF-8")
}

#[test]
fn each_file_prints_its_expected_report() {
    let mut checked = 0;
    for entry in std::fs::read_dir(folder()).expect("folder") {
        let path = entry.expect("entry").path();
        if path.extension().is_none_or(|extension| extension != "toml") {
            continue;
        }
        let name = path.file_name().and_then(|name| name.to_str()).expect("a plain name");
        let output = check_config(&[name]);
        let (out, err) = (text(&output.stdout), text(&output.stderr));
        let status = output.status.code().expect("a status");
        assert_eq!(
            status == 0,
            err.is_empty(),
            "{name}: faults go to standard error, a good report to standard output"
        );
        let report = format!("status {status}\n{out}{err}");
        let expected = path.with_extension("expected");
        if std::env::var_os("LYNCPIN_BLESS").is_some() {
            std::fs::write(&expected, &report).expect("written");
        }
        let expected = std::fs::read_to_string(&expected).unwrap_or_default();
        assert_eq!(report, expected, "{name}");
        checked += 1;
    }
    assert!(checked >= 6, "{checked} files");
}

#[test]
fn json_has_the_same_findings() {
    let output = check_config(&["many-faults.toml", "--json"]);
    assert_eq!((output.status.code(), text(&output.stderr).as_str()), (Some(1), ""));
    let report: serde_json::Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let diagnostics = report["problems"].as_array().expect("a list");
    let faults = diagnostics.iter().filter(|diagnostic| diagnostic["severity"] == "fault").count();
    assert_eq!(report["faults"], faults);
    let ninth = diagnostics.iter().find(|diagnostic| diagnostic["rule"] == "too_many_links").expect("the ninth link");
    assert_eq!((ninth["key"].as_str(), ninth["value"].as_str()), (Some("cti[8].name"), Some("\"cm9\"")));
    assert!(!text(&output.stdout).contains("hunter2"));
    let good = check_config(&["good.toml", "--json"]);
    let report: serde_json::Value = serde_json::from_slice(&good.stdout).expect("JSON");
    assert_eq!((good.status.code(), &report["links"], &report["users"]), (Some(0), &1.into(), &1.into()));
}

#[test]
fn a_missing_file_is_reported_with_its_remedy() {
    let output = check_config(&["absent.toml"]);
    assert_eq!(output.status.code(), Some(1));
    assert!(text(&output.stderr).contains("-> check the path"), "{}", text(&output.stderr));
}

#[test]
fn the_reference_is_a_file_check_config_understands() {
    let folder = tempfile::tempdir().expect("folder");
    let path = folder.path().join("lyncpin.toml");
    let reference = text(&check_config(&["--reference"]).stdout);
    std::fs::write(&path, format!("{reference}\n[lab]\nembedded_pbx = true\n").replace("\n[lab]\n# Run", "\n# Run"))
        .expect("written");
    let output = check_config(&[path.to_str().expect("a plain path")]);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
}

/// A folder with the configuration of one voter of a pair, and all files that it names.
fn pair() -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("folder");
    write_certificates(folder.path(), &["--fqdn", "rccgw.contoso.com"]);
    let tls = |section: &str, name: &str, ca: &str| {
        format!("[{section}]\ncert = \"{name}.pem\"\nkey = \"{name}.key\"\nca = \"{ca}.pem\"\n")
    };
    let voter = |id: u32| format!("[[cluster.voter]]\nid = {id}\naddress = \"127.0.0.1:740{id}\"\n");
    let configuration = [
        "[sip]\nfqdn = \"rccgw.contoso.com\"\nlisten = [\"mtls://127.0.0.1:5065\"]\npeer_names = [\"fe01.contoso.com\"]\n".to_owned(),
        "trusted_peers = [\"192.0.2.10\"]\n".to_owned(),
        tls("sip.tls", "sip", "sip-ca"),
        "[cluster]\nwithout_quorum = \"serve_alone\"\n".to_owned(),
        tls("cluster.tls", "node-1", "voters-ca"),
        voter(1) + &voter(2) + &voter(3) + "role = \"witness\"\n",
        "[[cti]]\nname = \"cm1\"\naddress = \"dmcc://127.0.0.1:4721\"\nuser = \"svc\"\nswitch_name = \"cm\"\npassword_file = \"password\"\n".to_owned(),
        "[admin]\nsecret_file = \"token\"\n".to_owned(),
    ];
    for (name, text) in
        [("lyncpin.toml", configuration.concat()), ("password", "hunter2\n".into()), ("token", "t\n".into())]
    {
        std::fs::write(folder.path().join(name), text).expect("written");
    }
    folder
}

/// `key rule` of each problem, and the whole report.
fn diagnostics_of(folder: &Path) -> (Vec<String>, String) {
    let output = check_config(&[folder.join("lyncpin.toml").to_str().expect("a plain path"), "--json"]);
    let report: serde_json::Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let diagnostics = report["problems"].as_array().expect("a list").iter();
    let reported = diagnostics.map(|one| format!("{} {}", one["key"].as_str().unwrap(), one["rule"].as_str().unwrap()));
    (reported.collect(), report.to_string())
}

#[test]
fn files_that_cannot_be_loaded_are_reported_with_a_remedy() {
    let folder = pair();
    let at = |name: &str| folder.path().join(name);
    assert_eq!(diagnostics_of(folder.path()).0, [""; 0]);
    let pem = std::fs::read(at("sip.pem")).expect("read");
    let base64: String = text(&pem).lines().filter(|line| !line.starts_with('-')).collect();
    let der = base64::Engine::decode(&base64::engine::general_purpose::STANDARD, base64).expect("base64");
    let other = std::fs::read(at("sip-ca.key")).expect("read");
    let utf16: Vec<u8> = text(&pem).encode_utf16().flat_map(u16::to_le_bytes).collect();
    let encrypted = b"-----BEGIN ENCRYPTED PRIVATE KEY-----\nMAA=\n-----END ENCRYPTED PRIVATE KEY-----\n";
    let cases: [(&str, &[u8], &str, &str); 10] = [
        ("sip.pem", &der, "sip.tls.cert certificate_unusable", "openssl x509 -inform der -in"),
        ("sip.pem", b"\x30\x82\x01\x00\x02\x01\x03\x30", "sip.tls.cert certificate_unusable", "openssl pkcs12 -in"),
        ("sip.key", encrypted, "sip.tls.key certificate_unusable", "openssl pkey -in"),
        ("sip.key", &other, "sip.tls.key certificate_unusable", "openssl x509 -noout -pubkey -in"),
        ("sip-ca.pem", &der, "sip.tls.ca certificate_unusable", "openssl x509 -inform der -in"),
        ("node-1.pem", &der, "cluster.tls.cert certificate_unusable", "openssl x509 -inform der -in"),
        ("node-1.key", &other, "cluster.tls.key certificate_unusable", "openssl x509 -noout -pubkey -in"),
        ("password", b"\n", "cti[0].password_file secret_unfit", "first line"),
        ("token", b"$argon2id$nonsense\n", "admin.secret_file secret_unfit", "lyncpin ctl hash"),
        ("token", b"t \r\n", "admin.secret_file secret_blank", "echo secret > file"),
    ];
    for (file, bytes, diagnostic, remedy) in cases {
        let good = std::fs::read(at(file)).expect("read");
        std::fs::write(at(file), bytes).expect("written");
        let (diagnostics, report) = diagnostics_of(folder.path());
        assert_eq!(diagnostics, [diagnostic], "{report}");
        assert!(report.contains(remedy), "{report}");
        std::fs::write(at(file), good).expect("written");
    }
    std::fs::write(at("sip.pem"), utf16).expect("written");
    let authority = std::fs::read(at("voters-ca.pem")).expect("read");
    std::fs::write(at("voters-ca.pem"), [b"\xef\xbb\xbf", authority.as_slice()].concat()).expect("written");
    assert_eq!(diagnostics_of(folder.path()).0, [""; 0], "PowerShell's `>` writes UTF-16, Notepad a byte-order mark");
}

#[test]
fn the_files_of_single_sign_on_and_of_a_webhook_are_read() {
    let folder = pair();
    let at = |name: &str| folder.path().join(name);
    let sections = "[sign_on]\nissuer = 'https://login.test'\nclient_id = 'lyncpin'\npassword_file = 'client'\n\
                    proxy = 'http://proxy.test:3128'\nproxy_user = 'svc'\nproxy_password_file = 'proxy'\n\
                    authorities = 'provider.pem'\n[calls]\nwatch = true\n\
                    [[webhooks.receivers]]\nname = 'crm'\nurl = 'https://crm.test'\nauthorities = 'sip-ca.pem'\n\
                    password_file = 'signing'\nauthorization_password_file = 'bearer'\n";
    let configuration = std::fs::read_to_string(at("lyncpin.toml")).expect("read");
    std::fs::write(at("lyncpin.toml"), configuration + sections).expect("written");
    std::fs::write(at("signing"), format!("whsec_{}", "abcd".repeat(11))).expect("written");
    let authority = std::fs::read_to_string(at("sip-ca.pem")).expect("read");
    for (key, file, content) in [
        ("sign_on.password_file", "client", "hunter2"),
        ("sign_on.proxy_password_file", "proxy", "hunter3"),
        ("sign_on.authorities", "provider.pem", authority.as_str()),
        ("webhooks.receivers[0].authorization_password_file", "bearer", "Bearer hunter4"),
    ] {
        let (diagnostics, report) = diagnostics_of(folder.path());
        assert!(diagnostics.contains(&format!("{key} unreadable")), "{key}: {report}");
        std::fs::write(at(file), content).expect("written");
    }
    assert_eq!(diagnostics_of(folder.path()).0, [""; 0]);
}

/// Two statuses wait for "Away", and one of them publishes what stands for another status.
#[test]
fn rules_of_presence_that_contradict_each_other_are_reported_with_their_lines() {
    let folder = tempfile::tempdir().expect("folder");
    let at = |name: &str| folder.path().join(name);
    let mapping = |status: &str, shown: u32| {
        format!(
            "<presenceMapping icStatus=\"{status}\" lyncPresenceFromIc=\"{shown}\" lyncPresenceToIcStart=\"15000\" \
             lyncPresenceToIcEnd=\"17999\" direction=\"TwoWay\"/>\n"
        )
    };
    let rules = format!(
        "<profiles><profile scope=\"Global\" qualifier=\"Rcc\"><augmentationConfigurations>\n\
         <augmentationConfiguration name=\"a\" order=\"1\" enableIcToLyncSync=\"true\" enableLyncToIcSync=\"true\">\n\
         <presenceMap>\n{}{}</presenceMap>\n\
         </augmentationConfiguration></augmentationConfigurations></profile></profiles>\n",
        mapping("Away from desk", 15_500),
        mapping("At Lunch", 3_500)
    );
    let configuration = "[[cti]]\nname = \"cm1\"\naddress = \"csta://127.0.0.1:8800\"\n[presence]\nrules = \"rules.xml\"\n\
                         [[presence.pools]]\nname = \"pool01\"\naddress = \"tcp://127.0.0.1:5090\"\ndomain = \"contoso.com\"\n";
    std::fs::write(at("lyncpin.toml"), configuration).expect("written");
    std::fs::write(at("rules.xml"), &rules).expect("written");
    let (diagnostics, report) = diagnostics_of(folder.path());
    let doubts = ["presenceMapping overlap", "lyncPresenceFromIc ping_pong"];
    assert!(doubts.iter().all(|doubt| diagnostics.iter().any(|diagnostic| diagnostic == doubt)), "{report}");
    assert!(report.contains("\"line\":5") && report.contains("rules.xml"), "{report}");
    std::fs::write(at("rules.xml"), rules.replacen("TwoWay", "Both", 1)).expect("written");
    let (diagnostics, report) = diagnostics_of(folder.path());
    assert!(diagnostics.iter().any(|diagnostic| diagnostic == "presenceMapping.direction form"), "{report}");
}

#[test]
fn a_certificate_for_another_name_and_an_invalid_folder_are_reported() {
    let folder = pair();
    let at = |name: &str| folder.path().join(name);
    let good = std::fs::read_to_string(at("lyncpin.toml")).expect("read");
    std::fs::write(at("lyncpin.toml"), good.replace("node-1", "node-2")).expect("written");
    assert_eq!(diagnostics_of(folder.path()).0, ["cluster.tls.cert certificate_name"]);
    std::fs::write(at("lyncpin.toml"), format!("{good}[node]\ndata_dir = \"token\"\n")).expect("written");
    assert_eq!(diagnostics_of(folder.path()).0, ["node.data_dir data_dir"]);
    // 192.0.2.0/24 is for documentation (RFC 5737): no machine has an address in it.
    let elsewhere = good.replace("mtls://127.0.0.1", "mtls://192.0.2.1");
    std::fs::write(at("lyncpin.toml"), elsewhere).expect("written");
    assert_eq!(diagnostics_of(folder.path()).0, ["sip.listen[0] not_this_machine"]);
}
