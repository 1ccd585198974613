//! Checks the project's own rules for source code: the layers in `src/lib.rs`, pure decisions, and others that clippy
//! cannot check.

mod layers;
mod links;
mod source;

use source::{Source, read_all, words};

/// Words that are allowed only in some folders or files, and why.
const RESERVED: &[(&[&str], &[&str], &str)] = &[
    (
        &["actix", "actix_rt"],
        &[
            "src/actor/",
            "src/trunk/",
            "src/supervision/",
            "src/gateway.rs",
            "src/gateway/",
            "src/phone_check/conversation.rs",
            "src/phone_page/backend.rs",
            "src/phone_page/backend/",
        ],
        "only actors and their supervisors depend on the actor library",
    ),
    (&["openssl", "tokio_openssl"], &["src/transport/legacy.rs", "src/transport/tests/legacy.rs"], "an optional build"),
    (
        &["lyncpin_cluster"],
        &[
            "src/store.rs",
            "src/store/",
            "src/backoff.rs",
            "src/dns.rs",
            "src/mutant.rs",
            "src/runtime.rs",
            "src/supervision/intensity.rs",
        ],
        "other folders use the cluster through these",
    ),
    (
        &["rustls", "tokio_rustls", "webpki"],
        &["src/transport/", "src/users/active_directory/connection.rs"],
        "bytes in and out; the library for LDAP does its own TLS",
    ),
    (&["lettre"], &["src/mail/smtp.rs", "src/config/mail.rs"], "its place can be taken by another library"),
    (&["ldap3"], &["src/users/active_directory/"], "its place can be taken by another library"),
    (
        &["quick_xml"],
        &["src/csta/", "src/users/files/workbook/xml.rs"],
        "other folders read XML through csta; a workbook is too large for its tree",
    ),
];

/// Words that must not occur in pure code: decisions, messages and ids.
const IMPURE: &[&str] = &[
    "async",
    "await",
    "tokio",
    "actix",
    "futures_util",
    "Instant",
    "SystemTime",
    "tracing",
    "println",
    "eprintln",
    "rand",
    "getrandom",
    "RandomState",
    "thread",
    "thread_local",
    "TcpStream",
    "fs",
];
/// Besides these, each module that is named `machine`.
const PURE: &[&str] = &["src/sip/", "src/csta/", "src/id.rs"];

fn fail_if_any(what: &str, found: &[String]) {
    assert!(found.is_empty(), "{what}:\n  {}\n", found.join("\n  "));
}

fn product() -> Vec<&'static Source> {
    let all = read_all(&["src"]);
    assert!(all.len() > 100, "the sources are where this test looks");
    all.into_iter().filter(|source| !source.is_test).collect()
}

#[test]
fn an_import_points_down_or_sideways_inside_one_folder() {
    let lib = std::fs::read_to_string(source::root().join("src/lib.rs")).unwrap();
    let layers = layers::listed_in(&lib);
    assert!(layers.len() > 10, "{layers:?}");
    let wrong: Vec<String> = product().iter().flat_map(|source| layers::breaches(source, &[], &layers)).collect();
    fail_if_any("imports that point up, or sideways into another folder", &wrong);
}

#[test]
fn the_folders_of_the_actors_form_no_cycle() {
    let list = std::fs::read_to_string(source::root().join("src/actor/mod.rs")).unwrap();
    let layers = layers::listed_in(&list);
    let modules = list.lines().filter(|line| line.starts_with("pub") && line.contains(" mod ")).count();
    assert!(modules >= 8 && layers.len() == modules, "each module has a layer: {layers:?}");
    let wrong: Vec<String> =
        product().iter().flat_map(|source| layers::breaches(source, &["actor"], &layers)).collect();
    fail_if_any("imports that point up, or sideways into another folder", &wrong);
}

#[test]
fn modules_of_these_folders_do_not_import_each_other_in_a_circle() {
    let all = read_all(&["src", "cluster/src", "chaos/src"]);
    for path in [
        "src/admin",
        "src/admin/auth",
        "src/admin/backend",
        "src/admin/http",
        "src/admin/routes",
        "src/admin/server",
        "src/admin/view",
        "src/csta",
        "src/gateway",
        "src/gateway/backend",
        "cluster/src/log",
        "chaos/src/live",
    ] {
        let is_inside = |source: &&Source| !source.is_test && source.path.starts_with(path);
        let sources: Vec<&Source> = all.iter().copied().filter(is_inside).collect();
        assert!(sources.len() > 3, "{path} is where this test looks");
        let folder: Vec<&str> = path.split('/').skip_while(|name| *name != "src").skip(1).collect();
        fail_if_any(&format!("an import circle in {path}"), &layers::cycle(&sources, &folder));
    }
    let [one, two, three, four] = [
        ("src/csta/one.rs", "use super::{Name, two::Two};"),
        ("src/csta/two.rs", "use crate::csta::three::Three;"),
        ("src/csta/three.rs", "use super::one;"),
        ("src/csta/four.rs", "use super::Name;"),
    ]
    .map(|(path, text)| Source::of(path, text));
    assert_eq!(layers::cycle(&[&one, &two, &three, &four], &["csta"]), ["one", "three", "two"]);
    assert!(layers::cycle(&[&one, &two, &four], &["csta"]).is_empty());
    let root = Source::of("src/csta/mod.rs", "pub use self::one::Name;");
    let two = Source::of("src/csta/two.rs", "use super::Name;");
    assert_eq!(layers::cycle(&[&root, &one, &two], &["csta"]), ["one", "two"], "through a re-export");
}

#[test]
fn the_layer_check_sees_every_spelling_of_an_import() {
    let lib = "// layer 0: messages and settings\npub mod sip;\n// layer 1\npub mod machine;\n// layer 2\npub mod cti;\npub mod store;\n";
    let layers = layers::listed_in(lib);
    let breaches = |path: &str, text: &str| layers::breaches(&Source::of(path, text), &[], &layers).len();
    for up in [
        "use crate::cti::AskId;",
        "use crate::{sip::Message, cti::AskId};",
        "use crate::{\n    sip,\n    cti::{AskId, LinkFailed},\n};",
        "use super::super::cti;",
        "fn f() -> crate::cti::AskId { todo() }",
        "pub use crate::cti as elsewhere;",
    ] {
        assert_eq!(breaches("src/machine/session.rs", up), 1, "{up}");
    }
    assert_eq!(breaches("src/store.rs", "use crate::cti::AskId;"), 1, "sideways into another folder");
    for fine in [
        "use crate::sip::Message;",
        "use crate::machine::call;",
        "use super::{call, dialog};",
        "// crate::cti is not named here\nconst A: &str = \"crate::cti\";",
        "#[cfg(test)]\nmod tests {\n    use crate::cti::AskId;\n}",
        "pub(crate) fn f() {}\npub(in crate::machine) fn g() {}",
    ] {
        assert_eq!(breaches("src/machine/session.rs", fine), 0, "{fine}");
    }
    let inner = layers::listed_in("// layer 0\npub mod node;\n// layer 1\npub mod link;\npub mod flow;\n");
    let breaches =
        |text: &str| layers::breaches(&Source::of("src/actor/link/timers.rs", text), &["actor"], &inner).len();
    assert_eq!(breaches("use crate::actor::flow;"), 1);
    assert_eq!(breaches("use crate::actor::{node::Node, flow::Flow};"), 1);
    assert_eq!(breaches("use super::super::flow;"), 1);
    assert_eq!(breaches("use super::LinkActor;\nuse crate::actor::node::Node;\nuse crate::flow;"), 0);
}

#[test]
fn decisions_use_no_clock_randomness_io_or_log() {
    let mut found = Vec::new();
    let is_machine = |source: &Source| source.path.contains("/machine/") || source.path.ends_with("/machine.rs");
    for source in product().iter().filter(|source| source.is_under(PURE) || is_machine(source)) {
        for (line, word) in words(&source.code) {
            if IMPURE.contains(&word) {
                found.push(format!("{}:{line}: {word}", source.path));
            }
        }
        found.extend(
            source::unordered_walks(&source.code).map(|(line, walk)| format!("{}:{line}: {walk}", source.path)),
        );
    }
    fail_if_any("pure code that is not", &found);
}

#[test]
fn a_walk_over_an_unordered_map_is_seen() {
    let walks = |code: &str| source::unordered_walks(code).count();
    let map = "struct S { open: HashMap<u32, u32> }\nfn f(s: &S) { ";
    for walk in ["for (a, b) in &s.open {}", "s.open.iter();", "s.open.keys();", "s.open.values();", "s.open.drain();"]
    {
        assert_eq!(walks(&format!("{map}{walk} }}")), 1, "{walk}");
    }
    assert_eq!(walks("fn f() { let mut seen = HashSet::new(); for a in seen {} }"), 1);
    assert_eq!(walks(&format!("{map}s.open.get(&1); s.other.iter(); }}")), 0);
}

#[test]
fn some_libraries_are_used_only_in_their_folder() {
    let mut found = Vec::new();
    for source in read_all(&["src"]) {
        for (line, word) in words(&source.code) {
            for (_, _, why) in
                RESERVED.iter().filter(|(reserved, places, _)| reserved.contains(&word) && !source.is_under(places))
            {
                found.push(format!("{}:{line}: {word} ({why})", source.path));
            }
        }
    }
    fail_if_any("identifiers outside their folder", &found);
}

#[test]
fn supervision_is_independent_of_the_product() {
    let mut found = Vec::new();
    for source in read_all(&["src/supervision"]) {
        let code = source.code.replace("crate::supervision", "").replace("pub(crate)", "");
        let is_foreign = |word: &str| word == "crate" || word.to_ascii_lowercase().contains("session");
        found.extend(
            words(&code)
                .filter(|(_, word)| is_foreign(word))
                .map(|(line, word)| format!("{}:{line}: {word}", source.path)),
        );
    }
    fail_if_any("names of the product in supervision", &found);
}

/// CI runs every ignored test, so no other reason can hold. `require` checks the reverse: its caller is ignored.
#[test]
fn a_test_is_ignored_only_because_it_needs_a_program() {
    let mut found = Vec::new();
    for source in read_all(&["src", "tests", "cluster", "chaos"]) {
        for (at, text) in source.text.lines().map(str::trim).enumerate() {
            if text.starts_with("#[ignore") && !text.starts_with("#[ignore = \"needs ") {
                found.push(format!("{}:{}: {text}", source.path, at + 1));
            }
        }
    }
    fail_if_any("ignored without \"needs …\"; a measurement belongs in benches", &found);
}

#[test]
fn each_assumption_about_openraft_names_a_test_that_exists() {
    let list = std::fs::read_to_string(source::root().join("cluster/OPENRAFT.md")).unwrap();
    let manifest = std::fs::read_to_string(source::root().join("cluster/Cargo.toml")).unwrap();
    let version = list.split('`').nth(1).unwrap();
    assert!(manifest.contains(&format!("openraft = {{ version = \"={version}\"")), "check the list for this version");
    let last_cells = list.lines().filter_map(|row| row.strip_suffix(" |")?.rsplit('|').next());
    let tests: Vec<&str> = last_cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)).collect();
    assert!(tests.len() >= 20, "{tests:?}");
    let sources = read_all(&["cluster", "tests"]);
    let exists = |test: &str| sources.iter().any(|source| source.text.contains(&format!("fn {test}(")));
    let missing: Vec<String> = tests.into_iter().filter(|test| !exists(test)).map(str::to_owned).collect();
    fail_if_any("tests that cluster/OPENRAFT.md names", &missing);
}
