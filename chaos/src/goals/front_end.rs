//! A front end to which the nodes can connect, with or without TLS. A node sends events that way after a takeover.

use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Arc;

use anyhow::Result;
use lyncpin_cluster::peer::crypto_provider;
use lyncpin_lab::client::{FrontEnd, FrontEndOptions, Io, Secure};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};

use crate::live::page::PageWay;

/// Nodes and front end both use the certificate of the phone page.
pub const SIP_TLS: &str = "[sip.tls]\ncert = \"phone.pem\"\nkey = \"phone.key\"\nca = \"phone-ca.pem\"\n";

/// `tls`: a way that trusts the certificate in `folder`.
pub async fn start(folder: &Path, host: Ipv4Addr, tls: Option<PageWay>) -> Result<FrontEnd> {
    let listener = TcpListener::bind((host, 0)).await?;
    let address = listener.local_addr()?;
    let options = FrontEndOptions { repeats_on_flow_loss: true, ..FrontEndOptions::listening(address) };
    let Some(way) = tls else {
        let front_end = FrontEnd::new(options);
        front_end.listen(listener);
        return Ok(front_end);
    };
    let route = options.record_route[0].replace("127.0.0.1", "localhost").replace("=tcp", "=tls");
    let options = FrontEndOptions { record_route: Arc::new([route]), ..options.over(Some(secure_by(way))) };
    let (front_end, acceptor) = (FrontEnd::new(options), acceptor(folder)?);
    let accepting = front_end.clone();
    tokio::spawn(async move {
        while let Ok((socket, _)) = listener.accept().await {
            if socket.set_nodelay(true).is_ok()
                && let Ok(stream) = acceptor.accept(socket).await
            {
                accepting.accept(stream);
            }
        }
    });
    Ok(front_end)
}

fn secure_by(way: PageWay) -> Secure {
    Arc::new(move |socket| {
        let way = way.clone();
        Box::pin(async move { Ok(Box::new(way.secure(socket).await?) as Box<dyn Io>) })
    })
}

fn acceptor(folder: &Path) -> Result<TlsAcceptor> {
    let certificate = CertificateDer::from_pem_file(folder.join("phone.pem"))?;
    let key = PrivateKeyDer::from_pem_file(folder.join("phone.key"))?;
    let config = ServerConfig::builder_with_provider(crypto_provider());
    let config = config.with_safe_default_protocol_versions()?.with_no_client_auth();
    Ok(Arc::new(config.with_single_cert(vec![certificate], key)?).into())
}
