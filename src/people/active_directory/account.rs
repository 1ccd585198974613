//! Turns an account with remote call control into a user, or returns why it cannot be one.

use std::fmt;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;

use lyncpin_config::{Config, EXTENSION};
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::people::phone_book::{Contact, uri_of_number};
use lyncpin_core::people::user_index::{Appearance, Fault};
use lyncpin_core::people::user_list::ListedUser;

use super::attributes::{AttributeFile, Attributes, Field};
use super::entry::Entry;
use super::forest::domain_of;
use crate::files::phone::{bare_number, extension_of};
use crate::files::status::parse_boolean;

pub(super) const FLAGS: &str = "msRTCSIP-OptionFlags";
pub(super) const SIP: &str = "msRTCSIP-PrimaryUserAddress";
const LINE: &str = "msRTCSIP-Line";
const ENABLED: &str = "msRTCSIP-UserEnabled";
/// The account in another forest that this one stands for.
pub(super) const ORIGINATOR: &str = "msRTCSIP-OriginatorSid";
pub(super) const CONTROL: &str = "userAccountControl";
const NUMBER: &str = "telephoneNumber";
const HIDDEN: &str = "msExchHideFromAddressLists";

/// In `userAccountControl`.
pub(super) const ACCOUNT_DISABLED: i64 = 2;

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
    /// The account may be disabled: the gateway cannot read that.
    StateHidden,
    /// A contact that stands for no account.
    NotLinked,
    /// Without Lync: the attribute with the line has no number.
    NoNumber {
        attribute: String,
    },
    /// It names a phone that another person has, or that several accounts have begun to name together.
    PhoneTaken,
}

impl WhyLeftOut {
    pub fn remedy(&self) -> String {
        match self {
            Self::AccountDisabled => "enable it in Active Directory if this person still needs a phone".to_owned(),
            Self::LyncDisabled => "enable the user in the Lync control panel".to_owned(),
            Self::NoLine => "enter the Line URI in the Lync control panel: tel:+14255550101;ext=5101".to_owned(),
            Self::NoDevice { attribute } => format!("enter the name of the user's phone in {attribute}"),
            Self::StateHidden => {
                format!("let the gateway's account read {CONTROL}: docs/reference/active-directory.md#hardened-domains")
            }
            Self::NotLinked => {
                format!("copy the SID of the person's account to {ORIGINATOR}, and let the gateway read it")
            }
            Self::NoNumber { attribute } => format!("enter the user's telephone number in {attribute}"),
            Self::PhoneTaken => {
                "correct the phone of one of them; if they share it, use Add a person under Users".to_owned()
            }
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
            Self::StateHidden => write!(f, "{CONTROL} cannot be read, so the account may be disabled"),
            Self::PhoneTaken => f.write_str("another person has the same phone"),
            Self::NotLinked => f.write_str("the contact is not linked to an account"),
            Self::NoNumber { attribute } => write!(f, "the attribute {attribute} has no telephone number"),
            Self::Fault(fault) => match fault.field() {
                Some("line") => write!(f, "the Line URI {fault}"),
                Some("sip") => f.write_str("the SIP address is invalid"),
                field => write!(f, "the {} {fault}", field.unwrap_or("entry")),
            },
        }
    }
}

/// An account as it was read.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Account {
    pub found: Result<ListedUser, LeftOut>,
    /// The attribute without which it is left out.
    pub lacks: Option<Box<str>>,
    /// See [`name_hash`].
    pub name_hash: u64,
    /// It shows `uSNChanged`.
    pub shows_changes: bool,
    /// It shows a value in `licensed_attribute`.
    pub shows_license: bool,
    /// It has a license also outside `licensed_group`.
    has_own_license: bool,
    is_member: bool,
}

impl Account {
    /// Whether it is in `licensed_group`.
    pub fn is_member(&self) -> bool {
        self.is_member
    }

    /// Returns whether that is new.
    pub fn set_member(&mut self, is_member: bool) -> bool {
        if let Ok(user) = &mut self.found {
            user.appearance.licensed = self.has_own_license || is_member;
        }
        std::mem::replace(&mut self.is_member, is_member) != is_member
    }
}

/// How accounts become users.
pub(super) struct Mapping {
    /// `false`: address and line are not in Lync's attributes.
    pub has_lync: bool,
    /// Makes a line of a telephone number.
    pub plan: Arc<DialPlan>,
    /// Without Lync: the attribute with the telephone number.
    line: Option<String>,
    /// The attribute that names the phone; `None`: the Line URI does.
    device: Option<String>,
    system: Option<String>,
    has_licensed_group: bool,
    /// The attribute that gives a license.
    licensed_attribute: Option<String>,
    pub people: AttributeFile,
}

impl Mapping {
    pub fn from_config(config: &Config) -> Self {
        let settings = &config.active_directory;
        Self {
            has_lync: settings.lync,
            plan: Arc::new(DialPlan::from_config(config, Vec::new(), Vec::new())),
            line: settings.line.clone(),
            device: Some(settings.device.clone()).filter(|name| !name.eq_ignore_ascii_case(EXTENSION)),
            system: config.system_named(settings.system.as_deref()),
            has_licensed_group: settings.licensed_group.is_some(),
            licensed_attribute: settings.licensed_attribute.clone(),
            people: AttributeFile::new(settings.attribute_file.clone()),
        }
    }

    /// Without Lync: the attribute that makes an account a user. `None`: no account is one.
    pub fn phone_attribute(&self) -> Option<&str> {
        self.line.as_deref().or(self.device.as_deref())
    }

    pub fn reads_phones_from_attribute(&self) -> bool {
        !self.has_lync || self.device.is_some()
    }

    /// The attributes that [`Self::account`] reads.
    pub fn attributes(&self) -> Vec<&str> {
        let mut names = vec!["objectGUID", "uSNChanged", CONTROL];
        if self.has_lync {
            names.extend([SIP, LINE, ENABLED, ORIGINATOR, "objectClass"]);
        } else {
            names.extend(["userPrincipalName", "sAMAccountName", self.line.as_deref().unwrap_or(NUMBER)]);
        }
        names.extend(self.people.attributes.names());
        names.extend(self.device.as_deref());
        names.extend(self.licensed_attribute.as_deref());
        names
    }

    /// The account, as if it were not in `licensed_group`. `id` identifies it.
    pub fn account(&self, entry: &Entry, id: String) -> Account {
        let found = self.user(entry, id);
        let needed = found.as_ref().err().and_then(|left_out| match &left_out.why {
            WhyLeftOut::StateHidden => Some(CONTROL),
            WhyLeftOut::AccountDisabled | WhyLeftOut::NotLinked => self.has_lync.then_some(ORIGINATOR),
            WhyLeftOut::LyncDisabled => Some(ENABLED),
            WhyLeftOut::NoLine => Some(LINE),
            WhyLeftOut::NoDevice { attribute } | WhyLeftOut::NoNumber { attribute } => Some(attribute.as_str()),
            WhyLeftOut::Fault(_) | WhyLeftOut::PhoneTaken => None,
        });
        Account {
            lacks: needed.filter(|attribute| entry.text(attribute).is_none()).map(Box::from),
            name_hash: name_hash(entry.text("distinguishedName").unwrap_or_default()),
            shows_changes: entry.number("uSNChanged").is_some(),
            shows_license: self.licensed_attribute.as_ref().is_some_and(|name| entry.text(name).is_some()),
            has_own_license: self.has_own_license(entry),
            is_member: false,
            found,
        }
    }

    fn user(&self, entry: &Entry, id: String) -> Result<ListedUser, LeftOut> {
        let sip = if self.has_lync { entry.text(SIP).unwrap_or_default().to_owned() } else { log_on_address(entry) };
        let left_out = |reason| LeftOut { user: sip.clone(), why: reason };
        let is_contact = entry.texts("objectClass").any(|class| class.eq_ignore_ascii_case("contact"));
        match entry.number(CONTROL) {
            _ if is_linked(entry) => {}
            None if is_contact => return Err(left_out(WhyLeftOut::NotLinked)),
            None => return Err(left_out(WhyLeftOut::StateHidden)),
            Some(control) if control & ACCOUNT_DISABLED != 0 => return Err(left_out(WhyLeftOut::AccountDisabled)),
            Some(_) => {}
        }
        let line = self.line_of(entry).map_err(left_out)?;
        let line = line.as_str();
        let tel = Tel::parse(line).ok();
        let device = match (&tel, &self.device) {
            // Cisco's form of a Line URI names the phone.
            (Some(Tel { device: Some(device), .. }), _) => device.clone(),
            (_, Some(attribute)) => match entry.text(attribute) {
                Some(device) if self.has_line(entry) => device.to_owned(),
                Some(number) => bare_number(number).to_owned(),
                None => return Err(left_out(WhyLeftOut::NoDevice { attribute: attribute.clone() })),
            },
            (Some(tel), None) => self.extension(tel),
            // The fault of the line is found below.
            (None, None) => line.to_owned(),
        };
        let mut appearance = Appearance::new(sip.as_str(), line, device);
        appearance.partition = tel.and_then(|tel| tel.partition);
        appearance.system = self.system.clone();
        appearance.licensed = self.has_own_license(entry);
        if let Some(fault) = appearance.faults().next() {
            return Err(left_out(WhyLeftOut::Fault(fault)));
        }
        Ok(ListedUser { id, appearance, person: self.people.attributes.person(entry) })
    }

    /// Whether an attribute other than the phone's gives the line. Then `x5103` may be the real name of a phone.
    fn has_line(&self, entry: &Entry) -> bool {
        let attribute = self.line.as_deref().unwrap_or(NUMBER);
        self.has_lync || entry.text(attribute).is_some()
    }

    fn line_of(&self, entry: &Entry) -> Result<String, WhyLeftOut> {
        if !self.has_lync {
            let attribute = self.line.as_deref().unwrap_or(NUMBER);
            // The name of a phone is often its extension.
            let extension = || {
                entry.text(self.device.as_deref()?).map(bare_number).filter(|name| !name.contains(char::is_alphabetic))
            };
            let line = entry
                .text(attribute)
                .map(|number| number.trim_start_matches('\\'))
                .or_else(extension)
                .and_then(|number| uri_of_number(&self.plan, number));
            return line.ok_or_else(|| WhyLeftOut::NoNumber { attribute: attribute.to_owned() });
        }
        if !entry.is_true(ENABLED) {
            return Err(WhyLeftOut::LyncDisabled);
        }
        entry.text(LINE).map(str::to_owned).ok_or(WhyLeftOut::NoLine)
    }

    /// Without a group and an attribute, all users have a licence.
    fn has_own_license(&self, entry: &Entry) -> bool {
        match &self.licensed_attribute {
            Some(name) => entry.text(name).is_some_and(|value| !is_no(value)),
            None => !self.has_licensed_group,
        }
    }

    /// The person's entry in the phone book. `None`: the account is disabled or hidden, or has no number.
    pub fn contact(&self, entry: &Entry) -> Option<Contact> {
        let is_lync_user = self.has_lync && entry.is_true(ENABLED);
        let is_disabled = entry.number(CONTROL).unwrap_or_default() & ACCOUNT_DISABLED != 0;
        let is_disabled = is_disabled && !(is_lync_user && is_linked(entry));
        let is_hidden = entry.is_true(HIDDEN);
        let attributes: &Attributes = &self.people.attributes;
        let numbers = [Field::BusinessPhone, Field::MobilePhone].map(|field| attributes.text(entry, field));
        let numbers: Vec<String> = numbers.into_iter().filter(|number| !number.is_empty()).collect();
        let is_shown = !is_disabled && !is_hidden && !numbers.is_empty();
        let sip = if is_lync_user { entry.text(SIP).unwrap_or_default().to_owned() } else { String::new() };
        is_shown.then(|| Contact { person: attributes.person(entry), sip, numbers, phones: Vec::new() })
    }

    /// The attributes that [`Self::contact`] reads.
    pub fn contact_attributes(&self) -> Vec<&str> {
        let mut names = vec!["objectGUID", SIP, ENABLED, ORIGINATOR, CONTROL, HIDDEN];
        names.extend(self.people.attributes.names());
        names
    }

    /// The extension of a line: `;ext=`, else the digits after the company's number, else all digits.
    fn extension(&self, tel: &Tel) -> String {
        extension_of(tel, self.plan.settings().company_number.as_deref())
            .unwrap_or_else(|| tel.number.trim_start_matches('+'))
            .to_owned()
    }
}

/// Stands for a distinguished name, which would need ten times the memory. No right depends on it.
pub(super) fn name_hash(distinguished_name: &str) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(distinguished_name.to_lowercase())
}

/// Whether it stands for an account of another forest. In a resource forest it is then a disabled account, in a central
/// forest a contact. Lync checks the other account at each sign-in.
fn is_linked(entry: &Entry) -> bool {
    entry.bytes(ORIGINATOR).is_some_and(|sid| !sid.is_empty())
}

/// The address of a person without Lync: `sip:` and the name with which the account logs on.
fn log_on_address(entry: &Entry) -> String {
    let [principal, short, full] =
        ["userPrincipalName", "sAMAccountName", "distinguishedName"].map(|name| entry.text(name));
    let implicit = || format!("{}@{}", short.unwrap_or_default(), domain_of(full.unwrap_or_default()));
    format!("sip:{}", principal.map_or_else(implicit, str::to_owned)).to_lowercase()
}

/// "FALSE", "nein", "0": as in the column `licensed` of a users file.
fn is_no(value: &str) -> bool {
    parse_boolean(value) == Some(false)
}

#[cfg(test)]
mod tests {
    //! Single accounts as users and as people of the phone book.

    use lyncpin_core::people::user_list::Person;

    use super::*;

    const ALICE: [(&str, &str); 4] =
        [(SIP, "sip:alice@contoso.com"), (ENABLED, "TRUE"), (CONTROL, "512"), (LINE, "tel:+14255550101;ext=5101")];

    fn mapping(settings: &str) -> Mapping {
        Mapping::from_config(&lyncpin_config::examine(settings).config)
    }

    /// Alice's account with other values. An empty value removes the attribute.
    fn alice(changes: &[(&str, &str)]) -> Entry {
        let kept = ALICE.into_iter().filter(|(name, _)| changes.iter().all(|(changed, _)| changed != name));
        let texts: Vec<_> = kept.chain(changes.iter().copied()).filter(|(_, text)| !text.is_empty()).collect();
        Entry::from_texts(1, &texts)
    }

    fn device(settings: &str, changes: &[(&str, &str)]) -> String {
        let user = mapping(settings).user(&alice(changes), String::new());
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
        let without = mapping(settings).user(&alice(&[]), String::new()).unwrap_err();
        assert_eq!(without.why, WhyLeftOut::NoDevice { attribute: "ipPhone".to_owned() });
    }

    #[test]
    fn accounts_that_cannot_control_a_phone_are_left_out_with_their_reason() {
        for (changes, reason) in [
            ([(CONTROL, "514")], "the account is disabled"),
            ([(CONTROL, "")], "userAccountControl cannot be read, so the account may be disabled"),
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
            let left_out = mapping("").user(&alice(&changes), String::new()).unwrap_err();
            assert_eq!(left_out.why.to_string(), reason);
            assert!(!left_out.why.remedy().is_empty());
        }
    }

    #[test]
    fn the_person_is_taken_as_written() {
        let text = "Weiß\\, \"Zoë\" <script> (1)*";
        let entry =
            alice(&[("displayName", text), ("department", "R&D"), ("title", "Dr."), ("mail", "zoe@contoso.com")]);
        let user = mapping("").user(&entry, "id".to_owned()).unwrap();
        let person = Person {
            name: text.to_owned(),
            department: "R&D".to_owned(),
            title: "Dr.".to_owned(),
            mail: "zoe@contoso.com".to_owned(),
            mobile: String::new(),
        };
        assert_eq!((user.id.as_str(), user.person), ("id", person));
    }

    #[test]
    fn people_with_a_number_who_are_not_hidden_are_in_the_company_directory() {
        let contact = |texts: &[(&str, &str)]| mapping("").contact(&Entry::from_texts(1, texts));
        let name = ("displayName", "Hans Beck");
        let number = ("telephoneNumber", "+49 89 1234-5130");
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
    fn without_lync_the_log_on_name_is_the_address_and_a_number_is_the_line() {
        let site = "[dial_plan]\ncountry_code = \"49\"\ncompany_number = \"+49891234\"\nextension_digits = 4\n\
                    [active_directory]\nlync = false\ndevice = \"ipPhone\"";
        let user = |texts: &[(&str, &str)]| {
            let account =
                [(CONTROL, "512"), ("sAMAccountName", "Hans"), ("distinguishedName", "CN=H,DC=contoso,DC=com")];
            let user = mapping(site).user(&Entry::from_texts(1, &[&account, texts].concat()), String::new());
            user.map(|user| [user.appearance.sip, user.appearance.line, user.appearance.device].join(" "))
        };
        assert_eq!(user(&[("ipPhone", "5130")]).unwrap(), "sip:hans@contoso.com tel:+498912345130 5130");
        assert_eq!(user(&[("ipPhone", "x5130")]).unwrap(), "sip:hans@contoso.com tel:+498912345130 5130");
        assert_eq!(
            user(&[("ipPhone", "\\+14255550101")]).unwrap(),
            "sip:hans@contoso.com tel:+14255550101 +14255550101"
        );
        let whole = [("ipPhone", "SEP1"), (NUMBER, "089 1234-5131"), ("userPrincipalName", "H.Beck@contoso.de")];
        assert_eq!(user(&whole).unwrap(), "sip:h.beck@contoso.de tel:+498912345131 SEP1");
        assert_eq!(user(&whole[..1]).unwrap_err().why, WhyLeftOut::NoNumber { attribute: NUMBER.to_owned() });
    }

    #[test]
    fn an_attribute_gives_a_license_alone_or_beside_the_group() {
        let flag = "extensionAttribute5";
        let only = format!("[active_directory]\nlicensed_attribute = {flag:?}");
        let both = format!("{only}\nlicensed_group = \"Lyncpin Users\"");
        let only = only.as_str();
        let both = both.as_str();
        let group = "[active_directory]\nlicensed_group = \"Lyncpin Users\"";
        for (settings, value, is_member, is_licensed) in [
            ("", "", false, true),
            (group, "", true, true),
            (group, "yes", false, false),
            (only, "RCC", false, true),
            (only, "TRUE", false, true),
            (only, "FALSE", false, false),
            (only, "nein", false, false),
            (only, "", false, false),
            (both, "", true, true),
            (both, "yes", false, true),
            (both, "", false, false),
        ] {
            let mut account = mapping(settings).account(&alice(&[(flag, value)]), String::new());
            account.set_member(is_member);
            assert_eq!(account.found.unwrap().appearance.licensed, is_licensed, "{settings}: {value:?} {is_member}");
        }
    }
}
