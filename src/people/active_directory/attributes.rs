//! The attributes that the phone book shows, and the file that names others.

use std::path::{Path, PathBuf};

use lyncpin_config::{Config, Diagnostic, LastGood, SAVE_AS_UTF8, decode_settings, files};
use lyncpin_core::people::user_list::{PERSON_CHARS_MAX, Person};

use super::entry::Entry;

/// Largest accepted file.
const FILE_BYTES_MAX: u64 = 64 * 1024;
/// Attributes of one field. The first that has a value counts.
const ATTRIBUTES_MAX: usize = 8;
/// File name of the copy of the last valid file.
const COPY: &str = "attributes.txt";

/// A field of the phone book that is filled from an LDAP attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Field {
    Name,
    FirstName,
    LastName,
    Department,
    Title,
    Mail,
    BusinessPhone,
    MobilePhone,
}

/// In the order of [`Field`]: the names in the file, and the attribute that is read without a file.
const FIELDS: [(&[&str], &str); 8] = [
    (&["Name", "DisplayName"], "displayName"),
    (&["FirstName"], "givenName"),
    (&["LastName"], "sn"),
    (&["Department"], "department"),
    (&["Title", "JobTitle"], "title"),
    (&["Mail", "Email"], "mail"),
    (&["BusinessPhone"], "telephoneNumber"),
    (&["MobilePhone"], "mobile"),
];

/// The attributes of each field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Attributes([Vec<String>; FIELDS.len()]);

impl Default for Attributes {
    fn default() -> Self {
        Self(FIELDS.map(|(_, usual)| vec![usual.to_owned()]))
    }
}

impl Attributes {
    /// Reads lines such as `BusinessPhone = msRTCSIP-Line, telephoneNumber`. Fields that are not named keep their usual
    /// attribute.
    fn parse(text: &str) -> Result<Self, Vec<Diagnostic>> {
        let mut all = Self::default();
        let mut is_set = [false; FIELDS.len()];
        let mut faults = Vec::new();
        for (at, line) in text.lines().enumerate() {
            let line = line.trim();
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let mut refuse = |allowed: String, hint: String| {
                let diagnostic = Diagnostic::fault("attribute_line", "").at(Some(at + 1)).value(line);
                faults.push(diagnostic.allowed(allowed).remedy(hint));
            };

            let Some((name, attributes)) = line.split_once('=') else {
                let allowed = "a line has the form FIELD = ATTRIBUTE, or begins with #".to_owned();
                refuse(allowed, "write e.g. BusinessPhone = telephoneNumber".to_owned());
                continue;
            };
            let Some(field) = field_named(name.trim()) else {
                let field_names: Vec<&str> = FIELDS.iter().map(|(names, _)| names[0]).collect();
                refuse(
                    format!("there is no field {:?}", name.trim()),
                    format!("write one of {}", field_names.join(", ")),
                );
                continue;
            };

            let attributes: Vec<String> = attributes.split(',').map(|one| one.trim().to_owned()).collect();
            if let Some(odd) = attributes.iter().find(|one| !is_attribute(one)) {
                let allowed = format!("{odd:?} is not an attribute of Active Directory");
                refuse(allowed, "write its name as the attribute editor shows it: telephoneNumber".to_owned());
            } else if attributes.len() > ATTRIBUTES_MAX {
                refuse(format!("a field has at most {ATTRIBUTES_MAX} attributes"), "remove some".to_owned());
            } else if std::mem::replace(&mut is_set[field], true) {
                refuse("an earlier line sets this field".to_owned(), "remove one of the two".to_owned());
            } else {
                all.0[field] = attributes;
            }
        }
        if faults.is_empty() { Ok(all) } else { Err(faults) }
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().flatten().map(String::as_str)
    }

    pub fn names_for(&self, field: Field) -> &[String] {
        &self.0[field as usize]
    }

    pub fn text(&self, entry: &Entry, field: Field) -> String {
        let found = self.names_for(field).iter().find_map(|attribute| entry.text(attribute)).unwrap_or_default();
        found.chars().take(PERSON_CHARS_MAX).collect()
    }

    pub fn person(&self, entry: &Entry) -> Person {
        let mut name = self.text(entry, Field::Name);
        if name.is_empty() {
            name = [Field::FirstName, Field::LastName].map(|field| self.text(entry, field)).join(" ").trim().to_owned();
        }
        Person {
            name,
            department: self.text(entry, Field::Department),
            title: self.text(entry, Field::Title),
            mail: self.text(entry, Field::Mail),
            mobile: String::new(),
        }
    }
}

/// The position in [`FIELDS`] of the field with this name.
fn field_named(name: &str) -> Option<usize> {
    FIELDS.iter().position(|(names, _)| names.iter().any(|known| known.eq_ignore_ascii_case(name)))
}

/// A name of RFC 4512 §1.4. No other text may become a part of a filter.
fn is_attribute(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_alphabetic()) && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
}

fn read(path: &Path) -> Result<(Vec<u8>, Attributes), Vec<Diagnostic>> {
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let whole = |allowed: String, hint: &str| {
        let diagnostic = Diagnostic::fault("attribute_file", "active_directory.attribute_file");
        vec![diagnostic.value(path.display().to_string()).allowed(allowed).remedy(hint)]
    };
    let bytes = match files::read_at_most(path, FILE_BYTES_MAX + 1) {
        Ok(bytes) if bytes.len() as u64 > FILE_BYTES_MAX => {
            return Err(whole(
                format!("the file has more than {FILE_BYTES_MAX} bytes"),
                "check that it is the right one",
            ));
        }
        Ok(bytes) => bytes,
        Err(error) => {
            return Err(whole(format!("the file cannot be read: {error}"), "check the path and its permissions"));
        }
    };
    let text = decode_settings(bytes.clone()).map_err(|error| whole(error.to_string(), SAVE_AS_UTF8))?;
    let in_file = |diagnostic: Diagnostic| Diagnostic { file: Some(name.clone()), ..diagnostic };
    match Attributes::parse(&text) {
        Ok(attributes) => Ok((bytes, attributes)),
        Err(faults) => Err(faults.into_iter().map(in_file).collect()),
    }
}

/// The faults of `attribute_file`, for a check of the configuration.
pub fn attribute_faults(config: &Config) -> Vec<Diagnostic> {
    let Some(path) = &config.active_directory.attribute_file else { return Vec::new() };
    read(path).err().unwrap_or_default()
}

/// The present attributes. If the file has faults, the last good ones stay in use.
#[derive(Clone, Debug)]
pub(super) struct AttributeFile {
    path: Option<PathBuf>,
    copies: Option<LastGood>,
    /// The file as it was last read.
    seen: Option<files::Stamp>,
    pub attributes: Attributes,
}

impl AttributeFile {
    pub fn new(path: Option<PathBuf>) -> Self {
        Self { path, copies: None, seen: None, attributes: Attributes::default() }
    }

    /// Writes a copy of each good file into this folder, and begins with the last one.
    pub fn keep_copies(&mut self, copies: LastGood) {
        if self.path.is_some()
            && let Ok(bytes) = copies.read(COPY)
            && let Ok(text) = decode_settings(bytes)
            && let Ok(attributes) = Attributes::parse(&text)
        {
            self.attributes = attributes;
        }
        self.copies = Some(copies);
    }

    /// Reads the file if it has changed. Returns whether other attributes are in use.
    pub fn refresh(&mut self) -> bool {
        let Some(path) = &self.path else { return false };
        let now = files::stamp(path).ok();
        if now.is_some() && now == self.seen {
            return false;
        }
        self.seen = now;
        match read(path) {
            Ok((bytes, attributes)) => {
                if let Some(copies) = &self.copies
                    && let Err(error) = copies.keep(COPY, &bytes)
                {
                    tracing::warn!(reason = %error, "no copy of the attribute file can be kept for a start with a broken one");
                }
                std::mem::replace(&mut self.attributes, attributes) != self.attributes
            }
            Err(faults) => {
                for fault in faults {
                    tracing::error!("the attribute file is rejected, the last good attributes stay in use: {fault}");
                }
                false
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Attributes, Vec<String>> {
        let text = decode_settings(text.into()).unwrap();
        let describe = |fault: &Diagnostic| format!("{} {}", fault.line.unwrap_or_default(), fault.allowed);
        Attributes::parse(&text).map_err(|faults| faults.iter().map(describe).collect())
    }

    #[test]
    fn a_file_names_the_attributes_of_each_field() {
        let text = "\u{feff}# Contoso\r\n\r\nLastName=sn\r\nbusinessphone = msRTCSIP-Line , telephoneNumber\r\nDepartment = company";
        let attributes = parse(text).unwrap();
        assert_eq!(attributes.names_for(Field::BusinessPhone), ["msRTCSIP-Line", "telephoneNumber"]);
        let entry = Entry::from_texts(
            1,
            &[
                ("givenName", "Zoë"),
                ("sn", "Beck"),
                ("company", "Contoso"),
                ("department", "x"),
                ("telephoneNumber", "1"),
            ],
        );
        let person = attributes.person(&entry);
        assert_eq!((person.name.as_str(), person.department.as_str()), ("Zoë Beck", "Contoso"));
        assert_eq!(attributes.text(&entry, Field::BusinessPhone), "1");
    }

    #[test]
    fn each_faulty_line_is_refused_with_its_reason() {
        let faults =
            parse("Phone = mobile\nTitle\nMail = mail)(cn=*\nTitle = title\nJobTitle = x\nName =\n").unwrap_err();
        assert_eq!(
            faults,
            [
                "1 there is no field \"Phone\"",
                "2 a line has the form FIELD = ATTRIBUTE, or begins with #",
                "3 \"mail)(cn=*\" is not an attribute of Active Directory",
                "5 an earlier line sets this field",
                "6 \"\" is not an attribute of Active Directory",
            ]
        );
    }

    #[test]
    fn a_faulty_file_leaves_the_last_good_attributes_in_use_also_after_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("map.txt");
        let mut config = Config::default();
        config.node.data_dir = folder.path().join("data");
        config.active_directory.attribute_file = Some(path.clone());
        let open = || {
            let mut file = AttributeFile::new(Some(path.clone()));
            file.keep_copies(LastGood::of(&config));
            file
        };
        std::fs::write(&path, "Title = info").unwrap();
        let mut file = open();
        assert_eq!((file.refresh(), file.refresh(), attribute_faults(&config)), (true, false, vec![]));
        std::fs::write(&path, "Title = in fo").unwrap();
        assert!(!file.refresh());
        let mut restarted = open();
        assert!(!restarted.refresh());
        assert_eq!(
            (file.attributes.names_for(Field::Title), restarted.attributes.names_for(Field::Title)),
            (&["info".to_owned()][..], &["info".to_owned()][..])
        );
        assert_eq!(attribute_faults(&config)[0].line, Some(1));
    }
}
