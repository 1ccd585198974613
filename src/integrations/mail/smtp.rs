//! The connection to the mail server. Everything here blocks. Files are read for each connection, so a new password
//! needs no reload.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use lettre::Message;
use lettre::message::Mailbox;
use lettre::message::header::{ContentType, HeaderName, HeaderValue, MIME_VERSION_1_0};
use lettre::transport::smtp;
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS, Mechanism};
use lettre::transport::smtp::client::{CertificateStore, SmtpConnection, TlsParameters};
use lettre::transport::smtp::commands::{Data, Mail as MailFrom, Rcpt};
use lettre::transport::smtp::extension::{ClientId, MailBodyParameter, MailParameter};
use lettre::transport::smtp::response::{Response, Severity};
use lyncpin_cluster::dns;
use lyncpin_node::clock::since_epoch;
use lyncpin_node::entra::EntraError;
use lyncpin_node::transport::{Trust, source_address};
use lyncpin_proto::config::{Host, Mail, MailSecurity, Secret, SecretError};

use super::letter::Letter;

/// The time limit for connecting, and for each reply.
const REPLY_TIMEOUT: Duration = Duration::from_secs(20);
/// The port on which a server begins with TLS (RFC 8314 §3.3).
const TLS_PORT: u16 = 465;

/// The mail was not sent. After `Smtp`, `Unexpected` and `TimedOut` it may have been.
#[derive(Debug, thiserror::Error)]
pub(super) enum MailError {
    #[error(transparent)]
    Smtp(#[from] smtp::Error),
    /// The server works, but has refused this mail or its recipients.
    #[error(transparent)]
    Refused(smtp::Error),
    #[error("the server has given the unexpected reply {}", .0.code())]
    Unexpected(Response),
    #[error(transparent)]
    Name(io::Error),
    #[error("the server does not answer")]
    TimedOut,
    #[error("no greeting; port {TLS_PORT} needs security = \"tls\"")]
    NeedsTls,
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
    #[error("no thread can be started: {0}")]
    Thread(io::Error),
}

impl MailError {
    /// Whether the server has answered 5xx: the same attempt would fail again.
    pub fn is_permanent(&self) -> bool {
        matches!(self, Self::Smtp(error) | Self::Refused(error) | Self::NeedsToken(error) | Self::TokenRefused(error) if error.is_permanent())
    }
}

/// One connection.
pub(super) struct Delivery {
    pub settings: Mail,
    /// The pair's name, for the greeting.
    pub own_name: Host,
    /// Replaces the password.
    pub token: Option<Secret>,
}

/// A recipient whom the server has refused, and its reply.
pub(super) type Refused = (String, smtp::Error);

impl Delivery {
    /// Without a letter, it only logs in. Succeeds if the server accepts any recipient, because one closed mailbox must
    /// not silence all alerts. Returns the others.
    pub fn run(&self, letter: Option<Letter>) -> Result<Vec<Refused>, MailError> {
        let message = letter.map(|letter| message(&self.settings, letter)).transpose()?;
        let mut connection = self.connect_to_any()?;
        let sent = self.log_in(&mut connection).and_then(|()| match &message {
            Some(message) => send(&mut connection, message).map_err(|error| match error {
                MailError::Smtp(error) if error.status().is_some() => MailError::Refused(error),
                other => other,
            }),
            None => Ok(Vec::new()),
        });
        // It sends QUIT, too.
        connection.abort();
        sent
    }

    fn host(&self) -> &str {
        self.settings.server.as_ref().map_or("", Host::as_str)
    }

    /// Tries the server's addresses until one of them replies.
    fn connect_to_any(&self) -> Result<SmtpConnection, MailError> {
        let mut failure = MailError::TimedOut;
        for address in dns::lookup_blocking(self.host(), self.settings.port()).map_err(MailError::Name)? {
            failure = match self.connect(address) {
                Ok(connection) => return Ok(connection),
                Err(MailError::Smtp(error)) if error.status().is_some() => return Err(error.into()),
                Err(MailError::Smtp(error)) if is_silence(&error) => {
                    let needs_tls = address.port() == TLS_PORT && self.settings.security != MailSecurity::Tls;
                    if needs_tls { MailError::NeedsTls } else { MailError::TimedOut }
                }
                Err(error) => error,
            };
        }
        Err(failure)
    }

    fn connect(&self, address: SocketAddr) -> Result<SmtpConnection, MailError> {
        let security = self.settings.security;
        let greeting = self.greeting(address);
        // lettre checks the handshake's signature. The certificate is checked below, by the rules of all other
        // connections, and only the greeting is sent before.
        let tls = TlsParameters::builder(self.host().to_owned())
            .certificate_store(CertificateStore::None)
            .dangerous_accept_invalid_certs(true)
            .dangerous_accept_invalid_hostnames(true)
            .build()?;
        let from_start = (security == MailSecurity::Tls).then_some(&tls);
        let mut connection = SmtpConnection::connect(address, Some(REPLY_TIMEOUT), &greeting, from_start, None)?;
        if security == MailSecurity::StartTls {
            connection.starttls(&tls, &greeting)?;
        }
        if security != MailSecurity::Plain {
            let trust = Trust::file_or_machine(self.settings.authorities.as_deref());
            trust.verify(self.host(), connection.certificate_chain()?).map_err(MailError::Certificate)?;
        }
        Ok(connection)
    }

    /// A whole DNS name, or else this machine's address (RFC 5321 §4.1.4).
    fn greeting(&self, server: SocketAddr) -> ClientId {
        let name = self.own_name.as_str();
        if name.contains('.') && name.parse::<IpAddr>().is_err() {
            return ClientId::Domain(name.to_owned());
        }
        match source_address(server.ip()) {
            Ok(IpAddr::V4(address)) => ClientId::Ipv4(address),
            Ok(IpAddr::V6(address)) => ClientId::Ipv6(address),
            // There is no route, so the connection fails.
            Err(_) => ClientId::default(),
        }
    }

    fn log_in(&self, connection: &mut SmtpConnection) -> Result<(), MailError> {
        let (secret, mechanisms) = match (&self.token, self.settings.password()) {
            (Some(token), _) => (token.clone(), &[Mechanism::Xoauth2][..]),
            (None, Some(password)) => (password.load()?, DEFAULT_MECHANISMS),
            (None, None) => return Ok(()),
        };
        let user = self.settings.user.clone().unwrap_or_default();
        match connection.auth(mechanisms, &Credentials::new(user, secret.reveal().to_owned())) {
            Ok(_) => Ok(()),
            Err(error) if self.token.is_some() && error.is_permanent() => Err(MailError::TokenRefused(error)),
            // The enhanced status with which Microsoft 365 refuses all passwords.
            Err(error) if self.token.is_none() && error.to_string().contains("5.7.139") => {
                Err(MailError::NeedsToken(error))
            }
            Err(error) => Err(error.into()),
        }
    }
}

/// A read that times out fails with `WouldBlock`.
fn is_silence(error: &smtp::Error) -> bool {
    let cause = std::error::Error::source(error).and_then(|cause| cause.downcast_ref::<io::Error>());
    error.is_timeout() || cause.is_some_and(|cause| cause.kind() == io::ErrorKind::WouldBlock)
}

/// lettre's own function does not report which recipients were refused.
fn send(connection: &mut SmtpConnection, message: &Message) -> Result<Vec<Refused>, MailError> {
    let envelope = message.envelope();
    let bytes = message.formatted();
    let options = if bytes.is_ascii() {
        Vec::new()
    } else {
        vec![MailParameter::SmtpUtfEight, MailParameter::Body(MailBodyParameter::EightBitMime)]
    };
    connection.command(MailFrom::new(envelope.from().cloned(), options))?;
    let mut refused = Vec::new();
    for recipient in envelope.to() {
        match connection.command(Rcpt::new(recipient.clone(), Vec::new())) {
            Ok(_) => {}
            Err(error) if error.status().is_some() && refused.len() + 1 < envelope.to().len() => {
                refused.push((recipient.to_string(), error));
            }
            Err(error) => return Err(error.into()),
        }
    }
    expect(connection.command(Data)?, Severity::PositiveIntermediate)?;
    expect(connection.message(&bytes)?, Severity::PositiveCompletion)?;
    Ok(refused)
}

fn expect(reply: Response, wanted: Severity) -> Result<(), MailError> {
    if reply.code().severity == wanted { Ok(()) } else { Err(MailError::Unexpected(reply)) }
}

fn message(settings: &Mail, Letter { subject, body, reply_to }: Letter) -> Result<Message, MailError> {
    let from: Mailbox = settings.from.as_deref().unwrap_or_default().parse()?;
    let id = format!("<lyncpin.{}@{}>", since_epoch().as_nanos(), from.email.domain());
    // Prevents out-of-office replies (RFC 3834).
    let automatic = HeaderValue::new(HeaderName::new_from_ascii_str("Auto-Submitted"), "auto-generated".to_owned());
    let mut builder = Message::builder().from(from).subject(subject).message_id(Some(id)).raw_header(automatic);
    for recipient in &settings.to {
        builder = builder.to(recipient.parse()?);
    }
    // A sender's invalid address must not stop the mail.
    if let Some(Ok(address)) = reply_to.map(|address| address.parse::<Mailbox>()) {
        builder = builder.reply_to(address);
    }
    Ok(builder.header(MIME_VERSION_1_0).header(ContentType::TEXT_PLAIN).body(body)?)
}
