//! Which accounts become users, and with which data.

use std::collections::BTreeMap;

use lyncpin_core::people::user_list::ListedUser;
use lyncpin_people::active_directory::{ActiveDirectory, WhyLeftOut};

use super::lab::{Lab, MANY_PEOPLE, PEOPLE, shared};

pub fn user(directory: &ActiveDirectory, number: usize) -> Option<&ListedUser> {
    let sip = format!("sip:user{number}@contoso.test");
    directory.users().find(|user| user.appearance.sip == sip)
}

/// Whether a person of `fill.py` has remote call control.
fn is_controlled(number: usize) -> bool {
    !matches!(number % 10, 0 | 9)
}

/// Whether that person can control a phone.
pub fn is_user(number: usize) -> bool {
    is_controlled(number) && !number.is_multiple_of(25) && number % 40 != 4 && number % 10 != 3
}

/// The number of users in the usual domain.
pub fn users_count() -> usize {
    (1..=PEOPLE).filter(|number| is_user(*number)).count()
}

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn every_account_with_remote_call_control_is_read_also_beyond_one_page() {
    let lab = Lab::of(&MANY_PEOPLE.to_string());
    let mut directory = lab.directory("");
    assert_eq!(directory.read().await, Ok(true));
    let mut why: BTreeMap<String, usize> = BTreeMap::new();
    directory.left_out().for_each(|account| *why.entry(account.why.to_string()).or_default() += 1);
    let count = |is_one: fn(usize) -> bool| (1..=MANY_PEOPLE).filter(|n| is_controlled(*n) && is_one(*n)).count();
    let expected = [
        (WhyLeftOut::AccountDisabled, count(|n| n % 25 == 0)),
        (WhyLeftOut::LyncDisabled, count(|n| n % 40 == 4)),
        (WhyLeftOut::NoLine, count(|n| n % 10 == 3)),
    ];
    assert_eq!(why, expected.iter().map(|(why, count)| (why.to_string(), *count)).collect());
    let left_out: usize = expected.iter().map(|(_, count)| count).sum();
    assert_eq!(directory.users().count(), count(|_| true) - left_out);
    assert!(count(|_| true) > 1000, "Active Directory returns at most 1000 at once");
    assert_eq!(directory.read().await, Ok(false), "nothing has changed");
}

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn a_user_has_line_phone_and_person() {
    let lab = shared();
    let mut directory = lab.directory("filter = \"(|(sAMAccountName=user7)(sAMAccountName=user8))\"");
    directory.read().await.unwrap();
    assert_eq!(directory.users().count(), 2);
    let user = user(&directory, 7).unwrap();
    assert_eq!(
        (user.appearance.line.as_str(), user.appearance.device.as_str()),
        ("tel:+49302312510007;ext=10007", "10007")
    );
    assert!(user.appearance.licensed && user.id.len() == 36, "{user:?}");
    let person = &user.person;
    assert_eq!(
        [&person.name, &person.department, &person.title, &person.mail],
        ["Şahin, Françoise", "IT", "Dr.", "user7@contoso.test"]
    );
}

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn an_attribute_names_the_phone_and_a_group_in_a_group_gives_the_license() {
    let lab = shared();
    let mut directory = lab.directory("device = \"ipPhone\"\nlicensed_group = \"Phones\"\nfilter = \"company=*\"");
    // No person has a company, but there are Lync users: an empty list is right.
    assert_eq!((directory.read().await, directory.users().count()), (Ok(true), 0));
    let settings = "device = \"ipPhone\"\nlicensed_group = \"Phones\"\nfilter = \"displayName=*\"";
    let mut directory = lab.directory(settings);
    directory.read().await.unwrap();
    let [odd, even] = [7, 8].map(|number| user(&directory, number).unwrap().appearance.clone());
    assert_eq!((odd.device.as_str(), odd.licensed), ("SEP000000000007", true));
    assert_eq!((even.device.as_str(), even.licensed), ("SEP000000000008", false));
}
