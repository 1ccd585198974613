//! The set-up guide, on a machine that `lyncpin init` has just set up.

use lyncpin::config::CtiAddress;
use serde_json::{Value, json};

use super::appearance::is_legible_everywhere;
use super::browser::Browser;
use crate::setup::machine::{Machine, POLL};
use crate::support::asterisk::{lab, lab_command};
use crate::support::voters::Phones;
use crate::support::wait::accept_if;

/// The value after a label in the output of `lyncpin init`.
fn printed<'w>(welcome: &'w str, label: &str) -> &'w str {
    welcome.lines().find_map(|line| line.trim().strip_prefix(label)).unwrap().trim()
}

/// Returns the output of `lyncpin init`, too.
async fn sign_in_at_a_new_machine(browser: &Browser) -> (Machine, String) {
    let (machine, welcome) = Machine::set_up(&["init"]).await;
    browser.open(printed(&welcome, "Admin page")).await;
    browser.enter("account", printed(&welcome, "Name")).await;
    browser.enter("password", printed(&welcome, "Password")).await;
    browser.click("enter").await;
    (machine, welcome)
}

async fn stored(machine: &Machine, section: &str) -> Value {
    machine.until("/api/v1/settings", |_| true).await["sections"][section].take()
}

pub async fn the_guide_leads_from_no_phone_system_to_a_first_call(browser: &Browser) {
    let phones = Phones::start(2).await;
    let (machine, welcome) = sign_in_at_a_new_machine(browser).await;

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
    browser.until_text("#guide-dial_plan-test-result", "Choose the country").await;
    browser.click("guide-next").await;
    browser.until_text("#guide-call", "choose the country and the outside line").await;
    browser.enter("guide-call-phone", "10001").await;
    browser.enter("guide-call-number", "10002").await;
    browser.click("guide-call-start").await;
    browser.until("document.querySelector('#guide-call-outcome [data-level=ok]')").await;
    assert_eq!(phones.dialled().await, ["10002"]);
    browser.until_text("#guide-phone-page", printed(&welcome, "Phone page")).await;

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
    browser.click("guide-cti-0-test").await;
    browser.until_text("#guide-cti-0-host-problems", "Enter a host name").await;
    browser.run("document.getElementById('guide-cti-0-front_desk').open = true").await;
    browser.enter("guide-cti-0-queue_pause_code", "*46").await;
    browser.enter("guide-cti-0-kind", "csta").await;
    assert_eq!(browser.value_of("guide-cti-0-queue_pause_code").await, Value::Null, "only Asterisk has this key");
    browser.enter("guide-cti-0-host", &address.host).await;
    browser.enter("guide-cti-0-port", &address.port.to_string()).await;
    browser.enter("guide-cti-0-test-phone", "10001").await;
    browser.click("guide-cti-0-test").await;
    browser.until_text("#guide-cti-0-test-result", "Phone 10001 can be used").await;
    assert_eq!(stored(machine, "cti").await, Value::Null, "a test stores nothing");
    is_legible_everywhere(browser, "the guide").await;
    browser.click("guide-cti-save").await;
    browser.until("document.querySelector('#guide-step-system[data-done]')").await;
    assert_eq!(stored(machine, "cti").await, json!([{ "name": "pbx1", "address": address.to_string() }]));
}

pub async fn the_guide_prepares_an_office_at_freepbx_for_outside_calls(browser: &Browser) {
    let asterisk = lab(&["--first", "5101", "--numbers", "1"]);
    lab_command(&asterisk, "phone 5101");
    let (machine, _) = sign_in_at_a_new_machine(browser).await;
    fill_in_the_codes_of_freepbx(browser, &machine, &asterisk.hosts[0]).await;
    browser.click("guide-next").await;
    choose_country_and_outside_line(browser, &machine).await;

    browser.enter("guide-call-phone", "5101").await;
    browser.enter("guide-call-number", "+49 40 555099").await;
    browser.click("guide-call-start").await;
    let dialled = async || accept_if(lab_command(&asterisk, "dialled"), |all| *all == json!({ "0040555099": 1 }));
    POLL.until_async("Asterisk dials the number with the outside line", dialled).await;
    browser.until("document.getElementById('guide-no-country').hidden").await;
}

async fn fill_in_the_codes_of_freepbx(browser: &Browser, machine: &Machine, host: &str) {
    let result = "#guide-cti-0-freepbx-result";
    for (key, value) in [("host", host), ("user", "lyncpin"), ("password_file", "wrong")] {
        browser.enter(&format!("guide-cti-0-{key}"), value).await;
    }
    browser.run("document.getElementById('guide-cti-0-front_desk').open = true").await;
    browser.enter("guide-cti-0-park_number", "700").await;
    browser.run("document.getElementById('guide-cti-0-front_desk').open = false").await;
    browser.click("guide-cti-0-freepbx").await;
    browser.until_text(result, "are not accepted").await;

    browser.enter("guide-cti-0-password_file", "lab").await;
    browser.click("guide-cti-0-freepbx").await;
    browser.click("guide-cti-0-freepbx-queue-0").await;
    assert_eq!(browser.text(&format!("{result} .choices")).await, "600\nq5101");
    is_legible_everywhere(browser, "the codes of FreePBX").await;
    browser.pictures("guide-freepbx").await;
    browser.click("guide-cti-save").await;
    browser.until("document.querySelector('#guide-step-system[data-done]') && location.hash.endsWith('people')").await;
    let mut link = stored(machine, "cti").await[0].take();
    link["password_file"].take();
    let expected = json!({
        "name": "pbx1", "address": format!("ami://{host}"), "user": "lyncpin", "password_file": null,
        "park_number": "700", "pickup_code": "**", "mailbox_code": "*", "own_mailbox_number": "*97",
        "queue_log_in_code": "*45", "queue_pause_code": "*46", "queues": ["600"],
    });
    assert_eq!(link, expected, "a code that was typed stays");
}

async fn choose_country_and_outside_line(browser: &Browser, machine: &Machine) {
    let examples = "#guide-dial_plan-test-result";
    let country = "document.getElementById('guide-dial_plan-country').selectedOptions[0]?.text";
    browser.enter("guide-dial_plan-country_code", "1").await;
    browser.until(&format!("{country} === 'United States'")).await;
    browser.enter("guide-dial_plan-outside_line", "nine").await;
    browser.until_text(examples, "Outside line: ").await;
    browser.enter("guide-dial_plan-outside_line", "9").await;
    browser.until_text(examples, "calls +12015550123 on the page\tThe phone system gets 912015550123.").await;

    browser.enter("guide-dial_plan-country", "DE").await;
    browser.enter("guide-dial_plan-outside_line", "0").await;
    let caller = "comes from 030123456\tIt is shown as +4930123456. A click on it dials 0030123456.";
    browser.until_text(examples, caller).await;
    is_legible_everywhere(browser, "the examples of the dial plan").await;
    browser.pictures("guide-numbers").await;
    browser.enter("guide-dial_plan-test", "+44 161 496 0123").await;
    browser.until_text(examples, "The phone system gets 000441614960123.").await;
    browser.enter("guide-dial_plan-test", "<b>me</b>").await;
    browser.until_text(examples, "calls <b>me</b> on the page\tIt cannot be called.").await;
    assert_eq!(stored(machine, "dial_plan").await, Value::Null, "an example stores nothing");
    browser.click("guide-dial_plan-save").await;
    browser.until("document.querySelector('#guide-step-numbers[data-done]')").await;
    let expected = json!({ "country_code": "49", "outside_line": "0", "program_numbers": "without_outside_line" });
    assert_eq!(stored(machine, "dial_plan").await, expected);
}
