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
    browser.run("location.hash = '#settings/backup'").await;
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
    // Released addresses: a heading that has moved, one that has not, and a whole guide.
    for (address, title, is_scrolled) in [
        ("PHONES/1-create-the-manager-user", "Asterisk", true),
        ("RUNBOOK/lyncpinnoquorum", "Runbook", true),
        ("features/crm#in-a-file", "Install by files", true),
        ("INSTALL/", "Install a pair", false),
    ] {
        browser.run(&format!("location.hash = '#help/{address}'")).await;
        browser.until_text("#help-guides [aria-current]", title).await;
        browser.until(&format!("scrollY > 200 === {is_scrolled}")).await;
    }
    // Markdown that stays visible, missing pictures, and links to headings that do not exist.
    let faults = r##"return (async () => {
      const [{ draw }, { help_address }, { SECTIONS }, { KINDS }] = await Promise.all(
        ["help", "dom", "setting_labels", "link_address"].map((name) => import(`/page/${name}.js`)));
      const [faults, places] = [[], []];
      const links = [...Object.values(SECTIONS), ...Object.values(KINDS)].map(({ guide }) => help_address(guide));
      for (const line of (await (await fetch("/page/help_moved.txt")).text()).trim().split("\n")) {
        const [released, place] = line.split(" ");
        links.push(help_address(place));
        if (!released.includes("/") && !(await fetch(`/page/${released}.md`)).ok) faults.push(released);
      }
      for (const { hash } of document.querySelectorAll("#help-guides a")) {
        const page = document.createElement("div");
        page.append(...(await draw(hash.replace("#help/", hash.endsWith("CHANGELOG") ? "" : "docs/") + ".md")));
        for (const { dataset } of page.querySelectorAll("[data-anchor]")) places.push(hash, `${hash}#${dataset.anchor}`);
        for (const link of page.querySelectorAll("a")) if (link.origin === location.origin) links.push(link.hash);
        for (const picture of page.querySelectorAll("img")) await picture.decode().catch(() => faults.push(picture.src));
        for (const code of page.querySelectorAll("pre, code")) code.replaceWith("code");
        const unread = /`|\*\*|\]\(|\|--|^[-#>] |<\/?[a-z]+>/;
        for (const { textContent } of page.querySelectorAll("p, td, th")) if (unread.test(textContent)) faults.push(textContent);
      }
      return [...faults, ...links.filter((link) => !places.includes(link)), ...(places.length > 500 ? [] : ["few pages"])];
    })()"##;
    assert_eq!(browser.run(faults).await, json!([]));
}
