//! People whom an answer has marked as having left, in the form in which they are stored.

use serde_json::json;

use super::*;

const WITH_LEAVER: &str =
    "sip,line,device,name,title\nanna@x.test,tel:5101,5101,Anna Berg,1\nbert@x.test,tel:5101,5101,Bert Ulm,2\n";

/// Anna has an account, and her record states that she has left the phone.
async fn with_leaver(source: Source) -> People {
    let people = People::in_memory().await;
    people.publish(source, "sip,line,device,name,title\nanna@x.test,tel:5101,5101,Anna Berg,1\n").await;
    people.add_account("anna", "5101").await;
    let phone = people.list.entries().next().unwrap().user.appearance.phone_hash();
    let mark = |record: &mut crate::registry::machine::AddressRecord| {
        record.person.disputed = serde_json::from_value(json!({ "left_phones": [phone] })).unwrap();
        Ok::<_, !>(())
    };
    assert!(people.registry.edit(&[Address::of("anna@x.test")], mark).await.is_ok());
    people.publish(source, WITH_LEAVER).await;
    people
}

/// Whether Anna has her page, and whether she has Lync.
fn access_of_anna(people: &People) -> (bool, bool) {
    let has_lync = people.list.in_use().user_index.appearance("sip:anna@x.test", None).is_ok();
    (!people.phones_of("anna").is_empty(), has_lync)
}

#[tokio::test]
async fn a_leaver_stays_out_until_her_exception_is_licensed() {
    for source in [Source::File, Source::ActiveDirectory, Source::Manual] {
        let mut people = with_leaver(source).await;
        let call = people.miss_call("5101");
        people.publish(source, WITH_LEAVER).await;
        assert_eq!(access_of_anna(&people), (false, false), "{source:?}");

        let mut entry = people.list.entries().find(|entry| !entry.user.appearance.licensed).unwrap();
        entry.user.appearance.licensed = true;
        people.list.save(entry.user, entry.revision).await.unwrap();
        people.list.rebuild().await;
        people.publish(source, WITH_LEAVER).await;
        assert_eq!(access_of_anna(&people), (true, true), "{source:?}");
        assert!(!people.page_of("anna")(&call), "{source:?}");
    }
}

#[tokio::test]
async fn an_import_lets_a_leaver_in_only_at_another_phone() {
    let people = with_leaver(Source::Manual).await;
    people.import_table(&WITH_LEAVER.replace("anna@", "berg@"), true, &answers("same", "all")).await;
    assert!(people.phones_of("anna").is_empty());
    assert!(people.list.in_use().user_index.appearance("sip:berg@x.test", None).is_err());
    let moved = WITH_LEAVER.replace("anna@x.test,tel:5101,5101", "berg@x.test,tel:5103,5103");
    people.publish(Source::Manual, &moved).await;
    assert_eq!(people.phones_of("anna"), ["5103"]);
}
