//! Follows the verdict, adds an alert to the ledger for each change, and sends the ledger's alerts.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::alert::AlertKind;
use lyncpin_http::{Backend, HealthStatus};
use lyncpin_node::actor::node::Node;
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::polls;
use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use tokio::time::{Instant, MissedTickBehavior, interval};
use tracing::info;

use super::debounce::Debounce;
use super::ledger::Ledger;
use super::letter::Letter;
use super::mailer::{Mailer, Outcome};
use super::outbox::Outbox;

/// A seat for each node that has a mail server.
const ROSTER: Roster<{ RecordType::MailSeat as u8 }> = Roster { prefix: RecordType::MailSeat.prefix() };
/// The unit of `[mail] delay_s`.
const TICK: Duration = Duration::from_secs(1);
/// A shorter time without a quorum is an election.
const ELECTION_MAX: Duration = Duration::from_secs(3);

pub(super) async fn follow(mailer: &Arc<Mailer>, node: &Node, backend: &dyn Backend, ledger: Ledger) -> ! {
    tokio::select! {
        biased;
        never = report(mailer, node, backend, ledger) => never,
        never = probe(mailer) => never,
    }
}

async fn probe(mailer: &Mailer) -> ! {
    loop {
        if mailer.is_probe_due() {
            mailer.probe().await;
        }
        polls::pause(TICK).await;
    }
}

async fn report(mailer: &Arc<Mailer>, node: &Node, backend: &dyn Backend, mut ledger: Ledger) -> ! {
    let has_quorum = || node.may_act() && !node.serves_alone;
    let sync = async |ledger: &mut Ledger| {
        let accepted = ledger.accepted();
        ledger.sync(&node.records, has_quorum()).await;
        if ledger.accepted() != accepted {
            mailer.end_pauses();
        }
    };
    let mut debounce = Debounce::new(mailer.settings().delay_s);
    let mut outbox = Outbox::new(mailer.clone());
    let mut quorum_seen_at = Instant::now();
    let mut ticks = interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let ended = tokio::select! {
            biased;
            ended = outbox.next(&[]) => ended,
            _ = ticks.tick() => None,
        };
        sync(&mut ledger).await;
        if let Some((letter, outcome)) = ended {
            note_outcome(mailer, &mut ledger, &letter, outcome).await;
            sync(&mut ledger).await;
            continue;
        }
        if mailer.take_accepted_test() && has_quorum() {
            ledger.note_accepted_test().await;
        }

        let is_sender = if has_quorum() {
            quorum_seen_at = Instant::now();
            ROSTER.stand(&node.records, true).await
        } else {
            quorum_seen_at.elapsed() > ELECTION_MAX
        };
        let HealthStatus { mut problems, message, .. } = HealthStatus::request(backend).await;
        // This node's own alert about mail is over when the mail arrives.
        problems.retain(|problem| {
            problem.id != AlertKind::Mail.code() || problem.node.as_ref() != Some(&mailer.sender.node)
        });
        // While the server cannot be used, changes are collected for one alert.
        if let Some(news) = debounce.step(&problems, ledger.problems())
            && is_sender
            && mailer.is_working()
            && !ledger.is_throttled(now_ms())
        {
            ledger.add(mailer.sender.alert(&news, &message, now_ms()), news.into_open()).await;
        }
        sync(&mut ledger).await;
        if is_sender {
            start_due(mailer, &ledger, &mut outbox);
        }
    }
}

pub(super) fn start_due(mailer: &Mailer, ledger: &Ledger, outbox: &mut Outbox<Letter>) {
    let recipients = &mailer.settings().to;
    let unsent = ledger.unsent(recipients, now_ms());
    let letters: Vec<Letter> = unsent.iter().map(|alert| alert.letter.clone()).collect();
    if let Some(at) = outbox.due(&letters) {
        outbox.start(letters[at].clone(), unsent[at].waiting(recipients), letters[at].clone());
    }
}

pub(super) async fn note_outcome(mailer: &Mailer, ledger: &mut Ledger, letter: &Letter, outcome: Outcome) {
    let recipients = &mailer.settings().to;
    let alert = ledger.unsent(recipients, now_ms()).into_iter().find(|alert| alert.letter == *letter);
    let Some(alert) = alert else { return };
    let to = alert.waiting(recipients);
    let refused = match outcome {
        Outcome::NotTried | Outcome::Failed(_) => return,
        Outcome::GivenUp => return ledger.note_answer(letter, &to, &[], recipients).await,
        Outcome::Answered(refused) => refused,
    };
    if refused.len() < to.len() {
        info!("an alert was sent by mail");
    }
    mailer.note_recipients(&to, &refused);
    ledger.note_answer(letter, &to, &refused, recipients).await;
}
