//! A pool's connection without I/O. Effects become short lines: `REGISTER alice`, `published alice 6500 On Phone`.

use std::collections::VecDeque;

use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::{Message, reason_of};

use crate::document::{Batch, Categories, Category, Publish, RoamingData, State, StateKind, USER_STATE};
use crate::machine::LyncPresence;
use crate::machine::pool::own::Endpoint;
use crate::machine::pool::{Effect, Input, Pool, PoolEvent, PoolMemory, PoolRequest, Settings};

pub const ALICE: &str = "sip:alice@lab.example";

pub struct Rig {
    pub pool: Pool,
    pub now: Timestamp,
    /// Requests without an answer, the oldest first.
    pub open: VecDeque<Message>,
    /// The last subscription.
    subscription: Option<Message>,
    pub memory: PoolMemory,
}

pub fn presence(availability: u32, text: &str) -> LyncPresence {
    LyncPresence { availability, text: text.to_owned(), token: String::new() }
}

fn category(kind: StateKind, instance: u32, container: u32, version: u32, presence: LyncPresence) -> Category {
    Category {
        name: "state".to_owned(),
        instance: Some(instance),
        container: Some(container),
        version,
        state: Some(State { kind, presence }),
        ..Category::default()
    }
}

/// The presence that others see.
pub fn shown(availability: u32, text: &str) -> Category {
    category(StateKind::Aggregate, 1, 2, 1, presence(availability, text))
}

/// The person's choice, in one container.
pub fn chosen(container: u32, version: u32, availability: u32, text: &str) -> Category {
    category(StateKind::User, USER_STATE, container, version, presence(availability, text))
}

/// A device of the person, not ours.
pub fn device(availability: u32) -> Category {
    category(StateKind::Machine, 0x3fff_ffff, 2, 1, presence(availability, ""))
}

/// Our device of Alice.
pub fn our_device(container: u32) -> Category {
    category(StateKind::Machine, Endpoint::new("lab", ALICE).device, container, 1, presence(3_500, ""))
}

pub fn categories(all: &[Category]) -> Vec<u8> {
    let categories = Categories { uri: ALICE.to_owned(), all: all.to_vec() };
    RoamingData { categories, members: Vec::new() }.write()
}

fn name(sip: &str) -> &str {
    sip.trim_start_matches("sip:").split('@').next().unwrap_or_default()
}

fn describe(presence: &LyncPresence) -> String {
    let texts = [&presence.text, &presence.token].into_iter().filter(|text| !text.is_empty());
    texts.fold(presence.availability.to_string(), |line, text| format!("{line} {text}"))
}

/// `2:user@7=6500 On Phone`: container, instance, version and value. `2:device@1 gone` deletes it.
fn publications(publish: &Publish) -> String {
    // One container stands for the five of `dndState`.
    let all = publish.all.iter().filter(|one| one.category == "state" || one.container == 2).map(|publication| {
        let instance = match publication.instance {
            0 => "dnd",
            USER_STATE => "user",
            0x2400_0000 => "timed",
            0x8000_0000.. => "phone",
            _ => "device",
        };
        let key = format!("{}:{instance}@{}", publication.container, publication.version);
        match &publication.state {
            Some(state) => format!(" {key}={}", describe(&state.presence)),
            None => format!(" {key} gone"),
        }
    });
    all.collect()
}

pub fn line(effect: &Effect) -> Option<String> {
    Some(match effect {
        Effect::Connect { turn } => format!("connect {turn}"),
        Effect::Disconnect => "disconnect".to_owned(),
        Effect::KeepAlive => "keep alive".to_owned(),
        Effect::Send(message) => {
            let to = message.headers.to().expect("a To").uri.text;
            match message.status() {
                Some(status) => format!("{status} {}", message.headers.cseq().expect("a CSeq").method),
                None => {
                    let details = match message.method() {
                        Some("SERVICE") => publications(&Publish::read(&message.body).expect("publications")),
                        _ => Batch::read(&message.body).map_or(String::new(), |batch| people(&batch)),
                    };
                    format!("{} {}{details}", message.method().expect("a request"), name(&to))
                }
            }
        }
        Effect::Report(event) => match event {
            PoolEvent::Up => "up".to_owned(),
            PoolEvent::Down { why: reason } => format!("down: {reason}"),
            PoolEvent::Presence { sip, presence, is_own } => {
                format!("presence {} {}{}", name(sip), describe(presence), if *is_own { ", ours" } else { "" })
            }
            PoolEvent::Published { sip, presence } => format!("published {} {}", name(sip), describe(presence)),
            PoolEvent::Refused { sip, why: reason } => format!("refused {}: {reason}", name(sip)),
            PoolEvent::Elsewhere { sip, host, .. } => format!("{} is at home in {host}", name(sip)),
            PoolEvent::Crashed { sip } => format!("{} has crashed", name(sip)),
            PoolEvent::Remember { .. } | PoolEvent::Origin { .. } => return None,
        },
    })
}

fn people(batch: &Batch) -> String {
    let actions = batch.actions.iter().map(|action| {
        let people: Vec<_> = action.people.iter().map(|sip| name(sip)).collect();
        format!(" {}{}", if action.subscribes { '+' } else { '-' }, people.join(","))
    });
    actions.collect()
}

impl Rig {
    /// Before the first connection.
    pub fn new() -> Self {
        let settings = Settings {
            name: "lab".to_owned(),
            host: "pool.lab.example".to_owned(),
            is_secure: true,
            watcher: Some("sip:lyncpin@lab.example".to_owned()),
            product: "Lyncpin/test".to_owned(),
        };
        let now = Timestamp(1_000_000);
        let pool = Pool::new(settings);
        let open = VecDeque::new();
        let mut rig = Self { pool, now, open, subscription: None, memory: PoolMemory::default() };
        assert_eq!(rig.step(Input::Tick), ["connect 0"]);
        rig
    }

    pub fn connected() -> Self {
        let mut rig = Self::new();
        assert_eq!(rig.connect(), ["up"]);
        rig
    }

    /// Alice is registered, and this is her table.
    pub fn signed_in(table: &[Category]) -> Self {
        let mut rig = Self::connected();
        rig.follow(ALICE);
        rig.answer(200);
        rig.table(table);
        rig
    }

    pub fn connect(&mut self) -> Vec<String> {
        let token = format!("t{}", self.now.0);
        self.step(Input::Connected { local: "10.0.0.21:40000".to_owned(), token })
    }

    pub fn step(&mut self, input: Input) -> Vec<String> {
        let effects = self.pool.step(input, self.now);
        for effect in &effects {
            match effect {
                Effect::Disconnect => self.open.clear(),
                Effect::Send(message) if message.method().is_some() => self.open.push_back(message.clone()),
                Effect::Report(PoolEvent::Remember { memory, .. }) => self.memory = memory.clone(),
                _ => {}
            }
        }
        effects.iter().filter_map(line).collect()
    }

    pub fn follow(&mut self, sip: &str) -> Vec<String> {
        let memory = self.memory.clone();
        self.step(Input::Request(PoolRequest::Follow { sip: sip.into(), memory }))
    }

    pub fn publish(&mut self, availability: u32, text: &str) -> Vec<String> {
        let presence = presence(availability, text);
        self.step(Input::Request(PoolRequest::Publish { sip: ALICE.into(), presence }))
    }

    pub fn answer(&mut self, status: u16) -> Vec<String> {
        self.answer_with(status, |_, _| {})
    }

    /// Answers the oldest open request. `fill` gets the answer and the request.
    pub fn answer_with(&mut self, status: u16, fill: impl FnOnce(&mut Message, &Message)) -> Vec<String> {
        let request = self.open.pop_front().expect("an open request");
        let mut answer = Message::reply_to(&request, status, reason_of(status));
        answer.headers.tag_to("far");
        fill(&mut answer, &request);
        if request.method() == Some("SUBSCRIBE") {
            self.subscription = Some(request);
        }
        self.step(Input::Received(Box::new(answer)))
    }

    /// Accepts a subscription to the person's own data with this table.
    pub fn table(&mut self, all: &[Category]) -> Vec<String> {
        let body = categories(all);
        self.answer_with(200, |answer, _| {
            answer.headers.push("Subscription-State", "active;expires=35000");
            answer.body = body.into();
        })
    }

    /// A notification of the last subscription, without a body.
    pub fn notification(&self, method: &str) -> Message {
        let subscription = self.subscription.as_ref().expect("a subscription");
        let mut request = Message::request(method, "sip:here");
        request.headers.push("From", "<sip:alice@lab.example>;tag=far");
        request.headers.push("To", subscription.headers.get("From").expect("a From"));
        request.headers.push("Call-ID", subscription.headers.get("Call-ID").expect("a Call-ID"));
        request
    }

    pub fn notify(&mut self, method: &str, body: &[u8]) -> Vec<String> {
        let mut request = self.notification(method);
        request.body = body.to_vec().into();
        self.receive(request)
    }

    /// Missing headers are added.
    pub fn receive(&mut self, mut request: Message) -> Vec<String> {
        let cseq = format!("1 {}", request.method().expect("a request"));
        for (name, value) in [
            ("Via", "SIP/2.0/TLS pool.lab.example;branch=z9hG4bKfar"),
            ("From", "<sip:far@lab.example>;tag=far"),
            ("To", "<sip:near@lab.example>"),
            ("Call-ID", "far"),
            ("CSeq", &cseq),
        ] {
            if request.headers.get(name).is_none() {
                request.headers.push(name, value);
            }
        }
        self.step(Input::Received(Box::new(request)))
    }

    /// Passes time until something happens. Returns how long it was.
    pub fn until_next(&mut self) -> (u64, Vec<String>) {
        let started_at = self.now;
        loop {
            self.now = self.pool.deadline().expect("a deadline").max(self.now);
            let output = self.step(Input::Tick);
            if !output.is_empty() {
                return (self.now.ms_from(started_at), output);
            }
        }
    }

    pub fn pass(&mut self, ms: u64) -> Vec<String> {
        let end = self.now.after_ms(ms);
        let mut output = Vec::new();
        while let Some(next) = self.pool.deadline().filter(|next| *next <= end) {
            self.now = next.max(self.now);
            output.extend(self.step(Input::Tick));
        }
        self.now = end;
        output
    }
}
