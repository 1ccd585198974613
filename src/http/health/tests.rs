use lyncpin_core::alert::{Alert, AlertId, AlertKind};

use super::*;
use crate::view::health::ServerPhonesView;
use crate::view::{LinkView, WayInView};

/// Two nodes with a link to each of two phone systems, and a witness.
pub(super) fn pair() -> ClusterView {
    let link = |name: &str| LinkView { name: name.into(), system: Some(name.into()), ..LinkView::default() };
    let link_states = Some(vec![link("pbx1"), link("pbx2")]);
    let service = ServiceView { is_ready: true, sessions: 2, links: 2, links_up: 2, link_states, ..Default::default() };
    let node = |(id, role): (u64, &str)| {
        let name = format!("node{id}");
        let service = (role == "data").then(|| service.clone());
        let message = Some(NodeView { name: name.clone(), service, ..NodeView::default() });
        SeenNode { id, name, role: role.into(), address: String::new(), lag: Some(0), status: message }
    };
    let nodes = [(1, "data"), (2, "data"), (3, "witness")].map(node).into();
    ClusterView { nodes, spare_failures: 1, ..ClusterView::default() }
}

pub(super) fn pair_with(ids: &[usize], change: impl Fn(&mut ServiceView)) -> ClusterView {
    let mut cluster = pair();
    for id in ids {
        change(cluster.nodes[id - 1].status.as_mut().unwrap().service.as_mut().unwrap());
    }
    cluster
}

fn problems(cluster: &ClusterView) -> Vec<String> {
    Site(cluster).health().problems.iter().map(|problem| format!("{} {problem}", problem.level.label())).collect()
}

#[test]
fn a_healthy_pair_is_well_also_before_a_node_has_reported_its_links() {
    for cluster in [pair(), pair_with(&[2], |service| service.link_states = None)] {
        let health = Site(&cluster).health();
        assert_eq!((health.level, health.headline.as_str()), (Level::Ok, "All is well"));
        assert_eq!(health.message, "node1 and node2 serve 4 sessions. The pair survives the loss of any one machine.");
    }
}

#[test]
fn a_call_between_users_of_two_nodes_counts_once() {
    let cluster = pair_with(&[1, 2], |service| (service.calls, service.site_calls) = (1, Some(1)));
    assert_eq!(Site(&cluster).health().calls, 1);
}

#[test]
fn shortened_call_lists_are_mentioned_once_and_are_no_problem() {
    let mut cluster = pair();
    for node in &mut cluster.nodes[..2] {
        let alert = Alert::new(AlertKind::CallListsShortened, "Lists are shortened", "");
        node.status.as_mut().unwrap().alerts.push(alert);
    }
    let health = Site(&cluster).health();
    assert_eq!((health.level, health.problems.len()), (Level::Ok, 0));
    assert!(health.message.ends_with("any one machine. Lists are shortened."), "{}", health.message);
}

#[test]
fn a_node_that_cannot_store_is_critical_and_no_takeover_is_claimed() {
    let has_taken_over = |cluster: &ClusterView| {
        Site(cluster).health().problems.iter().any(|problem| problem.remedy.contains("node2 has taken over"))
    };
    let mut cluster = ClusterView { leader: Some(2), ..pair() };
    cluster.nodes[0].status = None;
    assert!(has_taken_over(&cluster));
    assert!(!has_taken_over(&ClusterView { leader: Some(1), ..cluster.clone() }));
    cluster.alerts.push(Alert::new(AlertKind::CannotStore, "large packets are lost from node1 to node2", ""));
    assert!(!has_taken_over(&cluster));
    assert_eq!(problems(&cluster)[0], "CRITICAL large packets are lost from node1 to node2");
}

#[test]
fn a_lost_phone_system_is_critical_only_if_no_node_reaches_it() {
    let lose = |service: &mut ServiceView| {
        service.links_up = 1;
        service.links_down = vec!["pbx2".into()];
    };
    assert_eq!(problems(&pair_with(&[2], lose)), ["WARNING pbx2 is down at node2"]);
    assert_eq!(Site(&pair_with(&[2], lose)).outlook(), "After a failover, some users could not telephone.");
    assert_eq!(problems(&pair_with(&[1, 2], lose)), ["CRITICAL pbx2 is down at node1 and node2"]);
    let silent = |service: &mut ServiceView| service.link_states.as_mut().unwrap()[1].is_silent = true;
    for cluster in [pair_with(&[1, 2], lose), pair_with(&[2], silent)] {
        assert_eq!(Site(&cluster).outlook(), "After a failover, some users could not telephone.");
    }
}

#[test]
fn with_a_spare_asterisk_the_status_counts_the_phones_and_each_node_needs_both_servers() {
    let with_spare = |lost_at: &[usize]| {
        let mut cluster =
            pair_with(lost_at, |service| (service.links_up, service.links_down) = (1, vec!["pbx1".into()]));
        for service in cluster.nodes.iter_mut().filter_map(|node| node.status.as_mut()?.service.as_mut()) {
            service.link_states.iter_mut().flatten().for_each(|link| link.system = None);
            let server = |(link, phones): (Option<&str>, _)| ServerPhonesView { link: link.map(Into::into), phones };
            service.refused_phones.by_server = [(Some("pbx1"), 0), (Some("pbx2"), 3), (None, 1)].map(server).into();
        }
        cluster
    };
    let health = Site(&with_spare(&[1, 2])).health();
    assert!(health.message.ends_with(" Phones: 0 at pbx1, 3 at pbx2, 1 at no server."), "{}", health.message);
    assert!(health.problems[0].remedy.starts_with("Its phones work again when they register at another server."));
    assert_eq!(Site(&with_spare(&[2])).outlook(), "After a failover, some users could not telephone.");
}

#[test]
fn a_step_that_fails_names_its_node_and_ends_the_promise() {
    let failing = |mut cluster: ClusterView, ids: &[usize], what: &str| {
        for id in ids {
            let alert = Alert::new(what.to_owned(), "it fails", "");
            cluster.nodes[id - 1].status.as_mut().unwrap().alerts.push(alert);
        }
        cluster
    };
    for what in ["phone_page", "domain_controllers", "dial_context", "sign_ins_fail", "calls_fail"] {
        let cluster = failing(pair(), &[2], what);
        assert_eq!(problems(&cluster), ["WARNING node2: it fails"]);
        assert_eq!(Site(&cluster).outlook(), "After a failover, some users could not telephone.");
    }
    assert_eq!(
        problems(&failing(pair(), &[1, 2], "calls_fail")),
        ["CRITICAL node1: it fails", "CRITICAL node2: it fails"]
    );
    let standby = pair_with(&[2], |service| service.sessions = 0);
    assert_eq!(problems(&failing(standby, &[1], "calls_fail")), ["CRITICAL node1: it fails"]);
    let out = pair_with(&[2], |service| {
        service.is_ready = false;
        service.not_ready = vec!["no quorum".into()];
    });
    assert_eq!(problems(&failing(out, &[2], "phone_page")), ["WARNING node2 accepts no users: no quorum"]);
}

#[test]
fn a_link_is_missing_only_if_the_node_has_no_other_one_to_its_phone_system() {
    let renamed = pair_with(&[2], |service| service.link_states.as_mut().unwrap()[1].name = "other".into());
    assert_eq!(problems(&renamed), [""; 0]);
    let lacking = pair_with(&[2], |service| service.link_states.as_mut().unwrap().truncate(1));
    assert_eq!(problems(&lacking), ["WARNING pbx2 is not configured at node2"]);
}

#[test]
fn users_need_a_link_to_their_phone_system() {
    let none = pair_with(&[1, 2], |service| *service = ServiceView { is_ready: true, ..ServiceView::default() });
    assert_eq!(problems(&none), ["CRITICAL no phone system is configured"]);
    let unlinked = pair_with(&[1, 2], |service| service.unlinked_systems = vec!["plant".into()]);
    assert_eq!(problems(&unlinked), ["WARNING the phone system \"plant\" has users, but no link"]);
}

#[test]
fn a_single_node_is_well_and_an_incomplete_pair_is_not() {
    let only = |ids: &[u64]| {
        let nodes = pair().nodes.into_iter().filter(|node| ids.contains(&node.id)).collect();
        problems(&ClusterView { nodes, ..ClusterView::default() })
    };
    assert_eq!(only(&[1]), [""; 0]);
    assert_eq!(only(&[1, 2]), ["WARNING the pair has no witness"]);
    assert_eq!(only(&[1, 3]), ["WARNING there is no second node"]);
}

#[test]
fn a_drained_node_may_be_stopped_only_while_the_witness_answers() {
    let mut cluster = pair_with(&[1], |service| {
        service.is_ready = false;
        service.is_draining = true;
        service.sessions = 0;
    });
    assert_eq!(problems(&cluster), ["WARNING node1 can be stopped now; node2 serves its users"]);
    assert_eq!(Site(&cluster).health().node_to_upgrade.as_deref(), Some("node1"));

    cluster.nodes[2].status = None;
    cluster.spare_failures = 0;
    let expected = [
        "WARNING node1 is drained, but must not be stopped: the witness does not answer",
        "WARNING the witness does not answer",
    ];
    assert_eq!(problems(&cluster), expected);
    assert_eq!(Site(&cluster).health().node_to_upgrade, None);
}

#[test]
fn a_certificate_warns_two_weeks_before_it_is_critical() {
    let mut cluster = pair();
    let expiries = [("admin", 15 * 86_400), ("phone_page", 3 * 86_400 - 1), ("sip", -1)];
    cluster.nodes[0].status.as_mut().unwrap().alerts = expiries.into_iter().filter_map(Alert::for_expiry).collect();
    let expected = [
        "CRITICAL node1: the certificate of [sip] has expired",
        "WARNING node1: the certificate of [phone_page] expires within 3 days",
    ];
    assert_eq!(problems(&cluster), expected);
}

pub(super) fn with_alert(mut cluster: ClusterView, id: usize, what: &str, message: &str) -> ClusterView {
    let alert = Alert::new(what.to_owned(), message, "fix it");
    cluster.nodes[id - 1].status.as_mut().unwrap().alerts.push(alert);
    cluster
}

fn naming(id: impl Into<AlertId>, text: &str, machine: &str) -> Alert {
    Alert::naming(id, Some("node3"), |labels| [format!("{text} {}", labels.of(machine)), "fix it".to_owned()])
}

/// Node 1 reports it about another machine.
fn with_cause(mut cluster: ClusterView, kind: AlertKind, machine: &str) -> ClusterView {
    cluster.nodes[0].status.as_mut().unwrap().alerts.push(naming(kind, "it cannot use", machine).concerning([machine]));
    cluster
}

#[test]
fn older_data_is_named_once_and_explains_a_silent_machine() {
    let ids = |what: &str| {
        let mut cluster = with_alert(with_alert(pair(), 1, what, "one text"), 3, what, "another text");
        cluster.nodes[1].status = None;
        Vec::from_iter(Site(&cluster).health().problems.into_iter().map(|problem| problem.id))
    };
    assert_eq!(ids("older_data/node2"), ["older_data/node2"]);
    assert_eq!(ids("replaced_is_running/node2"), ["replaced_is_running/node2", "no_answer/node2"]);
}

#[test]
fn different_data_is_named_once_although_each_machine_reports_the_other() {
    let mut cluster = pair();
    for (reporter, other) in [(0, "node2"), (1, "node1")] {
        let alert = naming(AlertKind::OtherData.of(other), "it differs from", other).concerning(["node1", "node2"]);
        cluster.nodes[reporter].status.as_mut().unwrap().alerts.push(alert);
    }
    assert_eq!(problems(&cluster), ["WARNING it differs from node2"]);
}

#[test]
fn a_wrong_clock_comes_before_the_certificate_that_it_makes_expire() {
    let expired = with_alert(pair(), 1, "certificate_expired", "it has expired");
    let with_clock_of = |id| problems(&with_alert(expired.clone(), id, "clock", "its clock is ahead"));
    assert_eq!(with_clock_of(1), ["CRITICAL node1: its clock is ahead", "CRITICAL node1: it has expired"]);
    assert_eq!(with_clock_of(2), ["CRITICAL node1: it has expired", "WARNING node2: its clock is ahead"]);
}

#[test]
fn machines_without_a_connection_are_not_called_behind() {
    let mut cluster = ClusterView { spare_failures: 0, ..pair() };
    cluster.alerts.push(naming(AlertKind::VotersApart, "there is no connection from node2 to", "node3"));
    assert_eq!(problems(&cluster), ["WARNING there is no connection from node2 to the witness"]);
}

#[test]
fn a_machine_that_is_out_has_one_reason() {
    let mut silent = ClusterView { spare_failures: 0, ..pair() };
    silent.nodes[2].status = None;
    assert_eq!(
        problems(&with_cause(silent.clone(), AlertKind::VoterTls, "node3")),
        ["WARNING node1: it cannot use the witness"]
    );
    assert_eq!(
        problems(&with_cause(silent.clone(), AlertKind::VoterVersion, "node3")),
        ["WARNING node1: it cannot use the witness"]
    );
    assert_eq!(
        problems(&with_cause(silent.clone(), AlertKind::VoterTls, "node30")),
        ["WARNING node1: it cannot use node30", "WARNING the witness does not answer"]
    );
    assert_eq!(
        problems(&with_alert(silent, 1, "voter_tls", "TLS with node3 fails")),
        ["WARNING node1: TLS with node3 fails", "WARNING the witness does not answer"],
        "the text of a report is not read"
    );
    let answering = ClusterView { spare_failures: 0, ..pair() };
    assert_eq!(
        problems(&with_alert(answering, 3, "witness_cannot_store", "its disk hangs")),
        ["WARNING the witness: its disk hangs"]
    );
}

#[test]
fn the_network_is_blamed_only_for_a_silence_without_a_reason() {
    let mut alone = pair_with(&[1], |service| {
        service.is_ready = false;
        service.serves_alone = true;
    });
    alone.nodes[1].status = None;
    alone.nodes[2].status = None;
    let blames_network = |cluster: &ClusterView| {
        Site(cluster).health().problems.iter().any(|problem| problem.remedy.contains("check the network"))
    };
    let one = with_cause(alone, AlertKind::VoterTls, "node2");
    assert!(blames_network(&one));
    let both = with_cause(one, AlertKind::VoterTls, "node3");
    assert!(!blames_network(&both));
    assert_eq!(
        problems(&both),
        [
            "CRITICAL node1 serves alone",
            "WARNING node1: it cannot use node2",
            "WARNING node1: it cannot use the witness"
        ]
    );
    assert!(Site(&both).health().problems[0].remedy.starts_with("fix this first: node1: it cannot use node2. Do not"));
}

#[test]
fn a_page_that_only_its_own_node_reaches_is_critical() {
    let access_path = WayInView { address: Some("10.0.0.20".into()), held_for_ms: Some(9_000), ..WayInView::default() };
    let mut cluster =
        with_alert(pair_with(&[2], |service| service.way_in = Some(access_path.clone())), 3, "way_in", "no");
    assert_eq!(problems(&cluster), ["WARNING the witness: no"], "node1 reaches it");
    assert_eq!(Site(&with_alert(cluster.clone(), 1, "way_in", "no")).health().level, Level::Bad);
    cluster.nodes[0].status = None;
    assert_eq!(problems(&cluster), ["CRITICAL the witness: no", "WARNING node1 does not answer"]);
}

#[test]
fn a_closed_port_or_a_full_disk_ends_the_promise() {
    for what in ["port_closed", "disk_full"] {
        let health = Site(&with_alert(pair(), 1, what, "it fails")).health();
        assert!(health.level == Level::Warn && !health.message.contains("survives"), "{health:?}");
    }
}
