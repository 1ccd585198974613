//! Why connections were refused: stable names and their counters.

use std::sync::atomic::{AtomicU64, Ordering};

use tokio::time::Instant;

macro_rules! refused {
    ($($(#[$doc:meta])* $variant:ident = $name:literal,)*) => {
        /// Why a connection never became a flow. The names appear in logs and counters and do not change.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
        pub enum Refused { $($(#[$doc])* #[error($name)] $variant,)* }

        impl Refused {
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => $name,)* }
            }
        }
    };
}

refused! {
    /// The address is on no allow-list. Behind a load balancer, this is the announced address.
    PeerNotTrusted = "peer_not_trusted",
    /// A load balancer sent no PROXY header: enable `send-proxy-v2` there.
    ProxyHeaderMissing = "proxy_header_missing",
    /// A load balancer sent the text form: it uses `send-proxy`, but needs `send-proxy-v2`.
    ProxyHeaderVersion1 = "proxy_header_version_1",
    /// The header is incomplete, too long, or of an unknown kind.
    ProxyHeaderMalformed = "proxy_header_malformed",
    /// A peer that is not a load balancer sent a PROXY header.
    ProxyHeaderUnexpected = "proxy_header_unexpected",
    /// Not TLS, or no common version, cipher suite or signature algorithm.
    HandshakeFailed = "handshake_failed",
    /// Header and handshake were not complete before the deadline.
    HandshakeTimedOut = "handshake_timed_out",
    /// The limit of simultaneous handshakes was reached, and this one was the oldest.
    HandshakeDisplaced = "handshake_displaced",
    /// The peer closed the connection before it had sent enough. A load balancer's TCP health check looks like
    /// this.
    ClosedEarly = "closed_early",
    CertificateMissing = "certificate_missing",
    CertificateExpired = "certificate_expired",
    CertificateNotYetValid = "certificate_not_yet_valid",
    CertificateUnknownIssuer = "certificate_unknown_issuer",
    /// No clientAuth in the extended key usage. Many Lync front ends have serverAuth only: see
    /// [`ClientPurpose`](super::ClientPurpose).
    CertificateWrongPurpose = "certificate_wrong_purpose",
    CertificateNameNotAllowed = "certificate_name_not_allowed",
    /// Signed with SHA-1 or MD5, which can be forged: the peer's certificate or one between it and the root.
    CertificateWeakSignature = "certificate_weak_signature",
    /// An RSA key under 2048 bits, of the peer, of the root, or between them.
    CertificateShortKey = "certificate_short_key",
    /// Any other fault of the certificate: encoding, signature, constraints.
    CertificateInvalid = "certificate_invalid",
    /// Our own certificate, its key or the authorities have been broken since the node started.
    NoCertificate = "no_certificate",
    /// No file descriptor is left except the reserved ones: raise `LimitNOFILE`.
    NoDescriptor = "no_descriptor",
    TooManyConnectionsOfPeer = "too_many_connections_of_peer",
    TooManyConnections = "too_many_connections",
}

/// The counters of one listener since its start.
#[derive(Debug)]
pub struct Counters {
    since: Instant,
    accepted: AtomicU64,
    accept_failed: AtomicU64,
    refused: [AtomicU64; Refused::ALL.len()],
    /// Milliseconds after `since` when the reason was last logged, plus one. 0: never.
    logged_ms: [AtomicU64; Refused::ALL.len()],
}

impl Counters {
    pub(super) fn new() -> Self {
        Self {
            since: Instant::now(),
            accepted: AtomicU64::new(0),
            accept_failed: AtomicU64::new(0),
            refused: [const { AtomicU64::new(0) }; _],
            logged_ms: [const { AtomicU64::new(0) }; _],
        }
    }

    /// Connections passed to the application.
    #[cfg(test)]
    pub(crate) fn accepted(&self) -> u64 {
        self.accepted.load(Ordering::Relaxed)
    }

    /// How often `accept` itself failed, mostly for lack of file descriptors: raise the limit.
    #[cfg(test)]
    pub(crate) fn accept_failed(&self) -> u64 {
        self.accept_failed.load(Ordering::Relaxed)
    }

    #[cfg(test)]
    pub(crate) fn refused(&self, reason: Refused) -> u64 {
        self.refused[reason as usize].load(Ordering::Relaxed)
    }

    #[cfg(test)]
    pub(crate) fn refused_total(&self) -> u64 {
        self.refused.iter().map(|count| count.load(Ordering::Relaxed)).sum()
    }

    pub(super) fn count_accepted(&self) {
        self.accepted.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn count_accept_failed(&self) {
        self.accept_failed.fetch_add(1, Ordering::Relaxed);
    }

    /// Counts a refusal. Returns whether it may be logged: one line per second and reason, so that a flood of
    /// refused peers does not flood the log.
    pub(super) fn count(&self, reason: Refused) -> bool {
        self.refused[reason as usize].fetch_add(1, Ordering::Relaxed);
        let now_ms = u64::try_from(self.since.elapsed().as_millis()).unwrap_or(u64::MAX - 1) + 1;
        is_log_due(&self.logged_ms[reason as usize], now_ms)
    }
}

/// Allows one log line a second. `last`: the time of the last line; 0: there was none.
pub(super) fn is_log_due(last: &AtomicU64, now_ms: u64) -> bool {
    let last_ms = last.load(Ordering::Relaxed);
    (last_ms == 0 || now_ms.abs_diff(last_ms) >= 1000)
        && last.compare_exchange(last_ms, now_ms, Ordering::Relaxed, Ordering::Relaxed).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_reason_has_a_name_of_its_own_and_a_counter() {
        let names: std::collections::BTreeSet<_> = Refused::ALL.iter().map(|reason| reason.name()).collect();
        assert_eq!(names.len(), Refused::ALL.len());
        let counters = Counters::new();
        for reason in Refused::ALL {
            counters.count(*reason);
        }
        assert!(Refused::ALL.iter().all(|reason| counters.refused(*reason) == 1));
        assert_eq!(counters.refused_total(), Refused::ALL.len() as u64);
    }

    #[tokio::test(start_paused = true)]
    async fn a_flood_of_refusals_becomes_one_line_a_second() {
        let counters = Counters::new();
        let lines = (0..1000).filter(|_| counters.count(Refused::PeerNotTrusted)).count();
        assert_eq!(lines, 1);
        tokio::time::advance(std::time::Duration::from_millis(1000)).await;
        assert!(counters.count(Refused::PeerNotTrusted));
        assert!(!counters.count(Refused::PeerNotTrusted));
    }
}
