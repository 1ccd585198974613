//! The check of an endpoint's two ids (MS-SIPRE §3.3.3.1, §3.3.5.2). It shares no code with the gateway's side.

use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};

const NAMESPACE: u128 = 0xfcacfb03_8a73_46ef_91b1_e5ebeeaba4fe;

/// Whether the UUID in `+sip.instance` of this Contact follows from the epid.
pub(super) fn instance_follows_from(contact: &str, epid: &str) -> bool {
    let text = contact.split_once("+sip.instance=\"<urn:uuid:").and_then(|(_, rest)| rest.split_once('>'));
    let Some((text, _)) = text.filter(|(text, _)| text.split('-').map(str::len).eq([8, 4, 4, 4, 12])) else {
        return false;
    };
    let Ok(instance) = u128::from_str_radix(&text.replace('-', ""), 16) else { return false };
    let name = [&as_windows_stores(NAMESPACE), epid.as_bytes()].concat();
    let mut expected = digest(&SHA1_FOR_LEGACY_USE_ONLY, &name).as_ref().to_vec();
    // Version and variant, at their places in that order of bytes.
    expected[7] = (expected[7] & 0x0f) | 0x50;
    expected[8] = (expected[8] & 0x3f) | 0x80;
    as_windows_stores(instance) == expected[..16]
}

/// The first three fields of a GUID are little-endian.
fn as_windows_stores(guid: u128) -> [u8; 16] {
    let bytes = guid.to_be_bytes();
    [3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15].map(|at| bytes[at])
}
