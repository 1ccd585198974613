//! Differences between real phone systems: encryption, no application sessions, incomplete responses.

use std::net::SocketAddr;
use std::sync::Arc;

use lyncpin::gateway::{Options, block_on};
use lyncpin_lab::pbx::{DeviceRange, PbxLab, PbxOptions, Sessions, Snapshots};
use lyncpin_node::transport::{
    Accepted, ClientCertificates, ListenOptions, Listener, RustlsEngine, TlsFiles, TlsOptions,
};
use rcgen::ExtendedKeyUsagePurpose as Purpose;
use tokio::net::TcpStream;

use super::rig::{Files, Wanted, account, is_clean, one_call, run};
use crate::support::gateway::links_are_up;
use crate::support::users::{FRONT_ENDS, front_end, named_users};
use crate::support::wait::until;

/// Makes calls in both directions over a link to a simulated PBX with these options.
fn serves(cti: &str, habits: impl FnOnce(&mut PbxOptions)) {
    let cti = format!("address = \"csta://ADDRESS\"\nrequest_timeout_ms = 500\n{cti}");
    run(Wanted { cti: &cti, ..Wanted::default() }, habits, Files::new(), async |rig| {
        let [alice, bob] = rig.sign_in().await;
        for _ in 0..2 {
            one_call(&alice, &bob).await;
            one_call(&bob, &alice).await;
        }
        is_clean(&[&alice, &bob]);
    });
}

#[test]
fn incomplete_snapshots_end_no_call() {
    serves("", |pbx| pbx.answered_empty = vec!["SnapshotDevice".into(), "SnapshotCall".into()]);
}

#[test]
fn a_system_that_is_silent_about_its_calls_is_used() {
    serves("", |pbx| {
        pbx.snapshots = Snapshots::ReferenceOnly;
        pbx.unanswered = vec!["SnapshotCall".into()];
    });
}

#[test]
fn a_system_that_is_silent_about_its_status_is_used() {
    serves("", |pbx| pbx.unanswered = vec!["RequestSystemStatus".into()]);
}

#[test]
fn an_empty_status_is_a_status() {
    serves("", |pbx| pbx.answered_empty = vec!["RequestSystemStatus".into()]);
}

#[test]
fn a_system_without_application_sessions_is_used() {
    serves("", |pbx| pbx.sessions = Sessions::None);
    serves("application_session = \"none\"", |pbx| pbx.sessions = Sessions::None);
}

/// A TLS server in front of a phone system that uses plain TCP.
async fn tls_in_front_of(pbx: SocketAddr, files: &Files) -> SocketAddr {
    let (certificate, key) = files.issue("aes.contoso.com", &[Purpose::ServerAuth]);
    std::fs::write(files.path("aes.pem"), certificate).unwrap();
    std::fs::write(files.path("aes.key"), key).unwrap();
    let (certificate, key) = (files.path("aes.pem"), files.path("aes.key"));
    let mut options = TlsOptions::new(TlsFiles { certificate, key, authorities: files.path("ca.pem") });
    options.clients = ClientCertificates::NotRequested;
    let engine = Arc::new(RustlsEngine::new(options).unwrap());
    let mut listener = Listener::bind(ListenOptions::default(), Some(engine)).await.unwrap();
    let address = listener.address();
    tokio::spawn(async move {
        while let Some(Accepted { mut stream, .. }) = listener.accept().await {
            tokio::spawn(async move {
                let mut plain = TcpStream::connect(pbx).await.unwrap();
                // Err: one of the two has closed its connection.
                let _ = tokio::io::copy_bidirectional(&mut stream, &mut plain).await;
            });
        }
    });
    address
}

#[test]
fn a_dmcc_link_over_tls_logs_in_and_carries_calls() {
    block_on(async {
        let files = Files::new();
        std::fs::write(files.path("password"), "secret\n").unwrap();
        let pbx = PbxLab::start(PbxOptions {
            devices: vec![DeviceRange { first: "5101".into(), count: 2 }],
            credentials: Some(("lyncpin".into(), "secret".into())),
            ..PbxOptions::default()
        });
        let pbx = pbx.await.unwrap();
        let aes = tls_in_front_of(pbx.addresses()[0], &files).await;
        let text = format!(
            "[sip]\nlisten = [\"tcp://127.0.0.1:0\"]\n{FRONT_ENDS}\
             [[cti]]\nname = \"aes\"\naddress = \"dmccs://lyncpin@{aes}\"\n\
             password_file = \"FOLDER/password\"\nswitch_name = \"CM1\"\ntls_ca = \"FOLDER/ca.pem\"\n\
             tls_name = \"aes.contoso.com\"\n"
        );
        let gateway = files.start_gateway(&(text + &named_users(2)), Options::default()).await;
        until("the link is up", || links_are_up(&gateway)).await;
        let front_end = front_end(gateway.addresses()[0]).await;
        let (alice, bob) = (front_end.user(account(0)), front_end.user(account(1)));
        alice.sign_in().await.unwrap();
        bob.sign_in().await.unwrap();
        one_call(&alice, &bob).await;
        is_clean(&[&alice, &bob]);
        gateway.stop().await;
        pbx.stop().await;
    });
}
