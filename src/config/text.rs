//! The text of files that people save: Excel, PowerShell, Notepad and editors differ in encoding and line ends.
//!
//! A file with a byte-order mark is read as that mark declares, and one with valid UTF-8 beyond ASCII as UTF-8. So a
//! stated encoding does no harm if the file is later saved as "CSV UTF-8". Any other file needs a stated encoding, or is
//! ASCII.

use std::borrow::Cow;
use std::fmt;
use std::str::FromStr;

use encoding_rs::UTF_8;
use serde::Deserialize;

/// The remedy for a file of settings that has [`UNREADABLE`] bytes.
pub const SAVE_AS_UTF8: &str = "save the file as UTF-8";
/// Ends a remedy that asks for the name of an encoding.
pub const USUAL_ENCODINGS: &str = "such as windows-1252 for Western Europe or windows-1250 for Central Europe";
/// Stands for invalid bytes. It is a noncharacter, because a valid text may contain U+FFFD.
pub const UNREADABLE: char = '\u{fdd0}';

/// The encoding that an administrator has stated, by a label of the WHATWG Encoding Standard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct Encoding(&'static encoding_rs::Encoding);

#[derive(Debug, thiserror::Error)]
#[error("there is no encoding {0:?}; write a name {USUAL_ENCODINGS}")]
pub struct UnknownEncoding(String);

impl Encoding {
    /// Decodes a part of a file in exactly this encoding. `None`: the bytes do not fit it.
    pub fn decode(self, bytes: &[u8]) -> Option<Cow<'_, str>> {
        self.0.decode_without_bom_handling_and_without_replacement(bytes)
    }
}

impl Default for Encoding {
    fn default() -> Self {
        Self(UTF_8)
    }
}

impl FromStr for Encoding {
    type Err = UnknownEncoding;

    fn from_str(label: &str) -> Result<Self, Self::Err> {
        let encoding = encoding_rs::Encoding::for_label_no_replacement(label.as_bytes());
        encoding.map(Self).ok_or_else(|| UnknownEncoding(label.to_owned()))
    }
}

impl TryFrom<String> for Encoding {
    type Error = UnknownEncoding;

    fn try_from(label: String) -> Result<Self, Self::Error> {
        label.parse()
    }
}

impl fmt::Display for Encoding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.name())
    }
}

/// Why a file cannot be decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotText {
    #[error("this is an Excel workbook, not a text file: save it as \"CSV UTF-8\" instead")]
    Workbook,
    #[error("line {line} is not valid {encoding}")]
    Invalid { line: usize, encoding: Encoding },
    #[error("line {line} has zero bytes, as UTF-16 without a byte-order mark has")]
    Zero { line: usize },
}

impl NotText {
    /// A workbook is a zip archive, an old one a compound file.
    pub fn is_workbook(bytes: &[u8]) -> bool {
        bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"\xd0\xcf\x11\xe0")
    }

    pub fn line(self) -> Option<usize> {
        match self {
            Self::Workbook => None,
            Self::Invalid { line, .. } | Self::Zero { line } => Some(line),
        }
    }
}

/// Decodes a list, without a copy if it is UTF-8. Lines end with `\n`.
pub fn decode(bytes: Vec<u8>, stated: Option<Encoding>) -> Result<String, NotText> {
    let (text, damaged) = with_replacements(bytes, stated)?;
    let line_of = |letter: char| text.find(letter).map(|at| 1 + text[..at].matches('\n').count());
    match (line_of('\0'), damaged) {
        (Some(line), _) => Err(NotText::Zero { line }),
        (None, Some(encoding)) => {
            Err(NotText::Invalid { line: line_of(char::REPLACEMENT_CHARACTER).unwrap_or(1), encoding })
        }
        (None, None) => Ok(text),
    }
}

/// Decodes a file whose remarks may have any encoding. The caller rejects a value that contains [`UNREADABLE`].
pub fn decode_with_remarks(bytes: Vec<u8>, stated: Option<Encoding>) -> Result<String, NotText> {
    let (text, damaged) = with_replacements(migration(bytes), stated)?;
    let is_unreadable = |c: char| c == '\0' || (damaged.is_some() && c == char::REPLACEMENT_CHARACTER);
    Ok(text.replace(is_unreadable, UNREADABLE.encode_utf8(&mut [0; 4])))
}

/// Decodes a configuration or rules like [`decode_with_remarks`], with plain spaces. Text that is copied from a web page
/// has no-break spaces, and Windows saves each as the byte A0.
pub fn decode_settings(mut bytes: Vec<u8>) -> Result<String, NotText> {
    let is_utf16 = bytes.contains(&0);
    if !is_utf16 {
        let parts = bytes.utf8_chunks().flat_map(|chunk| match chunk.invalid() {
            b"\xa0" => [chunk.valid().as_bytes(), b" "],
            invalid => [chunk.valid().as_bytes(), invalid],
        });
        bytes = parts.flatten().copied().collect();
    }
    Ok(decode_with_remarks(bytes, None)?.replace('\u{a0}', " "))
}

/// Adds the byte-order mark to UTF-16. Up to 0.9.0 it was optional, so stored settings, their backups and the files that
/// a configuration names may lack it. All of these begin with an ASCII character.
fn migration(bytes: Vec<u8>) -> Vec<u8> {
    match bytes[..] {
        [1..=0x7f, 0, ..] => [b"\xff\xfe", &bytes[..]].concat(),
        [0, 1..=0x7f, ..] => [b"\xfe\xff", &bytes[..]].concat(),
        _ => bytes,
    }
}

/// The text with U+FFFD for invalid bytes. If it has any, also the encoding in which they are invalid.
fn with_replacements(mut bytes: Vec<u8>, stated: Option<Encoding>) -> Result<(String, Option<Encoding>), NotText> {
    if NotText::is_workbook(&bytes) {
        return Err(NotText::Workbook);
    }
    let is_utf8 = || !bytes.is_ascii() && !bytes.contains(&0) && str::from_utf8(&bytes).is_ok();
    let Encoding(encoding) = stated.filter(|_| !is_utf8()).unwrap_or_default();
    let (text, used, is_damaged) = encoding.decode(&bytes);
    let mut text = match text {
        Cow::Owned(text) => text,
        Cow::Borrowed(text) => {
            let mark = bytes.len() - text.len();
            bytes.drain(..mark);
            String::from_utf8(bytes).expect("only UTF-8 is borrowed")
        }
    };
    text.shrink_to_fit();
    Ok((with_plain_line_ends(text), is_damaged.then_some(Encoding(used))))
}

/// Ends each line with `\n`, without a second copy of the text.
fn with_plain_line_ends(mut text: String) -> String {
    // `copy a + b` of the Windows command line ends a file with Ctrl-Z.
    text.truncate(text.trim_end_matches('\u{1a}').len());
    if !text.contains('\r') {
        return text;
    }
    let (mut bytes, mut is_after_return) = (text.into_bytes(), false);
    bytes.retain_mut(|byte| {
        let is_second_half = is_after_return && *byte == b'\n';
        is_after_return = *byte == b'\r';
        if is_after_return {
            *byte = b'\n';
        }
        !is_second_half
    });
    String::from_utf8(bytes).expect("only ASCII was changed")
}

/// Converts a PEM file to UTF-8 without byte-order mark. PEM readers skip everything before a line of ASCII
/// dashes: the whole file in UTF-16, and the first certificate after a byte-order mark.
pub fn pem(bytes: Vec<u8>) -> Vec<u8> {
    match decode(migration(bytes.clone()), None) {
        // `cat` joins two blocks in one line if the first file has no final line break. PEM readers skip the second.
        Ok(text) => text.replace("----------BEGIN", "-----\n-----BEGIN").into_bytes(),
        // DER, or remarks in a code page, which PEM readers skip.
        Err(_) => bytes,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN: &str = "sip,name\nl@contoso.com,Łukasz Wąsik\n";
    const IN_1250: &[u8] = b"sip,name\r\nl@contoso.com,\xa3ukasz W\xb9sik\r\n";

    fn utf16(text: &str, bytes_of: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes_of).collect()
    }

    fn decoded(bytes: &[u8], label: &str) -> Result<String, String> {
        let stated = (!label.is_empty()).then(|| label.parse().expect("a label"));
        decode(bytes.to_vec(), stated).map_err(|error| error.to_string())
    }

    #[test]
    fn unicode_is_read_whatever_is_stated() {
        let windows = PLAIN.replace('\n', "\r\n");
        for bytes in [
            PLAIN.as_bytes().to_vec(),
            windows.clone().into_bytes(),
            PLAIN.replace('\n', "\r").into_bytes(),
            format!("\u{feff}{windows}").into_bytes(),
            utf16(&format!("\u{feff}{windows}"), u16::to_le_bytes),
            utf16(&format!("\u{feff}{windows}"), u16::to_be_bytes),
            format!("{PLAIN}\u{1a}").into_bytes(),
        ] {
            for label in ["", "windows-1250", "shift_jis", "utf-16le"] {
                assert_eq!(decoded(&bytes, label).as_deref(), Ok(PLAIN), "{label}: {bytes:x?}");
            }
        }
        assert_eq!(decoded(b"", "").as_deref(), Ok(""));
    }

    #[test]
    fn other_bytes_need_their_encoding() {
        let zero = "line 1 has zero bytes, as UTF-16 without a byte-order mark has";
        for (bytes, label, error) in [
            (IN_1250.to_vec(), "cp1250", "line 2 is not valid UTF-8"),
            (utf16(PLAIN, u16::to_le_bytes), "UTF-16LE", zero),
            (utf16(PLAIN, u16::to_be_bytes), "utf-16be", zero),
        ] {
            assert_eq!(decoded(&bytes, ""), Err(error.to_owned()));
            assert_eq!(decoded(&bytes, label).as_deref(), Ok(PLAIN));
        }
        assert_eq!(decoded(&utf16(PLAIN, u16::to_le_bytes), "windows-1250"), Err(zero.to_owned()));
        assert_eq!(decoded(b"\xff\xfe\0\0a\0\0\0", ""), Err(zero.to_owned()), "UTF-32");
    }

    #[test]
    fn damage_is_reported_with_its_line() {
        for (bytes, label, error) in [
            (&b"a\rb\r\x82\r"[..], "shift_jis", "line 3 is not valid Shift_JIS"),
            (b"\xef\xbb\xbfa\n\xff", "windows-1250", "line 2 is not valid UTF-8"),
            (b"\xff\xfea\0b", "", "line 1 is not valid UTF-16LE"),
        ] {
            assert_eq!(decoded(bytes, label), Err(error.to_owned()));
        }
        assert_eq!(decode(b"PK\x03\x04\x14\0".to_vec(), None), Err(NotText::Workbook));
        assert!("ansi".parse::<Encoding>().is_err() && "iso-2022-kr".parse::<Encoding>().is_err());
    }

    #[test]
    fn settings_keep_all_but_their_unreadable_bytes() {
        for (bytes, text) in [
            (b"a\xa0= 1 # B\xfcro\r\n".to_vec(), "a = 1 # B\u{fdd0}ro\n"),
            ("a\u{a0}= \"à\u{fffd}\"".into(), "a = \"à\u{fffd}\""),
            (utf16("a\u{a0}= \"à\"", u16::to_le_bytes), "a = \"à\""),
            (utf16("a = \"à\"", u16::to_be_bytes), "a = \"à\""),
        ] {
            assert_eq!(decode_settings(bytes).as_deref(), Ok(text));
        }
    }

    #[test]
    fn pem_is_found_behind_a_mark_and_in_utf16() {
        let plain = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
        assert_eq!(pem(format!("\u{feff}{plain}").into_bytes()), plain.as_bytes());
        assert_eq!(pem(utf16(&format!("\u{feff}{plain}"), u16::to_le_bytes)), plain.as_bytes());
        assert_eq!(pem(utf16(plain, u16::to_le_bytes)), plain.as_bytes());
        assert_eq!(pem(vec![0x30, 0x82, 0, 0]), [0x30, 0x82, 0, 0], "what is no text stays as it is");
    }
}
