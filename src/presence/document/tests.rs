use bytes::Bytes;
use lyncpin_core::people::lync_presence::{LyncPresence, class_of};
use lyncpin_protocol::sip::Message;

use lyncpin_protocol::sip::multipart::Part;

use super::*;

fn presence(availability: u32, text: &str, token: &str) -> LyncPresence {
    LyncPresence { availability, text: text.to_owned(), token: token.to_owned() }
}

/// Roaming data as a pool sends it: other categories, prefixes, and the person's own data around the states.
const ROAMING: &str = r#"<roamingData xmlns="http://schemas.microsoft.com/2006/09/sip/roaming-self">
  <categories xmlns="http://schemas.microsoft.com/2006/09/sip/categories" uri="sip:alice@lab.example">
    <category name="state" instance="536870912" container="2" version="7" expireType="static" publishTime="2026-11-20T10:00:00.123">
      <state xmlns="http://schemas.microsoft.com/2006/09/sip/state" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
        xsi:type="userState" manual="true"><availability>6500</availability>
        <activity minAvailability="9000"><custom LCID="1033">Hidden</custom></activity>
        <activity minAvailability="6000" maxAvailability="8999"><custom LCID="1031">Am Telefon</custom>
          <custom LCID="1033">On &amp; off</custom></activity></state></category>
    <category name="state" instance="1" container="2" version="3"><s:state xmlns:s="http://schemas.microsoft.com/2006/09/sip/state"
      xmlns:x="http://www.w3.org/2001/XMLSchema-instance" x:type="aggregateState"><s:availability>6900</s:availability>
      <s:activity token="urgent-interruptions-only"><s:custom LCID="1033">not shown</s:custom></s:activity></s:state></category>
    <category name="note"/>
  </categories>
  <containers xmlns="http://schemas.microsoft.com/2006/09/sip/containers"><container id="200" version="3"/></containers>
</roamingData>"#;

#[test]
fn the_persons_own_data_is_read_as_a_pool_sends_it() {
    let data = RoamingData::read(ROAMING.as_bytes()).expect("valid");
    let [chosen, shown, note] = &data.categories.all[..] else { panic!("{data:?}") };
    assert_eq!(data.categories.uri, "sip:alice@lab.example");
    assert_eq!((chosen.instance, chosen.container, chosen.version), (Some(USER_STATE), Some(2), 7));
    let user = State { kind: StateKind::User, presence: presence(6_500, "On & off", "") };
    assert_eq!((chosen.state.as_ref(), chosen.expire_type), (Some(&user), Some(ExpireType::Static)));
    let aggregate = State { kind: StateKind::Aggregate, presence: presence(6_900, "", "urgent-interruptions-only") };
    assert_eq!(shown.state, Some(aggregate));
    assert_eq!(note, &Category { name: "note".to_owned(), ..Category::default() });
    let read = RoamingData::read(&data.write()).expect("what is written can be read");
    assert_eq!(read, data);
}

#[test]
fn a_publication_is_written_as_clients_write_it_and_read_again() {
    let publication = |state: Option<State>| Publication {
        category: "state".to_owned(),
        instance: USER_STATE,
        container: 3,
        version: 7,
        expire_type: ExpireType::Static,
        expires_s: if state.is_none() { Some(0) } else { None },
        state,
    };
    let state = State { kind: StateKind::User, presence: presence(6_500, "a<b>&\"c\"", "") };
    let publish =
        Publish { uri: "sip:alice@lab.example".to_owned(), all: vec![publication(Some(state)), publication(None)] };
    let expected = concat!(
        r#"<publish xmlns="http://schemas.microsoft.com/2006/09/sip/rich-presence">"#,
        r#"<publications uri="sip:alice@lab.example">"#,
        r#"<publication categoryName="state" instance="536870912" container="3" version="7" expireType="static">"#,
        r#"<state xmlns="http://schemas.microsoft.com/2006/09/sip/state" "#,
        r#"xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="userState" manual="true">"#,
        r#"<availability>6500</availability>"#,
        r#"<activity minAvailability="6000" maxAvailability="8999">"#,
        r#"<custom LCID="1033">a&lt;b&gt;&amp;&quot;c&quot;</custom></activity>"#,
        r#"<endpointLocation/></state></publication>"#,
        r#"<publication categoryName="state" instance="536870912" container="3" version="7" expireType="static" "#,
        r#"expires="0"/></publications></publish>"#,
    );
    assert_eq!(String::from_utf8(publish.write()).as_deref(), Ok(expected));
    assert_eq!(Publish::read(expected.as_bytes()), Ok(publish));
}

#[test]
fn a_publication_without_its_key_is_refused() {
    let read = |attributes: &str| {
        let body = format!("<publish><publications uri='sip:a@b'><publication {attributes}/></publications></publish>");
        Publish::read(body.as_bytes())
    };
    let whole = "categoryName='state' instance='1' container='2' version='0' expireType='user'";
    assert!(read(whole).is_ok());
    for attribute in ["categoryName", "instance", "container", "version", "expireType"] {
        let fault = DocumentError::Attribute { element: "publication", attribute };
        assert_eq!(read(&whole.replace(attribute, "other")), Err(fault));
    }
    assert_eq!(
        Publish::read(b"<roamingData/>"),
        Err(DocumentError::Root { found: "roamingData".to_owned(), expected: "publish" })
    );
}

#[test]
fn a_fault_names_the_present_versions() {
    let body = "<Fault><Faultcode>Client.BadCall.WrongDelta</Faultcode><details>\
                <operation index=\"1\" version=\"6\" curVersion=\"7\"/><operation index=\"x\"/></details></Fault>";
    let fault = Fault::read(body.as_bytes()).expect("valid");
    let versions = vec![WrongVersion { index: 1, sent: 6, current: 7 }];
    assert_eq!(fault, Fault { code: WRONG_VERSION.to_owned(), versions });
    assert_eq!(Fault::read(&fault.write()), Ok(fault));
}

#[test]
fn the_list_of_a_subscription_is_read_again() {
    let subscribes = |subscribes, people: &[&str]| BatchAction {
        subscribes,
        people: people.iter().map(|sip| (*sip).to_owned()).collect(),
    };
    let actions =
        vec![subscribes(true, &["sip:bob@lab.example", "sip:eve@lab.example"]), subscribes(false, &["sip:a@b"])];
    let batch = Batch { watcher: "sip:lyncpin@lab.example".to_owned(), actions };
    let written = batch.write();
    assert!(!String::from_utf8_lossy(&written).contains("context"), "no client shows that a person was added");
    assert_eq!(Batch::read(&written), Ok(batch));
}

/// A notification with these documents.
fn related_message(documents: &[(&str, String, Vec<u8>)]) -> Message {
    let mut message = Message::request("BENOTIFY", "sip:a");
    message.body = related(&mut message.headers, documents).into();
    message
}

#[test]
fn a_notification_holds_one_person_or_many() {
    let person = |n: usize| Categories { uri: format!("sip:user{n}@lab.example"), all: vec![Category::default()] };
    let mut single = Message::request("NOTIFY", "sip:a");
    single.headers.push("Content-Type", format!("{CATEGORIES_TYPE}; charset=utf-8"));
    single.body = person(1).write().into();
    assert_eq!(Notification::read(&single).map(|notification| notification.people), Ok(vec![person(1)]));
    for count in [0, 1, 2, 200] {
        let fates = [
            SubscriptionResult::Active,
            SubscriptionResult::Resubscribe { pool: None },
            SubscriptionResult::Terminated { reason: "rejected".to_owned() },
        ];
        let other = SubscriptionResult::Resubscribe { pool: Some("pool02.lab.example".to_owned()) };
        let people =
            fates.into_iter().chain([other]).zip(0..).map(|(fate, n)| (format!("sip:user{n}@lab.example"), fate));
        let list = ResourceList { watcher: "sip:lyncpin@lab.example".to_owned(), people: people.collect() };
        let root = (RLMI_TYPE, "resourceList".to_owned(), list.write());
        let parts = (0..count).map(|n| (CATEGORIES_TYPE, format!("user{n}@lab.example"), person(n).write()));
        let message = related_message(&std::iter::once(root).chain(parts).collect::<Vec<_>>());
        let expected = Notification { people: (0..count).map(person).collect(), subscriptions: list };
        assert_eq!(Notification::read(&message), Ok(expected), "{count} people");
    }
}

#[test]
fn a_broken_part_costs_only_its_own_person() {
    let bob = Categories { uri: "sip:bob@lab.example".to_owned(), all: Vec::new() };
    let broken = (CATEGORIES_TYPE, "a".to_owned(), b"<categories".to_vec());
    let message = related_message(&[broken, (CATEGORIES_TYPE, "b".to_owned(), bob.write())]);
    assert_eq!(Notification::read(&message).map(|notification| notification.people), Ok(vec![bob]));
}

#[test]
fn parts_are_separated_as_in_rfc_2046() {
    let body = Bytes::from_static(
        b"a preamble\r\n--b 1  \r\ncontent-type: text/a;x=1\r\nContent-ID: one\r\n\r\nfirst\r\n--not\r\n--b 1\r\n\r\nno headers\r\n--b 1--\r\nrest",
    );
    let first = Part { content_type: "text/a;x=1", id: "one", body: b"first\r\n--not" };
    let second = Part { content_type: "", id: "", body: b"no headers" };
    assert_eq!(parts("multipart/related; Boundary=\"b 1\"", &body), Ok(vec![first, second]));
    for (content_type, body) in [
        ("multipart/related", "--b\r\n\r\n\r\n--b--"),
        ("multipart/related;boundary=", "--\r\n"),
        ("multipart/related;boundary=b", "--c--"),
        ("multipart/related;boundary=b", "--b\r\nno end of the headers\r\n--b--"),
        ("multipart/related;boundary=b", "--b\r\n\r\nno end of the body"),
    ] {
        assert_eq!(parts(content_type, body.as_bytes()), Err(DocumentError::Parts), "{content_type} {body}");
    }
}

#[test]
fn availabilities_of_the_same_meaning_are_one_class() {
    for (class, members) in [
        (0, [0, 2_999]),
        (3_000, [3_000, 5_999]),
        (6_000, [6_000, 8_999]),
        (9_000, [9_500, 11_999]),
        (12_000, [12_500, 14_999]),
        (15_000, [15_500, 17_999]),
        (18_000, [18_000, 18_500]),
    ] {
        assert_eq!(members.map(class_of), [class, class], "{class}");
    }
}
