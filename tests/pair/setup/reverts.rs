//! The data folders of machines are put back to an earlier state, as by a snapshot of a virtual machine.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};

use super::machine::{Machine, tokens_in};
use crate::support::voters::run;

impl Machine {
    fn copy(&self, from: &str, to: &str) {
        // Err: it does not exist.
        let _ = fs::remove_dir_all(self.path(to));
        assert!(Command::new("cp").arg("-a").args([self.path(from), self.path(to)]).status().unwrap().success());
    }

    async fn add_account(&self, name: &str) {
        let account = json!({ "name": name, "role": "viewer", "password": "a long and rare phrase" });
        self.insist("POST", "/api/v1/accounts", &account, |_| true).await;
        self.until_account(name).await;
    }

    async fn until_account(&self, name: &str) {
        self.until("/api/v1/accounts", |all| all.as_array().unwrap().iter().any(|one| one["name"] == name)).await;
    }

    /// Returns the verdict, and its problem of this id.
    pub(super) async fn until_problem(&self, id: &str) -> (Value, Value) {
        let find = |health: &Value| health["problems"].as_array()?.iter().find(|one| one["id"] == id).cloned();
        let health = self.until("/api/v1/health", |health| find(health).is_some()).await;
        let problem = find(&health).unwrap();
        (health, problem)
    }
}

#[test]
fn reverted_machines_join_again_and_the_only_copy_of_an_account_is_saved() {
    run(async {
        let (mut first, welcome) = Machine::set_up(&["init"]).await;
        let tokens = tokens_in(&welcome);
        let (mut second, _) = Machine::set_up(&["join", &tokens[0]]).await;
        let (mut witness, _) = Machine::set_up(&["join", &tokens[1]]).await;
        let former_id = first.until_redundant().await["nodes"][1]["id"].clone();

        second.kill();
        second.copy("data", "snapshot");
        second.start();
        first.add_account("ada").await;
        second.until_account("ada").await;
        second.kill();
        second.copy("snapshot", "data");
        second.start();
        second.until_excluded().await;
        let (health, problem) = witness.until_problem("older_data/node2").await;
        assert_eq!(problem["says"], "node2 has older data than it had");
        assert!(!health.to_string().contains("survives") && !health.to_string().contains("no_answer"), "{health}");
        second.start();
        assert_ne!(first.until_redundant().await["nodes"][1]["id"], former_id);
        second.until_account("ada").await;

        for machine in [&mut second, &mut witness] {
            machine.kill();
            machine.copy("data", "snapshot");
            machine.start();
        }
        first.add_account("grace").await;
        // The entry of this account also stores that the one before is committed.
        first.add_account("hedy").await;
        first.kill();
        for machine in [&mut second, &mut witness] {
            machine.kill();
            machine.copy("snapshot", "data");
        }
        second.start();
        witness.start();
        second.add_account("joan").await;
        first.start();
        first.until_excluded().await;
        first.start();
        first.until_redundant().await;
        let (_, problem) = second.until_problem("lost_changes/node1").await;
        let backup = first.path("data/diverged-1/lost.backup").display().to_string();
        assert!(problem["remedy"].as_str().unwrap().contains(&format!("copy {backup} from node1")), "{problem}");
        first.operate(&["ctl", "restore", &backup]).await;
        for name in ["ada", "grace", "hedy", "joan"] {
            second.until_account(name).await;
        }
        fs::remove_dir_all(first.path("data/diverged-1")).unwrap();
        second
            .until("/api/v1/health", |health| {
                !health.to_string().contains("_data/") && !health.to_string().contains("lost_changes")
            })
            .await;
    });
}
