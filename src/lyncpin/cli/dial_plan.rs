//! `lyncpin dial-plan`: shows how numbers are translated.

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Subcommand};
use lyncpin_config::Config;
use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_core::numbers::number::{NumberError, Numbers, Source, Target};
use lyncpin_core::numbers::party::is_uncertain;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_people::files::dial_plan;

use super::check_config::Report;
use super::installed::usual_config;

const COLLEAGUE: &str = "users: a colleague's phone";

/// A subcommand of `lyncpin dial-plan`.
#[derive(Debug, Subcommand)]
pub enum DialPlanCommand {
    /// Print all readings of a number in both directions, and which setting decides.
    Test(Test),
}

/// The arguments of `lyncpin dial-plan test`.
#[derive(Debug, Args)]
pub struct Test {
    /// Numbers as Lync or the phone system writes them: +498912345, 5102, 0089123.
    #[arg(required = true)]
    pub numbers: Vec<String>,
    /// The configuration; by default lyncpin.toml here, else /etc/lyncpin/lyncpin.toml.
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// The CTI link, for rules of one link; by default the first.
    #[arg(long)]
    pub link: Option<String>,
}

impl DialPlanCommand {
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        let Self::Test(test) = self;
        test.run(out, err)
    }
}

impl Test {
    fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        let usual = || Some(usual_config()).filter(|file| file.exists());
        let Some(file) = self.config.clone().or_else(usual) else {
            writeln!(err, "there is no lyncpin.toml here or in /etc/lyncpin -> name the configuration with --config")?;
            return Ok(ExitCode::FAILURE);
        };
        let (report, config, user_list) = Report::read(&file);
        let (Some(user_list), Ok(plan)) = (user_list, dial_plan(&config)) else {
            err.write_all(report.to_string().as_bytes())?;
            return Ok(ExitCode::FAILURE);
        };
        let Some(link) = self.link(&config) else {
            let names: Vec<&str> = config.cti.iter().map(|link| link.name.as_str()).collect();
            writeln!(err, "no [[cti]] link has this name -> choose one of: {}", names.join(", "))?;
            return Ok(ExitCode::FAILURE);
        };
        for warning in
            report.problems.iter().filter(|diagnostic| diagnostic.rule == lyncpin_people::files::UNKNOWN_GROUP)
        {
            writeln!(err, "{warning}\n")?;
        }
        if let Some(warning) = lyncpin_people::files::unstated_prefix(&config) {
            writeln!(err, "{warning}\n")?;
        }
        let user_list = user_list.current();
        let system = config.system_of_link(&link);
        let numbers = Numbers {
            user_index: &user_list,
            plan: &plan,
            phone_context: &config.sip.phone_context,
            link: &link,
            system: system.as_deref(),
        };
        let mut status = ExitCode::SUCCESS;
        for number in &self.numbers {
            match Tel::parse(number) {
                Ok(tel) => explain(out, numbers, number, &tel)?,
                Err(error) => {
                    writeln!(err, "{number:?} {error}")?;
                    status = ExitCode::FAILURE;
                }
            }
        }
        Ok(status)
    }

    /// `None`: the requested link does not exist.
    fn link(&self, config: &Config) -> Option<String> {
        match &self.link {
            Some(requested) => config.cti.iter().any(|link| link.name == *requested).then(|| requested.clone()),
            None => Some(config.cti.first().map(|link| link.name.clone()).unwrap_or_default()),
        }
    }
}

/// `typed`: the text of `tel`, whose groups may decide how it is dialled.
fn explain(out: &mut impl Write, numbers: Numbers<'_>, typed: &str, tel: &Tel) -> io::Result<()> {
    writeln!(out, "{}", tel.shown().trim_start_matches("tel:"))?;
    let from_lync = match numbers.target_for_lync(typed) {
        Ok(target) => {
            write_row(out, "dialled from Lync, the phone system gets", &target.digits, &deciding_setting(&target))?;
            target.digits
        }
        Err(error) => {
            write_row(out, "dialled from Lync, the phone system gets", "refused", &format!("it {error}"))?;
            String::new()
        }
    };
    for (place, source) in [
        ("typed on the page", Source::Person),
        ("in a tel: link", Source::Link),
        ("sent by a program", Source::Program),
    ] {
        write_readings(out, numbers, place, typed, source, &from_lync)?;
    }
    write_shown(out, numbers, "reported by the phone system, Lync shows", tel, Origin::Caller)?;
    let outside_line = numbers.plan.outside_line();
    let has_outside_line = !outside_line.is_empty() && tel.number.starts_with(outside_line);
    let as_caller = numbers.shown_from(&tel.number, Origin::Caller);
    if has_outside_line || numbers.shown_from(&tel.number, Origin::Dialled) != as_caller {
        write_shown(out, numbers, "dialled at a desk phone, Lync shows", tel, Origin::Dialled)?;
    }
    Ok(())
}

/// Writes nothing if the only reading has the digits `known`, which an earlier row shows.
fn write_readings(
    out: &mut impl Write,
    numbers: Numbers<'_>,
    place: &str,
    text: &str,
    source: Source,
    known: &str,
) -> io::Result<()> {
    let readings = match numbers.readings(text, source) {
        Ok(readings) => readings,
        Err(NumberError::NotANumber) => return write_row(out, place, "refused", "it could reach a wrong party"),
        Err(error) => return write_row(out, place, "refused", &format!("it {error}")),
    };
    for target in &readings.targets {
        if readings.needs_choice {
            write_row(out, &format!("{place}, a person may choose"), &target.digits, &target.shown)?;
        } else if target.digits != known {
            write_row(out, &format!("{place}, the phone system gets"), &target.digits, &deciding_setting(target))?;
        }
    }
    Ok(())
}

fn write_shown(out: &mut impl Write, numbers: Numbers<'_>, label: &str, tel: &Tel, origin: Origin) -> io::Result<()> {
    let shown = numbers.shown_from(&tel.number, origin);
    if is_uncertain(&shown) {
        write_row(out, label, &shown, "the number is uncertain")?;
        return write_readings(out, numbers, "after a click", &shown, Source::Person, "");
    }
    if !tel.is_global() && numbers.user_index.line_of_device(&tel.number, numbers.system).is_some() {
        return write_row(out, label, &shown, COLLEAGUE);
    }
    write_row(out, label, &shown, &numbers.plan.shown_from(tel, origin, numbers.link).by.to_string())
}

fn deciding_setting(target: &Target) -> String {
    match &target.by {
        Some(setting) => setting.to_string(),
        None => COLLEAGUE.to_owned(),
    }
}

fn write_row(out: &mut impl Write, label: &str, result: &str, reason: &str) -> io::Result<()> {
    writeln!(out, "  {label:<40}  {result:<24}  {reason}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_direction_names_the_setting_that_decides() {
        let folder = tempfile::tempdir().expect("folder");
        let file = folder.path().join("lyncpin.toml");
        let text = "[lab]\nembedded_pbx = true\n[dial_plan]\ncountry_code = \"49\"\noutside_line = \"0\"\n\
                    caller_numbers = \"national\"\n\
                    [[user]]\nsip = \"sip:bob@contoso.com\"\nline = \"tel:+498970005102\"\ndevice = \"5102\"\n";
        std::fs::write(&file, text).expect("written");
        let test = |numbers: &[&str]| {
            let numbers = numbers.iter().map(|number| (*number).to_owned()).collect();
            let mut out = Vec::new();
            let mut err = Vec::new();
            let _ = Test { numbers, config: Some(file.clone()), link: None }.run(&mut out, &mut err).expect("written");
            (String::from_utf8(out).expect("text"), String::from_utf8(err).expect("text"))
        };
        let (out, err) = test(&["+4930123456", "5102", "0015123456789"]);
        let lines: Vec<Vec<&str>> = out
            .lines()
            .map(|line| line.trim().split("  ").map(str::trim).filter(|part| !part.is_empty()).collect())
            .collect();
        let dialled = "dialled from Lync, the phone system gets";
        let choice = "typed on the page, a person may choose";
        let linked = "in a tel: link, the phone system gets";
        let displayed = "reported by the phone system, Lync shows";
        assert_eq!(
            lines,
            [
                vec!["+4930123456"],
                vec![dialled, "0030123456", "country_code: a call within the country"],
                vec![displayed, "tel:+4930123456", "no setting applies"],
                vec!["5102"],
                vec![dialled, "5102", "users: a colleague's phone"],
                vec![displayed, "tel:+498970005102", "users: a colleague's phone"],
                vec!["0015123456789"],
                vec![dialled, "0015123456789", "no setting applies"],
                vec![choice, "00015123456789", "tel:+15123456789"],
                vec![choice, "0015123456789", "tel:+4915123456789"],
                vec![linked, "00015123456789", "international_prefix: a call to another country"],
                vec![
                    "sent by a program",
                    "refused",
                    "it is ambiguous; write it with + and its country code, or set dial_plan.program_numbers"
                ],
                vec![displayed, "tel:+15123456789", "international_prefix: a call to another country"],
                vec![
                    "dialled at a desk phone, Lync shows",
                    "tel:+4915123456789",
                    "country_code: a call within the country"
                ],
            ]
        );
        assert_eq!(err, "");
        assert!(test(&["+49ABC"]).1.contains("holds the letter `A`"));
    }
}
