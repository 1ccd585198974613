//! `lyncpin users import` and `lyncpin contacts import`: each shows the changes of a file before it makes them.

use std::fmt::Display;
use std::fs::File;
use std::io::{IsTerminal, Read, Write};
use std::path::PathBuf;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use clap::Args;
use lyncpin_config::{Encoding, NotText};
use lyncpin_people::files::workbook;
use lyncpin_people::identity::{Answers, QuestionsView};
use lyncpin_people::user_list::import::progress::ImportProgressView;
use lyncpin_people::user_list::view::{ImportChangeView, ImportView};
use lyncpin_protocol::text::counted;

use super::print_groups;
use crate::cli::ctl::{Call, Failed, Method, escaped, print_json, read, table};

/// The highest value of `[users] file_bytes_max`.
const FILE_BYTES_MAX: u64 = 256 * 1024 * 1024;
/// The questions of each group in a preview.
const QUESTIONS_SHOWN_MAX: usize = 10;
const PROGRESS_EVERY: Duration = Duration::from_secs(1);

/// The arguments of an import.
#[derive(Debug, Args)]
pub(crate) struct ImportOptions {
    /// The file to import.
    pub file: PathBuf,
    /// Only show what would change, and each faulty row.
    #[arg(long)]
    pub dry_run: bool,
    /// Remove the people and numbers that were added by hand or imported, and are not in the file.
    #[arg(long)]
    pub replace: bool,
    /// Do so even if that removes more than half of the people.
    #[arg(long)]
    pub accept_loss: bool,
    /// The sheet of a workbook [default: the first visible one with people].
    #[arg(long, value_name = "NAME")]
    pub sheet: Option<String>,
    /// The encoding of a text file, such as windows-1252 or windows-1250, unless it is UTF-8 or has a byte-order mark.
    #[arg(long, value_name = "NAME")]
    pub encoding: Option<Encoding>,
    /// Correct the guessed columns, by name or number: device=Extension,name=2,mail= (for contacts: phone=Office).
    #[arg(long, value_name = "FIELD=COLUMN,...")]
    pub columns: Option<String>,
}

/// A file as the node gets it.
struct Upload {
    name: String,
    bytes: Vec<u8>,
    /// How a workbook was read.
    notes: Vec<String>,
}

impl ImportOptions {
    /// Fails if a row is faulty or the import is held back, also in a dry run. `noun`: `user` or `contact`.
    pub(in crate::cli) fn run(
        &self,
        call: &Call,
        noun: &str,
        answers: &Answers,
        as_json: bool,
        out: &mut impl Write,
    ) -> Result<(), Failed> {
        let Upload { name, bytes, notes } = self.upload()?;
        let path = self.path(noun, &name, answers);
        let send = |dry_run: bool| {
            with_progress(call, || call.send(Method::Post, &format!("{path}&dry_run={dry_run}"), &bytes))
        };
        if !as_json && !notes.is_empty() {
            writeln!(out, "{}\n", notes.join("\n"))?;
        }
        let mut response = send(true)?;
        if !as_json {
            preview(out, noun, &read(response.clone())?)?;
            // Contacts raise no questions.
            let questions: QuestionsView = read(response.clone()).unwrap_or_default();
            if self.dry_run || questions.unanswered_count > 0 {
                preview_questions(out, &questions)?;
            }
        }
        if !self.dry_run {
            response = send(false)?;
        }
        let view: ImportView = read(response.clone())?;
        let questions: QuestionsView = read(response.clone()).unwrap_or_default();
        if !notes.is_empty() {
            response["workbook"] = notes.into();
        }
        if as_json {
            print_json(out, &response)?;
        } else if self.dry_run || view.new + view.changed + view.removed == 0 {
            writeln!(out, "\nNothing was changed.")?;
        } else {
            writeln!(out, "\nThe {noun}s were imported.")?;
        }
        match self.failure(noun, &view, questions.held_back) {
            None => Ok(()),
            Some(_) if as_json => Err(Failed::Reported),
            Some(failure) => Err(failure),
        }
    }

    fn path(&self, noun: &str, name: &str, answers: &Answers) -> String {
        let Self { replace, accept_loss, .. } = self;
        let [name, columns] = [name, self.columns.as_deref().unwrap_or_default()].map(escaped);
        let [same, successor, colleague] = [&*answers.same, &*answers.successor, &*answers.colleague].map(escaped);
        let encoding = self.encoding.map(|encoding| format!("&encoding={encoding}")).unwrap_or_default();
        format!(
            "/api/v1/{noun}s/import?name={name}&columns={columns}&replace={replace}&accept_loss={accept_loss}\
             &same={same}&successor={successor}&colleague={colleague}{encoding}"
        )
    }

    fn failure(&self, noun: &str, view: &ImportView, held_back: Option<String>) -> Option<Failed> {
        if let Some(reason) = held_back {
            return Some(Failed::Reason(format!("{reason}; answer with --same, --successor or --colleague")));
        }
        match view.faults {
            // A dry run fails too if all rows lack a usable phone.
            0 if noun != "user" || view.users + view.removed > 0 || view.problems.is_empty() => None,
            _ if view.users == 0 => {
                Some(self.failed(&format!("it has no valid {noun}; correct it and import it again")))
            }
            1 => Some(Failed::Reason("1 row is faulty; correct it and import the file again".to_owned())),
            faults => Some(Failed::Reason(format!("{faults} rows are faulty; correct them and import the file again"))),
        }
    }

    fn upload(&self) -> Result<Upload, Failed> {
        let mut file = File::open(&self.file).map_err(|error| self.failed(&error))?;
        let mut bytes = Vec::new();
        (&mut file).take(8).read_to_end(&mut bytes).map_err(|error| self.failed(&error))?;
        if NotText::is_workbook(&bytes) {
            if self.encoding.is_some() {
                return Err(self.failed(&"this is a workbook; leave out --encoding"));
            }
            return self.upload_of_workbook(bytes.as_slice().chain(file));
        }
        if self.sheet.is_some() {
            return Err(self.failed(&"this is no workbook; leave out --sheet"));
        }
        file.take(FILE_BYTES_MAX).read_to_end(&mut bytes).map_err(|error| self.failed(&error))?;
        // The node refuses a file that was cut here, because it exceeds every limit.
        let name = self.file.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Ok(Upload { name, bytes, notes: Vec::new() })
    }

    fn upload_of_workbook(&self, file: impl Read) -> Result<Upload, Failed> {
        let users = workbook::process::read(file, self.sheet.as_deref(), FILE_BYTES_MAX)
            .map_err(|error| self.failed(&error))?;
        if self.replace && users.is_ambiguous {
            let reason = "several sheets have users, and --replace would remove those of the others; copy all users into \
                       one sheet, or name one with --sheet";
            return Err(self.failed(&format!("{reason}\n{}", users.notes.join("\n"))));
        }
        Ok(Upload { name: "users.csv".to_owned(), bytes: users.table.into_bytes(), notes: users.notes })
    }

    fn failed(&self, error: &dyn Display) -> Failed {
        Failed::Reason(format!("{}: {error}", self.file.display()))
    }
}

/// Shows the node's progress in a terminal, unless the request is answered soon.
fn with_progress<T>(call: &Call, request: impl FnOnce() -> T) -> T {
    let (running, ended) = mpsc::sync_channel::<()>(0);
    let show = move || {
        let mut shown = String::new();
        while ended.recv_timeout(PROGRESS_EVERY) == Err(RecvTimeoutError::Timeout) {
            let progress = call.get("/api/v1/import-progress").and_then(read);
            let Ok(ImportProgressView { step, percent }) = progress else { continue };
            let line = percent.map_or_else(|| format!("{step} ..."), |percent| format!("{step}: {percent} %"));
            if !step.is_empty() && std::mem::replace(&mut shown, line) != shown {
                eprintln!("{shown}");
            }
        }
    };
    std::thread::scope(|scope| {
        let _running = running;
        if std::io::stderr().is_terminal() {
            scope.spawn(show);
        }
        request()
    })
}

fn preview(out: &mut impl Write, noun: &str, view: &ImportView) -> Result<(), Failed> {
    let ImportView { users, new, changed, unchanged, removed, .. } = view;
    let mut renamed = Vec::new();
    for column in &view.columns {
        for field in &column.fields {
            if *field != column.name {
                renamed.push(format!("{field}={:?}", column.name));
            }
        }
    }
    if !renamed.is_empty() {
        writeln!(out, "Columns: {}", renamed.join(", "))?;
    }
    if !view.decoded.is_empty() {
        writeln!(out, "Check the encoding by these names: {}", view.decoded.join("; "))?;
    }

    let users = counted(users, &format!("valid {noun}"));
    writeln!(out, "{users}: {new} new, {changed} changed, {unchanged} as before; {removed} to remove\n")?;
    let row = |ImportChangeView { change, user, name, details, .. }: &ImportChangeView| {
        vec![change.clone(), if user.is_empty() { name.clone() } else { user.clone() }, details.join(", ")]
    };
    if !view.changes.is_empty() {
        table(out, &["CHANGE", &noun.to_uppercase(), "DETAILS"], &view.changes.iter().map(row).collect::<Vec<_>>())?;
        let more = (new + changed + removed).saturating_sub(view.changes.len());
        if more > 0 {
            writeln!(out, "  and {more} more")?;
        }
    }

    for problem in &view.problems {
        let place = problem.line.map(|line| format!("line {line}, ")).unwrap_or_default();
        let value = problem.value.as_ref().map(|value| format!(" = {value}")).unwrap_or_default();
        let kind = if problem.is_warning { "warning" } else { "left out" };
        writeln!(out, "\n{kind}: {place}{}{value}\n  {}\n  -> {}", problem.field, problem.message, problem.remedy)?;
    }
    Ok(())
}

fn preview_questions(out: &mut impl Write, view: &QuestionsView) -> Result<(), Failed> {
    if view.questions.is_empty() {
        return Ok(());
    }
    writeln!(out, "\n{}: same person, or successor?", counted(view.questions_count, "question"))?;
    print_groups(out, view, QUESTIONS_SHOWN_MAX)?;
    if view.unanswered_count == 0 {
        writeln!(out, "\nUnless --same names it, each of these rows is a new person, who inherits nothing.")?;
    }
    Ok(())
}
