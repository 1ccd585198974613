//! Decodes a part of a file that declares its own character set, as a property of a vCard does.

use encoding_rs::{Encoding, WINDOWS_1252};

/// Decodes bytes by a name such as `windows-1250`. `None`: the name is unknown, or the bytes do not fit it.
pub fn decode(charset: &str, bytes: &[u8]) -> Option<String> {
    let encoding = Encoding::for_label(charset.as_bytes())?;
    Some(encoding.decode_without_bom_handling_and_without_replacement(bytes)?.into_owned())
}

/// The bytes from which [`crate::config::Text`] has guessed this text. `None`: the file was in no code page.
pub fn bytes_of_guess(text: &str) -> Option<Vec<u8>> {
    let (bytes, _, has_other_letters) = WINDOWS_1252.encode(text);
    if has_other_letters { None } else { Some(bytes.into_owned()) }
}
