//! Reads the verdict of a node, as `/api/v1/health` shows it.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::history::HealthSeen;

const EVERY: Duration = Duration::from_millis(500);
const PATIENCE: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownHealth {
    #[serde(rename = "says")]
    message: String,
    problems: Vec<Problem>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Problem {
    id: String,
    #[serde(rename = "says")]
    message: String,
}

impl ShownHealth {
    /// Keeps the latest verdict. It has a thread of its own, because a verdict waits for silent machines.
    pub fn follow(
        fetch: impl Fn(Duration) -> io::Result<String> + Send + 'static,
    ) -> io::Result<Arc<Mutex<Option<Self>>>> {
        let health = Arc::new(Mutex::new(None));
        let latest = health.clone();
        std::thread::Builder::new().name("verdict".to_owned()).spawn(move || {
            loop {
                let read = fetch(PATIENCE).ok().and_then(|body| serde_json::from_str(&body).ok());
                *latest.lock() = read;
                std::thread::sleep(EVERY);
            }
        })?;
        Ok(health)
    }

    /// Each node has ports of its own at the PBX, so their settings always differ. That warning is left out: it would
    /// count as the report of every outage.
    pub fn seen(&self, node: u32) -> HealthSeen {
        let gravest = self.problems.iter().find(|problem| problem.id != "settings_differ");
        HealthSeen {
            node,
            headline: gravest.map_or(HealthSeen::WELL, |problem| &problem.message).to_owned(),
            promises_survival: self.message.contains("the loss of any one machine"),
        }
    }
}
