//! A code that is dialled during a call, as by a button of the front desk, does not leave the caller on hold.

use lyncpin_lab::client::Phase::{Alerting, Held, Talking};

use super::generated::Plan;
use super::rig::{Wanted, done, with, with_on};
use crate::support::asterisk::PATIENCE;

#[test]
#[ignore = "needs Asterisk and root"]
fn the_caller_is_resumed_after_a_pause_at_every_kind_of_phone() {
    // 63 is a queue that calls the phone directly.
    for (mode, prefix) in [("audio", ""), ("audio", "63"), ("audio plain", "62"), ("audio single", "")] {
        with(mode, async |_, [ann]| {
            let (customer, call) = ann.takes_call(prefix).await;
            done(ann.consult(&call, "tel:*46600").await);
            assert_eq!(ann.talks_to_numbers(&[&customer.number]).await, call, "{mode}");
            ann.phone_has(&["up"]).await;
            customer.hears("voice").await;
            customer.act("hangup");
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_caller_is_resumed_after_each_code_unless_the_user_has_asked_for_the_hold() {
    let extensions =
        "exten => _4600X,1,Answer()\n same => n,Hangup()\nexten => 4970,1,Answer()\n same => n,Wait(600)\n";
    let lab = Plan { extensions: extensions.to_owned(), ..Plan::default() }.start();
    let cti = "queue_log_in_code = \"4600\"\nown_mailbox_number = \"4970\"";
    with_on(&lab, Wanted { mode: "polite", cti, ..Wanted::default() }, async |_, [ann, bob]| {
        let (customer, call) = ann.takes_call("").await;
        // A pickup that is too late, and a code of digits.
        for code in [format!("tel:**{}", bob.phone), "tel:46001".to_owned()] {
            done(ann.consult(&call, &code).await);
            assert_eq!(ann.talks_to_numbers(&[&customer.number]).await, call);
        }
        // Here the phone itself holds the caller.
        let mailbox = done(ann.make_call("tel:4970").await);
        ann.shows(&[Held, Talking]).await;
        done(ann.hang_up(&mailbox).await);
        ann.talks_to_numbers(&[&customer.number]).await;

        let mailbox = done(ann.consult(&call, "tel:4970").await);
        ann.shows(&[Held, Talking]).await;
        done(ann.reconnect(&mailbox, &call).await);
        ann.talks_to_numbers(&[&customer.number]).await;

        done(ann.hold(&call).await);
        let code = done(ann.consult(&call, "tel:46001").await);
        ann.until(PATIENCE, |view| view.has_ended(&code).then_some(())).await.expect("the code's call ends");
        // Longer than the delay after which a call is resumed.
        tokio::time::sleep(std::time::Duration::from_millis(600)).await;
        ann.phone_has(&["held"]).await;
        customer.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn another_gateway_resumes_the_caller_after_a_pickup() {
    with("", async |site, [ann, bob]| {
        let (customer, call) = ann.takes_call("").await;
        bob.customer().dial(&bob.phone);
        bob.shows_one(Alerting).await;
        done(ann.consult(&call, &format!("tel:**{}", bob.phone)).await);
        bob.customer().has(&["up"]).await;
        ann.sign_out().await.unwrap();
        let (_gateway, again) = site.second_gateway(ann).await;
        again.shows(&[Held, Talking]).await;
        bob.customer().act("hangup");
        assert_eq!(again.talks_to_numbers(&[&customer.number]).await, call);
        ann.sign_in().await.unwrap();
        customer.act("hangup");
    });
}
