//! Two nodes and a witness as processes on this machine: `lyncpin up`, the tests and `chaos` use them.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{fs, io};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use lyncpin_config::write_private;
use lyncpin_node::runtime::spawn_blocking;
use parking_lot::{Mutex, MutexGuard};
use ring::rand::{SystemRandom, generate};

use super::balancer;
use super::process::{Launch, Process};
use crate::process::free_address;

/// The id of the third voter, which serves no users.
pub const WITNESS: u32 = 3;
/// The setting of glibc's allocator in the units and in the container.
pub const ALLOCATOR: (&str, &str) = ("MALLOC_ARENA_MAX", "2");
const TOKEN_FILE: &str = "admin-token";
/// Interval at which ended voters are restarted and their health is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The addresses at which the voters listen.
#[derive(Clone, Copy, Debug)]
pub struct Addresses {
    /// SIP, of the two nodes.
    pub sip: [SocketAddr; 2],
    /// The admin API of each voter. `None`: its default address.
    pub admin: Option<[SocketAddr; 3]>,
    /// For each voter, the addresses at which it reaches all voters.
    pub voters: [[SocketAddr; 3]; 3],
}

impl Addresses {
    /// Free ones on this machine.
    pub fn free() -> io::Result<Self> {
        let three = || io::Result::Ok([free_address()?, free_address()?, free_address()?]);
        Ok(Self { sip: [free_address()?, free_address()?], admin: Some(three()?), voters: [three()?; 3] })
    }
}

/// The part of the configuration that differs between pairs. Keys are complete lines of TOML.
pub struct Settings<'a> {
    /// Keys of `[node]`.
    pub node: String,
    /// Where the records are inside the folder `dataN` of each voter, such as `/store`.
    pub store: &'a str,
    /// Keys of `[cluster]`.
    pub cluster: String,
    /// Otherwise the pair has two voters, and the witness never starts.
    pub has_witness: bool,
    /// `tcp` or `mtls`.
    pub scheme: &'a str,
    /// The addresses and networks from which front ends connect.
    pub front_ends: Vec<String>,
    /// Further keys of `[sip]`.
    pub sip: String,
    /// The sections after these, for each voter. A node's text may begin with further keys of `[users]`.
    pub sections: Box<dyn Fn(u32) -> String + 'a>,
}

impl Default for Settings<'_> {
    fn default() -> Self {
        let [node, cluster, sip] = [const { String::new() }; 3];
        let (front_ends, sections) = (vec!["127.0.0.1".to_owned()], Box::new(|_| String::new()));
        Self { node, store: "", cluster, has_witness: true, scheme: "tcp", front_ends, sip, sections }
    }
}

/// A `[[cti]]` table for each address. `keys` are those of every link.
pub fn csta_links<'a>(addresses: impl IntoIterator<Item = &'a SocketAddr>, keys: &str) -> String {
    let link =
        |(n, address)| format!("[[cti]]\nname = \"cm{n}\"\naddress = \"csta://{address}\"\nheartbeat_s = 1\n{keys}");
    (1..).zip(addresses).map(link).collect()
}

/// The voter's name, and that of its files.
pub fn name_of(id: u32) -> String {
    if id == WITNESS { "witness".to_owned() } else { format!("node{id}") }
}

pub fn config_of(folder: &Path, id: u32) -> PathBuf {
    folder.join(name_of(id) + ".toml")
}

pub fn log_of(folder: &Path, id: u32) -> PathBuf {
    folder.join(name_of(id) + ".log")
}

/// The token of the admin API of all voters.
pub fn token_file(folder: &Path) -> PathBuf {
    folder.join(TOKEN_FILE)
}

/// Writes the configuration of each voter, and a random token unless the folder has one. Both nodes read `users.csv` in the same folder, which the caller writes.
pub fn configure(folder: &Path, addresses: &Addresses, settings: &Settings<'_>) -> io::Result<()> {
    let Settings { node, store, cluster, has_witness, scheme, front_ends, sip, sections } = settings;
    if !token_file(folder).exists() {
        let bits = generate::<[u8; 32]>(&SystemRandom::new()).map_err(|_| io::Error::other("no random numbers"))?;
        write_private(&token_file(folder), URL_SAFE_NO_PAD.encode(bits.expose()).as_bytes())?;
    }
    let ids = 1..=WITNESS - u32::from(!has_witness);
    // The machines share one computer, which may start them more slowly than a node waits before it serves alone.
    let cluster =
        if cluster.contains("without_quorum") { cluster } else { &format!("without_quorum = \"stop\"\n{cluster}") };
    for (id, voters) in ids.clone().zip(&addresses.voters) {
        let mut text = format!("[node]\nid = {id}\ndata_dir = \"data{id}{store}\"\n{node}\n[cluster]\n{cluster}\n");
        for (id, address) in ids.clone().zip(voters) {
            let role = if id == WITNESS { "witness" } else { "data" };
            text += &format!("[[cluster.voter]]\nid = {id}\naddress = \"{address}\"\nrole = \"{role}\"\n");
        }
        let at = id as usize - 1;
        text += &format!("[admin]\nsecret_file = \"{TOKEN_FILE}\"\n");
        if let Some(admin) = &addresses.admin {
            text += &format!("listen = [\"tcp://{}\"]\n", admin[at]);
        }
        if let Some(address) = addresses.sip.get(at) {
            text += &format!("[sip]\nlisten = [\"{scheme}://{address}\"]\ntrusted_peers = {front_ends:?}\n{sip}\n");
            text += "[users]\nfile = \"users.csv\"\n";
        }
        fs::write(config_of(folder, id), text + &sections(id))?;
    }
    Ok(())
}

/// The voters, and the simulated parts beside them. Clones share the processes; they end with the last clone.
#[derive(Clone)]
pub struct Pair {
    parts: Arc<Mutex<Vec<Part>>>,
    pub addresses: Addresses,
    program: PathBuf,
    folder: PathBuf,
    /// The network namespace of each voter. `None`: that of this process.
    namespace: Option<fn(u32) -> String>,
}

/// A process and its name. The voters are the first three.
type Part = (String, Process);

fn lock(parts: &Mutex<Vec<Part>>) -> MutexGuard<'_, Vec<Part>> {
    parts.lock()
}

fn restart_the_ended(parts: &Mutex<Vec<Part>>) -> io::Result<()> {
    lock(parts).iter_mut().try_for_each(|(_, process)| process.restart_if_ended().map(drop))
}

impl Pair {
    /// Starts `program`, which is `lyncpin`, once for each file that [`configure`] has written.
    pub fn start(program: &Path, folder: &Path, addresses: Addresses) -> io::Result<Self> {
        Self::start_in(None, program, folder, addresses)
    }

    /// Starts the voters like [`Self::start`], each in the network namespace of this name.
    pub fn start_in(
        namespace: Option<fn(u32) -> String>,
        program: &Path,
        folder: &Path,
        addresses: Addresses,
    ) -> io::Result<Self> {
        let (program, folder) = (program.to_owned(), folder.canonicalize()?);
        let pair = Self { parts: Arc::default(), addresses, program, folder, namespace };
        for id in 1..=WITNESS {
            let command = if id == WITNESS { "witness" } else { "serve" };
            let config = config_of(&pair.folder, id);
            match config.exists() {
                true => {
                    let (program, mut arguments) = pair.program_of(id);
                    arguments.extend([command.to_owned(), "--config".to_owned(), config.display().to_string()]);
                    pair.start_part_with(program, &name_of(id), arguments.iter().map(String::as_str))?;
                }
                false => {
                    let mut absent = Process::new(Launch::default());
                    absent.is_held_down = true;
                    pair.lock().push((name_of(id), absent));
                }
            }
        }
        Ok(pair)
    }

    /// The program and the first arguments that run `lyncpin` in the network of this voter.
    fn program_of(&self, id: u32) -> (&Path, Vec<String>) {
        let Some(namespace) = self.namespace else { return (&self.program, Vec::new()) };
        (Path::new("nsenter"), vec![format!("--net=/run/netns/{}", namespace(id)), self.program.display().to_string()])
    }

    /// Starts `program` once more with these arguments. Its output goes to `NAME.log`.
    pub fn start_part<'a>(&self, name: &str, arguments: impl IntoIterator<Item = &'a str>) -> io::Result<()> {
        self.start_part_with(&self.program, name, arguments)
    }

    /// Starts a process like [`Self::start_part`], with another build than that of the voters.
    pub fn start_part_with<'a>(
        &self,
        program: &Path,
        name: &str,
        arguments: impl IntoIterator<Item = &'a str>,
    ) -> io::Result<()> {
        let arguments = arguments.into_iter().chain(["--until-input-ends"]).map(str::to_owned).collect();
        let (program, log) = (program.to_owned(), self.folder.join(name.to_owned() + ".log"));
        let environment = vec![(ALLOCATOR.0.to_owned(), ALLOCATOR.1.to_owned())];
        let mut process = Process::new(Launch { program, arguments, environment, log, ..Launch::default() });
        process.start()?;
        self.lock().push((name.to_owned(), process));
        Ok(())
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Part>> {
        lock(&self.parts)
    }

    /// The name of each part, and the id of its process unless it is down.
    pub fn parts(&self) -> Vec<(String, Option<u32>)> {
        self.lock().iter().map(|(name, process)| (name.clone(), process.pid())).collect()
    }

    /// Does something with one voter's process.
    pub fn voter<T>(&self, id: u32, act: impl FnOnce(&mut Process) -> T) -> T {
        act(&mut self.lock()[id as usize - 1].1)
    }

    /// Kills a voter with `kill -9`. It stays down until [`Process::start`].
    pub fn kill(&self, id: u32) -> io::Result<()> {
        self.voter(id, Process::kill).map(drop)
    }

    /// Kills a voter with `kill -9`. It is restarted as if it had ended by itself.
    pub fn crash(&self, id: u32) -> io::Result<()> {
        self.voter(id, |voter| {
            voter.kill()?;
            voter.is_held_down = false;
            Ok(())
        })
    }

    pub fn signal(&self, id: u32, name: &str) -> io::Result<()> {
        self.voter(id, |voter| voter.signal(name))
    }

    /// `None`: it is down.
    pub fn pid(&self, id: u32) -> Option<u32> {
        self.voter(id, |voter| voter.pid())
    }

    /// Restarts all parts that have ended by themselves, like a service manager.
    pub fn restart_the_ended(&self) -> io::Result<()> {
        restart_the_ended(&self.parts)
    }

    /// Restarts parts that end by themselves, until the pair is dropped.
    pub fn keep_running(&self) -> impl Future<Output = io::Result<()>> + use<> {
        let parts = Arc::downgrade(&self.parts);
        async move {
            while let Some(parts) = parts.upgrade() {
                restart_the_ended(&parts)?;
                drop(parts);
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            Ok(())
        }
    }

    /// Whether each node answers OPTIONS with 200, which means that it may act.
    pub async fn serving(&self) -> [bool; 2] {
        let [one, two] = self.addresses.sip.map(balancer::serves);
        tokio::join!(one, two).into()
    }

    /// Waits until both nodes serve. Restarts parts that end meanwhile.
    pub async fn until_both_serve(&self, within: Duration) -> io::Result<()> {
        let started_at = Instant::now();
        while self.serving().await != [true, true] {
            if started_at.elapsed() > within {
                return Err(io::Error::other("the nodes do not serve"));
            }
            self.restart_the_ended()?;
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    pub fn token_file(&self) -> PathBuf {
        token_file(&self.folder)
    }

    /// `lyncpin ctl` for one voter, without its arguments.
    pub fn ctl_command(&self, id: u32) -> Command {
        let (program, arguments) = self.program_of(id);
        let mut command = Command::new(program);
        command.args(arguments).arg("ctl").stdin(Stdio::null());
        command.arg("--token-file").arg(self.token_file());
        if let Some(admin) = self.addresses.admin {
            command.args(["--admin", &format!("http://{}", admin[id as usize - 1])]);
        }
        command
    }

    /// Runs `lyncpin ctl` for one voter, and waits for its end. `Err`: it failed, with what it printed.
    pub async fn ctl(&self, id: u32, arguments: &str) -> io::Result<()> {
        self.ctl_output(id, arguments).await.map(drop)
    }

    /// The number of sessions that a node serves.
    pub async fn sessions(&self, id: u32) -> io::Result<u64> {
        let status: serde_json::Value = serde_json::from_slice(&self.ctl_output(id, "--json status").await?)?;
        status["node"]["service"]["sessions"].as_u64().ok_or_else(|| io::Error::other(format!("voter {id} is no node")))
    }

    async fn ctl_output(&self, id: u32, arguments: &str) -> io::Result<Vec<u8>> {
        let mut command = self.ctl_command(id);
        command.args(arguments.split(' '));
        let run = spawn_blocking(move || command.output()).await.map_err(io::Error::other)??;
        match run.status.success() {
            true => Ok(run.stdout),
            false => Err(io::Error::other(format!("ctl {arguments}: {}", String::from_utf8_lossy(&run.stderr).trim()))),
        }
    }
}
