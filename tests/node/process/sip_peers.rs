//! Peers of the trunk that write SIP in their own way: names in ISO 8859-1, `maddr`, routers, and broken responses.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::time::Duration;

use lyncpin_lab::process::free_address;
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::stream::{Frame, Framer};
use socket2::{Domain, Socket, Type};

use crate::support::node::Node;

const WITHIN: Duration = Duration::from_secs(30);

/// One connection with the node.
struct Wire(TcpStream, Framer);

impl Wire {
    fn new(stream: TcpStream) -> Self {
        stream.set_nonblocking(false).unwrap();
        stream.set_read_timeout(Some(WITHIN)).unwrap();
        Self(stream, Framer::default())
    }

    fn connect(from: [u8; 4], to: SocketAddr) -> Self {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        socket.bind(&SocketAddr::from((from, 0)).into()).unwrap();
        socket.connect(&to.into()).unwrap();
        Self::new(socket.into())
    }

    fn accept(listener: &TcpListener) -> Self {
        socket2::SockRef::from(listener).set_read_timeout(Some(WITHIN)).unwrap();
        Self::new(listener.accept().expect("the node connects to this address").0)
    }

    /// Sends text in ISO 8859-1.
    fn send(&mut self, text: &str) {
        self.0.write_all(&text.chars().map(|c| u8::try_from(c).unwrap()).collect::<Vec<u8>>()).unwrap();
    }

    /// `more`: header lines.
    fn answer(&mut self, request: &Message, status: u16, more: &str) {
        let mut response = Message::reply_to(request, status, "Any");
        response.headers.tag_to("callee");
        let text = String::from_utf8(response.to_bytes().to_vec()).unwrap();
        self.send(&text.replace("Content-Length", &format!("{more}Content-Length")));
    }

    /// The next request with this method, or response with this status. Answers the node's probes.
    fn expect(&mut self, wanted: &str) -> Message {
        loop {
            let Some(frame) = self.1.next_frame().unwrap() else {
                let mut bytes = [0; 4096];
                let read = self.0.read(&mut bytes).unwrap_or_default();
                assert!(read > 0, "no {wanted}");
                self.1.push(&bytes[..read]);
                continue;
            };
            let Frame::Message(message) = frame else { continue };
            if message.method() == Some(wanted) || message.status().is_some_and(|status| status.to_string() == wanted) {
                return *message;
            }
            assert!(message.status().is_none_or(|status| status < 200), "{message:?} instead of {wanted}");
        }
    }
}

/// A call from Lync that rings at a phone system. That has two servers, and the second one is not configured by name.
struct Call {
    node: Node,
    lync: Wire,
    pbx: Wire,
    invite: Message,
    first_server: TcpListener,
    second_server: TcpListener,
}

impl Call {
    fn ringing() -> Self {
        let [lync_server, first_server, second_server] =
            ["127.0.0.2:0", "127.0.0.3:0", "127.0.0.4:0"].map(|address| TcpListener::bind(address).unwrap());
        let (trunk, at_lync, at_pbx) =
            (free_address().unwrap(), lync_server.local_addr().unwrap(), first_server.local_addr().unwrap());
        let node = Node::without_phones(&format!(
            "[trunk]\nlisten = [\"tcp://{trunk}\"]\noptions_s = 0\ntrying_timeout_ms = 30000\nanswer_timeout_ms = 60000\n\
             [[trunk.peers]]\nname = \"lync\"\nside = \"lync\"\naddress = \"tcp://{at_lync}\"\nnetworks = [\"127.0.0.2\"]\n\
             [[trunk.peers]]\nname = \"cm1\"\naddress = \"tcp://{at_pbx}\"\nnetworks = [\"127.0.0.3\", \"127.0.0.4\"]\n"
        ))
        .start();
        node.until("the trunk listens", || TcpStream::connect(trunk).is_ok());
        let mut lync = Wire::connect([127, 0, 0, 2], trunk);
        lync.send(&request("INVITE", "<sip:5202@gateway>"));
        let mut pbx = Wire::accept(&first_server);
        let invite = pbx.expect("INVITE");
        pbx.answer(&invite, 180, &format!("Contact: <sip:{at_pbx}>\r\n"));
        lync.expect("180");
        Self { node, lync, pbx, invite, first_server, second_server }
    }

    /// The phone answers, and Lync confirms.
    fn answer(&mut self, more: &str) {
        self.pbx.answer(&self.invite, 200, more);
        let answer = self.lync.expect("200");
        self.lync.send(&request("ACK", answer.headers.get("To").unwrap()));
    }
}

fn request(method: &str, to: &str) -> String {
    format!(
        "{method} sip:5202@gateway SIP/2.0\r\nVia: SIP/2.0/TCP 127.0.0.2;branch=z9hG4bK{method}\r\nMax-Forwards: 70\r\n\
         From: <sip:5101@lync>;tag=caller\r\nTo: {to}\r\nCall-ID: call\r\nCSeq: 1 {method}\r\n\
         Contact: <sip:127.0.0.2>\r\nContent-Length: 0\r\n\r\n"
    )
}

#[test]
fn an_answer_with_a_name_in_iso_8859_1_connects_the_call() {
    let mut call = Call::ringing();
    call.answer("P-Asserted-Identity: \"Müller\" <sip:5202@pbx>\r\n");
    call.pbx.expect("ACK");
}

#[test]
fn a_malformed_response_is_logged() {
    let mut call = Call::ringing();
    call.pbx.answer(&call.invite, 200, "CSeq: twice\r\n");
    let is_logged = |line: &String| line.contains("malformed SIP message") && line.contains("127.0.0.3");
    call.node.until("it is logged", || call.node.lines().iter().any(is_logged));
}

#[test]
fn maddr_names_the_server_of_a_pool() {
    // RFC 3261 §19.1.1, RFC 3263 §4.
    let mut call = Call::ringing();
    let port = call.second_server.local_addr().unwrap().port();
    call.answer(&format!("Contact: <sip:127.0.0.3:{port};maddr=127.0.0.4>\r\n"));
    Wire::accept(&call.second_server).expect("ACK");
}

#[test]
fn a_strict_router_of_the_answer_gets_the_ack() {
    // RFC 3261 §12.2.1.1, §13.2.2.4.
    let mut call = Call::ringing();
    let [phone, router] = [&call.first_server, &call.second_server].map(|server| server.local_addr().unwrap());
    call.answer(&format!("Record-Route: <sip:{router}>\r\n"));
    let ack = Wire::accept(&call.second_server).expect("ACK");
    assert_eq!(ack.request_uri(), Some(format!("sip:{router}").as_str()));
    assert_eq!(ack.headers.get("Route"), Some(format!("<sip:{phone}>").as_str()));
}
