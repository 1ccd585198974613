//! Search terms: parts of names in any order, and numbers in any notation.

use icu_normalizer::DecomposingNormalizerBorrowed;
use memchr::memmem::Finder;

use crate::people::text_rows::TextRows;

/// Longest text that is looked for, and the most words in it. The rest is ignored.
const CHARS_MAX: usize = 128;
const WORDS_MAX: usize = 8;
/// Groups of digits with as many digits together are one number: `089 1234-5101`.
const NUMBER_DIGITS_MIN: usize = 7;

pub struct Search(Vec<Word>);

/// A word in each of its spellings.
struct Word(Vec<Spelled>);

struct Spelled {
    anywhere: Finder<'static>,
    at_the_beginning: Finder<'static>,
}

impl Search {
    pub fn new(text: &str) -> Self {
        let text: String = text.chars().take(CHARS_MAX).collect();
        let (mut words, mut digits) = (Vec::new(), Vec::new());
        for word in text.split_whitespace() {
            match is_of_number(word) {
                true => digits.push(word),
                false => {
                    add_digits(&mut words, &mut digits);
                    add_name(&mut words, word);
                }
            }
        }
        add_digits(&mut words, &mut digits);
        words.truncate(WORDS_MAX);
        Self(words)
    }

    /// Whether a folded text has every word. It begins with a blank, and one stands between its words.
    pub(crate) fn finds(&self, text: &str) -> bool {
        self.0.iter().all(|word| word.0.iter().any(|one| one.anywhere.find(text.as_bytes()).is_some()))
    }

    /// The rows of folded texts that have every word, in order.
    pub(super) fn rows_in(&self, texts: &TextRows) -> Vec<usize> {
        let Some(longest) = self.0.iter().max_by_key(|word| word.0[0].anywhere.needle().len()) else {
            return (0..texts.len()).collect();
        };
        let mut rows = Vec::from_iter(longest.0.iter().flat_map(|one| texts.rows_with(&one.anywhere)));
        rows.sort();
        rows.dedup();
        rows.retain(|row| self.finds(texts.text(*row)));
        rows
    }

    /// Whether a name has every word. Nothing finds no name.
    pub fn finds_name(&self, name: &str) -> bool {
        !self.0.is_empty() && self.finds_name_key(&fold(name, Spelling::Plain))
    }

    /// The same for the [`sort_key`](super::sort_key) of a name.
    pub fn finds_name_key(&self, key: &str) -> bool {
        !self.0.is_empty() && !key.is_empty() && self.finds(key)
    }

    /// Whether each of them begins a word of the text.
    pub(crate) fn finds_beginnings(&self, text: &str) -> bool {
        self.0.iter().all(|word| word.0.iter().any(|one| one.at_the_beginning.find(text.as_bytes()).is_some()))
    }
}

fn is_of_number(word: &str) -> bool {
    word.contains(|c: char| c.is_ascii_digit()) && word.chars().all(|c| c.is_ascii_digit() || "+-()./".contains(c))
}

fn word(spellings: impl IntoIterator<Item = String>) -> Word {
    let spelled = |text: String| Spelled {
        at_the_beginning: Finder::new(&format!(" {text}")).into_owned(),
        anywhere: Finder::new(&text).into_owned(),
    };
    Word(spellings.into_iter().map(spelled).collect())
}

/// A name with a hyphen has several words.
fn add_name(words: &mut Vec<Word>, name: &str) {
    let (plain, long) = (fold(name, Spelling::Plain), fold(name, Spelling::Long));
    for (plain, long) in plain.split_whitespace().zip(long.split_whitespace()) {
        let other = (plain != long).then(|| long.to_owned());
        words.push(word(std::iter::once(plain.to_owned()).chain(other)));
    }
}

/// The zeros before a country or area code are not part of a global number.
fn add_digits(words: &mut Vec<Word>, groups: &mut Vec<&str>) {
    let only_digits = |text: &str| text.chars().filter(char::is_ascii_digit).collect::<String>();
    let whole = groups.concat().replace("(0)", "");
    let all = only_digits(&whole);
    let numbers = match all.len() >= NUMBER_DIGITS_MIN {
        true => vec![all],
        false => groups.iter().map(|group| only_digits(group)).collect(),
    };
    groups.clear();
    for number in numbers {
        let without_zeros = number.trim_start_matches('0');
        words.push(word([if without_zeros.is_empty() { &number } else { without_zeros }.to_owned()]));
    }
}

/// How `ä`, `ö`, `ü`, `å` and `ø` are written on a keyboard without them. People use both ways.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spelling {
    /// `Müller` → `muller`.
    Plain,
    /// `Müller` → `mueller`.
    Long,
}

/// The words of a text, one blank between them.
pub fn fold(text: &str, spelling: Spelling) -> String {
    let mut folded = String::with_capacity(text.len());
    let mut rest = text;
    // Decomposing is slow, and most letters of a name need none.
    for run in text.as_bytes().chunk_by(|one, next| one.is_ascii() == next.is_ascii()) {
        let part;
        (part, rest) = rest.split_at(run.len());
        if run[0].is_ascii() {
            run.iter().for_each(|byte| put(&mut folded, byte.to_ascii_lowercase().into(), spelling));
        } else {
            let letters = DecomposingNormalizerBorrowed::new_nfkd().normalize_iter(part.chars());
            letters.flat_map(char::to_lowercase).for_each(|c| put(&mut folded, c, spelling));
        }
    }
    folded.truncate(folded.trim_end().len());
    folded
}

/// `c`: a letter without its accents, or one of them.
#[inline]
fn put(folded: &mut String, c: char, spelling: Spelling) {
    let is_long = spelling == Spelling::Long;
    match c {
        'a'..='z' | '0'..='9' => folded.push(c),
        '\'' | '’' => {}
        '\u{308}' if is_long && folded.ends_with(['a', 'o', 'u']) => folded.push('e'),
        '\u{30a}' if is_long && folded.ends_with('a') => folded.push('a'),
        'ø' => folded.push_str(if is_long { "oe" } else { "o" }),
        'ß' => folded.push_str("ss"),
        'æ' => folded.push_str("ae"),
        'œ' => folded.push_str("oe"),
        'þ' => folded.push_str("th"),
        'đ' | 'ð' => folded.push('d'),
        'ł' => folded.push('l'),
        'ı' => folded.push('i'),
        'ς' => folded.push('σ'),
        c if c.is_alphanumeric() => folded.push(c),
        c if (c.is_ascii() || c.is_whitespace()) && !folded.is_empty() && !folded.ends_with(' ') => folded.push(' '),
        // Accents, and punctuation beyond ASCII.
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finds(search: &str, text: &str) -> bool {
        Search::new(search).finds(text)
    }

    #[test]
    fn numbers_are_found_in_any_notation() {
        let beck = " anna beck sales 4 498912345101 5101";
        for search in [
            "+49 89 1234-5101",
            "+49 (0)89 12345101",
            "(089) 1234 5101",
            "0049/89/12345101",
            "5101",
            "51",
            "beck 5101",
            "sales 4 5101",
            "089",
            "",
        ] {
            assert!(finds(search, beck), "{search}");
        }
        for search in ["5102", "+49 89 1234-5102", "anna 99", "0"] {
            assert_eq!(finds(search, beck), search == "0", "{search}");
        }
    }

    #[test]
    fn both_spellings_of_an_umlaut_find_each_other() {
        for (search, text) in
            [("MÜLLER", " mueller"), ("Müller", " muller"), ("müller-lüd", " muller ludenscheidt"), ("o'br", " obrien")]
        {
            assert!(finds(search, text), "{search}");
        }
        assert!(!finds("müllner", " muller"));
    }

    #[test]
    fn a_name_is_found_by_its_words_in_any_order_and_by_nothing_else() {
        for (search, is_found) in
            [("zoe weiss", true), ("WEIß", true), ("wei", true), ("zoe beck", false), ("", false), ("@ –", false)]
        {
            assert_eq!(Search::new(search).finds_name("Weiß, Zoë"), is_found, "{search}");
        }
        assert!(!Search::new("zoe").finds_name(""));
    }

    #[test]
    fn the_beginning_of_a_word_is_distinguished_from_its_middle() {
        let search = Search::new("an b");
        assert!(search.finds_beginnings(" anna beck") && !search.finds_beginnings(" johanna beck"));
        assert!(search.finds(" johanna beck"));
        assert!(finds(&"x y ".repeat(1_000), " x y"), "a long text is cut");
    }

    #[test]
    fn names_are_the_same_however_they_are_written() {
        for (text, plain, long) in [
            ("Müller, Jörg", "muller jorg", "mueller joerg"),
            ("MU\u{308}LLER", "muller", "mueller"),
            ("  O'Brien-Smith ", "obrien smith", "obrien smith"),
            ("Weiß Øyvind Åse", "weiss oyvind ase", "weiss oeyvind aase"),
            ("Łukasz Nguyễn", "lukasz nguyen", "lukasz nguyen"),
            ("ΓΙΏΡΓΟΣ", "γιωργοσ", "γιωργοσ"),
            ("Артём", "артем", "артем"),
            ("anna.beck@contoso.com", "anna beck contoso com", "anna beck contoso com"),
            ("– '", "", ""),
        ] {
            assert_eq!(
                (fold(text, Spelling::Plain), fold(text, Spelling::Long)),
                (plain.into(), long.into()),
                "{text}"
            );
        }
    }
}
