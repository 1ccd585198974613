//! `lyncpin users`: lists, enters, removes and imports users over a node's admin API.

use std::fmt::Display;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, Subcommand};
use serde::Deserialize;
use serde_json::Value;

use super::ctl::{Call, Failed, Method, NodeOptions, escaped, exit_status, read, shown, table};
use super::workbook;
use crate::admin::{EnteredUser, ImportView, ListedUserView};
use crate::directory::{Appearance, csv_of};
use crate::machine::user_list::{Person, Source};

/// List, enter, remove and import the users of a running node or pair.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct Users {
    #[command(flatten)]
    pub node: NodeOptions,
    /// Report as JSON, for programs.
    #[arg(long, global = true)]
    pub json: bool,
    #[command(subcommand)]
    pub what: What,
}

const EXAMPLES: &str = "\
Examples:
  lyncpin users list ager                      users whose address, name, number or phone contains a text
  lyncpin users list --csv > users.csv         all users, for a spreadsheet
  lyncpin users import users.csv --dry-run     what a file would change, and its faulty rows
  lyncpin users add alice@contoso.com 'tel:+14255550101;ext=5101' 5101 --name 'Alice Ager'
  lyncpin users remove alice@contoso.com

Users from the users file and from Active Directory are changed there. An entered user takes precedence.";

#[derive(Debug, Subcommand)]
pub enum What {
    /// List users, optionally only those whose address, name, number or phone contains a text.
    List {
        like: Option<String>,
        /// Maximum number of users to list.
        #[arg(long, default_value_t = 100)]
        max: usize,
        /// Print all of them as CSV, which `import` reads again.
        #[arg(long)]
        csv: bool,
    },
    /// Enter a user.
    Add(Add),
    /// Remove a user that was entered.
    Remove {
        /// The SIP address, or the id if the user has several entries.
        who: String,
    },
    /// Enter the users of a spreadsheet (Excel, LibreOffice, CSV), an export of Get-CsUser, or a file with [[user]].
    Import {
        file: PathBuf,
        /// Only show what would change, and each faulty row.
        #[arg(long)]
        dry_run: bool,
        /// Remove entered users that are not in the file.
        #[arg(long)]
        replace: bool,
    },
}

#[derive(Debug, Args)]
pub struct Add {
    /// The SIP address.
    pub user: String,
    /// The Line URI of the account: tel:+14255550101;ext=5101.
    pub line: String,
    /// The phone's name in the phone system: 5101, SEP001122334455.
    pub device: String,
    #[arg(long, default_value = "")]
    pub name: String,
    #[arg(long, default_value = "")]
    pub department: String,
    /// Partition of the line, if the phone system has the same number in several.
    #[arg(long)]
    pub partition: Option<String>,
    /// Phone system of the phone, as in `system` of [[cti]].
    #[arg(long)]
    pub system: Option<String>,
    /// The user has no client licence.
    #[arg(long)]
    pub unlicensed: bool,
}

#[derive(Deserialize)]
struct Found {
    total: usize,
    users: Vec<ListedUserView>,
}

impl Users {
    /// Returns exit status 1 if something was not done, and prints the reason.
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        exit_status(self.ask(out), "users", self.json, out, err)
    }

    fn ask(&self, out: &mut impl Write) -> Result<(), Failed> {
        let call = Call::of(&self.node)?;
        match &self.what {
            What::List { like, max, csv } => {
                let like = escaped(like.as_deref().unwrap_or_default());
                let max = if *csv { USERS_MAX } else { *max };
                let found = call.get(&format!("/api/v1/users?like={like}&max={max}"))?;
                match (csv, self.json) {
                    (true, _) => Ok(out.write_all(csv_text(read::<Found>(found)?.users).as_bytes())?),
                    (false, true) => shown(out, &found),
                    (false, false) => list(out, &read(found)?),
                }
            }
            What::Add(add) => {
                let body = serde_json::to_vec(&add.entered()).unwrap_or_default();
                self.done(&call.send(Method::Post, "/api/v1/users", &body)?, out)
            }
            What::Remove { who } => {
                let user = entered(&call, who)?;
                let path = format!("/api/v1/users/{}?version={}", escaped(&user.id), user.version);
                self.done(&call.send(Method::Delete, &path, &[])?, out)
            }
            What::Import { file, dry_run, replace } => self.import(&call, file, *dry_run, *replace, out),
        }
    }

    fn done(&self, done: &Value, out: &mut impl Write) -> Result<(), Failed> {
        match self.json {
            true => shown(out, done),
            false => Ok(writeln!(out, "{}", done["done"].as_str().unwrap_or_default())?),
        }
    }

    /// Shows the changes before they are made. A refused import has printed its faulty rows.
    fn import(
        &self,
        call: &Call,
        file: &Path,
        dry_run: bool,
        replace: bool,
        out: &mut impl Write,
    ) -> Result<(), Failed> {
        let failed = |why: &dyn Display| Failed::Reason(format!("{}: {why}", file.display()));
        let bytes = std::fs::read(file).map_err(|why| failed(&why))?;
        let (name, bytes) = match workbook::table_of(&bytes) {
            None => (escaped(&file.file_name().unwrap_or_default().to_string_lossy()), bytes),
            Some(Ok(table)) => ("users.csv".to_owned(), table.into_bytes()),
            Some(Err(why)) => {
                let why =
                    format!("this workbook cannot be read: {why}; save it without a password, or as \"CSV UTF-8\"");
                return Err(failed(&why));
            }
        };
        let send = |dry_run: bool| {
            let path = format!("/api/v1/users/import?name={name}&dry_run={dry_run}&replace={replace}");
            call.send(Method::Post, &path, &bytes)
        };
        let mut answer = send(true)?;
        if !self.json {
            preview(out, &read(answer.clone())?)?;
        }
        if !dry_run {
            answer = send(false)?;
        }
        let view: ImportView = read(answer.clone())?;
        match (self.json, dry_run) {
            (true, _) => shown(out, &answer)?,
            (false, true) => writeln!(out, "\nNothing was changed.")?,
            (false, false) => writeln!(out, "\nThe users were entered.")?,
        }
        match (view.faults, self.json) {
            (0, _) => Ok(()),
            (_, true) => Err(Failed::Shown),
            (1, false) => Err(Failed::Reason("1 row is faulty; correct it and import the file again".to_owned())),
            (faults, false) => {
                Err(Failed::Reason(format!("{faults} rows are faulty; correct them and import the file again")))
            }
        }
    }
}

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

/// The entered user with this address or id.
fn entered(call: &Call, who: &str) -> Result<ListedUserView, Failed> {
    let bare = |user: &str| user.trim_start_matches("sip:").to_lowercase();
    let path = format!("/api/v1/users?like={}&source=entered&max={USERS_MAX}", escaped(&bare(who)));
    let mut found = read::<Found>(call.get(&path)?)?.users;
    found.retain(|user| bare(&user.user) == bare(who));
    if found.is_empty()
        && let Some(user) = call.get_if_any(&format!("/api/v1/users/{}", escaped(who)))?
    {
        found.push(read(user)?);
    }
    match found.len() {
        0 => Err(Failed::Reason(format!(
            "no user with the address {who} was entered; those of the users file and of Active Directory are removed there"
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
        Source::Entered => "entered",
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
    table(out, &["USER", "NAME", "LINE", "DEVICE", "FROM"], &found.users.iter().map(row).collect::<Vec<_>>())?;
    if found.users.len() < found.total {
        writeln!(out, "\n{} of {} users; name a part of the one you look for", found.users.len(), found.total)?;
    }
    for user in &found.users {
        if let (Some(problem), Some(remedy)) = (&user.problem, &user.remedy) {
            writeln!(out, "\n{}: {problem}\n  -> {remedy}", user.user.escape_debug())?;
        }
    }
    Ok(())
}

fn csv_text(users: Vec<ListedUserView>) -> String {
    let rows: Vec<(Appearance, Person)> = users
        .into_iter()
        .map(|user| {
            let mut appearance = Appearance::new(user.user, user.line, user.device);
            (appearance.partition, appearance.system) = (user.partition, user.system);
            appearance.licensed = user.is_licensed;
            let (department, title, mail) = (user.department, user.title, user.mail);
            (appearance, Person { name: user.name, department, title, mail })
        })
        .collect();
    csv_of(rows.iter().map(|(appearance, person)| (appearance, person)))
}

fn preview(out: &mut impl Write, view: &ImportView) -> Result<(), Failed> {
    let ImportView { users, new, changed, unchanged, removed, .. } = view;
    writeln!(out, "{users} valid users: {new} new, {changed} changed, {unchanged} as before; {removed} to remove\n")?;
    let row = |change: &crate::admin::ImportChangeView| {
        vec![change.change.clone(), change.user.clone(), change.details.join(", ")]
    };
    if !view.changes.is_empty() {
        table(out, &["CHANGE", "USER", "DETAILS"], &view.changes.iter().map(row).collect::<Vec<_>>())?;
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
