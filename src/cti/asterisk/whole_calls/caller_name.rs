//! Separates a caller's name from the label that the dial plan has put before it, as in `Sales:Hafen GmbH`.

use lyncpin_core::call_records::whole_call::NamedParty;
use lyncpin_core::numbers::device::{NAME_CHARS_MAX, is_name};
use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_core::numbers::party::Party;

use crate::asterisk::party::{is_extension, number};

/// `text`: a caller ID, or a marked party. `name`: as a phone shows it. `first_name`: as it has arrived, or empty.
pub(super) fn party(text: &str, name: &str, first_name: &str) -> NamedParty {
    let Party { device, origin } = Party::parse(text, Origin::Caller);
    let Some(number) = number(device) else { return NamedParty::default() };
    let (label, name) = split(number, name.trim(), first_name.trim());
    let label = label.trim_end_matches([':', '-', '|', '+', ' ']);
    NamedParty {
        number: number.to_owned(),
        origin,
        is_as_arrived: false,
        name: name_or_empty(name),
        label: name_or_empty(label),
    }
}

fn name_or_empty(text: &str) -> String {
    if !is_name(text) {
        return String::new();
    }
    text.trim().chars().take(NAME_CHARS_MAX).collect()
}

/// Returns the label and the name. FreePBX names a caller without a name by the number, and then adds the label.
fn split<'a>(number: &str, name: &'a str, first_name: &'a str) -> (&'a str, &'a str) {
    // The name of a colleague may end with the extension, or with the name that the phone has sent.
    let is_from_outside = !is_extension(number) || number.starts_with('0');
    if is_from_outside {
        if let Some(label) = name.strip_suffix(number) {
            return (label, "");
        }
        if !first_name.is_empty()
            && let Some(label) = name.strip_suffix(first_name)
            && !label.is_empty()
        {
            return (label, first_name);
        }
    }

    let Some((label, rest)) = name.rsplit_once(':') else { return ("", name) };
    // The dial plan has added nothing, so the colon is a part of the name.
    if name == first_name && is_name(rest) {
        return ("", name);
    }
    (label, rest)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_label_and_a_number_are_no_name() {
        for (number, shown, first, label, name) in [
            ("040555099", "Sales:040555099", "", "Sales", ""),
            ("040555099", "Sales:040555099", "Sales:040555099", "Sales", ""),
            ("040555099", "Sales 040555099", "040555099", "Sales", ""),
            ("040555099", "Sales:+49 40 555099", "", "Sales", ""),
            ("040555099", "Sales:", "", "Sales", ""),
            ("040555099", "+49 40 555099", "+49 40 555099", "", ""),
            ("040555012", "Sales:Hafen GmbH", "Hafen GmbH", "Sales", "Hafen GmbH"),
            ("040555012", "VIP - Hafen GmbH", "Hafen GmbH", "VIP", "Hafen GmbH"),
            ("040555012", "Berlin:Sales: Looked Up", "", "Berlin:Sales", "Looked Up"),
            ("040555012", "Praxis: Dr. Sommer", "Praxis: Dr. Sommer", "", "Praxis: Dr. Sommer"),
            ("040555012", "Sales:Praxis: Dr. Sommer", "Praxis: Dr. Sommer", "Sales", "Praxis: Dr. Sommer"),
            ("5101", "Room 5101", "5101", "", "Room 5101"),
            ("5101", "Sales:Ann", "device", "Sales", "Ann"),
        ] {
            let expected =
                NamedParty { number: number.into(), name: name.into(), label: label.into(), ..NamedParty::default() };
            assert_eq!(party(number, shown, first), expected, "{shown}");
        }
        assert_eq!(party("anonymous", "Sales:Ann", "Ann"), NamedParty::default());
    }

    proptest! {
        #[test]
        fn label_and_name_are_parts_of_the_shown_text(shown in "[a-cé0-4: +-]{0,12}", first in "[a-cé0-4: ]{0,3}") {
            let NamedParty { name, label, .. } = party("01", &shown, &first);
            prop_assert!(shown.contains(&name) && shown.contains(&label) && name.len() + label.len() <= shown.len());
        }
    }
}
