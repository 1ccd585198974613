//! The reader of numbers that people write or paste: in the search field, in links, in the API and in contacts.
//!
//! ```text
//! Tel.:  +49 (0)69 555 – 0   ext. 12     ,,820445#   (Frankfurt)
//! label  number              extension   PIN         remark
//! ```
//!
//! It finds the digits and refuses a text with another possible meaning. The dial plan decides what the digits mean.

mod emergency;
mod pin;
#[cfg(test)]
mod tests;
mod words;

pub use self::emergency::punctuated_emergency;
pub use self::pin::Pin;
use super::dial_plan::DialPlan;
use super::tel::{TEXT_BYTES_MAX, Tel, is_invisible, is_separator, trunk_zero, unescape};

/// Digits of the longest number with `+`: the country code, and a German number with its extension.
const GLOBAL_DIGITS_MAX: usize = 17;
/// The same, with the prefixes for an outside line and another country instead of `+`.
const GROUPED_DIGITS_MAX: usize = 19;
/// Digits of a number that is put together from a context and a local part.
const JOINED_DIGITS_MIN: usize = 9;
const E164_DIGITS_MAX: usize = 15;
/// Digits of an outside number. Fewer may be part of a name, as in "Office 101".
const WHOLE_DIGITS_MIN: usize = 7;
/// Digits of an extension that is written after a number.
const EXTENSION_DIGITS_MAX: usize = 6;
/// A shorter last group is usually an extension.
const POSTAL_CODE_DIGITS_MIN: usize = 5;

/// One number, with what is written beside it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrittenNumber {
    pub tel: Tel,
    /// The same number for [`super::number::Numbers::dialled`], which also needs its groups: `030-555012`.
    pub text: String,
    pub pin: Option<Pin>,
    /// It is written as people write an emergency number.
    is_plain: bool,
    /// `tel` and `text` without the last group of digits, if that group may belong to the words after it.
    without_last_group: Option<(Tel, String)>,
    /// The same, if a blank sets that group apart, and it is as long as a postal code.
    without_long_group: Option<(Tel, String)>,
}

/// Why a text is not read. It has no part of the text, which may hold a PIN.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error("is no phone number")]
    NoNumber,
    #[error("holds more than one number")]
    SeveralNumbers,
}

impl WrittenNumber {
    pub fn read(text: &str) -> Result<Self, ReadError> {
        if text.len() > TEXT_BYTES_MAX {
            return Err(ReadError::NoNumber);
        }
        if text.contains('@') {
            let tel = Tel::parse(text).map_err(|_| ReadError::NoNumber)?;
            // `112@contoso.com` may be a mail address.
            let is_plain = text.contains(':');
            let text = text.trim().to_owned();
            return Ok(Self { tel, text, pin: None, is_plain, without_last_group: None, without_long_group: None });
        }
        let (text, mut parameters) = split_parameters(&normalised(&unescape(text)).ok_or(ReadError::NoNumber)?);
        let (label, number, mut rest) = split_number(&text);
        let mut tel = Tel::parse(&format!("tel:{number}{parameters}")).map_err(|_| ReadError::NoNumber)?;
        if !is_label(label, &tel) || tel.ext.as_ref().is_some_and(|ext| digit_count(ext) != ext.len()) {
            return Err(ReadError::NoNumber);
        }
        if are_several(number) {
            return Err(ReadError::SeveralNumbers);
        }
        if has_doubtful_zero(number) || ends_inside_remark(number, rest) {
            return Err(ReadError::NoNumber);
        }
        let is_plain = tel.ext.is_none() && emergency::is_plain(label, number, rest);
        let without_last_group = without_group_of_words(number, rest);
        if let Some((extension, after)) = split_extension(rest, &tel) {
            parameters.extend([";ext=", &extension]);
            tel.ext = Some(extension);
            rest = after;
        }
        let mut pin = None;
        if let Some((keys, after)) = Pin::after_number(rest, &tel) {
            pin = Some(keys);
            rest = after;
        }
        if is_remark(rest, &tel, pin.is_some()) {
            let scheme = if label == "tel:" || !parameters.is_empty() { "tel:" } else { "" };
            Ok(Self {
                tel,
                text: format!("{scheme}{}{parameters}", grouped(number)),
                pin,
                is_plain,
                without_last_group,
                without_long_group: without_long_group(number),
            })
        } else if digit_count(&tel.number) >= WHOLE_DIGITS_MIN && digit_count(rest) >= WHOLE_DIGITS_MIN {
            Err(ReadError::SeveralNumbers)
        } else {
            Err(ReadError::NoNumber)
        }
    }

    /// The other number that the text may mean: `030-555012` for `030 555012 10115 Berlin`. A person chooses between both.
    pub fn shorter_text(&self, plan: &DialPlan) -> Option<&str> {
        match &self.without_last_group {
            Some((tel, text)) if plan.may_end_after(&tel.number, &self.tel.number) => Some(text.as_str()),
            _ => self.before_postal_code(plan),
        }
    }

    /// `030-555012` for `030 555012 10115`: the number has a usual length only without its last group.
    pub(crate) fn before_postal_code(&self, plan: &DialPlan) -> Option<&str> {
        let (tel, text) = self.without_long_group.as_ref()?;
        (plan.is_usual_number(&tel.number) && plan.is_unusual_number(&self.tel.number)).then_some(text.as_str())
    }

    /// Whether the number must not be stored, because the text probably means something else. `own_context`: the site's
    /// `phone-context`.
    pub fn is_doubtful(&self, plan: &DialPlan, own_context: &str) -> bool {
        let is_usual_without_last_group =
            self.without_last_group.as_ref().is_some_and(|(tel, _)| plan.is_usual_number(&tel.number));
        is_usual_without_last_group || self.is_doubtful_emergency(plan, own_context)
    }

    /// The whole number of a link such as `tel:555-0100;phone-context=+1-425`. `None`: the context is no prefix of it.
    ///
    /// A context only names where a number is valid (RFC 3966 §5.1.5), so `tel:911;phone-context=+1` stays. `country`
    /// is the site's country code, whose numbers the dial plan knows.
    pub fn joined_to_context(&self, country: Option<&str>) -> Option<Self> {
        let context = Tel::parse(self.tel.phone_context.as_deref()?).ok()?.number;
        let (prefix, local) = (context.strip_prefix('+')?, self.tel.number.as_str());
        let is_short = local.len() < 4 || prefix.len() + local.len() < JOINED_DIGITS_MIN;
        if Some(prefix) == country || is_short || local.starts_with(prefix) || local.starts_with("00") {
            return None;
        }
        let whole = match local.strip_prefix('0') {
            Some(national) if prefix.len() <= 3 && country.is_some() => format!("{context}(0){national}"),
            Some(_) if prefix.len() <= 3 => return None,
            _ => format!("{context}{local}"),
        };
        let tel = Tel { ext: self.tel.ext.clone(), ..Tel::parse(&whole).ok()? };
        if digit_count(&tel.number) > E164_DIGITS_MAX {
            return None;
        }
        Some(Self { text: tel.shown(), tel, ..self.clone() })
    }
}

/// The number with one `-` for each run of separators.
fn grouped(number: &str) -> String {
    let mut number = number.trim().to_owned();
    if let Some(zero) = trunk_zero(&number) {
        number.remove(zero);
    } else if let Some(national) = number.strip_prefix("(0)") {
        // This zero belongs to the area code. Set apart, it would be an outside line.
        number = format!("0{}", national.trim_start());
    }
    let groups: Vec<&str> = number.split(is_separator).filter(|group| !group.is_empty()).collect();
    groups.join("-")
}

/// Whether this character may surround a pasted number without changing its meaning.
fn is_frame(c: char) -> bool {
    c.is_whitespace() || "\"'<>“”„‘’«»「」|".contains(c)
}

/// The text without the parameters of a `tel:` URI (RFC 3966 §3), and these parameters. A PIN may stand among them.
fn split_parameters(text: &str) -> (String, String) {
    let mut pieces = text.trim_matches(is_frame).split(';');
    let mut body = pieces.next().unwrap_or_default().to_owned();
    let mut parameters = String::new();
    for piece in pieces {
        let (parameter, pin) = piece.split_at(piece.find(',').unwrap_or(piece.len()));
        let name = parameter.split('=').next().unwrap_or_default().trim();
        if name.eq_ignore_ascii_case("postd")
            && let Some((_, keys)) = piece.split_once('=')
        {
            body.push_str(&post_dial_keys(keys));
        } else if !name.is_empty() && name.chars().all(|c| c.is_ascii_alphabetic() || c == '-') {
            parameters.extend([";", parameter]);
            body.push_str(pin);
        } else {
            body.extend([";", piece]);
        }
    }
    (body, parameters)
}

/// The value of `;postd=` (RFC 2806) as keys after commas. Its `p` is a pause, and its `w` waits for a tone.
fn post_dial_keys(value: &str) -> String {
    let mut keys = value.replace(['p', 'P', 'w', 'W'], ",").replace(['.', '(', ')'], "");
    // A single comma may also separate two numbers.
    while !keys.starts_with(",,") {
        keys.insert(0, ',');
    }
    keys
}

/// The text before the number, the number, and the text after it.
fn split_number(text: &str) -> (&str, &str, &str) {
    let first_digit = text.find(|c: char| c.is_ascii_digit() || c == '+').unwrap_or(text.len());
    let (label, from_number) = text.split_at(text[..first_digit].trim_end_matches(['*', '#', '(']).len());
    // A code such as `* 72` or `#` has no label.
    let is_code = label.chars().all(|c| is_separator(c) || c == '*' || c == '#');
    let (label, from_number) = if is_code { ("", text) } else { (label, from_number) };
    let is_dialled = |c: char| c.is_ascii_digit() || c == '*' || c == '#';
    let mut end = 0;
    for (at, c) in from_number.char_indices() {
        if is_dialled(c) {
            end = at + 1;
        } else if !is_separator(c) && (c != '+' || end > 0) {
            break;
        }
    }
    let (number, rest) = from_number.split_at(end);
    // `5555551234v:41234` has an address book's private note.
    let is_note = rest.get(..2).is_some_and(|start| start.eq_ignore_ascii_case("v:"));
    (label, number, if is_note { "" } else { rest })
}

/// Whether this text before a number announces it. Otherwise both are a name, such as "Room 101".
fn is_label(label: &str, tel: &Tel) -> bool {
    // "Phone #:" means "number". Any other `#` is a key.
    let label = label.replace(" #", " ");
    let label = label.trim_end_matches(|c| is_frame(c) || c == '/');
    let is_sign = |c: char| is_separator(c) || is_frame(c) || ":☎☏✆📞📱".contains(c);
    if label.chars().all(is_sign) {
        return true;
    }
    if words::has_fax(label) {
        return false;
    }
    let has_colon = label.ends_with(':');
    if !label.chars().all(|c| c.is_alphabetic() || is_sign(c)) || !words::are_labels(label) {
        return has_colon && tel.is_global();
    }
    let digits = digit_count(&tel.number);
    has_colon || digits >= WHOLE_DIGITS_MIN || (digits > 1 && words::has_telephone(label))
}

/// Whether a zero may not belong to the number. `49 (0)30 555012` may have lost its plus, and `4930555012.0` may be a
/// spreadsheet's decimal number. With that zero, both are valid numbers of other people.
fn has_doubtful_zero(number: &str) -> bool {
    let number = number.trim();
    let with_plus = format!("+{number}");
    // A single digit is an outside line.
    if trunk_zero(&with_plus).is_some_and(|zero| digit_count(&with_plus[..zero]) > 1) {
        return true;
    }
    let Some((integer, "0" | "00")) = number.split_once('.') else { return false };
    integer.len() >= WHOLE_DIGITS_MIN && digit_count(integer) == integer.len() && !integer.starts_with('0')
}

/// Whether the last digits begin a remark in brackets, as the zero of `030 555012 (0,14 €/min)` does.
fn ends_inside_remark(number: &str, rest: &str) -> bool {
    let Some((before, inside)) = number.rsplit_once('(') else { return false };
    digit_count(before) > 0 && !inside.contains(')') && !rest.trim_start().starts_with(')')
}

/// The number before a last group that may begin the following words: `030 555012 10115 Berlin`, `030 555012 2 Stock`,
/// or `030 555012 0,14 €/min`. `None`: no such words follow.
fn without_group_of_words(number: &str, rest: &str) -> Option<(Tel, String)> {
    let after_decimals = rest.trim_prefix(',').trim_start_matches(|c: char| c.is_ascii_digit());
    let words = after_decimals.strip_prefix(' ')?;
    let is_set_apart = words.starts_with([' ', '(']) || rest.starts_with(", ");
    // A single letter may be a unit, as in `24 h`.
    let is_label = words.trim().len() > 1 && words::are_labels(words);
    // Words with digits are an extension or a PIN.
    if is_set_apart || is_label || !words.contains(char::is_alphabetic) || digit_count(words) > 0 {
        return None;
    }
    let (before, _) = number.rsplit_once(' ')?;
    Some((Tel::parse(before).ok()?, grouped(before)))
}

/// The number before a blank and a last group that may be a postal code.
fn without_long_group(number: &str) -> Option<(Tel, String)> {
    let (before, group) = number.rsplit_once(' ')?;
    let is_long = group.len() >= POSTAL_CODE_DIGITS_MIN && digit_count(group) == group.len();
    if !is_long || !before.trim_end().ends_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    Some((Tel::parse(before).ok()?, grouped(before)))
}

/// Whether digits and separators are a list, such as `069 5550 / 069 5551` or `069 5550 / 51`.
fn are_several(number: &str) -> bool {
    let digits = digit_count(number);
    let groups: Vec<&str> = number.split(|c: char| !c.is_ascii_digit()).filter(|group| !group.is_empty()).collect();
    let is_global = number.contains('+');
    // A code has any length, and so has the dial string of a program, with an account number.
    if number.contains(['*', '#']) || groups.len() < 2 {
        return false;
    }
    let has_two_lines = number.trim_start().contains(['\n', '\r']);
    let is_too_long = digits > if is_global { GLOBAL_DIGITS_MAX } else { GROUPED_DIGITS_MAX };
    let has_addition = has_slash_of_list(number, is_global) || has_digits_in_remark(number);
    has_two_lines || is_too_long || has_second_beginning(&groups, is_global) || has_addition
}

/// Brackets hold an area code, or the switchboard's 0. After the number, they hold a remark: `030 555012 (9-17)`.
fn has_digits_in_remark(number: &str) -> bool {
    let Some((before, inside)) = number.rsplit_once('(') else { return false };
    let digits = digit_count(before);
    // The number ends with its last digit, so a bracket at its end is still open.
    if inside.contains(')') {
        digits > WHOLE_DIGITS_MIN
    } else {
        inside.trim() != "0" && digits > 3 && digits >= digit_count(inside)
    }
}

/// Whether a whole number is followed by one that begins alike: with the same area code, or with the national 0.
fn has_second_beginning(groups: &[&str], is_global: bool) -> bool {
    for at in 1..groups.len() {
        let first = groups[..at].concat();
        let second = groups[at..].concat();
        if first.len() < WHOLE_DIGITS_MIN || second.len() < WHOLE_DIGITS_MIN {
            continue;
        }
        let area_code = groups[0].get(..4).unwrap_or(groups[0]);
        let has_same_code = area_code.len() > 2 && second.starts_with(area_code);
        let are_national = !is_global && is_national(&first) && is_national(&second);
        if has_same_code || are_national {
            return true;
        }
    }
    false
}

/// Whether the digits begin with the national 0, and not with an international prefix.
fn is_national(digits: &str) -> bool {
    digits.starts_with('0') && !["00", "010", "011"].iter().any(|abroad| digits.starts_with(abroad))
}

/// A slash ends the area code, or comes before an extension: `069/555/12`. After a whole number, it means "or".
fn has_slash_of_list(number: &str, is_global: bool) -> bool {
    let all: String = number.replace("(0)", "").chars().filter(|c| c.is_ascii_digit() || *c == '/').collect();
    // The longest area code has five digits, and its country code two.
    let codes_max = if is_global || all.starts_with("00") { 7 } else { 5 };
    let all = all.trim_start_matches('0');
    let slashes = all.matches('/').count();
    let is_set_apart = slashes == 1 && (number.contains("/ ") || number.contains("/-"));
    for (at, _) in all.match_indices('/') {
        let before = digit_count(&all[..at]);
        // With more slashes, they separate all groups: `01/23/45/67/89`.
        let is_whole = before > codes_max + 1 && slashes <= 2;
        let is_second_number = is_set_apart || digit_count(&all[at..]) >= EXTENSION_DIGITS_MAX;
        if is_whole || (before > codes_max && is_second_number) {
            return true;
        }
    }
    false
}

/// The extension at the beginning of `rest`, as in ` x12` or ` (Durchwahl -12)`, and the text after it.
fn split_extension<'t>(rest: &'t str, tel: &Tel) -> Option<(String, &'t str)> {
    // `1920x1080` is a size.
    if tel.ext.is_some() || (!tel.is_global() && digit_count(&tel.number) < 5) {
        return None;
    }
    let (word, from_digits) = rest.split_at(rest.find(|c: char| c.is_ascii_digit())?);
    let is_sign = |c: char| is_separator(c) || ",;:=#".contains(c);
    let end = from_digits.find(|c: char| !c.is_ascii_digit() && c != '-' && c != ' ').unwrap_or(from_digits.len());
    let (written, after) = from_digits.split_at(from_digits[..end].trim_end_matches(['-', ' ']).len());
    let extension: String = written.chars().filter(char::is_ascii_digit).collect();
    let is_extension = words::is_extension(word.trim_matches(is_sign)) && extension.len() <= EXTENSION_DIGITS_MAX;
    is_extension.then_some((extension, after))
}

/// Whether the text after a number changes nothing: `.`, `(Sales)`, `mobile`. The letters of `1-800-FLOWERS` and of
/// "101 Dalmatians" are no remark.
fn is_remark(rest: &str, tel: &Tel, follows_pin: bool) -> bool {
    let remark = rest.trim_start_matches(')').trim();
    if !remark.contains(char::is_alphanumeric) {
        return remark.chars().all(|c| is_separator(c) || is_frame(c) || ",;".contains(c));
    }
    if remark.contains(char::is_numeric) || words::has_fax(remark) {
        return false;
    }
    let digits = digit_count(&tel.number);
    let is_apart = rest.starts_with(|c: char| c.is_whitespace() || c == ',');
    let is_in_brackets = remark.starts_with('(') && remark.ends_with(')');
    let is_in_capitals = remark.chars().filter(|c| c.is_alphabetic()).all(char::is_uppercase);
    // Seven digits may be the beginning of `1 800 555 Help`.
    let is_whole = digits > WHOLE_DIGITS_MIN && !is_in_capitals;
    let is_label = digits >= WHOLE_DIGITS_MIN && words::are_labels(remark);
    is_in_brackets || (is_apart && (follows_pin || is_whole || is_label))
}

// The characters in which keyboards, word processors and web sites write a number.

/// The zeros of the Arabic, Persian, Devanagari, Bengali and Thai digits.
const ZEROS: [u32; 5] = [0x660, 0x6f0, 0x966, 0x9e6, 0xe50];
/// The distance between a full-width character and its ASCII form.
const FULL_WIDTH: u32 = 0xfee0;

/// The text with ASCII digits and signs, and without invisible marks. `None`: it has a mark that shows digits in
/// reverse order, so its reader has seen another number.
///
/// This is not Unicode's NFKC, which turns the footnote of `5550¹` into a digit.
fn normalised(text: &str) -> Option<String> {
    let mut plain = String::with_capacity(text.len());
    for (at, c) in text.char_indices() {
        match c {
            '\u{202e}' => return None,
            c if is_invisible(c) => {}
            '\u{2010}'..='\u{2015}' | '\u{2043}' | '\u{2212}' | '\u{fe58}' | '\u{fe63}' => plain.push('-'),
            // A Japanese keyboard types the mark for a long vowel instead of a dash.
            'ー' | 'ｰ' | '·' | '・' | '•' | '∙' => plain.push('-'),
            '[' | '［' => plain.push('('),
            ']' | '］' => plain.push(')'),
            '、' => plain.push(','),
            '。' => plain.push('.'),
            '℡' => plain.push_str("tel"),
            '\u{ff01}'..='\u{ff5e}' => plain.extend(char::from_u32(u32::from(c) - FULL_WIDTH)),
            '\n' | '\r' => plain.push(c),
            // Digits in a table's next cell do not continue a whole number, just as those on the next line do not.
            '\t' if separates_numbers(&plain, &text[at..]) => plain.push('\n'),
            c if c.is_whitespace() => plain.push(' '),
            c => plain.push(ascii_digit(c).unwrap_or(c)),
        }
    }
    Some(plain)
}

/// Whether a whole number ends here, and further digits follow.
fn separates_numbers(before: &str, after: &str) -> bool {
    digit_count(before) >= WHOLE_DIGITS_MIN
        && before.trim_end().ends_with(char::is_numeric)
        && after.trim_start().starts_with(char::is_numeric)
}

fn ascii_digit(c: char) -> Option<char> {
    ZEROS.iter().find_map(|zero| char::from_digit(u32::from(c).checked_sub(*zero)?, 10))
}

fn digit_count(text: &str) -> usize {
    text.bytes().filter(u8::is_ascii_digit).count()
}
