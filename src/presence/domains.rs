//! Users who get no presence, because no pool has their SIP domain.

use std::collections::BTreeMap;

use lyncpin_proto::config::{Diagnostic, PresencePool};
use lyncpin_proto::machine::directory::{UserIndex, address_of_record};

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
