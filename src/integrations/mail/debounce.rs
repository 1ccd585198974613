//! Decides which changes of the verdict are worth a mail.
//!
//! Each problem has a score. It rises by one for each verdict with the problem, and falls by one for each without.
//! The problem is reported at the top, and its end at zero. So neither a short fault nor a short recovery causes a mail.

use std::collections::BTreeMap;

use lyncpin_http::{AlertView, Level};

/// A problem that becomes graver counts as a new one.
type Key = (String, Level);

fn key(problem: &AlertView) -> Key {
    (problem.id.clone(), problem.level)
}

fn has(problems: &[AlertView], (id, level): &Key) -> bool {
    problems.iter().any(|problem| problem.id == *id && problem.level == *level)
}

/// The differences from the last mail.
pub(super) struct News {
    pub begun: Vec<AlertView>,
    pub lasting: Vec<AlertView>,
    pub ended: Vec<AlertView>,
}

impl News {
    pub fn into_open(self) -> Vec<AlertView> {
        [self.begun, self.lasting].concat()
    }
}

pub(super) struct Debounce {
    top: u32,
    scores: BTreeMap<Key, u32>,
}

impl Debounce {
    /// `top`: for how many verdicts a change must last.
    pub fn new(top: u32) -> Self {
        Self { top, scores: BTreeMap::new() }
    }

    /// Counts one verdict. `reported`: the open problems of the last mail, from any node. Returns news until they are
    /// reported or outdated.
    pub fn step(&mut self, present: &[AlertView], reported: &[AlertView]) -> Option<News> {
        self.count(present, reported);
        let score = |problem: &AlertView| self.scores.get(&key(problem)).copied().unwrap_or_default();
        // Changes that are half-way join the mail, so that one cause leads to one mail.
        let is_high = |problem: &AlertView| score(problem) > self.top / 2;
        let (mut lasting, mut begun): (Vec<_>, Vec<_>) =
            present.iter().cloned().partition(|problem| has(reported, &key(problem)));
        begun.retain(is_high);
        let absent = reported.iter().filter(|problem| !has(present, &key(problem)));
        let (fading, ended): (Vec<_>, Vec<_>) = absent.cloned().partition(is_high);
        lasting.extend(fading);
        let is_due = begun.iter().any(|new| score(new) == self.top) || ended.iter().any(|old| score(old) == 0);
        let is_false_all_clear = begun.is_empty() && lasting.is_empty() && !present.is_empty();
        (is_due && !is_false_all_clear).then_some(News { begun, lasting, ended })
    }

    fn count(&mut self, present: &[AlertView], reported: &[AlertView]) {
        for (problems, first_score) in [(reported, self.top), (present, 0)] {
            for problem in problems {
                self.scores.entry(key(problem)).or_insert(first_score);
            }
        }
        self.scores.retain(|key, score| {
            *score = if has(present, key) { self.top.min(*score + 1) } else { score.saturating_sub(1) };
            *score > 0 || has(reported, key)
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each word is a verdict, and each letter a problem. Returns the mails, with the number of their verdict.
    fn mails(reported: &str, health_statuses: &str) -> Vec<String> {
        let problem = |id: &str| {
            let (message, remedy) = (String::new(), String::new());
            AlertView { id: id.to_owned(), level: Level::Warn, node: None, message, remedy, runbook: None }
        };
        let problems = |word: &str| -> Vec<AlertView> { word.matches(char::is_alphabetic).map(problem).collect() };
        let ids = |problems: &[AlertView]| problems.iter().map(|problem| problem.id.as_str()).collect::<String>();
        let mut debounce = Debounce::new(4);
        let mut reported = problems(reported);
        let mut mails = Vec::new();
        for (n, word) in (1..).zip(health_statuses.split(' ')) {
            if let Some(news) = debounce.step(&problems(word), &reported) {
                mails.push(format!("{n}: +{} -{}", ids(&news.begun), ids(&news.ended)));
                reported = news.into_open();
            }
        }
        mails
    }

    #[test]
    fn short_faults_and_short_recoveries_cause_no_mail() {
        assert_eq!(mails("", "a a a . . . a a a . . ."), [""; 0]);
        assert_eq!(mails("", "a a a a . . . a a a . . . . ."), ["4: +a -", "14: + -a"]);
    }

    #[test]
    fn a_problem_that_is_present_most_of_the_time_is_reported() {
        assert_eq!(mails("", "a a . a a . a a . a a"), ["8: +a -"]);
    }

    #[test]
    fn problems_of_one_cause_share_a_mail() {
        assert_eq!(mails("", "a ab ab ab ab b . . . ."), ["4: +ab -", "9: + -ab"]);
    }

    #[test]
    fn a_new_sender_neither_repeats_a_problem_nor_ends_it_early() {
        assert_eq!(mails("a", ". . a a a a a"), [""; 0]);
    }

    #[test]
    fn all_is_not_well_while_a_new_problem_waits() {
        assert_eq!(mails("a", ". . . b b ."), ["6: + -a"]);
    }
}
