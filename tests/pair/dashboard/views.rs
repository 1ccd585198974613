//! The views of the page, and the settings.

use serde_json::json;

use super::appearance::is_legible_everywhere;
use super::browser::{Browser, ENTER, TAB};
use super::fake_node::AdminRig;

/// The view that is shown, the link that is marked, and the text that has the focus.
const WHERE: &str = "[[...document.querySelectorAll('.view')].filter((one) => one.checkVisibility()).map((one) => one.id), \
                     document.querySelector('[aria-current=page]')?.textContent.trim(), document.activeElement.textContent.trim()]";

pub async fn the_address_selects_the_view(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    browser.open(&rig.url()).await;
    browser.until_text("#verdict-title", "All is well").await;
    assert_eq!(browser.is(&format!("{WHERE}.slice(0, 2)")).await, json!([["view-overview"], "Overview"]));
    browser.run("document.querySelector('#views a').focus()").await;
    while browser.is("document.activeElement.hash").await != "#settings" {
        assert_eq!(browser.is("document.activeElement.parentElement.id").await, "views", "Tab leads through the views");
        browser.press(&[TAB]).await;
    }
    browser.press(&[ENTER]).await;
    browser.until("location.hash === '#settings'").await;
    let settings = json!([["view-settings"], "Settings", "Settings"]);
    browser.until("document.activeElement.id === 'settings-title'").await;
    assert_eq!(browser.is(WHERE).await, settings);
    browser.until("document.title.includes('Settings')").await;
    // A reload, then back.
    browser.run("location.reload()").await;
    browser.until_text("#own", "node1").await;
    assert_eq!(browser.is(&format!("{WHERE}.slice(0, 2)")).await, json!([["view-settings"], "Settings"]));
    browser.run("history.back()").await;
    browser.until("document.getElementById('verdict-title').checkVisibility()").await;
    assert_eq!(browser.is("document.activeElement.id").await, "verdict-title");
    // A bookmark of a view that does not exist, or with an address that was cut.
    for odd in ["#nothing", "#overview/%E4%", "#__proto__"] {
        browser.run(&format!("location.hash = {odd:?}")).await;
        browser.until(&format!("location.hash === {odd:?}")).await;
        assert_eq!(browser.is(&format!("{WHERE}[0]")).await, json!(["view-overview"]), "{odd}");
    }
    // A problem is marked in every view.
    browser.run("location.hash = '#settings'").await;
    rig.backend.change(|views| views["cluster"]["nodes"][1]["says"] = json!(null));
    browser.until_text("#views", "!").await;
    // The test process has no log filter, which the API answers with 409.
    let others = browser.complaints().await.into_iter().filter(|one| !one.contains("409")).collect::<Vec<_>>();
    assert_eq!(others, Vec::<String>::new());
}

pub async fn settings_show_certificates_before_they_expire(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    browser.open(&format!("{}#settings", rig.url())).await;
    browser.until_text("#certificates", "expired on").await;
    let marks = "[...document.querySelectorAll('#certificates .mark')].map((one) => one.dataset.level)";
    assert_eq!(browser.is(marks).await, json!(["ok", "warn", "bad"]));
    assert!(browser.text("#certificates").await.contains(", 10 days"));
    is_legible_everywhere(browser, "settings").await;
    browser.until_text("#backups", " ago, 7 files in /backups").await;
    browser.run("document.getElementById('backup').click()").await;
    browser.until_text("#backup-outcome", "The browser saves it as lyncpin-").await;
    browser.pictures("settings").await;
    browser.complaints().await;
}
