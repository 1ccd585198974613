//! One person, their phone system, a Lync pool, and the node between them.

use lyncpin_lab::accounts::{account, users_csv};
use lyncpin_lab::client::{FrontEnd, RccUser};
use lyncpin_lab::icws::Centre;
use lyncpin_lab::pbx::{DeviceRange, LinkOptions, PbxLab, PbxOptions, Reply, Request};
use lyncpin_lab::pool::{ClientAction, PoolLab, PoolOptions};
use lyncpin_lab::process::free_address;
use lyncpin_presence::machine::LyncPresence;
use tokio::time::sleep;

use super::QUIET;
use crate::support::node::Node;
use crate::support::pbx::execute;
use crate::support::voters::{FIRST, device};
use crate::support::wait::{WAIT, accept_if, until, until_async};

const PERSON: &str = "sip:user10001@contoso.com";

pub enum System<'a> {
    /// With the column `presence` of the person's account. A second account is not in the list of users.
    Centre(&'a str),
    Pbx,
}

pub struct Site {
    pub node: Node,
    phones: PbxLab,
    pool: PoolLab,
}

impl Site {
    /// `rules`: the text of the rules file, if there is one.
    pub async fn start(system: System<'_>, rules: Option<String>) -> Self {
        let mut files = vec![("users.csv", users_csv(FIRST..FIRST + 1))];
        let centre = free_address().unwrap();
        let mut options = PbxOptions::with_links(1);
        options.devices = vec![DeviceRange { first: device(0), count: 2 }];
        if let System::Centre(kind) = system {
            (options.links, options.icws) = (Vec::new(), vec![LinkOptions { name: "ic".into(), address: centre }]);
            options.credentials = Some(("lyncpin".into(), "secret".into()));
            files.push(("password", "secret".into()));
            let accounts = format!("device,user,password,presence\n10001,10001,,{kind}\n10002,10002,,\n");
            files.push(("accounts.csv", accounts));
        }
        let (phones, pool) =
            (PbxLab::start(options).await.unwrap(), PoolLab::start(PoolOptions::default()).await.unwrap());
        let link = match system {
            System::Centre(_) => format!(
                "address = \"icws://lyncpin@{centre}\"\npassword_file = \"password\"\naccounts_file = \"accounts.csv\""
            ),
            System::Pbx => format!("address = \"csta://{}\"", phones.addresses()[0]),
        };
        let rules = rules.map_or("", |rules| {
            files.push(("rules.xml", rules));
            "rules = \"rules.xml\""
        });
        let mut node = Node::new(&format!(
            "[node]\ndata_dir = \"data\"\n[users]\nfile = \"users.csv\"\n\
             [[cti]]\nname = \"phones\"\n{link}\n[presence]\n{rules}\n\
             [[presence.pools]]\nname = \"pool01\"\naddress = \"tcp://{}\"\ndomain = \"contoso.com\"\n",
            pool.addresses()[0]
        ));
        for (name, text) in files {
            node = node.with_file(name, text);
        }
        Self { node: node.start(), phones, pool }
    }

    /// With SIGTERM, as a service manager does.
    pub async fn stop(&mut self) {
        self.node.signal("TERM");
        WAIT.every_ms(20).until("the node stops", || self.node.status()).await;
    }

    pub fn centre(&self) -> &Centre {
        self.phones.centre()
    }

    /// The person signs in to Remote Call Control.
    pub async fn sign_in(&self) -> (FrontEnd, RccUser) {
        until("the link is up", || self.node.has_logged("link up")).await;
        let front_end = self.node.front_end().await;
        let user = front_end.user(account(FIRST));
        user.sign_in().await.expect("the user signs in");
        (front_end, user)
    }

    pub fn phone(&self) -> String {
        device(0)
    }

    pub async fn execute(&self, request: Request) {
        execute(&self.phones, request).await;
    }

    pub async fn set_status(&self, status: &str) {
        self.execute(Request::SetStatus { user: self.phone(), status: status.to_owned() }).await;
    }

    /// The person calls a colleague. They could not be called in every status.
    pub async fn begin_call(&self) {
        self.execute(Request::Dial { device: self.phone(), to: device(1) }).await;
        self.execute(Request::Answer { device: Some(device(1)), call: None }).await;
    }

    /// Begins a call, and waits until the pool has taken it and shows this presence.
    pub async fn call_is_published(&self, presence: &str) {
        until("the person is registered", || self.pool.endpoints(PERSON) == 1).await;
        self.begin_call().await;
        until("the call is published", || self.pool.answers("SERVICE", 200) > 0).await;
        assert_eq!(self.seen(), presence);
    }

    pub async fn end_call(&self) {
        self.execute(Request::Hangup { device: self.phone(), call: None }).await;
    }

    pub fn lync(&self, action: ClientAction) {
        self.pool.act(PERSON, action);
    }

    pub fn choose(&self, availability: u32) {
        self.pool.choose(PERSON, &LyncPresence { availability, ..LyncPresence::default() });
    }

    pub fn blocks_calls(&self) -> bool {
        self.pool.blocks_calls(PERSON)
    }

    /// The presence that colleagues see: `3500 Available`.
    pub fn seen(&self) -> String {
        let LyncPresence { availability, text, token } = self.pool.seen(PERSON);
        format!("{availability} {text}{token}").trim().to_owned()
    }

    /// Empty without a contact centre.
    pub async fn status(&self) -> String {
        match self.phones.control(Request::Statuses { users: vec![self.phone()] }).await {
            Reply::Statuses { mut statuses } if !self.phones.icws_addresses().is_empty() => statuses.remove(0).status,
            _ => String::new(),
        }
    }

    pub async fn has_status(&self, status: &str) {
        until_async(status, async || self.status().await == status).await;
    }

    /// Waits until both sides show this.
    pub async fn shows(&self, status: &str, presence: &str) {
        let shown = async || (self.status().await, self.seen());
        let is_shown = async || accept_if(shown().await, |shown| (&*shown.0, &*shown.1) == (status, presence));
        WAIT.every_ms(20).until_async(format!("{status:?} and {presence:?} are shown"), is_shown).await;
    }

    /// The same, and they still show it after the gateway has had time to react.
    pub async fn stays(&self, status: &str, presence: &str) {
        self.shows(status, presence).await;
        sleep(QUIET).await;
        self.shows(status, presence).await;
        assert_eq!(self.pool.faults(), Vec::<String>::new());
    }
}
