//! Certificates of old pools, made with OpenSSL, because no other tool here signs with SHA-1.

use std::process::{Command, Stdio};

use super::certificates::Files;
use super::programs::{Program, require};
use super::*;

/// A folder with an authority and the certificates `sha1`, `short` and `good` of front ends, each with its key.
fn old_pool() -> tempfile::TempDir {
    const SCRIPT: &str = "set -e
        openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.pem -days 30 -subj '/CN=Old CA'
        printf 'subjectAltName=DNS:localhost\\nextendedKeyUsage=serverAuth,clientAuth\\n' > ext
        make() {
            openssl req -newkey rsa:$2 -nodes -keyout $1.key -out $1.csr -subj /CN=localhost
            openssl x509 -req -in $1.csr -CA ca.pem -CAkey ca.key -CAcreateserial -days 30 -$3 -extfile ext -out $1.pem
        }
        make sha1 2048 sha1; make short 1024 sha256; make good 2048 sha256";
    require(Program::Openssl);
    let folder = tempfile::tempdir().unwrap();
    let made = Command::new("sh").args(["-c", SCRIPT]).current_dir(folder.path()).output().unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    folder
}

fn options(pool: &tempfile::TempDir) -> (Files, TlsOptions) {
    let read = |name: &str| std::fs::read_to_string(pool.path().join(name)).unwrap();
    let files = Files::new((read("good.pem"), read("good.key")), &read("ca.pem"));
    let options = files.options(&["localhost"]);
    (files, options)
}

/// Connects as a front end of the old pool. Returns whether it was accepted.
async fn connect(pool: &tempfile::TempDir, name: &str, address: SocketAddr) -> bool {
    let mut client = tokio::process::Command::new("openssl");
    client.args(["s_client", "-quiet", "-no_tls1_3", "-cipher", "ALL:@SECLEVEL=0", "-connect", &address.to_string()]);
    client.args(["-cert", &format!("{name}.pem"), "-key", &format!("{name}.key")]).current_dir(pool.path());
    let mut client = client.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut input = client.stdin.take().unwrap();
    // Err: it has already been refused.
    let _ = input.write_all(b"INFO").await;
    let mut answer = [0; 4];
    let is_through = client.stdout.take().unwrap().read_exact(&mut answer).await.is_ok();
    drop(input);
    let _ = client.kill().await;
    is_through && answer == *b"INFO"
}

#[tokio::test]
#[ignore = "needs openssl"]
async fn a_weak_certificate_is_refused_by_its_weakness() {
    let pool = old_pool();
    let (_files, options) = options(&pool);
    for engine in certificates::engines(&options) {
        let echo = echo(ListenOptions::default(), Some(engine)).await;
        assert!(connect(&pool, "good", echo.address).await);
        assert!(!connect(&pool, "sha1", echo.address).await);
        echo.until_refused(Refused::CertificateWeakSignature, 1).await;
        assert!(!connect(&pool, "short", echo.address).await);
        until(|| echo.counters.refused(Refused::CertificateShortKey) == 1).await;
        assert_eq!((echo.counters.refused_total(), echo.counters.accepted()), (2, 1));
    }
}

#[tokio::test]
#[ignore = "needs openssl"]
async fn a_weak_front_end_that_is_called_back_is_refused_with_the_reason() {
    let pool = old_pool();
    let (_files, options) = options(&pool);
    let read = |name: &str| std::fs::read_to_string(pool.path().join(name)).unwrap();
    // Our own listener sends the old certificate.
    let old = Files::new((read("sha1.pem"), read("sha1.key")), &read("ca.pem"));
    let listener = TlsOptions { clients: ClientCertificates::NotRequested, ..old.options(&[]) };
    let echo = echo(ListenOptions::default(), Some(certificates::rustls(listener))).await;
    for engine in certificates::engines(&options) {
        let connector =
            Connector::new(ConnectOptions { timeout_ms: 60_000, ..ConnectOptions::default() }, Some(engine));
        let error = connector.connect("localhost", echo.address.port(), true).await.unwrap_err().to_string();
        assert!(error.contains("CN=localhost is signed with sha1WithRSAEncryption"), "{error}");
    }
}

#[cfg(feature = "legacy-tls")]
#[tokio::test]
#[ignore = "needs openssl"]
async fn an_old_pool_is_accepted_if_the_configuration_permits_it() {
    let pool = old_pool();
    let (_files, options) = options(&pool);
    let engine = Arc::new(LegacyEngine::new(TlsOptions { weak_certificates: true, ..options }).unwrap());
    let echo = echo(ListenOptions::default(), Some(engine)).await;
    for name in ["good", "sha1", "short"] {
        assert!(connect(&pool, name, echo.address).await, "{name}");
    }
}
