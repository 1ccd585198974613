//! The test of the pair's name recognises the pair by its answer, whatever certificate the server shows.

use std::sync::Arc;

use lyncpin_cluster::peer::crypto_provider;
use serde_json::Value;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;

use super::machine::{Machine, POLL, tokens_in};
use crate::support::voters::run;

#[test]
fn the_name_must_lead_to_this_pair_and_may_have_any_certificate() {
    run(async {
        let (mut stranger, _) = Machine::set_up(&["init"]).await;
        let name = stranger.address.to_string();
        let (first, welcome) = Machine::set_up(&["init", "--name", &name]).await;
        let (_second, _) = Machine::set_up(&["join", &tokens_in(&welcome)[0]]).await;
        let (_, problem) = first.until_problem("way_in/node1").await;
        assert!(problem["says"].as_str().unwrap().contains("another server answers"), "{problem}");

        // A balancer at that address, with a certificate that no node knows.
        stranger.kill();
        let made = rcgen::generate_simple_self_signed(["balancer.contoso.test".to_owned()]).unwrap();
        let (certificate, key) = (made.cert.der().clone(), made.signing_key.serialize_der());
        let server = ServerConfig::builder_with_provider(crypto_provider())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth();
        let acceptor =
            TlsAcceptor::from(Arc::new(server.with_single_cert(vec![certificate], key.try_into().unwrap()).unwrap()));
        let listener = TcpListener::bind((stranger.address, 8443)).await.unwrap();
        let balancer = async {
            while let Ok((client, _)) = listener.accept().await {
                if let Ok(mut client) = acceptor.accept(client).await {
                    let mut node = TcpStream::connect((first.address, 8481)).await.unwrap();
                    // Err: the client has closed the connection.
                    let _ = copy_bidirectional(&mut client, &mut node).await;
                }
            }
        };
        let is_reached = |node: &Value| node["service"]["way_in"].is_object();
        tokio::select! {
            () = balancer => unreachable!(),
            node = first.until("/api/v1/node", is_reached) => assert!(!node["troubles"].to_string().contains("way_in")),
        }
    });
}

#[test]
fn a_name_that_leads_to_one_node_is_a_problem_and_prevents_a_rehearsal() {
    run(async {
        let (first, welcome) = Machine::set_up(&["init"]).await;
        let _phones = super::add_phones(&first).await;
        first.configure(serde_json::json!({ "pair_address": { "test_name": true } })).await;
        let (_second, _) = Machine::set_up(&["join", &tokens_in(&welcome)[0]]).await;
        let (witness, _) = Machine::set_up(&["join", &tokens_in(&welcome)[1]]).await;
        let (health, _) = witness.until_problem("name_of_one_node/node2").await;
        assert!(!health["says"].to_string().contains("any one machine"), "{health}");
        let is_named =
            async || first.try_to_operate(&["ctl", "rehearse"]).await.unwrap_err().stderr.contains("only node1 has");
        POLL.until_async("the refusal names it", is_named).await;
    });
}
