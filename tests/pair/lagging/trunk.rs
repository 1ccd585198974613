//! Lync replaces a dialog that the node's copy does not show yet (RFC 3891).

use std::cell::RefCell;
use std::future::pending;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use lyncpin_config::check;
use lyncpin_http::feature::session_config::session_config;
use lyncpin_lab::trunk::{Answering, PeerOptions, TrunkPeer};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::links::Links;
use lyncpin_node::clock::Clock;
use lyncpin_node::store::Records;
use lyncpin_node::supervision::child::StopSignal;
use lyncpin_node::transport::{Connector, ListenOptions, Listener};
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::stream::{Frame, Framer, Limits};
use lyncpin_trunk::{Options, Trunk, connect};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::spawn_local;

use super::Lagging;
use crate::support::lines::exchange;
use crate::support::pair::{run, until};

const SDP: &str = "v=0\r\no=- 1 1 IN IP4 127.0.0.1\r\ns=-\r\nc=IN IP4 127.0.0.1\r\nt=0 0\r\nm=audio 4000 RTP/AVP 8\r\n";

/// One node's trunk, between a phone system and a Lync that answers each call.
struct Site {
    store: Arc<Lagging>,
    node: SocketAddr,
    lync: SocketAddr,
    phones: TrunkPeer,
    /// The ACK of each call that Lync has answered. It names the dialog.
    acks: Rc<RefCell<Vec<Message>>>,
}

impl Site {
    async fn start() -> Self {
        let options = ListenOptions { peers_allowed: vec!["127.0.0.0/8".parse().unwrap()], ..ListenOptions::default() };
        let listener = Listener::bind(options, None).await.unwrap();
        let node = listener.address();
        let (listen, gateways) = (([127, 0, 0, 3], 0).into(), vec![node]);
        let phones = TrunkPeer::start(PeerOptions { listen, gateways, is_lync: false, answering: Answering::Rings });
        let lync = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let site = Self {
            store: Lagging::new(),
            node,
            lync: lync.local_addr().unwrap(),
            phones: phones.await.unwrap(),
            acks: Rc::default(),
        };
        let acks = site.acks.clone();
        spawn_local(async move {
            while let Ok((stream, _)) = lync.accept().await {
                spawn_local(answer_all(stream, acks.clone()));
            }
        });
        site.start_trunk(listener).await;
        site
    }

    async fn start_trunk(&self, mut listener: Listener) {
        let config = check(&format!(
            "[trunk]\nlisten = [\"tcp://127.0.0.1:0\"]\n\
             [[trunk.peers]]\nname = \"med01\"\nside = \"lync\"\naddress = \"tcp://{}\"\n\
             [[trunk.peers]]\nname = \"pbx1\"\naddress = \"tcp://{}\"\n\
             [[cti]]\nname = \"cm1\"\naddress = \"csta://127.0.0.1:1\"\n",
            self.lync,
            self.phones.address()
        ));
        let config = config.unwrap();
        let session_config = Arc::new(session_config(&config, Arc::default(), Default::default(), 0));
        let records = Records::join(self.store.clone(), "node1").await.unwrap();
        let links = Links::new([(String::new(), None)]).unwrap();
        let no_front_ends = Arc::new(|_| -> BoxFuture<'static, _> { Box::pin(pending()) });
        let node = Arc::new(Node::new(session_config, Clock::start(), records, links, no_front_ends));
        let options = Options {
            config: config.trunk,
            tcp: self.node.to_string(),
            tls: String::new(),
            connect: Box::new(|peer, hop| Box::pin(connect(Connector::default(), peer, hop))),
            answered_in_lync: Box::new(drop),
        };
        let trunk = Trunk::install(&node, options);
        spawn_local(async move {
            let (_until_dropped, stop) = StopSignal::new();
            spawn_local(trunk.clone().supervise(stop));
            spawn_local(trunk.clone().keep_up());
            while let Some(accepted) = listener.accept().await {
                spawn_local(trunk.clone().accept(accepted));
            }
        });
    }

    /// A phone calls Lync. Returns the ACK.
    async fn talk(&self) -> Message {
        self.phones.call("+14255550199", "+14255550101").await;
        until("Lync has the ACK", || self.acks.borrow_mut().pop()).await
    }

    /// Lync's next request in the dialog of this ACK.
    fn request(&self, method: &str, ack: &Message) -> Message {
        let mut request = Message::request(method, format!("sip:+14255550199@{};user=phone", self.node));
        request.headers.push("Via", format!("SIP/2.0/TCP {};branch=z9hG4bK1", self.lync));
        request.headers.push("Max-Forwards", "70");
        for (name, in_ack) in [("From", "To"), ("To", "From"), ("Call-ID", "Call-ID")] {
            request.headers.push(name, ack.headers.get(in_ack).unwrap());
        }
        request.headers.push("CSeq", format!("1 {method}"));
        request.headers.push("Contact", format!("<sip:{};transport=tcp>", self.lync));
        request
    }
}

/// Answers each request with 200.
async fn answer_all(mut stream: TcpStream, acks: Rc<RefCell<Vec<Message>>>) {
    let mut framer = Framer::new(Limits::default());
    let mut bytes = [0; 4_096];
    while let Ok(count @ 1..) = stream.read(&mut bytes).await {
        framer.push(&bytes[..count]);
        while let Some(Frame::Message(request)) = framer.next_frame().unwrap() {
            if request.method() == Some("ACK") {
                acks.borrow_mut().push(*request);
                continue;
            }
            let mut response = Message::reply_to(&request, 200, "OK");
            response.headers.tag_to("lync");
            response.headers.push("Contact", format!("<sip:{};transport=tcp>", stream.local_addr().unwrap()));
            if request.method() == Some("INVITE") {
                add_sdp(&mut response);
            }
            stream.write_all(&response.to_bytes()).await.unwrap();
        }
    }
}

fn add_sdp(message: &mut Message) {
    message.headers.push("Content-Type", "application/sdp");
    message.body = SDP.into();
}

/// The value of Replaces for the dialog of this ACK.
fn replaces(ack: &Message) -> String {
    let gateway = ack.headers.from().unwrap();
    format!("{};to-tag={};from-tag=lync", ack.headers.call_id().unwrap(), gateway.tag().unwrap())
}

#[test]
fn an_invite_replaces_a_new_dialog() {
    run(async {
        let site = Site::start().await;
        let replaced = site.store.miss(async || site.talk().await).await;
        let mut invite = site.request("INVITE", &replaced);
        invite.headers.set("To", "<sip:+14255550199@contoso.com;user=phone>");
        invite.headers.set("Call-ID", "another");
        invite.headers.push("Replaces", replaces(&replaced));
        add_sdp(&mut invite);
        assert_eq!(exchange(site.node, &invite).await.status(), Some(100));
    });
}

#[test]
fn a_refer_replaces_a_new_dialog() {
    run(async {
        let site = Site::start().await;
        let mut refer = site.request("REFER", &site.talk().await);
        let replaced = replaces(&site.store.miss(async || site.talk().await).await);
        let replaced = utf8_percent_encode(&replaced, NON_ALPHANUMERIC);
        refer.headers.push("Refer-To", format!("<sip:+14255550199@{}?Replaces={replaced}>", site.node));
        assert_eq!(exchange(site.node, &refer).await.status(), Some(202));
    });
}
