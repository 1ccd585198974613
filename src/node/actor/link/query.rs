//! One query to a phone system, outside any session.

use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, ActorContext, AsyncContext, Context, Handler};
use lyncpin_core::people::user_index::Appearance;
use lyncpin_cti::RequestId;
use lyncpin_protocol::csta::{Outcome, Service};
use lyncpin_protocol::id::SessionId;
use tokio::sync::oneshot;

use crate::actor::messages::{Bind, FromLink, Invoke, Recovered, Unbind};
use crate::actor::node::links::{LinkEntry, LinkMail};
use crate::actor::node::{Node, phone_links};
use crate::actor::worker_threads::WorkerThreads;

const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);

/// `None`: the phone's system does not answer now.
pub async fn query_about(
    node: &Node,
    threads: &WorkerThreads,
    phone: &Appearance,
    service: Service,
) -> Option<Outcome> {
    let query = |id, link_handle, answer| Query { id, link_handle, service, answer: Some(answer) };
    request_over_link(threads, phone_links::link_of(node, phone)?, query).await
}

/// Starts an actor that uses this link as a session does, and waits for its answer.
pub async fn request_over_link<A: Actor<Context = Context<A>>, T: Send + 'static>(
    threads: &WorkerThreads,
    link: &LinkEntry,
    actor: impl FnOnce(SessionId, Arc<LinkMail>, oneshot::Sender<T>) -> A + Send + 'static,
) -> Option<T> {
    let link_handle = link.mail().filter(|_| link.is_up())?;
    let id = SessionId::new(format!("phones@{:016x}", getrandom::u64().ok()?));
    let (answer, answered) = oneshot::channel();
    let start = move || drop(actor(id, link_handle, answer).start());
    if !threads.arbiters.first()?.spawn_fn(start) {
        return None;
    }
    answered.await.ok()
}

/// Sends one service to a link, and ends. It drops `answer` if the link does not answer.
struct Query {
    /// One that no session has.
    id: SessionId,
    link_handle: Arc<LinkMail>,
    service: Service,
    answer: Option<oneshot::Sender<Outcome>>,
}

impl Actor for Query {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        let inbox = ctx.address().recipient();
        // Ignores the mailbox's bound: sent once per query.
        self.link_handle.bind.do_send(Bind { session: self.id.clone(), inbox, has_calls: false });
        ctx.run_later(ANSWER_TIMEOUT, |_, ctx| ctx.stop());
    }

    fn stopped(&mut self, _: &mut Self::Context) {
        // Ignores the mailbox's bound: sent once per query.
        self.link_handle.unbind.do_send(Unbind { session: self.id.clone() });
    }
}

impl Handler<FromLink> for Query {
    type Result = ();

    fn handle(&mut self, message: FromLink, ctx: &mut Self::Context) {
        match message {
            FromLink::Up { .. } => {
                let service = self.service.clone();
                let session = self.id.clone();
                let deadline_ms = ANSWER_TIMEOUT.as_millis() as u64;
                // Err: the link's mailbox is full, and the query times out.
                let _ = self.link_handle.invoke.try_send(Invoke {
                    session,
                    request_id: RequestId(0),
                    service,
                    deadline_ms,
                });
                let _ = self.link_handle.recovered.try_send(Recovered { session: self.id.clone() });
            }
            FromLink::Completed { result: Ok(outcome), .. } => {
                if let Some(answer) = self.answer.take() {
                    // Err: the user no longer waits.
                    let _ = answer.send(outcome);
                }
                ctx.stop();
            }
            FromLink::Completed { result: Err(_), .. } | FromLink::Down => ctx.stop(),
            FromLink::Event(_) | FromLink::Missed => {}
        }
    }
}
