//! A gateway with a configuration file, a simulated PBX, users, and an authority for certificates.

use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use lyncpin::gateway::{Gateway, Options, block_on};
use lyncpin_cluster::peer::crypto_provider;
use lyncpin_config::check;
use lyncpin_lab::client::{FrontEnd, FrontEndOptions, RccUser, UserOptions};
use lyncpin_lab::pbx::{DeviceRange, Entry, PbxLab, PbxOptions, Reply, Request};
use rcgen::{BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tempfile::TempDir;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::support::gateway::{self, links_are_up};
use crate::support::pbx;
use crate::support::users::{front_end, named_user, named_users};
pub use crate::support::users::{talk, with_front_ends};
pub use crate::support::wait::PATIENCE;
use crate::support::wait::until;

const USERS: usize = 8;

pub struct Rig {
    pub gateway: Gateway,
    pub pbx: PbxLab,
    pub files: Files,
}

/// The configuration of one test.
pub struct Wanted<'a> {
    pub listen: &'a str,
    /// Lines of `[sip]`.
    pub sip: &'a str,
    /// Lines of each `[[cti]]`. ADDRESS and FOLDER are replaced.
    pub cti: &'a str,
    pub links: usize,
    pub options: Options,
}

impl Default for Wanted<'_> {
    fn default() -> Self {
        let options = Options { arbiters: 2, ..Options::default() };
        Self { listen: "[\"tcp://127.0.0.1:0\"]", sip: "", cti: "address = \"csta://ADDRESS\"", links: 1, options }
    }
}

/// Runs a test against its own gateway, and stops that in order.
pub fn run(wanted: Wanted<'_>, pbx: impl FnOnce(&mut PbxOptions), files: Files, test: impl AsyncFnOnce(&Rig)) {
    run_to_the_end(wanted, pbx, files, async |rig| {
        test(&rig).await;
        gateway::stop(rig.gateway, rig.pbx).await;
    });
}

/// As `run`, but the test itself stops the gateway and the PBX.
pub fn run_to_the_end(
    wanted: Wanted<'_>,
    pbx: impl FnOnce(&mut PbxOptions),
    files: Files,
    test: impl AsyncFnOnce(Rig),
) {
    block_on(async {
        let mut options = PbxOptions::with_links(wanted.links);
        options.devices = vec![DeviceRange { first: "5101".into(), count: USERS }];
        pbx(&mut options);
        let pbx = PbxLab::start(options).await.unwrap();
        let mut text = format!("[sip]\nlisten = {}\n{}\n", wanted.listen, with_front_ends(wanted.sip));
        for (n, address) in pbx.addresses().iter().enumerate() {
            text += &format!("[[cti]]\nname = \"cm{n}\"\n{}\n", wanted.cti.replace("ADDRESS", &address.to_string()));
        }
        text += &named_users(USERS);
        let gateway = files.start_gateway(&text, wanted.options).await;
        until("the links are up", || links_are_up(&gateway)).await;
        test(Rig { gateway, pbx, files }).await;
    });
}

pub fn account(n: usize) -> UserOptions {
    UserOptions { epid: format!("{n:010x}"), ..named_user(n) }
}

impl Rig {
    pub fn address(&self, listener: usize) -> SocketAddr {
        self.gateway.addresses()[listener]
    }

    /// A front end with one TCP connection.
    pub async fn front_end(&self, options: FrontEndOptions) -> FrontEnd {
        let front_end = FrontEnd::new(options);
        front_end.connect(self.address(0)).await.unwrap();
        front_end
    }

    /// Signs the first users in, over one connection.
    pub async fn sign_in<const N: usize>(&self) -> [RccUser; N] {
        let front_end = front_end(self.address(0)).await;
        let users = std::array::from_fn(|n| front_end.user(account(n)));
        for user in &users {
            RccUser::sign_in(user).await.unwrap();
        }
        users
    }

    pub async fn pbx_request(&self, request: Request) -> Reply {
        pbx::execute(&self.pbx, request).await
    }

    /// The PBX's name for the address of a link.
    pub fn pbx_link(&self, nth: usize) -> String {
        format!("pbx{}", nth + 1)
    }

    pub async fn history(&self) -> Vec<Entry> {
        pbx::history(&self.pbx).await
    }

    /// How many services with this name the PBX has received.
    pub async fn asked(&self, name: &str) -> usize {
        use lyncpin_lab::pbx::Occurrence;
        let is_it = |entry: &&Entry| match &entry.kind {
            Occurrence::Service { service, .. } => service.name() == name,
            _ => false,
        };
        self.history().await.iter().filter(is_it).count()
    }
}

/// One user places a call, the other answers, and the first hangs up.
pub async fn one_call(caller: &RccUser, callee: &RccUser) {
    let (call, theirs) = talk(caller, callee).await;
    assert!(caller.hang_up(&call).await.unwrap().is_done());
    for (user, id) in [(caller, &call), (callee, &theirs)] {
        user.until(PATIENCE, |view| view.phase(id).is_none().then_some(())).await.expect("the call ends");
    }
}

pub fn is_clean(users: &[&RccUser]) {
    for user in users {
        assert_eq!(user.violations(), [], "{}", user.name());
    }
}

/// A folder with an authority, and the gateway's certificate from it.
pub struct Files {
    pub folder: TempDir,
    pem: String,
    issuer: Issuer<'static, KeyPair>,
}

impl Files {
    pub fn new() -> Self {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, "contoso");
        let pem = params.self_signed(&key).unwrap().pem();
        let files = Self { folder: tempfile::tempdir().unwrap(), pem, issuer: Issuer::new(params, key) };
        fs::write(files.path("ca.pem"), &files.pem).unwrap();
        files.renew();
        files
    }

    /// Starts a gateway with this configuration, in which FOLDER stands for this folder.
    pub async fn start_gateway(&self, text: &str, options: Options) -> Gateway {
        let config = check(&text.replace("FOLDER", self.folder.path().to_str().unwrap())).unwrap();
        gateway::start(config, options).await
    }

    /// Creates a new certificate for the gateway.
    pub fn renew(&self) {
        let (certificate, key) = self.issue("localhost", &[ExtendedKeyUsagePurpose::ServerAuth]);
        fs::write(self.path("cert.pem"), certificate).unwrap();
        fs::write(self.path("key.pem"), key).unwrap();
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn issue(&self, name: &str, purposes: &[ExtendedKeyUsagePurpose]) -> (String, String) {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(vec![name.to_owned()]).unwrap();
        params.extended_key_usages = purposes.to_vec();
        (params.signed_by(&key, &self.issuer).unwrap().pem(), key.serialize_pem())
    }

    /// Opens a TLS connection to the gateway, with or without a certificate.
    pub async fn connect(
        &self,
        address: SocketAddr,
        shown: Option<(String, String)>,
    ) -> std::io::Result<TlsStream<TcpStream>> {
        let mut roots = rustls::RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(self.pem.as_bytes()).unwrap()).unwrap();
        let provider = crypto_provider();
        let builder =
            rustls::ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions().unwrap();
        let builder = builder.with_root_certificates(roots);
        let config = match shown {
            None => builder.with_no_client_auth(),
            Some((certificate, key)) => {
                let chain = vec![CertificateDer::from_pem_slice(certificate.as_bytes()).unwrap()];
                builder.with_client_auth_cert(chain, PrivateKeyDer::from_pem_slice(key.as_bytes()).unwrap()).unwrap()
            }
        };
        let socket = TcpStream::connect(address).await?;
        TlsConnector::from(Arc::new(config)).connect(ServerName::try_from("localhost").unwrap(), socket).await
    }
}

pub const TLS: &str = "[sip.tls]\ncert = \"FOLDER/cert.pem\"\nkey = \"FOLDER/key.pem\"\nca = \"FOLDER/ca.pem\"\n";
