//! The accounts of the phones' users at the contact centre: a CSV file that only the HTTP client reads.

use std::collections::{BTreeMap, HashMap};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use lyncpin_config::{Encoding, NotText, Secret, UNREADABLE, USUAL_ENCODINGS, decode_with_remarks, files};
use lyncpin_core::people::centre::UserType;
use parking_lot::Mutex;
use serde::Deserialize;

use crate::centre::CentreAccount;

/// Limit of the file.
const FILE_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// One row: with which account the user of a phone logs in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Account {
    pub user: String,
    pub password: Secret,
    /// The station's name, if it is not the phone's number.
    pub station: Option<String>,
    /// The phone anywhere that the contact centre calls, instead of a station.
    pub remote_number: Option<String>,
    /// How the person uses Lync. `None`: their presence is not synchronised.
    pub kind: Option<UserType>,
}

/// One line of the file: a phone and its user's account.
#[derive(Deserialize)]
struct Row {
    device: String,
    user: String,
    password: String,
    #[serde(default)]
    station: Option<String>,
    #[serde(default)]
    remote_number: Option<String>,
    #[serde(default)]
    presence: Option<Presence>,
}

/// The column `presence`.
#[derive(Clone, Copy, Deserialize)]
enum Presence {
    #[serde(alias = "rcc", alias = "RCC")]
    Rcc,
    #[serde(alias = "enterprisevoice", alias = "enterpriseVoice")]
    EnterpriseVoice,
    #[serde(alias = "imonly", alias = "IMOnly", alias = "imOnly")]
    ImOnly,
    #[serde(alias = "no", alias = "NO")]
    No,
}

impl Presence {
    fn kind(self) -> Option<UserType> {
        match self {
            Self::Rcc => Some(UserType::Rcc),
            Self::EnterpriseVoice => Some(UserType::EnterpriseVoice),
            Self::ImOnly => Some(UserType::ImOnly),
            Self::No => None,
        }
    }
}

/// Why the accounts file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum AccountsError {
    #[error("the accounts file cannot be read: {0}")]
    File(#[from] io::Error),
    #[error("the accounts file is larger than {FILE_BYTES_MAX} bytes")]
    TooLarge,
    #[error("the accounts file cannot be used: {0}")]
    NotText(#[from] NotText),
    /// Without the row itself, which has a password.
    #[error(
        "the accounts file has a wrong row in line {0}: the columns are device,user,password,station,remote_number,presence"
    )]
    Row(u64),
    #[error(
        "line {0} of the accounts file cannot be decoded: save the file as \"CSV UTF-8\", or state its encoding in \
         accounts_encoding (\"Encoding of the accounts\" on the admin page), {USUAL_ENCODINGS}"
    )]
    Encoding(u64),
}

/// By device. `None`: the file has several accounts for this phone.
type Table = HashMap<String, Option<Account>>;

/// The time of a file's last change, and its size.
type Version = files::Stamp;

/// The file, read again when it has changed. While it cannot be used, the last good accounts stay in use.
#[derive(Debug)]
pub struct Accounts {
    path: PathBuf,
    encoding: Option<Encoding>,
    read: Mutex<Option<(Version, Arc<Table>)>>,
}

impl Accounts {
    pub fn new(path: PathBuf, encoding: Option<Encoding>) -> Self {
        Self { path, encoding, read: Mutex::new(None) }
    }

    /// Whether the file can be used.
    pub fn check(&self) -> Result<(), AccountsError> {
        self.read().map(drop)
    }

    /// The version of the file, if it can be used.
    pub(super) fn version(&self) -> Result<Version, AccountsError> {
        self.read().map(|(version, _)| version)
    }

    /// `None`: the phone does not have exactly one account.
    pub(crate) fn of(&self, device: &str) -> Result<Option<Account>, AccountsError> {
        Ok(self.table()?.get(device).cloned().flatten())
    }

    /// All people whose presence is synchronised, by phone.
    pub(crate) fn people(&self) -> Result<BTreeMap<Arc<str>, CentreAccount>, AccountsError> {
        let account = |(device, account): (&String, &Option<Account>)| {
            let account = account.as_ref()?;
            Some((device.as_str().into(), CentreAccount { user: account.user.as_str().into(), kind: account.kind? }))
        };
        Ok(self.table()?.iter().filter_map(account).collect())
    }

    fn table(&self) -> Result<Arc<Table>, AccountsError> {
        let last_good = |fault| self.read.lock().clone().ok_or(fault);
        self.read().or_else(last_good).map(|(_, table)| table)
    }

    fn read(&self) -> Result<(Version, Arc<Table>), AccountsError> {
        let version @ (_, length) = files::stamp(&self.path)?;
        let mut read = self.read.lock();
        if let Some(cached) = read.as_ref().filter(|(cached, _)| *cached == version) {
            return Ok(cached.clone());
        }
        if length > FILE_BYTES_MAX {
            return Err(AccountsError::TooLarge);
        }
        Ok(read.insert((version, Arc::new(table(files::read(&self.path)?, self.encoding)?))).clone())
    }
}

fn table(bytes: Vec<u8>, encoding: Option<Encoding>) -> Result<Table, AccountsError> {
    let text = decode_with_remarks(bytes, encoding)?;
    // Excel writes semicolons or tabs in some countries.
    let header = text.lines().next().unwrap_or_default();
    let delimiter = b";\t".iter().copied().find(|mark| header.contains(char::from(*mark))).unwrap_or(b',');
    let mut reader =
        csv::ReaderBuilder::new().delimiter(delimiter).trim(csv::Trim::Headers).from_reader(text.as_bytes());
    let mut table = Table::new();
    let fault = |fault: csv::Error| AccountsError::Row(fault.position().map_or(1, csv::Position::line));
    let columns: csv::StringRecord = reader.headers().map_err(fault)?.iter().map(str::to_ascii_lowercase).collect();
    // An empty file is being written.
    if !["device", "user", "password"].iter().all(|needed| columns.iter().any(|column| column == *needed)) {
        return Err(AccountsError::Row(1));
    }
    for record in reader.records() {
        let record = record.map_err(fault)?;
        let line = record.position().map_or(1, csv::Position::line);
        if record.as_slice().contains(UNREADABLE) {
            return Err(AccountsError::Encoding(line));
        }
        let row: Row = record.deserialize(Some(&columns)).map_err(|_| AccountsError::Row(line))?;
        let given = |text: Option<String>| text.map(|text| text.trim().to_owned()).filter(|text| !text.is_empty());
        let account = Account {
            user: row.user.trim().to_owned(),
            password: Secret::new(row.password),
            station: given(row.station),
            remote_number: given(row.remote_number),
            kind: row.presence.map_or(Some(UserType::Rcc), Presence::kind),
        };
        let device = row.device.trim().to_owned();
        table.entry(device).and_modify(|existing| *existing = None).or_insert(Some(account));
    }
    Ok(table)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_phone_has_exactly_one_account_and_a_change_is_read() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("accounts.csv");
        std::fs::write(
            &path,
            "device,user,password,station,remote_number\n5101,ann,\"a,b \",Desk7,\n5102,bob,x,,+14255550102\n5102,eve,y,,\n",
        )
        .unwrap();
        let accounts = Accounts::new(path.clone(), None);
        let ann = accounts.of("5101").unwrap().unwrap();
        let actual = (ann.user.as_str(), ann.password.reveal(), ann.station.as_deref(), ann.remote_number.as_deref());
        assert_eq!(actual, ("ann", "a,b ", Some("Desk7"), None));
        assert!(!format!("{ann:?}").contains("a,b"));
        assert_eq!((accounts.of("5102").unwrap(), accounts.of("5103").unwrap()), (None, None));
        std::fs::write(&path, "device,user,password\n5102,bob,secret\n").unwrap();
        assert_eq!(accounts.of("5102").unwrap().unwrap().user, "bob");
        let people = "device,user,password,presence\n1,a,,\n2,b,,no\n3,c,,EnterpriseVoice\n4,d,,IMOnly\n";
        std::fs::write(&path, people).unwrap();
        let people = accounts.people().unwrap();
        let kinds: Vec<_> = people.values().map(|account| (&*account.user, account.kind)).collect();
        assert_eq!(kinds, [("a", UserType::Rcc), ("c", UserType::EnterpriseVoice), ("d", UserType::ImOnly)]);
        std::fs::write(&path, "device,user,password\n5102,bob\n").unwrap();
        assert_eq!(accounts.people().unwrap(), people, "the last good file stays in use");
        let reason = accounts.check().unwrap_err().to_string();
        assert!(reason.contains("line 2") && !reason.contains("bob"), "{reason}");
        // Excel in Germany, "CSV": semicolons, and a code page that the file does not name.
        std::fs::write(&path, b"Device;User;Password;Station\r\n5101;ann;x;\r\n5102;bob;Gr\xfc\xdfe;\r\n").unwrap();
        assert!(matches!(accounts.check().unwrap_err(), AccountsError::Encoding(3)));
        let stated = Accounts::new(path.clone(), "windows-1252".parse().ok());
        assert_eq!(stated.of("5102").unwrap().unwrap().password.reveal(), "Grüße");
        std::fs::write(&path, "").unwrap();
        assert!(matches!(accounts.check().unwrap_err(), AccountsError::Row(1)));
        std::fs::remove_file(&path).unwrap();
        assert_eq!(accounts.people().unwrap(), people);
        std::fs::write(&path, "Device;User;Password\r\n5102;bob;Grüße\r\n").unwrap();
        assert_eq!(accounts.of("5102").unwrap().unwrap().password.reveal(), "Grüße");
    }
}
