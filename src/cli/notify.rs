//! Notifies systemd that the service is ready, running or stopping (`sd_notify(3)`).

use libsystemd::daemon::{NotifyState, notify, watchdog_enabled};

/// Does nothing without systemd. An error is only logged, because systemd may not be listening.
fn send(state: NotifyState) {
    if let Err(error) = notify(false, std::slice::from_ref(&state)) {
        tracing::debug!(%error, word = %state, "systemd is not listening");
    }
}

/// Sets the text that `systemctl status` shows beside the state of the unit.
pub fn status(text: &str) {
    send(NotifyState::Status(text.to_owned()));
}

/// Sends READY. Then notifies the watchdog twice within its time-out, while `is_healthy` returns true.
pub async fn while_healthy(is_healthy: impl AsyncFn() -> bool) {
    send(NotifyState::Ready);
    let Some(timeout) = watchdog_enabled(false).filter(|timeout| !timeout.is_zero()) else {
        return std::future::pending().await;
    };
    loop {
        if is_healthy().await {
            send(NotifyState::Watchdog);
        }
        tokio::time::sleep(timeout / 2).await;
    }
}

/// Notifies systemd of an orderly stop, so that it waits for the end of the process.
pub fn stopping() {
    send(NotifyState::Stopping);
}
