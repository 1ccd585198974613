//! Transcripts with the built-in rules. A line is an input; the lines with `->` after it are its effects.
//!
//! ```text
//! centre Available +phone    the contact centre shows this status, and that the phone is in a call
//! centre Available +at 10:15 the same with the time at which it was set
//! phone on                   the phone of a person without a contact centre is in a call
//! lync 9500 [own]            Lync shows this, which we have published
//! lync 3500 auto             the same with its cause: `chosen`, `auto`, `call` (ours), `closed` (no client)
//! in rcc|client|nowhere      the person is logged in there
//! record {…}                 the stored state
//! done                       Lync has taken the last publication and shows it
//! published                  Lync has taken it, and shows nothing new
//! rules 15500 12500          the built-in rules, in which the first word is replaced by the second one
//! after 2000                 2000 milliseconds later
//! ```
//!
//! Changes of our endpoint follow the effects: `present` and `absent` for its computer, `call 6500` and `call ends`.

use super::super::*;

struct Play {
    sync: Sync,
    person: Person,
    now: Timestamp,
    published: LyncPresence,
    endpoint: EndpointStates,
    has_causes: bool,
}

impl Play {
    fn input(&self, line: &str) -> Input {
        let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
        match word {
            "centre" => {
                let mut words = rest.split(" +");
                let mut status = CentreStatus { id: words.next().unwrap().to_owned(), ..CentreStatus::default() };
                status.text.clone_from(&status.id);
                for more in words {
                    status.is_on_phone |= more == "phone";
                    status.is_in_queue |= more == "queue";
                    if let Some(time) = more.strip_prefix("at ") {
                        time.clone_into(&mut status.changed_at);
                    }
                }
                Input::Centre(status)
            }
            "phone" => Input::Centre(CentreStatus { is_on_phone: rest == "on", ..CentreStatus::default() }),
            "lync" => {
                let mut words = rest.split(' ');
                let availability = words.next().unwrap().parse().unwrap();
                let more: Vec<&str> = words.collect();
                let token =
                    more.iter().find(|word| word.contains('-')).map(|word| (*word).to_owned()).unwrap_or_default();
                let presence = LyncPresence { availability, text: String::new(), token };
                let is_own = more.contains(&"own");
                let origin = match more.last() {
                    Some(&"chosen") => Origin::Choice,
                    Some(&"auto") => Origin::Automatic,
                    Some(&"call") => Origin::OwnCall,
                    Some(&"closed") => Origin::NoClient,
                    _ => return Input::Lync { presence, is_own },
                };
                Input::LyncBecause { presence, is_own, origin }
            }
            "published" => Input::Published(self.published.clone()),
            "refused" => Input::NotSet { status: rest.to_owned() },
            "unpublished" => Input::NotPublished,
            "resume" => Input::Resume,
            "rules" | "in" => Input::RulesChanged,
            "after" => Input::Tick,
            other => panic!("{other}"),
        }
    }

    fn step(&mut self, line: &str, rules: &Rules) -> Vec<String> {
        if let Some(ms) = line.strip_prefix("after ") {
            self.now = self.now.after_ms(ms.parse().unwrap());
        }
        if let Some(record) = line.strip_prefix("record ") {
            self.sync = serde_json::from_str(record).unwrap();
            return Vec::new();
        }
        self.person.state = match line {
            "in rcc" => UserState::LoggedInToRcc,
            "in client" => UserState::LoggedInToClient,
            "in nowhere" => UserState::LoggedOut,
            _ => self.person.state,
        };
        if line == "done" {
            let own = Input::Lync { presence: self.published.clone(), is_own: true };
            let effects = self.step("published", rules);
            let context = Context { rules, person: &self.person, now: self.now };
            assert_eq!((effects, self.sync.step(own, &context)), (vec![], vec![]));
            return Vec::new();
        }
        let input = self.input(line);
        let effects = self.sync.step(input, &Context { rules, person: &self.person, now: self.now });
        // Another node reads the state back.
        let stored = serde_json::to_string(&self.sync).unwrap();
        self.sync = serde_json::from_str(&stored).unwrap();
        let mut lines: Vec<String> = effects.into_iter().map(|effect| self.publication(effect)).collect();
        let endpoint = self.sync.endpoint(&Context { rules, person: &self.person, now: self.now });
        // Without a cause in the transcript, the computer is not its subject.
        self.has_causes |= line.ends_with("auto");
        if self.has_causes && endpoint.is_present != self.endpoint.is_present {
            lines.push(if endpoint.is_present { "present" } else { "absent" }.to_owned());
        }
        if endpoint.call != self.endpoint.call {
            lines.push(
                endpoint.call.as_ref().map_or("call ends".to_owned(), |call| format!("call {}", call.availability)),
            );
        }
        self.endpoint = endpoint;
        lines
    }

    fn publication(&mut self, effect: Effect) -> String {
        match effect {
            Effect::Publish(presence) => {
                self.published = presence.clone();
                match presence.availability {
                    0 => "publish nothing".to_owned(),
                    number => format!("publish {number} {}{}", presence.text, presence.token).trim().to_owned(),
                }
            }
            Effect::SetStatus(status) => format!("set {status}"),
            Effect::NeverSet(status) => format!("never set {status}"),
        }
    }
}

/// A person with Remote Call Control.
#[track_caller]
pub fn play(script: &str) {
    let mut rules = Rules::built_in();
    let address = "alice@contoso.com".to_owned();
    let person = Person { address, state: UserState::LoggedInToRcc, ..Person::default() };
    let mut play = Play {
        sync: Sync::default(),
        person,
        now: Timestamp(1_000_000),
        published: LyncPresence::default(),
        endpoint: EndpointStates { call: None, is_present: true },
        has_causes: false,
    };
    let lines: Vec<&str> = script.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    let mut at = 0;
    while let Some(line) = lines.get(at) {
        at += 1;
        let expected: Vec<&str> = lines[at..].iter().map_while(|line| line.strip_prefix("-> ")).collect();
        at += expected.len();
        if let Some((old, new)) = line.strip_prefix("rules ").and_then(|change| change.split_once(' ')) {
            let text = include_str!("../../../../../deploy/presence.xml").replace(old, new);
            rules = crate::machine::rules::read(&text).unwrap().0;
        }
        assert_eq!(play.step(line, &rules), expected, "{line} ({at})\n{:#?}", play.sync);
    }
}
