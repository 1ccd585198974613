//! The forms for the site's settings, with a real pair behind one address.

use std::net::TcpListener;

use lyncpin::config::PhoneSystem;
use lyncpin::lab::ports::free_address;
use lyncpin::lab::webhook_receiver::{Behaviour, Receiver};
use lyncpin_users::active_directory::Cause;
use serde_json::{Value, json};

use super::appearance::is_legible_everywhere;
use super::browser::Browser;
use super::fake_node::{AdminRig, PASSWORD};
use super::phone_site::one_name;
use crate::support::http::ask;
use crate::support::pair::Pair;
use crate::support::wait::{WAIT, accept_if};

const IN_USE: &str = "In use on node1 and node2";

/// Repeats a request to node2 while it applies settings.
async fn request(pair: &Pair, method: &str, path: &str, body: Value) -> Value {
    let send = async || ask(pair.admin_address(2), "", method, path, body.clone()).await;
    let probe = async || accept_if(send().await, |(status, _)| *status == 200);
    WAIT.every_ms(100).until_async(path, probe).await.1
}

async fn settings(pair: &Pair) -> Value {
    request(pair, "GET", "/api/v1/settings", Value::Null).await
}

/// Moves the site's sections from both files into the store.
async fn adopt(pair: &Pair) {
    for id in 1..=2 {
        let file = pair.folder().join(format!("node{id}.toml"));
        let (is_done, output) = pair.ctl(id, &["--config", file.to_str().unwrap(), "config", "adopt"]).await;
        assert!(is_done, "{output}");
    }
}

async fn save(browser: &Browser, section: &str, outcome: &str) -> String {
    browser.click(&format!("set-{section}-save")).await;
    browser.until_text(&format!("#set-{section}-outcome"), outcome).await
}

pub async fn forms_keep_their_input_until_it_is_in_use(browser: &Browser) {
    let pair = Pair::start(2).await;
    let account = json!({ "name": "ada", "role": "administrator", "password": PASSWORD });
    request(&pair, "POST", "/api/v1/accounts", account).await;
    let balancer = one_name(vec![pair.admin_address(1), pair.admin_address(2)]).await;
    browser.open(&format!("http://{balancer}/#settings")).await;
    browser.run(&format!("return import('/page/api.js').then((api) => api.sign_in('ada', {PASSWORD:?}))")).await;
    browser.run("location.reload()").await;
    browser.until_text("#me-name", "ada").await;

    every_section_has_a_form(browser, &pair).await;
    a_remedy_names_the_label_of_its_field(browser).await;
    a_fault_is_shown_at_its_field(browser).await;
    a_conflict_loses_no_input(browser, &pair).await;
    a_password_is_kept_and_not_shown(browser, &pair).await;
    a_rollback_is_reported(browser).await;
    a_version_is_restored(browser, &pair).await;
    a_receiver_gets_a_generated_secret_and_is_tested(browser).await;
    the_last_link_is_only_removed_on_purpose(browser, &pair).await;
    input_survives_the_loss_of_its_node(browser, &pair).await;
    pair.stop();
}

async fn every_section_has_a_form(browser: &Browser, pair: &Pair) {
    for section in request(pair, "GET", "/api/v1/settings/schema", Value::Null).await.as_array().unwrap() {
        let name = section["name"].as_str().unwrap();
        let (topic, prefix) = if name == "pair_address" { ("machines", "way") } else { (name, "set") };
        browser.click(&format!("topic-{topic}")).await;
        browser.until(&format!("document.querySelector('#{prefix}-{name}-form:not([data-changed]) button')")).await;
    }
}

async fn a_remedy_names_the_label_of_its_field(browser: &Browser) {
    browser.click("topic-active_directory").await;
    browser.enter("set-active_directory-servers", &format!("ldaps://{}", free_address().unwrap())).await;
    browser.enter("set-active_directory-user", "reader@contoso.test").await;
    browser.enter("set-active_directory-password_file", "a secret").await;
    browser.click("set-active_directory-test").await;
    browser.until_text("#set-active_directory-test-result", "Check the name in \"Domain controllers\", and").await;
    browser.click("set-active_directory-discard").await;
}

pub async fn the_status_names_the_fields_of_active_directory_by_their_labels(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    browser.open(&rig.url()).await;
    for (id, remedy, expected) in [
        ("active_directory", Cause::UnknownIssuer.remedy(), r#"Set "Certificate authority" to the PEM file"#),
        ("domain_controllers/node1", Cause::NoRights.remedy(), r#"Check "Account", and"#),
        ("active_directory", Cause::TlsRequired.remedy(), r#""Send the password unencrypted" (under Advanced) to off"#),
        ("active_directory", "read `memberOf`", "Read memberOf."),
        ("users_file", "correct `user`", "Correct user."),
    ] {
        let problems = json!([{ "id": id, "level": "warn", "says": "it fails", "remedy": remedy }]);
        let script = format!(
            "return import('/page/verdict.js').then(({{ show }}) => {{
                show('warn', '', '', {problems});
                return document.getElementById('verdict-problems').textContent;
            }})"
        );
        let shown = browser.run(&script).await;
        assert!(shown.as_str().unwrap().contains(expected), "{shown}");
    }
}

async fn a_fault_is_shown_at_its_field(browser: &Browser) {
    browser.click("topic-dial_plan").await;
    browser.enter("set-dial_plan-country_code", "49").await;
    for (at, pattern) in ["110", "(112"].into_iter().enumerate() {
        browser.click("set-dial_plan-rule-add").await;
        browser.enter(&format!("set-dial_plan-rule-{at}-pattern"), pattern).await;
        browser.enter(&format!("set-dial_plan-rule-{at}-translation"), "9").await;
    }
    browser.click("set-dial_plan-rule-1-up").await;
    save(browser, "dial_plan", "Correct the marked fields").await;
    assert_eq!(browser.is("document.activeElement.id").await, "set-dial_plan-rule-0-pattern");
    assert_ne!(browser.text("#set-dial_plan-rule-0-pattern-problems").await, "");
    is_legible_everywhere(browser, "a form with a fault").await;
    browser.enter("set-dial_plan-rule-0-pattern", "112").await;
}

async fn a_conflict_loses_no_input(browser: &Browser, pair: &Pair) {
    let theirs = json!({ "base": 0, "sections": { "dial_plan": { "country_code": "43", "outside_line": "0" } } });
    request(pair, "POST", "/api/v1/settings", theirs).await;
    browser.run("document.getElementById('set-dial_plan-advanced').open = true").await;
    browser.upload("set-dial_plan-address_book_rules", "rules.txt", "(\\d{4})\n+4989123$1\n").await;
    browser.until_text("#set-dial_plan-form", "rules.txt").await;
    let conflict = save(browser, "dial_plan", "changed meanwhile").await;
    assert!(conflict.contains("Country code\tnot set\t43"), "{conflict}");
    browser.click("set-dial_plan-keep").await;
    browser.until_text("#set-dial_plan-outcome", IN_USE).await;
    let mut plan = settings(pair).await["sections"]["dial_plan"].take();
    assert!(plan["address_book_rules"].take().as_str().unwrap().starts_with("stored:"));
    let rules = ["112", "110"].map(|pattern| json!({ "pattern": pattern, "translation": "9" }));
    assert_eq!(plan, json!({ "country_code": "49", "outside_line": "0", "rule": rules, "address_book_rules": null }));
}

async fn a_password_is_kept_and_not_shown(browser: &Browser, pair: &Pair) {
    browser.click("topic-mail").await;
    browser.enter("set-mail-password_file", "a secret").await;
    save(browser, "mail", IN_USE).await;
    assert_eq!(browser.value_of("set-mail-password_file").await, "");
    let stored = settings(pair).await["sections"]["mail"]["password_file"].take();
    browser.enter("set-mail-user", "lyncpin").await;
    save(browser, "mail", IN_USE).await;
    assert_eq!(settings(pair).await["sections"]["mail"], json!({ "user": "lyncpin", "password_file": stored }));
}

async fn a_receiver_gets_a_generated_secret_and_is_tested(browser: &Browser) {
    let (address, id) = (free_address().unwrap(), |key: &str| format!("set-webhooks-receivers-0-{key}"));
    browser.click("topic-webhooks").await;
    browser.click("set-webhooks-receivers-add").await;
    for (key, value) in [("name", "crm"), ("url", &format!("http://{address}/hook")), ("password_file", "too short")] {
        browser.enter(&id(key), value).await;
    }
    save(browser, "webhooks", "Correct the marked fields").await;
    browser.click(&id("password_file-generate")).await;
    let receiver =
        Receiver::start(address, &browser.text(&format!("#{}", id("password_file-new"))).await).await.unwrap();
    save(browser, "webhooks", IN_USE).await;
    assert!(!browser.text("#set-webhooks-form").await.contains("whsec_"));
    browser.run("location.hash = 'webhooks'").await;
    browser.until_text("#receivers", "Working").await;
    for (behaviour, result) in [(Behaviour::Refusing(500), "answered 500"), (Behaviour::Working, "has accepted")] {
        receiver.set(behaviour);
        browser.click("receiver-crm-test").await;
        browser.until_text("#receivers", result).await;
    }
    browser.run("location.hash = 'settings'").await;
}

async fn a_rollback_is_reported(browser: &Browser) {
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let listener = format!("tcp://{}", taken.local_addr().unwrap());
    browser.click("topic-phone_page").await;
    browser.enter("set-phone_page-listen", &listener).await;
    save(browser, "phone_page", "rolled back").await;
    assert_eq!(browser.value_of("set-phone_page-listen").await, listener);
    browser.click("set-phone_page-discard").await;
    assert_eq!(browser.value_of("set-phone_page-listen").await, "");
}

async fn a_version_is_restored(browser: &Browser, pair: &Pair) {
    browser.run("location.hash = '#settings/versions'").await;
    browser.until_text("#versions", "Version 2 by ada").await;
    browser.click("version-1-restore").await;
    browser.click("version-yes").await;
    browser.until_text("#versions-outcome", IN_USE).await;
    assert_eq!(settings(pair).await["sections"]["dial_plan"], json!({ "country_code": "43", "outside_line": "0" }));
}

async fn the_last_link_is_only_removed_on_purpose(browser: &Browser, pair: &Pair) {
    let links = settings(pair).await["sections"]["cti"].take();
    browser.click("topic-cti").await;
    browser.until_text("#set-cti-adopt", "lyncpin ctl config adopt").await;
    let is_read_only = "document.getElementById('set-cti-0-host').disabled && !document.getElementById('set-cti-save')";
    assert_eq!(browser.is(is_read_only).await, true);

    adopt(pair).await;
    browser.run("location.reload()").await;
    browser.until("document.querySelector('#guide-step-system[data-done]')").await;
    for _ in links.as_array().unwrap() {
        browser.click("set-cti-0-remove").await;
    }
    save(browser, "cti", "this change would stop the service").await;
    assert_eq!(settings(pair).await["sections"]["cti"], links);
    browser.click("set-cti-force").await;
    browser.until_text("#set-cti-outcome", IN_USE).await;
    assert_eq!(settings(pair).await["sections"]["cti"], Value::Null);
}

async fn input_survives_the_loss_of_its_node(browser: &Browser, pair: &Pair) {
    browser.click("topic-history").await;
    browser.enter("set-history-days_max", "7").await;
    pair.kill(1);
    save(browser, "history", "Saved as version").await;
    browser.until_text("#place", "seen from node2").await;
    let newest = request(pair, "GET", "/api/v1/settings/versions", Value::Null).await[0].take();
    assert_eq!(newest["author"], "ada");
    assert_eq!(newest["changes"], json!([{ "key": "history.days_max", "from": null, "to": "7" }]));
}

pub async fn the_kinds_of_phone_systems_match_the_drivers(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    browser.open(&rig.url()).await;
    let kinds = browser.is("import('/page/link_address.js').then(({ KINDS }) => KINDS)").await;
    for facts in PhoneSystem::all().into_iter().map(PhoneSystem::facts) {
        let kind = &kinds[facts.scheme];
        assert_eq!(json!([kind["ports"], kind["uses"]]), json!([[facts.port, facts.tls_port], facts.uses]));
    }
    // Only a new link to Cisco or Avaya gets standby monitors.
    for (link, chosen, expected) in [
        (json!({}), json!(["dmcc"]), json!(true)),
        (json!({}), json!(["icws", "csta+unix"]), json!(true)),
        (json!({}), json!(["dmcc", "csta"]), json!(false)),
        (json!({ "address": "dmcc://aes" }), json!(["csta", "dmcc"]), json!(false)),
        (json!({ "address": "dmcc://aes", "standby_monitors": true }), json!(["csta"]), json!(true)),
    ] {
        let script = format!(
            "import('/page/link_address.js').then(({{ address_fields, address_of }}) => {{
              const setting = {{ form: {{ id_of: (key) => key, redraw() {{}} }}, key: 'address', table: {link} }};
              for (const kind of {chosen}) {{
                const select = address_fields(setting, address_of(setting.table))[0].querySelector('select');
                select.value = kind;
                for (const name of ['input', 'change']) select.dispatchEvent(new Event(name));
              }}
              return setting.table.standby_monitors ?? false;
            }})"
        );
        assert_eq!(browser.is(&script).await, expected, "{link} {chosen}");
    }
}

pub async fn a_draft_is_rebased_on_the_changes_of_others(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    browser.open(&rig.url()).await;
    let base = json!([{ "name": "a" }, { "name": "b" }, { "name": "c" }]);
    let mine = json!([{ "name": "a", "user": "mine" }, { "name": "c" }]);
    let theirs = json!([{ "name": "d" }, { "name": "a", "user": "theirs", "system": "x" }, { "name": "b" }]);
    let script =
        format!("import('/page/setting_values.js').then(({{ rebased }}) => rebased({base}, {mine}, {theirs}))");
    assert_eq!(browser.is(&script).await, json!([{ "name": "a", "user": "mine", "system": "x" }, { "name": "d" }]));
}
