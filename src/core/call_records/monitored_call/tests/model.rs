//! Random calls whose true course is known. Each node receives the events with a delay of its own, each phone is
//! monitored by one node or by both, and all calls use the same few ids.

use std::collections::BTreeSet;

use lyncpin_protocol::csta::{EventBody, LocalState};
use lyncpin_protocol::sip::transaction::fingerprint;

use super::site::*;
use crate::call_records::call_journal::{CallEvent, Stage};

const GROUP: &str = "2000";
const MAILBOX: &str = "8000";

/// The phone system, with its own record.
#[derive(Default)]
struct Day {
    chance: u64,
    now_ms: u64,
    customer: String,
    events: Vec<(u64, &'static str, EventBody)>,
    /// The last hang-up has shown the end of the customer's connection.
    has_customer_left: bool,
    records: Vec<String>,
    call_backs: Vec<(String, Vec<String>)>,
}

impl Day {
    fn draw(&mut self, count: u64) -> u64 {
        self.chance = fingerprint(self.chance.to_string().as_bytes());
        (self.chance >> 16) % count
    }

    /// A person acts after some time. The events of one step have the same time.
    fn pause(&mut self) {
        self.now_ms += 700 + self.draw(3_000);
    }

    fn send(&mut self, phone: &'static str, event: EventBody) {
        self.events.push((self.now_ms, phone, event));
    }

    fn record(&mut self, phone: &str, result: &str) {
        self.records.push(format!("{phone} tel:{} {result}", self.customer));
    }

    fn hang_up(&mut self, id: &str, phones: &[&'static str]) {
        self.pause();
        self.has_customer_left = false;
        for &phone in phones {
            if self.draw(2) == 0 {
                self.has_customer_left = true;
                self.send(phone, leaves(id, &self.customer, ""));
            }
            self.send(phone, leaves(id, phone, "normalClearing"));
        }
    }

    fn lose(&mut self, phones: &[&str], is_abandoned: bool) {
        let mut users = Vec::new();
        for phone in phones {
            self.record(phone, if is_abandoned { "Missed" } else { "Unknown" });
            users.push(phone.to_string());
        }
        users.sort();
        self.call_backs.push((format!("tel:{}", self.customer), users));
    }

    fn call(&mut self, customer: &str) {
        self.customer = customer.to_owned();
        let mut phones = PHONES;
        phones.rotate_left(self.draw(4) as usize);
        let [first, second, third, _] = phones;
        let kind = self.draw(4);
        let called = if kind < 2 { GROUP } else { first };
        let is_answered = self.draw(3) > 0;
        self.pause();
        self.send(first, rings("1", first, customer, called));
        match kind {
            // The group rings together.
            0 => self.send(second, rings("1", second, customer, called)),
            // It rings in turn.
            1 => {
                self.hang_up("1", &[first]);
                self.pause();
                self.send(second, rings("1", second, customer, called));
            }
            // A colleague or the mailbox answers, and the phone keeps a bridged appearance.
            2 => {
                self.pause();
                self.send(first, answers("1", if is_answered { second } else { MAILBOX }, customer, called));
            }
            // The caller gives up, or a colleague picks the call up.
            _ => {}
        }
        if !is_answered {
            let ringing = match kind {
                0 => vec![first, second],
                1 => vec![second],
                _ => vec![first],
            };
            self.hang_up("1", &ringing);
            return self.lose(&phones[..if kind < 2 { 2 } else { 1 }], self.has_customer_left && kind != 2);
        }
        self.pause();
        if kind == 3 {
            self.send(second, dials("4", second, "7100"));
            let mut moved = joins(&["4"], "1", "7100", second, &[second, customer]);
            if let EventBody::Transferred { cause, .. } = &mut moved {
                "callPickup".clone_into(cause);
            }
            self.send(second, moved);
        } else {
            self.send(second, answers("1", second, customer, called));
        }
        self.send(first, leaves("1", first, "normalClearing"));
        self.record(first, "AnsweredElsewhere");
        self.record(second, "Answered");
        self.pause();
        match self.draw(4) {
            0 => self.hang_up("1", &[second]),
            1 => {
                self.send(second, joins(&["1"], "1", second, third, &[]));
                self.send(third, rings("1", third, customer, third));
                self.finish_transfer("1", customer, third);
            }
            _ => self.consult(customer, second, third),
        }
    }

    fn consult(&mut self, customer: &str, by: &'static str, to: &'static str) {
        self.send(by, dials("2", by, to));
        for phone in [by, to] {
            self.send(phone, rings("2", to, by, to));
        }
        self.pause();
        let is_answered = self.draw(2) == 0;
        if is_answered {
            for phone in [by, to] {
                self.send(phone, answers("2", to, by, to));
            }
            self.pause();
        }
        self.records.push(format!("{by} {} {}", line(to), if is_answered { "Answered" } else { "NoAnswer" }));
        let id = ["1", "2", "3"][self.draw(3) as usize];
        if is_answered && self.draw(2) == 0 {
            self.send(by, joins(&["1", "2"], id, by, to, &[by, to, customer]));
            self.send(to, joins(&["2"], id, by, to, &[by, to, customer]));
            self.records.push(format!("{to} {} Answered", line(by)));
            return self.hang_up(id, &[by, to]);
        }
        if self.draw(2) == 0 {
            self.send(to, leaves("2", by, "transfer"));
        }
        let parties = if id == "2" && self.draw(2) == 0 { Vec::new() } else { vec![to, customer] };
        let mut steps = [(by, joins(&["1", "2"], id, by, to, &parties)), (to, joins(&["2"], id, by, to, &parties))];
        if !is_answered && !parties.is_empty() && self.draw(3) == 0 {
            self.send(to, leaves("2", to, "transfer"));
            steps[1].1.set_local(Some(LocalState::Alerting));
        }
        steps.rotate_left(self.draw(2) as usize);
        for (phone, event) in steps {
            self.send(phone, event);
        }
        if is_answered {
            self.record(to, "Answered");
            return self.hang_up(id, &[to]);
        }
        let calling = if self.draw(2) == 0 { by } else { customer };
        self.finish_transfer(id, calling, to);
    }

    fn finish_transfer(&mut self, id: &str, calling: &str, to: &'static str) {
        if self.draw(2) == 0 {
            self.pause();
            self.send(to, answers(id, to, calling, to));
            self.record(to, "Answered");
            return self.hang_up(id, &[to]);
        }
        self.hang_up(id, &[to]);
        self.lose(&[to], self.has_customer_left);
    }

    /// If both nodes monitor all phones, the first one fails at some time.
    fn deliver(&mut self) -> Site {
        let has_standby = self.draw(2) == 0;
        let fails_at = if has_standby { self.draw(self.now_ms) } else { u64::MAX };
        let delays = [self.draw(300), self.draw(300)];
        let blind_nodes = PHONES.map(|phone| (phone, if has_standby { 2 } else { self.draw(3) }));
        let mut arrivals = Vec::new();
        for (at_ms, phone, event) in &self.events {
            for node in [0_u64, 1] {
                if !blind_nodes.contains(&(*phone, node)) {
                    arrivals.push((at_ms + delays[node as usize], node, *phone, event.clone()));
                }
            }
        }
        arrivals.sort_by_key(|arrival| arrival.0);
        let mut site = Site::new();
        let mut last_ms = 0;
        for (at_ms, node, phone, event) in arrivals {
            site.wait(at_ms - last_ms);
            last_ms = at_ms;
            if node == 1 || at_ms < fails_at {
                site.event(node, phone, event);
            } else if site.lost.is_empty() {
                site.kill(0);
            }
        }
        site.wait(6_000);
        site
    }
}

#[test]
fn each_call_has_one_record_and_each_lost_customer_one_call_back() {
    const CALLS: usize = 5;
    let days = if std::env::var_os("LYNCPIN_LONG").is_some() { 5_000 } else { 100 };
    for seed in 0..days {
        let mut day = Day { chance: seed, ..Day::default() };
        for n in 0..CALLS {
            day.call(&format!("+493055501{n}"));
        }
        let mut site = day.deliver();
        day.records.sort();
        assert_eq!(site.records(), day.records, "seed {seed}");
        let mut call_backs = Vec::from_iter(site.call_backs.values().cloned());
        call_backs.sort();
        assert_eq!(call_backs, day.call_backs, "seed {seed}");
        let ids = BTreeSet::from_iter(site.events.iter().map(CallEvent::id));
        assert_eq!(ids.len(), site.events.len(), "seed {seed}: an event is repeated");
        let mut completed = site.calls_at(Stage::Completed);
        completed.retain(|call| call.whole.as_ref().unwrap().joined.is_empty());
        assert_eq!(completed.len(), CALLS, "seed {seed}: {completed:?}");
        for call in site.calls_at(Stage::Ended).into_iter().filter(|call| call.number.starts_with("tel:+4930")) {
            let has_key = completed.iter().any(|whole| whole.key == call.key && whole.number == call.number);
            assert!(has_key, "seed {seed}: {call:?}");
        }
        site.wait(300_000);
        for journal in site.journals.values() {
            assert!(
                journal.open.is_empty() && journal.monitored.is_none() && journal.call_keys.is_empty(),
                "seed {seed}"
            );
        }
    }
}
