//! A node as a process, between a simulated contact centre and a simulated pool.

use std::fs;
use std::net::SocketAddr;

use lyncpin_lab::client::{RccUser, UserOptions};
use lyncpin_lab::pbx::{DeviceRange, PbxLab, PbxOptions, Reply, Request};
use lyncpin_lab::pool::{PoolLab, PoolOptions};

use super::client::WAIT_FOR_POOL;
use crate::support::node::Node;
use crate::support::pbx::execute;
use crate::support::users::front_end;
use crate::support::wait::Lazy;

pub const PEOPLE: usize = 3;

pub struct Site {
    pub node: Node,
    pub centre: PbxLab,
    pub pool: PoolLab,
}

/// The parts of a site before its node starts.
pub struct Plan {
    pub centre: PbxLab,
    pub pool: PoolLab,
    /// Lines of `[[presence.pools]]`, and further tables.
    pub pool_keys: String,
    pub accounts: String,
}

pub fn person(n: usize) -> String {
    format!("sip:user{n}@contoso.com")
}

fn device(n: usize) -> String {
    (5101 + n).to_string()
}

fn line(n: usize) -> String {
    format!("tel:+1425555010{n};ext={}", device(n))
}

/// The accounts file, with another row for the first person.
pub fn accounts(first: &str) -> String {
    let others: String = (1..PEOPLE).map(|n| format!("{0},{0},secret,\n", device(n))).collect();
    format!("device,user,password,presence\n{first}\n{others}")
}

pub fn front_ends(count: usize) -> PoolOptions {
    PoolOptions { listen: vec![SocketAddr::from(([127, 0, 0, 1], 0)); count], ..PoolOptions::default() }
}

impl Plan {
    /// The pool accepts any instance, so that each test has one reason to fail.
    pub async fn new(pool: PoolOptions) -> Self {
        let plan = Self::strict(pool).await;
        plan.pool.accept_any_instance();
        plan
    }

    pub async fn strict(pool: PoolOptions) -> Self {
        let mut options = PbxOptions::default();
        options.icws = std::mem::take(&mut options.links);
        options.devices = vec![DeviceRange { first: device(0), count: PEOPLE }];
        options.credentials = Some(("lyncpin".into(), "secret".into()));
        let (centre, pool) = (PbxLab::start(options).await.unwrap(), PoolLab::start(pool).await.unwrap());
        let pool_keys = format!("address = \"tcp://{}\"\n", pool.addresses()[0]);
        Self { centre, pool, pool_keys, accounts: accounts("5101,5101,secret,") }
    }

    pub async fn start(self) -> Site {
        let user = |n| format!("[[user]]\nsip = {:?}\nline = {:?}\ndevice = {:?}\n", person(n), line(n), device(n));
        let text = format!(
            "[[cti]]\nname = \"ic\"\naddress = \"icws://lyncpin@{}\"\npassword_file = \"password\"\n\
             accounts_file = \"accounts.csv\"\nrequest_timeout_ms = 20000\n{}\
             [[presence.pools]]\nname = \"pool01\"\ndomain = \"contoso.com\"\n{}",
            self.centre.icws_addresses()[0],
            (0..PEOPLE).map(user).collect::<String>(),
            self.pool_keys
        );
        let node = Node::new(&text).with_file("password", "secret\n").with_file("accounts.csv", self.accounts).start();
        let site = Site { node, centre: self.centre, pool: self.pool };
        site.until("the node listens", || site.node.has_logged("listening for operators")).await;
        site
    }
}

impl Site {
    pub async fn until(&self, description: &str, holds: impl FnMut() -> bool) {
        WAIT_FOR_POOL.every_ms(100).until(Lazy(|| format!("{description}\n{}", self.status())), holds).await;
    }

    pub fn status(&self) -> String {
        self.node.ctl(&["status"]).1
    }

    pub async fn until_status_has(&self, text: &str) {
        self.until(&format!("the status has {text:?}"), || self.status().contains(text)).await;
    }

    pub async fn until_nothing_to_fix(&self) {
        self.until("nothing is to fix", || !self.status().contains("TO FIX")).await;
    }

    /// Waits until Lync shows this text for the person.
    pub async fn until_shown(&self, n: usize, text: &str) {
        self.until(&format!("Lync shows {text:?} for person {n}"), || self.pool.seen(&person(n)).text == text).await;
    }

    pub async fn until_all_are_available(&self) {
        for n in 0..PEOPLE {
            self.until_shown(n, "Available (In Queue)").await;
        }
    }

    pub async fn set_status(&self, n: usize, status: &str) {
        execute(&self.centre, Request::SetStatus { user: device(n), status: status.to_owned() }).await;
    }

    /// The person chooses a status in the contact centre, and Lync shows it.
    pub async fn change(&self, n: usize, status: &str) {
        self.set_status(n, status).await;
        self.until_shown(n, status).await;
    }

    pub async fn status_of(&self, n: usize) -> String {
        match self.centre.control(Request::Statuses { users: vec![device(n)] }).await {
            Reply::Statuses { mut statuses } => statuses.remove(0).status,
            other => panic!("{other:?}"),
        }
    }

    pub fn write_accounts(&self, text: &str) {
        let new = self.node.path("accounts.new");
        fs::write(&new, text).unwrap();
        fs::rename(new, self.node.path("accounts.csv")).unwrap();
    }

    /// The person's Lync client, not signed in.
    pub async fn client(&self, n: usize) -> RccUser {
        self.until("the link is up", || self.node.ctl(&["links"]).1.split_whitespace().any(|word| word == "up")).await;
        front_end(self.node.sip).await.user(UserOptions::new(person(n), line(n), "sip:rccgw@localhost"))
    }
}

/// Runs a test whose simulated peers keep serving while it waits for `lyncpin ctl`.
pub fn run(test: impl Future<Output = ()>) {
    tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap().block_on(test);
}
