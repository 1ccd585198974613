use lyncpin_core::alert::{Alert, AlertKind};

use super::*;

fn node(id: u64, role: &str, lag: Option<u64>, not_ready: &[&str]) -> SeenNode {
    let service = (role == "data").then(|| ServiceView {
        is_ready: not_ready.is_empty(),
        not_ready: not_ready.iter().map(ToString::to_string).collect(),
        links_up: 1,
        links: 1,
        ..ServiceView::default()
    });
    let message = lag.map(|_| NodeView { name: format!("node{id}"), service, ..NodeView::default() });
    SeenNode { id, name: format!("node{id}"), role: role.into(), address: String::new(), lag, status: message }
}

#[test]
fn a_healthy_cluster_is_redundant_and_ready_for_a_switchover() {
    let nodes = [node(1, "data", Some(0), &[]), node(2, "data", Some(3), &[]), node(3, "witness", Some(9), &[])];
    assert_eq!(spare_failures(&nodes, &BTreeSet::from([1, 2, 3])), 1);
    let voting = BTreeSet::from([1, 2]);
    assert_eq!(spare_failures(&nodes, &voting), 0, "one that is being taken in has no vote yet");
    assert_eq!(against_switchover(&nodes), [""; 0]);
}

#[test]
fn a_machine_with_older_data_is_no_spare_although_it_answers() {
    let mut nodes = [node(1, "data", Some(0), &[]), node(2, "data", Some(0), &[]), node(3, "witness", Some(9), &[])];
    for (revert, spare) in [(AlertKind::OlderData, 0), (AlertKind::OtherData, 0), (AlertKind::ReplacedIsRunning, 1)] {
        nodes[0].status.as_mut().unwrap().alerts = vec![Alert::new(revert.of("node3"), "", "")];
        assert_eq!(spare_failures(&nodes, &BTreeSet::from([1, 2, 3])), spare, "{revert:?}");
    }
}

#[test]
fn a_successor_without_a_quorum_for_a_moment_is_waited_for() {
    let seen = |other: SeenNode| ClusterView {
        nodes: vec![node(1, "data", Some(0), &[]), other, node(3, "witness", Some(0), &[])],
        ..ClusterView::default()
    };
    let without_quorum = seen(node(2, "data", Some(0), &["no quorum"]));
    assert!(successor(&without_quorum, "node1").is_err());
    assert!(may_have_successor_soon(&without_quorum, "node1", false));
    assert!(!may_have_successor_soon(&seen(node(2, "data", None, &[])), "node1", false), "it is gone");
    let mut starting = seen(node(2, "data", Some(0), &["starting"]));
    let service = starting.nodes[1].status.as_mut().and_then(|status| status.service.as_mut()).unwrap();
    service.is_starting = true;
    service.links_up = 0;
    assert!(may_have_successor_soon(&starting, "node1", false));
    assert_eq!(
        successor(&starting, "node1").unwrap_err().to_string(),
        "no other node can take the users: node2 is not ready: starting"
    );
    let mut draining = seen(node(2, "data", Some(0), &["it is draining"]));
    let service = draining.nodes[1].status.as_mut().and_then(|status| status.service.as_mut()).unwrap();
    service.is_draining = true;
    assert!(!may_have_successor_soon(&draining, "node1", false), "an operator has drained it");
    assert!(may_have_successor_soon(&draining, "node1", true), "it takes users again when this one is stopped");
    assert!(successor(&draining, "node1").unwrap_err().to_string().contains("`lyncpin ctl undrain` at node2"));
    let service = draining.nodes[1].status.as_mut().and_then(|status| status.service.as_mut()).unwrap();
    service.is_stopping = true;
    assert!(!may_have_successor_soon(&draining, "node1", true), "both are being stopped");
}

#[test]
fn a_silent_witness_leaves_the_switchover_but_no_spare() {
    let nodes = [node(1, "data", Some(0), &[]), node(2, "data", Some(0), &[]), node(3, "witness", None, &[])];
    assert_eq!(spare_failures(&nodes, &BTreeSet::from([1, 2, 3])), 0);
    assert_eq!(against_switchover(&nodes), Vec::<String>::new());
}

#[test]
fn each_reason_against_a_switchover_is_listed() {
    let nodes = [
        node(1, "data", Some(0), &[]),
        node(2, "data", Some(LAG_MAX + 1), &["it is draining"]),
        node(3, "witness", Some(0), &[]),
    ];
    let reasons = against_switchover(&nodes);
    assert_eq!(reasons, ["node2: it is draining", "node2 is 10001 entries behind"]);
    assert_eq!(spare_failures(&nodes, &BTreeSet::from([1, 2, 3])), 0, "one that far behind could not go on");
}
