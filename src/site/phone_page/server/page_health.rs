//! The results of the phone page's self-test.
//!
//! The test runs on the page's own thread. So if that thread hangs or has ended, the last success becomes too old.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use lyncpin_proto::alert::{Alert, AlertKind};
use parking_lot::Mutex;

/// Longer than a takeover, during which a page has no node for its commands.
const FAILS_AFTER: Duration = Duration::from_secs(10);

#[derive(Debug, thiserror::Error)]
pub enum PageFault {
    #[error("its certificate cannot be used: {0}")]
    Certificate(Arc<String>),
    #[error("no connection to {0}: {1}")]
    Connection(SocketAddr, std::io::Error),
    #[error("it does not reach the node that carries its commands out")]
    NoCommands,
    #[error("its thread does not run")]
    Thread,
}

impl PageFault {
    fn remedy(&self) -> &'static str {
        match self {
            Self::Certificate(_) => "put a good certificate and its key in place; they are loaded within seconds",
            Self::Connection(..) => "check the firewall of this machine, and that it still has this address",
            Self::NoCommands => "check the network between the nodes",
            Self::Thread => "drain and restart this node, and please report it with the log",
        }
    }
}

pub struct PageHealth {
    /// The last success, and the last failure after it.
    result: Mutex<(Instant, Option<PageFault>)>,
}

impl PageHealth {
    pub fn new() -> Arc<Self> {
        Arc::new(Self { result: Mutex::new((Instant::now(), None)) })
    }

    pub fn record(&self, result: Result<(), PageFault>) {
        match result {
            Ok(()) => *self.result.lock() = (Instant::now(), None),
            Err(fault) => self.result.lock().1 = Some(fault),
        }
    }

    pub fn alert(&self) -> Option<Alert> {
        let (answered_at, fault) = &*self.result.lock();
        let fault = fault.as_ref().unwrap_or(&PageFault::Thread);
        (answered_at.elapsed() > FAILS_AFTER).then(|| {
            Alert::new(AlertKind::PhonePage, format!("the phone page does not answer: {fault}"), fault.remedy())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_fails_only_after_some_time_without_a_success() {
        let message = |ago: Duration, fault| {
            let health = PageHealth { result: Mutex::new((Instant::now() - ago, fault)) };
            health.alert().map(|alert| alert.message)
        };
        assert_eq!(message(Duration::ZERO, Some(PageFault::NoCommands)), None);
        assert_eq!(message(FAILS_AFTER * 2, None).unwrap(), "the phone page does not answer: its thread does not run");
    }
}
