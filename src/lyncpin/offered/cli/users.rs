//! `lyncpin users` as in 0.5.0. It has no questions, and its import takes no answers.

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Subcommand};

use crate::cli::ctl::NodeOptions;
use crate::cli::users::import::ImportOptions;
use crate::cli::users::questions::AnswerOptions;
use crate::cli::users::{Action, Add, EXAMPLES, UsersCommand};

/// List, add, remove and import the users of a running node or pair.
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

/// A subcommand of `lyncpin users` in 0.5.0.
#[derive(Debug, Subcommand)]
pub enum What {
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
    /// Remove a user that was added by hand.
    Remove {
        /// The SIP address or mail address, or the id if the user has several entries.
        who: String,
    },
    /// Add the users of a spreadsheet (Excel, LibreOffice, CSV), an export of Get-CsUser, or a file with [[user]].
    Import {
        /// The file to import.
        file: PathBuf,
        /// Only show what would change, and each faulty row.
        #[arg(long)]
        dry_run: bool,
        /// Remove users that were added by hand or imported, and are not in the file.
        #[arg(long)]
        replace: bool,
        /// Do so even if that removes more than half of them.
        #[arg(long)]
        accept_loss: bool,
        /// The sheet of a workbook [default: the first visible one with users].
        #[arg(long, value_name = "NAME")]
        sheet: Option<String>,
        /// Correct the guessed columns, by name or number: device=Extension,name=2,mail=
        #[arg(long, value_name = "FIELD=COLUMN,...")]
        columns: Option<String>,
    },
    /// Use this node's users file and contacts file although they have lost more than half of their people.
    AcceptLoss,
    /// Only an import starts it.
    #[command(hide = true)]
    ReadWorkbook {
        #[arg(long)]
        memory_mb: u64,
        #[arg(long)]
        sheet: Option<String>,
    },
}

impl Users {
    /// Returns exit status 1 if something was not done, and prints the reason.
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        UsersCommand::from(self).run(out, err)
    }
}

impl From<&Users> for UsersCommand {
    fn from(users: &Users) -> Self {
        let action = match &users.what {
            What::List { like, max, csv } => Action::List { like: like.clone(), max: *max, csv: *csv },
            What::Add(add) => Action::Add(Add {
                user: add.user.clone(),
                line: add.line.clone(),
                device: add.device.clone(),
                name: add.name.clone(),
                department: add.department.clone(),
                partition: add.partition.clone(),
                system: add.system.clone(),
                unlicensed: add.unlicensed,
            }),
            What::Remove { who } => Action::Remove { who: who.clone() },
            What::Import { file, dry_run, replace, accept_loss, sheet, columns } => Action::Import {
                import: ImportOptions {
                    file: file.clone(),
                    dry_run: *dry_run,
                    replace: *replace,
                    accept_loss: *accept_loss,
                    sheet: sheet.clone(),
                    columns: columns.clone(),
                },
                answers: AnswerOptions::default(),
            },
            What::AcceptLoss => Action::AcceptLoss,
            What::ReadWorkbook { memory_mb, sheet } => {
                Action::ReadWorkbook { memory_mb: *memory_mb, sheet: sheet.clone() }
            }
        };
        Self { node: users.node.clone(), json: users.json, action }
    }
}
