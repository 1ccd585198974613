//! Expires the requests that have waited in a node through a long loss of its lease, as behind a hung disk.
//!
//! By then the other node may serve alone. It has answered a copy of the request with 481, and the user has signed in
//! there. The first copy must not dial a number when the lease returns.

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;

use super::alone::ALONE_AFTER_MS;
use crate::session::deadline;

/// A request keeps its arrival in this header, because it passes several queues. Each node overwrites it.
const ARRIVED: &str = "Lyncpin-Arrived";
/// The other node may have lost its lease a little earlier.
const LONG_MS: u64 = ALONE_AFTER_MS - 1_000;

/// Call it for each message from a flow. Only an INFO carries a service.
pub fn mark_arrival(message: &mut Message, now: Timestamp) {
    if message.method() == Some("INFO") {
        message.headers.set(ARRIVED, now.0.to_string());
    }
}

/// When this node has had its lease.
#[derive(Debug, Default)]
pub struct Outages {
    last_lease: Option<Timestamp>,
    /// The last moment of the last long outage.
    expired_until: Option<Timestamp>,
}

impl Outages {
    /// Call it several times a second.
    pub fn observe(&mut self, has_lease: bool, now: Timestamp) {
        if has_lease {
            self.last_lease = Some(now);
        } else if self.last_lease.is_some_and(|at| now.ms_from(at) >= LONG_MS) {
            self.expired_until = Some(now);
        }
    }

    /// Whether a request that arrived at this time has waited through a long outage.
    pub fn has_expired(&self, arrived: Timestamp) -> bool {
        self.expired_until.is_some_and(|until| arrived <= until) && !mutant(Mutant::LateRequestServed)
    }

    /// Ends the deadline of such a request, so that its session refuses the service.
    pub fn expire(&self, request: &mut Message) {
        if self.expired_until.is_some()
            && let Some(arrived) = request.headers.get(ARRIVED).and_then(|ms| ms.parse().ok()).map(Timestamp)
            && self.has_expired(arrived)
        {
            deadline::set(request, arrived);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The lease is lost at 1,000, and returns at `back_at`.
    fn deadline_after(back_at: u64, arrived_at: u64) -> Option<Timestamp> {
        let mut outages = Outages::default();
        for now in (0..20_000).step_by(50) {
            outages.observe(!(1_000..back_at).contains(&now), Timestamp(now));
        }
        let mut request = Message::request("INFO", "sip:gateway");
        mark_arrival(&mut request, Timestamp(arrived_at));
        outages.expire(&mut request);
        deadline::of(&request, Timestamp(20_000))
    }

    #[test]
    fn only_a_request_from_before_the_end_of_a_long_outage_expires() {
        assert_eq!(deadline_after(15_000, 900), Some(Timestamp(900)));
        assert_eq!(deadline_after(15_000, 15_000), None);
        assert_eq!(deadline_after(3_000, 900), None);
    }
}
