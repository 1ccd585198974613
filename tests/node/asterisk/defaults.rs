//! A link with nothing but an address and a password, and what its clients are offered.

use lyncpin_lab::client::Phase::{Alerting, Held, Talking};
use lyncpin_protocol::csta::{Outcome, Service};

use super::rig::{Person, Site, Wanted, done, refused, with_all};
use super::site::until_stored;
use crate::support::asterisk::{PATIENCE, lab_command};
use crate::support::wait::until;

fn defaults(mode: &str) -> Wanted<'_> {
    Wanted { mode, is_freepbx: false, ..Wanted::default() }
}

fn put(site: &Site<'_>, entry: &str) {
    lab_command(site.lab, &format!("cli database put {entry}"));
}

/// As FreePBX stores that a user is logged in at a device.
fn log_in(site: &Site<'_>, user: &str, device: &str) {
    put(site, &format!("DEVICE {device}/user {user}"));
    put(site, &format!("AMPUSER {user}/device {device}"));
}

async fn is_offered(person: &Person<'_>, service: &str) -> bool {
    let reply = person.invoke(Service::GetCstaFeatures { line: Some(person.line()) }).await.unwrap();
    let Outcome::GetCstaFeatures { features } = reply.outcome else { panic!("{:?}", reply.outcome) };
    features.offers(service)
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_plain_phone_that_holds_calls_itself_answers_alternates_and_goes_back() {
    with_all(defaults("plain polite audio"), async |_, [ann, bob]| {
        let customer = ann.customer();
        customer.act("mode audio");
        customer.dial(&ann.phone);
        let first = ann.shows_one(Alerting).await;
        done(ann.answer(&first).await);
        ann.talks_to_numbers(&[&customer.number]).await;
        let second = done(ann.consult(&first, &bob.line()).await);
        done(bob.answer(&bob.shows_one(Alerting).await).await);
        ann.shows(&[Held, Talking]).await;
        for [held, active] in [[&first, &second], [&second, &first]] {
            done(ann.alternate(held, active).await);
            assert_eq!(ann.shows(&[Talking, Held]).await, [held.clone(), active.clone()]);
        }
        done(ann.reconnect(&second, &first).await);
        assert_eq!(ann.talks_to_numbers(&[&customer.number]).await, first);
        customer.hears("voice").await;
        customer.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn forwarding_and_do_not_disturb_are_offered_for_the_phones_of_freepbx() {
    with_all(defaults(""), async |site, [ann, bob]| {
        log_in(site, &ann.phone, &ann.phone);
        for service in ["setForwarding", "setDoNotDisturb"] {
            assert_eq!((is_offered(ann, service).await, is_offered(bob, service).await), (true, false), "{service}");
        }
        done(ann.set_do_not_disturb(true).await);
        until_stored(site.lab, &format!("DND {}", ann.phone), "YES").await;
        done(ann.forward(Some(&bob.line())).await);
        until_stored(site.lab, &format!("CF {}", ann.phone), &bob.phone).await;
        assert_eq!(refused(bob.set_do_not_disturb(true).await), "serviceNotSupported");
    });
    with_all(Wanted { cti: "astdb = \"none\"", ..defaults("") }, async |site, [ann]| {
        log_in(site, &ann.phone, &ann.phone);
        assert!(!is_offered(ann, "setForwarding").await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn remote_control_is_learned_from_an_answer_and_a_new_node_has_it() {
    with_all(Wanted { cti: "side_effects = []", ..defaults("unlisted") }, async |site, [ann]| {
        assert!(!is_offered(ann, "answerCall").await);
        let (customer, _) = ann.takes_call("").await;
        let stored = || lab_command(site.lab, "cli database show lyncpin").to_string();
        until("it is stored", || stored().contains(&format!("/{}/", ann.phone))).await;
        customer.act("hangup");
        site.is_quiet().await;

        let (_gateway, again) = site.second_gateway(ann).await;
        assert!(is_offered(&again, "answerCall").await);
        customer.dial(&ann.phone);
        done(again.answer(&again.shows_one(Alerting).await).await);
        done(again.hang_up(&again.shows_one(Talking).await).await);
        assert_eq!(ann.desk().count("rings"), 2, "no second call has picked it up");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_that_rings_at_two_devices_of_one_user_is_redirected() {
    with_all(defaults(""), async |site, [ann, app, bob]| {
        log_in(site, &ann.phone, &ann.phone);
        put(site, &format!("DEVICE {}/user {}", app.phone, ann.phone));
        let customer = ann.customer();
        customer.dial(&format!("*1{}", ann.phone));
        app.phone_has(&["ringing"]).await;
        done(ann.deflect(&ann.shows_one(Alerting).await, &bob.line()).await);
        bob.shows_one(Alerting).await;
        customer.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn while_another_user_is_logged_in_at_the_phone_its_owners_client_is_out_of_service() {
    with_all(Wanted::default(), async |site, [ann, guest]| {
        log_in(site, &ann.phone, &guest.phone);
        log_in(site, &guest.phone, &ann.phone);
        let customer = ann.customer();
        customer.dial(&guest.phone);
        ann.phone_has(&["ringing"]).await;
        ann.until(PATIENCE, |view| (!view.is_in_service).then_some(())).await.expect("it is out of service");
        ann.at_phone("answer");
        customer.has(&["up"]).await;
        done(ann.set_do_not_disturb(true).await);
        until_stored(site.lab, &format!("DND {}", ann.phone), "YES").await;
        done(ann.set_do_not_disturb(false).await);
        refused(ann.make_call(&format!("tel:{}", customer.number)).await);
        assert!(ann.view().calls().is_empty());
        customer.act("hangup");
        ann.phone_has(&[]).await;

        log_in(site, &ann.phone, &ann.phone);
        customer.dial(&ann.phone);
        ann.shows_one(Alerting).await;
        assert!(ann.view().is_in_service);
        customer.act("hangup");
    });
}
