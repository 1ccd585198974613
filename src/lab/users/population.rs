//! The accounts of the users: from a pattern, or from the gateway's users file (columns sip and line, and
//! optionally server, epid and product).

use std::io;
use std::path::{Path, PathBuf};

use clap::ValueEnum;
use lyncpin_node::client::{Product, UserOptions};
use lyncpin_proto::config::{Diagnostic, NotText, USUAL_ENCODINGS, decode};
use lyncpin_users::files::{Column, LINE_COLUMN, SIP_COLUMN, Table};

use super::options::{UsersOptions, fill};

/// Limit of users in one process. A higher number is probably a mistake in the options.
pub const USERS_MAX: usize = 200_000;

#[derive(Debug, thiserror::Error)]
pub enum PopulationError {
    #[error("{}: {why}", file.display())]
    Read { file: PathBuf, why: io::Error },
    #[error("{}: {why}", file.display())]
    File { file: PathBuf, why: Box<Diagnostic> },
    #[error("{}: {why}; save it as \"CSV UTF-8\", or state its --encoding, {USUAL_ENCODINGS}", file.display())]
    Encoding { file: PathBuf, why: NotText },
    #[error("no users")]
    NoUsers,
    #[error("{users} users; at most {USERS_MAX}")]
    TooMany { users: usize },
}

const fn optional(name: &'static str) -> Column {
    Column { name, aliases: &[], is_required: false }
}

const COLUMNS: [Column; 5] = [SIP_COLUMN, LINE_COLUMN, optional("server"), optional("epid"), optional("product")];

pub(super) fn population(options: &UsersOptions) -> Result<Vec<UserOptions>, PopulationError> {
    let users = match &options.users_csv {
        Some(file) => from_file(file, options)?,
        None if options.users > USERS_MAX => Vec::new(),
        None => (options.first..options.first + options.users).map(|n| from_pattern(n, options)).collect(),
    };
    match users.len() {
        0 if options.users > USERS_MAX => Err(PopulationError::TooMany { users: options.users }),
        0 => Err(PopulationError::NoUsers),
        users if users > USERS_MAX => Err(PopulationError::TooMany { users }),
        _ => Ok(users),
    }
}

fn from_pattern(n: usize, options: &UsersOptions) -> UserOptions {
    let number = n.to_string();
    let user = fill(&options.user_pattern, "n", &number);
    let line = fill(&options.line_pattern, "n", &number);
    with_product(UserOptions::new(user, line, options.server.as_str()), n, options.product)
}

fn from_file(file: &Path, options: &UsersOptions) -> Result<Vec<UserOptions>, PopulationError> {
    let failed = |reason| PopulationError::File { file: file.to_owned(), why: Box::new(reason) };
    let unread = |reason| PopulationError::Read { file: file.to_owned(), why: reason };
    let text = decode(std::fs::read(file).map_err(unread)?, options.encoding).map_err(|why| match why {
        NotText::Workbook => unread(io::Error::other(why)),
        _ => PopulationError::Encoding { file: file.to_owned(), why },
    })?;
    let mut table = Table::open(&text, &COLUMNS).map_err(|mut faults| failed(faults.swap_remove(0)))?;
    let mut users = Vec::new();
    while let Some(row) = table.next_row() {
        let row = row.map_err(failed)?;
        let [sip, line, server, epid, product] = [0, 1, 2, 3, 4].map(|column| table.value(&row, column));
        // An export has users without a phone, too.
        if line.is_empty() {
            continue;
        }
        let product = match product {
            "" => None,
            name => Some(Product::from_str(name, true).map_err(|_| {
                let diagnostic = Diagnostic::fault("product", "product").at(Some(row.line)).value(format!("{name:?}"));
                failed(diagnostic.allowed("there is no such product").remedy("see `lyncpin lab users --help`"))
            })?),
        };
        let server = if server.is_empty() { options.server.as_str() } else { server };
        // The user list accepts an address without its scheme, but a SIP message needs one.
        let has_scheme = sip.split('@').next().is_some_and(|user| user.contains(':'));
        let sip = if has_scheme { sip.to_owned() } else { format!("sip:{sip}") };
        let mut user = with_product(UserOptions::new(sip, line, server), users.len() + 1, options.product.or(product));
        if !epid.is_empty() {
            epid.clone_into(&mut user.epid);
        }
        users.push(user);
    }
    Ok(users)
}

fn with_product(mut user: UserOptions, n: usize, product: Option<Product>) -> UserOptions {
    user.epid = format!("{n:010x}");
    user.product = product.unwrap_or(Product::ALL[n % Product::ALL.len()]);
    user.client_host = format!("10.{}.{}.{}:51063", 1 + (n >> 16) % 250, (n >> 8) % 256, n % 256);
    user
}
