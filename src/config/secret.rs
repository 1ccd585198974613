//! Secrets: from a file or the environment, never from the configuration, never in a log.

use std::fmt;
use std::path::PathBuf;

use super::files;
use crate::text::{NotText, UNREADABLE, decode_with_remarks};

/// Bytes a secret may have.
pub const SECRET_BYTES_MAX: usize = 4096;

/// Bytes that are read from its file: enough for the longest secret in UTF-16, with byte-order mark and line end.
const FILE_BYTES_MAX: u64 = 2 * SECRET_BYTES_MAX as u64 + 8;

/// A text that only [`Secret::reveal`] shows.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    pub fn reveal(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(***)")
    }
}

/// Where a secret is stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SecretSource {
    File(PathBuf),
    Environment(String),
}

/// The secret cannot be used. Until the administrator provides it, the link that needs it stays down.
#[derive(Debug, thiserror::Error)]
pub enum SecretError {
    #[error("the file {path} cannot be read: {source}")]
    File { path: PathBuf, source: std::io::Error },
    #[error("the environment variable {name} is not set, or is not UTF-8")]
    Environment { name: String },
    #[error("the file {path} cannot be used: {source}")]
    NotText { path: PathBuf, source: NotText },
    #[error("the secret is not valid UTF-8: save its file as UTF-8")]
    Encoding,
    #[error("the secret is empty")]
    Empty,
    #[error("the secret is longer than {} bytes", SECRET_BYTES_MAX)]
    TooLong,
}

impl SecretSource {
    /// Reads the secret. In a file, it is the first line without its line end.
    pub fn load(&self) -> Result<Secret, SecretError> {
        let text = match self {
            Self::File(path) => {
                let fail = |source| SecretError::File { path: path.clone(), source };
                let bytes = files::read_at_most(path, FILE_BYTES_MAX).map_err(fail)?;
                let text = decode_with_remarks(bytes, None)
                    .map_err(|source| SecretError::NotText { path: path.clone(), source })?;
                let line = text.lines().next().unwrap_or_default();
                if line.contains(UNREADABLE) {
                    return Err(SecretError::Encoding);
                }
                line.to_owned()
            }
            Self::Environment(name) => {
                std::env::var(name).map_err(|_| SecretError::Environment { name: name.clone() })?
            }
        };
        match text.len() {
            0 => Err(SecretError::Empty),
            bytes if bytes > SECRET_BYTES_MAX => Err(SecretError::TooLong),
            _ => Ok(Secret(text)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_not_in_its_debug_output() {
        assert_eq!(format!("{:?}", Secret::new("hunter2")), "Secret(***)");
    }

    #[test]
    fn a_file_holds_the_secret_in_its_first_line() {
        let folder = tempfile::tempdir().expect("folder");
        let path = folder.path().join("password");
        std::fs::write(&path, "hunter2\r\nnote\n").expect("write");
        assert_eq!(SecretSource::File(path.clone()).load().expect("read").reveal(), "hunter2");
        // PowerShell's `>`: UTF-16 with a byte-order mark.
        let windows: Vec<u8> = "\u{feff}hunter2\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [windows.as_slice(), &windows[2..], b"\xef\xbb\xbfhunter2\r\n", b"hunter2\rnote \xfc"] {
            std::fs::write(&path, bytes).expect("write");
            assert_eq!(SecretSource::File(path.clone()).load().expect("read").reveal(), "hunter2", "{bytes:x?}");
        }
        std::fs::write(&path, b"h\xfcnter2\n").expect("write");
        assert!(matches!(SecretSource::File(path.clone()).load(), Err(SecretError::Encoding)));
        std::fs::write(&path, "\n").expect("write");
        assert!(matches!(SecretSource::File(path.clone()).load(), Err(SecretError::Empty)));
        std::fs::write(&path, "x".repeat(5000)).expect("write");
        assert!(matches!(SecretSource::File(path).load(), Err(SecretError::TooLong)));
        let absent = SecretSource::File(folder.path().join("absent")).load();
        assert!(matches!(absent, Err(SecretError::File { .. })));
        let unset = SecretSource::Environment("LYNCPIN_TEST_UNSET".into()).load();
        assert!(matches!(unset, Err(SecretError::Environment { .. })));
    }
}
