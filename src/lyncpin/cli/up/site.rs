//! The six processes of `lyncpin up`, and their configuration.

use std::io::{self, Write};
use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fmt, fs};

use lyncpin_lab::accounts::{account, users_csv};
use lyncpin_lab::lines::ControlClient;
use lyncpin_lab::load_generator::{Answer, LoadGeneratorStatus, LoadMix, LoadResults, Request, RollCall};
use lyncpin_lab::pair::{Addresses, Pair, Settings, WITNESS, configure, csta_links};
use lyncpin_lab::pbx::CallSeen;
use lyncpin_lab::pbx_control::PbxControl;
use lyncpin_lab::pool::{PoolLab, PoolOptions};
use lyncpin_lab::process::free_address;
use lyncpin_node::runtime::spawn_task;
use lyncpin_presence::machine::LyncPresence;
use lyncpin_presence::machine::rules::CALL_TOKEN;
use lyncpin_protocol::text::counted;
use serde::de::DeserializeOwned;
use tokio::task::JoinHandle;

use super::demo::Demo;
use super::screen::Screen;
use super::trunk::Trunk;
use super::{RunFolder, Up, until_started};

/// Extension of the first demo user. All extensions of 100,000 users have the same number of digits.
const FIRST: usize = 100_001;
/// The presence "Available" in Lync.
const AVAILABLE: u32 = 3_500;
/// For the progress line: a view must be wrong for this long to count, because an event may still be on its way.
const GHOST_AFTER: Duration = Duration::from_millis(300);
/// A script may wait for the result of `--drill` or `--kills`, so only their start has a limit.
const TRIAL_START_TIMEOUT: Duration = Duration::from_secs(900);
/// For a node that such a trial has stopped.
const RESTART_TIMEOUT: Duration = Duration::from_secs(60);
/// Added for each user, because a restarted node receives all records.
const RESTART_TIMEOUT_PER_USER: Duration = Duration::from_millis(2);
/// Interval of the progress line during the sign-ins.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// Free addresses for the voters. `page_port`: of the first node's page; the second node's is the next one.
pub fn addresses(page_port: Option<u16>) -> io::Result<Addresses> {
    let mut addresses = Addresses::free()?;
    let Some(first_port) = page_port else { return Ok(addresses) };
    for (address, port) in addresses.admin.iter_mut().flatten().zip(first_port..=first_port + 1) {
        address.set_port(port);
        TcpListener::bind(*address)
            .map_err(|error| io::Error::new(error.kind(), format!("port {port} of --page-port: {error}")))?;
    }
    Ok(addresses)
}

/// A running demonstration or drill. The fields are dropped in this order, so the folder outlasts the processes.
pub struct Site {
    pub pair: Pair,
    folder: RunFolder,
    pub pbx_control: PbxControl,
    /// The names of the phone system's servers at its control port.
    pub servers: [&'static str; 2],
    pub users: Users,
    pub users_count: usize,
    front: SocketAddr,
    /// In this process.
    pool: Option<PoolLab>,
    trunk: Option<Trunk>,
    /// `None` with `--drill` and `--kills`, which no person takes part in.
    demo: Option<Demo>,
}

impl Site {
    pub async fn start(options: &Up, out: &mut Screen<'_>) -> io::Result<Self> {
        let folder = RunFolder::create(options.dir.as_deref())?;
        let links = links(options.icws)?;
        let addresses = addresses(options.page_port)?;
        let users = options.users as usize;
        let pbx_control = PbxControl::at(free_address()?);
        let servers = if options.icws { ["ic1", "ic2"] } else { ["pbx1", "pbx2"] };
        let demo = match addresses.admin {
            Some([one, two, _]) if !options.is_trial() => {
                Some(Demo::start(FIRST..FIRST + users, [one, two], pbx_control.clone(), servers).await?)
            }
            _ => None,
        };
        let phones = if demo.is_some() { users + Demo::PHONES } else { users };

        let mut cti = if options.icws {
            contact_centre(&folder, phones, links[0])?
        } else if demo.is_some() {
            csta_links(&links, &Demo::front_desk_codes())
        } else {
            csta_links(&links, "")
        };
        let pool = if options.presence { Some(lync_pool(users).await?) } else { None };
        for address in pool.iter().flat_map(PoolLab::addresses) {
            cti += &format!(
                "[[presence.pools]]\nname = \"pool\"\naddress = \"tcp://{address}\"\ndomain = \"contoso.com\"\n"
            );
        }
        let trunk = if options.trunk { Some(Trunk::start().await?) } else { None };
        let of_demo = match &demo {
            Some(demo) => demo.settings(&folder)?,
            None => [String::new(), String::new()],
        };
        let sections = |node: u32| {
            let of_trunk = trunk.as_ref().map(|trunk| trunk.section(node)).unwrap_or_default();
            format!("{}{cti}{of_trunk}", of_demo[node as usize - 1])
        };
        let csv = match &demo {
            Some(demo) => demo.users_csv(),
            None => users_csv(FIRST..FIRST + users),
        };
        // A watch is a session, too.
        let sessions = if demo.is_some() { users + phones } else { users };
        configure_with(&folder, &csv, sessions, &addresses, sections, &options.pace)?;

        let voter_program = match &options.voter_program {
            Some(program) => program.clone(),
            None => std::env::current_exe()?,
        };
        let mut site = Self {
            pair: Pair::start(&voter_program, &folder, addresses)?,
            folder,
            pbx_control,
            servers,
            users: Users::at(free_address()?),
            users_count: users,
            front: free_address()?,
            pool,
            trunk,
            demo,
        };
        let limit = if options.is_trial() { TRIAL_START_TIMEOUT } else { Duration::MAX };
        let begun = tokio::time::timeout(limit, site.begin(options, &links, phones, out)).await;
        match begun.unwrap_or_else(|_| Err(io::Error::other("the users have not signed in"))) {
            Ok(()) => Ok(site),
            Err(error) => {
                Err(io::Error::new(error.kind(), format!("{error}; see the logs in {}", site.keep().display())))
            }
        }
    }

    async fn begin(
        &mut self,
        options: &Up,
        links: &[SocketAddr],
        phones: usize,
        out: &mut Screen<'_>,
    ) -> io::Result<()> {
        let users = self.users_count;
        let [one, two] = self.pair.addresses.sip;
        let mut balancer = format!("lab balancer --listen {} --node {one} --node {two}", self.front);
        if options.drill {
            // The drill needs one node that serves all users.
            balancer += " --first-that-is-well";
        }
        let serves = if options.icws {
            format!("--listen 127.0.0.1:0 --icws {} --icws {}", links[0], links[1])
        } else {
            format!("--listen {} --listen {}", links[0], links[1])
        };
        let control = self.pbx_control.address();
        let pbx = format!("lab pbx {serves} --control {control} --first-extension {FIRST} --phones {phones}");
        let office = format!(
            "lab office --gateway {} --node {one} --node {two} --pbx {control} --control {} --users {users} \
             --first-extension {FIRST} --front-ends {} --calls {}",
            self.front,
            self.users.address(),
            options.front_ends,
            options.calls.map_or(users / 8, |calls| calls as usize)
        );
        for (name, arguments) in [("balancer", balancer), ("users", office), ("pbx", pbx)] {
            self.pair.start_part_with(&std::env::current_exe()?, name, arguments.split(' '))?;
        }

        if let Some(demo) = &self.demo {
            if out.is_terminal {
                out.show("Starting two nodes and a witness ...".to_owned())?;
            }
            // The sign-ins must work as soon as they are printed.
            until_started(&self.pair).await?;
            demo.add_accounts(&self.pair, out).await?;
            out.clear()?;
            demo.print_invitation(self.pid(1), out)?;
        }
        self.print(links, options, out)?;
        until_started(&self.pair).await?;
        self.until_signed_in(out).await?;
        if let Some(trunk) = &mut self.trunk {
            trunk.begin();
        }
        let calls = counted(self.pbx_control.calls().await?.len(), "call");
        if let Some(demo) = &self.demo {
            demo.begin().await?;
        }
        out.clear()?;
        writeln!(out, "{users} users are signed in, {calls}.")?;
        out.flush()
    }

    /// Prints the processes with their addresses.
    fn print(&self, links: &[SocketAddr], options: &Up, out: &mut dyn Write) -> io::Result<()> {
        writeln!(out, "A pair on this machine, in {}", self.folder.display())?;
        writeln!(out, "The token of its admin pages is in {}\n", self.pair.token_file().display())?;
        let scheme = if options.icws { "icws" } else { "csta" };
        let mut row = |name: &str, pid: &dyn fmt::Display, serves: &str, control: &str| {
            writeln!(out, "  {}", format!("{name:<9}{pid:<8}{serves:<27}{control}").trim_end())
        };
        row("PART", &"PID", "SERVES", "ADMIN PAGE OR CONTROL PORT")?;
        let Addresses { sip, admin, .. } = self.pair.addresses;
        for (at, (name, pid)) in self.pair.parts().into_iter().enumerate() {
            let (serves, control) = match name.as_str() {
                "balancer" => (format!("tcp://{}", self.front), String::new()),
                "pbx" => (format!("{scheme}://{}", links[0]), format!("tcp://{}", self.pbx_control.address())),
                "users" => {
                    let serves = format!("{} over {} front ends", options.users, options.front_ends);
                    (serves, format!("tcp://{}", self.users.address()))
                }
                _ => {
                    let serves = sip.get(at).map_or(String::new(), |sip| format!("tcp://{sip}"));
                    (serves, admin.map_or(String::new(), |admin| format!("http://{}/", admin[at])))
                }
            };
            row(&name, &pid.unwrap_or_default(), &serves, &control)?;
        }
        row("", &"", &format!("{scheme}://{}", links[1]), "")?;
        for address in self.pool.iter().flat_map(PoolLab::addresses) {
            row("Lync pool", &"", &format!("tcp://{address}"), "")?;
        }
        for (name, address) in self.trunk.iter().flat_map(Trunk::peers) {
            row(name, &"", &format!("tcp://{address}"), "")?;
        }
        writeln!(out)?;
        out.flush()
    }

    /// Keeps the folder, because a promise did not hold. Returns its path.
    pub fn keep(&mut self) -> &Path {
        self.folder.keep()
    }

    /// The process id of a voter that was started a moment ago.
    pub fn pid(&self, id: u32) -> u32 {
        self.pair.pid(id).unwrap_or_default()
    }

    pub async fn until_both_serve(&self) -> io::Result<()> {
        self.pair.until_both_serve(RESTART_TIMEOUT + RESTART_TIMEOUT_PER_USER * self.users_count as u32).await
    }

    async fn until_signed_in(&mut self, out: &mut Screen<'_>) -> io::Result<()> {
        let mut reported_at = Instant::now();
        loop {
            // Fails while the process starts or restarts.
            let status = self.users.status().await.unwrap_or_default();
            if status.is_open {
                return Ok(());
            }
            if reported_at.elapsed() > PROGRESS_INTERVAL {
                reported_at = Instant::now();
                let failure = status.failed.map(|reason| format!("; trying again ({reason})")).unwrap_or_default();
                out.show(format!("{} of {} users are signed in{failure}", status.signed_in, self.users_count))?;
            }
            self.pair.restart_the_ended()?;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Lets simulated colleagues answer those of these calls that come from a phone page.
    pub async fn answer_calls(&self, calls: &[CallSeen]) {
        if let Some(demo) = &self.demo {
            demo.answer_calls(calls).await;
        }
    }

    /// The progress line. `calls`: their number, if the phone system answers.
    pub async fn line(&self, calls: Option<usize>) -> String {
        let serving = self.pair.serving().await;
        let trunk = self.trunk.as_ref().map(|trunk| trunk.line(serving)).unwrap_or_default();
        let nodes: Vec<String> = (1..)
            .zip(serving)
            .map(|(id, serves)| format!("node{id} {}", if serves { "serves" } else { "does not serve" }))
            .collect();
        let users = match self.users.status().await {
            Ok(status) => format!("{} of {} users", status.signed_in, self.users_count),
            Err(_) => "the users are down".to_owned(),
        };
        let calls = calls.map_or_else(|| "the phone system is down".to_owned(), |calls| counted(calls, "call"));
        let wrong_views = self.users.wrong_views(GHOST_AFTER).await;
        let ghosts = wrong_views.map_or(String::new(), |wrong| format!(", {}", counted(wrong.len(), "ghost")));
        format!("{}, {users}, {calls}{ghosts}{}{trunk}", nodes.join(", "), self.shown_by_lync())
    }

    /// How many users colleagues see in a call.
    fn shown_by_lync(&self) -> String {
        let Some(pool) = &self.pool else { return String::new() };
        let mut in_calls = 0;
        let mut available = 0;
        for extension in FIRST..FIRST + self.users_count {
            let seen = pool.seen(&account(extension).user);
            in_calls += usize::from(seen.token == CALL_TOKEN);
            available += usize::from(seen.availability == AVAILABLE);
        }
        format!(". Lync shows: {in_calls} in a call, {available} available")
    }
}

/// The addresses of the phone system. The servers of a contact centre have the same port.
fn links(icws: bool) -> io::Result<[SocketAddr; 2]> {
    let first = free_address()?;
    Ok([first, if icws { SocketAddr::from(([127, 0, 0, 2], first.port())) } else { free_address()? }])
}

/// A Lync pool in which all users are signed in and available.
async fn lync_pool(users: usize) -> io::Result<PoolLab> {
    let pool = PoolLab::start(PoolOptions::default()).await?;
    let available = LyncPresence { availability: AVAILABLE, ..LyncPresence::default() };
    for extension in FIRST..FIRST + users {
        pool.choose(&account(extension).user, &available);
    }
    Ok(pool)
}

/// Writes the users' accounts. Returns the link.
fn contact_centre(folder: &Path, users: usize, server: SocketAddr) -> io::Result<String> {
    let mut csv = "device,user,password\n".to_owned();
    for extension in FIRST..FIRST + users {
        csv += &format!("{extension},{extension},lab\n");
    }
    fs::write(folder.join("accounts.csv"), csv)?;
    fs::write(folder.join("cti-password"), "lab\n")?;
    Ok(format!(
        "[[cti]]\nname = \"ic\"\naddress = \"icws://lyncpin@{server}\"\npassword_file = \"cti-password\"\n\
         accounts_file = \"accounts.csv\"\nheartbeat_s = 1\n"
    ))
}

/// Writes the files of the voters. `csv` is the users file, `sessions` the number of sessions. `sections`: the links of
/// each node, and what else it connects to.
pub fn configure_with(
    folder: &Path,
    csv: &str,
    sessions: usize,
    addresses: &Addresses,
    sections: impl Fn(u32) -> String,
    pace: &str,
) -> io::Result<()> {
    fs::write(folder.join("users.csv"), csv)?;
    let settings = Settings {
        node: "stop_linger_s = 1".to_owned(),
        cluster: format!("pace = \"{pace}\""),
        // A user who signs in again has two sessions for a moment. The usual number of flows needs more files than
        // many shells allow.
        sip: format!("sessions_max = {}\nlimits.flows_max = 512", 2 * sessions),
        sections: Box::new(|id| {
            let node_sections = if id == WITNESS { String::new() } else { sections(id) };
            format!("{node_sections}\n[log]\nformat = \"human\"\n")
        }),
        ..Settings::default()
    };
    configure(folder, addresses, &settings)
}

/// Client for the control port of the process that simulates the users.
pub struct Users(ControlClient);

impl Users {
    pub fn at(address: SocketAddr) -> Self {
        Self(ControlClient::at(address))
    }

    pub fn address(&self) -> SocketAddr {
        self.0.address()
    }

    pub async fn status(&self) -> io::Result<LoadGeneratorStatus> {
        self.request(Request::Status).await
    }

    /// Starts the work. Returns how many users ask and how many work.
    pub async fn work(&self, mix: LoadMix) -> io::Result<LoadMix> {
        self.request(Request::Work(mix)).await
    }

    /// Returns the blind time of each call. It has a connection of its own, so other requests need not wait.
    pub fn ring_idle(&self, delay: Duration) -> JoinHandle<io::Result<Vec<u64>>> {
        let users = Self::at(self.address());
        spawn_task(async move { users.request(Request::RingIdle { after_ms: delay.as_millis() as u64 }).await })
    }

    pub async fn rest(&self) -> io::Result<LoadResults> {
        self.request(Request::Rest).await
    }

    pub async fn roll_call(&self) -> io::Result<RollCall> {
        self.request(Request::RollCall).await
    }

    /// Returns a text for each user who still sees other calls than the PBX has after `timeout`.
    pub async fn wrong_views(&self, timeout: Duration) -> io::Result<Vec<String>> {
        self.request(Request::WrongViews { within_ms: timeout.as_millis() as u64 }).await
    }

    async fn request<T: DeserializeOwned>(&self, request: Request) -> io::Result<T> {
        self.0.request::<Answer<T>>(&request).await?.map_err(io::Error::other)
    }
}
