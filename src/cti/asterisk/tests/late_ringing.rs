//! A phone of a group reports its ringing after a colleague has answered, and before Asterisk cancels its call.

use std::collections::BTreeMap;

use lyncpin_core::call_records::call_journal::CallResult;

use super::*;

const CALLER: &str = "5101.1";

/// `id` begins with the channel's phone. That of a Local channel ends in `;1` or `;2`.
fn send(site: &mut Site, event: &str, id: &str, state: u8, more: &str) {
    let phone = &id[..4];
    let channel = match id.split_once(';') {
        Some((_, half)) => format!("Local/{phone}@from-queue-1;{half}"),
        None => format!("PJSIP/{phone}-{id}"),
    };
    let exten = if id == CALLER { "600" } else { "s" };
    site.receive(&format!(
        "Event: {event}\nChannel: {channel}\nChannelState: {state}\nCallerIDNum: {phone}\n\
         Exten: {exten}\nUniqueid: {id}\nLinkedid: {CALLER}\n{more}\n"
    ));
}

fn wait(site: &mut Site, ms: u64) {
    site.wait_until(site.now.after_ms(ms));
}

fn dial(site: &mut Site, caller: &str, id: &str) {
    send(site, "Newchannel", id, 0, "");
    send(site, "DialBegin", caller, 4, &format!("DestUniqueid: {id}\nDialString: {}\n", &id[..4]));
}

fn ring(site: &mut Site, id: &str, ms: u64) {
    send(site, "Newstate", id, 5, "");
    wait(site, ms);
}

fn cancel(site: &mut Site, caller: &str, id: &str) {
    send(site, "DialEnd", caller, 4, &format!("DestUniqueid: {id}\nDialStatus: CANCEL\n"));
    send(site, "Hangup", id, 5, "Cause: 0\n");
}

/// A queue has rung 5103 in its first round, if `has_rung_before`.
fn call_to_a_queue(has_rung_before: bool) -> Site {
    let mut site = Site::new(NOW);
    site.driver.follow_all_calls();
    site.receive("Event: StatusComplete\nActionID: status\n\n");
    send(&mut site, "Newchannel", CALLER, 4, "");
    if has_rung_before {
        dial(&mut site, CALLER, "5103.1");
        ring(&mut site, "5103.1", 5_000);
        cancel(&mut site, CALLER, "5103.1");
        wait(&mut site, 1_000);
    }
    site
}

fn colleague_answers(site: &mut Site) {
    dial(site, CALLER, "5102.2");
    ring(site, "5102.2", 50);
    send(site, "Newstate", "5102.2", 6, "");
    send(site, "DialEnd", CALLER, 4, "DestUniqueid: 5102.2\nDialStatus: ANSWER\n");
    wait(site, 50);
}

/// Ends the call. Returns the result of each of its parts at 5103.
fn results(mut site: Site) -> Vec<Option<CallResult>> {
    wait(&mut site, 1_000);
    for id in ["5102.2", CALLER] {
        send(&mut site, "Hangup", id, 6, "Cause: 16\n");
    }
    wait(&mut site, 1_000);
    let mut results = BTreeMap::new();
    for news in site.driver.take_call_news() {
        let CallNews::Changed(change) = news else { continue };
        for part in change.parts.into_iter().filter(|part| part.device == "5103") {
            results.insert(part.id, part.end.map(|end| end.result));
        }
    }
    results.into_values().collect()
}

fn result_of_first_round(has_rung: bool) -> Vec<Option<CallResult>> {
    if has_rung { vec![Some(CallResult::AnsweredElsewhere)] } else { Vec::new() }
}

#[test]
fn it_is_no_call_of_its_own() {
    for has_rung_before in [true, false] {
        for rings_ms in [0, 100] {
            let mut site = call_to_a_queue(has_rung_before);
            dial(&mut site, CALLER, "5103.2");
            colleague_answers(&mut site);
            ring(&mut site, "5103.2", rings_ms);
            cancel(&mut site, CALLER, "5103.2");
            assert_eq!(results(site), result_of_first_round(has_rung_before), "it rings for {rings_ms} ms");
        }
    }
}

#[test]
fn a_local_channel_may_even_dial_it_after_the_answer() {
    for has_rung_before in [true, false] {
        let mut site = call_to_a_queue(has_rung_before);
        send(&mut site, "Newchannel", "5103;2", 4, "");
        dial(&mut site, CALLER, "5103;1");
        colleague_answers(&mut site);
        dial(&mut site, "5103;2", "5103.2");
        cancel(&mut site, CALLER, "5103;1");
        ring(&mut site, "5103.2", 0);
        cancel(&mut site, "5103;2", "5103.2");
        send(&mut site, "Hangup", "5103;2", 4, "Cause: 0\n");
        assert_eq!(results(site), result_of_first_round(has_rung_before));
    }
}

#[test]
fn a_phone_that_is_called_after_the_answer_misses_the_call() {
    let mut site = call_to_a_queue(false);
    colleague_answers(&mut site);
    dial(&mut site, CALLER, "5103.2");
    ring(&mut site, "5103.2", 5_000);
    cancel(&mut site, CALLER, "5103.2");
    assert_eq!(results(site), [Some(CallResult::Missed)]);
}
