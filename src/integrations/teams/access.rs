//! Keeps a valid token for Graph.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_node::actor::node::Node;
use lyncpin_node::entra::Token;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout_at};

use super::graph::{GraphClient, Step};
use super::health::Health;

const BACKOFF: Backoff = Backoff { first_ms: 500, ceiling_ms: 60_000 };
const RETRY_AFTER_MS_MAX: u64 = 900_000;

#[derive(Default)]
pub(super) struct Access {
    token: RefCell<Option<Rc<Token>>>,
    renewal: Notify,
}

impl Access {
    pub fn token(&self) -> Option<Rc<Token>> {
        self.token.borrow().clone().filter(|token| Instant::now() < token.expires_at)
    }

    /// Signs in again before the token is due, as soon as the back-off allows.
    pub fn renew(&self) {
        self.renewal.notify_one();
    }

    pub async fn keep(&self, client: &GraphClient, node: &Node, health: &Health) -> ! {
        // Each is counted in a row.
        let mut failures = 0;
        let mut early_renewals = 0;
        loop {
            while !node.may_act() {
                sleep(BACKOFF.delay(1)).await;
            }
            let result = client.sign_in().await;
            health.note(Step::SignIn, result.as_ref().err(), &node.counters);
            failures = if result.is_ok() { 0 } else { failures + 1 };
            match result {
                Ok(token) => {
                    let renew_at = token.renew_at;
                    self.token.replace(Some(Rc::new(token)));
                    sleep(BACKOFF.delay(early_renewals)).await;
                    let is_early = timeout_at(renew_at, self.renewal.notified()).await.is_ok();
                    early_renewals = if is_early { early_renewals + 1 } else { 0 };
                }
                Err(error) => {
                    let retry_after_ms = error.retry_after_ms().unwrap_or_default().min(RETRY_AFTER_MS_MAX);
                    sleep(Duration::from_millis(BACKOFF.delay_ms(failures).max(retry_after_ms))).await;
                }
            }
        }
    }
}
