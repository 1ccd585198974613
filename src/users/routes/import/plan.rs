//! Compares the rows of an import with the user list, one user at a time. The list is never in memory as a whole.
//!
//! A plan is made in two steps. [`Sides`] decides whose rows these are. [`Diff`] compares each person's rows with the
//! entries.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::Arc;

use lyncpin_admin::AccountBook;
use lyncpin_node::memory_limit::{ListSize, MemoryLimit};
use lyncpin_proto::config::Problem;
use lyncpin_proto::machine::directory::user_hash;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::tel::Tel;
use lyncpin_proto::machine::user_list::{ListedUser, Source};

use super::identities::{Identities, Sides};
use super::phones;
use crate::entered::EmployeeIds;
use crate::files::{Appearance, ImportRules, ImportedRow, Loss, USERS_LOST, import_rows, is_generated};
use crate::identity::{Answer, AnswerError, Answers, Extent, Question, Stake};
use crate::machine::UserImport;
use crate::view::{ImportChangeView, ImportColumnView, ImportView, RowProblemView};
use crate::waiting::HeldRows;
use crate::{UserList, UserRefused};

/// Changes and problems in one answer.
const REPORTED_MAX: usize = 200;
/// Lines of one user that are compared with other sources. Further rows count as different.
const LINES_COMPARED_MAX: usize = 64;

/// Passes each entry of the list to a function, with the sources in the order in which they count.
pub type Visit<'v> = dyn Fn(&mut dyn FnMut(Source, ListedUser)) + 'v;

/// The facts about the listed people that their entries do not show.
pub trait Stakeholders {
    fn stake(&self, address: &Address) -> Stake;

    /// Reads every entry.
    fn employee_ids(&self) -> BTreeMap<Address, String>;
}

/// The user list before an import.
pub struct PresentList<'l> {
    pub visit: &'l Visit<'l>,
    pub accounts: &'l AccountBook,
    /// `None`: no person has anything to lose.
    pub register: Option<&'l dyn Stakeholders>,
    /// Returns a warning if no link leads to a phone system.
    pub unlinked_system: &'l dyn Fn(&str) -> Option<Problem>,
}

impl PresentList<'_> {
    fn unlinked_system_of(&self, row: &ImportedRow) -> Option<Problem> {
        let system = row.user.appearance.system.as_deref()?;
        let warning = (self.unlinked_system)(system)?;
        Some(warning.at(row.line))
    }
}

/// The changes that an import makes.
#[derive(Default)]
pub struct Plan {
    pub identities: Identities,
    /// Also those that the terms answer.
    pub questions: Vec<Question>,
    pub answered: Vec<(Question, Answer)>,
    pub replaces: bool,
    employee_ids: Arc<EmployeeIds>,
    /// The entries that its users have afterwards.
    pub users: Vec<ListedUser>,
    pub view: ImportView,
    pub entered_after: usize,
    /// Why it must not be carried out: the users do not fit into memory, or most would be removed without consent.
    pub obstacle: Option<Problem>,
}

/// How an import is carried out.
#[derive(Clone, Copy)]
pub struct Terms<'v> {
    /// Entered users that are not in the file are removed.
    pub replace: bool,
    /// Even if those are most of them.
    pub accept_loss: bool,
    pub answers: &'v Answers,
    /// See [`lyncpin_admin::Backend::memory_limits`].
    pub voters: Option<&'v [MemoryLimit]>,
}

impl Plan {
    /// Reads a file, and compares it with the list. The end of `name` selects the format.
    pub fn new(
        list: &PresentList<'_>,
        (name, bytes): (&str, Vec<u8>),
        rules: &ImportRules<'_>,
        terms: Terms<'_>,
    ) -> Result<Self, AnswerError> {
        let (mut rows, problems, columns) = import_rows(name, bytes, rules);

        let mut sides = Sides::read(list, &mut rows, terms.replace);
        let mut questions = Vec::from_iter(sides.compare(&rows, &[]).questions.into_values());
        questions.sort_by_cached_key(|question| question.before.to_string());
        let answered = terms.answers.assign(&questions)?;
        // A shared phone needs no answer, but a script may state that its earlier person has left.
        questions
            .retain(|one| !one.is_about_sharer() || answered.iter().any(|(other, _)| other.address == one.address));
        let mut plan = Self::with_answers(list, sides, (rows, problems), &answered, terms);
        plan.view.columns = columns.into_iter().map(ImportColumnView::from_column).collect();
        plan.questions = questions;
        plan.answered = answered;
        Ok(plan)
    }

    /// Imports the rows that wait in these questions, or else the `whole_file`, with later answers.
    pub fn of_waiting_rows(
        list: &PresentList<'_>,
        questions: &[Question],
        whole_file: Option<HeldRows>,
        answered: &[(Question, Answer)],
    ) -> Self {
        let mut rows = Vec::new();
        let mut first_question = BTreeMap::new();
        for (at, question) in questions.iter().enumerate() {
            for row in &question.rows.imported {
                if *first_question.entry(key(&row.user)).or_insert(at) == at {
                    rows.push(row.clone());
                }
            }
        }
        let is_whole_file = whole_file.is_some();
        let HeldRows { mut rows, replaces, .. } = whole_file.unwrap_or(HeldRows { rows, ..HeldRows::default() });
        let terms = Terms { replace: replaces, accept_loss: true, answers: &Answers::default(), voters: None };
        let mut sides = Sides::read(list, &mut rows, replaces);
        if !is_whole_file {
            sides.restrict_to(questions);
        }
        sides.resume(questions);
        Self::with_answers(list, sides, (rows, Vec::new()), answered, terms)
    }

    /// Stores the users, and merges the list. The moves of [`Identities`] must be stored first.
    pub async fn write(&mut self, list: &Arc<UserList>) -> Result<(), UserRefused> {
        list.import_with_ids(mem::take(&mut self.users), self.employee_ids.clone(), self.replaces).await?;
        list.rebuild().await;
        Ok(())
    }

    fn with_answers(
        list: &PresentList<'_>,
        mut sides: Sides,
        (mut rows, mut problems): (Vec<ImportedRow>, Vec<Problem>),
        answered: &[(Question, Answer)],
        terms: Terms<'_>,
    ) -> Self {
        let results = sides.compare(&rows, answered);
        let valid = rows.iter().filter(|row| !row.is_disabled).count();
        problems.extend(sides.moves_by_name(&results, &rows));
        let identities = sides.apply(results, &mut rows);
        let extent = sides.extent;
        drop(sides);

        let mut employee_ids: EmployeeIds = identities.replaced.iter().map(|user| (*user, None)).collect();
        for row in &mut rows {
            if let Some(id) = row.employee_id.take() {
                employee_ids.insert(key(&row.user), Some(id));
            }
        }

        // The rows are compared with the list as it is after the moves, without the people whose rows wait.
        let held: BTreeSet<u64> = identities.waiting.iter().filter_map(|one| user_hash(one.address.as_str())).collect();
        let after_moves = |visit: &mut dyn FnMut(Source, ListedUser)| {
            (list.visit)(&mut |source, mut entry| {
                match identities.move_of(source, &entry) {
                    Some(Some(sip)) => entry.appearance.sip.clone_from(sip),
                    Some(None) => return,
                    None if held.contains(&key(&entry)) => return,
                    None => {}
                }
                visit(source, entry);
            });
        };

        if terms.replace {
            let staying = staying_people(&identities, &held, &rows);
            problems.extend(phones::ending_accounts(list.visit, list.accounts, staying));
        }
        problems.extend(phones::shared(&after_moves, &rows, terms.replace, REPORTED_MAX));
        problems.extend(rows.iter().filter_map(|row| list.unlinked_system_of(row)).take(REPORTED_MAX));

        let mut diff = Diff::new(rows, problems);
        diff.note_identities(list, &identities, &held);
        diff.held_back_among = (!identities.waiting.is_empty()).then_some(extent);
        let mut plan = Self::compare(&after_moves, diff, terms);
        plan.view.users = valid;
        Self { identities, replaces: terms.replace, employee_ids: employee_ids.into(), ..plan }
    }

    fn compare(visit: &Visit<'_>, mut diff: Diff, terms: Terms<'_>) -> Self {
        let mut users: BTreeMap<u64, User> = BTreeMap::new();
        for (at, row) in diff.rows.iter().enumerate() {
            users.entry(key(&row.user)).or_default().rows.push(at);
        }

        let mut before = diff.removed.count + diff.retained.len();
        let mut others = ListSize::default();
        visit(&mut |source, entry| {
            before += usize::from(source == Source::Entered);
            match users.get_mut(&key(&entry)) {
                Some(user) => diff.notice(user, source, &entry),
                None if source != Source::Entered => {}
                None if terms.replace => diff.removed.add(|| change("removed", &entry, place(&entry))),
                None => others.add_user(&entry.appearance, &entry.person),
            }
        });

        // A user is compared as soon as all entered lines have come, so few of them wait in memory.
        if users.values().any(|user| user.entered > 0) {
            let mut waiting: BTreeMap<u64, Vec<ListedUser>> = BTreeMap::new();
            visit(&mut |source, entry| {
                let key = key(&entry);
                if source != Source::Entered {
                    return;
                }
                let Some(user) = users.get(&key) else { return };
                let entries = waiting.entry(key).or_default();
                entries.push(entry);
                if entries.len() >= user.entered {
                    diff.compare(user, entries);
                    users.remove(&key);
                    waiting.remove(&key);
                }
            });
        }

        // The remaining users have no entered lines. They are reported in the order of the file.
        for at in 0..diff.rows.len() {
            if let Some(user) = users.remove(&key(&diff.rows[at].user)) {
                diff.compare(&user, &[]);
            }
        }
        diff.finish(before, others, terms)
    }
}

pub(super) fn key(user: &ListedUser) -> u64 {
    user_hash(&user.appearance.sip).unwrap_or_default()
}

/// The hashes of the addresses whose people move to another address, wait for an answer, or have a row.
fn staying_people(identities: &Identities, held: &BTreeSet<u64>, rows: &[ImportedRow]) -> BTreeSet<Option<u64>> {
    let mut staying = held.clone();
    for (from, to) in &identities.moves {
        if to.is_some() {
            staying.extend(user_hash(from.as_str()));
        }
    }
    staying.extend(rows.iter().map(|row| key(&row.user)));
    staying.into_iter().map(Some).collect()
}

/// A user of the file.
#[derive(Default)]
struct User {
    rows: Vec<usize>,
    /// Number of entered lines.
    entered: usize,
    /// The source that counts for the user now.
    source: Option<Source>,
}

/// How an imported row relates to the entries of the other sources.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RowState {
    Own,
    /// The users file or Active Directory has the same entry.
    Existing,
    /// It is not entered, so that its source stays in charge.
    Skipped,
}

/// Changes of one kind: their number, and the first ones.
#[derive(Default)]
struct Changes {
    count: usize,
    reported: Vec<ImportChangeView>,
}

impl Changes {
    fn add(&mut self, change: impl FnOnce() -> ImportChangeView) {
        self.count += 1;
        if self.reported.len() < REPORTED_MAX {
            self.reported.push(change());
        }
    }
}

/// The changes of the entries, once it is known whose rows these are.
#[derive(Default)]
struct Diff {
    rows: Vec<ImportedRow>,
    states: Vec<RowState>,
    problems: Vec<Problem>,
    has_faults: bool,
    /// Lines that the file does not have, and that stay because a faulty or waiting row may be one of them.
    retained: Vec<ListedUser>,
    /// Warnings that a row overrules another source.
    overruling: Vec<Problem>,
    /// The addresses that entries had before their person's move, by id.
    former_addresses: BTreeMap<String, String>,
    /// The users whose rows may be a successor's, and so inherit no name or mail address.
    replaced: BTreeSet<u64>,
    /// The size of the list, if some rows are held back.
    held_back_among: Option<Extent>,
    new: Changes,
    changed: Changes,
    removed: Changes,
}

impl Diff {
    fn new(rows: Vec<ImportedRow>, problems: Vec<Problem>) -> Self {
        Self {
            states: vec![RowState::Own; rows.len()],
            rows,
            has_faults: problems.iter().any(Problem::is_fault),
            problems,
            ..Self::default()
        }
    }

    fn note_identities(&mut self, list: &PresentList<'_>, identities: &Identities, held: &BTreeSet<u64>) {
        self.replaced.clone_from(&identities.replaced);
        if identities.moves.is_empty() && held.is_empty() {
            return;
        }
        (list.visit)(&mut |source, entry| match identities.move_of(source, &entry) {
            Some(Some(_)) => _ = self.former_addresses.insert(entry.id, entry.appearance.sip),
            Some(None) => self.removed.add(|| change("removed", &entry, place(&entry))),
            None if source == Source::Entered && held.contains(&key(&entry)) => self.retained.push(entry),
            None => {}
        });
    }

    /// The list has this entry of a user of the file.
    fn notice(&mut self, user: &mut User, source: Source, entry: &ListedUser) {
        if user.source.is_none() {
            user.source = Some(source);
            for at in &user.rows {
                let row = &mut self.rows[*at];
                match source {
                    // A further line does not give a licence back. Its partition may be another one.
                    Source::Entered if row.absent.licensed => row.user.appearance.licensed = entry.appearance.licensed,
                    Source::Entered => {}
                    _ => complete(row, &entry.appearance),
                }
            }
        }
        if source == Source::Entered {
            user.entered += 1;
            return;
        }
        for &at in user.rows.iter().take(LINES_COMPARED_MAX) {
            if is_same(&self.rows[at], &entry.appearance) {
                self.states[at] = RowState::Existing;
            }
        }
    }

    /// Compares the rows of a user with all lines that were entered for the user.
    fn compare(&mut self, user: &User, entered: &[ListedUser]) {
        let rows = self.rows_to_enter(user, entered);
        let mut inheritable = entered.to_vec();
        for entry in &mut inheritable {
            if self.replaced.contains(&key(entry)) {
                entry.person.name.clear();
                entry.person.mail.clear();
            }
        }

        // The rows move into the comparison, and come back with the ids of their entries.
        let mut imported = Vec::with_capacity(rows.len());
        for &at in &rows {
            let ListedUser { appearance, person, .. } = &mut self.rows[at].user;
            imported.push((mem::replace(appearance, Appearance::new("", "", "")), mem::take(person)));
        }
        let import = UserImport::compare(&inheritable, imported);
        for (at, user) in rows.iter().zip(import.users) {
            self.rows[*at].user = user;
        }

        for row in import.new.iter().map(|n| &self.rows[rows[*n]]) {
            self.new.add(|| change("new", &row.user, place(&row.user)));
        }
        let by_id: BTreeMap<&String, &ListedUser> = entered.iter().map(|entry| (&entry.id, entry)).collect();
        for at in &rows {
            let row = &mut self.rows[*at];
            let Some(mut before) = by_id.get(&row.user.id).copied().cloned() else { continue };
            if let Some(former) = self.former_addresses.remove(&before.id) {
                before.appearance.sip = former;
            }
            complete(row, &before.appearance);
            if row.user != before {
                self.changed.add(|| change("changed", &row.user, differences(&before, &row.user)));
            }
        }

        for surplus in import.surplus.iter().chain(&import.others).map(|at| &entered[*at]) {
            if self.has_faults {
                self.retained.push(surplus.clone());
            } else {
                self.removed.add(|| change("removed", surplus, place(surplus)));
            }
        }
    }

    /// Skips rows that another source has, too. An entered copy would outlive the entry there, such as a disabled account.
    fn rows_to_enter(&mut self, user: &User, entered: &[ListedUser]) -> Vec<usize> {
        let mut foreign = Vec::new();
        let mut imported = Vec::new();
        for &at in &user.rows {
            if self.states[at] == RowState::Existing && !is_among(&self.rows[at], entered) {
                foreign.push(at);
            } else {
                imported.push(at);
            }
        }

        // Either the other source stays in charge, or an export has listed its overruled entries beside the entered ones.
        if imported.is_empty() == entered.is_empty() {
            for at in &foreign {
                self.states[*at] = RowState::Skipped;
            }
            return imported;
        }

        // One source counts with all lines of a user, so all rows are needed.
        if let Some(source) = user.source
            && source != Source::Entered
            && self.overruling.len() < REPORTED_MAX
        {
            let row = &self.rows[imported.first().copied().unwrap_or(user.rows[0])];
            let source = source.name();
            let problem = Problem::warning("overrules", "sip").at(row.line).value(&row.user.appearance.sip);
            let problem = problem.allowed(format!(
                "this row overrules {source}: the user keeps this phone, even if removed or disabled there"
            ));
            self.overruling.push(problem.remedy(format!("if that is not meant, remove the row and change {source}")));
        }
        user.rows.clone()
    }

    /// `before`: entered lines before the import. `others`: those that stay, of users who are not in the file.
    fn finish(self, before: usize, others: ListSize, terms: Terms<'_>) -> Plan {
        let Self { rows, states, problems, retained, overruling, held_back_among, new, changed, removed, .. } = self;
        let valid = rows.len();
        let rows = rows.into_iter().zip(states).filter(|(_, state)| *state != RowState::Skipped);
        let mut users: Vec<ListedUser> = rows.map(|(row, _)| row.user).collect();
        let skipped = skipped(valid - users.len());
        users.extend(retained);

        let mut after = others;
        for user in &users {
            after.add_user(&user.appearance, &user.person);
        }
        let entered_after = after.people;
        let mut loss = Loss::detect(before, entered_after);
        // A file that changes many keys and also lacks many people is probably the wrong one.
        if held_back_among.is_some_and(|extent| extent.are_many(removed.count)) {
            loss = Some(Loss { before, after: before.saturating_sub(removed.count) });
        }
        let loss = if terms.accept_loss { None } else { loss.map(held_back) };
        let obstacle = after.too_large(new.count, changed.count, terms.voters).or(loss);

        let (faults, warnings): (Vec<&Problem>, Vec<&Problem>) = problems.iter().partition(|one| one.is_fault());
        let problems = faults.iter().copied().chain(&obstacle).chain(&skipped).chain(&overruling).chain(warnings);
        let view = ImportView {
            is_entered: false,
            users: valid,
            new: new.count,
            changed: changed.count,
            unchanged: valid - new.count - changed.count,
            removed: removed.count,
            // Losses are listed first.
            changes: [removed, changed, new]
                .into_iter()
                .flat_map(|changes| changes.reported)
                .take(REPORTED_MAX)
                .collect(),
            // A row may have several.
            faults: faults.chunk_by(|one, next| one.line == next.line).count(),
            problems: problems.take(REPORTED_MAX).map(RowProblemView::from_problem).collect(),
            ..ImportView::default()
        };
        Plan { users, view, entered_after, obstacle, ..Plan::default() }
    }
}

/// A column that the file does not have changes nothing.
fn complete(row: &mut ImportedRow, before: &Appearance) {
    let appearance = &mut row.user.appearance;
    // Lync sends the same line, whichever phone its user has.
    if row.absent.line && (appearance.device == before.device || !is_generated(&before.sip)) {
        appearance.line.clone_from(&before.line);
    }
    if row.absent.licensed {
        appearance.licensed = before.licensed;
    }
    if row.absent.partition {
        appearance.partition.clone_from(&before.partition);
    }
    if row.absent.system {
        appearance.system.clone_from(&before.system);
    }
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

fn skipped(rows: usize) -> Option<Problem> {
    let rows = match rows {
        0 => return None,
        1 => "1 row is".to_owned(),
        _ => format!("{rows} rows are"),
    };
    let warning = Problem::warning("other_source", "entry")
        .allowed(format!("{rows} skipped: Active Directory or the users file has the same user, line and phone"))
        .remedy("change these users and their names there");
    Some(warning)
}

fn held_back(Loss { before, after }: Loss) -> Problem {
    Problem::warning(USERS_LOST, "accept_loss")
        .allowed(format!("the import is held back, because it would leave {after} of {before} entered users"))
        .remedy("check that the file is complete; if the loss is meant, confirm it (--accept-loss, accept_loss=true)")
}

fn change(change: &str, user: &ListedUser, details: Vec<String>) -> ImportChangeView {
    ImportChangeView {
        change: change.to_owned(),
        user: user.appearance.sip.clone(),
        name: user.person.name.clone(),
        person: None,
        details,
    }
}

fn place(user: &ListedUser) -> Vec<String> {
    vec![format!("{} at {}", user.appearance.line, user.appearance.device)]
}

/// "device: 5101 → 5102"
fn differences(before: &ListedUser, after: &ListedUser) -> Vec<String> {
    let mut differences = Vec::new();
    for ((name, before), (_, after)) in shown_fields(before).into_iter().zip(shown_fields(after)) {
        if before != after {
            differences.push(format!("{name}: {} → {}", or_none(before), or_none(after)));
        }
    }
    differences
}

fn shown_fields(user: &ListedUser) -> [(&'static str, &str); 10] {
    let ListedUser { appearance, person, .. } = user;
    [
        ("address", appearance.sip.as_str()),
        ("line", appearance.line.as_str()),
        ("device", appearance.device.as_str()),
        ("partition", appearance.partition.as_deref().unwrap_or_default()),
        ("phone system", appearance.system.as_deref().unwrap_or_default()),
        ("licence", if appearance.licensed { "yes" } else { "no" }),
        ("name", person.name.as_str()),
        ("department", person.department.as_str()),
        ("title", person.title.as_str()),
        ("mail", person.mail.as_str()),
    ]
}

fn or_none(text: &str) -> &str {
    if text.is_empty() { "none" } else { text }
}
