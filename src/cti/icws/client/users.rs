//! The contact centre's list of users, which it sends page by page.

use hyper::header::{CONTENT_RANGE, HeaderMap, RANGE};
use lyncpin_proto::machine::phone_book::NamedPhone;
use lyncpin_proto::machine::user_list::PERSON_CHARS_MAX;
use serde_json::Value;

use super::{Client, JSON, Session, answered, json_of};
use crate::icws::wire::{Arrival, Method};

/// With this filter, the right to view the users is enough.
const USERS: &str = "/configuration/users?select=extension&rightsFilter=view";
/// The contact centre sends no more users in one answer.
const PAGE: usize = 200;
const USERS_MAX: usize = 20_000;

impl Client {
    /// The names of all users who have an extension.
    pub(super) async fn names(&self, session: &Session) -> Arrival {
        let (mut first, mut phones) = (0, Vec::new());
        loop {
            let mut call = session.call(Method::Get, USERS, &Value::Null, JSON);
            if let Ok(range) = format!("items={first}-{}", first + PAGE - 1).parse() {
                call.headers_mut().insert(RANGE, range);
            }
            let answer = match self.http.call(&session.host, call).await {
                Ok(answer) if answer.status.is_success() => answer,
                other => return answered(other),
            };
            let body = json_of(&answer);
            let users = body["items"].as_array().map(Vec::as_slice).unwrap_or_default();
            phones.extend(users.iter().filter_map(named));
            first += users.len();
            if users.is_empty() || first >= total(&answer.headers).min(USERS_MAX) {
                return Arrival::Names { phones };
            }
        }
    }
}

/// Number of all users: `Content-Range: items 0-199/1050`. 0: this page is the only one.
fn total(headers: &HeaderMap) -> usize {
    let range = headers.get(CONTENT_RANGE).and_then(|range| range.to_str().ok());
    range.and_then(|range| range.rsplit('/').next()?.trim().parse().ok()).unwrap_or(0)
}

/// `None`: the user has no extension, or only the name of their account.
fn named(user: &Value) -> Option<NamedPhone> {
    let (account, extension) = (&user["configurationId"], user["extension"].as_str()?.trim());
    let name = account["displayName"].as_str()?.trim();
    let is_account = account["id"].as_str().is_some_and(|id| id.eq_ignore_ascii_case(name));
    if name.is_empty() || is_account || extension.is_empty() {
        return None;
    }
    let name = name.chars().take(PERSON_CHARS_MAX).collect();
    Some(NamedPhone { device: extension.to_owned(), name, number: extension.to_owned() })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_user_needs_an_extension_and_a_name_of_their_own() {
        let user = |id: &str, name: &str, extension: Value| {
            let user = json!({"configurationId": {"id": id, "displayName": name}, "extension": extension});
            named(&user).map(|phone| (phone.device, phone.name))
        };
        assert_eq!(user("ann", "Ann Beck ", "5101".into()), Some(("5101".into(), "Ann Beck".into())));
        for (id, name, extension) in
            [("ann", "Ann", "5101".into()), ("ann", "Ann Beck", Value::Null), ("ann", "", "5101".into())]
        {
            assert_eq!(user(id, name, extension), None, "{name:?}");
        }
    }
}
