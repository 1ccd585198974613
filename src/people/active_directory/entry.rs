//! An object of the directory, as a domain controller sends it.

use std::collections::BTreeMap;
use std::fmt;

/// An objectGUID. It stays the same when the account is renamed or moved, and on every domain controller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Guid([u8; 16]);

/// The bytes in the order of the text: the first three groups have their lowest byte first.
const ORDER: [usize; 16] = [3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15];

impl Guid {
    /// Reads the text that `Display` writes.
    pub fn parse(text: &str) -> Option<Self> {
        let digits: Vec<u32> = text.chars().filter(|c| *c != '-').map(|c| c.to_digit(16)).collect::<Option<_>>()?;
        let mut bytes = [0; 16];
        for (at, [high, low]) in ORDER.into_iter().zip(digits.as_chunks().0) {
            bytes[at] = u8::try_from(high * 16 + low).ok()?;
        }
        (digits.len() == 32).then_some(Self(bytes))
    }

    /// The condition of a filter that only this account fits.
    pub fn condition(&self) -> String {
        let bytes: String = self.0.iter().map(|byte| format!("\\{byte:02x}")).collect();
        format!("(objectGUID={bytes})")
    }
}

impl fmt::Display for Guid {
    /// Formats the GUID as `Get-ADUser` shows it.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (place, at) in ORDER.into_iter().enumerate() {
            let dash = if [4, 6, 8, 10].contains(&place) { "-" } else { "" };
            write!(f, "{dash}{:02x}", self.0[at])?;
        }
        Ok(())
    }
}

/// Attributes with their values. Names are compared without case.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Entry(BTreeMap<String, Vec<Vec<u8>>>);

impl Entry {
    pub fn add(&mut self, name: &str, value: impl Into<Vec<u8>>) {
        self.0.entry(name.to_ascii_lowercase()).or_default().push(value.into());
    }

    /// The first value that is not empty.
    pub fn text(&self, name: &str) -> Option<&str> {
        self.texts(name).map(str::trim).find(|text| !text.is_empty())
    }

    pub fn texts(&self, name: &str) -> impl Iterator<Item = &str> {
        self.values(name).filter_map(|value| std::str::from_utf8(value).ok())
    }

    pub fn number(&self, name: &str) -> Option<i64> {
        self.text(name)?.parse().ok()
    }

    /// The values of an attribute that was sent as `member;range=0-1499`, and the position of the next one, if there are
    /// more.
    pub fn range(&self, name: &str) -> (Vec<&str>, Option<usize>) {
        let prefix = format!("{};range=", name.to_ascii_lowercase());
        let sent = self.0.keys().find(|sent| sent.starts_with(&prefix)).map_or(name, String::as_str);
        let last = sent.strip_prefix(&prefix).and_then(|range| range.split_once('-')?.1.parse::<usize>().ok());
        (self.texts(sent).collect(), last.and_then(|last| last.checked_add(1)))
    }

    pub fn is_true(&self, name: &str) -> bool {
        self.text(name).is_some_and(|text| text.eq_ignore_ascii_case("TRUE"))
    }

    pub fn guid(&self) -> Option<Guid> {
        self.values("objectguid").next()?.try_into().ok().map(Guid)
    }

    pub fn bytes(&self, name: &str) -> Option<&[u8]> {
        self.values(name).next()
    }

    fn values(&self, name: &str) -> impl Iterator<Item = &[u8]> {
        self.0.get(&name.to_ascii_lowercase()).into_iter().flatten().map(Vec::as_slice)
    }
}

#[cfg(test)]
impl Entry {
    pub fn from_texts(id: u8, texts: &[(&str, &str)]) -> Self {
        let mut entry = Self::default();
        entry.add("objectGUID", [id; 16]);
        texts.iter().for_each(|(name, text)| entry.add(name, *text));
        entry
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_guid_is_written_as_powershell_writes_it() {
        let bytes: [u8; 16] = std::array::from_fn(|at| at as u8);
        let text = "03020100-0504-0706-0809-0a0b0c0d0e0f";
        assert_eq!((Guid(bytes).to_string().as_str(), Guid::parse(text)), (text, Some(Guid(bytes))));
        assert!(["", "03020100", "0302010z-0504-0706-0809-0a0b0c0d0e0f"].iter().all(|no| Guid::parse(no).is_none()));
        let condition = r"(objectGUID=\00\01\02\03\04\05\06\07\08\09\0a\0b\0c\0d\0e\0f)";
        assert_eq!(Guid(bytes).condition(), condition);
    }

    #[test]
    fn a_range_of_values_names_the_next_one() {
        for (sent, next) in [("member", None), ("member;Range=0-1499", Some(1500)), ("member;range=1500-*", None)] {
            assert_eq!(Entry::from_texts(1, &[(sent, "CN=Anna")]).range("member"), (vec!["CN=Anna"], next), "{sent}");
        }
    }

    #[test]
    fn attributes_are_found_without_case_and_empty_ones_are_missing() {
        let entry = Entry::from_texts(
            1,
            &[("displayName", " "), ("displayName", "Müller, Jörg "), ("userAccountControl", "x")],
        );
        assert_eq!((entry.text("displayname"), entry.number("userAccountControl")), (Some("Müller, Jörg"), None));
    }
}
