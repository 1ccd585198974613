//! The appearance of the page: with any content, on any screen, in light and dark mode.

use lyncpin::admin::AdminServer;
use lyncpin::config::{Config, Voter, VoterRole};
use lyncpin::gateway::StartingBackend;
use serde_json::json;

use super::browser::Browser;
use super::fake_node::AdminRig;

/// Texts with less contrast than WCAG 2.2, 1.4.3 requires, and the number of texts checked.
const FAINT: &str = r#"
    const light = ([r, g, b]) => {
      const part = (c) => (c / 255 <= 0.04045 ? c / 255 / 12.92 : ((c / 255 + 0.055) / 1.055) ** 2.4);
      return 0.2126 * part(r) + 0.7152 * part(g) + 0.0722 * part(b);
    };
    const numbers = (color) => color.match(/[\d.]+/g).map(Number);
    const behind = (element) => {
      for (let at = element; at; at = at.parentElement) {
        const color = numbers(getComputedStyle(at).backgroundColor);
        if (color.length === 3 || color[3] === 1) return color.slice(0, 3);
      }
      return [255, 255, 255];
    };
    const faint = [];
    let looked = 0;
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    for (let text = walker.nextNode(); text; text = walker.nextNode()) {
      const element = text.parentElement;
      const box = element.getBoundingClientRect();
      if (!text.data.trim() || box.width === 0 || box.right < 0 || !element.checkVisibility()) continue;
      const style = getComputedStyle(element);
      const [one, other] = [light(numbers(style.color)), light(behind(element))].sort((a, b) => b - a);
      const contrast = (one + 0.05) / (other + 0.05);
      looked += 1;
      const is_large = parseFloat(style.fontSize) >= 24;
      if (contrast < (is_large ? 3 : 4.5)) faint.push(`${contrast.toFixed(2)}: ${text.data.trim().slice(0, 40)}`);
    }
    return [looked, faint];
"#;

/// `innerWidth` would grow with the content of a phone's page.
const TOO_WIDE: &str = r#"
    const width = document.documentElement.clientWidth;
    const wide = [...document.querySelectorAll("body *")].filter((one) =>
      one.checkVisibility() && !one.closest(".skip, thead, .topics > *") && one.getBoundingClientRect().right > width + 0.5);
    return [Math.max(0, document.documentElement.scrollWidth - width), wide.map((one) => one.outerHTML.slice(0, 120))];
"#;

/// Checks that the page fits a phone and a desk, and has enough contrast in light and dark.
pub async fn is_legible_everywhere(browser: &Browser, what: &str) {
    for width in [320, 390, 768, 1280] {
        browser.resize(width, 740).await;
        assert_eq!(browser.run(TOO_WIDE).await, json!([0, []]), "{what} at {width} pixels");
    }
    browser.resize(1280, 1000).await;
    for scheme in ["light", "dark"] {
        browser.prefer("prefers-color-scheme", scheme).await;
        let views = browser.run(FAINT).await;
        assert_eq!(views[1], json!([]), "{what}, {scheme}");
        assert!(views[0].as_u64() > Some(10), "{what}, {scheme}: {views}");
    }
}

pub async fn texts_of_the_node_stay_text(browser: &Browser) {
    // Each of these would have an effect in a page that builds markup from text.
    let word =
        r#"<img src="https://evil.example/x" onerror="window.hit = 1"><script>window.hit = 2</script>'"&lt;b&gt;"#;
    let rig = AdminRig::open(word, None).await;
    browser.requests().await;
    browser.open(&rig.url()).await;
    browser.until_text("#sessions", "onerror").await;
    rig.backend.change(|views| {
        views["links"][0]["state"] = json!("down");
        views["links"][0]["last_error"] = json!(format!("refused {word}"));
        let service = &mut views["cluster"]["nodes"][0]["says"]["service"];
        (service["links_up"], service["links_down"]) = (json!(1), json!([format!("cm1{word}")]));
        (service["is_ready"], service["not_ready"]) = (json!(false), json!([format!("because {word}")]));
        let trouble = json!({ "what": "users_file", "says": format!("not taken {word}"), "remedy": word });
        views["cluster"]["nodes"][1]["says"]["troubles"] = json!([trouble]);
        let again = views["refusals"][0].clone();
        views["refusals"] = json!([again, views["refusals"][0]]);
        views["refusals"][0]["at_ms"] = json!(1_700_000_001_000_u64);
    });
    for part in
        ["#verdict", "#nodes", "#links", "#sessions", "#takeover", "#refusals", "#happened", "#place", "#pair-says"]
    {
        browser.until_text(part, "onerror=").await;
    }
    browser.run("document.getElementById('switchover').click()").await;
    browser.until_text("#confirm-title", "onerror=").await;
    browser.run("document.getElementById('operator').value = 'on call'").await;
    browser.run("document.getElementById('confirm-yes').click()").await;
    let outcome = browser.until_text("#confirm-outcome", "Not done").await;
    assert!(outcome.contains("switchover: not now") && outcome.contains("onerror="), "{outcome}");
    assert_eq!(
        browser.is("[window.hit ?? null, document.querySelectorAll('img, main script').length]").await,
        json!([null, 0])
    );
    // If the page did build markup from text, the browser would refuse it.
    let refused = "try { document.getElementById('place').innerHTML = '<b>x</b>'; return 'taken'; } catch (why) { return why.name; }";
    assert_eq!(browser.run(refused).await, "TypeError");
    let away: Vec<String> = browser.requests().await.into_iter().filter(|url| url.contains("evil")).collect();
    assert_eq!(away, Vec::<String>::new());
    browser.complaints().await;
}

pub async fn all_text_has_enough_contrast_in_light_and_dark_mode(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    browser.open(&rig.url()).await;
    browser.until_text("#verdict-title", "All is well").await;
    let mut papers = Vec::new();
    for state in ["well", "down"] {
        if state == "down" {
            rig.backend.change(|views| {
                views["cluster"]["nodes"][1]["says"] = json!(null);
                views["cluster"]["spare_failures"] = json!(0);
                views["links"][1]["state"] = json!("down");
                views["links"][1]["last_error"] = json!("cannot connect: connection refused");
                let service = &mut views["cluster"]["nodes"][0]["says"]["service"];
                (service["links_up"], service["links_down"]) = (json!(1), json!(["cm2"]));
            });
            browser.until_text("#verdict", "cm2 is down").await;
        }
        for scheme in ["light", "dark"] {
            browser.prefer("prefers-color-scheme", scheme).await;
            let views = browser.run(FAINT).await;
            assert_eq!(views[1], json!([]), "{state} and {scheme}");
            assert!(views[0].as_u64() > Some(60), "{state} and {scheme}: {views}");
            papers.push(browser.is("getComputedStyle(document.body).backgroundColor").await);
        }
    }
    assert_ne!(papers[0], papers[1], "dark is another colour");
    browser.prefer("prefers-reduced-motion", "reduce").await;
    let moving = "[...document.querySelectorAll('*')].filter((one) => parseFloat(getComputedStyle(one).transitionDuration) > 0).length";
    assert_eq!(browser.is(moving).await, 0);
    browser.prefer("prefers-reduced-motion", "no-preference").await;
    assert_ne!(browser.is(moving).await, 0, "else the line above shows nothing");
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}

pub async fn a_starting_node_shows_the_missing_voters(browser: &Browser) {
    let mut config = Config::default();
    config.node.id = 1;
    for (id, role) in [(1, VoterRole::Data), (2, VoterRole::Data), (3, VoterRole::Witness)] {
        // No voter listens at these addresses.
        config.cluster.voter.push(Voter { id, address: format!("127.0.0.1:{id}"), role, ..Voter::default() });
    }
    config.admin.listen = vec!["tcp://127.0.0.1:0".parse().unwrap()];
    let starting = StartingBackend::of(&config);
    let server = AdminServer::start(&config.admin, starting.clone()).await.unwrap();
    let looking = tokio::task::spawn_local(async move { starting.poll_voters(|_| {}).await });
    browser.open(&format!("http://{}/", server.addresses()[0])).await;
    browser.until_text("#verdict-title", "node1 is starting").await;
    browser.until_text("#verdict-problems", "voters 2 and 3 do not answer").await;
    let shown = "[...document.querySelectorAll('.node-menu, #links-title, #sessions-title, #refusals-title')].filter((one) => one.checkVisibility()).length";
    assert_eq!(browser.is(shown).await, 0, "it shows no users");
    browser.pictures("starting").await;
    let rig = AdminRig::open("", None).await;
    server.switch_to(rig.backend.clone());
    browser.until_text("#verdict-title", "All is well").await;
    browser.until_text("#sessions", "alice").await;
    looking.abort();
    // The pair did not exist yet.
    let others = browser.complaints().await.into_iter().filter(|one| !one.contains("404")).collect::<Vec<_>>();
    assert_eq!(others, Vec::<String>::new());
}

/// Regression: the page named only one of the two nodes, claimed that both serve, and offered a
/// switchover without a warning.
pub async fn a_pair_without_a_pbx_is_shown_as_one_problem(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    rig.backend.change(|views| {
        for node in 0..2 {
            views["cluster"]["nodes"][node]["says"]["service"]["links_up"] = json!(0);
        }
        views["cluster"]["nodes"][1]["says"]["service"]["sessions"] = json!(0);
        views["cluster"]["ready_for_switchover"] = json!({ "is_so": false, "reasons": ["node2 reaches no PBX"] });
    });
    browser.open(&rig.url()).await;
    browser.until_text("#verdict-title", "node1 and node2 reach no phone system").await;
    browser.until_text("#verdict-says", "node1 serves 1 session.").await;
    browser.run("document.getElementById('node-menu').click()").await;
    browser.until_text(".node-menu", "Switch over to node2 anyway").await;
    browser.pictures("no-pbx").await;
    rig.backend.change(|views| views["cluster"]["ready_for_switchover"] = json!({ "is_so": true, "reasons": [] }));
    browser.until("!document.getElementById('nodes').textContent.includes('anyway')").await;
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}

pub async fn a_node_that_serves_alone_is_named(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    rig.backend.change(|views| {
        let (cluster, alone) = (&mut views["cluster"], json!(["serves alone"]));
        (1..3).for_each(|node| cluster["nodes"][node]["says"] = json!(null));
        cluster["leader"] = json!(null);
        let says = &mut cluster["nodes"][0]["says"];
        says["voter"]["may_act"] = json!(false);
        for (key, value) in [("serves_alone", json!(true)), ("is_ready", json!(false)), ("not_ready", alone)] {
            says["service"][key] = value;
        }
    });
    browser.open(&rig.url()).await;
    browser.until_text("#verdict-title", "node1 serves alone").await;
    browser.until_text("#verdict-says", "node1 serves 1 session without a quorum.").await;
    assert_eq!(browser.is("/No node takes users|accepts no requests/.test(document.body.innerText)").await, false);
    browser.pictures("serves-alone").await;
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}

/// Regression: the page showed "All is well" and "Ready for an upgrade" although the users file could not be read.
pub async fn problems_are_shown_first(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    let trouble = |what: &str, says: &str, remedy: &str| json!({ "what": what, "says": says, "remedy": remedy });
    rig.backend.change(|views| {
        let says = "the users file is rejected, the last good one with 41 users stays in use: users.csv, line 7, entry: the header names 5 columns";
        let remedy = "give each line as many; `lyncpin check-config` lists every fault, a good file is loaded within seconds";
        views["cluster"]["nodes"][1]["says"]["troubles"] = json!([trouble("users_file", says, remedy)]);
        views["cluster"]["ready_for_upgrade"] = json!({ "is_so": false, "reasons": [format!("node2: {says}")] });
    });
    browser.open(&rig.url()).await;
    browser.until_text("#verdict-title", "node2: the users file is rejected").await;
    browser.until_text("#verdict-problems", "Give each line as many").await;
    browser.until_text("#verdict-problems a", "docs/operate/runbook.md#a-file-or-another-source-cannot-be-used").await;
    browser.until_text("#pair-says", "not for an upgrade: node2: the users file").await;
    browser.pictures("users-file").await;
    rig.backend.change(|views| {
        views["cluster"]["nodes"][1]["says"]["troubles"] = json!([]);
        let says = "the nodes have different users: node1 has 41 users, node2 has 40 users";
        views["cluster"]["troubles"] =
            json!([trouble("users_differ", says, "copy the users file that is right to the other node")]);
    });
    browser.until_text("#verdict-title", "The nodes have different users").await;
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}

pub async fn the_machine_that_may_be_stopped_is_named(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    rig.backend.change(|views| {
        let service = &mut views["cluster"]["nodes"][1]["says"]["service"];
        (service["is_draining"], service["is_ready"], service["sessions"]) = (json!(true), json!(false), json!(0));
        service["not_ready"] = json!(["it is draining"]);
        views["cluster"]["drained"] = json!({ "can_be_stopped": "node2", "served_by": "node1" });
    });
    browser.open(&rig.url()).await;
    browser.until_text("#verdict-title", "node2 can be stopped now; node1 serves its users").await;
    browser.until_text("#verdict-problems", "Do not stop node1").await;
    browser.until_text("[data-node=node1]", "Must keep running").await;
    browser.until_text("[data-node=node2]", "Can be stopped now").await;
    browser.pictures("drained").await;
    rig.backend.change(|views| {
        views["cluster"]["drained"] = json!(null);
        let service = &mut views["cluster"]["nodes"][1]["says"]["service"];
        (service["is_draining"], service["is_ready"], service["not_ready"]) = (json!(false), json!(true), json!([]));
        service["drain_ended"] = json!({ "at_ms": 1, "why": "node1 is being stopped" });
    });
    browser.until_text("[data-node=node2]", "Its drain ended by itself").await;
    browser.until_text("#verdict-title", "All is well").await;
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}

/// A witness has no sessions to show. This does not mean that no users are signed in.
pub async fn a_witness_shows_the_pair_and_no_users(browser: &Browser) {
    let rig = AdminRig::open("", None).await;
    rig.backend.change(|views| {
        let nodes = views["cluster"]["nodes"].as_array_mut().expect("nodes");
        nodes.rotate_right(1);
        (views["sessions"], views["links"], views["refusals"]) = (json!([]), json!([]), json!([]));
    });
    browser.open(&rig.url()).await;
    browser.until_text("#verdict-title", "All is well").await;
    browser.until_text("#place", "seen from node3").await;
    let page = browser.text("#main").await;
    assert!(page.contains("This is the witness") && !page.contains("No user is signed in"), "{page}");
    let shown = "[...document.querySelectorAll('.node-menu, #links-title, #sessions-title, #refusals-title')].filter((one) => one.checkVisibility()).length";
    assert_eq!(browser.is(shown).await, 0, "{page}");
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}

pub async fn a_phone_shows_all_without_going_sideways(browser: &Browser) {
    let long = "-with-a-very-long-name-that-does-not-fit-on-one-narrow-screen";
    let rig = AdminRig::open(long, None).await;
    for word in ["", long] {
        let views = super::fake_node::well(word);
        rig.backend.change(|all| *all = views);
        for width in [320, 360, 768, 1280] {
            browser.resize(width, 740).await;
            browser.open(&rig.url()).await;
            browser.until_text("#sessions", "alice").await;
            browser.until_text("#nodes", "witness").await;
            browser.until("document.getElementById('drain')").await;
            for open in [false, true] {
                if open {
                    browser.run("document.getElementById('drain').click()").await;
                }
                let views = browser.run(TOO_WIDE).await;
                assert_eq!(views, json!([0, []]), "{width} pixels, {word:?}, dialog {open}");
            }
        }
    }
    browser.resize(1280, 1000).await;
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}
