//! The command line, with one file for each subcommand. Reports go to standard output, and problems to fix go
//! to standard error. The exit status is 0 for success, 1 if something must be fixed, and 2 if the command
//! line is invalid.

pub mod certs;
pub mod check_config;
pub mod check_directory;
pub mod check_phones;
mod check_teams;
pub mod completions;
mod contacts;
pub mod ctl;
pub mod dial_plan;
mod duration;
pub mod exit_watch;
mod hanging_files;
mod installed;
mod keep_address;
pub mod lab;
mod link;
mod notify;
mod opening;
mod password;
mod reference;
pub mod serve;
mod setup;
mod signals;
pub mod up;
pub mod users;
pub mod witness;

use std::io::Write;
use std::process::ExitCode;

use clap::error::{ContextKind, ContextValue};
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};

use self::ctl::prepare_stop::PrepareStop;

/// Control desk phones from Lync or a browser. Users stay signed in when a node fails.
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

const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), "+", env!("LYNCPIN_COMMIT"));

const EXAMPLES: &str = "\
Examples:
  lyncpin up                                       try it: a pair with both pages and simulated phones
  lyncpin up --drill                               kill a node under load, and report what was lost
  lyncpin init                                     set up and start the first machine of a pair
  lyncpin join TOKEN                               add the second node, or the witness
  lyncpin serve --config lyncpin.toml              run a node
  lyncpin witness --config witness.toml            run the witness of a pair
  lyncpin ctl status                               roles of the nodes, and readiness for an upgrade
  lyncpin users import users.csv --dry-run         what a spreadsheet or an export of Get-CsUser would change
  lyncpin check-config lyncpin.toml                list every fault of a file
  lyncpin check-config --reference > lyncpin.toml  every key, its meaning and its default
  lyncpin check-directory lyncpin.toml             which users Active Directory adds, and who is left out
  lyncpin check-phones lyncpin.toml --phone 5101   log in to the phone system, and test a phone
  lyncpin check-teams --user alice@contoso.com     test a person's status in Microsoft Teams
  lyncpin dial-plan test +498912345                what the phone system gets, and by which setting
  lyncpin certs --fqdn rccgw.contoso.com           certificates for a laboratory
  lyncpin lab directory --count 20000 > users.csv  a users file for trials
  lyncpin completions bash > lyncpin.bash          completions for a shell

The manual is Help on the admin page, and /usr/share/doc/lyncpin/docs/README.md.";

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
    /// Start a demonstration: a pair on this machine with both pages, a simulated phone system and simulated users.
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
    /// Create certificates for the voters, and for a laboratory also those for front ends.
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

/// All commands of the program: those of [`Cli`], which is frozen, and the later ones.
fn program() -> clap::Command {
    let extend = |command: clap::Command| match command.get_name() {
        "users" => users::questions::extend(command),
        "ctl" => command.subcommand(PrepareStop::command()),
        _ => command,
    };
    Cli::command().mut_subcommands(extend).subcommands([
        setup::CheckBackup::command(),
        contacts::Contacts::command(),
        link::Link::command(),
    ])
}

/// Parses the command line, and runs any command of the program.
#[doc(hidden)]
pub fn run_program() -> std::io::Result<ExitCode> {
    let matches = program().try_get_matches().unwrap_or_else(|error| with_whole_command(error).exit());
    if let Some(matches) = matches.subcommand_matches("contacts") {
        let command = contacts::Contacts::from_arg_matches(matches).unwrap_or_else(|error| error.exit());
        return command.run(&mut std::io::stdout(), &mut std::io::stderr());
    }
    if let Some(matches) = matches.subcommand_matches("link") {
        let command = link::Link::from_arg_matches(matches).unwrap_or_else(|error| error.exit());
        return command.run(&mut std::io::stdout(), &mut std::io::stderr());
    }
    if let Some(status) = matches.subcommand_matches("ctl").and_then(PrepareStop::run) {
        return status;
    }
    if let Some(matches) = matches.subcommand_matches("check-backup") {
        let command = setup::CheckBackup::from_arg_matches(matches).unwrap_or_else(|error| error.exit());
        return command.run(&mut std::io::stdout(), &mut std::io::stderr());
    }
    let later = matches.subcommand_matches("users").and_then(users::questions::run);
    later.unwrap_or_else(|| run(Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit())))
}

/// Parses the command line. If the first word is missing (`lyncpin status`), the error suggests the whole command.
pub fn parse() -> Cli {
    Cli::try_parse().unwrap_or_else(|error| with_whole_command(error).exit())
}

fn with_whole_command(mut error: clap::Error) -> clap::Error {
    let Some(ContextValue::String(word)) = error.get(ContextKind::InvalidSubcommand) else { return error };
    let cli = program();
    let parent = cli.get_subcommands().find(|command| command.find_subcommand(word).is_some());
    if let Some(parent) = parent {
        let whole = ContextValue::Strings(vec![format!("{} {word}", parent.get_name())]);
        error.insert(ContextKind::SuggestedSubcommand, whole);
    }
    error
}

/// Runs a command with the standard streams. An `Err` means that a stream cannot be written.
pub fn run(cli: Cli) -> std::io::Result<ExitCode> {
    if cli.until_input_ends {
        std::thread::spawn(|| {
            // An error also means that the input is closed.
            let _ = std::io::copy(&mut std::io::stdin().lock(), &mut std::io::sink());
            end_at_once()
        });
    }
    // Not locked: a server logs to the standard error stream from all its threads.
    let mut out = std::io::stdout();
    let mut err = std::io::stderr();
    match cli.command {
        Command::Init(command) => command.run(&mut out, &mut err),
        Command::Join(command) => command.run(&mut out, &mut err),
        Command::SetAddress(command) => command.run(&mut out, &mut err),
        Command::Serve(command) => command.run(&mut out, &mut err),
        Command::Witness(command) => command.run(&mut err),
        Command::KeepAddress(command) => command.run(&mut err),
        Command::Up(command) => command.run(&mut out, &mut err),
        Command::Ctl(command) => command.run(&mut out, &mut err),
        Command::Users(command) => command.run(&mut out, &mut err),
        Command::CheckConfig(command) => command.run(&mut out, &mut err),
        Command::CheckDirectory(command) => command.run(&mut out, &mut err),
        Command::CheckPhones(command) => command.run(&mut out, &mut err),
        Command::CheckTeams(command) => command.run(&mut out, &mut err),
        Command::DialPlan(command) => command.run(&mut out, &mut err),
        Command::Certs(command) => command.run(&mut out, &mut err),
        Command::Lab(command) => command.run(&mut out, &mut err),
        Command::Completions(command) => command.run(&mut out),
        Command::ExitWatch(command) => command.run(),
        Command::Openapi => writeln!(out, "{}", crate::gateway::api::API.document()).map(|()| ExitCode::SUCCESS),
        Command::Reference(command) => command.run(&mut err),
    }
}

/// Ends the process at once, with exit status 1: for a node that was fenced, or whose stop was interrupted.
/// The other nodes continue as soon as this process has ended. An orderly stop would wait for commits that
/// are never acknowledged, or for a disk that hangs.
fn end_at_once() -> ! {
    lyncpin_node::logging::flush();
    std::process::exit(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_commands_are_well_formed() {
        program().debug_assert();
    }

    #[test]
    fn only_the_demonstration_has_the_slow_pace() {
        for (line, pace) in [("up", "wan"), ("up --drill", "default"), ("up --kills 2", "default")] {
            let Command::Up(up) = Cli::parse_from(format!("lyncpin {line}").split(' ')).command else {
                panic!("{line}")
            };
            assert_eq!(up.pace, pace, "{line}");
        }
    }

    #[test]
    fn each_command_has_one_line_of_help() {
        let help = Cli::command().render_help().to_string();
        for name in [
            "init",
            "join",
            "set-address",
            "serve",
            "witness",
            "up",
            "ctl",
            "users",
            "check-config",
            "check-directory",
            "check-phones",
            "check-teams",
            "dial-plan",
            "certs",
            "lab",
            "completions",
        ] {
            let lines = help.lines().filter(|line| line.trim_start().starts_with(&format!("{name} "))).count();
            assert_eq!(lines, 1, "{name}\n{help}");
        }
        assert!(help.contains("Examples:"));
    }

    #[test]
    fn a_subcommand_without_its_parent_is_suggested_in_full() {
        for (line, whole) in [("lyncpin status", "'ctl status'"), ("lyncpin directory", "'lab directory'")] {
            let reported = with_whole_command(Cli::try_parse_from(line.split(' ')).unwrap_err()).to_string();
            assert!(reported.contains(whole), "{reported}");
        }
    }

    #[test]
    fn commands_are_parsed_as_in_the_help() {
        let parsed = |line: &str| Cli::try_parse_from(line.split(' ')).map(|cli| cli.command);
        assert!(matches!(parsed("lyncpin check-config a.toml --json"), Ok(Command::CheckConfig(c)) if c.json));
        assert!(matches!(parsed("lyncpin completions zsh"), Ok(Command::Completions(_))));
        assert!(matches!(parsed("lyncpin users import a.csv --dry-run --json"), Ok(Command::Users(u)) if u.json));
        assert!(parsed("lyncpin check-config").is_ok());
        assert!(parsed("lyncpin lab directory --count 3").is_ok());
        assert!(parsed("lyncpin lab directory --count 200001").is_err());
    }
}
