//! The token of `lyncpin join`: `lyncpin1-ROLE-` and, in base64url, a secret, the authority's fingerprint and an address.

use std::net::IpAddr;
use std::str::FromStr;
use std::{fmt, io};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use blake2::{Blake2s256, Digest};
use lyncpin_node::store::RecordBody;
use lyncpin_node::store::kinds::RecordType;
use serde::{Deserialize, Serialize};

use super::admission::JoinRefusal;

const PREFIX: &str = "lyncpin1-";

/// The role of a machine that joins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum MachineRole {
    Node,
    Witness,
}

impl MachineRole {
    pub const ALL: [Self; 2] = [Self::Node, Self::Witness];

    pub fn name(self) -> &'static str {
        match self {
            Self::Node => "node",
            Self::Witness => "witness",
        }
    }
}

/// The hash of a certificate or of a secret. The secrets are random, so a fast hash is enough.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fingerprint([u8; 32]);

impl Fingerprint {
    pub fn of(bytes: impl AsRef<[u8]>) -> Self {
        Self(Blake2s256::digest(bytes).into())
    }
}

impl AsRef<[u8]> for Fingerprint {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

/// Has no `Debug`, so that it reaches no log.
#[derive(Clone, PartialEq, Eq)]
pub struct JoinToken {
    pub role: MachineRole,
    /// The node that the new machine connects to.
    pub node: IpAddr,
    /// The fingerprint of the authority's whole PEM text, so that no second authority can be appended.
    authority: Fingerprint,
    secret: [u8; 16],
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("this is not a whole join token: copy all of it, from {PREFIX} to the end of the line")]
pub struct MalformedToken;

impl JoinToken {
    pub(crate) fn new(role: MachineRole, node: IpAddr, authority_pem: &str) -> io::Result<Self> {
        Ok(Self { role, node, authority: Fingerprint::of(authority_pem), secret: super::random_bytes()? })
    }

    pub fn pins(&self, authority_pem: &str) -> bool {
        self.authority == Fingerprint::of(authority_pem)
    }

    /// Covers every field: a token whose role was changed is unknown.
    pub(crate) fn fingerprint(&self) -> Fingerprint {
        Fingerprint::of(self.to_string())
    }

    fn parse(text: &str) -> Option<Self> {
        let (role, rest) = text.strip_prefix(PREFIX)?.split_once('-')?;
        let role = MachineRole::ALL.into_iter().find(|known| known.name() == role)?;
        let bytes = URL_SAFE_NO_PAD.decode(rest).ok()?;
        let (secret, rest) = bytes.split_first_chunk()?;
        let (authority, address) = rest.split_first_chunk()?;
        let node = <[u8; 4]>::try_from(address).map(IpAddr::from);
        let node = node.or_else(|_| <[u8; 16]>::try_from(address).map(IpAddr::from)).ok()?;
        Some(Self { role, node, authority: Fingerprint(*authority), secret: *secret })
    }
}

impl FromStr for JoinToken {
    type Err = MalformedToken;

    fn from_str(text: &str) -> Result<Self, MalformedToken> {
        Self::parse(text).ok_or(MalformedToken)
    }
}

impl fmt::Display for JoinToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let address = match self.node {
            IpAddr::V4(address) => address.octets().to_vec(),
            IpAddr::V6(address) => address.octets().to_vec(),
        };
        let bytes = [&self.secret[..], &self.authority.0[..], &address[..]].concat();
        write!(f, "{PREFIX}{}-{}", self.role.name(), URL_SAFE_NO_PAD.encode(bytes))
    }
}

// The record of the join tokens. It has only their hashes.

/// A restore skips it: a used token would work again.
pub(crate) const ISSUED_TOKENS_KEY: &str = RecordType::JoinTokens.prefix();
/// A further token replaces the oldest one.
const TOKENS_MAX: usize = 32;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssuedTokens {
    /// Oldest first.
    tokens: Vec<Issued>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Issued {
    token: Fingerprint,
    expires_at_ms: u64,
    used_by: Option<Fingerprint>,
}

impl RecordBody for IssuedTokens {
    const KIND: u8 = RecordType::JoinTokens as u8;
}

impl IssuedTokens {
    pub(crate) fn add(&mut self, token: Fingerprint, expires_at_ms: u64) {
        self.tokens.push(Issued { token, expires_at_ms, used_by: None });
        self.tokens.drain(..self.tokens.len().saturating_sub(TOKENS_MAX));
    }

    /// Marks the token as used. The same machine may repeat this until the token expires: the response may be lost.
    pub(crate) fn redeem(&mut self, token: Fingerprint, machine: Fingerprint, now_ms: u64) -> Result<(), JoinRefusal> {
        let issued = self.tokens.iter_mut().find(|issued| issued.token == token).ok_or(JoinRefusal::Unknown)?;
        if issued.used_by.is_some_and(|first| first != machine) {
            return Err(JoinRefusal::Used);
        }
        if now_ms >= issued.expires_at_ms {
            return Err(JoinRefusal::Expired);
        }
        issued.used_by = Some(machine);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_token_is_read_as_it_was_written(role in 0..2_usize, node in any::<IpAddr>(), authority in ".*") {
            let token = JoinToken::new(MachineRole::ALL[role], node, &authority).unwrap();
            let read: JoinToken = token.to_string().parse().unwrap();
            prop_assert!(read == token && read.pins(&authority));
            prop_assert!(!read.pins(&(authority + "\n")));
        }

        #[test]
        fn any_text_is_rejected_or_is_the_only_spelling_of_its_token(
            text in ".*|lyncpin1-(node|witness|.{0,4})-([A-Za-z0-9_-]{69}[AQgwB]|[A-Za-z0-9_=-]{0,90}|.*)",
        ) {
            if let Ok(token) = text.parse::<JoinToken>() {
                prop_assert_eq!(token.to_string(), text);
            }
        }
    }

    #[test]
    fn a_token_serves_one_machine_until_it_expires() {
        let [token, first, second] = ["token", "first", "second"].map(Fingerprint::of);
        let mut tokens = IssuedTokens::default();
        assert_eq!(tokens.redeem(token, first, 0), Err(JoinRefusal::Unknown));
        tokens.add(token, 10);
        assert_eq!(tokens.redeem(token, second, 10), Err(JoinRefusal::Expired));
        assert_eq!(tokens.redeem(token, first, 9), Ok(()));
        assert_eq!(tokens.redeem(token, second, 9), Err(JoinRefusal::Used));
        assert_eq!(tokens.redeem(token, first, 9), Ok(()));
        assert_eq!(tokens.redeem(token, first, 10), Err(JoinRefusal::Expired));
    }

    #[test]
    fn a_token_beyond_the_limit_replaces_the_oldest() {
        let token = |number: usize| Fingerprint::of(number.to_string());
        let mut tokens = IssuedTokens::default();
        (0..=TOKENS_MAX).for_each(|number| tokens.add(token(number), 10));
        let redeemed = [0, 1].map(|number| tokens.redeem(token(number), Fingerprint::of("machine"), 0));
        assert_eq!(redeemed, [Err(JoinRefusal::Unknown), Ok(())]);
    }
}
