//! `lyncpin users`: lists, adds, removes and imports users over a node's admin API.

pub(crate) mod import;

use std::io::{self, Write};
use std::process::ExitCode;

use clap::{ArgGroup, Args, Subcommand};
use lyncpin_core::people::user_list::Source;
use lyncpin_people::files::workbook;
use lyncpin_people::identity::{Answers, QuestionView, QuestionsView};
use lyncpin_people::user_list::view::{EnteredUser, ListedUserView, users_csv};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::import::ImportOptions;
use super::ctl::{Call, Failed, Method, NodeOptions, escaped, exit_status, print_json, printable, read, table};

/// The arguments of `lyncpin users`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct UsersCommand {
    #[command(flatten)]
    pub node: NodeOptions,
    /// Report as JSON, for programs.
    #[arg(long, global = true)]
    pub json: bool,
    #[command(subcommand)]
    pub action: Action,
}

pub(crate) const EXAMPLES: &str = "\
Examples:
  lyncpin users list ager                   # search by name, address or number
  lyncpin users list --csv > users.csv      # export all users
  lyncpin users import users.csv --dry-run  # preview changes and faulty rows
  lyncpin users add alice@contoso.com 'tel:+14255550101;ext=5101' 5101
  lyncpin users remove alice@contoso.com
  lyncpin users questions                   # same person, or successor?
  lyncpin users import users.csv --same mail_domain

Users from the users file and from Active Directory are changed there. A user whom you add overrides them.";

/// A subcommand of `lyncpin users`.
#[derive(Debug, Subcommand)]
pub(crate) enum Action {
    /// List users, optionally only those whose address, name, number or phone contains a text.
    List {
        /// Part of an address, a name, a number or a phone.
        like: Option<String>,
        /// Maximum number of users to list.
        #[arg(long, default_value_t = 100)]
        max: usize,
        /// Print all of them as CSV, which `import` reads again.
        #[arg(long)]
        csv: bool,
    },
    /// Add a user.
    Add(Add),
    /// Remove a user that was added by hand or imported.
    Remove {
        /// The SIP address or mail address, or the id if the user has several entries.
        who: String,
    },
    /// Add the users of a spreadsheet (Excel, LibreOffice, CSV), an export of Get-CsUser, or a file with [[user]].
    Import {
        #[command(flatten)]
        import: ImportOptions,
        #[command(flatten)]
        answers: AnswerOptions,
    },
    /// Use this node's users file and contacts file although they have lost more than half of their people.
    AcceptLoss,
    /// List the questions of a change that is held back, grouped by what has changed, and the latest answers.
    Questions,
    /// Answer such questions. Name a question or a group by its id, or a group by its kind. `all` means the rest.
    #[command(group = ArgGroup::new("answers").args(["same", "successor", "colleague"]).required(true).multiple(true))]
    Answer(AnswerOptions),
    /// Undo answers of the last seven days. Their questions open again.
    Undo {
        /// As `lyncpin users questions` lists it.
        id: String,
    },
    /// Only an import starts it.
    #[command(hide = true)]
    ReadWorkbook {
        #[arg(long)]
        memory_mb: u64,
        #[arg(long)]
        sheet: Option<String>,
    },
}

/// The arguments of `lyncpin users add`.
#[derive(Debug, Args)]
pub struct Add {
    /// The SIP address.
    pub user: String,
    /// The Line URI of the account: tel:+14255550101;ext=5101.
    pub line: String,
    /// The phone's name in the phone system: 5101, SEP001122334455.
    pub device: String,
    /// The person's name, for the phone book.
    #[arg(long, default_value = "")]
    pub name: String,
    /// The department, for the phone book.
    #[arg(long, default_value = "")]
    pub department: String,
    /// Partition of the line, if the phone system has the same number in several.
    #[arg(long)]
    pub partition: Option<String>,
    /// Phone system of the phone, as in `system` of [[cti]].
    #[arg(long)]
    pub system: Option<String>,
    /// The user may not sign in.
    #[arg(long)]
    pub unlicensed: bool,
}

/// The first users that match a search, and the number of all matches.
#[derive(Deserialize)]
struct Found {
    total: usize,
    users: Vec<ListedUserView>,
}

impl UsersCommand {
    /// Returns exit status 1 if something was not done, and prints the reason.
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        exit_status(self.execute(out), "users", self.json, out, err)
    }

    fn execute(&self, out: &mut impl Write) -> Result<(), Failed> {
        let call = || Call::new(&self.node);
        match &self.action {
            Action::List { like, max, csv } => {
                let like = escaped(like.as_deref().unwrap_or_default());
                let max = if *csv { USERS_MAX } else { *max };
                let found = call()?.get(&format!("/api/v1/users?like={like}&max={max}"))?;
                if *csv {
                    return Ok(out.write_all(users_csv(read::<Found>(found)?.users).as_bytes())?);
                }
                if self.json {
                    return print_json(out, &found);
                }
                list(out, &read(found)?)
            }
            Action::Add(add) => self.post("/api/v1/users", &add.entered(), out),
            Action::Remove { who } => {
                let call = call()?;
                let user = manual_user(&call, who)?;
                let path = format!("/api/v1/users/{}?version={}", escaped(&user.id), user.version);
                self.done(&call.send(Method::Delete, &path, &[])?, out)
            }
            Action::Import { import, answers } => import.run(&call()?, "user", &answers.into(), self.json, out),
            Action::Questions if self.json => print_json(out, &call()?.get(QUESTIONS)?),
            Action::Questions => Ok(list_questions(out, &read(call()?.get(QUESTIONS)?)?)?),
            Action::Answer(answers) => self.post(QUESTIONS, &Answers::from(answers), out),
            Action::Undo { id } => self.post(QUESTIONS, &Answers { undo: id.clone(), ..Answers::default() }, out),
            Action::AcceptLoss => self.done(&call()?.send(Method::Post, "/api/v1/reload?accept_loss=true", &[])?, out),
            Action::ReadWorkbook { memory_mb, sheet } => {
                Ok(workbook::process::print(sheet.as_deref(), *memory_mb, out)?)
            }
        }
    }

    fn post(&self, path: &str, body: &impl Serialize, out: &mut impl Write) -> Result<(), Failed> {
        let body = serde_json::to_vec(body).unwrap_or_default();
        self.done(&Call::new(&self.node)?.send(Method::Post, path, &body)?, out)
    }

    fn done(&self, done: &Value, out: &mut impl Write) -> Result<(), Failed> {
        if self.json {
            print_json(out, done)
        } else {
            Ok(writeln!(out, "{}", printable(done["done"].as_str().unwrap_or_default()))?)
        }
    }
}

const QUESTIONS: &str = "/api/v1/questions";
/// The most that the API returns.
const USERS_MAX: usize = 200_000;

impl Add {
    fn entered(&self) -> EnteredUser {
        EnteredUser {
            user: self.user.clone(),
            line: self.line.clone(),
            device: self.device.clone(),
            partition: self.partition.clone(),
            system: self.system.clone(),
            is_licensed: !self.unlicensed,
            name: self.name.clone(),
            department: self.department.clone(),
            ..EnteredUser::default()
        }
    }
}

/// The entered user with this SIP address, id or mail address.
fn manual_user(call: &Call, who: &str) -> Result<ListedUserView, Failed> {
    let bare = |user: &str| user.trim_start_matches("sip:").to_lowercase();
    let path = format!("/api/v1/users?like={}&source=entered&max={USERS_MAX}", escaped(&bare(who)));
    let mut found = read::<Found>(call.get(&path)?)?.users;
    found.retain(|user| bare(&user.user) == bare(who));
    if found.is_empty()
        && let Some(user) = call.get_if_any(&format!("/api/v1/users/{}", escaped(who)))?
    {
        found.push(read(user)?);
    }
    if found.is_empty() && who.contains('@') {
        found = read::<Found>(call.get(&format!("/api/v1/users?source=entered&max={USERS_MAX}"))?)?.users;
        found.retain(|user| user.mail.eq_ignore_ascii_case(who));
    }
    match found.len() {
        0 => Err(Failed::Reason(format!(
            "no user with the address {who} was added or imported; remove other users in the users file or in Active Directory"
        ))),
        1 => Ok(found.remove(0)),
        _ => {
            let ids: Vec<String> = found.iter().map(|user| format!("{} ({})", user.id, user.line)).collect();
            Err(Failed::Reason(format!("{who} has several entries; name one by its id: {}", ids.join(", "))))
        }
    }
}

fn source(source: Source) -> &'static str {
    match source {
        Source::Manual => "added or imported",
        Source::File => "users file",
        Source::ActiveDirectory => "Active Directory",
    }
}

fn list(out: &mut impl Write, found: &Found) -> Result<(), Failed> {
    let row = |user: &ListedUserView| {
        let address = user.user.trim_start_matches("sip:").to_owned();
        let from = source(user.source).to_owned();
        vec![address, user.name.clone(), user.line.clone(), user.device.clone(), from]
    };
    table(out, &["USER", "NAME", "LINE", "PHONE", "FROM"], &found.users.iter().map(row).collect::<Vec<_>>())?;
    if found.users.len() < found.total {
        writeln!(out, "\n{} of {} users; add a text to search for", found.users.len(), found.total)?;
    }
    for user in &found.users {
        if let (Some(problem), Some(hint)) = (&user.problem, &user.remedy) {
            writeln!(out, "\n{}: {problem}\n  -> {hint}", user.user.escape_debug())?;
        }
    }
    Ok(())
}

// Prints the questions about who a person is, and reads their answers from a command line.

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

fn list_questions(out: &mut impl Write, view: &QuestionsView) -> io::Result<()> {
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
fn print_groups(out: &mut impl Write, view: &QuestionsView, shown_max: usize) -> io::Result<()> {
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
