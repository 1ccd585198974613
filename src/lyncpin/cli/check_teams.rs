//! `lyncpin check-teams`: sends the requests that a node sends for one call, and explains the first failure.

use std::fmt::Display;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use lyncpin_config::{Config, Diagnostic, Teams, load};
use lyncpin_integrations::teams::graph::{GraphClient, Step};
use lyncpin_node::actor::worker_threads::block_on;
use lyncpin_node::entra::{EntraError, signing_key};
use lyncpin_node::transport::TlsError;

use super::check_config::named_files::unreadable;
use super::check_directory::UNREADABLE;
use super::installed::usual_config;

/// Check the tenant, the permissions and one person for "In a call" in Microsoft Teams.
#[derive(Debug, Args)]
#[command(after_help = MORE)]
pub struct CheckTeams {
    /// The configuration file [default: lyncpin.toml here, else the installed one].
    #[arg(default_value_os_t = usual_config(), hide_default_value = true)]
    file: PathBuf,
    /// The person's address, as in the user list.
    #[arg(long, value_name = "ADDRESS")]
    user: String,
    /// Keep the status this long, so that you can see it in Teams.
    #[arg(long, value_name = "SECONDS", default_value_t = 0, value_parser = clap::value_parser!(u64).range(..=300))]
    hold: u64,
}

const MORE: &str = "\
It sets the person's status to \"In a call\", and clears it. So choose a person who is not on the phone.

Exit status: 0 when all works; 1 when something must be fixed.";

impl CheckTeams {
    pub(super) fn run(&self, out: &mut dyn Write, err: &mut dyn Write) -> io::Result<ExitCode> {
        let checked = load(&self.file);
        let mut diagnostics = checked.diagnostics;
        diagnostics.retain(|diagnostic| diagnostic.key.starts_with("teams") || UNREADABLE.contains(&diagnostic.rule));
        if diagnostics.is_empty() && !checked.config.teams.is_on() {
            let diagnostic = Diagnostic::fault("no_tenant", "teams.tenant").allowed("no tenant is set");
            diagnostics.push(diagnostic.remedy("add [teams]: docs/features/teams.md shows it"));
        }
        for diagnostic in &diagnostics {
            writeln!(err, "{diagnostic}")?;
        }
        if diagnostics.iter().any(Diagnostic::is_fault) {
            return Ok(ExitCode::FAILURE);
        }
        block_on(self.check(&checked.config.teams, out))
    }

    async fn check(&self, settings: &Teams, out: &mut dyn Write) -> io::Result<ExitCode> {
        let client = GraphClient::new(settings);
        let token = match client.sign_in().await {
            Ok(token) => token,
            Err(error) => return failed(out, "tenant", &error, Step::SignIn.remedy(&error)),
        };
        writeln!(out, "ok      tenant: signed in to {}", settings.tenant.as_deref().unwrap_or_default())?;
        let person = match client.find(&token, &self.user).await {
            Ok(Some(person)) => person,
            Ok(None) => {
                let remedy = "use the SIP address, user principal name or mail address of exactly one account";
                return failed(out, "person", &"no account has this address, or several have it", remedy);
            }
            Err(error) => return failed(out, "person", &error, Step::Lookup.remedy(&error)),
        };
        writeln!(out, "ok      person: {:?}, object id {}", person.principal_name, person.id)?;
        if let Err(error) = client.set(&token, person.id).await {
            return failed(out, "presence", &error, Step::Presence.remedy(&error));
        }
        writeln!(out, "ok      presence: set to \"In a call\"")?;
        tokio::time::sleep(Duration::from_secs(self.hold)).await;
        match client.clear(&token, person.id).await {
            Ok(()) => writeln!(out, "ok      presence: cleared").map(|()| ExitCode::SUCCESS),
            Err(error) => failed(out, "presence", &error, Step::Presence.remedy(&error)),
        }
    }
}

fn failed(out: &mut dyn Write, description: &str, reason: &dyn Display, remedy: &str) -> io::Result<ExitCode> {
    writeln!(out, "FAILED  {description}: {reason}\n        -> {remedy}").map(|()| ExitCode::FAILURE)
}

/// The diagnostic of the certificate for Teams, if any, for `lyncpin check-config`.
pub(super) fn certificate_diagnostic(config: &Config) -> Option<Diagnostic> {
    Some(match signing_key(&config.teams.application()).err()? {
        EntraError::File(TlsError::Read { path, source }) => {
            let key = if config.teams.cert.as_ref() == Some(&path) { "teams.cert" } else { "teams.key" };
            unreadable(key.to_owned(), &path, source.kind())
        }
        error => {
            let diagnostic = Diagnostic::fault("certificate_unusable", "teams.cert");
            diagnostic.allowed(error.to_string()).remedy(Step::SignIn.remedy(&error))
        }
    })
}
