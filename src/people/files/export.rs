//! Writes users as a table that a spreadsheet opens and an import reads again.

use std::fmt::Write;

use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_list::Person;
use lyncpin_protocol::text::csv_cell;

use super::guarded;

/// A CSV file. It begins with a byte order mark, by which Excel recognizes UTF-8.
pub fn csv_of<'u>(users: impl IntoIterator<Item = (&'u Appearance, &'u Person)>) -> String {
    let mut table =
        "\u{feff}sip,line,device,partition,licensed,system,name,department,title,mail,mobile\r\n".to_owned();
    let cell = |text: &str| csv_cell(&guarded(text));
    for (user, person) in users {
        let or_none = |text: &Option<String>| cell(text.as_deref().unwrap_or_default());
        // Err: never, because it writes to a string.
        let _ = write!(table, "{},{},{},", cell(&user.sip), cell(&user.line), cell(&user.device));
        let _ = write!(table, "{},{},{},", or_none(&user.partition), user.licensed, or_none(&user.system));
        let _ = write!(table, "{},{},", cell(&person.name), cell(&person.department));
        let _ = write!(table, "{},{},{}\r\n", cell(&person.title), cell(&person.mail), cell(&person.mobile));
    }
    table
}

#[cfg(test)]
mod tests {
    use lyncpin_protocol::text::FORMULA_SIGNS;

    use super::*;
    use crate::files::import;

    fn person(name: &str) -> Person {
        Person {
            name: name.into(),
            department: "R&D, \"Lab\"".into(),
            title: "-".into(),
            mail: "@alice@contoso.com".into(),
            mobile: "+49 171 5550101".into(),
        }
    }

    #[test]
    fn an_export_is_read_again_as_it_was() {
        let mut alice = Appearance::new("sip:alice@contoso.com", "tel:+14255550101;ext=5101", "+4930123");
        alice.partition = Some("BE_INT".into());
        alice.licensed = false;
        alice.system = Some("münchen".into());
        let bob = Appearance::new("sip:bob@contoso.com", "tel:5102", "5102");
        let users = [(alice, person("=1+1")), (bob, person("Çelik; Bob"))];
        let table = csv_of(users.iter().map(|(user, person)| (user, person)));
        let read = import("export.csv", table.as_bytes(), 10);
        assert_eq!(read.diagnostics, []);
        assert_eq!(read.users, users);
        for name in ["a;=b", "a; \"-b;+c", "'=a", "'99 Design", "a;'=b", "a;''@b", "O'Neil; 's-Hertogenbosch"] {
            let table = csv_of([(&users[0].0, &person(name))]);
            assert_eq!(import("export.csv", table.as_bytes(), 10).users[0].1.name, name);
        }
    }

    #[test]
    fn no_cell_is_a_formula_wherever_a_spreadsheet_separates() {
        let bob = Appearance::new("=sip", "tel:1;=1+1", "@5102");
        let names = ["=1+1", " =1+1", "x;=1+1", "x; \"=1+1", "\t=1", "x\r\n=1+1", "\"=1", "＝1+1", "-2", "a\t+1"];
        for name in names {
            let table = csv_of([(&bob, &person(name))]);
            assert_eq!(table.lines().count(), 2, "{name:?}");
            for separator in [';', '\t'] {
                for cell in table.lines().flat_map(|line| line.split(separator)) {
                    let displayed = cell.trim_start_matches(|c: char| c.is_whitespace() || c == '"');
                    assert!(!displayed.starts_with(FORMULA_SIGNS), "{name:?} with {separator:?}: {cell:?}");
                }
            }
            assert!(!table.contains("\"=") && !table.contains("\"@") && !table.contains("\"-"), "{table}");
        }
    }
}
