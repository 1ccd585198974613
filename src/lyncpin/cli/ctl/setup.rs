//! `lyncpin ctl join-token`, `balancer` and `certificate`.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, Subcommand};
use lyncpin_config::pem;
use lyncpin_node::transport::FileForm;
use lyncpin_ops::setup::routes::{BalancerView, JoinTokenView};
use lyncpin_ops::setup::token::MachineRole;
use serde_json::json;

use super::call::{Call, Method};
use super::{Ctl, Failed, print_json, read};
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

const PATH: &str = "/api/v1/certificate";
/// certbot names the folder of a new certificate in this variable.
const CERTBOT_FOLDER: &str = "RENEWED_LINEAGE";

#[derive(Debug, Subcommand)]
pub enum Certificate {
    /// Install a certificate for both pages of the whole pair. As certbot's --deploy-hook, it needs no arguments.
    Install {
        /// The certificate and its intermediates, as PEM.
        cert: Option<PathBuf>,
        /// Its private key, as PEM [default: the same file].
        key: Option<PathBuf>,
    },
    /// Remove it, so that the pages use their own certificates.
    Remove,
}

impl Certificate {
    pub(super) fn run(&self, ctl: &Ctl, call: &Call, out: &mut impl Write) -> Result<(), Failed> {
        let Self::Install { cert, key } = self else { return ctl.act(call, Method::Delete, PATH, out) };
        let (cert, key) = match (cert, std::env::var_os(CERTBOT_FOLDER).map(PathBuf::from)) {
            (Some(cert), _) => (cert.clone(), key.as_ref().unwrap_or(cert).clone()),
            (None, Some(folder)) => (folder.join("fullchain.pem"), folder.join("privkey.pem")),
            (None, None) => return Err(Failed::Reason("name the files of the certificate and its key".to_owned())),
        };
        let cert = read_pem(&cert, FileForm::of_certificates)?;
        let key = read_pem(&key, FileForm::of_key)?;
        let request = json!({ "cert": cert, "key": key }).to_string();
        ctl.done(&read(call.send(Method::Put, PATH, request.as_bytes())?)?, out)
    }
}

/// Checks the form here, because only this machine has the path for the remedy.
fn read_pem(path: &Path, check: fn(&[u8]) -> Result<(), FileForm>) -> Result<String, Failed> {
    let name = path.display();
    let bytes = pem(std::fs::read(path).map_err(|error| Failed::Reason(format!("{name}: {error}")))?);
    check(&bytes).map_err(|form| Failed::Reason(format!("{name} {form}; {}", form.remedy(path))))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
