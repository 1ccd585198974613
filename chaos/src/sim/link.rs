//! A node's CTI link to the simulated PBX. It has no wire protocol, and recovers all sessions at once.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, Addr, AsyncContext, Context, Handler, Message, Recipient};
use lyncpin::actor::messages::{AskCentre, Bind, FromLink, HasCalls, Invoke, Lease, Prepare, Recovered, Unbind};
use lyncpin::actor::node::Node;
use lyncpin::actor::node::link_status::{AskStatus, LinkStatus};
use lyncpin::actor::node::links::{LinkEntry, LinkMail};
use lyncpin::actor::record;
use lyncpin::csta::{Outcome, Service};
use lyncpin::id::SessionId;
use lyncpin::machine::service_request::{LinkFailed, ServiceId};
use lyncpin::machine::session::Session;
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::pbx::{FromPbx, LinkSender, Origin, Pbx};
use super::random;

pub const NAME: &str = "cm1";
const MAILBOX_MAX: usize = 4_096;

pub struct Link {
    node: Arc<Node>,
    entry: Arc<LinkEntry>,
    /// `None`: the link is down.
    sender: Option<LinkSender>,
    generation: u64,
    bound: BTreeMap<SessionId, Bound>,
    /// Services that the PBX has not answered, by ticket.
    pending: BTreeMap<u64, (SessionId, ServiceId)>,
    last_ticket: u64,
    /// By cross-reference id.
    monitors: BTreeMap<String, SessionId>,
}

struct Bound {
    inbox: Recipient<FromLink>,
    device: String,
}

enum Connection {
    Opened(LinkSender),
    Received(FromPbx),
    Closed,
}

impl Message for Connection {
    type Result = ();
}

impl Link {
    /// Starts the link on the node's task set, and registers it.
    pub fn start_at(node: Arc<Node>, pbx: Pbx, origin: Origin) {
        let entry = node.links.by_name(NAME).expect("the node has this link").clone();
        let (bound, pending, monitors) = Default::default();
        let link =
            Self { node, entry: entry.clone(), sender: None, generation: 0, bound, pending, last_ticket: 0, monitors };
        let address = link.start();
        entry.register(Arc::new(LinkMail {
            bind: address.clone().recipient(),
            prepare: address.clone().recipient(),
            unbind: address.clone().recipient(),
            invoke: address.clone().recipient(),
            recovered: address.clone().recipient(),
            has_calls: address.clone().recipient(),
            status: address.clone().recipient(),
            lease: address.clone().recipient(),
            centre: address.clone().recipient(),
        }));
        spawn_local(stay_connected(address, pbx, origin));
    }

    fn state(&self) -> FromLink {
        self.sender.as_ref().map_or(FromLink::Down, |_| FromLink::Up { generation: self.generation })
    }

    fn deliver(&self, session: &SessionId, message: FromLink) {
        if let Some(bound) = self.bound.get(session) {
            bound.inbox.do_send(message);
        }
    }

    fn settle(&mut self, ticket: u64, result: Result<Outcome, LinkFailed>) {
        let Some((session, ask)) = self.pending.remove(&ticket) else { return };
        if let Ok(Outcome::MonitorStart { xref, .. }) = &result {
            self.monitors.insert(xref.clone(), session.clone());
        }
        self.deliver(&session, FromLink::Settled { ask, result });
    }

    fn set_sender(&mut self, sender: Option<LinkSender>) {
        self.entry.set_up(sender.is_some());
        self.sender = sender;
        self.bound.values().for_each(|bound| bound.inbox.do_send(self.state()));
    }
}

async fn stay_connected(link: Addr<Link>, pbx: Pbx, origin: Origin) {
    loop {
        let (sender, mut received) = pbx.open(origin);
        let probe = format!("features@{}", origin.incarnation);
        sender.ask(0, &probe, &probe, Service::GetCstaFeatures { line: None });
        link.do_send(Connection::Opened(sender));
        while let Some(message) = received.recv().await {
            link.do_send(Connection::Received(message));
        }
        link.do_send(Connection::Closed);
        sleep(Duration::from_millis(random::within(50..300))).await;
    }
}

impl Actor for Link {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Context<Self>) {
        ctx.set_mailbox_capacity(MAILBOX_MAX);
    }
}

impl Handler<Connection> for Link {
    type Result = ();

    fn handle(&mut self, connection: Connection, _: &mut Context<Self>) {
        match connection {
            Connection::Opened(sender) => {
                self.generation += 1;
                self.set_sender(Some(sender));
            }
            Connection::Received(FromPbx::Outcome { outcome: Outcome::GetCstaFeatures { features }, .. }) => {
                self.entry.set_features(Some(Arc::new(features)));
            }
            Connection::Received(FromPbx::Outcome { ticket, outcome }) => self.settle(ticket, Ok(outcome)),
            Connection::Received(FromPbx::Event(event)) => {
                if let Some(session) = self.monitors.get(&event.xref) {
                    self.deliver(session, FromLink::Event(event));
                }
            }
            Connection::Closed => {
                self.monitors.clear();
                while let Some(ticket) = self.pending.keys().next().copied() {
                    self.settle(ticket, Err(LinkFailed::Lost));
                }
                self.set_sender(None);
            }
        }
    }
}

impl Handler<Bind> for Link {
    type Result = ();

    fn handle(&mut self, Bind { session, inbox, .. }: Bind, _: &mut Context<Self>) {
        let Ok(Some(record)) = self.node.records.load::<Session>(&record::key(&session)) else { return };
        inbox.do_send(self.state());
        self.bound.insert(session, Bound { inbox, device: record.value.appearance.device.to_string() });
    }
}

impl Handler<Unbind> for Link {
    type Result = ();

    fn handle(&mut self, Unbind { session }: Unbind, _: &mut Context<Self>) {
        self.bound.remove(&session);
        self.monitors.retain(|_, owner| *owner != session);
    }
}

impl Handler<Invoke> for Link {
    type Result = ();

    fn handle(&mut self, Invoke { session, ask, service, deadline_ms }: Invoke, ctx: &mut Context<Self>) {
        let Some(bound) = self.bound.get(&session) else { return };
        let Some(sender) = self.sender.as_ref().filter(|_| self.node.may_act()) else {
            return self.deliver(&session, FromLink::Settled { ask, result: Err(LinkFailed::NotSent) });
        };
        self.last_ticket += 1;
        let ticket = self.last_ticket;
        sender.ask(ticket, session.as_str(), &bound.device, service);
        self.pending.insert(ticket, (session, ask));
        ctx.run_later(Duration::from_millis(deadline_ms), move |link, _| {
            link.settle(ticket, Err(LinkFailed::TimedOut))
        });
    }
}

impl Handler<AskStatus> for Link {
    type Result = LinkStatus;

    fn handle(&mut self, _: AskStatus, _: &mut Context<Self>) -> LinkStatus {
        LinkStatus { name: NAME.to_owned(), generation: self.generation, ..LinkStatus::default() }
    }
}

/// Messages that make no difference to this link.
macro_rules! ignore {
    ($($message:ty),*) => {$(
        impl Handler<$message> for Link {
            type Result = ();

            fn handle(&mut self, _: $message, _: &mut Context<Self>) {}
        }
    )*};
}
ignore!(Prepare, Recovered, HasCalls, Lease, AskCentre);
