//! Single accounts as users and as people of the phone book.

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
    let entry = alice(&[("displayName", text), ("department", "R&D"), ("title", "Dr."), ("mail", "zoe@contoso.com")]);
    let user = mapping("").user(&entry, "id".to_owned()).unwrap();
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
fn without_lync_the_log_on_name_is_the_address_and_a_number_is_the_line() {
    let site = "[dial_plan]\ncountry_code = \"49\"\ncompany_number = \"+49891234\"\nextension_digits = 4\n\
                [active_directory]\nlync = false\ndevice = \"ipPhone\"";
    let user = |texts: &[(&str, &str)]| {
        let account = [(CONTROL, "512"), ("sAMAccountName", "Hans"), ("distinguishedName", "CN=H,DC=contoso,DC=com")];
        let user = mapping(site).user(&Entry::of(1, &[&account, texts].concat()), String::new());
        user.map(|user| [user.appearance.sip, user.appearance.line, user.appearance.device].join(" "))
    };
    assert_eq!(user(&[("ipPhone", "5130")]).unwrap(), "sip:hans@contoso.com tel:+498912345130 5130");
    let whole = [("ipPhone", "SEP1"), (NUMBER, "089 1234-5131"), ("userPrincipalName", "H.Beck@contoso.de")];
    assert_eq!(user(&whole).unwrap(), "sip:h.beck@contoso.de tel:+498912345131 SEP1");
    assert_eq!(user(&whole[..1]).unwrap_err().why, WhyLeftOut::NoNumber { attribute: NUMBER.to_owned() });
}

#[test]
fn an_attribute_gives_a_license_alone_or_beside_the_group() {
    let flag = "extensionAttribute5";
    let only = format!("[active_directory]\nlicensed_attribute = {flag:?}");
    let both = format!("{only}\nlicensed_group = \"Lyncpin Users\"");
    let (only, both, group) = (only.as_str(), both.as_str(), "[active_directory]\nlicensed_group = \"Lyncpin Users\"");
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
