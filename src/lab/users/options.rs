//! The options of `lyncpin lab users`, and the accounts that they name.

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use lyncpin_config::{Diagnostic, Encoding, NotText, USUAL_ENCODINGS, decode};
use lyncpin_people::files::{Column, LINE_COLUMN, SIP_COLUMN, Table};

use crate::client::{Product, UserOptions};

/// Simulated Lync users that sign in and call each other.
///
/// Exit status: 0 success; 1 something failed, a call was left over, or the gateway broke a rule; 2 the
/// options or the users file cannot be used.
#[derive(Args, Clone, Debug)]
pub struct UsersOptions {
    /// Address of the gateway or its load balancer; may be repeated. If a connection fails, the next address
    /// is tried.
    #[arg(long = "gateway", value_name = "HOST:PORT", default_values_t = ["127.0.0.1:5060".to_owned()])]
    pub gateways: Vec<String>,
    /// Use TLS with this certificate (PEM), as Lync front ends do. The gateway's certificate must be for the
    /// host of --server.
    #[arg(long, value_name = "FILE", requires_all = ["key", "ca"])]
    pub cert: Option<PathBuf>,
    /// The key of that certificate.
    #[arg(long, value_name = "FILE", requires = "cert")]
    pub key: Option<PathBuf>,
    /// The certificate authority (CA) of the gateway's certificate.
    #[arg(long, value_name = "FILE", requires = "cert")]
    pub ca: Option<PathBuf>,
    /// Instead of a load, show one call from sign-in to sign-out, and print every message.
    #[arg(long)]
    pub demo: bool,
    /// Number of users.
    #[arg(long, value_name = "N", default_value_t = 100)]
    pub users: usize,
    /// Read the users from a CSV file with the columns sip and line, and optionally server, epid and product.
    #[arg(long, value_name = "FILE")]
    pub users_csv: Option<PathBuf>,
    /// The encoding of that file, such as windows-1252, unless it is UTF-8 or has a byte-order mark.
    #[arg(long, value_name = "NAME", requires = "users_csv")]
    pub encoding: Option<Encoding>,
    /// Pattern of the users' SIP URIs; {n:04} becomes the user's number, with at least 4 digits.
    #[arg(long, value_name = "URI", default_value = "sip:user{n:04}@contoso.com")]
    pub user_pattern: String,
    /// Pattern of the users' lines, which must match the gateway's configuration.
    #[arg(long, value_name = "URI", default_value = "tel:+1425555{n:04}")]
    pub line_pattern: String,
    /// The first user's number.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub first: usize,
    /// The Line Server URI.
    #[arg(long, value_name = "URI", default_value = "sip:rccgw@rccgw.contoso.com")]
    pub server: String,
    /// The client that the users simulate [default: all six, alternately].
    #[arg(long, value_enum)]
    pub product: Option<Product>,
    /// Number of connections that all users share, as from a Lync front end.
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = clap::value_parser!(u8).range(1..=4))]
    pub connections: u8,
    /// Use one connection for each user instead.
    #[arg(long)]
    pub own_connections: bool,
    /// Accept connections from the gateway at this address, as a Lync front end does. The gateway needs it if
    /// no other connection is left, as after a failover. Without it, events for an idle user wait until its
    /// next request.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "own_connections")]
    pub listen: Option<SocketAddr>,
    /// Spread each dialog's messages over all connections.
    #[arg(long)]
    pub spread: bool,
    /// Send a request again on another connection when its connection is lost.
    #[arg(long)]
    pub repeat: bool,
    /// Begin every connection with NEGOTIATE, as Lync front ends do.
    #[arg(long)]
    pub negotiate: bool,
    /// Sign-ins per second.
    #[arg(long, default_value_t = 100.0, value_name = "RATE")]
    pub sign_ins_per_s: f64,
    /// Calls per second; 0: the users only sign in, and stay.
    #[arg(long, default_value_t = 10.0, value_name = "RATE")]
    pub calls_per_s: f64,
    /// How long to place calls.
    #[arg(long, default_value_t = 30, value_name = "SECONDS")]
    pub duration_s: u64,
    /// Duration of an answered call.
    #[arg(long, default_value_t = 2_000, value_name = "MS")]
    pub talk_ms: u64,
    /// Share of all calls that are answered; the others ring once and are given up.
    #[arg(long, default_value_t = 90, value_name = "PERCENT", value_parser = clap::value_parser!(u8).range(0..=100))]
    pub answer_percent: u8,
    /// Share of the answered calls that are held and resumed.
    #[arg(long, default_value_t = 20, value_name = "PERCENT", value_parser = clap::value_parser!(u8).range(0..=100))]
    pub hold_percent: u8,
    /// Share of the answered calls that are transferred to a third user.
    #[arg(long, default_value_t = 10, value_name = "PERCENT", value_parser = clap::value_parser!(u8).range(0..=100))]
    pub transfer_percent: u8,
    /// Share of all calls that go to outside numbers.
    #[arg(long, default_value_t = 0, value_name = "PERCENT", value_parser = clap::value_parser!(u8).range(0..=100))]
    pub outside_percent: u8,
    /// Number to dial for a user; {line} becomes its line, and {op} a number that no other call has.
    #[arg(long, value_name = "NUMBER", default_value = "{line}")]
    pub dial_user: String,
    /// Number to dial for an outside party.
    #[arg(long, value_name = "NUMBER", default_value = "tel:+1900{op:07}")]
    pub dial_outside: String,
    /// The longest wait for an answer or an event.
    #[arg(long, default_value_t = 10_000, value_name = "MS")]
    pub patience_ms: u64,
    /// Write every operation and event to this file, one JSON line each, for a checker.
    #[arg(long, value_name = "FILE")]
    pub history: Option<PathBuf>,
    /// Print the report as JSON.
    #[arg(long)]
    pub json: bool,
    /// Print no status line during the run.
    #[arg(long)]
    pub quiet: bool,
}

/// Replaces `{name}` and `{name:04}`.
pub(super) fn fill(pattern: &str, name: &str, value: &str) -> String {
    let mut filled = String::new();
    let mut rest = pattern;
    while let Some((before, after)) = rest.split_once('{') {
        filled.push_str(before);
        let Some((inside, after)) = after.split_once('}') else {
            filled.push('{');
            rest = after;
            continue;
        };
        let (key, width) = inside.split_once(':').unwrap_or((inside, ""));
        if key == name {
            let width: usize = width.parse().unwrap_or(0);
            filled.push_str(&format!("{value:0>width$}"));
        } else {
            filled.push_str(&format!("{{{inside}}}"));
        }
        rest = after;
    }
    filled + rest
}

// The accounts of the users: from a pattern, or from the gateway's users file (columns sip and line, and
// optionally server, epid and product).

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_take_their_number_with_and_without_width() {
        assert_eq!(fill("tel:+1425555{n:04};ext={n}", "n", "7"), "tel:+14255550007;ext=7");
        assert_eq!(fill("{line};isub={op}", "line", "tel:1"), "tel:1;isub={op}");
        assert_eq!(fill("no end {n", "n", "7"), "no end {n");
    }
}
