//! The translation of a matched number, with the substitutions of .NET, in which Lync's rules are written.

use fancy_regex::{Captures, Regex};

/// A rule's replacement text, split at its substitutions.
#[derive(Clone, Debug, Default)]
pub(super) struct Translation {
    pieces: Vec<Piece>,
    /// The first substitution that names no group. As in .NET, it stays in the number as it is.
    pub unknown: Option<String>,
}

/// Literal text, or the position of the pattern's group whose match is inserted.
#[derive(Clone, Debug)]
enum Piece {
    Text(String),
    Group(usize),
}

impl Translation {
    /// Reads `$1`, `${1}`, `${name}`, `$&`, `$+`, `$_`, `` $` ``, `$'` and `$$`. The pattern matches whole numbers only.
    pub fn new(text: &str, pattern: &Regex) -> Self {
        // .NET numbers the named groups after all others.
        let mut groups: Vec<(usize, Option<&str>)> = pattern.capture_names().enumerate().collect();
        groups.sort_by_key(|(_, name)| name.is_some());
        let (mut translation, mut rest) = (Self::default(), text);
        while let Some((before, after)) = rest.split_once('$') {
            let (piece, bytes) = substitution(after, &groups).unwrap_or_else(|| {
                let is_name = |c: char| c.is_alphanumeric() || "{}_".contains(c);
                let name = || after.chars().take_while(|c| is_name(*c)).collect::<String>();
                translation.unknown.get_or_insert_with(|| format!("${}", name()));
                (Piece::Text("$".to_owned()), 0)
            });
            translation.pieces.extend([Piece::Text(before.to_owned()), piece]);
            rest = &after[bytes..];
        }
        translation.pieces.push(Piece::Text(rest.to_owned()));
        translation
    }

    pub fn expand(&self, groups: &Captures<'_, str>) -> String {
        let texts = self.pieces.iter().map(|piece| match piece {
            Piece::Text(text) => text.as_str(),
            Piece::Group(group) => groups.get(*group).map_or("", |found| found.as_str()),
        });
        texts.collect()
    }
}

/// The substitution that follows a `$`, and its length. `groups`: position and name, in the order of .NET.
fn substitution(text: &str, groups: &[(usize, Option<&str>)]) -> Option<(Piece, usize)> {
    let numbered = |digits: &str| Some(Piece::Group(groups.get(digits.parse::<usize>().ok()?)?.0));
    match text.chars().next()? {
        '$' => Some((Piece::Text("$".to_owned()), 1)),
        '&' | '_' => Some((Piece::Group(0), 1)),
        '`' | '\'' => Some((Piece::Text(String::new()), 1)),
        '+' => Some((Piece::Group(groups.last()?.0), 1)),
        '{' => {
            let name = text[1..].split(|c: char| !c.is_alphanumeric() && c != '_').next()?;
            let named = groups.iter().find(|(_, candidate)| *candidate == Some(name)).map(|(at, _)| Piece::Group(*at));
            let piece = named.or_else(|| numbered(name)).filter(|_| text[1 + name.len()..].starts_with('}'))?;
            Some((piece, name.len() + 2))
        }
        // `$12` is group 1 followed by a 2 if there is no group 12.
        _ => {
            let digits = text.bytes().take(3).take_while(u8::is_ascii_digit).count();
            (1..=digits).rev().find_map(|length| Some((numbered(&text[..length])?, length)))
        }
    }
}
