//! Notifies systemd that the service is ready, running or stopping (`sd_notify(3)`).

use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::time::Duration;
use std::{env, io};

use lyncpin_protocol::text::counted;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);
/// After its last progress, a node may wait for a minute, and must then stop its parts.
const STOP_EXTENSION: Duration = Duration::from_secs(90);

/// Does nothing without systemd. An error is only logged, because systemd may not be listening.
fn send(state: &str) {
    let Ok(socket) = env::var("NOTIFY_SOCKET") else { return };
    if let Err(error) = send_to(&socket, state) {
        tracing::debug!(%error, word = state, "systemd is not listening");
    }
}

fn send_to(socket: &str, state: &str) -> io::Result<usize> {
    let address = match socket.strip_prefix('@') {
        Some(name) => SocketAddr::from_abstract_name(name)?,
        None => SocketAddr::from_pathname(socket)?,
    };
    UnixDatagram::unbound()?.send_to_addr(format!("{state}\n").as_bytes(), &address)
}

/// `None`: systemd does not watch this process (`sd_watchdog_enabled(3)`).
fn watchdog_timeout() -> Option<Duration> {
    if env::var("WATCHDOG_PID").is_ok_and(|pid| pid != std::process::id().to_string()) {
        return None;
    }
    let timeout_us = env::var("WATCHDOG_USEC").ok()?.parse().ok()?;
    (timeout_us > 0).then(|| Duration::from_micros(timeout_us))
}

/// Sets the text that `systemctl status` shows beside the state of the unit.
pub fn status(text: &str) {
    send(&format!("STATUS={}", text.replace('\n', " ")));
}

/// Sends READY. Then notifies the watchdog twice within its time-out, while `is_healthy` returns true.
pub async fn while_healthy(is_healthy: impl AsyncFn() -> bool) {
    send("READY=1");
    let Some(timeout) = watchdog_timeout() else { return std::future::pending().await };
    loop {
        if is_healthy().await {
            send("WATCHDOG=1");
        }
        tokio::time::sleep(timeout / 2).await;
    }
}

/// Notifies systemd of an orderly stop, so that it waits for the end of the process.
pub fn stopping() {
    send("STOPPING=1");
}

/// Shows how many sessions are left. While they become fewer, systemd waits beyond its `TimeoutStopSec`.
pub async fn while_users_move(sessions: impl Fn() -> usize) -> ! {
    loop {
        let before = sessions();
        tokio::time::sleep(PROGRESS_INTERVAL).await;
        let left = sessions();
        if left < before {
            status(&format!("hands its users over: {} left", counted(left, "session")));
            send(&format!("EXTEND_TIMEOUT_USEC={}", STOP_EXTENSION.as_micros()));
        }
    }
}
