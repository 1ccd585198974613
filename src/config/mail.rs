//! `[mail]`: alerts by mail.

use std::path::PathBuf;

use lettre::message::Mailbox;

use crate::address::{Host, is_loopback};
use crate::diagnostic::Diagnostic;
use crate::entra::{EntraApplication, usual_sign_in_url};
use crate::proxy::{HttpUrl, ProxyKeys};
use crate::reader::settings;
use crate::secret::SecretSource;
use crate::value::choice;
use crate::{CallRecords, Config};

/// Every server accepts this many (RFC 5321 §4.5.3.1.8).
const RECIPIENTS_MAX: usize = 100;

choice! {
    /// How the connection to the mail server is encrypted.
    pub enum MailSecurity {
        StartTls = "starttls",
        Tls = "tls",
        Plain = "plain",
    }
}

settings! {
    /// Mail: messages, missed calls, and an alert when a problem has lasted and when it is over.
    pub struct Mail {
        /// The mail server: "mail.contoso.com". Without one, no mail is sent.
        server: Option<Host> = None;
        /// starttls: the server must offer STARTTLS; tls: TLS from the first byte; plain: no encryption.
        security: MailSecurity = MailSecurity::StartTls;
        /// The server's port. Default: 587 with starttls, 465 with tls, 25 with plain.
        port: Option<u16> = None;
        /// The account at the mail server, if it requires one. With `tenant`, the mailbox that sends.
        user: Option<String> = None;
        /// A file whose first line is the password. With `tenant`, the client secret.
        password_file: Option<PathBuf> = None;
        /// A PEM file with the authorities that signed the server's certificate. Default: the authorities that this
        /// machine trusts.
        authorities: Option<PathBuf> = None;
        /// The sender: "lyncpin@contoso.com".
        from: Option<String> = None;
        /// The recipients: "telephony@contoso.com".
        to: Vec<String> = Vec::new();
        /// Mail an outside caller's missed call to the one person who owes the call-back, if it is still open after five
        /// minutes. All phones are then watched, unless `[calls] watch` says otherwise.
        missed_calls: bool = false;
        /// A problem is reported when it has lasted this long, and so is its end.
        delay_s: u32 = 60, 1 to 86400;
        /// For Microsoft 365: the directory (tenant) ID. With it, the node logs in with an application's token.
        tenant: Option<String> = None;
        /// The application (client) ID of the registration in Entra ID.
        client_id: Option<String> = None;
        /// Instead of a client secret: a PEM file with the application's certificate.
        cert: Option<PathBuf> = None;
        /// A PEM file with the certificate's RSA key.
        key: Option<PathBuf> = None;
        /// The sign-in service that issues the token.
        sign_in_url: HttpUrl = usual_sign_in_url();
        /// Another proxy than that of [web_services], for the sign-in service. Mail itself uses no proxy.
        proxy: Option<HttpUrl> = None;
        /// A PEM file with the authorities of that proxy, if it inspects TLS.
        proxy_authorities: Option<PathBuf> = None;
        /// The account at the proxy, if it demands a log-in (Basic).
        proxy_user: Option<String> = None;
        /// A file whose first line is the password of that account.
        proxy_password_file: Option<PathBuf> = None;
    }
}

impl Mail {
    pub fn port(&self) -> u16 {
        self.port.unwrap_or(match self.security {
            MailSecurity::StartTls => 587,
            MailSecurity::Tls => 465,
            MailSecurity::Plain => 25,
        })
    }

    pub fn password(&self) -> Option<SecretSource> {
        self.password_file.clone().map(SecretSource::File)
    }

    /// `None`: the node logs in with a password, or not at all.
    pub fn application(&self) -> Option<EntraApplication> {
        Some(EntraApplication {
            tenant: self.tenant.clone()?,
            client_id: self.client_id.clone().unwrap_or_default(),
            secret: self.password(),
            cert: self.cert.clone(),
            key: self.key.clone(),
            sign_in_url: self.sign_in_url.clone(),
        })
    }

    pub fn proxy_keys(&self) -> ProxyKeys<'_> {
        ProxyKeys { url: &self.proxy, user: &self.proxy_user, password_file: &self.proxy_password_file }
    }

    pub(super) fn paths(&mut self) -> [&mut Option<PathBuf>; 6] {
        let Self { password_file, authorities, cert, key, proxy_authorities, proxy_password_file, .. } = self;
        [password_file, authorities, cert, key, proxy_authorities, proxy_password_file]
    }
}

/// Whether a text is one mail address.
pub fn is_mail_address(text: &str) -> bool {
    text.parse::<Mailbox>().is_ok()
}

pub(super) fn check_missed_calls(config: &Config, found: &mut Vec<Diagnostic>) {
    if config.mail.missed_calls && (!config.phone_page.is_on() || config.calls.list == Some(CallRecords::Off)) {
        let diagnostic = Diagnostic::warning("no_call_backs", "mail.missed_calls");
        let diagnostic = diagnostic.allowed("only a call-back is mailed, and this site has none");
        found.push(diagnostic.remedy("turn the phone page on, and keep people's recent calls"));
    }
}

pub(super) fn check(mail: &Mail, found: &mut Vec<Diagnostic>) {
    let Some(server) = &mail.server else {
        if !mail.to.is_empty() || mail.missed_calls {
            let diagnostic =
                Diagnostic::warning("no_mail_server", "mail.server").allowed("without a server, no mail is sent");
            found.push(diagnostic.remedy("name one, such as \"mail.contoso.com\""));
        }
        return;
    };
    let mut fault = |rule, key: &str, allowed: &str, remedy: &str| {
        found.push(Diagnostic::fault(rule, format!("mail.{key}")).allowed(allowed).remedy(remedy));
    };
    let example = "enter an address such as \"telephony@contoso.com\"";
    if mail.from.is_none() {
        fault("no_sender", "from", "a mail needs a sender", example);
    }
    if !(1..=RECIPIENTS_MAX).contains(&mail.to.len()) {
        fault("recipients", "to", &format!("a mail needs 1 to {RECIPIENTS_MAX} recipients"), example);
    }
    let recipients = mail.to.iter().enumerate().map(|(n, address)| (format!("to[{n}]"), address));
    for (key, address) in mail.from.iter().map(|address| ("from".to_owned(), address)).chain(recipients) {
        if !is_mail_address(address) {
            fault("form", &key, "this is not one mail address", example);
        }
    }
    if mail.port == Some(0) {
        fault("range", "port", "a port is a number from 1 to 65535", "leave it out to use the usual port");
    }
    let application = mail.application();
    match (&mail.user, application.is_some() || mail.password_file.is_some()) {
        (None, true) if application.is_some() => {
            fault(
                "no_credentials",
                "user",
                "a token is used for a mailbox",
                "enter the address of the sending mailbox",
            );
        }
        (Some(_), false) => fault("no_credentials", "password_file", "a user needs a password", "set both, or neither"),
        (None, true) => fault("no_credentials", "user", "a password needs a user", "set both, or neither"),
        (Some(_), true) if mail.security == MailSecurity::Plain && !is_loopback(server.as_str()) => {
            let allowed = "the password would cross the network unencrypted";
            fault("password_in_clear", "security", allowed, "use \"starttls\" or \"tls\"");
        }
        _ => {}
    }
    if let Some(application) = application {
        application.check("mail", found);
    }
    mail.proxy_keys().check("mail", found);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn faulty_keys(mail: &Mail) -> Vec<String> {
        let mut found = Vec::new();
        check(mail, &mut found);
        found.into_iter().map(|diagnostic| diagnostic.key).collect()
    }

    #[test]
    fn each_fault_names_its_key() {
        assert_eq!(faulty_keys(&Mail::default()), [""; 0]);
        let mut mail = Mail { server: "mail.contoso.com".parse().ok(), user: Some("u".into()), ..Mail::default() };
        assert_eq!(faulty_keys(&mail), ["mail.from", "mail.to", "mail.password_file"]);
        (mail.from, mail.password_file) = (Some("Lyncpin <l@contoso.com>".into()), Some("password".into()));
        (mail.to, mail.security) = (vec!["a@contoso.com".into(), "grace".into()], MailSecurity::Plain);
        assert_eq!(faulty_keys(&mail), ["mail.to[1]", "mail.security"]);
    }
}
