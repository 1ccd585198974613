//! The keys `proxy`, `proxy_user` and `proxy_password_file`, which each section with a web service has.

use std::path::PathBuf;

use super::http_url::HttpUrl;
use super::problem::Problem;
use super::secret::SecretSource;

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

    pub(super) fn check(&self, section: &str, found: &mut Vec<Problem>) {
        let mut fault = |rule, key: &str, allowed: &str, remedy: &str| {
            found.push(Problem::fault(rule, format!("{section}.{key}")).allowed(allowed).remedy(remedy));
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
