//! A domain controller of a test, and a configuration that reads it.

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::OnceLock;

use lyncpin_config::Config;
use lyncpin_people::active_directory::ActiveDirectory;

use crate::support::programs::{Program, require};
use crate::support::wait::{WAIT, Wait};

/// People in the usual domain.
pub const PEOPLE: usize = 50;
/// People in a domain whose users need more than one page of a search.
pub const MANY_PEOPLE: usize = 1300;
const PASSWORD_FILE: &str = "reader-password";
/// A busy domain controller is not asked for all ids with each read, without which deletions are not seen.
pub const WAIT_FOR_DOMAIN: Wait = WAIT.every_ms(20).at_most_s(180);

/// A running domain controller. It stops when this is dropped, and also when this process is killed.
pub struct Lab {
    child: Child,
    /// Closing it stops the lab.
    input: Option<ChildStdin>,
    output: BufReader<ChildStdout>,
    pub address: String,
    /// The container that is read, if a test names no other.
    pub base: Option<&'static str>,
    folder: PathBuf,
}

impl Lab {
    /// One domain controller.
    pub fn start() -> Self {
        Self::of(&PEOPLE.to_string())
    }

    /// As [`start`](Self::start), with another domain of the script.
    pub fn of(domain: &str) -> Self {
        Self::run("lab", &[domain])
    }

    /// Two domain controllers that copy each other's changes.
    pub fn replicas() -> Self {
        Self::run("replicas", &[])
    }

    fn run(script: &str, domain: &[&str]) -> Self {
        require(Program::Samba);
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/active_directory");
        let mut command = Command::new(folder.join(script));
        let mut child = command.args(domain).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let input = child.stdin.take();
        let mut output = BufReader::new(child.stdout.take().unwrap());
        let mut line = String::new();
        output.read_line(&mut line).unwrap();
        let (address, folder) = line.trim().split_once(' ').expect("the lab starts; its messages are above");
        let folder = PathBuf::from(folder);
        std::fs::write(folder.join(PASSWORD_FILE), "Reader-Passw0rd\n").unwrap();
        let base = Some("OU=People,DC=contoso,DC=test");
        Self { child, input, output, address: address.to_owned(), base, folder }
    }

    /// Sends a command of the script: `stop`, `start`, ...
    pub fn run_command(&mut self, command: &str) {
        writeln!(self.input.as_ref().unwrap(), "{command}").unwrap();
        let mut answer = String::new();
        self.output.read_line(&mut answer).unwrap();
        assert_eq!(answer, "done\n", "{command}");
    }

    pub fn authority(&self) -> PathBuf {
        self.folder.join("ca.pem")
    }

    /// A configuration that reads this domain with TLS. `changes` are lines that replace or add settings.
    pub fn settings(&self, changes: &str) -> String {
        let servers = format!("servers = [\"ldaps://{}\"]", self.address);
        let usual = [
            servers,
            "user = \"reader@contoso.test\"".to_owned(),
            format!("password_file = {:?}", self.folder.join(PASSWORD_FILE)),
            format!("authorities = {:?}", self.authority()),
            self.base.map(|base| format!("base = {base:?}")).unwrap_or_default(),
        ];
        let name = |line: &str| line.split(" = ").next().unwrap().to_owned();
        let changed: Vec<String> = changes.lines().map(name).collect();
        let kept = usual.iter().filter(|line| !changed.contains(&name(line)));
        let lines: Vec<&str> = kept.map(String::as_str).chain(changes.lines()).collect();
        format!("[active_directory]\n{}\n", lines.join("\n"))
    }

    pub fn config(&self, changes: &str) -> Config {
        let checked = lyncpin_config::examine(&self.settings(changes));
        let faults = checked.diagnostics.iter().filter(|diagnostic| diagnostic.key.starts_with("active_directory"));
        assert_eq!(faults.filter(|diagnostic| diagnostic.is_fault()).count(), 0, "{:?}", checked.diagnostics);
        checked.config
    }

    pub fn directory(&self, changes: &str) -> ActiveDirectory {
        lyncpin_people::active_directory::poll::active_directory(&self.config(changes))
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        drop(self.input.take());
        // Err: it has already ended.
        let _ = self.child.wait();
    }
}

/// The domain of tests that change nothing in it.
pub fn shared() -> &'static Lab {
    static SHARED: OnceLock<Lab> = OnceLock::new();
    require(Program::Samba);
    SHARED.get_or_init(Lab::start)
}

/// Reads until the condition holds.
pub async fn read_until(description: &str, directory: &mut ActiveDirectory, is_so: impl Fn(&ActiveDirectory) -> bool) {
    let probe = async || {
        if !is_so(directory) {
            directory.read().await.unwrap();
        }
        is_so(directory)
    };
    WAIT_FOR_DOMAIN.every_ms(200).until_async(description, probe).await;
}
