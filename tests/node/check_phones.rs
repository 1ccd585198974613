//! `lyncpin check-phones` against simulated phone systems: which functions work, why others do
//! not, and the exit status.

use std::fs;
use std::net::SocketAddr;
use std::process::{Command, Output};

use lyncpin_lab::pbx::{DeviceRange, Occurrence, PbxLab, PbxOptions};
use serde_json::Value;
use tempfile::TempDir;
use tokio::runtime::Runtime;

use crate::support::pbx::{calls, history};

struct Site {
    runtime: Runtime,
    office: PbxLab,
    plant: PbxLab,
    folder: TempDir,
}

fn options() -> PbxOptions {
    PbxOptions { devices: vec![DeviceRange { first: "5101".into(), count: 4 }], ..PbxOptions::default() }
}

impl Site {
    /// An office without log-in, and a plant whose password is `secret`.
    fn start(office: PbxOptions) -> Self {
        let runtime = Runtime::new().unwrap();
        let plant = PbxOptions { credentials: Some(("lyncpin".into(), "secret".into())), ..options() };
        let (office, plant) =
            runtime.block_on(async { (PbxLab::start(office).await.unwrap(), PbxLab::start(plant).await.unwrap()) });
        let site = Self { runtime, office, plant, folder: tempfile::tempdir().unwrap() };
        site.configure(site.office.addresses()[0], "secret");
        site
    }

    fn configure(&self, office: SocketAddr, password: &str) {
        fs::write(self.folder.path().join("password"), password).unwrap();
        let text = format!(
            "[sip]\ntrusted_peers = [\"192.0.2.10\"]\n\
             [[cti]]\nname = \"cm1\"\naddress = \"csta://{office}\"\nrequest_timeout_ms = 2000\n\
             [[cti]]\nname = \"aes1\"\nsystem = \"plant\"\naddress = \"dmcc://lyncpin@{}\"\npassword_file = \"password\"\n\
             switch_name = \"CM1\"\n\
             [[user]]\nsip = \"sip:alice@contoso.com\"\nline = \"tel:+14255550101\"\ndevice = \"5101\"\n\
             [[user]]\nsip = \"sip:pia@contoso.com\"\nline = \"tel:+15035550102\"\ndevice = \"5102\"\nsystem = \"plant\"\n",
            self.plant.addresses()[0]
        );
        fs::write(self.folder.path().join("lyncpin.toml"), text).unwrap();
    }

    fn check(&self, arguments: &str) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_lyncpin"));
        command.args(["check-phones", "lyncpin.toml"]).args(arguments.split_whitespace());
        command.current_dir(self.folder.path()).output().unwrap()
    }

    fn json(&self, arguments: &str) -> (bool, Value) {
        let output = self.check(&format!("{arguments} --json"));
        let report = serde_json::from_slice(&output.stdout).unwrap_or_else(|why| panic!("{why}: {output:?}"));
        (output.status.success(), report)
    }

    /// Names of the services that the office's phone system received.
    fn asked(&self) -> Vec<String> {
        let name = |description: Occurrence| match description {
            Occurrence::Service { service, .. } => Some(service.name().to_owned()),
            _ => None,
        };
        self.runtime.block_on(history(&self.office)).into_iter().filter_map(|entry| name(entry.kind)).collect()
    }
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).unwrap()
}

/// The result for one function of a phone.
fn works<'r>(report: &'r Value, link: usize, function: &str) -> &'r Value {
    let functions = report["links"][link]["phones"][0]["functions"].as_array().expect("a phone was tried");
    &functions.iter().find(|one| one["name"] == function).expect("a function of this name")["works"]
}

#[test]
fn each_phone_is_tried_at_its_own_system_and_does_not_ring() {
    let site = Site::start(options());
    let output = site.check("--phone 5101 --phone 5102");
    let report = text(&output.stdout);
    assert!(output.status.success(), "{report}{}", text(&output.stderr));
    let phones: Vec<&str> = report.lines().map(str::trim).filter(|line| line.starts_with("phone ")).collect();
    assert_eq!(phones, ["phone 5101", "phone 5102"], "{report}");
    assert!(report.ends_with("Ready: users can see, make, answer and end calls.\n"), "{report}");
    let asked = site.asked();
    assert!(
        asked.iter().any(|name| name == "MonitorStart") && !asked.iter().any(|name| name == "MakeCall"),
        "{asked:?}"
    );
    assert!(asked.iter().any(|name| name == "MonitorStop"), "it leaves no monitor behind: {asked:?}");
}

#[test]
fn a_test_call_confirms_the_offered_functions() {
    let site = Site::start(options());
    let (is_good, offered) = site.json("--phone 5101");
    assert!(is_good, "{offered:#}");
    assert_eq!(
        (works(&offered, 0, "see calls"), works(&offered, 0, "answer calls")),
        (&"yes".into(), &"offered".into())
    );
    let (is_good, proven) = site.json("--phone 5101 --ring-from 5103");
    assert!(is_good, "{proven:#}");
    for function in ["make calls", "answer calls", "hold calls", "resume calls", "end calls"] {
        assert_eq!(works(&proven, 0, function), "yes", "{proven:#}");
    }
    assert_eq!(site.runtime.block_on(calls(&site.office)), [], "nothing is left of the call");
}

#[test]
fn a_function_that_fails_in_the_call_is_named_and_the_call_ends() {
    let site = Site::start(PbxOptions { unanswered: vec!["AnswerCall".into()], ..options() });
    let (is_good, report) = site.json("--phone 5101 --ring-from 5103");
    assert!(!is_good, "{report:#}");
    assert_eq!((works(&report, 0, "make calls"), works(&report, 0, "answer calls")), (&"yes".into(), &"no".into()));
    assert_eq!(site.runtime.block_on(calls(&site.office)), []);
}

#[test]
fn every_failure_has_its_cause_and_its_remedy() {
    let site = Site::start(options());
    let failed = |arguments: &str| {
        let output = site.check(arguments);
        assert_eq!(output.status.code(), Some(1), "{}", text(&output.stdout));
        text(&output.stdout)
    };
    let unknown = failed("--phone 5999");
    assert!(unknown.contains("FAILED") && unknown.contains("it has no phone 5999"), "{unknown}");
    site.configure(site.office.addresses()[0], "wrong");
    let refused = failed("");
    assert!(refused.contains("log in: login refused") && refused.contains("check user and password"), "{refused}");
    assert!(!refused.contains("wrong"), "no password is shown: {refused}");
    site.configure(lyncpin_lab::process::free_address().unwrap(), "secret");
    let away = failed("");
    assert!(away.contains("cannot connect") && away.contains("check the address and the port"), "{away}");
}
