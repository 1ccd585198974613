//! I7: a command repeated over another connection gets the same final response. A question gets one that is true then.

use std::collections::{BTreeMap, BTreeSet};

use super::{Breach, Checked, queries};
use crate::history::{EntryKind, History};

#[derive(Default)]
struct Request {
    flows: BTreeSet<u64>,
    is_query: bool,
    answers: Vec<(u64, u16, u64)>,
}

/// One copy may be refused because of overload or a lost quorum, and the other not: nothing was
/// done for the refused one.
const MEANWHILE: [u16; 3] = [500, LATER, 504];
/// Stands for every response that asks to try again later, whatever its status.
const LATER: u16 = 503;
/// CSeq already used. As the response to a copy it means that the first was received, but its
/// response is no longer known.
const OUT_OF_ORDER: u16 = 500;
/// Unknown dialog. If every copy of a BYE gets this, the first was received and ended the session.
const DENIED: u16 = 481;

pub fn check(history: &History) -> Checked {
    let mut requests: BTreeMap<(&str, u32, &str), Request> = BTreeMap::new();
    for entry in &history.entries {
        let EntryKind::Message(message) = &entry.kind else { continue };
        if message.method == "ACK" {
            continue;
        }
        let request = || (message.call_id.as_str(), message.cseq, message.method.as_str());
        match message.status {
            None if message.is_from_client => {
                let request = requests.entry(request()).or_default();
                request.flows.insert(message.flow);
                request.is_query |= message.is_query;
            }
            Some(status) if status >= 200 && !message.is_from_client => {
                let status = if message.is_for_now { LATER } else { status };
                requests.entry(request()).or_default().answers.push((entry.at_us, status, message.digest));
            }
            _ => {}
        }
    }
    let repeated = requests.iter().filter(|(_, request)| request.flows.len() > 1);
    let (mut observed, mut breaches) = queries::check(history);
    for ((call_id, cseq, method), request) in repeated {
        observed += 1;
        let final_ones = request.answers.iter().filter(|(_, status, _)| !MEANWHILE.contains(status));
        let answers: Vec<_> = final_ones.collect();
        if let Some((at_us, ..)) = request.answers.last().filter(|(_, status, _)| *status == OUT_OF_ORDER)
            && answers.is_empty()
        {
            let description =
                format!("{method} {cseq} of dialog {call_id} was received before, and its answer is forgotten");
            breaches.push(Breach::at(*at_us, description));
        }
        if *method == "BYE"
            && let Some((at_us, ..)) =
                answers.first().filter(|_| answers.iter().all(|(_, status, _)| *status == DENIED))
        {
            let description = format!("the repeated BYE of dialog {call_id} was answered {DENIED}: it was forgotten");
            breaches.push(Breach::at(*at_us, description));
        }
        if !request.is_query
            && let Some(pair) = answers.windows(2).find(|pair| (pair[0].1, pair[0].2) != (pair[1].1, pair[1].2))
        {
            breaches.push(Breach::at(
                pair[1].0,
                format!(
                    "{method} {cseq} of dialog {call_id} was answered {} and then {}, or with another body",
                    pair[0].1, pair[1].1
                ),
            ));
        }
    }
    (observed, breaches)
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};

    #[test]
    fn the_same_answer_over_both_connections_is_good() {
        let good = Golden::default().info_out("a", 3, 1).answer("a", 3, (200, 7)).info_out("a", 3, 2);
        holds(check, &good.answer("a", 3, (200, 7)));
        holds(
            check,
            &Golden::default().info_out("a", 3, 1).answer("a", 3, (503, 0)).info_out("a", 3, 2).answer(
                "a",
                3,
                (200, 7),
            ),
        );
    }

    #[test]
    fn another_status_or_body_the_second_time_is_seen() {
        let begun = || Golden::default().info_out("a", 3, 1).answer("a", 3, (200, 7)).info_out("a", 3, 2);
        broken(check, &begun().answer("a", 3, (200, 8)), "another body");
        broken(check, &begun().answer("a", 3, (481, 7)), "answered 200 and then 481");
    }

    #[test]
    fn a_question_may_get_another_answer_the_second_time_but_must_get_one() {
        let repeated = || Golden::default().query_out("a", 3, 1).query_out("a", 3, 2);
        holds(check, &repeated().answer("a", 3, (200, 7)).answer("a", 3, (200, 8)));
        broken(check, &repeated().answer("a", 3, (500, 0)), "its answer is forgotten");
    }

    #[test]
    fn a_sign_out_that_is_denied_when_it_is_repeated_is_seen() {
        let repeated = || Golden::default().bye_out("a", 3, 1).bye_out("a", 3, 2);
        broken(check, &repeated().bye_answer("a", 3, 481), "it was forgotten");
        holds(check, &repeated().bye_answer("a", 3, 503).bye_answer("a", 3, 200));
    }

    #[test]
    fn an_answer_that_the_other_node_cannot_repeat_is_seen() {
        let repeated = || Golden::default().info_out("a", 3, 1).info_out("a", 3, 2);
        broken(check, &repeated().answer("a", 3, (500, 0)), "its answer is forgotten");
        // The response to the first copy was still on its way.
        holds(check, &repeated().answer("a", 3, (500, 0)).answer("a", 3, (200, 7)));
    }
}
