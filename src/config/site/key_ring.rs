//! Encrypts the passwords and files of the settings, and the secrets in other records, with ChaCha20-Poly1305.

use std::collections::BTreeSet;
use std::io;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hmac;
use serde::{Deserialize, Serialize};

/// Usually one key. Two nodes that each create one keep both, so they need no agreement.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct KeyRing(pub(super) BTreeSet<Key>);

/// 32 random bytes, in base64.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Key(pub(super) String);

/// An encrypted value, in the form in which it is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sealed {
    /// The id of its key.
    pub key: String,
    /// Nonce, ciphertext and tag, in base64.
    data: String,
}

impl KeyRing {
    pub fn ids(&self) -> Vec<String> {
        self.0.iter().map(Key::id).collect()
    }

    /// The keys in the text of one or more key files. `None`: it has none, or a line that is no key.
    pub fn parse(text: &str) -> Option<Self> {
        let mut keys = BTreeSet::new();
        for line in text.split_whitespace() {
            if BASE64_STANDARD.decode(line).ok()?.len() != 32 {
                return None;
            }
            keys.insert(Key(line.to_owned()));
        }
        if keys.is_empty() { None } else { Some(Self(keys)) }
    }

    pub fn add(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    pub fn without(mut self, ids: &[String]) -> Self {
        self.0.retain(|key| !ids.contains(&key.id()));
        self
    }

    /// Encrypts a part of the record with this name. The same input gives the same result, so that an unchanged record
    /// is not written again. `None`: there is no key.
    pub fn seal(&self, name: &str, content: Vec<u8>) -> Option<Sealed> {
        let key = self.0.first()?;
        let digest = key.derive("nonce", &[name.as_bytes(), b":", &content].concat());
        key.encrypt(name, *digest.as_ref().first_chunk()?, content).ok()
    }

    /// `None`: its key is missing, or it was changed.
    pub fn open(&self, name: &str, sealed: &Sealed) -> Option<Vec<u8>> {
        let key = self.0.iter().find(|key| key.id() == sealed.key)?;
        let mut data = BASE64_STANDARD.decode(&sealed.data).ok()?;
        let (nonce, rest) = data.split_first_chunk_mut::<NONCE_LEN>()?;
        Some(key.cipher().open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(name), rest).ok()?.to_vec())
    }
}

impl std::fmt::Debug for KeyRing {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("KeyRing").field(&self.ids()).finish()
    }
}

impl Key {
    pub(super) fn generate() -> io::Result<Self> {
        Ok(Self(BASE64_STANDARD.encode(random::<32>()?)))
    }

    pub(super) fn id(&self) -> String {
        short(&self.derive("id", &[]))
    }

    /// Returns a name, too. The same content gets the same name, which reveals nothing without the key.
    pub(super) fn seal(&self, content: Vec<u8>) -> io::Result<(String, Sealed)> {
        let name = short(&self.derive("name", &content));
        let sealed = self.encrypt(&name, random()?, content)?;
        Ok((name, sealed))
    }

    fn encrypt(&self, name: &str, nonce: [u8; NONCE_LEN], mut content: Vec<u8>) -> io::Result<Sealed> {
        self.cipher()
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(name), &mut content)
            .map_err(|_| io::ErrorKind::FileTooLarge)?;
        Ok(Sealed { key: self.id(), data: BASE64_STANDARD.encode([&nonce[..], &content].concat()) })
    }

    fn cipher(&self) -> LessSafeKey {
        let key = UnboundKey::new(&CHACHA20_POLY1305, self.derive("cipher", &[]).as_ref());
        LessSafeKey::new(key.expect("SHA-256 has the length of the cipher's key"))
    }

    fn derive(&self, purpose: &str, input: &[u8]) -> hmac::Tag {
        hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, self.0.as_bytes()), &[purpose.as_bytes(), b":", input].concat())
    }
}

fn short(tag: &hmac::Tag) -> String {
    tag.as_ref()[..8].iter().map(|byte| format!("{byte:02x}")).collect()
}

fn random<const N: usize>() -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| io::Error::other(error.to_string()))?;
    Ok(bytes)
}
