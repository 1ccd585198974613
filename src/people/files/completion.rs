//! Completes the entry of a person without Lync, who has neither a SIP address nor a Line URI.

use std::collections::BTreeSet;

use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::generated_address::{GENERATED, is_generated};
use lyncpin_core::people::phone_book::uri_of_number;
use lyncpin_core::people::user_index::{Appearance, user_hash};
use lyncpin_protocol::sip::transaction::fingerprint;

use super::phone::bare_number;
use super::table::folded;

/// Letters of the name in a generated address.
const NAME_LETTERS_MAX: usize = 16;
/// Letters of the hash that follows them.
const HASH_LETTERS: u32 = 10;

/// An address for a person without one: `sip:annabeck.kfdmapbcoe@lyncpin.invalid`. Its hash is added to `taken`.
///
/// It is only a label, and proves nothing. It is not random, so that a preview and its import agree, and so do a backup
/// and a new site with the same people.
pub fn unused_address(name: &str, entry: &Appearance, taken: &mut BTreeSet<u64>) -> String {
    let name = folded(name);
    let [partition, system] = [&entry.partition, &entry.system].map(|text| text.as_deref().unwrap_or_default());
    let mut hash = fingerprint(format!("{name}\n{}\n{partition}\n{system}", entry.device).to_lowercase().as_bytes());
    let letters: String = name.chars().filter(char::is_ascii_alphabetic).take(NAME_LETTERS_MAX).collect();
    loop {
        // Letters only: digits would be masked as a phone number.
        let suffix: String = (0..HASH_LETTERS).map(|n| char::from(b'a' + (hash / 26_u64.pow(n) % 26) as u8)).collect();
        let address = format!("sip:{}.{suffix}{GENERATED}", if letters.is_empty() { "person" } else { &letters });
        if user_hash(&address).is_none_or(|user| taken.insert(user)) {
            return address;
        }
        hash = hash.wrapping_add(taken.len() as u64);
    }
}

/// Turns a plain number into a Line URI. An empty line becomes the phone's number, if its name is one.
///
/// A number without `+` stays a fault for a Lync user: the line must match Lync's, and spreadsheets drop the `+`.
pub fn complete_line(entry: &mut Appearance, plan: &DialPlan) {
    let uri = match bare_number(&entry.line) {
        "" => {
            entry.device = bare_number(&entry.device).to_owned();
            let number = entry.device.split(';').next().filter(|name| !name.contains(char::is_alphabetic));
            number.and_then(|number| uri_of_number(plan, number))
        }
        line if line.starts_with('+') && line.contains(';') => Some(format!("tel:{line}")),
        // The letters may be those of `4.93E+11`, or a scheme.
        line if line.contains(char::is_alphabetic) => None,
        line if line.starts_with('+') || is_generated(&entry.sip) => uri_of_number(plan, line),
        _ => None,
    };
    if let Some(uri) = uri {
        entry.line = uri;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_generated_address_is_valid_and_new() {
        let mut taken = BTreeSet::new();
        let names = ["", "", "<a@b>, \"c\"", "山田", "Zoë Beck", "Zoe Beck"];
        let addresses = names.map(|name| unused_address(name, &Appearance::new("", "", "5101"), &mut taken));
        assert_eq!(BTreeSet::from_iter(&addresses).len(), names.len());
        for address in addresses {
            assert_eq!(Appearance::new(address, "tel:5101", "5101").faults().next(), None);
        }
    }

    #[test]
    fn only_a_certain_number_becomes_a_line() {
        for (address, line, device, expected) in [
            ("a@contoso.com", "+1 (425) 555-0104", "5104", "tel:+14255550104"),
            ("a@contoso.com", "+14255550104;ext=5104", "5104", "tel:+14255550104;ext=5104"),
            ("a@contoso.com", "14255550104", "5104", "14255550104"),
            ("a@lyncpin.invalid", "5104", "desk-4", "tel:5104"),
            ("a@lyncpin.invalid", "", "5104;partition=Floor2", "tel:5104"),
            ("a@contoso.com", "\\+14255550104", "5104", "tel:+14255550104"),
            ("a@lyncpin.invalid", "", "\\+14255550104;partition=Floor2", "tel:+14255550104"),
            ("a@lyncpin.invalid", "", "x5104", "tel:5104"),
            ("a@lyncpin.invalid", "", "box5104", ""),
            ("a@lyncpin.invalid", "", "0004f2aabbcc", ""),
            ("a@lyncpin.invalid", "4.93E+11", "5104", "4.93E+11"),
        ] {
            let mut entry = Appearance::new(address, line, device);
            complete_line(&mut entry, &DialPlan::default());
            assert_eq!(entry.line, expected);
        }
    }
}
