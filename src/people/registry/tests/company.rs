//! A company that knows its true people, and the tables that it exports. This file uses no code of the product.

use lyncpin_core::people::user_list::Source;

/// A true person. The position in [`Company::staff`] is the person's id.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Employee {
    pub given_name: String,
    pub surname: String,
    /// The local part of the SIP address.
    pub address: String,
    /// The local part of the mail address.
    pub mail: String,
    pub desks: Vec<usize>,
    pub has_left: bool,
    /// The present export lacks this person by mistake.
    pub is_omitted: bool,
    /// The person whose id has slipped into this person's rows.
    pub id_of: Option<usize>,
    pub mistake: Option<Mistake>,
}

/// A mistake in the rows of one person.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Mistake {
    /// This text stands in the cells of the phone and its line.
    Typed(&'static str),
    /// It stands only in the phone's cell.
    TypedBesideLine(&'static str),
    /// The first address of the row lacks its `@`.
    Address,
    /// A further cell stands before the others.
    Shifted,
    OpenQuote,
    Twice,
    /// A further row with this text follows.
    Remark(&'static str),
}

impl Employee {
    /// A person who shares no fact with any other number.
    pub fn stranger(number: usize) -> Self {
        Self {
            given_name: format!("Kim{number}"),
            surname: format!("Lee{number}"),
            address: format!("s{number}"),
            mail: format!("m{number}"),
            desks: vec![100 + number],
            ..Self::default()
        }
    }
}

/// The source and the columns of an export.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Layout {
    pub source: Source,
    /// The headings of the name's columns. Empty: there is no name.
    pub names: &'static str,
    pub has_address: bool,
    pub has_mail: bool,
    pub has_id: bool,
    /// Leavers keep their rows, which are marked as disabled.
    pub marks_leavers: bool,
    /// False: an import keeps the entries of people whom it lacks.
    pub replaces: bool,
}

/// A column that changes for all people at once.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Column {
    MailDomain,
    SipDomain,
    MiddleInitial,
    Extension,
}

/// The facts that an export states about one person and phone.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    /// The given name and the surname.
    pub name: Option<(String, String)>,
    pub address: Option<String>,
    pub mail: Option<String>,
    pub phone: String,
}

impl Row {
    fn name_words(&self) -> Vec<&str> {
        let Some((given_name, surname)) = &self.name else { return Vec::new() };
        given_name.split(' ').chain([surname.as_str()]).filter(|word| *word != "M.").collect()
    }

    /// Whether the names differ in more than a title and the spelling of `Anna`.
    fn has_new_name(&self, earlier: &Self) -> bool {
        let plain = |row: &Self| row.name_words().join(" ").replace("Dr. ", "").replace("Anna", "Ana");
        earlier.name.is_some() && plain(self) != plain(earlier)
    }

    /// The rule of the manual for rows without ids. A later export never has fewer columns.
    pub fn has_key_of(&self, earlier: &Self) -> bool {
        let (name, earlier_name) = (self.name_words(), earlier.name_words());
        if earlier.name.is_some() && !name.iter().any(|word| *word != "Dr." && earlier_name.contains(word)) {
            return false;
        }
        let has_name = earlier.name.is_some() && name == earlier_name;
        let has_mail = earlier.mail.is_some() && self.mail == earlier.mail;
        match earlier {
            Self { address: Some(_), .. } => self.address == earlier.address || (has_name && has_mail),
            Self { mail: Some(_), .. } => has_mail,
            Self { name: Some(_), .. } => has_name,
            _ => self.phone == earlier.phone,
        }
    }
}

/// The company at the time of one export.
#[derive(Clone, Debug)]
pub struct Company {
    pub staff: Vec<Employee>,
    pub layout: Layout,
    /// All changes of a whole column so far.
    pub changed_columns: Vec<Column>,
}

impl Company {
    pub fn new(layout: Layout, strangers: usize) -> Self {
        Self { staff: (0..strangers).map(Employee::stranger).collect(), layout, changed_columns: Vec::new() }
    }

    pub fn present(&self) -> Vec<usize> {
        (0..self.staff.len()).filter(|id| !self.staff[*id].has_left).collect()
    }

    /// A person leaves, and a stranger gets the desks.
    pub fn hire_successor(&mut self, id: usize) {
        self.staff[id].has_left = true;
        let desks = self.staff[id].desks.clone();
        self.staff.push(Employee { desks, ..Employee::stranger(self.staff.len()) });
    }

    pub fn swap_desks(&mut self, one: usize, other: usize) {
        let desks = self.staff[one].desks.clone();
        self.staff[one].desks = std::mem::replace(&mut self.staff[other].desks, desks);
    }

    /// The people who have an enabled row.
    pub fn exported(&self) -> Vec<usize> {
        (0..self.staff.len()).filter(|id| !self.rows(*id).is_empty()).collect()
    }

    fn shown_id(&self, id: usize) -> usize {
        self.staff[id].id_of.unwrap_or(id)
    }

    /// Gives each of these people the id of the one before, and the first one that of the last.
    pub fn rotate_ids(&mut self, people: &[usize]) {
        let mut ids = Vec::from_iter(people.iter().map(|id| self.shown_id(*id)));
        ids.rotate_right(1);
        for (person, id) in people.iter().zip(ids) {
            self.staff[*person].id_of = Some(id);
        }
    }

    /// The rows that entitle a person to a phone.
    pub fn rows(&self, id: usize) -> Vec<Row> {
        let one = &self.staff[id];
        if one.has_left || one.is_omitted { Vec::new() } else { self.describe(one) }
    }

    /// Whether the person `id` has the key that the person `known` had in an earlier export.
    pub fn has_key(&self, id: usize, earlier: &Self, known: usize) -> bool {
        let is_directory = |company: &Self| company.layout.source == Source::ActiveDirectory;
        if earlier.layout.has_id && is_directory(self) == is_directory(earlier) {
            return id == known;
        }
        let rows = self.describe(&self.staff[id]);
        let before = earlier.rows(known);
        let has_moved = !before.iter().any(|before| rows.iter().any(|row| row.phone == before.phone));
        before
            .iter()
            .any(|before| rows.iter().any(|row| row.has_key_of(before) && !(has_moved && row.has_new_name(before))))
    }

    /// The phones in the rows of a person, sorted.
    pub fn phones(&self, id: usize) -> Vec<String> {
        self.rows(id).into_iter().map(|row| row.phone).collect()
    }

    /// Whether the export has a disabled row for this person. It is deleted before one of its addresses is used again.
    pub fn is_disabled(&self, id: usize) -> bool {
        let one = &self.staff[id];
        let holders = self.staff.iter().filter(|other| other.address == one.address || other.mail == one.mail);
        self.layout.marks_leavers && one.has_left && holders.count() == 1
    }

    pub fn describe(&self, one: &Employee) -> Vec<Row> {
        let changes = |column| self.changed_columns.iter().filter(|changed| **changed == column).count();
        let Layout { names, has_address, has_mail, .. } = self.layout;
        let given_name = one.given_name.clone() + &" M.".repeat(changes(Column::MiddleInitial).min(1));
        let mut desks = one.desks.clone();
        desks.sort_unstable();
        let row = |desk: usize| Row {
            name: (!names.is_empty()).then(|| (given_name.clone(), one.surname.clone())),
            address: has_address.then(|| format!("{}@x{}.test", one.address, changes(Column::SipDomain))),
            mail: has_mail.then(|| format!("{}@x{}.test", one.mail, changes(Column::MailDomain))),
            phone: format!("{}{desk:03}", 1 + changes(Column::Extension)),
        };
        desks.into_iter().map(row).collect()
    }

    pub fn table(&self) -> String {
        let mut lines = Vec::new();
        for (id, one) in self.staff.iter().enumerate() {
            let rows = if self.is_disabled(id) { self.describe(one) } else { self.rows(id) };
            for row in rows {
                let (headings, cells): (Vec<&str>, Vec<String>) = self.cells(id, row).into_iter().unzip();
                if lines.is_empty() {
                    lines.push(headings.join(";"));
                }
                let line = cells.join(";");
                lines.push(match one.mistake {
                    Some(Mistake::Address) => line.replacen('@', ".", 1),
                    Some(Mistake::Shifted) => format!("new;{line}"),
                    Some(Mistake::OpenQuote) => format!("\"{line}"),
                    Some(Mistake::Twice) => format!("{line}\n{line}"),
                    Some(Mistake::Remark(text)) => format!("{line}\n{text}"),
                    _ => line,
                });
            }
        }
        lines.join("\n") + "\n"
    }

    /// Each cell with its heading.
    fn cells(&self, id: usize, Row { name, address, mail, phone }: Row) -> Vec<(&'static str, String)> {
        let mut cells = Vec::new();
        if let Some((given_name, surname)) = name {
            let name = match self.layout.names {
                "Name" => format!("{given_name} {surname}"),
                "Display Name" => format!("{surname}, {given_name}"),
                "Name;Vorname" => format!("{surname};{given_name}"),
                _ => format!("{given_name};{surname}"),
            };
            cells.push((self.layout.names, name));
        }
        let (line, phone) = match self.staff[id].mistake {
            Some(Mistake::Typed(text)) => (text, text),
            Some(Mistake::TypedBesideLine(text)) => (phone.as_str(), text),
            _ => (phone.as_str(), phone.as_str()),
        };
        match address {
            Some(address) => cells.push(("sip;line;device", format!("{address};tel:{line};{phone}"))),
            None => cells.push(("Extension", phone.to_owned())),
        }
        if let Some(mail) = mail {
            cells.push(("mail", mail));
        }
        if self.layout.source == Source::ActiveDirectory {
            cells.push(("title", id.to_string()));
        } else if self.layout.has_id {
            cells.push(("Employee ID", format!("E{}", self.shown_id(id) + 1)));
        }
        if self.layout.marks_leavers {
            cells.push(("accountEnabled", (!self.staff[id].has_left).to_string()));
        }
        cells
    }
}
