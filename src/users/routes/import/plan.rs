//! Compares the rows of an import with the user list, one user at a time. The list is never in memory as a whole.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use lyncpin_admin::AccountBook;
use lyncpin_node::memory_limit::{ListSize, MemoryLimit};
use lyncpin_proto::config::Problem;
use lyncpin_proto::machine::directory::user_hash;
use lyncpin_proto::machine::tel::Tel;
use lyncpin_proto::machine::user_list::{ListedUser, Source};

use super::{people, phones};
use crate::files::{Appearance, ImportRules, ImportedRow, Loss, USERS_LOST, import_rows, is_generated};
use crate::identity::{AnswerError, Answers, Identities, PeopleRegister, Question};
use crate::machine::UserImport;
use crate::view::{ImportChangeView, ImportColumnView, ImportView, RowProblemView};

/// Changes and problems in one answer.
const REPORTED_MAX: usize = 200;
/// Lines of one user that are compared with other sources. Further rows count as different.
const LINES_COMPARED_MAX: usize = 64;

/// Passes each entry of the list to a function, with the sources in the order in which they count.
pub type Visit<'v> = dyn Fn(&mut dyn FnMut(Source, ListedUser)) + 'v;

/// The user list before an import.
pub struct PresentList<'l> {
    pub visit: &'l Visit<'l>,
    pub accounts: &'l AccountBook,
    /// `None`: no person has anything to lose.
    pub register: Option<&'l dyn PeopleRegister>,
    /// Returns a warning if no link leads to a phone system.
    pub unlinked_system: &'l dyn Fn(&str) -> Option<Problem>,
}

/// The changes that an import makes.
#[derive(Default)]
pub struct Plan {
    pub identities: Identities,
    /// Also those that the terms answer.
    pub questions: Vec<Question>,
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
        let (mut rows, mut problems, columns) = import_rows(name, bytes, rules);
        rows.retain(|row| !row.is_disabled);
        let (identities, questions) = people::identify(list, &mut rows, terms)?;
        let after_moves = |visit: &mut dyn FnMut(Source, ListedUser)| {
            (list.visit)(&mut |source, mut entry| {
                match identities.move_of(source, &entry) {
                    Some(Some(sip)) => entry.appearance.sip.clone_from(sip),
                    Some(None) => return,
                    None => {}
                }
                visit(source, entry);
            });
        };
        problems.extend(terms.replace.then(|| phones::ending_accounts(&after_moves, list.accounts, &rows)).flatten());
        problems.extend(phones::shared(&after_moves, &rows, terms.replace, REPORTED_MAX));
        let unlinked =
            |row: &ImportedRow| Some((list.unlinked_system)(row.user.appearance.system.as_ref()?)?.at(row.line));
        problems.extend(rows.iter().filter_map(unlinked).take(REPORTED_MAX));
        let mut comparison = Comparison::new(rows, problems);
        comparison.note_identities(list, &identities);
        let mut plan = Self::compare(&after_moves, comparison, terms);
        plan.view.columns = columns.into_iter().map(ImportColumnView::from_column).collect();
        Ok(Self { identities, questions, ..plan })
    }

    fn compare(visit: &Visit<'_>, mut comparison: Comparison, terms: Terms<'_>) -> Self {
        let mut users: BTreeMap<u64, User> = BTreeMap::new();
        for (at, row) in comparison.rows.iter().enumerate() {
            users.entry(key(&row.user)).or_default().rows.push(at);
        }
        let mut before = 0;
        let mut others = ListSize::default();
        visit(&mut |source, entry| {
            before += usize::from(source == Source::Entered);
            match users.get_mut(&key(&entry)) {
                Some(user) => comparison.notice(user, source, &entry),
                None if source != Source::Entered => {}
                None if terms.replace => comparison.removed.add(|| change("removed", &entry, place(&entry))),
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
                    comparison.compare(user, entries);
                    users.remove(&key);
                    waiting.remove(&key);
                }
            });
        }
        for at in 0..comparison.rows.len() {
            if let Some(user) = users.remove(&key(&comparison.rows[at].user)) {
                comparison.compare(&user, &[]);
            }
        }
        comparison.finish(before, others, terms)
    }
}

pub(super) fn key(user: &ListedUser) -> u64 {
    user_hash(&user.appearance.sip).unwrap_or_default()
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

struct Comparison {
    rows: Vec<ImportedRow>,
    states: Vec<RowState>,
    problems: Vec<Problem>,
    has_faults: bool,
    /// Lines that the file does not have, and that stay because a faulty row may be one of them.
    retained: Vec<ListedUser>,
    /// Warnings that a row overrules another source.
    overruling: Vec<Problem>,
    /// The addresses that entries had before their person's move, by id.
    former_addresses: BTreeMap<String, String>,
    /// The users whose rows may be a successor's, and so inherit no name or mail address.
    in_doubt: BTreeSet<u64>,
    new: Changes,
    changed: Changes,
    removed: Changes,
}

impl Comparison {
    fn new(rows: Vec<ImportedRow>, problems: Vec<Problem>) -> Self {
        Self {
            states: vec![RowState::Own; rows.len()],
            rows,
            has_faults: problems.iter().any(Problem::is_fault),
            problems,
            retained: Vec::new(),
            overruling: Vec::new(),
            former_addresses: BTreeMap::new(),
            in_doubt: BTreeSet::new(),
            new: Changes::default(),
            changed: Changes::default(),
            removed: Changes::default(),
        }
    }

    fn note_identities(&mut self, list: &PresentList<'_>, identities: &Identities) {
        self.in_doubt = identities.overwritten().filter_map(|address| user_hash(address.as_str())).collect();
        if identities.moves.is_empty() {
            return;
        }
        (list.visit)(&mut |source, entry| match identities.move_of(source, &entry) {
            Some(Some(_)) => _ = self.former_addresses.insert(entry.id, entry.appearance.sip),
            Some(None) => self.removed.add(|| change("removed", &entry, place(&entry))),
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
        for at in user.rows.iter().take(LINES_COMPARED_MAX).filter(|at| is_same(&self.rows[**at], &entry.appearance)) {
            self.states[*at] = RowState::Existing;
        }
    }

    /// Compares the rows of a user with all lines that were entered for the user.
    fn compare(&mut self, user: &User, entered: &[ListedUser]) {
        let rows = self.rows_to_enter(user, entered);
        let take = |at: &usize| {
            let ListedUser { appearance, person, .. } = &mut self.rows[*at].user;
            (mem::replace(appearance, Appearance::new("", "", "")), mem::take(person))
        };
        let mut inheritable = entered.to_vec();
        for entry in inheritable.iter_mut().filter(|entry| self.in_doubt.contains(&key(entry))) {
            (entry.person.name, entry.person.mail) = Default::default();
        }
        let import = UserImport::compare(&inheritable, rows.iter().map(take).collect());
        rows.iter().zip(import.users).for_each(|(at, user)| self.rows[*at].user = user);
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
        let is_entered = |row| entered.iter().take(LINES_COMPARED_MAX).any(|entry| is_same(row, &entry.appearance));
        let is_foreign = |at: &usize| self.states[*at] == RowState::Existing && !is_entered(&self.rows[*at]);
        let (foreign, imported): (Vec<usize>, Vec<usize>) = user.rows.iter().copied().partition(is_foreign);
        // Either the other source stays in charge, or an export has listed its overruled entries beside the entered ones.
        if imported.is_empty() == entered.is_empty() {
            foreign.iter().for_each(|at| self.states[*at] = RowState::Skipped);
            return imported;
        }
        // One source counts with all lines of a user, so all rows are needed.
        if let Some(source) = user.source.filter(|source| *source != Source::Entered)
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
        let Self { rows, states, problems, retained, overruling, new, changed, removed, .. } = self;
        let valid = rows.len();
        let rows = rows.into_iter().zip(states).filter(|(_, state)| *state != RowState::Skipped);
        let mut users: Vec<ListedUser> = rows.map(|(row, _)| row.user).collect();
        let skipped = Some(valid - users.len()).filter(|rows| *rows > 0).map(skipped);
        users.extend(retained);
        let mut after = others;
        users.iter().for_each(|user| after.add_user(&user.appearance, &user.person));
        let entered_after = after.people;
        let loss = if terms.accept_loss { None } else { Loss::detect(before, entered_after).map(held_back) };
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

/// Whether a row of the same user gives the same right as an entry. Names do not count: they grant nothing.
fn is_same(row: &ImportedRow, entry: &Appearance) -> bool {
    let imported = &row.user.appearance;
    let absent = row.absent;
    let folded = |text: &Option<String>| text.as_deref().unwrap_or_default().trim().to_lowercase();
    let lines = || Tel::parse(&imported.line).ok().zip(Tel::parse(&entry.line).ok());
    imported.device.eq_ignore_ascii_case(&entry.device)
        && (absent.licensed || imported.licensed == entry.licensed)
        && (absent.partition || folded(&imported.partition) == folded(&entry.partition))
        && (absent.system || folded(&imported.system) == folded(&entry.system))
        && (absent.line
            || imported.line == entry.line
            || lines().is_some_and(|(imported, entry)| imported.is_same_line(&entry)))
}

fn skipped(rows: usize) -> Problem {
    let rows = if rows == 1 { "1 row is".to_owned() } else { format!("{rows} rows are") };
    Problem::warning("other_source", "entry")
        .allowed(format!("{rows} skipped: Active Directory or the users file has the same user, line and phone"))
        .remedy("change these users and their names there")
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
    let fields = |user: &ListedUser| {
        let or_none = |text: &Option<String>| text.clone().unwrap_or_default();
        let appearance = &user.appearance;
        let person = &user.person;
        [
            ("address", appearance.sip.clone()),
            ("line", appearance.line.clone()),
            ("device", appearance.device.clone()),
            ("partition", or_none(&appearance.partition)),
            ("phone system", or_none(&appearance.system)),
            ("licence", if appearance.licensed { "yes" } else { "no" }.to_owned()),
            ("name", person.name.clone()),
            ("department", person.department.clone()),
            ("title", person.title.clone()),
            ("mail", person.mail.clone()),
        ]
    };
    let pairs = fields(before).into_iter().zip(fields(after)).filter(|((_, before), (_, after))| before != after);
    let or_none = |text: String| if text.is_empty() { "none".to_owned() } else { text };
    pairs.map(|((name, before), (_, after))| format!("{name}: {} → {}", or_none(before), or_none(after))).collect()
}
