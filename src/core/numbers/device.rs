//! Device ids as phone systems write them, and their comparison.

use super::tel::Tel;

/// Cisco CUCM also has phones of one name with lines in several partitions: `SEP001122334455;partition=Internal`.
const PARTITION: &str = ";partition=";
/// Two spellings of one outside number have at least this many digits in common.
const SHARED_DIGITS_MIN: usize = 6;
/// A longer name of a party is cut.
pub const NAME_CHARS_MAX: usize = 80;

/// A device id. ECMA-269 clause 10 has three forms: a dialling number, a device number, and the switching
/// function representation `N<5101>Bob`, which vendors extend (`N<+14255550101>;displayNumber=5101;noa=nk`).
/// Devices are compared by number; a text without one (`SEP001122334455`) is a name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceId {
    /// Digits without a leading `+`, or a name in lower case.
    name: String,
    ext: Option<String>,
    /// The qualifiers that distinguish devices with the same number: `device=`, `partition=`, and the host of
    /// `5101@site-b`.
    pub device: Option<String>,
    pub partition: Option<String>,
    host: Option<String>,
}

impl DeviceId {
    /// Never fails: a text without a number is a name.
    pub fn read(text: &str) -> Self {
        let host = text.split_once('@').map(|(_, host)| host.split([':', ';']).next().unwrap_or_default().to_owned());
        match Tel::of_device(text) {
            Ok(Tel { number, ext, device, partition, .. }) => {
                Self { name: number.trim_start_matches('+').to_owned(), ext, device, partition, host }
            }
            Err(_) => {
                let text = plain(text).to_ascii_lowercase();
                let (name, partition) = match text.split_once(PARTITION) {
                    Some((name, rest)) => (name, rest.split(';').next().filter(|partition| !partition.is_empty())),
                    None => (text.as_str(), None),
                };
                Self {
                    name: name.to_owned(),
                    ext: None,
                    device: None,
                    partition: partition.map(str::to_owned),
                    host: None,
                }
            }
        }
    }

    /// The key in tables of devices: the extension if there is one, else the number or name.
    pub(crate) fn key(&self) -> &str {
        self.ext.as_deref().unwrap_or(&self.name)
    }

    /// Whether both mean one device. Device, partition and host are compared only if both have them.
    pub(crate) fn is(&self, other: &Self) -> bool {
        let is_number =
            self.key() == other.key() && (self.ext.is_none() || other.ext.is_none() || self.name == other.name);
        let fits = |one: &Option<String>, two: &Option<String>| match (one, two) {
            (Some(one), Some(two)) => one.eq_ignore_ascii_case(two),
            _ => true,
        };
        is_number
            && fits(&self.device, &other.device)
            && fits(&self.partition, &other.partition)
            && fits(&self.host, &other.host)
    }
}

/// Whether two device ids mean one device; see [`DeviceId::is`].
pub fn is_same_device(one: &str, other: &str) -> bool {
    let is_bare = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    one == other || (!(is_bare(one) && is_bare(other)) && DeviceId::read(one).is(&DeviceId::read(other)))
}

/// The device id without the switching function representation around it: `N<5101>Bob` → `5101`.
pub fn plain(text: &str) -> &str {
    match super::tel::representation(text) {
        Some((inner, _)) => inner,
        None => text.trim(),
    }
}

/// The name in a switching function representation: `N<5101>Bob` → `Bob`.
pub(crate) fn name_in(text: &str) -> Option<String> {
    let (_, rest) = text.trim_start().strip_prefix("N<")?.split_once('>')?;
    let name = rest.split(';').next()?.trim();
    is_name(name).then(|| name.chars().take(NAME_CHARS_MAX).collect())
}

/// Many providers send the number as the name, too.
pub fn is_name(text: &str) -> bool {
    text.chars().any(char::is_alphabetic)
}

/// Whether a party, as clients get it, can be called. False: it names a trunk or a channel, such as `T7#1`, or stands for
/// a missing number, such as `#####`.
pub fn is_address(party: &str) -> bool {
    let number = party.strip_prefix("tel:").and_then(|uri| uri.split(';').next());
    number.map_or_else(|| party.contains('@'), |number| number.bytes().any(|byte| byte.is_ascii_digit()))
}

/// The party for people and programs. Empty: its number is not known.
pub fn address_or_empty(party: &str) -> &str {
    if is_address(party) { party } else { "" }
}

/// Whether two parties, as clients get them, are one number with different prefixes.
pub fn is_same_number(one: &str, other: &str) -> bool {
    fn digits(party: &str) -> Option<&str> {
        let number = party.strip_prefix("tel:")?.split(';').next()?.trim_start_matches(['+', '0']);
        (number.len() >= SHARED_DIGITS_MIN).then_some(number)
    }
    let has_same_end = |(one, other): (&str, &str)| one.ends_with(other) || other.ends_with(one);
    let has_extensions = one.contains(";ext=") && other.contains(";ext=");
    one == other || (!has_extensions && digits(one).zip(digits(other)).is_some_and(has_same_end))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn same(one: &str, other: &str) -> bool {
        assert_eq!(is_same_device(one, other), is_same_device(other, one));
        is_same_device(one, other)
    }

    #[test]
    fn the_three_forms_of_a_device_id_name_one_device() {
        // ECMA-269 clause 10; the last ones as seen from phone systems.
        for text in [
            "5101",
            "tel:5101",
            "N<5101>",
            "N5101",
            "N<5101>Bob; the third",
            "N<5101*22&3%4711>Bob",
            "N<+14255550100/5101>Bob",
            "N</5101>",
            "N<5101>;displayNumber=+14255550101;noa=nk",
            " N<51-01",
            "5101;device=SEP001122334455",
            "sip:5101@10.0.0.1:5060;user=phone",
        ] {
            assert!(same(text, "5101"), "{text}: {:?}", DeviceId::read(text));
            assert!(!same(text, "5102") && !same(text, "SEP001122334455"), "{text}");
        }
        assert!(same("N<14255550101>", "+1 (425) 555-0101"));
        assert!(same("N<SEP001122334455>", "sep001122334455"));
    }

    #[test]
    fn partition_and_name_distinguish_devices_of_one_number() {
        assert!(!same("5101;device=SEP1", "5101;device=SEP2"));
        assert!(!same("5101;partition=north", "N<5101>;partition=south"));
        assert!(!same("5101@site-a", "5101@site-b"));
        assert!(!same("+14255550100;ext=5101", "+14255550100;ext=5102"));
        assert!(!same("+14255550100;ext=5101", "+14255550900;ext=5101"));
        assert!(!same("N<+14255550100/5101>", "+14255550100"), "the company's number belongs to no phone");
        assert!(same("5101;device=SEP1;partition=north", "5101;device=sep1"));
        assert!(same("SEP1;partition=North", "sep1") && !same("SEP1;partition=north", "SEP1;partition=south"));
    }

    #[test]
    fn a_name_that_begins_with_n_is_a_name() {
        for name in ["NURSE-1", "North 5101", "N", "NN<5101>", "n<5101>"] {
            assert!(!same(name, "5101") && same(name, name), "{name}: {:?}", DeviceId::read(name));
        }
    }

    #[test]
    fn a_name_follows_the_number_and_is_no_number() {
        assert_eq!(name_in("N<+12065550199>Fabrikam Sales;noa=nk").as_deref(), Some("Fabrikam Sales"));
        for nameless in ["N<5101>", "N<5101>;displayNumber=x", "N<5101>+1 206 555-0199", "5101", "North <5101> Bob"] {
            assert_eq!(name_in(nameless), None, "{nameless}");
        }
    }

    proptest! {
        #[test]
        fn a_number_is_found_in_every_form(number in "[0-9]{1,15}", name in "[^;]{0,12}", params in "(;[a-zA-Z]{3,9}=[a-z0-9+]{0,6}){0,3}") {
            prop_assume!(!["ext=", "device=", "partition="].iter().any(|param| params.to_lowercase().contains(param)));
            let local_device = DeviceId::read(&number);
            for text in [format!("N<{number}>{name}{params}"), format!("N{number}{params}"), format!("{number}{params}")] {
                prop_assert!(DeviceId::read(&text).is(&local_device), "{}", text);
            }
        }

        #[test]
        fn any_text_names_something_and_itself(text in "(N<?|)[-+0-9a-zN;=/*&%<>@ .é]{0,30}") {
            let read = DeviceId::read(&text);
            prop_assert!(read.is(&read));
            let _ = (read.key(), plain(&text), name_in(&text), is_address(&text), is_same_number(&text, &text));
        }
    }
}
