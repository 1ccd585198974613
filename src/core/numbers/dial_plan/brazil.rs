//! In Brazil, a carrier code of two digits follows the national and the international prefix: `0 21 11…`, `00 21 47…`.

use super::By;
use super::network::{Reading, Site};

pub(super) const COUNTRY_CODE: &str = "55";

/// Reads digits with the code of any carrier. `None`: they have no such code, or the site is not in Brazil.
pub(super) fn with_any_carrier(site: Site<'_>, digits: &str) -> Option<Reading> {
    if site.country.code != COUNTRY_CODE {
        return None;
    }
    let reading = match digits.strip_prefix("00") {
        Some(rest) => site.e164(after_carrier(rest)?),
        None => Reading::new(site.country, after_carrier(digits.strip_prefix('0')?)?, By::NationalCall),
    };
    reading.filter(Reading::is_usual)
}

fn after_carrier(digits: &str) -> Option<&str> {
    let (carrier, number) = digits.split_at_checked(2)?;
    if carrier.contains('0') { None } else { Some(number) }
}
