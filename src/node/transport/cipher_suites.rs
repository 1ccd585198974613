//! Recognises a TLS handshake that has failed because the server is too old for rustls.

use std::error::Error;
use std::io;

use rustls::AlertDescription;

/// What such a server offers, for messages.
pub const OLD_CIPHER_SUITES: &str = "only old cipher suites or TLS versions, as Windows Server 2012 R2 and older do";

/// Whether the server has answered that it shares no cipher suite or version. An I/O error may wrap the cause.
pub fn has_no_common_suite(error: &(dyn Error + 'static)) -> bool {
    if let Some(cause) = error.downcast_ref::<io::Error>().and_then(io::Error::get_ref) {
        return has_no_common_suite(cause);
    }
    matches!(
        error.downcast_ref::<rustls::Error>(),
        Some(
            rustls::Error::PeerIncompatible(_)
                | rustls::Error::AlertReceived(
                    AlertDescription::HandshakeFailure
                        | AlertDescription::InsufficientSecurity
                        | AlertDescription::ProtocolVersion
                )
        )
    )
}

/// Whether the server has ended the connection. During a handshake, Windows does so instead of sending an alert, both
/// without a common cipher suite and without a certificate.
pub fn has_hung_up(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::ConnectionReset | io::ErrorKind::UnexpectedEof)
}
