//! A single node in the test's process, with its admin API and a simulated phone system.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use argon2::{Algorithm, Argon2, Params, PasswordHasher, Version};
use lyncpin::gateway::api::API;
use lyncpin::gateway::{NodeBackend, Options, block_on};
use lyncpin_config::check;
use lyncpin_http::{AdminServer, Role};
use lyncpin_lab::client::UserOptions;
use lyncpin_lab::pbx::{DeviceRange, PbxLab, PbxOptions};
use lyncpin_node::store::{FencedStore, MemoryStore};
use lyncpin_people::accounts::account_book::Account;
use lyncpin_people::accounts::records::SiteAccounts;
use serde_json::json;
use tempfile::TempDir;
use tokio::sync::oneshot;

use crate::support::gateway::{self, links_are_up};
use crate::support::http::{admin_settings, send_request};
use crate::support::users::{FRONT_ENDS, front_end};
use crate::support::wait::until;

pub const PASSWORD: &str = "correct horse battery";
/// The name of the thread that runs the node's tasks.
pub const NODE_THREAD: &str = "node";

/// Dave shares Alice's phone.
const USERS_FILE: &str = "sip,line,device,name
sip:alice@contoso.com,tel:+14255550101;ext=5101,5101,Alice Ager
sip:carol@contoso.com,tel:+14255550103;ext=10103,10103,Carol Ager
sip:dave@contoso.com,tel:+14255550104;ext=5104,5101,Dave Ager
";

/// Bob is an entered user. Carol has signed in from Lync, after one attempt with a wrong line.
pub struct AdminRig {
    pub accounts: Arc<SiteAccounts>,
    server: AdminServer,
    /// The node stops when this is dropped.
    _stop: oneshot::Sender<()>,
    _folder: TempDir,
}

impl AdminRig {
    pub async fn open() -> Self {
        Self::with_store(Arc::new(MemoryStore::new())).await
    }

    pub async fn with_store(store: Arc<dyn FencedStore>) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let users = folder.path().join("users.csv");
        std::fs::write(&users, USERS_FILE).unwrap();
        let (started, backend) = oneshot::channel();
        let (stop, stopped) = oneshot::channel();
        // On a thread of its own, because the tests block while they wait for a response.
        let node = move || block_on(serve(&users, store, started, stopped));
        std::thread::Builder::new().name(NODE_THREAD.into()).spawn(node).unwrap();
        let backend = backend.await.expect("the node starts");
        let accounts = SiteAccounts::of(&*backend).unwrap();
        let server = AdminServer::start(&API, &admin_settings(folder.path()), backend, None).await.unwrap();
        let rig = Self { accounts, server, _stop: stop, _folder: folder };

        let line = "tel:+14255555102;ext=5102";
        let bob = json!({ "user": "sip:bob@contoso.com", "line": line, "device": "5102", "name": "Bob Ager" });
        assert_eq!(send_request(rig.address(), "", "POST", "/api/v1/users", bob).await.0, 200);
        rig
    }

    /// An account with [`PASSWORD`]. The hash is cheap to compare, so that the tests are fast.
    pub async fn add_account(&self, name: &str, role: Role) {
        let argon2 = Argon2::new(Algorithm::Argon2id, Version::V0x13, Params::new(8, 1, 1, None).unwrap());
        let password = argon2.hash_password(PASSWORD.as_bytes()).unwrap().to_string();
        let account = Account { name: name.to_owned(), role, password, user: None };
        self.accounts.change(|book| book.add(account.clone())).await.unwrap();
    }

    /// An account that controls Alice's phone.
    pub async fn add_phone_account(&self, name: &str, role: Role) {
        self.add_account(name, role).await;
        self.accounts.change(|book| book.change_user(name, Some("sip:alice@contoso.com".into()))).await.unwrap();
    }

    pub fn url(&self) -> String {
        format!("http://{}/", self.address())
    }

    pub fn address(&self) -> SocketAddr {
        self.server.addresses()[0]
    }
}

async fn serve(
    users: &Path,
    store: Arc<dyn FencedStore>,
    started: oneshot::Sender<Arc<NodeBackend>>,
    stopped: oneshot::Receiver<()>,
) {
    let devices = ["5101", "10101"].map(|first| DeviceRange { first: first.into(), count: 8 }).into();
    let pbx = PbxLab::start(PbxOptions { devices, ..PbxOptions::with_links(1) }).await.unwrap();
    // The admin port serves the phone page too, so nothing listens at the page's own address.
    let text = format!(
        "[sip]\nlisten = [\"tcp://127.0.0.1:0\"]\n{FRONT_ENDS}[phone_page]\nlisten = [\"tcp://127.0.0.1:1\"]\n\
         [users]\nfile = {users:?}\nusers_max = 1000\nfile_bytes_max = 65536\n\
         [[cti]]\nname = \"cm1\"\naddress = \"csta://{}\"\n",
        pbx.addresses()[0]
    );
    let node = gateway::start(check(&text).unwrap(), Options { store: Some(store), ..Options::default() }).await;
    until("the link is up", || links_are_up(&node)).await;

    let lync = front_end(node.addresses()[0]).await;
    let carol = |line: &str| lync.user(UserOptions::new("sip:carol@contoso.com", line, "sip:rccgw@localhost"));
    assert!(carol("tel:+14255550199").sign_in().await.is_err());
    let carol = carol("tel:+14255550103;ext=10103");
    carol.sign_in().await.unwrap();

    assert!(started.send(node.backend()).is_ok());
    // Err: the rig was dropped.
    let _ = stopped.await;
}
