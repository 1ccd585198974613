//! The authorities that a connection to a web service, a mail server or a domain controller trusts.
//!
//! Callers read them for each new connection. So an authority that was added to the machine needs no reload.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use lyncpin_config::files;
use rustls::ClientConfig;
use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};

use super::TlsError;
use super::client_tls::{ServerVerifier, read_pem};
use super::rustls_engine::certificates;

/// Which server certificates are accepted: by a file, by the machine's authorities, or any.
#[derive(Clone, Debug)]
pub struct Trust {
    /// PEM: authorities, or the server's own certificate.
    file: Option<PathBuf>,
    includes_machine: bool,
    accepts_any: bool,
}

impl Trust {
    /// For a server of the company: only the file, if there is one.
    pub fn file_or_machine(file: Option<&Path>) -> Self {
        Self { file: file.map(Path::to_owned), includes_machine: file.is_none(), accepts_any: false }
    }

    /// For public servers, of which a proxy may inspect only some.
    pub fn file_and_machine(file: Option<&Path>) -> Self {
        Self { file: file.map(Path::to_owned), includes_machine: true, accepts_any: false }
    }

    /// Accepts every certificate. Only for a test that sends no secret, and recognises the server by its answer.
    pub fn any() -> Self {
        Self { file: None, includes_machine: false, accepts_any: true }
    }

    /// Blocks on the file system.
    pub(crate) fn client_config(&self) -> Result<Arc<ClientConfig>, TlsError> {
        Ok(Arc::new(self.verifier()?.into_builder()?.with_no_client_auth()))
    }

    /// For a library that cannot use [`Self::client_config`]. `chain`: as DER, and the server's own one first. Blocks.
    pub fn verify(&self, host: &str, chain: Vec<Vec<u8>>) -> io::Result<()> {
        let chain: Vec<CertificateDer<'_>> = chain.into_iter().map(Into::into).collect();
        let (own, intermediates) = chain.split_first().ok_or(io::ErrorKind::InvalidData)?;
        let name = ServerName::try_from(host).map_err(io::Error::other)?;
        let verifier = self.verifier().map_err(io::Error::other)?;
        verifier.verify_server_cert(own, intermediates, &name, &[], UnixTime::now()).map(drop).map_err(io::Error::other)
    }

    fn verifier(&self) -> Result<ServerVerifier, TlsError> {
        if self.accepts_any {
            return Ok(ServerVerifier::for_any_certificate());
        }
        let of_machine = if self.includes_machine { machine_authorities()? } else { Vec::new() };
        match &self.file {
            Some(path) => ServerVerifier::new(certificates(&read_pem(path)?, path)?, of_machine)
                .ok_or_else(|| TlsError::BadCertificate { path: path.clone() }),
            None => ServerVerifier::new(Vec::new(), of_machine).ok_or(TlsError::NoAuthorities),
        }
    }
}

/// An authority that cannot be read is left out, because it does not matter to servers of the others.
fn machine_authorities() -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let path = PathBuf::from(std::env::var_os("SSL_CERT_FILE").unwrap_or_else(|| "/etc/ssl/certs".into()));
    let loaded = files::attempt(&path, files::READ_TIMEOUT, |_| Ok(rustls_native_certs::load_native_certs().certs));
    loaded.map_err(|source| TlsError::Read { path, source })
}

/// Trusts the authorities in a PEM file, or without one those that this machine trusts. Blocks on the file system.
pub fn library_tls(authorities: Option<&Path>) -> Result<Arc<ClientConfig>, TlsError> {
    Trust::file_or_machine(authorities).client_config()
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair};

    use super::*;

    #[test]
    fn a_file_without_a_certificate_is_refused_with_its_name() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let error = library_tls(Some(file.path())).unwrap_err();
        assert_eq!(error.path(), Some(file.path()), "{error}");
        assert!(library_tls(None).is_ok());
    }

    /// `openssl req -x509` makes such a certificate.
    #[test]
    fn a_server_may_show_the_authority_that_the_file_names() {
        let mut params = CertificateParams::new(["mail.contoso.com".to_owned()]).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let certificate = params.self_signed(&KeyPair::generate().unwrap()).unwrap();
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, certificate.pem()).unwrap();
        let verify = |file| Trust::file_or_machine(file).verify("mail.contoso.com", vec![certificate.der().to_vec()]);
        assert_eq!([verify(Some(file.path())).is_ok(), verify(None).is_ok()], [true, false]);
    }
}
