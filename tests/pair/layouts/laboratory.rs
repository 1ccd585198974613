//! Certificates from `lyncpin certs`, the nodes' configuration for them, and front ends that use them.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::peer::crypto_provider;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector, client, server};

use super::scenario::behind_proxy;
use crate::support::node::write_certificates;
use crate::support::pair::Beside;

pub const FRONT_END: &str = "pool01.contoso.com";
pub const BALANCER: &str = "haproxy.contoso.com";

pub struct Laboratory {
    folder: TempDir,
    /// The name in the pair's certificate.
    fqdn: &'static str,
}

/// TLS of a front end, with certificates for its use as client and as server.
#[derive(Clone)]
pub struct Tls {
    connector: TlsConnector,
    acceptor: TlsAcceptor,
    fqdn: &'static str,
}

impl Tls {
    pub async fn connect(&self, stream: TcpStream) -> std::io::Result<client::TlsStream<TcpStream>> {
        self.connector.connect(ServerName::try_from(self.fqdn).unwrap(), stream).await
    }

    pub async fn accept(&self, stream: TcpStream) -> std::io::Result<server::TlsStream<TcpStream>> {
        self.acceptor.accept(stream).await
    }
}

impl Laboratory {
    pub fn make(fqdn: &'static str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        write_certificates(folder.path(), &["--fqdn", fqdn, "--client", FRONT_END, "--client", BALANCER]);
        let lab = Self { folder, fqdn };
        // HAProxy needs both in one file.
        let read = |end: &str| std::fs::read_to_string(lab.path(&format!("client-{BALANCER}.{end}"))).unwrap();
        std::fs::write(lab.path("check.pem"), read("pem") + &read("key")).unwrap();
        lab
    }

    pub fn path(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }

    /// The nodes' settings for the balancer, and the certificate names that they accept.
    pub fn nodes(&self, sip: &str, names: &[&str]) -> Beside {
        let sip = format!("{sip}\npeer_names = {names:?}");
        let [cert, key, ca] = ["sip.pem", "sip.key", "sip-ca.pem"].map(|file| self.path(file));
        let tls = format!("[sip.tls]\ncert = {cert:?}\nkey = {key:?}\nca = {ca:?}\n");
        Beside { links: [(1, tls.clone()), (2, tls)].into(), has_tls: true, ..behind_proxy("mtls", &sip) }
    }

    fn certificates(&self, file: &str) -> Vec<CertificateDer<'static>> {
        CertificateDer::pem_file_iter(Path::new(&self.path(file))).unwrap().map(Result::unwrap).collect()
    }

    fn connector(&self, name: Option<&str>) -> TlsConnector {
        let mut roots = RootCertStore::empty();
        self.certificates("sip-ca.pem").into_iter().for_each(|root| roots.add(root).unwrap());
        let config = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions().unwrap();
        let config = config.with_root_certificates(roots);
        let config = match name {
            None => config.with_no_client_auth(),
            Some(name) => {
                let key = PrivateKeyDer::from_pem_file(self.path(&format!("client-{name}.key"))).unwrap();
                config.with_client_auth_cert(self.certificates(&format!("client-{name}.pem")), key).unwrap()
            }
        };
        Arc::new(config).into()
    }

    pub fn tls(&self) -> Tls {
        let chain = self.certificates("sip.pem");
        let key = PrivateKeyDer::from_pem_file(self.path("sip.key")).unwrap();
        let config = ServerConfig::builder_with_provider(provider()).with_safe_default_protocol_versions().unwrap();
        let config = config.with_no_client_auth().with_single_cert(chain, key).unwrap();
        Tls { connector: self.connector(Some(FRONT_END)), acceptor: Arc::new(config).into(), fqdn: self.fqdn }
    }

    /// The first bytes of the response to an OPTIONS. Empty if the client is rejected: with TLS 1.3 a client may see
    /// a successful connection before that.
    pub async fn send_options(&self, address: SocketAddr, name: Option<&str>) -> String {
        let asked = async {
            let name_of_pair = ServerName::try_from(self.fqdn).unwrap();
            let stream = TcpStream::connect(address).await.ok()?;
            let mut stream = self.connector(name).connect(name_of_pair, stream).await.ok()?;
            stream.write_all(super::haproxy::OPTIONS).await.ok()?;
            let mut answer = [0; 8];
            stream.read_exact(&mut answer).await.ok()?;
            Some(String::from_utf8_lossy(&answer).into_owned())
        };
        tokio::time::timeout(Duration::from_secs(10), asked).await.expect("an answer or an end").unwrap_or_default()
    }
}

fn provider() -> Arc<CryptoProvider> {
    crypto_provider()
}
