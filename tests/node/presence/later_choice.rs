//! The gateway never undoes a choice that the person has made after its own change.

use lyncpin_lab::pbx::Request;
use lyncpin_lab::pool::ClientAction::Unlock;
use tokio::time::sleep;

use super::site::{Site, System};
use super::{IN_QUEUE, QUIET, agent};
use crate::support::voters::run;

/// An agent at a contact centre whose messages are polled.
async fn polled_agent() -> Site {
    let mut site = Site::start(System::Centre("Rcc"), None).await;
    site.node.kill();
    site.centre().require_polling();
    site.lync(Unlock);
    site.node.spawn();
    site.shows("Available", IN_QUEUE).await;
    sleep(QUIET).await;
    site
}

#[test]
fn a_status_that_is_taken_back_before_the_next_poll_stays_taken_back() {
    run(async {
        let site = polled_agent().await;
        site.choose(9_500);
        site.has_status("Do Not disturb").await;
        site.set_status("Available").await;
        site.stays("Available", IN_QUEUE).await;
    });
}

#[test]
fn a_status_that_is_taken_back_before_the_next_log_in_stays_taken_back() {
    run(async {
        let site = polled_agent().await;
        site.choose(9_500);
        site.has_status("Do Not disturb").await;
        site.execute(Request::Refuse { link: "ic".into(), on: true }).await;
        site.set_status("Available").await;
        sleep(QUIET).await;
        site.execute(Request::Refuse { link: "ic".into(), on: false }).await;
        site.stays("Available", IN_QUEUE).await;
    });
}

#[test]
fn a_single_node_that_is_killed_recognises_its_last_publication() {
    run(async {
        let mut site = agent("Rcc", None).await;
        sleep(QUIET).await;
        site.set_status("At Lunch").await;
        site.shows("At Lunch", "15500 At Lunch").await;
        site.node.kill();
        site.set_status("Available").await;
        site.node.spawn();
        site.stays("Available", IN_QUEUE).await;
    });
}

#[test]
fn a_single_node_that_is_killed_does_not_repeat_its_last_status() {
    run(async {
        let mut site = polled_agent().await;
        site.choose(9_500);
        site.has_status("Do Not disturb").await;
        site.node.kill();
        site.set_status("Available").await;
        site.node.spawn();
        site.stays("Available", IN_QUEUE).await;
    });
}

#[test]
fn a_single_node_that_is_killed_does_not_take_its_last_status_for_a_choice() {
    run(async {
        let mut site = agent("Rcc", None).await;
        sleep(QUIET).await;
        site.choose(9_500);
        site.has_status("Do Not disturb").await;
        site.node.kill();
        site.choose(6_500);
        site.node.spawn();
        site.stays("In a Meeting", "6500").await;
    });
}
