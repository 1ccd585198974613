//! Behind HAProxy, with the files of `deploy/haproxy`.

use std::io::Write;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_lab::client::FrontEnd;
use lyncpin_lab::process::free_address;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream};

use super::front_end::{front_end, front_end_without_callbacks};
use super::laboratory::{BALANCER, FRONT_END, Laboratory};
use super::part::{Part, shipped};
use super::scenario::{Proxy, Site, behind, behind_proxy, start_pair};
use crate::support::pair::{self, Beside, Pair};
use crate::support::programs::{Program, require};
use crate::support::signal;
use crate::support::wait::until;

struct Haproxy {
    part: Part,
    address: SocketAddr,
}

impl Haproxy {
    async fn start_with(pair: &Pair, file: &str, replacements: &[(&str, String)]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let address = free_address().unwrap();
        let text = shipped(
            file,
            &[
                replacements,
                &[
                    ("192.0.2.20:5065", address.to_string()),
                    ("127.0.0.1:5066", free_address().unwrap().to_string()),
                    ("192.0.2.31:5065", pair.sip_address(1).to_string()),
                    ("192.0.2.32:5065", pair.sip_address(2).to_string()),
                    ("/run/haproxy/lyncpin.sock", socket(folder.path())),
                    ("log /dev/log local0", "log stdout format raw local0".into()),
                    ("maxconn 45000", "maxconn 500".into()),
                    // Only in the file's comments, which show settings for the nodes.
                    ("192.0.2.1", "127.0.0.1".into()),
                    ("192.0.2.30", "127.0.0.1".into()),
                ],
            ]
            .concat(),
        );
        std::fs::write(folder.path().join("haproxy.cfg"), text).unwrap();
        let part = Part::start("haproxy", folder, |folder| {
            // As in Debian's unit, a master process starts the one that serves.
            vec!["-W".into(), "-db".into(), "-f".into(), folder.join("haproxy.cfg").display().to_string()]
        });
        let haproxy = Self { part, address };
        for id in 1..=2 {
            haproxy.until_up(id).await;
        }
        haproxy
    }

    /// As `systemctl reload haproxy`. Returns when a new process serves.
    async fn reload(&self) {
        let pid = || self.command("show info").lines().find(|line| line.starts_with("Pid:")).map(str::to_owned);
        let former = until("a process serves", pid).await;
        signal(self.part.pid().unwrap(), "USR2");
        until("another process serves", || pid().is_some_and(|pid| pid != former)).await;
    }

    /// The answer is empty while HAProxy starts.
    fn command(&self, line: &str) -> String {
        let request = || {
            let mut stream = UnixStream::connect(socket(self.part.folder()))?;
            stream.write_all(format!("{line}\n").as_bytes())?;
            std::io::read_to_string(stream)
        };
        request().unwrap_or_default()
    }
}

impl Proxy for Haproxy {
    const PROGRAM: Program = Program::Haproxy;
    const USERS: usize = 24;
    const TALKING: usize = 12;

    type Lab = ();

    fn lab() {}

    fn nodes((): &()) -> Beside {
        behind_proxy("tcp", "contact_port = 5065\nbalancers = [\"127.0.0.1\"]")
    }

    async fn start(pair: &Pair, (): ()) -> Self {
        Self::start_with(pair, "haproxy/tcp.cfg", &[]).await
    }

    async fn front_ends(&self) -> Vec<FrontEnd> {
        join_all((0..3).map(|_| front_end(Ipv4Addr::LOCALHOST.into(), self.address, None))).await
    }

    async fn proxied_front_ends(&self) -> Vec<FrontEnd> {
        join_all((0..3).map(|_| front_end_without_callbacks(Ipv4Addr::LOCALHOST.into(), self.address))).await
    }

    fn is_up(&self, id: u32) -> bool {
        let csv = self.command("show stat");
        let row = csv.lines().find(|row| row.starts_with(&format!("pair,node{id},")));
        // Column 17 is the status, 36 the last check's result. Before the first check, HAProxy assumes
        // that its servers are up.
        row.is_some_and(|row| row.split(',').nth(17) == Some("UP") && row.split(',').nth(36) == Some("L7OK"))
    }
}

fn socket(folder: &Path) -> String {
    folder.join("stats.sock").display().to_string()
}

#[test]
#[ignore = "needs HAProxy"]
fn behind_haproxy_a_node_is_killed_and_no_user_signs_in_again() {
    behind::<Haproxy>(async |site| {
        for (round, victim) in [1, 2, 1].into_iter().enumerate() {
            site.kill(round, victim).await;
        }
    });
}

#[test]
#[ignore = "needs HAProxy"]
fn behind_haproxy_a_frozen_nodes_users_continue_at_the_other_one() {
    behind::<Haproxy>(async |site| {
        site.freeze(1).await;
        assert!(!site.proxy.is_up(1), "HAProxy has found it out and ended the connections");
        site.thaw(1).await;
    });
}

#[test]
#[ignore = "needs HAProxy"]
fn behind_haproxy_connections_from_before_a_reload_leave_a_frozen_node() {
    behind::<Haproxy>(async |site| {
        site.proxy.reload().await;
        site.freeze(1).await;
        site.thaw(1).await;
    });
}

#[test]
fn every_file_for_haproxy_ends_the_old_process_after_a_reload_and_spreads_its_checks() {
    let deploy = Path::new(env!("CARGO_MANIFEST_DIR")).join("deploy");
    let examples = std::fs::read_dir(deploy.join("haproxy")).unwrap().map(|entry| entry.unwrap().path());
    for file in examples.chain([deploy.join("kubernetes/lyncpin.yaml")]) {
        let text = std::fs::read_to_string(&file).unwrap();
        for line in [" hard-stop-after 2s\n", " spread-checks 20\n"] {
            assert!(text.contains(line), "{} lacks{line}", file.display());
        }
    }
}

#[test]
#[ignore = "needs HAProxy"]
fn behind_haproxy_each_node_is_restarted_and_no_user_signs_in_again() {
    behind::<Haproxy>(async |site| {
        for (round, id) in [1, 2, 1, 2].into_iter().enumerate() {
            site.restart(round, id).await;
        }
    });
}

#[test]
#[ignore = "needs HAProxy"]
fn behind_haproxy_nodes_are_killed_and_restarted_while_users_call() {
    behind::<Haproxy>(async |site| site.lose_nodes_while_users_call().await);
}

#[test]
#[ignore = "needs HAProxy"]
fn behind_haproxy_a_node_that_is_alone_is_the_last_resort() {
    super::last_resort::a_node_that_is_alone_is_the_last_resort::<Haproxy>();
}

#[test]
#[ignore = "needs HAProxy"]
fn behind_haproxy_each_node_is_drained_and_no_user_signs_in_again() {
    behind::<Haproxy>(async |site| {
        for (round, id) in [1, 2].into_iter().enumerate() {
            site.drain(round, id).await;
        }
    });
}

#[test]
#[ignore = "needs HAProxy"]
fn behind_haproxy_the_address_that_counts_is_the_one_behind_it() {
    require(Program::Haproxy);
    pair::run(async {
        let pair = start_pair(2, Haproxy::nodes(&())).await;
        let haproxy = Haproxy::start(&pair, ()).await;
        // A temporary 503 is fine, too: only the address filter is tested here.
        assert!(send_request(haproxy.address, "127.0.0.1").await.starts_with("SIP/2.0 "));
        assert_eq!(send_request(haproxy.address, "127.0.0.9").await, "", "a stranger behind the balancer");
        assert_eq!(
            send_request(pair.sip_address(1), "127.0.0.1").await,
            "",
            "the balancer's address without a PROXY header"
        );
        assert_eq!(send_request(pair.sip_address(1), "127.0.0.9").await, "", "a stranger in front of it");
    });
}

#[test]
#[ignore = "needs HAProxy"]
fn behind_haproxy_over_tls_a_node_is_killed_and_no_user_signs_in_again() {
    require(Program::Haproxy);
    pair::run(async {
        let lab = Laboratory::make("rccgw.contoso.com");
        let balancer = "contact_port = 5065\nbalancers = [\"127.0.0.1\"]";
        let pair = start_pair(Haproxy::USERS, lab.nodes(balancer, &[FRONT_END, BALANCER])).await;
        let checks = [
            ("/etc/haproxy/lyncpin-check.pem", lab.path("check.pem")),
            ("/etc/haproxy/lyncpin-ca.pem", lab.path("sip-ca.pem")),
        ];
        let haproxy = Haproxy::start_with(&pair, "haproxy/tls.cfg", &checks).await;
        let address = haproxy.address;
        let front_ends =
            join_all((0..3).map(|_| front_end(Ipv4Addr::LOCALHOST.into(), address, Some(lab.tls())))).await;
        let site = Site::begin(pair, haproxy, front_ends).await;
        for (round, victim) in [1, 2].into_iter().enumerate() {
            site.kill(round, victim).await;
        }
        let stranger = lab.send_options(address, None).await;
        assert_eq!(stranger, "", "a client without a certificate gets no answer");
        assert_eq!(lab.send_options(address, Some(FRONT_END)).await, "SIP/2.0 ");
    });
}

pub const OPTIONS: &[u8] = b"OPTIONS sip:rccgw@rccgw.contoso.com SIP/2.0\r\nVia: SIP/2.0/TCP a;branch=z9hG4bK1\r\n\
    Max-Forwards: 70\r\nFrom: <sip:a@contoso.com>;tag=m1\r\nTo: <sip:rccgw@rccgw.contoso.com>\r\nCall-ID: c1\r\n\
    CSeq: 1 OPTIONS\r\nContent-Length: 0\r\n\r\n";

/// The status line of the response to an OPTIONS from this address. Empty if the connection ends instead.
async fn send_request(address: SocketAddr, from: &str) -> String {
    let asked = async {
        let socket = TcpSocket::new_v4().ok()?;
        socket.bind(SocketAddr::new(from.parse().ok()?, 0)).ok()?;
        let mut stream: TcpStream = socket.connect(address).await.ok()?;
        stream.write_all(OPTIONS).await.ok()?;
        let mut answer = [0; 12];
        stream.read_exact(&mut answer).await.ok()?;
        Some(String::from_utf8_lossy(&answer).into_owned())
    };
    tokio::time::timeout(Duration::from_secs(10), asked).await.expect("an answer or an end").unwrap_or_default()
}
