//! A scrape of a real node: it has every listed metric and no other, and the counters match what happened.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::OnceLock;
use std::time::Duration;

use lyncpin::gateway::api::{API, metric_names};
use lyncpin_config::Admin;
use lyncpin_http::AdminServer;
use lyncpin_lab::client::{FrontEnd, FrontEndOptions, Phase, UserOptions};
use lyncpin_lab::pbx::Request;

use crate::support::gateway::{Lab, Plan, line};
use crate::support::http;
use crate::support::node::write_certificates;
use crate::support::programs::{Program, require};
use crate::support::wait::{WAIT, accept_if, until};

const WITHIN: Duration = Duration::from_secs(20);

/// Further lines of the configuration, so that every metric appears: a voter of its own, and all certificates.
fn everything(folder: &Path) -> &'static str {
    write_certificates(folder, &["--fqdn", "rccgw.contoso.com", "--voters", "1"]);
    let file = |name: &str| format!("\"{}\"", folder.join(name).display());
    let (voter, pool) = (lyncpin_lab::process::free_address().unwrap(), lyncpin_lab::process::free_address().unwrap());
    let text = format!(
        "[sip.tls]\ncert = {sip}\nkey = {sip_key}\n[node]\ndata_dir = {data}\nstop_linger_s = 0\n\
         [cluster]\npace = \"wan\"\n[[cluster.voter]]\nid = 1\naddress = \"{voter}\"\n\
         [cluster.tls]\ncert = {node}\nkey = {node_key}\nca = {ca}\n\
         [[presence.pools]]\nname = \"pool01\"\naddress = \"tcp://{pool}\"\ndomain = \"contoso.com\"\n\
         [[webhooks.receivers]]\nname = \"crm\"\nurl = \"http://{pool}\"\npassword_file = \"unused\"\n\
         [trunk]\nlisten = [\"tcp://127.0.0.1:0\"]\noptions_s = 0\n\
         [[trunk.peers]]\nname = \"med01\"\nside = \"lync\"\naddress = \"tcp://127.0.0.2:5068\"\n\
         [[trunk.peers]]\nname = \"pbx1\"\naddress = \"tcp://127.0.0.3:5060\"\n",
        sip = file("sip.pem"),
        sip_key = file("sip.key"),
        data = file("data"),
        node = file("node-1.pem"),
        node_key = file("node-1.key"),
        ca = file("voters-ca.pem"),
    );
    // Leaked only once in each test.
    text.leak()
}

async fn scraped(address: SocketAddr) -> String {
    let response = http::Request::get(address, "/metrics").send_async().await.unwrap();
    assert!(response.status == 200 && response.headers.contains_key("content-length"), "{response:?}");
    response.text
}

/// The value of each sample, by name and labels.
fn samples(text: &str) -> BTreeMap<&str, f64> {
    text.lines()
        .filter(|line| !line.starts_with('#'))
        .map(|line| {
            let (name, value) = line.rsplit_once(' ').unwrap();
            (name, value.parse().unwrap())
        })
        .collect()
}

/// Both tests use one run of the node.
static SCRAPE: OnceLock<String> = OnceLock::new();

#[test]
fn a_scrape_of_a_real_node_shows_every_metric_and_none_beyond() {
    SCRAPE.get_or_init(checked_scrape);
}

/// Uses a node, scrapes it, and checks names and values.
fn checked_scrape() -> String {
    lyncpin::gateway::block_on(async {
        let folder = tempfile::tempdir().unwrap();
        let cti = "backoff_min_ms = 20";
        let lab = Lab::start(Plan { users: 2, links: 2, arbiters: 1, sip: everything(folder.path()), cti }).await;
        let admin = Admin {
            listen: ["tcp://127.0.0.1:0", "tls://127.0.0.1:0"].map(|address| address.parse().unwrap()).into(),
            cert: Some(folder.path().join("sip.pem")),
            key: Some(folder.path().join("sip.key")),
            ..http::admin_settings(folder.path())
        };
        let api = AdminServer::start(&API, &admin, lab.gateway.backend(), None).await.unwrap();
        let address = api.addresses()[0];
        let scrape = async || scraped(address).await;

        let before = scrape().await;
        let before = samples(&before);
        let links = ["cm0", "cm1"].map(|link| format!("lyncpin_link_reconnects_total{{link=\"{link}\"}}"));
        assert_eq!(links.each_ref().map(|link| before[link.as_str()]), [0.0, 0.0], "the first time is none");
        assert_eq!(before["lyncpin_takeovers_total"], 0.0);

        let alice = &lab.users[0];
        let call = alice.make_call("+12065550100").await.unwrap().call().unwrap().call.clone();
        alice.until(WITHIN, |view| (view.phase(&call)? == Phase::Talking).then_some(())).await.expect("they talk");
        assert!(alice.hold(&call).await.unwrap().is_done());
        assert!(!alice.hold(&call).await.unwrap().is_done(), "it is held already");
        let stranger = FrontEnd::new(FrontEndOptions::front_end("fe02.contoso.com"));
        stranger.connect(lab.gateway.addresses()[0]).await.unwrap();
        let unknown = UserOptions::new("sip:unknown@contoso.com", line(99_999), "sip:rccgw@rccgw.contoso.com");
        stranger.user(unknown).sign_in().await.expect_err("the user is unknown");
        lab.execute(Request::Drop { link: "pbx2".into() }).await;
        let entry = lab.gateway.node().links.by_name("cm1").unwrap().clone();
        until("the link has reconnected", || entry.reconnects() == 1).await;

        // The node is not ready for a moment if the machine has stalled for longer than a lease.
        let is_settled = |found: BTreeMap<&str, f64>| found["lyncpin_ready"] == 1.0 && found["lyncpin_sessions"] >= 4.0;
        let is_ready = async || accept_if(scrape().await, |text| is_settled(samples(text)));
        let text = WAIT.every_ms(100).until_async("the node is ready", is_ready).await;
        let found = samples(&text);
        let names: BTreeSet<&str> = found.keys().map(|sample| sample.split('{').next().unwrap()).collect();
        assert_eq!(names, metric_names().collect(), "a node with everything shows all of them\n{text}");
        for (name, labels) in found.keys().filter_map(|sample| sample.split_once('{')) {
            let help = text.lines().find(|line| line.starts_with(&format!("# HELP {name} "))).unwrap();
            for (label, _) in labels.split("\",").filter_map(|pair| pair.split_once('=')) {
                assert!(help.contains(&format!("`{label}`")), "the manual would not name the label {label}: {help}");
            }
        }
        for (sample, value) in [
            ("lyncpin_services_total{service=\"MakeCall\",outcome=\"ok\"}", 1.0),
            ("lyncpin_services_total{service=\"HoldCall\",outcome=\"ok\"}", 1.0),
            ("lyncpin_services_total{service=\"HoldCall\",outcome=\"refused\"}", 1.0),
            (links[0].as_str(), 0.0),
            (links[1].as_str(), 1.0),
            // Two clients, and their phones, which are watched for the webhook.
            ("lyncpin_sessions", 4.0),
            ("lyncpin_calls", 1.0),
            ("lyncpin_cluster_leader", 1.0),
            ("lyncpin_takeovers_total", 0.0),
            ("lyncpin_ready", 1.0),
        ] {
            assert_eq!(found.get(sample), Some(&value), "{sample}\n{text}");
        }
        let sum = |metric: &str| found.iter().filter(|(name, _)| name.starts_with(metric)).map(|(_, n)| n).sum::<f64>();
        let signed_in = (sum("lyncpin_sign_ins_total"), sum("lyncpin_sign_in_refusals_total"));
        assert_eq!(signed_in, (2.0, 1.0), "{text}");
        assert!(found["lyncpin_events_total"] >= 4.0, "originated, delivered, established, held: {text}");
        for (purpose, days) in [("sip", 300.0), ("cluster", 300.0), ("admin", 300.0)] {
            let left = found[format!("lyncpin_certificate_expiry_seconds{{use=\"{purpose}\"}}").as_str()];
            assert!(left > days * 86_400.0 && left < 20.0 * 366.0 * 86_400.0, "{purpose}: {left}");
        }
        drop(api);
        lab.gateway.stop().await;
        lab.pbx.stop().await;
        text
    })
}

#[test]
#[ignore = "needs promtool"]
fn promtool_accepts_the_format_of_a_scrape() {
    require(Program::Promtool);
    let text = SCRAPE.get_or_init(checked_scrape);
    let mut promtool = Command::new("promtool")
        .args(["check", "metrics"])
        .stdin(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    promtool.stdin.take().unwrap().write_all(text.as_bytes()).unwrap();
    let checked = promtool.wait_with_output().unwrap();
    let output = String::from_utf8_lossy(&checked.stderr);
    assert!(checked.status.success() && output.is_empty(), "{output}");
}
