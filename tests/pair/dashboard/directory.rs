//! The phone book.

use serde_json::json;

use super::appearance::is_legible_everywhere;
use super::browser::Browser;
use super::fake_node::AdminRig;

async fn open(browser: &Browser, rig: &AdminRig) {
    browser.open("about:blank").await;
    browser.open(&format!("{}#directory", rig.url())).await;
}

pub async fn people_are_found_as_one_types(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    open(browser, &rig).await;
    browser.until_text("#phone-book-status", "4 people").await;
    let all = browser.text("#phone-book").await;
    for part in [
        "Alice Ager",
        "alice@contoso.com",
        "+14255555101, ext. 5101",
        "Sales",
        "in a call",
        "Lync: At Lunch",
        "ringing",
        "free",
    ] {
        assert!(all.contains(part), "{part:?} is missing: {all}");
    }
    is_legible_everywhere(browser, "the phone book").await;
    browser.pictures("directory").await;
    browser.run("document.getElementById('phone-book-search').focus()").await;
    browser.type_in("ager 555-5102").await;
    browser.until_text("#phone-book-status", "1 person").await;
    assert!(browser.text("#phone-book").await.contains("Bob Ager"));
    browser.type_in("9").await;
    browser.until_text("#phone-book-status", "No entry matches").await;
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}

pub async fn a_refused_sign_in_has_the_entry_that_was_meant(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    browser.open(&rig.url()).await;
    browser
        .until_text("#refusals", "Closest match: Dave Ager has the line tel:+14255555104 on phone 5104 (users file).")
        .await;
    is_legible_everywhere(browser, "a refused sign-in").await;
    browser.pictures("refused").await;
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}

pub async fn texts_of_people_stay_text(browser: &Browser) {
    let rig = AdminRig::open(r#"<img src=x onerror="window.hit = 1">"#, None).await;
    open(browser, &rig).await;
    browser.until_text("#phone-book", "onerror=").await;
    assert_eq!(browser.is("[window.hit ?? null, document.querySelectorAll('img').length]").await, json!([null, 0]));
    browser.complaints().await;
}
