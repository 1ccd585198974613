//! Requests the features of its PBX whenever a link comes up. Sessions use them to answer GetCSTAFeatures.

use std::sync::Arc;

use actix::{Actor, AsyncContext, Context, Handler};
use lyncpin_cti::RequestId;
use lyncpin_proto::csta::{Outcome, Service};
use lyncpin_proto::id::SessionId;

use crate::actor::messages::{Bind, FromLink, Invoke, Recovered};
use crate::actor::node::links::{LinkEntry, LinkMail};

/// If the PBX does not answer within this time, the standard set is used.
const ANSWER_TIMEOUT_MS: u64 = 2_000;
const ID_PREFIX: &str = "features@";

/// Whether this id names a [`FeatureProbe`] instead of a session.
pub(super) fn is_probe(id: &SessionId) -> bool {
    id.as_str().starts_with(ID_PREFIX)
}

/// Binds to its link as a session does, under a name that no session has.
pub struct FeatureProbe {
    entry: Arc<LinkEntry>,
    link_handle: Arc<LinkMail>,
}

impl FeatureProbe {
    /// Creates the probe for one run of the link's actor. It ends with that run.
    pub(crate) fn new(entry: Arc<LinkEntry>, link_handle: Arc<LinkMail>) -> Self {
        Self { entry, link_handle }
    }

    fn id(&self) -> SessionId {
        SessionId::new(format!("{ID_PREFIX}{}", self.entry.name))
    }
}

impl Actor for FeatureProbe {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        // Ignores the mailbox's bound: sent once per run of the link.
        self.link_handle.bind.do_send(Bind { session: self.id(), inbox: ctx.address().recipient(), has_calls: false });
    }
}

impl Handler<FromLink> for FeatureProbe {
    type Result = ();

    fn handle(&mut self, message: FromLink, _: &mut Self::Context) {
        match message {
            FromLink::Up { .. } => {
                let service = Service::GetCstaFeatures { line: None };
                let invoke =
                    Invoke { session: self.id(), request_id: RequestId(1), service, deadline_ms: ANSWER_TIMEOUT_MS };
                // If the link's mailbox is full, the request is repeated when the link comes up again.
                let _ = self.link_handle.invoke.try_send(invoke);
                let _ = self.link_handle.recovered.try_send(Recovered { session: self.id() });
            }
            FromLink::Completed { result: Ok(Outcome::GetCstaFeatures { features }), .. } => {
                self.entry.set_features(Some(Arc::new(features)));
            }
            // Refused or unanswered: the former features, or the standard set, stay in use.
            FromLink::Completed { .. } | FromLink::Down | FromLink::Event(_) | FromLink::Missed => {}
        }
    }
}
