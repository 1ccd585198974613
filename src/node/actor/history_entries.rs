//! The actors' entries in the history, in plain words.

use lyncpin_core::dialog::profile::Profile;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::session::Session;
use lyncpin_core::session::effect::EndReason;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::text::counted;

use super::node::takeovers::Takeover;
use crate::actor::node::Node;
use crate::actor::node::refusals::line_of;
use crate::history::{Entry, Figure, Kind};

/// Limit for a text that a client has sent.
const TEXT_CHARS_MAX: usize = 64;

impl Node {
    pub(crate) fn record_refusal(&self, user: &str, reason: &str, invite: &Message) {
        self.record_refusal_as("the sign-in was refused", user, reason, &line_of(invite));
    }

    pub(crate) fn record_refusal_as(&self, text: &str, user: &str, reason: &str, line: &str) {
        let cut = |text: &str| text.chars().take(TEXT_CHARS_MAX).collect();
        let name = (self.name_of)(line);
        self.history.count(Figure::Refusal, 1);
        self.history.record(Entry {
            user: cut(user),
            number: cut(line),
            name,
            reason: reason.to_owned(),
            ..Entry::problem(Kind::Refusal, text)
        });
    }

    pub(crate) fn record_sign_in(&self, session: &Session, profile: Profile) {
        let text = format!("signed in with {}, link {}", profile.product(), session.link);
        self.history.record(of_phone(&session.appearance, Entry::new(Kind::Session, text)));
    }

    pub(crate) fn record_refused_phone(&self, session: &Session, cause: &str) {
        let entry = Entry::problem(Kind::Session, format!("the phone {cause}"));
        self.history.record(of_phone(&session.appearance, Entry { reason: Entry::PHONE_REFUSED.to_owned(), ..entry }));
    }

    pub(crate) fn record_session_end(&self, phone: &Appearance, began: Timestamp, reason: EndReason) {
        let text = format!("{}, {}", reason.description(), after(began, self.clock.now()));
        let is_problem = matches!(reason, EndReason::NeverConfirmed | EndReason::RouteLost);
        let entry = Entry { is_problem, reason: reason.name().to_owned(), ..Entry::new(Kind::Session, text) };
        self.history.record(of_phone(phone, Entry { began_ms: Some(began.0), ..entry }));
    }

    /// Records a takeover, and keeps it as the last one.
    pub(crate) fn record_takeover(&self, takeover: Takeover) {
        let Takeover { is_planned, from, to, moved, stayed, gap, .. } = &takeover;
        let (from, gap_ms) = (from.as_deref().unwrap_or("a node"), gap.as_millis());
        let moved = counted(moved, "session");
        let mut text = match is_planned {
            true => format!("{from} gave {moved} to {to}; the longest pause was {gap_ms} ms"),
            false => format!("{from} was lost; {to} took over {moved} within {gap_ms} ms"),
        };
        if *stayed > 0 {
            text += &format!("; {} did not move", counted(stayed, "session"));
        }
        let is_problem = !is_planned || *stayed > 0;
        self.history.count(if *is_planned { Figure::Switchover } else { Figure::Takeover }, 1);
        self.history.record(Entry { is_problem, ..Entry::new(Kind::Takeover, text) });
        self.last_takeover.was(takeover);
    }

    /// `reason`: the reason why it is down, if it is known.
    pub(crate) fn record_link(&self, link: &str, is_up: bool, reason: Option<String>) {
        let reason = reason.map(|reason| format!(": {reason}")).unwrap_or_default();
        let text = if is_up { format!("{link} is up") } else { format!("{link} is down{reason}") };
        self.history.record(Entry { is_problem: !is_up, ..Entry::new(Kind::Link, text) });
    }

    pub(crate) fn record_quorum(&self, is_found: bool) {
        self.history.record(match is_found {
            true => Entry::new(Kind::Node, "the quorum is back"),
            false => Entry::problem(Kind::Node, "no quorum: this node serves no users"),
        });
    }
}

fn of_phone(phone: &Appearance, entry: Entry) -> Entry {
    Entry { user: phone.sip.clone(), device: phone.device.clone(), ..entry }
}

/// "after 3 min 12 s"
fn after(started_at: Timestamp, now: Timestamp) -> String {
    format!("after {}", length(now.ms_from(started_at)))
}

/// "3 min 12 s", "2 h 5 min".
pub(crate) fn length(ms: u64) -> String {
    let seconds = ms / 1000;
    match seconds {
        0..60 => format!("{seconds} s"),
        60..3600 => format!("{} min {} s", seconds / 60, seconds % 60),
        _ => format!("{} h {} min", seconds / 3600, seconds / 60 % 60),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_length_has_the_two_units_that_matter() {
        assert_eq!([900, 61_000, 3_599_999, 7_500_000].map(length), ["0 s", "1 min 1 s", "59 min 59 s", "2 h 5 min"]);
    }
}
