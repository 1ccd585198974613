//! Detects the format of a file that should be PEM, and names the command that converts it.

use std::path::Path;

/// The actual content of a file that should be PEM, e.g. after an export from a Windows authority.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FileForm {
    #[error("holds a certificate in binary form (DER), not PEM")]
    DerCertificate,
    #[error("holds a key in binary form (DER), not PEM")]
    DerKey,
    #[error("is a PFX archive (PKCS #12), not PEM")]
    Pfx,
    #[error("holds certificates as PKCS #7 (.p7b), not PEM")]
    Pkcs7 { is_binary: bool },
    #[error("holds a key with a passphrase, which a service cannot enter")]
    EncryptedKey,
    #[error("holds the request for a certificate, not the certificate that the authority made of it")]
    Request,
    #[error("holds a key and no certificate")]
    KeyOnly,
    #[error("holds a certificate and no key")]
    CertificateOnly,
}

impl FileForm {
    /// Err: the file contains no PEM certificate, but something known.
    pub fn of_certificates(bytes: &[u8]) -> Result<(), Self> {
        match Self::of(bytes) {
            Some(Self::CertificateOnly) | None => Ok(()),
            Some(other) => Err(other),
        }
    }

    /// Err: the file contains no usable PEM key, but something known.
    pub fn of_key(bytes: &[u8]) -> Result<(), Self> {
        if holds(bytes, "-----BEGIN ENCRYPTED PRIVATE KEY-----") || holds(bytes, "Proc-Type: 4,ENCRYPTED") {
            return Err(Self::EncryptedKey);
        }
        match Self::of(bytes) {
            Some(Self::KeyOnly) | None => Ok(()),
            Some(other) => Err(other),
        }
    }

    /// `None`: a certificate and a key, or an unknown format.
    fn of(bytes: &[u8]) -> Option<Self> {
        let has = |label: &str| holds(bytes, &format!("{label}-----"));
        match (has(" CERTIFICATE"), has("PRIVATE KEY")) {
            (true, true) => None,
            (true, false) => Some(Self::CertificateOnly),
            (false, true) => Some(Self::KeyOnly),
            (false, false) if has("BEGIN PKCS7") || has("BEGIN CMS") => Some(Self::Pkcs7 { is_binary: false }),
            (false, false) if has("CERTIFICATE REQUEST") => Some(Self::Request),
            (false, false) => Self::of_der(bytes),
        }
    }

    /// Detects the format by the first element inside the outer sequence: a version for PFX (3) and keys (0, 1), an
    /// identifier for PKCS #7, a sequence for certificates (RFC 7292 §4, RFC 5958 §2, RFC 5652 §3, RFC 5280 §4.1).
    fn of_der(bytes: &[u8]) -> Option<Self> {
        let [0x30, length, rest @ ..] = bytes else { return None };
        let inside = rest.get(if *length > 0x80 { usize::from(length - 0x80) } else { 0 }..)?;
        match inside {
            [0x02, 1, 3, ..] => Some(Self::Pfx),
            [0x02, 1, 0 | 1, ..] => Some(Self::DerKey),
            [0x06, ..] => Some(Self::Pkcs7 { is_binary: true }),
            [0x30, ..] => Some(Self::DerCertificate),
            _ => None,
        }
    }

    /// How to fix it, with a command if there is one.
    pub fn remedy(self, path: &Path) -> String {
        let from = path.display();
        let to = path.with_extension("pem");
        let to = if to == path { path.with_extension("new.pem") } else { to };
        let (to, key) = (to.display(), path.with_extension("key"));
        let key = if key == path { path.with_extension("new.key") } else { key };
        let key = key.display();
        match self {
            Self::DerCertificate => format!("openssl x509 -inform der -in {from} -out {to}"),
            Self::DerKey => format!("openssl pkey -inform der -in {from} -out {key}"),
            Self::Pfx => format!(
                "openssl pkcs12 -in {from} -nokeys -out {to}; openssl pkcs12 -in {from} -nocerts -nodes -out {key} \
                 (an old PFX needs -legacy)"
            ),
            Self::Pkcs7 { is_binary } => {
                let form = if is_binary { "-inform der " } else { "" };
                format!("openssl pkcs7 {form}-print_certs -in {from} -out {to}")
            }
            Self::EncryptedKey => format!("openssl pkey -in {from} -out {key} asks for the passphrase once"),
            Self::Request => "send it to the authority, and name the file that comes back".to_owned(),
            Self::KeyOnly => "name the file with the certificate; `cert` and `key` may be swapped".to_owned(),
            Self::CertificateOnly => "name the file with the key; `cert` and `key` may be swapped".to_owned(),
        }
    }
}

fn holds(bytes: &[u8], text: &str) -> bool {
    memchr::memmem::find(bytes, text.as_bytes()).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pem(label: &str) -> Vec<u8> {
        format!("-----BEGIN {label}-----\nMAA=\n-----END {label}-----\n").into_bytes()
    }

    #[test]
    fn a_key_under_a_passphrase_is_no_key_for_a_service() {
        for key in [pem("ENCRYPTED PRIVATE KEY"), b"-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n".to_vec()]
        {
            assert_eq!(FileForm::of_key(&key), Err(FileForm::EncryptedKey));
            assert_eq!(FileForm::of_key(&[pem("CERTIFICATE"), key].concat()), Err(FileForm::EncryptedKey));
        }
        assert_eq!(FileForm::of_key(&pem("EC PRIVATE KEY")), Ok(()));
        assert_eq!(FileForm::of_key(&pem("CERTIFICATE")), Err(FileForm::CertificateOnly));
        assert_eq!(FileForm::of_certificates(&pem("PRIVATE KEY")), Err(FileForm::KeyOnly));
    }

    #[test]
    fn files_are_recognised_by_their_content() {
        let cases: [(Vec<u8>, Option<FileForm>); 10] = [
            (pem("CERTIFICATE"), Some(FileForm::CertificateOnly)),
            (pem("PRIVATE KEY"), Some(FileForm::KeyOnly)),
            ([pem("RSA PRIVATE KEY"), pem("CERTIFICATE")].concat(), None),
            (pem("PKCS7"), Some(FileForm::Pkcs7 { is_binary: false })),
            (pem("NEW CERTIFICATE REQUEST"), Some(FileForm::Request)),
            (vec![0x30, 0x82, 1, 0, 0x30, 0x82], Some(FileForm::DerCertificate)),
            (vec![0x30, 0x82, 1, 0, 0x02, 1, 3, 0x30], Some(FileForm::Pfx)),
            (vec![0x30, 0x81, 0x87, 0x02, 1, 0, 0x30], Some(FileForm::DerKey)),
            (vec![0x30, 0x82, 1, 0, 0x06, 9], Some(FileForm::Pkcs7 { is_binary: true })),
            (b"hello".to_vec(), None),
        ];
        for (bytes, form) in cases {
            assert_eq!(FileForm::of(&bytes), form, "{}", String::from_utf8_lossy(&bytes));
        }
    }

    #[test]
    fn the_command_never_writes_over_its_input() {
        for (form, name) in [(FileForm::DerCertificate, "a.pem"), (FileForm::EncryptedKey, "a.key")] {
            let command = form.remedy(Path::new(name));
            assert_eq!(command.matches(&format!(" {name}")).count(), 1, "{command}");
        }
    }
}
