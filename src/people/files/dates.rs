//! Reads the dates in a cell, as spreadsheets and HR programs write them.

use lyncpin_node::clock::utc;

use super::table::folded;

/// Year, month and day.
pub(super) type Date = [u32; 3];

/// Programs write an earlier date, such as 1900-01-01 or 1/0/1900, for none.
pub(super) const YEAR_MIN: u32 = 1971;
/// Excel's number of 1970-01-01.
const SERIAL_OF_1970: u32 = 25_569;
const DAY_MS: u64 = 86_400_000;
/// The beginnings of the months' folded names in English, German, French and Spanish.
const MONTHS: [&str; 12] = [
    "jan ene",
    "feb fev",
    "mar mrz",
    "apr avr abr",
    "may mai",
    "jun juin",
    "jul juil",
    "aug aou ago",
    "sep",
    "oct okt",
    "nov",
    "dec dez dic",
];

/// Which comes first in a date such as `3/4/2026`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum DateOrder {
    #[default]
    Unknown,
    DayFirst,
    MonthFirst,
}

impl DateOrder {
    /// The order that dates such as `3/31/2026` show, if they agree.
    pub fn shown_by(cells: impl Iterator<Item = String>) -> Self {
        let mut shown = cells.filter(|cell| !has_dots(cell)).filter_map(|cell| {
            match [Self::DayFirst, Self::MonthFirst].map(|order| in_order(&cell, order).is_some()) {
                [true, false] => Some(Self::DayFirst),
                [false, true] => Some(Self::MonthFirst),
                _ => None,
            }
        });
        let first = shown.next().unwrap_or_default();
        if shown.all(|order| order == first) { first } else { Self::Unknown }
    }
}

/// The dates that a cell can mean. `3/4/2026` has two in an unknown order, and `3.4.2026` has the day first.
pub(super) fn readings(cell: &str, order: DateOrder) -> Vec<Date> {
    let order = if has_dots(cell) { DateOrder::DayFirst } else { order };
    match ([DateOrder::DayFirst, DateOrder::MonthFirst].map(|order| in_order(cell, order)), order) {
        ([Some(date), _], DateOrder::DayFirst) | ([_, Some(date)], DateOrder::MonthFirst) => vec![date],
        (dates, _) => dates.into_iter().flatten().collect(),
    }
}

fn has_dots(cell: &str) -> bool {
    cell.contains('.') && !cell.contains(['/', '-'])
}

/// The order counts only if the cell does not show it. A time after the date is ignored.
fn in_order(cell: &str, order: DateOrder) -> Option<Date> {
    let parts = Vec::from_iter(cell.split(|c: char| !c.is_ascii_digit()).filter(|part| !part.is_empty()).take(3));
    let number = |part: &str| part.parse::<u32>().ok();
    let date = match (named_month(cell), parts.as_slice()) {
        (Some(month), [first, day, ..]) if first.len() == 4 => [year(first)?, month, number(day)?],
        (Some(month), [day, last, ..]) => [year(last)?, month, number(day)?],
        (None, [first, month, day]) if first.len() == 4 => [year(first)?, number(month)?, number(day)?],
        (None, [month, day, last]) if order == DateOrder::MonthFirst => [year(last)?, number(month)?, number(day)?],
        (None, [day, month, last]) => [year(last)?, number(month)?, number(day)?],
        (None, [all]) if all.len() == 8 => number(all).map(|all| [all / 10_000, all / 100 % 100, all % 100])?,
        // A spreadsheet shows this number in a cell without the format of a date.
        (None, [serial] | [serial, _]) if serial.len() == 5 => {
            let days = number(serial)?.checked_sub(SERIAL_OF_1970)?;
            return in_order(&utc(u64::from(days) * DAY_MS), order);
        }
        _ => return None,
    };
    matches!(date, [0..YEAR_MIN, 0..=12, 0..=31] | [_, 1..=12, 1..=31]).then_some(date)
}

/// A year with two digits is one from 1970 to 2069. `00` and `99` stand for the empty dates of 1900 and 9999.
fn year(digits: &str) -> Option<u32> {
    match (digits.len(), digits.parse().ok()?) {
        (4, year) => Some(year),
        (2, 99) => Some(9999),
        (2, year @ (0 | 70..)) => Some(1900 + year),
        (2, year) => Some(2000 + year),
        _ => None,
    }
}

/// The last word counts, because a weekday such as `mardi` may come first.
fn named_month(cell: &str) -> Option<u32> {
    cell.rsplit(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty()).map(folded).find_map(|word| {
        let mut months = (1..).zip(MONTHS);
        months.find(|(_, names)| names.split(' ').any(|name| word.starts_with(name))).map(|(month, _)| month)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_usual_forms_of_a_date_are_read() {
        for cell in [
            "2026-03-31",
            "2026-03-31T17:00:00",
            "31.03.26",
            "31. 3. 2026",
            "3/31/26",
            "31/03/2026 17:00",
            "31-Mar-26",
            "March 31, 2026",
            "31. März 2026",
            "mardi 31 mars 2026",
            "2026年3月31日",
            "20260331",
            "46112",
            "46112.5",
        ] {
            let dates = readings(cell, DateOrder::Unknown);
            assert!(!dates.is_empty() && dates.iter().all(|date| *date == [2026, 3, 31]), "{cell}: {dates:?}");
        }
        for cell in ["2", "end of March", "Mar-26", "13/13/2026", "2026"] {
            assert_eq!(readings(cell, DateOrder::Unknown).len(), 0, "{cell}");
        }
    }

    #[test]
    fn the_other_dates_of_a_table_show_the_order() {
        let read =
            |others: &[&str]| readings("1/5/2027", DateOrder::shown_by(others.iter().map(|cell| (*cell).to_owned())));
        assert_eq!(read(&["", "2026-03-31", "3/31/2026"]), [[2027, 1, 5]]);
        assert_eq!(read(&["31/3/26", "1/0/1900"]), [[2027, 5, 1]]);
        assert_eq!(read(&["31/3/26", "3/31/26"]), [[2027, 5, 1], [2027, 1, 5]]);
    }
}
