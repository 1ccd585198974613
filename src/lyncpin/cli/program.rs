//! The parser of the program. Every command is a variant of [`Command`].
//!
//! The help lists the commands in the order in which a new site needs them: the demonstration, the set-up, daily work,
//! checks, the services that systemd starts, and tools.

use std::ffi::OsString;
use std::io::{self, Write};
use std::process::ExitCode;

use clap::error::{ContextKind, ContextValue};
use clap::{Args, CommandFactory, Parser, Subcommand};
use clap_complete::Shell;

use super::{
    certs, check_config, check_directory, check_phones, check_teams, contacts, ctl, dial_plan, end_at_once, exit_watch,
    keep_address, lab, link, reference, serve, setup, up, users, witness,
};

/// Control the desk phones of a PBX from Lync or a browser. Users stay signed in during a failover.
#[derive(Debug, Parser)]
#[command(version = VERSION, arg_required_else_help = true, after_help = EXAMPLES)]
pub(crate) struct Program {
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
  lyncpin up                                # try it, with a simulated PBX
  lyncpin up --drill                        # measure a failover under load
  lyncpin init                              # set up the first machine
  lyncpin join TOKEN                        # add the second node or the witness
  lyncpin ctl status                        # show the health of the pair
  lyncpin users import users.csv --dry-run  # preview an import
  lyncpin dial-plan test +498912345         # show what the PBX would dial
  lyncpin check-config lyncpin.toml         # list every fault of a file
  lyncpin check-config --reference          # explain every key
  lyncpin check-phones --phone 5101         # test the CTI link and a phone
  lyncpin completions bash > lyncpin.bash   # write completions for a shell

The manual is Help on the admin page, and /usr/share/doc/lyncpin/docs/README.md.";

/// A command of the program, with its arguments.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Start a demonstration: a high-availability pair on this machine, with a simulated PBX and simulated users.
    Up(up::Up),
    /// Set up and start the first machine. Prints its page, a sign-in, and the commands for the other two.
    Init(setup::Init),
    /// Set up and start the second node or the witness, or a machine that replaces a lost one.
    Join(setup::Join),
    /// Operate a running node or pair: status, sessions, links, drain, switchover, backup.
    Ctl(ctl::Ctl),
    /// List, add, remove and import the users of a running node or pair.
    Users(users::UsersCommand),
    /// List, add, edit, remove, export and import the outside contacts of a running node or pair.
    Contacts(contacts::Contacts),
    /// Show how numbers are translated between Lync and the phone system.
    #[command(subcommand)]
    DialPlan(dial_plan::DialPlanCommand),
    /// Try every service of a running CTI link, see its refusals, and record it for a report.
    Link(link::Link),
    /// Check a configuration and its users file, and list every fault.
    CheckConfig(check_config::CheckConfig),
    /// Log in to each phone system, name missing permissions, and list what users will be able to do with a phone.
    CheckPhones(check_phones::CheckPhones),
    /// Show which users Active Directory would add, and who is left out and why.
    CheckDirectory(check_directory::CheckDirectory),
    /// Check the tenant, the permissions and one person for "In a call" in Microsoft Teams.
    CheckTeams(check_teams::CheckTeams),
    /// Check that a backup is whole, and that the recovery key fits. It changes and starts nothing.
    CheckBackup(setup::CheckBackup),
    /// Change the address of this machine, or of several that move together, and restart its service.
    SetAddress(setup::SetAddress),
    /// Run a node that serves users; without --config, a demo with a simulated phone system.
    Serve(serve::Serve),
    /// Run the witness of a pair: it stores the log and votes, but has no users.
    Witness(witness::Witness),
    /// Move the virtual IP for the node on this machine. The package's unit starts it when it is needed.
    KeepAddress(keep_address::KeepAddress),
    /// Create TLS certificates for the nodes and the witness, and for a lab's Lync front ends.
    Certs(certs::Certs),
    /// Simulated parts for trials without Lync or a phone system.
    #[command(subcommand)]
    Lab(lab::Lab),
    /// Print a completion script for a shell.
    Completions(Completions),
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

impl Program {
    /// Runs the command with the standard streams. An `Err` means that a stream cannot be written.
    fn run(self) -> io::Result<ExitCode> {
        if self.until_input_ends {
            std::thread::spawn(|| {
                // An error also means that the input is closed.
                let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
                end_at_once()
            });
        }
        // Not locked: a server logs to the standard error stream from all its threads.
        let mut out = io::stdout();
        let mut err = io::stderr();
        match self.command {
            Command::Up(command) => command.run(&mut out, &mut err),
            Command::Init(command) => command.run(&mut out, &mut err),
            Command::Join(command) => command.run(&mut out, &mut err),
            Command::Ctl(command) => command.run(&mut out, &mut err),
            Command::Users(command) => command.run(&mut out, &mut err),
            Command::Contacts(command) => command.run(&mut out, &mut err),
            Command::DialPlan(command) => command.run(&mut out, &mut err),
            Command::Link(command) => command.run(&mut out, &mut err),
            Command::CheckConfig(command) => command.run(&mut out, &mut err),
            Command::CheckPhones(command) => command.run(&mut out, &mut err),
            Command::CheckDirectory(command) => command.run(&mut out, &mut err),
            Command::CheckTeams(command) => command.run(&mut out, &mut err),
            Command::CheckBackup(command) => command.run(&mut out, &mut err),
            Command::SetAddress(command) => command.run(&mut out, &mut err),
            Command::Serve(command) => command.run(&mut out, &mut err),
            Command::Witness(command) => command.run(&mut err),
            Command::KeepAddress(command) => command.run(&mut err),
            Command::Certs(command) => command.run(&mut out, &mut err),
            Command::Lab(command) => command.run(&mut out, &mut err),
            Command::Completions(command) => command.run(&mut out),
            Command::ExitWatch(command) => command.run(),
            Command::Openapi => writeln!(out, "{}", crate::gateway::api::API.document()).map(|()| ExitCode::SUCCESS),
            Command::Reference(command) => command.run(&mut err),
        }
    }
}

/// Runs a command line, whose first word is the program. If it is invalid or requests help, this prints that and exits.
/// `Err`: a standard stream cannot be written.
pub fn run(words: impl IntoIterator<Item = OsString>) -> io::Result<ExitCode> {
    Program::try_parse_from(words).unwrap_or_else(|error| with_whole_command(error).exit()).run()
}

/// If the first word is missing (`lyncpin status`), the error suggests the whole command.
fn with_whole_command(mut error: clap::Error) -> clap::Error {
    let Some(ContextValue::String(word)) = error.get(ContextKind::InvalidSubcommand) else { return error };
    let program = Program::command();
    let parent = program.get_subcommands().find(|command| command.find_subcommand(word).is_some());
    if let Some(parent) = parent {
        let whole = ContextValue::Strings(vec![format!("{} {word}", parent.get_name())]);
        error.insert(ContextKind::SuggestedSubcommand, whole);
    }
    error
}

/// The arguments of `lyncpin completions`.
#[derive(Debug, Args)]
pub struct Completions {
    /// The shell.
    pub shell: Shell,
}

impl Completions {
    pub fn run(&self, out: &mut impl Write) -> io::Result<ExitCode> {
        let mut script = Vec::new();
        clap_complete::generate(self.shell, &mut Program::command(), "lyncpin", &mut script);
        out.write_all(&script)?;
        Ok(ExitCode::SUCCESS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_commands_are_well_formed() {
        Program::command().debug_assert();
    }

    #[test]
    fn only_the_demonstration_has_the_slow_pace() {
        for (line, pace) in [("up", "wan"), ("up --drill", "default"), ("up --kills 2", "default")] {
            let Command::Up(up) = Program::parse_from(format!("lyncpin {line}").split(' ')).command else {
                panic!("{line}")
            };
            assert_eq!(up.pace, pace, "{line}");
        }
    }

    #[test]
    fn the_help_begins_with_up_and_describes_each_command() {
        let help = Program::command().render_help().to_string();
        assert!(help.contains("Commands:\n  up "), "{help}");
        for command in Program::command().get_subcommands() {
            assert!(command.get_about().is_some(), "{command}");
        }
    }

    /// An example is an indented line after the options.
    #[test]
    fn no_example_wraps_at_80_columns() {
        let mut commands = vec![Program::command()];
        let mut examples = 0;
        while let Some(command) = commands.pop() {
            commands.extend(command.get_subcommands().cloned());
            let Some(text) = command.get_after_long_help().or(command.get_after_help()) else { continue };
            let help = command.clone().term_width(80).render_long_help().to_string();
            for line in text.to_string().lines() {
                assert!(!line.contains("`lyncpin "), "{command}: a command needs a line of its own: {line}");
                if line.starts_with("  ") {
                    assert!(help.lines().any(|shown| shown == line), "{command}: this wraps: {line}");
                    examples += 1;
                }
            }
        }
        assert!(examples > 0);
    }

    #[test]
    fn a_subcommand_without_its_parent_is_suggested_in_full() {
        for (line, whole) in [("lyncpin status", "'ctl status'"), ("lyncpin directory", "'lab directory'")] {
            let reported = with_whole_command(Program::try_parse_from(line.split(' ')).unwrap_err()).to_string();
            assert!(reported.contains(whole), "{reported}");
        }
    }

    #[test]
    fn commands_are_parsed_as_in_the_help() {
        let parsed = |line: &str| Program::try_parse_from(line.split(' ')).map(|cli| cli.command);
        assert!(matches!(parsed("lyncpin check-config a.toml --json"), Ok(Command::CheckConfig(c)) if c.json));
        assert!(matches!(parsed("lyncpin completions zsh"), Ok(Command::Completions(_))));
        assert!(matches!(parsed("lyncpin users import a.csv --dry-run --json"), Ok(Command::Users(u)) if u.json));
        assert!(parsed("lyncpin users import a.csv --same mail_domain").is_ok());
        assert!(parsed("lyncpin users answer --same all").is_ok());
        assert!(parsed("lyncpin users answer").is_err());
        assert!(matches!(parsed("lyncpin ctl prepare-stop --json"), Ok(Command::Ctl(c)) if c.json));
        assert!(parsed("lyncpin check-config").is_ok());
        assert!(parsed("lyncpin lab directory --count 3").is_ok());
        assert!(parsed("lyncpin lab directory --count 200001").is_err());
    }

    #[test]
    fn a_script_names_the_commands() {
        let mut script = Vec::new();
        assert_eq!(Completions { shell: Shell::Bash }.run(&mut script).expect("written"), ExitCode::SUCCESS);
        assert!(String::from_utf8_lossy(&script).contains("check-config"));
    }
}
