//! The example files of `deploy/`: the configurations are valid once the certificates exist, and the units are as
//! restricted as described in docs/operate/security.md.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use lyncpin_core::dialog::refusal::Refusal;
use lyncpin_node::transport::Refused;

use crate::support::node::write_certificates;
use crate::support::programs::{Program, require};

const PROGRAM: &str = env!("CARGO_BIN_EXE_lyncpin");

fn deploy(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("deploy").join(file)
}

fn manual() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("docs")
}

fn page(path: impl AsRef<Path>) -> String {
    fs::read_to_string(manual().join(path)).unwrap()
}

/// The pages in a folder and below it.
fn pages(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let files = paths.flat_map(|path| if path.is_dir() { pages(&path) } else { vec![path] });
    files.filter(|path| path.extension().is_some_and(|extension| extension == "md")).collect()
}

fn printed(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr)
}

/// A folder with the example users and the certificates, under the names that the examples use.
fn etc() -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    write_certificates(folder.path(), &["--fqdn", "rccgw.contoso.com"]);
    for (from, to) in [("sip.pem", "rccgw.pem"), ("sip.key", "rccgw.key"), ("sip-ca.pem", "contoso-ca.pem")] {
        fs::copy(folder.path().join(from), folder.path().join(to)).unwrap();
    }
    fs::write(folder.path().join("admin-token"), "a long random token").unwrap();
    fs::copy(deploy("users.csv"), folder.path().join("users.csv")).unwrap();
    folder
}

fn check(file: &Path) -> serde_json::Value {
    let checked = Command::new(PROGRAM).arg("check-config").arg("--json").arg(file).output().unwrap();
    let report: serde_json::Value =
        serde_json::from_slice(&checked.stdout).unwrap_or_else(|_| panic!("{}", printed(&checked)));
    assert!(checked.status.success(), "{report:#}");
    report
}

/// The parts of configurations that a guide shows.
fn sections(guide: &str) -> Vec<String> {
    page(guide).split("```toml\n").skip(1).map(|block| block.split("```").next().unwrap().to_owned()).collect()
}

/// The `[admin]` sections for a pair by files: first a node's, then the witness's.
fn admin_sections() -> [String; 2] {
    let sections: Vec<String> =
        sections("install/by-files.md").into_iter().filter(|section| section.starts_with("[admin]")).collect();
    sections.try_into().expect("two sections")
}

#[test]
fn the_example_configurations_are_good() {
    let etc = etc();
    // The pair's balancer checks the nodes' health itself. The warning explains that it may do only that.
    // The single node's warning names the token that its first start creates.
    for (file, links, warnings) in [("lyncpin.toml", 2, 1), ("pair.toml", 2, 1), ("witness.toml", 0, 0)] {
        let text = fs::read_to_string(deploy(file)).unwrap();
        let admin = match file {
            "lyncpin.toml" => "",
            "pair.toml" => &admin_sections()[0],
            _ => &admin_sections()[1],
        };
        // This machine replaces the one that the file is for: node 1 or the witness.
        let own = (text + admin).replace("/etc/lyncpin", &etc.path().display().to_string());
        // Only root could create that folder.
        let own = own.replace("/var/lib", &etc.path().display().to_string());
        let own = own.replace(if file == "witness.toml" { "192.0.2.33" } else { "192.0.2.31" }, "127.0.0.1");
        fs::write(etc.path().join(file), own).unwrap();
        let report = check(&etc.path().join(file));
        let found = ["faults", "warnings", "links"].map(|key| report[key].as_i64());
        assert_eq!(found, [Some(0), Some(warnings), Some(links)], "{file}: {report:#}");
    }
}

#[test]
fn the_trunk_of_its_guide_is_good() {
    let etc = etc();
    for (from, to) in [("rccgw.pem", "gw.pem"), ("rccgw.key", "gw.key")] {
        fs::copy(etc.path().join(from), etc.path().join(to)).unwrap();
    }
    let text = fs::read_to_string(deploy("lyncpin.toml")).unwrap() + &sections("features/trunk.md").concat();
    assert!(text.contains("\n[trunk]\n") && text.contains("\n[dial_plan]\n"));
    let file = etc.path().join("lyncpin.toml");
    let text = text + "[admin]\nsecret_file = \"admin-token\"\n";
    fs::write(&file, text.replace("/etc/lyncpin", &etc.path().display().to_string())).unwrap();
    let report = check(&file);
    assert_eq!((&report["faults"], &report["warnings"]), (&0.into(), &0.into()), "{report:#}");
}

/// The files in the config map: `  NAME: |`, followed by indented lines.
fn config_map(manifest: &str) -> Vec<(String, String)> {
    let map = manifest.split("\n---\n").find(|one| one.contains("kind: ConfigMap")).unwrap();
    let mut files: Vec<(String, String)> = Vec::new();
    for line in map.lines() {
        if let Some(name) = line.strip_suffix(": |") {
            files.push((name.trim().to_owned(), String::new()));
        } else if let (Some(text), Some((_, file))) = (line.strip_prefix("    "), files.last_mut()) {
            *file += text;
            file.push('\n');
        }
    }
    files
}

#[test]
fn each_pod_makes_itself_a_configuration_that_is_good() {
    let (certs, run) = (etc(), tempfile::tempdir().unwrap());
    let at = |name: &str| run.path().join(name);
    fs::create_dir(at("config")).unwrap();
    for (from, to) in [("sip.pem", "phone.pem"), ("sip.key", "phone.key")] {
        fs::copy(certs.path().join(from), certs.path().join(to)).unwrap();
    }
    let manifest = fs::read_to_string(deploy("kubernetes/lyncpin.yaml")).unwrap();
    for (name, text) in config_map(&manifest) {
        let text = text
            .replace("/certs/", &format!("{}/", certs.path().display()))
            .replace("own=/certs;", &format!("own={};", certs.path().display()))
            .replace("own=/voter;", &format!("own={};", certs.path().display()))
            .replace("/config/", &format!("{}/", at("config").display()))
            .replace("/run/lyncpin/", &format!("{}/", run.path().display()))
            .replace("exec lyncpin", "echo lyncpin");
        fs::write(at("config").join(name), text).unwrap();
    }
    for (pod, role, links, id, command) in [
        ("node-0", "node", 1, "id = 1\n", "lyncpin serve"),
        ("node-1", "node", 1, "id = 2\n", "lyncpin serve"),
        ("witness-0", "witness", 0, "id = 3\n", "lyncpin witness"),
    ] {
        assert!(manifest.contains(&format!("[sh, /config/start.sh, {role}]")));
        let started = Command::new("sh").arg(at("config/start.sh")).arg(role).env("HOSTNAME", pod).output().unwrap();
        assert!(started.status.success() && printed(&started).starts_with(command), "{pod}: {}", printed(&started));
        let own = fs::read_to_string(at("lyncpin.toml")).unwrap();
        assert!(own.contains(id), "{pod}");
        check(&at("lyncpin.toml"));
        let mut whole: toml::Table = own.parse().unwrap();
        if role == "node" {
            add_keys(&mut whole, fs::read_to_string(at("config/site.toml")).unwrap().parse().unwrap());
        }
        fs::write(at("whole.toml"), whole.to_string()).unwrap();
        assert_eq!(check(&at("whole.toml"))["links"], links, "{pod} with the stored settings");
    }
}

fn add_keys(table: &mut toml::Table, more: toml::Table) {
    for (key, value) in more {
        match (table.get_mut(&key), value) {
            (Some(toml::Value::Table(inner)), toml::Value::Table(more)) => add_keys(inner, more),
            (_, value) => assert_eq!(table.insert(key.clone(), value), None, "{key} is set twice"),
        }
    }
}

#[test]
fn the_units_start_existing_commands_and_restart_them() {
    for (unit, command) in [("lyncpin", "serve"), ("lyncpin-witness", "witness")] {
        let path = deploy(&format!("systemd/{unit}.service"));
        let text = fs::read_to_string(&path).unwrap();
        for line in ["Type=notify", "Restart=always", "StartLimitIntervalSec=0", "WatchdogSec=10s", "User=lyncpin"] {
            assert!(text.lines().any(|one| one == line), "{unit}: {line}");
        }
        assert!(text.contains(&format!("ExecStart=/usr/bin/lyncpin {command} --config /etc/lyncpin/")), "{unit}");
    }
}

#[test]
#[ignore = "needs systemd-analyze"]
fn the_units_are_sandboxed() {
    require(Program::SystemdAnalyze);
    for unit in ["lyncpin", "lyncpin-witness"] {
        let arguments = ["security", "--offline=true", "--threshold=15", "--no-pager"];
        let path = deploy(&format!("systemd/{unit}.service"));
        let scored = Command::new("systemd-analyze").args(arguments).arg(path).output().unwrap();
        // systemd's exposure level goes up to 10; the threshold is in tenths.
        assert!(scored.status.success(), "{unit} is more exposed than 1.5: {}", printed(&scored));
    }
}

/// The memory of a pair is measured in the laboratory.
#[test]
fn units_and_container_set_the_allocator_as_the_laboratory_does() {
    let (name, value) = lyncpin_lab::pair::ALLOCATOR;
    for (file, begin) in [
        ("systemd/lyncpin.service", "Environment="),
        ("systemd/lyncpin-witness.service", "Environment="),
        ("docker/Dockerfile", "ENV "),
    ] {
        let text = fs::read_to_string(deploy(file)).unwrap();
        assert!(text.lines().any(|line| line == format!("{begin}{name}={value}")), "{file}");
    }
}

/// The reasons in the first column of the guide's tables.
fn reasons_explained() -> BTreeSet<String> {
    let guide = page("reference/lync.md");
    let rows = guide.lines().filter_map(|line| line.trim_start().strip_prefix("| `")?.split(" | ").next());
    rows.flat_map(|cell| cell.split(['`', ',', ' '])).map(str::to_owned).collect()
}

#[test]
fn the_guide_explains_every_reason_for_a_refused_sign_in_or_connection() {
    let explained = reasons_explained();
    let sign_ins = Refusal::ALL.iter().map(|refusal| refusal.name()).chain(["bad_request", "draining", "full"]);
    let connections = Refused::ALL.iter().map(|refused| refused.name());
    let missing: Vec<&str> = sign_ins.chain(connections).filter(|reason| !explained.contains(*reason)).collect();
    assert_eq!(missing, [""; 0]);
}

#[test]
fn the_guides_name_only_existing_commands_and_files() {
    let help = printed(&Command::new(PROGRAM).args(["ctl", "--help"]).output().unwrap());
    let mut commands = 0;
    for path in pages(&manual()) {
        let text = page(&path);
        let guide = path.display();
        for named in text.split("lyncpin ctl ").skip(1) {
            let name: String = named.chars().take_while(|c| c.is_ascii_lowercase() || *c == '-').collect();
            // "`lyncpin ctl` shows": not followed by a command.
            if !name.is_empty() {
                assert!(
                    help.lines().any(|line| line.trim_start().starts_with(&format!("{name} "))),
                    "{guide}: ctl {name}"
                );
                commands += 1;
            }
        }
        let folders =
            ["haproxy/", "kamailio/", "keepalived/", "systemd/", "prometheus/", "grafana/", "docker/", "kubernetes/"];
        for word in text.split(['`', ' ', '\n']) {
            let in_package = word.strip_prefix("/usr/share/doc/lyncpin/examples/").or(word.strip_prefix("examples/"));
            let Some(named) = in_package.or(folders.iter().any(|folder| word.starts_with(folder)).then_some(word))
            else {
                continue;
            };
            assert!(deploy(named.trim_end_matches(['.', ',', ';', '*'])).exists(), "{guide}: {named}");
        }
    }
    assert!(commands > 10, "{commands}");
}
