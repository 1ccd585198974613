//! The command line of 0.5.0, whose types are frozen. They run by conversion to [`Program`], which has all commands.

pub(crate) mod users;

use std::process::ExitCode;

use clap::{Parser, Subcommand};

use crate::cli::program::{self, EXAMPLES, Program, VERSION, parse_or_exit};
use crate::cli::users::UsersCommand;
use crate::cli::{
    certs, check_config, check_directory, check_phones, check_teams, completions, ctl, dial_plan, exit_watch,
    keep_address, lab, reference, serve, setup, up, witness,
};

/// Control the desk phones of a PBX from Lync or a browser. Users stay signed in during a failover.
#[derive(Debug, Parser)]
#[command(version = VERSION, arg_required_else_help = true, after_help = EXAMPLES)]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,
    /// Exit when standard input closes. So this process ends with the program that holds the other end,
    /// however that ends.
    #[arg(long, global = true, hide = true)]
    pub until_input_ends: bool,
}

/// A command of 0.5.0, with its arguments.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Set up and start the first machine. Prints its page, a sign-in, and the commands for the other two.
    Init(setup::Init),
    /// Set up and start the second node or the witness, or a machine that replaces a lost one.
    Join(setup::Join),
    /// Change the address of this machine, or of several that move together, and restart its service.
    SetAddress(setup::SetAddress),
    /// Run a node that serves users; without --config, a demo with a simulated phone system.
    Serve(serve::Serve),
    /// Run the witness of a pair: it stores the log and votes, but has no users.
    Witness(witness::Witness),
    /// Move the virtual IP for the node on this machine. The package's unit starts it when it is needed.
    KeepAddress(keep_address::KeepAddress),
    /// Start a demonstration: a high-availability pair on this machine, with a simulated PBX and simulated users.
    Up(up::Up),
    /// Operate a running node or pair: status, sessions, links, drain, switchover, backup.
    Ctl(ctl::Ctl),
    /// List, add, remove and import the users of a running node or pair.
    Users(users::Users),
    /// Check a configuration and its users file, and list every fault.
    CheckConfig(check_config::CheckConfig),
    /// Show which users Active Directory would add, and who is left out and why.
    CheckDirectory(check_directory::CheckDirectory),
    /// Log in to each phone system, name missing permissions, and list what users will be able to do with a phone.
    CheckPhones(check_phones::CheckPhones),
    /// Check the tenant, the permissions and one person for "In a call" in Microsoft Teams.
    CheckTeams(check_teams::CheckTeams),
    /// Show how numbers are translated between Lync and the phone system.
    #[command(subcommand)]
    DialPlan(dial_plan::DialPlanCommand),
    /// Create TLS certificates for the nodes and the witness, and for a lab's Lync front ends.
    Certs(certs::Certs),
    /// Simulated parts for trials without Lync or a phone system.
    #[command(subcommand)]
    Lab(lab::Lab),
    /// Print a completion script for a shell.
    Completions(completions::Completions),
    /// Only `serve` starts it.
    #[command(hide = true)]
    ExitWatch(exit_watch::ExitWatch),
    /// Print the OpenAPI document that a node serves.
    #[command(hide = true)]
    Openapi,
    /// Write the generated pages of the manual.
    #[command(hide = true)]
    Reference(reference::Reference),
}

/// Parses the command line. If the first word is missing (`lyncpin status`), the error suggests the whole command.
pub fn parse() -> Cli {
    parse_or_exit()
}

/// Runs a command with the standard streams. An `Err` means that a stream cannot be written.
pub fn run(cli: Cli) -> std::io::Result<ExitCode> {
    Program { command: cli.command.into(), until_input_ends: cli.until_input_ends }.run()
}

impl From<Command> for program::Command {
    fn from(command: Command) -> Self {
        match command {
            Command::Init(command) => Self::Init(command),
            Command::Join(command) => Self::Join(command),
            Command::SetAddress(command) => Self::SetAddress(command),
            Command::Serve(command) => Self::Serve(command),
            Command::Witness(command) => Self::Witness(command),
            Command::KeepAddress(command) => Self::KeepAddress(command),
            Command::Up(command) => Self::Up(command),
            Command::Ctl(command) => Self::Ctl(command.into()),
            Command::Users(command) => Self::Users(UsersCommand::from(&command)),
            Command::CheckConfig(command) => Self::CheckConfig(command),
            Command::CheckDirectory(command) => Self::CheckDirectory(command),
            Command::CheckPhones(command) => Self::CheckPhones(command),
            Command::CheckTeams(command) => Self::CheckTeams(command),
            Command::DialPlan(command) => Self::DialPlan(command),
            Command::Certs(command) => Self::Certs(command),
            Command::Lab(command) => Self::Lab(command),
            Command::Completions(command) => Self::Completions(command),
            Command::ExitWatch(command) => Self::ExitWatch(command),
            Command::Openapi => Self::Openapi,
            Command::Reference(command) => Self::Reference(command),
        }
    }
}

impl From<ctl::Ctl> for ctl::CtlCommand {
    fn from(ctl: ctl::Ctl) -> Self {
        Self { node: ctl.node, json: ctl.json, action: ctl::Action::Offered(ctl.what) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_converted_command_equals_the_one_that_the_program_parses() {
        for line in [
            "lyncpin serve --config a.toml",
            "lyncpin ctl sessions alice --max 3 --json --admin node1",
            "lyncpin users list ager --max 3 --csv --json --admin node1",
            "lyncpin users add a b c --name d --department e --partition f --system g --unlicensed",
            "lyncpin users remove alice",
            "lyncpin users import a.csv --dry-run --sheet b --columns c",
            "lyncpin users import a.csv --replace",
            "lyncpin users accept-loss",
            "lyncpin users read-workbook --memory-mb 9 --sheet a",
        ] {
            let converted = program::Command::from(Cli::try_parse_from(line.split(' ')).unwrap().command);
            let parsed = Program::try_parse_from(line.split(' ')).unwrap().command;
            assert_eq!(format!("{converted:?}"), format!("{parsed:?}"));
        }
    }
}
