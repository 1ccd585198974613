//! `init` and `join` after an accident: repeated, on a copy of a machine, and with a backup.

use std::fs;
use std::net::SocketAddr;
use std::process::Command;

use serde_json::json;

use super::add_phones;
use super::machine::{Machine, tokens_in};
use crate::support::http::send_request;
use crate::support::voters::run;

#[test]
fn a_repeated_set_up_repairs_its_token_prints_the_services_error_and_recognises_a_copy() {
    run(async {
        let (mut first, welcome) = Machine::set_up(&["init"]).await;
        first.kill();
        fs::remove_file(first.path("admin-token")).unwrap();
        let config = first.read("lyncpin.toml");
        let _taken = std::net::TcpListener::bind((first.address, 8480)).unwrap();
        let error = first.run(&["init"]).await.unwrap_err().stderr;
        assert!(error.contains("the admin API cannot listen") && first.path("admin-token").exists(), "{error}");

        fs::write(first.config(), config.replace(&format!("{}:7400", first.address), "192.0.2.31:7400")).unwrap();
        let error = first.run(&["join", &tokens_in(&welcome)[0]]).await.unwrap_err().stderr;
        assert!(error.contains("the files of node1") && error.contains("#empty-a-machine"), "{error}");
    });
}

#[test]
fn prepare_stop_keeps_a_machine_running_that_has_lost_its_list_of_machines() {
    run(async {
        let (machine, _) = Machine::set_up(&["init"]).await;
        assert!(machine.operate(&["ctl", "prepare-stop"]).await.contains("is the only machine"));
        fs::remove_file(machine.path("data/pair/machines.json")).unwrap();
        let error = machine.try_to_operate(&["ctl", "prepare-stop"]).await.unwrap_err().stderr;
        assert!(error.contains("would not start again") && error.contains("machines.json"), "{error}");
    });
}

async fn assert_is_refused(machine: &Machine, restore: &[&str]) {
    let refusal = machine.run(restore).await.unwrap_err().stderr;
    assert!(refusal.contains("nothing was changed: this machine is set up already"), "{refusal}");
}

async fn only_the_missing_key_continues_a_restore(mut machine: Machine, backup: &str, key: &str) {
    let without_key = ["init", "--restore", backup, "--without-key"];
    machine.start_set_up(&without_key).await;
    assert_eq!(machine.run(&without_key).await.unwrap_err().stderr, "", "it only lists the skipped secret");
    assert_is_refused(&machine, &without_key).await;

    let with_key = ["init", "--restore", backup, "--key", key];
    assert_eq!(tokens_in(&machine.run(&with_key).await.unwrap()).len(), 2);
    assert_is_refused(&machine, &with_key).await;
    machine.kill();
}

#[test]
fn one_command_and_two_joins_restore_a_lost_pair() {
    run(async {
        let (mut lost, welcome) = Machine::set_up(&["init"]).await;
        let _phones = add_phones(&lost).await;
        let link = &lost.until("/api/v1/links", |_| true).await[0];
        let secret = json!({ "text": "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw" });
        let receiver = json!({ "name": "crm", "url": format!("http://{}:9/", lost.address), "password_file": secret });
        lost.configure(json!({ "webhooks": { "receivers": [receiver] } })).await;
        let [backup, key, archive] =
            ["backup", "saved (1).txt", "files.tar.gz"].map(|name| lost.path(name).display().to_string());
        lost.operate(&["ctl", "backup", &backup]).await;
        let files = lost.insist("POST", "/api/v1/recovery-key", &json!({}), |_| true).await;
        fs::write(&key, format!("\u{feff}{}\r\n", files[0]["content"].as_str().unwrap().trim())).unwrap();
        assert!(
            Command::new("tar")
                .args(["-czf", &archive, "data/settings"])
                .current_dir(lost.path(""))
                .status()
                .unwrap()
                .success()
        );
        let with_key = ["init", "--restore", &backup, "--key", &key];
        assert_is_refused(&lost, &with_key).await;
        lost.kill();

        let empty = Machine::new();
        for (files, reason) in [
            (vec![backup.as_str()], files[0]["name"].as_str().unwrap()),
            (vec![&backup, "--key", &backup], "neither a recovery key nor"),
            (vec![&key, "--key", &key], "it does not begin as one"),
        ] {
            let error =
                empty.run(&[&["init", "--no-start", "--restore"], &files[..]].concat()).await.unwrap_err().stderr;
            assert!(error.contains(reason) && !empty.config().exists(), "{error}");
        }
        only_the_missing_key_continues_a_restore(empty, &backup, &archive).await;

        let (first, output) = Machine::set_up(&with_key).await;
        assert!(output.contains("2 entered users"), "{output}");
        assert_is_refused(&first, &with_key).await;
        let tokens = tokens_in(&output);
        let (second, _) = Machine::set_up(&["join", &tokens[0]]).await;
        let (_witness, _) = Machine::set_up(&["join", &tokens[1]]).await;
        second.until_redundant().await;
        second
            .until("/api/v1/links", |links| links[0]["address"] == link["address"] && links[0]["state"] == "up")
            .await;
        let password = welcome.split_whitespace().skip_while(|word| *word != "Password").nth(1);
        let credentials = json!({ "name": "admin", "password": password });
        assert_eq!(
            send_request(SocketAddr::new(second.address, 8481), "", "POST", "/api/v1/sign-in", credentials).await.0,
            200
        );
    });
}
