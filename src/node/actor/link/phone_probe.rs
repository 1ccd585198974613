//! Finds out which phones are registered at their phone system, for a user who chooses among them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, ActorContext, AsyncContext, Context, Handler};
use lyncpin_cti::RequestId;
use lyncpin_protocol::csta::{EventBody, MonitorObject, Outcome, Service};
use lyncpin_protocol::id::SessionId;
use tokio::sync::oneshot;

use crate::actor::messages::{Bind, FromLink, Invoke, Recovered, Unbind};
use crate::actor::node::links::LinkMail;

/// Time-out for the whole answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);
/// A phone system reports an unregistered phone this long after the monitor has started.
const REPORT_TIMEOUT: Duration = Duration::from_millis(300);

/// Whether each phone is registered. A phone that is missing here is not known to be either.
pub type Registered = BTreeMap<String, bool>;

/// Starts a monitor on each phone, as a session does, and ends.
pub struct PhoneProbe {
    id: SessionId,
    link_handle: Arc<LinkMail>,
    devices: Vec<String>,
    /// Cross-reference ids of the monitors, with their phones.
    monitors: BTreeMap<String, String>,
    answered: usize,
    registered: Registered,
    answer: Option<oneshot::Sender<Registered>>,
}

impl PhoneProbe {
    /// `id`: one that no session and no other probe has.
    pub fn new(
        id: SessionId,
        link_handle: Arc<LinkMail>,
        devices: Vec<String>,
        answer: oneshot::Sender<Registered>,
    ) -> Self {
        let (monitors, registered) = Default::default();
        Self { id, link_handle, devices, monitors, answered: 0, registered, answer: Some(answer) }
    }

    fn finish(&mut self, ctx: &mut Context<Self>) {
        if let Some(answer) = self.answer.take() {
            // Err: the user no longer waits.
            let _ = answer.send(std::mem::take(&mut self.registered));
        }
        // Ignores the mailbox's bound: sent once per probe. The link stops its monitors.
        self.link_handle.unbind.do_send(Unbind { session: self.id.clone() });
        ctx.stop();
    }
}

impl Actor for PhoneProbe {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        let inbox = ctx.address().recipient();
        // Ignores the mailbox's bound: sent once per probe.
        self.link_handle.bind.do_send(Bind { session: self.id.clone(), inbox, has_calls: false });
        ctx.run_later(ANSWER_TIMEOUT, Self::finish);
    }
}

impl Handler<FromLink> for PhoneProbe {
    type Result = ();

    fn handle(&mut self, message: FromLink, ctx: &mut Self::Context) {
        match message {
            FromLink::Up { .. } => {
                for (at, device) in self.devices.iter().enumerate() {
                    let service = Service::MonitorStart { object: MonitorObject::Device(device.clone()), line: None };
                    let (session, deadline_ms) = (self.id.clone(), ANSWER_TIMEOUT.as_millis() as u64);
                    // If the link's mailbox is full, this phone stays unknown.
                    let _ = self.link_handle.invoke.try_send(Invoke {
                        session,
                        request_id: RequestId(at as u64),
                        service,
                        deadline_ms,
                    });
                }
                let _ = self.link_handle.recovered.try_send(Recovered { session: self.id.clone() });
            }
            FromLink::Completed { request_id, result } => {
                let Some(device) = self.devices.get(request_id.0 as usize).cloned() else { return };
                match result {
                    Ok(Outcome::MonitorStart { xref, .. }) => {
                        self.monitors.insert(xref, device.clone());
                        self.registered.entry(device).or_insert(true);
                    }
                    Ok(Outcome::Failed(reason))
                        if reason.value().is_some_and(|reason| reason.contains("OutOfService")) =>
                    {
                        self.registered.insert(device, false);
                    }
                    _ => {}
                }
                self.answered += 1;
                if self.answered == self.devices.len() {
                    ctx.run_later(REPORT_TIMEOUT, Self::finish);
                }
            }
            FromLink::Event(event) => {
                if let (EventBody::OutOfService { .. }, Some(device)) = (&event.body, self.monitors.get(&event.xref)) {
                    self.registered.insert(device.clone(), false);
                }
            }
            FromLink::Down => self.finish(ctx),
            FromLink::Missed => {}
        }
    }
}
