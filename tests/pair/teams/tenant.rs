//! A simulated tenant, and a folder with the settings for it.

use std::fs;

use lyncpin_lab::graph::Graph;
use tempfile::TempDir;
use tokio::process::Command;

use crate::support::programs::{Program, require};
use crate::support::voters::PROGRAM;

pub struct Tenant {
    pub graph: Graph,
    pub folder: TempDir,
    pub settings: String,
}

impl Tenant {
    pub async fn start() -> Self {
        let graph = Graph::start(([127, 0, 0, 1], 0).into()).await.unwrap();
        let folder = tempfile::tempdir().unwrap();
        let settings = format!("[calls]\n{}", graph.settings(folder.path()).unwrap());
        graph.add_user("alice@contoso.com");
        Self { graph, folder, settings }
    }

    /// Replaces the secret by a registered certificate that expires in three days.
    pub async fn use_certificate(&mut self) {
        require(Program::Openssl);
        let script = "openssl req -x509 -newkey rsa:2048 -nodes -days 3 -subj /CN=Lyncpin -keyout teams.key \
                      -out teams.pem && openssl x509 -in teams.pem -outform der -out teams.der";
        assert!(self.run("sh", &["-c", script]).await.0);
        let [cert, key, der] = ["teams.pem", "teams.key", "teams.der"].map(|name| self.folder.path().join(name));
        self.graph.register_certificate(fs::read(der).unwrap());
        self.settings = self.settings.replace("password_file", &format!("cert = {cert:?}\nkey = {key:?}\n#"));
    }

    /// Returns whether the program succeeded, and its output and errors.
    pub async fn run(&self, program: &str, arguments: &[&str]) -> (bool, String) {
        fs::write(self.folder.path().join("lyncpin.toml"), &self.settings).unwrap();
        let run = Command::new(program).args(arguments).current_dir(&self.folder).output().await.unwrap();
        (run.status.success(), String::from_utf8([run.stdout, run.stderr].concat()).unwrap())
    }

    /// `check-teams` must succeed or fail as expected, and print the expected text.
    pub async fn check(&self, user: &str, expected: Result<&str, &str>) {
        let (has_passed, output) = self.run(PROGRAM, &["check-teams", "lyncpin.toml", "--user", user]).await;
        let (Ok(text) | Err(text)) = expected;
        assert!(has_passed == expected.is_ok() && output.contains(text), "{expected:?}\n{output}");
    }
}
