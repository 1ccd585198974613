//! A mail server that accepts exactly one order of commands (RFC 5321, RFC 3207, RFC 4954).

use std::cell::{Cell, RefCell};
use std::io;
use std::rc::Rc;

use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

trait Duplex: AsyncRead + AsyncWrite + Unpin {}

impl<T: AsyncRead + AsyncWrite + Unpin> Duplex for T {}

type Stream = BufReader<Box<dyn Duplex>>;

/// The usual one. The account is `lyncpin`, with the password `secret`.
const DIALOGUE: [(&str, &str); 5] = [
    ("EHLO ", "250-mail.contoso.com\r\n250 AUTH PLAIN\r\n"),
    ("AUTH PLAIN AGx5bmNwaW4Ac2VjcmV0\r\n", "235 OK\r\n"),
    ("MAIL FROM:<lyncpin@contoso.com>\r\n", "250 OK\r\n"),
    ("RCPT TO:<grace@contoso.com>\r\n", "250 OK\r\n"),
    ("DATA\r\n", "354 Go on\r\n"),
];

#[derive(Default)]
pub struct MailServer {
    pub port: u16,
    /// If set, each connection is answered 421.
    pub is_busy: Cell<bool>,
    /// The beginning of each command, and its reply.
    pub dialogue: RefCell<Vec<(&'static str, &'static str)>>,
    /// For a dialogue with STARTTLS.
    pub tls: RefCell<Option<TlsAcceptor>>,
    pub mails: RefCell<Vec<String>>,
}

impl MailServer {
    pub async fn start() -> Rc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = Rc::new(Self {
            port: listener.local_addr().unwrap().port(),
            dialogue: DIALOGUE.to_vec().into(),
            ..Self::default()
        });
        let shared = server.clone();
        tokio::task::spawn_local(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::task::spawn_local(shared.clone().serve(BufReader::new(Box::new(stream))));
            }
        });
        server
    }

    async fn serve(self: Rc<Self>, mut stream: Stream) -> io::Result<()> {
        if self.is_busy.get() {
            return stream.write_all(b"421 Try again later\r\n").await;
        }
        stream.write_all(b"220 mail.contoso.com\r\n").await?;
        let mut dialogue = self.dialogue.borrow().clone().into_iter();
        loop {
            let command = read_until(&mut stream, "\r\n").await?;
            let reply = match (command.as_str(), dialogue.next()) {
                ("QUIT\r\n", _) => return stream.write_all(b"221 Bye\r\n").await,
                ("NOOP\r\n", _) => "250 OK\r\n",
                (_, Some((expected, reply))) if command.starts_with(expected) => reply,
                _ => return stream.write_all(b"503 Bad sequence of commands\r\n").await,
            };
            stream.write_all(reply.as_bytes()).await?;
            if command == "STARTTLS\r\n" {
                let tls = self.tls.borrow().clone().unwrap();
                stream = BufReader::new(Box::new(tls.accept(stream.into_inner()).await?));
            }
            if command == "DATA\r\n" {
                let mail = read_until(&mut stream, "\r\n.\r\n").await?;
                // Joins the soft line breaks of quoted-printable.
                self.mails.borrow_mut().push(mail.replace("=\r\n", ""));
                stream.write_all(b"250 Queued\r\n").await?;
            }
        }
    }
}

async fn read_until(stream: &mut Stream, end: &str) -> io::Result<String> {
    let mut text = String::new();
    while !text.ends_with(end) {
        if stream.read_line(&mut text).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
    Ok(text)
}
