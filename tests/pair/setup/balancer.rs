//! The output of `lyncpin ctl balancer`, unchanged, in a real HAProxy.

use std::fs;
use std::net::IpAddr;
use std::process::Command;

use lyncpin_cluster::peer::crypto_provider;
use serde_json::{Value, json};
use ureq::tls::{Certificate, RootCerts, TlsConfig};
use ureq::{Agent, Body};

use super::machine::{Machine, POLL, tokens_in, unused_address};
use super::{Callers, add_phones};
use crate::layouts::part::Part;
use crate::support::pair::{account, answers};
use crate::support::programs::{Program, require};
use crate::support::signal;
use crate::support::voters::{PATIENCE, run};
use crate::support::wait::WAIT;

const EVENTS: &str = "/api/v1/events";

/// A client that trusts only this authority.
fn browser(authority: &str) -> Agent {
    let roots = RootCerts::new_with_certs(&[Certificate::from_pem(authority.as_bytes()).unwrap()]);
    let tls = TlsConfig::builder().unversioned_rustls_crypto_provider(crypto_provider()).root_certs(roots);
    let config = Agent::config_builder().tls_config(tls.build());
    config.proxy(None).timeout_global(Some(PATIENCE)).build().into()
}

/// Opens a route of the admin API at `host`. A stream stays open until the result is dropped.
async fn open(host: &str, path: &str, node: &Machine) -> Body {
    let agent = browser(&node.read("data/pair/authority.pem"));
    let bearer = format!("Bearer {}", node.read("admin-token").trim());
    let open = async || {
        let request = agent.get(format!("https://{host}:8480{path}")).header("Authorization", &bearer);
        tokio::task::spawn_blocking(|| request.call()).await.unwrap()
    };
    POLL.until_async("the admin page opens", open).await.into_body()
}

/// HAProxy prefers the first node for the admin page, and a failover test does not change that.
async fn the_admin_page_is_proven_only_through_the_balancer(name: &str, first: &Machine, second: &Machine) {
    let until_says = async |words: &str| {
        first.until("/api/v1/health", |health| health["says"].to_string().contains(words)).await;
    };
    let _pages = [open(name, EVENTS, first).await, open(&second.address.to_string(), EVENTS, second).await];
    POLL.until_async("a failover test passes", async || first.try_to_operate(&["ctl", "rehearse"]).await).await;
    until_says("untested for the phone page, the admin page at node2").await;
    first.operate(&["ctl", "drain"]).await;
    let has_moved = async || {
        let node = open(name, "/api/v1/node", second).await.read_to_string().unwrap();
        serde_json::from_str::<Value>(&node).unwrap()["name"] == "node2"
    };
    POLL.until_async("the balancer leads to the second node", has_moved).await;
    let _moved = open(name, EVENTS, second).await;
    first.operate(&["ctl", "undrain"]).await;
    until_says("It is proven for the admin page").await;
    until_says("untested for the phone page").await;
}

/// Waits until both pages load from `name`, with a certificate for it from `authority`.
async fn pages_load(name: &str, authority: &str) {
    let agent = browser(authority);
    for port in [8480, 8443] {
        let load = async || {
            let request = agent.get(format!("https://{name}:{port}/"));
            tokio::task::spawn_blocking(|| request.call().map(drop)).await.unwrap()
        };
        POLL.until_async(format!("the page on port {port} loads"), load).await;
    }
}

fn start_haproxy(node: &Machine, text: &str) -> Part {
    // The unit of HAProxy creates it.
    fs::create_dir_all("/run/haproxy").unwrap();
    let file = node.path("haproxy.cfg");
    fs::write(&file, text).unwrap();
    let arguments = ["-W", "-db", "-n", "100", "-f", file.to_str().unwrap()].map(str::to_owned);
    Part::start("haproxy", tempfile::tempdir().unwrap(), |_| arguments.to_vec())
}

/// Signs in from the computer with this address. Returns the status; `000`: there is no response.
async fn sign_in_from(computer: IpAddr, url: &str, name: &str, password: &str) -> String {
    let mut curl = Command::new("curl");
    curl.args(["--silent", "--insecure", "--noproxy", "*", "--output", "/dev/null", "--write-out", "%{http_code}"]);
    curl.args(["--interface", &computer.to_string(), "--header", "lyncpin-operator: test", url]);
    curl.arg("--json").arg(json!({ "name": name, "password": password }).to_string());
    String::from_utf8(tokio::task::spawn_blocking(move || curl.output().unwrap()).await.unwrap().stdout).unwrap()
}

#[test]
#[ignore = "needs HAProxy"]
fn wrong_passwords_behind_the_balancer_block_only_their_own_computer() {
    const PASSWORD: &str = "a long and rare phrase";
    require(Program::Haproxy);
    run(async {
        let (node, _) = Machine::set_up(&["init"]).await;
        let _phones = add_phones(&node).await;
        let [address, guesser, own] = [(); 3].map(|()| unused_address());
        let pages = [("anna", "8480/api/v1/sign-in"), ("bert", "8443/api/v1/phone/sign-in")];
        let pages = pages.map(|(name, page)| (name, format!("https://{address}:{page}")));
        for (n, (name, _)) in pages.iter().enumerate() {
            let new = json!({ "name": name, "role": "viewer", "password": PASSWORD, "user": account(n).user });
            node.insist("POST", "/api/v1/accounts", &new, |_| true).await;
        }
        let until_both_sign_in = async || {
            for (name, url) in &pages {
                POLL.until_async(url, async || sign_in_from(own, url, name, PASSWORD).await == "200").await;
            }
        };

        let mut sip = json!({ "fqdn": address, "listen": ["tcp://0.0.0.0:5065"] });
        node.configure(json!({ "sip": sip })).await;
        let without_header = node.operate(&["ctl", "balancer"]).await;
        assert!(!without_header.contains("send-proxy"), "{without_header}");
        sip["balancers"] = json!(["127.0.0.1"]);
        node.configure(json!({ "sip": sip })).await;
        let former = start_haproxy(&node, &without_header);
        until_both_sign_in().await;
        drop(former);

        let _haproxy = start_haproxy(&node, &node.operate(&["ctl", "balancer"]).await);
        until_both_sign_in().await;
        for (name, url) in &pages {
            let is_blocked = async || sign_in_from(guesser, url, name, "wrong").await == "429";
            WAIT.every_ms(20).until_async("the guesses are refused", is_blocked).await;
            assert_eq!(sign_in_from(own, url, name, PASSWORD).await, "200", "{url}");
            assert_eq!(sign_in_from(guesser, url, name, PASSWORD).await, "429", "{url}");
        }
    });
}

#[test]
#[ignore = "needs HAProxy"]
fn one_address_serves_both_pages_and_sip_down_to_the_last_node() {
    require(Program::Haproxy);
    run(async {
        let (mut first, welcome) = Machine::set_up(&["init"]).await;
        let _phones = add_phones(&first).await;
        let address = unused_address();
        let (name, authority) = (address.to_string(), first.read("data/pair/authority.pem"));
        let here = ["127.0.0.1"];
        let sip = json!({ "fqdn": name, "listen": ["tcp://0.0.0.0:5065"], "balancers": here, "trusted_peers": here });
        first.configure(json!({ "sip": sip })).await;
        let tokens = tokens_in(&welcome);
        let (second, _) = Machine::set_up(&["join", &tokens[0]]).await;
        let (mut witness, _) = Machine::set_up(&["join", &tokens[1]]).await;
        first.until_redundant().await;

        let printed = second.operate(&["ctl", "balancer"]).await;
        // The silence of the second node counts from here, which also gives the witness time to see that the name works.
        let complete = start_haproxy(&second, &printed);
        second.until("/api/v1/node", |node| node["service"]["way_in"]["check_interval_ms"].is_u64()).await;
        drop(complete);
        let without_second: String = printed.split_inclusive('\n').filter(|line| !line.contains("node2")).collect();
        let outdated = start_haproxy(&second, &without_second);
        first.until_problem("not_balanced/node2").await;
        drop(outdated);
        let (health, _) = first.until_problem("way_in/node1").await;
        assert!(health["says"].as_str().unwrap().contains("some users could not telephone"), "{health}");
        first.until_problem("way_in/node3").await;

        let haproxy = start_haproxy(&second, &printed);
        first.until("/api/v1/health", |health| health["headline"] == "All is well").await;
        pages_load(&name, &authority).await;
        POLL.until_async("SIP is answered", async || answers((address, 5065).into()).await).await;
        the_admin_page_is_proven_only_through_the_balancer(&name, &first, &second).await;
        let callers = Callers::sign_in(address).await;

        signal(haproxy.pid().unwrap(), "USR2");
        POLL.until("no connection stays with the process before the reload", || callers.front_end.flows().is_empty())
            .await;
        callers.continue_at(address).await;

        first.kill();
        pages_load(&name, &authority).await;
        callers.continue_at(address).await;

        witness.kill();
        second.until("/api/v1/node", |node| node["service"]["serves_alone"] == true).await;
        pages_load(&name, &authority).await;
        let signs_in = async || callers.users[0].sign_in().await.map(drop);
        callers.at(address, POLL.until_async("a user signs in at the last node", signs_in)).await;
    });
}
