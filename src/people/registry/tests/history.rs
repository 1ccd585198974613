//! Draws the history of a company from a seed. Names, addresses and desks are few, so they are often used again.

use lyncpin_core::people::user_list::Source;

use super::company::{Column, Company, Employee, Layout, Mistake};

const STEPS: usize = 8;
/// Steps that are drawn for one history. The undecidable ones are discarded.
const ATTEMPTS_MAX: usize = 200;
const GIVEN_NAMES: [&str; 5] = ["Anna", "Ana", "Adam", "Dr. Anna", "Dr. Adam"];
const SURNAMES: [&str; 3] = ["Miller", "Müller", "Berg"];
/// One person's mail address may be another one's SIP address.
const ADDRESSES: [&str; 7] = ["a", "b", "c", "d", "e", "f", "g"];
const DESKS: [usize; 9] = [1, 2, 3, 4, 5, 6, 7, 8, 9];
/// A company of this size hires only successors.
const SMALL_COMPANY: usize = 4;
/// Enough people for a change to be held back because of their number alone.
pub const LARGE_COMPANY: usize = 11;

/// The difference between an export and the one before it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Event {
    /// People join, leave, move or are renamed. The layout may change too.
    People,
    /// Only a whole column is added or changed.
    Column,
    /// A whole column changes, and a stranger gets a leaver's desk.
    ColumnAndSuccessor,
    /// A users file or a directory is connected, and the imported entries are not removed.
    SecondSource,
    /// A spreadsheet has a mistake, and a person may leave.
    Accident,
}

pub type History = Vec<(Event, Company)>;

/// The random number generator SplitMix64.
struct Dice(u64);

impl Dice {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        ((mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb) >> 32) as usize % bound
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    fn pick<T: Copy>(&mut self, pool: &[T]) -> T {
        pool[self.below(pool.len())]
    }
}

pub fn draw(seed: u64) -> History {
    let dice = &mut Dice(seed);
    let source = draw_source(dice);
    let mut first = Company::new(draw_layout(dice, source), if dice.one_in(4) { LARGE_COMPANY } else { 0 });
    for _ in 0..3 {
        let newcomer = draw_newcomer(dice, &first);
        first.staff.extend(newcomer);
    }
    let mut history = vec![(Event::People, first)];
    for _ in 0..ATTEMPTS_MAX {
        let (event, next) = draw_step(dice, &history);
        if is_decidable(&history, &next) {
            history.push((event, next));
        }
        if history.len() == STEPS {
            break;
        }
    }
    spoil_row(dice, &mut history);
    misplace_ids(dice, &mut history);
    history
}

/// One person's rows have a mistake while another person leaves. A script publishes the table twice, then it is corrected.
fn spoil_row(dice: &mut Dice, history: &mut History) {
    let mut next = history[history.len() - 1].1.clone();
    let (layout, people) = (next.layout, next.exported());
    if layout.source == Source::ActiveDirectory || !(layout.has_address || layout.has_mail) || people.len() < 3 {
        return;
    }
    next.staff[people[0]].has_left = true;
    let text = dice.pick(&["TBD", "Remote", "NA", "?", "-", "#N/A", "4.93E+11"]);
    let mut spoilt = next.clone();
    spoilt.staff[dice.pick(&people[1..])].mistake = Some(dice.pick(&[
        Mistake::Typed(text),
        Mistake::TypedBesideLine(text),
        Mistake::Address,
        Mistake::Shifted,
        Mistake::OpenQuote,
        Mistake::Twice,
        Mistake::Remark("Total;16"),
        Mistake::Remark("Ask HR about changes"),
    ]));
    if is_decidable(history, &next) {
        history.extend([(Event::Accident, spoilt.clone()), (Event::Accident, spoilt), (Event::People, next)]);
    }
}

/// Two ids are exchanged, and then the first person leaves and the column slips. A script publishes each table twice.
/// The column is then corrected, and gets the same mistake again.
fn misplace_ids(dice: &mut Dice, history: &mut History) {
    let mut right = history[history.len() - 1].1.clone();
    let (layout, people) = (right.layout, right.exported());
    // Without addresses, namesakes who exchange their ids look as if they had exchanged their desks.
    if layout.source == Source::ActiveDirectory || !(layout.has_address || layout.has_mail) || people.len() < 2 {
        return;
    }
    right.layout.has_id = true;
    history.push((Event::People, right.clone()));
    let mut publish = |tables: &[&Company]| history.extend(tables.iter().map(|one| (Event::Accident, (*one).clone())));

    let mut wrong = right.clone();
    wrong.rotate_ids(&[people[0], dice.pick(&people[1..])]);
    publish(&[&wrong, &wrong, &right, &wrong, &right, &right]);

    // If the only other person is the leaver's namesake, the table is the same as if that person had left, and the
    // holder of the id had taken over the address and the desk. No rule can tell these apart.
    let name = |id: usize| right.rows(id).remove(0).name;
    if people.len() == 2 && name(people[0]).is_some() && name(people[0]) == name(people[1]) {
        return;
    }
    let mut wrong = right.clone();
    wrong.rotate_ids(&people);
    for table in [&mut wrong, &mut right] {
        table.staff[people[0]].has_left = true;
    }
    publish(&[&wrong, &wrong]);
    // A single row whose id changes to an unknown one is a new person by the rule of keys.
    if people.len() > 2 {
        publish(&[&right, &right, &wrong]);
    }
}

fn draw_source(dice: &mut Dice) -> Source {
    dice.pick(&[Source::Manual, Source::Manual, Source::Manual, Source::File, Source::ActiveDirectory])
}

fn draw_layout(dice: &mut Dice, source: Source) -> Layout {
    let names = dice.pick(&["", "Name", "Display Name", "First Name;Last Name", "Name;Vorname"]);
    let has_mail = !dice.one_in(3);
    Layout {
        source,
        names,
        has_address: source != Source::Manual || dice.one_in(3),
        has_mail,
        has_id: source == Source::ActiveDirectory || dice.one_in(5),
        marks_leavers: source != Source::ActiveDirectory && has_mail && !names.is_empty() && dice.one_in(3),
        replaces: source != Source::Manual || dice.one_in(2),
    }
}

/// A layout with at least the columns of the former one.
fn draw_wider_layout(dice: &mut Dice, former: Layout, source: Source) -> Layout {
    let mut layout = draw_layout(dice, source);
    if layout.names.is_empty() {
        layout.names = former.names;
    }
    layout.has_address |= former.has_address;
    layout.has_mail |= former.has_mail;
    layout.has_id |= former.has_id;
    layout
}

fn draw_step(dice: &mut Dice, history: &History) -> (Event, Company) {
    let before = &history[history.len() - 1].1;
    let mut next = before.clone();
    let event = match dice.below(10) {
        1 | 2 => {
            change_column(dice, &mut next);
            Event::Column
        }
        3 => {
            next.changed_columns.push(dice.pick(&[Column::MailDomain, Column::MiddleInitial]));
            next.hire_successor(dice.pick(&before.present()));
            Event::ColumnAndSuccessor
        }
        4 if before.layout.source == Source::Manual => {
            let source = dice.pick(&[Source::File, Source::ActiveDirectory]);
            next.layout = draw_wider_layout(dice, before.layout, source);
            change_people(dice, before, &mut next);
            Event::SecondSource
        }
        _ => {
            if dice.one_in(4) {
                next.layout = draw_wider_layout(dice, before.layout, before.layout.source);
            }
            change_people(dice, before, &mut next);
            Event::People
        }
    };
    (event, next)
}

fn change_column(dice: &mut Dice, company: &mut Company) {
    if dice.one_in(4) {
        company.layout = Layout { names: "Name", has_mail: true, ..company.layout };
    } else {
        let columns = [Column::MailDomain, Column::SipDomain, Column::MiddleInitial, Column::Extension];
        company.changed_columns.push(dice.pick(&columns));
    }
}

fn change_people(dice: &mut Dice, before: &Company, next: &mut Company) {
    for _ in 0..=dice.below(3) {
        change_person(dice, next);
    }
    // A person has a second phone only if the columns can show whose it is.
    let Layout { source, names, has_address, has_mail, .. } = next.layout;
    let links_phones = source != Source::ActiveDirectory && (has_address || (has_mail && !names.is_empty()));
    for one in &mut next.staff {
        one.desks.truncate(if links_phones { 2 } else { 1 });
        one.is_omitted = false;
    }
    // A directory omits no account by mistake.
    let id = dice.pick(&before.present());
    if source != Source::ActiveDirectory && next.staff[id] == before.staff[id] && dice.one_in(6) {
        next.staff[id].is_omitted = true;
    }
}

/// A person whose addresses and desk no present person has. `None`: none was found.
fn draw_newcomer(dice: &mut Dice, company: &Company) -> Option<Employee> {
    for _ in 0..100 {
        let (address, mail, desk) = (dice.pick(&ADDRESSES), dice.pick(&ADDRESSES), dice.pick(&DESKS));
        let mut present = company.staff.iter().filter(|one| !one.has_left);
        if present.all(|one| one.address != address && one.mail != mail && !one.desks.contains(&desk)) {
            return Some(Employee {
                given_name: dice.pick(&GIVEN_NAMES).into(),
                surname: dice.pick(&SURNAMES).into(),
                address: address.into(),
                mail: mail.into(),
                desks: vec![desk],
                ..Employee::default()
            });
        }
    }
    None
}

fn change_person(dice: &mut Dice, company: &mut Company) {
    let Some(mut new) = draw_newcomer(dice, company) else { return };
    let present = company.present();
    if present.len() < 2 || (present.len() < SMALL_COMPANY && dice.one_in(3)) {
        return company.staff.push(new);
    }
    let [id, other] = [dice.pick(&present), dice.pick(&present)];
    let other_address = company.staff[other].address.clone();
    let one = &mut company.staff[id];
    match dice.below(14) {
        0 => one.surname = new.surname,
        1 => (one.surname, one.address, one.mail) = (new.surname, new.address, new.mail),
        2 => one.address = new.address,
        3 => one.mail = new.mail,
        4 => one.desks = new.desks,
        5 => one.desks = vec![one.desks[0], new.desks[0]],
        6 | 7 => company.swap_desks(id, other),
        8 => company.staff[other].address = std::mem::replace(&mut one.address, other_address),
        9 => one.has_left = true,
        10 => {
            one.has_left = true;
            company.staff[other].desks = one.desks.clone();
        }
        _ => {
            one.has_left = true;
            let facts = [&mut new.given_name, &mut new.surname, &mut new.address, &mut new.mail];
            for (fact, inherited) in facts.into_iter().zip([&one.given_name, &one.surname, &one.address, &one.mail]) {
                if dice.one_in(2) {
                    fact.clone_from(inherited);
                }
            }
            new.desks = vec![dice.pick(&[one.desks[0], new.desks[0]])];
            company.staff.push(new);
        }
    }
}

/// Whether the keys tell the truth: no person has another one's key, or returns to a key that they have lost.
fn is_decidable(history: &History, next: &Company) -> bool {
    let exported = next.exported();
    for known in 0..next.staff.len() {
        let mut exports = Vec::from_iter(history.iter().map(|(_, company)| company));
        exports.retain(|company| known < company.staff.len() && !company.rows(known).is_empty());
        let Some(last) = exports.last().copied() else { continue };
        // A disabled row must show whose it is.
        if next.is_disabled(known) && next.describe(&next.staff[known]) != last.rows(known) {
            return false;
        }
        // A second source cannot show whether an imported second phone was given up, so that phone stays.
        if last.layout.source != next.layout.source && last.rows(known).len() > 1 && next.rows(known).len() == 1 {
            return false;
        }
        let with_lost_key = exports.windows(2).filter(|pair| !pair[1].has_key(known, pair[0], known));
        for earlier in with_lost_key.map(|pair| pair[0]) {
            if exported.iter().any(|id| next.has_key(*id, earlier, known)) {
                return false;
            }
        }
        if exported.iter().any(|id| *id != known && next.has_key(*id, last, known)) {
            return false;
        }
    }
    !exported.is_empty()
}
