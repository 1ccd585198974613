//! `lyncpin ctl token`: the site's tokens for monitoring and for a CRM's server.

use std::io::Write;

use clap::Subcommand;
use lyncpin_site::phone_page::token_view::{CreatedTokenView, TokenView};
use serde_json::json;

use super::call::{Call, Method};
use super::table::table;
use super::{Ctl, Failed, print_json, read};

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
