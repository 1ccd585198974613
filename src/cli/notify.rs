//! Notifies systemd that the service is ready, running or stopping (`sd_notify(3)`).
//!
//! The crate `sd-notify` cannot reach an abstract socket, which some container runtimes pass.

use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::time::Duration;

/// The notification socket of systemd. There is none if systemd did not start this process or wants no notifications.
pub struct Notify {
    socket: UnixDatagram,
    to: SocketAddr,
}

impl Notify {
    pub fn from_environment() -> Option<Self> {
        let name = std::env::var("NOTIFY_SOCKET").ok()?;
        Self::to(&name)
    }

    fn to(name: &str) -> Option<Self> {
        let to = match name.strip_prefix('@') {
            Some(name) => SocketAddr::from_abstract_name(name),
            None => SocketAddr::from_pathname(name),
        };
        Some(Self { socket: UnixDatagram::unbound().ok()?, to: to.ok()? })
    }

    /// Sends `READY=1`, `STOPPING=1`, `STATUS=...`. An error is only logged, because systemd may not be listening.
    pub fn send(&self, state: &str) {
        if let Err(error) = self.socket.send_to_addr(state.as_bytes(), &self.to) {
            tracing::debug!(%error, word = state, "systemd is not listening");
        }
    }

    /// Interval of watchdog notifications: half of systemd's time-out (`WATCHDOG_USEC`).
    pub fn watchdog() -> Option<Duration> {
        let micros: u64 = std::env::var("WATCHDOG_USEC").ok()?.parse().ok()?;
        Some(Duration::from_micros(micros / 2)).filter(|pause| !pause.is_zero())
    }
}

/// Sets the text that `systemctl status` shows beside the state of the unit.
pub fn status(text: &str) {
    if let Some(notify) = Notify::from_environment() {
        notify.send(&format!("STATUS={text}"));
    }
}

/// Sends READY, then watchdog notifications in the requested interval while `is_healthy` returns true.
pub async fn while_healthy(is_healthy: impl AsyncFn() -> bool) {
    let Some(notify) = Notify::from_environment() else { return std::future::pending().await };
    notify.send("READY=1");
    let Some(pause) = Notify::watchdog() else { return std::future::pending().await };
    loop {
        if is_healthy().await {
            notify.send("WATCHDOG=1");
        }
        tokio::time::sleep(pause).await;
    }
}

/// Notifies systemd of an orderly stop, so that it waits for the end of the process.
pub fn stopping() {
    if let Some(notify) = Notify::from_environment() {
        notify.send("STOPPING=1");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_notification_reaches_a_path_or_an_abstract_socket() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("notify");
        let by_path = UnixDatagram::bind(&path).unwrap();
        let name = format!("lyncpin-test-{}", std::process::id());
        let abstract_name = SocketAddr::from_abstract_name(&name).unwrap();
        let by_name = UnixDatagram::bind_addr(&abstract_name).unwrap();
        for (socket, name) in [(by_path, path.display().to_string()), (by_name, format!("@{name}"))] {
            Notify::to(&name).unwrap().send("READY=1");
            let mut state = [0; 16];
            let length = socket.recv(&mut state).unwrap();
            assert_eq!(&state[..length], b"READY=1");
        }
    }
}
