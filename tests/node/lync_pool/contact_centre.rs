//! A node at a contact centre that refuses or is slow, and with an accounts file that has faults.

use std::time::Duration;

use super::site::{PEOPLE, Plan, accounts, front_ends, person, run};

#[test]
fn a_refused_subscription_is_repeated_and_an_unknown_name_costs_one_person() {
    run(async {
        let mut plan = Plan::new(front_ends(1)).await;
        plan.centre.centre().refuse("subscriptions/status/user-statuses", 503, 1);
        plan.accounts = accounts("5101,retired,,");
        let site = plan.start().await;
        for n in 1..PEOPLE {
            site.until_shown(n, "Available (In Queue)").await;
        }
        site.until_status_has("does not report the status of retired").await;
        assert!(site.node.has_logged("cannot be watched"));
        site.write_accounts(&accounts("5101,5101,,"));
        site.until_all_are_available().await;
        site.until_nothing_to_fix().await;
    });
}

#[test]
fn a_slow_log_in_is_awaited() {
    run(async {
        let plan = Plan::new(front_ends(1)).await;
        plan.centre.centre().set_login_delay(Duration::from_secs(2));
        let site = plan.start().await;
        site.until_all_are_available().await;
        assert_eq!(site.centre.centre().sessions_of("lyncpin").0, 1);
    });
}

#[test]
fn a_faulty_accounts_file_is_named_and_the_last_good_one_stays() {
    run(async {
        let site = Plan::new(front_ends(1)).await.start().await;
        site.until_all_are_available().await;
        site.write_accounts(&accounts("5101,5101,secret,yes"));
        site.client(1).await.sign_in().await.unwrap();
        site.until_status_has("the accounts file has a wrong row in line 2").await;
        assert!(site.node.has_logged("wrong row in line 2"));
        site.write_accounts(&accounts("5101,5101,secret,no"));
        site.until_nothing_to_fix().await;
        site.until("the person is signed out", || site.pool.endpoints(&person(0)) == 0).await;
    });
}

#[test]
fn switching_off_what_is_off_keeps_the_status() {
    run(async {
        let site = Plan::new(front_ends(1)).await.start().await;
        let client = site.client(0).await;
        client.sign_in().await.unwrap();
        site.change(0, "At Lunch").await;
        assert!(client.forward(None).await.unwrap().is_done());
        assert_eq!(site.status_of(0).await, "At Lunch");
    });
}

#[test]
fn texts_come_from_a_list_that_is_late_fails_once_and_changes() {
    run(async {
        let plan = Plan::new(front_ends(1)).await;
        let centre = plan.centre.centre();
        centre.set_status_text("Available", "Frei");
        centre.refuse("/status/status-messages", 503, 1);
        centre.set_status_list_delay(Duration::from_millis(500));
        let site = plan.start().await;
        site.until("Lync shows a text", || !site.pool.seen(&person(0)).text.is_empty()).await;
        assert_eq!(site.pool.seen(&person(0)).text, "Frei (In Queue)");
        site.until("the list is followed", || site.centre.centre().is_status_list_followed()).await;
        site.centre.centre().set_status_text("At Lunch", "Mittag");
        site.set_status(0, "At Lunch").await;
        site.until_shown(0, "Mittag").await;
    });
}

#[test]
fn a_wrong_password_is_tried_once() {
    run(async {
        let mut plan = Plan::new(front_ends(1)).await;
        plan.accounts = accounts("5101,5101,wrong,");
        let site = plan.start().await;
        let client = site.client(0).await;
        for _ in 0..6 {
            assert!(client.sign_in().await.is_err());
        }
        assert_eq!(site.centre.centre().failures_of("5101"), 1);
    });
}

#[test]
fn a_server_fault_is_no_missing_licence() {
    run(async {
        let site = Plan::new(front_ends(1)).await.start().await;
        let client = site.client(0).await;
        site.centre.centre().refuse("/licenses", 500, u32::MAX);
        let refusal = client.sign_in().await.map(drop).unwrap_err().to_string();
        assert!(!refusal.contains("Cs_NoClientLicense"), "{refusal}");
        site.centre.centre().refuse("/licenses", 500, 0);
        client.sign_in().await.unwrap();
    });
}
