//! Cells of the tables that we write. A spreadsheet must read a user's text as text, and never as a formula.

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
