//! The page of all routes, from the OpenAPI document.

use serde_json::Value;

use super::{Page, code, prose};
use crate::gateway::api::API;

const INTRODUCTION: &str = "\
This page lists every route of the admin port. The admin page and `lyncpin ctl` use the same routes. Each node serves
the OpenAPI document at `/api/openapi.json`, which adds the members of each request and response, and examples.

A program sends a token in the header `Authorization: Bearer`. [Accounts](../operate/accounts.md) explains tokens and
roles. A route with a role answers 401 without a valid token, 403 if the role is too low, and 429 above the rate limit.";

pub(super) fn page() -> Page {
    let document: Value = serde_json::from_str(API.document()).expect("the document is JSON");
    let mut page = Page::new("API");
    page.paragraph(INTRODUCTION);
    page.paragraph(&prose(text(&document["info"]["description"])));
    for tag in elements(&document["tags"]) {
        page.heading(2, text(&tag["name"]));
        for (path, methods) in members(&document["paths"]) {
            for (method, operation) in members(methods).filter(|(_, operation)| operation["tags"][0] == tag["name"]) {
                page.heading(3, &format!("{} {path}", method.to_uppercase()));
                add_operation(&mut page, &document, operation);
            }
        }
    }
    page
}

fn add_operation(page: &mut Page, document: &Value, operation: &Value) {
    let role = match operation["x-lyncpin-role"].as_str() {
        Some(role) => format!("The lowest role is `{role}`."),
        None => "It needs no token.".to_owned(),
    };
    page.paragraph(&prose(&format!("{} {} {role}", text(&operation["summary"]), text(&operation["description"]))));
    let parameters = elements(&operation["parameters"]).map(|parameter| {
        let parameter = resolved(document, parameter);
        let default = parameter["schema"].get("default").filter(|value| *value != "" && !value.is_null());
        let default = match default {
            None if parameter["required"] == true && parameter["in"] == "query" => "required".to_owned(),
            _ => code(&default.map(Value::to_string).unwrap_or_default()),
        };
        [
            code(text(&parameter["name"])),
            text(&parameter["in"]).to_owned(),
            prose(text(&parameter["description"])),
            default,
        ]
    });
    page.table(["parameter", "in", "meaning", "default"], parameters);
    // The introduction has these.
    let own = members(&operation["responses"])
        .filter(|(status, response)| response["$ref"].is_null() || !["401", "403", "429"].contains(&status.as_str()));
    let rows =
        own.map(|(status, response)| [status.clone(), prose(text(&resolved(document, response)["description"]))]);
    page.table(["status", "meaning"], rows);
}

/// The object that a `$ref` names, or the value itself.
fn resolved<'v>(document: &'v Value, value: &'v Value) -> &'v Value {
    value["$ref"].as_str().and_then(|place| document.pointer(place.trim_start_matches('#'))).unwrap_or(value)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn elements(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}
