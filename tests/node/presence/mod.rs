//! What colleagues see in Lync and which status the contact centre has, with one node as a process.

mod later_choice;
mod site;

use std::time::Duration;

use lyncpin_lab::pbx::Request;
use lyncpin_lab::pool::ClientAction::{Appointment, Call, ChooseForADay, Close, Lock, Unlock};
use tokio::time::sleep;

use self::site::{Site, System};
use crate::support::voters::run;
use crate::support::wait::until;

const IN_QUEUE: &str = "3500 Available (In Queue)";
const IN_A_CALL: &str = "6500 on-the-phone";
/// Longer than the gateway waits for the pool's result after a publication.
const QUIET: Duration = Duration::from_millis(2_500);

fn rules_with(mapping: &str) -> String {
    include_str!("../../../deploy/presence.xml").replace("<presenceMap>", &format!("<presenceMap>{mapping}"))
}

/// An agent who is available on both sides, at their computer.
async fn agent(kind: &str, rules: Option<String>) -> Site {
    let site = Site::start(System::Centre(kind), rules).await;
    site.lync(Unlock);
    site.shows("Available", if kind == "ImOnly" { "3500 Available" } else { IN_QUEUE }).await;
    site
}

#[test]
fn a_person_who_has_logged_out_and_closed_lync_is_offline() {
    run(async {
        let case = async |kind, status: Option<&str>| {
            let site = agent(kind, None).await;
            if let Some(status) = status {
                site.set_status(status).await;
                sleep(QUIET).await;
            }
            site.execute(Request::LoggedIn { user: site.phone(), on: false }).await;
            site.lync(Close);
            site.stays(status.unwrap_or("Available"), "18500").await;
        };
        tokio::join!(case("Rcc", Some("Gone Home")), case("EnterpriseVoice", None), case("ImOnly", None));
    });
}

#[test]
fn a_call_that_lync_reports_first_leaves_no_status_behind() {
    run(async {
        let site = agent("EnterpriseVoice", None).await;
        site.lync(Call(true));
        site.shows("In a Meeting", IN_A_CALL).await;
        site.begin_call().await;
        sleep(QUIET).await;
        site.end_call().await;
        site.lync(Call(false));
        site.stays("Available", IN_QUEUE).await;
    });
}

#[test]
fn an_appointment_ends_also_after_a_call() {
    run(async {
        let site = agent("Rcc", None).await;
        site.lync(Appointment(true));
        site.has_status("In a Meeting").await;
        site.begin_call().await;
        site.shows("In a Meeting", IN_A_CALL).await;
        site.end_call().await;
        until("the call has ended", || site.seen() != IN_A_CALL).await;
        site.lync(Appointment(false));
        site.stays("Available", IN_QUEUE).await;
    });
}

#[test]
fn a_call_ends_also_if_the_computer_was_locked_during_it() {
    run(async {
        let site = agent("EnterpriseVoice", None).await;
        site.begin_call().await;
        site.shows("Available", IN_A_CALL).await;
        site.lync(Lock);
        site.has_status("Away from desk").await;
        site.lync(Unlock);
        sleep(QUIET).await;
        assert_ne!(site.status().await, "In a Meeting", "the gateway's own call has set a status");
        site.end_call().await;
        site.stays("Available", IN_QUEUE).await;
    });
}

#[test]
fn a_status_returns_when_the_computer_is_unlocked() {
    run(async {
        let case = async |rules: Option<String>, shown: &str| {
            let site = agent("Rcc", rules).await;
            site.set_status("Available, No ACD").await;
            site.has_status("Available, No ACD").await;
            sleep(QUIET).await;
            until("the text has changed", || site.seen() == shown).await;
            sleep(QUIET).await;
            site.lync(Lock);
            site.has_status("Away from desk").await;
            site.lync(Unlock);
            site.stays("Available, No ACD", shown).await;
        };
        let without_rule = rules_with("").lines().filter(|line| !line.contains("No ACD")).collect();
        tokio::join!(case(Some(without_rule), "3500"), case(None, "3500 Available, No ACD"));
    });
}

#[test]
fn only_a_choice_in_lync_ends_a_forwarding() {
    run(async {
        let site = agent("Rcc", None).await;
        let to = Some("+12065550100".to_owned());
        site.execute(Request::Forward { device: site.phone(), to, forwarding_type: None }).await;
        for action in [Lock, Unlock] {
            sleep(QUIET).await;
            site.lync(action);
        }
        sleep(QUIET).await;
        assert_eq!(site.status().await, "Available, Forward");
        site.lync(ChooseForADay(9_500));
        site.shows("Do Not disturb", "9500").await;
    });
}

/// MS-PRES 3.8.5.1.2.3.
#[test]
fn a_locked_computer_hides_the_text_of_the_status() {
    run(async {
        let site = agent("Rcc", None).await;
        site.lync(Lock);
        site.shows("Away from desk", "15500").await;
        // The gateway's computer must not show the person as available, or set that status.
        site.lync(Close);
        site.stays("Away from desk", "18500").await;
    });
}

#[test]
fn a_call_without_a_contact_centre_leaves_lync_as_it_was() {
    run(async {
        let case = async |before: &dyn Fn(&Site), during: &str, after: &dyn Fn(&Site), at_last: &str| {
            let site = Site::start(System::Pbx, None).await;
            site.lync(Unlock);
            before(&site);
            let seen = site.seen();
            let _user = site.sign_in().await;
            site.call_is_published(during).await;
            site.end_call().await;
            site.stays("", &seen).await;
            after(&site);
            site.stays("", at_last).await;
        };
        let (appointment, its_end) =
            (|site: &Site| site.lync(Appointment(true)), |site: &Site| site.lync(Appointment(false)));
        let (busy, next_day) =
            (|site: &Site| site.lync(ChooseForADay(6_500)), |site: &Site| site.lync(ChooseForADay(0)));
        let off_work = |site: &Site| site.choose(15_500);
        tokio::join!(
            case(&appointment, IN_A_CALL, &its_end, "3500"),
            case(&busy, IN_A_CALL, &next_day, "3500"),
            case(&off_work, "15500", &|_| {}, "15500"),
        );
    });
}

#[test]
fn a_call_ends_with_the_single_node_that_published_it() {
    run(async {
        let mut site = Site::start(System::Pbx, None).await;
        site.lync(Unlock);
        let _user = site.sign_in().await;
        site.call_is_published(IN_A_CALL).await;
        site.stop().await;
        site.shows("", "3500").await;
    });
}

#[test]
fn a_status_replaces_a_newer_choice_or_appointment_in_lync() {
    run(async {
        let case = async |action, status: &str| {
            let site = agent("Rcc", None).await;
            site.lync(action);
            site.has_status(status).await;
            // The gateway must have seen its own change before the person's next one.
            sleep(QUIET).await;
            site.set_status("Available").await;
            site.stays("Available", IN_QUEUE).await;
            assert!(!site.blocks_calls());
        };
        tokio::join!(case(ChooseForADay(9_500), "Do Not disturb"), case(Appointment(true), "In a Meeting"));
    });
}

#[test]
fn closing_lync_sets_the_status_for_offline() {
    run(async {
        let rule = r#"<presenceMapping icStatus="Gone Home" lyncPresenceToIcStart="18000" lyncPresenceToIcEnd="18999"
            direction="OneWayToIc"/>"#;
        let site = Site::start(System::Centre("Rcc"), Some(rules_with(rule))).await;
        // A person who has not started Lync has not closed it.
        site.stays("Available", IN_QUEUE).await;
        site.lync(Lock);
        site.has_status("Away from desk").await;
        site.lync(Unlock);
        site.shows("Available", IN_QUEUE).await;
        site.lync(Close);
        site.stays("Gone Home", "18500").await;
    });
}

#[test]
fn do_not_disturb_blocks_lync_calls_while_it_lasts() {
    run(async {
        let site = agent("Rcc", None).await;
        for (next, shown) in [("Available", IN_QUEUE), ("Gone Home", "3500")] {
            site.set_status("Do Not disturb").await;
            site.shows("Do Not disturb", "9500 Do Not disturb").await;
            assert!(site.blocks_calls());
            site.set_status(next).await;
            site.shows(next, shown).await;
            assert!(!site.blocks_calls(), "{next}");
        }
    });
}

#[test]
fn a_choice_in_lync_while_a_single_node_is_stopped_counts() {
    run(async {
        let mut site = agent("Rcc", None).await;
        sleep(QUIET).await;
        site.stop().await;
        site.choose(9_500);
        site.node.spawn();
        site.stays("Do Not disturb", "9500").await;
    });
}

#[test]
fn rules_are_read_with_the_names_that_genesys_prints() {
    run(async {
        // Without its condition, the first configuration would always apply.
        let configuration = |order, conditions, shown| {
            format!(
                r#"<AugmentationConfiguration Order="{order}" EnableIcToLyncSync="true" EnableLyncToIcSync="false"
                AddInQueueText="true">{conditions}<PresenceMap><PresenceMapping IcStatus="Available"
                LyncPresenceFromIc="{shown}" Direction="OneWayToLync"/></PresenceMap></AugmentationConfiguration>"#
            )
        };
        let logged_out = r#"<Conditions><condition Name="UserState"><Qualifications>
            <qualification>LoggedOut</qualification></Qualifications></condition></Conditions>"#;
        let rules = format!(
            r#"<Profiles><Profile Scope="Custom"><Users><User name="10001"/></Users><AugmentationConfigurations>{}{}
            </AugmentationConfigurations></Profile></Profiles>"#,
            configuration(1, logged_out, 15_500),
            configuration(2, "", 3_500)
        );
        agent("Rcc", Some(rules)).await;
    });
}

#[test]
fn accounts_and_statuses_that_are_left_out_are_named() {
    run(async {
        let rule = r#"<presenceMapping icStatus="At Lnch" lyncPresenceFromIc="15500" direction="OneWayToLync"/>"#;
        let site = agent("Rcc", Some(rules_with(rule))).await;
        for name in ["\"10002\"", "\"At Lnch\""] {
            until(name, || site.node.ctl(&["status"]).1.contains(name)).await;
        }
        assert!(!site.node.ctl(&["status"]).1.contains("At Lunch"));
    });
}
