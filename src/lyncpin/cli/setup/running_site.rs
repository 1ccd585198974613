//! Looks for the site of a backup. Beside it, a copy would log in to the phone system, and send every event twice.
//!
//! The site runs if one of its nodes accepts a connection of the cluster, or if Lyncpin answers at one of its pages. A
//! balancer that only accepts the connection proves nothing, and a witness may outlive its nodes.

use std::collections::BTreeSet;
use std::net::{IpAddr, TcpStream, ToSocketAddrs};
use std::time::Duration;

use lyncpin_admin::health_checks::{PAIR_QUERY, pair_answer};
use lyncpin_site::backup::SavedSite;
use lyncpin_site::setup::{ADMIN_PORT, HTTPS_PORT, page_url};
use ureq::Agent;

use super::location::{Location, listeners, texts};
use crate::cli::tls_config;

/// All places are asked at once, so a lost site delays its restore only by this time.
const TIMEOUT: Duration = Duration::from_secs(5);

/// A place at which the site answers. An interrupted restore, at `own` and with the name `own_cluster`, does not count.
pub(super) fn find_running_site(site: &SavedSite, own: IpAddr, own_cluster: Option<&str>) -> Option<String> {
    std::thread::scope(|scope| {
        let mut probes = Vec::new();
        for node in &site.nodes {
            probes.push(scope.spawn(move || accepts(&node.address, own).then(|| node.address.clone())));
        }
        for page in pages(site) {
            probes.push(scope.spawn(move || is_of_another_pair(&page, own_cluster).then_some(page)));
        }
        probes.into_iter().find_map(|probe| probe.join().expect("a probe does not panic"))
    })
}

/// Both pages, at the site's name, its address, its balancers and its nodes.
fn pages(site: &SavedSite) -> BTreeSet<String> {
    let sections = &site.settings.sections;
    let location = Location::read(sections);
    let mut hosts = Vec::from_iter(location.name);
    hosts.extend(location.pair_address.map(|address| address.to_string()));
    hosts.extend(site.nodes.iter().map(|node| node.host().to_owned()));
    hosts.extend(texts(sections, "sip.balancers").into_iter().map(str::to_owned));
    let mut ports = vec![ADMIN_PORT, HTTPS_PORT];
    ports.extend(listeners(sections, "phone_page.listen").iter().map(|listener| listener.port));
    let mut pages = BTreeSet::new();
    for host in &hosts {
        pages.extend(ports.iter().map(|port| page_url(host, *port)));
    }
    pages
}

fn accepts(node: &str, own: IpAddr) -> bool {
    let Ok(mut addresses) = node.to_socket_addrs() else { return false };
    addresses.any(|address| address.ip() != own && TcpStream::connect_timeout(&address, TIMEOUT).is_ok())
}

fn is_of_another_pair(page: &str, own_cluster: Option<&str>) -> bool {
    let Ok(answer) = send_request(page) else { return false };
    answer.starts_with(pair_answer("").trim_end()) && own_cluster.is_none_or(|own| answer != pair_answer(own))
}

/// The server is not verified, because a backup has no authority. The request contains nothing secret.
fn send_request(page: &str) -> Result<String, ureq::Error> {
    let tls = tls_config().disable_verification(true).build();
    let config = Agent::config_builder().tls_config(tls).timeout_global(Some(TIMEOUT));
    let agent: Agent = config.max_redirects(0).proxy(None).build().into();
    agent.get(format!("{page}livez?{PAIR_QUERY}")).call()?.body_mut().read_to_string()
}
