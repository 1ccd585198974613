//! The load balancer in front of the nodes: HAProxy if it is installed, otherwise the product's own balancer. Both
//! run as a separate process, so that they can be killed and frozen.

use std::fs;
use std::io;
use std::net::SocketAddr;
use std::path::Path;

use clap::Args;
use lyncpin_lab::balancer::Balancer;
use lyncpin_lab::process::{Launch, Process};

use super::shell;

/// The product's own balancer, as a separate process.
#[derive(Args, Clone, Debug)]
pub struct BalancerPart {
    #[arg(long)]
    pub listen: SocketAddr,
    #[arg(long = "node")]
    pub nodes: Vec<SocketAddr>,
}

impl BalancerPart {
    /// Serves until it is killed.
    pub(crate) fn run(&self) -> io::Result<()> {
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
            let _balancer = Balancer::start(self.listen, self.nodes.iter().copied()).await?;
            std::future::pending().await
        })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Make {
    /// HAProxy if it is installed.
    Auto,
    Haproxy,
    /// HAProxy with `deploy/haproxy/tcp.cfg`. Its health checks are slower. Scenarios with a node that is alone use it.
    Example,
    BuiltIn,
    /// No balancer: the nodes move their own address. The scenarios `address` and `address-…` use it.
    Address,
}

pub struct BalancerProcess {
    pub address: SocketAddr,
    make: Make,
    pub process: Process,
}

impl BalancerProcess {
    /// `Err`: also if the balancer does not listen. `balancer.log` has the reason.
    pub fn start(make: Make, folder: &Path, address: SocketAddr, nodes: &[SocketAddr]) -> io::Result<Self> {
        let make = match make {
            Make::Address => return Ok(Self { address, make, process: Process::new(Launch::default()) }),
            Make::Auto if shell::has("haproxy") => Make::Haproxy,
            Make::Auto => Make::BuiltIn,
            chosen => chosen,
        };
        let (program, arguments) = match make != Make::BuiltIn {
            true => {
                let file = folder.join("haproxy.cfg");
                fs::write(
                    &file,
                    if make == Make::Example { example(address, nodes) } else { haproxy(address, nodes) },
                )?;
                ("haproxy".into(), vec!["-db".to_owned(), "-f".to_owned(), file.display().to_string()])
            }
            false => {
                let mut arguments = vec!["part-balancer".to_owned(), "--listen".to_owned(), address.to_string()];
                nodes.iter().for_each(|node| arguments.extend(["--node".to_owned(), node.to_string()]));
                (std::env::current_exe()?, arguments)
            }
        };
        let launch = Launch { program, arguments, log: folder.join("balancer.log"), ..Launch::default() };
        let mut balancer = Self { address, make, process: Process::new(launch) };
        balancer.process.start()?;
        balancer.until_it_listens()?;
        Ok(balancer)
    }

    fn until_it_listens(&mut self) -> io::Result<()> {
        for _ in 0..500 {
            if std::net::TcpStream::connect(self.address).is_ok() {
                return Ok(());
            }
            if let Some(status) = self.process.exit_status() {
                return Err(io::Error::other(format!("the balancer has ended ({status}); see balancer.log")));
            }
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        Err(io::Error::other("the balancer does not listen; see balancer.log"))
    }

    pub fn make(&self) -> Make {
        self.make
    }

    pub fn name(&self) -> &'static str {
        match self.make {
            Make::Haproxy => "HAProxy",
            Make::Example => crate::check::EXAMPLE_BALANCER,
            Make::Address => crate::check::PAIR_ADDRESS,
            Make::Auto | Make::BuiltIn => "built in",
        }
    }
}

/// The example that users install, with the addresses of this run. It connects to the nodes from its own address.
fn example(address: SocketAddr, nodes: &[SocketAddr]) -> String {
    let own = [
        ("192.0.2.20:5065", address.to_string()),
        ("192.0.2.31:5065", nodes[0].to_string()),
        ("192.0.2.32:5065", nodes[1].to_string()),
        ("log /dev/log local0", "log stdout format raw local0".to_owned()),
        ("maxconn 45000", "maxconn 4000".to_owned()),
        ("stats socket", "# stats socket".to_owned()),
        ("\ndefaults\n", format!("\ndefaults\n    source {}\n", address.ip())),
    ];
    let example = include_str!("../../../deploy/haproxy/tcp.cfg");
    own.iter().fold(example.to_owned(), |text, (example, own)| text.replace(example, own))
}

/// HAProxy's configuration: checks each node with OPTIONS, and ends its connections if the check fails.
fn haproxy(address: SocketAddr, nodes: &[SocketAddr]) -> String {
    let lines = [
        "OPTIONS sip:health@localhost SIP/2.0",
        "Via: SIP/2.0/TCP 127.0.0.1;branch=z9hG4bKhealth",
        "Max-Forwards: 70",
        "From: <sip:balancer@localhost>;tag=health",
        "To: <sip:health@localhost>",
        "Call-ID: health",
        "CSeq: 1 OPTIONS",
        "Content-Length: 0",
        "",
    ];
    let mut text = format!(
        "global\n    maxconn 4000\ndefaults\n    mode tcp\n    timeout connect 1s\n    timeout client 1h\n    timeout server 1h\n\
         \x20   timeout check 300ms\n    retries 3\n    option redispatch\nfrontend sip\n    bind {address}\n    default_backend nodes\n\
         backend nodes\n    balance roundrobin\n    option tcp-check\n    tcp-check connect\n"
    );
    let hex: String =
        lines.iter().flat_map(|line| line.bytes().chain(*b"\r\n")).map(|byte| format!("{byte:02x}")).collect();
    text += &format!("    tcp-check send-binary {hex}\n    tcp-check expect min-recv 12 rstring ^SIP/2.0\\ 200\n");
    text += "    default-server inter 100ms fastinter 50ms downinter 100ms fall 2 rise 1 on-marked-down shutdown-sessions\n";
    for (n, node) in (1..).zip(nodes) {
        text += &format!("    server node{n} {node} check\n");
    }
    text
}
