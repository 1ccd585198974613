//! The site as the gateway cannot see it: single phones, the sound, and Asterisk's own logs.

use serde_json::Value;

use crate::support::asterisk::lab_command;
use crate::support::asterisk_lab::Lab;
use crate::support::wait::{Lazy, until};

/// A phone of the site, or a person outside.
pub struct Phone<'a> {
    lab: &'a Lab,
    name: String,
    pub number: String,
}

impl<'a> Phone<'a> {
    pub fn named(lab: &'a Lab, name: &str) -> Self {
        Self { lab, name: name.to_owned(), number: name.split('~').next().unwrap_or_default().to_owned() }
    }

    pub fn outside(lab: &'a Lab, number: &str) -> Self {
        let phone = Self { lab, name: format!("outside:{number}"), number: number.to_owned() };
        // From now on it gets the calls to its number.
        phone.act("state");
        phone
    }

    /// Registers a further phone at the same endpoint.
    pub fn with_other(&self, suffix: &str, mode: &str) -> Self {
        let name = format!("{}~{suffix}", self.number);
        lab_command(self.lab, &format!("phone {name} {mode}"));
        Self::named(self.lab, &name)
    }

    pub fn act(&self, command: &str) -> Value {
        lab_command(self.lab, &format!("{} {command}", self.name))
    }

    pub fn dial(&self, number: &str) {
        self.act(&format!("dial {number}"));
    }

    /// `rings`, `asked_to_pick_up` or `missed`.
    pub fn count(&self, description: &str) -> u64 {
        self.act("state")[description].as_u64().unwrap_or_default()
    }

    /// This field of each call, oldest first.
    pub fn calls(&self, field: &str) -> Vec<String> {
        let state = self.act("state");
        state["calls"]
            .as_array()
            .into_iter()
            .flatten()
            .map(|call| call[field].as_str().unwrap_or_default().to_owned())
            .collect()
    }

    /// Waits until it has calls in these states, in any order.
    pub async fn has(&self, states: &[&str]) {
        let mut wanted = states.to_vec();
        wanted.sort_unstable();
        let is_so = || {
            let mut now = self.calls("state");
            now.sort();
            now == wanted
        };
        until(Lazy(|| format!("{} has {}, not {states:?}", self.name, self.act("state"))), is_so).await;
    }

    /// Waits until its first call has this sound: `voice`, `music` or `silence`.
    pub async fn hears(&self, sound: &str) {
        let is_so = || self.calls("hears").first().is_some_and(|heard| heard == sound);
        until(Lazy(|| format!("{} has {}, and does not hear {sound}", self.name, self.act("state"))), is_so).await;
    }

    pub async fn unregister(&self) {
        self.act("unregister");
        let contacts = || value(self.lab, &format!("PJSIP_DIAL_CONTACTS({})", self.number));
        until(Lazy(|| format!("{} is gone: {}", self.name, contacts())), || {
            !contacts().contains(&format!(":{}@", self.name))
        })
        .await;
    }
}

fn value(lab: &Lab, function: &str) -> String {
    lab_command(lab, &format!("variable {function}"))["value"].as_str().unwrap_or_default().to_owned()
}

pub async fn until_value(lab: &Lab, function: &str, wanted: &str) {
    until(Lazy(|| format!("{function} is {:?}, not {wanted}", value(lab, function))), || {
        value(lab, function) == wanted
    })
    .await;
}

/// `key`: family and key in AstDB, with a space between them.
pub async fn until_stored(lab: &Lab, key: &str, wanted: &str) {
    let stored = || lab_command(lab, &format!("cli database get {key}"))[0].clone();
    until(Lazy(|| format!("{key} has {}, not {wanted}", stored())), || stored() == format!("Value: {wanted}")).await;
}

fn log(lab: &Lab, name: &str) -> String {
    std::fs::read_to_string(lab.folders[0].join("log").join(name)).unwrap_or_default()
}

/// What the queue of this agent has logged about callers.
pub fn queue_log(lab: &Lab, agent: &str) -> Vec<String> {
    let (queue, log) = (format!("|q{agent}|"), log(lab, "queue_log"));
    let events = log.lines().filter(|line| line.contains(&queue)).filter_map(|line| line.split('|').nth(4));
    events.filter(|event| *event != "ADDMEMBER").map(str::to_owned).collect()
}

pub async fn until_queue_log(lab: &Lab, agent: &str, wanted: &[&str]) {
    until(Lazy(|| format!("the queue log has {:?}, not {wanted:?}", queue_log(lab, agent))), || {
        queue_log(lab, agent) == wanted
    })
    .await;
}

/// The call records of a caller so far, with the columns of `cdr_csv`.
pub fn records_of(lab: &Lab, caller: &str) -> Vec<csv::StringRecord> {
    let log = log(lab, "cdr-csv/Master.csv");
    let mut reader = csv::ReaderBuilder::new().has_headers(false).from_reader(log.as_bytes());
    reader.records().flatten().filter(|record| record.get(1) == Some(caller)).collect()
}

/// Waits for at least `count` call records of a caller. Returns destination and disposition of each, sorted.
pub async fn call_records(lab: &Lab, caller: &str, count: usize) -> Vec<String> {
    let records = || {
        let own = records_of(lab, caller).into_iter();
        let mut records: Vec<String> =
            own.filter_map(|record| Some(format!("{} {}", record.get(2)?, record.get(14)?))).collect();
        records.sort();
        records
    };
    until(Lazy(|| format!("{caller} has the call records {:?}, not {count}", records())), || records().len() >= count)
        .await;
    records()
}

/// Asterisk's channels whose names begin with this.
pub fn channels(lab: &Lab, prefix: &str) -> Vec<Value> {
    let all = lab_command(lab, "channels").as_array().cloned().unwrap_or_default();
    all.into_iter().filter(|one| one["channel"].as_str().is_some_and(|name| name.starts_with(prefix))).collect()
}

/// Whether a channel whose name begins with this is being recorded.
pub fn is_recorded(lab: &Lab, prefix: &str) -> bool {
    let list =
        |channel: &Value| lab_command(lab, &format!("cli mixmonitor list {}", channel["channel"].as_str().unwrap()));
    channels(lab, prefix).iter().any(|channel| list(channel).to_string().contains("/monitor/"))
}
