//! Signing in with name and password, and what the page offers to each role.

use lyncpin::admin::{AccountStore, Role};
use serde_json::json;

use super::appearance::is_legible_everywhere;
use super::browser::{Browser, ENTER, TAB};
use super::fake_node::{AdminRig, PASSWORD};

async fn sign_in(browser: &Browser, rig: &AdminRig, name: &str) {
    browser.open(&rig.url()).await;
    browser.until("document.activeElement.id === 'account'").await;
    browser.type_in(name).await;
    browser.press(&[TAB]).await;
    browser.type_in(PASSWORD).await;
    browser.press(&[ENTER]).await;
    browser.until_text("#me-name", name).await;
    browser.until_text("#connection", "live").await;
}

/// Presses every button in every view, except the one that signs out. Returns how many there were.
const PRESS_ALL: &str = r##"
    const pause = () => new Promise((done) => setTimeout(done, 300));
    const press = async () => {
      let pressed = 0;
      for (const link of document.querySelectorAll("#views a")) {
        link.click();
        await pause();
        for (const button of document.querySelectorAll("button:not(#sign-out)")) {
          if (!button.checkVisibility()) continue;
          button.click();
          pressed += 1;
        }
        await pause();
      }
      return pressed;
    };
    return press();
"##;

pub async fn a_viewer_is_offered_nothing_that_is_refused(browser: &Browser) {
    let rig = AdminRig::open("", Some("a long enough token")).await;
    rig.add_account("help.desk", Role::Viewer).await;
    rig.add_account("grace", Role::Operator).await;
    sign_in(browser, &rig, "grace").await;
    browser.until("document.getElementById('node-menu').checkVisibility()").await;
    // The account is the author of a change, so that no name is asked for.
    browser.run("document.getElementById('drain').click()").await;
    assert_eq!(browser.is("document.getElementById('operator').checkVisibility()").await, false);
    browser.run("document.getElementById('confirm').close(); document.getElementById('sign-out').click()").await;
    browser.until("document.activeElement.id === 'account'").await;
    assert_eq!(browser.is("sessionStorage.length").await, 0);
    assert_eq!(rig.backend.1.load().unwrap().sign_ins_of("grace", 0), 0);

    sign_in(browser, &rig, "help.desk").await;
    browser.complaints().await;
    assert_eq!(browser.is("document.getElementById('node-menu').checkVisibility()").await, false);
    browser.run(PRESS_ALL).await;
    let refused = async || browser.complaints().await.iter().filter(|one| one.contains("403")).count();
    assert_eq!(refused().await, 0);
    // A hidden button: the node refuses what it asks for, and the test sees that.
    browser.run("document.getElementById('backup').click()").await;
    browser.until("document.getElementById('backup-outcome').textContent.includes('requires the role')").await;
    assert_eq!(refused().await, 1);
    browser.run("sessionStorage.clear()").await;
}

pub async fn an_administrator_adds_changes_and_removes_accounts(browser: &Browser) {
    let rig = AdminRig::open("", Some("a long enough token")).await;
    rig.add_account("ada", Role::Administrator).await;
    sign_in(browser, &rig, "ada").await;
    browser.run("location.hash = '#settings/accounts'").await;
    browser.until_text("#accounts", "ada").await;
    browser.run("document.getElementById('add-account').click()").await;
    browser.type_in("Linus").await;
    browser.press(&[TAB, TAB]).await;
    browser.type_in("short").await;
    browser.press(&[ENTER]).await;
    assert_eq!(browser.is("document.getElementById('account-dialog').open").await, true, "the password is too short");
    browser.type_in(" and now long enough").await;
    is_legible_everywhere(browser, "an account").await;
    browser.pictures("account").await;
    browser.press(&[ENTER]).await;
    browser.until_text("#accounts", "linus").await;
    let change = "document.querySelector('[data-account=linus]').click()";
    browser.run(change).await;
    browser.run("document.getElementById('account-role').value = 'operator'").await;
    browser.run("document.getElementById('account-form').requestSubmit()").await;
    browser.until_text("#accounts", "operator").await;
    is_legible_everywhere(browser, "accounts").await;
    browser.run(change).await;
    let remove = "document.getElementById('account-remove').click()";
    browser.run(remove).await;
    assert_eq!(rig.backend.1.load().unwrap().accounts().len(), 2, "it asks first");
    browser.run(remove).await;
    browser.until("document.querySelectorAll('#accounts li').length === 1").await;
    assert_eq!(browser.is("document.querySelector('#accounts b').textContent").await, json!("ada"));
    browser.run("sessionStorage.clear()").await;
    browser.complaints().await;
}
