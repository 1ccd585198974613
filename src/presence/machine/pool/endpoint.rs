//! The ids of our endpoint for one person. Both nodes make the same ones, so after a takeover the new owner replaces the
//! registration and adds no second device.

use std::fmt::Write;

use blake2::{Blake2s256, Digest};
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};

/// The GUID `fcacfb03-8a73-46ef-91b1-e5ebeeaba4fe`, field by field.
const NAMESPACE: (u32, u16, u16, u64) = (0xfcac_fb03, 0x8a73, 0x46ef, 0x91b1_e5eb_eeab_a4fe);
/// Instances of the devices' states are in this range (MS-PRES).
const DEVICE: u32 = 0x3000_0000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Endpoint {
    /// `epid` in From: hex digits.
    pub id: String,
    /// The UUID in `+sip.instance`. The pool checks that it follows from the epid.
    pub instance: String,
    /// The instance of the device's state.
    pub device: u32,
}

impl Endpoint {
    /// `pool`: its name in the configuration.
    pub fn new(pool: &str, sip: &str) -> Self {
        let digest = Blake2s256::digest(format!("lyncpin\n{pool}\n{}", sip.to_ascii_lowercase()));
        let hex = digest.iter().fold(String::new(), |mut hex, byte| {
            // Writing to a string does not fail.
            let _ = write!(hex, "{byte:02x}");
            hex
        });
        let number = u32::from_be_bytes([digest[0], digest[1], digest[2], digest[3]]);
        Self { id: hex[..10].to_owned(), instance: instance_of(&hex[..10]), device: DEVICE | (number >> 4) }
    }
}

/// A UUID of version 5, but with little-endian fields as Windows stores them (MS-SIPRE §3.3.3.1).
fn instance_of(epid: &str) -> String {
    let (low, middle, high, rest) = NAMESPACE;
    let name =
        [&low.to_le_bytes()[..], &middle.to_le_bytes(), &high.to_le_bytes(), &rest.to_be_bytes(), epid.as_bytes()];
    let hash = digest(&SHA1_FOR_LEGACY_USE_ONLY, &name.concat());
    let hash = hash.as_ref();
    let low = u32::from_le_bytes([hash[0], hash[1], hash[2], hash[3]]);
    let middle = u16::from_le_bytes([hash[4], hash[5]]);
    let version = (u16::from_le_bytes([hash[6], hash[7]]) & 0x0fff) | 0x5000;
    let variant = (u16::from_be_bytes([hash[8], hash[9]]) & 0x3fff) | 0x8000;
    let node = u64::from_be_bytes([0, 0, hash[10], hash[11], hash[12], hash[13], hash[14], hash[15]]);
    format!("{low:08x}-{middle:04x}-{version:04x}-{variant:04x}-{node:012x}")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example of MS-SIPRE §4.2, and a trace of Skype for Business Server 2015.
    #[test]
    fn the_instance_follows_from_the_epid() {
        assert_eq!(instance_of("01010101"), "4b1682a8-f968-5701-83fc-7c6741dc6697");
        assert_eq!(instance_of("451e9252b6"), "e0de506b-a705-59cc-9bfa-d37593141231");
    }

    #[test]
    fn both_nodes_make_the_same_ids_and_two_people_have_different_ones() {
        let alice = Endpoint::new("pool01", "sip:alice@contoso.com");
        assert_eq!(alice, Endpoint::new("pool01", "sip:Alice@Contoso.com"));
        let bob = Endpoint::new("pool01", "sip:bob@contoso.com");
        assert!(alice.id != bob.id && alice.instance != bob.instance && alice.device != bob.device);
        let lengths: Vec<_> = alice.instance.split('-').map(str::len).collect();
        assert_eq!((lengths, alice.id.len(), alice.device >> 28), (vec![8, 4, 4, 4, 12], 10, 3));
    }
}
