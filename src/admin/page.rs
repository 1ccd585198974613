//! The admin page and the phone page: a few files inside the program. It sends requests only to the node that served it.

use axum::Router;
use axum::extract::Path;
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;

const CSS: &str = "text/css; charset=utf-8";
const JS: &str = "text/javascript; charset=utf-8";

/// Each part of the page: its name under `/page/`, its content type, its text.
const PARTS: &[(&str, &str, &str)] = &[
    ("page.css", CSS, include_str!("../web/shared/page.css")),
    ("parts.css", CSS, include_str!("../web/admin/parts.css")),
    ("recent_dialogs_mobile.css", CSS, include_str!("../web/admin/recent_dialogs_mobile.css")),
    ("frame.css", CSS, include_str!("../web/admin/frame.css")),
    ("help.css", CSS, include_str!("../web/admin/help.css")),
    ("forms.css", CSS, include_str!("../web/admin/forms.css")),
    ("guide.css", CSS, include_str!("../web/admin/guide.css")),
    ("views.css", CSS, include_str!("../web/admin/views.css")),
    ("users.css", CSS, include_str!("../web/admin/users.css")),
    ("accounts.css", CSS, include_str!("../web/admin/accounts.css")),
    ("phone_book.css", CSS, include_str!("../web/admin/phone_book.css")),
    ("history.css", CSS, include_str!("../web/admin/history.css")),
    ("overview.css", CSS, include_str!("../web/admin/overview.css")),
    ("systems.css", CSS, include_str!("../web/admin/systems.css")),
    ("phone.css", CSS, include_str!("../web/phone/phone.css")),
    ("phone_calls.css", CSS, include_str!("../web/phone/phone_calls.css")),
    ("phone_dialogs.css", CSS, include_str!("../web/phone/phone_dialogs.css")),
    ("phone_lists.css", CSS, include_str!("../web/phone/phone_lists.css")),
    ("phone.webmanifest", "application/manifest+json", include_str!("../web/phone/phone.webmanifest")),
    ("icon.svg", "image/svg+xml", include_str!("../web/shared/icon.svg")),
    ("main.js", JS, include_str!("../web/admin/main.js")),
    ("accounts.js", JS, include_str!("../web/admin/accounts.js")),
    ("crm_tokens.js", JS, include_str!("../web/admin/crm_tokens.js")),
    ("actions.js", JS, include_str!("../web/admin/actions.js")),
    ("api.js", JS, include_str!("../web/admin/api.js")),
    ("phone_book.js", JS, include_str!("../web/admin/phone_book.js")),
    ("dom.js", JS, include_str!("../web/shared/dom.js")),
    ("graph.js", JS, include_str!("../web/admin/graph.js")),
    ("history_row.js", JS, include_str!("../web/admin/history_row.js")),
    ("history.js", JS, include_str!("../web/admin/history.js")),
    ("http.js", JS, include_str!("../web/shared/http.js")),
    ("links.js", JS, include_str!("../web/admin/links.js")),
    ("own_password.js", JS, include_str!("../web/admin/own_password.js")),
    ("pair.js", JS, include_str!("../web/admin/pair.js")),
    ("phone.js", JS, include_str!("../web/phone/phone.js")),
    ("phone_api.js", JS, include_str!("../web/phone/phone_api.js")),
    ("phone_calls.js", JS, include_str!("../web/phone/phone_calls.js")),
    ("phone_commands.js", JS, include_str!("../web/phone/phone_commands.js")),
    ("phone_events.js", JS, include_str!("../web/phone/phone_events.js")),
    ("phone_password.js", JS, include_str!("../web/phone/phone_password.js")),
    ("phone_people.js", JS, include_str!("../web/phone/phone_people.js")),
    ("phone_actions.js", JS, include_str!("../web/phone/phone_actions.js")),
    ("phone_choice.js", JS, include_str!("../web/phone/phone_choice.js")),
    ("phone_keyboard.js", JS, include_str!("../web/phone/phone_keyboard.js")),
    ("phone_keypad.js", JS, include_str!("../web/phone/phone_keypad.js")),
    ("phone_language.js", JS, include_str!("../web/phone/phone_language.js")),
    ("phone_link.js", JS, include_str!("../web/phone/phone_link.js")),
    ("phone_lists.js", JS, include_str!("../web/phone/phone_lists.js")),
    ("phone_notifications.js", JS, include_str!("../web/phone/phone_notifications.js")),
    ("phone_prompt.js", JS, include_str!("../web/phone/phone_prompt.js")),
    ("phone_recent.js", JS, include_str!("../web/phone/phone_recent.js")),
    ("phone_search.js", JS, include_str!("../web/phone/phone_search.js")),
    ("phone_settings.js", JS, include_str!("../web/phone/phone_settings.js")),
    ("phone_sign_in.js", JS, include_str!("../web/phone/phone_sign_in.js")),
    ("phone_tabs.js", JS, include_str!("../web/phone/phone_tabs.js")),
    ("phone_texts_de.js", JS, include_str!("../web/phone/phone_texts_de.js")),
    ("phone_texts_en.js", JS, include_str!("../web/phone/phone_texts_en.js")),
    ("phone_texts_ja.js", JS, include_str!("../web/phone/phone_texts_ja.js")),
    ("phone_tokens.js", JS, include_str!("../web/phone/phone_tokens.js")),
    ("phone_worker.js", JS, include_str!("../web/phone/phone_worker.js")),
    ("sessions.js", JS, include_str!("../web/admin/sessions.js")),
    ("settings.js", JS, include_str!("../web/admin/settings.js")),
    ("help.js", JS, include_str!("../web/admin/help.js")),
    ("help_moved.txt", "text/plain; charset=utf-8", MOVED),
    ("icons.js", JS, include_str!("../web/shared/icons.js")),
    ("markdown.js", JS, include_str!("../web/shared/markdown.js")),
    ("controls.js", JS, include_str!("../web/admin/controls.js")),
    ("guide.js", JS, include_str!("../web/admin/guide.js")),
    ("link_address.js", JS, include_str!("../web/admin/link_address.js")),
    ("machines.js", JS, include_str!("../web/admin/machines.js")),
    ("section_form.js", JS, include_str!("../web/admin/section_form.js")),
    ("setting_fields.js", JS, include_str!("../web/admin/setting_fields.js")),
    ("setting_labels.js", JS, include_str!("../web/admin/setting_labels.js")),
    ("setting_problems.js", JS, include_str!("../web/admin/setting_problems.js")),
    ("setting_tables.js", JS, include_str!("../web/admin/setting_tables.js")),
    ("setting_tests.js", JS, include_str!("../web/admin/setting_tests.js")),
    ("setting_topics.js", JS, include_str!("../web/admin/setting_topics.js")),
    ("setting_values.js", JS, include_str!("../web/admin/setting_values.js")),
    ("setting_versions.js", JS, include_str!("../web/admin/setting_versions.js")),
    ("site_settings.js", JS, include_str!("../web/admin/site_settings.js")),
    ("sign_in.js", JS, include_str!("../web/admin/sign_in.js")),
    ("sort.js", JS, include_str!("../web/admin/sort.js")),
    ("systems.js", JS, include_str!("../web/admin/systems.js")),
    ("recent.js", JS, include_str!("../web/admin/recent.js")),
    ("trace.js", JS, include_str!("../web/admin/trace.js")),
    ("extensions.js", JS, include_str!("../web/admin/extensions.js")),
    ("import_columns.js", JS, include_str!("../web/admin/import_columns.js")),
    ("person.js", JS, include_str!("../web/admin/person.js")),
    ("refusals.js", JS, include_str!("../web/admin/refusals.js")),
    ("user_fields.js", JS, include_str!("../web/admin/user_fields.js")),
    ("user_card.js", JS, include_str!("../web/admin/user_card.js")),
    ("user_edit.js", JS, include_str!("../web/admin/user_edit.js")),
    ("user_import.js", JS, include_str!("../web/admin/user_import.js")),
    ("users.js", JS, include_str!("../web/admin/users.js")),
    ("verdict.js", JS, include_str!("../web/admin/verdict.js")),
    ("views.js", JS, include_str!("../web/admin/views.js")),
    ("webhooks.js", JS, include_str!("../web/admin/webhooks.js")),
    ("labels.js", JS, include_str!("../web/shared/labels.js")),
];

/// The files of `docs/` and the changelog, which the page shows as its help. `docs/operate/backup.md` has the name
/// `operate.backup.md`. `build.rs` lists them.
const MANUAL: &[(&str, &str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/manual.rs"));

/// Released addresses of the help, each with its present place. `help.js` also reads them.
const MOVED: &str = include_str!("../web/admin/help_moved.txt");

/// Released names of files, each with its present name.
const ALIASES: [(&str, &str); 5] = [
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
    let mut response = served("text/html; charset=utf-8", include_str!("../web/phone/phone.html"));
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
    served("text/html; charset=utf-8", include_str!("../web/admin/index.html"))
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
    let name = moved_guide(name).unwrap_or_else(|| name.to_owned());
    let parts = PARTS.iter().map(|&(name, kind, text)| (name, kind, text.as_bytes()));
    match parts.chain(MANUAL.iter().copied()).find(|(candidate, _, _)| *candidate == name) {
        Some((_, kind, content)) => served(kind, content),
        None => (StatusCode::NOT_FOUND, "the page has no such part\n").into_response(),
    }
}

/// The name in [`MANUAL`] of a released guide such as `PHONES.md`.
fn moved_guide(name: &str) -> Option<String> {
    let guide = name.strip_suffix(".md")?;
    let (_, page) = MOVED.lines().filter_map(|line| line.split_once(' ')).find(|(released, _)| *released == guide)?;
    Some(page.trim_start_matches("docs/").replace('/', "."))
}

fn served(kind: &'static str, content: impl IntoResponse) -> Response {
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

    const PAGES: [&str; 2] = [include_str!("../web/admin/index.html"), include_str!("../web/phone/phone.html")];

    fn script() -> impl Iterator<Item = (&'static str, &'static str)> {
        PARTS.iter().filter(|(_, kind, _)| *kind == JS).map(|(name, _, text)| (*name, *text))
    }

    #[test]
    fn every_part_the_page_names_is_there_and_every_part_is_named() {
        let all: String = script().map(|(_, text)| text).chain(PAGES).collect();
        for (name, _, _) in PARTS {
            let is_named = all.contains(&format!("/page/{name}\"")) || all.contains(&format!("\"./{name}\""));
            assert!(is_named, "no file refers to {name}");
        }
        for (_, rest) in
            all.split("from \"./").skip(1).filter_map(|rest| rest.split_once('"').map(|(name, _)| ((), name)))
        {
            assert!(PARTS.iter().any(|(name, _, _)| *name == rest), "{rest} is imported and not there");
        }
    }

    #[tokio::test]
    async fn released_names_of_files_are_still_served() {
        for (name, status) in
            [("told.js", 200), ("words.js", 200), ("happened.js", 200), ("order.js", 200), ("other.js", 404)]
        {
            assert_eq!(part(Path(name.to_owned())).await.status(), status, "{name}");
        }
    }

    #[test]
    fn nothing_inline_nothing_from_elsewhere_and_no_text_becomes_markup() {
        for inline in ["<style", "style=\"", "onclick", "onload", "javascript:"] {
            assert!(PAGES.iter().all(|html| !html.contains(inline)), "{inline}");
        }
        for (name, text) in script() {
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
        let pages = PAGES.map(|html| ("a page", "", html));
        for (name, _, text) in PARTS.iter().chain(&pages) {
            let away = text.replace("http://www.w3.org/2000/svg", "");
            assert!(!away.contains("http://") && !away.contains("https://") && !away.contains("url("), "{name}");
        }
        assert!(!POLICY.contains("unsafe"));
        assert_eq!(PHONE_POLICY.replace("manifest-src 'self'; ", "").replace("phone-worker", "'none'"), POLICY);
    }
}
