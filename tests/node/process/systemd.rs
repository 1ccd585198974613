//! Notifications for a service manager (`sd_notify(3)`).

use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::process::Command;

use crate::support::node::Node;
use crate::support::voters::PROGRAM;

/// Some container runtimes pass an abstract socket.
#[test]
fn a_node_reports_ready_running_and_stopping_to_a_path_or_an_abstract_socket() {
    let name = format!("lyncpin-test-{}", std::process::id());
    for is_abstract in [false, true] {
        let mut node = Node::with_one_user();
        let (address, variable) = match is_abstract {
            true => (SocketAddr::from_abstract_name(&name), format!("@{name}").into()),
            false => (SocketAddr::from_pathname(node.path("notify")), node.path("notify")),
        };
        let socket = UnixDatagram::bind_addr(&address.unwrap()).unwrap();
        socket.set_nonblocking(true).unwrap();
        let mut command = Command::new(PROGRAM);
        command.env("NOTIFY_SOCKET", variable).env("WATCHDOG_USEC", "1000000");
        node.restart_as(command);
        let receives = |state: &str| {
            let mut message = [0; 256];
            socket.recv(&mut message).is_ok_and(|length| message[..length].trim_ascii() == state.as_bytes())
        };
        for state in ["READY=1", "WATCHDOG=1", "WATCHDOG=1"] {
            node.until(state, || receives(state));
        }
        node.signal("TERM");
        node.until("it reports its stop", || receives("STOPPING=1"));
    }
}
