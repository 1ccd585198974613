//! A node whose `resolv.conf` names a silent server first, and a real dnsmasq second.

use std::fs;
use std::net::{Ipv4Addr, TcpListener, TcpStream, UdpSocket};
use std::process::Command;

use lyncpin_lab::process::{Launch, Process};

use crate::support::node::Node;
use crate::support::programs::{Program, require};
use crate::support::voters::PROGRAM;
use crate::support::wait::WAIT;

/// The system's resolver uses only port 53, so each run of the tests has addresses of its own.
fn name_server(place: u8) -> Ipv4Addr {
    let [.., high, low] = std::process::id().to_be_bytes();
    Ipv4Addr::new(127, 52 + place, high, low)
}

fn dnsmasq(node: &Node, address: Ipv4Addr) -> Process {
    let options = "--no-daemon --conf-file=/dev/null --no-resolv --no-hosts --bind-interfaces --local=/#/ \
                   --host-record=pbx.contoso.test,127.0.0.1";
    let arguments = options.split(' ').map(str::to_owned).chain([format!("--listen-address={address}")]).collect();
    let program = "/usr/sbin/dnsmasq".into();
    let mut process = Process::new(Launch { program, arguments, log: node.path("dnsmasq.log"), ..Launch::default() });
    process.start().unwrap();
    WAIT.block_until("dnsmasq listens", || TcpStream::connect((address, 53)).is_ok());
    process
}

#[test]
#[ignore = "needs dnsmasq and root"]
fn a_link_needs_one_name_server_at_first_and_none_later() {
    require(Program::Dnsmasq);
    require(Program::MountNamespace);
    let pbx = TcpListener::bind("127.0.0.1:0").unwrap();
    pbx.set_nonblocking(true).unwrap();
    let user = "[[user]]\nsip = \"sip:alice@contoso.com\"\nline = \"tel:+14255550101\"\ndevice = \"5101\"\n";
    let mut node = Node::without_phones(user).start();
    node.until_logged("listening for operators");

    let link = |name: &str| {
        let port = pbx.local_addr().unwrap().port();
        format!("[[cti]]\nname = \"{name}\"\naddress = \"csta://{name}:{port}\"\nbackoff_max_ms = 500\n")
    };
    let config = fs::read_to_string(node.path("node.toml")).unwrap();
    fs::write(node.path("node.toml"), config + &link("pbx") + &link("unknown")).unwrap();
    let [first, second] = [1, 2].map(name_server);
    let resolv_conf = format!("search contoso.test\noptions attempts:1\nnameserver {first}\nnameserver {second}\n");
    fs::write(node.path("resolv.conf"), resolv_conf).unwrap();
    let _silent = UdpSocket::bind((first, 53)).unwrap();
    let working = dnsmasq(&node, second);
    let mut command = Command::new("unshare");
    command.args(["--mount", "sh", "-c", "mount --bind \"$0\" /etc/resolv.conf && exec \"$@\""]);
    command.arg(node.path("resolv.conf")).arg(PROGRAM);
    node.restart_as(command);

    let connection = WAIT.block_until("the link connects", || pbx.accept().ok());
    node.until("the error names DNS", || node.get("/api/v1/links").contains("no address for unknown: DNS"));

    drop(working);
    let also_silent = UdpSocket::bind((second, 53)).unwrap();
    drop(connection);
    let warns = || node.get("/api/v1/health").contains("no name server answers for pbx; the last good addresses");
    // A lookup that began while dnsmasq ran is used for some seconds, and the link connects all the time.
    let mut connections = 0;
    WAIT.every_ms(100).at_most_s(90).block_until("the status warns, and the link still connects", || {
        connections += u32::from(pbx.accept().is_ok() && warns());
        connections == 3
    });

    drop(also_silent);
    let _working = dnsmasq(&node, second);
    WAIT.every_ms(200).at_most_s(60).block_until("the warning ends", || !warns());
}
