//! Finds the entries by which a phone book differs from its sources, so that it need not be made again.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::phone_book::{Contact, PhoneBook, sharers_of};
use lyncpin_core::people::user_index::device_hashes;
use lyncpin_node::clock::now_ms;
use lyncpin_node::store::Record;
use lyncpin_node::store::kinds::MANUAL_CONTACTS;

use super::former_names::FormerNames;
use super::{ListedContact, Made, contact_of_user, contacts_in};
use crate::contacts::translated;
use crate::identity::Description;
use crate::user_list::index::user_in;
use crate::user_list::records::bucket_of;
use crate::user_list::{InUse, UserList};

/// If more records of entered contacts have changed, or more people share a number, the book is made again.
const RECORDS_MAX: usize = 32;
const SHARERS_MAX: usize = 64;

/// The entries that a change removes, and those that it adds.
type Difference<T = Contact> = [Vec<T>; 2];

/// The entries that a patch replaces.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reach {
    Changed,
    /// Also those of the same source that share a number or a mail address with them. These must be searched.
    Sharers,
    /// Also the users who share one with a changed contact, and the contacts who share one with those or with a changed user.
    AllSharers,
}

/// The records of `one` that `other` lacks, or has with another body. Both are in order of keys.
fn differing<'r>(one: &'r [Record], other: &'r [Record]) -> impl Iterator<Item = &'r Record> {
    one.iter().filter(|record| {
        !other.binary_search_by_key(&&record.key, |same| &same.key).is_ok_and(|at| other[at].body == record.body)
    })
}

/// `None`: many have changed.
fn changed_contacts(before: &[Record], now: &[Record]) -> Option<Difference<ListedContact>> {
    if before == now {
        return Some(Difference::default());
    }
    let [before, now] = [Vec::from_iter(differing(before, now)), Vec::from_iter(differing(now, before))];
    if before.len() + now.len() > RECORDS_MAX {
        return None;
    }
    let [before, now] = [before, now].map(|records| Vec::from_iter(records.into_iter().flat_map(contacts_in)));
    let only_in = |one: &[ListedContact], other: &[ListedContact]| {
        one.iter().filter(|listed| !other.contains(listed)).cloned().collect()
    };
    Some([only_in(&before, &now), only_in(&now, &before)])
}

fn entries_of(contacts: &[ListedContact], plan: &DialPlan) -> Vec<Contact> {
    contacts.iter().map(|listed| translated(listed.contact.clone(), plan)).collect()
}

impl UserList {
    /// `None`: the book must be made again.
    pub(super) fn patched_book(
        &self,
        made: &Made,
        in_use: &InUse,
        entered: &[Record],
        plan: &DialPlan,
    ) -> Option<(Arc<PhoneBook>, FormerNames)> {
        let changed = changed_contacts(&made.entered, entered)?;
        [Reach::Changed, Reach::Sharers, Reach::AllSharers].into_iter().find_map(|reach| {
            let sharing = match reach {
                Reach::AllSharers => self.users_sharing(&made.book, &entries_of(&changed.concat(), plan)),
                _ => BTreeSet::new(),
            };
            let [former_users, users] = self.changed_users(made, in_use, reach, sharing, plan)?;
            let contacts = match reach {
                Reach::Changed => changed.clone(),
                Reach::Sharers => self.with_sharers(&changed, Vec::new(), plan)?,
                Reach::AllSharers => self.with_sharers(&changed, [&former_users[..], &users].concat(), plan)?,
            };
            let [mut removed, mut added] = contacts.map(|side| entries_of(&side, plan));
            removed.extend(former_users);
            added.extend(users);
            if removed == added {
                return Some((made.book.clone(), made.former_names.clone()));
            }
            let book = made.book.patched(&removed, &added)?;
            let users = BTreeSet::from_iter(removed.into_iter().map(|contact| contact.sip));
            let former_names = made.former_names.after(users.into_iter(), [&made.book, &book], now_ms());
            Some((Arc::new(book), former_names))
        })
    }

    /// The users who have a number or the mail address of one of these contacts.
    fn users_sharing(&self, book: &PhoneBook, contacts: &[Contact]) -> BTreeSet<u64> {
        let mails = contacts.iter().map(|contact| contact.person.mail.to_lowercase()).collect();
        let mut users = self.index().catalogue().resembling(&Description { mails, ..Default::default() }, SHARERS_MAX);
        users.extend(contacts.iter().flat_map(|contact| &contact.numbers).flat_map(|number| book.users_with(number)));
        users
    }

    /// Adds the contacts that share a number or a mail address with these or with the `others`. Each side is in order of
    /// records. `None`: the sharers are many.
    fn with_sharers(
        &self,
        changed: &Difference<ListedContact>,
        others: Vec<Contact>,
        plan: &DialPlan,
    ) -> Option<Difference<ListedContact>> {
        let mut group = changed.concat();
        let changed_count = group.len();
        let mut newest = [entries_of(&group, plan), others].concat();
        while !newest.is_empty() {
            let mut found = self.entered_contacts().sharing(newest.iter(), SHARERS_MAX)?;
            found.retain(|listed| group.iter().all(|known| known.id != listed.id));
            let sharers = sharers_of(newest.iter(), &entries_of(&found, plan));
            let sharers = Vec::from_iter(sharers.into_iter().map(|at| found[at].clone()));
            newest = entries_of(&sharers, plan);
            group.extend(sharers);
            if group.len() > SHARERS_MAX {
                return None;
            }
        }
        Some(changed.clone().map(|mut side| {
            side.extend_from_slice(&group[changed_count..]);
            side.sort_by_cached_key(|listed| bucket_of(MANUAL_CONTACTS, &listed.id));
            side
        }))
    }

    /// The entries of the changed users and of the `further` ones, and those of their named phones. `None`: other people
    /// may be concerned.
    fn changed_users(
        &self,
        made: &Made,
        in_use: &InUse,
        reach: Reach,
        further: BTreeSet<u64>,
        plan: &DialPlan,
    ) -> Option<Difference> {
        if made.users == in_use.basis && further.is_empty() {
            return Some(Difference::default());
        }
        let sides = [(&made.users, made.user_index.as_ref()?), (&in_use.basis, &in_use.user_index)];
        let mut index = self.index();
        let mut changed = index.rows_of(&further);
        changed.extend(index.changed_rows(made.users.revision)?.cloned());
        let mut users: BTreeSet<u64> = changed.iter().map(user_in).collect();
        for row in changed.iter().filter(|_| reach != Reach::Changed) {
            let Description { phones, mails, .. } = row.description();
            users.extend(
                index.catalogue().resembling(&Description { phones, mails, ..Description::default() }, SHARERS_MAX),
            );
        }
        let entries = sides.iter().flat_map(|(_, list)| users.iter().flat_map(|user| list.entries_of(*user)));
        let phones = self.phone_names.only(&entries.flat_map(|(_, entry)| device_hashes(&entry)).collect());

        let [before, now] = sides.map(|(basis, list)| {
            if !basis.mask.is_empty() || !phones.users(list).is_subset(&users) {
                return None;
            }
            let (names, others) = phones.users_and_others(list);
            let rows = index.former_rows_of(&users, basis.revision)?.into_iter();
            Some(rows.map(|row| contact_of_user(row.user, &names, plan)).chain(others).collect())
        });
        Some([before?, now?])
    }
}
