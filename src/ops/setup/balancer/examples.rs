//! Generates the files of `deploy/haproxy`, below their opening comments. `LYNCPIN_BLESS=1` writes them.
//!
//! A pair that is configured by files need not open its admin port, so these checks use the users' own ports.

use std::path::Path;
use std::{env, fs};

use super::sections::{Checks, STATS_SOCKET, alive, backends, head};

fn service(frontend: &str, backend: &str, port: u16, checks: &Checks) -> String {
    let servers = format!("    server node1 192.0.2.31:{port}\n    server node2 192.0.2.32:{port}\n");
    let backends = backends(backend, checks, &servers);
    format!("frontend {frontend}\n    bind 192.0.2.20:{port}\n    default_backend {backend}\n{backends}")
}

fn options_check(transport: &str, user: &str, expected: &str) -> String {
    let request = [
        &format!("OPTIONS sip:{user}@rccgw.contoso.com SIP/2.0"),
        &format!("Via: SIP/2.0/{transport} haproxy.invalid;branch=z9hG4bK%[uuid()]"),
        "Max-Forwards: 0",
        "From: <sip:haproxy@rccgw.contoso.com>;tag=%[rand]",
        &format!("To: <sip:{user}@rccgw.contoso.com>"),
        "Call-ID: %[uuid()]",
        "CSeq: 1 OPTIONS",
        "Content-Length: 0",
    ]
    .join(r"\r\n");
    format!(
        r#"option tcp-check
    tcp-check connect default
    tcp-check send-lf "{request}\r\n\r\n"
    # Without min-recv, HAProxy waits for more until the time-out.
    tcp-check expect min-recv 12 {expected}"#
    )
}

fn sip(transport: &str, tls_options: &str) -> String {
    let checks = Checks {
        ready: options_check(transport, "health", r#"rstring "^SIP/2\.0 200 ""#),
        last_resort: options_check(transport, "last-resort", r#"string-lf "SIP/2.0 %[nbsrv(pair),iif(none,200)] ""#),
    };
    let head = head(&["maxconn 45000", STATS_SOCKET], &format!("send-proxy-v2 check-send-proxy{tls_options}"));
    [head, alive("127.0.0.1", &["pair", "pair_last_resort"]), service("sip", "pair", 5065, &checks)].join("\n")
}

fn phone_page() -> String {
    let head = head(&["maxconn 10000"], &format!("send-proxy-v2 {}", verified("phone.contoso.com", "phone-ca.pem")));
    let checks = Checks::http("phone_page_nodes", "ready");
    [head, service("phone_page", "phone_page_nodes", 8443, &checks)].join("\n")
}

fn verified(name: &str, authority: &str) -> String {
    format!("check-ssl check-sni {name} ca-file /etc/haproxy/{authority} verify required verifyhost {name}")
}

#[test]
fn the_examples_have_the_generated_sections() {
    let tls = format!(" {} crt /etc/haproxy/lyncpin-check.pem", verified("rccgw.contoso.com", "lyncpin-ca.pem"));
    for (name, generated) in [("tcp.cfg", sip("TCP", "")), ("tls.cfg", sip("TLS", &tls)), ("phone.cfg", phone_page())] {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../deploy/haproxy").join(name);
        let text = fs::read_to_string(&path).unwrap();
        let (comment, sections) = text.split_once("\n\n").unwrap();
        if env::var_os("LYNCPIN_BLESS").is_some() {
            fs::write(&path, format!("{comment}\n\n{generated}")).unwrap();
        } else {
            assert_eq!(sections, generated, "{name} is outdated; LYNCPIN_BLESS=1 writes it");
        }
    }
}
