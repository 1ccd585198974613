//! A machine whose release is too old to run beside this one.

use lyncpin_cluster::peer::{Acceptor, Security};
use lyncpin_cluster::wire::{Hello, OUTDATED_REMEDY, PROTOCOL};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::watch;

use crate::support::pair::{Pair, run};

#[test]
fn the_status_and_the_log_name_an_outdated_witness_and_the_remedy() {
    run(async {
        let pair = Pair::start(2).await;
        let status = pair.until_status(1, |status| status["cluster"]["spare_failures"] == 1).await;
        pair.end(3).await;
        let hello = json!({
            "protocol": PROTOCOL, "cluster_id": status["cluster"]["name"], "epoch": 0, "from": 3, "to": 0, "version": "0.8.0",
        });
        let hello: Hello = serde_json::from_value(hello).unwrap();
        let listener = TcpListener::bind(status["cluster"]["nodes"][2]["address"].as_str().unwrap()).await.unwrap();
        let _witness = Acceptor::start(listener, Security::Loopback, hello, watch::channel(None).1).unwrap();

        let is_named = |status: &Value| status["health"]["problems"][0]["id"] == "voter_version";
        let problem = &pair.until_ctl(1, &["status"], is_named).await["health"]["problems"][0];
        assert!(problem["says"].as_str().unwrap().starts_with("the witness runs 0.8.0, which is too old"), "{problem}");
        assert_eq!(problem["remedy"], OUTDATED_REMEDY);
        assert!(pair.count_logged(1, OUTDATED_REMEDY) > 0);
        pair.stop();
    });
}
