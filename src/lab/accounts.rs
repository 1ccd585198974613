//! The simulated users. Each extension is a user with a line and a phone.

use std::ops::Range;

use crate::client::{RccUser, UserOptions};

pub fn line_of(extension: usize) -> String {
    format!("tel:+1425555{extension};ext={extension}")
}

/// The user's client.
pub fn account(extension: usize) -> UserOptions {
    let user = format!("sip:user{extension}@contoso.com");
    let mut options = UserOptions::new(user, line_of(extension), "sip:rccgw@localhost");
    options.epid = format!("{extension:010x}");
    options
}

/// The name of the user's phone in the PBX, which is the extension.
pub fn phone_of(user: &RccUser) -> String {
    user.name().chars().skip_while(|c| !c.is_ascii_digit()).take_while(char::is_ascii_digit).collect()
}

/// A line of the users file: the user's address, line, and phone.
pub fn row(extension: usize, device: &str) -> String {
    let UserOptions { user, line, .. } = account(extension);
    format!("{user},{line},{device}\n")
}

/// The users file. Each phone has the name of its extension.
pub fn users_csv(extensions: Range<usize>) -> String {
    extensions.fold("sip,line,device\n".to_owned(), |csv, extension| csv + &row(extension, &extension.to_string()))
}
