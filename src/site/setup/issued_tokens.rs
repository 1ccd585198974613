//! The record of the join tokens. It has only their hashes.

use lyncpin_node::store::RecordBody;
use lyncpin_node::store::kinds::RecordType;
use serde::{Deserialize, Serialize};

use super::admission::JoinRefusal;
use super::token::Fingerprint;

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
    use super::*;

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
