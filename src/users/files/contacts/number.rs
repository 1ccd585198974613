//! The written numbers of contacts. A spreadsheet reads some of them as figures, and drops their zeros.

use lyncpin_proto::config::CallerNumbers;
use lyncpin_proto::machine::dial_plan::DialPlan;
use lyncpin_proto::machine::phone_book::uri_of_number;
use lyncpin_proto::machine::tel::Tel;
use lyncpin_proto::machine::written_number::WrittenNumber;

/// Shorter numbers are extensions, queues or local ones.
pub(crate) const NATIONAL_DIGITS_MIN: usize = 7;
const AREA_CODE_DIGITS_MAX: usize = 5;

/// The number before a PIN. `None`: the text has no PIN. No contact has one, because everybody can read the phone book.
pub(crate) fn before_pin(text: &str) -> Option<String> {
    WrittenNumber::read(text).ok().filter(|written| written.pin.is_some()).map(|written| written.text)
}

/// Whether a cell may have held another number than `uri` before a spreadsheet saved it.
pub(super) fn may_lack_zero(cell: &str, uri: &str, plan: &DialPlan) -> bool {
    let groups = Vec::from_iter(cell.split(['.', ',', ' ', '\'', '’']));
    let digits = groups.concat();
    if digits.len() < NATIONAL_DIGITS_MIN || digits.starts_with(['0', '+']) || digits.parse::<u64>().is_err() {
        return false;
    }
    if groups.len() == 2 && cell.contains(['.', ',']) {
        // `069.5550120` becomes `69.555012`. North America has no zero in front, and writes `555.0123`.
        let is_american = uri.starts_with("tel:+1") && groups[1].len() == 4;
        return groups[0].len() <= AREA_CODE_DIGITS_MAX && !cell.ends_with('0') && !is_american;
    }
    let has_thousands = groups[0].len() <= 3 && groups[1..].iter().all(|group| group.len() == 3);
    if groups.len() > 1 && !has_thousands {
        return false;
    }
    let Some(with_zero) = uri_of_number(plan, &format!("0{digits}")) else { return false };
    with_zero.starts_with("tel:+") && (with_zero != uri || needs_prefix(&digits, uri, plan))
}

/// Whether the dial plan has found `uri` only by assuming a missing prefix. The digits may also be a number abroad.
fn needs_prefix(digits: &str, uri: &str, plan: &DialPlan) -> bool {
    let (Ok(written), Ok(found)) = (Tel::parse(digits), Tel::parse(uri)) else { return false };
    let forms = plan.forms_of_caller(&written, &found);
    !forms.is_empty() && !forms.contains(&CallerNumbers::National)
}

/// Italy's mobile numbers have no zero, although a few area codes begin with a zero and the same digits.
pub(super) fn is_italian_mobile(uri: &str) -> bool {
    uri.strip_prefix("tel:+39").is_some_and(|national| national.starts_with('3') && national.len() == 10)
}
