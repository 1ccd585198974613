//! The page of all commands and options, from `clap`.

use clap::builder::StyledStr;
use clap::{Arg, Command, CommandFactory};

use super::{Page, code, prose};
use crate::cli::program::Program;

const INTRODUCTION: &str = "\
This page lists every command of `lyncpin` with its options. `lyncpin COMMAND --help` prints the same for one command,
and `lyncpin --version` prints the version.

The exit status is 0 for success, 1 for a failure, and 2 for an invalid command line, unless a command's description
names others. The reason for a failure is on the standard error stream.";

pub(super) fn page() -> Page {
    let mut page = Page::new("Commands");
    page.paragraph(INTRODUCTION);
    let mut program = Program::command();
    program.build();
    add_subcommands(&mut page, &program, 2);
    page
}

fn add_subcommands(page: &mut Page, parent: &Command, level: usize) {
    let commands: Vec<&Command> = parent.get_subcommands().filter(|command| is_listed(command)).collect();
    let rows = commands.iter().copied().map(command_row);
    page.table(["command", "purpose"], rows);
    for command in commands {
        page.heading(level, name(command));
        page.paragraph(&sentences(command.get_long_about().or(command.get_about())));
        page.code_block(&command.clone().render_usage().to_string());
        let own = command.get_arguments().filter(|arg| is_listed_below(parent, arg));
        page.table(["option", "meaning", "default"], own.map(row));
        if let Some(more) = command.get_after_long_help().or(command.get_after_help()) {
            page.code_block(&more.to_string());
        }
        add_subcommands(page, command, level + 1);
    }
}

fn is_listed(command: &Command) -> bool {
    !command.is_hide_set() && command.get_name() != "help"
}

/// A global option is listed only at the command that declares it.
fn is_listed_below(parent: &Command, arg: &Arg) -> bool {
    let is_inherited = arg.is_global_set() && parent.get_arguments().any(|other| other.get_id() == arg.get_id());
    !arg.is_hide_set() && arg.get_id() != "help" && !is_inherited
}

fn name(command: &Command) -> &str {
    command.get_bin_name().unwrap_or_default()
}

fn command_row(command: &Command) -> [String; 2] {
    let name = name(command);
    [format!("[{name}](#{})", name.replace(' ', "-")), sentences(command.get_about())]
}

fn row(arg: &Arg) -> [String; 3] {
    let mut meaning = sentences(arg.get_long_help().or(arg.get_help()));
    let mut defaults = Vec::new();
    if arg.get_action().takes_values() {
        defaults.extend(arg.get_default_values().iter().map(|value| value.to_string_lossy()));
        let values: Vec<String> = arg.get_possible_values().iter().map(|value| code(value.get_name())).collect();
        if !values.is_empty() {
            meaning += &format!(" The values are {}.", values.join(", "));
        }
    }
    if let Some(variable) = arg.get_env() {
        meaning += &format!(" The environment variable `{}` also sets it.", variable.to_string_lossy());
    }
    [code(&arg.to_string()), meaning, code(&defaults.join(","))]
}

/// `clap` removes the last full stop of a description.
fn sentences(text: Option<&StyledStr>) -> String {
    text.map(|text| format!("{}.", prose(&text.to_string()).trim_end_matches('.'))).unwrap_or_default()
}
