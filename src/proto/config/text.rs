//! The text of files that people save: Excel, PowerShell, Notepad and editors differ in encoding and line ends.
//!
//! A byte-order mark names the encoding. Without one, UTF-16 is recognised by its zero bytes, and UTF-8 because
//! it is valid. Any other file is in a Windows code page, and does not declare which one. Its characters beyond
//! ASCII are a guess, which must not be used.

use std::borrow::Cow;

use encoding_rs::{
    BIG5, EUC_KR, Encoding, GBK, SHIFT_JIS, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_874, WINDOWS_1250, WINDOWS_1251,
    WINDOWS_1252, WINDOWS_1253, WINDOWS_1254, WINDOWS_1255, WINDOWS_1256, WINDOWS_1257, WINDOWS_1258,
};

/// The remedy for a text whose encoding is not certain.
pub const SAVE_AS_UTF8: &str = "save the file as UTF-8 (Excel: \"CSV UTF-8\"; Notepad: encoding UTF-8)";

/// The code pages that Windows uses around the world.
const PAGES: [&Encoding; 14] = [
    WINDOWS_1250,
    WINDOWS_1251,
    WINDOWS_1252,
    WINDOWS_1253,
    WINDOWS_1254,
    WINDOWS_1255,
    WINDOWS_1256,
    WINDOWS_1257,
    WINDOWS_1258,
    WINDOWS_874,
    SHIFT_JIS,
    GBK,
    EUC_KR,
    BIG5,
];
/// The part of a file from which its code page is concluded.
const HEAD_CHARS_MAX: usize = 8 * 1024;

/// A file's characters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Text {
    /// Lines always end with `\n`.
    pub text: String,
    /// Characters beyond ASCII may be wrong: the file is damaged, or in a code page that it does not name.
    pub is_guess: bool,
}

/// The file is not a text. Each message names the format and the remedy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotText {
    #[error("this is an Excel workbook, not a text file: save it as \"CSV UTF-8\" instead")]
    Workbook,
    #[error("this is text in UTF-32, which no other program expects: save it as UTF-8")]
    Utf32,
    #[error("this is not a text file: it contains zero bytes")]
    Binary,
}

impl NotText {
    /// A workbook is a zip archive, an old one a compound file.
    pub fn is_workbook(bytes: &[u8]) -> bool {
        bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"\xd0\xcf\x11\xe0")
    }
}

impl Text {
    pub fn of(bytes: &[u8]) -> Result<Self, NotText> {
        Self::of_owned(bytes.to_vec())
    }

    /// Decodes a large file like [`Text::of`], without copying UTF-8.
    pub fn of_owned(mut bytes: Vec<u8>) -> Result<Self, NotText> {
        if NotText::is_workbook(&bytes) {
            return Err(NotText::Workbook);
        }
        if bytes.starts_with(b"\xff\xfe\0\0") || bytes.starts_with(b"\0\0\xfe\xff") {
            return Err(NotText::Utf32);
        }
        let (encoding, mark) = match bytes[..] {
            [0xff, 0xfe, ..] => (Some(UTF_16LE), 2),
            [0xfe, 0xff, ..] => (Some(UTF_16BE), 2),
            [0xef, 0xbb, 0xbf, ..] => (None, 3),
            // All files that are read here begin with an ASCII character.
            [1..=0xff, 0, ..] => (Some(UTF_16LE), 0),
            [0, 1..=0xff, ..] => (Some(UTF_16BE), 0),
            _ => (None, 0),
        };
        bytes.drain(..mark);
        let (text, is_guess) = match encoding {
            Some(utf16) => decoded(utf16, bytes),
            None => match String::from_utf8(bytes) {
                Ok(text) => (text, false),
                Err(not_utf8) => (decoded(WINDOWS_1252, not_utf8.into_bytes()).0, true),
            },
        };
        if encoding.is_some() && text.contains('\0') {
            return Err(NotText::Binary);
        }
        Ok(Self { text: with_plain_line_ends(text), is_guess })
    }

    /// Settles a guess by words that the caller expects, such as the names of columns. `found` counts them in the
    /// beginning of a text. The text stays a guess if the same words are found without any letter beyond ASCII.
    pub fn settled_by(self, found: impl Fn(&str) -> usize) -> Self {
        if !self.is_guess {
            return self;
        }
        let head: String = self.text.chars().take(HEAD_CHARS_MAX).collect();
        let (bytes, _, is_no_code_page) = WINDOWS_1252.encode(&head);
        let mut best = (found(&head.replace(|c: char| !c.is_ascii(), "")), None);
        for page in [WINDOWS_1252, UTF_8].into_iter().chain(PAGES) {
            let words = found(&page.decode_without_bom_handling(&bytes).0);
            if words > best.0 {
                best = (words, Some(page));
            }
        }
        let Some(page) = best.1.filter(|_| !is_no_code_page) else { return self };
        let bytes = WINDOWS_1252.encode(&self.text).0.into_owned();
        drop(self);
        let (text, is_guess) = decoded(page, bytes);
        Self { text, is_guess }
    }

    /// Decodes an XML file like [`Text::of`]. Its first line may name a code page:
    /// `<?xml version="1.0" encoding="windows-1250"?>`.
    pub fn of_xml(bytes: &[u8]) -> Result<Self, NotText> {
        let text = Self::of(bytes)?;
        let declared = || {
            let (declaration, _) = text.text.strip_prefix("<?xml")?.split_once("?>")?;
            let (_, value) = declaration.split_once("encoding")?;
            let encoding = Encoding::for_label(value.split(['"', '\'']).nth(1)?.as_bytes())?;
            let text = encoding.decode_without_bom_handling_and_without_replacement(bytes)?;
            // A file that declares UTF-16 may be saved in a code page.
            text.starts_with("<?xml").then_some(text)
        };
        match text.is_guess.then(declared).flatten() {
            Some(declared) => Self::of(declared.as_bytes()),
            None => Ok(text),
        }
    }

    /// Whether a part of this text is certain. Only then may it be used.
    pub fn is_certain(&self, part: &str) -> bool {
        !self.is_guess || part.is_ascii()
    }
}

/// The text, and whether some bytes are invalid in this encoding.
fn decoded(encoding: &'static Encoding, bytes: Vec<u8>) -> (String, bool) {
    let (text, is_damaged) = encoding.decode_without_bom_handling(&bytes);
    let mut text = text.into_owned();
    text.shrink_to_fit();
    (text, is_damaged)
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
    match Text::of(&bytes) {
        // `cat` joins two blocks in one line if the first file has no final line break. PEM readers skip the second.
        Ok(text) if !text.is_guess => text.text.replace("----------BEGIN", "-----\n-----BEGIN").into_bytes(),
        // DER, or remarks in a code page, which PEM readers skip.
        _ => bytes,
    }
}

/// A part of a guessed text, decoded with each code page that Windows uses around the world.
pub fn in_every_code_page(part: &str) -> impl Iterator<Item = String> {
    let (bytes, _, _) = WINDOWS_1252.encode(part);
    let bytes = bytes.into_owned();
    PAGES
        .into_iter()
        .filter_map(move |page| page.decode_without_bom_handling_and_without_replacement(&bytes).map(Cow::into_owned))
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN: &str = "sip,line\nsip:jörg@contoso.com,1\n";

    fn utf16(text: &str, bytes_of: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes_of).collect()
    }

    #[test]
    fn every_way_of_saving_a_text_gives_the_same_text() {
        let windows = PLAIN.replace('\n', "\r\n");
        let old_mac = PLAIN.replace('\n', "\r");
        for bytes in [
            PLAIN.as_bytes().to_vec(),
            windows.clone().into_bytes(),
            old_mac.into_bytes(),
            format!("\u{feff}{windows}").into_bytes(),
            utf16(&format!("\u{feff}{windows}"), u16::to_le_bytes),
            utf16(&format!("\u{feff}{windows}"), u16::to_be_bytes),
            utf16(&windows, u16::to_le_bytes),
            utf16(PLAIN, u16::to_be_bytes),
            format!("{PLAIN}\u{1a}").into_bytes(),
        ] {
            assert_eq!(Text::of(&bytes), Ok(Text { text: PLAIN.to_owned(), is_guess: false }), "{bytes:x?}");
        }
        assert_eq!(Text::of(b""), Ok(Text { text: String::new(), is_guess: false }));
    }

    #[test]
    fn a_code_page_is_a_guess_beyond_ascii() {
        let text = Text::of(b"\xc4\xee\xec,5101").expect("text");
        assert!(text.is_guess && text.is_certain("5101") && !text.is_certain(&text.text));
        let read: Vec<String> = in_every_code_page(text.text.split(',').next().expect("a field")).collect();
        assert!(read.contains(&"Дом".to_owned()), "{read:?}");
        let broken = Text::of(b"\xef\xbb\xbfa\xffb").expect("text");
        assert!(broken.is_guess, "a mark does not heal a stray byte");
        assert!(Text::of(b"\xff\xfea\0b").expect("text").is_guess, "half a character at the end");
    }

    #[test]
    fn xml_may_name_its_code_page() {
        let text = |encoding: &str, byte: &[u8]| {
            let head = format!("<?xml version=\"1.0\" encoding=\"{encoding}\"?>\r\n<a b=\"");
            Text::of_xml(&[head.as_bytes(), byte, b"\"/>"].concat()).expect("text")
        };
        for (encoding, byte, letter) in [("windows-1250", b"\xe8", 'č'), ("ISO-8859-1", b"\xe8", 'è')] {
            let read = text(encoding, byte);
            assert!(!read.is_guess && read.text.ends_with(&format!("\n<a b=\"{letter}\"/>")), "{read:?}");
        }
        // Saved in a code page, although it declares UTF-8; and an unknown name.
        assert!(text("utf-8", b"\xe8").is_guess && text("latin", b"\xe8").is_guess);
        assert!(!text("utf-8", "è".as_bytes()).is_guess);
    }

    #[test]
    fn binary_files_are_reported() {
        assert_eq!(Text::of(b"PK\x03\x04\x14\0"), Err(NotText::Workbook));
        assert_eq!(Text::of(b"\xff\xfe\0\0a\0\0\0"), Err(NotText::Utf32));
        assert_eq!(Text::of(b"a\0\0\0b\0\0\0"), Err(NotText::Binary));
    }

    #[test]
    fn pem_is_found_behind_a_mark_and_in_utf16() {
        let plain = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
        assert_eq!(pem(format!("\u{feff}{plain}").into_bytes()), plain.as_bytes());
        assert_eq!(pem(utf16(&format!("\u{feff}{plain}"), u16::to_le_bytes)), plain.as_bytes());
        assert_eq!(pem(vec![0x30, 0x82, 0, 0]), [0x30, 0x82, 0, 0], "what is no text stays as it is");
    }
}
