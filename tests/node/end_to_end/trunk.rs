//! Calls over a trunk with TLS. The simulated Mediation Server has no TLS of its own: two relays encrypt and decrypt
//! for it.

use std::fs;
use std::net::SocketAddr;
use std::sync::Arc;

use lyncpin_cluster::peer::crypto_provider;
use lyncpin_lab::process::free_address;
use lyncpin_lab::trunk::{Answering, PeerOptions, Phase, TrunkPeer};
use rcgen::ExtendedKeyUsagePurpose as Purpose;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig};
use tokio::io::{AsyncRead, AsyncWrite, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use super::rig::{Files, TLS, Wanted, run};
use crate::support::wait::until;

/// Accepts only clients with a certificate of the authority, as a Mediation Server does.
fn acceptor(files: &Files) -> TlsAcceptor {
    let provider = crypto_provider();
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(files.path("ca.pem")).unwrap()).unwrap();
    let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider.clone()).build().unwrap();
    let (certificate, key) = files.issue("localhost", &[Purpose::ServerAuth]);
    let chain = vec![CertificateDer::from_pem_slice(certificate.as_bytes()).unwrap()];
    let config = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions().unwrap();
    let config = config.with_client_cert_verifier(verifier);
    let config = config.with_single_cert(chain, PrivateKeyDer::from_pem_slice(key.as_bytes()).unwrap()).unwrap();
    Arc::new(config).into()
}

async fn relay(mut one: impl AsyncRead + AsyncWrite + Unpin, mut other: impl AsyncRead + AsyncWrite + Unpin) {
    // Err: one side has broken the connection off.
    let _ = copy_bidirectional(&mut one, &mut other).await;
}

#[test]
fn a_mediation_server_with_certificates_and_a_phone_system_call_each_other() {
    let [secure, plain, mediation, phones_at] = [(); 4].map(|()| free_address().unwrap());
    let phones_at: SocketAddr = ([127, 0, 0, 3], phones_at.port()).into();
    let sip = format!(
        "{TLS}[trunk]\nlisten = [\"mtls://{secure}\", \"tcp://{plain}\"]\noptions_s = 0\n\
         [[trunk.peers]]\nname = \"med01\"\nside = \"lync\"\naddress = \"tls://localhost:{}\"\n\
         networks = [\"127.0.0.1\"]\n\
         [[trunk.peers]]\nname = \"pbx1\"\naddress = \"tcp://{phones_at}\"\n",
        mediation.port()
    );
    let files = Files::new();
    let (certificate, key) = files.issue("localhost", &[Purpose::ServerAuth, Purpose::ClientAuth]);
    fs::write(files.path("cert.pem"), certificate).unwrap();
    fs::write(files.path("key.pem"), key).unwrap();
    run(
        Wanted { sip: &sip, ..Wanted::default() },
        |_| {},
        files,
        async |rig| {
            let (near, far) =
                (TcpListener::bind("127.0.0.1:0").await.unwrap(), TcpListener::bind(mediation).await.unwrap());
            let peer = async |listen: SocketAddr, gateway: SocketAddr, is_lync: bool| {
                let options = PeerOptions { listen, gateways: vec![gateway], is_lync, answering: Answering::Rings };
                TrunkPeer::start(options).await.unwrap()
            };
            let lync = peer(([127, 0, 0, 2], 0).into(), near.local_addr().unwrap(), true).await;
            let phones = peer(phones_at, plain, false).await;
            let (shown, acceptor) = (rig.files.issue("localhost", &[Purpose::ClientAuth]), acceptor(&rig.files));
            let to_gateway = async {
                while let Ok((stream, _)) = near.accept().await {
                    let secured = rig.files.connect(secure, Some(shown.clone())).await.unwrap();
                    tokio::spawn(relay(stream, secured));
                }
            };
            let from_gateway = async {
                while let Ok((stream, _)) = far.accept().await {
                    let secured = acceptor.accept(stream).await.unwrap();
                    tokio::spawn(relay(secured, TcpStream::connect(lync.address()).await.unwrap()));
                }
            };
            let calls = async {
                for (caller, called) in [(&lync, &phones), (&phones, &lync)] {
                    let ours = caller.call("+14255550177", "+14255550199").await;
                    let rings = || called.calls().last().is_some_and(|call| call.phase == Phase::Ringing);
                    until("it rings", rings).await;
                    let theirs = called.calls().last().unwrap().id;
                    called.answer(theirs, 200);
                    until("they talk", || caller.seen(ours).unwrap().phase == Phase::Talking).await;
                    called.hang_up(theirs).await;
                    until("it ends", || caller.seen(ours).unwrap().phase == Phase::Ended(200)).await;
                }
                until("each request has its answer", || lync.faults().is_empty() && phones.faults().is_empty()).await;
            };
            tokio::select! {
                () = to_gateway => panic!("the listener has ended"),
                () = from_gateway => panic!("the listener has ended"),
                () = calls => {}
            }
        },
    );
}
