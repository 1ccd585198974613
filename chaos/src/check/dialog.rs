//! I6: a dialog keeps its tags. CSeq rises in each direction, and each number has one use. The other rules of a
//! real client must hold, too.

use std::collections::BTreeMap;

use super::{Breach, Checked};
use crate::history::{EntryKind, History};

/// Client rules that are not checked here: a takeover explains the violation, or another invariant covers it.
const ELSEWHERE: [&str; 10] = [
    "CSeqGap",
    "CSeqRepeated",
    "UnaskedResponse",
    "AnswerRepeated",
    "EventBeforeOutcome",
    "AnswersDiffer",
    "DialogDenied",
    "RemoteTagChanged",
    "ByeReceived",
    "WrongXref",
];

#[derive(Default)]
struct Dialog<'a> {
    /// The tags of the client and of the gateway, once known.
    tags: Option<(&'a str, &'a str)>,
    /// The gateway's last CSeq on each connection, because requests on different connections may overtake each other.
    /// Then the content sent with each number.
    last: BTreeMap<u64, u32>,
    sent: BTreeMap<u32, (&'a str, u64)>,
}

pub fn check(history: &History) -> Checked {
    let mut dialogs: BTreeMap<&str, Dialog> = BTreeMap::new();
    let (mut observed, mut breaches) = (0, Vec::new());
    for entry in &history.entries {
        let EntryKind::Message(message) = &entry.kind else { continue };
        observed += 1;
        let mut breach = |description: String| {
            breaches.push(Breach::at(entry.at_us, format!("dialog {}: {description}", message.call_id)))
        };
        let dialog = dialogs.entry(&message.call_id).or_default();
        // From is the sender of the request: the gateway in its requests and in the client's
        // responses, otherwise the client.
        let is_of_client = message.is_from_client == message.status.is_none();
        let (client, gateway) = match is_of_client {
            true => (message.from_tag.as_str(), message.to_tag.as_str()),
            false => (message.to_tag.as_str(), message.from_tag.as_str()),
        };
        let is_refusal = message.status.is_some_and(|status| status >= 300);
        match dialog.tags {
            None if !client.is_empty() && !gateway.is_empty() && !is_refusal => dialog.tags = Some((client, gateway)),
            Some(tags) if tags != (client, gateway) && !gateway.is_empty() && !is_refusal => {
                breach(format!("tags {tags:?} became {:?}", (client, gateway)));
            }
            _ => {}
        }
        if message.is_from_client || message.status.is_some() || message.method == "ACK" {
            continue;
        }
        let content = (message.method.as_str(), message.digest);
        match dialog.sent.get(&message.cseq) {
            Some(known) if *known != content => breach(format!("CSeq {} was used for two things", message.cseq)),
            Some(_) => {}
            None => {
                let last = dialog.last.entry(message.flow).or_default();
                if message.cseq < *last {
                    breach(format!("CSeq {} after {last}", message.cseq));
                }
                *last = message.cseq.max(*last);
                dialog.sent.insert(message.cseq, content);
            }
        }
    }
    for entry in &history.entries {
        let EntryKind::Broke { user, rule, detail } = &entry.kind else { continue };
        // The client refuses a request that arrives late on another connection. Its content is checked above.
        let is_passed = rule == "CSeqBackwards";
        if !is_passed && !rule.starts_with("Call: ") && !ELSEWHERE.contains(&rule.as_str()) {
            breaches.push(Breach::at(entry.at_us, format!("user {user}: {detail}")));
        }
    }
    (observed, breaches)
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};

    #[test]
    fn numbers_that_rise_skip_and_repeat_the_same_are_good() {
        let good = Golden::default().invite("a", "c", "g").info_in("a", 1, ("g", "c"), 7);
        holds(check, &good.info_in("a", 1, ("g", "c"), 7).kill(1).info_in("a", 9, ("g", "c"), 8));
    }

    #[test]
    fn another_tag_a_lower_number_and_a_number_used_twice_are_seen() {
        let begun = || Golden::default().invite("a", "c", "g").info_in("a", 5, ("g", "c"), 7);
        broken(check, &begun().info_in("a", 6, ("other", "c"), 8), "became");
        broken(check, &begun().info_in("a", 4, ("g", "c"), 8), "CSeq 4 after 5");
        broken(check, &begun().info_in("a", 5, ("g", "c"), 8), "two things");
    }
}
