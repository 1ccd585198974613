//! `lyncpin ctl account` and `token`: who may sign in to the admin page and API, and the site's tokens.

use std::io::Write;

use clap::Subcommand;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use lyncpin_http::Role;
use lyncpin_people::accounts::routes::accounts::{AccountChange, AccountView, NewAccount};
use lyncpin_phone_page::tokens::{CreatedTokenView, TokenView};
use serde_json::json;

use super::call::{Call, Method, escaped};
use super::table::table;
use super::{Ctl, Failed, print_json, read};
use crate::cli::password;

const PATH: &str = "/api/v1/accounts";

/// Passwords are read from the terminal or from standard input.
#[derive(Debug, Subcommand)]
pub enum Account {
    /// List the accounts and their roles.
    List,
    /// Add an account.
    Add {
        /// The name with which the person signs in.
        name: String,
        /// What the account may do.
        #[arg(long, value_parser = role())]
        role: Role,
        /// Mail or SIP address of the person whose phone the account controls on the phone page. The role `user` needs it.
        #[arg(long)]
        user: Option<String>,
    },
    /// Set a new password, also if the old one was forgotten. The account is signed out everywhere.
    Password {
        /// The account's name.
        name: String,
    },
    /// Sign an account out of the admin page, also one of Active Directory or of single sign-on.
    SignOut {
        /// The account's name.
        name: String,
    },
    /// Remove an account and sign it out.
    Remove {
        /// The account's name.
        name: String,
    },
}

fn role() -> impl TypedValueParser<Value = Role> {
    let named = |name: String| Role::ALL.into_iter().find(|role| role.name() == name);
    PossibleValuesParser::new(Role::ALL.map(Role::name)).try_map(move |name| named(name).ok_or("no such role"))
}

impl Account {
    pub(super) fn run(&self, ctl: &Ctl, call: &Call, out: &mut impl Write) -> Result<(), Failed> {
        match self {
            Self::List => {
                let accounts = call.get(PATH)?;
                if ctl.json {
                    return print_json(out, &accounts);
                }
                let accounts: Vec<AccountView> = read(accounts)?;
                if accounts.is_empty() {
                    writeln!(
                        out,
                        "There are no accounts; `lyncpin ctl account add NAME --role administrator` adds one."
                    )?;
                }
                for AccountView { name, role, sign_ins, user } in accounts {
                    let is_signed_in = if sign_ins > 0 { "signed in" } else { "" };
                    let user = user.unwrap_or_default();
                    let line = format!("{name:<24}  {:<13}  {is_signed_in:<9}  {user}", role.name());
                    writeln!(out, "{}", line.trim_end())?;
                }
                Ok(())
            }
            Self::Add { name, role, user } => {
                let new = NewAccount {
                    name: name.clone(),
                    role: *role,
                    password: password::read_new(name)?,
                    user: user.clone(),
                };
                ctl.done(&read(call.send(Method::Post, PATH, &body(&new))?)?, out)
            }
            Self::Password { name } => {
                let password = Some(password::read_new(name)?);
                let change = AccountChange { password, ..AccountChange::default() };
                ctl.done(&read(call.send(Method::Put, &path_of(name), &body(&change))?)?, out)
            }
            Self::SignOut { name } => ctl.act(call, Method::Delete, &format!("/api/v1/access/{}", escaped(name)), out),
            Self::Remove { name } => ctl.act(call, Method::Delete, &path_of(name), out),
        }
    }
}

fn path_of(name: &str) -> String {
    format!("{PATH}/{}", escaped(name))
}

fn body(value: &impl serde::Serialize) -> Vec<u8> {
    // Err: never, every field can be written.
    serde_json::to_vec(value).unwrap_or_default()
}

const TOKENS_PATH: &str = "/api/v1/tokens";

#[derive(Debug, Subcommand)]
pub enum CrmToken {
    /// List the tokens and their scopes.
    List,
    /// Add a token and print it. It cannot be shown again.
    Add {
        /// A name for the token, such as that of the CRM.
        name: String,
        /// Whether it dials for any person, reads all call events, or reads the status and the metrics.
        #[arg(long, value_parser = ["dial", "events", "read"])]
        scope: String,
    },
    /// Revoke a token and end its open streams.
    Revoke {
        /// The token's name.
        name: String,
    },
}

impl CrmToken {
    pub(super) fn run(&self, ctl: &Ctl, call: &Call, out: &mut impl Write) -> Result<(), Failed> {
        let listed = || read::<Vec<TokenView>>(call.get(TOKENS_PATH)?);
        match self {
            Self::List if ctl.json => print_json(out, &call.get(TOKENS_PATH)?),
            Self::List => {
                let row = |token: TokenView| vec![token.name, token.scope.name().to_owned(), token.id];
                Ok(table(out, &["NAME", "SCOPE", "ID"], &listed()?.into_iter().map(row).collect::<Vec<_>>())?)
            }
            Self::Add { name, scope } => {
                let request = json!({ "name": name, "scope": scope }).to_string();
                let created = call.send(Method::Post, TOKENS_PATH, request.as_bytes())?;
                if ctl.json {
                    return print_json(out, &created);
                }
                Ok(writeln!(out, "{}", read::<CreatedTokenView>(created)?.token)?)
            }
            Self::Revoke { name } => {
                let token = listed()?.into_iter().find(|token| token.name == *name);
                let token = token.ok_or_else(|| Failed::Reason(format!("there is no token {name}")))?;
                ctl.act(call, Method::Delete, &format!("{TOKENS_PATH}/{}", token.id), out)
            }
        }
    }
}
