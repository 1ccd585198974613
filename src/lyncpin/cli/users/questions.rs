//! Prints the questions about who a person is, and reads their answers from a command line.

use std::io::{self, Write};

use clap::Args;
use lyncpin_users::identity::{Answers, QuestionView, QuestionsView};

use crate::cli::ctl::table;

/// Earlier answers that are listed as text.
const ANSWERED_MAX: usize = 10;

/// The answers on a command line.
#[derive(Debug, Default, Args)]
pub(crate) struct AnswerOptions {
    /// These questions or groups, such as mail_domain, are the same people, who keep their accounts and calls. `all`
    /// skips ambiguous questions, and rows that share only the phone.
    #[arg(long, value_name = "ID,...")]
    same: Vec<String>,
    /// These people have left. Their entries, accounts, tokens and recent calls end.
    #[arg(long, value_name = "ID,...")]
    successor: Vec<String>,
    /// These people stay, and the new rows are other people, who may share their phones.
    #[arg(long, value_name = "ID,...")]
    colleague: Vec<String>,
}

impl From<&AnswerOptions> for Answers {
    fn from(AnswerOptions { same, successor, colleague }: &AnswerOptions) -> Self {
        Self { same: same.join(","), successor: successor.join(","), colleague: colleague.join(","), ..Self::default() }
    }
}

pub(super) fn list_questions(out: &mut impl Write, view: &QuestionsView) -> io::Result<()> {
    if view.questions.is_empty() {
        writeln!(out, "No question is open.")?;
    } else {
        writeln!(out, "Same person, or successor?")?;
        print_groups(out, view, usize::MAX)?;
        if let Some(reason) = &view.held_back {
            writeln!(out, "\nUntil you answer, {reason}.")?;
        }
        writeln!(out, "\nName people or groups: lyncpin users answer --same ID,... --successor ID,...")?;
    }
    if view.answered.is_empty() {
        return Ok(());
    }
    writeln!(out, "\nTo undo one of the latest answers, run: lyncpin users undo ID\n")?;
    let rows = view.answered.iter().take(ANSWERED_MAX).map(|one| vec![one.id.clone(), one.message.clone()]);
    table(out, &["ID", "ANSWER"], &Vec::from_iter(rows))
}

/// Prints each group with its first `shown_max` questions.
pub(super) fn print_groups(out: &mut impl Write, view: &QuestionsView, shown_max: usize) -> io::Result<()> {
    for group in &view.groups {
        writeln!(out, "\n{} (kind {}, group {})", group.title, group.kind, group.id)?;
        let members = view.questions.iter().filter(|question| question.group == group.id);
        print_questions(out, members.take(shown_max), group.count)?;
        if group.kind == "phone" {
            writeln!(out, "  -> probably --successor; --same needs an id here")?;
        }
    }
    Ok(())
}

/// `count` includes the questions that are not shown.
fn print_questions<'q>(
    out: &mut impl Write,
    shown: impl Iterator<Item = &'q QuestionView>,
    count: usize,
) -> io::Result<()> {
    let mut rows = Vec::new();
    let mut add_row = |cells: [&str; 3]| rows.push(Vec::from(cells.map(str::to_owned)));
    let mut more = count;
    for question in shown {
        more = more.saturating_sub(1);
        add_row([&question.id, "before", &question.before]);
        for candidate in &question.candidates {
            let id = if candidate.id == question.id { "" } else { &candidate.id };
            add_row([id, "now", &candidate.now]);
        }
    }
    table(out, &["ID", "WHEN", "PERSON"], &rows)?;
    if more > 0 {
        writeln!(out, "  and {more} more")?;
    }
    Ok(())
}
