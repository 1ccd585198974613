//! Turns an account with remote call control into a user, or returns why it cannot be one.

use std::collections::BTreeSet;
use std::fmt;

use super::attributes::{AttributeFile, Attributes, Field};
use super::entry::Entry;
use crate::config::{Config, EXTENSION, Text};
use crate::directory::boolean::parse_boolean;
use crate::machine::directory::{Appearance, Fault};
use crate::machine::phone_book::Contact;
use crate::machine::tel::Tel;
use crate::machine::user_list::ListedUser;

const SIP: &str = "msRTCSIP-PrimaryUserAddress";
const LINE: &str = "msRTCSIP-Line";
const ENABLED: &str = "msRTCSIP-UserEnabled";
const CONTROL: &str = "userAccountControl";
const GROUPS: &str = "memberOf";
const HIDDEN: &str = "msExchHideFromAddressLists";

/// In `userAccountControl`.
const ACCOUNT_DISABLED: i64 = 2;

/// An account with remote call control that cannot control a phone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeftOut {
    /// Its SIP address.
    pub user: String,
    pub why: WhyLeftOut,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WhyLeftOut {
    AccountDisabled,
    LyncDisabled,
    NoLine,
    /// The attribute that names the phone is empty.
    NoDevice {
        attribute: String,
    },
    Fault(Fault),
}

impl WhyLeftOut {
    pub fn remedy(&self) -> String {
        match self {
            Self::AccountDisabled => "nothing, if the person has left; else enable the account".to_owned(),
            Self::LyncDisabled => "enable the user in the Lync control panel".to_owned(),
            Self::NoLine => "enter the Line URI in the Lync control panel: tel:+14255550101;ext=5101".to_owned(),
            Self::NoDevice { attribute } => format!("enter the name of the user's phone in {attribute}"),
            Self::Fault(fault) => match fault.field() {
                Some("line") => "correct the Line URI in the Lync control panel: tel:+14255550101;ext=5101".to_owned(),
                Some("sip") => "correct the SIP address in the Lync control panel".to_owned(),
                _ => "shorten the text".to_owned(),
            },
        }
    }
}

impl fmt::Display for WhyLeftOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AccountDisabled => f.write_str("the account is disabled"),
            Self::LyncDisabled => f.write_str("the user is disabled in Lync"),
            Self::NoLine => f.write_str("there is no Line URI"),
            Self::NoDevice { attribute } => write!(f, "the attribute {attribute} is empty"),
            Self::Fault(fault) => match fault.field() {
                Some("line") => write!(f, "the Line URI {fault}"),
                Some("sip") => f.write_str("the SIP address is invalid"),
                field => write!(f, "the {} {fault}", field.unwrap_or("entry")),
            },
        }
    }
}

/// How accounts become users.
#[derive(Clone, Debug)]
pub(super) struct Mapping {
    /// The attribute that names the phone; `None`: the Line URI does.
    device: Option<String>,
    /// The company's number without extension.
    company_number: Option<String>,
    system: Option<String>,
    has_licensed_group: bool,
    /// The attribute that gives a license.
    licensed_attribute: Option<String>,
    pub people: AttributeFile,
}

impl Mapping {
    pub fn of(config: &Config) -> Self {
        let settings = &config.active_directory;
        Self {
            device: Some(settings.device.clone()).filter(|name| !name.eq_ignore_ascii_case(EXTENSION)),
            company_number: config.dial_plan.company_number.clone(),
            system: config.system_named(settings.system.as_deref()),
            has_licensed_group: settings.licensed_group.is_some(),
            licensed_attribute: settings.licensed_attribute.clone(),
            people: AttributeFile::new(settings.attribute_file.clone()),
        }
    }

    /// The attributes that [`Self::user`] reads.
    pub fn attributes(&self) -> Vec<&str> {
        let mut names = vec!["objectGUID", SIP, LINE, ENABLED, CONTROL];
        names.extend(self.people.attributes.names());
        names.extend(self.device.as_deref());
        names.extend(self.has_licensed_group.then_some(GROUPS));
        names.extend(self.licensed_attribute.as_deref());
        names
    }

    /// `licensed`: the groups whose members have a license, in lower case. `id` identifies the account.
    pub fn user(&self, entry: &Entry, id: String, licensed: &BTreeSet<String>) -> Result<ListedUser, LeftOut> {
        let sip = entry.text(SIP).unwrap_or_default();
        let left_out = |why| LeftOut { user: sip.to_owned(), why };
        if entry.number(CONTROL).unwrap_or_default() & ACCOUNT_DISABLED != 0 {
            return Err(left_out(WhyLeftOut::AccountDisabled));
        }
        if !entry.text(ENABLED).is_some_and(|enabled| enabled.eq_ignore_ascii_case("TRUE")) {
            return Err(left_out(WhyLeftOut::LyncDisabled));
        }
        let line = entry.text(LINE).ok_or_else(|| left_out(WhyLeftOut::NoLine))?;
        let tel = Tel::parse(line).ok();
        let device = match (&tel, &self.device) {
            // Cisco's form of a Line URI names the phone.
            (Some(Tel { device: Some(device), .. }), _) => device.clone(),
            (_, Some(attribute)) => match entry.text(attribute) {
                Some(device) => device.to_owned(),
                None => return Err(left_out(WhyLeftOut::NoDevice { attribute: attribute.clone() })),
            },
            (Some(tel), None) => self.extension(tel),
            // The fault of the line is found below.
            (None, None) => line.to_owned(),
        };
        let mut appearance = Appearance::new(sip, line, device);
        appearance.partition = tel.and_then(|tel| tel.partition);
        appearance.system = self.system.clone();
        appearance.licensed = self.is_licensed(entry, licensed);
        if let Some(fault) = appearance.faults().next() {
            return Err(left_out(WhyLeftOut::Fault(fault)));
        }
        Ok(ListedUser { id, appearance, person: self.people.attributes.person(entry) })
    }

    /// Without a group and an attribute, all users have a licence.
    fn is_licensed(&self, entry: &Entry, licensed: &BTreeSet<String>) -> bool {
        let by_group = || entry.texts(GROUPS).any(|group| licensed.contains(&group.to_lowercase()));
        let by_attribute = |name: &String| entry.text(name).is_some_and(|value| !is_no(value));
        match (self.has_licensed_group, &self.licensed_attribute) {
            (false, None) => true,
            (has_group, attribute) => (has_group && by_group()) || attribute.as_ref().is_some_and(by_attribute),
        }
    }

    /// The person's entry in the company directory. `None`: the account is disabled or hidden, or has no number.
    pub fn contact(&self, entry: &Entry) -> Option<Contact> {
        let is_disabled = entry.number(CONTROL).unwrap_or_default() & ACCOUNT_DISABLED != 0;
        let is_hidden = entry.text(HIDDEN).is_some_and(|hidden| hidden.eq_ignore_ascii_case("TRUE"));
        let attributes: &Attributes = &self.people.attributes;
        let numbers = [Field::BusinessPhone, Field::MobilePhone].map(|field| attributes.text(entry, field));
        let numbers: Vec<String> = numbers.into_iter().filter(|number| !number.is_empty()).collect();
        let is_shown = !is_disabled && !is_hidden && !numbers.is_empty();
        let is_lync_user = entry.text(ENABLED).is_some_and(|enabled| enabled.eq_ignore_ascii_case("TRUE"));
        let sip = entry.text(SIP).filter(|_| is_lync_user).unwrap_or_default().to_owned();
        is_shown.then(|| Contact { person: attributes.person(entry), sip, numbers, phones: Vec::new() })
    }

    /// The attributes that [`Self::contact`] reads.
    pub fn contact_attributes(&self) -> Vec<&str> {
        let mut names = vec!["objectGUID", SIP, ENABLED, CONTROL, HIDDEN];
        names.extend(self.people.attributes.names());
        names
    }

    /// The extension of a line: `;ext=`, else the digits after the company's number, else all digits.
    fn extension(&self, tel: &Tel) -> String {
        let behind_company = || {
            let company = self.company_number.as_deref()?;
            tel.number.strip_prefix(company).filter(|extension| !extension.is_empty())
        };
        let extension = tel.ext.as_deref().or_else(behind_company);
        extension.unwrap_or_else(|| tel.number.trim_start_matches('+')).to_owned()
    }
}

/// "FALSE", "nein", "0": as in the column `licensed` of a users file.
fn is_no(value: &str) -> bool {
    Text::of(value.as_bytes()).is_ok_and(|text| parse_boolean(value, &text) == Some(false))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::user_list::Person;

    const ALICE: [(&str, &str); 4] =
        [(SIP, "sip:alice@contoso.com"), (ENABLED, "TRUE"), (CONTROL, "512"), (LINE, "tel:+14255550101;ext=5101")];

    fn mapping(settings: &str) -> Mapping {
        Mapping::of(&crate::config::examine(settings).config)
    }

    /// Alice's account with other values. An empty value removes the attribute.
    fn alice(changes: &[(&str, &str)]) -> Entry {
        let kept = ALICE.into_iter().filter(|(name, _)| changes.iter().all(|(changed, _)| changed != name));
        let texts: Vec<_> = kept.chain(changes.iter().copied()).filter(|(_, text)| !text.is_empty()).collect();
        Entry::of(1, &texts)
    }

    fn device(settings: &str, changes: &[(&str, &str)]) -> String {
        let user = mapping(settings).user(&alice(changes), String::new(), &BTreeSet::new());
        user.expect("a user").appearance.device
    }

    #[test]
    fn every_form_of_a_line_uri_names_its_phone() {
        let company = "[dial_plan]\ncountry_code = \"49\"\ncompany_number = \"+493023125\"";
        for (settings, line, phone) in [
            ("", "tel:+14255550101;ext=5101", "5101"),
            ("", "tel:+14255550101", "14255550101"),
            ("", "tel:+1010", "1010"),
            ("", "tel:5101;phone-context=dialstring", "5101"),
            ("", "TEL:+1 (425) 555-0101;EXT=51 01", "5101"),
            ("", "tel:2000;phone-context=dialstring;device=SEP0002FD3BB5C5;partition=Lab", "SEP0002FD3BB5C5"),
            (company, "tel:+493023125101", "101"),
            (company, "tel:+493023125101;ext=7", "7"),
            (company, "tel:+493023125", "493023125"),
            (company, "tel:+498912345", "498912345"),
        ] {
            assert_eq!(device(settings, &[(LINE, line)]), phone, "{line}");
        }
    }

    #[test]
    fn an_attribute_names_the_phone_unless_the_line_does() {
        let settings = "[active_directory]\ndevice = \"ipPhone\"";
        assert_eq!(device(settings, &[("ipPhone", " SEP001122334455 ")]), "SEP001122334455");
        assert_eq!(device(settings, &[("ipPhone", "1"), (LINE, "tel:5101;device=SEP2")]), "SEP2");
        let without = mapping(settings).user(&alice(&[]), String::new(), &BTreeSet::new()).unwrap_err();
        assert_eq!(without.why, WhyLeftOut::NoDevice { attribute: "ipPhone".to_owned() });
    }

    #[test]
    fn accounts_that_cannot_control_a_phone_are_left_out_with_their_reason() {
        for (changes, why) in [
            ([(CONTROL, "514")], "the account is disabled"),
            ([(ENABLED, "FALSE")], "the user is disabled in Lync"),
            ([(ENABLED, "")], "the user is disabled in Lync"),
            ([(LINE, "")], "there is no Line URI"),
            ([(LINE, "5101")], "the Line URI is not a tel: or sip: URI"),
            (
                [(LINE, "tel:+1-800-FLOWERS")],
                "the Line URI holds the letter `F` at character 12; only digits, `*` and `#` can be dialled",
            ),
            ([(SIP, "alice")], "the SIP address is invalid"),
        ] {
            let left_out = mapping("").user(&alice(&changes), String::new(), &BTreeSet::new()).unwrap_err();
            assert_eq!(left_out.why.to_string(), why);
            assert!(!left_out.why.remedy().is_empty());
        }
    }

    #[test]
    fn the_person_is_taken_as_written() {
        let text = "Weiß\\, \"Zoë\" <script> (1)*";
        let entry =
            alice(&[("displayName", text), ("department", "R&D"), ("title", "Dr."), ("mail", "zoe@contoso.com")]);
        let user = mapping("").user(&entry, "id".to_owned(), &BTreeSet::new()).unwrap();
        let person = Person {
            name: text.to_owned(),
            department: "R&D".to_owned(),
            title: "Dr.".to_owned(),
            mail: "zoe@contoso.com".to_owned(),
        };
        assert_eq!((user.id.as_str(), user.person), ("id", person));
    }

    #[test]
    fn people_with_a_number_who_are_not_hidden_are_in_the_company_directory() {
        let contact = |texts: &[(&str, &str)]| mapping("").contact(&Entry::of(1, texts));
        let (name, number) = (("displayName", "Hans Beck"), ("telephoneNumber", "+49 89 1234-5130"));
        let hans = contact(&[name, number, ("mobile", "0170 5550130")]).unwrap();
        assert_eq!((hans.person.name.as_str(), hans.sip.as_str()), ("Hans Beck", ""));
        assert_eq!(hans.numbers, ["+49 89 1234-5130", "0170 5550130"]);
        for (enabled, sip) in [("TRUE", "sip:hans@contoso.com"), ("FALSE", "")] {
            let texts = [name, number, (SIP, "sip:hans@contoso.com"), (ENABLED, enabled)];
            assert_eq!(contact(&texts).unwrap().sip, sip, "{enabled}");
        }
        for texts in [&[name][..], &[name, number, (CONTROL, "514")], &[name, number, (HIDDEN, "TRUE")]] {
            assert_eq!(contact(texts), None, "{texts:?}");
        }
    }

    #[test]
    fn a_license_is_a_matter_of_the_group_if_one_is_named() {
        let is_licensed = |settings: &str, group: &str| {
            let licensed = BTreeSet::from(["cn=lyncpin users,dc=contoso,dc=com".to_owned()]);
            let user = mapping(settings).user(&alice(&[(GROUPS, group)]), String::new(), &licensed);
            user.unwrap().appearance.licensed
        };
        let settings = "[active_directory]\nlicensed_group = \"Lyncpin Users\"";
        assert!(is_licensed("", "CN=Others,DC=contoso,DC=com"));
        assert!(is_licensed(settings, "CN=Lyncpin Users,DC=contoso,DC=com"));
        assert!(!is_licensed(settings, "CN=Others,DC=contoso,DC=com"));
    }

    #[test]
    fn an_attribute_gives_a_license_alone_or_beside_the_group() {
        let (flag, group) = ("extensionAttribute5", "cn=lyncpin users,dc=contoso,dc=com");
        let only = format!("[active_directory]\nlicensed_attribute = {flag:?}");
        let both = format!("{only}\nlicensed_group = \"Lyncpin Users\"");
        for (settings, value, member_of, is_licensed) in [
            (&only, "RCC", "", true),
            (&only, "TRUE", "", true),
            (&only, "FALSE", "", false),
            (&only, "nein", "", false),
            (&only, "", group, false),
            (&both, "", group, true),
            (&both, "yes", "", true),
            (&both, "", "", false),
        ] {
            let entry = alice(&[(flag, value), (GROUPS, member_of)]);
            let user = mapping(settings).user(&entry, String::new(), &BTreeSet::from([group.to_owned()]));
            assert_eq!(user.unwrap().appearance.licensed, is_licensed, "{settings}: {value:?} {member_of:?}");
        }
    }
}
