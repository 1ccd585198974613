//! An application that is registered in Entra ID, as `[teams]` and `[mail]` describe one.

use std::path::PathBuf;

use crate::diagnostic::Diagnostic;
use crate::proxy::HttpUrl;
use crate::secret::SecretSource;

#[derive(Clone, Debug)]
pub struct EntraApplication {
    pub tenant: String,
    pub client_id: String,
    pub secret: Option<SecretSource>,
    pub cert: Option<PathBuf>,
    pub key: Option<PathBuf>,
    pub sign_in_url: HttpUrl,
}

pub(super) fn usual_sign_in_url() -> HttpUrl {
    "https://login.microsoftonline.com".parse().expect("a URL")
}

impl EntraApplication {
    pub(super) fn check(&self, section: &str, found: &mut Vec<Diagnostic>) {
        let mut fault = |rule, key: &str, allowed: &str, remedy: &str| {
            found.push(Diagnostic::fault(rule, format!("{section}.{key}")).allowed(allowed).remedy(remedy));
        };
        let copy = "copy it from the overview of the registration in Entra ID";
        let is_label = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric());
        if !self.tenant.split(['.', '-']).all(is_label) {
            fault("form", "tenant", "a tenant is a GUID or a domain", copy);
        }
        if !is_guid(&self.client_id) {
            fault("form", "client_id", "the application (client) ID is a GUID", copy);
        }
        if !matches!((&self.secret, &self.cert, &self.key), (Some(_), None, None) | (None, Some(_), Some(_))) {
            let allowed = "the application needs either a client secret, or a certificate with its key";
            fault("no_credentials", "password_file", allowed, "set password_file, or cert and key");
        }
        found.extend(service_url_diagnostic(&self.sign_in_url, format!("{section}.sign_in_url")));
    }
}

/// The problem, if any, with the address of one of Microsoft's services.
pub(super) fn service_url_diagnostic(url: &HttpUrl, key: String) -> Option<Diagnostic> {
    if url.target() != "/" {
        let diagnostic = Diagnostic::fault("form", key);
        Some(diagnostic.allowed("this address has no path").remedy("remove everything after the host"))
    } else if !url.is_secure() && !url.is_loopback() {
        let diagnostic = Diagnostic::warning("password_in_clear", key);
        Some(diagnostic.allowed("credentials cross the network unencrypted").remedy("use https://"))
    } else {
        None
    }
}

fn is_guid(text: &str) -> bool {
    text.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && text.chars().all(|c| c == '-' || c.is_ascii_hexdigit())
}
