//! `lyncpin ctl join-token` and `lyncpin ctl balancer`.

use std::io::Write;
use std::time::Duration;

use clap::Args;
use lyncpin_site::setup::token::MachineRole;
use lyncpin_site::setup::view::{BalancerView, JoinTokenView};
use serde_json::json;

use super::call::{Call, Method};
use super::{Failed, print_json, read};
use crate::cli::duration;

#[derive(Debug, Args)]
pub struct NewJoinToken {
    /// The role of the new machine.
    role: MachineRole,
    /// Time until the token expires, at most 168h [default: 24h].
    #[arg(long = "for", value_name = "TIME", value_parser = duration::parse)]
    length: Option<Duration>,
}

impl NewJoinToken {
    pub(super) fn run(&self, call: &Call, as_json: bool, out: &mut impl Write) -> Result<(), Failed> {
        let token = create_join_token(call, self.role, self.length)?;
        if as_json { print_json(out, &json!(token)) } else { Ok(writeln!(out, "{}", token.command)?) }
    }
}

pub(in crate::cli) fn create_join_token(
    call: &Call,
    role: MachineRole,
    length: Option<Duration>,
) -> Result<JoinTokenView, Failed> {
    let request = json!({ "role": role, "for_s": length.map(|length| length.as_secs()) });
    read(call.send(Method::Post, "/api/v1/join-tokens", request.to_string().as_bytes())?)
}

pub(super) fn print_balancer(call: &Call, as_json: bool, out: &mut impl Write) -> Result<(), Failed> {
    let balancer = call.get("/api/v1/balancer")?;
    if as_json {
        return print_json(out, &balancer);
    }
    let BalancerView { haproxy, address } = read(balancer)?;
    Ok(write!(out, "# The admin page: {address}\n{haproxy}")?)
}
