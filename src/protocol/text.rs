//! Text that people and spreadsheets read.

use std::fmt::Display;

// Cells of the tables that we write. A spreadsheet must read a user's text as text, and never as a formula.

/// With these a spreadsheet begins a formula. Japanese versions also accept the wide ones.
pub const FORMULA_SIGNS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// A quoted cell, in which an apostrophe before each formula makes it text.
pub fn csv_cell(text: &str) -> String {
    let mut made = "\"".to_owned();
    for (c, is_formula) in formula_starts(text) {
        if is_formula {
            made.push('\'');
        }
        let c = if c.is_control() { ' ' } else { c };
        made.push(c);
        if c == '"' {
            made.push(c);
        }
    }
    made + "\""
}

/// Each character, and whether a spreadsheet may begin a formula there, apart from apostrophes in front of it. Where
/// semicolons separate the cells, Excel begins a new cell at each of them, even within quotes.
///
/// An export puts an apostrophe at these places, and an import removes it.
pub fn formula_starts(text: &str) -> impl Iterator<Item = (char, bool)> {
    let mut is_begin = true;
    text.char_indices().map(move |(at, c)| {
        let is_start = is_begin && text[at..].trim_start_matches('\'').starts_with(FORMULA_SIGNS);
        is_begin = c == ';' || (is_begin && (c.is_whitespace() || c.is_control() || c == '"'));
        (c, is_start)
    })
}

// Numbers with their noun, and lists, for messages.

/// "1 session", "2 sessions". Only for nouns whose plural ends in "s".
pub fn counted(count: impl Display, noun: &str) -> String {
    let count = count.to_string();
    let ending = if count == "1" { "" } else { "s" };
    format!("{count} {noun}{ending}")
}

/// "a", "a and b", "a, b and c".
pub fn listed(words: &[impl AsRef<str>]) -> String {
    let words: Vec<&str> = words.iter().map(AsRef::as_ref).collect();
    match words.split_last() {
        Some((last, most)) if !most.is_empty() => format!("{} and {last}", most.join(", ")),
        _ => words.concat(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_is_singular() {
        assert_eq!([0, 1, 2, 11].map(|count| counted(count, "call")), ["0 calls", "1 call", "2 calls", "11 calls"]);
    }
}
