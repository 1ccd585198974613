//! Why a mail was not accepted.

use std::io;
use std::time::Duration;

use lettre::transport::smtp;
use lettre::transport::smtp::response::Response;
use lyncpin_config::SecretError;
use lyncpin_node::entra::EntraError;
use lyncpin_node::transport::OLD_CIPHER_SUITES;

const REASON_CHARS_MAX: usize = 300;

/// The mail was not sent, unless [`Self::may_be_delivered`].
#[derive(Debug, thiserror::Error)]
pub(super) enum MailError {
    #[error(transparent)]
    Smtp(#[from] smtp::Error),
    #[error("the server refuses the log-in: {0}")]
    LogIn(smtp::Error),
    #[error("the server refuses the sender: {0}")]
    Sender(smtp::Error),
    #[error("the server refuses the mail: {0}")]
    Content(smtp::Error),
    #[error("the connection broke before the server confirmed the mail: {0}")]
    Unconfirmed(smtp::Error),
    #[error("the server does not answer the end of the mail")]
    ConfirmationTimedOut,
    #[error("the server's reply to a mail is not UTF-8, so that mail may not have been accepted; it is not repeated")]
    UnreadableReply,
    #[error("the server has given the unexpected reply {}", .0.code())]
    Unexpected(Response),
    #[error(transparent)]
    Name(io::Error),
    #[error("the server does not answer")]
    TimedOut,
    #[error("the server has not confirmed the mail within {} s; it may still arrive", .0.as_secs())]
    TestTimedOut(Duration),
    #[error("no greeting; port 465 needs security = \"tls\"")]
    NeedsTls,
    #[error("the server offers {OLD_CIPHER_SUITES}")]
    OldTls,
    #[error("the server has ended the TLS handshake: it has no certificate, or offers {OLD_CIPHER_SUITES}")]
    HandshakeEnded,
    #[error("the address has letters before the @ that need SMTPUTF8, which the server does not offer")]
    NeedsUtf8,
    #[error(transparent)]
    Password(#[from] SecretError),
    #[error(
        "the server accepts no password; log in with an application's token: docs/operate/monitoring.md#microsoft-365 ({0})"
    )]
    NeedsToken(smtp::Error),
    #[error(
        "the server refuses the application's token; a tenant's security defaults can be the cause: docs/operate/monitoring.md#microsoft-365 ({0})"
    )]
    TokenRefused(smtp::Error),
    #[error("Entra ID has issued no token: {0}{remedy}", remedy = .0.sign_in_remedy().map(|remedy| format!("; {remedy}")).unwrap_or_default())]
    Token(#[from] EntraError),
    #[error("its certificate is not accepted: {0}")]
    Certificate(io::Error),
    #[error(transparent)]
    Address(#[from] lettre::address::AddressError),
    #[error(transparent)]
    Message(#[from] lettre::error::Error),
}

impl MailError {
    /// Whether the same attempt would fail again, as after a 5xx reply.
    pub fn is_permanent(&self) -> bool {
        match self {
            Self::Smtp(error)
            | Self::LogIn(error)
            | Self::Sender(error)
            | Self::Content(error)
            | Self::NeedsToken(error)
            | Self::TokenRefused(error) => error.is_permanent(),
            Self::NeedsUtf8 | Self::Address(_) | Self::Message(_) => true,
            _ => false,
        }
    }

    /// Whether the server may have the whole mail, so that a repetition may deliver a further copy.
    pub fn may_be_delivered(&self) -> bool {
        matches!(
            self,
            Self::Unconfirmed(_)
                | Self::ConfirmationTimedOut
                | Self::UnreadableReply
                | Self::Unexpected(_)
                | Self::TestTimedOut(_)
        )
    }

    /// The text for the status. The server chooses a part of it, so it is limited to one short line.
    pub fn reason(&self) -> String {
        self.to_string().replace(char::is_control, " ").chars().take(REASON_CHARS_MAX).collect()
    }
}
