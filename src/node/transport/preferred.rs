//! A certificate that a listener shows for the names that it covers. All other clients get the listener's own one.

use std::path::Path;
use std::sync::Arc;

use arc_swap::ArcSwapOption;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use lyncpin_cluster::peer::crypto_provider;
use lyncpin_proto::config::pem;
use rustls::ServerConfig;
use rustls::client::verify_server_name;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{PrivateKeyDer, ServerName};
use rustls::server::{ClientHello, ParsedCertificate, ResolvesServerCert};
use rustls::sign::CertifiedKey;

use super::rustls_engine::{certificates, key_error};
use super::{CertificateFacts, FileForm, TlsError};

/// A chain with its key.
#[derive(Debug)]
pub struct ServerCertificate {
    certified: Arc<CertifiedKey>,
    pub facts: CertificateFacts,
}

impl ServerCertificate {
    pub fn from_pem(chain: &[u8], key: &[u8]) -> Result<Self, TlsError> {
        let [chain_file, key_file] = ["the certificate's file", "the key's file"].map(Path::new);
        let chain = certificates(&pem(chain.to_vec()), chain_file)?;
        let facts = CertificateFacts::parse(&chain[0]).ok_or(TlsError::BadCertificate { path: chain_file.into() })?;
        FileForm::of_key(key).map_err(|form| TlsError::Form { path: key_file.into(), form })?;
        let key =
            PrivateKeyDer::from_pem_slice(key).map_err(|source| TlsError::Pem { path: key_file.into(), source })?;
        let certified = CertifiedKey::from_der(chain, key, &crypto_provider()).map_err(key_error)?;
        Ok(Self { certified: Arc::new(certified), facts })
    }

    /// Only the certificates, whatever else their file had.
    pub fn chain_pem(&self) -> String {
        let block =
            |der| format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", BASE64_STANDARD.encode(der));
        self.certified.cert.iter().map(block).collect()
    }

    /// Whether a browser accepts it for this name.
    pub fn covers(&self, name: &str) -> bool {
        let certificate = self.certified.end_entity_cert().and_then(ParsedCertificate::try_from);
        match (certificate, ServerName::try_from(name)) {
            (Ok(certificate), Ok(name)) => verify_server_name(&certificate, &name).is_ok(),
            _ => false,
        }
    }
}

/// Shared by the listeners. A change applies to new connections, and closes none.
#[derive(Clone, Debug, Default)]
pub struct PreferredCertificate(Arc<ArcSwapOption<ServerCertificate>>);

impl PreferredCertificate {
    pub fn set(&self, certificate: Option<ServerCertificate>) {
        self.0.store(certificate.map(Arc::new));
    }

    pub fn current(&self) -> Option<Arc<ServerCertificate>> {
        self.0.load_full()
    }

    /// The settings for one handshake.
    pub(super) fn applied_to(&self, own: &Arc<ServerConfig>) -> Arc<ServerConfig> {
        let Some(preferred) = self.current() else { return own.clone() };
        let mut config = ServerConfig::clone(own);
        config.cert_resolver = Arc::new(ByName { preferred, own: own.cert_resolver.clone() });
        Arc::new(config)
    }
}

#[derive(Debug)]
struct ByName {
    preferred: Arc<ServerCertificate>,
    own: Arc<dyn ResolvesServerCert>,
}

impl ResolvesServerCert for ByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        if hello.server_name().is_some_and(|name| self.preferred.covers(name)) {
            Some(self.preferred.certified.clone())
        } else {
            self.own.resolve(hello)
        }
    }
}
