//! The product's connection, with everything that can happen to it.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_lab::pool::{PoolLab, PoolOptions};
use lyncpin_node::transport::{ConnectOptions, Connector, RustlsEngine, TlsEngine, TlsFiles, TlsOptions};
use lyncpin_presence::pool::{PoolEvent, PoolRequest};

use super::client::{ALICE, Client, WAIT_FOR_POOL, pool, presence, settings};
use crate::support::node::write_certificates;

#[tokio::test]
async fn a_status_is_shown_in_lync_and_a_choice_in_lync_is_reported() {
    let pool = pool().await;
    let mut client = Client::start(&pool);
    client.follow(ALICE).await;
    client.publish(6_500, "On Phone").await;
    assert!(client.until_shown(&presence(6_500, "On Phone")).await, "it is ours");
    assert_eq!(pool.seen(ALICE), presence(6_500, "On Phone"));
    pool.choose(ALICE, &presence(12_500, ""));
    assert!(!client.until_shown(&presence(12_500, "")).await, "the person has chosen it");
    client.request(PoolRequest::Forget { sip: ALICE.into() }).await;
    WAIT_FOR_POOL.until("the person is not registered", || pool.endpoints(ALICE) == 0).await;
    assert_eq!(pool.seen(ALICE), presence(12_500, ""), "that choice stays");
    assert_eq!(pool.faults(), Vec::<String>::new());
}

#[tokio::test]
async fn a_conflict_with_the_persons_own_client_is_repaired() {
    let pool = pool().await;
    let mut client = Client::start(&pool);
    client.follow(ALICE).await;
    client.publish(6_500, "").await;
    client.until_published(6_500).await;
    // Without notifications, the versions are old ones.
    pool.set_mute(true);
    for _ in 0..3 {
        pool.choose(ALICE, &presence(3_500, ""));
    }
    client.publish(15_500, "At Lunch").await;
    client.until_published(15_500).await;
    assert_eq!((pool.seen(ALICE), pool.answers("SERVICE", 409)), (presence(15_500, "At Lunch"), 1));
}

#[tokio::test]
async fn presence_survives_lost_connections_and_a_restart_of_the_pool() {
    let pool = pool().await;
    let mut client = Client::start(&pool);
    client.follow(ALICE).await;
    client.publish(6_500, "").await;
    client.until_shown(&presence(6_500, "")).await;
    pool.restart();
    client.until(|event| matches!(event, PoolEvent::Down { .. })).await;
    client.until(|event| *event == PoolEvent::Up).await;
    // The device ended with the registration, and is published again.
    WAIT_FOR_POOL.until("the pool shows busy", || pool.seen(ALICE) == presence(6_500, "")).await;
    pool.set_down(0, true);
    client.until(|event| matches!(event, PoolEvent::Down { .. })).await;
    client.publish(9_500, "").await;
    pool.set_down(0, false);
    client.until_published(9_500).await;
    assert_eq!(pool.faults(), Vec::<String>::new());
}

#[tokio::test]
async fn a_pool_that_has_lost_its_data_gets_the_last_choice_again() {
    let (pool, other) = (pool().await, pool().await);
    let (mut client, mut neighbour) = (Client::start(&pool), Client::start(&other));
    for (client, pool) in [(&mut client, &pool), (&mut neighbour, &other)] {
        client.follow(ALICE).await;
        client.publish(3_500, "").await;
        client.until_published(3_500).await;
        pool.choose(ALICE, &presence(9_500, ""));
        assert!(!client.until_shown(&presence(9_500, "")).await, "she has chosen it");
    }
    let sent = other.answers("SERVICE", 200);
    pool.restart_without(|person| person == ALICE);
    WAIT_FOR_POOL.until("the pool shows do not disturb", || pool.seen(ALICE) == presence(9_500, "")).await;
    // The empty state was never reported: the next news is her next choice.
    pool.choose(ALICE, &presence(12_500, ""));
    let news = client.until(|event| matches!(event, PoolEvent::Presence { .. })).await;
    let chosen = PoolEvent::Presence { sip: ALICE.into(), presence: presence(12_500, ""), is_own: false };
    assert_eq!(news, chosen);
    assert_eq!((other.seen(ALICE), other.answers("SERVICE", 200)), (presence(9_500, ""), sent));
    assert_eq!(pool.faults(), Vec::<String>::new());
}

/// The pool still has what she had published before, so it has lost nothing.
#[tokio::test]
async fn a_choice_that_was_taken_back_during_an_interruption_does_not_return() {
    let pool = pool().await;
    let mut client = Client::start(&pool);
    client.follow(ALICE).await;
    for availability in [12_500, 9_500] {
        pool.choose(ALICE, &presence(availability, ""));
        client.until_shown(&presence(availability, "")).await;
        // The pool's clock counts milliseconds.
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    pool.set_down(0, true);
    client.until(|event| matches!(event, PoolEvent::Down { .. })).await;
    pool.choose(ALICE, &presence(0, ""));
    pool.set_down(0, false);
    assert!(!client.until_shown(&presence(3_500, "")).await);
    assert_eq!(pool.answers("SERVICE", 200), 0);
}

#[tokio::test]
async fn after_a_takeover_the_same_endpoint_continues() {
    let pool = pool().await;
    let mut first = Client::start(&pool);
    first.follow(ALICE).await;
    first.publish(6_500, "On Phone").await;
    first.until_published(6_500).await;
    let memory = first.memory.clone();
    drop(first);
    let mut second = Client::start(&pool);
    second.memory = memory;
    second.follow(ALICE).await;
    assert!(second.until_shown(&presence(6_500, "On Phone")).await, "it is still ours");
    assert_eq!((pool.endpoints(ALICE), pool.seen(ALICE)), (1, presence(6_500, "On Phone")));
}

#[tokio::test]
async fn an_application_outside_the_topology_gets_the_reason() {
    let pool = pool().await;
    pool.require_passwords(true);
    let mut client = Client::start(&pool);
    client.follow(ALICE).await;
    let event = client.until(|event| matches!(event, PoolEvent::Down { .. })).await;
    assert!(matches!(&event, PoolEvent::Down { why } if why.contains("Get-CsTrustedApplicationPool")), "{event:?}");
}

#[tokio::test]
async fn people_of_two_pools_are_watched() {
    let elsewhere = vec![("sip:Eve@contoso.com".to_owned(), "pool02.contoso.com".to_owned())];
    let pool = PoolLab::start(PoolOptions { elsewhere, ..PoolOptions::default() }).await.expect("the pool starts");
    let mut client = Client::start(&pool);
    let people = ["sip:bob@contoso.com", "sip:eve@contoso.com"];
    for sip in people {
        client.request(PoolRequest::Watch { sip: sip.into() }).await;
    }
    for (sip, availability) in people.into_iter().zip([6_500, 12_500]) {
        // Offline comes first, and shows that the subscription stands.
        client.until(|event| matches!(event, PoolEvent::Presence { sip: person, .. } if **person == *sip)).await;
        pool.choose(sip, &presence(availability, ""));
        client.until_shown(&presence(availability, "")).await;
    }
    assert_eq!(pool.faults(), Vec::<String>::new());
}

/// Certificates of the gateway (`sip`) and of a pool (`client-localhost`).
pub fn certificates() -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    write_certificates(folder.path(), &["--fqdn", "rccgw.contoso.com", "--client", "localhost"]);
    folder
}

pub fn engine(folder: &Path, name: &str) -> Arc<dyn TlsEngine> {
    let file = |end: &str| folder.join(format!("{name}.{end}"));
    let files = TlsFiles { certificate: file("pem"), key: file("key"), authorities: folder.join("sip-ca.pem") };
    let options = TlsOptions {
        client_names_allowed: vec!["rccgw.contoso.com".parse().expect("a name")],
        ..TlsOptions::new(files)
    };
    Arc::new(RustlsEngine::new(options).expect("good files"))
}

#[tokio::test]
async fn both_sides_show_their_certificates() {
    let folder = certificates();
    let tls = Some(engine(folder.path(), "client-localhost"));
    let pool = PoolLab::start(PoolOptions { tls, ..PoolOptions::default() }).await.expect("the pool starts");
    let mut target = settings(pool.addresses()[0]);
    target.address = format!("tls://localhost:{}", pool.addresses()[0].port()).parse().expect("an address");
    let connector = |name| Connector::new(ConnectOptions::default(), Some(engine(folder.path(), name)));
    let mut client = Client::with(target.clone(), connector("sip"));
    client.follow(ALICE).await;
    client.publish(6_500, "").await;
    client.until_published(6_500).await;
    // The pool does not trust this name.
    let mut stranger = Client::with(target, connector("client-localhost"));
    stranger.until(|event| matches!(event, PoolEvent::Down { .. })).await;
}
