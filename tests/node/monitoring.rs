//! Monitoring: every alert has an entry in the runbook and fires when it should, and all
//! rules use existing metrics.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use lyncpin::gateway::api::metric_names;

use crate::support::programs::{Program, require};

fn deploy() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("deploy")
}

fn read(file: &str) -> String {
    fs::read_to_string(deploy().join(file)).unwrap()
}

/// The text after a word at the beginning of lines.
fn after(text: &str, word: &str) -> Vec<String> {
    text.lines().filter_map(|line| line.trim_start().strip_prefix(word)).map(|rest| rest.trim().to_owned()).collect()
}

fn metrics_named(text: &str) -> BTreeSet<&str> {
    text.split(|c: char| !(c.is_ascii_alphanumeric() || c == '_')).filter(|word| word.starts_with("lyncpin_")).collect()
}

#[test]
fn every_alert_has_an_entry_in_the_runbook_and_every_entry_an_alert() {
    let rules = read("prometheus/rules.yml");
    let alerts = after(&rules, "- alert: ");
    assert!(alerts.len() > 10, "{alerts:?}");
    let runbook = read("../docs/operate/runbook.md");
    assert_eq!(alerts, after(&runbook, "## "), "in the same order");
    let anchors: Vec<String> =
        alerts.iter().map(|alert| format!("docs/operate/runbook.md#{}", alert.to_lowercase())).collect();
    assert_eq!(after(&rules, "runbook: "), anchors, "each alert leads to its entry");
    for entry in runbook.split("\n## ").skip(1) {
        assert!(entry.lines().skip(1).any(|line| line.len() > 40), "an entry has a remedy: {entry}");
    }
}

#[test]
fn rules_and_dashboard_use_only_existing_metrics() {
    let known: BTreeSet<&str> = metric_names().collect();
    let rules = read("prometheus/rules.yml");
    let unknown: Vec<_> = metrics_named(&rules).difference(&known).copied().collect();
    assert_eq!(unknown, [""; 0], "in the rules");
    let dashboard = read("grafana/lyncpin.json");
    let parsed: serde_json::Value = serde_json::from_str(&dashboard).unwrap();
    assert!(parsed["panels"].as_array().unwrap().len() > 10);
    let unknown: Vec<_> = metrics_named(&dashboard).difference(&known).copied().collect();
    assert_eq!(unknown, [""; 0], "on the dashboard");
}

#[test]
fn the_reference_lists_every_metric() {
    assert_eq!(metrics_named(&read("../docs/reference/metrics.md")), metric_names().collect());
}

#[test]
fn every_alert_fires_in_a_test_of_the_rules() {
    let tests = read("prometheus/tests.yml");
    for alert in after(&read("prometheus/rules.yml"), "- alert: ") {
        let fires = tests.split("alertname: ").any(|case| {
            let (name, expected) = case.split_once('\n').unwrap_or_default();
            name.trim() == alert && expected.trim_start().starts_with("exp_alerts:\n")
        });
        assert!(fires, "no test has {alert} firing");
    }
}

#[test]
#[ignore = "needs promtool"]
fn promtool_accepts_the_scrape_jobs_and_plays_every_alert_through() {
    require(Program::Promtool);
    for arguments in [
        "check config --syntax-only prometheus.yml",
        "check config --syntax-only kubernetes.yml",
        "check rules rules.yml",
        "test rules tests.yml",
    ] {
        let output = send_request("promtool", arguments);
        assert!(output.contains("SUCCESS"), "{output}");
    }
}

/// `/metrics` requires a token. Pods with only a scrape annotation would be answered 401.
#[test]
fn each_scrape_job_brings_the_token_and_the_pods_promise_no_scrape_without() {
    for file in ["prometheus/prometheus.yml", "prometheus/kubernetes.yml"] {
        let jobs = read(file);
        let jobs: Vec<&str> = jobs.split("job_name: ").skip(1).collect();
        assert_eq!(jobs.len(), 2, "{file}");
        assert!(jobs.iter().all(|job| job.contains("credentials_file: ") && job.contains("scheme: https")), "{file}");
    }
    assert!(!read("kubernetes/lyncpin.yaml").contains("prometheus.io/"));
}

#[test]
#[ignore = "needs amtool"]
fn critical_alerts_go_to_the_pager_and_warnings_wait() {
    require(Program::Amtool);
    for (severity, receiver) in [("critical", "pager"), ("warning", "mail"), ("info", "none")] {
        let output =
            send_request("amtool", &format!("config routes test --config.file=alertmanager.yml severity={severity}"));
        assert_eq!(output.trim(), receiver, "{severity}");
    }
}

/// The output of a tool that checks `deploy/prometheus`. It must succeed.
fn send_request(tool: &str, arguments: &str) -> String {
    let asked =
        Command::new(tool).args(arguments.split(' ')).current_dir(deploy().join("prometheus")).output().unwrap();
    assert!(asked.status.success(), "{tool} {arguments:?}: {}", String::from_utf8_lossy(&asked.stderr));
    String::from_utf8_lossy(&asked.stdout).into_owned()
}
