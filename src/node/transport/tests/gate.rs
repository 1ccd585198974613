//! A stream behind a gate: what leaves the node after its lease has expired.

use futures_util::FutureExt;
use parking_lot::Mutex;
use tokio::time::{advance, sleep};

use super::certificates::*;
use super::*;

/// The test sets the lease. Clones share it.
#[derive(Clone)]
struct Lease(Arc<Mutex<LeaseState>>);

impl Lease {
    fn valid() -> Self {
        Self(Arc::new(Mutex::new(LeaseState::Valid)))
    }

    fn set(&self, state: LeaseState) {
        *self.0.lock() = state;
    }

    fn gate(&self) -> Gate {
        let lease = self.clone();
        Gate::new(move || *lease.0.lock())
    }
}

async fn rest_of(mut stream: Stream) -> Vec<u8> {
    let mut received = Vec::new();
    // Err: TLS reports that the stream ended without close_notify.
    let _ = stream.read_to_end(&mut received).await;
    received
}

#[tokio::test(start_paused = true)]
async fn held_bytes_leave_when_the_lease_is_back() {
    let (lease, (near, mut far)) = (Lease::valid(), Stream::memory(64));
    let mut near = near.behind(lease.gate());
    lease.set(LeaseState::Expired);
    let writing = tokio::spawn(async move { near.write_all(b"INFO").await });
    sleep(Duration::from_secs(4)).await;
    assert!(far.read_with(<[u8]>::len).now_or_never().is_none());
    lease.set(LeaseState::Valid);
    writing.await.unwrap().unwrap();
    assert_eq!(rest_of(far).await, b"INFO");
}

#[tokio::test(start_paused = true)]
async fn held_bytes_never_leave_after_a_fence_or_a_long_time_without_a_lease() {
    for state in [LeaseState::Fenced, LeaseState::Expired] {
        let (lease, (near, far)) = (Lease::valid(), Stream::memory(64));
        let mut near = near.behind(lease.gate());
        lease.set(state);
        assert_eq!(near.write_all(b"INFO").await.unwrap_err().kind(), io::ErrorKind::ConnectionAborted);
        lease.set(LeaseState::Valid);
        assert!(near.write_all(b"INFO").await.is_err() && near.shutdown().await.is_err(), "a part is missing");
        drop(near);
        assert_eq!(rest_of(far).await, b"");
    }
}

#[tokio::test(start_paused = true)]
async fn exempt_bytes_need_no_lease_but_do_not_carry_held_ones_along() {
    let (lease, (near, far)) = (Lease::valid(), Stream::memory(64));
    let mut near = near.behind(lease.gate().except(|bytes| bytes == b"503"));
    near.write_all(b"200").await.unwrap();
    near.flush().await.unwrap();
    lease.set(LeaseState::Expired);
    near.write_all(b"503").await.unwrap();
    near.flush().await.unwrap();
    assert!(near.write_all(b"200").now_or_never().is_none());
    assert!(near.write_all(b"503").await.is_err());
    drop(near);
    assert_eq!(rest_of(far).await, b"200503");
}

#[tokio::test(start_paused = true)]
async fn a_freeze_between_the_check_and_the_write_ends_the_stream_after_that_write() {
    let (lease, (near, far)) = (Lease::valid(), Stream::memory(64));
    let gate = Gate::new(move || {
        let state = std::mem::replace(&mut *lease.0.lock(), LeaseState::Expired);
        // The clock moves with the first poll.
        let _ = advance(Duration::from_secs(2)).now_or_never();
        state
    });
    let mut near = near.behind(gate);
    assert_eq!(near.write_all(b"first").await.unwrap_err().to_string(), "the lease expired during a write");
    assert!(near.write_all(b"second").await.is_err());
    drop(near);
    assert_eq!(rest_of(far).await, b"first");
}

#[tokio::test]
async fn bytes_in_the_buffer_of_tls_do_not_leave_after_a_fence() {
    let authority = Authority::new("contoso");
    let (_files, options) = gateway(&authority);
    let mut listener = Listener::bind(ListenOptions::default(), Some(rustls(options))).await.unwrap();
    let (lease, port) = (Lease::valid(), listener.address().port());
    let connector = front_end(&authority).behind(lease.gate());
    let (near, accepted) = tokio::join!(connector.connect("localhost", port, true), listener.accept());
    let (mut near, mut far) = (near.unwrap(), accepted.unwrap().stream);
    // The peer does not read, until the kernel's buffers and that of TLS are full.
    let mut accepted = 0;
    while let Some(written) = tokio::task::unconstrained(near.write(&[7; 16 * 1024])).now_or_never() {
        accepted += written.unwrap();
    }
    lease.set(LeaseState::Fenced);
    let ending = async move {
        let failed = [near.flush().await.is_err(), near.shutdown().await.is_err()];
        // Closed in order: the peer's unread session tickets would make the kernel discard its own buffer.
        socket2::SockRef::from(near.socket().unwrap()).shutdown(std::net::Shutdown::Write).unwrap();
        (failed, near)
    };
    let mut received = Vec::new();
    let (_, (failed, _near)) = tokio::join!(far.read_to_end(&mut received), ending);
    assert_eq!(failed, [true, true]);
    assert!((1..accepted).contains(&received.len()), "{} of {accepted} bytes", received.len());
}
