//! Listening sockets that systemd has opened for this process. With them it uses ports below 1024 without a privilege.

use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::OnceLock;

use listenfd::ListenFd;

static SOCKETS: OnceLock<Vec<TcpListener>> = OnceLock::new();

/// Call it before any thread or child process starts: it changes the environment.
pub fn take_inherited_sockets() {
    SOCKETS.get_or_init(|| {
        let mut passed = ListenFd::from_env();
        (0..passed.len()).filter_map(|place| passed.take_tcp_listener(place).ok()?).collect()
    });
}

/// A copy of the socket that serves this address, so that a later listener can have it again.
pub(super) fn socket_for(wanted: SocketAddr) -> Option<io::Result<TcpListener>> {
    let serves = |own: SocketAddr| {
        own == wanted || (own.port() == wanted.port() && own.ip().is_unspecified() && wanted.ip().is_unspecified())
    };
    SOCKETS.get()?.iter().find(|socket| socket.local_addr().is_ok_and(serves)).map(TcpListener::try_clone)
}
