//! The spaces of the parking lots. Their numbers fetch a parked call, and Asterisk hangs up if there is none
//! (`parked_call_app_exec`).

use std::ops::RangeInclusive;

use lyncpin_protocol::csta::Service;

use super::Output;
use super::block::{Action, Block};

/// ActionID of the list.
pub const PARKING_LOTS: &str = "parking-lots";
const LOTS_MAX: usize = 1_000;

#[derive(Debug, Default)]
pub struct ParkingLots(Vec<RangeInclusive<u32>>);

impl ParkingLots {
    /// Send it before the service's own queries. Asterisk answers in order, so the list is current for the plan.
    pub fn query_for(service: &Service) -> Option<Output> {
        let sends_caller = matches!(
            service,
            Service::SingleStepTransferCall { .. } | Service::TransferCall { .. } | Service::DeflectCall { .. }
        );
        sends_caller.then(|| Output::Write(Action::new("Parkinglots").written(PARKING_LOTS)))
    }

    /// Handles the response, which is a refusal without `res_parking`, or a row.
    pub fn received(&mut self, block: &Block) {
        match (block.get("Event"), block.get("StartSpace").parse(), block.get("StopSpace").parse()) {
            ("", ..) => self.0.clear(),
            (_, Ok(first), Ok(last)) if self.0.len() < LOTS_MAX => self.0.push(first..=last),
            _ => {}
        }
    }

    pub fn has_space(&self, number: &str) -> bool {
        let space = number.parse::<u32>().ok().filter(|space| space.to_string() == number);
        space.is_some_and(|space| self.0.iter().any(|lot| lot.contains(&space)))
    }
}
