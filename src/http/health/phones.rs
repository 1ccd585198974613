//! Alerts between the nodes and the phones: links that are missing, down or silent, and phones without a monitor.

use std::collections::BTreeSet;

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_protocol::text::{counted, listed};

use super::{Site, services};
use crate::view::health::{RefusedPhoneView, ServerPhonesView};
use crate::view::{LinkView, SeenNode, ServiceView};

const CHECK_SYSTEM: &str = "Check the phone system and the network to it";

pub(super) fn alerts(site: Site<'_>) -> Vec<Alert> {
    let mut found = missing_links(&site.0.nodes);
    found.extend(missing_systems(site));
    found.extend(cut_off(site));
    found.extend(links_down(site));
    found.extend(silent_links(site));
    found.extend(unmonitored_phones(site));
    found.extend(refused_phones(site));
    found
}

/// Whether users would notice the restart of one server of their phone system. Empty unless standby monitors are at
/// several servers. It is no problem, because the monitors spread by themselves.
pub(super) fn restart_sentence(site: Site<'_>) -> String {
    let mut counts = Vec::new();
    for (_, service) in site.services().filter(|(_, service)| service.is_ready) {
        let phones = &service.refused_phones;
        counts.extend(phones.without_standby.map(|count| count + phones.unmonitored));
    }
    match counts.iter().sum() {
        _ if counts.len() < 2 => String::new(),
        0 => " Any one server of the phone system may be restarted.".to_owned(),
        left => format!(" Restart no server of the phone system yet: {} to go.", counted(left, "standby monitor")),
    }
}

/// Where the phones of a site with several Asterisks are. It allows no restart, because each has its own calls.
pub(super) fn servers_sentence(site: Site<'_>) -> String {
    let of_nodes = site.services().map(|(_, service)| &service.refused_phones.by_server);
    let fullest = of_nodes.max_by_key(|servers| servers.iter().map(|server| server.phones).sum::<usize>());
    let mut parts = Vec::new();
    for ServerPhonesView { link, phones } in fullest.into_iter().flatten() {
        parts.push(format!("{phones} at {}", link.as_deref().unwrap_or("no server")));
    }
    if parts.is_empty() { String::new() } else { format!(" Phones: {}.", parts.join(", ")) }
}

/// Whether a phone system works at one node and not at another.
pub(super) fn depends_on_one_node(site: Site<'_>) -> bool {
    for link in all_links(&site.0.nodes) {
        let is_reached = site.any(|service| reaches(service, link));
        if is_reached && site.any(|service| !reaches(service, link)) {
            return true;
        }
    }
    site.any(|one| site.any(|other| links(one).any(|link| has_server_alone(one, other, link))))
}

/// Whether the link leads to one of several Asterisks, whose calls no other link shows.
fn is_separate_server(service: &ServiceView, link: &str) -> bool {
    service.refused_phones.by_server.iter().any(|server| server.link.as_deref() == Some(link))
}

/// Whether such a link is up at `node`, and down at the other one.
fn has_server_alone(node: &ServiceView, other: &ServiceView, link: &LinkView) -> bool {
    is_separate_server(node, &link.name)
        && !node.links_down.contains(&link.name)
        && other.links_down.contains(&link.name)
}

/// Whether a node has no link that answers to one of the phone systems.
pub(super) fn lacks_a_system(site: Site<'_>) -> bool {
    site.any(|service| links(service).any(|link| !gets_answers(service, link)))
}

/// The names of a node's links whose phone system answers it, and not the other node.
pub(super) fn links_only_at<'a>(node: &'a ServiceView, other: &ServiceView) -> Vec<&'a str> {
    let has_system_alone = |link: &LinkView| gets_answers(node, link) && !gets_answers(other, link);
    let only_here = links(node).filter(|link| has_system_alone(link) || has_server_alone(node, other, link));
    only_here.map(|link| link.name.as_str()).collect()
}

/// Whether any link to the phone system of `link` is up and not silent.
fn gets_answers(service: &ServiceView, link: &LinkView) -> bool {
    let Some(own) = &service.link_states else { return reaches(service, link) };
    own.iter().any(|own| own.system == link.system && !own.is_silent && !service.links_down.contains(&own.name))
}

fn links(service: &ServiceView) -> impl Iterator<Item = &LinkView> {
    service.link_states.iter().flatten()
}

fn all_links(nodes: &[SeenNode]) -> impl Iterator<Item = &LinkView> {
    services(nodes).flat_map(|(_, service)| links(service))
}

/// Whether any link to the phone system of `link` is up. Until its first report of them, a node names only those that are down.
fn reaches(service: &ServiceView, link: &LinkView) -> bool {
    let is_up = |link: &LinkView| !service.links_down.contains(&link.name);
    match &service.link_states {
        Some(own) => own.iter().any(|own| own.system == link.system && is_up(own)),
        None => service.links_up > 0 && is_up(link),
    }
}

fn is_cut_off(service: &ServiceView) -> bool {
    service.links > 0 && service.links_up == 0
}

/// Links to a phone system for which another node has no link at all.
pub fn missing_links(nodes: &[SeenNode]) -> Vec<Alert> {
    let mut found = Vec::new();
    for (node, service) in services(nodes) {
        // A node that is starting does not report which links it has.
        let Some(own_links) = &service.link_states else { continue };
        for LinkView { name, system, .. } in all_links(nodes) {
            if own_links.iter().any(|own| own.system == *system) {
                continue;
            }
            let remedy = format!(
                "give both nodes the same [[cti]] settings. Until then, {node} cannot serve the users of {name}"
            );
            let message = format!("{name} is not configured at {node}");
            found.push(Alert::new(AlertKind::LinkMissing.of(name), message, remedy));
        }
    }
    found
}

/// Phone systems for which no node has a link. A site with a trunk and without users needs none.
fn missing_systems(site: Site<'_>) -> Vec<Alert> {
    let running: Vec<_> = site.services().map(|(_, service)| service).filter(|service| !service.is_starting).collect();
    let Some(first) = running.first() else { return Vec::new() };
    if running.iter().all(|service| service.links == 0 && service.trunk.is_none()) {
        let remedy = "add one on the admin page, or as [[cti]] in the configuration";
        return vec![Alert::new(AlertKind::NoPhoneSystem, "no phone system is configured", remedy)];
    }
    let mut found = Vec::new();
    for system in &first.unlinked_systems {
        if !running.iter().all(|service| service.unlinked_systems.contains(system)) {
            continue;
        }
        let message = format!("the phone system \"{system}\" has users, but no link");
        let remedy = "add a link, or correct these users";
        found.push(Alert::new(AlertKind::SystemUnlinked.of(system), message, remedy));
    }
    found
}

/// Nodes whose links are all down.
fn cut_off(site: Site<'_>) -> Option<Alert> {
    let nodes = site.nodes_where(is_cut_off);
    let reach = match nodes.len() {
        0 => return None,
        1 => "reaches",
        _ => "reach",
    };
    let is_outage = !site.any(|service| service.is_ready && service.links_up > 0);
    let effect = if is_outage { "Users cannot control their phones" } else { "Users move to the other node" };
    let remedy = format!("{effect}. {CHECK_SYSTEM}{}", last_error(site, |_| true));
    Some(Alert {
        is_outage,
        ..Alert::new(AlertKind::NoLink, format!("{} {reach} no phone system", listed(&nodes)), remedy)
    })
}

/// Links that are down at a node that has others.
fn links_down(site: Site<'_>) -> Vec<Alert> {
    let connected = site.services().filter(|(_, service)| !is_cut_off(service));
    let names: BTreeSet<&String> = connected.flat_map(|(_, service)| &service.links_down).collect();
    let mut found = Vec::new();
    for name in names {
        let nodes = site.nodes_where(|service| service.links_down.contains(name));
        let (is_outage, effect) = match all_links(&site.0.nodes).find(|link| link.name == *name) {
            Some(link) if site.any(|service| reaches(service, link)) => {
                let is_lost = site.services().all(|(_, service)| service.links_down.contains(name));
                match is_lost && site.any(|service| is_separate_server(service, name)) {
                    true => (false, "Its phones work again when they register at another server. "),
                    false => (false, "Another link can serve its users. "),
                }
            }
            Some(_) => (true, "Its users cannot control their phones. "),
            None => (false, ""),
        };
        let remedy = format!("{effect}{CHECK_SYSTEM}{}", last_error(site, |link| link.name == *name));
        let message = format!("{name} is down at {}", listed(&nodes));
        found.push(Alert { is_outage, ..Alert::new(AlertKind::LinkDown.of(name), message, remedy) });
    }
    found
}

/// " (pbx1: connection refused)", or nothing.
fn last_error(site: Site<'_>, is_meant: impl Fn(&LinkView) -> bool) -> String {
    for link in all_links(&site.0.nodes) {
        if link.state != "up"
            && is_meant(link)
            && let Some(error) = &link.last_error
        {
            return format!(" ({}: {error})", link.name);
        }
    }
    String::new()
}

fn silent_links(site: Site<'_>) -> Vec<Alert> {
    let silent = all_links(&site.0.nodes).filter(|link| link.is_silent);
    let names: BTreeSet<&String> = silent.map(|link| &link.name).collect();
    let mut found = Vec::new();
    for name in names {
        let nodes = site.nodes_where(|service| links(service).any(|link| link.is_silent && link.name == *name));
        let remedy = format!("The connection is open, but a heartbeat has no answer. {CHECK_SYSTEM}");
        let message = format!("{name} does not answer {}", listed(&nodes));
        found.push(Alert::new(AlertKind::LinkSilent.of(name), message, remedy));
    }
    found
}

/// A node that reaches none of the links of a phone system has an alert with the cause instead.
fn unmonitored_phones(site: Site<'_>) -> Vec<Alert> {
    let mut found = Vec::new();
    for (node, service) in site.services() {
        let count = service.refused_phones.unmonitored;
        if count > 0 && links(service).all(|link| reaches(service, link)) {
            let message = format!("{node} does not monitor {} yet, so calls may be hidden", counted(count, "phone"));
            let remedy = "wait while the number falls. If it does not, check the load of the phone system";
            found.push(Alert::new(AlertKind::PhonesUnmonitored.of(node), message, remedy));
        }
    }
    found
}

fn refused_phones(site: Site<'_>) -> Vec<Alert> {
    let mut found = Vec::new();
    let mut more = 0;
    for (_, service) in site.services() {
        let refused = &service.refused_phones;
        for RefusedPhoneView { user, link, problem } in &refused.named {
            let message = format!("{} cannot telephone: {problem}", user.trim_start_matches("sip:"));
            let remedy = "correct the user's phone, or set it up in the phone system. A Lync user then signs in again";
            found.push(Alert::new(AlertKind::PhoneRefused.of(link), message, remedy));
        }
        more += refused.count.saturating_sub(refused.named.len());
    }

    // A user may have a session at each node.
    found.sort_by(|one, other| one.message.cmp(&other.message));
    found.dedup();
    if more > 0 {
        let message = format!("the phones of another {} are refused", counted(more, "user"));
        found.push(Alert::new(AlertKind::PhonesRefused, message, "the list of sessions shows each of them"));
    }
    found
}
