//! Tests the lab itself, without a gateway: its phones and its dial plan must work as the other tests expect.

use crate::support::asterisk::{lab_command, numbers, shared};
use crate::support::asterisk_lab::Lab;
use crate::support::wait::{Lazy, until};

/// Waits until a phone has calls in these states, oldest first.
async fn has(lab: &Lab, phone: &str, states: &[&str]) {
    let now = || lab.calls_of(phone).unwrap().into_iter().map(|call| call.state).collect::<Vec<_>>();
    until(Lazy(|| format!("{phone} has {:?}, not {states:?}", now())), || now() == states).await;
}

fn on_phones(mode: &str, test: impl AsyncFnOnce(&Lab, [String; 2])) {
    let lab = shared();
    let phones = numbers(2);
    lab_command(lab, &format!("phones {} 2 {mode}", phones.start));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(test(lab, [phones.start.to_string(), (phones.start + 1).to_string()]));
}

#[test]
#[ignore = "needs Asterisk and root"]
fn phones_call_hold_and_hang_up() {
    on_phones("", async |lab, [ann, bob]| {
        lab_command(lab, &format!("{ann} dial {bob}"));
        has(lab, &bob, &["ringing"]).await;
        lab_command(lab, &format!("{bob} answer"));
        has(lab, &ann, &["up"]).await;
        lab_command(lab, &format!("{bob} hold"));
        has(lab, &bob, &["held"]).await;
        // Asterisk must show the same.
        let held = || {
            let channels = lab_command(lab, "channels");
            let own = channels.as_array().unwrap().iter().find(|one| one["channel"].as_str().unwrap().contains(&bob));
            own.is_some_and(|one| one["state"] == "Held")
        };
        until(Lazy(|| format!("Asterisk reports the hold: {}", lab_command(lab, "channels"))), held).await;
        lab_command(lab, &format!("{ann} hangup"));
        has(lab, &bob, &[]).await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_outside_answers_refuses_and_counts() {
    on_phones("", async |lab, [ann, bob]| {
        let [answers, is_busy] = [0, 1].map(|end| format!("0{ann}{end}"));
        lab_command(lab, &format!("{ann} dial {is_busy}"));
        has(lab, &ann, &[]).await;
        lab_command(lab, &format!("{ann} dial {answers}"));
        has(lab, &ann, &["up"]).await;
        assert_eq!(
            (lab_command(lab, "dialled")[&answers].clone(), lab_command(lab, "dialled")[&is_busy].clone()),
            (1.into(), 1.into())
        );
        lab_command(lab, &format!("{ann} hangup"));
        lab_command(lab, &format!("outside dial {bob} 0301234"));
        has(lab, &bob, &["ringing"]).await;
        assert_eq!(lab.calls_of(&bob).unwrap()[0].party, "0301234");
        lab_command(lab, &format!("{bob} hangup"));
        has(lab, &bob, &[]).await;
    });
}
