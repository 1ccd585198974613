//! The gateway learns nothing by running the site's dial plan, and refuses no number that has an extension.

use lyncpin_lab::client::Phase::{Alerting, Talking};

use super::generated::{CHECKS_THE_CALLER, NOTES_ITS_RUN, Plan, READS_ITS_CHANNEL, assert_unharmed, route};
use super::rig::{Wanted, done, refused, with, with_all, with_on};
use super::site::{Phone, until_stored};
use crate::support::asterisk::lab_command;

/// Forwards, redirects, transfers and dials to an outside number behind the prefix 91.
fn reaches_the_route(extensions: String) {
    let lab = Plan { extensions, ..Plan::default() }.start();
    with_on(&lab, Wanted::default(), async |site, [ann]| {
        let target = Phone::outside(site.lab, "01715550");
        let number = format!("tel:91{}", target.number);
        done(ann.forward(Some(&number)).await);
        done(ann.forward(None).await);
        assert_unharmed(site.lab);

        ann.customer().dial(&ann.phone);
        done(ann.deflect(&ann.shows_one(Alerting).await, &number).await);
        target.has(&["up"]).await;
        target.act("hangup");
        ann.customer().has(&[]).await;
        ann.shows(&[]).await;

        let (_, call) = ann.takes_call("").await;
        done(ann.blind_transfer(&call, &number).await);
        target.has(&["up"]).await;
        target.act("hangup");
        ann.shows(&[]).await;

        done(ann.make_call(&number).await);
        done(ann.hang_up(&ann.shows_one(Talking).await).await);
        assert_unharmed(site.lab);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_route_that_reads_its_channel_does_not_crash_asterisk() {
    reaches_the_route(route("91", &["NoOp(Outside call to ${EXTEN})", READS_ITS_CHANNEL]));
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_switch_that_reads_its_channel_does_not_crash_asterisk() {
    let switch = "eswitch => Loopback/@${IF($[\"${CHANNEL(channeltype)}\" = \"DAHDI\"]?people:routes)}\n[routes]\n";
    reaches_the_route(switch.to_owned() + &route("91", &[]));
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_route_with_a_label_named_denied_is_not_refused() {
    reaches_the_route(route("91", &[CHECKS_THE_CALLER]));
}

#[test]
#[ignore = "needs Asterisk and root"]
fn no_function_of_a_route_runs_without_a_call() {
    reaches_the_route(route("91", &[NOTES_ITS_RUN]));
}

#[test]
#[ignore = "needs Asterisk and root"]
fn no_text_of_a_user_or_a_caller_reaches_asterisk_as_a_function() {
    let wanted = Wanted { mode: "plain", cti: "side_effects = [\"answer\"]", ..Wanted::default() };
    with_all(wanted, async |site, [ann]| {
        let text = "030${RAND(1)},GLOBAL(RAN_ON_0)=1";
        ann.customer().act(&format!("dial {} 030%24%7BRAND(1)%7D,GLOBAL(RAN_ON_0)=1", ann.phone));
        let call = ann.shows_one(Alerting).await;
        let number = format!("tel:{text}");
        refused(ann.deflect(&call, &number).await);
        done(ann.answer(&call).await);
        refused(ann.blind_transfer(&call, &number).await);
        refused(ann.consult(&call, &number).await);
        refused(ann.forward(Some(&number)).await);
        done(ann.hang_up(&call).await);
        assert_unharmed(site.lab);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn digits_reach_a_prompt_that_runs_before_the_call_is_connected() {
    let extensions = "exten => _91XXXX,1,Dial(PJSIP/${EXTEN:2},60,U(confirm))\n[confirm]\n\
                      exten => s,1,Set(DB(CONFIRM/key)=asked)\n same => n,Read(KEY,,1,,1,60)\n \
                      same => n,Set(DB(CONFIRM/key)=${KEY})\n same => n,Return()\n";
    let lab = Plan { extensions: extensions.to_owned(), ..Plan::default() }.start();
    with_on(&lab, Wanted::default(), async |site, [ann, bob]| {
        bob.at_phone(&format!("dial 91{}", ann.phone));
        let call = ann.shows_one(Alerting).await;
        done(ann.answer(&call).await);
        until_stored(site.lab, "CONFIRM key", "asked").await;
        done(ann.send_digits(&call, "1").await);
        until_stored(site.lab, "CONFIRM key", "1").await;
        bob.phone_has(&["up"]).await;
        assert_eq!(bob.phone_calls()[0].digits, "");
        done(ann.hang_up(&call).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_consultation_that_is_refused_leaves_no_caller_on_hold() {
    for mode in ["audio", "audio plain"] {
        with(mode, async |site, [ann, bob]| {
            let (customer, call) = ann.takes_call("").await;
            assert_eq!(refused(ann.consult(&call, "tel:*4999").await), "invalidCalledDeviceID");
            assert!(!ann.events_of(&call).contains(&"HeldEvent"));

            // Asterisk cannot call the phone a second time. That shows only after the hold.
            ann.desk().unregister().await;
            let reply = ann.consult(&call, &bob.line()).await.unwrap();
            if reply.is_done() {
                done(ann.reconnect(&reply.call().unwrap().call, &call).await);
            }
            ann.shows_one(Talking).await;
            customer.hears("voice").await;
            lab_command(site.lab, &format!("{} register", ann.phone));
            customer.act("hangup");
        });
    }
}
