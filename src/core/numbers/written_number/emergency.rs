//! A text calls the emergency service only if it plainly names it.

use super::{WrittenNumber, is_frame, normalised, words};
use crate::numbers::dial_plan::DialPlan;
use crate::numbers::tel::{is_separator, unescape};

/// The digits to dial for an emergency number with any punctuation: `(911)`, `9,911`, `9.1.1`. `None`: the text is
/// something else, such as the extension `-112`, the price `1.10` or the date `9/11`.
pub fn punctuated_emergency(text: &str, plan: &DialPlan) -> Option<String> {
    let text = normalised(&unescape(text))?;
    let digits: String = text.chars().filter(char::is_ascii_digit).collect();
    let fits =
        |c: char| c.is_ascii_digit() || c.is_alphabetic() || is_separator(c) || is_frame(c) || ",;:!".contains(c);
    if !plan.is_emergency(&digits) || !text.chars().all(fits) || !words::fit_emergency(&text) {
        return None;
    }
    let (label, from_digits) = text.split_at(text.find(|c: char| c.is_ascii_digit())?);
    let number = from_digits.trim_end_matches(|c: char| !c.is_ascii_digit());
    let has_one_sign = number.len() == digits.len() + 1;
    // In `9,911`, the sign only ends the outside line.
    let is_figure =
        has_one_sign && number.split_once(['.', ',', '/', ':']).is_some_and(|(_, rest)| !plan.is_emergency(rest));
    let is_extension = label.trim_end().ends_with('-');
    (!is_figure && !is_extension).then_some(digits)
}

impl WrittenNumber {
    /// Whether its digits are an emergency number, but the text may mean something else: `x112`, `1.10`, or
    /// `tel:112;phone-context=+4930555`. The caller refuses such a text. `own_context`: the site's `phone-context`.
    pub fn is_doubtful_emergency(&self, plan: &DialPlan, own_context: &str) -> bool {
        let context = self.tel.phone_context.as_deref().filter(|context| !context.eq_ignore_ascii_case(own_context));
        plan.is_emergency(&self.tel.number)
            && (!self.is_plain || context.is_some_and(|context| plan.is_foreign_prefix(context)))
    }
}

/// Whether the digits stand together or each alone, as in `112`, `0 112` and `9-1-1`, with no other meaning beside them.
pub(super) fn is_plain(label: &str, number: &str, rest: &str) -> bool {
    let groups: Vec<&str> = number.split([' ', '-']).filter(|group| !group.is_empty()).collect();
    let is_grouped_plainly = match groups[..] {
        [_] | ["0", _] => true,
        [outside_line, digits] => outside_line.len() <= 2 && digits.len() > 2,
        _ => groups.iter().all(|group| group.len() == 1),
    };
    // `-112` is an extension.
    let has_dash = label.trim_end().ends_with('-') || number.trim_start().starts_with('-');
    is_grouped_plainly
        && !has_dash
        && groups.iter().all(|group| group.bytes().all(|byte| byte.is_ascii_digit()))
        && !rest.contains(|c: char| c.is_ascii_digit() || c == '*' || c == '#')
        && words::fit_emergency(label)
        && words::fit_emergency(rest)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::numbers::dial_plan::tests::{MUNICH, plan};

    #[test]
    fn only_a_text_that_plainly_names_the_emergency_service_calls_it() {
        let seattle = plan("country_code = \"1\"\narea_code = \"206\"\noutside_line = \"9\"");
        let (munich, unknown) = (plan(MUNICH), DialPlan::default());
        for (plan, is_doubtful, texts) in [
            (&munich, false, "112|1 1 2|0 112|0112|Notruf: 112|Tel. 110|112 (Notruf)|tel:112|１１２|x113|1.13"),
            (&munich, false, "tel:112;phone-context=+49|tel:112;phone-context=+4989|tel:112;phone-context=+4989123"),
            (&munich, false, "tel:112;phone-context=dialstring|sip:112@contoso.com;user=phone"),
            (&munich, false, "tel:112;phone-context=+33|tel:112;phone-context=+4940777"),
            (&seattle, false, "9-1-1|9 911|9 9 1 1|tel:911;phone-context=+1|tel:911;phone-context=+1-206"),
            (&munich, true, "x112|Durchwahl 112|-112|Tel. -112|Office: 112|112 (Zimmer)|112@contoso.com|x0112"),
            (&munich, true, "1.10|0.112|1/12|11-0|1.1.0|(1) 12|110,50|tel:112;ext=5|tel:112;phone-context=+4930555"),
            (&seattle, true, "9/11|9-11|9.11|ext. 911|tel:911;phone-context=+1425555"),
            (&unknown, true, "x112|9.11"),
        ] {
            for text in texts.split('|') {
                let written = WrittenNumber::read(text).unwrap_or_else(|error| panic!("{text} {error}"));
                assert_eq!(written.is_doubtful_emergency(plan, "+4940777"), is_doubtful, "{text}");
            }
        }
    }
}
