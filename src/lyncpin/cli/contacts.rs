//! `lyncpin contacts`: lists, changes and imports outside contacts over a node's admin API.

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Subcommand};
use lyncpin_people::contacts::{ContactFields, ContactView, ContactsView};
use lyncpin_people::identity::Answers;

use super::ctl::{Call, Failed, Method, NodeOptions, escaped, exit_status, print_json, read, table};
use super::users::import::ImportOptions;

const PATH: &str = "/api/v1/contacts";

const EXAMPLES: &str = "\
Examples:
  lyncpin contacts add --name 'Anna Sommer' --number '+49 40 555012'
  lyncpin contacts import customers.xlsx --dry-run
  lyncpin contacts export --workbook contacts.xlsx";

/// The arguments of `lyncpin contacts`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Contacts {
    #[command(flatten)]
    node: NodeOptions,
    /// Report as JSON, for programs.
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    action: Action,
}

/// A subcommand of `lyncpin contacts`.
#[derive(Debug, Subcommand)]
enum Action {
    /// List the first 1,000 contacts, with their ids.
    List {
        /// Part of a name, a company or a number.
        like: Option<String>,
    },
    /// Add a contact.
    Add(Fields),
    /// Change these fields of a contact.
    Edit {
        /// As in the list.
        id: String,
        #[command(flatten)]
        fields: Fields,
    },
    /// Remove a contact.
    Remove {
        /// As in the list.
        id: String,
    },
    /// Print all contacts as CSV, which `import` reads again.
    Export {
        /// Write this workbook (.xlsx) instead, for Excel or LibreOffice.
        #[arg(long, value_name = "FILE")]
        workbook: Option<PathBuf>,
    },
    /// Add the contacts of a spreadsheet (Excel, LibreOffice, CSV) or of a vCard file.
    Import(ImportOptions),
}

/// The fields of a contact that `add` and `edit` set.
#[derive(Clone, Debug, Args)]
struct Fields {
    /// The name of a person, a queue or a group.
    #[arg(long)]
    name: Option<String>,
    /// The company.
    #[arg(long)]
    company: Option<String>,
    /// The mail address.
    #[arg(long)]
    mail: Option<String>,
    /// A number as people write it. Repeat it for each number.
    #[arg(long)]
    number: Vec<String>,
}

impl Fields {
    /// The body of a request, with these fields in place of the stored ones.
    fn over(&self, stored: ContactFields) -> Vec<u8> {
        let Self { name, company, mail, number } = self.clone();
        let fields = ContactFields {
            name: name.unwrap_or(stored.name),
            company: company.unwrap_or(stored.company),
            title: stored.title,
            mail: mail.unwrap_or(stored.mail),
            numbers: if number.is_empty() { stored.numbers } else { number },
        };
        serde_json::to_vec(&fields).unwrap_or_default()
    }
}

impl Contacts {
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        exit_status(self.execute(out), "contacts", self.json, out, err)
    }

    fn execute(&self, out: &mut impl Write) -> Result<(), Failed> {
        let call = Call::new(&self.node)?;
        let find = |search: &str| call.get(&format!("{PATH}?limit=1000&search={}", escaped(search)));
        let response = match &self.action {
            Action::List { like } => find(like.as_deref().unwrap_or_default())?,
            Action::Add(fields) => call.send(Method::Post, PATH, &fields.over(ContactFields::default()))?,
            Action::Edit { id, fields } => {
                let stored = read::<ContactsView>(find(id)?)?.contacts.into_iter().find(|one| one.id == *id);
                let stored = stored.ok_or_else(|| Failed::Reason(format!("no contact has the id {id:?}")))?;
                let path = format!("{PATH}/{id}?version={}", stored.version);
                call.send(Method::Put, &path, &fields.over(stored.contact))?
            }
            Action::Remove { id } => call.send(Method::Delete, &format!("{PATH}/{}", escaped(id)), &[])?,
            Action::Export { workbook: Some(file) } => {
                let written = std::fs::write(file, call.bytes(&format!("{PATH}.xlsx"))?);
                return written.map_err(|error| Failed::Reason(format!("{}: {error}", file.display())));
            }
            Action::Export { workbook: None } => return Ok(out.write_all(&call.bytes(&format!("{PATH}.csv"))?)?),
            Action::Import(import) => return import.run(&call, "contact", &Answers::default(), self.json, out),
        };
        match self.action {
            _ if self.json => print_json(out, &response),
            Action::List { .. } => list(out, read(response)?),
            _ => Ok(writeln!(out, "{}", response["done"].as_str().unwrap_or_default())?),
        }
    }
}

fn list(out: &mut impl Write, ContactsView { total, contacts }: ContactsView) -> Result<(), Failed> {
    let row = |ContactView { id, contact, .. }| vec![id, contact.name, contact.company, contact.numbers.join(", ")];
    let rows = Vec::from_iter(contacts.into_iter().map(row));
    table(out, &["ID", "NAME", "COMPANY", "NUMBERS"], &rows)?;
    if total > rows.len() {
        writeln!(out, "  and {} more", total - rows.len())?;
    }
    Ok(())
}
