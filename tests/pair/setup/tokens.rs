//! Tokens and machines that `lyncpin init` and `lyncpin join` refuse.

use std::fs;
use std::net::{SocketAddr, TcpListener};
use std::time::Duration;

use serde_json::json;

use super::machine::{Machine, tokens_in};
use crate::support::http::send_request;
use crate::support::signal;
use crate::support::voters::run;

async fn assert_refused(token: &str, reason: &str) {
    let machine = Machine::new();
    let error = machine.run(&["join", token, "--no-start"]).await.unwrap_err().stderr;
    assert!(error.contains(reason), "{error}");
    assert!(!machine.config().exists() && !machine.path("data/pair/authority.key").exists());
}

#[test]
fn expired_used_changed_and_foreign_tokens_are_refused() {
    run(async {
        let (mut first, welcome) = Machine::set_up(&["init"]).await;
        let [for_node, for_witness]: [String; 2] = tokens_in(&welcome).try_into().unwrap();
        let short = first.token("node", "1s").await;
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_refused(&short, "has expired").await;
        assert_refused(&for_witness.replacen("witness", "node", 1), "has not issued the token").await;
        assert_refused(&for_node[..40], "not a whole join token").await;

        // The join fails after the token was used: a folder is in the place of a file.
        let second = Machine::new();
        fs::create_dir(second.path("admin-token")).unwrap();
        second.run(&["join", &for_node, "--no-start"]).await.unwrap_err();
        first.kill();
        first.start();
        // The admin API answers before the port for joins is open.
        first.until("/api/v1/node", |node| node["service"]["is_starting"] != true).await;
        assert_refused(&for_node, "another machine has used the token").await;
        fs::remove_dir(second.path("admin-token")).unwrap();
        second.run(&["join", &for_node, "--no-start"]).await.unwrap();

        // Another pair now has the address in the token.
        first.kill();
        fs::remove_dir_all(first.path("data")).unwrap();
        first.run(&["init", "--no-start"]).await.unwrap();
        first.start();
        let of_other_pair = first.token("node", "1h").await;
        assert_refused(&for_witness, "the token was not sent").await;
        assert!(
            second.run(&["join", &of_other_pair, "--no-start"]).await.unwrap_err().stderr.contains("set up already")
        );
    });
}

/// Kills the process when it is dropped.
struct Detached(u32);

impl Drop for Detached {
    fn drop(&mut self) {
        signal(self.0, "KILL");
    }
}

#[test]
fn init_starts_a_node_without_systemd_and_overwrites_nothing() {
    run(async {
        let machine = Machine::new();
        fs::write(machine.config(), "# by hand\n").unwrap();
        assert!(machine.run(&["init"]).await.unwrap_err().stderr.contains("set up already"));
        assert_eq!(machine.read("lyncpin.toml"), "# by hand\n");
        fs::remove_file(machine.config()).unwrap();
        let taken = TcpListener::bind((machine.address, 8443)).unwrap();
        assert!(machine.run(&["init"]).await.unwrap_err().stderr.contains(":8443"));
        drop(taken);

        let welcome = machine.run(&["init"]).await.unwrap();
        let after = |word: &str| welcome.split_whitespace().skip_while(|one| *one != word).nth(1).unwrap();
        let _process = Detached(after("process").parse().unwrap());
        assert!(machine.run(&["init"]).await.unwrap().contains("set up already, and its service runs"));
        let credentials = json!({ "name": after("Name"), "password": after("Password") });
        let (status, me) =
            send_request(SocketAddr::new(machine.address, 8481), "", "POST", "/api/v1/sign-in", credentials).await;
        assert_eq!((status, &me["role"]), (200, &json!("administrator")));
    });
}
