//! Many rows of short texts in one block, which takes a third of the memory of separate strings.

use memchr::memmem::Finder;

/// Between the fields of a row. No field contains it.
const SEPARATOR: char = '\u{1f}';

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TextRows {
    texts: String,
    /// Where each row ends.
    ends: Vec<u32>,
}

impl TextRows {
    /// Adds a row. Control characters become blanks. All rows together must be shorter than 4 GiB.
    pub(crate) fn push<'t>(&mut self, fields: impl IntoIterator<Item = &'t str>) {
        for (n, field) in fields.into_iter().enumerate() {
            if n > 0 {
                self.texts.push(SEPARATOR);
            }
            match field.contains(char::is_control) {
                true => self.texts.extend(field.chars().map(|c| if c.is_control() { ' ' } else { c })),
                false => self.texts.push_str(field),
            }
        }
        self.ends.push(u32::try_from(self.texts.len()).expect("the rows are shorter than 4 GiB"));
    }

    pub(crate) fn len(&self) -> usize {
        self.ends.len()
    }

    pub fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    /// A row with its separators; empty if there is no such row.
    pub fn text(&self, row: usize) -> &str {
        let Some(&end) = self.ends.get(row) else { return "" };
        let start = row.checked_sub(1).map_or(0, |previous| self.ends[previous]);
        &self.texts[start as usize..end as usize]
    }

    /// The rows in which this text begins, in order. One search through the block is much faster than one for each row.
    pub(crate) fn rows_with(&self, text: &Finder<'_>) -> impl Iterator<Item = usize> {
        let mut from = 0;
        std::iter::from_fn(move || {
            let at = from + text.find(&self.texts.as_bytes()[from..])?;
            let row = self.ends.partition_point(|end| *end as usize <= at);
            from = *self.ends.get(row)? as usize;
            Some(row)
        })
    }

    pub(crate) fn fields(&self, row: usize) -> impl Iterator<Item = &str> {
        self.text(row).split(SEPARATOR)
    }

    pub(crate) fn shrink_to_fit(&mut self) {
        self.texts.shrink_to_fit();
        self.ends.shrink_to_fit();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_are_read_as_they_were_written_and_no_text_can_end_its_field() {
        let mut rows = TextRows::default();
        rows.push(["Zoë", "", "R&D"]);
        rows.push([""]);
        rows.push(["a\u{1f}b\n", "c"]);
        let read = |row: usize| rows.fields(row).collect::<Vec<_>>();
        assert_eq!((rows.len(), read(0), read(1), read(2)), (3, vec!["Zoë", "", "R&D"], vec![""], vec!["a b ", "c"]));
        assert_eq!(read(3), [""], "there is no such row");
    }

    #[test]
    fn a_search_names_each_row_once_and_skips_empty_ones() {
        let mut rows = TextRows::default();
        for text in ["an anna", "", "bob", "", "an", "jan"] {
            rows.push([text]);
        }
        assert_eq!(Vec::from_iter(rows.rows_with(&Finder::new("an"))), [0, 4, 5]);
    }
}
