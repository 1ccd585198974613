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

pub async fn a_narrow_screen_has_a_menu(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    browser.resize(375, 740).await;
    browser.open(&rig.url()).await;
    browser.until_text("#verdict-title", "All is well").await;
    assert_eq!(browser.is("document.getElementById('verdict').offsetTop < innerHeight / 10").await, true);
    browser.click("menu").await;
    browser.click("users-link").await;
    browser.until("document.activeElement.id === 'users-title'").await;
    assert_eq!(browser.is("document.getElementById('views').checkVisibility()").await, false);
}

pub async fn help_shows_every_guide_and_route(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    browser.open(&format!("{}#api", rig.url())).await;
    browser.until_text("#api-routes", "/api/v1/drain").await;
    browser.run("location.hash = '#help/PHONES/1-create-the-manager-user'").await;
    browser.until_text("#help-text", "Create the manager user").await;
    assert_eq!(browser.is("scrollY > 0").await, true);
    // Markdown that stays visible, and links from the forms to headings that do not exist.
    let faults = r#"return (async () => {
      const [{ markdown }, { SECTIONS }, { KINDS }] = await Promise.all(
        ["markdown", "setting_labels", "link_address"].map((name) => import(`/page/${name}.js`)));
      const [faults, places] = [[], []];
      for (const { hash } of document.getElementById("help-guides").children) {
        const [name, guide] = [hash.split("/")[1], document.createElement("div")];
        guide.append(...markdown(await (await fetch(`/page/${name}.md`)).text(), () => null));
        for (const { dataset } of guide.querySelectorAll("[data-anchor]")) places.push(name, `${name}/${dataset.anchor}`);
        for (const code of guide.querySelectorAll("pre, code")) code.remove();
        faults.push(...(guide.textContent.match(/.{0,30}(`|\*\*|\]\(|\|--|no such part).{0,30}/g) ?? []));
      }
      const kinds = Object.values(KINDS).map(({ guide }) => `PHONES/${guide}`);
      const links = [...Object.values(SECTIONS).map(({ guide }) => guide), ...kinds];
      return [...faults, ...links.filter((link) => !places.includes(link))];
    })()"#;
    assert_eq!(browser.run(faults).await, json!([]));
}
