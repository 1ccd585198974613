//! `lyncpin up --cti`: a pair in front of a real phone system, with a simulated Lync user for each of your phones.

use std::fs;
use std::io::{self, IsTerminal, Write};
use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, ExitCode};

use clap::Args;
use lyncpin_config::CtiAddress;
use lyncpin_lab::client::UserOptions;
use lyncpin_lab::pair::{Addresses, Pair};
use lyncpin_lab::process::free_address;

use super::screen::Screen;
use super::site::{addresses, configure_with};
use super::terminal::Terminal;
use super::{RunFolder, Up, until_started};
use crate::cli::check_phones::CheckPhones;
use crate::cli::opening::admin_link;
use crate::cli::password;

/// Environment variable with the password, for runs without a password file.
const PASSWORD_ENV: &str = "LYNCPIN_CTI_PASSWORD";

/// Address of the phone system, and the phones to try.
#[derive(Debug, Args)]
pub struct OwnPhones {
    /// Try your own phones instead of simulated ones. ADDRESS is that of the phone system, e.g.
    /// ami://lyncpin@pbx.contoso.com.
    #[arg(long, value_name = "ADDRESS", requires = "phones", conflicts_with_all = ["trial", "users", "calls", "icws", "trunk"])]
    pub cti: Option<CtiAddress>,
    /// A phone, as the phone system names it; may be repeated. Use NUMBER=NAME if its number is not its name:
    /// 5101=SEP001122334455.
    #[arg(long = "phone", value_name = "PHONE", requires = "cti")]
    pub phones: Vec<Phone>,
    /// A file whose first line is the password [default: the variable LYNCPIN_CTI_PASSWORD, else you are asked for it].
    #[arg(long, value_name = "FILE", requires = "cti")]
    pub password_file: Option<PathBuf>,
    /// Another key of [[cti]], e.g. switch_name=CM1 or tls_ca=/etc/ssl/pbx.pem; may be repeated.
    #[arg(long = "cti-key", value_name = "KEY=VALUE", requires = "cti", value_parser = key_and_value)]
    pub keys: Vec<(String, String)>,
}

/// A phone, and the number that its user's line has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Phone {
    pub number: String,
    pub device: String,
}

/// A value of `--phone` is malformed.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("expected a number such as 5101, or NUMBER=NAME such as 5101=SEP001122334455")]
pub struct NoPhone;

impl std::str::FromStr for Phone {
    type Err = NoPhone;

    fn from_str(text: &str) -> Result<Self, NoPhone> {
        let (number, device) = text.split_once('=').unwrap_or((text, text));
        let is_number = !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit());
        let is_name = !device.is_empty() && !device.contains(|c: char| c.is_control() || "\",".contains(c));
        if is_number && is_name { Ok(Self { number: number.into(), device: device.into() }) } else { Err(NoPhone) }
    }
}

/// Why a `KEY=VALUE` for the CTI link is malformed.
#[derive(Clone, Copy, Debug, thiserror::Error)]
enum KeyError {
    #[error("expected KEY=VALUE")]
    NoValue,
    #[error("a key has only lower-case letters and _")]
    Name,
}

fn key_and_value(text: &str) -> Result<(String, String), KeyError> {
    let (key, value) = text.split_once('=').ok_or(KeyError::NoValue)?;
    let is_key = !key.is_empty() && key.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
    if is_key { Ok((key.to_owned(), value.to_owned())) } else { Err(KeyError::Name) }
}

impl Phone {
    /// The simulated user that controls it.
    pub fn account(&self) -> UserOptions {
        let user = format!("sip:phone{}@contoso.com", self.number);
        let mut options = UserOptions::new(user, format!("tel:{}", self.number), "sip:rccgw@localhost");
        options.epid = format!("{:0>10}", &self.number[self.number.len().saturating_sub(10)..]);
        options
    }
}

/// The configured folder. Nothing runs yet.
pub struct OwnSite {
    folder: RunFolder,
    addresses: Addresses,
    front: SocketAddr,
    phones: Vec<Phone>,
}

impl OwnPhones {
    /// Writes the configuration and checks it with the phone system. The inner `Err` is the exit status of a
    /// failed check, whose report has been printed.
    pub fn prepare(
        &self,
        address: &CtiAddress,
        options: &Up,
        out: &mut impl Write,
        err: &mut impl Write,
    ) -> io::Result<Result<OwnSite, ExitCode>> {
        let keys = self.link_keys(address)?;
        let site = OwnSite {
            folder: RunFolder::create(options.dir.as_deref())?,
            addresses: addresses(options.page_port)?,
            front: free_address()?,
            phones: self.phones.clone(),
        };
        let mut users = String::from("sip,line,device\n");
        for phone in &self.phones {
            let UserOptions { user, line, .. } = phone.account();
            users += &format!("{user},{line},{}\n", phone.device);
        }
        let links = format!("[[cti]]\nname = \"phones\"\naddress = \"{address}\"\n{keys}");
        configure_with(&site.folder, &users, self.phones.len(), &site.addresses, |_| links.clone(), &options.pace)?;
        writeln!(out, "Trying the phone system ...")?;
        let check = CheckPhones {
            file: site.folder.join("node1.toml"),
            phones: self.phones.iter().map(|phone| phone.device.clone()).collect(),
            ring_from: None,
            system: None,
            json: false,
        };
        let status = check.run(out, err)?;
        Ok(if status == ExitCode::SUCCESS { Ok(site) } else { Err(status) })
    }

    /// The password and the other keys, as lines of `[[cti]]`.
    fn link_keys(&self, address: &CtiAddress) -> io::Result<String> {
        let mut lines = String::new();
        for (key, value) in &self.keys {
            let is_plain = value.parse::<u64>().is_ok() || value.parse::<bool>().is_ok() || value.starts_with('[');
            lines += &if is_plain { format!("{key} = {value}\n") } else { format!("{key} = {}\n", toml_text(value)) };
        }
        if !address.system.facts().needs.iter().any(|(key, _)| *key == "password_file") {
            return Ok(lines);
        }
        let file = match &self.password_file {
            Some(file) => fs::canonicalize(file)
                .map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", file.display())))?,
            None if std::env::var_os(PASSWORD_ENV).is_some() => {
                return Ok(lines + &format!("password_env = \"{PASSWORD_ENV}\"\n"));
            }
            None => {
                let password = prompt_password(address)?;
                // Starts this program again with the password in its environment. So no file with the
                // password can be left behind.
                let mut again = Command::new(std::env::current_exe()?);
                return Err(again.args(std::env::args_os().skip(1)).env(PASSWORD_ENV, password).exec());
            }
        };
        Ok(lines + &format!("password_file = {}\n", toml_text(&file.display().to_string())))
    }
}

/// Quotes a text as a TOML string.
fn toml_text(text: &str) -> String {
    toml::Value::String(text.to_owned()).to_string()
}

/// Asks for the password on the terminal, which does not show it.
fn prompt_password(address: &CtiAddress) -> io::Result<String> {
    if !io::stdin().is_terminal() {
        return Err(io::Error::other(format!(
            "the phone system asks for a password -> name its file with --password-file, or set {PASSWORD_ENV}"
        )));
    }
    password::read(&format!("Password for {address}")).map_err(io::Error::other)
}

impl OwnSite {
    /// Runs the pair until the user quits.
    pub async fn run(mut self, out: &mut Screen<'_>) -> io::Result<ExitCode> {
        let pair = Pair::start(&std::env::current_exe()?, &self.folder, self.addresses)?;
        let Addresses { sip: [one, two], admin, .. } = self.addresses;
        let balancer = format!("lab balancer --listen {} --node {one} --node {two}", self.front);
        pair.start_part("balancer", balancer.split(' '))?;
        if let Err(error) = until_started(&pair).await {
            let logs = self.folder.keep().display();
            return Err(io::Error::other(format!("{error}; see the logs in {logs}")));
        }
        let admin = admin.map_or_else(String::new, |[_, second, _]| admin_link(second, &pair.token_file()));
        let pid = pair.pid(1).unwrap_or_default();
        writeln!(
            out,
            "\nA pair serves these phones. Admin page: {admin}\nTo try a failure, kill node1 during a call: kill -9 {pid}\n\
             The call continues, and node1 is started again.\n"
        )?;
        let conversation = async {
            let mut terminal = Terminal::open(&self.phones, self.front, out).await?;
            while terminal.next(out).await? {}
            io::Result::Ok(())
        };
        tokio::select! {
            ended = conversation => ended?,
            failed = pair.keep_running() => failed?,
        }
        Ok(ExitCode::SUCCESS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_phone_has_a_number_and_perhaps_another_name() {
        let phone = |text: &str| text.parse::<Phone>().ok().map(|phone| (phone.number, phone.device));
        assert_eq!(phone("5101"), Some(("5101".into(), "5101".into())));
        assert_eq!(phone("5101=SEP001122334455"), Some(("5101".into(), "SEP001122334455".into())));
        for wrong in ["", "SEP001122334455", "5101=", "5101=a,b"] {
            assert_eq!(phone(wrong), None, "{wrong}");
        }
    }
}
