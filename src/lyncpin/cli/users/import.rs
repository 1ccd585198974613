//! `lyncpin users import` and `lyncpin contacts import`: each shows the changes of a file before it makes them.

use std::fmt::Display;
use std::fs::File;
use std::io::{Read, Write};
use std::path::Path;

use lyncpin_proto::config::NotText;
use lyncpin_proto::text::plural::counted;
use lyncpin_users::files::workbook;
use lyncpin_users::identity::QuestionsView;
use lyncpin_users::view::{ImportChangeView, ImportView};

use crate::cli::ctl::{Call, Failed, Method, escaped, print_json, read, table};

/// The highest value of `[users] file_bytes_max`.
const FILE_BYTES_MAX: u64 = 256 * 1024 * 1024;

pub(in crate::cli) struct Import<'i> {
    /// `user` or `contact`.
    pub noun: &'static str,
    pub file: &'i Path,
    pub sheet: Option<&'i str>,
    pub columns: Option<&'i str>,
    pub dry_run: bool,
    pub replace: bool,
    pub accept_loss: bool,
    pub json: bool,
}

/// A file as the node gets it.
struct Upload {
    name: String,
    bytes: Vec<u8>,
    /// How a workbook was read.
    notes: Vec<String>,
}

impl Import<'_> {
    /// A refused import has printed its faulty rows.
    pub fn run(&self, call: &Call, out: &mut impl Write) -> Result<(), Failed> {
        let Upload { name, bytes, notes } = self.upload()?;
        let noun = self.noun;
        let send = |dry_run: bool| {
            let how = format!("dry_run={dry_run}&replace={}&accept_loss={}", self.replace, self.accept_loss);
            let columns = escaped(self.columns.unwrap_or_default());
            call.send(
                Method::Post,
                &format!("/api/v1/{noun}s/import?name={}&columns={columns}&{how}", escaped(&name)),
                &bytes,
            )
        };
        if !self.json && !notes.is_empty() {
            writeln!(out, "{}\n", notes.join("\n"))?;
        }
        let mut answer = send(true)?;
        if !self.json {
            preview(out, noun, &read(answer.clone())?)?;
            // An older node asks nothing.
            questions(out, &read(answer.clone()).unwrap_or_default())?;
        }
        if !self.dry_run {
            answer = send(false)?;
        }
        let view: ImportView = read(answer.clone())?;
        if !notes.is_empty() {
            answer["workbook"] = notes.into();
        }
        match (self.json, self.dry_run || view.new + view.changed + view.removed == 0) {
            (true, _) => print_json(out, &answer)?,
            (false, true) => writeln!(out, "\nNothing was changed.")?,
            (false, false) => writeln!(out, "\nThe {noun}s were imported.")?,
        }
        match (view.faults, self.json) {
            (0, _) => Ok(()),
            (_, true) => Err(Failed::Reported),
            _ if view.users == 0 => {
                Err(self.failed(&format!("it has no valid {noun}; correct it and import it again")))
            }
            (1, false) => Err(Failed::Reason("1 row is faulty; correct it and import the file again".to_owned())),
            (faults, false) => {
                Err(Failed::Reason(format!("{faults} rows are faulty; correct them and import the file again")))
            }
        }
    }

    fn upload(&self) -> Result<Upload, Failed> {
        let mut file = File::open(self.file).map_err(|error| self.failed(&error))?;
        let mut bytes = Vec::new();
        (&mut file).take(8).read_to_end(&mut bytes).map_err(|error| self.failed(&error))?;
        if NotText::is_workbook(&bytes) {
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
        let users = workbook::process::read(file, self.sheet, FILE_BYTES_MAX).map_err(|error| self.failed(&error))?;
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

fn preview(out: &mut impl Write, noun: &str, view: &ImportView) -> Result<(), Failed> {
    let ImportView { users, new, changed, unchanged, removed, .. } = view;
    let used = view.columns.iter().flat_map(|column| column.fields.iter().map(move |field| (field, &column.name)));
    let renamed: Vec<String> =
        used.filter(|(field, name)| field != name).map(|(field, name)| format!("{field}={name:?}")).collect();
    if !renamed.is_empty() {
        writeln!(out, "Columns: {}", renamed.join(", "))?;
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
        writeln!(out, "\n{kind}: {place}{}{value}\n  {}\n  -> {}", problem.field, problem.says, problem.remedy)?;
    }
    Ok(())
}

fn questions(out: &mut impl Write, view: &QuestionsView) -> Result<(), Failed> {
    if view.questions.is_empty() {
        return Ok(());
    }
    writeln!(out, "\n{}: same person, or successor?\n", counted(view.questions_count, "question"))?;
    let mut rows = Vec::new();
    for question in &view.questions {
        rows.extend(question.candidates.iter().map(|candidate| vec![question.before.clone(), candidate.now.clone()]));
    }
    table(out, &["BEFORE", "NOW"], &rows)?;
    Ok(writeln!(
        out,
        "  -> their sign-ins are closed until you answer; after the import, run: lyncpin users questions"
    )?)
}
