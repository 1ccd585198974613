//! Refused sign-ins, each with the entry of the list that was probably meant.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use super::NodeBackend;
use crate::admin::{NearestView, RefusalView};
use crate::machine::nearest::nearest;
use crate::machine::refusal::Refusal;
use crate::users::UserList;

/// Entries looked for at a time, because each reads the whole list. The next request looks for more.
const SEARCHES_MAX: usize = 16;
/// Results that are kept.
const CACHED_MAX: usize = 1_024;

/// The remedy for `bad_request`.
const NO_SIGN_IN: &str = "the request is no sign-in for remote call control. If it is a chat, a call or a conference, \
    the static route is too wide: give it a -MatchUri that only the gateway uses (LYNC.md). Otherwise look at the \
    client's product and version";

pub(super) fn hint_of(reason: &str) -> &'static str {
    let refusal = Refusal::ALL.into_iter().find(|refusal| refusal.name() == reason);
    refusal.map_or(NO_SIGN_IN, Refusal::remedy)
}

/// The result for each refused user and line, so that repeated requests cost nothing.
#[derive(Default)]
pub(crate) struct NearestEntries(Mutex<Cache>);

#[derive(Default)]
struct Cache {
    /// The digest of the list that was searched.
    list: u64,
    found: BTreeMap<(String, String), Option<NearestView>>,
}

impl NearestEntries {
    fn fill(&self, users: &UserList, refusals: &mut [RefusalView]) {
        let in_use = users.in_use();
        let book = users.phone_book_at_hand();
        let mut cache = self.0.lock();
        if cache.list != in_use.digest || cache.found.len() > CACHED_MAX {
            *cache = Cache { list: in_use.digest, found: BTreeMap::new() };
        }
        let mut searches = 0;
        for refusal in refusals {
            let key = (refusal.user.clone(), refusal.line.clone());
            if !cache.found.contains_key(&key) {
                if searches == SEARCHES_MAX {
                    continue;
                }
                searches += 1;
                let row = nearest(&in_use.directory, &refusal.user, &refusal.line);
                let entry = row.and_then(|row| in_use.directory.iter().nth(row));
                let view = entry.map(|entry| NearestView {
                    user: entry.sip.to_owned(),
                    name: book.name_of(entry.sip).unwrap_or_default().to_owned(),
                    line: entry.line.to_owned(),
                    device: entry.device.to_owned(),
                    source: in_use.source_of(&entry),
                });
                cache.found.insert(key.clone(), view);
            }
            refusal.nearest = cache.found.get(&key).cloned().flatten();
        }
    }
}

impl NodeBackend {
    /// Searches on a thread that serves no session.
    pub(super) async fn with_nearest(&self, refusals: Vec<RefusalView>) -> Vec<RefusalView> {
        if refusals.is_empty() {
            return refusals;
        }
        let (entries, users): (Arc<NearestEntries>, Arc<UserList>) = (self.nearest.clone(), self.users.clone());
        let mut filled = refusals.clone();
        let filling = tokio::task::spawn_blocking(move || {
            entries.fill(&users, &mut filled);
            filled
        });
        filling.await.unwrap_or(refusals)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Config;
    use crate::directory::{Appearance, Directory, FileUsers};
    use crate::machine::user_list::{People, Person, Source};
    use crate::store::{MemoryStore, Records};
    use crate::users::FileRead;

    fn refusal(user: String, line: &str) -> RefusalView {
        let (node, client, reason) = ("node1".into(), String::new(), "line_unknown".into());
        let remedy = "give the line to a user here".into();
        RefusalView { at_ms: 1, node, user, line: line.into(), reason, remedy, client, nearest: None }
    }

    #[tokio::test]
    async fn the_entry_that_was_meant_is_named_with_its_source() {
        let anna = Appearance::new("sip:anna@contoso.com", "tel:+498912345110", "5110");
        let people = People::new(&[Person { name: "Anna Beck".into(), ..Person::default() }]);
        let users = FileUsers { directory: Directory::new([anna]).unwrap().into(), people: people.into() };
        let records = Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap();
        let read = FileRead::AtStart { modified_ms: None };
        let list = UserList::open(records, &Config::default(), "node1".to_owned(), false, users, read).await;
        list.phone_book();
        let entries = NearestEntries::default();
        let mut refusals: Vec<RefusalView> =
            (0..=SEARCHES_MAX).map(|n| refusal(format!("sip:x{n}@contoso.com"), "tel:+498912345101")).collect();
        entries.fill(&list, &mut refusals);
        let nearest = refusals[0].nearest.clone().unwrap();
        assert_eq!((nearest.name.as_str(), nearest.line.as_str()), ("Anna Beck", "tel:+498912345110"));
        assert_eq!(nearest.source, Source::File);
        assert_eq!(refusals[SEARCHES_MAX].nearest, None, "a request looks for some only");
        entries.fill(&list, &mut refusals);
        assert_eq!(refusals[SEARCHES_MAX].nearest, Some(nearest));
    }
}
