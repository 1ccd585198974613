//! The connection to the mail server. Everything here blocks. Files are read for each connection, so a new password
//! needs no reload.

use std::io;
use std::net::IpAddr;
use std::time::Duration;

use lettre::message::Mailbox;
use lettre::message::header::{ContentType, HeaderName, HeaderValue, MIME_VERSION_1_0};
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, CertificateStore, Tls, TlsParameters};
use lettre::transport::smtp::{self, SmtpTransportBuilder};
use lettre::{Message, SmtpTransport, Transport};

use super::letter::Letter;
use crate::clock::since_epoch;
use crate::config::{Mail, MailSecurity, SecretError, pem};
use crate::dns;

/// For connecting, and for each reply.
const REPLY_TIMEOUT: Duration = Duration::from_secs(20);

/// The mail was not sent. After `Smtp` and `TimedOut` it may have been.
#[derive(Debug, thiserror::Error)]
pub(super) enum MailError {
    #[error(transparent)]
    Smtp(#[from] smtp::Error),
    #[error(transparent)]
    Name(io::Error),
    #[error("the server does not answer")]
    TimedOut,
    #[error(transparent)]
    Password(#[from] SecretError),
    #[error("the file of the authorities cannot be read: {0}")]
    Authorities(io::Error),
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
        matches!(self, Self::Smtp(error) if error.is_permanent())
    }
}

/// The purpose of a connection.
pub(super) enum Request {
    /// Only logs in.
    Probe,
    /// Succeeds if the server accepts any recipient: one closed mailbox must not silence all alerts.
    Alert(Letter),
    /// Succeeds if the server accepts every recipient.
    Test(Letter),
}

/// Tries the server's addresses until one of them replies.
pub(super) fn execute(settings: &Mail, request: Request) -> Result<(), MailError> {
    let host = settings.server.as_ref().map_or("", |host| host.as_str());
    let is_alert = matches!(request, Request::Alert(_));
    let message = match request {
        Request::Probe => None,
        Request::Alert(letter) | Request::Test(letter) => Some(message(settings, letter)?),
    };
    let mut outcome = Err(MailError::TimedOut);
    for address in dns::lookup_blocking(host, settings.port()).map_err(MailError::Name)? {
        let transport = transport(settings, host, address.ip())?.allow_partial_recipients(is_alert).build();
        let is_done = match &message {
            None => transport.test_connection(),
            Some(message) => transport.send(message).map(|_| true),
        };
        match is_done {
            Ok(true) => return Ok(()),
            Ok(false) => outcome = Err(MailError::TimedOut),
            Err(error) if error.status().is_some() => return Err(error.into()),
            Err(error) => outcome = Err(error.into()),
        }
    }
    outcome
}

fn transport(settings: &Mail, host: &str, address: IpAddr) -> Result<SmtpTransportBuilder, MailError> {
    let tls = match settings.security {
        MailSecurity::StartTls => Tls::Required(trust(settings, host)?),
        MailSecurity::Tls => Tls::Wrapper(trust(settings, host)?),
        MailSecurity::Plain => Tls::None,
    };
    // Its danger is the default without TLS, which the next call replaces.
    let builder = SmtpTransport::builder_dangerous(address.to_string()).tls(tls);
    let builder = builder.port(settings.port()).timeout(Some(REPLY_TIMEOUT));
    Ok(match settings.user.clone().zip(settings.password()) {
        Some((user, password)) => builder.credentials(Credentials::new(user, password.load()?.reveal().to_owned())),
        None => builder,
    })
}

fn trust(settings: &Mail, host: &str) -> Result<TlsParameters, MailError> {
    let mut builder = TlsParameters::builder(host.to_owned());
    if let Some(path) = &settings.authorities {
        let authorities = Certificate::from_pem(&pem(std::fs::read(path).map_err(MailError::Authorities)?))?;
        builder = builder.certificate_store(CertificateStore::None).add_root_certificate(authorities);
    }
    Ok(builder.build()?)
}

fn message(settings: &Mail, Letter { subject, body }: Letter) -> Result<Message, MailError> {
    let from: Mailbox = settings.from.as_deref().unwrap_or_default().parse()?;
    let id = format!("<lyncpin.{}@{}>", since_epoch().as_nanos(), from.email.domain());
    // Prevents out-of-office replies (RFC 3834).
    let automatic = HeaderValue::new(HeaderName::new_from_ascii_str("Auto-Submitted"), "auto-generated".to_owned());
    let mut builder = Message::builder().from(from).subject(subject).message_id(Some(id)).raw_header(automatic);
    for recipient in &settings.to {
        builder = builder.to(recipient.parse()?);
    }
    Ok(builder.header(MIME_VERSION_1_0).header(ContentType::TEXT_PLAIN).body(body)?)
}
