//! Alerts by mail. Every node with a mail server follows the verdict, and one of them sends. [`messages`] uses the same
//! server.
//!
//! A node without a quorum cannot know whether another one still runs, so it sends too. A mail is noted after the
//! server has accepted it: a failure in between repeats the mail, and never loses it.

mod debounce;
mod ledger;
mod letter;
pub(super) mod mailer;
mod messages;
pub mod routes;
mod smtp;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::Weak;
use std::time::Duration;

use lyncpin_admin::feature::{Context, Feature};
use lyncpin_admin::{Backend, TroubleView, Verdict};
use lyncpin_node::actor::node::Node;
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_proto::alert_name::AlertName;
use parking_lot::Mutex;
use tokio::time::{Instant, MissedTickBehavior, interval};
use tracing::info;

use self::debounce::Debounce;
use self::ledger::Ledger;
use self::mailer::{Mailer, Request};
use self::messages::Refusals;

/// A seat for each node that has a mail server.
const ROSTER: Roster<{ RecordType::MailSeat as u8 }> = Roster { prefix: RecordType::MailSeat.prefix() };
/// The ledger, below `[node] data_dir`.
const FILE: &str = "mail.json";
/// The unit of `[mail] delay_s`.
const TICK: Duration = Duration::from_secs(1);
/// A shorter time without a quorum is an election.
const ELECTION_MAX: Duration = Duration::from_secs(3);

/// The feature that mails the changes of the verdict to the administrators, and callers' messages to colleagues.
pub struct Mail {
    pub mailer: Arc<Mailer>,
    node: Arc<Node>,
    backend: Weak<dyn Backend>,
    /// `None`: the node writes no files.
    ledger_file: Option<PathBuf>,
    /// The address of the phone page. `None`: it is off.
    page_url: Option<String>,
    /// Only the node that sends the messages has any.
    refusals: Mutex<Refusals>,
}

impl Feature for Mail {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![
            ChildSpec::task("mail", self.clone(), Self::run),
            ChildSpec::task("message_mail", self, Self::send_messages),
        ]
    }

    fn alerts(&self) -> Vec<TroubleView> {
        self.mailer.trouble().into_iter().chain(self.refused_messages()).collect()
    }
}

impl Mail {
    /// `None`: no mail server is configured.
    pub fn new(context: &Context<'_>) -> Option<Self> {
        Some(Self {
            mailer: Mailer::from_config(context.config)?,
            node: context.node.clone(),
            backend: context.backend.clone(),
            ledger_file: context.data_dir().map(|folder| folder.join(FILE)),
            page_url: context.config.phone_page.url(context.config.sip.fqdn.as_str()),
            refusals: Mutex::default(),
        })
    }

    async fn run(self: Arc<Self>) {
        if let Some(backend) = self.backend.upgrade() {
            let file = self.ledger_file.clone();
            let ledger = run_blocking(move || Ledger::open(file)).await;
            follow(&self.mailer, &self.node, &*backend, ledger).await;
        }
    }
}

async fn follow(mailer: &Mailer, node: &Node, backend: &dyn Backend, mut ledger: Ledger) -> ! {
    let has_quorum = || node.may_act() && !node.serves_alone;
    let mut debounce = Debounce::new(mailer.settings.delay_s);
    let mut quorum_seen_at = Instant::now();
    let mut ticks = interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let is_sender = if has_quorum() {
            quorum_seen_at = Instant::now();
            ROSTER.stand(&node.records, true).await
        } else {
            quorum_seen_at.elapsed() > ELECTION_MAX
        };
        let Verdict { mut problems, says, .. } = Verdict::ask(backend).await;
        // This node's own trouble with mail is over when the mail arrives.
        problems.retain(|problem| problem.id != AlertName::Mail || problem.node.as_ref() != Some(&mailer.sender.node));
        ledger.sync(&node.records, has_quorum()).await;
        if let Some(news) = debounce.step(&problems, ledger.problems())
            && is_sender
            && !ledger.is_throttled(now_ms())
        {
            if !mailer.may_send() {
                continue;
            }
            let letter = mailer.sender.alert(&news, &says, now_ms());
            if mailer.execute(Request::Alert(letter)).await.is_ok() {
                info!("an alert was sent by mail");
                ledger.note(news.into_open(), now_ms()).await;
                ledger.sync(&node.records, has_quorum()).await;
            }
        } else if mailer.is_probe_due() {
            // Err: `Mailer::trouble` reports the failure.
            let _ = mailer.execute(Request::Probe).await;
        }
    }
}
