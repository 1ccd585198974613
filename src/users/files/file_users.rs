//! The users of a file: their entries, and the people behind them.

use std::sync::Arc;

use lyncpin_proto::machine::directory::UserIndex;
use lyncpin_proto::machine::user_list::People;

use super::copy::{PERSON_TEXTS, digest, digest_of_person};

/// The loaded content of a users file. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct FileUsers {
    pub user_index: Arc<UserIndex>,
    /// In the order of the entries.
    pub people: Arc<People>,
}

impl FileUsers {
    /// A digest of the entries, like [`digest`], and also of the names. Both are the same if the file has none.
    pub(crate) fn digest(&self) -> u64 {
        let entries = self.user_index.iter().enumerate();
        let people = entries.filter_map(|(row, entry)| Some(digest_of_person(&entry, self.people.texts(row)?)));
        people.fold(digest(self.user_index.iter()), u64::wrapping_add)
    }

    pub(crate) fn employee_id(&self, row: usize) -> Option<String> {
        self.people.texts(row)?.nth(PERSON_TEXTS).filter(|id| !id.is_empty()).map(str::to_owned)
    }
}

impl From<Arc<UserIndex>> for FileUsers {
    /// Without names.
    fn from(user_list: Arc<UserIndex>) -> Self {
        Self { user_index: user_list, people: Arc::default() }
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_proto::machine::directory::Appearance;
    use lyncpin_proto::machine::user_list::Person;

    use super::*;

    #[test]
    fn a_new_name_is_another_list_and_no_names_are_no_difference() {
        let appearance = |user: &str| Appearance::new(format!("sip:{user}@contoso.com"), "tel:5101", "5101");
        let user_list = Arc::new(UserIndex::new([appearance("alice"), appearance("bob")]).unwrap());
        let with = |names: [&str; 2]| {
            let people = names.map(|name| Person { name: name.into(), ..Person::default() });
            FileUsers { user_index: user_list.clone(), people: Arc::new(People::new(&people)) }.digest()
        };
        let plain = digest(user_list.iter());
        assert_eq!((FileUsers::from(user_list.clone()).digest(), with(["", ""])), (plain, plain));
        let digests = [plain, with(["Alice", ""]), with(["", "Alice"]), with(["Alice", "Bob"]), with(["Bob", "Alice"])];
        assert_eq!(digests.iter().collect::<std::collections::BTreeSet<_>>().len(), 5);
    }
}
