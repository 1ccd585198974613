//! Options of a user and of a front end.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use futures_util::future::BoxFuture;
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::stream::Limits;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

use super::FlowId;
use super::history::History;

/// One user's account and the behaviour of its client.
#[derive(Clone, Debug)]
pub struct UserOptions {
    /// `sip:alice@contoso.com`.
    pub user: String,
    /// The line URI, byte for byte as in the account, e.g. `tel:+14255550101;ext=5101`.
    pub line: String,
    /// The Line Server URI: Request-URI and To of the INVITE.
    pub server: String,
    /// Endpoint id, up to 16 hex digits. It distinguishes a user's computers.
    pub epid: String,
    pub product: Product,
    /// User-Agent of a client that is none of these products.
    pub user_agent: Option<String>,
    /// Record-Route values as a front end adds them; `None` uses the front end's own.
    pub record_route: Option<Arc<[String]>>,
    /// Host and port of the client's own Via. A gateway connects there if the connection for an answer is
    /// lost. The default is a loopback address on which nothing listens.
    pub client_host: String,
    /// Microsoft clients leave the branch out of their Via.
    pub has_via_branch: bool,
    /// `None`: no Session-Expires header, only `Supported: timer`.
    pub session_expires_s: Option<u32>,
    pub answers_events: EventAnswer,
    /// Timer F (RFC 3261 §17.1.2.2). After it, the result is unknown.
    pub answer_timeout: Duration,
}

impl UserOptions {
    pub fn new(user: impl Into<String>, line: impl Into<String>, server: impl Into<String>) -> Self {
        Self {
            user: user.into(),
            line: line.into(),
            server: server.into(),
            epid: "bd23d94254".to_owned(),
            product: Product::default(),
            user_agent: None,
            record_route: None,
            client_host: "127.0.0.50:51063".to_owned(),
            has_via_branch: false,
            session_expires_s: Some(1800),
            answers_events: EventAnswer::Ok,
            answer_timeout: Duration::from_secs(32),
        }
    }

    pub(super) fn user_agent(&self) -> &str {
        self.user_agent.as_deref().unwrap_or_else(|| self.product.user_agent())
    }
}

/// How a user answers an event INFO.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum EventAnswer {
    /// 200 without a body, as Microsoft clients do.
    #[default]
    Ok,
    /// No SIP answer at all, as pidgin-sipe does; the event is applied.
    Silent,
    /// Refused by the front end in place of the client, because its route is lost. The event is not applied.
    /// Only gateways with `ms-dialog-route-set-update` get 430; others get 481 (MS-SIPRE 3.7.5.1).
    Refused { status: u16, recovery_action: Option<String> },
}

/// One front end (or one computer connected directly).
#[derive(Clone)]
pub struct FrontEndOptions {
    /// `TLS` or `TCP`, for Via.
    pub transport: &'static str,
    /// Host and port of the front end's Via, put on top of the client's; `None`: users are connected directly.
    pub via: Option<String>,
    /// Record-Route values for users without values of their own.
    pub record_route: Arc<[String]>,
    /// NEGOTIATE comes first on every flow; nothing else is sent until it is answered.
    pub negotiates: bool,
    pub spread: Spread,
    /// A request whose flow is lost is sent again, unchanged, on another one; otherwise its result is unknown at once.
    pub repeats_on_flow_loss: bool,
    /// Limit of messages that wait for a flow. If the queue is full, the requester waits.
    pub queue_max: usize,
    pub limits: Limits,
    /// TLS for the connections that it opens; `None`: plain TCP.
    pub secure: Option<Secure>,
    pub history: Option<Arc<dyn History>>,
    pub tap: Option<Arc<dyn Tap>>,
    /// Makes Call-IDs, tags and branches repeatable, for a simulation. `None`: the operating system draws them.
    pub id_seed: Option<u64>,
}

/// Adds TLS to a connection to a gateway. The caller provides it, so this client needs no TLS code.
pub type Secure = Arc<dyn Fn(TcpStream) -> BoxFuture<'static, io::Result<Box<dyn Io>>> + Send + Sync>;

/// A byte stream in both directions.
pub trait Io: AsyncRead + AsyncWrite + Send + Unpin {}
impl<S: AsyncRead + AsyncWrite + Send + Unpin> Io for S {}

impl FrontEndOptions {
    /// Users connected directly over TCP.
    pub fn direct() -> Self {
        Self {
            transport: "TCP",
            via: None,
            record_route: Arc::new([]),
            negotiates: false,
            spread: Spread::ByUser,
            repeats_on_flow_loss: false,
            queue_max: 64,
            limits: Limits::default(),
            secure: None,
            history: None,
            tap: None,
            id_seed: None,
        }
    }

    /// Like `front_end`, but over TCP, for a front end that listens at this address. Gateways can connect to it.
    pub fn listening(address: SocketAddr) -> Self {
        let route = format!("<sip:{address};transport=tcp;lr;ms-route-sig=aaEXAMPLEroutesig0123456789AA>");
        Self { transport: "TCP", record_route: Arc::new([route]), ..Self::front_end("") }
    }

    /// Like one Lync front end: its Via on top, one Record-Route, many users on its flows.
    pub fn front_end(host: &str) -> Self {
        let route = format!(
            "<sip:{host}:5061;transport=tls;opaque=state:T:F:Ci.R2a1f00;lr;ms-route-sig=aaEXAMPLEroutesig0123456789AA>\
             ;tag=4E1B22C07D9A4F55B0C6E8A9D1F3A7B2"
        );
        Self {
            transport: "TLS",
            via: Some("127.0.0.10:58201".to_owned()),
            record_route: Arc::new([route]),
            queue_max: 1024,
            ..Self::direct()
        }
    }

    /// Uses TLS, or plain TCP if `secure` is `None`. The Via shows the same transport.
    pub fn over(self, secure: Option<Secure>) -> Self {
        Self { transport: if secure.is_some() { "TLS" } else { "TCP" }, secure, ..self }
    }
}

impl fmt::Debug for FrontEndOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FrontEndOptions")
            .field("transport", &self.transport)
            .field("via", &self.via)
            .field("spread", &self.spread)
            .finish_non_exhaustive()
    }
}

/// Which flow a message takes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Spread {
    /// A user stays on its flow while that is up.
    #[default]
    ByUser,
    /// Spreads one dialog's messages over all flows, as a Lync front end may. TCP order is then not dialog order.
    ByMessage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// From the user to the gateway.
    Out,
    In,
}

/// Receives every message, for transcripts and checks. Called from the flows' tasks, so it must not block.
pub trait Tap: Send + Sync {
    fn saw(&self, direction: Direction, flow: FlowId, message: &Message);
}

/// The six products with Remote Call Control, oldest first.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, clap::ValueEnum,
)]
#[serde(rename_all = "lowercase")]
pub enum Product {
    #[value(name = "lcs2005")]
    Lcs2005,
    #[value(name = "ocs2007")]
    Ocs2007,
    #[value(name = "ocs2007r2")]
    Ocs2007R2,
    #[default]
    #[value(name = "lync2010")]
    Lync2010,
    #[value(name = "lync2013")]
    Lync2013,
    #[value(name = "sfb2015")]
    Sfb2015,
}

/// How a product refreshes its dialog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RefreshMethod {
    /// re-INVITE with RequestSystemStatus. The answer also has the state of the PBX link.
    ReInvite,
    /// UPDATE without a body (RFC 3311, RFC 4028).
    Update,
}

impl Product {
    pub const ALL: [Self; 6] =
        [Self::Lcs2005, Self::Ocs2007, Self::Ocs2007R2, Self::Lync2010, Self::Lync2013, Self::Sfb2015];

    pub(crate) fn user_agent(self) -> &'static str {
        match self {
            Self::Lcs2005 => "LCC/1.3.5315 (Microsoft Office Communicator 2005 1.0.559.54)",
            Self::Ocs2007 => "UCCP/2.0.6362.0 OC/2.0.6362.0 (Microsoft Office Communicator)",
            Self::Ocs2007R2 => "UCCAPI/3.5.6907.37 OC/3.5.6907.37 (Microsoft Office Communicator 2007 R2)",
            Self::Lync2010 => "UCCAPI/4.0.7577.314 OC/4.0.7577.314 (Microsoft Lync 2010)",
            Self::Lync2013 => "UCCAPI/15.0.4481.1000 OC/15.0.4481.1000 (Microsoft Lync)",
            Self::Sfb2015 => "UCCAPI/16.0.4522.1000 OC/16.0.4522.1000 (Skype for Business)",
        }
    }

    pub(crate) fn refresh_method(self) -> RefreshMethod {
        match self {
            Self::Lcs2005 | Self::Ocs2007 => RefreshMethod::ReInvite,
            Self::Ocs2007R2 | Self::Lync2010 | Self::Lync2013 | Self::Sfb2015 => RefreshMethod::Update,
        }
    }

    /// The product's own period; a shorter session makes it refresh sooner.
    pub(crate) fn refresh_s(self) -> u32 {
        match self.refresh_method() {
            RefreshMethod::ReInvite => 600,
            RefreshMethod::Update => 1500,
        }
    }

    /// The Contact value: a GRUU since OCS 2007, an address behind `maddr` before.
    pub(crate) fn contact(self, user: &str, epid: &str, client_host: &str) -> String {
        match self {
            Self::Lcs2005 => {
                let host = client_host.split(':').next().unwrap_or(client_host);
                format!("<sip:{client_host};maddr={host};transport=tls>;proxy=replace")
            }
            _ => format!("<{user};opaque=user:epid:{epid}AAAAAAAAAAAA;gruu>"),
        }
    }
}
