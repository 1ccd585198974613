//! Checks the project's own rules that neither Cargo nor clippy can check, such as pure decisions.

#![cfg(test)]

mod libraries;
mod links;
mod source;

use source::{Source, read, read_all, words};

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
const PURE: &[&str] = &["src/protocol/", "src/core/", "src/presence/document/"];

fn fail_if_any(description: &str, found: &[String]) {
    assert!(found.is_empty(), "{description}:\n  {}\n", found.join("\n  "));
}

fn product() -> Vec<&'static Source> {
    let all = read_all(&["src"]);
    assert!(all.len() > 100, "the sources are where this test looks");
    all.into_iter().filter(|source| !source.is_test).collect()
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

/// Any file that the configuration names may hang.
#[test]
fn features_read_files_only_with_a_time_limit() {
    let features = [
        "src/http/",
        "src/integrations/",
        "src/presence/",
        "src/trunk/",
        "src/people/",
        "src/cti/icws/",
        "src/node/transport/",
        "src/ops/settings/",
        "src/phone-page/",
    ];
    let direct = ["fs::read(", "fs::read_to_string(", "fs::metadata(", "fs::File", " File::open("];
    let mut found = Vec::new();
    for source in product().iter().filter(|source| source.is_under(&features)) {
        for call in direct.iter().filter(|call| source.code.contains(**call)) {
            found.push(format!("{}: {call}", source.path));
        }
    }
    fail_if_any("use `config::files` instead", &found);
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
fn supervision_is_independent_of_the_product() {
    let sources = read_all(&["src/node/supervision"]);
    assert!(!sources.is_empty());
    let mut found = Vec::new();
    for source in sources {
        let code =
            source.code.replace("crate::supervision", "").replace("crate::runtime", "").replace("pub(crate)", "");
        let is_foreign = |word: &str| {
            ["crate", "lyncpin_protocol", "lyncpin_config", "lyncpin_core", "lyncpin_cti"].contains(&word)
                || word.to_ascii_lowercase().contains("session")
        };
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
fn each_crate_of_openraft_is_pinned_to_the_version_that_was_checked() {
    let [list, manifest, lock] = ["cluster/OPENRAFT.md", "cluster/Cargo.toml", "Cargo.lock"].map(read);
    let pin = format!("\"={}\"", list.split('`').nth(1).unwrap());
    let names = lock.lines().filter_map(|line| line.strip_prefix("name = \"")?.strip_suffix('"'));
    let crates: Vec<&str> = names.filter(|name| name.starts_with("openraft")).collect();
    assert!(crates.len() >= 4, "{crates:?}");
    let is_pinned = |name| manifest.lines().any(|line| line.starts_with(&format!("{name} = ")) && line.contains(&pin));
    let loose: Vec<String> = crates.into_iter().filter(|name| !is_pinned(*name)).map(str::to_owned).collect();
    fail_if_any("crates that lack the version of cluster/OPENRAFT.md", &loose);
}

/// Debian's own Rust is too old.
#[test]
fn each_guide_that_builds_names_the_oldest_rust_and_its_source() {
    let oldest = format!("Rust {}", env!("CARGO_PKG_RUST_VERSION"));
    for page in ["README.md", "docs/quick-start.md", "docs/install/pair.md"] {
        let text = read(page);
        assert!(text.contains(&oldest) && text.contains("(https://rustup.rs)"), "{page}");
    }
}

#[test]
fn each_assumption_about_openraft_names_a_test_that_exists() {
    let list = read("cluster/OPENRAFT.md");
    let last_cells = list.lines().filter_map(|row| row.strip_suffix(" |")?.rsplit('|').next());
    let tests: Vec<&str> = last_cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)).collect();
    assert!(tests.len() >= 20, "{tests:?}");
    let sources = read_all(&["cluster", "tests"]);
    let exists = |test: &str| sources.iter().any(|source| source.text.contains(&format!("fn {test}(")));
    let missing: Vec<String> = tests.into_iter().filter(|test| !exists(test)).map(str::to_owned).collect();
    fail_if_any("tests that cluster/OPENRAFT.md names", &missing);
}
