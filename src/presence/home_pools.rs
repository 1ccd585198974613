//! The pool of each person. Several pools can have the same SIP domain: the first one is asked, and names the
//! person's home pool.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{Diagnostic, PresencePool};
use lyncpin_core::people::user_index::{UserIndex, address_of_record};
use tokio::time::Instant;
use tracing::error;

use super::person::address_of;

/// While a person is moved, two pools can name each other. Then one of them is asked this often.
const MOVES_EVERY: Duration = Duration::from_secs(10);

#[derive(Default)]
pub struct HomePools {
    /// People who are not in the first pool of their domain, by address, with the time of their last move.
    found: BTreeMap<Arc<str>, (usize, Instant)>,
    /// People who are not registered in their new pool yet, and when they may be.
    moving: BTreeSet<(Instant, Arc<str>)>,
}

impl HomePools {
    pub fn pool_of(&self, address: &str, pools: &[PresencePool]) -> Option<usize> {
        let found = self.found.get(address).map(|(at, _)| *at);
        found.or_else(|| {
            let (_, domain) = address.split_once('@')?;
            pools.iter().position(|pool| pool.domain.as_str() == domain)
        })
    }

    /// The pool `from` has named the host of another one. False: no such pool is configured.
    pub fn moved(&mut self, sip: &str, from: usize, host: &str, pools: &[PresencePool]) -> bool {
        let to = pools.iter().position(|pool| pool.address.host.eq_ignore_ascii_case(host));
        let (Some(to), Some(address)) = (to.filter(|to| *to != from), address_of(sip)) else {
            error!(%sip, pool = host, "no presence for this person: their Lync pool is not configured");
            return false;
        };
        let now = Instant::now();
        let at = self.found.get(&address).map_or(now, |(_, last)| now.max(*last + MOVES_EVERY));
        self.found.insert(address.clone(), (to, at));
        self.moving.insert((at, address));
        true
    }

    /// The next person who can be registered in their new pool.
    pub fn next_moved(&mut self) -> Option<Arc<str>> {
        let is_due = self.moving.first().is_some_and(|(at, _)| *at <= Instant::now());
        if is_due { self.moving.pop_first().map(|(_, address)| address) } else { None }
    }

    /// The person is in no source any more.
    pub fn forget(&mut self, address: &str) {
        self.found.remove(address);
    }
}

// Users who get no presence, because no pool has their SIP domain.

/// More domains are counted, but not named.
const NAMED_MAX: usize = 5;

/// `None`: all users have a pool, or presence is not used.
pub fn domains_without_pool(user_list: &UserIndex, pools: &[PresencePool]) -> Option<Diagnostic> {
    pools.first()?;
    let mut examples: BTreeMap<String, &str> = BTreeMap::new();
    for entry in user_list.iter() {
        if let Some((_, domain)) = address_of_record(entry.sip)
            && !pools.iter().any(|pool| pool.domain.as_str().eq_ignore_ascii_case(domain))
        {
            examples.entry(domain.to_ascii_lowercase()).or_insert(entry.sip);
        }
    }
    examples.first_key_value()?;
    let mut named: Vec<String> =
        examples.iter().take(NAMED_MAX).map(|(domain, sip)| format!("{domain} (for example {sip})")).collect();
    if examples.len() > NAMED_MAX {
        named.push(format!("and {} more", examples.len() - NAMED_MAX));
    }
    let diagnostic = Diagnostic::warning("domain_without_pool", "presence.pools")
        .allowed(format!("users get no presence, because no pool has their SIP domain: {}", named.join(", ")));
    Some(diagnostic.remedy("add a [[presence.pools]] table for each domain; the address can be the same"))
}
