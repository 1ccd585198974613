//! A released registry for other kinds of dialogs than sessions. The router does not consult it.

use std::collections::HashMap;

use lyncpin_proto::machine::dialog_kind::DialogKind;
use lyncpin_proto::machine::transaction::OpenRequest;
use lyncpin_proto::sip::Message;
use parking_lot::RwLock;
use tokio::sync::mpsc;

use super::flows::FlowHandle;

/// Requests that can wait for one service. The next ones are answered 500 with Retry-After.
const WAITING_MAX: usize = 1_024;

/// A request for a service, which answers it over `flow` with [`OpenRequest::response`]. ACK and BENOTIFY have no answer.
#[derive(Debug)]
pub struct DialogRequest {
    pub flow: FlowHandle,
    pub request: Box<Message>,
    pub open: OpenRequest,
}

/// The service of each kind of dialog. Requests of a kind without one are refused as if this gateway did not support
/// their method.
#[derive(Debug, Default)]
pub struct DialogServices(RwLock<HashMap<DialogKind, mpsc::Sender<DialogRequest>>>);

impl DialogServices {
    #[deprecated(note = "the router passes no request to the receiver")]
    pub fn register(&self, kind: DialogKind) -> mpsc::Receiver<DialogRequest> {
        let (sender, receiver) = mpsc::channel(WAITING_MAX);
        self.0.write().insert(kind, sender);
        receiver
    }

    pub fn serve(&self, kind: DialogKind) -> bool {
        self.service(kind).is_some_and(|service| !service.is_closed())
    }

    /// `Err`: the service's queue is full, or the service has just stopped. Returns the request.
    pub fn send(&self, kind: DialogKind, request: DialogRequest) -> Result<(), Box<DialogRequest>> {
        match self.service(kind) {
            Some(service) => service.try_send(request).map_err(|refused| Box::new(refused.into_inner())),
            None => Err(Box::new(request)),
        }
    }

    fn service(&self, kind: DialogKind) -> Option<mpsc::Sender<DialogRequest>> {
        self.0.read().get(&kind).cloned()
    }
}
