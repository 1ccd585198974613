//! A contact centre in daily use: agents with its own client, conferences, slow servers and missing rights.

use lyncpin_http::{Backend, NodeCommand};

use super::*;
use crate::support::wait::until;

async fn is_in_service(user: &RccUser, wanted: bool) {
    let seen = user.until(PATIENCE, |view| (view.is_in_service == wanted).then_some(())).await;
    assert!(seen.is_some(), "{} is in service: {}", user.name(), !wanted);
}

async fn refusal(user: &RccUser) -> String {
    user.sign_in().await.map(drop).expect_err("the sign-in is refused").to_string()
}

#[test]
fn an_agent_who_logs_on_elsewhere_keeps_that_station() {
    run(&accounts(&[]), async |site| {
        all_sign_in(site).await;
        let (centre, alice) = (site.pbx.centre(), &site.users[0]);
        centre.log_on_in_client("5101", "HomePhone");
        is_in_service(alice, false).await;
        alice.sign_out().await.unwrap();
        assert_eq!(centre.station_of("5101").as_deref(), Some("HomePhone"));
    });
}

#[test]
fn a_sign_in_does_not_end_the_log_on_at_another_station() {
    run(&accounts(&[]), async |site| {
        let (centre, [alice, bob, ..]) = (site.pbx.centre(), &site.users[..]) else { panic!() };
        centre.log_on_in_client("5101", "HomePhone");
        centre.log_on_in_client("5102", "5102");
        let refused = refusal(alice).await;
        assert!(refused.contains("Cs_UserOnAnotherStation"), "{refused}");
        assert_eq!(centre.station_of("5101").as_deref(), Some("HomePhone"));
        // Both clients can use one station.
        bob.sign_in().await.unwrap();
        centre.log_off("5101");
        alice.sign_in().await.unwrap();
        one_call(alice, bob).await;
    });
}

#[test]
fn an_agent_whom_an_administrator_logs_off_stays_logged_off() {
    run(&accounts(&[]), async |site| {
        all_sign_in(site).await;
        let (centre, alice) = (site.pbx.centre(), &site.users[0]);
        centre.log_off("5101");
        let placed = alice.make_call("tel:+12065550199").await.unwrap();
        assert!(!placed.is_done());
        is_in_service(alice, false).await;
        assert_eq!(centre.station_of("5101"), None);
    });
}

#[test]
fn each_party_of_a_conference_acts_for_itself_only() {
    run(&accounts(&[]), async |site| {
        all_sign_in(site).await;
        let [alice, bob, carol, dave, _] = &site.users[..] else { panic!() };
        // Alice calls Bob, and adds two more parties.
        let mut conference: Option<String> = None;
        let mut theirs = Vec::new();
        for (device, guest) in [("5102", bob), ("5103", carol), ("5104", dave)] {
            let call = match &conference {
                None => alice.make_call(&guest.line()).await.unwrap().call().unwrap().call.clone(),
                Some(held) => {
                    let (existing, consulted) = (at(held, alice), guest.line());
                    does(alice, Service::ConsultationCall { existing, consulted, correlator: None }).await.unwrap().call
                }
            };
            theirs.push(rings(guest).await);
            site.pbx_request(Request::Answer { device: Some(device.into()), call: None }).await;
            sees(alice, &call, Some(Phase::Talking)).await;
            let joined = match conference.as_deref() {
                None => call,
                Some(held) => {
                    let both = Service::ConferenceCall { held: at(held, alice), active: at(&call, alice) };
                    does(alice, both).await.unwrap().call
                }
            };
            sees(alice, &joined, Some(Phase::Talking)).await;
            conference = Some(joined);
        }
        let has_all = |view: &CallView| view.call(&theirs[0]).filter(|call| call.parties.len() == 3).map(drop);
        bob.until(PATIENCE, has_all).await.expect("a guest sees the others");
        let asked = async |name: &str| {
            site.count(
                |description| matches!(description, Occurrence::Service { service, .. } if service.name() == name),
            )
            .await
        };
        let own = at(&theirs[0], bob);
        does(bob, Service::GenerateDigits { connection: own.clone(), characters: "1".into() }).await;
        assert_eq!(asked("GenerateDigits").await, 1);
        does(bob, Service::HoldCall { call: own.clone() }).await;
        sees(bob, &own.call, Some(Phase::Held)).await;
        assert_eq!(asked("HoldCall").await, 1);
        does(bob, Service::RetrieveCall { call: own.clone() }).await;
        sees(bob, &own.call, Some(Phase::Talking)).await;
        for (user, call, left) in [(bob, &own.call, 3), (alice, &conference.unwrap(), 2)] {
            assert!(user.hang_up(call).await.unwrap().is_done());
            sees(user, call, None).await;
            assert_eq!(pbx::calls(&site.pbx).await[0].parties.len(), left);
        }
        site.views_are_true().await;
        is_clean(&[alice, bob, carol, dave]);
    });
}

#[test]
fn a_slow_log_in_is_used() {
    block_on(async {
        let site = Site::start(&accounts(&[]), Duration::from_secs(2)).await;
        assert_eq!(site.pbx.centre().sessions_of("lyncpin").0, 1);
        site.stop().await;
    });
}

#[test]
fn a_session_that_is_opened_too_late_is_deleted() {
    run(&accounts(&[]), async |site| {
        let centre = site.pbx.centre();
        let (_, logins) = centre.sessions_of("lyncpin");
        // Longer than `request_timeout_ms`.
        centre.set_login_delay(Duration::from_millis(5_500));
        site.pbx_request(Request::SwitchOver).await;
        until("the gateway logs in", || centre.sessions_of("lyncpin").1 > logins).await;
        centre.set_login_delay(Duration::ZERO);
        until("it logs in again", || centre.sessions_of("lyncpin").1 > logins + 1 && site.is_up()).await;
        until("one session is left", || centre.sessions_of("lyncpin").0 == 1).await;
    });
}

#[test]
fn a_phone_whose_queue_cannot_be_watched_is_out_of_service() {
    run(&accounts(&[]), async |site| {
        all_sign_in(site).await;
        let (centre, alice) = (site.pbx.centre(), &site.users[0]);
        // Suspended, then faulted.
        for state in [2, 3] {
            centre.set_queue_state("5101", state);
            is_in_service(alice, false).await;
            centre.set_queue_state("5101", 1);
            site.pbx_request(Request::Ring { device: "5101".into(), from: Some("+12065550199".into()) }).await;
            is_in_service(alice, true).await;
            let call = rings(alice).await;
            assert_eq!(centre.station_of("5101").as_deref(), Some("5101"));
            site.pbx_request(Request::Hangup { device: "5101".into(), call: None }).await;
            sees(alice, &call, None).await;
        }
    });
}

#[test]
fn switching_off_changes_only_a_status_that_is_on() {
    run(&accounts(&[]), async |site| {
        let alice = &site.users[0];
        alice.sign_in().await.unwrap();
        let status = async || match site.pbx_request(Request::Statuses { users: vec!["5101".into()] }).await {
            Reply::Statuses { mut statuses } => statuses.remove(0).status,
            other => panic!("{other:?}"),
        };
        for chosen in ["At Lunch", "Available, No ACD"] {
            site.pbx_request(Request::SetStatus { user: "5101".into(), status: chosen.into() }).await;
            assert!(alice.forward(None).await.unwrap().is_done());
            assert_eq!(status().await, chosen);
        }
        assert!(alice.forward(Some(&site.users[1].line())).await.unwrap().is_done());
        assert!(alice.set_do_not_disturb(false).await.unwrap().is_done());
        assert_eq!(status().await, "Available, Forward");
    });
}

#[test]
fn every_request_has_the_form_that_icws_and_its_proxy_expect() {
    run(&accounts(&[]), async |site| {
        all_sign_in(site).await;
        let alice = &site.users[0];
        site.pbx_request(Request::Ring { device: "5101".into(), from: Some("+12065550199".into()) }).await;
        let answered = alice.answer(&rings(alice).await).await.unwrap();
        assert_eq!((site.pbx.centre().complaints(), answered.is_done()), (vec![], true));
    });
}

#[test]
fn a_wrong_password_of_a_user_is_tried_once() {
    run(&accounts(&[(0, "5101,5101,wrong,,")]), async |site| {
        let (centre, alice) = (site.pbx.centre(), &site.users[0]);
        for tries in [1, 2] {
            for _ in 0..6 {
                assert!(refusal(alice).await.contains("Cs_LogInRefused"));
            }
            assert_eq!(centre.failures_of("5101"), tries);
            site.gateway.backend().execute(NodeCommand::Reload).await.unwrap();
            // The link has handled the reload when it answers the next request.
            site.gateway.backend().links().await;
        }
        fs::write(site.folder.path().join("accounts.csv"), accounts(&[])).unwrap();
        alice.sign_in().await.unwrap();
    });
}
