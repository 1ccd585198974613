//! One call of a simulated peer: its dialog, and what the gateway does wrong in it.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use lyncpin_protocol::sip::{Message, reason_of};

/// A refresh without a good response is repeated after this time.
const REFRESH_AGAIN: Duration = Duration::from_secs(10);

/// How far a call is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// The INVITE has no final answer yet.
    Calling,
    /// The other side rings, or we do.
    Ringing,
    Talking,
    /// With the status that ended it; 200: it was hung up.
    Ended(u16),
}

/// A request of ours without a final answer.
#[derive(Clone, Debug)]
pub struct PendingRequest {
    pub cseq: u32,
    pub method: String,
    pub branch: String,
    /// The request as it was sent. `flow` is its connection.
    pub request: Message,
    pub flow: u64,
}

#[derive(Clone, Debug)]
pub struct Call {
    pub phase: Phase,
    /// Whether this peer has placed it.
    pub is_ours: bool,
    /// The number that was called, as in the Request-URI or To.
    pub called: String,
    /// The caller's number.
    pub caller: String,
    pub call_id: String,
    pub local: String,
    pub remote: String,
    pub remote_tag: Option<String>,
    pub target: String,
    pub routes: Vec<String>,
    pub cseq: u32,
    pub remote_cseq: u32,
    pub media: Media,
    /// Port and direction that the other side has sent last.
    pub remote_media: Option<(u16, &'static str)>,
    pub exchange: Exchange,
    pub pending: Vec<PendingRequest>,
    /// Branches of requests that were sent again with another one. Responses to them do not count.
    pub given_up: Vec<String>,
    /// The gateway's INVITE that we have not answered finally.
    pub invite: Option<Message>,
    /// Our 2xx, until its ACK arrives.
    pub unacknowledged: Option<(u32, Message)>,
    /// Answers to our re-INVITE, REFER and so on, in order: method and status.
    pub answers: Vec<(String, u16)>,
    /// The results of transfers (RFC 3515), as the gateway reports them.
    pub transfers: Vec<u16>,
    /// The last response to each request of the gateway, for a repeated one.
    pub served: Vec<Message>,
    /// The session interval in seconds, and when this peer refreshes the session. `None`: the gateway does.
    pub refresh: Option<(u32, Instant)>,
    pub flow: u64,
    /// The peer's own address.
    pub contact: String,
    /// Adds the headers of a Mediation Server.
    pub is_lync: bool,
}

impl Call {
    pub fn is_over(&self) -> bool {
        matches!(self.phase, Phase::Ended(_))
    }

    /// Whether this peer waits for an answer to its first INVITE.
    pub fn is_calling(&self) -> bool {
        self.is_ours && matches!(self.phase, Phase::Calling | Phase::Ringing)
    }

    fn has_ended(&mut self, status: u16) {
        if !self.is_over() {
            self.phase = Phase::Ended(status);
        }
    }

    pub fn remember(&mut self, response: &Message) {
        self.served.retain(|existing| !is_of(existing, response));
        self.served.push(response.clone());
    }

    /// The response to a request that has come before (RFC 3261 §17.2.3).
    pub fn repeated(&self, request: &Message) -> Option<Message> {
        self.served.iter().find(|existing| is_of(existing, request)).cloned()
    }

    /// A request in this dialog with a new transaction. `CANCEL` and `ACK` name the INVITE's.
    pub fn request(&mut self, method: &str) -> Message {
        if !matches!(method, "ACK" | "CANCEL") {
            self.cseq += 1;
        }
        self.message(method, self.cseq, &branch())
    }

    pub fn message(&self, method: &str, cseq: u32, branch: &str) -> Message {
        let target = if method == "CANCEL" { &self.called } else { &self.target };
        let mut message = Message::request(method, target);
        let host = self.contact.split(['@', ';', '>']).nth(1).unwrap_or_default();
        let headers = &mut message.headers;
        headers.push("VIA", format!("SIP/2.0/TCP {host};branch={branch}"));
        headers.push("MAX-FORWARDS", "70");
        headers.push("FROM", &self.local);
        let remote_tag = self.remote_tag.as_ref().filter(|_| method != "CANCEL");
        headers.push("TO", self.remote.clone() + &remote_tag.map(|tag| format!(";tag={tag}")).unwrap_or_default());
        headers.push("CALL-ID", &self.call_id);
        headers.push("CSEQ", format!("{cseq} {method}"));
        self.routes.iter().for_each(|route| headers.push("ROUTE", route));
        if matches!(method, "INVITE" | "REFER" | "UPDATE") {
            headers.push("CONTACT", &self.contact);
            headers.push("SUPPORTED", if self.is_lync { "replaces, 100rel, timer" } else { "replaces, timer" });
            headers.push("ALLOW", "INVITE, ACK, CANCEL, BYE, PRACK, UPDATE, REFER, NOTIFY, OPTIONS");
        }
        if self.is_lync {
            headers.push("USER-AGENT", "RTCC/5.0.0.0 MediationServer");
        }
        message
    }

    /// An INVITE, the first one or another. `direction`: what happens to the media.
    pub fn invite(&mut self, direction: &'static str) -> Message {
        if self.media.direction != direction {
            (self.media.direction, self.media.version) = (direction, self.media.version + 1);
        }
        self.exchange = Exchange::Offered;
        let mut invite = self.request("INVITE");
        describe(&mut invite, &self.media);
        self.expects(&invite);
        invite
    }

    pub fn expects(&mut self, request: &Message) {
        let method = request.method().unwrap_or_default().to_owned();
        let (branch, request) = (branch_of(request), request.clone());
        self.pending.push(PendingRequest { cseq: self.cseq, method, branch, request, flow: self.flow });
    }

    /// RFC 4028 §7.2: the refresher is named by its role in our request, so `uac` is this peer.
    fn learns_timer(&mut self, response: &Message) {
        let timer = response.headers.session_expires().ok().flatten();
        let local_timer = timer.filter(|(_, refresher)| refresher.as_deref() == Some("uac"));
        let in_time = |interval_s: u32| Instant::now() + Duration::from_secs(u64::from(interval_s) / 2);
        self.refresh = local_timer.map(|(interval_s, _)| (interval_s, in_time(interval_s)));
    }

    /// The session interval, if this peer has to refresh the session now.
    pub fn refresh_due(&mut self, now: Instant) -> Option<u32> {
        let is_up = self.phase == Phase::Talking;
        let (interval_s, _) = self.refresh.filter(|(_, at)| is_up && *at <= now)?;
        self.refresh = Some((interval_s, now + REFRESH_AGAIN));
        Some(interval_s)
    }

    /// Whether this connection has an open request of the dialog.
    pub fn waits_on(&self, flow: u64) -> bool {
        self.remote_tag.is_some() && self.pending.iter().any(|pending| pending.flow == flow)
    }

    /// The open requests of a connection that is lost, as new transactions for another one (RFC 3263 §4.3).
    pub fn resend(&mut self, lost: u64, flow: u64) -> Vec<Message> {
        let mut again = Vec::new();
        for pending in self.pending.iter_mut().filter(|pending| pending.flow == lost) {
            let old = std::mem::replace(&mut pending.branch, branch());
            let via = pending.request.headers.get("Via").unwrap_or_default().replace(&old, &pending.branch);
            pending.request.headers.set("VIA", via);
            pending.flow = flow;
            again.push(pending.request.clone());
            self.given_up.push(old);
        }
        again
    }

    pub fn response(&self, request: &Message, status: u16) -> Message {
        let mut response = Message::reply_to(request, status, reason_of(status));
        if status > 100 {
            response.headers.tag_to(self.local.rsplit("tag=").next().unwrap_or_default());
        }
        if self.is_lync {
            response.headers.push("SERVER", "RTCC/5.0.0.0 MediationServer");
        }
        response
    }

    /// Answers the gateway's INVITE. `None`: there is none.
    pub fn answer(&mut self, status: u16) -> Option<Message> {
        let invite = self.invite.clone()?;
        let mut response = self.response(&invite, status);
        response.headers.push("CONTACT", &self.contact);
        for route in invite.headers.fields("Record-Route") {
            response.headers.push("RECORD-ROUTE", route);
        }
        match status {
            200..=299 => {
                match self.exchange {
                    Exchange::Received => {
                        self.media.direction =
                            answer_to(self.remote_media.map_or("sendrecv", |(_, direction)| direction));
                        self.exchange = Exchange::Settled;
                    }
                    // The INVITE had no offer, so this is one.
                    _ => self.exchange = Exchange::Offered,
                }
                describe(&mut response, &self.media);
                self.phase = Phase::Talking;
                let cseq = invite.headers.cseq().map_or(0, |cseq| cseq.number);
                self.unacknowledged = Some((cseq, response.clone()));
                self.invite = None;
            }
            300.. => {
                self.invite = None;
                self.exchange = Exchange::Settled;
                if self.phase != Phase::Talking {
                    self.has_ended(status);
                }
            }
            _ => self.phase = if self.phase == Phase::Talking { Phase::Talking } else { Phase::Ringing },
        }
        Some(response)
    }

    /// A session description has come. Returns what is wrong with it.
    pub fn receive_description(&mut self, message: &Message, is_answer_due: bool) -> Option<String> {
        let description =
            message.method().map_or_else(|| message.status().unwrap_or_default().to_string(), str::to_owned);
        if message.body.is_empty() {
            return (is_answer_due && self.exchange == Exchange::Offered)
                .then(|| format!("{description} has no answer to our offer"));
        }
        let text = std::str::from_utf8(&message.body).unwrap_or_default();
        let Some(remote_media) = Media::read(text) else {
            return Some(format!("{description} has an unreadable description"));
        };
        self.remote_media = Some(remote_media);
        let fault =
            (self.exchange == Exchange::Received).then(|| format!("{description} offers again before our answer"));
        self.exchange = if self.exchange == Exchange::Offered { Exchange::Settled } else { Exchange::Received };
        fault
    }

    /// A response to one of our requests. Returns our ACK, if one is due.
    pub fn responded(&mut self, response: &Message, faults: &mut Vec<String>) -> Option<Message> {
        let (status, cseq) = (response.status()?, response.headers.cseq().ok()?);
        if self.given_up.contains(&branch_of(response)) {
            return None;
        }
        let at = self.pending.iter().position(|pending| pending.cseq == cseq.number && pending.method == cseq.method);
        if status < 200 {
            if cseq.method == "INVITE" && self.phase == Phase::Calling && status > 100 {
                self.phase = Phase::Ringing;
            }
            return None;
        }
        let Some(pending) = at.map(|at| self.pending.remove(at)) else {
            // A repeated 2xx, because its ACK was lost.
            let is_again = cseq.method == "INVITE" && status < 300 && self.remote_tag.is_some();
            if !is_again {
                faults.push(format!("{status} to a {} that we have not sent, or a second time", cseq.method));
            }
            return is_again.then(|| self.message("ACK", cseq.number, &branch()));
        };
        self.answers.push((cseq.method.clone(), status));
        if cseq.method == "BYE" {
            return None;
        }
        if status == 481 || status == 408 {
            self.has_ended(status);
        }
        if status < 300 && matches!(cseq.method.as_str(), "INVITE" | "UPDATE") {
            self.learns_timer(response);
        }
        if cseq.method != "INVITE" {
            return None;
        }
        let to_tag = response.headers.to().ok().and_then(|to| to.tag().map(str::to_owned));
        if status >= 300 {
            self.exchange = Exchange::Settled;
            if self.phase != Phase::Talking {
                self.has_ended(status);
            }
            // This ACK belongs to the INVITE's transaction (RFC 3261 §17.1.1.3).
            let mut ack = self.message("ACK", cseq.number, &pending.branch);
            if let Some(to) = response.headers.get("To") {
                ack.headers.set("TO", to);
            }
            return Some(ack);
        }
        // Each of our INVITEs has an offer. A person who tries again has two open, and the other may be finished first.
        self.exchange = Exchange::Offered;
        faults.extend(self.receive_description(response, true));
        match response.headers.contact() {
            Ok(Some(contact)) => self.target = contact.uri.text.clone(),
            _ => faults.push("a 200 to INVITE has no Contact".to_owned()),
        }
        if self.remote_tag.is_none() {
            self.remote_tag = to_tag;
            self.routes = response.headers.values("Record-Route").map(str::to_owned).collect();
            self.routes.reverse();
        }
        self.phase = Phase::Talking;
        Some(self.message("ACK", cseq.number, &branch()))
    }
}

pub fn describe(message: &mut Message, media: &Media) {
    message.headers.push("CONTENT-TYPE", "application/sdp");
    message.body = media.text().into();
}

/// Whether two messages belong to one transaction.
fn is_of(one: &Message, other: &Message) -> bool {
    let name = |message: &Message| {
        let branch = message.headers.top_via().ok().and_then(|via| via.branch);
        (branch, message.headers.cseq().ok().map(|cseq| cseq.method))
    };
    name(one) == name(other)
}

/// A text that is not used twice.
pub fn token() -> String {
    format!("{:016x}", lyncpin_node::runtime::random().expect("the operating system gives random bytes"))
}

fn branch_of(message: &Message) -> String {
    let via = message.headers.top_via().ok();
    via.and_then(|via| via.transaction_branch().map(str::to_owned)).unwrap_or_default()
}

fn branch() -> String {
    format!("z9hG4bK{}", token())
}

// Session descriptions of the simulated peers, and the rules of offer and answer (RFC 3264) as one peer sees them.

/// A peer's media description: a port for audio, and the direction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Media {
    pub address: IpAddr,
    pub port: u16,
    /// `sendrecv`, `sendonly`, `recvonly` or `inactive`.
    pub direction: &'static str,
    /// Increases with every offer that differs.
    pub version: u32,
}

const DIRECTIONS: [&str; 4] = ["sendrecv", "sendonly", "recvonly", "inactive"];

impl Media {
    pub fn text(&self) -> String {
        let Self { address, port, direction, version } = self;
        format!(
            "v=0\r\no=- {port} {version} IN IP4 {address}\r\ns=session\r\nc=IN IP4 {address}\r\nt=0 0\r\n\
             m=audio {port} RTP/AVP 8 0 101\r\na=rtpmap:8 PCMA/8000\r\na=rtpmap:0 PCMU/8000\r\n\
             a=rtpmap:101 telephone-event/8000\r\na=fmtp:101 0-16\r\na={direction}\r\n"
        )
    }

    /// The port and direction of another peer. `None`: this is no description of audio.
    pub fn read(text: &str) -> Option<(u16, &'static str)> {
        let mut port = None;
        let mut direction = "sendrecv";
        for line in text.lines() {
            if let Some(audio) = line.strip_prefix("m=audio ") {
                port = audio.split(' ').next()?.parse().ok();
            }
            let named =
                line.strip_prefix("a=").and_then(|named| DIRECTIONS.into_iter().find(|candidate| *candidate == named));
            direction = named.unwrap_or(direction);
        }
        text.starts_with("v=0").then_some((port?, direction))
    }
}

/// The direction with which a peer answers an offer.
pub fn answer_to(offered: &str) -> &'static str {
    match offered {
        "sendonly" => "recvonly",
        "recvonly" => "sendonly",
        "inactive" => "inactive",
        _ => "sendrecv",
    }
}

/// The state of the offer/answer exchange: which side owes a session description.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Exchange {
    #[default]
    Settled,
    /// We have offered: the gateway must answer before it offers.
    Offered,
    /// The gateway has offered: we answer.
    Received,
}
