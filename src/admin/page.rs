//! Serves the admin page, the phone page and the manual. A page sends requests only to the node that served it.

#[cfg(any(reads_pages_from_disk, test))]
mod files;

use std::borrow::Cow;

use axum::Router;
use axum::extract::Path;
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;

/// Released names of files, each with its present name.
const ALIASES: [(&str, &str); 6] = [
    ("recent_dialogs_mobile.css", "parts.css"),
    ("told.js", "recent.js"),
    ("words.js", "labels.js"),
    ("happened.js", "history_row.js"),
    ("order.js", "sort.js"),
    ("USER_GUIDE.md", "PHONE_GUIDE.md"),
];

/// No external and no inline content, no conversion of text to markup (Trusted Types), and no embedding in
/// frames.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                      base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; \
                      trusted-types 'none'";

/// The same with a manifest, and with one Trusted Types policy for the address of the service worker.
const PHONE_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                            manifest-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; \
                            require-trusted-types-for 'script'; trusted-types phone-worker";

/// For the listeners of the phone page. The installed app opens `/phone`, which the admin port has too.
pub fn phone_routes() -> Router {
    Router::new().route("/", get(phone)).route("/phone", get(phone)).route("/page/{part}", get(part))
}

/// The phone page, also on the listeners of [phone_page].
#[utoipa::path(
    get, path = "/phone", operation_id = "phonePage", tag = "Page",
    responses(
        (
            status = 200,
            body = String,
            content_type = "text/html",
            description = "The page. It loads its data from this API.",
        ),
    ),
)]
pub(super) async fn phone() -> Response {
    let mut response = served("phone.html");
    response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(PHONE_POLICY));
    response
}

/// The operator's page.
#[utoipa::path(
    get, path = "/", operation_id = "page", tag = "Page",
    responses(
        (
            status = 200,
            body = String,
            content_type = "text/html",
            description = "The page. It loads its data from this API.",
        ),
    ),
)]
pub(super) async fn index() -> Response {
    served("index.html")
}

/// A part of the operator's page.
#[utoipa::path(
    get, path = "/page/{part}", operation_id = "pagePart", tag = "Page",
    params(("part" = String, Path)),
    responses(
        (
            status = 200,
            content(
                (String = "text/css"), (String = "text/javascript"), (String = "image/svg+xml"),
                (String = "text/markdown"), (String = "application/manifest+json"), (String = "text/plain"),
                (String = "image/png"),
            ),
            description = "A style sheet, script, picture, manifest or page of the manual.",
        ),
        (status = 404, body = String, description = "The page has no such part."),
    ),
)]
pub(super) async fn part(Path(name): Path<String>) -> Response {
    let name = ALIASES.iter().find(|(previous, _)| *previous == name).map_or(name.as_str(), |(_, present)| present);
    if name.ends_with(".html") {
        return no_such_part();
    }
    served(&moved_guide(name).unwrap_or_else(|| name.to_owned()))
}

fn no_such_part() -> Response {
    (
        StatusCode::NOT_FOUND,
        "the page has no such part
",
    )
        .into_response()
}

/// The content type and the content of a file. `build.rs` writes the table.
#[cfg(not(reads_pages_from_disk))]
fn file(name: &str) -> Option<(&'static str, Cow<'static, [u8]>)> {
    const FILES: &[(&str, &str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/files.rs"));
    let (_, kind, content) = FILES.iter().find(|(candidate, ..)| *candidate == name)?;
    Some((kind, Cow::Borrowed(content)))
}

/// A development build reads the source tree, so that an edited file needs no compiler.
#[cfg(reads_pages_from_disk)]
fn file(name: &str) -> Option<(&'static str, Cow<'static, [u8]>)> {
    let file = files::list().ok()?.into_iter().find(|file| file.name == name)?;
    Some((file.kind, Cow::Owned(std::fs::read(file.path).ok()?)))
}

/// The present name of a released guide such as `PHONES.md`.
fn moved_guide(name: &str) -> Option<String> {
    let guide = name.strip_suffix(".md")?;
    let (_, moved) = file("help_moved.txt")?;
    let (_, page) = str::from_utf8(&moved)
        .ok()?
        .lines()
        .filter_map(|line| line.split_once(' '))
        .find(|(released, _)| *released == guide)?;
    Some(page.trim_start_matches("docs/").replace('/', "."))
}

fn served(name: &str) -> Response {
    let Some((kind, content)) = file(name) else { return no_such_part() };
    let mut response = content.into_response();
    let headers = response.headers_mut();
    for (name, value) in [
        (header::CONTENT_TYPE, kind),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::CACHE_CONTROL, "no-cache"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
        (HeaderName::from_static("cross-origin-opener-policy"), "same-origin"),
        (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
    response
}

#[cfg(test)]
mod tests {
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
    async fn released_names_of_files_are_still_served() {
        for (name, _) in ALIASES {
            assert_eq!(part(Path(name.to_owned())).await.status(), 200, "{name}");
        }
        for name in ["other.js", "../../Cargo.toml", "jsconfig.json", "index.html"] {
            assert_eq!(part(Path(name.to_owned())).await.status(), 404, "{name}");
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
        assert!(!POLICY.contains("unsafe"));
        assert_eq!(PHONE_POLICY.replace("manifest-src 'self'; ", "").replace("phone-worker", "'none'"), POLICY);
    }
}
