//! The phones and calls of a simulated PBX, for a server that speaks another protocol than CSTA.

use std::net::SocketAddr;
use std::sync::Arc;

use lyncpin_protocol::csta::{Outcome, Service};
use tokio::sync::watch;

use super::call::{Call, Device};
use super::flow::{Shared, lock};
use super::history::{Did, Occurrence};
use super::switch::Switch;

/// Clones share one PBX.
#[derive(Clone)]
pub struct SharedPbx(pub(super) Shared);

impl SharedPbx {
    /// Executes a service for an application, and records it like those of CSTA links.
    pub(crate) fn serve(&self, link: &str, peer: SocketAddr, application: &str, service: Service) -> Outcome {
        lock(&self.0).serve_other(link, peer, application, service)
    }

    /// The calls of a device, oldest first. `None`: there is no such device.
    pub(crate) fn calls_of(&self, device: &str) -> Option<Vec<Call>> {
        let switch = lock(&self.0);
        let device = switch.model.device_named(device)?;
        Some(device.calls.iter().filter_map(|call| switch.model.call_with(*call)).cloned().collect())
    }

    pub(crate) fn has_call(&self, id: u64) -> bool {
        lock(&self.0).model.call_with(id).is_some()
    }

    pub(crate) fn device(&self, name: &str) -> Option<Device> {
        lock(&self.0).model.device_named(name).cloned()
    }

    /// `count` extensions from the one with the index `first` on, and the number of all.
    pub(crate) fn extensions(&self, first: usize, count: usize) -> (Vec<Arc<str>>, usize) {
        let switch = lock(&self.0);
        (switch.model.extensions().skip(first).take(count).cloned().collect(), switch.model.devices_count())
    }

    /// Changes whenever a call or a setting of a device has changed.
    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        lock(&self.0).changes.subscribe()
    }
}

impl Switch {
    fn serve_other(&mut self, link: &str, peer: SocketAddr, application: &str, service: Service) -> Outcome {
        self.stats.services += 1;
        let applied = self.habits.apply(&mut self.model, &service);
        let (outcome, did) = (applied.outcome.clone(), Did::of(&applied.outcome));
        let correlator = match &service {
            Service::MakeCall { correlator, .. } | Service::ConsultationCall { correlator, .. } => correlator.clone(),
            _ => None,
        };
        let (link, application) = (link.to_owned(), application.to_owned());
        self.record(Occurrence::Service {
            link,
            peer,
            application,
            invoke: 0,
            service,
            correlator,
            did,
            is_answered: true,
        });
        self.execute(applied);
        outcome
    }
}
