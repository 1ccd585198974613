//! The set-up guide, on a machine that `lyncpin init` has just set up.

use lyncpin::config::CtiAddress;
use serde_json::{Value, json};

use super::appearance::is_legible_everywhere;
use super::browser::Browser;
use crate::setup::machine::Machine;
use crate::support::voters::Phones;

pub async fn the_guide_leads_from_no_phone_system_to_a_first_call(browser: &Browser) {
    let phones = Phones::start(2).await;
    let (machine, welcome) = Machine::set_up(&["init"]).await;
    let printed = |label: &str| welcome.lines().find_map(|line| line.trim().strip_prefix(label)).unwrap().trim();
    browser.open(printed("Admin page")).await;
    browser.enter("account", printed("Name")).await;
    browser.enter("password", printed("Password")).await;
    browser.click("enter").await;

    let address = phones.links().split('"').find_map(|text| text.parse().ok()).unwrap();
    connect_the_phone_system(browser, &machine, address).await;

    browser.click("guide-by-hand").await;
    browser.enter("edit-name", "Ada Lovelace").await;
    browser.enter("edit-device", "10001").await;
    browser.click("edit-yes").await;
    browser.until_text("#edit-outcome", "Ada Lovelace").await;
    browser.click("edit-no").await;
    browser.until_text("#guide-people-state", "1 user: Ada Lovelace").await;

    browser.click("guide-next").await;
    browser.enter("guide-call-phone", "10001").await;
    browser.enter("guide-call-number", "10002").await;
    browser.click("guide-call-start").await;
    browser.until("document.querySelector('#guide-call-outcome [data-level=ok]')").await;
    assert_eq!(phones.dialled().await, ["10002"]);
    browser.until_text("#guide-phone-page", printed("Phone page")).await;

    browser.click("guide-next").await;
    browser.click("join-node").await;
    let command = browser.until_text("#join-node-command", "lyncpin join ").await;
    let _second = Machine::set_up(&["join", command.rsplit(' ').next().unwrap()]).await;
    browser.until_text("#join-node-state", "Joined: node1 and node2").await;
    browser.click("guide-next").await;
    browser.enter("balancer-sip-fqdn", "phones.contoso.test").await;
    browser.click("balancer-sip-save").await;
    browser.until_text("#balancer-address", "https://phones.contoso.test").await;
    browser.until_text("#balancer-text", "server node2").await;
}

async fn connect_the_phone_system(browser: &Browser, machine: &Machine, address: CtiAddress) {
    let stored = async || machine.until("/api/v1/settings", |_| true).await["sections"]["cti"].take();
    browser.click("guide-cti-0-test").await;
    browser.until_text("#guide-cti-0-host-problems", "Enter a host name").await;
    browser.enter("guide-cti-0-user", "only for Asterisk").await;
    browser.enter("guide-cti-0-kind", "csta").await;
    assert_eq!(browser.value_of("guide-cti-0-user").await, Value::Null);
    browser.enter("guide-cti-0-host", &address.host).await;
    browser.enter("guide-cti-0-port", &address.port.to_string()).await;
    browser.enter("guide-cti-0-test-phone", "10001").await;
    browser.click("guide-cti-0-test").await;
    browser.until_text("#guide-cti-0-test-result", "Phone 10001 can be used").await;
    assert_eq!(stored().await, Value::Null, "a test stores nothing");
    is_legible_everywhere(browser, "the guide").await;
    browser.click("guide-cti-save").await;
    browser.until("document.querySelector('#guide-step-system[data-done]')").await;
    assert_eq!(stored().await, json!([{ "name": "pbx1", "address": address.to_string() }]));
}
