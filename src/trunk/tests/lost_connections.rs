//! A phone system whose connection closes before it has confirmed a message of the gateway.

use lyncpin_lab::trunk::{Answering, Phase};
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::stream::{Frame, Framer, Limits};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::time::timeout;

use super::rig::{PATIENCE, Site, test};

/// Each call arrives at the listener, because the other phone system refuses all calls.
async fn site() -> (Site, TcpListener) {
    let listener = TcpListener::bind("127.0.0.4:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let site =
        Site::start(&format!("options_s = 0\n[[trunk.peers]]\nname = \"pbx0\"\naddress = \"tcp://{address}\"")).await;
    site.phones.set_answering(Answering::Refuses(503));
    (site, listener)
}

async fn accept(listener: &TcpListener) -> TcpStream {
    timeout(PATIENCE, listener.accept()).await.expect("the gateway opens a connection").unwrap().0
}

/// `wanted`: a method or a status. Skips other messages.
async fn receive(stream: &mut TcpStream, wanted: &str) -> Box<Message> {
    let mut framer = Framer::new(Limits::default());
    let is_wanted = |message: &Message| match message.status() {
        Some(status) => status.to_string() == wanted,
        None => message.method() == Some(wanted),
    };
    loop {
        match framer.next_frame().unwrap() {
            Some(Frame::Message(message)) if is_wanted(&message) => return message,
            Some(_) => {}
            None => framer.push(&[timeout(PATIENCE, stream.read_u8()).await.expect(wanted).unwrap()]),
        }
    }
}

async fn reply(stream: &mut TcpStream, request: &Message, status: u16) {
    let mut response = Message::reply_to(request, status, "Any");
    response.headers.tag_to("pbx0");
    response.headers.push("Contact", format!("<sip:{};transport=tcp>", stream.local_addr().unwrap()));
    stream.write_all(&response.to_bytes()).await.unwrap();
}

#[test]
fn an_invite_is_sent_again_over_a_new_connection() {
    test(async {
        let (site, listener) = site().await;
        site.lync.call("+14255550101", "+911").await;
        let first = receive(&mut accept(&listener).await, "INVITE").await;
        let mut stream = accept(&listener).await;
        assert_eq!(receive(&mut stream, "INVITE").await, first);
        reply(&mut stream, &first, 180).await;
        site.sees(&site.lync, Phase::Ringing).await;
    });
}

#[test]
fn an_invite_that_is_lost_twice_fails() {
    test(async {
        let (site, listener) = site().await;
        site.lync.call("+14255550101", "+911").await;
        for _ in 0..2 {
            receive(&mut accept(&listener).await, "INVITE").await;
        }
        site.sees(&site.lync, Phase::Ended(503)).await;
    });
}

#[test]
fn cancel_and_bye_are_sent_again_until_they_arrive() {
    for (status, phase, method) in [(180, Phase::Ringing, "CANCEL"), (200, Phase::Talking, "BYE")] {
        test(async {
            let (site, listener) = site().await;
            let ours = site.lync.call("+14255550101", "+14255550199").await;
            let mut stream = accept(&listener).await;
            let invite = receive(&mut stream, "INVITE").await;
            reply(&mut stream, &invite, status).await;
            site.sees(&site.lync, phase).await;
            site.lync.hang_up(ours).await;
            let first = receive(&mut stream, method).await;
            drop(stream);
            for _ in 0..2 {
                assert_eq!(receive(&mut accept(&listener).await, method).await, first);
            }
        });
    }
}

#[test]
fn a_refusal_without_an_ack_is_sent_again_over_a_new_connection() {
    test(async {
        let (site, listener) = site().await;
        site.lync.set_answering(Answering::Refuses(486));
        let own = listener.local_addr().unwrap();
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind((own.ip(), 0).into()).unwrap();
        let mut stream = socket.connect(site.at(0).address).await.unwrap();
        let invite = format!(
            "INVITE sip:+14255550101@gateway;user=phone SIP/2.0\r\n\
             Via: SIP/2.0/TCP {own};branch=z9hG4bK1\r\n\
             Max-Forwards: 70\r\n\
             From: <sip:+14255550199@{own}>;tag=1\r\n\
             To: <sip:+14255550101@gateway>\r\n\
             Call-ID: refused\r\n\
             CSeq: 1 INVITE\r\n\
             Contact: <sip:{own};transport=tcp>\r\n\
             Content-Length: 0\r\n\r\n"
        );
        stream.write_all(invite.as_bytes()).await.unwrap();
        let first = receive(&mut stream, "486").await;
        drop(stream);
        assert_eq!(receive(&mut accept(&listener).await, "486").await, first);
    });
}
