//! Machines get other addresses: the only one, one of three, and all three.

use std::net::IpAddr;

use serde_json::Value;

use super::machine::{Machine, POLL, tokens_in, unused_address};
use crate::support::voters::run;

const LIST: &str = "data/pair/machines.json";

fn stored_list(machine: &Machine) -> Vec<Value> {
    serde_json::from_str(&machine.read(LIST)).unwrap()
}

/// The machine must be stopped.
async fn start_at(machine: &mut Machine, address: IpAddr, arguments: &[&str]) {
    let output = machine.set_address(arguments).await.unwrap();
    assert!(output.contains(&format!("now has the address {address}")), "{output}");
    machine.address = address;
    machine.start();
}

/// Waits until each machine shows the addresses, and has copied them to the list that `set-address` reads.
async fn until_listed(machines: &[Machine]) {
    let wanted: Vec<String> = machines.iter().map(|machine| format!("{}:7400", machine.address)).collect();
    let is_listed = |cluster: &Value| {
        let nodes = cluster["nodes"].as_array().unwrap().iter();
        nodes.filter(|node| !node["says"].is_null()).map(|node| node["address"].as_str().unwrap()).eq(&wanted)
    };
    for machine in machines {
        machine.until("/api/v1/cluster", is_listed).await;
        let is_stored = || stored_list(machine).iter().map(|one| one["address"].as_str().unwrap()).eq(&wanted);
        POLL.until("the machine has stored the addresses", is_stored).await;
    }
}

async fn assert_refusals(machine: &Machine, other: IpAddr) {
    let files = || [machine.read("lyncpin.toml"), machine.read(LIST)];
    let before = files();
    let (other, free) = (other.to_string(), unused_address().to_string());
    let unknown = format!("node7={free}");
    // No packet is sent to these. The last ones are for documentation (RFC 5737), so no machine has them.
    let cases: [(&[&str], &str); 6] = [
        (&[&other], "two machines would have"),
        (&["0.0.0.0"], "not the address of one machine"),
        (&[&unknown], "has no machine \"node7\""),
        (&[&free, &other], "two addresses"),
        (&["198.51.100.1"], "cannot reach 127."),
        (
            &["node1=198.51.100.1", "node2=198.51.100.2", "witness=198.51.100.3"],
            "does not have the address 198.51.100.1",
        ),
    ];
    for (arguments, reason) in cases {
        let error = machine.set_address(arguments).await.unwrap_err().stderr;
        assert!(error.contains(reason), "{arguments:?}: {error}");
    }
    assert_eq!(files(), before);
    assert!(Machine::new().set_address(&[&free]).await.unwrap_err().stderr.contains("was not set up"));
}

#[test]
fn one_machine_and_all_three_get_new_addresses() {
    run(async {
        let (mut first, _) = Machine::set_up(&["init"]).await;
        first.kill();
        // By hand, in the file.
        let (old, new) = (first.address.to_string(), unused_address());
        std::fs::write(first.config(), first.read("lyncpin.toml").replace(&old, &new.to_string())).unwrap();
        first.address = new;
        first.start();
        until_listed(std::slice::from_ref(&first)).await;

        let token = first.token("node", "1h").await;
        let mut second = Machine::new();
        let join = async || second.run(&["join", &token, "--no-start"]).await;
        POLL.until_async("the first machine has a certificate for its address", join).await;
        second.address = unused_address();
        let refusal = second.run(&["join", &token, "--no-start"]).await.unwrap_err().stderr;
        let address = second.address.to_string();
        assert!(refusal.contains(&format!("`lyncpin set-address {address}`")), "{refusal}");
        second.set_address(&[&address]).await.unwrap();
        second.start();
        second.until("/api/v1/node", |_| true).await;
        second.run(&["join", &token]).await.unwrap();
        let token = first.token("witness", "1h").await;
        let (witness, _) = Machine::set_up(&["join", &token]).await;
        let mut machines = [first, second, witness];

        let address = unused_address();
        machines[2].kill();
        start_at(&mut machines[2], address, &[&address.to_string()]).await;
        until_listed(&machines).await;

        let ids = |cluster: Value| [0, 1, 2].map(|n| cluster["nodes"][n]["id"].clone());
        let before = ids(machines[0].until_redundant().await);
        machines.iter_mut().for_each(Machine::kill);
        assert_refusals(&machines[0], machines[1].address).await;
        // The first one takes the former address of the second.
        let addresses = [machines[1].address, unused_address(), unused_address()];
        let line = [0, 1, 2].map(|n| format!("node{}={}", n + 1, addresses[n]));
        for (machine, address) in machines.iter_mut().zip(addresses) {
            start_at(machine, address, &line.each_ref().map(String::as_str)).await;
        }
        until_listed(&machines).await;
        assert_eq!(ids(machines[0].until_redundant().await), before, "each has kept its store");
    });
}

#[test]
fn a_machine_that_has_missed_a_join_moves_with_the_others() {
    run(async {
        let (first, welcome) = Machine::set_up(&["init"]).await;
        let tokens = tokens_in(&welcome);
        let (second, _) = Machine::set_up(&["join", &tokens[0]]).await;
        let (witness, _) = Machine::set_up(&["join", &tokens[1]]).await;
        let mut machines = [first, second, witness];
        machines[0].until_redundant().await;
        until_listed(&machines).await;
        machines.iter_mut().for_each(Machine::kill);
        // As after a power cut within a second of the last join.
        for node in &machines[..2] {
            std::fs::write(node.path(LIST), serde_json::to_string(&stored_list(node)[..2]).unwrap()).unwrap();
        }

        let addresses = [(); 3].map(|()| unused_address());
        let line = [0, 1, 2].map(|n| format!("node{}={}", n + 1, addresses[n]));
        let line = line.each_ref().map(String::as_str);
        for (node, address) in machines[..2].iter_mut().zip(addresses) {
            let refusal = node.set_address(&line).await.unwrap_err().stderr;
            assert!(refusal.contains("\"node3\"") && refusal.contains("omit it"), "{refusal}");
            start_at(node, address, &line[..2]).await;
        }
        start_at(&mut machines[2], addresses[2], &line).await;
        until_listed(&machines).await;
        machines[0].until_redundant().await;
    });
}
