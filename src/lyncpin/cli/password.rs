//! Reads passwords from the terminal without showing them, or from standard input. Never from an argument: other
//! users of the machine can see those.

use std::io::{self, IsTerminal};

use rpassword::ConfigBuilder;

#[derive(Debug, thiserror::Error)]
#[error("no password was read: {0}")]
pub struct PasswordError(#[from] io::Error);

pub fn read(prompt: &str) -> Result<String, PasswordError> {
    if !io::stdin().is_terminal() {
        return Ok(line()?);
    }
    let mut stderr = io::stderr();
    let config = ConfigBuilder::new().output_writer(&mut stderr).build();
    Ok(rpassword::prompt_password_with_config(format!("{prompt}: "), config)?)
}

/// A new password, which must be typed twice at a terminal.
pub fn read_new(name: &str) -> Result<String, PasswordError> {
    loop {
        let password = read(&format!("New password of {name}"))?;
        if !io::stdin().is_terminal() || read("The same again")? == password {
            return Ok(password);
        }
        eprintln!("They differ.");
    }
}

/// One line, without its line end.
fn line() -> io::Result<String> {
    let mut line = String::new();
    if io::stdin().read_line(&mut line)? == 0 {
        return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "expected a password on standard input"));
    }
    Ok(line.trim_end_matches(['\r', '\n']).to_owned())
}
