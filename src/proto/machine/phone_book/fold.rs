//! Names as a search compares them: in lower case, without accents and punctuation.

use icu_normalizer::DecomposingNormalizerBorrowed;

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
    if text.is_ascii() {
        text.bytes().for_each(|byte| put(&mut folded, byte.to_ascii_lowercase().into(), spelling));
    } else {
        let letters = DecomposingNormalizerBorrowed::new_nfkd().normalize_iter(text.chars());
        letters.flat_map(char::to_lowercase).for_each(|c| put(&mut folded, c, spelling));
    }
    folded.truncate(folded.trim_end().len());
    folded
}

/// `c`: a letter without its accents, or one of them.
fn put(folded: &mut String, c: char, spelling: Spelling) {
    let is_long = spelling == Spelling::Long;
    match c {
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
