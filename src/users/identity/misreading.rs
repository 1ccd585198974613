//! Recognises a name that was read in the wrong encoding, so that its correction changes no person.

use encoding_rs::{
    BIG5, EUC_JP, EUC_KR, Encoding, GBK, IBM866, ISO_8859_2, KOI8_R, MACINTOSH, SHIFT_JIS, UTF_8, WINDOWS_874,
    WINDOWS_1250, WINDOWS_1251, WINDOWS_1252, WINDOWS_1253, WINDOWS_1254, WINDOWS_1255, WINDOWS_1256, WINDOWS_1257,
    WINDOWS_1258,
};

use crate::files::visible;

/// The encodings in which lists are usually saved.
const USUAL: [&Encoding; 20] = [
    WINDOWS_1252,
    WINDOWS_1250,
    WINDOWS_1251,
    WINDOWS_1253,
    WINDOWS_1254,
    WINDOWS_1255,
    WINDOWS_1256,
    WINDOWS_1257,
    WINDOWS_1258,
    WINDOWS_874,
    ISO_8859_2,
    IBM866,
    KOI8_R,
    MACINTOSH,
    UTF_8,
    SHIFT_JIS,
    EUC_JP,
    GBK,
    EUC_KR,
    BIG5,
];

/// Whether both names come from the same bytes, as `£ukasz W¹sik` and `Łukasz Wąsik` do.
pub(crate) fn are_readings_of_one_name(one: &str, other: &str) -> bool {
    !one.is_ascii() && !other.is_ascii() && (is_misreading(one, other) || is_misreading(other, one))
}

/// Whether `garbled` is `name` with a question mark or a replacement character for letters beyond ASCII: `J?rg`.
pub(super) fn has_lost_letters_of(garbled: &str, name: &str) -> bool {
    let fits =
        |(left, letter): (char, char)| left == letter || (matches!(left, '?' | '\u{fffd}') && !letter.is_ascii());
    garbled.chars().count() == name.chars().count() && garbled.chars().zip(name.chars()).all(fits)
}

/// Repeats the mistake, because it cannot be undone: the reader of a cell removes some of the wrong characters.
fn is_misreading(garbled: &str, name: &str) -> bool {
    // An encoding with several bytes for a letter usually rejects the bytes of another one.
    let mut wrong = Vec::from_iter(USUAL.into_iter().filter(|encoding| encoding.is_single_byte()));
    wrong.retain(|encoding| !encoding.encode(garbled).2);
    if wrong.is_empty() {
        return false;
    }
    let garbled = words(garbled);
    // Many encodings agree in some letters, and the same words in another order are no misreading.
    if garbled == words(name) {
        return false;
    }
    // The reader has also replaced the wide space of East Asian names.
    for spelling in [name, &name.replace(' ', "\u{3000}")] {
        for right in USUAL {
            let (bytes, _, lacks_letters) = right.encode(spelling);
            let garbles = |wrong: &&'static Encoding| {
                *wrong != right && words(&wrong.decode_without_bom_handling(&bytes).0) == garbled
            };
            if !lacks_letters && wrong.iter().any(garbles) {
                return true;
            }
        }
    }
    false
}

/// The words as the reader of a cell leaves them. They are sorted, because the script decides which column comes first.
fn words(name: &str) -> Vec<String> {
    let name = visible(name);
    let words = name.split([' ', '\u{a0}']).map(|word| word.trim_matches(char::is_control).to_owned());
    let mut words = Vec::from_iter(words.filter(|word| !word.is_empty()));
    words.sort_unstable();
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_recognised_in_the_wrong_encoding() {
        for (garbled, name) in [
            ("£ukasz W¹sik", "Łukasz Wąsik"),
            ("Èâàí Ïåòðîâ", "Иван Петров"),
            ("Čâŕí Ďĺňđîâ", "Иван Петров"),
            ("Íßêïò", "Νίκος"),
            ("JÃ¶rg", "Jörg"),
            // The first byte of 佐 is a control character in Windows-1252, and a cell loses it.
            ("‘¾˜Y ²“¡", "佐藤 太郎"),
            ("²“¡\u{81}@‘¾˜Y", "佐藤 太郎"),
        ] {
            assert!(are_readings_of_one_name(garbled, name) && are_readings_of_one_name(name, garbled), "{name}");
        }
    }

    #[test]
    fn other_bytes_are_another_name() {
        for (one, other) in [
            ("£ukasz W¹sik", "Łukasz Wąsak"),
            ("£ukasz W¹sik", "Lukasz Wasik"),
            ("Èâàí Ïåòðîâ", "Олег Петров"),
            ("‘¾˜Y ²“¡", "加藤 太郎"),
            ("Jörg Müller", "Jürg Möller"),
            ("Jörg Müller", "Müller Jörg"),
            ("Hùng", "Hưng"),
        ] {
            assert!(!are_readings_of_one_name(one, other), "{one} and {other}");
        }
    }
}
