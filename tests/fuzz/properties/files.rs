//! Files that administrators write: users, numbers, the configuration.

use std::path::PathBuf;
use std::sync::LazyLock;

use lyncpin_config::{Config, Diagnostic, Lines};
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::numbers::tel::{DIGITS_MAX, TEXT_BYTES_MAX, Tel};
use lyncpin_core::numbers::written_number::{Pin, WrittenNumber};
use lyncpin_people::files::{self, DIAGNOSTICS_MAX, Refusal, workbook};
use lyncpin_presence::machine::rules::{self, Person};
use lyncpin_presence::machine::{CentreStatus, LyncPresence};

use super::lines;

/// In memory, if the system has a folder for that.
static FOLDER: LazyLock<PathBuf> = LazyLock::new(|| {
    let memory = PathBuf::from("/dev/shm");
    let base = if memory.is_dir() { memory } else { std::env::temp_dir() };
    let folder = base.join(format!("lyncpin-fuzz-{}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("a folder of our own");
    folder
});

/// Each problem has a valid line number and a text.
fn are_reported(diagnostics: &[Diagnostic], text: &[u8]) {
    let lines = text.iter().filter(|byte| matches!(byte, b'\n' | b'\r')).count() + 1;
    assert!(diagnostics.len() <= DIAGNOSTICS_MAX);
    for diagnostic in diagnostics {
        assert!(diagnostic.line.is_none_or(|line| (1..=lines).contains(&line)), "{diagnostic:?} in {lines} lines");
        assert!(!diagnostic.to_string().is_empty());
    }
}

fn users(data: &[u8], name: &str) {
    let path = FOLDER.join(name);
    std::fs::write(&path, data).expect("written");
    let mut config = Config::embedded();
    config.user.clear();
    config.users.file = Some(path);
    match files::load(&config, &Lines::default()) {
        Ok(loaded) => {
            are_reported(&loaded.warnings, data);
            for one in loaded.users.user_index.iter().filter(|one| one.licensed) {
                let found = loaded.users.user_index.appearance(one.sip, Some(one.line));
                assert!(matches!(found, Ok(_) | Err(Refusal::UserAmbiguous)), "{one:?} is in the directory: {found:?}");
            }
        }
        Err(diagnostics) => {
            assert!(!diagnostics.is_empty(), "refused without a reason");
            are_reported(&diagnostics, data);
        }
    }
}

pub fn users_csv(data: &[u8]) {
    users(data, "users.csv");
}

pub fn users_toml(data: &[u8]) {
    users(data, "users.toml");
}

/// Each person of a contacts file has a number.
pub fn contacts(data: &[u8]) {
    let path = FOLDER.join("contacts.csv");
    std::fs::write(&path, data).expect("written");
    let mut config = Config::embedded();
    config.users.contacts_file = Some(path);
    match files::contacts(&config, &DialPlan::default()) {
        Ok(loaded) => {
            are_reported(&loaded.warnings, data);
            assert!(loaded.people.iter().all(|(_, contact)| !contact.numbers.is_empty()));
        }
        Err(diagnostics) => are_reported(&diagnostics, data),
    }
}

/// The sheets of LibreOffice: whatever their cells hold, each row becomes one line with closed quotes.
pub fn open_document(data: &[u8]) {
    let Ok(users) = workbook::users_of_open_document(data) else { return };
    assert!(users.table.split('\n').filter(|line| !line.is_empty()).all(|line| line.matches('"').count() % 2 == 0));
}

/// Each line as the format of a cell. It may add to a number, and never changes its digits.
pub fn number_formats(data: &[u8]) {
    for format in lines(data) {
        assert!(workbook::shown_number(5101.0, format).contains("5101"), "{format}");
    }
}

pub fn config(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let checked = lyncpin_config::examine(text);
    let lines = text.lines().count() + 1;
    assert!(
        checked.diagnostics.iter().all(|diagnostic| diagnostic.line.is_none_or(|line| (1..=lines).contains(&line)))
    );
}

/// The rules of presence: they are refused with a reason, or give an answer for each person.
pub fn presence_rules(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    match rules::read(text) {
        Ok((rules, warnings)) => {
            are_reported(&warnings, data);
            let (person, status) = (Person::default(), CentreStatus { is_in_queue: true, ..CentreStatus::default() });
            for name in rules.statuses() {
                let status = CentreStatus { id: name.to_owned(), ..status.clone() };
                let shown = rules.to_lync(&person, &status);
                assert!(shown.is_none_or(|shown| shown.text.chars().count() <= 64));
            }
            for availability in (0..20_000).step_by(500) {
                let shown = LyncPresence { availability, ..LyncPresence::default() };
                let status = rules.to_centre(&person, &shown);
                assert!(
                    status.is_none_or(|status| rules.statuses().any(|known| known == status) || status == "On Phone")
                );
            }
        }
        Err(diagnostics) => {
            assert!(diagnostics.iter().any(Diagnostic::is_fault), "refused without a fault");
            are_reported(&diagnostics, data);
        }
    }
}

/// The address book's rules of a Lync pool: they are refused with a reason, or the translated numbers
/// have a bounded length.
pub fn dial_rules(data: &[u8]) {
    let path = FOLDER.join("rules.txt");
    std::fs::write(&path, data).expect("written");
    let mut config = Config::embedded();
    config.dial_plan.country_code = Some("49".to_owned());
    config.dial_plan.address_book_rules = Some(path);
    match files::dial_plan(&config) {
        Ok(plan) => {
            for number in ["+498912345678", "5102", "0018005550199", "*21#"] {
                let tel = Tel::parse(number).expect("a number");
                let translated = [Some(plan.dialled(&tel, "cm1")), Some(plan.shown(&tel, "cm1")), plan.global(&tel)];
                // Each `$1` of a translation stands for the whole number at most.
                let longest = data.len().max(1) * number.len() + 16;
                assert!(translated.iter().flatten().all(|translated| translated.number.len() <= longest));
            }
        }
        Err(diagnostics) => are_reported(&diagnostics, data),
    }
}

/// Each line as a number, as a client, an administrator or a phone system writes it.
pub fn numbers(data: &[u8]) {
    for line in lines(data) {
        let Ok(tel) = Tel::parse(line) else { continue };
        let digits = tel.number.trim_prefix('+');
        assert!((1..=DIGITS_MAX).contains(&digits.len()), "{tel:?}");
        assert!(digits.bytes().all(|byte| byte.is_ascii_digit() || b"*#".contains(&byte)), "{tel:?}");
        let shown = tel.shown();
        if shown.len() <= TEXT_BYTES_MAX {
            assert_eq!(Tel::parse(&shown).map(|again| again.number), Ok(tel.number));
        }
    }
}

/// Each line as a text that a person pastes. A session dials the number that was read, and gets no key of the PIN.
pub fn written_numbers(data: &[u8]) {
    for line in lines(data) {
        let written = WrittenNumber::read(line).ok();
        let pins = [Pin::read(line), written.as_ref().and_then(|written| written.pin.clone())];
        for (_, keys) in pins.iter().flatten().flat_map(Pin::groups) {
            assert!(keys.len() <= 32 && keys.bytes().all(|key| key.is_ascii_digit() || b"*#".contains(&key)), "{line}");
        }
        if let Some(written) = written.filter(|written| written.text.len() <= TEXT_BYTES_MAX) {
            for one in written.joined_to_context(Some("49")).into_iter().chain([written]) {
                assert_eq!(Tel::parse(&one.text), Ok(one.tel), "{line}");
            }
        }
    }
}
