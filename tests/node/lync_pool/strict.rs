//! The simulated pool refuses what a real one refuses. Otherwise, tests against it would prove little.

use bytes::Bytes;
use lyncpin_lab::pool::PoolLab;
use lyncpin_presence::document::{
    BATCH_TYPE, Batch, BatchAction, ExpireType, PUBLISH_TYPE, Publication, Publish, ROAMING_SELF, ROAMING_SELF_TYPE,
    roaming_list,
};
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::stream::{Frame, Framer};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::client::{ALICE, pool};

/// A client that sends any given request.
struct Raw {
    stream: TcpStream,
    framer: Framer,
    sent: u32,
}

impl Raw {
    async fn connect(pool: &PoolLab) -> Self {
        let stream = TcpStream::connect(pool.addresses()[0]).await.expect("it listens");
        Self { stream, framer: Framer::default(), sent: 0 }
    }

    fn request(&mut self, method: &str) -> Message {
        self.sent += 1;
        let mut request = Message::request(method, ALICE);
        for (name, value) in [
            ("Via", format!("SIP/2.0/TCP here;branch=z9hG4bK{}", self.sent)),
            ("From", format!("<{ALICE}>;tag=1;epid=01010101")),
            ("To", format!("<{ALICE}>")),
            ("Call-ID", self.sent.to_string()),
            ("CSeq", format!("1 {method}")),
            ("Contact", contact("4b1682a8-f968-5701-83fc-7c6741dc6697")),
        ] {
            request.headers.push(name, value);
        }
        request
    }

    async fn send(&mut self, bytes: Bytes) -> u16 {
        self.stream.write_all(&bytes).await.expect("sent");
        loop {
            if let Some(Frame::Message(message)) = self.framer.next_frame().expect("SIP") {
                match message.status() {
                    Some(status) => return status,
                    None => continue,
                }
            }
            let mut received = [0; 4_096];
            let count = self.stream.read(&mut received).await.expect("received");
            assert!(count > 0, "the pool has closed the connection");
            self.framer.push(&received[..count]);
        }
    }

    async fn answer(&mut self, method: &str, headers: &[(&str, &str)], body: Vec<u8>) -> u16 {
        let mut request = self.request(method);
        headers.iter().for_each(|(name, value)| request.headers.set(name, value));
        request.body = body.into();
        self.send(request.to_bytes()).await
    }

    async fn register(&mut self) {
        assert_eq!(self.answer("REGISTER", &[("Event", "registration")], Vec::new()).await, 200);
    }
}

fn contact(instance: &str) -> String {
    format!("<sip:here:5061>;+sip.instance=\"<urn:uuid:{instance}>\"")
}

/// The example of MS-SIPRE §4.2, and a trace of Skype for Business Server 2015.
#[tokio::test]
async fn the_instance_must_follow_from_the_epid() {
    let pool = pool().await;
    let mut raw = Raw::connect(&pool).await;
    for (epid, instance, status) in [
        ("01010101", "4b1682a8-f968-5701-83fc-7c6741dc6697", 200),
        ("451e9252b6", "E0DE506B-A705-59CC-9BFA-D37593141231", 200),
        ("451e9252b6", "4b1682a8-f968-5701-83fc-7c6741dc6697", 400),
        ("01010101", "4b1682a8f968570183fc7c6741dc6697", 400),
    ] {
        let (from, contact) = (format!("<{ALICE}>;tag=1;epid={epid}"), contact(instance));
        let headers = [("Event", "registration"), ("From", &from), ("Contact", &contact)];
        assert_eq!(raw.answer("REGISTER", &headers, Vec::new()).await, status, "{epid} {instance}");
    }
}

#[tokio::test]
async fn only_the_home_server_registers_and_an_endpoint_has_one_subscription() {
    let pool = PoolLab::start(super::site::front_ends(2)).await.expect("the pool starts");
    pool.set_home(ALICE, 1);
    let mut raw = Raw::connect(&pool).await;
    assert_eq!(raw.answer("REGISTER", &[("Event", "registration")], Vec::new()).await, 301);
    pool.set_down(1, true);
    raw.register().await;
    for faults in [0, 1] {
        assert_eq!(raw.answer("SUBSCRIBE", &[("Event", ROAMING_SELF)], Vec::new()).await, 200);
        assert_eq!(pool.faults().len(), faults);
    }
}

fn publish(uri: &str, versions: &[u32]) -> Vec<u8> {
    let all = versions.iter().map(|version| Publication {
        category: "note".to_owned(),
        instance: 0,
        container: 200,
        version: *version,
        expire_type: ExpireType::Static,
        expires_s: None,
        state: None,
    });
    Publish { uri: uri.to_owned(), all: all.collect() }.write()
}

#[tokio::test]
async fn a_publication_needs_registration_type_owner_and_version() {
    let pool = pool().await;
    let mut raw = Raw::connect(&pool).await;
    let good = [("Content-Type", PUBLISH_TYPE)];
    assert_eq!(raw.answer("SERVICE", &good, publish(ALICE, &[0])).await, 488, "not registered");
    assert_eq!(raw.answer("REGISTER", &[], Vec::new()).await, 400, "no event");
    raw.register().await;
    for (headers, body, status) in [
        (&[("Content-Type", "application/xml")][..], publish(ALICE, &[0]), 415),
        (&good, b"<publish>".to_vec(), 400),
        (&good, publish("sip:bob@contoso.com", &[0]), 403),
        (&good, publish(ALICE, &[]), 403),
        (&good, publish(ALICE, &[0, 0]), 400),
        (&good, publish(ALICE, &[1]), 409),
        (&good, publish(ALICE, &[0]), 200),
        (&good, publish(ALICE, &[0]), 409),
        (&good, publish(ALICE, &[1]), 200),
    ] {
        let text = String::from_utf8_lossy(&body).into_owned();
        assert_eq!(raw.answer("SERVICE", headers, body).await, status, "{headers:?} {text}");
    }
    assert_eq!(raw.answer("REGISTER", &[("Event", "registration"), ("Expires", "0")], Vec::new()).await, 200);
    assert_eq!(raw.answer("SERVICE", &good, publish(ALICE, &[2])).await, 488, "signed out");
}

#[tokio::test]
async fn a_subscription_needs_its_event_list_and_dialog() {
    let pool = pool().await;
    let mut raw = Raw::connect(&pool).await;
    raw.register().await;
    let batch = |watcher: &str, subscribes| {
        let actions = vec![BatchAction { subscribes, people: vec!["sip:bob@contoso.com".to_owned()] }];
        Batch { watcher: watcher.to_owned(), actions }.write()
    };
    let own = ("Event", ROAMING_SELF);
    let list = [("Event", "presence"), ("Require", "adhoclist, categoryList"), ("Content-Type", BATCH_TYPE)];
    let stranger = format!("<{ALICE}>;tag=unknown");
    for (headers, body, status) in [
        (&[("Event", "dialog")][..], Vec::new(), 489),
        (&[own, ("Content-Type", "text/plain")], roaming_list(&["categories"]), 415),
        (&[own, ("Content-Type", ROAMING_SELF_TYPE)], roaming_list(&["containers"]), 400),
        (
            &[own, ("Content-Type", ROAMING_SELF_TYPE), ("To", "<sip:bob@contoso.com>")],
            roaming_list(&["categories"]),
            403,
        ),
        (&[own, ("To", &stranger)], Vec::new(), 481),
        (&[own, ("Content-Type", ROAMING_SELF_TYPE)], roaming_list(&["categories"]), 200),
        (&[("Event", "presence")], Vec::new(), 421),
        (&list, batch("sip:bob@contoso.com", true), 403),
        (&list, batch(ALICE, false), 400),
        (&list, batch(ALICE, true), 200),
    ] {
        let text = String::from_utf8_lossy(&body).into_owned();
        assert_eq!(raw.answer("SUBSCRIBE", headers, body).await, status, "{headers:?} {text}");
    }
}

#[tokio::test]
async fn an_answered_benotify_is_noticed() {
    let pool = pool().await;
    let mut raw = Raw::connect(&pool).await;
    let mut request = raw.request("BENOTIFY");
    request.headers.set("CSeq", "7 BENOTIFY");
    raw.stream.write_all(&Message::reply_to(&request, 200, "OK").to_bytes()).await.expect("sent");
    raw.register().await;
    assert_eq!(pool.faults(), ["a BENOTIFY was answered"]);
}
