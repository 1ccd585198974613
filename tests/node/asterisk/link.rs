//! Faults between gateway and Asterisk: the operator sees the reason, and clients get suitable responses.

use std::path::Path;

use lyncpin_lab::client::Phase::Talking;

use super::rig::{Site, Wanted, done, talk, with, with_wanted};
use crate::support::asterisk::{PATIENCE, lab, lab_command, shared};
use crate::support::asterisk_lab::Lab;
use crate::support::wait::{Lazy, until};

async fn until_trouble(site: &Site<'_>, words: &[&str]) {
    let trouble = || site.gateway.links().into_iter().next().and_then(|link| link.last_error).unwrap_or_default();
    let description = || format!("the link's trouble has {words:?}: {:?}", trouble());
    until(Lazy(description), || words.iter().all(|word| trouble().contains(word))).await;
}

/// A separate Asterisk, which the test may break.
fn own_lab() -> Lab {
    lab(&[])
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_wrong_secret_and_missing_rights_are_named() {
    let lab = shared();
    for (account, secret, words) in [
        ("lyncpin", "wrong", ["login refused", "password"]),
        ("nobody", "lab", ["login refused", "user name"]),
        ("without-originate", "lab", ["right", "originate"]),
        ("without-system", "lab", ["right", "system"]),
        ("without-write", "lab", ["right", "write"]),
    ] {
        with_wanted(lab, Wanted { account, secret, ..Wanted::default() }, async |site| {
            until_trouble(site, &words).await;
            let ann = &site.people[0];
            ann.sign_in().await.unwrap();
            ann.until(PATIENCE, |view| (!view.is_in_service).then_some(())).await.expect("the client gets the event");
            let refused = ann.make_call("tel:+493012340").await.unwrap();
            assert!(refused.refusal().is_some(), "a CSTA error: {refused:?}");
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn over_tls_only_the_certificate_of_asterisk_is_accepted() {
    let lab = shared();
    let trusting = |file: &Path| format!("tls_ca = \"{}\"", file.display());
    let own = trusting(&lab.folders[0].join("etc/ami.crt"));
    with_wanted(lab, Wanted { scheme: "amis", cti: &own, ..Wanted::default() }, async |site| {
        site.sign_in().await;
        let [ann, bob] = site.people.as_slice() else { panic!("two") };
        let (call, _) = talk(ann, bob).await;
        done(ann.hang_up(&call).await);
        site.is_quiet().await;
    });
    let file = tempfile::NamedTempFile::new().unwrap();
    let other = rcgen::generate_simple_self_signed(["pbx.contoso.com".to_owned()]).unwrap();
    std::fs::write(file.path(), other.cert.pem()).unwrap();
    let other = trusting(file.path());
    with_wanted(lab, Wanted { scheme: "amis", cti: &other, ..Wanted::default() }, async |site| {
        until_trouble(site, &["cannot connect", "certificate"]).await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn calls_survive_a_reload() {
    let lab = own_lab();
    with_wanted(&lab, Wanted::default(), async |site| {
        site.sign_in().await;
        let [ann, bob] = site.people.as_slice() else { panic!("two") };
        let (call, _) = talk(ann, bob).await;
        lab_command(&lab, "cli core reload");
        done(ann.hold(&call).await);
        ann.phone_has(&["held"]).await;
        done(ann.retrieve(&call).await);
        done(ann.hang_up(&call).await);
        site.is_quiet().await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn after_a_restart_old_calls_are_gone_and_new_ones_work() {
    let lab = own_lab();
    for how in ["kill", "stop"] {
        with_wanted(&lab, Wanted::default(), async |site| {
            site.sign_in().await;
            let [ann, bob] = site.people.as_slice() else { panic!("two") };
            talk(ann, bob).await;
            lab_command(&lab, how);
            until("the link is down", || !site.gateway.is_up()).await;
            until_trouble(site, &["cannot connect"]).await;
            // Phones end such calls by themselves.
            ann.at_phone("forget");
            bob.at_phone("forget");
            lab_command(&lab, "start");
            until("the link is up", || site.gateway.is_up()).await;
            // A phone whose registration was not stored yet registers again by itself, but later.
            ann.at_phone("register");
            bob.at_phone("register");
            ann.shows(&[]).await;
            bob.shows(&[]).await;
            talk(ann, bob).await;
            done(ann.hang_up(&ann.shows_one(Talking).await).await);
            site.is_quiet().await;
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_phone_that_is_offline_is_out_of_service_until_it_is_back() {
    with("", async |_, [ann, bob]| {
        let is_in_service = |wanted| ann.until(PATIENCE, move |view| (view.is_in_service == wanted).then_some(()));
        ann.at_phone("unregister");
        is_in_service(false).await.expect("told");
        assert!(!ann.make_call(&bob.line()).await.unwrap().is_done());
        ann.at_phone("register");
        is_in_service(true).await.expect("told");
        talk(ann, bob).await;
        done(ann.hang_up(&ann.shows_one(Talking).await).await);
    });
}
