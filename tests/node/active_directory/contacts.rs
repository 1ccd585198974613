//! People without remote call control, for the phone book.

use lyncpin_core::people::phone_book::Contact;

use super::administrator::Administrator;
use super::lab::Lab;

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn all_people_with_a_number_are_read_with_the_configured_attributes() {
    let lab = Lab::start();
    let mut administrator = Administrator::of(&lab).await;
    // 10 has no remote call control, 25 is disabled, and 4 is disabled in Lync.
    for (number, attribute, value) in [
        (10, "telephoneNumber", "+49 30 23125-110"),
        (10, "company", "Contoso Taxi"),
        (25, "telephoneNumber", "+49 30 23125-125"),
        (4, "mobile", "0170 5550104"),
        (4, "homePhone", "030 5550104"),
    ] {
        administrator.set(number, attribute, value).await;
    }
    let attributes = tempfile::NamedTempFile::new().unwrap();
    let settings = format!("all_people = true\nattribute_file = {:?}", attributes.path());
    let mut directory = lab.directory(&settings);
    directory.read().await.unwrap();
    let people = |mut people: Vec<(String, Contact)>| {
        people.sort_by(|(_, one), (_, other)| one.person.mail.cmp(&other.person.mail));
        let shown = |(_, contact): (String, Contact)| {
            format!("{} {} {}", contact.person.department, contact.sip, contact.numbers.join(" "))
        };
        people.into_iter().map(shown).collect::<Vec<_>>()
    };
    let read = people(directory.read_contacts().await.expect("it is due"));
    assert_eq!(read, ["Vertrieb sip:user10@contoso.test +49 30 23125-110", "Service  0170 5550104"]);
    assert!(directory.read_contacts().await.is_none(), "nothing has changed");

    std::fs::write(attributes.path(), "Department = company, department\nMobilePhone = homePhone\n").unwrap();
    directory.read().await.unwrap();
    let read = people(directory.read_contacts().await.expect("other attributes are read at once"));
    assert_eq!(read, ["Contoso Taxi sip:user10@contoso.test +49 30 23125-110", "Service  030 5550104"]);
}
