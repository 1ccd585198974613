//! Compares the rows of an import with the user list, one user at a time. The list is never in memory as a whole.
//!
//! A plan is made in two steps. [`Sides`] decides whose rows these are. [`Diff`] compares each person's rows with the
//! entries.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::Arc;

use lyncpin_config::Diagnostic;
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::people::generated_address::is_generated;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_list::{ListedUser, Person, Source};
use lyncpin_node::memory_limit::{ListSize, MemoryLimit};
use lyncpin_protocol::sip::transaction::fingerprint;
use lyncpin_protocol::text::listed;

use super::identities::{Identities, Sides};
use super::present_list::PresentList;
use super::{blocked_after, keep_blocked, keep_out};
use crate::files::{
    Absent, Appearance, CUT_OFF, ImportRules, ImportedRow, Loss, USERS_LOST, complete_line, import_rows, word_for_phone,
};
use crate::identity::{Answer, AnswerError, Answers, Description, Extent, IdentityConflict, first_names};
use crate::user_list::feature::Users;
use crate::user_list::machine::UserImport;
use crate::user_list::manual_users::EmployeeIds;
use crate::user_list::records::{BLOCKED, LEAVERS};
use crate::user_list::source_rows::SourceRow;
use crate::user_list::view::{ImportChangeView, ImportView, RowProblemView, decoded_names};
use crate::user_list::{Difference, Leavers, UserList, UserRefused};

/// Changes and problems in one answer.
const REPORTED_MAX: usize = 200;
/// Lines of one user that are compared with other sources. Further rows count as different.
const LINES_COMPARED_MAX: usize = 64;
/// Accounts that one warning names.
const NAMED_MAX: usize = 20;

/// The changes that an import makes.
#[derive(Default)]
pub struct Plan {
    pub identities: Identities,
    /// Also those that the terms answer.
    pub conflicts: Vec<IdentityConflict>,
    pub answered: Vec<(IdentityConflict, Answer)>,
    pub replaces: bool,
    employee_ids: Arc<EmployeeIds>,
    /// `None`: they do not change.
    leavers: Option<Leavers>,
    /// The people who were blocked when an import removed them. `None`: they do not change.
    blocked: Option<Leavers>,
    /// The hashes of the addresses whose people have no entry afterwards.
    removed: BTreeSet<u64>,
    /// The entries that its users have afterwards.
    pub users: Vec<ListedUser>,
    pub view: ImportView,
    pub manual_after: usize,
    /// Why it must not be carried out: the users do not fit into memory, or people would be removed by accident.
    pub obstacle: Option<Diagnostic>,
}

/// How an import is carried out.
#[derive(Clone, Copy, Default)]
pub struct Terms<'v> {
    /// Entered users that are not in the file are removed.
    pub replace: bool,
    /// Even if those are most of them.
    pub accept_loss: bool,
    /// Supplies the accounts, phone systems and ids that a preview names.
    pub users: Option<&'v Users>,
    /// See [`lyncpin_http::feature::status::memory_limits`].
    pub voters: Option<&'v [MemoryLimit]>,
}

impl Plan {
    /// Reads a file, and compares it with the list. The end of `name` selects the format.
    pub fn new(
        mut list: PresentList,
        (name, bytes): (&str, Vec<u8>),
        rules: &ImportRules<'_>,
        answers: &Answers,
        terms: Terms<'_>,
    ) -> Result<Self, AnswerError> {
        let (rows, diagnostics, columns) = import_rows(name, bytes, rules);
        if !terms.replace {
            list.narrow_to(&rows);
        }
        let mut plan = Self::of_rows(&list, (rows, diagnostics), rules, answers, terms)?;
        plan.view.columns = columns;
        Ok(plan)
    }

    pub(crate) fn of_rows(
        list: &PresentList,
        (mut rows, mut diagnostics): (Vec<ImportedRow>, Vec<Diagnostic>),
        rules: &ImportRules<'_>,
        answers: &Answers,
        terms: Terms<'_>,
    ) -> Result<Self, AnswerError> {
        let leavers = keep_out(list, &mut rows, terms, &mut diagnostics);
        diagnostics.extend(keep_blocked(list, &mut rows));
        let decoded = decoded_names(rows.iter().map(|row| &row.user.person), rules.encoding);

        let mut sides = Sides::read(list, &mut rows, terms.replace);
        let mut conflicts = Vec::from_iter(sides.compare(&rows, &[]).conflicts.into_values());
        conflicts.sort_by_cached_key(|conflict| conflict.before.to_string());
        let answered = answers.assign(&conflicts)?;
        let mut plan = Self::with_answers(list, sides, (rows, diagnostics), &answered, terms);
        plan.view.decoded = decoded;
        Ok(Self { conflicts, answered, leavers, ..plan })
    }

    /// Imports the rows that wait in these questions, with later answers. `whole_file`: the rows to import instead, and
    /// whether they replace the list.
    pub fn of_waiting_rows(
        list: &PresentList,
        conflicts: &[IdentityConflict],
        whole_file: Option<(Vec<ImportedRow>, bool)>,
        answered: &[(IdentityConflict, Answer)],
    ) -> Self {
        let is_whole_file = whole_file.is_some();
        let (mut rows, replaces) = whole_file.unwrap_or_default();
        if !is_whole_file {
            // The rows of one address may be a candidate in several questions.
            let mut seen = BTreeSet::new();
            for waiting in conflicts.iter().map(|conflict| &conflict.rows.imported) {
                rows.extend(waiting.iter().filter(|row| !seen.contains(&key(&row.user))).cloned());
                seen.extend(waiting.iter().map(|row| key(&row.user)));
            }
        }
        let terms = Terms { replace: replaces, ..Terms::default() };
        let mut sides = Sides::read(list, &mut rows, replaces);
        sides.resume(conflicts, is_whole_file);
        Self::with_answers(list, sides, (rows, Vec::new()), answered, terms)
    }

    /// Whether the import removes or blocks the person at this address.
    pub(super) fn shuts_out(&self, address: &Address) -> bool {
        let Some(person) = user_hash(address.as_str()) else { return false };
        let is_licensed =
            self.users.iter().filter(|user| key(user) == person).map(|user| user.appearance.licensed).max();
        self.removed.contains(&person) || is_licensed == Some(false)
    }

    /// Whether it marks people as having left, or ends such a mark.
    pub(crate) fn changes_leavers(&self) -> bool {
        self.leavers.is_some()
    }

    /// Stores the users, and merges the list. The moves of [`Identities`] must be stored first.
    pub async fn write(&mut self, list: &Arc<UserList>) -> Result<(), UserRefused> {
        if let Some(leavers) = self.leavers.take() {
            list.store_marks(LEAVERS, leavers).await?;
        }
        if let Some(blocked) = self.blocked.take() {
            list.store_marks(BLOCKED, blocked).await?;
        }
        list.import(mem::take(&mut self.users), self.employee_ids.clone(), self.replaces).await?;
        list.rebuild().await;
        Ok(())
    }

    fn with_answers(
        list: &PresentList,
        mut sides: Sides,
        (mut rows, mut diagnostics): (Vec<ImportedRow>, Vec<Diagnostic>),
        answered: &[(IdentityConflict, Answer)],
        terms: Terms<'_>,
    ) -> Self {
        let results = sides.compare(&rows, answered);
        let valid = rows.iter().filter(|row| !row.is_disabled && !row.is_skipped()).count();
        diagnostics.extend(sides.moves_by_name(&results, &rows));
        diagnostics.extend(sides.misplaced_ids_warning());
        let (extent, misplaced_lines) = (sides.extent, mem::take(&mut sides.misplaced_lines));
        let takes_phones = !sides.is_resumed;
        let identities = sides.apply(results, &mut rows);

        let mut employee_ids: EmployeeIds = identities.replaced.iter().map(|user| (*user, None)).collect();
        for row in rows.iter_mut().filter(|row| !row.is_skipped()) {
            // The person's former id ends too. Otherwise the same table would be a stranger's row the next time.
            if row.employee_id.is_some() || misplaced_lines.contains(&row.line) {
                employee_ids.insert(key(&row.user), row.employee_id.take());
            }
        }

        let dial_plan = list.stored.dial_plan.get().cloned().unwrap_or_default();
        let mut diff = Diff { terms, dial_plan, identities, rows, diagnostics, takes_phones, ..Diff::default() };
        let mut users = diff.read_rows();
        diff.read_list(list, &mut users);
        diff.compare_all(list, users);
        diff.pass_phones(list, &employee_ids);
        diff.diagnostics.extend(terms.users.and_then(|feature| ending_accounts(feature, &diff.leavers)));
        let removed = mem::take(&mut diff.leavers);
        let blocked = blocked_after(list, &removed);
        Self { employee_ids: employee_ids.into(), blocked, removed, ..diff.finish(valid, extent) }
    }
}

pub(super) fn key(user: &ListedUser) -> u64 {
    user_hash(&user.appearance.sip).unwrap_or_default()
}

fn device_hash(entry: &Appearance) -> u64 {
    fingerprint(entry.device.to_lowercase().as_bytes())
}

/// An entry that no row repeats, at a phone that a row may have.
struct Sharer {
    entry: SourceRow,
    /// A skipped row may be this entry's.
    is_retained: bool,
}

/// A user of the file.
#[derive(Default)]
struct User {
    rows: Vec<usize>,
    has_skipped_row: bool,
    /// Number of entered lines.
    manual_count: usize,
    /// Those that are read so far.
    manual: Vec<ListedUser>,
    /// The source that counts for the user now.
    source: Option<Source>,
}

/// The kinds of changes, in the order of a preview.
#[derive(Clone, Copy)]
enum Change {
    Removed,
    Changed,
    New,
}

/// The changes of the entries, once it is known whose rows these are.
#[derive(Default)]
struct Diff<'d> {
    terms: Terms<'d>,
    dial_plan: Arc<DialPlan>,
    identities: Identities,
    rows: Vec<ImportedRow>,
    /// The first row at each phone, by its hash.
    phones: BTreeMap<u64, usize>,
    /// The rows state all people of their phones.
    takes_phones: bool,
    /// The hashes of the rows' devices. Their partitions and phone systems are only known after the comparison.
    devices: BTreeSet<u64>,
    /// For each row, whether its person does not have its phone yet.
    is_new_phone: Vec<bool>,
    sharers: Vec<Sharer>,
    /// The hashes of the addresses that have no entry afterwards.
    leavers: BTreeSet<u64>,
    /// The rows that the users file or Active Directory has too.
    existing: BTreeSet<usize>,
    /// Those of them that are not entered, so that their source stays in charge.
    skipped: BTreeSet<usize>,
    /// The rows in which a word would replace a phone.
    words: BTreeSet<usize>,
    diagnostics: Vec<Diagnostic>,
    /// The phones in the skipped rows, in lower case.
    skipped_phones: BTreeSet<String>,
    /// Lines that the file does not have, and that stay because an unusable or waiting row may be one of them.
    retained: Vec<ListedUser>,
    /// Warnings that a row overrules another source.
    overruling: Vec<Diagnostic>,
    /// Warnings that a phone has two users after the import.
    sharing: Vec<Diagnostic>,
    /// The entered lines before the import.
    before_count: usize,
    /// The entered lines that stay, of users who are not in the file.
    others: ListSize,
    /// For each [`Change`] its number, and the first ones.
    counts: [usize; 3],
    reported: [Vec<ImportChangeView>; 3],
}

impl Diff<'_> {
    /// Groups the rows by their users, and takes out the skipped ones.
    fn read_rows(&mut self) -> BTreeMap<u64, User> {
        let mut users: BTreeMap<u64, User> = BTreeMap::new();
        for row in self.rows.extract_if(.., |row| row.is_skipped()) {
            users.entry(key(&row.user)).or_default().has_skipped_row = true;
            self.skipped_phones.extend(row.skipped_phone.map(|phone| phone.to_lowercase()));
        }
        self.is_new_phone = vec![false; self.rows.len()];
        for (at, row) in self.rows.iter().enumerate() {
            users.entry(key(&row.user)).or_default().rows.push(at);
            if self.takes_phones {
                self.devices.insert(device_hash(&row.user.appearance));
            }
            let first = *self.phones.entry(row.user.appearance.phone_hash()).or_insert(at);
            warn_of_sharer(&mut self.sharing, row, &self.rows[first].user);
            if let (Some(feature), Some(system)) = (self.terms.users, &row.user.appearance.system)
                && self.diagnostics.len() < REPORTED_MAX
            {
                self.diagnostics.extend(feature.list.unlinked_system(system).map(|warning| warning.at(row.line)));
            }
        }
        users
    }

    /// Notes the entries of the file's users, and decides about those of all other people.
    fn read_list(&mut self, list: &PresentList, users: &mut BTreeMap<u64, User>) {
        let held =
            BTreeSet::from_iter(self.identities.waiting.iter().filter_map(|one| user_hash(one.address.as_str())));
        (self.before_count, self.others.people) = (list.others.manual_entries, list.others.manual_entries);
        for row in list.entries() {
            let (source, entry) = (row.source, &row.user);
            let mut next = Some(key(entry));
            if source == Source::Manual {
                self.before_count += 1;
                next = self.identities.next_address(entry).and_then(user_hash);
            } else {
                self.leavers.remove(&key(entry));
            }

            if let Some(user) = next.and_then(|user| users.get_mut(&user)) {
                self.notice(user, source, entry);
            } else if source != Source::Manual {
                self.note_staying(entry);
            } else if held.contains(&key(entry)) {
                self.retained.push(row.user);
            } else if next.is_none() || self.terms.replace {
                self.leavers.insert(key(entry));
                self.report(Change::Removed, entry, entry);
            } else {
                self.note_without_row(Sharer { entry: row, is_retained: false });
            }
        }
    }

    fn note_without_row(&mut self, sharer: Sharer) {
        let entry = &sharer.entry.user.appearance;
        // An entry without a licence may be the exception that keeps its person out.
        if entry.licensed && self.devices.contains(&device_hash(entry)) {
            self.sharers.push(sharer);
        } else {
            self.keep(sharer);
        }
    }

    fn keep(&mut self, Sharer { entry: SourceRow { user, .. }, is_retained }: Sharer) {
        self.note_staying(&user);
        if is_retained {
            self.retained.push(user);
        } else {
            self.others.add_user(&user.appearance, &user.person);
        }
    }

    /// Removes the entries at the phones of the rows, because those state all people of their phones. An entry stays if
    ///
    /// * no import has made it, and the phone gets no new person: an administrator has added it beside the list;
    /// * a row has its name, or a skipped row has its phone: the row may be this person's;
    /// * the answer is "colleague".
    fn pass_phones(&mut self, list: &PresentList, ids: &EmployeeIds) {
        let sharers = mem::take(&mut self.sharers);
        let devices = BTreeSet::from_iter(sharers.iter().map(|one| device_hash(&one.entry.user.appearance)));
        let mut by_phone: BTreeMap<u64, Vec<(bool, Description)>> = BTreeMap::new();
        for (at, row) in self.rows.iter().enumerate() {
            let entry = &row.user.appearance;
            let is_entered = !self.skipped.contains(&at) && !self.words.contains(&at);
            if is_entered && entry.licensed && devices.contains(&device_hash(entry)) {
                let now = Description { employee_id: ids.get(&key(&row.user)).cloned().flatten(), ..row.describe() };
                by_phone.entry(list.phone_hash(entry)).or_default().push((self.is_new_phone[at], now));
            }
        }

        for sharer in sharers {
            let (entry, before) = (&sharer.entry.user, sharer.entry.description());
            let rows = by_phone.get(&list.phone_hash(&entry.appearance)).map_or(&[][..], Vec::as_slice);
            let is_lost = rows.iter().any(|(is_new, _)| *is_new || sharer.entry.is_imported)
                && !rows.iter().any(|(_, now)| before.may_be_corrected_by(now))
                && !self.skipped_phones.contains(&entry.appearance.device.to_lowercase());
            if !is_lost {
                self.keep(sharer);
            } else if self.identities.decisions.get(&sharer.entry.address()) == Some(&Answer::Colleague) {
                self.identities.shared_entries.push(SourceRow { is_imported: false, ..sharer.entry.clone() });
                self.keep(sharer);
            } else {
                if !list.has_further_phone(&entry.appearance) {
                    self.leavers.insert(key(entry));
                }
                self.identities.lost_entries.insert(entry.id.clone());
                self.report(Change::Removed, entry, entry);
            }
        }
    }

    /// Compares each user as soon as all entered lines have come, so few of them wait in memory.
    fn compare_all(&mut self, list: &PresentList, mut users: BTreeMap<u64, User>) {
        for entry in list.entries().filter(|entry| entry.source == Source::Manual) {
            let Some(key) = self.identities.next_address(&entry.user).and_then(user_hash) else { continue };
            let Some(user) = users.get_mut(&key) else { continue };
            user.manual.push(entry.user);
            if user.manual.len() >= user.manual_count {
                self.compare(key, user);
                users.remove(&key);
            }
        }

        // The remaining users have no entered lines. They are reported in the order of the file.
        for at in 0..self.rows.len() {
            if let Some((key, user)) = users.remove_entry(&key(&self.rows[at].user)) {
                self.compare(key, &user);
            }
        }
    }

    /// This entry stays beside the rows, one of which may have its phone.
    fn note_staying(&mut self, entry: &ListedUser) {
        if let Some(at) = self.phones.remove(&entry.appearance.phone_hash()) {
            warn_of_sharer(&mut self.sharing, &self.rows[at], entry);
        }
    }

    /// Counts a change. An entry that is new or removed is both `before` and `after`.
    fn report(&mut self, change: Change, before: &ListedUser, after: &ListedUser) {
        self.counts[change as usize] += 1;
        if self.counts[change as usize] > REPORTED_MAX {
            return;
        }
        let place = vec![format!("{} at {}", after.appearance.line, after.appearance.device)];
        let person =
            self.terms.users.and_then(|users| users.register().person_id(&Address::of(&before.appearance.sip)));
        let (word, person, details) = match change {
            Change::Removed => ("removed", person, place),
            Change::Changed => ("changed", person, Difference::between(before, after).iter().map(detail).collect()),
            // The address gives access by single sign-on, so the administrator must see it.
            Change::New if !after.person.mail.is_empty() => {
                ("new", None, [place, vec![after.person.mail.clone()]].concat())
            }
            Change::New => ("new", None, place),
        };
        let (user, name) = (after.appearance.sip.clone(), after.person.name.clone());
        self.reported[change as usize].push(ImportChangeView { change: word.to_owned(), user, name, person, details });
    }

    /// The list has this entry of a user of the file.
    fn notice(&mut self, user: &mut User, source: Source, entry: &ListedUser) {
        if user.source.is_none() {
            user.source = Some(source);
            for at in &user.rows {
                let row = &mut self.rows[*at];
                match source {
                    // A further line does not give a licence back. Its partition may be another one.
                    Source::Manual if row.absent.licensed => row.user.appearance.licensed = entry.appearance.licensed,
                    Source::Manual => {}
                    _ => complete(&mut row.user.appearance, row.absent, &entry.appearance, &self.dial_plan),
                }
            }
        }
        if source == Source::Manual {
            user.manual_count += 1;
            return;
        }
        for &at in user.rows.iter().take(LINES_COMPARED_MAX) {
            if is_same(&self.rows[at], &entry.appearance) {
                self.existing.insert(at);
            }
        }
    }

    /// Compares the rows of a user with all lines that were entered for the user.
    fn compare(&mut self, key: u64, user: &User) {
        let mut rows = self.rows_to_enter(user);
        let is_replaced = self.identities.replaced.contains(&key);
        let has_skipped_row = (!is_replaced && self.skip_words(user, &mut rows)) || user.has_skipped_row;
        let mut inheritable = user.manual.clone();
        for entry in &mut inheritable {
            entry.appearance.sip = self.identities.next_address(entry).unwrap_or_default().to_owned();
            if is_replaced {
                entry.person.name.clear();
                entry.person.mail.clear();
                entry.person.mobile.clear();
            }
        }

        // The rows move into the comparison, and come back with the ids of their entries.
        let mut imported = Vec::with_capacity(rows.len());
        let mut emptied = Vec::with_capacity(rows.len());
        for &at in &rows {
            let ImportedRow { user: ListedUser { appearance, person, .. }, absent, .. } = &mut self.rows[at];
            emptied.push(details(person, *absent).map(|(text, is_absent)| !is_absent && text.is_empty()));
            imported.push((mem::replace(appearance, Appearance::new("", "", "")), mem::take(person)));
        }
        let import = UserImport::compare(&inheritable, imported);
        let by_id: BTreeMap<&String, &ListedUser> = user.manual.iter().map(|entry| (&entry.id, entry)).collect();
        for ((at, mut after), emptied) in rows.into_iter().zip(import.users).zip(emptied) {
            for ((text, _), is_emptied) in details(&mut after.person, self.rows[at].absent).into_iter().zip(emptied) {
                if is_emptied {
                    text.clear();
                }
            }
            if let Some(&before) = by_id.get(&after.id) {
                complete(&mut after.appearance, self.rows[at].absent, &before.appearance, &self.dial_plan);
                if after != *before {
                    self.report(Change::Changed, before, &after);
                }
            } else {
                self.report(Change::New, &after, &after);
            }
            let phone = after.appearance.phone_hash();
            self.is_new_phone[at] = is_replaced || user.manual.iter().all(|had| had.appearance.phone_hash() != phone);
            self.rows[at].user = after;
        }

        for at in import.surplus.into_iter().chain(import.others) {
            // A skipped row with a faulty address may be this user's second line.
            let is_in_skipped_row = self.skipped_phones.contains(&inheritable[at].appearance.device.to_lowercase());
            if (has_skipped_row || is_in_skipped_row) && !is_replaced {
                let entry = SourceRow::new(Source::Manual, inheritable[at].clone(), None);
                self.note_without_row(Sharer { entry, is_retained: true });
            } else {
                self.report(Change::Removed, &user.manual[at], &user.manual[at]);
            }
        }
    }

    /// Takes out the rows in which a word would replace a phone. Returns whether there was one.
    fn skip_words(&mut self, user: &User, rows: &mut Vec<usize>) -> bool {
        let present = Vec::from_iter(user.manual.iter().map(|entry| entry.appearance.device.clone()));
        let stated = Vec::from_iter(rows.iter().map(|at| self.rows[*at].user.appearance.device.clone()));
        rows.retain(|at| {
            let row = &self.rows[*at];
            let Some(warning) = word_for_phone(&row.user.appearance.device, &present, &stated) else { return true };
            self.diagnostics.push(warning.at(row.line));
            self.words.insert(*at);
            false
        });
        rows.len() < stated.len()
    }

    /// Skips rows that another source has, too. An entered copy would outlive the entry there, such as a disabled account.
    fn rows_to_enter(&mut self, user: &User) -> Vec<usize> {
        let is_foreign = |at: &usize| self.existing.contains(at) && !is_among(&self.rows[*at], &user.manual);
        let (foreign, imported): (Vec<usize>, Vec<usize>) = user.rows.iter().copied().partition(is_foreign);

        // Either the other source stays in charge, or an export has listed its overruled entries beside the entered ones.
        if imported.is_empty() == user.manual.is_empty() {
            self.skipped.extend(foreign);
            return imported;
        }

        // One source counts with all lines of a user, so all rows are needed.
        if let Some(source) = user.source
            && source != Source::Manual
            && self.overruling.len() < REPORTED_MAX
            && let Some(row) = imported.first().map(|at| &self.rows[*at])
        {
            let source = source.name();
            let diagnostic = Diagnostic::warning("overrules", "sip").at(row.line).value(&row.user.appearance.sip);
            let diagnostic = diagnostic.allowed(format!(
                "this row overrules {source}: the user keeps this phone, even if removed or disabled there"
            ));
            let remedy =
                format!("if that is not meant, remove the row and any entry made from it, and change {source}");
            self.overruling.push(diagnostic.remedy(remedy));
        }
        user.rows.clone()
    }

    /// `valid_count` includes the rows that wait.
    fn finish(self, valid_count: usize, extent: Extent) -> Plan {
        let Self { terms, identities, mut diagnostics, before_count: before, others: mut after, .. } = self;
        let [removed, changed, new] = self.counts;
        let unchanged = self.rows.len() - self.words.len() - new - changed;
        let rows =
            self.rows.into_iter().enumerate().filter(|(at, _)| !self.skipped.contains(at) && !self.words.contains(at));
        let mut users: Vec<ListedUser> = rows.map(|(_, row)| row.user).collect();
        users.extend(self.retained);

        for user in &users {
            after.add_user(&user.appearance, &user.person);
        }
        let manual_after = after.people;
        let mut loss = Loss::detect(before, manual_after);
        // A file that changes many keys and also lacks many people is probably the wrong one.
        if !identities.waiting.is_empty() && extent.are_many(removed) {
            loss = Some(Loss { before, after: before.saturating_sub(removed) });
        }
        let loss = if terms.accept_loss { None } else { loss.map(held_back) };
        let cut_off =
            diagnostics.extract_if(.., |diagnostic| diagnostic.rule == CUT_OFF).next().filter(|_| terms.replace);
        let obstacle = after.too_large(new, changed, terms.voters).or(cut_off).or(loss);

        let (faults, warnings): (Vec<&Diagnostic>, Vec<&Diagnostic>) =
            diagnostics.iter().partition(|one| one.is_fault());
        let skipped = skipped(self.skipped.len());
        let urgent = faults.iter().copied().chain(&obstacle).chain(&skipped).chain(&self.overruling);
        let diagnostics = urgent.chain(warnings).chain(&self.sharing);
        let view = ImportView {
            users: valid_count - self.words.len(),
            new,
            changed,
            unchanged,
            removed,
            changes: self.reported.into_iter().flatten().take(REPORTED_MAX).collect(),
            // A row may have several.
            faults: faults.chunk_by(|one, next| one.line == next.line).count(),
            problems: diagnostics.take(REPORTED_MAX).map(RowProblemView::from_diagnostic).collect(),
            ..ImportView::default()
        };
        Plan { identities, replaces: terms.replace, users, view, manual_after, obstacle, ..Plan::default() }
    }
}

/// A column that the file does not have changes nothing.
fn complete(appearance: &mut Appearance, absent: Absent, before: &Appearance, plan: &DialPlan) {
    // Lync sends the same line, whichever phone its user has. But the former phone's own number must stay with that phone.
    let is_personal = || !is_generated(&before.sip) && !has_line_of_phone(before, plan);
    if absent.line && (appearance.device == before.device || is_personal()) {
        appearance.line.clone_from(&before.line);
    }
    if absent.licensed {
        appearance.licensed = before.licensed;
    }
    if absent.partition {
        appearance.partition.clone_from(&before.partition);
    }
    if absent.system {
        appearance.system.clone_from(&before.system);
    }
}

/// Whether the line is the one that an import without that column makes from the phone.
fn has_line_of_phone(entry: &Appearance, plan: &DialPlan) -> bool {
    let mut made = Appearance { line: String::new(), ..entry.clone() };
    complete_line(&mut made, plan);
    is_same_line(&made.line, &entry.line)
}

/// The details that an empty cell deletes, each with whether the file lacks its column. Names and addresses are keys.
fn details(person: &mut Person, absent: Absent) -> [(&mut String, bool); 3] {
    [
        (&mut person.department, absent.department),
        (&mut person.title, absent.title),
        (&mut person.mobile, absent.mobile),
    ]
}

fn is_among(row: &ImportedRow, entries: &[ListedUser]) -> bool {
    entries.iter().take(LINES_COMPARED_MAX).any(|entry| is_same(row, &entry.appearance))
}

/// Whether a row of the same user gives the same right as an entry. Names do not count: they grant nothing.
fn is_same(row: &ImportedRow, entry: &Appearance) -> bool {
    let imported = &row.user.appearance;
    let absent = row.absent;
    imported.device.eq_ignore_ascii_case(&entry.device)
        && (absent.licensed || imported.licensed == entry.licensed)
        && (absent.partition || folded(&imported.partition) == folded(&entry.partition))
        && (absent.system || folded(&imported.system) == folded(&entry.system))
        && (absent.line || is_same_line(&imported.line, &entry.line))
}

fn folded(text: &Option<String>) -> String {
    text.as_deref().unwrap_or_default().trim().to_lowercase()
}

/// Whether two Line URIs are one line.
pub fn is_same_line(one: &str, other: &str) -> bool {
    if one == other {
        return true;
    }
    let (Ok(one), Ok(other)) = (Tel::parse(one), Tel::parse(other)) else { return false };
    one.is_same_line(&other)
}

fn skipped(rows: usize) -> Option<Diagnostic> {
    let rows = match rows {
        0 => return None,
        1 => "1 row is".to_owned(),
        _ => format!("{rows} rows are"),
    };
    let warning = Diagnostic::warning("other_source", "entry")
        .allowed(format!("{rows} skipped: Active Directory or the users file has the same user, line and phone"))
        .remedy("change these users and their names there");
    Some(warning)
}

fn held_back(Loss { before, after }: Loss) -> Diagnostic {
    Diagnostic::warning(USERS_LOST, "accept_loss")
        .allowed(format!("the import is held back, because it would leave {after} of {before} entered users"))
        .remedy("check that the file is complete; if the loss is meant, confirm it (--accept-loss, accept_loss=true)")
}

fn warn_of_sharer(warnings: &mut Vec<Diagnostic>, row: &ImportedRow, other: &ListedUser) {
    if warnings.len() < REPORTED_MAX && key(&row.user) != key(other) {
        let warning = Diagnostic::warning("station_shared", "device").at(row.line).value(&row.user.appearance.device);
        warnings.push(warning.allowed(other.shares_phone()).remedy("if they do not share it, correct one of them"));
    }
}

/// Warns of the accounts of the people with these hashes of their addresses.
fn ending_accounts(users: &Users, leavers: &BTreeSet<u64>) -> Option<Diagnostic> {
    let names = users.register().account_names(leavers);
    if names.is_empty() {
        return None;
    }
    let names = listed(&first_names(names, NAMED_MAX));
    let warning = Diagnostic::warning("accounts_end", "entry");
    let warning = warning.allowed(format!("these accounts lose their person, and stop working: {names}"));
    Some(warning.remedy(
        "if one of these people stays, answer \"same person\" (--same) with this import. After it, invite the person \
         again, or import the former row within a week, and then the new one with that answer",
    ))
}

/// "device: 5101 → 5102"
fn detail(Difference { field, stored, sent }: &Difference) -> String {
    let column = match *field {
        "phone" => "device",
        "mail address" => "mail",
        other => other,
    };
    let [before, after] = [stored, sent].map(|text| if text.is_empty() { "none" } else { text });
    format!("{column}: {before} → {after}")
}
