//! Links in Markdown, and the places in the manual that messages, comments and scripts name.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use crate::fail_if_any;
use crate::source::{read, root};

/// The folders with sources. Others may hold builds and the reports of test runs.
const FOLDERS: [&str; 8] = [".ci", "benches", "chaos", "cluster", "deploy", "docs", "src", "tests"];

/// The files at the top and in [`FOLDERS`], relative to the root.
fn files() -> Vec<String> {
    let mut found = Vec::new();
    let mut folders = vec![root().to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            let name = path.strip_prefix(root()).unwrap();
            if path.is_file() {
                found.push(name.display().to_string());
            } else if path.is_dir() && !name.ends_with("target") && FOLDERS.iter().any(|top| name.starts_with(top)) {
                folders.push(path);
            }
        }
    }
    found
}

/// The lines outside code blocks.
fn prose(markdown: &str) -> impl Iterator<Item = &str> {
    markdown.split("```").step_by(2).flat_map(str::lines)
}

/// The targets of links and pictures, without those on other servers.
fn targets(markdown: &str) -> Vec<&str> {
    let outside_code = prose(markdown).flat_map(|line| line.split('`').step_by(2));
    let all = outside_code.flat_map(|text| text.split("](").skip(1)).filter_map(|rest| rest.split(')').next());
    all.filter(|target| !target.contains("://")).collect()
}

/// As GitHub and `markdown.js` derive them from the headings.
fn anchors(markdown: &str) -> BTreeSet<String> {
    let headings = prose(markdown).filter(|line| line.starts_with('#')).filter_map(|line| line.split_once("# "));
    let is_kept = |c: &char| c.is_ascii_alphanumeric() || ['_', '-'].contains(c);
    headings.map(|(_, heading)| heading.to_lowercase().replace(' ', "-").chars().filter(is_kept).collect()).collect()
}

/// The place that a link on a page leads to, relative to the root.
fn resolve(page: &str, target: &str) -> String {
    if target.starts_with('#') {
        return format!("{page}{target}");
    }
    let mut parts: Vec<&str> = page.split('/').collect();
    parts.pop();
    for part in target.split('/') {
        if part == ".." && parts.last().is_some_and(|last| *last != "..") {
            parts.pop();
        } else {
            parts.push(part);
        }
    }
    parts.join("/")
}

fn exists(place: &str) -> bool {
    match place.split_once('#') {
        _ if place.starts_with("..") => false,
        Some((file, anchor)) => anchors(&read(file)).contains(anchor),
        None => root().join(place).exists(),
    }
}

/// Whether the package and the help have it, at the same place as the repository. `.ci/deb.sh` checks that for the
/// package, and `tests/admin_page/views.py` for the help.
fn is_in_manual(place: &str) -> bool {
    let file = place.split('#').next().unwrap();
    file == "CHANGELOG.md" || file.starts_with("docs/") && [".md", ".svg", ".png"].iter().any(|end| file.ends_with(end))
}

#[test]
fn every_link_resolves_in_the_repository_the_package_and_the_help() {
    let mut found = Vec::new();
    let mut links = 0;
    for page in files().iter().filter(|file| file.ends_with(".md")) {
        for target in targets(&read(page)) {
            links += 1;
            let place = resolve(page, target);
            if !exists(&place) {
                found.push(format!("{page}: {target} does not exist"));
            } else if is_in_manual(page) && !is_in_manual(&place) {
                found.push(format!("{page}: {target} is not in the package and the help"));
            }
        }
    }
    assert!(links > 200, "{links}");
    fail_if_any("broken links", &found);
}

#[test]
fn the_table_of_contents_lists_every_page() {
    let contents = read("docs/README.md");
    let items = contents.lines().filter(|line| line.starts_with("* ["));
    let listed: Vec<String> = items.map(|item| resolve("docs/README.md", targets(item)[0])).collect();
    let mut missing = files();
    missing.retain(|file| {
        is_in_manual(file) && file.ends_with(".md") && file != "docs/README.md" && !listed.contains(file)
    });
    fail_if_any("pages that docs/README.md does not list", &missing);
}

/// Messages, comments, units and alert rules name a place as `docs/operate/backup.md#restore`.
#[test]
fn every_page_that_the_sources_name_exists() {
    let files = files();
    let is_path = |c: char| c.is_ascii_alphanumeric() || "_-./#".contains(c);
    let mut found = Vec::new();
    // The fuzzer's seeds and the files of released versions keep their old text.
    let is_frozen = |file: &str| file.starts_with("tests/fuzz/") || file.starts_with("tests/released/");
    for file in files.iter().filter(|file| !file.ends_with(".md") && !is_frozen(file)) {
        let text = read(file);
        for (at, _) in text.match_indices(".md") {
            let before = text[..at].rsplit(|c| !is_path(c)).next().unwrap();
            let after = text[at..].split(|c| !is_path(c)).next().unwrap().trim_end_matches(['.', '#']);
            let is_wrong = match before.find("docs/") {
                Some(start) => !exists(&format!("{}{after}", &before[start..])),
                // The guides were named in capitals before the manual had its folder.
                None => {
                    let name = format!("{}.md", before.rsplit('/').next().unwrap());
                    name.starts_with(char::is_uppercase) && !files.iter().any(|other| Path::new(other).ends_with(&name))
                }
            };
            if is_wrong {
                found.push(format!("{file}: {before}{after}"));
            }
        }
    }
    fail_if_any("places that do not exist", &found);
}
