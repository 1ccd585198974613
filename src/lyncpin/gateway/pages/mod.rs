//! The files of the admin page, the phone page and the manual.

#[cfg(any(reads_pages_from_disk, test))]
mod files;

use std::borrow::Cow;

use lyncpin_http::page::PageFile;

/// The content type and the content of a file. `build.rs` writes the table.
#[cfg(not(reads_pages_from_disk))]
pub(super) fn file(name: &str) -> Option<PageFile> {
    const FILES: &[(&str, &str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/files.rs"));
    let (_, kind, content) = FILES.iter().find(|(candidate, ..)| *candidate == name)?;
    Some((kind, Cow::Borrowed(content)))
}

/// A development build reads the source tree, so that an edited file needs no compiler.
#[cfg(reads_pages_from_disk)]
pub(super) fn file(name: &str) -> Option<PageFile> {
    let file = files::list().ok()?.into_iter().find(|file| file.name == name)?;
    Some((file.kind, Cow::Owned(std::fs::read(file.path).ok()?)))
}

#[cfg(test)]
mod tests {
    use axum::extract::{Path, State};
    use lyncpin_http::page::{PageFiles, part};

    use super::*;

    /// The name and the text of each file in `src/web` whose name has this ending.
    fn texts(ending: &str) -> Vec<(String, String)> {
        let of_pages = |file: &files::File| file.path.starts_with(concat!(env!("CARGO_MANIFEST_DIR"), "/src/web"));
        let found = files::list().unwrap().into_iter().filter(|file| of_pages(file) && file.name.ends_with(ending));
        let texts: Vec<_> = found.map(|file| (file.name, std::fs::read_to_string(file.path).unwrap())).collect();
        assert!(!texts.is_empty());
        texts
    }

    #[test]
    fn no_two_files_have_one_name() {
        let mut names: Vec<String> = files::list().unwrap().into_iter().map(|file| file.name).collect();
        names.sort();
        assert_eq!(names.windows(2).find(|pair| pair[0] == pair[1]), None);
    }

    #[test]
    fn each_file_is_served_with_its_type_and_content() {
        for listed in files::list().unwrap() {
            let (kind, content) = file(&listed.name).unwrap();
            assert_eq!(kind, listed.kind, "{}", listed.name);
            assert!(content == std::fs::read(listed.path).unwrap(), "{} is outdated", listed.name);
        }
    }

    #[test]
    fn every_part_the_page_names_is_there_and_every_part_is_named() {
        let all: String = [texts(".js"), texts(".html")].concat().into_iter().map(|(_, text)| text).collect();
        for (name, _) in texts("").iter().filter(|(name, _)| !name.ends_with(".html")) {
            let is_named = all.contains(&format!("/page/{name}\"")) || all.contains(&format!("\"./{name}\""));
            assert!(is_named, "no file refers to {name}");
        }
        for (name, _) in all.split("from \"./").skip(1).filter_map(|rest| rest.split_once('"')) {
            assert!(file(name).is_some(), "{name} is imported and not there");
        }
    }

    #[tokio::test]
    async fn only_the_parts_of_the_pages_are_served() {
        assert_eq!(part(State(PageFiles(file)), Path("help.js".to_owned())).await.status(), 200);
        for name in ["other.js", "../../Cargo.toml", "jsconfig.json", "index.html"] {
            assert_eq!(part(State(PageFiles(file)), Path(name.to_owned())).await.status(), 404, "{name}");
        }
    }

    #[test]
    fn nothing_inline_nothing_from_elsewhere_and_no_text_becomes_markup() {
        for inline in ["<style", "style=\"", "onclick", "onload", "javascript:"] {
            assert!(texts(".html").iter().all(|(_, html)| !html.contains(inline)), "{inline}");
        }
        for (name, text) in texts(".js") {
            for way in [
                "innerHTML",
                "outerHTML",
                "insertAdjacentHTML",
                "document.write",
                "eval(",
                "new Function",
                ".style.",
                "DOMParser",
            ] {
                assert!(!text.contains(way), "{name}: {way}");
            }
        }
        for (name, text) in texts("") {
            let away = text.replace("http://www.w3.org/2000/svg", "");
            assert!(!away.contains("http://") && !away.contains("https://") && !away.contains("url("), "{name}");
        }
    }
}
