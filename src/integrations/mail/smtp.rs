//! A connection to the mail server. Files are read for each connection, so a new password needs no reload.

use std::error::Error;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::str::Utf8Error;
use std::time::{Duration, UNIX_EPOCH};

use lettre::address::AddressError;
use lettre::message::Mailbox;
use lettre::message::header::{ContentType, HeaderName, HeaderValue, MIME_VERSION_1_0};
use lettre::transport::smtp;
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS, Mechanism};
use lettre::transport::smtp::client::{AsyncSmtpConnection, CertificateStore, TlsParameters};
use lettre::transport::smtp::commands::{Data, Mail as MailFrom, Rcpt};
use lettre::transport::smtp::extension::{ClientId, Extension, MailBodyParameter, MailParameter};
use lettre::transport::smtp::response::{Response, Severity};
use lettre::{Address, Message};
use lyncpin_cluster::dns;
use lyncpin_config::{Host, Mail, MailSecurity, Secret};
use lyncpin_node::entra;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::transport::{HttpClient, Trust, has_hung_up, has_no_common_suite, shares, source_address};
use tokio::time::{Instant, timeout};

use super::error::MailError;
use super::letter::Letter;

/// For TCP, to all addresses of the name together.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(20);
/// For the greeting, and for the reply to a command (RFC 5321 §4.5.3.2.1 to 4).
pub(super) const REPLY_TIMEOUT: Duration = Duration::from_secs(300);
/// For the reply to the mail's end. The server may already have delivered it (RFC 5321 §4.5.3.2.6).
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(600);
/// The reply to QUIT changes nothing.
const QUIT_TIMEOUT: Duration = Duration::from_secs(1);
const SIGN_IN_TIMEOUT: Duration = Duration::from_secs(10);
/// The service for which Entra ID issues the token.
const EXCHANGE_ONLINE: &str = "https://outlook.office365.com";
/// The port on which a server begins with TLS (RFC 8314 §3.3).
const TLS_PORT: u16 = 465;

/// The mail server, and this node's account there.
pub(super) struct Server {
    pub settings: Mail,
    /// The pair's name, for the greeting.
    pub own_name: Host,
}

/// A recipient who does not get the mail, and the reason.
pub(super) type Refused = (String, MailError);

/// A connection that is logged in.
pub(super) struct Connection(AsyncSmtpConnection);

impl Server {
    /// Connects and logs in. `limit`: for the greeting, and again for the log-in.
    pub async fn open(&self, limit: Duration) -> Result<Connection, MailError> {
        let token = self.token().await?;
        let addresses = dns::lookup(self.host(), self.settings.port()).await.map_err(MailError::Name)?;
        let mut connection = self.connect_to_any(&addresses, limit).await?;
        within(limit, self.log_in(&mut connection, token)).await??;
        Ok(Connection(connection))
    }

    fn host(&self) -> &str {
        self.settings.server.as_ref().map_or("", Host::as_str)
    }

    /// Mails are rare, so each gets a new token. `None`: the settings name no application.
    async fn token(&self) -> Result<Option<Secret>, MailError> {
        let Some(application) = self.settings.application() else { return Ok(None) };
        let trust = Trust::file_and_machine(self.settings.proxy_authorities.as_deref());
        let http = HttpClient::new(trust, self.settings.proxy_keys().proxy(), SIGN_IN_TIMEOUT);
        Ok(Some(entra::sign_in(&http, &application, EXCHANGE_ONLINE).await?.secret))
    }

    /// Tries the addresses until one of them greets. An address that cannot be reached hides no other one's error.
    pub async fn connect_to_any(
        &self,
        addresses: &[SocketAddr],
        limit: Duration,
    ) -> Result<AsyncSmtpConnection, MailError> {
        let for_tcp = CONNECT_TIMEOUT / u32::try_from(addresses.len().max(1)).unwrap_or(u32::MAX);
        let (mut answered, mut unreached) = (None, MailError::TimedOut);
        for (address, share) in shares(addresses, Instant::now() + limit) {
            match timeout(share, self.connect(address, for_tcp)).await {
                Ok(Ok(connection)) => return Ok(connection),
                Ok(Err(MailError::Smtp(error))) if io_cause(&error).is_some() => unreached = error.into(),
                Ok(Err(error)) => answered = Some(error),
                Err(_) => unreached = MailError::TimedOut,
            }
        }
        let lacks_tls = self.settings.port() == TLS_PORT && self.settings.security != MailSecurity::Tls;
        Err(match answered.unwrap_or(unreached) {
            MailError::TimedOut if lacks_tls => MailError::NeedsTls,
            MailError::Smtp(error) if lacks_tls && error.is_response() => MailError::NeedsTls,
            MailError::Smtp(error) if error.is_timeout() => MailError::TimedOut,
            error => error,
        })
    }

    async fn connect(&self, address: SocketAddr, for_tcp: Duration) -> Result<AsyncSmtpConnection, MailError> {
        let security = self.settings.security;
        let greeting = self.greeting(address);
        // lettre checks the handshake's signature. The certificate is checked below, by the rules of all other
        // connections, and only the greeting is sent before.
        let tls = TlsParameters::builder(self.host().to_owned())
            .certificate_store(CertificateStore::None)
            .dangerous_accept_invalid_certs(true)
            .dangerous_accept_invalid_hostnames(true)
            .build()?;
        let from_start = (security == MailSecurity::Tls).then(|| tls.clone());
        let mut connection =
            match AsyncSmtpConnection::connect_tokio1(address, Some(for_tcp), &greeting, from_start, None).await {
                Err(error) if security == MailSecurity::Tls => return Err(handshake_failure(error)),
                connected => connected?,
            };
        if security == MailSecurity::StartTls {
            connection.starttls(tls, &greeting).await.map_err(handshake_failure)?;
        }
        if security != MailSecurity::Plain {
            let trust = Trust::file_or_machine(self.settings.authorities.as_deref());
            let (host, chain) = (self.host().to_owned(), connection.certificate_chain()?);
            run_blocking(move || trust.verify(&host, chain)).await.map_err(MailError::Certificate)?;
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

    /// `token` replaces the password.
    async fn log_in(&self, connection: &mut AsyncSmtpConnection, token: Option<Secret>) -> Result<(), MailError> {
        let has_token = token.is_some();
        let (secret, mechanisms) = match (token, self.settings.password()) {
            (Some(token), _) => (token, &[Mechanism::Xoauth2][..]),
            (None, Some(password)) => (run_blocking(move || password.load()).await?, DEFAULT_MECHANISMS),
            (None, None) => return Ok(()),
        };
        let credentials = Credentials::new(self.settings.user.clone().unwrap_or_default(), secret.reveal().to_owned());
        match connection.auth(mechanisms, &credentials).await {
            Ok(_) => Ok(()),
            Err(error) if has_token && error.is_permanent() => Err(MailError::TokenRefused(error)),
            // The enhanced status with which Microsoft 365 refuses all passwords.
            Err(error) if !has_token && error.to_string().contains("5.7.139") => Err(MailError::NeedsToken(error)),
            Err(error) => Err(refusal(error, MailError::LogIn)),
        }
    }
}

impl Connection {
    /// Sends the mail to each recipient whom the server accepts, because one closed mailbox must not silence all alerts.
    /// Returns the others, which may be all. lettre's own function does not report them.
    pub async fn send(&mut self, from: &str, to: &[String], letter: &Letter) -> Result<Vec<Refused>, MailError> {
        let from = self.mailbox(from)?;
        let (mut recipients, mut refused) = (Vec::new(), Vec::new());
        for address in to {
            match self.mailbox(address) {
                Ok(mailbox) => recipients.push((address, mailbox)),
                Err(error) => refused.push((address.clone(), error)),
            }
        }
        if recipients.is_empty() {
            return Ok(refused);
        }

        // A sender's unusable address must not stop the mail.
        let reply_to = letter.reply_to.as_deref().and_then(|address| self.mailbox(address).ok());
        let listed = recipients.iter().map(|(_, mailbox)| mailbox.clone()).collect();
        let bytes = message(from.clone(), listed, reply_to, letter)?.formatted();
        let options = if bytes.is_ascii() {
            Vec::new()
        } else {
            vec![MailParameter::SmtpUtfEight, MailParameter::Body(MailBodyParameter::EightBitMime)]
        };
        let reply = within(REPLY_TIMEOUT, self.0.command(MailFrom::new(Some(from.email), options))).await?;
        reply.map_err(|error| refusal(error, MailError::Sender))?;
        for (address, mailbox) in recipients {
            match within(REPLY_TIMEOUT, self.0.command(Rcpt::new(mailbox.email, Vec::new()))).await? {
                Ok(_) => {}
                Err(error) if error.status().is_some() => refused.push((address.clone(), error.into())),
                Err(error) => return Err(error.into()),
            }
        }
        if refused.len() < to.len() {
            self.transfer(&bytes).await?;
        }
        Ok(refused)
    }

    async fn transfer(&mut self, bytes: &[u8]) -> Result<(), MailError> {
        let reply = within(REPLY_TIMEOUT, self.0.command(Data)).await?;
        expect(reply.map_err(|error| refusal(error, MailError::Content))?, Severity::PositiveIntermediate)?;
        match timeout(CONFIRMATION_TIMEOUT, self.0.message(bytes)).await.map_err(|_| MailError::ConfirmationTimedOut)? {
            Ok(reply) => expect(reply, Severity::PositiveCompletion),
            Err(error) if error.status().is_some() => Err(MailError::Content(error)),
            // lettre drops such a reply together with its code.
            Err(error) if error.source().is_some_and(<dyn Error>::is::<Utf8Error>) => Err(MailError::UnreadableReply),
            Err(error) => Err(MailError::Unconfirmed(error)),
        }
    }

    pub async fn quit(mut self) {
        // Err: the connection is closed anyway.
        let _ = timeout(QUIT_TIMEOUT, self.0.abort()).await;
    }

    /// The address with its domain as Punycode (RFC 5890). Only the part before the @ then needs SMTPUTF8 (RFC 6531).
    fn mailbox(&self, text: &str) -> Result<Mailbox, MailError> {
        let Mailbox { name, mut email } = text.parse::<Mailbox>()?;
        if !email.domain().is_ascii() {
            let domain = idna::domain_to_ascii(email.domain()).map_err(|_| AddressError::InvalidDomain)?;
            email = Address::new(email.user(), domain)?;
        }
        if !email.user().is_ascii() && !self.0.server_info().supports_feature(Extension::SmtpUtfEight) {
            return Err(MailError::NeedsUtf8);
        }
        Ok(Mailbox::new(name, email))
    }
}

async fn within<T>(limit: Duration, exchange: impl Future<Output = T>) -> Result<T, MailError> {
    timeout(limit, exchange).await.map_err(|_| MailError::TimedOut)
}

/// Names what the server has refused, if the error is its reply.
fn refusal(error: smtp::Error, refused: fn(smtp::Error) -> MailError) -> MailError {
    if error.status().is_some() { refused(error) } else { error.into() }
}

/// lettre may wrap it several times.
fn io_cause(error: &smtp::Error) -> Option<&io::Error> {
    std::iter::successors(error.source(), |&cause| cause.source()).find_map(|cause| cause.downcast_ref())
}

fn handshake_failure(error: smtp::Error) -> MailError {
    match io_cause(&error) {
        Some(cause) if has_no_common_suite(cause) => MailError::OldTls,
        Some(cause) if has_hung_up(cause) => MailError::HandshakeEnded,
        _ => error.into(),
    }
}

fn expect(reply: Response, wanted: Severity) -> Result<(), MailError> {
    if reply.code().severity == wanted { Ok(()) } else { Err(MailError::Unexpected(reply)) }
}

fn message(from: Mailbox, to: Vec<Mailbox>, reply_to: Option<Mailbox>, letter: &Letter) -> Result<Message, MailError> {
    let id = format!("<lyncpin.{}.{}@{}>", letter.date_ms, letter.id, from.email.domain());
    // Prevents out-of-office replies (RFC 3834).
    let automatic = HeaderValue::new(HeaderName::new_from_ascii_str("Auto-Submitted"), "auto-generated".to_owned());
    let mut builder = Message::builder()
        .from(from)
        .subject(letter.subject.clone())
        .message_id(Some(id))
        .date(UNIX_EPOCH + Duration::from_millis(letter.date_ms))
        .raw_header(automatic);
    for recipient in to {
        builder = builder.to(recipient);
    }
    if let Some(address) = reply_to {
        builder = builder.reply_to(address);
    }
    Ok(builder.header(MIME_VERSION_1_0).header(ContentType::TEXT_PLAIN).body(letter.body.clone())?)
}
