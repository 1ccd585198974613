//! Graph's requests for users and presence. Anything undocumented is malformed.

use serde_json::{Map, Value, json};

use super::registration::{CLIENT_ID, Fields};
use super::tenant::{Person, Tenant};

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
