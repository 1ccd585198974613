//! A node as a process, with both pages and ten phones.

use std::fs;
use std::net::SocketAddr;

use lyncpin_lab::client::{FrontEnd, FrontEndOptions, UserOptions};
use lyncpin_lab::pbx::Occurrence;
use lyncpin_lab::process::free_address;
use lyncpin_protocol::csta::Service;
use serde_json::{Value, json};

use crate::support::http::{Request, Response};
use crate::support::node::Node;
use crate::support::voters::Phones;
use crate::support::wait::{WAIT, Wait};

pub const PASSWORD: &str = "Person-Passw0rd";
pub const OTHER_PASSWORD: &str = "Another-Passw0rd";

pub fn line(device: &str) -> String {
    format!("tel:+1425555{device};ext={device}")
}

/// Sends one request. Returns status and body; status 0: there is no connection.
pub async fn send_request(at: SocketAddr, token: &str, method: &str, path: &str, body: Value) -> (u16, Value) {
    let request = Request::new(at, method, &format!("/api/v1/{path}")).token(token).operator("test").json(&body);
    request.send_async().await.map_or((0, Value::Null), Response::status_and_json)
}

/// Asks slowly enough for the rate limit.
pub const WAIT_FOR_API: Wait = WAIT.every_ms(100);

pub struct Site {
    pub node: Node,
    pub page: SocketAddr,
    pub phones: Phones,
}

impl Site {
    /// `sections`: the rest of its configuration. The phones are 10001 to 10010.
    pub async fn open(sections: &str) -> Self {
        let (phones, page) = (Phones::start(10).await, free_address().unwrap());
        let text = format!(
            "[node]\ndata_dir = \"data\"\n[phone_page]\nlisten = [\"tcp://{page}\"]\n{}\n\
             [[user]]\nsip = \"sip:reception@contoso.test\"\nline = {:?}\ndevice = \"10010\"\n{sections}",
            phones.links(),
            line("10010"),
        );
        let site = Self { node: Node::new(&text).start(), page, phones };
        site.until_it_serves().await;
        site
    }

    async fn until_it_serves(&self) {
        WAIT_FOR_API
            .until_async("the node serves", async || {
                self.get("accounts").await.is_array() && self.phone("").await.0 == 401
            })
            .await;
    }

    pub async fn restart(&mut self) {
        self.node.kill();
        self.node.spawn();
        self.until_it_serves().await;
    }

    /// Writes a backup, loses the disk, and restores the backup.
    pub async fn restore(&mut self) {
        let ctl = |node: &Node, verb: &str| {
            let (is_done, output) = node.ctl(&[verb, node.path("backup").to_str().unwrap()]);
            assert!(is_done, "{output}");
        };
        ctl(&self.node, "backup");
        self.node.kill();
        fs::remove_dir_all(self.node.path("data")).unwrap();
        self.restart().await;
        ctl(&self.node, "restore");
    }

    pub async fn get(&self, path: &str) -> Value {
        send_request(self.node.admin, "", "GET", path, Value::Null).await.1
    }

    pub async fn administer(&self, method: &str, path: &str, body: Value) {
        self.node.execute(method, &format!("/api/v1/{path}"), body).await;
    }

    /// Enters a user, or changes the entry.
    pub async fn enter(&self, name: &str, device: &str, is_licensed: bool) {
        let user = format!("sip:{name}@contoso.test");
        let entry = json!({ "user": user, "line": line(device), "device": device, "is_licensed": is_licensed });
        let listed = self.get(&format!("users?like={user}")).await["users"][0].clone();
        match listed["id"].as_str() {
            Some(id) => self.administer("PUT", &format!("users/{id}?version={}", listed["version"]), entry).await,
            None => self.administer("POST", "users", entry).await,
        }
    }

    /// Adds an account of the gateway for the phone page.
    pub async fn add_account(&self, name: &str, user: &str) {
        let user = format!("sip:{user}@contoso.test");
        let account = json!({ "name": name, "role": "user", "password": PASSWORD, "user": user });
        self.administer("POST", "accounts", account).await;
    }

    /// Waits until the list of users has this phone for this user.
    pub async fn until_listed(&self, name: &str, device: &str) {
        let path = format!("users?like=sip:{name}@");
        WAIT_FOR_API
            .until_async("the user is listed", async || self.get(&path).await["users"][0]["device"] == device)
            .await;
    }

    /// The texts of the node's troubles.
    pub async fn troubles(&self) -> String {
        self.get("node").await["troubles"].to_string()
    }

    /// At the phone page.
    pub async fn sign_in(&self, name: &str, password: &str) -> (u16, Value) {
        send_request(self.page, "", "POST", "phone/sign-in", json!({ "name": name, "password": password })).await
    }

    pub async fn sign_in_as_operator(&self, name: &str, password: &str) -> (u16, Value) {
        send_request(self.node.admin, "", "POST", "sign-in", json!({ "name": name, "password": password })).await
    }

    pub async fn token(&self, name: &str) -> String {
        self.token_with(name, PASSWORD).await
    }

    /// Signs in to the phone page. A new entry of the list of users may take a moment.
    pub async fn token_with(&self, name: &str, password: &str) -> String {
        let signs_in = async || {
            let (_, reply) = self.sign_in(name, password).await;
            reply["token"].as_str().map(str::to_owned).ok_or(reply)
        };
        WAIT.every_ms(300).until_async(format!("{name} signs in"), signs_in).await
    }

    pub async fn operator_token(&self, name: &str) -> String {
        let (status, reply) = self.sign_in_as_operator(name, PASSWORD).await;
        assert_eq!(status, 200, "{name}: {reply}");
        reply["token"].as_str().unwrap().to_owned()
    }

    /// The role of a sign-in to the admin page. Null: it has ended.
    pub async fn role(&self, token: &str) -> Value {
        send_request(self.node.admin, token, "GET", "me", Value::Null).await.1["role"].clone()
    }

    pub async fn phone(&self, token: &str) -> (u16, Value) {
        send_request(self.page, token, "GET", "phone", Value::Null).await
    }

    pub async fn until_signed_out(&self, token: &str) {
        WAIT_FOR_API.until_async("the sign-in to the phone page ends", async || self.phone(token).await.0 == 401).await;
    }

    pub async fn until_ready(&self, token: &str, device: &str) -> Value {
        let is_ready = |phone: Value| phone["status"] == "ready" && phone["device"] == device;
        WAIT_FOR_API
            .until_async(&format!("the page controls {device}"), async || is_ready(self.phone(token).await.1))
            .await;
        self.phone(token).await.1
    }

    /// Dials on the page. Returns the phone from which the phone system has called.
    pub async fn dial(&self, token: &str) -> Option<String> {
        let call = json!({ "do": "call", "number": "+15035550100" });
        if send_request(self.page, token, "POST", "phone/command", call).await.0 != 200 {
            return None;
        }
        self.phones.history(0).await.into_iter().rev().find_map(|entry| match entry.kind {
            Occurrence::Service { service: Service::MakeCall { calling, .. }, .. } => Some(calling),
            _ => None,
        })
    }

    /// The reception calls this phone and hangs up.
    pub async fn miss_a_call(&self, token: &str, device: &str) {
        use lyncpin_lab::pbx::Request::{Dial, Hangup};
        self.until_ready(token, device).await;
        assert!(self.phones.request(Dial { device: "10010".into(), to: device.into() }).await.is_ok());
        WAIT_FOR_API
            .until_async("it rings", async || self.phone(token).await.1["calls"][0]["state"] == "incoming")
            .await;
        assert!(self.phones.request(Hangup { device: "10010".into(), call: None }).await.is_ok());
        WAIT_FOR_API.until_async("the call is missed", async || self.missed(token).await == 1).await;
    }

    pub async fn missed(&self, token: &str) -> usize {
        self.phone(token).await.1["missed"].as_array().unwrap().len()
    }

    /// Waits until a Lync client of this user gets this phone.
    pub async fn until_lync_signs_in(&self, name: &str, device: &str) {
        let front_end = FrontEnd::new(FrontEndOptions::front_end("fe01.contoso.test"));
        front_end.connect(self.node.sip).await.unwrap();
        let options = || UserOptions::new(format!("sip:{name}@contoso.test"), line(device), "sip:rccgw@localhost");
        WAIT_FOR_API
            .until_async("Lync gets the phone", async || front_end.user(options()).sign_in().await.is_ok())
            .await;
    }
}
