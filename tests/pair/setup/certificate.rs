//! `lyncpin ctl certificate`, also as the hook of a real certbot, with Let's Encrypt's test authority.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use lyncpin_cluster::peer::crypto_provider;
use lyncpin_lab::process::free_address;
use lyncpin_ops::setup::authority::Authority;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::process::Command;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::machine::{Machine, POLL, tokens_in};
use crate::support::programs::{Program, require};
use crate::support::voters::{PROGRAM, run};

const NAME: &str = "phone.contoso.test";
const PAGES: [u16; 2] = [8443, 8480];

/// As a browser that trusts only this authority, and was given this name.
async fn connect(address: SocketAddr, name: &str, authority: &str) -> io::Result<TlsStream<TcpStream>> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(authority.as_bytes()).unwrap()).unwrap();
    let config = ClientConfig::builder_with_provider(crypto_provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let name = ServerName::try_from(name.to_owned()).unwrap();
    TlsConnector::from(Arc::new(config)).connect(name, TcpStream::connect(address).await?).await
}

/// Waits until both pages of these nodes show the first certificate of `chain` for the pair's name.
async fn until_shown(nodes: &[&Machine], chain: &str, authority: &str) {
    let wanted = CertificateDer::from_pem_slice(chain.as_bytes()).unwrap();
    for address in nodes.iter().flat_map(|node| PAGES.map(|port| SocketAddr::new(node.address, port))) {
        let is_shown = async || {
            let stream = connect(address, NAME, authority).await;
            stream.is_ok_and(|stream| stream.get_ref().1.peer_certificates().unwrap()[0] == wanted)
        };
        POLL.until_async(format!("{address} shows the certificate"), is_shown).await;
    }
}

/// Fails as soon as the connection is closed.
async fn keep_using(mut page: TlsStream<TcpStream>) {
    loop {
        page.write_all(b"GET /livez HTTP/1.1\r\nHost: phone\r\n\r\n").await.unwrap();
        let mut response = Vec::new();
        while !response.ends_with(b"ok\n") {
            assert_ne!(page.read_buf(&mut response).await.unwrap(), 0, "the connection was closed");
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// Whether `openssl verify` accepts this server's certificate, if it trusts the authority that browsers are offered.
async fn is_trusted(offering: &Machine, certificate: &str) -> bool {
    let offered = offering.until("/api/v1/authority", |_| true).await;
    let [authority, server] = ["offered.pem", "server.pem"].map(|name| offering.path(name));
    fs::write(&authority, offered.as_str().unwrap()).unwrap();
    fs::write(&server, certificate).unwrap();
    let mut verify = std::process::Command::new("openssl");
    verify.args(["verify", "-x509_strict", "-purpose", "sslserver", "-trusted"]).args([authority, server]);
    let run = verify.output().unwrap();
    assert!(run.status.success() || String::from_utf8_lossy(&run.stderr).contains("subtree violation"), "{run:?}");
    run.status.success()
}

#[test]
#[ignore = "needs OpenSSL"]
fn the_authority_for_browsers_covers_both_nodes_and_no_other_site() {
    require(Program::Openssl);
    run(async {
        let (first, welcome) = Machine::set_up(&["init"]).await;
        let (second, _) = Machine::set_up(&["join", &tokens_in(&welcome)[0]]).await;
        let [certificate, key] = ["pem", "key"].map(|kind| first.read(&format!("data/pair/authority.{kind}")));
        let (stolen, key) = (Authority::from_pem(certificate, key).unwrap(), rcgen::KeyPair::generate().unwrap());
        for name in [first.address.to_string(), NAME.to_owned(), "fd00::20".to_owned(), second.address.to_string()] {
            first.configure(json!({ "sip": { "fqdn": name, "listen": ["tcp://0.0.0.0:5065"] } })).await;
            for (offering, serving) in [(&first, &second), (&second, &first)] {
                let is_accepted = async || is_trusted(offering, &serving.read("data/pair/page.pem")).await;
                POLL.until_async(format!("{} is accepted as {name}", serving.address), is_accepted).await;
            }
            assert!(is_trusted(&first, &stolen.issue(&key, std::slice::from_ref(&name), 1).unwrap()).await);
            for other in ["bank.example", &format!("www.{NAME}"), &format!("x{NAME}"), "192.0.2.1", "2001:db8::1"] {
                let forged = stolen.issue(&key, &[name.clone(), other.to_owned()], 1).unwrap();
                assert!(!is_trusted(&first, &forged).await, "{other} beside {name}");
            }
        }
    });
}

#[test]
#[ignore = "needs certbot and Pebble"]
fn certbot_installs_and_renews_the_certificate_of_both_nodes_and_no_connection_closes() {
    require(Program::Certbot);
    run(async {
        let (first, welcome) = Machine::set_up(&["init", "--name", NAME]).await;
        let (mut second, _) = Machine::set_up(&["join", &tokens_in(&welcome)[0]]).await;
        let own_authority = first.read("data/pair/authority.pem");
        let [acme, management] = [(); 2].map(|()| SocketAddr::new(first.address, free_address().unwrap().port()));
        let [certificate, key] = ["page.pem", "machine.key"].map(|name| first.path("data/pair").join(name));
        let settings = json!({ "pebble": {
            "listenAddress": acme, "managementListenAddress": management, "certificate": certificate, "privateKey": key,
        } });
        fs::write(first.path("pebble.json"), settings.to_string()).unwrap();
        // The proof that the name is ours is between certbot and the authority.
        let environment =
            [("PEBBLE_VA_ALWAYS_VALID", "1"), ("PEBBLE_VA_NOSLEEP", "1"), ("PEBBLE_WFE_NONCEREJECT", "0")];
        let mut pebble = Command::new("pebble");
        pebble.arg("-config").arg(first.path("pebble.json")).envs(environment).stdout(std::process::Stdio::null());
        let _pebble = pebble.kill_on_drop(true).spawn().unwrap();
        let read_root = async || {
            let mut stream = connect(management, &first.address.to_string(), &own_authority).await?;
            stream.write_all(b"GET /roots/0 HTTP/1.0\r\n\r\n").await?;
            let mut response = String::new();
            stream.read_to_string(&mut response).await.map(|_| response)
        };
        let root = POLL.until_async("Pebble answers", read_root).await;

        let certbot = async |arguments: &[&str]| {
            let mut command = Command::new("certbot");
            command.args(arguments).args(["--non-interactive", "--server", &format!("https://{acme}/dir")]);
            for folder in ["config", "work", "logs"] {
                command.arg(format!("--{folder}-dir")).arg(first.path("certbot").join(folder));
            }
            command.env("REQUESTS_CA_BUNDLE", first.path("data/pair/authority.pem")).env("no_proxy", "*");
            let output = command.output().await.unwrap();
            assert!(output.status.success(), "{output:?}");
            let chain = first.read(&format!("certbot/config/live/{NAME}/fullchain.pem"));
            until_shown(&[&first, &second], &chain, &root).await;
            chain
        };
        let hook = format!("{PROGRAM} ctl certificate install --config {}", first.config().display());
        let order = "certonly --agree-tos --register-unsafely-without-email --manual --preferred-challenges dns";
        let order: Vec<&str> =
            order.split(' ').chain(["--manual-auth-hook", "true", "-d", NAME, "--deploy-hook", &hook]).collect();
        let renewing = async {
            let ordered = certbot(&order).await;
            let renewed = certbot(&["renew", "--force-renewal", "--no-random-sleep-on-renew"]).await;
            assert_ne!(ordered, renewed);
            renewed
        };
        let open_page = connect((second.address, PAGES[0]).into(), NAME, &own_authority).await.unwrap();
        let chain = tokio::select! {
            chain = renewing => chain,
            () = keep_using(open_page) => unreachable!(),
        };

        connect((first.address, PAGES[1]).into(), &first.address.to_string(), &own_authority).await.unwrap();
        second.kill();
        second.start();
        until_shown(&[&second], &chain, &root).await;
    });
}

#[test]
fn a_wrong_certificate_is_refused_and_an_installed_one_can_be_removed() {
    run(async {
        let (node, _) = Machine::set_up(&["init", "--name", NAME]).await;
        let write = |file: &str, name: &str| {
            let made = rcgen::generate_simple_self_signed([name.to_owned()]).unwrap();
            // As `cat` joins them if the first file has no final line break.
            fs::write(node.path(file), made.signing_key.serialize_pem().trim_end().to_owned() + &made.cert.pem())
                .unwrap();
            (node.path(file).display().to_string(), made.cert.pem())
        };
        let (foreign, _) = write("foreign.pem", "www.contoso.test");
        let (wildcard, certificate) = write("wildcard.pem", "*.contoso.test");
        let mut of_client = rcgen::CertificateParams::new([NAME.to_owned()]).unwrap();
        of_client.extended_key_usages = vec![rcgen::ExtendedKeyUsagePurpose::ClientAuth];
        let key = rcgen::KeyPair::generate().unwrap();
        let [client, odd_key] = ["client.pem", "odd.key"].map(|file| node.path(file).display().to_string());
        fs::write(&client, key.serialize_pem() + &of_client.self_signed(&key).unwrap().pem()).unwrap();
        fs::write(&odd_key, "-----BEGIN PRIVATE KEY-----\nMAA=\n-----END PRIVATE KEY-----\n").unwrap();
        for (files, reason) in [
            (vec![client.as_str()], "does not allow server authentication"),
            (vec![wildcard.as_str(), odd_key.as_str()], "P-256 or P-384"),
            (vec![foreign.as_str()], "is for www.contoso.test, but the pair's name"),
            (vec![wildcard.as_str(), foreign.as_str()], "the key does not belong to the certificate"),
            (vec![], "name the files"),
        ] {
            let command = [&["ctl", "certificate", "install"], files.as_slice()].concat();
            let refusal = node.try_to_operate(&command).await.unwrap_err().stderr;
            assert!(refusal.contains(reason), "{refusal}");
        }
        node.operate(&["ctl", "certificate", "install", &wildcard]).await;
        until_shown(&[&node], &certificate, &certificate).await;

        let mut sip = json!({ "fqdn": "rccgw.fabrikam.test", "listen": [format!("tcp://{}:5065", node.address)] });
        node.configure(json!({ "sip": sip })).await;
        let (_, problem) = node.until_problem("page_certificate").await;
        assert_eq!(
            problem["says"],
            "the pages' certificate is for *.contoso.test, but the pair's name is rccgw.fabrikam.test"
        );
        sip["fqdn"] = NAME.into();
        node.configure(json!({ "sip": sip })).await;

        node.operate(&["ctl", "certificate", "remove"]).await;
        let authority = node.until("/api/v1/authority", |_| true).await;
        until_shown(&[&node], &node.read("data/pair/page.pem"), authority.as_str().unwrap()).await;
    });
}
