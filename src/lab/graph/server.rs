//! HTTP for the sign-in service, for Graph, and for a page that shows who is in a call.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use lyncpin_node::clock::{Clock, now_ms};
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use serde_json::{Map, Value, json};

use super::tenant::{
    CLIENT_ID, Fate, Fields, Person, READ_USERS, Registration, Service, TENANT, Tenant, WRITE_PRESENCE, token_endpoint,
};

pub(super) struct Cloud {
    pub tenant: Mutex<Tenant>,
    pub registration: Mutex<Registration>,
    pub clock: Clock,
}

impl Cloud {
    pub fn in_call(&self) -> Vec<String> {
        let mut tenant = self.tenant.lock();
        let people = tenant.in_call(self.clock.now().0);
        let mut names: Vec<String> = people.into_iter().map(|at| tenant.people[at].name.clone()).collect();
        names.sort();
        names
    }

    /// Checks token, permission and quota. `execute` returns `None` if the request is malformed.
    async fn serve(
        &self,
        service: Service,
        head: &Parts,
        execute: &(dyn Fn(&mut Tenant) -> Option<(u16, Value)> + Sync),
    ) -> Response {
        let token = header(head, "authorization").strip_prefix("Bearer ").unwrap_or_default();
        let (permission, denial) = match service {
            Service::Directory => (READ_USERS, "Authorization_RequestDenied"),
            Service::Presence => (WRITE_PRESENCE, "Forbidden"),
        };
        match self.registration.lock().allows(token, permission, now_ms()) {
            None => return respond(error(401, "InvalidAuthenticationToken", "The token is invalid or has expired.")),
            Some(false) => return respond(error(403, denial, "Insufficient privileges to complete the operation.")),
            Some(true) => {}
        }
        let fate = self.tenant.lock().admit(service, self.clock.now().0);
        match fate {
            Fate::Served => {}
            Fate::Slow { ms } => tokio::time::sleep(Duration::from_millis(ms)).await,
            Fate::Throttled { retry_after_ms } => {
                let retry_after = [("retry-after", (retry_after_ms as f64 / 1_000.0).to_string())];
                return (retry_after, respond(error(429, "TooManyRequests", "Please retry later."))).into_response();
            }
            Fate::Unavailable { takes_effect } => {
                if takes_effect {
                    execute(&mut self.tenant.lock());
                }
                return respond(error(503, "ServiceNotAvailable", "The service is not available."));
            }
        }
        let result = execute(&mut self.tenant.lock());
        result.map_or_else(|| self.violation(), respond)
    }

    fn violation(&self) -> Response {
        self.tenant.lock().counts.violations += 1;
        respond(error(400, "BadRequest", "The request is malformed or incorrect."))
    }
}

pub(super) async fn answer(State(cloud): State<Arc<Cloud>>, head: Parts, body: String) -> Response {
    // Microsoft's libraries require https, so their test acts as a proxy that ends TLS.
    let scheme = if header(&head, "x-forwarded-proto") == "https" { "https" } else { "http" };
    let origin = format!("{scheme}://{}", header(&head, "host"));
    let path: Vec<&str> = head.uri.path().split('/').skip(1).collect();
    let media_type = header(&head, "content-type").split(';').next().unwrap_or_default();
    match (head.method.as_str(), path.as_slice(), media_type) {
        ("GET", [""], _) => {
            let people = cloud.in_call();
            let page = format!("Microsoft Teams (simulated)\n\nIn a call: {}\n\n{}\n", people.len(), people.join("\n"));
            ([("refresh", "1")], page).into_response()
        }
        ("GET", ["in-call"], _) => respond((200, cloud.in_call().into())),
        ("GET", [TENANT, "v2.0", ".well-known", "openid-configuration"], _) => {
            let endpoints = json!({
                "issuer": format!("{origin}/{TENANT}/v2.0"),
                "authorization_endpoint": format!("{origin}/{TENANT}/oauth2/v2.0/authorize"),
                "token_endpoint": token_endpoint(&origin),
            });
            respond((200, endpoints))
        }
        ("POST", [tenant, "oauth2", "v2.0", "token"], "application/x-www-form-urlencoded") => {
            respond(cloud.registration.lock().sign_in(&origin, tenant, &fields(&body), now_ms()))
        }
        ("GET", ["v1.0", "users"], _) => {
            let query = fields(head.uri.query().unwrap_or_default());
            cloud.serve(Service::Directory, &head, &|tenant| users(tenant, &query)).await
        }
        ("POST", ["v1.0", "users", id, "presence", action], "application/json") => {
            let execute = |tenant: &mut Tenant| presence(tenant, id, action, &body, cloud.clock.now().0);
            cloud.serve(Service::Presence, &head, &execute).await
        }
        (_, ["v1.0", ..], _) => cloud.violation(),
        _ => StatusCode::NOT_FOUND.into_response(),
    }
}

fn header<'h>(head: &'h Parts, name: &str) -> &'h str {
    head.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

/// Reads a form or a query.
fn fields(text: &str) -> Fields {
    let decoded = |text: &str| percent_decode_str(&text.replace('+', " ")).decode_utf8_lossy().into_owned();
    let pairs = text.split('&').filter_map(|pair| pair.split_once('='));
    pairs.map(|(name, value)| (decoded(name), decoded(value))).collect()
}

fn respond((status, body): (u16, Value)) -> Response {
    let status = StatusCode::from_u16(status).expect("each status of this module has three digits");
    if body.is_null() { status.into_response() } else { (status, axum::Json(body)).into_response() }
}

// Graph's requests for users and presence. Anything undocumented is malformed.

/// An object id ends with the person's position.
const ID_PREFIX: &str = "0a8bf3dc-eca7-46b7-bad1-";
const PAIRS: [(&str, &str); 5] = [
    ("Available", "Available"),
    ("Busy", "InACall"),
    ("Busy", "InAConferenceCall"),
    ("Away", "Away"),
    ("DoNotDisturb", "Presenting"),
];

type Property = fn(&Person) -> &str;

pub(super) fn error(status: u16, code: &str, message: &str) -> (u16, Value) {
    (status, json!({ "error": { "code": code, "message": message } }))
}

/// `GET /users`. `None`: malformed.
pub(super) fn users(tenant: &mut Tenant, query: &Fields) -> Option<(u16, Value)> {
    let terms = terms(query.get("$filter")?)?;
    let selected = query.get("$select").map_or("id,displayName,mail,userPrincipalName", String::as_str);
    tenant.counts.lookups += 1;
    let mut found = Vec::new();
    for (at, person) in tenant.people.iter().enumerate() {
        if terms.iter().any(|(property, value)| property(person).eq_ignore_ascii_case(value)) {
            let all = json!({
                "id": format!("{ID_PREFIX}{at:012}"), "displayName": person.name, "imAddresses": [person.sip],
                "userPrincipalName": person.principal_name, "mail": Some(&person.mail).filter(|mail| !mail.is_empty()),
            });
            let members = selected.split(',').map(|name| Some((name.to_owned(), all.get(name)?.clone())));
            found.push(members.collect::<Option<Map<_, _>>>()?);
        }
    }
    Some((200, json!({ "value": found })))
}

/// The comparisons of an OData filter, which `or` joins.
fn terms(mut filter: &str) -> Option<Vec<(Property, String)>> {
    let mut terms = Vec::new();
    loop {
        let (left, right) = filter.split_once(" eq '")?;
        let (property, end): (Property, &str) = match left {
            "userPrincipalName" => (|person| &person.principal_name, ""),
            "mail" => (|person| &person.mail, ""),
            _ => {
                left.strip_prefix("imAddresses/any(")?.split_once(':').filter(|(declared, used)| declared == used)?;
                (|person| &person.sip, ")")
            }
        };
        // Within a literal, a quote is doubled.
        let length = right.replace("''", "__").find('\'')?;
        terms.push((property, right[..length].replace("''", "'")));
        match right[length + 1..].strip_prefix(end)? {
            "" => return Some(terms),
            rest => filter = rest.strip_prefix(" or ")?,
        }
    }
}

/// `POST /users/ID/presence/ACTION`. `None`: malformed.
pub(super) fn presence(tenant: &mut Tenant, id: &str, action: &str, body: &str, now: u64) -> Option<(u16, Value)> {
    let mut body: Fields = serde_json::from_str(body).ok()?;
    body.remove("sessionId").filter(|session| session == CLIENT_ID)?;
    let person: usize = id.strip_prefix(ID_PREFIX)?.parse().ok()?;
    if tenant.people.get(person).is_some_and(|person| tenant.forbidden.contains(&person.name)) {
        return Some(error(403, "Forbidden", "The presence of this user cannot be changed."));
    }
    let exists = match action {
        _ if person >= tenant.people.len() => false,
        "setPresence" => {
            let lasts_s = body.remove("expirationDuration").map_or(Some(300), |text| seconds(&text))?;
            let pair = (body.get("availability")?.as_str(), body.get("activity")?.as_str());
            if body.len() > 2 || !PAIRS.contains(&pair) || !(300..=4 * 3_600).contains(&lasts_s) {
                return None;
            }
            tenant.set(person, pair.1 == "InACall", lasts_s * 1_000, now);
            true
        }
        "clearPresence" if body.is_empty() => tenant.clear(person, now),
        _ => return None,
    };
    Some(if exists { (200, Value::Null) } else { error(404, "NotFound", "") })
}

/// A duration of ISO 8601, such as `PT1H30M`.
fn seconds(duration: &str) -> Option<u64> {
    let (mut rest, mut seconds) = (duration.strip_prefix("PT")?, 0);
    for (unit, factor) in [('H', 3_600), ('M', 60), ('S', 1)] {
        if let Some((number, after)) = rest.split_once(unit) {
            seconds += u64::from(number.parse::<u32>().ok()?) * factor;
            rest = after;
        }
    }
    rest.is_empty().then_some(seconds)
}
