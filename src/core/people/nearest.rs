//! The entry of the list that a refused sign-in probably meant.

use strsim::osa_distance;

use super::appearance::{AppearanceRef, address_of_record};
use super::user_index::UserIndex;
use crate::numbers::tel::Tel;

/// Letters or digits that may differ. Two that have changed places count as one.
const DIFFERENCES_MAX: usize = 2;

/// How near an entry is. The least is the nearest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Nearness {
    /// The user's own, with as many differences in the number.
    OfUser(usize),
    SameLine,
    /// The same name in another domain.
    SameName,
    Alike(usize),
}

/// The row of the nearest entry: one of the same user, else one with the same or a similar line or address. `None`:
/// nothing is similar. Reads every entry, so call it on a thread that serves no session.
pub fn nearest(user_list: &UserIndex, user: &str, line: &str) -> Option<usize> {
    let query = Query::new(user, line);
    let near = user_list.iter().enumerate().filter_map(|(row, entry)| Some((query.nearness(&entry)?, row)));
    near.min().map(|(_, row)| row)
}

struct Query {
    /// User and host in lower case; empty if there is no address.
    user: String,
    host: String,
    digits: String,
}

fn digits(line: &str) -> String {
    Tel::parse(line).map(|tel| tel.number + &tel.ext.unwrap_or_default()).unwrap_or_default()
}

impl Query {
    fn new(user: &str, line: &str) -> Self {
        let (user, host) = address_of_record(user).unwrap_or_default();
        Self { user: user.to_lowercase(), host: host.to_lowercase(), digits: digits(line) }
    }

    fn nearness(&self, entry: &AppearanceRef<'_>) -> Option<Nearness> {
        let (user, host) = address_of_record(entry.sip)?;
        let is_name = !self.user.is_empty() && self.user == user.to_lowercase();
        if is_name && self.host.eq_ignore_ascii_case(host) {
            return Some(Nearness::OfUser(osa_distance(&self.digits, &digits(entry.line))));
        }
        if is_name {
            return Some(Nearness::SameName);
        }
        let number = self.number_differences(entry.line);
        if number == Some(0) {
            return Some(Nearness::SameLine);
        }
        let name =
            self.host.eq_ignore_ascii_case(host).then(|| differences(&self.user, &user.to_lowercase())).flatten();
        name.into_iter().chain(number).min().map(Nearness::Alike)
    }

    fn number_differences(&self, line: &str) -> Option<usize> {
        differences(&self.digits, &digits(line))
    }
}

/// `None`: too many. Short texts may differ less.
fn differences(query: &str, candidate: &str) -> Option<usize> {
    let allowed = DIFFERENCES_MAX.min(query.len() / 3);
    // Most texts differ too much in length alone.
    if query.is_empty() || query.len().abs_diff(candidate.len()) > allowed {
        return None;
    }
    Some(osa_distance(query, candidate)).filter(|differences| *differences <= allowed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::people::appearance::Appearance;

    #[test]
    fn the_entry_that_was_meant_is_found() {
        let entries = [
            ("anna", "tel:+498912345110", "5110"),
            ("bob", "tel:+498912345102", "5102"),
            ("carol", "tel:+498912345999", "5999"),
        ];
        let entry =
            |(user, line, device): (&str, &str, &str)| Appearance::new(format!("sip:{user}@contoso.com"), line, device);
        let user_list = UserIndex::new(entries.map(entry)).unwrap();
        let near = |user: &str, line: &str| nearest(&user_list, user, line).map(|row| entries[row].0);
        for (user, line, expected) in [
            ("sip:Anna@contoso.com", "tel:+49 89 1234 5102", Some("anna")),
            ("sip:anna@corp.contoso.com", "tel:+498912345102", Some("bob")),
            ("sip:anna@corp.contoso.com", "tel:+15550100", Some("anna")),
            ("sip:carrol@contoso.com", "tel:+15550100", Some("carol")),
            ("sip:zed@contoso.com", "tel:+498912345101", Some("anna")),
            ("sip:zed@contoso.com", "", None),
            ("", "no number", None),
        ] {
            assert_eq!(near(user, line), expected, "{user} {line}");
        }
    }
}
