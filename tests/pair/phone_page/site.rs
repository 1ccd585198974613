//! A real pair with the phone page, and four people's phones.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use lyncpin_lab::pbx::Request;
use lyncpin_lab::process::free_address;
use serde_json::{Value, json};
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};

use crate::admin::rig::PASSWORD;
use crate::alone::serving_alone;
use crate::support::http::send_request;
use crate::support::pair::{Beside, Pair};
use crate::support::wait::{WAIT, accept_if};

/// The first user has a second phone, which no other user needs here.
pub const SECOND_PHONE: &str = "10004";

pub fn line(extension: &str) -> String {
    format!("tel:+1425555{extension};ext={extension}")
}

/// Leads each connection to the first node that accepts it, as browsers do with a name that has both addresses.
async fn one_name(nodes: Vec<SocketAddr>) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::task::spawn_local(async move {
        while let Ok((mut near, _)) = listener.accept().await {
            let nodes = nodes.clone();
            tokio::task::spawn_local(async move {
                for node in nodes {
                    if let Ok(mut far) = TcpStream::connect(node).await {
                        // Err: one side was lost.
                        let _ = copy_bidirectional(&mut near, &mut far).await;
                        return;
                    }
                }
            });
        }
    });
    address
}

pub struct Site {
    pub pair: Pair,
    /// The phone page, at whichever node.
    pub page: SocketAddr,
    /// The phone page at each node.
    pub pages: BTreeMap<u32, SocketAddr>,
}

impl Site {
    /// Four phones. Grace has two of them.
    pub async fn open() -> Self {
        Self::start(false, "").await
    }

    /// The same, and the page has the address of each node.
    pub async fn open_with_nodes() -> Self {
        Self::start(true, "").await
    }

    /// The same, and the last node serves alone.
    pub async fn open_serving_alone() -> Self {
        Self::start_beside(false, "", serving_alone()).await
    }

    /// `more`: further keys of `[phone_page]`, then further sections.
    pub async fn start(has_nodes: bool, more: &str) -> Self {
        Self::start_beside(has_nodes, more, Beside::default()).await
    }

    async fn start_beside(has_nodes: bool, more: &str, beside: Beside) -> Self {
        let pages: BTreeMap<u32, SocketAddr> = (1..=2).map(|id| (id, free_address().unwrap())).collect();
        let nodes: Vec<String> = pages.values().map(|address| format!("http://{address}")).collect();
        let nodes = if has_nodes { format!("nodes = {nodes:?}\n") } else { String::new() };
        let section = |address: &SocketAddr| {
            format!("[phone_page]\nlisten = [\"tcp://{address}\"]\n{nodes}{more}\n[active_directory]\npoll_s = 1\n")
        };
        let links = pages.iter().map(|(id, address)| (*id, section(address))).collect();
        let pair = Pair::start_beside("wan", 4, false, None, Beside { links, ..beside }).await;
        let page = one_name(pages.values().copied().collect()).await;
        let site = Self { pair, page, pages };
        for (user, device, name) in [
            ("10001", "10001", "Grace Hopper"),
            ("10001", SECOND_PHONE, "Grace Hopper"),
            ("10002", "10002", "Zoë Weiß"),
            ("10003", "10003", "Linus <b>Bold</b>"),
        ] {
            let entry = json!({
                "user": format!("sip:user{user}@contoso.com"), "line": line(device), "device": device,
                "name": name, "department": "Sales",
            });
            assert_eq!(site.administer("/api/v1/users", entry).await.0, 200, "{name}");
        }
        for (account, user) in [("grace", "10001"), ("zoe", "10002")] {
            let user = format!("sip:user{user}@contoso.com");
            let account = json!({ "name": account, "role": "user", "password": PASSWORD, "user": user });
            assert_eq!(site.administer("/api/v1/accounts", account).await.0, 200);
        }
        site
    }

    pub async fn administer(&self, path: &str, body: Value) -> (u16, Value) {
        send_request(self.pair.admin_address(1), "", "POST", path, body).await
    }

    pub async fn token(&self, name: &str) -> String {
        let credentials = json!({ "name": name, "password": PASSWORD });
        let (status, reply) = send_request(self.page, "", "POST", "/api/v1/phone/sign-in", credentials).await;
        assert_eq!(status, 200, "{reply}");
        reply["token"].as_str().unwrap().to_owned()
    }

    /// Waits until the phone's state is as wanted.
    pub async fn until(&self, token: &str, description: &str, is_so: impl Fn(&Value) -> bool) -> Value {
        let read = async || send_request(self.page, token, "GET", "/api/v1/phone", Value::Null).await;
        let probe = async || accept_if(read().await, |(status, phone)| *status == 200 && is_so(phone));
        WAIT.every_ms(50).until_async(description, probe).await.1
    }

    /// Waits until the session of this user is as wanted.
    pub async fn until_session(&self, user: &str, is_so: impl Fn(&Value) -> bool) {
        let path = format!("/api/v1/sessions?like={user}");
        let read = async || send_request(self.pair.admin_address(1), "", "GET", &path, Value::Null).await.1;
        let probe = async || accept_if(read().await, |found| is_so(&found["sessions"][0]));
        WAIT.every_ms(50).until_async(format!("the session of {user} is as wanted"), probe).await;
    }

    pub async fn pbx_request(&self, request: Request) {
        let reply = self.pair.pbx_request(request).await;
        assert!(reply.is_ok(), "{reply:?}");
    }
}
