//! The list of all users, page by page. Each phone has one.

use std::sync::Arc;

use hyper::header::RANGE;
use serde_json::{Value, json};

use super::requests::{Answer, Answered, ApiRequest};
use crate::pbx::SharedPbx;

/// Users in one answer, as in a real contact centre.
const PAGE_MAX: usize = 200;

pub fn users_page(pbx: &SharedPbx, request: &ApiRequest) -> Answered {
    let wrong = |member: &str| Answer::refused(400, "error.request.invalidParameter", member);
    let query = request.uri.query().unwrap_or_default();
    if !query.split('&').any(|parameter| parameter == "select=extension") {
        return Err(wrong("select"));
    }
    let range = request.header(RANGE.as_str());
    let (first, last): (usize, usize) = match range.strip_prefix("items=").and_then(|range| range.split_once('-')) {
        Some((first, last)) => (first.parse().map_err(|_| wrong("Range"))?, last.parse().map_err(|_| wrong("Range"))?),
        None if range.is_empty() => (0, PAGE_MAX - 1),
        None => return Err(wrong("Range")),
    };
    let (extensions, total) = pbx.extensions(first, PAGE_MAX.min(last.saturating_add(1).saturating_sub(first)));
    let user = |extension: &Arc<str>| {
        json!({
            "configurationId": {"id": extension, "displayName": format!("Agent {extension}")},
            "extension": extension,
        })
    };
    let items: Vec<Value> = extensions.iter().map(user).collect();
    let range = format!("items {first}-{}/{total}", (first + items.len()).saturating_sub(1));
    Ok(Answer { range: Some(range), ..Answer::new(200, json!({"items": items})) })
}
