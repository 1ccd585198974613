//! Finds changes that are valid, and would still stop all links or lock everyone out.
//!
//! Only a part that works is protected, so a broken one can always be repaired.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use lyncpin_config::site::Merged;
use lyncpin_config::{Config, Cti, Diagnostic, ListenAddress, Network, PeerName, PhonePage, Security, Sip, files};
use lyncpin_core::alert::AlertKind;
use lyncpin_core::people::user_list::Source;
use lyncpin_http::ApiError;

use super::peers::Report;
use super::{Settings, directory_test};

impl Settings {
    /// `nodes`: all that answer, including this one.
    pub(super) async fn lock_outs(
        &self,
        present: &Merged,
        next: &Arc<Merged>,
        nodes: &[Report],
    ) -> Result<Vec<Diagnostic>, ApiError> {
        let old = present.config();
        let new = next.config();
        let front_ends: Vec<IpAddr> = nodes.iter().flat_map(|node| node.front_ends.clone()).collect();
        let visitors: BTreeSet<IpAddr> = nodes.iter().flat_map(|node| node.page_visitors.clone()).collect();
        let links_up: Vec<String> = nodes.iter().flat_map(|node| node.links_up.clone()).collect();
        let found = [
            key_excluding_front_ends(&old.sip, &new.sip, &front_ends)
                .map(|key| fault(key, "no connected front end could connect again")),
            phone_page_fault(&old.phone_page, &new.phone_page, &visitors),
            self.address_fault(old, new).await,
            self.links_fault(old, new, &links_up).await?,
            self.dial_contexts_fault(old, new).await?,
            self.directory_fault(old, next).await?,
        ];
        Ok(found.into_iter().flatten().collect())
    }

    async fn address_fault(&self, old: &Config, new: &Config) -> Option<Diagnostic> {
        let address = new.pair_address.ip?;
        if old.pair_address.ip == Some(address) {
            return None;
        }
        let reason = self.virtual_ip.as_ref()?.examine(address).await.err()?;
        Some(fault("pair_address.ip", reason.to_string()))
    }

    async fn links_fault(
        &self,
        old: &Config,
        new: &Config,
        links_up: &[String],
    ) -> Result<Option<Diagnostic>, ApiError> {
        if links_up.is_empty() || old.cti == new.cti {
            return Ok(None);
        }
        for link in &old.cti {
            if links_up.contains(&link.name) && new.cti.iter().any(|next| has_same_login(link, next)) {
                return Ok(None);
            }
        }

        // No working link stays as it is, so one of the new links must be able to log in.
        let tests = self.phone_check.link_tests.with_links_of(new);
        let mut reason = "no phone system would be connected".to_owned();
        for link in &new.cti {
            let result = tests.run(&link.name, None).await?;
            match result.trouble {
                Some(trouble) if result.logged_in_ms.is_none() => {
                    reason += &format!("; {}: {}", link.name, trouble.cause)
                }
                _ => return Ok(None),
            }
        }
        Ok(Some(fault("cti", reason)))
    }

    /// Asks Asterisk for each new `dial_context`. If it cannot be asked, the status shows a wrong one later.
    async fn dial_contexts_fault(&self, old: &Config, new: &Config) -> Result<Option<Diagnostic>, ApiError> {
        let tests = self.phone_check.link_tests.with_links_of(new);
        for (n, link) in new.cti.iter().enumerate() {
            let is_same = |other: &Cti| other.address == link.address && other.dial_context == link.dial_context;
            if link.context_for_all().is_none() || old.cti.iter().any(is_same) {
                continue;
            }
            let trouble = tests.run(&link.name, None).await?.trouble;
            if let Some(trouble) = trouble
                && trouble.alert == Some(AlertKind::DialContext)
            {
                return Ok(Some(fault(&format!("cti[{n}].dial_context"), trouble.cause)));
            }
        }
        Ok(None)
    }

    async fn directory_fault(&self, old: &Config, next: &Arc<Merged>) -> Result<Option<Diagnostic>, ApiError> {
        let Some(head) = self.users.head(Source::ActiveDirectory) else { return Ok(None) };
        let old = &old.active_directory;
        let new = &next.config().active_directory;
        if head.trouble.is_some() || !old.is_used() || old == new {
            return Ok(None);
        }
        let result = directory_test::run(next.clone()).await?;
        let (key, reason) = if head.count > 0 && result.users == 0 {
            ("active_directory", "no user of Active Directory could sign in")
        } else if old.administrator_group.is_some() && result.administrators == 0 {
            ("active_directory.administrator_group", "no domain account would be an administrator")
        } else {
            return Ok(None);
        };
        Ok(Some(match result.trouble {
            Some(trouble) => fault(key, format!("{reason}: {}", trouble.cause)),
            None => fault(key, reason),
        }))
    }
}

/// Whether the changed link logs in as the present one does. Then it needs no test, for which the phone system may have
/// no further connection.
fn has_same_login(old: &Cti, new: &Cti) -> bool {
    let mut new = new.clone();
    new.standby_monitors = old.standby_monitors;
    new.recovery_window = old.recovery_window;
    new.outstanding_max = old.outstanding_max;
    new.request_timeout_ms = new.request_timeout_ms.min(old.request_timeout_ms);
    new == *old
}

fn fault(key: &str, reason: impl Into<String>) -> Diagnostic {
    Diagnostic::fault("stops_service", key)
        .allowed(reason)
        .remedy("correct it; if it is intended, save it anyway (--force)")
}

/// The key that excludes all `connected` front ends.
fn key_excluding_front_ends(old: &Sip, new: &Sip, connected: &[IpAddr]) -> Option<&'static str> {
    if connected.is_empty() {
        return None;
    }
    let is_any_trusted = connected.iter().any(|address| trusts(&new.trusted_peers, *address));
    let is_new_balancer = |address: &IpAddr| new.balancers.contains(address) && !old.balancers.contains(address);
    let is_mutual = new.listen.iter().any(|address| address.security == Security::Mtls);
    let accepts_any_name = new.peer_names.iter().any(PeerName::matches_any_name);
    let excludes = [
        ("sip.listen", no_listener_stays(&old.listen, &new.listen)),
        ("sip.trusted_peers", old.trusted_peers != new.trusted_peers && !is_any_trusted),
        ("sip.balancers", none_stays(&old.balancers, &new.balancers) || connected.iter().all(is_new_balancer)),
        ("sip.peer_names", is_mutual && !accepts_any_name && none_stays(&old.peer_names, &new.peer_names)),
        ("sip.tls.ca", is_mutual && none_stays(&authorities(old), &authorities(new))),
        ("sip.tls.require_client_eku", is_mutual && new.tls.require_client_eku && !old.tls.require_client_eku),
    ];
    let (key, _) = excludes.into_iter().find(|(_, excludes_all)| *excludes_all)?;
    Some(key)
}

/// Refuses to exclude half of the `visitors` or more. Without visitors, a part of a trusted network must stay.
fn phone_page_fault(old: &PhonePage, new: &PhonePage, visitors: &BTreeSet<IpAddr>) -> Option<Diagnostic> {
    const KEY: &str = "phone_page.trusted_peers";
    const COULD_LOSE: &str = "its users could lose the phone page";
    if !old.is_on() {
        return None;
    }
    if no_listener_stays(&old.listen, &new.listen) {
        return Some(fault("phone_page.listen", COULD_LOSE));
    }

    let served = visitors.iter().copied().filter(|address| trusts(&old.trusted_peers, *address));
    let (kept, lost): (Vec<IpAddr>, Vec<IpAddr>) = served.partition(|address| trusts(&new.trusted_peers, *address));
    if let Some(example) = lost.first()
        && lost.len() >= kept.len()
    {
        return Some(fault(KEY, format!("people who use the phone page would lose it, such as those at {example}")));
    }
    if old.trusted_peers.is_empty() || overlap(&old.trusted_peers, &new.trusted_peers) {
        return None;
    }
    Some(fault(KEY, COULD_LOSE))
}

fn trusts(networks: &[Network], address: IpAddr) -> bool {
    networks.iter().any(|network| network.contains(address))
}

/// Whether the two lists have an address in common.
fn overlap(old: &[Network], new: &[Network]) -> bool {
    old.iter().any(|old| new.iter().any(|new| old.overlaps(new)))
}

fn no_listener_stays(old: &[ListenAddress], new: &[ListenAddress]) -> bool {
    let port = |address: &ListenAddress| (address.security, address.port, address.is_loopback());
    none_stays(&Vec::from_iter(old.iter().map(port)), &Vec::from_iter(new.iter().map(port)))
}

fn none_stays<T: PartialEq>(old: &[T], new: &[T]) -> bool {
    !old.is_empty() && !old.iter().any(|one| new.contains(one))
}

fn authorities(sip: &Sip) -> Vec<Vec<u8>> {
    let Some(path) = &sip.tls.ca else { return Vec::new() };
    let Ok(bytes) = files::read(path) else { return Vec::new() };
    let file = lyncpin_config::pem(bytes);
    x509_parser::pem::Pem::iter_from_buffer(&file).map_while(Result::ok).map(|pem| pem.contents).collect()
}

#[cfg(test)]
mod tests {
    use lyncpin_config::examine;

    use super::*;

    #[test]
    fn the_networks_of_the_phone_page_are_compared_with_its_visitors() {
        let page = |more: &str| examine(&format!("[phone_page]\nlisten = [\"tcp://127.0.0.1:8443\"]\n{more}")).config;
        for (network, visitors, is_refused) in [
            ("192.168.0.0/16", "10.1.2.3", true),
            ("192.168.0.0/16", "10.1.2.3 10.1.2.4 192.168.0.9", true),
            ("10.1.2.0/24", "10.1.2.3 10.1.2.4", false),
            ("10.1.2.0/24", "10.1.2.3 10.1.2.4 192.168.0.9", false),
            ("10.1.2.0/24", "", false),
            ("192.0.2.0/24", "", true),
        ] {
            let new = page(&format!("trusted_peers = [{network:?}]")).phone_page;
            let addresses = visitors.split_whitespace().map(|address| address.parse().unwrap()).collect();
            let found = phone_page_fault(&page("").phone_page, &new, &addresses);
            assert_eq!(found.is_some(), is_refused, "{network} for {visitors}");
        }
    }

    #[test]
    fn a_change_that_excludes_every_connected_front_end_names_its_key() {
        const OLD: &str = r#"[sip]
            listen = ["mtls://0.0.0.0:5065"]
            trusted_peers = ["10.0.0.0/8"]
            balancers = ["10.9.9.9"]
            peer_names = ["fe.contoso.com"]"#;
        for (from, to, expected) in [
            ("5065", "5061", Some("sip.listen")),
            ("mtls", "tcp", Some("sip.listen")),
            ("10.0.0.0/8", "10.2.0.0/16", Some("sip.trusted_peers")),
            ("10.0.0.0/8", "10.1.0.0/16", None),
            ("10.9.9.9", "10.9.9.8", Some("sip.balancers")),
            ("fe.contoso.com", "fe.fabrikam.com", Some("sip.peer_names")),
            ("fe.contoso.com", "*", None),
        ] {
            let [old, new] = [OLD, &OLD.replace(from, to)].map(|text| examine(text).config.sip);
            assert_eq!(key_excluding_front_ends(&old, &new, &[[10, 1, 0, 1].into()]), expected, "{to}");
            assert_eq!(key_excluding_front_ends(&old, &new, &[]), None, "{to}");
        }
    }
}
