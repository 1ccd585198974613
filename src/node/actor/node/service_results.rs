//! How often a link's phone system has done and refused each service of a client.

use std::collections::BTreeMap;

use lyncpin_cti::LinkFailed;
use lyncpin_proto::csta::{Failure, Outcome};
use parking_lot::Mutex;

#[derive(Clone, Debug, Default)]
pub struct Results {
    pub done: u64,
    pub refused: u64,
    /// Includes failures without a reason, after which the service may have been done.
    pub unanswered: u64,
    pub last_refusal: Option<Failure>,
}

/// By the name of the service.
#[derive(Debug, Default)]
pub struct ServiceResults(Mutex<BTreeMap<&'static str, Results>>);

impl ServiceResults {
    pub(crate) fn count(&self, service: &'static str, result: &Result<Outcome, LinkFailed>) {
        let mut all = self.0.lock();
        let results = all.entry(service).or_default();
        match result {
            Ok(Outcome::Failed(failure)) => {
                if failure.is_uncertain() {
                    results.unanswered += 1;
                } else {
                    results.refused += 1;
                }
                results.last_refusal = Some(failure.clone());
            }
            Ok(_) => results.done += 1,
            Err(_) => results.unanswered += 1,
        }
    }

    pub fn all(&self) -> BTreeMap<&'static str, Results> {
        self.0.lock().clone()
    }
}
