//! Steps that share one commit.
//!
//! No effect of these steps is carried out before the record of the last one is committed. So a failure before that
//! commit is the same as a failure before their inputs arrived, and the record is one that every version can resume.

use super::{Context, Session};
use crate::id::Timestamp;
use crate::machine::effect::Effect;
use crate::machine::input::Input;

/// Most steps of one commit.
const STEPS_MAX: usize = 32;
/// The client's answer to an event waits this long for the session's next change. If the node fails meanwhile, the
/// event is sent again as a retransmission.
const ACKNOWLEDGEMENT_DELAY_MS: u64 = 100;
/// An input that just misses a commit waits for all of it. So a slow commit starts later, by this part of its duration.
const LINGER_DIVISOR: u64 = 16;
const LINGER_MAX_MS: u64 = 5;

/// The steps of a session since its last commit.
#[derive(Debug, Default)]
pub struct Batch {
    pub effects: Vec<Effect>,
    steps: usize,
    due: Option<Timestamp>,
    is_closed: bool,
}

impl Batch {
    /// Whether this input may follow steps whose effects still wait. The others assume that those were carried out.
    pub fn accepts(input: &Input) -> bool {
        matches!(
            input,
            Input::Request { .. } | Input::Response { .. } | Input::Completed { .. } | Input::PbxEvent { .. }
        )
    }

    /// Adds a step. `commit_ms`: the duration of the session's last commit.
    pub fn step(&mut self, session: &mut Session, cx: Context<'_>, input: Input, commit_ms: u64) {
        let has_earlier = self.steps > 0;

        // A request is the last step: if the commit fails, only one must be routed again. Events without answers stay in
        // order by their flow, which is chosen after each step.
        let is_last = !Self::accepts(&input) || matches!(input, Input::Request { .. }) || !session.outbox.is_answering;
        let is_acknowledgement = is_acknowledgement(&input);
        let effects = session.step(cx, input);

        // A step without a record closes its batch, so the earlier ones need theirs.
        session.is_to_be_recorded |= has_earlier;
        self.steps += 1;
        self.is_closed =
            is_last || !session.is_to_be_recorded || self.steps >= STEPS_MAX || effects.iter().any(closes_batch);

        let delay_ms = if is_acknowledgement && effects.is_empty() {
            ACKNOWLEDGEMENT_DELAY_MS
        } else {
            (commit_ms / LINGER_DIVISOR).min(LINGER_MAX_MS)
        };
        let due = cx.now.after_ms(delay_ms);
        self.due = Some(due.min(self.due.unwrap_or(due)));
        self.effects.extend(effects);
    }

    /// Whether it must be committed now, before any further step.
    pub fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// When to commit if no further input waits. `None`: it has no step.
    pub fn due(&self) -> Option<Timestamp> {
        self.due
    }
}

fn closes_batch(effect: &Effect) -> bool {
    matches!(effect, Effect::Invoke { .. } | Effect::Recovered | Effect::End(_))
}

/// Whether the input is the client's 2xx to an INFO.
fn is_acknowledgement(input: &Input) -> bool {
    let Input::Response { message } = input else { return false };
    matches!(message.status(), Some(200..=299)) && message.headers.cseq().is_ok_and(|cseq| cseq.method == "INFO")
}
