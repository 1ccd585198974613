//! TLS to one configured server.

use rcgen::{CertificateParams, DnType, KeyPair};

use super::certificates::*;
use super::*;

/// A server that sends this certificate and requests none.
async fn server(shown: (String, String), authority: &Authority) -> (Echo, Files) {
    let files = Files::new(shown, authority.pem());
    let options = TlsOptions { clients: ClientCertificates::NotRequested, ..files.options(&[]) };
    (echo(ListenOptions::default(), Some(rustls(options))).await, files)
}

/// Files with the authority of the server.
fn trusting(pem: &str) -> Files {
    Files::new((String::new(), String::new()), pem)
}

fn options(files: &Files) -> ClientTlsOptions {
    ClientTlsOptions { authorities: files.path("authorities.pem"), own: None, server_name: None, legacy: false }
}

/// The server's answer, or why there is no connection. Every engine in this build must agree.
async fn attempt(echo: &Echo, options: ClientTlsOptions) -> anyhow::Result<Vec<u8>> {
    let engines = if cfg!(feature = "legacy-tls") { vec![true, false] } else { vec![false] };
    let mut output = Vec::new();
    for legacy in engines {
        let tls = ClientTls::new(ClientTlsOptions { legacy, ..options.clone() }).unwrap();
        let connector = Connector::to_server(ConnectOptions::default(), Some(Arc::new(tls)));
        let connected = connector.connect("localhost", echo.address.port(), true).await;
        output.push(match connected {
            Ok(mut stream) => Ok(echoed(&mut stream).await),
            Err(error) => Err(error.into()),
        });
    }
    assert!(output.iter().all(|one| one.is_ok() == output[0].is_ok()), "{output:?}");
    output.pop().unwrap()
}

#[tokio::test]
async fn a_server_is_known_by_its_authority_and_its_name() {
    let authority = Authority::new("contoso");
    let (echo, _files) = server(authority.issue(&Wanted::named("aes.contoso.com")), &authority).await;
    let trusting = trusting(authority.pem());
    let named = |name: &str| ClientTlsOptions { server_name: Some(name.to_owned()), ..options(&trusting) };
    assert_eq!(attempt(&echo, named("aes.contoso.com")).await.unwrap(), b"INFO");
    let other = attempt(&echo, options(&trusting)).await.unwrap_err().to_string();
    assert!(other.contains("aes.contoso.com") && other.contains("not for localhost"), "{other}");
}

#[tokio::test]
async fn a_certificate_without_alternative_names_is_known_by_its_common_name() {
    let authority = Authority::new("contoso");
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, "localhost");
    let (echo, _files) = server(authority.sign(params), &authority).await;
    let trusting = trusting(authority.pem());
    assert_eq!(attempt(&echo, options(&trusting)).await.unwrap(), b"INFO");
    let other = ClientTlsOptions { server_name: Some("aes.contoso.com".into()), ..options(&trusting) };
    assert!(attempt(&echo, other).await.is_err());
}

#[tokio::test]
async fn a_server_that_signs_for_itself_is_known_by_its_certificate() {
    let authority = Authority::new("contoso");
    let (itself, impostor) = (KeyPair::generate().unwrap(), KeyPair::generate().unwrap());
    let certificate = |key: &KeyPair| {
        let params = CertificateParams::new(vec!["localhost".to_owned()]).unwrap();
        (params.self_signed(key).unwrap().pem(), key.serialize_pem())
    };
    let presented = certificate(&itself);
    let trusting = trusting(&presented.0);
    let (good, _files) = server(presented, &authority).await;
    assert_eq!(attempt(&good, options(&trusting)).await.unwrap(), b"INFO");
    let (bad, _files) = server(certificate(&impostor), &authority).await;
    assert!(attempt(&bad, options(&trusting)).await.is_err());
}

#[tokio::test]
async fn faults_of_a_servers_certificate_are_named() {
    let (authority, other) = (Authority::new("contoso"), Authority::new("fabrikam"));
    let localhost = Wanted::named("localhost");
    let (echo, _files) = server(authority.issue(&localhost), &authority).await;
    let stranger = trusting(other.pem());
    let unknown = attempt(&echo, options(&stranger)).await.unwrap_err().to_string();
    assert!(unknown.contains("authorities.pem does not vouch for the server's certificate"), "{unknown}");
    let (echo, _files) = server(authority.issue(&Wanted { not_after_year: 2021, ..localhost }), &authority).await;
    let expired = attempt(&echo, options(&trusting(authority.pem()))).await.unwrap_err().to_string();
    assert!(expired.contains("has expired"), "{expired}");
}

#[tokio::test]
async fn a_server_that_asks_is_shown_our_certificate() {
    let authority = Authority::new("contoso");
    let (_files, mutual) = gateway(&authority);
    let echo = echo(ListenOptions::default(), Some(rustls(mutual))).await;
    let ours = Files::new(authority.issue(&Wanted::named("gateway.contoso.com")), authority.pem());
    let own = Some((ours.path("certificate.pem"), ours.path("key.pem")));
    assert_eq!(attempt(&echo, ClientTlsOptions { own, ..options(&ours) }).await.unwrap(), b"INFO");
    assert_ne!(attempt(&echo, options(&ours)).await.ok(), Some(b"INFO".to_vec()));
}

#[tokio::test]
async fn a_new_authority_is_trusted_after_a_reload_and_a_broken_file_changes_nothing() {
    let (old, new) = (Authority::new("old"), Authority::new("new"));
    let (echo, _files) = server(new.issue(&Wanted::named("localhost")), &new).await;
    let trusting = trusting(old.pem());
    let tls = Arc::new(ClientTls::new(options(&trusting)).unwrap());
    let connector = Connector::to_server(ConnectOptions::default(), Some(tls.clone()));
    assert!(assert_alive(echo.address, &connector, true).await.is_err());
    assert_eq!(tls.reload().unwrap(), Reloaded::Unchanged);
    trusting.write("authorities.pem", new.pem());
    assert_eq!(tls.reload().unwrap(), Reloaded::Changed);
    assert_alive(echo.address, &connector, true).await.unwrap();
    trusting.write("authorities.pem", "");
    assert!(matches!(tls.reload(), Err(TlsError::NoCertificate { .. })));
    assert_alive(echo.address, &connector, true).await.unwrap();
}
