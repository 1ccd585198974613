//! A user who sends one request after the other, to measure interruptions.

use std::time::{Duration, Instant};

use lyncpin_node::client::RccUser;
use lyncpin_proto::csta::Service;
use serde::{Deserialize, Serialize};

use super::shift::Shift;

/// Time between a user's last answer and the end of the load that does not count as a pause.
const END_TOLERANCE: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct RequestCounts {
    pub answered: usize,
    pub unanswered: usize,
    /// The longest time from one answer to the next.
    pub longest_pause_ms: u64,
}

/// Sends the service again and again until the shift ends. `pauses_ms`: after an answer, and after a request without one.
pub async fn send_request(user: RccUser, service: Service, pauses_ms: [u64; 2], shift: Shift) -> RequestCounts {
    let (mut longest, mut answered, mut unanswered, mut last) = (Duration::ZERO, 0, 0, Instant::now());
    while shift.goes_on() {
        match user.invoke(service.clone()).await {
            Ok(_) => {
                answered += 1;
                longest = longest.max(last.elapsed());
                shift.pause(pauses_ms[0]).await;
                last = Instant::now();
            }
            Err(_) => {
                unanswered += 1;
                shift.pause(pauses_ms[1]).await;
            }
        }
    }
    let longest = longest.max(last.elapsed().saturating_sub(END_TOLERANCE));
    RequestCounts { answered, unanswered, longest_pause_ms: longest.as_millis() as u64 }
}
