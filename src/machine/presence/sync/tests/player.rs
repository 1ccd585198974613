//! Transcripts with the built-in rules. A line is an input; the lines with `->` after it are its effects.
//!
//! ```text
//! centre Available +phone    the contact centre shows this status, and that the phone is in a call
//! phone on                   the phone of a person without a contact centre is in a call
//! lync 9500 [own]            Lync shows this, which we have published
//! done                       Lync has taken the last publication and shows it
//! published                  Lync has taken it, and shows nothing new
//! rules 15500 12500          the built-in rules, in which the first word is replaced by the second one
//! after 2000                 2000 milliseconds later
//! ```

use super::super::*;

struct Play {
    sync: Sync,
    person: Person,
    now: Moment,
    published: LyncPresence,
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
                }
                Input::Centre(status)
            }
            "phone" => Input::Centre(CentreStatus { is_on_phone: rest == "on", ..CentreStatus::default() }),
            "lync" => {
                let mut words = rest.split(' ');
                let availability = words.next().unwrap().parse().unwrap();
                let more: Vec<&str> = words.collect();
                let token = more.iter().find(|word| **word != "own").map(|word| (*word).to_owned()).unwrap_or_default();
                let presence = LyncPresence { availability, text: String::new(), token };
                Input::Lync { presence, is_own: more.contains(&"own") }
            }
            "published" => Input::Published(self.published.clone()),
            "refused" => Input::NotSet { status: rest.to_owned() },
            "unpublished" => Input::NotPublished,
            "resume" => Input::Resume,
            "rules" => Input::RulesChanged,
            "after" => Input::Tick,
            other => panic!("{other}"),
        }
    }

    fn step(&mut self, line: &str, rules: &Rules) -> Vec<String> {
        if let Some(ms) = line.strip_prefix("after ") {
            self.now = self.now.after_ms(ms.parse().unwrap());
        }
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
        effects.into_iter().map(|effect| self.publication(effect)).collect()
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
    let (mut rules, address) = (Rules::built_in(), "alice@contoso.com".to_owned());
    let person = Person { address, state: UserState::LoggedInToRcc, ..Person::default() };
    let mut play = Play { sync: Sync::default(), person, now: Moment(1_000_000), published: LyncPresence::default() };
    let lines: Vec<&str> = script.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    let mut at = 0;
    while let Some(line) = lines.get(at) {
        at += 1;
        let expected: Vec<&str> = lines[at..].iter().map_while(|line| line.strip_prefix("-> ")).collect();
        at += expected.len();
        if let Some((old, new)) = line.strip_prefix("rules ").and_then(|change| change.split_once(' ')) {
            let text = include_str!("../../../../../deploy/presence.xml").replace(old, new);
            rules = crate::machine::presence::rules::read(&text).unwrap().0;
        }
        assert_eq!(play.step(line, &rules), expected, "{line} ({at})\n{:#?}", play.sync);
    }
}
