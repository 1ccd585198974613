//! The words of a name that identify a person, and the ways in which two names can have one in common.

use encoding_rs::{
    BIG5, EUC_JP, EUC_KR, Encoding, GBK, IBM866, ISO_8859_2, KOI8_R, MACINTOSH, SHIFT_JIS, UTF_8, WINDOWS_874,
    WINDOWS_1250, WINDOWS_1251, WINDOWS_1252, WINDOWS_1253, WINDOWS_1254, WINDOWS_1255, WINDOWS_1256, WINDOWS_1257,
    WINDOWS_1258,
};

use super::description::{comparable, is_initial};
use crate::files::{folded, visible};

/// Forms of address and particles. As the last word, each is a surname: `Anna Herr`.
const BEFORE_NAMES: &str = "mr mrs ms miss mx sir dame lady lord dr doctor prof professor rev herr herrn frau fraeulein \
    dipl ing mag med mme mlle madame monsieur sra srta senor senora dona sig signor signora dott dottor dottoressa dhr \
    mevr mevrouw meneer pani van von vom zu zum zur der den dem het ten ter op de del dela della delle degli dei des \
    la las los dos ibn bint binti und and of the";
/// Particles that are names too, unless they stand between two words: `Ben Berg`, `Omar ben Ali`.
const BETWEEN_NAMES: &str = "al el ben bin abu abd le lo di du da das do ul af av san mac mc st thi";
/// Generations, degrees and short forms of address, which are no name in any place.
const NO_NAMES: &str = "jr sr jnr snr junior senior ii iii iv phd md mba msc bsc dds cpa esq rn";
/// Forms of address that follow an East Asian name, also without a space.
const ENDINGS: [&str; 8] = ["さん", "様", "先生", "部長", "課長", "女士", "님", "씨"];
/// The Latin letters for Cyrillic and Greek ones. Each group begins with the letters that it replaces.
const LATIN: &str = "аα=a бβ=b в=v гґγ=g дδ=d еэєε=e ж=zh зζ=z иіηι=i ы=y ј=j кκ=k лљλ=l мμ=m нњν=n оοω=o пπ=p рρ=r \
    сσς=s тτ=t уυ=u фφ=f х=kh χ=ch ц=ts чћ=ch ш=sh щ=shch ю=yu я=ya ђџ=dj θ=th ξ=x ψ=ps ъь=";
/// The share of letters in which two transliterations of a word agree, such as `Sergey` and `Sergej`.
const TRANSLITERATION_MIN: f64 = 0.75;
/// The characters of a usual Japanese name. A longer one has a longer given name.
const UNSPACED_CHARS: usize = 4;
/// The letters of a word that an account name such as `JSmith` contains.
const CONTAINED_LETTERS_MIN: usize = 3;

/// Names in two of these have no letters that can be compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Script {
    /// Latin, Greek and Cyrillic.
    European,
    Kana,
    Han,
    Hangul,
    Other,
}

impl Script {
    /// The script of the first letter.
    fn of(name: &str) -> Option<Self> {
        Some(match name.chars().find(|c| c.is_alphabetic())? {
            ..='\u{52f}' | '\u{1e00}'..='\u{1fff}' => Self::European,
            '\u{3040}'..='\u{30ff}' | '\u{ff66}'..='\u{ff9f}' => Self::Kana,
            '\u{3400}'..='\u{9fff}' | '\u{f900}'..='\u{faff}' | '\u{20000}'.. => Self::Han,
            '\u{ac00}'..='\u{d7af}' => Self::Hangul,
            _ => Self::Other,
        })
    }
}

/// Whether no letter can show that these are one name, as with `山田花子` and `Hanako Yamada`.
pub(super) fn are_incomparable(one: &str, other: &str) -> bool {
    Script::of(one).zip(Script::of(other)).is_some_and(|(one, other)| one != other)
}

/// The words of a name without accents. Forms of address, particles, initials and remarks are left out.
pub(super) fn name_words(name: &str) -> Vec<String> {
    let name = comparable(without_remark(name));
    let words = name.split([' ', '-']).filter(|word| !word.ends_with('.') && !is_initial(word));
    let words = words.map(|word| folded(without_ending(word)));
    let words = Vec::from_iter(words.filter(|word| !word.is_empty() && !is_among(word, NO_NAMES)));
    let is_name = |(at, word): &(usize, &String)| {
        at + 1 == words.len() || !(is_among(word, BEFORE_NAMES) || (*at > 0 && is_among(word, BETWEEN_NAMES)))
    };
    words.iter().enumerate().filter(is_name).map(|(_, word)| word.clone()).collect()
}

/// Whether two names have one of their [words](name_words) in common, also without spaces or in another alphabet.
pub(super) fn share_a_word(one: &str, other: &str) -> bool {
    let [first, second] = [one, other].map(name_words);
    first.iter().any(|word| second.iter().any(|another| word == another || are_transliterations(word, another)))
        || is_contraction(&first, &second)
        || is_contraction(&second, &first)
        || share_unspaced_given_name(one, other)
}

/// The name in `Anna Berg (Sales)`, `Anna Berg - Sales` and `Sales - Anna Berg`: the first part that is a whole name.
fn without_remark(name: &str) -> &str {
    let name = name.split(['(', '[', '（', '【']).find(|part| !part.trim().is_empty()).unwrap_or_default();
    let parts = [" - ", " – ", "—", " / ", "|"]
        .into_iter()
        .fold(vec![name], |parts, separator| parts.into_iter().flat_map(|part| part.split(separator)).collect());
    let is_whole = |part: &&str| part.split_whitespace().count() > 1 || is_east_asian(part);
    parts.iter().copied().find(is_whole).or(parts.first().copied()).unwrap_or_default()
}

fn without_ending(word: &str) -> &str {
    ENDINGS.iter().find_map(|ending| word.strip_suffix(ending)).unwrap_or(word)
}

fn is_among(word: &str, words: &str) -> bool {
    words.split(' ').any(|known| known == word)
}

fn is_east_asian(name: &str) -> bool {
    matches!(Script::of(name), Some(Script::Kana | Script::Han | Script::Hangul))
}

/// Whether one word is in Latin letters, and the other is that word in Cyrillic or Greek.
fn are_transliterations(one: &str, other: &str) -> bool {
    one.is_ascii() != other.is_ascii()
        && [one, other].iter().any(|word| word.starts_with(|c: char| ('\u{370}'..='\u{52f}').contains(&c)))
        && strsim::normalized_levenshtein(&in_latin(one), &in_latin(other)) >= TRANSLITERATION_MIN
}

/// Languages transliterate differently, so `Julia`, `Yulia` and `Iulia` give the same text.
fn in_latin(word: &str) -> String {
    let mut text = String::new();
    for letter in word.chars() {
        let mut groups = LATIN.split(' ').filter_map(|group| group.split_once('='));
        match groups.find(|(letters, _)| letters.contains(letter)) {
            Some((_, latin)) => text.push_str(latin),
            None => text.push(letter),
        }
    }
    let text = text.replace(['j', 'y'], "i").replace("ii", "i").replace('w', "v");
    text.replace("tsch", "ch").replace("sch", "sh").replace('x', "ks").replace("ou", "u")
}

/// Whether `short` is one word that joins a word of `long` and the beginning of another one: `JSmith`, `SmithJohn`.
fn is_contraction(short: &[String], long: &[String]) -> bool {
    let [short] = short else { return false };
    let short = short.trim_end_matches(char::is_numeric);
    long.iter().filter(|word| word.chars().count() >= CONTAINED_LETTERS_MIN).any(|word| {
        let rest = short.strip_prefix(word.as_str()).or_else(|| short.strip_suffix(word.as_str()));
        rest.is_some_and(|rest| !rest.is_empty() && long.iter().any(|other| other != word && other.starts_with(rest)))
    })
}

/// Whether East Asian names, one of which has no space, end in the same given name: `山田花子` and `佐藤花子`.
fn share_unspaced_given_name(one: &str, other: &str) -> bool {
    let names = [one, other].map(without_remark);
    if !names.into_iter().all(is_east_asian) || names.iter().all(|name| name.split_whitespace().count() > 1) {
        return false;
    }
    let [first, second] = names.map(|name| Vec::from_iter(without_ending(&comparable(name)).replace(' ', "").chars()));
    let common = first.iter().rev().zip(second.iter().rev()).take_while(|(one, other)| one == other).count();
    common >= if first.len().min(second.len()) <= UNSPACED_CHARS { 2 } else { 3 }
}

// Recognises a name that was read in the wrong encoding, so that its correction changes no person.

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
