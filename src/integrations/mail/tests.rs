//! The mailer against a scripted server. The tests move the clock instead of waiting.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{Mail, MailSecurity};
use lyncpin_core::call_records::call_back::CallBack;
use lyncpin_node::clock::now_ms;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::time::{advance, pause, resume, timeout};

use super::alerts::{note_outcome, start_due};
use super::error::MailError;
use super::ledger::Ledger;
use super::letter::{self, Letter, Sender};
use super::mailer::{Mailer, Outcome};
use super::outbox::Outbox;
use super::smtp::{REPLY_TIMEOUT, Server};

const BEN: &str = "ben@contoso.com";
const CLARA: &str = "clara@contoso.com";

pub(super) fn sender() -> Sender {
    Sender { site: "site".into(), node: "node1".into() }
}

async fn skip(seconds: u64) {
    pause();
    advance(Duration::from_secs(seconds)).await;
    resume();
}

/// The server's side of one connection.
struct Peer(BufReader<TcpStream>);

impl Peer {
    async fn accept(listener: &TcpListener) -> Self {
        Self(BufReader::new(listener.accept().await.unwrap().0))
    }

    async fn greeted(listener: &TcpListener) -> Self {
        let mut peer = Self::accept(listener).await;
        peer.greet().await;
        peer
    }

    async fn greet(&mut self) {
        self.write("220 mail.contoso.com").await;
        self.answer("EHLO ", "250-mail.contoso.com\r\n250-STARTTLS\r\n250 AUTH PLAIN").await;
    }

    async fn write(&mut self, reply: &str) {
        self.0.write_all(format!("{reply}\r\n").as_bytes()).await.unwrap();
    }

    async fn read_until(&mut self, end: &str) -> String {
        let mut text = String::new();
        while !text.ends_with(end) {
            assert_ne!(self.0.read_line(&mut text).await.unwrap(), 0, "the client has closed the connection");
        }
        text
    }

    async fn answer(&mut self, command: &str, reply: &str) {
        let line = self.read_until("\r\n").await;
        assert!(line.starts_with(command), "{line}");
        self.write(reply).await;
    }

    /// Answers each recipient with its reply, and returns the mail without confirming it.
    async fn receive(&mut self, recipients: &[(&str, &str)]) -> String {
        self.answer("MAIL FROM:<lyncpin@contoso.com>\r\n", "250 OK").await;
        for (address, reply) in recipients {
            self.answer(&format!("RCPT TO:<{address}>\r\n"), reply).await;
        }
        self.answer("DATA", "354 Go on").await;
        self.read_until("\r\n.\r\n").await
    }

    async fn accept_mail(listener: &TcpListener, recipients: &[(&str, &str)]) -> String {
        let mut peer = Self::greeted(listener).await;
        let mail = peer.receive(recipients).await;
        peer.write("250 Queued").await;
        mail
    }
}

async fn server() -> (TcpListener, Server) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let settings = Mail {
        server: "127.0.0.1".parse().ok(),
        port: Some(listener.local_addr().unwrap().port()),
        security: MailSecurity::Plain,
        from: Some("lyncpin@contoso.com".into()),
        to: vec![BEN.into()],
        ..Mail::default()
    };
    (listener, Server { settings, own_name: "phone.contoso.com".parse().unwrap() })
}

fn mailer(server: Server) -> Arc<Mailer> {
    Mailer::new(server, sender()).unwrap()
}

fn message(address: &str) -> Letter {
    let mut call_back = CallBack::default();
    call_back.call.started_ms = 1_800_000_000_000;
    letter::message(&call_back, address, None)
}

/// Starts the mail that is due, and returns its address.
fn start(outbox: &mut Outbox<&'static str>, waiting: &[&'static str]) -> Option<&'static str> {
    let address = waiting[outbox.due(waiting)?];
    outbox.start(address, vec![address.into()], message(address));
    Some(address)
}

/// The address of the next mail that ends, and whether it was accepted.
async fn ended(outbox: &mut Outbox<&'static str>) -> (&'static str, bool) {
    let (address, outcome) = outbox.next(&[]).await.unwrap();
    (address, matches!(outcome, Outcome::Answered(refused) if refused.is_empty()))
}

#[tokio::test]
async fn a_mail_waits_as_long_as_rfc_5321_4_5_3_2_allows_and_delays_no_other() {
    let (listener, server) = server().await;
    let mut outbox = Outbox::new(mailer(server));
    assert_eq!(start(&mut outbox, &[BEN, CLARA]), Some(BEN));
    let mut slow = Peer::accept(&listener).await;
    skip(240).await;
    slow.greet().await;
    slow.receive(&[(BEN, "250 OK")]).await;
    skip(540).await;

    assert_eq!(start(&mut outbox, &[BEN, CLARA]), Some(CLARA));
    Peer::accept_mail(&listener, &[(CLARA, "250 OK")]).await;
    assert_eq!(ended(&mut outbox).await, (CLARA, true));
    assert_eq!(start(&mut outbox, &[BEN]), None);
    slow.write("250 Queued").await;
    assert_eq!(ended(&mut outbox).await, (BEN, true));
}

#[tokio::test]
async fn an_unconfirmed_mail_is_repeated_unchanged_after_the_others() {
    let (listener, server) = server().await;
    let mailer = mailer(server);
    let mut outbox = Outbox::new(mailer.clone());
    start(&mut outbox, &[BEN]);
    let mut silent = Peer::greeted(&listener).await;
    let first = silent.receive(&[(BEN, "250 OK")]).await;
    skip(601).await;
    assert_eq!(ended(&mut outbox).await, (BEN, false));
    assert!(mailer.alert().unwrap().message.contains("does not answer"));
    skip(60).await;

    assert_eq!(start(&mut outbox, &[BEN, CLARA]), Some(CLARA));
    let other = Peer::accept_mail(&listener, &[(CLARA, "250 OK")]).await;
    ended(&mut outbox).await;
    assert_eq!(start(&mut outbox, &[BEN]), Some(BEN));
    assert_eq!(Peer::accept_mail(&listener, &[(BEN, "250 OK")]).await, first);
    assert!(first.contains("Date: Fri, 15 Jan 2027 08:00:00 +0000"), "{first}");
    assert!(first.contains(&message(BEN).id) && !other.contains(&message(BEN).id));
}

#[tokio::test]
async fn a_mail_that_is_never_confirmed_is_sent_eight_times() {
    let (listener, server) = server().await;
    let mut outbox = Outbox::new(mailer(server));
    let mut given_up = Vec::new();
    // A deferred mail is no copy.
    for reply in [Some("451 Later")].into_iter().chain([None; 8]) {
        assert_eq!(start(&mut outbox, &[BEN]), Some(BEN));
        let mut peer = Peer::greeted(&listener).await;
        peer.receive(&[(BEN, "250 OK")]).await;
        if let Some(reply) = reply {
            peer.write(reply).await;
        }
        drop(peer);
        given_up.push(matches!(outbox.next(&[]).await, Some((_, Outcome::GivenUp))));
        skip(3_600).await;
    }
    assert_eq!(given_up.iter().position(|is_given_up| *is_given_up), Some(8));
}

#[tokio::test]
async fn an_alert_with_a_latin_1_reply_is_sent_once_and_the_status_names_the_reply() {
    let (listener, server) = server().await;
    let mailer = mailer(server);
    let (mut ledger, mut outbox) = (Ledger::open(None), Outbox::new(mailer.clone()));
    ledger.add(sender().test(now_ms()), Vec::new()).await;
    start_due(&mailer, &ledger, &mut outbox);
    let mut peer = Peer::greeted(&listener).await;
    peer.receive(&[(BEN, "250 OK")]).await;
    peer.0.write_all(b"250 f\xfcr Sie angenommen\r\n").await.unwrap();
    let (letter, outcome) = outbox.next(&[]).await.unwrap();
    note_outcome(&mailer, &mut ledger, &letter, outcome).await;
    assert_eq!(ledger.unsent(&mailer.settings().to, now_ms()), []);
    assert!(mailer.alert().unwrap().message.contains("is not UTF-8"));
}

#[tokio::test]
async fn a_refused_sender_is_reported_and_an_accepted_test_ends_the_pause() {
    let (listener, server) = server().await;
    let mailer = mailer(server);
    let mut outbox = Outbox::new(mailer.clone());
    start(&mut outbox, &[CLARA]);
    Peer::greeted(&listener).await.answer("MAIL FROM", "554 5.2.252 SendAsDenied").await;
    ended(&mut outbox).await;
    tokio::join!(mailer.probe(), Peer::greeted(&listener));
    let message = mailer.alert().unwrap().message;
    assert!(message.contains("refuses the sender") && message.contains("SendAsDenied"), "{message}");
    assert_eq!(outbox.due(&[CLARA]), None);

    assert!(tokio::join!(mailer.test(), Peer::accept_mail(&listener, &[(BEN, "250 OK")])).0.is_ok());
    assert!(mailer.alert().is_none());
    assert_eq!(outbox.due(&[CLARA]), Some(0));
}

#[tokio::test]
async fn a_wrong_password_is_sent_once_until_any_mail_is_accepted() {
    let (listener, mut server) = server().await;
    let password = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&password, "wrong\n").unwrap();
    (server.settings.user, server.settings.password_file) = (Some("lyncpin".into()), Some(password.path().into()));
    let mailer = mailer(server);
    let mut outbox = Outbox::new(mailer.clone());
    start(&mut outbox, &[BEN, CLARA]);
    let mut peer = Peer::greeted(&listener).await;
    skip(2).await;
    assert_eq!(start(&mut outbox, &[BEN, CLARA]), Some(CLARA));
    peer.answer("AUTH PLAIN", "535 5.7.8 Wrong").await;
    for _ in [BEN, CLARA] {
        assert!(matches!(outbox.next(&[]).await, Some((_, Outcome::NotTried))));
    }
    assert!(mailer.is_rejected() && mailer.alert().unwrap().message.contains("refuses the log-in"));
    skip(600).await;
    assert_eq!(outbox.due(&[BEN, CLARA]), None);
    mailer.end_pauses();
    assert_eq!(outbox.due(&[BEN, CLARA]), Some(0));
}

#[tokio::test]
async fn an_alert_is_repeated_only_for_a_deferred_recipient_also_after_a_restart() {
    let (listener, mut server) = server().await;
    server.settings.to = [BEN, CLARA, "gone@contoso.com"].map(str::to_owned).into();
    let mailer = mailer(server);
    let folder = tempfile::tempdir().unwrap();
    let open = || Ledger::open(Some(folder.path().join("mail.json")));
    open().add(sender().test(now_ms()), Vec::new()).await;

    let first = [(BEN, "250 OK"), (CLARA, "450 Greylisted"), ("gone@contoso.com", "550 Unknown")];
    let mut headers = Vec::new();
    for recipients in [&first[..], &[(CLARA, "250 OK")]] {
        let (mut ledger, mut outbox) = (open(), Outbox::new(mailer.clone()));
        start_due(&mailer, &ledger, &mut outbox);
        let mail = Peer::accept_mail(&listener, recipients).await;
        let kept = mail.lines().filter(|line| line.starts_with("Date:") || line.contains("<lyncpin."));
        headers.push(kept.map(str::to_owned).collect::<Vec<_>>());
        let (letter, outcome) = outbox.next(&[]).await.unwrap();
        note_outcome(&mailer, &mut ledger, &letter, outcome).await;
    }
    assert_eq!((headers[0].len(), &headers[0]), (2, &headers[1]));
    assert_eq!(open().unsent(&mailer.settings().to, now_ms()), []);
    assert!(mailer.alert().unwrap().message.contains("refuses mail to gone@contoso.com: "));
}

#[tokio::test]
async fn a_domain_is_sent_as_punycode_and_smtputf8_only_if_offered() {
    let (listener, server) = server().await;
    let mailer = mailer(server);
    let to = ["ben@müller.example", "jörg@contoso.com"].map(str::to_owned);
    let letter = Letter { reply_to: Some("anna@bücher.example".into()), body: "Grüße\n".into(), ..message(BEN) };
    let accepting = Peer::accept_mail(&listener, &[("ben@xn--mller-kva.example", "250 OK")]);
    let (outcome, mail) = tokio::join!(mailer.send(&to, &letter), accepting);
    assert!(mail.is_ascii() && mail.contains("Reply-To: anna@xn--bcher-kva.example"), "{mail}");
    let Outcome::Answered(refused) = outcome else { panic!("{outcome:?}") };
    assert!(matches!(refused.as_slice(), [(address, MailError::NeedsUtf8)] if *address == to[1]));
}

#[tokio::test]
async fn a_silent_address_leaves_time_for_the_next_one() {
    let ((silent, _), (listener, server)) = (server().await, server().await);
    let addresses: [SocketAddr; 2] = [&silent, &listener].map(|one| one.local_addr().unwrap());
    let script = async {
        let _silent = Peer::accept(&silent).await;
        skip(151).await;
        Peer::greeted(&listener).await
    };
    assert!(tokio::join!(server.connect_to_any(&addresses, REPLY_TIMEOUT), script).0.is_ok());
}

#[tokio::test]
async fn an_address_that_drops_packets_gets_only_its_share_of_twenty_seconds() {
    // The kernel drops further connections to a socket whose queue is full.
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let full = socket.listen(0).unwrap();
    let _queued = TcpStream::connect(full.local_addr().unwrap()).await.unwrap();
    let (listener, server) = server().await;
    let addresses: [SocketAddr; 2] = [&full, &listener].map(|one| one.local_addr().unwrap());
    let script = async {
        skip(11).await;
        timeout(Duration::from_secs(60), Peer::greeted(&listener)).await.unwrap()
    };
    assert!(tokio::join!(biased; server.connect_to_any(&addresses, REPLY_TIMEOUT), script).0.is_ok());
}

#[tokio::test]
async fn a_failed_handshake_names_old_cipher_suites() {
    const HANDSHAKE_FAILURE: &[u8] = b"\x15\x03\x03\x00\x02\x02\x28";
    for (answer, cause) in [(HANDSHAKE_FAILURE, "the server offers only old"), (&[][..], "has no certificate, or")] {
        let (listener, mut server) = server().await;
        server.settings.security = MailSecurity::StartTls;
        let script = async {
            let mut peer = Peer::greeted(&listener).await;
            peer.answer("STARTTLS", "220 Go on").await;
            assert_ne!(peer.0.read(&mut [0; 4096]).await.unwrap(), 0);
            peer.0.write_all(answer).await.unwrap();
        };
        let reason = tokio::join!(server.open(REPLY_TIMEOUT), script).0.err().unwrap().reason();
        assert!(reason.contains(cause) && reason.contains("Windows Server 2012 R2"), "{reason}");
    }
}
