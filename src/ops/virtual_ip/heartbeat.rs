//! Shows the agent that the node's process runs. It has a thread of its own, so a busy node does not look frozen.

use std::io::{self, Write};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use lyncpin_cluster::raft::Timers;
use lyncpin_node::runtime::spawn_blocking;
use socket2::{Domain, SockAddr, Socket, Type};

use super::protocol::Request;

const INTERVAL_MS: u64 = 100;
const INTERVAL: Duration = Duration::from_millis(INTERVAL_MS);

/// Sends heartbeats until it is dropped. `has_successor`: whether the other node runs, and so could take the address.
pub(super) async fn run(socket: PathBuf, timers: Timers, has_successor: Arc<AtomicBool>) -> ! {
    // The other machines fence a node that is silent for this long, so it cannot use the address any more.
    let lost_after_ms = INTERVAL_MS + timers.election_max_ms + timers.heartbeat_ms;
    let (_running, stopped) = mpsc::sync_channel::<!>(0);
    let _thread = spawn_blocking(move || {
        let mut link = None;
        while stopped.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
            // Err: the task that sends the orders reports a silent agent.
            link = send(link, &socket, has_successor.load(Ordering::Relaxed).then_some(lost_after_ms)).ok();
        }
        // Only the gateway ends. The next one may continue with the address.
        let _ = send(link, &socket, None);
    });
    std::future::pending().await
}

/// Never blocks, also if the agent is frozen.
fn send(link: Option<UnixStream>, socket: &Path, lost_after_ms: Option<u64>) -> io::Result<UnixStream> {
    let mut link = link.map_or_else(|| connect(socket), Ok)?;
    let line = serde_json::to_string(&Request::Heartbeat { lost_after_ms })? + "\n";
    match link.write_all(line.as_bytes()) {
        // The end of this connection would look like the end of the process.
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(link),
        written => written.map(|()| link),
    }
}

fn connect(path: &Path) -> io::Result<UnixStream> {
    let socket = Socket::new(Domain::UNIX, Type::STREAM, None)?;
    socket.set_nonblocking(true)?;
    socket.connect(&SockAddr::unix(path)?)?;
    Ok(socket.into())
}
