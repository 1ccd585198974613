//! A record of the registry that this version cannot decode.

use lyncpin_core::people::access::PersonStatus;
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_node::store::RecordBody;
use lyncpin_node::store::site::Edit;
use serde::{Deserialize, Serialize};

use super::*;
use crate::registry::machine::AddressRecord;
use crate::registry::scope::phone_records;

/// An address record with any content.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct RawRecord(serde_json::Value);

impl RecordBody for RawRecord {
    const KIND: u8 = AddressRecord::KIND;
}

fn domain(anna: &str, bert: &str) -> String {
    format!("sip,line,device,name,title\n{anna}@x.test,tel:5101,5101,Anna,1\n{bert}@x.test,tel:5102,5102,Bert,2\n")
}

async fn make_unreadable(registry: &PersonRegistry, address: &Address) {
    let set_unknown_state = |stored: Option<&RawRecord>| {
        let mut record = stored.unwrap().clone();
        record.0["holder"]["state"] = "of_a_newer_version".into();
        Ok::<_, !>(Edit::Put(record))
    };
    registry.0.edit(&crate::registry::records::key(address), set_unknown_state).await.unwrap();
}

#[tokio::test]
async fn an_unreadable_record_stops_no_other_person() {
    for user in ["anna@x.test", "berg@x.test"] {
        let people = People::in_memory().await;
        let with_sharer = |anna, bert| domain(anna, bert) + "cora@x.test,tel:5101,5101,Cora,3\n";
        people.read_domain(&domain("anna", "bert")).await;
        people.add_account("anna", "5101").await;
        people.add_account("bert", "5102").await;
        people.read_domain(&with_sharer("berg", "bert")).await;
        make_unreadable(&people.registry, &Address::of(user)).await;

        people.read_domain(&with_sharer("roth", "kurz")).await;
        assert_eq!(people.phones_of("bert"), ["5102"], "{user}");
        let cora = people.registry.status(&people.list.in_use().user_index, &Address::of("cora@x.test"));
        assert_eq!(cora, PersonStatus::Active, "{user}");
    }
}

#[tokio::test]
async fn an_unreadable_record_hides_only_the_account_that_it_binds() {
    let registry = People::in_memory().await.registry;
    let address = Address::of("anna@x.test");
    let bind = |record: &mut AddressRecord| {
        record.person.subject = Some("anna's".to_owned());
        Ok::<_, !>(())
    };
    registry.edit(std::slice::from_ref(&address), bind).await.unwrap();
    let hidden =
        || ["anna's", "bert's"].map(|subject| registry.may_hide(&crate::registry::records::key(&address), subject));
    assert_eq!(hidden(), [false, false]);
    make_unreadable(&registry, &address).await;
    assert_eq!(hidden(), [true, false]);
}

#[tokio::test]
async fn an_unreadable_record_closes_its_address_and_deletes_nothing() {
    for (user, phones) in [("anna@x.test", &["5101"][..]), ("berg@x.test", &[])] {
        let mut people = People::in_memory().await;
        let registry = people.registry.clone();
        people.read_domain(&domain("anna", "bert")).await;
        people.add_account("anna", "5101").await;
        people.add_account("bert", "5102").await;
        let call = people.miss_call("5101");
        people.read_domain(&domain("berg", "bert")).await;
        let addresses = [people.user_at("5101"), people.user_at("5102")];
        let anna = registry.person_at(&addresses[0]);
        let add_favourite = |address: &Address, profile: &mut UserProfile| {
            profile.add_favourite("sip:berg@x.test");
            profile.name_people(address, |address| Some(registry.person_at(address)));
        };
        people.change_records(&addresses, add_favourite).await.unwrap();
        let pages = || Vec::from_iter(phone_records(&registry).map(|(_, profile)| profile));
        let pages_before = pages();

        let address = Address::of(user);
        make_unreadable(&registry, &address).await;
        people.read_domain(&domain("berg", "kurz")).await;

        let person = registry.address_record(&address).person;
        assert!(person.is_closed(), "{user}");
        assert!(!person.stays(&address).any(|stay| person.has_made(&call, &stay)), "{user}");
        assert_eq!(people.phones_of("anna"), phones, "{user}");

        assert!(registry.is_unreadable(&address) && !registry.is_forgotten(&anna), "{user}");
        assert_eq!(people.address_of_account("anna").as_ref(), Some(&addresses[0]), "{user}");
        assert_eq!(pages(), pages_before, "{user}");
        assert_eq!(people.address_of_account("bert"), Some(Address::of("kurz@x.test")), "{user}");
    }
}
