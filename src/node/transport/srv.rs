//! The order in which the servers of DNS SRV records are tried (RFC 2782).

use std::net::SocketAddr;

use lyncpin_cluster::dns::{self, DnsError, SrvRecord};

/// The records of a name, in the order in which to try them. Without `servers`, those of the system are asked.
pub async fn lookup_srv(name: &str, servers: &[SocketAddr]) -> Result<Vec<SrvRecord>, DnsError> {
    // Err: the system has no random numbers. Then the weights are ignored.
    Ok(in_order(dns::lookup_srv(name, servers).await?, || getrandom::u64().unwrap_or_default()))
}

/// The lowest priority first. Within a priority, a record's chance to be next follows its weight.
fn in_order(mut records: Vec<SrvRecord>, mut random: impl FnMut() -> u64) -> Vec<SrvRecord> {
    records.sort_by_key(|record| (record.priority, record.weight));
    for next in 0..records.len() {
        let (priority, rest) = (records[next].priority, &mut records[next..]);
        let weights = || rest.iter().take_while(|one| one.priority == priority).map(|one| u64::from(one.weight));
        let (drawn, mut sum) = (random() % (weights().sum::<u64>() + 1), 0);
        let chosen = weights().position(|weight| {
            sum += weight;
            sum >= drawn
        });
        rest[..=chosen.unwrap_or(0)].rotate_right(1);
    }
    records
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn priority_comes_first_and_weight_gives_the_chance() {
        let records = [(20, 100, "backup"), (10, 30, "large"), (10, 10, "small"), (10, 0, "rare")]
            .map(|(priority, weight, host)| SrvRecord { priority, weight, host: host.to_owned(), port: 5061 });
        let orders: Vec<_> = (0..=40).map(|drawn| in_order(records.to_vec(), || drawn)).collect();
        let firsts = |host: &str| orders.iter().filter(|order| order[0].host == host).count();
        assert_eq!([firsts("large"), firsts("small"), firsts("rare")], [30, 10, 1]);
        assert!(orders.iter().all(|order| order[3].host == "backup" && records.iter().all(|one| order.contains(one))));
    }
}
