//! The parts of `lyncpin up` that a person uses: the two pages, their accounts, colleagues who answer calls, and a
//! simulated CRM, webhook receiver and Teams. These three run in this process.

use std::fs;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use lyncpin_http::Role;
use lyncpin_lab::accounts::{account, line_of};
use lyncpin_lab::graph::Graph;
use lyncpin_lab::pair::Pair;
use lyncpin_lab::pbx::front_desk::{PARK_NUMBER, QUEUE};
use lyncpin_lab::pbx::{CallSeen, PartySeen, Reply, Request};
use lyncpin_lab::pbx_control::PbxControl;
use lyncpin_lab::process::free_address;
use lyncpin_lab::webhook_receiver::{Received, Receiver, SECRET};
use lyncpin_node::runtime::{spawn_blocking, spawn_task};
use lyncpin_people::accounts::routes::accounts::AccountView;
use lyncpin_protocol::csta::LocalState;
use serde_json::json;
use tokio::time::{sleep, timeout};

use super::crm::{self, CUSTOMERS};
use super::screen::Screen;
use crate::cli::ctl::{Call, Failed, Method, NodeOptions, read};

/// The password of every account. It is no secret: the pair listens on loopback only, and its phones are simulated.
const PASSWORD: &str = "lyncpin-demo";
const ACCOUNTS_PATH: &str = "/api/v1/accounts";
/// After this time, the reason for the delay of the accounts is shown.
const EXPLAIN_AFTER: Duration = Duration::from_secs(60);
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// A person without Lync.
struct Person {
    login: &'static str,
    name: &'static str,
    /// A person without an account for the phone page answers every call from one.
    has_account: bool,
}

/// The first one is the visitor. The last one has do-not-disturb on, so that a call can fail.
const PEOPLE: [Person; 4] = [
    Person { login: "alice", name: "Alice Ager", has_account: true },
    Person { login: "bob", name: "Bob Baker", has_account: true },
    Person { login: "carol", name: "Carol Clark", has_account: false },
    Person { login: "dave", name: "Dave Davis", has_account: false },
];

/// For the names of the Lync users. The two lengths have no common factor, so every combination occurs.
const FIRST_NAMES: [&str; 16] = [
    "Amara", "Daniel", "Elena", "Farid", "Grace", "Hiro", "Ingrid", "Jonas", "Keira", "Luis", "Mei", "Noah", "Olga",
    "Priya", "Sven", "Zoë",
];
const LAST_NAMES: [&str; 15] = [
    "Andersen", "Dubois", "Evans", "Fischer", "García", "Haddad", "Ito", "Kowalski", "Müller", "Novak", "Okafor",
    "Patel", "Rossi", "Silva", "Wang",
];
const DEPARTMENTS: [&str; 7] = ["Sales", "Support", "Finance", "Marketing", "Logistics", "Research", "Legal"];

impl Person {
    fn sip_address(&self) -> String {
        format!("sip:{}@contoso.com", self.login)
    }
}

fn user_row(extension: usize, user: &str, name: &str, department: &str) -> String {
    format!("{user},{},{extension},{name},{department}\n", line_of(extension))
}

/// The pages of a demonstration, and the simulated services around them.
pub struct Demo {
    /// The extensions of the Lync users. Those of [`PEOPLE`] follow.
    lync_users: Range<usize>,
    admin_pages: [SocketAddr; 2],
    phone_pages: [SocketAddr; 2],
    pbx: PbxControl,
    crm: SocketAddr,
    receiver: Arc<Receiver>,
    teams: Graph,
}

impl Demo {
    /// Phones beside those of the Lync users.
    pub const PHONES: usize = PEOPLE.len();

    pub async fn start(
        lync_users: Range<usize>,
        admin_pages: [SocketAddr; 2],
        pbx: PbxControl,
        servers: [&str; 2],
    ) -> io::Result<Self> {
        let phone_pages = [free_address()?, free_address()?];
        let [alice, _, carol] = [0, 1, 2].map(|n| (lync_users.end + n).to_string());
        let crm = crm::start(pbx.clone(), servers, &alice, &carol, phone_pages[0]).await?;
        let receiver = Arc::new(Receiver::start(free_address()?, SECRET).await?);
        let teams = Graph::start(free_address()?).await?;
        for extension in lync_users.clone() {
            teams.add_user(&account(extension).user);
        }
        for person in &PEOPLE {
            teams.add_user(&person.sip_address());
        }
        Ok(Self { lync_users, admin_pages, phone_pages, pbx, crm, receiver, teams })
    }

    /// For each link. A mailbox is a number that the simulated phone system answers like an outside one.
    pub fn front_desk_codes() -> String {
        format!(
            r#"pickup_code = "**"
mailbox_code = "*"
own_mailbox_number = "*97"
park_number = "{PARK_NUMBER}"
"#
        )
    }

    fn people(&self) -> impl Iterator<Item = (usize, &'static Person)> {
        (self.lync_users.end..).zip(&PEOPLE)
    }

    /// The users file. It has names, so that the pages show who is calling.
    pub fn users_csv(&self) -> String {
        let mut csv = "sip,line,device,displayname,department\n".to_owned();
        for (n, extension) in self.lync_users.clone().enumerate() {
            let name = format!("{} {}", FIRST_NAMES[n % FIRST_NAMES.len()], LAST_NAMES[n % LAST_NAMES.len()]);
            csv += &user_row(extension, &account(extension).user, &name, DEPARTMENTS[n % DEPARTMENTS.len()]);
        }
        for (extension, person) in self.people() {
            csv += &user_row(extension, &person.sip_address(), person.name, DEPARTMENTS[0]);
        }
        csv
    }

    /// Writes contacts and secrets. Returns the part of each node's configuration that follows `[users]`.
    pub fn settings(&self, folder: &Path) -> io::Result<[String; 2]> {
        fs::write(folder.join("contacts.csv"), crm::contacts_csv())?;
        let crm = self.crm;
        let [one, two] = self.phone_pages;
        let webhooks = self.receiver.settings(folder)?;
        let teams = self.teams.settings(folder)?;
        Ok(self.phone_pages.map(|local| {
            format!(
                r#"contacts_file = "contacts.csv"
[phone_page]
listen = ["tcp://{local}"]
nodes = ["http://{one}", "http://{two}"]
crm_url = "http://{crm}/customers/{{digits}}"
callers_shown_to = ["alice@contoso.com"]
[calls]
watch = true
watch_contact_centre = true
list = "full"
{webhooks}{teams}"#
            )
        }))
    }

    /// Returns when both nodes accept the accounts. Restarts parts that end meanwhile.
    pub async fn add_accounts(&self, pair: &Pair, out: &mut Screen<'_>) -> io::Result<()> {
        let started_at = Instant::now();
        let nodes = self.admin_pages;
        loop {
            let token_file = pair.token_file();
            match spawn_blocking(move || store_accounts(nodes, &token_file)).await? {
                Ok(()) => return Ok(()),
                Err(Failed::Reason(reason)) if started_at.elapsed() > EXPLAIN_AFTER => {
                    out.show(format!("Adding the accounts; trying again ({reason})"))?;
                }
                Err(Failed::Output(error)) => return Err(error),
                // On a busy machine the quorum may be missing for a moment.
                Err(_) => {}
            }
            pair.restart_the_ended()?;
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Prints the pages with their sign-ins, and how to try a failure. The admin page is that of node 2, which stays up.
    pub fn print_invitation(&self, node1_pid: u32, out: &mut dyn Write) -> io::Result<()> {
        let [_, admin] = self.admin_pages;
        let [phone, _] = self.phone_pages;
        let crm = self.crm;
        let receiver = self.receiver.address();
        let teams = self.teams.address();
        writeln!(
            out,
            "\
Admin page  http://{admin}/  name: admin  password: {PASSWORD}
Phone page  http://{phone}/  name: alice  password: {PASSWORD}
CRM         http://{crm}/  simulated: call a customer, or be called
Webhooks    http://{receiver}/  simulated: the events that a CRM receives
Teams       http://{teams}/  simulated: who is \"In a call\"

Try a failure:
  1. On the phone page, call Carol. Simulated colleagues answer by themselves.
  2. In another terminal, kill node1, which serves that page: kill -9 {node1_pid}
  3. The call stays on the page, and Hold still works. No user is signed out.
     The admin page shows the failover, and node1 is started again.
  4. The phone system has two servers. In the CRM, press \"Stop server 1\" or \"Stop server 2\".
     The call stays, and Hold still works. The admin page shows the lost link.
A call to Dave fails, and the page shows why. Bob can sign in, too, as bob.
Alice is the front desk: in the CRM, let a customer call Carol, and pick that call up.
She can park a call, and log in to the queue {QUEUE}, which Bob can call.
She owes Erin a call-back: click it, or press Done. The pen beside it names a caller.
On the admin page, add or import contacts for everybody under Phone book.
"
        )
    }

    /// Sets the phones of [`PEOPLE`] up. Alice's first calls continue in the background.
    pub async fn begin(&self) -> io::Result<()> {
        let alice = self.lync_users.end;
        let dave = self.lync_users.end + PEOPLE.len() - 1;
        spawn_task(make_first_calls(alice.to_string(), self.pbx.clone(), self.receiver.clone()));
        self.pbx.request(&Request::OpenFrontDesk).await?;
        self.pbx.request(&Request::Dnd { device: dave.to_string(), on: true }).await.map(drop)
    }

    /// Answers each call from a phone page to a simulated colleague.
    pub async fn answer_calls(&self, calls: &[CallSeen]) {
        let with_account = self.people().filter(|(_, person)| person.has_account);
        let page_phones: Vec<String> = with_account.map(|(extension, _)| extension.to_string()).collect();
        for call in calls {
            let has_page = call.parties.iter().any(|party| page_phones.contains(&party.party));
            if has_page && call.parties.iter().any(|party| is_ringing_colleague(party, &page_phones)) {
                // Err: the phone system restarts, and its calls are gone.
                let _ = self.pbx.request(&Request::Answer { device: None, call: Some(call.call.clone()) }).await;
            }
        }
    }
}

fn is_ringing_colleague(party: &PartySeen, page_phones: &[String]) -> bool {
    party.state == LocalState::Alerting
        && !page_phones.contains(&party.party)
        && ![PARK_NUMBER, QUEUE].contains(&party.party.as_str())
}

/// Stores the accounts at the first node, and checks that the second one has them. An account from an earlier run with
/// the same `--dir` is reset, so that the printed password is right.
fn store_accounts(nodes: [SocketAddr; 2], token_file: &Path) -> Result<(), Failed> {
    let client = |address| {
        let (admin, token_file) = (Some(format!("http://{address}")), Some(token_file.to_owned()));
        Call::new(&NodeOptions { admin, token_file, ..Default::default() })
    };
    let listed = |node: &Call| read::<Vec<AccountView>>(node.get(ACCOUNTS_PATH)?);
    let first = client(nodes[0])?;
    let second = client(nodes[1])?;
    let people = PEOPLE.iter().filter(|person| person.has_account);
    let mut accounts = vec![("admin", Role::Administrator, String::new())];
    accounts.extend(people.map(|person| (person.login, Role::User, person.sip_address())));
    let existing = listed(&first)?;
    for (name, role, user) in &accounts {
        let mut body = json!({ "role": role, "password": PASSWORD, "user": user });
        if existing.iter().any(|account| account.name == *name) {
            first.send(Method::Put, &format!("{ACCOUNTS_PATH}/{name}"), body.to_string().as_bytes())?;
        } else {
            body["name"] = json!(name);
            first.send(Method::Post, ACCOUNTS_PATH, body.to_string().as_bytes())?;
        }
    }
    let replicated = listed(&second)?;
    if accounts.iter().all(|(name, ..)| replicated.iter().any(|account| account.name == *name)) {
        Ok(())
    } else {
        Err(Failed::Reason("node2 has not received them".to_owned()))
    }
}

// Alice's first calls in `lyncpin up`. They fill her recent calls while her page is still closed.

const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(50);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const TALK: Duration = Duration::from_secs(1);

/// Makes an outgoing, an answered and a missed call. `Err`: the phone system is down.
pub async fn make_first_calls(phone: String, pbx: PbxControl, receiver: Arc<Receiver>) -> io::Result<()> {
    let [missed, answered, dialled] = CUSTOMERS.map(|customer| customer.number);
    for number in [dialled, answered, missed] {
        let request = match number == dialled {
            true => Request::Dial { device: phone.clone(), to: number.into() },
            false => Request::Ring { device: phone.clone(), from: Some(number.into()) },
        };
        let Reply::Call { call } = pbx.request(&request).await? else { continue };
        if number == missed {
            until_webhook(&receiver, "call.ringing", number).await;
        } else {
            pbx.request(&Request::Answer { device: None, call: Some(call.clone()) }).await?;
            until_webhook(&receiver, "call.answered", number).await;
            sleep(TALK).await;
        }
        pbx.hang_up(number, Some(&call)).await;
    }
    Ok(())
}

/// A call must not end before the pair watches its phone. Its webhook shows that the pair does.
async fn until_webhook(receiver: &Receiver, kind: &str, number: &str) {
    let is_wanted =
        |Received { payload, .. }: &Received| payload["type"] == kind && payload["data"]["number"] == number;
    let waiting = async {
        while !receiver.received().iter().any(is_wanted) {
            sleep(POLL_INTERVAL).await;
        }
    };
    // Err: the list may lack this call.
    let _ = timeout(WEBHOOK_TIMEOUT, waiting).await;
}
