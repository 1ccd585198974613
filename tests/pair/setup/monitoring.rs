//! A real Prometheus with the example's jobs and a token that only reads.

use std::fs;
use std::net::SocketAddr;

use lyncpin_lab::process::free_address;

use super::machine::{Machine, POLL, tokens_in};
use crate::layouts::part::{Part, shipped};
use crate::support::http::Request;
use crate::support::programs::{Program, require};
use crate::support::voters::run;
use crate::support::wait::accept_if;

fn start_prometheus(listen: SocketAddr, machines: [&Machine; 3], token: &str) -> Part {
    let folder = tempfile::tempdir().unwrap();
    let [first, second, witness] = machines.map(|machine| machine.address.to_string());
    let replacements = [
        ("192.0.2.31", first),
        ("192.0.2.32", second),
        ("192.0.2.33", witness),
        ("/etc/prometheus/", String::new()),
        ("\"127.0.0.1:9093\"", String::new()),
    ];
    for (name, text) in [
        ("prometheus.yml", shipped("prometheus/prometheus.yml", &replacements)),
        ("rules.yml", shipped("prometheus/rules.yml", &[])),
        ("authority.pem", machines[0].read("data/pair/authority.pem")),
        ("lyncpin-token", token.to_owned()),
    ] {
        fs::write(folder.path().join(name), text).unwrap();
    }
    Part::start("prometheus", folder, |folder| {
        vec![
            format!("--config.file={}/prometheus.yml", folder.display()),
            format!("--storage.tsdb.path={}/data", folder.display()),
            format!("--web.listen-address={listen}"),
        ]
    })
}

/// A busy pair may store a token and lose the answer, so each attempt first frees the name.
async fn add_token(node: &Machine, name: &str) -> String {
    let attempt = async || {
        let _ = node.try_to_operate(&["ctl", "token", "revoke", name]).await;
        node.try_to_operate(&["ctl", "token", "add", name, "--scope", "read"]).await
    };
    POLL.until_async("a token is added", attempt).await
}

async fn until_status(machine: &Machine, token: &str, path: &str, expected: u16) {
    let probe = async || {
        let request = Request::get(SocketAddr::new(machine.address, 8481), path).token(token.trim());
        anyhow::Ok(accept_if(request.send_async().await?.status, |status| *status == expected)?)
    };
    POLL.until_async(format!("{path} at {} answers {expected}", machine.address), probe).await;
}

#[test]
#[ignore = "needs Prometheus"]
fn one_stored_token_reads_all_three_machines_and_survives_a_restore() {
    require(Program::Promtool);
    run(async {
        let (mut first, welcome) = Machine::set_up(&["init"]).await;
        let joins = tokens_in(&welcome);
        let (mut second, _) = Machine::set_up(&["join", &joins[0]]).await;
        let (mut witness, _) = Machine::set_up(&["join", &joins[1]]).await;
        first.until_redundant().await;
        let token = add_token(&first, "prometheus").await;
        let revoked = add_token(&first, "wallboard").await;

        let listen = free_address().unwrap();
        let prometheus = start_prometheus(listen, [&first, &second, &witness], &token);
        let all_are_up = async || {
            let query = Request::get(listen, "/api/v1/query?query=sum(up%7Bjob=%22lyncpin%22%7D)");
            let (_, found) = query.send_async().await?.status_and_json();
            anyhow::Ok(accept_if(found, |found| found["data"]["result"][0]["value"][1] == "3")?)
        };
        POLL.until_async("Prometheus scrapes three machines", all_are_up).await;
        prometheus.kill();

        until_status(&witness, &revoked, "/metrics", 200).await;
        // This revokes the first token of that name.
        add_token(&first, "wallboard").await;
        for machine in [&first, &second, &witness] {
            until_status(machine, &revoked, "/metrics", 401).await;
            until_status(machine, &token, "/api/v1/backup", 403).await;
        }
        let backup = first.path("backup").display().to_string();
        first.operate(&["ctl", "backup", &backup]).await;

        // Without a quorum: a witness that is left alone, and a node that starts alone.
        first.kill();
        second.kill();
        until_status(&witness, &token, "/metrics", 200).await;
        witness.kill();
        second.start();
        until_status(&second, &token, "/metrics", 200).await;
        second.kill();

        let (restored, _) = Machine::set_up(&["init"]).await;
        until_status(&restored, &token, "/metrics", 401).await;
        restored.operate(&["ctl", "restore", &backup]).await;
        until_status(&restored, &token, "/metrics", 200).await;
    });
}
