//! Session descriptions of the simulated peers, and the rules of offer and answer (RFC 3264) as one peer sees them.

use std::net::IpAddr;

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
