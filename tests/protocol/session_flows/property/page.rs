//! The same phone system and restarts, for a session without a client. A page sends commands and their copies.

use std::collections::BTreeMap;

use lyncpin_core::session::Session;
use lyncpin_core::session::command::{Command, CommandId, CommandResult};
use lyncpin_core::session::control::Assignment;
use lyncpin_core::session::input::Input;
use lyncpin_protocol::id::Timestamp;
use proptest::prelude::*;

use super::super::notation::service;
use super::super::rig::{phone_of, session_config};
use super::{Act, SERVICES, World, acts, actual_calls, body, pick};

const USER: &str = "alice";
/// A session may forget a result after this time.
const RESULT_KEPT_MS: u64 = 30_000;

/// What has become of each command, by its id.
#[derive(Default)]
pub struct Page(BTreeMap<u64, Given>);

struct Given {
    command: Command,
    at: Timestamp,
    was_sent: bool,
    /// A copy has no answer yet.
    is_open: bool,
    /// The first result that holds for all copies.
    result: Option<CommandResult>,
}

impl Page {
    pub fn check_sending(&mut self, id: CommandId, now: Timestamp) {
        let Given { command, was_sent, result, .. } = self.0.get_mut(&id.0).expect("it was given");
        assert!(!std::mem::replace(was_sent, true), "sent twice: {command:?}");
        assert!(now < command.deadline, "sent late: {command:?}");
        assert_eq!(command.user, phone_of(USER).sip);
        assert_eq!(*result, None, "sent after its result: {command:?}");
    }

    pub fn check_answer(&mut self, id: CommandId, result: CommandResult, now: Timestamp) {
        let given = self.0.get_mut(&id.0).expect("it was given");
        assert!(std::mem::take(&mut given.is_open), "an answer to no copy: {:?}", given.command);
        match result {
            CommandResult::Late | CommandResult::Busy => {
                let is_forgotten = now.ms_from(given.at) >= RESULT_KEPT_MS;
                assert!(!given.was_sent || is_forgotten, "sent, and {result:?}: {:?}", given.command);
            }
            result => {
                assert!(given.was_sent || matches!(result, CommandResult::Refused(_)), "not sent, and {result:?}");
                assert_eq!(*given.result.get_or_insert_with(|| result.clone()), result, "the result of a copy");
            }
        }
    }
}

impl World {
    fn at_page() -> Self {
        let now = Timestamp(1_000_000);
        let session = Session::watch(1, Assignment::SignedIn(phone_of(USER)), "cm1".to_owned(), now);
        Self::of(session_config(), session.expect("a sign-in needs a watch"), now)
    }

    pub(super) fn act_at_page(&mut self, (kind, a, b, c): Act) {
        let count = self.page.0.len() as u64;
        match kind {
            0..=3 => {
                let command = Command {
                    id: CommandId(count),
                    user: phone_of(if c % 16 == 0 { "bob" } else { USER }).sip,
                    service: service(&body(a % SERVICES, b, c)),
                    deadline: self.now.after_ms(pick(&[9_000, 9_000, 9_000, 3_000, 500, 0], b / 5)),
                    server: None,
                };
                let given = Given { command, at: self.now, was_sent: false, is_open: false, result: None };
                self.page.0.insert(count, given);
                self.send_copy(count);
            }
            4..=6 if count > 0 => self.send_copy(count - 1 - u64::from(a % 4) % count),
            7 => self.step(Input::ReadSettings),
            // The user signs out and in again. The new page repeats no command of the former one.
            8 if a % 4 == 0 => {
                self.step(Input::Assign(Box::new(Assignment::Watched(phone_of(USER)))));
                assert!(self.page.0.values().all(|given| !given.is_open), "a sign-out answers all commands");
                self.page.0.clear();
                self.step(Input::Assign(Box::new(Assignment::SignedIn(phone_of(USER)))));
            }
            _ => self.step(Input::Assign(Box::new(Assignment::Lent(phone_of("bob"), self.now.after_ms(60_000))))),
        }
    }

    fn send_copy(&mut self, id: u64) {
        let given = self.page.0.get_mut(&id).expect("it was given");
        given.is_open = true;
        let command = Box::new(given.command.clone());
        self.step(Input::Command(command));
    }

    /// After each step.
    pub(super) fn check_page(&self) {
        for Given { command, is_open, .. } in self.page.0.values() {
            assert!(!is_open || self.now <= command.deadline, "unanswered after its deadline: {command:?}");
        }
        if self.session.control.is_some() {
            let mut shown = Vec::from_iter(self.session.shown_calls().into_iter().map(|call| call.id));
            shown.sort();
            assert!(shown.iter().eq(self.session.calls.0.keys()), "the page shows {shown:?}");
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { max_shrink_iters: 600, ..ProptestConfig::with_cases(crate::size::size(40, 256) as u32) })]

    #[test]
    fn each_command_is_sent_at_most_once_and_in_time_and_its_copies_get_one_result(
        acts in acts(),
        bits in any::<u8>(),
        monitored in proptest::bool::weighted(0.9),
    ) {
        let mut world = World::at_page();
        if monitored {
            for act in [(16, 2, 0, 0), (9, 0, 5, 0), (9, 0, 37, 0)] {
                world.act(act);
            }
        }
        for act in acts.0 {
            world.act(act);
        }
        world.heal(&actual_calls(bits));
        world.wait(60_000);
        assert!(!world.is_over && world.page.0.values().all(|given| !given.is_open));
    }
}
