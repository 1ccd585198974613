//! The interface to the lab's Asterisk nodes and phones (`lab.py`). These tests and `chaos live` use it.

// Neither uses everything here.
#![allow(dead_code)]

use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};

use serde_json::Value;

/// Running nodes. They stop when this is dropped, and also when this process is killed.
pub struct Lab {
    child: Child,
    /// Closing it stops the lab.
    input: Option<ChildStdin>,
    control: PathBuf,
    /// 22 or 16.
    pub version: u64,
    pub hosts: Vec<String>,
    /// One for each node. `log/full` is Asterisk's own log, `etc/ami.crt` its certificate.
    pub folders: Vec<PathBuf>,
}

/// One party of a phone's call, or one channel of Asterisk.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PhoneCall {
    /// `dialling`, `ringing`, `up`, `held`.
    pub state: String,
    pub party: String,
    /// Keys pressed by the other side.
    pub digits: String,
}

impl Drop for Lab {
    fn drop(&mut self) {
        drop(self.input.take());
        // Err: it has already ended.
        let _ = self.child.wait();
    }
}

fn text(value: &Value, key: &str) -> String {
    value[key].as_str().unwrap_or_default().to_owned()
}

impl Lab {
    /// Starts nodes with `script` (`lab.py`), and waits until they serve. `log` receives error messages.
    pub fn start(mut command: Command, script: &Path, arguments: &[&str], log: &Path) -> io::Result<Self> {
        command.arg(script).args(arguments);
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(File::create(log)?).spawn()?;
        let input = child.stdin.take();
        let mut line = String::new();
        if let Some(output) = child.stdout.take() {
            BufReader::new(output).read_line(&mut line)?;
        }
        let Ok(ready) = serde_json::from_str::<Value>(&line) else {
            drop(input);
            child.wait()?;
            return Err(io::Error::other(std::fs::read_to_string(log)?));
        };
        let nodes = ready["nodes"].as_array().cloned().unwrap_or_default();
        Ok(Self {
            child,
            input,
            control: text(&ready, "control").into(),
            version: ready["asterisk"].as_u64().unwrap_or_default(),
            hosts: nodes.iter().map(|node| text(node, "host")).collect(),
            folders: nodes.iter().map(|node| text(node, "folder").into()).collect(),
        })
    }

    /// Runs one command; see the beginning of `lab.py`.
    pub fn request(&self, command: &str) -> io::Result<Value> {
        let mut stream = UnixStream::connect(&self.control)?;
        writeln!(stream, "{command}")?;
        let mut line = String::new();
        BufReader::new(stream).read_line(&mut line)?;
        let mut answer: Value = serde_json::from_str(&line)?;
        match answer.get("error") {
            Some(why) => Err(io::Error::other(format!("{command}: {why}"))),
            None => Ok(answer["ok"].take()),
        }
    }

    /// The calls at the phone itself, oldest first.
    pub fn calls_of(&self, phone: &str) -> io::Result<Vec<PhoneCall>> {
        let state = self.request(&format!("{phone} state"))?;
        let calls = state["calls"].as_array().into_iter().flatten();
        let call = |call: &Value| {
            let [state, party, digits] = ["state", "party", "digits"].map(|key| text(call, key));
            PhoneCall { state, party, digits }
        };
        Ok(calls.map(call).collect())
    }
}
