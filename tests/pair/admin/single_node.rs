//! A single node as a process, with both HTTP ports and without a phone system.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::ops::{Deref, DerefMut};

use lyncpin_lab::process::free_address;
use serde_json::json;
use socket2::{Domain, Socket, Type};

use super::rig::PASSWORD;
use crate::support::http::{Request, send_request};
use crate::support::node::Node;
use crate::support::pair::{PATIENCE, until};

pub struct SingleNode {
    node: Node,
    pub page: SocketAddr,
}

impl Deref for SingleNode {
    type Target = Node;

    fn deref(&self) -> &Node {
        &self.node
    }
}

impl DerefMut for SingleNode {
    fn deref_mut(&mut self) -> &mut Node {
        &mut self.node
    }
}

/// Opens a connection from 127.0.0.`from`, and sends this text.
pub fn send_from(from: u8, to: SocketAddr, text: &str) -> TcpStream {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    socket.bind(&SocketAddr::from((Ipv4Addr::new(127, 0, 0, from), 0)).into()).unwrap();
    // Err: the node has reset the connection. The caller reads no answer then.
    let _ = socket.connect(&to.into());
    let mut stream = TcpStream::from(socket);
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    let _ = stream.write_all(text.as_bytes());
    stream
}

/// The head of the response, in lower case. Empty: there is none.
pub fn head_of(stream: &mut TcpStream) -> String {
    let (mut head, mut byte) = (String::new(), [0]);
    while !head.ends_with("\r\n\r\n") && stream.read_exact(&mut byte).is_ok() {
        head.push(char::from(byte[0].to_ascii_lowercase()));
    }
    head
}

/// Sends a GET from 127.0.0.`from`. Returns the status, 0 if there is no response, and the open connection.
pub fn get_from(from: u8, to: SocketAddr, token: &str, path: &str) -> (u16, TcpStream) {
    let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n\r\n");
    let mut stream = send_from(from, to, &request);
    (head_of(&mut stream).split(' ').nth(1).map_or(0, |status| status.parse().unwrap()), stream)
}

impl SingleNode {
    /// `ports`: more keys of `[admin]` and `[phone_page]`. `more`: more sections.
    pub async fn start(ports: &str, more: &str) -> Self {
        let [page, nowhere] = [(); 2].map(|()| free_address().unwrap());
        let text = format!(
            "trusted_peers = [\"127.0.0.0/8\"]\n{ports}\n[phone_page]\nlisten = [\"tcp://{page}\"]\n{ports}\n\
             [[cti]]\nname = \"cm1\"\naddress = \"csta://{nowhere}\"\n\
             [[user]]\nsip = \"sip:alice@contoso.com\"\nline = \"tel:+14255550101\"\ndevice = \"5101\"\n{more}"
        );
        let mut node = Self { node: Node::new(&text), page };
        node.start_again().await;
        node
    }

    /// Starts the process, and waits until both HTTP ports serve.
    pub async fn start_again(&mut self) {
        self.spawn();
        let has_accounts = || Request::get(self.admin, "/api/v1/accounts").send().is_ok_and(|list| list.status == 200);
        until("the node has started", || has_accounts() && TcpStream::connect(self.page).is_ok()).await;
    }

    /// The account controls the phone of `sip:NAME@contoso.com`.
    pub async fn add_account(&self, name: &str, role: &str) {
        let user = format!("sip:{name}@contoso.com");
        self.execute(
            "POST",
            "/api/v1/accounts",
            json!({ "name": name, "role": role, "password": PASSWORD, "user": user }),
        )
        .await;
    }

    pub async fn enter_user(&self, name: &str, device: &str) {
        let user = json!({ "user": format!("sip:{name}@contoso.com"), "line": format!("tel:+1425555{device}"), "device": device });
        self.execute("POST", "/api/v1/users", user).await;
    }
}

/// Signs in at this route.
pub async fn token_of(at: SocketAddr, path: &str, name: &str) -> String {
    let (status, reply) = send_request(at, "", "POST", path, json!({ "name": name, "password": PASSWORD })).await;
    assert_eq!(status, 200, "{name}: {reply}");
    reply["token"].as_str().unwrap().to_owned()
}
