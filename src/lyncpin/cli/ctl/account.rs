//! `lyncpin ctl account`: who may sign in to the admin page and API.

use std::io::Write;

use clap::Subcommand;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use lyncpin_admin::Role;
use lyncpin_site::accounts::routes::accounts::{AccountChange, AccountView, NewAccount};

use super::call::{Call, Method, escaped};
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
