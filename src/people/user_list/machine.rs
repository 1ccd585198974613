//! Compares an import with the users that were entered before: which are new, changed and removed.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::people::appearance::Appearance;
use lyncpin_core::people::user_list::{ListedUser, Person};

use super::manual_users::user_of;
use crate::files::complete_person;

/// The changes of an import to the manual users. Positions are those in the two lists that were compared.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UserImport {
    /// The users of the import. Each has the id of the entry that it replaces; new ones have none.
    pub users: Vec<ListedUser>,
    /// Positions of users that were not entered before.
    pub new: Vec<usize>,
    /// Positions of users that differ from their entries, and of those entries.
    pub changed: Vec<(usize, usize)>,
    /// Positions of further entries of the users in the import. It has all lines of a user, so these are removed.
    pub surplus: Vec<usize>,
    /// Positions of entries of other users.
    pub others: Vec<usize>,
}

impl UserImport {
    pub(crate) fn compare(manual: &[ListedUser], imported: Vec<(Appearance, Person)>) -> Self {
        let mut import = Self::default();
        let (replaced, named) = pairs(manual, &imported);
        let mut is_left = vec![true; manual.len()];
        for (n, ((appearance, mut person), replaced)) in imported.into_iter().zip(replaced).enumerate() {
            let user = match replaced {
                Some(at) => {
                    let before = &manual[at];
                    is_left[at] = false;
                    // A file without a column for names does not delete them.
                    complete_person(&mut person, &before.person);
                    if person.mobile.is_empty() {
                        person.mobile.clone_from(&before.person.mobile);
                    }
                    let user = ListedUser { id: before.id.clone(), appearance, person };
                    if user != *before {
                        import.changed.push((n, at));
                    }
                    user
                }
                None => {
                    import.new.push(n);
                    ListedUser { id: String::new(), appearance, person }
                }
            };
            import.users.push(user);
        }
        let left = (0..manual.len()).filter(|at| is_left[*at]);
        (import.surplus, import.others) = left.partition(|at| named[*at]);
        import
    }
}

/// The entry that each imported user replaces: the same one, else one of the same user with this line and device,
/// else with this line, else any of the same user. Second, for each entry whether the import has its user.
fn pairs(manual: &[ListedUser], imported: &[(Appearance, Person)]) -> (Vec<Option<usize>>, Vec<bool>) {
    let manual: Vec<Key<'_>> = manual.iter().map(|user| Key::new(&user.appearance)).collect();
    let imported: Vec<Key<'_>> = imported.iter().map(|(appearance, _)| Key::new(appearance)).collect();
    let mut found = vec![None; imported.len()];
    let mut is_free = vec![true; manual.len()];
    for fields in [4, 2, 1, 0] {
        let mut free: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for (at, key) in manual.iter().enumerate().rev().filter(|(at, _)| is_free[*at]) {
            free.entry(key.first(fields)).or_default().push(at);
        }
        for (n, key) in imported.iter().enumerate() {
            if found[n].is_none()
                && let Some(at) = free.get_mut(&key.first(fields)).and_then(Vec::pop)
            {
                found[n] = Some(at);
                is_free[at] = false;
            }
        }
    }
    let users: BTreeSet<&str> = imported.iter().map(|key| key.address.as_str()).collect();
    let named = manual.iter().map(|key| users.contains(key.address.as_str())).collect();
    (found, named)
}

/// By what entries are compared.
struct Key<'a> {
    /// In lower case, without scheme and port.
    address: String,
    /// Line, device, partition and system.
    fields: [&'a str; 4],
}

impl<'a> Key<'a> {
    fn new(appearance: &'a Appearance) -> Self {
        let address = user_of(&appearance.sip).unwrap_or_else(|| appearance.sip.to_lowercase());
        let or_none = |text: &'a Option<String>| text.as_deref().unwrap_or_default();
        let fields =
            [&*appearance.line, &*appearance.device, or_none(&appearance.partition), or_none(&appearance.system)];
        Self { address, fields }
    }

    fn first(&self, fields: usize) -> (&str, &[&'a str]) {
        (&self.address, &self.fields[..fields])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(id: &str, user: &str, line: &str, device: &str) -> ListedUser {
        let person = Person { name: user.to_uppercase(), ..Person::default() };
        ListedUser {
            id: id.into(),
            appearance: Appearance::new(format!("sip:{user}@contoso.com"), line, device),
            person,
        }
    }

    fn row(user: &str, line: &str, device: &str) -> (Appearance, Person) {
        (Appearance::new(format!("sip:{user}@contoso.com"), line, device), Person::default())
    }

    fn ids(import: &UserImport) -> Vec<&str> {
        import.users.iter().map(|user| user.id.as_str()).collect()
    }

    #[test]
    fn the_same_file_again_changes_nothing() {
        let manual =
            [entry("1", "alice", "tel:1", "1"), entry("2", "alice", "tel:1", "2"), entry("3", "bob", "tel:3", "3")];
        let rows = vec![row("bob", "tel:3", "3"), row("alice", "tel:1", "2"), row("alice", "tel:1", "1")];
        let import = UserImport::compare(&manual, rows);
        assert_eq!(ids(&import), ["3", "2", "1"]);
        assert_eq!(import.users[0].person.name, "BOB", "the file has no names");
        assert_eq!(import, UserImport { users: import.users.clone(), ..UserImport::default() });
    }

    #[test]
    fn a_new_phone_or_number_changes_the_entry_and_adds_none() {
        let manual = [entry("1", "alice", "tel:1", "1"), entry("2", "bob", "tel:2", "2")];
        let rows = vec![row("ALICE", "tel:1", "SEP1"), row("bob", "tel:9", "9"), row("carol", "tel:3", "3")];
        let import = UserImport::compare(&manual, rows);
        assert_eq!(ids(&import), ["1", "2", ""]);
        assert_eq!((&*import.new, &*import.changed), (&[2][..], &[(0, 0), (1, 1)][..]));
    }

    #[test]
    fn removed_lines_are_distinguished_from_users_missing_in_the_file() {
        let manual =
            [entry("1", "alice", "tel:1", "1"), entry("2", "alice", "tel:2", "2"), entry("3", "bob", "tel:3", "3")];
        let import = UserImport::compare(&manual, vec![row("alice", "tel:2", "2")]);
        assert_eq!(ids(&import), ["2"]);
        assert_eq!((&*import.surplus, &*import.others), (&[0][..], &[2][..]));
        let import =
            UserImport::compare(&manual, ["tel:2", "tel:5", "tel:6"].map(|line| row("alice", line, "2")).to_vec());
        assert_eq!(ids(&import), ["2", "1", ""]);
        assert_eq!((&*import.new, &*import.changed, &*import.surplus), (&[2][..], &[(1, 0)][..], &[][..]));
    }
}
