//! `[web_services]`: the site's proxy. Each section with a web service has the same three keys, which override it.

use std::path::PathBuf;

use super::Config;
use super::address::Host;
use super::http_url::HttpUrl;
use super::problem::Diagnostic;
use super::reader::settings;
use super::secret::SecretSource;

settings! {
    /// The proxy for webhooks, Teams, single sign-on, and the sign-in of mail. A `proxy` in their sections overrides it.
    pub struct WebServices {
        /// "http://proxy.contoso.com:3128".
        proxy: Option<HttpUrl> = None;
        /// The account at the proxy, if it demands a log-in (Basic).
        proxy_user: Option<String> = None;
        /// A file whose first line is the password of that account.
        proxy_password_file: Option<PathBuf> = None;
        /// Hosts and domains that are reached directly, as this machine itself always is: ["contoso.com"].
        no_proxy: Vec<Host> = Vec::new();
    }
}

impl WebServices {
    pub fn proxy_keys(&self) -> ProxyKeys<'_> {
        ProxyKeys { url: &self.proxy, user: &self.proxy_user, password_file: &self.proxy_password_file }
    }

    fn has_proxy_for(&self, service: &HttpUrl) -> bool {
        let dotted = |host: &str| format!(".{}", host.trim_matches(['[', ']', '.']).to_ascii_lowercase());
        let is_direct = |host: &Host| dotted(service.host()).ends_with(&dotted(host.as_str()));
        self.proxy.is_some() && !service.is_loopback() && !self.no_proxy.iter().any(is_direct)
    }
}

/// Copies the site's proxy into each section that has none of its own.
pub(super) fn inherit(Config { web_services: site, mail, sign_on, teams, webhooks, .. }: &mut Config) {
    macro_rules! inherit {
        ($section:ident, $service:expr) => {
            if $section.proxy.is_none() && site.has_proxy_for($service) {
                $section.proxy.clone_from(&site.proxy);
                $section.proxy_user.clone_from(&site.proxy_user);
                $section.proxy_password_file.clone_from(&site.proxy_password_file);
            }
        };
    }
    inherit!(mail, &mail.sign_in_url);
    inherit!(teams, &teams.graph_url);
    if let Some(issuer) = &sign_on.issuer {
        inherit!(sign_on, issuer);
    }
    for receiver in &mut webhooks.receivers {
        inherit!(receiver, &receiver.url);
    }
}

#[derive(Clone, Debug)]
pub struct Proxy {
    pub url: HttpUrl,
    /// User and password.
    pub login: Option<(String, SecretSource)>,
}

/// The three keys of one section.
pub struct ProxyKeys<'a> {
    pub(super) url: &'a Option<HttpUrl>,
    pub(super) user: &'a Option<String>,
    pub(super) password_file: &'a Option<PathBuf>,
}

impl ProxyKeys<'_> {
    pub fn proxy(&self) -> Option<Proxy> {
        Some(Proxy { url: self.url.clone()?, login: self.user.clone().zip(self.password()) })
    }

    pub fn password(&self) -> Option<SecretSource> {
        self.password_file.clone().map(SecretSource::File)
    }

    pub(super) fn check(&self, section: &str, found: &mut Vec<Diagnostic>) {
        let mut fault = |rule, key: &str, allowed: &str, remedy: &str| {
            found.push(Diagnostic::fault(rule, format!("{section}.{key}")).allowed(allowed).remedy(remedy));
        };
        if self.url.as_ref().is_some_and(|url| url.is_secure() || url.target() != "/") {
            let allowed = "a proxy's address begins with http:// and has no path";
            fault("form", "proxy", allowed, "enter one such as \"http://proxy.contoso.com:3128\"");
        }
        match (self.user, self.password_file) {
            (Some(_), None) => {
                fault("no_credentials", "proxy_password_file", "a user needs a password", "set both, or neither");
            }
            (None, Some(_)) => fault("no_credentials", "proxy_user", "a password needs a user", "set both, or neither"),
            (Some(user), Some(_)) if user.contains(':') => {
                fault("form", "proxy_user", "a user has no colon", "put the password into proxy_password_file");
            }
            _ => {}
        }
    }
}
