//! Two persons do the same on a drawn dial plan, one in the client and one at the phone. Asterisk must write the same
//! call records for both. `SEED=7` draws another plan and other calls, `CALLS=20` more of them.

use std::time::{Duration, Instant};

use lyncpin_lab::client::Phase::{Alerting, Held, Ringing, Talking};
use lyncpin_lab::client::{Reply, Unanswered};
use lyncpin_lab::random::Rng;

use super::generated::{PARK, Plan, ROUTES, assert_unharmed};
use super::random::setting;
use super::rig::{Person, Wanted, done, with_on};
use super::site::{Phone, channels};
use crate::support::asterisk_lab::Lab;
use crate::support::wait::until;

/// Long enough to show in a billed time, which has whole seconds.
const RING_TIME: Duration = Duration::from_millis(2_500);

/// What the user does during a call, which then goes on.
#[derive(Clone, Copy, Debug)]
enum Action {
    Hold,
    Consult,
    ConsultAndAlternate,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Ending {
    GiveUp,
    HangUp,
    Transfer,
    TransferAfterConsultation,
    Park,
}

#[derive(Debug)]
struct Script {
    /// The outside route that the user dials. `None`: the user is called.
    route: Option<&'static str>,
    actions: Vec<Action>,
    ending: Ending,
}

/// A person who acts in the client, or with the keys of the phone.
struct User<'a> {
    person: &'a Person<'a>,
    is_in_client: bool,
}

impl User<'_> {
    /// A request is sent only when it is awaited.
    async fn acts(&self, request: impl Future<Output = Result<Reply, Unanswered>>, keys: &str) {
        if self.is_in_client {
            done(request.await);
        } else {
            self.person.at_phone(keys);
        }
    }

    async fn holds(&self, call: &str) {
        self.acts(self.person.hold(call), "hold").await;
        self.person.shows_call(call, Held).await;
    }

    async fn resumes(&self, call: &str) {
        self.acts(self.person.retrieve(call), "resume").await;
        self.person.shows_call(call, Talking).await;
    }

    /// Returns the call with the colleague, who has answered.
    async fn consults(&self, call: &str, colleague: &Person<'_>) -> String {
        if !self.is_in_client {
            self.holds(call).await;
        }
        self.acts(self.person.consult(call, &colleague.line()), &format!("dial {}", colleague.phone)).await;
        colleague.shows_one(Alerting).await;
        colleague.at_phone("answer");
        let consultation = self.person.shows(&[Held, Talking]).await.remove(1);
        self.person.is_joined().await;
        consultation
    }

    async fn carries_out(&self, action: Action, call: &str, colleague: &Person<'_>) {
        if let Action::Hold = action {
            self.holds(call).await;
            return self.resumes(call).await;
        }
        let consultation = self.consults(call, colleague).await;
        if let Action::ConsultAndAlternate = action {
            self.holds(&consultation).await;
            self.resumes(call).await;
        }
        self.acts(self.person.hang_up(&consultation), "hangup").await;
        colleague.shows(&[]).await;
        if let Action::Consult = action {
            self.person.shows_one(Held).await;
            self.resumes(call).await;
        }
        self.person.shows_one(Talking).await;
    }
}

/// Carries out the script in a call with an outside number. Returns the time from the answer to the end.
async fn run(lab: &Lab, script: &Script, [person, colleague]: [&Person<'_>; 2], is_in_client: bool) -> Duration {
    let user = User { person, is_in_client };
    let outside = Phone::outside(lab, &format!("030{}2", person.phone));
    let call = if let Some(route) = script.route {
        let number = format!("{route}{}", outside.number);
        user.acts(person.make_call(&format!("tel:{number}")), &format!("dial {number}")).await;
        person.shows_one(Ringing).await
    } else {
        outside.dial(&person.phone);
        person.shows_one(Alerting).await
    };
    tokio::time::sleep(RING_TIME).await;
    let answered_at = Instant::now();
    if script.ending != Ending::GiveUp {
        match script.route {
            Some(_) => drop(outside.act("answer")),
            None => user.acts(person.answer(&call), "answer").await,
        }
        person.shows_one(Talking).await;
        person.is_joined().await;
        for action in &script.actions {
            user.carries_out(*action, &call, colleague).await;
        }
    }
    match script.ending {
        Ending::GiveUp | Ending::HangUp => user.acts(person.hang_up(&call), "hangup").await,
        Ending::Park => {
            user.acts(person.blind_transfer(&call, &format!("tel:{PARK}")), &format!("transfer {PARK}")).await
        }
        Ending::Transfer => {
            user.acts(person.blind_transfer(&call, &colleague.line()), &format!("transfer {}", colleague.phone)).await;
            colleague.shows_one(Alerting).await;
            colleague.at_phone("answer");
            colleague.shows_one(Talking).await;
        }
        Ending::TransferAfterConsultation => {
            let consultation = user.consults(&call, colleague).await;
            user.acts(person.transfer(&call, &consultation), "join").await;
        }
    }
    person.phone_has(&[]).await;
    if !matches!(script.ending, Ending::GiveUp | Ending::HangUp) {
        outside.has(&["up"]).await;
        outside.act("hangup");
    }
    until("the call has ended", || channels(lab, "").is_empty()).await;
    answered_at.elapsed()
}

/// Removes and returns Asterisk's call records: source, destination, disposition, and whether more time was billed
/// than has passed since the answer.
async fn take_records(lab: &Lab, colleague: &Person<'_>, since_answer: Duration) -> Vec<String> {
    // Asterisk writes records in order, so the record of a further call shows that the others are complete.
    let last = Phone::outside(lab, "0999");
    last.dial(&colleague.phone);
    colleague.shows_one(Alerting).await;
    last.act("hangup");
    colleague.shows(&[]).await;
    let path = lab.folders[0].join("log/cdr-csv/Master.csv");
    let text = || std::fs::read_to_string(&path).unwrap_or_default();
    until("the last record is written", || text().contains("\"0999\"")).await;
    let text = text();
    std::fs::remove_file(&path).unwrap();
    let mut records = Vec::new();
    for record in csv::ReaderBuilder::new().has_headers(false).from_reader(text.as_bytes()).records() {
        let record = record.unwrap();
        let is_ring_time_billed = record[13].parse::<u64>().unwrap() > since_answer.as_secs() + 1;
        if &record[1] != "0999" {
            let remark = if is_ring_time_billed { ", with ring time" } else { "" };
            records.push(format!("{} to {}: {}{remark}", &record[1], &record[2], &record[14]));
        }
    }
    records.sort();
    records
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_client_causes_the_same_call_records_as_the_phone() {
    let mut random = Rng::new(setting("SEED", 1));
    let lab = Plan::drawn(&mut random, "ulaw").start();
    with_on(&lab, Wanted::default(), async |_, [ann, bob]| {
        let endings =
            [Ending::GiveUp, Ending::HangUp, Ending::Transfer, Ending::TransferAfterConsultation, Ending::Park];
        for ending in endings.into_iter().cycle().take(setting("CALLS", 5) as usize) {
            let route = if random.percent(70) { random.pick(&ROUTES).copied() } else { None };
            let kinds = [Action::Hold, Action::Consult, Action::ConsultAndAlternate];
            let actions = (0..random.between(0, 3)).map(|_| *random.pick(&kinds).unwrap()).collect();
            let script = Script { route, actions, ending };
            let mut at_phone = take_records(&lab, bob, run(&lab, &script, [ann, bob], false).await).await;
            let in_client = take_records(&lab, bob, run(&lab, &script, [ann, bob], true).await).await;
            assert!(!at_phone.is_empty(), "{script:?}");
            if ending == Ending::TransferAfterConsultation {
                // As docs/reference/asterisk.md says. The phone's key moves one party, but a manager can only move
                // both.
                at_phone.push(format!("{} to : ANSWERED", bob.phone));
                at_phone.sort();
            }
            assert_eq!(in_client, at_phone, "{script:?}");
        }
    });
    assert_unharmed(&lab);
}
