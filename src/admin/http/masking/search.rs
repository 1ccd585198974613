//! Keeps a viewer's search from confirming masked digits.

use serde::Serialize;
use serde_json::Value;

use super::mask;
use crate::view::role::Role;

/// The search text of one caller.
pub struct Search {
    /// In lower case. `None`: the caller sees all digits, or searches for none.
    with_digits: Option<String>,
}

impl Search {
    pub fn new(text: &str, role: Role) -> Self {
        let is_limited = role == Role::Viewer && text.contains(char::is_numeric);
        Self { with_digits: is_limited.then(|| text.to_lowercase()) }
    }

    /// How many matches to read for an answer with at most `max`. Hidden ones must not displace others.
    pub fn limit(&self, max: usize) -> usize {
        if self.with_digits.is_some() { usize::MAX } else { max }
    }

    /// Keeps the matches in which the caller can see the text, and returns the first of them with their number.
    /// `members` must be searched by the route, or a text that is visible there would confirm digits elsewhere.
    pub fn visible<T: Serialize>(
        &self,
        (mut found, total): (Vec<T>, usize),
        members: &[&str],
        max: usize,
    ) -> (Vec<T>, usize) {
        let Some(text) = &self.with_digits else { return (found, total) };
        found.retain(|one| {
            let mut view = serde_json::to_value(one).unwrap_or_default();
            mask(&mut view, "");
            members.iter().any(|member| contains(&view[member], text))
        });
        let total = found.len();
        found.truncate(max);
        (found, total)
    }
}

fn contains(value: &Value, text: &str) -> bool {
    match value {
        Value::String(shown) => shown.to_lowercase().contains(text),
        Value::Array(elements) => elements.iter().any(|element| contains(element, text)),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_viewer_finds_only_digits_that_are_not_masked() {
        let eve =
            json!({ "user": "sip:u10234@contoso.com", "name": "Eve, room 12", "device": "7788", "node": "node7" });
        let finds =
            |text, role| Search::new(text, role).visible((vec![&eve], 1), &["user", "name", "device"], 9).1 == 1;
        for visible in ["eve", "U10234@", "room 12", "88"] {
            assert!(finds(visible, Role::Viewer), "{visible}");
        }
        for masked in ["7", "78", "788", "eve 788", "8 8", "７７８８"] {
            assert_eq!([finds(masked, Role::Viewer), finds(masked, Role::Operator)], [false, true], "{masked}");
        }
    }
}
