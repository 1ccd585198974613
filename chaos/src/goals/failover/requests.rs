//! The services that the simulated phone system has carried out since a fault, from its own history. Heartbeats do not count.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use lyncpin_lab::pbx::{Occurrence, PbxLab};
use lyncpin_lab::pbx_control::PbxControl;
use lyncpin_protocol::csta::Service;
use tokio::time::sleep;

use crate::goals::place::PATIENCE;
use crate::history::PbxRequest;

/// Longer than the interval at which a standby looks for further phones.
const QUIET: Duration = Duration::from_secs(4);

/// A reader of the history, and what it has read.
pub struct Requests {
    pbx: PbxControl,
    last_seq: u64,
    /// The phone system's time of the first entry. That is the fault, or the call that begins with it.
    began_ms: Option<u64>,
    served: Vec<Served>,
}

/// One service.
struct Served {
    after_ms: u64,
    /// The node's end of the link.
    peer: SocketAddr,
    name: &'static str,
    phone: Option<String>,
}

impl Requests {
    /// Counts from now on.
    pub async fn begin(pbx: &PbxLab) -> Result<Self> {
        let pbx = PbxControl::at(pbx.control_address().context("the phone system has no control port")?);
        let last_seq = pbx.history_end().await?;
        Ok(Self { pbx, last_seq, began_ms: None, served: Vec::new() })
    }

    /// Waits until the nodes send nothing more, and counts from then on.
    pub async fn when_quiet(pbx: &PbxLab) -> Result<Self> {
        let mut before = Self::begin(pbx).await?;
        before.read_until_quiet(PATIENCE).await?;
        Ok(Self { began_ms: None, served: Vec::new(), ..before })
    }

    pub async fn read_until_quiet(&mut self, patience: Duration) -> Result<()> {
        let began = Instant::now();
        self.read().await?;
        loop {
            let count = self.count();
            sleep(QUIET).await;
            self.read().await?;
            if self.count() == count {
                return Ok(());
            }
            ensure!(began.elapsed() < patience, "the nodes do not stop sending requests");
        }
    }

    pub async fn read(&mut self) -> Result<()> {
        for entry in self.pbx.history(self.last_seq).await? {
            self.last_seq = entry.seq;
            let after_ms = entry.ms - *self.began_ms.get_or_insert(entry.ms);
            if let Occurrence::Service { peer, service, .. } = entry.kind
                && !matches!(service, Service::RequestSystemStatus { .. })
            {
                let phone = PbxRequest::of(0, 0, &service, true).user;
                self.served.push(Served { after_ms, peer, name: service.name(), phone });
            }
        }
        Ok(())
    }

    pub fn count(&self) -> usize {
        self.served.len()
    }

    /// The services that name one of these phones. A MonitorStop names none.
    pub fn count_for(&self, phones: &BTreeSet<String>) -> usize {
        self.served.iter().filter_map(|served| served.phone.as_ref()).filter(|phone| phones.contains(*phone)).count()
    }

    /// The calls that were dialled at this phone.
    pub fn calls_from(&self, phone: &str) -> usize {
        let is_call = |served: &&Served| matches!(served.name, "MakeCall" | "ConsultationCall");
        self.served.iter().filter(is_call).filter(|served| served.phone.as_deref() == Some(phone)).count()
    }

    /// The time until the serving node had a monitor, and then a snapshot, of this many phones. NaN if it never had.
    pub fn followed_s(&self, phones: usize) -> f64 {
        // Only the serving node sends commands.
        let Some(command) = self.served.iter().rfind(|served| served.name == "MakeCall") else { return f64::NAN };
        let mut monitored = BTreeSet::new();
        let mut followed = BTreeSet::new();
        for served in self.served.iter().filter(|served| served.peer == command.peer) {
            match served.name {
                "MonitorStart" => _ = monitored.insert(&served.phone),
                "SnapshotDevice" if monitored.contains(&served.phone) => _ = followed.insert(&served.phone),
                _ => {}
            }
            if followed.len() == phones {
                return served.after_ms as f64 / 1_000.0;
            }
        }
        f64::NAN
    }
}
