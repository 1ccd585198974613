//! Answers the driver's queries as an Asterisk with simple settings does. Tests supply the events.

use std::collections::BTreeMap;

use super::*;

pub struct Site {
    pub driver: AsteriskDriver,
    pub now: Timestamp,
    /// Values of `Getvar` by the beginning of the variable. Every other one is empty.
    pub values: BTreeMap<String, String>,
    /// Asterisk's database, by family and key with a slash between them.
    pub database: BTreeMap<String, String>,
    /// The fields of each channel's `Status`.
    pub status: &'static str,
    /// Every action so far.
    pub actions: Vec<Block>,
    /// The action with which a graceful stop begins.
    pub refused_for_stop: Option<&'static str>,
}

impl Site {
    pub fn new(now: Timestamp) -> Self {
        let (values, database) = (BTreeMap::new(), BTreeMap::new());
        let mut site = Self {
            driver: driver(),
            now,
            values,
            database,
            status: "Application: Dial\n",
            actions: Vec::new(),
            refused_for_stop: None,
        };
        site.driver.link.read_names = false;
        for device in 5101..=5104 {
            site.set(&format!("PJSIP_ENDPOINT({device},context)"), "from-internal");
            site.set(&format!("PJSIP_ENDPOINT({device},callerid)"), "<unknown>");
        }
        site.log_in();
        site
    }

    pub fn set(&mut self, variable: &str, value: &str) {
        self.values.insert(variable.to_owned(), value.to_owned());
    }

    /// The list of channels is left to the test.
    pub fn log_in(&mut self) -> Vec<Output> {
        self.driver.connected();
        self.driver.received(BANNER.as_bytes(), self.now).unwrap();
        let outputs = self.driver.send_own(LinkRequest::Login, self.now).unwrap();
        let mut outputs = self.respond(outputs);
        outputs.extend(self.receive("Event: FullyBooted\n\n"));
        outputs
    }

    pub fn request(&mut self, invoke_id: u64, service: &Service) -> Vec<Output> {
        let outputs = self.driver.send(InvokeId(invoke_id), service, self.now).unwrap();
        self.respond(outputs)
    }

    /// `text` has one field a line. An empty line ends a block.
    pub fn receive(&mut self, text: &str) -> Vec<Output> {
        let outputs = self.driver.received(text.replace('\n', "\r\n").as_bytes(), self.now).unwrap();
        self.respond(outputs)
    }

    pub fn wait_until(&mut self, until: Timestamp) -> Vec<Output> {
        let mut all = Vec::new();
        while let Some(at) = self.driver.deadline().filter(|at| *at <= until) {
            self.now = self.now.max(at);
            let outputs = self.driver.tick(self.now).unwrap();
            all.extend(self.respond(outputs));
        }
        self.now = until;
        all
    }

    /// The names of the actions since the last call, without queries.
    pub fn take_commands(&mut self) -> Vec<String> {
        let commands = self.actions.drain(..).filter(|action| !action.get("Channel").starts_with("Surrogate/"));
        let names = commands.map(|action| action.get("Action").to_owned());
        names
            .filter(|name| !matches!(name.as_str(), "Getvar" | "Status" | "DBGet" | "ModuleCheck" | "Parkinglots"))
            .collect()
    }

    /// Responds to the actions among the outputs. Returns all other outputs, and those that follow.
    pub fn respond(&mut self, mut outputs: Vec<Output>) -> Vec<Output> {
        let bytes = [BANNER, &written(&outputs)].concat();
        outputs.retain(|output| !matches!(output, Output::Write(_) | Output::WriteFor { .. } | Output::WriteToAct(_)));
        let actions = BlockReader::default().received(bytes.as_bytes()).unwrap();
        let responses: String = actions.iter().filter_map(|action| self.response(action)).collect();
        self.actions.extend(actions);
        if !responses.is_empty() {
            outputs.extend(self.receive(&responses));
        }
        outputs
    }

    fn response(&self, action: &Block) -> Option<String> {
        let (id, variable) = (action.get("ActionID"), action.get("Variable"));
        let stored = (0..=variable.len()).rev().find_map(|end| self.values.get(variable.get(..end)?));
        let rest = match action.get("Action") {
            name if self.refused_for_stop == Some(name) => {
                return Some(format!("Response: Error\nActionID: {id}\nMessage: Asterisk is shutting down\n\n"));
            }
            "Challenge" => "Challenge: 840415273\n".to_owned(),
            "Status" if id == login::STATUS => return None,
            "Getvar" if id.starts_with(watch::HOLDER) => return None,
            "Status" => format!("EventList: start\n\nEvent: Status\nActionID: {id}\n{}", self.status),
            "QueueStatus" => format!(
                "EventList: start\n\nEvent: QueueParams\nActionID: {id}\nQueue: {}\n\n\
                 Event: QueueStatusComplete\nActionID: {id}\nEventList: Complete\n",
                action.get("Queue")
            ),
            "DBGet" => match self.database.get(&format!("{}/{}", action.get("Family"), action.get("Key"))) {
                Some(value) => format!("EventList: start\n\nEvent: DBGetResponse\nActionID: {id}\nVal: {value}\n"),
                None => return Some(format!("Response: Error\nActionID: {id}\nMessage: Database entry not found\n\n")),
            },
            "Getvar" if let Some(family) = variable.strip_circumfix("DB_KEYS(", ")") => {
                let keys = self
                    .database
                    .keys()
                    .filter_map(|key| key.strip_prefix(family)?.strip_prefix('/')?.split('/').next());
                format!("Value: {:.1023}\n", Vec::from_iter(keys).join(","))
            }
            "Getvar" => format!("Value: {}\n", stored.map_or("", String::as_str)),
            _ => String::new(),
        };
        Some(format!("Response: Success\nActionID: {id}\n{rest}\n"))
    }
}
