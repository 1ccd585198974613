//! A certificate with its RSA key, for signatures outside TLS.

use std::path::Path;

use lyncpin_cluster::peer::crypto_provider;
use rustls::SignatureScheme;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use rustls::sign::{CertifiedKey, Signer};

use super::client_tls::read_pem;
use super::rustls_engine::{certificates, key_error};
use super::{FileForm, TlsError};

pub struct SigningKey {
    /// The certificate, as DER.
    pub certificate: Vec<u8>,
    signer: Box<dyn Signer>,
}

impl SigningKey {
    /// Reads two PEM files. `None`: the key is not RSA.
    pub(crate) fn read(certificate: &Path, key: &Path) -> Result<Option<Self>, TlsError> {
        let (chain, pem) = (certificates(&read_pem(certificate)?, certificate)?, read_pem(key)?);
        FileForm::of_key(&pem).map_err(|form| TlsError::Form { path: key.to_owned(), form })?;
        let der =
            PrivateKeyDer::from_pem_slice(&pem).map_err(|source| TlsError::Pem { path: key.to_owned(), source })?;
        let pair = CertifiedKey::from_der(chain, der, &crypto_provider()).map_err(key_error)?;
        let certificate = pair.end_entity_cert()?.to_vec();
        Ok(pair.key.choose_scheme(&[SignatureScheme::RSA_PSS_SHA256]).map(|signer| Self { certificate, signer }))
    }

    /// PS256 (RFC 7518 §3.5).
    pub(crate) fn sign(&self, message: &[u8]) -> Result<Vec<u8>, TlsError> {
        Ok(self.signer.sign(message)?)
    }
}
