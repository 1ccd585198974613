//! `[webhooks]`: the web services that are notified of calls.

use std::path::PathBuf;

use crate::Config;
use crate::diagnostic::Diagnostic;
use crate::proxy::{HttpUrl, ProxyKeys};
use crate::reader::settings;
use crate::secret::SecretSource;
use crate::value::choice;

const RECEIVERS_MAX: usize = 8;
const NAME_BYTES_MAX: usize = 32;

choice! {
    /// The events of a call at one phone, and the end of a whole call.
    pub enum WebhookEvent {
        Ringing = "ringing",
        Answered = "answered",
        Ended = "ended",
        Changed = "changed",
        Completed = "completed",
    }
}

settings! {
    /// Signed HTTP requests for ringing, answered and ended calls. docs/features/webhooks.md describes them.
    pub struct Webhooks {
        /// Most ended calls that wait for one receiver. Beyond that, the oldest are dropped.
        events_max: usize = 100_000, 1 to 500000;
        /// The end of a call is dropped if it cannot be delivered for this long.
        keep_hours: u32 = 720, 1 to 720;
        receivers: Vec<WebhookReceiver> = Vec::new();
    }
}

settings! {
    /// A web service that is notified of all calls, with complete numbers.
    pub struct WebhookReceiver {
        /// Identifies its queue: "crm".
        name: String;
        /// Where the events are posted: "https://crm.contoso.com/calls".
        url: HttpUrl;
        /// A file whose first line is the signing secret: "whsec_" and 24 to 64 random bytes in base64.
        password_file: PathBuf;
        /// A file with another secret. Each request then has both signatures, so that the secret can be changed.
        second_password_file: Option<PathBuf> = None;
        /// A file whose first line is sent as the header Authorization, such as "Bearer" and a token.
        authorization_password_file: Option<PathBuf> = None;
        /// The events that it gets. completed: one for each whole call, instead of several for each phone.
        events: Vec<WebhookEvent> = vec![WebhookEvent::Ringing, WebhookEvent::Answered, WebhookEvent::Ended];
        /// A PEM file with the authorities that signed its certificate. Default: those that this machine trusts.
        authorities: Option<PathBuf> = None;
        /// Another proxy than that of [web_services].
        proxy: Option<HttpUrl> = None;
        /// The account at the proxy, if it demands a log-in (Basic).
        proxy_user: Option<String> = None;
        /// A file whose first line is the password of that account.
        proxy_password_file: Option<PathBuf> = None;
        /// How long it may take to answer.
        timeout_s: u32 = 15, 1 to 30;
    }
}

impl Webhooks {
    pub fn keep_ms(&self) -> u64 {
        u64::from(self.keep_hours) * 3_600_000
    }

    pub(super) fn paths(&mut self) -> impl Iterator<Item = &mut PathBuf> {
        self.receivers.iter_mut().flat_map(|receiver| {
            let optional = receiver.second_password_file.iter_mut().chain(&mut receiver.authorities);
            let optional = optional.chain(&mut receiver.authorization_password_file);
            optional.chain(&mut receiver.proxy_password_file).chain([&mut receiver.password_file])
        })
    }
}

impl WebhookReceiver {
    pub fn proxy_keys(&self) -> ProxyKeys<'_> {
        ProxyKeys { url: &self.proxy, user: &self.proxy_user, password_file: &self.proxy_password_file }
    }

    /// Each with its key, without `_file`.
    pub fn secrets(&self) -> impl Iterator<Item = (&'static str, SecretSource)> {
        let files = [("password", Some(&self.password_file)), ("second_password", self.second_password_file.as_ref())];
        files.into_iter().filter_map(|(key, file)| Some((key, SecretSource::File(file?.clone()))))
    }
}

pub(super) fn check(config: &Config, found: &mut Vec<Diagnostic>) {
    let receivers = &config.webhooks.receivers;
    for (n, receiver) in receivers.iter().enumerate().take(RECEIVERS_MAX + 1) {
        let WebhookReceiver { name, url, events, .. } = receiver;
        let key = |name: &str| format!("webhooks.receivers[{n}].{name}");
        let mut fault = |rule, name: &str, allowed: &str, remedy: &str| {
            found.push(Diagnostic::fault(rule, key(name)).allowed(allowed).remedy(remedy));
        };
        if n == RECEIVERS_MAX {
            fault("too_many", "name", &format!("a site has at most {RECEIVERS_MAX} receivers"), "remove one");
        } else if name.len() > NAME_BYTES_MAX || !name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c)) {
            let allowed = format!("a name has at most {NAME_BYTES_MAX} letters, digits, - and _");
            fault("form", "name", &allowed, "enter one such as \"crm\"");
        } else if receivers[..n].iter().any(|other| other.name == *name) {
            fault("name_twice", "name", "another receiver has this name", "give each receiver a name of its own");
        }
        if events.is_empty() {
            fault("no_events", "events", "this receiver would get nothing", "choose an event, or remove the receiver");
        }
        if !url.is_secure() && !url.is_loopback() {
            let diagnostic = Diagnostic::warning("calls_in_clear", key("url"));
            found.push(diagnostic.allowed("names and numbers cross the network unencrypted").remedy("use https://"));
        }
        receiver.proxy_keys().check(&format!("webhooks.receivers[{n}]"), found);
    }
}

impl WebhookEvent {
    /// Whether the event is still of use when it is late.
    pub fn is_end(self) -> bool {
        matches!(self, Self::Ended | Self::Completed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_faulty_url_is_reported_without_its_secrets() {
        let found = format!("{:?}", crate::check("[[webhooks.receivers]]\nurl = 'https://a:hunter@crm/?hunter'"));
        assert!(found.contains("https://a:***@crm/?***") && !found.contains("hunter"), "{found}");
    }

    #[test]
    fn each_problem_names_its_key() {
        let url = |text: &str| text.parse::<HttpUrl>().unwrap();
        let good = WebhookReceiver { name: "crm".into(), url: url("https://crm"), ..WebhookReceiver::default() };
        let twin = WebhookReceiver { url: url("http://crm"), events: Vec::new(), ..good.clone() };
        let odd = WebhookReceiver { name: "a/b".into(), proxy: Some(url("https://proxy")), ..good.clone() };
        let (mut config, mut found) = (Config::default(), Vec::new());
        config.webhooks.receivers = vec![good, twin, odd];
        check(&config, &mut found);
        let keys: Vec<&str> = found.iter().map(|one| one.key.trim_start_matches("webhooks.receivers")).collect();
        assert_eq!(keys, ["[1].name", "[1].events", "[1].url", "[2].name", "[2].proxy"]);
    }
}
