//! Mail and web services, as company networks have them.

use std::fs;
use std::net::SocketAddr;
use std::sync::Arc;

use lyncpin_cluster::peer::crypto_provider;
use lyncpin_lab::graph::Graph;
use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair};
use serde_json::{Value, json};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;

use super::machine::Machine;
use crate::health::mail_server::MailServer;
use crate::support::http::Request;
use crate::support::voters::{PROGRAM, run};

/// Exchange Online, by "Authenticate an IMAP, POP or SMTP connection using OAuth". Before the log-in.
const GREETING: [(&str, &str); 3] = [
    ("EHLO phone.contoso.test\r\n", "250-outlook.office365.com\r\n250 STARTTLS\r\n"),
    ("STARTTLS\r\n", "220 2.0.0 SMTP server ready\r\n"),
    ("EHLO phone.contoso.test\r\n", "250-outlook.office365.com\r\n250 AUTH LOGIN XOAUTH2\r\n"),
];
const WITH_PASSWORD: [(&str, &str); 1] =
    [("AUTH LOGIN", "535 5.7.139 Authentication unsuccessful, basic authentication is disabled.\r\n")];
const WITH_SECURITY_DEFAULTS: [(&str, &str); 1] = [("AUTH XOAUTH2 ", "535 5.7.3 Authentication unsuccessful\r\n")];
/// The base64 is that of `user=lyncpin@contoso.com^Aauth=Bearer`.
const WITH_TOKEN: [(&str, &str); 5] = [
    ("AUTH XOAUTH2 dXNlcj1seW5jcGluQGNvbnRvc28uY29tAWF1dGg9QmVhcmVy", "235 2.7.0 Authentication successful\r\n"),
    ("MAIL FROM:<lyncpin@contoso.com>\r\n", "250 2.1.0 Sender OK\r\n"),
    ("RCPT TO:<grace@contoso.com>\r\n", "250 2.1.5 Recipient OK\r\n"),
    ("RCPT TO:<gone@contoso.com>\r\n", "550 5.1.10 Recipient not found\r\n"),
    ("DATA\r\n", "354 Start mail input\r\n"),
];

/// As `openssl req -x509` makes it: the server's certificate is an authority. Returns it as PEM, too.
fn self_signed() -> (TlsAcceptor, String) {
    let mut params = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let key = KeyPair::generate().unwrap();
    let certificate = params.self_signed(&key).unwrap();
    let key = PrivateKeyDer::Pkcs8(key.serialize_der().into());
    let config = ServerConfig::builder_with_provider(crypto_provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certificate.der().clone()], key);
    (Arc::new(config.unwrap()).into(), certificate.pem())
}

async fn refusal_of_test_mail(node: &Machine) -> String {
    node.try_to_operate(&["ctl", "test-mail"]).await.unwrap_err().stderr
}

#[test]
fn mail_reaches_microsoft_365_with_a_token_and_a_refused_recipient_is_reported() {
    run(async {
        let (node, _) = Machine::set_up(&["init", "--name", "phone.contoso.test"]).await;
        let server = MailServer::start().await;
        let (tls, certificate) = self_signed();
        server.tls.replace(Some(tls));
        server.dialogue.replace([&GREETING[..], &WITH_PASSWORD].concat());
        let mut mail = json!({
            "server": "127.0.0.1", "port": server.port, "user": "lyncpin@contoso.com", "password_file": { "text": "old" },
            "from": "lyncpin@contoso.com", "to": ["grace@contoso.com", "gone@contoso.com"], "delay_s": 3600,
        });
        node.configure(json!({ "mail": mail })).await;
        assert!(refusal_of_test_mail(&node).await.contains("its certificate is not accepted"));

        mail["authorities"] = json!({ "text": certificate });
        node.configure(json!({ "mail": mail })).await;
        assert!(refusal_of_test_mail(&node).await.contains("log in with an application's token"));

        let entra = Graph::start(([127, 0, 0, 1], 0).into()).await.unwrap();
        let registration: Value = toml::from_str(&entra.settings(&node.path("")).unwrap()).unwrap();
        for key in ["tenant", "client_id", "sign_in_url"] {
            mail[key] = registration["teams"][key].clone();
        }
        mail["password_file"] = json!({ "text": node.read("teams-secret") });
        server.dialogue.replace([&GREETING[..], &WITH_SECURITY_DEFAULTS].concat());
        node.configure(json!({ "mail": mail })).await;
        let refusal = refusal_of_test_mail(&node).await;
        assert!(refusal.contains("security defaults"), "{refusal}");

        server.dialogue.replace([&GREETING[..], &WITH_TOKEN].concat());
        assert!(refusal_of_test_mail(&node).await.contains("refuses mail to gone@contoso.com"));
        assert_eq!(server.mails.borrow().len(), 1);
        let (_, problem) = node.until_problem("mail").await;
        assert!(problem["says"].as_str().unwrap().contains("gone@contoso.com"), "{problem}");
    });
}

#[test]
fn a_machine_without_authorities_is_reported_and_a_new_one_needs_no_restart() {
    run(async {
        let (mut node, _) = Machine::set_up(&["init"]).await;
        // The node's own page serves as a receiver with a certificate of a company's authority.
        let url = format!("https://{}:8443/calls", node.address);
        let secret = json!({ "text": "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw" });
        node.configure(
            json!({ "webhooks": { "receivers": [{ "name": "crm", "url": url, "password_file": secret }] } }),
        )
        .await;
        let store = node.path("machine-authorities.pem");
        let environment = [("SSL_CERT_FILE", &store), ("SSL_CERT_DIR", &node.path("none"))];
        let mut check = std::process::Command::new(PROGRAM);
        let report = check.arg("check-config").arg(node.config()).envs(environment).output().unwrap();
        assert!(String::from_utf8_lossy(&report.stderr).contains("ca-certificates"), "{report:?}");

        fs::write(&store, self_signed().1).unwrap();
        let environment = environment.map(|(name, path)| (name.to_owned(), path.display().to_string()));
        node.kill();
        node.start_in(environment.to_vec());
        node.until("/api/v1/node", |node| node["service"]["is_ready"] == true).await;
        let test = async || {
            let request = Request::new(SocketAddr::new(node.address, 8481), "POST", "/api/v1/webhooks/crm/test");
            let response = request.operator("test").token(&node.read("admin-token")).send_async().await;
            response.unwrap().status_and_json().1.to_string()
        };
        assert!(test().await.contains("TLS failed"));
        fs::write(&store, node.read("data/pair/authority.pem")).unwrap();
        assert!(test().await.contains("it answered 404"));
    });
}
