//! The text of the metrics, with those of all features.

use lyncpin_core::alert::Alert;
use lyncpin_http::metrics::Scrape;
use lyncpin_http::{ClusterView, Figures, LinkView, NodeView, ServiceView};

use crate::gateway::api::API;

fn link(name: &str, state: &str) -> LinkView {
    LinkView {
        system: None,
        is_silent: false,
        name: name.to_owned(),
        address: String::new(),
        state: state.to_owned(),
        generation: 2,
        last_error: None,
        next_try_in_ms: None,
        sessions: 0,
        monitors: 0,
        recovering: 0,
        outstanding: 0,
        heartbeat_rtt_ms: None,
        unreadable: None,
    }
}

fn alone(service: Option<ServiceView>) -> Scrape {
    let node = NodeView { name: "node1".into(), version: "0.9.0".into(), service, ..NodeView::default() };
    let counters = Vec::new();
    let figures = Figures::default();
    Scrape { node, cluster: None, links: Vec::new(), backend: None, counters, figures, is_ready: true }
}

fn serving() -> Option<ServiceView> {
    Some(ServiceView {
        is_ready: true,
        links_up: 1,
        links: 2,
        links_down: vec!["cm2".to_owned()],
        ..ServiceView::default()
    })
}

#[test]
fn each_metric_has_one_head_before_its_samples() {
    let mut scrape = alone(serving());
    scrape.links = vec![link("cm\"1", "up"), link("cm2", "down")];
    scrape.counters = vec![("sign_in_refused", "line_unknown", 3), ("sign_in_refused", "user_unknown", 1)];
    scrape.figures.certificates = vec![("sip", -5)];
    scrape.figures.takeover_last_ms = 41;
    scrape.figures.services = vec![("MakeCall", "ok", 7), ("MakeCall", "refused", 1)];
    let text = scrape.text(API.metrics());
    assert!(text.contains("lyncpin_link_up{link=\"cm\\\"1\"} 1\nlyncpin_link_up{link=\"cm2\"} 0\n"), "{text}");
    assert!(text.contains("lyncpin_sign_in_refusals_total{reason=\"line_unknown\"} 3\n"), "{text}");
    assert!(text.contains("lyncpin_certificate_expiry_seconds{use=\"sip\"} -5\n"), "{text}");
    assert!(text.contains("lyncpin_takeover_last_seconds 0.041\n"), "{text}");
    assert!(text.contains("lyncpin_services_total{service=\"MakeCall\",outcome=\"refused\"} 1\n"), "{text}");
    let heads: Vec<&str> = text.lines().filter(|line| line.starts_with("# TYPE")).collect();
    let mut once = heads.clone();
    once.sort();
    once.dedup();
    assert_eq!(heads.len(), once.len(), "{text}");
    for sample in text.lines().filter(|line| !line.starts_with('#')) {
        let name = sample.split(['{', ' ']).next().unwrap();
        assert!(heads.iter().any(|head| head.split(' ').nth(2) == Some(name)), "{sample}");
    }
}

#[test]
fn a_broken_file_is_a_figure_of_its_own_and_so_are_lists_that_differ() {
    let alert = |description: &str| Alert::new(description.to_owned(), "", "");
    let mut scrape = alone(serving());
    scrape.cluster = Some(ClusterView::default());
    let text = scrape.text(API.metrics());
    assert!(text.contains("lyncpin_input_broken{input=\"users_file\"} 0\n"), "{text}");
    assert!(text.contains("lyncpin_users_differ 0\n"), "{text}");
    scrape.node.alerts = vec![alert("users_file"), alert("link_password"), alert("link_password")];
    scrape.cluster = Some(ClusterView { alerts: vec![alert("users_differ")], ..ClusterView::default() });
    let text = scrape.text(API.metrics());
    for sample in [
        "lyncpin_input_broken{input=\"users_file\"} 1",
        "lyncpin_input_broken{input=\"link_password\"} 2",
        "lyncpin_input_broken{input=\"sip_certificate\"} 0",
        "lyncpin_users_differ 1",
    ] {
        assert!(text.lines().any(|line| line == sample), "{sample}\n{text}");
    }
}

#[test]
fn a_counter_is_there_before_it_first_counts() {
    // `increase()` sees nothing of a counter whose first sample is 1.
    let text = alone(serving()).text(API.metrics());
    for sample in [
        "lyncpin_takeovers_total 0",
        "lyncpin_session_restarts_total 0",
        "lyncpin_sessions_parked_total 0",
        "lyncpin_events_total 0",
        "lyncpin_sign_in_refusals_total{reason=\"line_not_allowed\"} 0",
        "lyncpin_sign_ins_total{client=\"lync2013\"} 0",
    ] {
        assert!(text.lines().any(|line| line == sample), "{sample}\n{text}");
    }
}

#[test]
fn a_witness_does_not_count_as_a_node_that_serves() {
    // Regression: a witness reported `lyncpin_ready 1`. So the sum over all voters was never 0, and
    // LyncpinNobodyServes never fired.
    let text = alone(None).text(API.metrics());
    assert!(!text.contains("lyncpin_ready") && !text.contains("lyncpin_sessions"), "{text}");
    assert!(text.contains("lyncpin_build_info{version=\"0.9.0\"} 1\n"), "{text}");
}
