//! The pair's own address in place of a balancer: an agent with the real keepalived on each node.

use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, io};

use lyncpin_lab::pair::config_of;

use super::network::{self, PAIR};
use super::process::{Process, Product, Voter};

const START_TIMEOUT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Adds the address to the files of both nodes.
pub fn configure(folder: &Path) -> io::Result<()> {
    for node in [1, 2] {
        let path = config_of(folder, node);
        let text = fs::read_to_string(&path)?
            .replace("[sip]\n", &format!("[sip]\nfqdn = \"{PAIR}\"\n"))
            .replace("[node]\n", &format!("[node]\naddress_socket = \"agent{node}/socket\"\n"));
        fs::write(path, format!("{text}[pair_address]\nip = \"{PAIR}\"\n"))?;
    }
    Ok(())
}

/// They run as long as the site, like units of their own.
pub struct Agents(Vec<Process>);

impl Agents {
    pub fn start(folder: &Path, product: &Product) -> io::Result<Self> {
        let mut agents = Self(Vec::new());
        for node in [1, 2] {
            let mut launch = Voter::command(product, Some(&network::namespace(node)));
            let own_folder = folder.join(format!("agent{node}"));
            launch.arguments.extend(["keep-address".to_owned(), "--dir".to_owned(), own_folder.display().to_string()]);
            launch.log = own_folder.with_extension("log");
            let mut agent = Process::new(launch);
            agent.start()?;
            agents.0.push(agent);
        }
        Ok(agents)
    }
}

/// A killed agent would leave its keepalived behind.
impl Drop for Agents {
    fn drop(&mut self) {
        self.0.retain_mut(|agent| agent.signal("TERM").is_ok());
        while self.0.iter_mut().any(|agent| agent.pid().is_some() && agent.exit_status().is_none()) {
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

pub async fn until_it_answers(address: SocketAddr) -> io::Result<()> {
    let started_at = Instant::now();
    while let Err(error) = TcpStream::connect_timeout(&address, POLL_INTERVAL) {
        if started_at.elapsed() > START_TIMEOUT {
            return Err(io::Error::other(format!("no node has the address ({error}); see agent1.log")));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
