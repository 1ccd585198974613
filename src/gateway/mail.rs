//! Alerts by mail. Every node with a mail server follows the verdict, and one of them sends.
//!
//! A node without a quorum cannot know whether another one still runs, so it sends too. A mail is noted after the
//! server has accepted it: a failure in between repeats the mail, and never loses it.

mod debounce;
mod ledger;
mod letter;
mod mailer;
mod smtp;

use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, MissedTickBehavior, interval};
use tracing::{debug, info};

use self::debounce::Debounce;
use self::ledger::Ledger;
pub(super) use self::mailer::Mailer;
use self::smtp::Request;
use crate::actor::node::Node;
use crate::admin::{Backend, Verdict};
use crate::clock::now_ms;
use crate::store::Records;
use crate::store::job::Roster;
use crate::supervision::child::Exit;
use crate::supervision::spec::ChildSpec;

/// A seat for each node that has a mail server.
const ROSTER: Roster<76> = Roster { prefix: "site/mail/nodes/" };
/// The ledger, below `[node] data_dir`.
const FILE: &str = "mail.json";
/// The unit of `[mail] delay_s`.
const TICK: Duration = Duration::from_secs(1);
/// A shorter time without a quorum is an election.
const ELECTION_MAX: Duration = Duration::from_secs(3);

/// `data_dir` is `None` if the node writes no files.
pub(super) fn mail_child(
    mailer: Arc<Mailer>,
    node: Arc<Node>,
    backend: Arc<dyn Backend>,
    data_dir: Option<PathBuf>,
) -> ChildSpec {
    ChildSpec::new("mail", move |starter| {
        let (mailer, node, backend) = (mailer.clone(), node.clone(), backend.clone());
        let ledger = Ledger::open(data_dir.as_ref().map(|folder| folder.join(FILE)));
        async move {
            starter.local_task(move |mut stop, _| async move {
                tokio::select! {
                    () = stop.stopped() => Exit::Normal,
                    never = follow(&mailer, &node, &*backend, ledger) => match never {},
                }
            });
            Ok(())
        }
    })
}

async fn follow(mailer: &Mailer, node: &Node, backend: &dyn Backend, mut ledger: Ledger) -> Infallible {
    let has_quorum = || node.may_act() && !node.serves_alone;
    let mut debounce = Debounce::new(mailer.settings.delay_s);
    let mut quorum_seen_at = Instant::now();
    let mut ticks = interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let is_sender = if has_quorum() {
            quorum_seen_at = Instant::now();
            is_chosen(&node.records, &mailer.sender.node).await
        } else {
            quorum_seen_at.elapsed() > ELECTION_MAX
        };
        let Verdict { mut problems, says, .. } = Verdict::ask(backend).await;
        // This node's own trouble with mail is over when the mail arrives.
        problems.retain(|problem| problem.id != mailer::TROUBLE || problem.node.as_ref() != Some(&mailer.sender.node));
        ledger.sync(&node.records, has_quorum()).await;
        match debounce.step(&problems, ledger.problems()).filter(|_| is_sender && !ledger.is_throttled(now_ms())) {
            Some(news) if mailer.may_send() => {
                let letter = mailer.sender.alert(&news, &says, now_ms());
                if mailer.execute(Request::Alert(letter)).await.is_ok() {
                    info!("an alert was sent by mail");
                    ledger.note(news.into_open(), now_ms()).await;
                    ledger.sync(&node.records, has_quorum()).await;
                }
            }
            // A failure shows as a trouble.
            None if mailer.is_probe_due() => drop(mailer.execute(Request::Probe).await),
            _ => {}
        }
    }
}

async fn is_chosen(records: &Records, name: &str) -> bool {
    let this_node = records.incarnation();
    if !ROSTER.candidates(records).iter().any(|member| member.incarnation == this_node)
        && let Err(error) = ROSTER.enter(records, name).await
    {
        debug!(reason = %error, "this node cannot send alerts yet");
    }
    ROSTER.worker(records).is_some_and(|member| member.incarnation == this_node)
}
