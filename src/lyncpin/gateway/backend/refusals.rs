//! Refused sign-ins, each with its cause or the entry of the list that was probably meant.
//!
//! A refusal counts as fixed if its cause has ended: the list now has the user, or the
//! person has since signed in to the phone page.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::dialog::refusal::Refusal;
use lyncpin_core::people::nearest::nearest;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::phone_book::PhoneBook;
use lyncpin_core::people::user_index::{UserIndex, user_hash};
use lyncpin_core::people::user_list::Source;
use lyncpin_http::{NearestView, RefusalView};
use lyncpin_node::actor::node::refusals::RefusedSignIn;
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_people::accounts::phone_problem::PageRefusal;
use lyncpin_people::active_directory::LeftOutAccounts;
use lyncpin_people::registry::PersonRegistry;
use lyncpin_people::user_list::{InUse, UserList};
use lyncpin_phone_page::PhonePage;
use parking_lot::Mutex;

use super::NodeBackend;

/// Entries looked for at a time, because each reads the whole list. The next request looks for more.
const SEARCHES_MAX: usize = 16;
/// Results that are kept.
const CACHED_MAX: usize = 1_024;

/// The reason for an account that Active Directory has, but that is no user.
const LEFT_OUT: &str = "left_out";

/// The reason for a person who was in the user list.
const HAS_LEFT: &str = "has_left";

/// The remedy for `bad_request`.
const NO_SIGN_IN: &str = "the request is no sign-in for remote call control. If it is a chat, a call or a conference, \
    the static route is too wide: give it a -MatchUri that only the gateway uses (docs/features/lync.md#2-the-route). \
    Otherwise look at the client's product and version";

pub(super) fn hint_of(reason: &str) -> &'static str {
    let refusal = Refusal::ALL.into_iter().find(|refusal| refusal.name() == reason);
    refusal.map_or(NO_SIGN_IN, Refusal::remedy)
}

/// Whether a change of the user list can fix this refusal.
fn depends_on_list(refusal: &RefusalView) -> bool {
    refusal.reason == PageRefusal::NoPhone.name()
        || Refusal::OF_USER_LIST.iter().any(|one| one.name() == refusal.reason)
}

/// Compares refusals with the present list. A user may be listed by now, or left out because of their domain account.
fn explain(refusals: &mut [RefusalView], user_list: &UserIndex, left_out: &[LeftOutAccounts]) {
    let mut accounts: BTreeMap<u64, &LeftOutAccounts> = BTreeMap::new();
    for group in left_out {
        for user in &group.named {
            if let Some(hash) = user_hash(user) {
                accounts.insert(hash, group);
            }
        }
    }

    for refusal in refusals.iter_mut().filter(|refusal| depends_on_list(refusal)) {
        if user_list.appearances_of(&refusal.user).next().is_some() {
            let line = Some(refusal.line.as_str()).filter(|line| !line.is_empty());
            refusal.is_fixed =
                refusal.reason == PageRefusal::NoPhone.name() || user_list.appearance(&refusal.user, line).is_ok();
        } else if let Some(group) = user_hash(&refusal.user).and_then(|user| accounts.get(&user)) {
            refusal.reason = LEFT_OUT.to_owned();
            refusal.cause = format!("in Active Directory, {}", group.why);
            refusal.remedy.clone_from(&group.remedy);
        }
    }
}

/// Replaces the advice to add a missing user, if that user has been removed or locked out.
fn note_leavers(refusals: &mut [RefusalView], registry: &PersonRegistry) {
    for refusal in refusals.iter_mut().filter(|refusal| depends_on_list(refusal) && !refusal.is_fixed) {
        if registry.has_left(&Address::of(&refusal.user)) {
            refusal.reason = HAS_LEFT.to_owned();
            refusal.cause = "this person has left the user list".to_owned();
            refusal.remedy = "none, unless that was a mistake".to_owned();
            refusal.nearest = None;
        }
    }
}

/// A refusal at the phone page is fixed if the person has signed in there since.
fn note_sign_ins(refusals: &mut [RefusalView], page: &PhonePage) {
    for refusal in refusals.iter_mut().filter(|refusal| PageRefusal::named(&refusal.reason).is_some()) {
        let phone = page.record(&refusal.user);
        let has_signed_in = phone.sign_ins(now_ms()).any(|sign_in| sign_in.began_ms > refusal.at_ms);
        refusal.is_fixed |= has_signed_in;
    }
}

/// The result for each refused user and line, so that repeated requests cost nothing.
#[derive(Default)]
pub(crate) struct NearestEntries(Mutex<Cache>);

/// The closest entry for each refused user and line, in one version of the user list.
#[derive(Default)]
struct Cache {
    /// The digest of the list that was searched.
    list: u64,
    found: BTreeMap<(String, String), Option<NearestView>>,
}

impl NearestEntries {
    fn fill(&self, users: &UserList, refusals: &mut [RefusalView]) {
        let in_use = users.in_use();
        explain(refusals, &in_use.user_index, &users.head(Source::ActiveDirectory).unwrap_or_default().left_out);
        let book = users.phone_book_at_hand();
        let mut cache = self.0.lock();
        if cache.list != in_use.digest || cache.found.len() > CACHED_MAX {
            *cache = Cache { list: in_use.digest, found: BTreeMap::new() };
        }

        let mut searches = 0;
        // For an account that is left out, a similar entry would only mislead.
        for refusal in refusals.iter_mut().filter(|refusal| refusal.reason != LEFT_OUT) {
            let key = (refusal.user.clone(), refusal.line.clone());
            if !cache.found.contains_key(&key) {
                if searches == SEARCHES_MAX {
                    continue;
                }
                searches += 1;
                cache.found.insert(key.clone(), nearest_entry(refusal, &in_use, &book));
            }
            refusal.nearest = match cache.found.get(&key) {
                Some(Some(entry)) if is_relevant(entry, refusal) => Some(entry.clone()),
                _ => None,
            };
        }
    }
}

/// Reads the whole list.
fn nearest_entry(refusal: &RefusalView, in_use: &InUse, book: &PhoneBook) -> Option<NearestView> {
    let row = nearest(&in_use.user_index, &refusal.user, &refusal.line)?;
    let entry = in_use.user_index.iter().nth(row)?;
    Some(NearestView {
        user: entry.sip.to_owned(),
        name: book.name_of(entry.sip).unwrap_or_default().to_owned(),
        line: entry.line.to_owned(),
        device: entry.device.to_owned(),
        source: in_use.source_of(&entry),
    })
}

/// If the cause is known and the list cannot fix it, only the user's own entry is shown.
fn is_relevant(entry: &NearestView, refusal: &RefusalView) -> bool {
    refusal.cause.is_empty() || depends_on_list(refusal) || user_hash(&entry.user) == user_hash(&refusal.user)
}

impl NodeBackend {
    pub(super) fn local_refusals(&self) -> Vec<RefusalView> {
        self.node.refusals.latest().into_iter().map(|refused| self.refusal_view(refused)).collect()
    }

    fn refusal_view(&self, refused: RefusedSignIn) -> RefusalView {
        let of_page = PageRefusal::named(refused.reason);
        RefusalView {
            at_ms: refused.at.0,
            node: self.name.clone(),
            user: refused.user,
            line: refused.line,
            reason: refused.reason.to_owned(),
            cause: of_page.map_or(refused.cause, |reason| reason.cause().to_owned()),
            remedy: of_page.map_or(hint_of(refused.reason), PageRefusal::remedy).to_owned(),
            client: refused.agent,
            ..RefusalView::default()
        }
    }

    /// Searches on a thread that serves no session.
    pub(crate) async fn with_nearest(&self, refusals: Vec<RefusalView>) -> Vec<RefusalView> {
        if refusals.is_empty() {
            return refusals;
        }
        let entries: Arc<NearestEntries> = self.nearest.clone();
        let users: Arc<UserList> = self.features.users.list.clone();
        let mut filled = refusals.clone();
        let page = self.features.phone_page.phones.clone();
        let registry = self.features.people.registry.clone();
        let filling = spawn_blocking(move || {
            entries.fill(&users, &mut filled);
            note_leavers(&mut filled, &registry);
            if let Some(page) = page {
                note_sign_ins(&mut filled, &page);
            }
            filled
        });
        filling.await.unwrap_or(refusals)
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_config::Config;
    use lyncpin_core::people::user_list::{People, Person};
    use lyncpin_node::store::{MemoryStore, Records};
    use lyncpin_people::active_directory::{LeftOut, WhyLeftOut, by_reason};
    use lyncpin_people::files::{Appearance, FileUsers};
    use lyncpin_people::user_list::FileRead;

    use super::*;

    fn refusal(user: String, line: &str) -> RefusalView {
        let node = "node1".into();
        let client = String::new();
        let reason = "line_unknown".into();
        let remedy = "give the line to a user here".into();
        RefusalView { at_ms: 1, node, user, line: line.into(), reason, remedy, client, ..RefusalView::default() }
    }

    #[test]
    fn a_disabled_account_is_named_and_a_listed_user_is_fixed() {
        let user_list = UserIndex::new([Appearance::new("sip:anna@contoso.com", "tel:5110", "5110")]).unwrap();
        let left_out = by_reason(&[LeftOut { user: "sip:Dave@contoso.com".into(), why: WhyLeftOut::AccountDisabled }]);
        let mut refusals = [("dave", "tel:5111"), ("anna", "tel:5110"), ("anna", "tel:5111")]
            .map(|(user, line)| refusal(format!("sip:{user}@contoso.com"), line));
        explain(&mut refusals, &user_list, &left_out);
        assert_eq!(
            refusals.each_ref().map(|one| (one.cause.as_str(), one.is_fixed)),
            [("in Active Directory, the account is disabled", false), ("", true), ("", false)]
        );
    }

    #[tokio::test]
    async fn the_entry_that_was_meant_is_named_with_its_source() {
        let anna = Appearance::new("sip:anna@contoso.com", "tel:+498912345110", "5110");
        let people = People::new(&[Person { name: "Anna Beck".into(), ..Person::default() }]);
        let users = FileUsers { user_index: UserIndex::new([anna]).unwrap().into(), people: people.into() };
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
